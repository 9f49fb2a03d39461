/**
 * Counts the facts on which brokers, controllers and ZooKeeper disagree. Sources are polled at different moments, so a
 * disagreement is reported only after it has persisted.
 */
import { countIds } from '../../model/helpers/int-lists.ts'
import type { BrokerView, Liveness, KnownBrokers } from '../../model/facts/liveness.ts'
import type { Topology } from '../../model/facts/topology.ts'
import type { FactName, View } from '../../model/view.ts'
import type { Znodes } from '../../model/facts/znodes.ts'
import type { Replication } from './partitions/replication.ts'
import { nextTopicComparison, type TopicComparison } from './partitions/topic-lists.ts'
import { answeringViews, type Controller } from './quorum/controller.ts'
import { countQuorumDisagreements, type Quorums } from './quorum/metadata-mode.ts'

/** The kinds of facts on which two sources can differ. */
export type DisagreementKind = 'leader' | 'controller' | 'registration' | 'quorum' | 'topics'

interface Difference {
  readonly count: number
  /** The time (`mono` ms) at which `count` rose above 0. */
  readonly since: number
}

export type Disagreements = Readonly<Partial<Record<DisagreementKind, Difference>>>

export const noDisagreements: Disagreements = {}

/**
 * How long a disagreement must last to be reported. Sources poll at different moments, so any change in the cluster
 * makes their responses differ briefly.
 */
const settleMs = 1_000

/** Updates the count for each kind of disagreement. A kind that is missing from `counted` keeps its previous value. */
export function nextDisagreements(
  before: Disagreements,
  counted: Readonly<Partial<Record<DisagreementKind, number>>>,
  now: number,
): Disagreements {
  const next: Partial<Record<DisagreementKind, Difference>> = { ...before }
  for (const [kind, count] of Object.entries(counted) as [DisagreementKind, number][]) {
    const previous = before[kind]
    next[kind] = { count, since: previous !== undefined && previous.count > 0 ? previous.since : now }
  }
  return next
}

/**
 * The number of disagreements to report. It is 0 until they have lasted `afterMs`, and undefined if this kind was never
 * counted.
 */
export function settledCount(difference: Difference | undefined, now: number, afterMs = settleMs): number | undefined {
  if (difference === undefined) return undefined
  return now - difference.since >= afterMs ? difference.count : 0
}

interface Compared {
  readonly topology: Topology | undefined
  readonly replication: Replication | undefined
  readonly knownBrokers: KnownBrokers
  readonly liveness: Liveness | undefined
  /** Set only in ZooKeeper mode. */
  readonly controller: Controller | undefined
  readonly quorums: Quorums
}

/** Counts only the kinds of disagreement that the newly arrived fact can change. */
export function countDisagreements(
  arrived: FactName,
  { topology, replication, knownBrokers, liveness, controller, quorums }: Compared,
): Readonly<Partial<Record<DisagreementKind, number>>> {
  if (arrived === 'topology' && topology !== undefined) {
    const leader = topology.leaderDisagreements + (replication?.leaderNotReplica ?? 0)
    return { leader, topics: topology.topicDisagreements }
  }
  if (arrived === 'liveness' && liveness !== undefined)
    return countViewDisagreements(knownBrokers, liveness, controller)
  if (arrived === 'zookeeper' || arrived === 'znodes' || arrived === 'quorum') {
    return { quorum: countQuorumDisagreements(quorums) }
  }
  return {}
}

/**
 * Compares the brokers' metadata. `controller` counts brokers that report a different controller than the majority.
 * `registration` counts brokers that are missing from some other broker's list.
 */
export function countViewDisagreements(
  knownBrokers: KnownBrokers,
  liveness: Liveness,
  controller: Controller | undefined,
): { readonly controller: number; readonly registration: number } {
  const views = answeringViews(knownBrokers, liveness)
  const registered = countListings(views)
  return {
    controller:
      controller === undefined ? 0 : views.filter(({ controllerId }) => controllerId !== controller.id).length,
    registration: [...registered.values()].filter((count) => count < views.length).length,
  }
}

/**
 * The disagreements that have lasted long enough to be reported. A kind is omitted if its data is not available now.
 */
export function settledDisagreements(
  disagreements: Disagreements,
  znodeDisagreements: ZnodeDisagreements,
  view: View,
  reachable: boolean,
  now: number,
): ReadonlyMap<DisagreementKind, number> {
  const kinds: readonly DisagreementKind[] = [
    ...(view.topology === undefined ? [] : (['leader', 'topics'] as const)),
    ...(view.zookeeper === undefined && view.quorum === undefined ? [] : (['quorum'] as const)),
    // Compare only the brokers that respond.
    ...(view.liveness === undefined || !reachable ? [] : (['controller', 'registration'] as const)),
  ]
  const counts = kinds.flatMap((kind): [DisagreementKind, number][] => {
    // Stateless brokers name different leaders and brokers on purpose.
    if (view.service.isStateless && (kind === 'leader' || kind === 'registration')) return []
    const count = settledCount(disagreements[kind], now)
    const inZookeeper = view.znodes === undefined ? 0 : settledZnodes(znodeDisagreements, kind, now)
    return count === undefined ? [] : [[kind, count + inZookeeper]]
  })
  return new Map(counts)
}

/** Differences between ZooKeeper's data and Kafka's metadata. Kinds that cannot be compared now are omitted. */
export interface ZnodeDisagreements {
  readonly differences: Disagreements
  readonly topics: TopicComparison | undefined
}

export const noZnodeDisagreements: ZnodeDisagreements = { differences: noDisagreements, topics: undefined }

/**
 * How long ZooKeeper and the brokers must disagree before that is reported. The delay is needed because a registration
 * or a new controller appears in ZooKeeper shortly before the brokers learn of it.
 */
const registrationSettleMs = 3_000

export function nextZnodeDisagreements(
  before: ZnodeDisagreements,
  view: View,
  knownBrokers: KnownBrokers,
  /** undefined in KRaft mode and during a migration, because ZooKeeper's data may then be outdated. */
  controller: Controller | undefined,
  now: number,
): ZnodeDisagreements {
  const znodes = view.znodes?.value
  if (znodes === undefined || controller === undefined) return noZnodeDisagreements
  const views = answeringViews(knownBrokers, view.liveness?.value)
  if (views.length === 0) return noZnodeDisagreements
  const counted = {
    ...(znodes.brokers && { registration: countRegistrations(znodes.brokers, views) }),
    ...(znodes.controller && { controller: Number((znodes.controller.id ?? -1) !== controller.id) }),
  }
  const known = Object.entries(before.differences).filter(([kind]) => kind in counted)
  return {
    differences: nextDisagreements(Object.fromEntries(known), counted, now),
    topics: nextTopicComparison(before.topics, view, now),
  }
}

function settledZnodes({ differences, topics }: ZnodeDisagreements, kind: DisagreementKind, now: number): number {
  if (kind === 'topics') return topics?.settled ?? 0
  return settledCount(differences[kind], now, registrationSettleMs) ?? 0
}

/** The controller id in ZooKeeper and the id that most brokers report, if the two persistently differ. -1: none. */
export function differingControllers(
  disagreements: ZnodeDisagreements,
  view: View,
  controller: Controller | undefined,
  now: number,
): { readonly inZookeeper: number; readonly byBrokers: number } | undefined {
  const znode = view.znodes?.value.controller
  if (znode === undefined || controller?.id === undefined) return undefined
  if (settledZnodes(disagreements, 'controller', now) === 0) return undefined
  return { inZookeeper: znode.id ?? -1, byBrokers: controller.id }
}

/** Broker id -> how many responding brokers list that broker. */
function countListings(views: readonly BrokerView[]): ReadonlyMap<number, number> {
  return countIds(Int32Array.from(views.flatMap(({ brokerIds }) => brokerIds)))
}

/**
 * Counts the brokers on which ZooKeeper and Kafka disagree. Such a broker is registered in ZooKeeper while most
 * responding brokers do not list it, or the other way round.
 */
function countRegistrations(registered: NonNullable<Znodes['brokers']>, views: readonly BrokerView[]): number {
  const votes = countListings(views)
  const isListed = (id: number): boolean => (votes.get(id) ?? 0) > views.length / 2
  return [...new Set([...registered.keys(), ...votes.keys()])].filter((id) => registered.has(id) !== isListed(id))
    .length
}
