/**
 * Decides which of the reported consumer groups and committed offsets are still valid, and what one committed offset
 * means: the age of its lag, and how close that lag is to deletion.
 */
import { hasRange, topicNameAt, type Commits, type Group, type Groups } from '../../../model/facts/groups.ts'
import type { BrokerVerdicts } from '../../subjects/brokers/brokers.ts'
import { polledLagSeconds } from '../../subjects/held/rough-lag.ts'
import type { Situation } from '../../situation.ts'

export interface ValidCommits {
  readonly commits: Commits
  /**
   * Whether a row is still valid. False if the group's coordinator is down, or if the leader that reported the
   * partition's log end offset is down.
   */
  readonly isValid: (row: number) => boolean
}

export function downBrokers(brokers: BrokerVerdicts): ReadonlySet<number> {
  return new Set([...brokers].flatMap(([id, { state }]) => (state === 'down' ? [id] : [])))
}

export function validCommits({ commits, groups }: Groups, down: ReadonlySet<number>): ValidCommits {
  if (down.size === 0) return { commits, isValid: () => true }
  const unresponsive = groups.map(({ coordinator }) => down.has(coordinator))
  const { answeredBy, layout } = commits
  const isValid = (row: number): boolean =>
    unresponsive[layout.groupOf[row] ?? -1] !== true && !down.has(answeredBy[row] ?? -1)
  return { commits, isValid }
}

/** The committed offsets of the last poll, with a test for their validity. undefined without current data on groups. */
export function currentCommits({ view, judgement }: Situation): ValidCommits | undefined {
  return view.groups && validCommits(view.groups.value, downBrokers(judgement.brokers))
}

/** Whether the group's coordinator is not down. A coordinator's report is outdated once it is down. */
function hasLiveCoordinator({ judgement }: Situation, { coordinator }: Group): boolean {
  return judgement.brokers.get(coordinator)?.state !== 'down'
}

export function currentGroups(situation: Situation): readonly Group[] {
  return (situation.view.groups?.value.groups ?? []).filter((group) => hasLiveCoordinator(situation, group))
}

/**
 * How many partitions of the row's topic are assigned to the members of the row's group. 0: the group has abandoned the
 * topic. NaN: not known.
 */
export function assignedPartitions(commits: Commits, row: number, situation: Situation): number {
  const group = situation.view.groups?.value.groups[commits.layout.groupOf[row] ?? -1]
  // Report the count as unknown if no member has an assignment. Such a group has a fault, and a count of 0 would
  // wrongly mark all its topics as abandoned.
  if (!group?.assignment?.size || !hasLiveCoordinator(situation, group)) return Number.NaN
  return group.assignment.get(topicNameAt(commits, row))?.length ?? 0
}

/**
 * The age of the oldest unread record at the time of the poll, or the held age if a slow broker leaves it only roughly
 * known. 0 without lag. NaN: not known.
 */
export function lagSeconds(commits: Commits, row: number, { view, history: { heldGroups } }: Situation): number {
  if (hasRange(commits.ranges, row))
    return heldGroups?.poll.value.commits.ranges === commits.ranges
      ? valueAt(heldGroups.polledSeconds, row)
      : Number.NaN
  return view.groups === undefined ? Number.NaN : polledLagSeconds(view.groups, row)
}

/** The lag as a share of the retained records. NaN if it is not known, or if retention is unlimited. */
export function retentionUsed(commits: Commits, row: number, { view, at }: Situation): number {
  const { lag, end, start, writtenAt } = commits
  const retentionMs = view.configs?.value.topics.get(topicNameAt(commits, row))?.retentionMs
  const isRetentionUnlimited = retentionMs === Infinity
  if (isRetentionUnlimited) return Number.NaN
  const hasNothingToRead = writtenAt[row] === Infinity
  if (hasNothingToRead) return 0
  const unread = valueAt(lag, row)
  if (Number.isNaN(unread) || unread < 0) return Number.NaN
  const retained = valueAt(end, row) - valueAt(start, row)
  if (retained === 0) return 0
  const shareOfRecords = Math.min(1, unread / retained)
  // Use the smaller of two ratios: by record count, and by time (the age of the oldest unread record divided by the
  // retention time). The count alone can mislead: one new batch may be the whole log, and yet be far from deletion.
  const shareOfTime = (at.mono - valueAt(writtenAt, row)) / (retentionMs ?? Number.NaN)
  return Number.isNaN(shareOfTime) ? shareOfRecords : Math.min(shareOfRecords, shareOfTime)
}

/** NaN means unknown, as it does inside the columns. */
function valueAt(column: Float64Array | undefined, row: number): number {
  return column?.[row] ?? Number.NaN
}
