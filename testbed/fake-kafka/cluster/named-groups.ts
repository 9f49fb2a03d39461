/** The fake cluster's responses about groups whose members and commits the caller sets, as the demo does. */
import { fetchBody } from '../protocol/fetch-replies.ts'
import { describeGroupsBody, listGroupsBody, offsetFetchBody } from '../protocol/group-replies.ts'
import { groupsToDescribe, groupsToFetch } from './groups.ts'
import type { ClusterState } from './state.ts'

/** The offsets topic. It must have a single partition, whose leader coordinates every group. */
export const OFFSETS_TOPIC = '__consumer_offsets'

const errors = { unknownTopicOrPartition: 3, notCoordinator: 16 } as const

export interface NamedGroup {
  readonly id: string
  readonly topic: string
  hasMember: boolean
  /** By partition. */
  readonly commits: number[]
}

const stateOf = ({ hasMember }: NamedGroup): string => (hasMember ? 'Stable' : 'Empty')

/** One broker's responses. */
export class NamedGroupReplies {
  readonly #groups: readonly NamedGroup[]
  readonly #broker: number

  constructor(groups: readonly NamedGroup[], broker: number) {
    this.#groups = groups
    this.#broker = broker
  }

  list(version: number, state: ClusterState): Buffer {
    const listed = this.#coordinated(state).map((group) => ({ id: group.id, state: stateOf(group) }))
    return listGroupsBody(version, listed)
  }

  describe(version: number, flexible: boolean, body: Buffer, state: ClusterState): Buffer {
    const described = groupsToDescribe(flexible, body).map((group) => {
      const known = this.#coordinated(state).find(({ id }) => id === group)
      if (known === undefined) return { group, error: errors.notCoordinator }
      const reads = { [known.topic]: [...known.commits.keys()] }
      return { group, state: stateOf(known), members: known.hasMember ? 1 : 0, reads }
    })
    return describeGroupsBody('classic', version, described)
  }

  commits(version: number, body: Buffer, state: ClusterState): Buffer {
    const committed = groupsToFetch(version, body).map((group) => {
      const known = this.#coordinated(state).find(({ id }) => id === group)
      if (known === undefined) return { group, error: errors.notCoordinator, topics: [] }
      const partitions = known.commits.map((offset, partition) => ({ partition, offset: BigInt(offset) }))
      return { group, topics: [{ topic: known.topic, partitions }] }
    })
    return offsetFetchBody(version, committed)
  }

  /** The Fetch response, with the time at which each requested record was written. */
  batches(body: Buffer, state: ClusterState): Buffer {
    return fetchBody(body, (offset, topic, number) => {
      const records = state.byName.get(topic)?.partitions.find(({ partition }) => partition === number)?.records
      const error = records === undefined ? errors.unknownTopicOrPartition : 0
      return {
        error,
        offset,
        timestamp: records?.[offset]?.timestamp ?? -1,
        isControl: false,
        end: records?.length ?? 0,
      }
    })
  }

  #coordinated(state: ClusterState): readonly NamedGroup[] {
    return state.byName.get(OFFSETS_TOPIC)?.partitions[0]?.leader === this.#broker ? this.#groups : []
  }
}
