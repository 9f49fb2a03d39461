/** The faults of consumer groups, transactions and their coordinators. */
import type { CoordinatorKind } from '../../../model/facts/coordinators.ts'
import { topicsByName } from '../../../model/facts/topology.ts'
import { transactionTopic } from '../../../model/facts/transactions.ts'
import { pendingCoordinators } from '../../subjects/groups/coordinators.ts'
import { unusableTopics, type UnusableTopic } from '../../questions/groups/internal-topics.ts'
import { isUnwritable } from '../../subjects/partitions/health.ts'
import type { Situation } from '../../situation.ts'
import { presentWith, type Detection } from './fault.ts'
import type { FaultSubject } from '../../records/faults.ts'

/**
 * Detects stalled transactions. It counts partitions of `__transaction_state`, because the exporter does not know which
 * transactional ids use them.
 */
export function transactionsStalled({
  judgement: { health },
}: Situation): readonly Detection<{ readonly stalled: number; readonly all: number }>[] {
  const topic = health && topicsByName(health.layout).get(transactionTopic)
  if (health === undefined || topic === undefined) return []
  const { first, count: all } = topic
  let stalled = 0
  for (let row = first; row < first + all; row++) if (isUnwritable(health, row)) stalled++
  return stalled === 0 ? [] : presentWith({ stalled, all })
}

/**
 * An unusable internal topic is a fault if clients need it, and otherwise a note, which raises no alert. Nearly every
 * cluster needs consumer groups. For the other topics, only their existence shows that a client needs them.
 */
export function internalTopicUnusable(situation: Situation): readonly Detection<UnusableTopic>[] {
  return unusableTopics(situation).map((detail) => {
    const holds = detail.cause !== 'brokers_down' && (detail.use === 'groups' || detail.exists)
    return { subject: { topic: detail.topic }, holds, isShown: true, severity: holds ? 'warning' : 'note', detail }
  })
}

/**
 * Whether current facts would show that this internal topic is unusable. False if the topic is missing from the
 * metadata and may be hidden by an ACL.
 */
export function isInternalTopicChecked({ view, judgement }: Situation, { topic = '' }: FaultSubject): boolean {
  const [topology, configs] = [view.topology?.value, view.configs?.value]
  if (judgement.reachable !== true || topology === undefined || configs === undefined) return false
  const isVisible = topicsByName(topology.partitions.layout).has(topic) || !judgement.hidesTopics
  return isVisible && topology.brokers.some(({ id }) => configs.brokers.has(id))
}

/** Coordinators load briefly after every leader change, so only a longer load is a fault. */
const slowLoadMs = 5_000

/**
 * Detects coordinators that load slowly. A slow load counts even if the exporter knows of no group or transaction that
 * the coordinator manages. It is not shown if `stalled_groups` names the coordinator already.
 */
export function coordinatorLoading({ at, view, judgement }: Situation): readonly Detection<CoordinatorKind>[] {
  const named = new Set(judgement.stalledGroups?.map(({ loadingBroker }) => loadingBroker))
  return (pendingCoordinators(view, judgement.brokers) ?? [])
    .filter(({ state, since = at.wall }) => state === 'loading' && at.wall - since >= slowLoadMs)
    .map(({ kind, broker }) => ({
      holds: true,
      isShown: kind !== 'group' || !named.has(broker),
      brokers: [broker],
      detail: kind,
    }))
}
