/**
 * The history holds everything about the past that the verdicts (the engine's conclusions) need. update/apply-fact.ts
 * adds each new fact (the result of one poll of a data source) to the history, and judgement.ts reads the result.
 */
import { noDataLoss, type DataLoss } from '../model/records/data-loss.ts'
import type { Groups } from '../model/facts/groups.ts'
import type { Instant } from '../model/time/instant.ts'
import type { Liveness } from '../model/facts/liveness.ts'
import type { Logs } from '../model/facts/logs.ts'
import type { Topology } from '../model/facts/topology.ts'
import type { FactName } from '../model/view.ts'
import type { AddressProblems } from './subjects/brokers/addresses.ts'
import type { BrokerVerdicts } from './subjects/brokers/brokers.ts'
import type { Racks } from './subjects/brokers/racks.ts'
import { noDegradationHistory, type DegradationHistory } from './subjects/brokers/degraded.ts'
import { noDisks, type DiskHistory } from './subjects/brokers/disks.ts'
import type { ServerExit } from './subjects/brokers/exit-causes.ts'
import { noHandovers, type Handovers } from './subjects/brokers/handovers.ts'
import { noRegistrations, type RegistrationHistory } from './subjects/brokers/registrations.ts'
import { noSessions, type SessionHistory } from './subjects/brokers/sessions.ts'
import { noSlowPeriods, type SlowPeriods } from './subjects/brokers/slowness.ts'
import { noneRunningUnreachable, type RunningUnreachableHistory } from './subjects/brokers/running-unreachable.ts'
import type { UndecidedBrokers } from './subjects/brokers/undecided.ts'
import { noCanaryHistory, type CanaryHistory } from './subjects/canary/history.ts'
import {
  noDisagreements,
  noZnodeDisagreements,
  type Disagreements,
  type ZnodeDisagreements,
} from './subjects/disagreements.ts'
import type { HeldGroups } from './subjects/held/lag.ts'
import type { HeldOffsets } from './subjects/held/offsets.ts'
import type { Memo } from './subjects/memo.ts'
import { noDeregistrations, type Deregistrations, type EligibleMemory } from './subjects/partitions/elr.ts'
import type { EpochHistory } from './subjects/data-loss/epoch-history.ts'
import { noGroupUsages, type GroupUsages } from './subjects/groups/usage.ts'
import type { StalledGroup } from './subjects/groups/stalled-groups.ts'
import { noMovements, type Movements } from './subjects/partitions/leader-changes.ts'
import type { PartitionVerdicts } from './subjects/partitions/partitions.ts'
import type { CopySample } from './subjects/partitions/copy-progress.ts'
import type { LagSample } from './subjects/partitions/replica-lag.ts'
import { noCommitProofs, type CommitProofs } from './subjects/partitions/commit-proofs.ts'
import { noUnresponsiveFollowers, type UnresponsiveFollowers } from './subjects/partitions/unresponsive-followers.ts'
import { noStallHistory, type StallHistory } from './subjects/partitions/stalls.ts'
import { noUncleanTopics, type UncleanTopics } from './subjects/data-loss/unclean-topics.ts'
import type { LeaderEnds } from './subjects/data-loss/leader-ends.ts'
import { judgeController, type Controller, type ControllerChanges } from './subjects/quorum/controller.ts'
import {
  forgetKraftVoters,
  forgetQuorum,
  noCoordination,
  noQuorums,
  type Coordination,
  type Quorums,
} from './subjects/quorum/metadata-mode.ts'
import { noOverdueElections, type OverdueElections } from './subjects/quorum/overdue-elections.ts'
import { nothingRecognized, type Recognition } from './subjects/service/recognition.ts'
import { noMigration, type MigrationMemory } from './subjects/migration/memory.ts'
import type { ServerLifecycles } from './subjects/server-lifecycle/lifecycle.ts'
import type { ServerLog } from './subjects/server-lifecycle/server-logs.ts'
import type { EpisodeRecords } from './subjects/episodes/server-episodes.ts'

/** The state accumulated from all facts so far. It is immutable: each new fact produces a new history. */
export interface History extends Coordination {
  /** `mono` ms at which this process started. */
  readonly startedAt: number
  readonly recognition: Recognition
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
  readonly runningUnreachable: RunningUnreachableHistory
  readonly undecidedBrokers: UndecidedBrokers
  readonly slowPeriods: SlowPeriods
  readonly addresses: AddressProblems
  /** The rack with which each expected broker last registered. */
  readonly racks: Racks
  readonly quorums: Quorums
  readonly migration: MigrationMemory
  /** undefined in KRaft mode while the state of the quorum is unknown. */
  readonly controller: Controller | undefined
  /** Whether Kafka can elect new partition leaders. */
  readonly failsOver: boolean
  /** `mono` ms at which a quorum that failover needs was last seen to be lost. */
  readonly quorumLostAt: number | undefined
  readonly controllerChanges: ControllerChanges
  readonly elections: OverdueElections
  readonly deregistrations: Deregistrations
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
  readonly exitCauses: ReadonlyMap<number, ServerExit>
  /** Replica lag at each recent poll, the newest last. */
  readonly lags: readonly LagSample[]
  /** What the running reassignments had left to copy at the last polls, the newest last. */
  readonly copySamples: readonly CopySample[]
  readonly stalls: StallHistory
  readonly unresponsiveFollowers: UnresponsiveFollowers
  readonly commitProofs: CommitProofs
  readonly degradation: DegradationHistory
  readonly canary: CanaryHistory
  /** What the checks remember, by the key of each memory (memories.ts). */
  readonly memories: ReadonlyMap<string, unknown>
  /** The newest summary of the log files. It is kept however old it is, because its counters must not decrease. */
  readonly logs: Logs | undefined
  readonly serverLogs: readonly ServerLog[]
  /**
   * The lifecycle of each server. The store advances the lifecycles with each judgement, and not with each fact,
   * because they use verdicts as evidence.
   */
  readonly lives: ServerLifecycles
  /** The recent episodes of each server. The store advances them with each judgement, after the lifecycles. */
  readonly episodes: EpisodeRecords
  /**
   * The newest list of consumer groups. It is kept however old it is, because it is the only way to name the stalled
   * groups while their coordinators are down.
   */
  readonly groups: Groups | undefined
  readonly groupUsages: GroupUsages
  readonly stalledGroups: Memo<readonly StalledGroup[] | undefined> | undefined
  /** The last offsets and consumer lag, for /metrics only. No verdict may read them. */
  readonly heldOffsets: HeldOffsets | undefined
  readonly heldGroups: HeldGroups | undefined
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
    uncleanTopics: noUncleanTopics,
    liveness: undefined,
    topology: undefined,
    topologyAt: undefined,
    brokers: new Map(),
    brokerStates: new Map(),
    runningUnreachable: noneRunningUnreachable,
    undecidedBrokers: new Map(),
    slowPeriods: noSlowPeriods,
    addresses: new Map(),
    racks: new Map(),
    ...noCoordination,
    quorums: noQuorums,
    migration: noMigration,
    controller: judgeController(new Map(), undefined, new Map(), undefined),
    failsOver: true,
    quorumLostAt: undefined,
    controllerChanges: { last: undefined, count: 0, recent: [] },
    elections: noOverdueElections,
    deregistrations: noDeregistrations,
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
    copySamples: [],
    degradation: noDegradationHistory,
    canary: noCanaryHistory,
    memories: new Map(),
    stalls: noStallHistory,
    unresponsiveFollowers: noUnresponsiveFollowers,
    commitProofs: noCommitProofs,
    logs: undefined,
    serverLogs: [],
    lives: new Map(),
    episodes: new Map(),
    groups: undefined,
    groupUsages: noGroupUsages,
    stalledGroups: undefined,
    heldOffsets: undefined,
    heldGroups: undefined,
    changedAt: { liveness: now.mono, topology: now.mono, knownBrokers: now.mono, quorum: now.mono },
  }
}

/** Resets the history after the cluster id has changed: a new cluster has unrelated leaders, brokers and voters. */
export function forgetCluster(history: History): History {
  return {
    ...history,
    recognition: nothingRecognized,
    uncleanTopics: noUncleanTopics,
    topologyAt: undefined,
    slowPeriods: noSlowPeriods,
    episodes: new Map(),
    runningUnreachable: noneRunningUnreachable,
    quorums: forgetKraftVoters(history.quorums),
    migration: noMigration,
    elections: noOverdueElections,
    deregistrations: noDeregistrations,
    handovers: noHandovers,
    registrations: noRegistrations,
    disks: noDisks,
    exitCauses: new Map(),
    lags: [],
    copySamples: [],
    degradation: noDegradationHistory,
    canary: noCanaryHistory,
    memories: new Map(),
    stalls: noStallHistory,
    unresponsiveFollowers: noUnresponsiveFollowers,
    commitProofs: noCommitProofs,
    partitions: undefined,
    leaderEnds: undefined,
    epochHistory: undefined,
    groups: undefined,
    groupUsages: noGroupUsages,
    stalledGroups: undefined,
    heldOffsets: undefined,
    heldGroups: undefined,
    // Forget the sessions, because a new ensemble has lower zxids and its registrations would be ignored as outdated.
    sessions: { ...history.sessions, brokers: new Map() },
  }
}

/**
 * For each source, a function that clears the source's data from the history. The history would otherwise keep that
 * data even when it is stale.
 */
const withoutMemoryOf: Readonly<Partial<Record<FactName, (history: History) => Partial<History>>>> = {
  zookeeper: ({ quorums }) => ({ quorums: forgetQuorum(quorums, 'zookeeper') }),
  quorum: ({ quorums }) => ({ quorums: forgetQuorum(quorums, 'kraft') }),
  sessions: ({ sessions }) => ({ sessions: { ...sessions, brokers: new Map() } }),
  znodes: () => ({ znodeDisagreements: noZnodeDisagreements }),
  disks: () => ({ disks: noDisks }),
  offsets: () => ({ heldOffsets: undefined }),
  groups: () => ({ groups: undefined, stalledGroups: undefined, heldGroups: undefined }),
  logs: () => ({ logs: undefined, serverLogs: [] }),
  // Keep `lostAt`, so that the alert about lost records lasts as long as usual.
  canary: ({ canary }) => ({ canary: { ...noCanaryHistory, lostAt: canary.lostAt } }),
}

/** Forgets a source that a reload has disabled, because no new poll would ever correct the source's last result. */
export function forgetSource(history: History, name: FactName): History {
  return { ...history, ...withoutMemoryOf[name]?.(history) }
}

/** Whether the metadata was requested after the probes last changed. */
export function isMetadataCurrent({ history: { topologyAt, changedAt } }: { readonly history: History }): boolean {
  return topologyAt !== undefined && topologyAt.last >= changedAt.liveness
}
