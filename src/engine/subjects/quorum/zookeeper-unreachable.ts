/**
 * Finds the ZooKeeper servers that do not respond to the exporter, although other servers show that they run. The
 * margin does not rely on them.
 */
import type { Ensemble } from '../../../model/facts/zookeeper.ts'
import { zookeeperReadAt, type Configs } from '../../../model/facts/configs.ts'
import { parseAddressText } from '../../../model/helpers/address.ts'
import type { FailureReason } from '../../../model/helpers/result.ts'
import type { VoterTally } from './zookeeper-tally.ts'

/**
 * The hosts that the exporter cannot reach: host -> why connections fail to a broker there that is known to run. A host
 * is listed only if none of its brokers responds.
 */
export type CutHosts = ReadonlyMap<string, FailureReason>

export interface IndependentEvidence {
  readonly configs?: Configs | undefined
  readonly cutHosts?: CutHosts
}

/**
 * How long a broker's read from ZooKeeper counts as evidence: two poll intervals of the source `configs`, plus the
 * deadline of the second read.
 */
const maxReadAgeMs = 40_000

/**
 * Whether a broker has read from ZooKeeper since all ZooKeeper servers stopped responding to the exporter. Such a read
 * proves that there is a quorum.
 */
export function isServingBrokers(
  { configs }: IndependentEvidence,
  unheardSince: number | undefined,
  now: number,
): boolean {
  const readAt = (configs && zookeeperReadAt(configs)) ?? -Infinity
  const isRecent = readAt <= now && now - readAt < maxReadAgeMs
  return isRecent && readAt >= (unheardSince ?? Infinity) && configs?.unansweredSince === undefined
}

/**
 * The voters that fail the exporter's probes, but are shown to run. If the leader reports its followers, that count
 * decides: it must include all voters. Without the count, there are two cases:
 * - All other voters are followers, so the failing one must be their leader.
 * - The voter fails in the same way as a running broker on its host, so the network path to that host is the cause.
 */
export function runningUnreachableVoters(
  tally: VoterTally,
  { servers }: Ensemble,
  cutHosts: CutHosts | undefined,
  mustBeLed: boolean,
) {
  const { voters, leader, led } = tally
  const reasonAt = (address: string): FailureReason | undefined => servers.get(address)?.failure?.reason
  const failing = voters.flatMap(({ address }) => (address !== undefined && reasonAt(address) ? [address] : []))
  if (leader?.server.syncedFollowers !== undefined) return led === voters.length ? failing : []
  const followers = voters.filter(({ state }) => state === 'follows').length
  if (mustBeLed && leader === undefined && followers === voters.length - 1) return failing
  return failing.filter((address) => isAlike(reasonAt(address), cutHosts?.get(parseAddressText(address).host)))
}

function isAlike(a: FailureReason | undefined, b: FailureReason | undefined): boolean {
  return a === b || [a, b].every((reason) => reason === 'timeout' || reason === 'no_route')
}
