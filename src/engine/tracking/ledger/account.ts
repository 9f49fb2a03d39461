/**
 * The periods that partitions spend in one state, such as "takes no writes", added up for each topic and for all
 * partitions. ledger.ts decides when a period begins and ends, and this file does the arithmetic. Times are ms on the
 * ledger's clock, which is paused while nothing is observed.
 */
import type { Layout } from '../../../model/facts/topology.ts'

/** A topic's period that has not ended. It lasts while at least one partition is affected. */
interface OpenPeriod {
  readonly from: number
  readonly partitions: number
}

/** Topic -> its open period. The map keeps its identity until the next update. */
export type AffectedByName = ReadonlyMap<string, OpenPeriod>

export interface Account {
  readonly open: AffectedByName
  readonly recordedAt: number
  /** The number of affected partitions. */
  readonly count: number
  /** The start of each partition's open period, or NaN. undefined while no partition is affected. */
  readonly from: Float64Array | undefined
  /** The end of each partition's period that the last update closed, or NaN. undefined if it closed none. */
  readonly until: Float64Array | undefined
  /** The sum over all periods of all partitions, up to `recordedAt`. */
  readonly partitionMs: number
  /** Topic -> when one of its partitions last recovered. Only recent times are kept. */
  readonly recoveredAt: ReadonlyMap<string, number>
}

export const emptyAccount: Account = {
  open: new Map(),
  recordedAt: 0,
  count: 0,
  from: undefined,
  until: undefined,
  partitionMs: 0,
  recoveredAt: new Map(),
}

/** The state of the partitions at one moment, and the times at which they changed. */
export interface AccountInput {
  readonly at: number
  /** No period begins before this time. */
  readonly earliest: number
  readonly layout: Layout
  /** Each partition's row at the previous update, or -1 if it is new. undefined: the rows are the same. */
  readonly rowsBefore: Int32Array | undefined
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
  const { at, earliest, layout, rowsBefore, isAffected } = input
  const open = new Map<string, OpenPeriod>()
  const recoveredAt = new Map([...before.recoveredAt].filter(([, time]) => time > earliest))
  const partitionLengths: number[] = []
  const topicEnds = new Map<string, number>()
  let from: Float64Array | undefined
  let until: Float64Array | undefined
  let partitionMs = partitionMsOf(before, at)
  let count = 0
  for (const { name, first, count: rows } of layout.topics) {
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
        until ??= new Float64Array(layout.partition.length).fill(Number.NaN)
        until[row] = end
        lastEnd = Math.max(lastEnd, end)
        if (end > start) partitionLengths.push(end - start)
      }
    }
    if (lastEnd > -Infinity) {
      recoveredAt.set(name, Math.max(lastEnd, recoveredAt.get(name) ?? lastEnd))
      topicEnds.set(name, recoveredAt.get(name) ?? lastEnd)
    }
    if (partitions === 0) continue
    open.set(name, { from: before.open.get(name)?.from ?? topicFrom, partitions })
    count += partitions
  }

  const topicLengths = new Map<string, number>()
  // The period of a deleted topic ends now, because it has no partition that recovered.
  for (const [name, period] of before.open)
    if (!open.has(name)) topicLengths.set(name, (topicEnds.get(name) ?? at) - period.from)
  return {
    account: { open, recordedAt: at, count, from, until, partitionMs, recoveredAt },
    partitionLengths,
    topicLengths,
  }
}

/** The sum over all periods of all partitions, up to `at`. */
export function partitionMsOf({ partitionMs, count, recordedAt }: Account, at: number): number {
  return partitionMs + count * (at - recordedAt)
}
