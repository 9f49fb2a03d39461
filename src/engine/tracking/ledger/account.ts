/**
 * The periods that partitions spend in one state, such as "takes no writes", added up for each topic and for the whole
 * cluster. ledger.ts decides when a period begins and ends, and this file does the arithmetic. Times are ms on the
 * ledger's clock, which is paused while nothing is observed, unless they are marked as Unix ms.
 */
import type { Layout } from '../../../model/facts/topology.ts'

/** A period that has not ended. For a topic, it lasts while at least one partition is affected. */
export interface OpenPeriod {
  /** The start in Unix ms. */
  readonly since: number
  readonly partitions: number
  /** Kafka's own topics, and the canary's. */
  readonly isInternal: boolean
}

/** Topic or group -> its open period. */
export type AffectedByName = ReadonlyMap<string, OpenPeriod>

export const nothingAffected: AffectedByName = new Map()

export interface Periods {
  /** The open periods. The map keeps its identity until the next update. */
  readonly open: AffectedByName
  /** Topic or group -> the end (Unix ms) of the period that the last update closed. */
  readonly closed: ReadonlyMap<string, number>
}

export interface Account extends Periods {
  readonly open: ReadonlyMap<string, OpenPeriod & { readonly from: number }>
  readonly recordedAt: number
  /** The number of affected partitions. */
  readonly count: number
  /** The start of each partition's open period, or NaN. undefined while no partition is affected. */
  readonly from: Float64Array | undefined
  /** The sum over all periods of all partitions, up to `recordedAt`. */
  readonly partitionMs: number
  /** Topic -> when one of its partitions last recovered. Only recent times are kept. */
  readonly recoveredAt: ReadonlyMap<string, number>
  /** The periods in which at least one partition of the cluster was affected. */
  readonly cluster: { readonly from: number | undefined; readonly lastEnd: number; readonly closedMs: number }
}

export const emptyAccount: Account = {
  open: new Map(),
  closed: new Map(),
  recordedAt: 0,
  count: 0,
  from: undefined,
  partitionMs: 0,
  recoveredAt: new Map(),
  cluster: { from: undefined, lastEnd: 0, closedMs: 0 },
}

/** The state of the partitions at one moment, and the times at which they changed. */
export interface AccountInput {
  readonly at: number
  /** `at` in Unix ms. */
  readonly wallMs: number
  /** No period begins before this time. */
  readonly earliest: number
  readonly layout: Layout
  /** Each partition's row at the previous update, or -1 if it is new. undefined: the rows are the same. */
  readonly rowsBefore: Int32Array | undefined
  readonly canaryTopic: string | undefined
  readonly isAffected: (row: number) => boolean
  readonly startOf: (row: number, rowBefore: number) => number
  readonly endOf: (rowBefore: number) => number
}

export interface AccountUpdate {
  readonly account: Account
  /** The length of each partition's period that has ended. The partitions of deleted topics are left out. */
  readonly partitionLengths: readonly number[]
  /** Topic -> the length of its period that has ended. */
  readonly topicLengths: ReadonlyMap<string, number>
}

export function recordPeriods(before: Account, input: AccountInput): AccountUpdate {
  const { at, wallMs, earliest, layout, rowsBefore, isAffected } = input
  const open = new Map<string, OpenPeriod & { readonly from: number }>()
  const recoveredAt = new Map([...before.recoveredAt].filter(([, time]) => time > earliest))
  const partitionLengths: number[] = []
  const topicEnds = new Map<string, number>()
  let from: Float64Array | undefined
  let partitionMs = partitionMsOf(before, at)
  let count = 0
  for (const { name, internal, first, count: rows } of layout.topics) {
    // The earliest start of a new period. A period never overlaps the previous one, and a topic's start is final once
    // it is recorded.
    const floor = Math.max(earliest, before.recoveredAt.get(name) ?? earliest, before.open.get(name)?.from ?? earliest)
    let [partitions, topicFrom, lastEnd] = [0, Infinity, -Infinity]
    for (let row = first; row < first + rows; row++) {
      const rowBefore = rowsBefore?.[row] ?? row
      let start = before.from?.[rowBefore] ?? Number.NaN
      if (isAffected(row)) {
        if (Number.isNaN(start)) {
          start = Math.min(at, Math.max(floor, input.startOf(row, rowBefore)))
          partitionMs += at - start
        }
        from ??= new Float64Array(layout.partition.length).fill(Number.NaN)
        from[row] = start
        partitions++
        topicFrom = Math.min(topicFrom, start)
      } else if (!Number.isNaN(start)) {
        const end = Math.max(start, input.endOf(rowBefore))
        partitionMs -= at - end
        lastEnd = Math.max(lastEnd, end)
        if (end > start) partitionLengths.push(end - start)
      }
    }
    if (lastEnd > -Infinity) {
      recoveredAt.set(name, Math.max(lastEnd, recoveredAt.get(name) ?? lastEnd))
      topicEnds.set(name, recoveredAt.get(name) ?? lastEnd)
    }
    if (partitions === 0) continue
    const { from: start = topicFrom, since = wallMs - (at - topicFrom) } = before.open.get(name) ?? {}
    open.set(name, { from: start, since, partitions, isInternal: internal || name === input.canaryTopic })
    count += partitions
  }

  const closed = new Map<string, number>()
  const topicLengths = new Map<string, number>()
  let { lastEnd } = before.cluster
  for (const [name, period] of before.open) {
    if (open.has(name)) continue
    // The period of a deleted topic ends now, because it has no partition that recovered.
    const end = topicEnds.get(name) ?? at
    closed.set(name, wallMs - (at - end))
    topicLengths.set(name, end - period.from)
    lastEnd = Math.max(lastEnd, end)
  }
  const cluster = nextCluster(before.cluster, open, lastEnd)
  const account = { open, closed, recordedAt: at, count, from, partitionMs, recoveredAt, cluster }
  return { account, partitionLengths, topicLengths }
}

function nextCluster(before: Account['cluster'], open: Account['open'], lastEnd: number): Account['cluster'] {
  const { from, closedMs } = before
  if (open.size === 0)
    return { from: undefined, lastEnd, closedMs: closedMs + Math.max(0, lastEnd - (from ?? lastEnd)) }
  if (from !== undefined) return { from, lastEnd, closedMs }
  let start = Infinity
  for (const period of open.values()) start = Math.min(start, period.from)
  return { from: Math.max(start, lastEnd), lastEnd, closedMs }
}

/** The sum over all periods of all partitions, up to `at`. */
export function partitionMsOf({ partitionMs, count, recordedAt }: Account, at: number): number {
  return partitionMs + count * (at - recordedAt)
}

/** For how long at least one partition of the cluster has been affected in total, up to `at`. */
export function clusterMsOf({ cluster: { from, closedMs } }: Account, at: number): number {
  return closedMs + (from === undefined ? 0 : at - from)
}
