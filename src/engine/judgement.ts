/**
 * Combines the history with the current time into the judgement: what is known about the cluster right now. This file
 * also decides when a verdict is unknown because its facts (the results of polls) are stale or hidden from the
 * exporter.
 */
import { slowestProbeMs } from '../model/facts/broker-response-times.ts'
import { stretchedDeadlineMs } from '../model/facts/response-times.ts'
import type { DataLoss } from '../model/records/data-loss.ts'
import type { Instant } from '../model/time/instant.ts'
import { awaitsFirstProbe, probeResponsesOf, lacksCredentials, type Liveness } from '../model/facts/liveness.ts'
import type { Logs } from '../model/facts/logs.ts'
import type { View } from '../model/view.ts'
import { hasRealIsr, type Service } from '../model/facts/service.ts'
import { judgeAccess, type HiddenResources } from './subjects/brokers/access.ts'
import { settledProblems, type AddressProblem } from './subjects/brokers/addresses.ts'
import { judgeDegradation, type Degradation } from './subjects/brokers/degraded.ts'
import type { DiskProblem } from './subjects/brokers/disk-problem.ts'
import { judgeDisks } from './subjects/brokers/disks.ts'
import type { ServerExit } from './subjects/brokers/exit-causes.ts'
import { liveSessions, type LiveSessions } from './subjects/brokers/live-sessions.ts'
import { judgeRegistrations, type Registrations } from './subjects/brokers/registrations.ts'
import { judgeBrokerDetails, type Brokers } from './subjects/brokers/details.ts'
import { judgeCanary, type CanaryVerdict } from './subjects/canary/canary.ts'
import type { CanaryHistory } from './subjects/canary/history.ts'
import { settledDisagreements, type DisagreementKind } from './subjects/disagreements.ts'
import type { History } from './history.ts'
import type { StalledGroup } from './subjects/groups/stalled-groups.ts'
import { countUnreadable, isUnwritable, type PartitionHealth } from './subjects/partitions/health.ts'
import type { Movements } from './subjects/partitions/leader-changes.ts'
import { judgeMargins, limitedByVoters, type Margins } from './subjects/redundancy/margins.ts'
import type { MinIsr } from './subjects/partitions/min-isr.ts'
import type { OutOfSync } from './subjects/partitions/out-of-sync.ts'
import type { PartitionVerdicts } from './subjects/partitions/partitions.ts'
import { judgeMoves, type Moves } from './subjects/partitions/reassignments.ts'
import type { Replication } from './subjects/partitions/replication.ts'
import { judgeStalls, type Stalls } from './subjects/partitions/stalls.ts'
import { tableOf, type PartitionTable } from './subjects/partitions/table.ts'
import { unexplainedStalls } from './subjects/partitions/unexplained-stalls.ts'
import type { Controller } from './subjects/quorum/controller.ts'
import { judgeQuorums } from './subjects/quorum/metadata-mode.ts'
import type { QuorumVerdicts } from './subjects/quorum/quorum.ts'
import { judgeConfigRisks, type ConfigRisk } from './subjects/risks/config-risks.ts'
import { judgeReplicas, type Replicas } from './subjects/redundancy/replicas.ts'

/** What is known about the cluster at one moment. In every field, undefined means unknown. */
export interface Judgement {
  /** Whether any broker or bootstrap server responded to its last probe. undefined before the first probe. */
  readonly reachable: boolean | undefined
  /** `mono` ms at which this process started. */
  readonly startedAt: number
  /** The id in the last known metadata, however old. */
  readonly clusterId: string | undefined
  /** What the cluster offers, and how it keeps data. Plain Kafka until something shows otherwise. */
  readonly service: Service
  /** Where the brokers keep their metadata. undefined if that is unknown, or if the service shows no quorum. */
  readonly mode: History['mode']
  /** The quorum that elects the controller. It differs from `mode` during a migration to KRaft. */
  readonly coordinator: History['coordinator']
  /** Whether Kafka can elect new partition leaders. True is assumed while the answer is unknown. */
  readonly failsOver: boolean
  /** Whether the metadata is current. Otherwise `partitions` and `health` describe the last known state. */
  readonly hasMetadata: boolean
  /** False for a Kafka-compatible service that does not report the real ISR. */
  readonly hasIsr: boolean
  /** ACLs hid some topics from the last known metadata. */
  readonly hidesTopics: boolean
  /** Why partitions have waited too long for a leader although the quorum works. */
  readonly stalledElections: History['elections']['stalled']
  /** The quorums that were lost, and have not been confirmed since. */
  readonly lostQuorums: History['quorums']['lost']
  readonly brokers: Brokers
  /** The partitions of the last known topology, however old. */
  readonly partitions: PartitionTable | undefined
  /** How far each replica of these partitions can be relied on. */
  readonly replicas: Replicas | undefined
  /** Problems with bootstrap servers and with the addresses that brokers advertise. */
  readonly addresses: readonly AddressProblem[]
  readonly quorums: QuorumVerdicts
  /** undefined in KRaft mode while the state of the quorum is unknown. */
  readonly controller: Controller | undefined
  /** The health of the partitions in the last known topology, however old. undefined before the first topology. */
  readonly health: PartitionHealth | undefined
  /**
   * The number of offline partitions. On a service that always names a leader, the count is 0 only if the leaders also
   * report their offsets.
   */
  readonly leaderless: number | undefined
  /** The state of replication. Like `margins`, `awaited` and `risks`, it is known only while the topology is fresh. */
  readonly replication: Replication | undefined
  /**
   * The number of under-replicated partitions. It is unknown until the exporter has asked Kafka for reassignments,
   * because replicas that a reassignment is adding must not be counted.
   */
  readonly underReplicated: number | undefined
  /** Broker id -> its replicas that have a leader and are outside the ISR. */
  readonly outOfSync: ReadonlyMap<number, OutOfSync> | undefined
  /** Topics that reject writes with acks=all because their min.insync.replicas or replication factor was changed. */
  readonly minIsrRaised: MinIsr['raised']
  /** Partitions that are being reassigned. */
  readonly moves: Moves | undefined
  readonly margins: Margins | undefined
  /** Broker id -> how many leaderless partitions would get a leader if that broker came back. */
  readonly awaited: ReadonlyMap<number, number> | undefined
  readonly risks: readonly ConfigRisk[] | undefined
  /** Consumer groups that can neither commit offsets nor rebalance. */
  readonly stalledGroups: readonly StalledGroup[] | undefined
  /** The number of records that leaders have appended but that consumers cannot read, as they are not committed. */
  readonly unreadable: number | undefined
  /** Partitions whose high watermark does not follow the leader's log end offset. */
  readonly stalls: Stalls | undefined
  /** The brokers that are not down, but do not report the offsets of partitions that they lead. */
  readonly unreadLeaders: readonly number[]
  /** Brokers that respond but do not work, and replicas that make no progress. */
  readonly degradation: Degradation | undefined
  readonly canary: CanaryVerdict | undefined
  readonly access: HiddenResources
  /** Broker id -> the broker's live ZooKeeper session. */
  readonly sessions: LiveSessions
  readonly disagreements: ReadonlyMap<DisagreementKind, number>
  readonly registrations: Registrations
  readonly disks: readonly DiskProblem[]
  /** Broker id -> exit cause, if the broker's own log or disks show it. `exitOfBroker` also knows weaker evidence. */
  readonly exitCauses: ReadonlyMap<number, ServerExit>
  /** Lost records and unclean leader elections. */
  readonly dataLoss: DataLoss
  readonly counters: ProcessCounters
}

/** What this process has counted. The counts stay when their facts go stale, because a counter must not decrease. */
export interface ProcessCounters {
  readonly movements: Movements
  readonly controllerChanges: number
  readonly logs: Logs | undefined
  readonly canary: Pick<CanaryHistory, 'totals' | 'lostRecords' | 'lostAt'>
}

/**
 * How long after the first topology the exporter waits for the list of reassignments. By then the request has either
 * succeeded or failed twice.
 */
const firstReassignmentsMs = 11_000

/** Computes the judgement. Runs after each new fact, and also without one because facts go stale over time. */
export function judge(view: View, history: History, now: Instant): Judgement {
  const { liveness, brokers, topology } = history
  const reachable = liveness && isReachable(liveness)
  const hasMetadata = view.topology !== undefined
  const hasIsr = hasRealIsr(view.service)

  // The partitions, and the writes to them.
  const known = trustedPartitions(history, reachable)
  const { replication, outOfSync, awaited } = replicaVerdicts(view.topology && known, hasIsr)
  const health = known?.health.value
  const partitions = history.partitions && tableOf(history.partitions, view)
  const stalls = known && judgeStalls(history.stalls, view)
  const canary = judgeCanary(history.canary, view, history, now)

  // The servers.
  const quorums = judgeQuorums(history.quorums, view, liveness, now.mono, nodesThatCannotStart(history))
  const sessions = liveSessions(history.sessions, view, brokers, now)
  const disks = judgeDisks(history.disks, brokers, now, history.lives)
  const exitCauses = exitCausesOf(history)
  const degradation = degradationOf(view, history, canary, now)
  const brokerDetails = brokerDetailsOf(view, history, { quorums, sessions, degradation, exitCauses }, now)

  // What the next failure would cost.
  const replicas = partitions && judgeReplicas(partitions, { brokers: brokerDetails, degradation })
  const stalled = unexplainedStalls({ stalls, health, canary, partitions })
  const hasCurrentIsrs = hasMetadata && hasIsr && known !== undefined
  const margins = hasCurrentIsrs ? marginsOf(view, history, { replicas, health, quorums }, stalled) : undefined

  return {
    reachable,
    startedAt: history.startedAt,
    clusterId: topology?.clusterId,
    service: view.service,
    mode: history.mode,
    coordinator: history.coordinator,
    failsOver: history.failsOver,
    hasMetadata,
    hasIsr,
    hidesTopics: (topology?.deniedTopics.length ?? 0) > 0,
    stalledElections: history.elections.stalled,
    lostQuorums: history.quorums.lost,
    brokers: brokerDetails,
    partitions,
    replicas,
    addresses: settledProblems(history.addresses, now.mono),
    quorums,
    controller: controllerOf(history, brokerDetails),
    health,
    leaderless: health?.leaderless === 0 && mayHideOfflinePartitions(view) ? undefined : health?.leaderless,
    replication,
    underReplicated: wereReassignmentsRequested(view, history, now) ? replication?.underReplicated : undefined,
    outOfSync,
    minIsrRaised: known?.minIsr.raised ?? new Map(),
    moves: judgeMoves(view.reassignments?.value),
    margins,
    awaited,
    risks: configRisksOf(view, history),
    stalledGroups: history.stalledGroups?.value,
    unreadable: countUnreadable(health, view),
    stalls,
    unreadLeaders: history.stalls.unreadLeaders.filter((id) => id >= 0),
    degradation,
    canary,
    access: judgeAccess(view),
    sessions,
    disagreements: settledDisagreements(
      history.disagreements,
      history.znodeDisagreements,
      view,
      reachable === true,
      now.mono,
    ),
    registrations: judgeRegistrations(history.registrations, now.mono),
    disks,
    exitCauses,
    dataLoss: history.dataLoss,
    counters: countersOf(history),
  }
}

/** The partition verdicts of the last known topology, or undefined if reporting them would mislead. */
function trustedPartitions(
  { partitions, topology, topologyAt, liveness, brokers }: History,
  reachable: boolean | undefined,
): PartitionVerdicts | undefined {
  // Report nothing if ACLs hide every topic from the exporter, because "0 leaderless partitions" could be wrong.
  const areAllTopicsHidden = partitions?.partitions.leader.length === 0 && topology?.deniedTopics.length !== 0
  // Ignore a topology from the state file if brokers respond, because they are about to report a current topology.
  const isOutdated = reachable === true && topologyAt === undefined
  // Ignore an outage in the last metadata while the brokers run but reject the exporter's credentials, because no new
  // metadata could show that the outage has ended.
  const health = partitions?.health.value
  const mayBeOver =
    lacksCredentials(liveness) &&
    [...brokers.values()].every(({ state }) => state !== 'down') &&
    health?.writes.some((_, row) => isUnwritable(health, row)) === true
  return areAllTopicsHidden || isOutdated || mayBeOver ? undefined : partitions
}

/**
 * The controller, with `up` unknown if it responds but has not fenced an unresponsive broker in time. If that broker is
 * known to be down, overdue-elections.ts decides instead.
 */
function controllerOf({ controller }: History, brokers: Brokers): Controller | undefined {
  const isUncertain =
    controller?.up === true &&
    [...brokers.values()].some(({ session, presence }) => session.isFencingOverdue && presence === 'unknown')
  return isUncertain ? { ...controller, up: undefined } : controller
}

function mayHideOfflinePartitions({ service, offsets }: View): boolean {
  return service.replication === 'raft' && offsets?.value.refusedSince === undefined
}

/** The verdicts that need a fresh topology. Awaited brokers also need the real ISR. */
function replicaVerdicts(
  fresh: PartitionVerdicts | undefined,
  hasIsr: boolean,
): Partial<Pick<Judgement, 'replication' | 'outOfSync' | 'awaited'>> {
  if (fresh === undefined) return {}
  if (!hasIsr) return { replication: fresh.replication.value }
  return {
    replication: fresh.replication.value,
    outOfSync: fresh.outOfSync.value,
    awaited: fresh.awaited.value,
  }
}

function wereReassignmentsRequested(view: View, { topologyAt }: History, now: Instant): boolean {
  if (view.reassignments !== undefined) return true
  return (
    topologyAt !== undefined &&
    now.mono - topologyAt.first >= stretchedDeadlineMs(firstReassignmentsMs, slowestProbeMs(view))
  )
}

function exitCausesOf({ lives }: History): Judgement['exitCauses'] {
  const causes = new Map<number, ServerExit>()
  for (const { kind, id, outage } of lives.values()) {
    const own = kind === 'broker' ? outage?.ownCause : undefined
    if (own !== undefined && own.isInferred !== true) causes.set(Number(id), own.exit)
  }
  return causes
}

export function degradationOf(
  view: View,
  { degradation, brokers, partitions, lags, slowPeriods }: History,
  canary: CanaryVerdict | undefined,
  now: Instant,
): Degradation | undefined {
  const replication = partitions?.replication.value
  return judgeDegradation(degradation, { view, brokers, replication, lags, canary, slowPeriods }, now)
}

export function brokerDetailsOf(
  view: View,
  history: History,
  {
    quorums,
    sessions,
    degradation,
    exitCauses,
  }: Pick<Judgement, 'quorums' | 'sessions' | 'degradation' | 'exitCauses'>,
  now: Instant,
): Brokers {
  return judgeBrokerDetails({
    at: now,
    view,
    mode: history.mode,
    coordinator: history.coordinator,
    liveness: history.liveness,
    brokers: history.brokers,
    racks: history.racks,
    slowPeriods: history.slowPeriods,
    runningUnreachable: history.runningUnreachable,
    deregistrations: history.deregistrations,
    handovers: history.handovers,
    registrations: history.registrations,
    degradation,
    exitCauses,
    liveSessions: sessions,
    sessionHistory: history.sessions,
    quorums,
    kraft: history.quorums.kraft,
    quorumChangedAt: history.changedAt.quorum,
    quorumLostAt: history.quorumLostAt,
    elections: history.elections,
    topology: history.topology,
    topologyAt: history.topologyAt?.last,
    topologyChangedAt: history.changedAt.topology,
    watchedSince: history.topologyAt?.first,
  })
}

function marginsOf(
  view: View,
  history: History,
  { replicas, health, quorums }: Pick<Judgement, 'replicas' | 'health' | 'quorums'>,
  stalled: ReadonlySet<number>,
): Margins | undefined {
  const margins = replicas && judgeMargins(replicas, history.failsOver, stalled, health)
  // Node ids are unique, so a voter and a broker with the same id are one process (a combined node).
  const hasCombinedNode =
    history.mode === 'kraft' && history.quorums.kraft?.voters?.some((id) => view.knownBrokers.has(id)) === true
  return margins && limitedByVoters(margins, quorums.get('kraft'), hasCombinedNode)
}

function nodesThatCannotStart({ lives }: History): readonly number[] {
  return [...lives.values()].flatMap(({ kind, state, nodeId }) =>
    kind !== 'zookeeper' && state === 'cannot_start' ? (nodeId ?? []) : [],
  )
}

function configRisksOf(view: View, { topology, racks, quorums }: History): Judgement['risks'] {
  if (view.topology === undefined || topology === undefined) return undefined
  const { configs, canaryTopic, service } = view
  return judgeConfigRisks(topology.partitions, racks, configs?.value, quorums.brokerServers, canaryTopic, service)
}

function countersOf({ movements, controllerChanges, logs, canary }: History): ProcessCounters {
  const { totals, lostRecords, lostAt } = canary
  return { movements, controllerChanges: controllerChanges.count, logs, canary: { totals, lostRecords, lostAt } }
}

/** Whether any broker responds. Undefined if a slow broker has answered the handshake, and none has answered a probe yet. */
function isReachable(liveness: Liveness): boolean | undefined {
  if (probeResponsesOf(liveness).size > 0 || lacksCredentials(liveness)) return true
  return awaitsFirstProbe(liveness) ? undefined : false
}
