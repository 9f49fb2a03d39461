/**
 * Turns OffsetFetch responses into the arrays of `Commits`, by looking up the partition of each committed offset in the
 * topology. A "row" is an index into such parallel arrays.
 */
import { errorCodes } from '../../kafka/api.ts'
import type { ShareGroupOffsets } from '../../kafka/describe-share-group-offsets.ts'
import type { CommittedOffsets } from '../../kafka/offset-fetch.ts'
import { sameGroupLayout, type Assignment, type Group, type GroupLayout } from '../../../model/facts/groups.ts'
import { sameInts } from '../../../model/helpers/int-lists.ts'
import { findRow, type Layout, type Topic } from '../../../model/facts/topology.ts'
import { rowsPerSlice } from '../source.ts'

/** A coordinator's response with the committed offsets of many groups. */
export type CommitsResponse = CommittedOffsets | ShareGroupOffsets

/** A group, and the response that holds its committed offsets. */
export interface GroupCommits {
  readonly group: Group
  /** Undefined if the coordinator did not return the group's offsets. */
  readonly response: CommitsResponse | undefined
  /** The group's index among the response's groups. */
  readonly index: number
  /** The previous poll had the same response, which has not been requested again. See repeated-groups.ts. */
  readonly isRepeated?: boolean
}

/** The topics that pass the topic filter. */
export interface WantedTopics {
  readonly layout: Layout
  readonly byName: ReadonlyMap<string, Topic>
}

/**
 * The committed offsets of a response, grouped by consumer group. Each group's partitions are in the topology's order.
 */
interface MappedRows {
  readonly layout: Layout
  /** The entries for the response's group `g` start at index `starts[g]` and end before `starts[g + 1]`. */
  readonly starts: Int32Array
  /** The partition's index in the topology. `responseRow` is its index in the response. */
  readonly partitionOf: Int32Array
  readonly responseRow: Int32Array
}

/** An unchanged response is the same object as in the last poll, so the object can serve as the cache key. */
const mappedResponses = new WeakMap<CommitsResponse, MappedRows>()

/**
 * Finds the partitions of a response in the topology. Topics that are deleted, filtered out or hidden by ACLs are left
 * out.
 */
export function mapResponse(response: CommitsResponse, { layout, byName: topics }: WantedTopics): MappedRows {
  const known = mappedResponses.get(response)
  if (known?.layout === layout) return known
  const partitionOf = new Int32Array(response.partitions.length)
  const responseRow = new Int32Array(response.partitions.length)
  const starts = new Int32Array(response.groups.length + 1)
  // Pack a partition's topology index and response index into one float. The pairs can then be sorted with the native
  // sort of a typed array.
  const pairs = new Float64Array(response.partitions.length)
  const stride = response.partitions.length + 1
  let count = 0
  for (const [g, { first, end }] of response.groups.entries()) {
    const from = count
    for (let t = first; t < end; t++) {
      const entry = response.topics[t]
      const topic = entry && topics.get(entry.topic)
      if (entry === undefined || topic === undefined) continue
      for (let i = entry.first; i < entry.end; i++) {
        const row = findRow(layout, topic, response.partitions[i] ?? -1)
        if (row >= 0 && !Number.isNaN(response.offsets[i])) pairs[count++] = row * stride + i
      }
    }
    const sorted = pairs.subarray(from, count).sort()
    count = from
    for (const pair of sorted) {
      const row = Math.floor(pair / stride)
      // A damaged response may list a partition twice. Only the first counts, or its series would be duplicated.
      if (count > from && partitionOf[count - 1] === row) continue
      partitionOf[count] = row
      responseRow[count++] = pair % stride
    }
    starts[g + 1] = count
  }
  const result = {
    layout,
    starts,
    partitionOf: partitionOf.subarray(0, count),
    responseRow: responseRow.subarray(0, count),
  }
  mappedResponses.set(response, result)
  return result
}

/** The number of partitions that the response lists for the group. */
export function commitCount({ response, index }: Pick<GroupCommits, 'response' | 'index'>): number {
  const { first = 0, end = 0 } = response?.groups[index] ?? {}
  return end === first ? 0 : (response?.topics[end - 1]?.end ?? 0) - (response?.topics[first]?.first ?? 0)
}

const unknownTopicId = 100
/**
 * The error codes with which a missing offset really is missing. With any other error the offset may exist, for example
 * while the partition's share coordinator is down.
 */
const answeredCodes: ReadonlySet<number> = new Set([
  0,
  errorCodes.unknownTopicOrPartition,
  errorCodes.topicAuthorizationFailed,
  unknownTopicId,
])
/**
 * A share group's stored start offset lags behind its processed records by up to this many. It is the default of
 * group.share.partition.max.record.locks.
 */
const maxShareUncommitted = 2_000

/**
 * Returns the group with its caveats: `areOffsetsUnknown` if any offset could not be read, or `maxTrail` for a share
 * group whose lag the broker does not report.
 */
export function withCaveats({ group, response, index }: GroupCommits, isShareStateServed: boolean): Group {
  if (response === undefined) return { ...group, areOffsetsUnknown: true }
  const firstRow = response.topics[response.groups[index]?.first ?? 0]?.first ?? 0
  const endRow = firstRow + commitCount({ response, index })
  const lags = 'lags' in response ? response.lags : undefined
  let lacksLag = false
  for (let row = firstRow; row < endRow; row++) {
    // Kafka 4.1 turns a share coordinator's error into the offset -1, which otherwise means "not started".
    const mayHideError = lags !== undefined && !isShareStateServed && Number.isNaN(response.offsets[row])
    if (mayHideError || !answeredCodes.has(response.errors[row] ?? 0)) return { ...group, areOffsetsUnknown: true }
    lacksLag ||= Number.isNaN(lags?.[row]) && !Number.isNaN(response.offsets[row])
  }
  return lacksLag ? { ...group, maxTrail: maxShareUncommitted } : group
}

/**
 * The committed offsets, as parallel arrays. `layout` stays the same object while the groups and their partitions are
 * unchanged.
 */
export interface CommittedColumns {
  readonly layout: GroupLayout
  readonly committed: Float64Array
  /**
   * The lag that the broker reports for share groups. NaN for other groups, and if the broker reports none. The array
   * is empty if there is no share group.
   */
  readonly reportedLag: Float64Array
}

/** One group's partitions, with and without committed offsets. */
interface GroupRows {
  readonly response: CommitsResponse
  readonly mapped: MappedRows
  /** The group's range in `mapped`. */
  readonly from: number
  readonly to: number
  /** The partitions that are assigned to the group but have no committed offset, as ascending topology indexes. */
  readonly uncommitted: Int32Array
}

interface Columns {
  readonly partitionOf: Int32Array
  readonly committed: Float64Array
  readonly reportedLag: Float64Array
}

/**
 * Builds the arrays of committed offsets. `groups` must be sorted by id. This is a generator for `inSlices`, because
 * processing half a million offsets at once would block the event loop for too long.
 */
export function* committedColumns(
  last: GroupLayout | undefined,
  groups: readonly GroupCommits[],
  topics: WantedTopics,
): Generator<undefined, CommittedColumns> {
  const rowsByGroup = groups.map((group) => groupRows(group, topics))
  const length = rowsByGroup.reduce((sum, rows) => sum + (rows === undefined ? 0 : rowCount(rows)), 0)
  const groupOf = new Int32Array(length)
  const partitionOf = new Int32Array(length)
  const committed = new Float64Array(length).fill(Number.NaN)
  const reportedLag = new Float64Array(groups.some(({ group }) => group.type === 'share') ? length : 0).fill(Number.NaN)
  const columns = { partitionOf, committed, reportedLag }
  let row = 0
  let sliceEnd = rowsPerSlice
  for (const [g, rows] of rowsByGroup.entries()) {
    if (rows === undefined) continue
    groupOf.fill(g, row, row + rowCount(rows))
    writeGroup(columns, row, rows)
    row += rowCount(rows)
    if (row < sliceEnd) continue
    sliceEnd = row + rowsPerSlice
    yield
  }
  const layout = { ids: groups.map(({ group }) => group.id), partitions: topics.layout, groupOf, partitionOf }
  return { layout: last !== undefined && sameGroupLayout(last, layout) ? last : layout, committed, reportedLag }
}

function groupRows({ group, response, index }: GroupCommits, topics: WantedTopics): GroupRows | undefined {
  if (response === undefined) return undefined
  const mapped = mapResponse(response, topics)
  const from = mapped.starts[index] ?? 0
  const to = mapped.starts[index + 1] ?? 0
  const uncommitted = uncommittedRows(group, mapped.partitionOf.subarray(from, to), topics)
  return { response, mapped, from, to, uncommitted }
}

function rowCount({ from, to, uncommitted }: GroupRows): number {
  return to - from + uncommitted.length
}

/** Writes a group's partitions, with or without a commit, into the arrays. */
function writeGroup(columns: Columns, firstRow: number, rows: GroupRows): void {
  const { response, mapped, from, to, uncommitted } = rows
  const lags = 'lags' in response ? response.lags : undefined
  for (let row = firstRow, c = from, u = 0; c < to || u < uncommitted.length; row++) {
    const isUncommittedNext =
      c === to || (u < uncommitted.length && (uncommitted[u] ?? 0) < (mapped.partitionOf[c] ?? 0))
    if (isUncommittedNext) {
      columns.partitionOf[row] = uncommitted[u++] ?? 0
      continue
    }
    columns.partitionOf[row] = mapped.partitionOf[c] ?? 0
    const responseRow = mapped.responseRow[c++] ?? 0
    columns.committed[row] = response.offsets[responseRow] ?? 0
    if (lags !== undefined) columns.reportedLag[row] = lags[responseRow] ?? Number.NaN
  }
}

/** An unchanged assignment is the same object as in the last poll, so the object can serve as the cache key. */
const mappedAssignments = new WeakMap<Assignment, { readonly layout: Layout; readonly rows: Int32Array }>()

/** The topology indexes of the assigned partitions, in ascending order. */
function assignedRows(reads: Assignment, { layout, byName }: WantedTopics): Int32Array {
  const known = mappedAssignments.get(reads)
  if (known?.layout === layout) return known.rows
  const found = [...reads].flatMap(([name, partitions]) => {
    const topic = byName.get(name)
    return topic === undefined ? [] : partitions.map((partition) => findRow(layout, topic, partition))
  })
  const rows = Int32Array.from(new Set(found.filter((row) => row >= 0))).sort()
  mappedAssignments.set(reads, { layout, rows })
  return rows
}

const noRows = new Int32Array()

/** The topology indexes of the partitions that are assigned to the group's members but have no committed offset. */
function uncommittedRows({ assignment: reads }: Group, committed: Int32Array, topics: WantedTopics): Int32Array {
  const assigned = reads === undefined ? noRows : assignedRows(reads, topics)
  if (assigned.length === 0 || sameInts(assigned, committed)) return noRows
  const known = new Set(committed)
  return assigned.filter((row) => !known.has(row))
}
