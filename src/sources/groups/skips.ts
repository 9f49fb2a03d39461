/**
 * Counts the records that a group has skipped because Kafka deleted them first. A consumer that finds its position
 * deleted jumps to the start or the end of the log, and its next commit erases every trace of that.
 */
import { isPurgedBy, topicNameAt, type Commits, type Skip } from '../../model/groups.ts'
import { findRow, topicsByName, type Offsets } from '../../model/topology.ts'
import type { Configs } from '../../model/configs.ts'

/** A commit that has advanced much further than the one before. It is a skip if the log start has passed `from`. */
interface Jump extends Pick<Skip, 'group' | 'topic' | 'partition'> {
  readonly from: number
  /** The records beyond those that the consumer reads at its pace. */
  readonly excess: number
  readonly isToEnd: boolean
  /** False for a consumer that has just started. Only the topic's retention then suggests a skip. */
  readonly hasPace: boolean
  readonly at: number
  /** The age of the record at `from`. Infinity if its deletion was seen. */
  readonly ageMs: number
  /** The row in the poll at `at`, and the consumer's usual step there. */
  readonly row: number
  readonly usualStep: number
}

/** Retention does not overtake a consumer that is less behind, unless retention.ms itself is shorter. */
const minAgeMs = 35_000
/** A little longer than the poll interval. */
const minPauseMs = 20_000
/** Log start offsets come from another source, and can be this much older than the commits. */
const startAgeMs = 6_000
const maxPendingJumps = 10_000

export class Skips {
  #pending: readonly Jump[] = []

  /** `earlierRows` maps the rows of `commits` to those of `last`, if their layouts differ. */
  find(
    last: Commits | undefined,
    commits: Commits,
    earlierRows: Int32Array | undefined,
    offsets: Pick<Offsets, 'layout' | 'earliest'>,
    mono: number,
    configs?: Configs,
  ): readonly Skip[] {
    if (last === undefined) return []
    const skips: Skip[] = []
    const jumps = [...this.#pending]
    let youngestMs = minAgeMs
    for (const { retentionMs } of configs?.topics.values() ?? [])
      youngestMs = Math.min(youngestMs, youngestAt(retentionMs))
    for (let row = 0; row < commits.committed.length; row++) {
      const found = moveAt(last, earlierRows?.[row] ?? row, commits, row, { mono, youngestMs })
      if (found === undefined) continue
      if ('excess' in found) jumps.push(found)
      else skips.push(found)
    }
    const pending: Jump[] = []
    for (const jump of jumps) {
      const { group, topic, partition, from, excess, isToEnd, at } = jump
      // A consumer may itself delete what it has read. Retention spares such young records.
      const { retentionMs = 0 } = configs?.topics.get(topic) ?? {}
      if (jump.ageMs < Math.max(youngestAt(retentionMs), retentionMs - minPauseMs)) continue
      if (!jump.hasPace && !(retentionMs > 0)) continue
      const deleted = logStartOf(offsets, jump) - from
      const records = isToEnd ? excess : Math.min(deleted, excess)
      // As the consumer's pace, a skip would hide the next one.
      if (deleted > 1 && at === mono) commits.lastStep?.set([jump.usualStep], jump.row)
      if (deleted > 1) skips.push({ group, topic, partition, records, isInferred: true })
      else if (mono - at < startAgeMs && pending.length < maxPendingJumps) pending.push(jump)
    }
    this.#pending = pending
    return skips
  }
}

/** Ages are estimates, so leave a margin. */
const youngestAt = (retentionMs = 0): number => (retentionMs > 0 ? Math.min(minAgeMs, 0.8 * retentionMs) : minAgeMs)

function logStartOf({ layout, earliest }: Pick<Offsets, 'layout' | 'earliest'>, jump: Jump): number {
  const topic = topicsByName(layout).get(jump.topic)
  return (topic && earliest[findRow(layout, topic, jump.partition)]) ?? Number.NaN
}

function moveAt(
  last: Commits,
  earlier: number,
  commits: Commits,
  row: number,
  { mono, youngestMs }: { readonly mono: number; readonly youngestMs: number },
): Skip | Jump | undefined {
  const from = last.committed[earlier] ?? Number.NaN
  const to = commits.committed[row] ?? Number.NaN
  if (!(to > from)) return undefined
  // A single offset is usually a transaction marker.
  const lost = last.lost[earlier] ?? 0
  const wasOvertaken = lost > 1
  const pauseMs = commits.lastPauseMs?.[row] ?? 0
  const unreadMs = mono - (last.writtenAt[earlier] ?? mono)
  // A consumer that deletes what it has read seems overtaken for a moment, because commits are polled first.
  if (!(unreadMs >= youngestMs) && !(wasOvertaken && pauseMs >= youngestMs)) return undefined
  const ageMs = wasOvertaken ? Infinity : unreadMs

  const usualPauseMs = last.lastPauseMs?.[earlier] ?? 0
  const wasRunning = usualPauseMs > 0 && pauseMs <= Math.max(minPauseMs, 1.5 * usualPauseMs)
  if (!wasRunning && wasOvertaken) {
    // If the log was empty when the exporter started, the deleted records may all have been aborted ones.
    const mayBeAborted = usualPauseMs === 0 && last.start[earlier] === last.end[earlier]
    const hasPassed = !mayBeAborted && to >= (last.start[earlier] ?? 0)
    return hasPassed ? placed(commits, row, { records: lost, isInferred: false }) : undefined
  }
  // A consumer reads on from its buffer after the deletion. The number of commits between two polls varies.
  const expected = (last.lastStep?.[earlier] ?? 0) * (wasRunning ? Math.max(1, pauseMs / usualPauseMs) : 1)
  const excess = Math.round(to - from - expected)
  if (excess <= Math.max(1, expected * (wasOvertaken ? 0.5 : 1))) return undefined
  // A consumer that has just started may really have read to the end.
  const hasPace = usualPauseMs > 0 && pauseMs <= 3 * Math.max(minPauseMs, usualPauseMs)
  const isToEnd = hasPace && to >= (last.end[earlier] ?? Infinity)
  return placed(commits, row, { from, excess, isToEnd, hasPace, at: mono, ageMs, row, usualStep: expected })
}

function placed<Move extends object>(commits: Commits, row: number, move: Move) {
  const { ids, groupOf, partitions, partitionOf } = commits.layout
  const group = ids[groupOf[row] ?? -1] ?? ''
  const topic = topicNameAt(commits, row)
  if (isPurgedBy(group, topic)) return undefined
  return { group, topic, partition: partitions.partition[partitionOf[row] ?? -1] ?? -1, ...move }
}
