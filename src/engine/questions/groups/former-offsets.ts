/** Decides which former offsets of a group can be restored, to undo a reset. */
import { topicsByName } from '../../../model/facts/topology.ts'
import { encodeTopicId } from '../../../model/helpers/schemas.ts'
import type { ChangeItem, MovedOffsets } from '../../../model/records/changes.ts'
import type { Situation } from '../../situation.ts'
import { partitionAt, type CommitHistoryRows } from '../../subjects/groups/commit-history.ts'

/**
 * - `other_tool`: kafka-consumer-groups.sh does not work for share groups and streams groups.
 * - `truncated`: the log has lost records, so the former offsets now name other records, and restoring them skips some.
 * - `passed`: the offsets went back, and the group has read up to the former ones since.
 * - `restored`: the offsets are at the former ones, or a later change has set them there.
 * - `is_undo`: the change itself restored the former offsets of an earlier one.
 */
export type WhyNotRestorable =
  'group_unknown' | 'other_tool' | 'not_kept' | 'topic_gone' | 'truncated' | 'passed' | 'restored' | 'is_undo'

export interface Restorable {
  readonly topics: readonly MovedOffsets[]
  /** By how many records restoring them now would move the group back, and forwards. */
  readonly back: number
  readonly forwards: number
}

/** Kafka's rule for a topic's name. Such a name needs no quoting in a CSV file. */
const legalTopic = /^[\w.-]{1,249}$/

/** `items` are all changes of one group, newest first, and `item` is one of them. Topics that were deleted or recreated since are left out. */
export function formerOffsetsOf(
  { history }: Situation,
  item: ChangeItem,
  items: readonly ChangeItem[],
): Restorable | { readonly whyNot: WhyNotRestorable } {
  const { name, offsets = [] } = item
  const index = items.indexOf(item)
  if (items.slice(0, index).some((later) => undoes(later, item))) return { whyNot: 'restored' }
  if (item.isUndo === true) return { whyNot: 'is_undo' }
  const usage = history.groupUsages.byId.get(name)
  const layout = history.topology?.partitions.layout
  if (usage === undefined || layout === undefined) return { whyNot: 'group_unknown' }
  if (usage.type !== 'classic' && usage.type !== 'consumer') return { whyNot: 'other_tool' }
  if (offsets.some(({ former }) => former === undefined)) return { whyNot: 'not_kept' }
  const topics = offsets.filter(({ topic, topicId }) => {
    const now = topicsByName(layout).get(topic)
    return now !== undefined && legalTopic.test(topic) && encodeTopicId(now.id) === topicId
  })
  if (topics.length === 0) return { whyNot: 'topic_gone' }
  if (topics.some(({ followsTruncation }) => followsTruncation === true)) return { whyNot: 'truncated' }
  // For each partition, by how many records its commit is now beyond the former offset. NaN if it has none.
  const beyond = topics.flatMap(({ topic, former = [] }) => {
    const rows = usage.topics.find((each) => each.topic === topic)
    const commits = rows && offsetsIn(rows)
    return former.map(([partition, offset]) => (commits?.get(partition) ?? Number.NaN) - offset)
  })
  const hasSkipped = topics.some(({ skipped }) => skipped > 0)
  if (beyond.every((records) => (hasSkipped ? records === 0 : records >= 0)))
    return { whyNot: hasSkipped ? 'restored' : 'passed' }
  const sumOf = (sign: number): number => beyond.reduce((sum, records) => sum + (Math.max(0, sign * records) || 0), 0)
  return { topics, back: sumOf(1), forwards: sumOf(-1) }
}

/** Whether, in each topic of `earlier`, the offsets after `later` add up to its former ones. */
export function undoes({ offsets: later = [] }: ChangeItem, { offsets: earlier = [] }: ChangeItem): boolean {
  const sumOf = ({ former }: MovedOffsets): number => former?.reduce((sum, [, offset]) => sum + offset, 0) ?? Number.NaN
  return earlier.every((first) =>
    later.some((each) => each.topic === first.topic && sumOf(each) + each.skipped - each.repeated === sumOf(first)),
  )
}

/**
 * Partition number -> its committed offset. Only those two fields of each commit history are read, because a topic may
 * have 10,000 partitions.
 */
function offsetsIn({ pasts, firstRow, endRow }: CommitHistoryRows): ReadonlyMap<number, number> {
  const offsets = new Map<number, number>()
  for (let row = firstRow; row < endRow; row++) offsets.set(partitionAt(pasts, row), pasts.offsets[row] ?? Number.NaN)
  return offsets
}
