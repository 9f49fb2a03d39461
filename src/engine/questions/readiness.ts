/**
 * Decides when the `check` subcommand has collected enough data. Many verdicts need two polls or a few seconds, so
 * `check` keeps polling while any of them is undecided. It stops early only if more time would not change the answer. A
 * source polls one kind of data, and a fact is the result of a poll.
 */
import { advertisersOf, probeResponsesOf } from '../../model/facts/liveness.ts'
import { factNames, sources as sourceTable, type FactName } from '../../model/sources.ts'
import type { SourceStatus } from '../../model/source-status.ts'
import { downReasonOf, probeFailureIfRunning } from '../subjects/brokers/brokers.ts'
import { listHas } from '../../model/helpers/int-lists.ts'
import { rowsLedBy } from '../subjects/partitions/leader-rows.ts'
import { metadataFetchOf } from '../subjects/brokers/fetches.ts'
import { firstMetadataMs } from '../subjects/brokers/without-metadata.ts'
import { areLogEndsWithheld } from './partitions/stalled-writes.ts'
import { quorumProofs } from './quorum/proof.ts'
import { migrationOf } from './migration/phase.ts'
import { isClusterSeen } from './freshness.ts'
import type { Severity } from '../records/faults.ts'
import type { Watched } from '../situation.ts'

/**
 * The failure reasons that are worth waiting out. A slow link or a busy host causes them too, so a later attempt may
 * succeed.
 */
const slowFailures: ReadonlySet<string | undefined> = new Set(['timeout', 'hung', 'deadline'])

/** The failure reasons that are final: the server has responded, and would respond the same again. */
const refusals: ReadonlySet<string> = new Set(['auth', 'protocol'])

/**
 * After this many failures, `check` stops waiting for a source. At least one of the failed polls then began after all
 * brokers were probed.
 */
const failuresToGiveUp = 2

/** The state at the moment from which the sources knew all brokers. Earlier polls may have covered only some. */
export type Baseline = Pick<Watched, 'at' | 'sources'>

export interface ReadinessProgress {
  readonly baseline: Baseline | undefined
  readonly mayReadTopicConfigs: boolean
  /** The level of the status. */
  readonly level: () => Severity | 'ok'
}

/** Whether the metadata has arrived, and each broker in it has been probed. */
export function areBrokersProbed({ view, judgement }: Watched): boolean {
  if (judgement.reachable !== true) return false
  if (view.topology === undefined) return false
  const unprobed = [...judgement.brokers.values()].some(
    (broker) => broker.state === 'unknown' && !broker.runningUnreachable,
  )
  return !unprobed || judgement.addresses.length > 0
}

/** The sources that have neither reported nor clearly failed since the baseline. */
function pendingSources({ view, sources }: Watched, baseline: Baseline): readonly FactName[] {
  return factNames.filter((name) => {
    const status = sources.get(name)
    if (status === undefined || name === 'liveness') return false
    if ((view[name]?.at.mono ?? -Infinity) >= baseline.at.mono) return false
    return status.failures < (baseline.sources.get(name)?.failures ?? 0) + failuresToGiveUp
  })
}

/** The number of topics whose configs were neither read nor denied. */
export function unreadTopics({ view, sources }: Watched): number {
  if (!sources.has('configs')) return 0
  const configs = view.configs?.value
  const topics = view.topology?.value.partitions.layout.topics ?? []
  return topics.filter(({ name }) => !configs?.topics.has(name) && !configs?.deniedTopics.has(name)).length
}

/**
 * The sources whose missing data could still change the verdict. Data does not count as late if the cluster denies it
 * or does not offer it, or if it could only come from a server that is down.
 */
export function lateFacts(state: Watched, progress: Omit<ReadinessProgress, 'level'>): readonly FactName[] {
  const { baseline, mayReadTopicConfigs } = progress
  const { view, history, sources, bootstrapServers } = state
  if (!isClusterSeen(state))
    return bootstrapServers.every((address) => history.liveness?.targets.has(address)) ? [] : ['liveness']
  if (sources.get('topology')?.overLimit !== undefined) return []
  if (baseline === undefined) return [view.topology === undefined ? 'topology' : 'liveness']
  const pending = pendingSources(state, baseline)
  return factNames.filter((name) => {
    const status = sources.get(name)
    if (status === undefined || name === 'liveness') return false
    if (status.up === undefined) return true
    if (sourceTable[name].readsFrom === 'ZooKeeper')
      return isLateFromZookeeper(state, name, status, pending.includes(name))
    return pending.includes(name) || isLateFromBrokers(state, name, status, mayReadTopicConfigs)
  })
}

function isLateFromZookeeper(
  { view, judgement }: Watched,
  name: FactName,
  { errors }: SourceStatus,
  isPending: boolean,
): boolean {
  // Do not wait for an ensemble without a known quorum, which is reported as a finding of its own.
  if (view.zookeeper !== undefined && judgement.quorums.get('zookeeper')?.available !== true) return false
  // ZooKeeper refuses by closing the connection, so only a slow failure is worth waiting for.
  const isSlow = name === 'znodes' && view.znodes === undefined && errors.some(({ reason }) => slowFailures.has(reason))
  return isPending || isSlow
}

/** Whether a source that has already polled may still get more data from the running brokers. */
function isLateFromBrokers(
  state: Watched,
  name: FactName,
  status: SourceStatus,
  mayReadTopicConfigs: boolean,
): boolean {
  const { view, judgement } = state
  const running = [...judgement.brokers].flatMap(([id, broker]) => (broker.state === 'up' ? [id] : []))
  if (running.length === 0) return false
  if (name === 'offsets') return areOffsetsLate(state, status)
  const hasAskedForConfigs = name === 'configs' && (status.sent.get('DescribeConfigs') ?? 0) > 0
  if (hasAskedForConfigs && mayReadTopicConfigs && unreadTopics(state) > 0) return true
  const isComplete =
    name === 'configs' || name === 'disks'
      ? running.every((id) => view[name]?.value.brokers.has(id))
      : view[name] !== undefined
  return !isComplete && status.errors.some(({ reason }) => !refusals.has(reason))
}

/** Whether another poll of the offsets could show an offline partition, or decide whether writes stall. */
function areOffsetsLate(state: Watched, { errors }: SourceStatus): boolean {
  const { view, judgement } = state
  if (isRefusalOpen(state) && (judgement.leaderless ?? 0) === 0) return true
  if (judgement.stalls !== undefined || areOnlyUnreachableUnread(state)) return false
  const hasAskedLeader = view.offsets !== undefined || errors.length > 0
  return hasAskedLeader && !areLogEndsWithheld(state)
}

/**
 * Whether a source keeps getting errors or closed connections, and no timeout. That is how proxies and managed services
 * refuse a request.
 */
export function isRefusing({ sources }: Watched, name: FactName): boolean {
  const errors = sources.get(name)?.errors ?? []
  return (
    sourceTable[name].neededBecause === undefined &&
    errors.every(({ reason }) => refusals.has(reason) || reason === 'closed') &&
    errors.some(({ reason, count }) => reason !== 'auth' && count >= failuresToGiveUp)
  )
}

export type Denied = 'topics' | 'topic_configs' | 'broker_configs' | 'reassignments'

export function deniedFacts({ judgement: { access } }: Watched): readonly Denied[] {
  const counts = [
    ['topics', access.hiddenTopics],
    ['topic_configs', access.topicConfigs],
    ['broker_configs', access.brokerConfigs],
    ['reassignments', access.reassignments],
  ] as const
  return counts.flatMap(([name, number = 0]) => (number > 0 ? [name] : []))
}

/** Kafka lists no topic to a user without ACLs, which looks like an empty cluster. */
export function areAllTopicsHidden({ view }: Watched): boolean {
  const topology = view.topology?.value
  return topology?.partitions.leader.length === 0 && topology.deniedTopics.length > 0
}

export function hasAllFacts(state: Watched, progress: ReadinessProgress): boolean {
  if (lateFacts(state, progress).length > 0 || isAddressOpen(state)) return false
  if (state.judgement.reachable === false) return isAccessFailureFinal(state)
  if (progress.baseline === undefined || isQuorumOpen(state) || isAnyBrokerOpen(state, progress.baseline)) return false
  if (isViewLimited(state)) return true
  const level = progress.level()
  if (level === 'critical') return true
  return level !== 'unknown' && !isStallSuspected(state)
}

/** Whether more time could change the verdict on a broker that does not respond, or show that writes wait for it. */
function isAnyBrokerOpen(state: Watched, baseline: Baseline): boolean {
  if (mayTurnOutAlive(state) || mayBeBootstrapServer(state, baseline)) return true
  return [...state.judgement.brokers.values()].some(probeFailureIfRunning) && isStallSuspected(state)
}

/** Some problems of an address are reported only once they have lasted for a few seconds. */
function isAddressOpen({ history, judgement }: Watched): boolean {
  return history.addresses.size > judgement.addresses.length
}

/**
 * Whether ACLs hide all topics, or a broker's state is unknown. `check` does not wait then, because more time neither
 * grants ACLs nor makes advertised addresses reachable.
 */
function isViewLimited(state: Watched): boolean {
  return areAllTopicsHidden(state) || [...state.judgement.brokers.values()].some((broker) => broker.state === 'unknown')
}

/**
 * Whether `check` can end although no broker can be read. It ends after the first rejection, because repeated
 * authentication with a wrong password can lock the account.
 */
function isAccessFailureFinal(state: Watched): boolean {
  // In a total outage, wait for the ISRs from ZooKeeper, because they show which broker has to start first.
  const isReadingIsrs =
    state.judgement.quorums.get('zookeeper')?.available === true &&
    state.view.znodes?.value.brokers?.size === 0 &&
    state.view.znodes.value.isrs === undefined
  const haveAllPolled = [...state.sources.values()].every(({ up }) => up !== undefined)
  return haveAllPolled && !isZookeeperOpen(state) && !isReadingIsrs
}

function isQuorumOpen(state: Watched): boolean {
  const isKraftOpen = quorumProofs(state).some(
    (proof) =>
      proof.kind === 'kraft' &&
      proof.state === 'unknown' &&
      state.sources.has('quorum') &&
      !proof.isSuspect &&
      proof.cause !== 'refused' &&
      proof.cause !== 'no_fetch_times',
  )
  return isKraftOpen || areControllersUnprobed(state) || isKraftLeaderBehind(state) || isZookeeperOpen(state)
}

/** The controllers of a migration are probed only once the brokers' configs have named them. */
function areControllersUnprobed(state: Watched): boolean {
  const areNamed = [...(state.view.configs?.value.brokers.values() ?? [])].some(({ values }) => values.size > 0)
  const controllers = migrationOf(state)?.controllers
  if (controllers?.some(({ areSettingsPending }) => areSettingsPending) === true) return true
  return areNamed && controllers?.length === 0 && state.sources.has('quorum')
}

/**
 * Whether the KRaft leader's report may be outdated. For a few seconds after controllers have died, their leader still
 * counts them, and still leads without a majority.
 */
function isKraftLeaderBehind({ view, judgement }: Watched): boolean {
  const { available, servingVoters, configuredVoters, majority = 0 } = judgement.quorums.get('kraft') ?? {}
  if (available === false || servingVoters === undefined || configuredVoters === undefined) return false
  const unresponsive = [...(view.quorum?.value.controllers.values() ?? [])].filter(({ kind }) => kind === 'silent')
  return servingVoters < majority || servingVoters + unresponsive.length > configuredVoters
}

/**
 * Whether more time could decide the state of ZooKeeper's quorum. Servers that respond without a leader are electing
 * one or have lost the quorum, and only time distinguishes the two.
 */
function isZookeeperOpen({ view, judgement, sources }: Watched): boolean {
  if (!sources.has('zookeeper') || judgement.quorums.get('zookeeper')?.available !== undefined) return false
  const ensemble = view.zookeeper?.value
  if (ensemble === undefined) return true
  return ensemble.addresses.some((address) => {
    const failure = ensemble.servers.get(address)?.failure
    return failure === undefined || slowFailures.has(failure.reason)
  })
}

/** A broker has denied leading a partition. Only a later poll distinguishes a leader transfer from an offline partition. */
function isRefusalOpen({ view }: Watched): boolean {
  return (view.offsets?.value.refusedSince?.size ?? 0) > 0
}

/** Records were still uncommitted at the end of the latest poll. Only a later poll shows whether that is a stall. */
function isStallSuspected({ history }: Watched): boolean {
  return history.stalls.backlogs.length > 0
}

/** Whether an unresponsive broker may yet prove to be running, and only unreachable from this host. */
export function mayTurnOutAlive(state: Watched): boolean {
  const { view, history, judgement } = state
  if ([...judgement.brokers.keys()].some((id) => isSessionOpen(state, id))) return true
  return [...history.runningUnreachable.silences].some(([id, { isProvenAlive, isPortClosed }]) => {
    if (isProvenAlive) return false
    // Within seconds, a KRaft broker either fetches the metadata log again or counts as stopped.
    if (history.coordinator === 'kraft') return metadataFetchOf(view, id) === 'fetching'
    // A ZooKeeper session is renewed or expires. A process that has exited has closed its connection to ZooKeeper, too.
    const session = judgement.sessions.get(id)
    const isDown = judgement.brokers.get(id)?.state === 'down'
    return isDown && session !== undefined && (!isPortClosed || session.server !== undefined)
  })
}

/** Whether an unreachable broker has a session that has neither expired nor been seen renewed, in sync or not. */
function isSessionOpen({ view, history: { coordinator }, judgement }: Watched, id: number): boolean {
  const { presence, session } = judgement.brokers.get(id) ?? {}
  if (presence !== 'unknown' || session?.sessionAlive === true || coordinator === undefined) return false
  if (!['timeout', 'no_route'].includes(downReasonOf(judgement, id) ?? '')) return false
  if (judgement.quorums.get(coordinator)?.available !== true) return false
  return coordinator === 'kraft' ? metadataFetchOf(view, id) === 'fetching' : judgement.sessions.has(id)
}

/**
 * How long `check` watches out-of-sync replicas. It has to outlast the slowest verdict on them, which is that the
 * controller does not reach their broker. A stuck replica shows sooner.
 */
export const watchReplicasMs = firstMetadataMs + 5_000

/** The running brokers that are out of sync, and whose lag is not known to shrink. */
export function unexplainedFollowers({ judgement: { replication, brokers, degradation } }: Watched): readonly number[] {
  return [...(replication?.perBroker ?? [])].flatMap(([id, { replicas, inSync = replicas }]) =>
    inSync < replicas && brokers.get(id)?.state === 'up' && degradation?.catchUp.get(id) !== 'shrinking' ? [id] : [],
  )
}

/**
 * How long to wait for a bootstrap server's broker id. It covers the next probe of each address, which asks for that
 * id.
 */
const identifyMs = 2_500

/**
 * Whether a broker that counts as down, but has no address to probe, may be the server that responds at an address
 * which no broker advertises.
 */
function mayBeBootstrapServer(
  { view: { knownBrokers }, history, judgement, at }: Watched,
  baseline: Baseline,
): boolean {
  const isAnyUnprobed = [...judgement.brokers.values()].some(
    (broker) => broker.state === 'down' && broker.reason === undefined,
  )
  if (!isAnyUnprobed || at.mono - baseline.at.mono >= identifyMs) return false
  return [...probeResponsesOf(history.liveness)].some(
    ([address, { brokerId }]) => brokerId === undefined && !advertisersOf(knownBrokers).has(address),
  )
}

function areOnlyUnreachableUnread({ history: { stalls }, judgement }: Watched): boolean {
  return (
    stalls.unread.length > 0 &&
    stalls.unread.every(({ leader }) => probeFailureIfRunning(judgement.brokers.get(leader)))
  )
}

/**
 * The brokers that have a stuck replica, and also lead a partition with an unexplained follower. Replication may then be
 * broken in both directions, as by a hung disk, on which the broker's partitions look idle while every write fails.
 */
export function possiblyIsolatedLeaders(state: Watched): readonly number[] {
  const { partitions, degradation } = state.judgement
  if (partitions === undefined || degradation === undefined) return []
  const stuck = new Set([...degradation.links, ...degradation.replicas].map(({ follower }) => follower))
  const followers = unexplainedFollowers(state)
  const lacksFollower = (row: number): boolean =>
    followers.some((id) => listHas(partitions.replicas, row, id) && !listHas(partitions.isr, row, id))
  return [...stuck].filter((id) => rowsLedBy(partitions, id).some(lacksFollower))
}
