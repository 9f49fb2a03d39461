/**
 * Consumer groups, their committed offsets and their consumer lag, as the source `groups` reads them.
 */
import { sameInts } from '../helpers/int-lists.ts'
import { findRow, sameLayout, topicsByName, type Layout, type Partitions } from './topology.ts'

/** The group types of ListGroups: `classic` uses the original rebalance protocol, `consumer` uses that of KIP-848. */
export type GroupType = 'classic' | 'consumer' | 'streams' | 'share'

/** The longest group id that gets a link. A proxy would reject the URL of a longer id. */
export const maxLinkedIdLength = 255

/** Topic -> assigned partitions. */
export type Assignment = ReadonlyMap<string, readonly number[]>

export interface Member {
  readonly clientId: string
  readonly host: string
  /** The group.instance.id of a static member. */
  readonly instanceId?: string | undefined
  /** Undefined if the member's assignment is not a list of topic partitions, as in Kafka Connect and streams groups. */
  readonly assignment: Assignment | undefined
}

/** A group as its coordinator reports it. */
export interface Group {
  readonly id: string
  readonly type: GroupType
  /** `consumer` for consumers, `connect` for the workers of Kafka Connect. Empty if the group never had members. */
  readonly protocolType?: string | undefined
  /**
   * The state as Kafka spells it: Stable, Empty, PreparingRebalance. Before Kafka 2.6 it is undefined until the group
   * has been described.
   */
  readonly state: string | undefined
  /** The number of members. Undefined if the group has not been described yet, or if the ACLs deny that. */
  readonly members: number | undefined
  /**
   * The combined assignment of all members. The group may also have old commits for topics outside this assignment.
   * Undefined if the assignment is unknown or the group is empty.
   */
  readonly assignment?: Assignment | undefined
  /** The individual members, kept only with `--group.members`. */
  readonly memberList?: readonly Member[] | undefined
  /**
   * The members as JSON, which `membersOf` parses. They are rarely needed, and as objects they would take ten times the
   * memory.
   */
  readonly membersJson?: string | undefined
  /** The coordinator has listed the group, but not returned all of its offsets. */
  readonly areOffsetsUnknown?: boolean | undefined
  /**
   * The maximum number of records that count as lag although they may already be processed. Set for share groups before
   * Kafka 4.2.
   */
  readonly maxTrail?: number | undefined
  /** The id of the broker that reported the group. */
  readonly coordinator: number
  /**
   * When the committed offsets were requested, in `mono` ms. Set only if that was not at the start of this poll,
   * because a coordinator is slow. The group is judged as of that time, also in the later polls that repeat it.
   */
  readonly readAt?: number | undefined
}

type MemberRow = readonly [
  clientId: string,
  host: string,
  assignment: readonly (readonly [string, readonly number[]])[],
  instanceId?: string | null | undefined,
]

export function membersJsonOf(members: readonly Member[]): string {
  return JSON.stringify(
    members.map(({ clientId, host, assignment = [], instanceId }): MemberRow => [
      clientId,
      host,
      [...assignment],
      instanceId,
    ]),
  )
}

export function membersOf({ memberList, membersJson = '[]' }: Group): readonly Member[] {
  if (memberList !== undefined) return memberList
  const rows = JSON.parse(membersJson) as readonly MemberRow[]
  return rows.map(([clientId, host, assignment, instanceId]) => ({
    clientId,
    host,
    assignment: new Map(assignment),
    instanceId: instanceId ?? undefined,
  }))
}

/** The states of both rebalance protocols in which partitions are changing hands. */
const rebalanceStates = new Set(['PreparingRebalance', 'CompletingRebalance', 'Assigning', 'Reconciling'])

export const isRebalancing = ({ state = '' }: Pick<Group, 'state'>): boolean => rebalanceStates.has(state)

/**
 * Whether the group is rebalancing or NotReady. A streams group is NotReady while a topic of its topology is missing,
 * and assigns no tasks in that state.
 */
export const isRebalancingOrNotReady = (group: Pick<Group, 'state'>): boolean =>
  isRebalancing(group) || group.state === 'NotReady'

/**
 * Whether the group consumes topics. Kafka Connect and Schema Registry use classic groups only to coordinate their own
 * processes.
 */
export function readsTopics({ type, protocolType = '' }: Group): boolean {
  return type !== 'classic' || protocolType === '' || protocolType === 'consumer'
}

/**
 * Maps each row (array index) of the arrays in `Commits` to a group and a partition. The object is reused from poll to
 * poll while the groups and their partitions stay the same.
 */
export interface GroupLayout {
  /** The group ids, sorted. */
  readonly ids: readonly string[]
  readonly partitions: Layout
  /** For each committed offset, the index of its group in `ids`. The values are in ascending order. */
  readonly groupOf: Int32Array
  /** For each committed offset, the index of its partition in `partitions`. The values ascend within a group. */
  readonly partitionOf: Int32Array
}

export function sameGroupLayout(a: GroupLayout, b: GroupLayout): boolean {
  return (
    sameLayout(a.partitions, b.partitions) &&
    sameInts(a.groupOf, b.groupOf) &&
    sameInts(a.partitionOf, b.partitionOf) &&
    a.ids.length === b.ids.length &&
    a.ids.every((id, i) => id === b.ids[i])
  )
}

/**
 * Committed offsets and consumer lag, stored in columns (typed arrays). Each row is one group and one partition. A row
 * exists if the group has committed an offset for the partition, or if the partition is assigned to the group.
 */
export interface Commits {
  readonly layout: GroupLayout
  /** The committed offset; for a share group, the first unfinished record. NaN if the group has never committed. */
  readonly committed: Float64Array
  /** The high watermark, requested after the committed offset was read. NaN if the leader did not respond. */
  readonly end: Float64Array
  /** The log start offset. NaN if unknown. */
  readonly start: Float64Array
  /**
   * The consumer lag in records; NaN if `end` or `committed` is unknown. A negative lag means that the log was lost or
   * truncated, and now ends before the committed offset.
   */
  readonly lag: Float64Array
  /**
   * When the oldest unconsumed record was written, in `mono` ms. NaN if unknown, Infinity if no record is left to
   * consume.
   */
  readonly writtenAt: Float64Array
  /**
   * The number of records after the committed offset that Kafka has deleted. Offsets that a consumer would have skipped
   * anyway are not counted. NaN if `start` or the lag is unknown.
   */
  readonly lost: Float64Array
  /** The rows whose next record is at the last stable offset. Known only where the exporter may fetch. */
  readonly atOpenTransaction?: ReadonlySet<number>
  /** The rows whose Fetch was not sent or brought no result. Their lag may consist of aborted records. */
  readonly awaitsFetch?: ReadonlySet<number>
  /** Set while a broker is slow. In a row with a range, `end` and `lag` mix readings from different times. */
  readonly ranges?: LagRanges
  /** The leader that reported `end`, or -1 if no leader did. */
  readonly answeredBy: Int32Array
}

/**
 * What is known of a lag whose commit and high watermark were not read at the same time. A broker reads an offset at an
 * unknown moment between the request and the response. But offsets only grow, so a high watermark from before the commit
 * gives a lower bound, and one from after the commit gives an upper bound. The columns have the rows of `Commits`.
 */
export interface LagRanges {
  readonly min: Float64Array
  /** Infinity without a recent upper bound. NaN if the row has no range, because its `lag` is exact. */
  readonly max: Float64Array
  /** The lag, if the readings determine it closely enough (`isCloseEnough`). Otherwise NaN. */
  readonly measured: Float64Array
  /** The time that the range describes, in `mono` ms. */
  readonly readAt: Float64Array
  /** By how much the oldest unconsumed record may be older than `writtenAt` says. */
  readonly ageMarginMs: Float64Array
}

export function hasRange(ranges: LagRanges | undefined, row: number): ranges is LagRanges {
  return ranges !== undefined && !Number.isNaN(ranges.max[row] ?? Number.NaN)
}

/**
 * Readings that are at most this far apart count as simultaneous. The error is then smaller than the one that Kafka's
 * consumers cause by committing only every 5 s.
 */
export const sameTimeMs = 3_000

/** Whether a lag counts as measured, although its readings were `apartMs` apart and it may be higher by `margin`. */
export function isCloseEnough(min: number, margin: number, apartMs: number): boolean {
  return apartMs <= sameTimeMs || margin <= Math.abs(min) / 4
}

export function topicNameAt({ layout: { partitions, partitionOf } }: Pick<Commits, 'layout'>, row: number): string {
  return partitions.topics[partitions.topicOf[partitionOf[row] ?? -1] ?? -1]?.name ?? ''
}

/**
 * Whether the topic is a repartition topic of this Kafka Streams application. The application deletes the records of
 * such a topic right after it has committed them.
 */
export function isPurgedBy(group: string, topic: string): boolean {
  return topic.startsWith(group) && /-repartition$|-subscription-(?:registration|response)-(?:\d+-)?topic$/i.test(topic)
}

export interface Groups {
  /** The groups of the coordinators that responded, sorted by id. */
  readonly groups: readonly Group[]
  readonly commits: Commits
  /** The ids of all groups that are known to exist, including groups whose coordinator is not responding. */
  readonly knownIds: readonly string[]
  /**
   * Stalled group -> when the stall was first seen, in Unix ms. Consumers can neither commit nor join, for one of two
   * reasons:
   *
   * - The coordinator is still loading the group.
   * - The coordinator failed to load the group. It leads the group's partition of `__consumer_offsets`, but returns
   *   NOT_COORDINATOR.
   */
  readonly unloaded?: ReadonlyMap<string, number>
  /**
   * When the coordinators were queried, in Unix ms. Absent in the first poll, because a stall that the first poll finds
   * may be of any age.
   */
  readonly askedAt?: number | undefined
  /** Group -> the id of the coordinator that is still loading it. */
  readonly loadingCoordinators?: ReadonlyMap<string, number>
  /**
   * Partitions of `__consumer_offsets` whose groups are unknown. The leaders of these partitions have not returned a
   * list of their groups since the exporter started.
   */
  readonly unlistedPartitions?: readonly number[]
  /** The groups that `group.limits` expects, and that their coordinator has neither listed nor confirmed as absent. */
  readonly unconfirmedIds?: readonly string[]
  /** `__consumer_offsets` is hidden, and a broker has not listed its groups, so any group may exist. */
  readonly isListPartial?: boolean
  /** The number of listed groups whose offsets the ACLs do not let the exporter read. */
  readonly deniedCount: number
  /** The number of committed offsets that were left out because they exceed the limit. */
  readonly omitted: number
}

/** Each group maps to one partition of this topic. The leader of that partition is the group's coordinator. */
export const offsetsTopic = '__consumer_offsets'

/**
 * The partition of `__consumer_offsets` that stores a group's commits. Like Kafka, this uses Java's hashCode of the
 * group id.
 */
export function offsetsPartitionOf(group: string, partitions: number): number {
  let hash = 0
  for (let i = 0; i < group.length; i++) hash = (Math.imul(hash, 31) + group.charCodeAt(i)) | 0
  return (hash === -0x80000000 ? 0 : Math.abs(hash)) % partitions
}

/** Returns a function that maps a group to the leader of its partition of `__consumer_offsets`. */
export function coordinatorsIn({ layout, leader }: Partitions): (group: string) => number | undefined {
  const topic = topicsByName(layout).get(offsetsTopic)
  if (topic === undefined) return () => undefined
  return (group) => leader[findRow(layout, topic, offsetsPartitionOf(group, topic.count))]
}
