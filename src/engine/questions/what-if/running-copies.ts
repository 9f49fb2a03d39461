/**
 * Protects the best running copy of an offline partition. Kafka does not elect a replica outside the ISR, but that replica
 * may have every record, and is all that is left if the awaited broker does not come back.
 */
import { listHas, listOf } from '../../../model/helpers/int-lists.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import { noLeader, type ReplicaEnds } from '../../../model/facts/topology.ts'
import { needsReplicas } from '../../subjects/partitions/table.ts'
import type { GateSituation, Objection } from './objections.ts'
import { health as states } from '../../subjects/partitions/health.ts'
import { countAtLevel, reliability, type Replicas } from '../../subjects/redundancy/replicas.ts'
import { runningLeaders } from './pending-failover.ts'
import { mayBeComplete } from './without.ts'

/** A set of brokers, and the partitions whose only running complete copies may be on these brokers. */
interface Holders {
  readonly brokers: readonly number[]
  readonly first: number
  count: number
}

/**
 * Objects if the stop would take down the last running copy of an offline partition. `held` are the other brokers that
 * may stop at any moment.
 */
export function lastRunningCopy(
  { judgement: { replicas, health }, view, history, sources }: GateSituation,
  running: ReadonlySet<number>,
  held: ReadonlySet<number>,
): Objection | undefined {
  if (
    replicas === undefined ||
    (health?.leaderless ?? 0) + (health?.unreachableLeader ?? 0) === 0 ||
    !sources.has('replicas')
  )
    return undefined
  const lost = holdersOf(replicas, view.replicas?.value, history.leaderEnds?.committed).filter(
    ({ brokers }) => brokers.some((id) => running.has(id)) && brokers.every((id) => running.has(id) || held.has(id)),
  )
  const [largest] = lost.toSorted((a, b) => b.count - a.count)
  if (largest === undefined) return undefined
  const { brokers, first, count } = largest
  return { cause: 'last_running_copy', brokers, partitions: { first, count } }
}

/**
 * Objects if one of the brokers `down` may have a complete copy of a partition whose only ready replica is a leader that
 * does not serve it. That leader's disk may have failed, which the metadata cannot show while there is no controller.
 */
export function onlyCopyBesideRefusingLeader(situation: GateSituation, down: readonly number[]): Objection | undefined {
  const { replicas, health } = situation.judgement
  const refusing = down.length === 0 ? [] : runningLeaders(situation).refusing
  if (replicas === undefined || health === undefined || refusing.length === 0) return undefined
  const { table } = replicas
  const holdersAt = (row: number): readonly number[] =>
    down.filter((id) => listHas(table.replicas, row, id) && mayBeComplete(replicas, row, id))
  const rows = [...table.leader.keys()].filter(
    (row) =>
      health.state[row] === states.unreachableLeader &&
      refusing.includes(table.leader[row] ?? noLeader) &&
      needsReplicas(table, row) &&
      countAtLevel(replicas, row, reliability.ready) <= 1 &&
      holdersAt(row).length > 0,
  )
  const [first] = rows
  if (first === undefined) return undefined
  return {
    cause: 'only_copy',
    brokers: [...new Set(rows.flatMap(holdersAt))],
    partitions: { first, count: rows.length },
  }
}

const holdersOf = memoize(
  (
    { table, levels }: Replicas,
    ends: ReplicaEnds | undefined,
    committed: Float64Array | undefined,
  ): readonly Holders[] => {
    const endOf = endsByRow(ends?.layout === table.layout ? ends : undefined)
    const holders = new Map<string, Holders>()
    table.leader.forEach((leader, row) => {
      // A dead leader stays in the metadata until its session expires.
      const isLed = leader !== noLeader && levels[leader] !== reliability.none
      if (isLed || !needsReplicas(table, row)) return
      const running = [...listOf(table.replicas, row)].filter(
        (id) => (levels[id] ?? reliability.none) >= reliability.alive && !listHas(table.offline, row, id),
      )
      if (running.some((id) => listHas(table.memory.lastNonEmptyIsr, row, id))) return
      for (const brokers of bestCopies(running, (id) => endOf(id, row), committed?.[row] ?? Number.NaN)) {
        holders.getOrInsert(brokers.join(), { brokers, first: row, count: 0 }).count++
      }
    })
    return [...holders.values()]
  },
)

/**
 * The sets of replicas of which one member must remain. A replica that ends below the last known high watermark is not
 * complete. One whose end is unknown (NaN) may be the only complete one.
 */
function bestCopies(
  running: readonly number[],
  endOf: (id: number) => number,
  committed: number,
): readonly (readonly number[])[] {
  const longest = Math.max(...[committed, ...running.map(endOf)].filter((offset) => !Number.isNaN(offset)))
  const complete = running.filter((id) => endOf(id) >= longest)
  return complete.length > 0 ? [complete] : running.filter((id) => Number.isNaN(endOf(id))).map((id) => [id])
}

/** Looks up a replica's log end offset. The rows must be asked for in ascending order. */
function endsByRow(ends: ReplicaEnds | undefined): (id: number, row: number) => number {
  const positions = new Map<number, number>()
  return (id, row) => {
    const read = ends?.byBroker.get(id)
    if (read === undefined) return Number.NaN
    let index = positions.get(id) ?? 0
    while ((read.rows[index] ?? row) < row) index++
    positions.set(id, index)
    return read.rows[index] === row ? (read.logEndOffset[index] ?? Number.NaN) : Number.NaN
  }
}
