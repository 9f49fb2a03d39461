/** Finds the brokers and voters that have joined or left the cluster. One that is only down has not left. */
import { maxResponseMs } from '../../../model/facts/response-times.ts'
import type { Ensemble, Membership } from '../../../model/facts/zookeeper.ts'
import type { View } from '../../../model/view.ts'
import type { History } from '../../history.ts'
import type { Report } from './difference.ts'

/** Times are `mono` ms. */
interface Member {
  /** When the broker was last seen registered. Absent if only its replicas have shown it. */
  readonly registeredAt?: number | undefined
  /** Since when it has been seen without a registration. */
  readonly missingSince?: number | undefined
}

export interface BrokerBaseline {
  readonly members: ReadonlyMap<number, Member>
  readonly requestedAt: number
  /** Kafka has listed its fenced brokers (from 4.0 on), which distinguishes a stopped broker from an unregistered one. */
  readonly knowsFenced: boolean
}

/**
 * For how long a broker must be neither listed nor fenced to count as unregistered. The two lists come from different
 * polls, so a broker that stops or returns is briefly on neither. The list of fenced brokers can also be outdated by a
 * slow broker's response time, so the wait includes `maxResponseMs`.
 */
const unregisteredAfterMs = 15_000 + maxResponseMs

/** Call once for each new topology. `now` is in `mono` ms. */
export function compareBrokers(
  before: BrokerBaseline | undefined,
  { topology, knownBrokers, quorum }: View & { readonly topology: object },
  now: number,
  report: Report,
): BrokerBaseline {
  const requestedAt = topology.at.mono
  const fenced = quorum?.value.fenced
  const knowsFenced = fenced !== undefined || before?.knowsFenced === true
  const members = new Map<number, Member>(before?.members ?? [...knownBrokers.keys()].map((id) => [id, {}]))
  // A new broker registers as fenced too, so only the first list of fenced brokers adds members.
  if (before?.knowsFenced !== true) for (const id of fenced ?? []) members.getOrInsert(id, {})
  const listed = new Set(topology.value.brokers.map(({ id }) => id))
  for (const id of listed) {
    if (before !== undefined && !members.has(id) && knownBrokers.has(id))
      report({ subject: 'broker', kind: 'added', from: before.requestedAt, item: { name: String(id) } })
    if (knownBrokers.has(id)) members.set(id, { registeredAt: requestedAt })
  }
  for (const [id, { registeredAt, missingSince = now }] of members) {
    if (listed.has(id)) continue
    if (fenced?.has(id) === true || knownBrokers.get(id)?.isHidden === true)
      members.set(id, { registeredAt: requestedAt })
    else if (knowsFenced && fenced === undefined) members.set(id, { registeredAt })
    else if (knowsFenced ? now - missingSince < unregisteredAfterMs : knownBrokers.has(id))
      members.set(id, { registeredAt, missingSince })
    else if (knowsFenced || topology.value.deniedTopics.length === 0) {
      // Without the list of fenced brokers, only a broker without replicas has left, and a hidden topic may have some.
      members.delete(id)
      if (registeredAt === undefined) continue
      const kind = knowsFenced ? 'unregistered' : 'removed'
      report({ subject: 'broker', kind, from: registeredAt, until: missingSince, item: { name: String(id) } })
    }
  }
  return { members, requestedAt, knowsFenced }
}

export interface VoterBaseline {
  readonly ids: ReadonlySet<number>
  /** `mono` ms. */
  readonly readAt: number
}

export function compareVoters(
  subject: 'controller' | 'zookeeper',
  before: VoterBaseline | undefined,
  now: VoterBaseline | undefined,
  report: Report,
): VoterBaseline | undefined {
  if (before === undefined || now === undefined) return now ?? before
  const about = (id: number) => ({ subject, from: before.readAt, item: { name: String(id) } })
  for (const id of now.ids.difference(before.ids)) report({ ...about(id), kind: 'added' })
  for (const id of before.ids.difference(now.ids)) report({ ...about(id), kind: 'removed' })
  return now
}

export function kraftVoters({ quorums: { kraft } }: History): VoterBaseline | undefined {
  const ids = kraft?.last?.voters.map(({ id }) => id) ?? []
  return kraft?.newest === undefined || ids.length === 0 ? undefined : { ids: new Set(ids), readAt: kraft.newest.at }
}

/**
 * The voters of ZooKeeper's ensemble. Without a dynamic configuration each server has its own list, and one counts only
 * if most servers report it. Otherwise the voters would change whenever another server responds.
 */
export function zookeeperVoters({ zookeeper }: View, { quorums }: History): VoterBaseline | undefined {
  const membership = quorums.zookeeper?.voters.membership
  if (zookeeper === undefined || membership === undefined) return undefined
  const ids = votersIn(membership)
  const isCertain = (membership.version ?? 0n) > 0n || isReportedByMost(ids, zookeeper.value)
  return isCertain && ids.size > 0 ? { ids, readAt: zookeeper.at.mono } : undefined
}

const votersIn = ({ members }: Membership): ReadonlySet<number> =>
  new Set(members.flatMap(({ id, role }) => (role === 'participant' ? id : [])))

function isReportedByMost(ids: ReadonlySet<number>, { memberships, addresses }: Ensemble): boolean {
  const agreeing = [...memberships.values()].filter((each) => votersIn(each).symmetricDifference(ids).size === 0)
  return 2 * agreeing.length > addresses.length
}
