/** A group coordinator's APIs: ListGroups, the committed offsets, and the descriptions of all types of group. */
import { offsetsTopic } from '../../../../src/model/facts/groups.ts'
import { groupsToDescribe } from '../../../fake-kafka/cluster/groups.ts'
import * as replies from '../../../fake-kafka/protocol/group-replies.ts'
import { requestedGroups, type Request } from '../../../fake-kafka/protocol/requests.ts'
import type { Broker, Cluster, Partition } from '../../kafka/cluster.ts'
import { exists, homeOf, isLoading, type Group } from '../../kafka/groups.ts'
import { topicsOf, type Api } from './api.ts'

const errors = { coordinatorLoadInProgress: 14, notCoordinator: 16, groupIdNotFound: 69 }

const typeOf = ({ type }: Group) => (type === 'assign' ? 'classic' : type)

function errorAt(cluster: Cluster, broker: Broker, id: string): number {
  const home = homeOf(cluster, id)
  if (home?.leader !== broker.id) return errors.notCoordinator
  return isLoading(cluster, home) ? errors.coordinatorLoadInProgress : 0
}

/** The group, if it exists and this broker serves it. */
function groupAt(cluster: Cluster, broker: Broker, id: string): Group | undefined {
  const group = cluster.groups.byId.get(id)
  return group !== undefined && exists(group) && errorAt(cluster, broker, id) === 0 ? group : undefined
}

export const listGroups: Api = (cluster, broker, { version, body }) => {
  const isAnyLoading = topicsOf(cluster)
    .get(offsetsTopic)
    ?.some((home) => home.leader === broker.id && isLoading(cluster, home))
  // The filter of states is encoded like the group ids of DescribeGroups, so the same parser reads it.
  const states = version >= 4 ? groupsToDescribe(true, body) : []
  const listed = [...cluster.groups.byId.keys()]
    .flatMap((id) => groupAt(cluster, broker, id) ?? [])
    .filter(({ state }) => states.length === 0 || states.includes(state))
    .map((group) => {
      const protocolType = { classic: 'consumer', consumer: 'consumer', share: 'share', streams: 'streams', assign: '' }
      return { id: group.id, state: group.state, type: typeOf(group), protocolType: protocolType[group.type] }
    })
  return replies.listGroupsBody(version, listed, isAnyLoading === true ? errors.coordinatorLoadInProgress : 0)
}

function byTopic(partitions: Iterable<Partition>): readonly (readonly [string, readonly Partition[]])[] {
  return [...Map.groupBy(partitions, ({ topic }) => topic)]
}

function offsetsOf(cluster: Cluster, broker: Broker, request: Request): readonly replies.FakeGroupOffsets[] {
  return requestedGroups(request).map((id) => {
    const commits = groupAt(cluster, broker, id)?.commits
    const topics = byTopic(commits?.keys() ?? []).map(([topic, partitions]) => ({
      topic,
      partitions: partitions.map((partition) => {
        const { offset = -1, stored = -1 } = commits?.get(partition) ?? {}
        return { partition: partition.index, offset: BigInt(stored), lag: BigInt(partition.highWatermark - offset) }
      }),
    }))
    return { group: id, error: errorAt(cluster, broker, id), topics }
  })
}

export const offsetFetch: Api = (cluster, broker, request) =>
  replies.offsetFetchBody(request.version, offsetsOf(cluster, broker, request))

/** The request names its groups as OffsetFetch v8 does. */
export const describeShareGroupOffsets: Api = (cluster, broker, request) =>
  replies.shareGroupOffsetsBody(request.version, offsetsOf(cluster, broker, { ...request, version: 8 }))

/** Each type of group has an API of its own. */
export const describeGroups =
  (type: ReturnType<typeof typeOf>): Api =>
  (cluster, broker, { version, flexible, body }) => {
    const described = groupsToDescribe(flexible, body).map((id): replies.FakeDescribedGroup => {
      const group = groupAt(cluster, broker, id)
      if (group === undefined || typeOf(group) !== type) {
        const notFound = type === 'classic' && version < 6 ? 0 : errors.groupIdNotFound
        return { group: id, state: 'Dead', error: errorAt(cluster, broker, id) || notFound }
      }
      const { state, assigned } = group
      const reads = byTopic(assigned).map(
        ([topic, partitions]) => [topic, partitions.map(({ index }) => index)] as const,
      )
      const members = state === 'Empty' ? 0 : 1
      return { group: id, state, members, reads: state === 'Stable' ? Object.fromEntries(reads) : undefined }
    })
    return replies.describeGroupsBody(type, version, described)
  }
