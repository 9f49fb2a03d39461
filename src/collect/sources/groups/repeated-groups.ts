/**
 * Repeats a group from the previous poll while its slow coordinator is being read again. The group keeps the time of
 * its reading (`Group.readAt`) and the high watermarks of that time, because an old commit with a new high watermark
 * would inflate the lag.
 */
import type { Commits, Groups } from '../../../model/facts/groups.ts'
import type { Observed } from '../../../model/view.ts'
import type { GroupCommits } from './commits.ts'
import { earlierRows } from './earlier-commits.ts'

/** The groups of an earlier report that the previous poll shows, each with the time of its reading. */
export function repeatedGroups(
  entries: readonly GroupCommits[],
  previous: Observed<Groups> | undefined,
): readonly GroupCommits[] {
  if (previous === undefined || entries.length === 0) return []
  const shown = new Map(previous.value.groups.map((group) => [group.id, group]))
  return entries.flatMap((entry) => {
    const earlier = shown.get(entry.group.id)
    if (earlier?.coordinator !== entry.group.coordinator) return []
    return { ...entry, isRepeated: true, group: { ...entry.group, readAt: earlier.readAt ?? previous.at.mono } }
  })
}

const columns = ['committed', 'end', 'start', 'lag', 'writtenAt', 'lost', 'answeredBy'] as const

/** Fills the rows of the repeated groups with the values of the previous poll. It writes into the arrays of `commits`. */
export function withRepeatedRows(commits: Commits, groups: readonly GroupCommits[], previous: Commits | undefined) {
  if (previous === undefined || !groups.some(({ isRepeated }) => isRepeated)) return commits
  const atOpenTransaction = new Set(commits.atOpenTransaction)
  const awaitsFetch = new Set(commits.awaitsFetch)
  earlierRows(previous.layout, commits.layout).forEach((from, row) => {
    if (from < 0 || groups[commits.layout.groupOf[row] ?? -1]?.isRepeated !== true) return
    for (const column of columns) commits[column][row] = previous[column][from] ?? Number.NaN
    if (previous.atOpenTransaction?.has(from) === true) atOpenTransaction.add(row)
    if (previous.awaitsFetch?.has(from) === true) awaitsFetch.add(row)
  })
  return { ...commits, atOpenTransaction, awaitsFetch }
}
