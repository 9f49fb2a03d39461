/**
 * Adds each new fact from a source to the history, which holds everything that verdicts need to know about the past.
 * `applyNewFact` runs the steps in dependency order. judgement.ts reads the result.
 */
import { misroutedBrokers } from '../model/facts/misrouting.ts'
import { exemptCanary } from '../model/facts/canary-topic.ts'
import { noDataLoss, type DataLoss } from '../model/records/data-loss.ts'
import type { Groups } from '../model/facts/groups.ts'
import type { Instant } from '../model/time/instant.ts'
import { lacksCredentials, type Liveness, type KnownBrokers } from '../model/facts/liveness.ts'
import type { Logs } from '../model/facts/logs.ts'
import { asReported, replicaEndsIn, type Topology } from '../model/facts/topology.ts'
import type { FactName, View } from '../model/view.ts'
import { hasCopiesAt } from '../model/facts/service.ts'
import { mayDescribeCluster, nextGranted, type Granted } from './subjects/brokers/access.ts'
import { nextAddressProblems, settledMisrouted, type AddressProblems } from './subjects/brokers/addresses.ts'
import {
  judgeBrokers,
  livenessChanged,
  nextKnownBrokers,
  knownBrokersChanged,
  runsUnseen,
  statesChanged,
  withFailed,
  withoutScaledIn,
  type BrokerVerdicts,
} from './subjects/brokers/brokers.ts'
import { nextRacks, type Racks } from './subjects/brokers/racks.ts'
import { nextDegradationHistory, noDegradationHistory, type DegradationHistory } from './subjects/brokers/degraded.ts'
import { nextDisks, noDisks, type DiskHistory } from './subjects/brokers/disks.ts'
import { nextFailedStarts, type FailedStarts, type BrokerExit } from './subjects/brokers/exit-causes.ts'
import { nextHandovers, noHandovers, type Handovers } from './subjects/brokers/handovers.ts'
import { nextRegistrations, noRegistrations, type RegistrationHistory } from './subjects/brokers/registrations.ts'
import { nextSessions, noSessions, type SessionHistory } from './subjects/brokers/sessions.ts'
import { judgeUnseen, noneUnseen, provenAlive, type UnseenHistory } from './subjects/brokers/unseen.ts'
import {
  judgeCanary,
  nextCanaryHistory,
  noCanaryHistory,
  type CanaryHistory,
  type CanaryVerdict,
} from './subjects/canary/canary.ts'
import {
  countDisagreements,
  nextDisagreements,
  nextZnodeDisagreements,
  noDisagreements,
  noZnodeDisagreements,
  type Disagreements,
  type ZnodeDisagreements,
} from './subjects/disagreements.ts'
import { derive, type Memo } from './subjects/memo.ts'
import { judgeCoordinators, type CoordinatorFacts } from './subjects/groups/coordinators.ts'
import { isRebuilt, lostInRebuild } from './subjects/data-loss/rebuilt-cluster.ts'
import { withChecked, withUncleanElections } from './subjects/data-loss/data-loss.ts'
import { nextLeaderEnds, type LeaderEnds } from './questions/data-loss/election-loss.ts'
import {
  eligibleReplicas,
  nextDepartures,
  nextEligible,
  noDepartures,
  noneEligible,
  type Departures,
  type EligibleMemory,
} from './subjects/partitions/elr.ts'
import { nextEpochHistory, type EpochHistory } from './subjects/data-loss/epoch-history.ts'
import { corrected, nextGroupUses } from './subjects/groups/history.ts'
import { noGroupUses, type GroupUses } from './subjects/groups/use.ts'
import { judgeStalledGroups, type StalledGroup } from './subjects/groups/stalled-groups.ts'
import type { PartitionHealth, WriteEvidence } from './subjects/partitions/health.ts'
import { countMovements, noMovements, type Movements } from './subjects/partitions/leader-changes.ts'
import { nextPartitionVerdicts, type PartitionVerdicts } from './subjects/partitions/partitions.ts'
import { nextLags, type LagSample } from './subjects/partitions/replica-lag.ts'
import {
  fetchingFollowers,
  nextSilentFollowers,
  noSilentFollowers,
  type SilentFollowers,
} from './subjects/partitions/silent-followers.ts'
import { nextStallHistory, noStallHistory, type StallHistory } from './subjects/partitions/stalls.ts'
import { compareTopology, type TopologyComparison } from './subjects/partitions/topology.ts'
import { nextUncleanTopics, noUncleanTopics, type UncleanTopics } from './subjects/data-loss/unclean-topics.ts'
import {
  controllerOf,
  judgeController,
  nextControllerChanges,
  type Controller,
  type ControllerChanges,
} from './subjects/quorum/controller.ts'
import {
  forgetKraftVoters,
  forgetQuorum,
  nextCoordination,
  nextQuorums,
  noCoordination,
  noQuorums,
  quorumsChanged,
  type Coordination,
  type Quorums,
} from './subjects/quorum/metadata-mode.ts'
import { nextOverdueElections, noOverdueElections, type OverdueElections } from './subjects/quorum/overdue-elections.ts'
import {
  nextRecognition,
  nothingRecognized,
  type Recognition,
  type ServiceSettings,
} from './subjects/service/recognition.ts'
import { interpret } from './subjects/service/interpretation.ts'
import { hasKraftController, nextMigration, noMigration, type MigrationMemory } from './subjects/migration/memory.ts'

/** The state accumulated from all facts so far. It is immutable: each new fact produces a new history. */
export interface History extends Coordination {
  /** `mono` ms at which this process started. */
  readonly startedAt: number
  readonly recognition: Recognition
  readonly granted: Granted
  readonly uncleanTopics: UncleanTopics
  /**
   * The newest probe results and topology. They are kept however old they are, because a total outage leaves no other
   * information.
   */
  readonly liveness: Liveness | undefined
  readonly topology: Topology | undefined
  /** `mono` ms at which the first and the last topology were requested. */
  readonly topologyAt: { readonly first: number; readonly last: number } | undefined
  readonly brokers: BrokerVerdicts
  /**
   * A copy of `brokers` that is replaced only when a broker's state changes. A new failure reason does not replace it.
   */
  readonly brokerStates: BrokerVerdicts
  readonly unseen: UnseenHistory
  readonly addresses: AddressProblems
  /** The rack with which each expected broker last registered. */
  readonly racks: Racks
  readonly quorums: Quorums
  readonly migration: MigrationMemory
  /** undefined in KRaft mode while the state of the quorum is unknown. */
  readonly controller: Controller | undefined
  /** Whether Kafka can elect new partition leaders. */
  readonly failsOver: boolean
  readonly controllerChanges: ControllerChanges
  readonly elections: OverdueElections
  readonly departures: Departures
  readonly handovers: Handovers
  /** The partitions of the last known topology, judged against the current state of the brokers. */
  readonly partitions: PartitionVerdicts | undefined
  /** The last known log end offset of each partition's leader, kept after that leader has failed. */
  readonly leaderEnds: LeaderEnds | undefined
  /** The end offset of each leader epoch, and which replicas followed that epoch. */
  readonly epochHistory: EpochHistory | undefined
  /** Lost records and unclean leader elections. */
  readonly dataLoss: DataLoss
  readonly movements: Movements
  /** Eligible leader replicas. Empty once the newest response is stale. */
  readonly eligible: EligibleMemory
  readonly disagreements: Disagreements
  readonly znodeDisagreements: ZnodeDisagreements
  readonly sessions: SessionHistory
  readonly registrations: RegistrationHistory
  readonly disks: DiskHistory
  /** Exit causes from the state file, for brokers that have been down since before the exporter restarted. */
  readonly exitCauses: ReadonlyMap<number, BrokerExit>
  /** Replica lag at each recent poll, the newest last. */
  readonly lags: readonly LagSample[]
  readonly stalls: StallHistory
  readonly silentFollowers: SilentFollowers
  readonly degradation: DegradationHistory
  readonly canary: CanaryHistory
  /** The newest summary of the log files. It is kept however old it is, because its counters must not decrease. */
  readonly logs: Logs | undefined
  readonly failedStarts: FailedStarts
  /**
   * The newest list of consumer groups. It is kept however old it is, because it is the only way to name the stalled
   * groups while their coordinators are down.
   */
  readonly groups: Groups | undefined
  readonly groupUses: GroupUses
  readonly stalledGroups: Memo<readonly StalledGroup[] | undefined> | undefined
  /** `mono` ms of the newest change of each kind. */
  readonly changedAt: {
    readonly liveness: number
    readonly topology: number
    readonly knownBrokers: number
    readonly quorum: number
  }
}

export function firstHistory(now: Instant): History {
  return {
    startedAt: now.mono,
    recognition: nothingRecognized,
    granted: [],
    uncleanTopics: noUncleanTopics,
    liveness: undefined,
    topology: undefined,
    topologyAt: undefined,
    brokers: new Map(),
    brokerStates: new Map(),
    unseen: noneUnseen,
    addresses: new Map(),
    racks: new Map(),
    ...noCoordination,
    quorums: noQuorums,
    migration: noMigration,
    controller: judgeController(new Map(), undefined, new Map(), undefined),
    failsOver: true,
    controllerChanges: { last: undefined, count: 0, recent: [] },
    elections: noOverdueElections,
    departures: noDepartures,
    handovers: noHandovers,
    partitions: undefined,
    leaderEnds: undefined,
    epochHistory: undefined,
    dataLoss: noDataLoss,
    movements: noMovements,
    eligible: new Map(),
    disagreements: noDisagreements,
    znodeDisagreements: noZnodeDisagreements,
    sessions: noSessions(now.mono),
    registrations: noRegistrations,
    disks: noDisks,
    exitCauses: new Map(),
    lags: [],
    degradation: noDegradationHistory,
    canary: noCanaryHistory,
    stalls: noStallHistory,
    silentFollowers: noSilentFollowers,
    logs: undefined,
    failedStarts: new Map(),
    groups: undefined,
    groupUses: noGroupUses,
    stalledGroups: undefined,
    changedAt: { liveness: now.mono, topology: now.mono, knownBrokers: now.mono, quorum: now.mono },
  }
}

/** Resets the history after the cluster id has changed: a new cluster has unrelated leaders, brokers and voters. */
function forgetCluster(history: History): History {
  return {
    ...history,
    recognition: nothingRecognized,
    granted: [],
    uncleanTopics: noUncleanTopics,
    topologyAt: undefined,
    unseen: noneUnseen,
    quorums: forgetKraftVoters(history.quorums),
    migration: noMigration,
    elections: noOverdueElections,
    departures: noDepartures,
    handovers: noHandovers,
    registrations: noRegistrations,
    disks: noDisks,
    exitCauses: new Map(),
    lags: [],
    degradation: noDegradationHistory,
    canary: noCanaryHistory,
    stalls: noStallHistory,
    silentFollowers: noSilentFollowers,
    partitions: undefined,
    leaderEnds: undefined,
    epochHistory: undefined,
    groups: undefined,
    groupUses: noGroupUses,
    stalledGroups: undefined,
    // Forget the sessions, because a new ensemble has lower zxids and its registrations would be ignored as outdated.
    sessions: { ...history.sessions, brokers: new Map() },
  }
}

/** What the history keeps of a source even while its fact is stale. */
const withoutMemoryOf: Readonly<Partial<Record<FactName, (history: History) => Partial<History>>>> = {
  zookeeper: ({ quorums }) => ({ quorums: forgetQuorum(quorums, 'zookeeper') }),
  quorum: ({ quorums }) => ({ quorums: forgetQuorum(quorums, 'kraft') }),
  sessions: ({ sessions }) => ({ sessions: { ...sessions, brokers: new Map() } }),
  znodes: () => ({ znodeDisagreements: noZnodeDisagreements }),
  disks: () => ({ disks: noDisks }),
  groups: () => ({ groups: undefined, stalledGroups: undefined }),
  logs: () => ({ logs: undefined }),
  // The alert about lost records runs its course.
  canary: ({ canary }) => ({ canary: { ...noCanaryHistory, lostAt: canary.lostAt } }),
}

/** Forgets a source that a reload has disabled, because no fact would ever correct its last one. */
export function forgetSource(history: History, name: FactName): History {
  return { ...history, ...withoutMemoryOf[name]?.(history) }
}

/** The facts that are discarded when the cluster id changes. */
const factsOfCluster = {
  offsets: undefined,
  groups: undefined,
  coordinators: undefined,
  transactions: undefined,
  disks: undefined,
  reassignments: undefined,
  replicas: undefined,
  epochs: undefined,
  configs: undefined,
  elr: undefined,
  quorum: undefined,
} as const satisfies Partial<View>

interface Settings extends ServiceSettings {
  readonly brokerRetentionMs: number
}

interface Known {
  readonly view: View
  readonly history: History
}

/**
 * Adds one new fact to the history. `arrivedView` holds the current facts, including the new fact. Unchanged parts of
 * the history keep their object identity, so that values derived from them are not recomputed.
 */
export function applyNewFact(
  history: History,
  arrivedView: View,
  arrived: FactName,
  now: Instant,
  settings: Settings,
): Known {
  const known = applyOnce(history, arrivedView, arrived, now, settings)
  const hasNews =
    known.view.service !== arrivedView.service ||
    known.history.brokerStates !== history.brokerStates ||
    (arrived === 'offsets' && known.view.offsets?.value.refusedSince !== undefined)
  const isOutdated = arrived !== 'topology' && hasNews && hasNewMeaning(known)
  return isOutdated ? applyOnce(known.history, known.view, 'topology', now, settings) : known
}

/** Another fact can change what the topology means, as the configs do that reveal a topic's observers. */
function hasNewMeaning({ view, history }: Known): boolean {
  const topology = view.topology?.value
  if (topology === undefined) return false
  const meant = interpret(asReported(topology), view, history)
  return meant !== topology && compareTopology(topology, meant).rowsBefore !== undefined
}

function applyOnce(history: History, arrivedView: View, arrived: FactName, now: Instant, settings: Settings): Known {
  const update = beginUpdate(history, arrivedView, arrived, now, settings)
  const { before, view, topology } = update
  const brokerUpdate = updateBrokers(update, settings.brokerRetentionMs)
  const { knownBrokers, liveness, brokers, racks } = brokerUpdate
  const quorumUpdate = updateQuorums(update, brokerUpdate)
  const { coordination, quorums, controller } = quorumUpdate
  const departures = updateDepartures(update, brokerUpdate)
  const { stalls, silentFollowers, canary, canaryVerdict, writeEvidence } = updateWrites(update, brokerUpdate)
  const partitions = updatePartitions(update, brokerUpdate, departures, writeEvidence)
  const { movements, uncleanRows } = updateMovements(update, brokerUpdate)
  const { epochHistory, dataLoss } = updateDataLoss(update, brokerUpdate, uncleanRows)
  const { disagreements, znodeDisagreements } = updateDisagreements(update, brokerUpdate, quorumUpdate, partitions)
  const stalledGroups = updateStalledGroups(
    update,
    view.groups?.value ?? before.groups,
    partitions,
    brokerUpdate.brokerStates,
  )
  const groupUses = nextGroupUses(before.groupUses, view, arrived === 'groups', stalledGroups?.value)
  const groups = arrived === 'groups' ? corrected(view.groups, groupUses) : view.groups
  return {
    view: { ...view, groups, knownBrokers, lastTopology: topology, epochQueries: epochHistory?.queries },
    history: {
      startedAt: before.startedAt,
      recognition: update.recognition,
      granted: nextGranted(before.granted, view),
      uncleanTopics: nextUncleanTopics(before.uncleanTopics, view.configs?.value, topology?.partitions.layout),
      liveness,
      topology,
      topologyAt: update.topologyAt,
      brokers,
      brokerStates: brokerUpdate.brokerStates,
      unseen: brokerUpdate.unseen,
      addresses: brokerUpdate.addresses,
      racks,
      quorums,
      controller,
      migration: nextMigration(before.migration, view, arrived, now.mono),
      failsOver: quorumUpdate.failsOver,
      controllerChanges: nextControllerChanges(
        before.controllerChanges,
        controller,
        update.isOtherCluster,
        update.now.mono,
      ),
      elections: quorumUpdate.elections,
      departures,
      handovers: nextHandovers(before.handovers, topology?.partitions, update.now.mono),
      partitions,
      leaderEnds: nextLeaderEnds(before, partitions?.memory, update.rowsBefore, view, arrived),
      epochHistory,
      dataLoss,
      movements,
      eligible: nextEligible(before.eligible, view.elr, arrived),
      disagreements,
      znodeDisagreements,
      sessions: nextSessions(before.sessions, arrived, { view, brokers, brokersBefore: before.brokers, now }),
      registrations: updateRegistrations(update, brokerUpdate, quorumUpdate),
      disks: nextDisks(before.disks, view),
      exitCauses: new Map([...before.exitCauses].filter(([id]) => brokers.get(id)?.state !== 'up')),
      lags: nextLags(before.lags, view, arrived),
      degradation: nextDegradationHistory(before.degradation, {
        view,
        arrived,
        now,
        brokers,
        knownBrokers,
        partitions,
        partitionsBefore: before.partitions,
        rowsBefore: update.rowsBefore,
        failsOver: quorumUpdate.failsOver,
        canary: canaryVerdict,
      }),
      stalls,
      silentFollowers,
      canary,
      logs: view.logs?.value ?? before.logs,
      failedStarts: nextFailedStarts(before.failedStarts, view.logs?.value, update.now.mono),
      groups: groups?.value ?? before.groups,
      groupUses,
      stalledGroups,
      changedAt: updateChangeTimes(update, brokerUpdate, quorums),
      // Keep the spread last. On Node 20, fields that follow a spread make this object take 70 times the memory.
      ...coordination,
    },
  }
}

/** The inputs that all steps of `applyNewFact` share. */
interface Update {
  readonly arrived: FactName
  readonly now: Instant
  /** The previous history, already reset if the cluster id has changed. */
  readonly before: History
  /** The current facts, including the new fact. The list of expected brokers has not been updated yet. */
  readonly view: View
  /** The newest topology, however old. */
  readonly topology: Topology | undefined
  readonly topologyAt: History['topologyAt']
  /** Set only if the new fact is a topology. */
  readonly compared: TopologyComparison | undefined
  /** Set only if the new fact is a topology whose partitions have changed. */
  readonly rowsBefore: TopologyComparison['rowsBefore']
  readonly isOtherCluster: boolean
  readonly recognition: Recognition
}

/** Compares a new topology with the previous one, and drops all facts of the previous cluster if the id differs. */
function beginUpdate(
  history: History,
  arrivedView: View,
  arrived: FactName,
  now: Instant,
  settings: ServiceSettings,
): Update {
  const observed = arrived === 'topology' ? arrivedView.topology : undefined
  const last = history.topology && asReported(history.topology)
  const reported = observed && compareTopology(last, asReported(observed.value))
  const isOtherCluster = reported?.isOtherCluster === true
  const counted = reported ? withRebuildLoss(history, reported, arrivedView, now) : history
  const before = isOtherCluster ? forgetCluster(counted) : counted
  const topologyAt = observed
    ? { first: before.topologyAt?.first ?? observed.at.mono, last: observed.at.mono }
    : before.topologyAt
  const facts = isOtherCluster ? { ...arrivedView, ...factsOfCluster } : arrivedView
  const recognition = nextRecognition(
    before.recognition,
    { view: facts, topology: reported?.topology ?? last, partitionsBefore: before.topologyAt && last?.partitions },
    settings,
  )
  const service = recognition.service.value
  const meant = reported && interpret(reported.topology, { service, offsets: facts.offsets }, before)
  const isLiteral = meant === reported?.topology && last === history.topology
  const compared = isLiteral ? reported : meant && compareTopology(history.topology, meant)
  const topology = compared?.topology ?? before.topology
  const view: View = {
    ...facts,
    ...renumberedReplicas(facts, topology),
    service,
    ...(observed && compared && { topology: { ...observed, value: compared.topology } }),
    hasKraftTakenOver: hasKraftController(arrivedView),
  }
  const rowsBefore = compared?.rowsBefore
  return { arrived, now, before, view, topology, topologyAt, compared, rowsBefore, isOtherCluster, recognition }
}

function withRebuildLoss(
  history: History,
  { topology, isOtherCluster }: TopologyComparison,
  { canaryTopic }: View,
  now: Instant,
): History {
  if (history.epochHistory === undefined || !isRebuilt(history, topology, canaryTopic)) return history
  const lost = lostInRebuild(history.epochHistory.ends, topology, isOtherCluster)
  return { ...history, dataLoss: withChecked(history.dataLoss, lost, now.wall) }
}

/** Topics may be created or deleted during a poll. Where that happens all the time, every poll is affected. */
function renumberedReplicas({ replicas }: View, topology: Topology | undefined): Partial<View> {
  const layout = topology?.partitions.layout
  if (replicas === undefined || layout === undefined || replicas.value.layout === layout) return {}
  return { replicas: { ...replicas, value: replicaEndsIn(layout, replicas.value) } }
}

/**
 * `mono` ms at which the topology was last requested. Returns -Infinity for a topology from the state file, so that it
 * is older than any other fact.
 */
function topologyRequestedAt({ topologyAt }: Update): number {
  return topologyAt === undefined ? -Infinity : topologyAt.last
}

interface BrokerUpdate extends Pick<
  History,
  'liveness' | 'brokers' | 'brokerStates' | 'unseen' | 'racks' | 'addresses'
> {
  readonly knownBrokersBefore: KnownBrokers
  readonly knownBrokers: KnownBrokers
  readonly haveStatesChanged: boolean
}

/** Decides which brokers are expected, and which of them respond. */
function updateBrokers(update: Update, retentionMs: number): BrokerUpdate {
  const { arrived, now, before, view, topology, compared } = update
  const liveness = arrived === 'liveness' ? view.liveness?.value : before.liveness
  const knownBrokersBefore: KnownBrokers = update.isOtherCluster ? new Map() : view.knownBrokers
  let knownBrokers = compared
    ? nextKnownBrokers(knownBrokersBefore, compared.topology, now.mono, retentionMs, view.canaryTopic, view.service)
    : view.knownBrokers
  if (view.service.isStateless) knownBrokers = withoutScaledIn(knownBrokers, liveness)
  else if (compared && view.service.replication === 'shared')
    knownBrokers = withFailed(knownBrokers, knownBrokersBefore, before, now.mono)
  const probed = judgeBrokers(knownBrokers, liveness, before.brokers, now.mono)
  const { brokers, unseen } = judgeUnseen({ view, knownBrokers, liveness, probed, before, now })
  const haveStatesChanged = statesChanged(before.brokers, brokers)
  const affectsAddresses = arrived === 'liveness' || arrived === 'topology'
  return {
    liveness,
    knownBrokersBefore,
    knownBrokers,
    brokers,
    unseen,
    haveStatesChanged,
    brokerStates: haveStatesChanged ? brokers : before.brokerStates,
    racks: topology === undefined ? before.racks : nextRacks(before.racks, topology.brokers, knownBrokers),
    addresses: affectsAddresses
      ? nextAddressProblems(before.addresses, knownBrokers, liveness, now.mono)
      : before.addresses,
  }
}

interface QuorumUpdate extends Pick<History, 'quorums' | 'elections' | 'controller' | 'failsOver'> {
  readonly coordination: Coordination
}

/** Decides which quorum Kafka needs, whether that quorum is available, and whether the controller elects leaders. */
function updateQuorums(update: Update, { knownBrokers, liveness, brokers, brokerStates }: BrokerUpdate): QuorumUpdate {
  const { arrived, now, before, view, topology } = update
  const coordination = view.service.hasQuorum
    ? nextCoordination(before, view.hasKraftTakenOver, liveness)
    : noCoordination
  const { coordinator, needsBothQuorums } = coordination
  const quorums = nextQuorums(before.quorums, view, arrived, { ...coordination, liveness }, now.mono)
  const elections = nextOverdueElections(
    before.elections,
    {
      coordinator,
      view,
      partitions: topology?.partitions,
      partitionsAt: topologyRequestedAt(update),
      brokers: brokerStates,
    },
    now.mono,
  )
  const isStuck = elections.stalled !== undefined || (needsBothQuorums && quorums.lost.has('zookeeper'))
  const reported =
    coordinator === 'kraft' ? undefined : judgeController(knownBrokers, liveness, brokers, topology?.controllerId)
  const candidate =
    lacksCredentials(liveness) || !view.service.hasController
      ? undefined
      : controllerOf(coordinator, reported, quorums, view, liveness, now.mono)
  const controller = candidate && { ...candidate, up: isStuck ? false : candidate.up }
  // While the controller's state is unknown, assume that failover works unless elections are known to be stuck.
  return { coordination, quorums, elections, controller, failsOver: controller?.up ?? !isStuck }
}

function updateDepartures({ arrived, before, view }: Update, { brokerStates }: BrokerUpdate): Departures {
  const observed = arrived === 'topology' ? view.topology : undefined
  return nextDepartures(before.departures, {
    listed: observed && { ids: observed.value.brokers.map(({ id }) => id), at: observed.at.mono },
    brokers: brokerStates,
    responseTimes: before.sessions.responseTimes,
    configs: view.configs?.value,
    elr: view.elr?.value,
  })
}

/**
 * Finds the writes that fail although their leader responds, from the leaders' offsets and from the canary, and those
 * that succeed although a follower does not respond.
 */
function updateWrites(
  { arrived, now, before, view, topology, rowsBefore }: Update,
  {
    brokerStates: brokers,
    brokers: verdicts,
    unseen: unseenHistory,
    haveStatesChanged,
    knownBrokers,
    liveness,
    addresses,
  }: BrokerUpdate,
): Pick<History, 'stalls' | 'silentFollowers' | 'canary'> & {
  readonly canaryVerdict: CanaryVerdict | undefined
  readonly writeEvidence: Omit<WriteEvidence, 'raisedTopics'>
} {
  const partitions = topology?.partitions
  const minIsr = before.partitions?.minIsr
  const inputs = { view, arrived, now, partitions, minIsr, rowsBefore, brokers, haveStatesChanged }
  const stalls = nextStallHistory(before.stalls, inputs)
  const canary = nextCanaryHistory(before.canary, { view, arrived, now, history: before })
  const canaryVerdict = view.canary && judgeCanary(view, { ...before, stalls, canary }, now)
  const notWriting = new Map<number, number>()
  for (const [id, { cause, since }] of canaryVerdict?.failing ?? []) {
    // A storage error concerns one log directory, and says nothing about the partitions in the others.
    const isOneDirectory = view.canary?.value.byBroker.get(id)?.attempts.at(-1)?.error === 'storage_error'
    if (cause === 'leader_not_writing' && !isOneDirectory) notWriting.set(id, since)
  }
  const silentFollowers = nextSilentFollowers(before.silentFollowers, {
    last: { topology: before.topology, stalls: before.stalls.stalls },
    current: { topology, stalls: stalls.stalls },
    rowsBefore,
    brokers,
    isKraft: before.mode === 'kraft',
    failsOver: before.failsOver,
    now: now.mono,
  })
  const unseen = new Set([...verdicts.keys()].filter((id) => runsUnseen(verdicts.get(id))))
  const aliveButDown = provenAlive(unseenHistory).filter((id) => verdicts.get(id)?.state === 'down')
  const fetching = new Set([...fetchingFollowers(silentFollowers), ...aliveButDown])
  const misrouted = settledMisrouted(misroutedBrokers(knownBrokers, liveness, view.service), addresses, now.mono)
  const writeEvidence = { stalls: stalls.stalls, refused: stalls.refused, notWriting, unseen, fetching, misrouted }
  return { stalls, silentFollowers, canary, canaryVerdict, writeEvidence }
}

function updatePartitions(
  update: Update,
  { brokerStates }: BrokerUpdate,
  departures: Departures,
  writeEvidence: Omit<WriteEvidence, 'raisedTopics'>,
): PartitionVerdicts | undefined {
  const { now, before, view, topology, rowsBefore } = update
  if (topology === undefined) return undefined
  const inputs = {
    partitions: topology.partitions,
    rowsBefore,
    topologyAt: topologyRequestedAt(update),
    brokers: brokerStates,
    configs: view.configs,
    reassignments: view.reassignments,
    elr: departures.returning.value,
    service: view.service,
    canary: exemptCanary(topology, view.canaryTopic),
    writeEvidence,
  }
  return nextPartitionVerdicts(before.partitions, inputs, now)
}

/** Counts leader and ISR changes since the previous topology, and lists the partitions that had an unclean election. */
function updateMovements(
  { now, before, view, topology, rowsBefore }: Update,
  { brokerStates }: BrokerUpdate,
): { readonly movements: Movements; readonly uncleanRows: readonly number[] } {
  const uncleanRows: number[] = []
  if (!topology || !rowsBefore || !before.partitions || !before.topologyAt || view.service.isStateless) {
    return { movements: before.movements, uncleanRows }
  }
  const eligible =
    before.mode === 'kraft'
      ? eligibleReplicas(before.partitions, view.elr ? before.eligible : new Map(), now.mono)
      : () => noneEligible
  const change = {
    memory: before.partitions.memory,
    now: topology.partitions,
    rows: rowsBefore,
    eligible,
    isUp: (broker: number) =>
      brokerStates.get(broker)?.state === 'up' && topology.brokers.some(({ id }) => id === broker),
    // Measure from when the previous topology was requested, because its data may date from that moment.
    ageMs: now.mono - before.topologyAt.last,
    atMs: now.mono,
    hasIsr: (row: number) => hasCopiesAt(view.service, topology.partitions.layout, row),
  }
  return { movements: countMovements(before.movements, change, (row) => uncleanRows.push(row)), uncleanRows }
}

/** Records unclean elections, and checks whether the leaders still have all committed records. */
function updateDataLoss(
  { arrived, now, before, view, topology, topologyAt }: Update,
  { brokers, haveStatesChanged }: BrokerUpdate,
  uncleanRows: readonly number[],
): Pick<History, 'epochHistory' | 'dataLoss'> {
  const { epochHistory } = before
  if (topology === undefined) return { epochHistory, dataLoss: before.dataLoss }
  // Such a service has no leader epochs whose ends could be compared.
  if (view.service.isStateless || view.service.replication === 'hidden')
    return { epochHistory: undefined, dataLoss: before.dataLoss }
  const dataLoss = withUncleanElections(before.dataLoss, topology.partitions, uncleanRows, now.wall)
  // Send no queries while the topology comes from the state file, because its leaders may be outdated.
  if (topologyAt === undefined) return { epochHistory, dataLoss }
  const haveBrokersChanged = haveStatesChanged || topology.brokers !== before.topology?.brokers
  const inputs = { arrived, view, topology, topologyAt: topologyAt.last, brokers, haveBrokersChanged, now }
  return nextEpochHistory({ epochHistory, dataLoss }, inputs)
}

function updateDisagreements(
  { arrived, now, before, view, topology }: Update,
  { knownBrokers, liveness }: BrokerUpdate,
  { coordination, quorums, controller: activeController }: QuorumUpdate,
  partitions: PartitionVerdicts | undefined,
): Pick<History, 'disagreements' | 'znodeDisagreements'> {
  // In KRaft mode brokers report any live broker as the controller, so there is nothing to compare.
  const controller = coordination.coordinator === 'kraft' ? undefined : activeController
  const replication = partitions?.replication.value
  const counted = countDisagreements(arrived, { topology, replication, knownBrokers, liveness, controller, quorums })
  return {
    disagreements: nextDisagreements(before.disagreements, counted, now.mono),
    znodeDisagreements: nextZnodeDisagreements(before.znodeDisagreements, view, knownBrokers, controller, now.mono),
  }
}

function updateRegistrations(
  { arrived, now, before, view }: Update,
  { knownBrokers, knownBrokersBefore, brokers }: BrokerUpdate,
  { coordination: { coordinator }, controller }: QuorumUpdate,
): RegistrationHistory {
  const facts = {
    view: { ...view, knownBrokers },
    knownBrokersBefore,
    brokers,
    coordinator,
    hasController: controller?.up === true,
  }
  return nextRegistrations(before.registrations, arrived, facts, now.mono)
}

function updateStalledGroups(
  { before, view }: Update,
  groups: Groups | undefined,
  partitions: PartitionVerdicts | undefined,
  brokers: BrokerVerdicts,
): History['stalledGroups'] {
  return derive(before.stalledGroups, stalledGroupsOf, {
    groups,
    health: partitions?.health.value,
    seesAll: mayDescribeCluster(view) === true,
    partitions: view.topology?.value.partitions,
    loads: view.coordinators?.value,
    brokers,
  })
}

interface GroupInputs extends CoordinatorFacts {
  readonly groups: Groups | undefined
  readonly health: PartitionHealth | undefined
  readonly seesAll: boolean
}

function stalledGroupsOf({ groups, health, seesAll, ...facts }: GroupInputs): readonly StalledGroup[] | undefined {
  return judgeStalledGroups(groups, health, seesAll, judgeCoordinators(facts))
}

function updateChangeTimes(
  { now, before, view, compared }: Update,
  { knownBrokers, liveness, haveStatesChanged }: BrokerUpdate,
  quorums: Quorums,
): History['changedAt'] {
  const { changedAt } = before
  // A stateless service may list other brokers in every response.
  const hasMoved =
    compared?.hasMoved === true &&
    !(view.service.isStateless && compared.topology.partitions === before.topology?.partitions)
  return {
    liveness: haveStatesChanged || livenessChanged(before.liveness, liveness) ? now.mono : changedAt.liveness,
    topology: hasMoved ? now.mono : changedAt.topology,
    knownBrokers: knownBrokersChanged(view.knownBrokers, knownBrokers) ? now.mono : changedAt.knownBrokers,
    quorum: quorumsChanged(before.quorums, quorums) ? now.mono : changedAt.quorum,
  }
}
