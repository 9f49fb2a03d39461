/**
 * Protects the best running copy of an offline partition. Kafka does not elect a replica outside the ISR, but that replica
 * may have every record, and is all that is left if the awaited broker does not come back.
 */
import { listHas, listOf } from '../../../model/helpers/int-lists.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import { noLeader, type ReplicaEnds } from '../../../model/facts/topology.ts'
import { isMember } from '../../subjects/brokers/details.ts'
import { needsReplicas } from '../../subjects/partitions/table.ts'
import type { GateSituation, Objection, ObjectionCause } from './objections.ts'
import { health as states } from '../../subjects/partitions/health.ts'
import { levelOf, reliability, someMember, type Replicas } from '../../subjects/redundancy/replicas.ts'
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
 * Objects if one of the brokers `stopping` may have a partition's last readable copy. That is so if the only ready
 * replicas are on a leader that refuses the partition, or on brokers with a failed disk. Such brokers are suspected only
 * while no controller is known to work, because the metadata otherwise shows which replicas are offline. Only brokers
 * that are down or starting are checked here. Without a controller, the premise `failover` already refuses to stop a
 * running broker.
 */
export function lastCopyBesideFailingLeader(
  situation: GateSituation,
  stopping: ReadonlySet<number>,
): Objection | undefined {
  const { replicas, health, brokers, disks, controller } = situation.judgement
  const absent = [...stopping].filter((id) => !isMember(brokers.get(id)))
  if (replicas === undefined || health === undefined || absent.length === 0) return undefined
  const { table } = replicas
  const { refusing } = runningLeaders(situation)
  const failing = (controller?.up === true ? [] : disks)
    .filter(({ broker, state }) => state !== 'filling' && brokers.get(broker)?.state === 'up')
    .flatMap(({ broker }) => (table.offline.values.includes(broker) ? [] : [broker]))
  if (refusing.length + failing.length === 0) return undefined
  const leaderAt = (row: number): number => table.leader[row] ?? noLeader
  const isRefused = (row: number): boolean =>
    health.state[row] === states.unreachableLeader && refusing.includes(leaderAt(row))
  const isReadyFollower = (row: number, id: number): boolean =>
    id !== leaderAt(row) && !failing.includes(id) && levelOf(replicas, row, id) === reliability.ready
  const rows = [...table.leader.keys()].filter(
    (row) =>
      (isRefused(row) || failing.includes(leaderAt(row))) &&
      needsReplicas(table, row) &&
      !someMember(replicas, row, (id) => isReadyFollower(row, id)),
  )
  const objection = (cause: ObjectionCause, counts: (row: number, id: number) => boolean): Objection | undefined => {
    const holdersAt = (row: number): readonly number[] =>
      absent.filter((id) => id !== leaderAt(row) && listHas(table.replicas, row, id) && counts(row, id))
    const held = rows.filter((row) => holdersAt(row).length > 0)
    const [first] = held
    if (first === undefined) return undefined
    return { cause, brokers: [...new Set(held.flatMap(holdersAt))], partitions: { first, count: held.length } }
  }
  return (
    objection('only_copy', (row, id) => isRefused(row) && mayBeComplete(replicas, row, id)) ??
    objection('last_readable_copy', () => true)
  )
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
