/**
 * The state and the members of groups, from their coordinator. Each group type has its own API.
 *
 *     DescribeGroups v0-v6 (classic groups)
 *       (v1+) throttle_time_ms [error_code (v6+) error_message group_id group_state protocol_type protocol_data
 *                               [members] (v3+) authorized_operations]
 *       members  member_id (v4+) group_instance_id client_id client_host member_metadata member_assignment
 *
 *     ConsumerGroupDescribe v0-v1 (KIP-848) and ShareGroupDescribe v1 (KIP-932); * marks fields of consumer groups only
 *       throttle_time_ms [error_code error_message group_id group_state group_epoch assignment_epoch assignor_name
 *                         [members] authorized_operations]
 *       members  member_id *instance_id rack_id member_epoch client_id client_host [subscribed_topic_names]
 *                *subscribed_topic_regex assignment *target_assignment (v1+) *member_type
 *
 * StreamsGroupDescribe v0 (KIP-1071) has a topology in place of assignor_name. Its fields are listed at the end of this
 * file.
 */
import type { Assignment, GroupType, Member } from '../../model/facts/groups.ts'
import type { Result } from '../../model/helpers/result.ts'
import { Reader } from '../net/reader.ts'
import type { Writer } from '../net/writer.ts'
import { newestCall, readResponse, type ApiName, type ApiVersions, type Call } from './api.ts'

export interface DescribedGroup {
  readonly group: string
  /** If not 0, the state and the members are missing. */
  readonly errorCode: number
  /** In Kafka's spelling, such as `Stable` or `Empty`. A classic group that does not exist is `Dead`. */
  readonly state: string
  readonly members: readonly Member[]
  /**
   * The partitions assigned to all members together. Set only if the group is stable and every member's assignment is
   * known.
   */
  readonly reads: Assignment | undefined
}

/** The API and the supported versions for each group type. */
const apis = {
  classic: { api: 'DescribeGroups', oldest: 0, newest: 6, flexibleFrom: 5 },
  consumer: { api: 'ConsumerGroupDescribe', oldest: 0, newest: 1, flexibleFrom: 0 },
  // v0 belonged to the early access release in Kafka 4.0, and later brokers do not support it.
  share: { api: 'ShareGroupDescribe', oldest: 1, newest: 1, flexibleFrom: 0 },
  // v1 adds only a description of the topology, which the exporter does not need.
  streams: { api: 'StreamsGroupDescribe', oldest: 0, newest: 0, flexibleFrom: 0 },
} as const satisfies Record<GroupType, { api: ApiName; oldest: number; newest: number; flexibleFrom: number }>

/**
 * Describes groups of one type. Returns undefined if the broker does not support that type's API in a known version.
 */
export function describeGroupsCall(
  versions: ApiVersions,
  type: GroupType,
  groups: readonly string[],
): Call<readonly DescribedGroup[]> | undefined {
  const write = (body: Writer, version: number, flexible: boolean): void => {
    body.count(groups.length, flexible)
    for (const group of groups) body.string(group, flexible)
    if (type !== 'classic' || version >= 3) body.int8(0) // include_authorized_operations
  }
  return newestCall(versions, apis[type].api, apis[type], write, (response, version) =>
    decodeDescribeGroups(response, type, version, groups.length),
  )
}

/** `maxGroups` is the number of groups in the request. */
export function decodeDescribeGroups(
  response: Buffer,
  type: GroupType,
  version: number,
  maxGroups?: number,
): Result<readonly DescribedGroup[]> {
  const { api, flexibleFrom } = apis[type]
  const flexible = version >= flexibleFrom
  const isClassic = type === 'classic'
  return readResponse(`${api} v${version}`, response, flexible, (reader) => {
    if (!isClassic || version >= 1) reader.skip(4) // throttle_time_ms
    return reader.list(flexible, flexible ? 8 : 14, maxGroups, (): DescribedGroup => {
      const errorCode = reader.int16()
      if (!isClassic || version >= 6) reader.skipString(flexible) // error_message
      const [group, state] = [reader.string(flexible), reader.string(flexible)]
      if (!isClassic) reader.skip(8) // group_epoch, assignment_epoch
      const members = readMembers(reader, response, type, version)
      if (!isClassic || version >= 3) reader.skip(4) // authorized_operations
      return {
        group,
        errorCode,
        state,
        members,
        reads: state === 'Stable' ? combinedAssignment(members) : undefined,
      }
    })
  })
}

function combinedAssignment(members: readonly Member[]): Assignment | undefined {
  const combined = new Map<string, Set<number>>()
  for (const { assignment } of members) {
    if (assignment === undefined) return undefined
    for (const [topic, partitions] of assignment) {
      const all = combined.getOrInsertComputed(topic, () => new Set())
      for (const partition of partitions) all.add(partition)
    }
  }
  return new Map([...combined].map(([topic, partitions]) => [topic, [...partitions]]))
}

function readMembers(reader: Reader, response: Buffer, type: GroupType, version: number): readonly Member[] {
  if (type === 'classic') return readClassicMembers(reader, response, version)
  return type === 'streams' ? readStreamsMembers(reader) : readConsumerOrShareMembers(reader, type === 'share', version)
}

/** Reads the members of a classic group, starting at protocol_type. */
function readClassicMembers(reader: Reader, response: Buffer, version: number): readonly Member[] {
  const flexible = version >= apis.classic.flexibleFrom
  // Other protocol types, such as Kafka Connect's, assign something other than partitions.
  const isConsumer = reader.string(flexible) === 'consumer'
  reader.skipString(flexible) // protocol_data: the assignor's name
  return readEach(reader, flexible, () => {
    reader.skipString(flexible) // member_id
    const instanceId = version >= 4 ? reader.nullableString(flexible) : undefined
    const [clientId, host] = [reader.string(flexible), reader.string(flexible)]
    reader.skipBytes(flexible) // member_metadata
    const length = flexible ? reader.uvarint() - 1 : reader.int32()
    const start = reader.at
    reader.skip(Math.max(0, length))
    return {
      clientId,
      host,
      instanceId,
      assignment: isConsumer ? classicAssignment(response.subarray(start, reader.at)) : undefined,
    }
  })
}

/**
 * Decodes member_assignment, which the group leader (a client) wrote. A client may use a custom format. The result is
 * then undefined, and the other groups in the response are not affected.
 */
function classicAssignment(bytes: Buffer): Assignment | undefined {
  if (bytes.length === 0) return new Map()
  const reader = new Reader(bytes)
  reader.skip(2) // version
  const assignment = readTopics(reader, false)
  return reader.ok() ? assignment : undefined
}

/** Reads the members of a consumer group or a share group, starting at assignor_name. */
function readConsumerOrShareMembers(reader: Reader, isShare: boolean, version: number): readonly Member[] {
  reader.skipString(true) // assignor_name
  return readEach(reader, true, () => {
    reader.skipString(true) // member_id
    const instanceId = isShare ? undefined : reader.nullableString(true)
    reader.skipString(true) // rack_id
    reader.skip(4) // member_epoch
    const [clientId, host] = [reader.string(true), reader.string(true)]
    reader.skipStrings(true) // subscribed_topic_names
    if (!isShare) reader.skipString(true) // subscribed_topic_regex
    const assignment = readAssignment(reader)
    if (!isShare) readAssignment(reader) // target_assignment
    if (!isShare && version >= 1) reader.skip(1) // member_type
    return { clientId, host, instanceId, assignment }
  })
}

/**
 * Reads an array of structures. The count needs no limit: each structure takes at least one byte, so the size of the
 * response limits the work.
 */
function readEach<Read>(reader: Reader, flexible: boolean, readOne: () => Read): readonly Read[] {
  return reader.list(flexible, 1, undefined, readOne)
}

function readAssignment(reader: Reader): Assignment {
  const topics = readTopics(reader, true)
  reader.tags(true)
  return topics
}

function readTopics(reader: Reader, flexible: boolean): Assignment {
  return new Map(
    readEach(reader, flexible, () => {
      if (flexible) reader.skip(16) // topic_id
      return [reader.string(flexible), reader.ids(Infinity, flexible)] as const
    }),
  )
}

/** A nullable structure begins with one byte, which is negative for null. */
function isPresent(reader: Reader): boolean {
  return reader.int8() >= 0
}

/** Describes fields to skip, in order. A number is a size in bytes, and a nested list is an array of structures. */
type SkippedFields = readonly (number | 'string' | 'strings' | 'ints' | 'tags' | SkippedFields)[]

function skipFields(reader: Reader, fields: SkippedFields): void {
  for (const field of fields) {
    if (typeof field === 'number') reader.skip(field)
    else if (field === 'string') reader.skipString(true)
    else if (field === 'strings') reader.skipStrings(true)
    else if (field === 'ints') reader.skipInts(true)
    else if (field === 'tags') reader.tags(true)
    else readEach(reader, true, () => skipFields(reader, field))
  }
}

const keyValuePairs: SkippedFields = ['string', 'string']
/** The fields of a Streams topic after its name: partitions and replication_factor (6 bytes together), and topic_configs. */
const topicSettings: SkippedFields = [6, keyValuePairs]
/** The fields of a task offset: subtopology_id, then partition and offset (12 bytes together). */
const taskOffsets: SkippedFields = ['string', 12]
const tasks: SkippedFields = ['string', 'ints']
/**
 * The most partitions (tasks times input topics) that are assigned for one streams group. The limit is needed because a
 * small response can describe a very large number.
 */
const maxStreamsPartitions = 100_000

interface StreamsTopology {
  readonly epoch: number
  /** Subtopology id -> the topics that its tasks read. */
  readonly inputs: ReadonlyMap<string, readonly string[]>
}

interface StreamsMember extends Pick<Member, 'clientId' | 'host' | 'instanceId'> {
  readonly topologyEpoch: number
  readonly activeTasks: readonly (readonly [subtopology: string, partitions: readonly number[]])[]
}

/**
 * Reads the members of a streams group, starting at the topology. Task N reads partition N of each input of its
 * subtopology. If the inputs differ in size, the assignment therefore names some partitions that do not exist.
 */
function readStreamsMembers(reader: Reader): readonly Member[] {
  const topology = isPresent(reader) ? readTopology(reader) : undefined
  const members = readEach(reader, true, () => readStreamsMember(reader))
  const inputs = topology !== undefined && explainsTasks(topology, members) ? topology.inputs : undefined
  return members.map(({ clientId, host, instanceId, activeTasks }) => ({
    clientId,
    host,
    instanceId,
    assignment:
      inputs &&
      new Map(
        activeTasks.flatMap(([id, partitions]) => (inputs.get(id) ?? []).map((topic) => [topic, partitions] as const)),
      ),
  }))
}

/**
 * Whether the active tasks show everything that the group reads. If not, the assignment must stay unknown, because a
 * topic that is left out would look abandoned, and raise no alert.
 */
function explainsTasks({ epoch, inputs }: StreamsTopology, members: readonly StreamsMember[]): boolean {
  const active = members.flatMap(({ activeTasks }) => activeTasks)
  // The response omits a source that is a regex, which leaves its subtopology without inputs.
  const sizes = active.map(([id, partitions]) => (inputs.get(id)?.length ?? 0) * partitions.length)
  return (
    inputs.size > 0 &&
    members.every(({ topologyEpoch }) => topologyEpoch === epoch) &&
    new Set(active.map(([id]) => id)).size === inputs.size &&
    !sizes.includes(0) &&
    sizes.reduce((sum, size) => sum + size, 0) <= maxStreamsPartitions
  )
}

function readTopology(reader: Reader): StreamsTopology {
  const epoch = reader.int32()
  const subtopologies = readEach(reader, true, () => {
    const id = reader.string(true)
    const sources: string[] = []
    for (let left = reader.uvarint() - 1; left > 0 && reader.ok(); left--) sources.push(reader.string(true))
    skipFields(reader, ['strings', ['string', ...topicSettings]]) // repartition_sink_topics, state_changelog_topics
    const repartitionSources = readEach(reader, true, () => {
      const name = reader.string(true)
      skipFields(reader, topicSettings)
      return name
    })
    return [id, [...sources, ...repartitionSources]] as const
  })
  reader.tags(true)
  return { epoch, inputs: new Map(subtopologies) }
}

function readStreamsMember(reader: Reader): StreamsMember {
  skipFields(reader, ['string', 4]) // member_id, member_epoch
  const instanceId = reader.nullableString(true)
  reader.skipString(true) // rack_id
  const [clientId, host, topologyEpoch] = [reader.string(true), reader.string(true), reader.int32()]
  reader.skipString(true) // process_id
  if (isPresent(reader)) skipFields(reader, ['string', 2, 'tags']) // user_endpoint: host, port
  skipFields(reader, [keyValuePairs, taskOffsets, taskOffsets]) // client_tags, task_offsets, task_end_offsets
  const activeTasks = readEach(reader, true, () => [reader.string(true), reader.ids(Infinity, true)] as const)
  skipFields(reader, [tasks, tasks, 'tags']) // standby_tasks and warmup_tasks, which read only changelogs
  skipFields(reader, [tasks, tasks, tasks, 'tags', 1]) // target_assignment, is_classic
  return { clientId, host, instanceId, topologyEpoch, activeTasks }
}
