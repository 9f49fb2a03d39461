/** Finds the ZooKeeper servers whose silence the other servers contradict. The margin does not rely on them. */
import type { Ensemble } from '../../../model/facts/zookeeper.ts'
import { zookeeperReadAt, type Configs } from '../../../model/facts/configs.ts'
import { parseAddressText } from '../../../model/helpers/address.ts'
import type { FailureReason } from '../../../model/helpers/result.ts'
import type { VoterTally } from './zookeeper-tally.ts'

/** Host -> how the exporter's connections fail to a broker on it that is known to run. No broker there responds. */
export type CutHosts = ReadonlyMap<string, FailureReason>

export interface IndependentEvidence {
  readonly configs?: Configs | undefined
  readonly cutHosts?: CutHosts
}

/** Two reads at the pace of the source `configs`, and the deadline of the second. */
const maxReadAgeMs = 40_000

/** Whether a broker has read from ZooKeeper since all its servers fell silent. That needs a quorum. */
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
 * The failing voters, if the leader counts all voters, or if all others follow a leader. Without the leader's count,
 * those that fail like the broker on their host, because the way to that host is the common cause.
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
