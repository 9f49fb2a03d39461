/**
 * Estimates when a partition stopped being under min ISR, on Kafka before 2.7. Its leaders report ISR changes in
 * batches, so Metadata shows a grown ISR seconds after writes succeed again. A leader adds a follower as soon as it
 * reaches the high watermark. That moment alone ends no period, but once Metadata confirms the ISR, it is used as the
 * time at which the ISR grew.
 */
import { listCount } from '../../../model/helpers/int-lists.ts'
import { replicaLogEndOf, type ReplicaEnds } from '../../../model/facts/topology.ts'
import { health as states, type PartitionHealth } from '../../subjects/partitions/health.ts'
import { neededInSync } from '../../subjects/partitions/min-isr.ts'
import type { Situation } from '../../situation.ts'

/**
 * The longest delay of an ISR change in Metadata: a leader waits for 5 s without an ISR change, and checks that every
 * 2.5 s. The end of a period is backdated by no more than this, because a follower of an idle partition has all records
 * even while it does not fetch.
 */
export const maxIsrDelayMs = 7_500

export interface LateIsr {
  readonly health: PartitionHealth
  readonly replicas: ReplicaEnds | undefined
  readonly hasUnderMinIsr: boolean
  /** For each partition under min ISR, the time at which enough replicas had caught up. Otherwise NaN. */
  readonly caughtUpAt: Float64Array
  /** The earliest of those times. */
  readonly firstCaughtUpAt: number
  /** For each partition under min ISR, its high watermark in `replicas`. Otherwise NaN. */
  readonly highWatermark: Float64Array
}

type Moment = Omit<Situation, 'conditions'>

/**
 * Updates the times at which replicas caught up. `health` is the partition health that the ledger (the record of
 * downtime, ledger.ts) last recorded. `time` is the current time on the ledger's clock, which the result's times use.
 */
export function nextLateIsr(
  last: LateIsr | undefined,
  health: PartitionHealth | undefined,
  now: Moment,
  time: number,
): LateIsr | undefined {
  if (health === undefined) return undefined
  // Every poll brings new replicas, but they matter only while a partition waits for one.
  const replicas = health.waiting > 0 ? now.view.replicas?.value : undefined
  if (last?.health === health && last.replicas === replicas) return last
  const brokers = now.view.configs?.value.brokers.values() ?? []
  if (now.history.mode !== 'zookeeper' || ![...brokers].some(({ reportsIsrLate }) => reportsIsrLate)) return undefined
  const before = last?.health.layout === health.layout ? last : undefined
  const catchUp = catchUpOf(before, health, replicas, now, time)
  return {
    health,
    replicas,
    hasUnderMinIsr: health.waiting > 0 && health.state.includes(states.underMinIsr),
    firstCaughtUpAt: catchUp.caughtUpAt.reduce((first, at) => (at < first ? at : first), Infinity),
    ...catchUp,
  }
}

function catchUpOf(
  before: LateIsr | undefined,
  { layout, state }: PartitionHealth,
  replicas: ReplicaEnds | undefined,
  { history, judgement }: Moment,
  time: number,
): Pick<LateIsr, 'caughtUpAt' | 'highWatermark'> {
  const caughtUpAt = new Float64Array(state.length).fill(Number.NaN)
  const highWatermark = caughtUpAt.slice()
  const known = history.partitions
  // Without a quorum no ISR can grow.
  const canGrow = judgement.quorums.get('zookeeper')?.available !== false
  if (!canGrow || replicas?.layout !== layout || known?.partitions.layout !== layout)
    return { caughtUpAt, highWatermark }
  const { partitions, minIsr } = known
  for (const [leader, ends] of replicas.byBroker) {
    ends.rows.forEach((row, i) => {
      if (state[row] !== states.underMinIsr || partitions.leader[row] !== leader) return
      const current = ends.highWatermark[i] ?? Number.NaN
      const previous = before?.highWatermark[row] ?? Number.NaN
      highWatermark[row] = current
      // Compare with the previous high watermark if it is lower. The brokers are not read at the same moment, so a
      // follower in the ISR may seem to be behind the current one.
      const target = previous < current ? previous : current
      const caughtUp = listCount(partitions.replicas, row, (id) => replicaLogEndOf(replicas, id, row) >= target)
      if (caughtUp < neededInSync(minIsr, partitions, row)) return
      const since = before?.caughtUpAt[row] ?? Number.NaN
      caughtUpAt[row] = Number.isNaN(since) ? time : since
    })
  }
  return { caughtUpAt, highWatermark }
}
