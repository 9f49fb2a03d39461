/**
 * Encodes the responses about groups and log directories, in every version that the exporter supports.
 */
import { Writer } from '../../../src/collect/net/writer.ts'
import { noTags } from './replies.ts'

export interface FakeListedGroup {
  readonly id: string
  readonly protocolType?: string
  readonly state?: string
  readonly type?: string
}

export function listGroupsBody(version: number, groups: readonly FakeListedGroup[], error = 0, tags = noTags): Buffer {
  const flexible = version >= 3
  const writer = new Writer()
  if (version >= 1) writer.int32(0)
  writer.int16(error).count(groups.length, flexible)
  for (const { id, protocolType = 'consumer', state = 'Stable', type = 'classic' } of groups) {
    writer.string(id, flexible).string(protocolType, flexible)
    if (version >= 4) writer.string(state, flexible)
    if (version >= 5) writer.string(type, flexible)
    tags(writer, flexible)
  }
  tags(writer, flexible)
  return writer.finish()
}

export interface FakeCommit {
  readonly partition: number
  readonly offset: bigint
  readonly error?: number
  /** Only share groups have a lag. */
  readonly lag?: bigint
}

export interface FakeGroupOffsets {
  readonly group: string
  readonly error?: number
  readonly topics: readonly { readonly topic: string; readonly partitions: readonly FakeCommit[] }[]
}

/** Versions before v8 contain only the first group, without its id. */
export function offsetFetchBody(version: number, groups: readonly FakeGroupOffsets[], tags = noTags): Buffer {
  const flexible = version >= 6
  const writer = new Writer()
  if (version >= 3) writer.int32(0)
  if (version >= 8) writer.count(groups.length, flexible)
  for (const { group, error = 0, topics } of version >= 8 ? groups : groups.slice(0, 1)) {
    if (version >= 8) writer.string(group, flexible)
    writer.count(topics.length, flexible)
    for (const { topic, partitions } of topics) {
      writer.string(topic, flexible).count(partitions.length, flexible)
      for (const { partition, offset, error = 0 } of partitions) {
        writer.int32(partition).int64(offset)
        if (version >= 5) writer.int32(3)
        writer.string(partition % 2 === 0 ? '' : 'a note', flexible).int16(error)
        tags(writer, flexible)
      }
      tags(writer, flexible)
    }
    writer.int16(error)
    if (version >= 8) tags(writer, flexible)
  }
  tags(writer, flexible)
  return writer.finish()
}

export function shareGroupOffsetsBody(version: number, groups: readonly FakeGroupOffsets[], tags = noTags): Buffer {
  const writer = new Writer().int32(0).count(groups.length, true)
  for (const { group, error = 0, topics } of groups) {
    writer.string(group, true).count(topics.length, true)
    for (const { topic, partitions } of topics) {
      writer.string(topic, true).int64(7n).int64(8n).count(partitions.length, true)
      for (const { partition, offset, error = 0, lag = -1n } of partitions) {
        writer.int32(partition).int64(offset).int32(3)
        if (version >= 1) writer.int64(lag)
        writer.int16(error).string(error === 0 ? null : 'refused', true)
        tags(writer, true)
      }
      tags(writer, true)
    }
    writer.int16(error).string(error === 0 ? null : 'refused', true)
    tags(writer, true)
  }
  tags(writer, true)
  return writer.finish()
}

export interface FakeDescribedGroup {
  /** For a streams group, the keys of `reads` are subtopologies. By default, each reads the topic of its name. */
  readonly subtopologies?: Readonly<Record<string, readonly string[]>>
  /** The members have epoch 2. */
  readonly topologyEpoch?: number
  readonly group: string
  readonly error?: number
  readonly state?: string
  readonly members?: number
  readonly instanceId?: string
  /** The assignment of each member. */
  readonly reads?: Readonly<Record<string, readonly number[]>> | undefined
  /** Only classic groups have a protocol type. */
  readonly protocolType?: string
}

type GroupType = 'classic' | 'consumer' | 'share' | 'streams'

/**
 * Encodes member_assignment as the leader of a classic group writes it. It is empty if the group has no assignment yet.
 */
export function consumerAssignment(reads: FakeDescribedGroup['reads']): Buffer {
  if (reads === undefined) return Buffer.alloc(0)
  const writer = new Writer().int16(3).count(Object.keys(reads).length, false)
  for (const [topic, partitions] of Object.entries(reads)) {
    writer.string(topic, false).count(partitions.length, false)
    for (const partition of partitions) writer.int32(partition)
  }
  return writer.int32(-1).finish()
}

export function describeGroupsBody(
  type: GroupType,
  version: number,
  groups: readonly FakeDescribedGroup[],
  tags = noTags,
): Buffer {
  const isClassic = type === 'classic'
  const flexible = !isClassic || version >= 5
  const writer = new Writer()
  const end = (): Writer => {
    tags(writer, flexible)
    return writer
  }
  const text = (...texts: (string | null)[]): void => texts.forEach((item) => void writer.string(item, flexible))
  const each = (count: number, item: () => void): void => {
    writer.count(count, flexible)
    for (let i = 0; i < count; i++) item()
  }
  const texts = (count: number): void => each(count, () => text('a'))
  const ints = (count: number): void => each(count, () => void writer.int32(1))
  let reads: FakeDescribedGroup['reads'] = {}
  let instanceId: string | null = null
  const pairs = (): void => each(1, () => (text('key', 'value'), end()))
  const bytes = (content: string | Buffer): void => {
    writer.count(content.length, flexible).raw(Buffer.from(content))
  }
  const assignment = (): void => {
    each(Object.keys(reads ?? {}).length, () => undefined)
    for (const [topic, partitions] of Object.entries(reads ?? {})) {
      writer.int64(7n).int64(8n)
      text(topic)
      writer.count(partitions.length, true)
      for (const partition of partitions) writer.int32(partition)
      end()
    }
    end()
  }
  const members: Readonly<Record<GroupType, () => void>> = {
    classic: () => {
      text('id')
      if (version >= 4) text(instanceId)
      text('client', '/127.0.0.1')
      bytes('metadata')
      bytes(consumerAssignment(reads))
    },
    consumer: () => {
      text('id', instanceId, 'rack')
      writer.int32(5)
      text('client', '/127.0.0.1')
      texts(2)
      text(null)
      assignment()
      assignment()
      if (version >= 1) writer.int8(1)
    },
    share: () => {
      text('id', null)
      writer.int32(5)
      text('client', '/127.0.0.1')
      texts(2)
      assignment()
    },
    streams: () => {
      text('id')
      writer.int32(5)
      text(instanceId, 'rack', 'client', '/127.0.0.1')
      writer.int32(2)
      text('process')
      writer.int8(1)
      text('127.0.0.1')
      writer.int16(9092)
      end()
      pairs()
      for (let i = 0; i < 2; i++) each(2, () => (text('0'), writer.int32(1).int64(2n), end()))
      writer.count(Object.keys(reads ?? {}).length, true)
      for (const [subtopology, partitions] of Object.entries(reads ?? {})) {
        text(subtopology)
        writer.count(partitions.length, true)
        for (const partition of partitions) writer.int32(partition)
        end()
      }
      // The standby and warm-up tasks, then the target assignment.
      for (const lists of [2, 3]) {
        for (let tasks = 0; tasks < lists; tasks++)
          each(1, () => {
            text('0')
            ints(2)
            end()
          })
        end()
      }
      writer.int8(0)
    },
  }
  const internalTopics = (names: readonly string[]): void => {
    writer.count(names.length, true)
    for (const name of names) {
      writer.string(name, true).int32(3).int16(1)
      pairs()
      end()
    }
  }
  const topology = ({ subtopologies, topologyEpoch = 2 }: Partial<FakeDescribedGroup>): void => {
    const inputs = subtopologies ?? Object.fromEntries(Object.keys(reads ?? {}).map((topic) => [topic, [topic]]))
    writer.int8(1).int32(topologyEpoch).count(Object.keys(inputs).length, true)
    for (const [id, topics] of Object.entries(inputs)) {
      const sources = topics.filter((topic) => !topic.endsWith('-repartition'))
      writer.string(id, true).count(sources.length, true)
      text(...sources)
      texts(2)
      internalTopics(['changelog'])
      internalTopics(topics.filter((topic) => !sources.includes(topic)))
      end()
    }
    end()
  }

  if (!isClassic || version >= 1) writer.int32(0)
  each(groups.length, () => undefined)
  for (const { group, error = 0, state = '', members: count = 0, protocolType = 'consumer', ...described } of groups) {
    reads = described.reads
    instanceId = described.instanceId ?? null
    writer.int16(error)
    if (!isClassic || version >= 6) text(error === 0 ? null : 'refused')
    text(group, state)
    if (isClassic) text(protocolType, 'range')
    else writer.int32(4).int32(4)
    if (type === 'consumer' || type === 'share') text('uniform')
    if (type === 'streams') {
      if (error === 0) topology(described)
      else writer.int8(-1)
    }
    each(count, () => (members[type](), end()))
    if (!isClassic || version >= 3) writer.int32(-2147483648)
    end()
  }
  end()
  return writer.finish()
}

export interface FakeLogDir {
  readonly isCordoned?: boolean
  readonly path: string
  readonly error?: number
  /** Topic -> the sizes of its replicas, by partition. */
  readonly topics?: Readonly<Record<string, readonly bigint[] | ReadonlyMap<number, bigint>>>
  readonly total?: bigint
  readonly usable?: bigint
}

export function describeLogDirsBody(
  version: number,
  directories: readonly FakeLogDir[],
  error = 0,
  tags = noTags,
): Buffer {
  const flexible = version >= 2
  const writer = new Writer().int32(0)
  if (version >= 3) writer.int16(error)
  writer.count(directories.length, flexible)
  for (const { path, error = 0, topics = {}, total = -1n, usable = -1n, isCordoned = false } of directories) {
    writer.int16(error).string(path, flexible).count(Object.keys(topics).length, flexible)
    for (const [topic, sizes] of Object.entries(topics)) {
      writer.string(topic, flexible).count([...sizes.keys()].length, flexible)
      for (const [partition, size] of sizes.entries()) {
        writer.int32(partition).int64(size).int64(0n).int8(0)
        tags(writer, flexible)
      }
      tags(writer, flexible)
    }
    if (version >= 4) writer.int64(total).int64(usable)
    if (version >= 5) writer.int8(Number(isCordoned))
    tags(writer, flexible)
  }
  tags(writer, flexible)
  return writer.finish()
}
