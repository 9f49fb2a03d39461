/** The fake cluster's responses about consumer groups and their committed offsets. */
import { Reader } from '../../../src/collect/net/reader.ts'
import { fetchBody } from '../protocol/fetch-replies.ts'
import { describeGroupsBody, listGroupsBody, offsetFetchBody } from '../protocol/group-replies.ts'
import { logEnd, type ClusterState, type TopicState } from './state.ts'

/** Consumer groups of a fake cluster. The `advance` command moves their committed offsets, so that responses differ. */
export interface FakeGroups {
  readonly groups: number
  /** The number of partitions for which each group has a committed offset. */
  readonly groupCommits: number
}

const lag = 100

export function groupName(number: number): string {
  return `team-${number % 17}.group-${String(number).padStart(6, '0')}`
}

/** The groups in a DescribeGroups request. */
export function groupsToDescribe(flexible: boolean, body: Buffer): string[] {
  const reader = new Reader(body)
  return Array.from({ length: reader.count(flexible, 1) }, () => reader.string(flexible))
}

/** The groups in an OffsetFetch request. */
export function groupsToFetch(version: number, body: Buffer): string[] {
  const reader = new Reader(body)
  const readGroup = (): string => {
    const group = reader.string(true)
    reader.skipString(true) // memberId
    reader.skip(5) // memberEpoch, and a null list of topics
    reader.tags(true)
    return group
  }
  return version < 8 ? [reader.string(version >= 6)] : Array.from({ length: reader.count(true, 1) }, readGroup)
}

/** One broker's responses about the groups that it coordinates. */
export class GroupReplies {
  readonly #groups: number
  readonly #broker: number
  readonly #brokers: number
  readonly #commits: number

  constructor({ groups = 0, groupCommits = 0 }: Partial<FakeGroups>, broker: number, brokers: number) {
    this.#groups = groups
    this.#broker = broker
    this.#brokers = brokers
    this.#commits = groupCommits
  }

  list(version: number, { firstGroup, brokers }: ClusterState): Buffer {
    // Once a broker has lost its registration, the next one coordinates its groups.
    const coordinates = (group: number): boolean =>
      (brokers.find(({ id }) => id > group % this.#brokers) ?? brokers[0])?.id === this.#broker
    const numbers = Array.from({ length: this.#groups }, (_, i) => firstGroup + i).filter(coordinates)
    return listGroupsBody(
      version,
      numbers.map((i) => ({ id: groupName(i) })),
    )
  }

  describe(version: number, flexible: boolean, body: Buffer, state: ClusterState): Buffer {
    return describeGroupsBody(
      'classic',
      version,
      groupsToDescribe(flexible, body).map((group) => {
        const reads = this.#read(group, state).map(({ name, partitions }) => [
          name,
          partitions.map((entry) => entry.partition),
        ])
        return { group, state: 'Stable', members: 3, reads: Object.fromEntries(reads) as Record<string, number[]> }
      }),
    )
  }

  /** The OffsetFetch response, with all topics of each group. Versions before v8 are for one group. */
  commits(version: number, body: Buffer, state: ClusterState): Buffer {
    const offsetOf = (partition: number): bigint => BigInt(logEnd(partition, state.advanced) - lag)
    const committed = groupsToFetch(version, body).map((group) => ({
      group,
      topics: this.#read(group, state).map(({ name: topic, partitions }) => ({
        topic,
        partitions: partitions.map(({ partition }) => ({ partition, offset: offsetOf(partition) })),
      })),
    }))
    return offsetFetchBody(version, committed)
  }

  /** The partitions that a group consumes. Consecutive groups start at different topics. */
  #read(group: string, { topics }: ClusterState): readonly Pick<TopicState, 'name' | 'partitions'>[] {
    const first = Number(group.slice(-6)) % topics.length
    const read: Pick<TopicState, 'name' | 'partitions'>[] = []
    for (let t = first, left = this.#commits; left > 0 && t < first + topics.length; t++) {
      const { name = '', partitions = [] } = topics[t % topics.length] ?? {}
      read.push({ name, partitions: partitions.slice(0, left) })
      left -= partitions.length
    }
    return read
  }

  /** The Fetch response: the header of a batch with one record that was written a minute ago. */
  batches(body: Buffer): Buffer {
    const timestamp = Date.now() - 60_000
    return fetchBody(body, (offset) => ({ error: 0, offset, timestamp, isControl: false }))
  }
}
