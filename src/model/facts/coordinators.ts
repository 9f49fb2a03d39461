/**
 * Whether brokers have loaded the partitions of the internal topics that they lead. A new leader
 * reads the whole partition before it serves the groups or transactions stored in it.
 */
import { offsetsTopic } from './groups.ts'
import { topicsByName, type Partitions } from './topology.ts'
import { transactionTopic } from './transactions.ts'

export type CoordinatorKind = 'group' | 'transaction' | 'share'

/** Stores which records each share group has acknowledged. */
export const shareStateTopic = '__share_group_state'

/** A broker as group, transaction or share coordinator, with the partitions of the internal topic that it leads. */
export interface CoordinatorRole {
  readonly kind: CoordinatorKind
  readonly broker: number
  /** Partition -> leader epoch. Empty if the ACLs hide the topic, in which case any broker may be a coordinator. */
  readonly epochs: ReadonlyMap<number, number>
}

/** Whether a broker has finished loading its partitions of one internal topic, as the broker reported it. */
export interface CoordinatorLoad extends CoordinatorRole {
  /** `unsupported`: no API shows whether the broker is still loading. This applies to transactions before Kafka 3.0. */
  readonly state: 'ready' | 'loading' | 'unsupported'
  /** When the request was sent, in `mono` ms. */
  readonly requestedAt: number
  /** When the coordinator was first seen in this state, in Unix ms. */
  readonly since: number
}

/** The loading state of each coordinator. Coordinators that have not responded are left out. */
export interface CoordinatorLoads {
  readonly loads: readonly CoordinatorLoad[]
}

const topicOfKind: readonly (readonly [CoordinatorKind, string])[] = [
  ['group', offsetsTopic],
  ['transaction', transactionTopic],
  ['share', shareStateTopic],
]

export function coordinatorRoles({ layout, leader, leaderEpoch }: Partitions): readonly CoordinatorRole[] {
  return topicOfKind.flatMap(([kind, name]) => {
    const { first = 0, count = 0 } = topicsByName(layout).get(name) ?? {}
    const rows = Array.from({ length: count }, (_, i) => first + i).filter((row) => (leader[row] ?? -1) >= 0)
    return [...Map.groupBy(rows, (row) => leader[row] ?? -1)].map(([broker, led]) => ({
      kind,
      broker,
      epochs: new Map(led.map((row) => [layout.partition[row] ?? -1, leaderEpoch[row] ?? -1])),
    }))
  })
}

/**
 * Lists each of `brokers` as a possible coordinator if `__consumer_offsets` or `__transaction_state` is missing from
 * the metadata. An ACL may be hiding the topic, so any broker could be the leader of its partitions. Share
 * coordinators are left out, because a request for them would create their topic.
 */
export function hiddenRoles({ layout }: Partitions, brokers: readonly number[]): readonly CoordinatorRole[] {
  const kinds = topicOfKind.flatMap(([kind, name]) =>
    kind === 'share' || topicsByName(layout).has(name) ? [] : [kind],
  )
  return kinds.flatMap((kind) => brokers.map((broker) => ({ kind, broker, epochs: new Map() })))
}

/** The latest loading state that `role.broker` reported for `role.kind`. */
export function loadOf(known: CoordinatorLoads | undefined, role: CoordinatorRole): CoordinatorLoad | undefined {
  return known?.loads.find(({ kind, broker }) => kind === role.kind && broker === role.broker)
}

/**
 * Returns the partitions that a coordinator may still be loading: those whose current leader epoch is not in `load`,
 * the coordinator's last known loading state.
 */
export function uncoveredPartitions(role: CoordinatorRole, load: CoordinatorLoad | undefined): readonly number[] {
  return [...role.epochs]
    .filter(([partition, epoch]) => load?.epochs.get(partition) !== epoch)
    .map(([uncovered]) => uncovered)
}
