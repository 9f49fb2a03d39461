/**
 * Finds the replicas that have a part in an outage of partitions. A fault of replication explains only the partitions
 * that it touches, so a fault elsewhere is no cause of that outage.
 */
import { listHas, listOf } from '../../../model/helpers/int-lists.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Situation } from '../../situation.ts'
import { affectedRows } from './faults.ts'

/** `writes_stalled` includes the canary's partitions whose writes fail. */
export type PartitionOutage = 'unreachable_leader' | 'under_min_isr' | 'writes_stalled'

export interface Involvement {
  readonly hasBroker: (id: number) => boolean
  readonly hasTopic: (topic: string) => boolean
  /** Without a topic, the link may be involved in any. */
  readonly hasLink: (link: {
    readonly follower: number
    readonly leader: number
    readonly topic?: string | undefined
  }) => boolean
}

export const everything: Involvement = { hasBroker: () => true, hasTopic: () => true, hasLink: () => true }

export function involvementIn(situation: Situation, ...outages: readonly PartitionOutage[]): Involvement {
  // Most outages have no such fault to ask about, so the pass over all partitions waits for the first question.
  const inAny = (test: (involved: Involved) => boolean): boolean =>
    outages.some((outage) => test(involvedIn[outage](situation)))
  return {
    hasBroker: (id) => inAny(({ brokers }) => brokers.has(id)),
    hasTopic: (topic) => inAny(({ topics }) => topics.has(topic)),
    hasLink: ({ follower, leader, topic }) =>
      inAny(({ links }) => {
        const topics = links.get(`${follower} ${leader}`)
        return topics !== undefined && (topic === undefined || topics.has(topic))
      }),
  }
}

interface Involved {
  readonly brokers: ReadonlySet<number>
  readonly topics: ReadonlySet<string>
  /** `FOLLOWER LEADER` -> the topics. */
  readonly links: ReadonlyMap<string, ReadonlySet<string>>
}

const inUnreachable = memoize((situation: Situation) => findInvolved(situation, 'unreachable_leader'))
const inUnderMinIsr = memoize((situation: Situation) => findInvolved(situation, 'under_min_isr'))
const inStalled = memoize((situation: Situation) => findInvolved(situation, 'writes_stalled'))
const involvedIn = { unreachable_leader: inUnreachable, under_min_isr: inUnderMinIsr, writes_stalled: inStalled }

function findInvolved(situation: Situation, outage: PartitionOutage): Involved {
  const involved = { brokers: new Set<number>(), topics: new Set<string>(), links: new Map<string, Set<string>>() }
  const { partitions, canary } = situation.judgement
  if (partitions === undefined) return involved
  const { layout, replicas, isr } = partitions
  const isAffected = affectedRows(situation, outage)
  for (let row = 0; row < partitions.leader.length; row++) {
    const leader = partitions.leader[row] ?? -1
    const isOfCanary = row >= partitions.canary.first && row < partitions.canary.first + partitions.canary.count
    const failsCanary = outage === 'writes_stalled' && isOfCanary && canary?.failing.has(leader) === true
    if (!failsCanary && isAffected?.(row) !== true) continue
    involved.brokers.add(leader)
    // No follower keeps a leader from responding.
    if (outage === 'unreachable_leader') continue
    const topic = layout.topics[layout.topicOf[row] ?? -1]?.name ?? ''
    involved.topics.add(topic)
    for (const follower of listOf(replicas, row)) {
      if (follower === leader || (outage === 'under_min_isr' && listHas(isr, row, follower))) continue
      const key = `${follower} ${leader}`
      involved.brokers.add(follower)
      involved.links.getOrInsertComputed(key, () => new Set()).add(topic)
    }
  }
  return involved
}
