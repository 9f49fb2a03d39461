/**
 * The table of faults: one row for each kind, with its detection, severity, wait, alert and runbook. The conditions
 * series, the direct alerts, the next steps, the findings and may-stop all read it. fault.ts explains the columns.
 *
 * Causes come before their consequences, because a message lists its alerts in this order. After a row is added, the
 * compiler asks for its steps and its sentence. `npm run docs` then generates its Prometheus rule. Only the core's kinds
 * are written here. Those that nothing else depends on come from checks/.
 */
import type { FactName } from '../../../model/sources.ts'
import { repeatWithinMs } from '../../subjects/episodes/recurrence.ts'
import { health as states } from '../../subjects/partitions/health.ts'
import { isUnstable } from '../../questions/quorum/instability.ts'
import { combinedVoters } from '../../questions/servers/controllers.ts'
import { unreachableLeaders } from '../../questions/what-if/pending-failover.ts'
import * as connections from './connections.ts'
import * as consumers from './consumers.ts'
import { type AlertRule, type ResolveCondition, type Firing, type IfUnknown, type Row, checkedBy } from './fault.ts'
import * as logged from './logged.ts'
import * as lostRecords from './lost-records.ts'
import { noAccess } from './no-access.ts'
import type { Watched } from '../../situation.ts'
import type { ConditionName, FaultSubject } from '../../records/faults.ts'
import * as metadata from './metadata.ts'
import * as outages from './outages.ts'
import * as readings from './readings.ts'
import * as redundancy from './redundancy.ts'
import * as replicas from './replicas.ts'
import * as setup from './setup.ts'
import * as unknowns from './unknowns.ts'
import * as unstable from './unstable.ts'
import * as migration from './migration.ts'
import { areAllLockedOut } from '../../questions/servers/certificates.ts'
import { withCheckRows, type CheckFaults } from '../../../checks/all.ts'
import { isRemovedBroker } from '../../questions/brokers/presence.ts'
import { areDisksKnown } from '../../questions/brokers/log-dirs.ts'

type Options = Partial<Omit<Firing, 'name' | 'severity' | 'summary'>> & Pick<Firing, 'agreement'> & ResolveCondition

function critical<const Name extends string>(name: Name, summary: string, options: Options): AlertRule<Name> {
  return { name, severity: 'critical', component: 'kafka', forMs: 0, summary, ...options }
}

function warning<const Name extends string>(name: Name, summary: string, options: Options): AlertRule<Name> {
  return { ...critical(name, summary, options), severity: 'warning' }
}

/** Whether a source is enabled but has no fresh data, so that it may report again later. */
const isStale = ({ sources, view }: Watched, name: FactName): boolean => sources.has(name) && view[name] === undefined

const isQuorumWatched = ({ judgement }: Watched, { kind }: FaultSubject): boolean =>
  [...judgement.quorums.keys()].some((watched) => watched === kind)

/** With ZooKeeper, a controller that the exporter cannot probe counts as working while it is registered. */
const isControllerObservable = ({ judgement: { quorums, controller, brokers } }: Watched): boolean =>
  quorums.has('kraft') || brokers.get(controller?.id ?? -1)?.isListed === false

const ofBroker = { by: ['broker'], isOver: isRemovedBroker } as const
/**
 * The resolve condition for an alert about a broker that the exporter may be unable to probe, as behind a port forward.
 */
const ofRegisteredBroker = {
  ...ofBroker,
  ifUnknown: { refutedByHealth: 'Kafka keeps the broker registered and in sync', onlyIf: replicas.isRegisteredBroker },
} as const
/** The resolve condition for a broker's fault that only the probes show. */
const ofProbedBroker = { ...ofBroker, ifUnknown: 'keeps_firing' } as const
const ofLogDir = { by: ['broker', 'log_dir'], ifUnknown: checkedBy('disks') } as const
const ofQuorum = {
  component: 'quorum',
  by: ['kind'],
  isOver: 'reading',
  ifUnknown: { isObservable: isQuorumWatched },
} as const
const ofMigration = {
  agreement: 'any',
  component: 'kafka',
  by: ['problem'],
  isOver: migration.isMigrationChecked,
  ifUnknown: 'keeps_firing',
} as const
const lossInTopic = { by: ['topic'], maxCount: 100, isAboutDataLoss: true } as const

const whileStallsAreRead: IfUnknown = {
  isObservable: (situation) => situation.sources.has('offsets') || isStale(situation, 'canary'),
}

const writesStalledAlert = critical('KafkaAcksAllWritesStalled', 'Writes with acks=all are stalled.', {
  agreement: 'all',
  isOver: 'reading',
  ifUnknown: whileStallsAreRead,
})

const ofUnstable = {
  severity: 'warning',
  shows: 'steps',
  forStop: { refuses: 'unstable_server' },
  withoutBrokers: true,
} as const
/** The fault itself holds for two minutes after its last episode, so its alert needs little more time. */
const endsSoon = { agreement: 'all', resolvesAfterMs: 30_000, lingers: (): boolean => true } as const

const ofReplicas = { severity: 'warning', shows: 'steps', runbook: 'KafkaPartitionsUnderReplicated' } as const
const note = { severity: 'note', shows: 'text' } as const
const unknown = { severity: 'unknown', shows: 'text' } as const

const pastLoss = { harmless: 'the loss is in the past' } as const

const coreKinds = {
  cluster_unreachable: {
    read: readings.clusterUnreachable,
    // The wait is long enough for a single-broker cluster to restart, or for the exporter's network to recover.
    waitSeconds: 30,
    severity: 'critical',
    shows: 'steps',
    forStop: { coveredBy: 'servers' },
    withoutBrokers: true,
    isShown: (situation, { holds }): boolean => holds === true && !areAllLockedOut(situation),
    brokers: outages.unreachableBrokers,
    severityOf: outages.severityOfUnreachable,
    alert: critical('KafkaHaClusterUnreachable', 'No exporter can reach any broker.', {
      agreement: 'all',
      isUrgent: true,
      isOver: 'reading',
      ifUnknown: 'keeps_firing',
    }),
  },
  quorum_lost: {
    read: readings.quorumLost,
    // The wait is short, because the reading already excludes normal elections. It holds only when an election has
    // taken too long, or when too few servers are left for an election.
    waitSeconds: 5,
    severity: 'critical',
    shows: 'steps',
    forStop: { coveredBy: 'failover' },
    outage: 'other',
    withoutBrokers: true,
    isShown: ({ judgement }, { holds }): boolean => holds === true && judgement.reachable !== undefined,
    brokers: (situation): readonly number[] => combinedVoters(situation) ?? [],
    alert: critical('KafkaQuorumLost', 'The quorum is lost.', {
      agreement: 'all',
      ...ofQuorum,
      isUrgent: true,
      // Keep this alert firing for a while after the quorum is back. The controller recovers some seconds after the
      // quorum, and the controller's alert must stay inhibited until then. An unstable quorum will also be lost again,
      // and should page only once.
      lingers: (situation, overMs): boolean =>
        (situation.judgement.controller?.up === false && overMs < 60_000) ||
        (isUnstable(situation, situation.history.coordinator ?? 'zookeeper') && overMs < 120_000),
    }),
  },

  // Brokers
  broker_down: {
    read: readings.brokerDown,
    // A restarting broker needs time to close its logs, load them again and register.
    waitSeconds: 40,
    severity: 'warning',
    shows: 'steps',
    forStop: { coveredBy: 'replicas' },
    yieldsTo: 'unplanned_outage',
    isShown: (situation, { holds, brokers: [id = -1] = [] }, { maintenance }): boolean =>
      holds === true &&
      !maintenance.brokers.has(id) &&
      // Do not show an undecided broker yet. The right step depends on whether it has crashed, which the next metadata
      // shows.
      !situation.history.undecidedBrokers.has(id) &&
      !connections.isUnreachableButRunning(situation, id) &&
      !replicas.isDegradedAndRunning(situation, id),
    alert: warning('KafkaBrokerDown', 'A broker is down.', {
      agreement: 'all',
      ...ofRegisteredBroker,
      inhibitedBy: ['KafkaHaClusterUnreachable'],
      inhibitedOnBrokerBy: ['KafkaBrokerDegraded'],
      firesOnRelapse: true,
      unless: (situation, { broker }) => connections.isUnreachableButRunning(situation, Number(broker)),
    }),
  },
  /** The broker responds to probes, but is no longer registered with the cluster. */
  broker_unregistered: {
    read: readings.brokerUnregistered,
    // No further delay, because registrations.ts has already waited longer than a broker takes to start.
    waitSeconds: 0,
    severity: 'warning',
    shows: 'steps',
    forStop: { coveredBy: 'replicas' },
    alert: warning('KafkaBrokerUnregistered', 'A broker is running but not registered.', {
      ...ofRegisteredBroker,
      agreement: 'any',
    }),
  },
  /** The broker is the common cause of failing or slow replication or writes, or a request is stuck in it. */
  broker_degraded: {
    read: readings.brokerDegraded,
    // The wait is longer than a pause from which a broker recovers by itself. It is shorter than that of
    // `writes_stalled`, so that the first alert names the cause.
    waitSeconds: 30,
    severity: 'warning',
    shows: 'steps',
    forStop: { coveredBy: 'replicating' },
    isShown: (situation, { brokers: [id = -1] = [] }): boolean => replicas.isDegradedAndRunning(situation, id),
    severityOf: replicas.severityOfDegraded,
    alert: warning('KafkaBrokerDegraded', 'A broker is running but does not work properly.', {
      agreement: 'any',
      ...ofBroker,
      // A healthy cluster does not refute this fault, because an idle broker stays in sync with a hung disk.
      ifUnknown: { isObservable: (situation) => isStale(situation, 'replicas') || isStale(situation, 'canary') },
      inhibitedOnBrokerBy: ['KafkaBrokerUnregistered', 'KafkaLogDirOffline'],
    }),
  },
  /**
   * A running broker leaves a request unanswered. `broker_degraded` times this fault and alerts on it. It has no steps,
   * because it shows no cause that would justify a stop.
   */
  request_unanswered: {
    detect: unknowns.requestUnanswered,
    severity: 'warning',
    shows: 'text',
    forStop: { blocks: 'other_brokers', clause: 'a request to a running broker is unanswered' },
    runbook: 'KafkaBrokerDegraded',
  },
  /**
   * A running broker takes no new connections. Open ones may keep working, including the exporter's and the canary's,
   * so no other kind shows this outage.
   */
  no_new_connections: {
    read: connections.noNewConnections,
    // The wait is longer than the accept queue stays full after a burst of reconnecting clients. It includes one more
    // connection attempt.
    waitSeconds: 30,
    severity: 'critical',
    shows: 'steps',
    forStop: { blocks: 'reliance', clause: 'taking no new connections' },
    alert: critical('KafkaBrokerNotAcceptingConnections', 'A running broker takes no new connections.', {
      ...ofProbedBroker,
      agreement: 'all',
    }),
  },
  /** A broker fails repeatedly, each time too briefly for `broker_down` to alert. */
  broker_crash_loop: {
    detect: redundancy.brokerCrashLoop,
    severity: 'warning',
    shows: 'text',
    forStop: {
      blocks: 'reliance',
      clause: `repeated failures, until it has been up for ${repeatWithinMs / 60_000} minutes`,
    },
    withoutBrokers: true,
    alert: warning('KafkaBrokerCrashLooping', 'A broker fails again and again.', {
      agreement: 'any',
      ...ofProbedBroker,
      forMs: 15_000,
      linksToNewestIncident: true,
    }),
  },
  /** A broker keeps pausing or restarting, each time too briefly for another kind to alert. */
  broker_unstable: {
    ...ofUnstable,
    detect: unstable.brokerUnstable,
    alert: warning('KafkaBrokerUnstable', 'A broker pauses or restarts again and again.', {
      ...ofRegisteredBroker,
      ...endsSoon,
    }),
  },

  // Replicas
  /** The broker is up, and has replicas that are out of sync and not catching up. The next five kinds say why. */
  under_replicated: {
    read: readings.underReplicated,
    // The wait counts only time without progress, so it need not allow for the amount of data to copy.
    waitSeconds: 120,
    severity: 'warning',
    shows: 'nothing',
    forStop: { coveredBy: 'replicas' },
    alert: warning('KafkaPartitionsUnderReplicated', 'Replicas stay out of sync although their broker is up.', {
      agreement: 'any',
      ...ofBroker,
      ifUnknown: { refutedByHealth: 'every ISR is full' },
      inhibitsOnlyWhenDue: true,
      inhibitedBy: ['KafkaBrokerDegraded', 'KafkaQuorumLost', 'KafkaControllerUnableToAct'],
      inhibitedOnBrokerBy: ['KafkaBrokerUnregistered', 'KafkaLogDirOffline'],
    }),
  },
  link_broken: { ...ofReplicas, detect: replicas.linkBroken, forStop: { coveredBy: 'replicating' } },
  isr_not_expanding: { ...ofReplicas, detect: replicas.isrNotExpanding, forStop: { coveredBy: 'replicas' } },
  replicas_stuck: { ...ofReplicas, detect: replicas.replicasStuck, forStop: { coveredBy: 'replicating' } },
  throttled: { ...ofReplicas, detect: replicas.throttled, forStop: { coveredBy: 'replicas' } },
  catching_up: { ...ofReplicas, detect: replicas.catchingUp, yieldsTo: 'outage', forStop: { coveredBy: 'replicas' } },

  // Partitions
  leaderless: {
    read: readings.leaderless,
    // Allows time for a broker restart, because a single-replica partition is offline until its broker is back.
    waitSeconds: 120,
    severity: 'critical',
    shows: 'steps',
    forStop: { coveredBy: 'copies' },
    outage: 'in_metadata',
    stallsGroups: true,
    rows: outages.inState(states.leaderless),
    // Show this fault even if the metadata is stale. Partitions that were offline when last seen are not back until new
    // metadata says so.
    isShown: ({ judgement }): boolean => (judgement.health?.leaderless ?? 0) > 0,
    brokers: ({ judgement }): readonly number[] => [...(judgement.awaited?.keys() ?? [])],
    alert: critical('KafkaPartitionsLeaderless', 'Partitions cannot be read or written.', {
      agreement: 'any',
      isUrgent: true,
      isOver: 'reading',
      ifUnknown: {
        refutedByHealth: 'every partition has a leader',
        // Some services name a leader for an offline partition, too.
        onlyIf: ({ judgement, sources }) => judgement.leaderless === 0 || !sources.has('offsets'),
      },
    }),
  },
  /**
   * Like `leaderless`, but only for partitions with several replicas. A single-replica partition is offline in every
   * restart of its broker.
   */
  leaderless_redundant: {
    read: readings.leaderlessRedundant,
    // The wait is short, because Kafka has already noticed the failure and normally elects another leader within a
    // second.
    waitSeconds: 10,
    partOf: 'leaderless',
    severity: 'critical',
    shows: 'nothing',
    forStop: { coveredBy: 'copies' },
  },
  unreachable_leader: {
    read: readings.unreachableLeader,
    // A dead broker remains leader until its session has expired and new leaders are elected: 18 to 26 s.
    waitSeconds: 30,
    severity: 'critical',
    shows: 'steps',
    forStop: { coveredBy: 'replicas' },
    outage: 'in_metadata',
    stallsGroups: true,
    rows: outages.inState(states.unreachableLeader),
    // For a leader that is known to run, `cannot_connect` says that the impact is not known.
    isShown: ({ judgement }, { holds }): boolean => holds === true && (judgement.health?.unreachableLeader ?? 0) > 0,
    brokers: (situation): readonly number[] => unreachableLeaders(situation).map(({ id }) => id),
    alert: critical('KafkaPartitionLeadersUnreachable', 'Partitions have not failed over.', {
      agreement: 'all',
      isOver: 'reading',
      ifUnknown: { refutedByHealth: 'Kafka has kept the leaders and their ISRs for longer than a session lasts' },
    }),
  },
  /** Writes with acks=all wait for an in-sync follower that does not respond. */
  unreachable_isr: {
    read: readings.unreachableIsr,
    // A paused broker leaves the ISR within 45 s: the limit is 30 s without a fetch, and Kafka checks it every 15 s.
    waitSeconds: 45,
    severity: 'critical',
    shows: 'steps',
    forStop: { coveredBy: 'replicas' },
    outage: 'in_metadata',
    stallsGroups: true,
    needsLeader: true,
    rows: outages.waitingRows,
    brokers: ({ judgement }): readonly number[] => judgement.health?.blockingFollowers ?? [],
    alert: writesStalledAlert,
  },
  /** A high watermark does not follow the leader's log end offset, or the canary's writes stall. */
  writes_stalled: {
    read: readings.writesStalled,
    // The same wait as `unreachable_isr`, because Kafka ends a stall by removing the follower from the ISR. Recent
    // stalls are added up.
    waitSeconds: 45,
    severity: 'critical',
    shows: 'steps',
    forStop: { coveredBy: 'replicating' },
    outage: 'other',
    stallsGroups: true,
    needsLeader: true,
    isShown: (situation): boolean => outages.stalledLeaders(situation).length > 0,
    rows: outages.stalledRows,
    brokers: outages.stalledLeaders,
    // The alert keeps firing for a while after a stall, so that recurring stalls page only once.
    alert: { ...writesStalledAlert, agreement: 'any', lingers: (): boolean => true },
  },
  canary_failing: {
    detect: outages.canaryFailing,
    severity: 'critical',
    shows: 'steps',
    forStop: { coveredBy: 'replicating' },
    outage: 'other',
    runbook: 'KafkaAcksAllWritesStalled',
  },
  under_min_isr: {
    read: readings.underMinIsr,
    // Allows time for a restarted broker to catch up. Until then, partitions that need every replica in sync reject
    // writes with acks=all.
    waitSeconds: 60,
    severity: 'critical',
    shows: 'steps',
    forStop: { coveredBy: 'replicas' },
    outage: 'in_metadata',
    stallsGroups: true,
    needsLeader: true,
    rows: outages.inState(states.underMinIsr),
    isShown: (situation, { holds }): boolean => holds === true && outages.lacksReplicas(situation),
    alert: critical('KafkaPartitionsUnderMinIsr', 'Partitions are under min ISR and reject writes with acks=all.', {
      agreement: 'any',
      isOver: 'reading',
      // Stuck followers can rejoin the ISR for a few seconds at a time. Writes then stall instead of being rejected.
      lingers: ({ judgement }): boolean => (judgement.stalls?.rows.length ?? 0) > 0,
      // Full ISRs do not refute this fault: a full ISR is too small if min.insync.replicas was raised above the
      // replication factor.
      ifUnknown: { isObservable: (situation) => isStale(situation, 'configs') },
    }),
  },
  /**
   * Like `under_min_isr`, but only for partitions that a single broker restart cannot explain: several replicas are out
   * of sync (not counting those that a reassignment is adding), or min.insync.replicas was raised.
   */
  under_min_isr_several_missing: {
    read: readings.severalMissing,
    // The wait is short, because a normal restart takes only one replica of a partition out of sync. Several are out of
    // sync if a rolling restart stops the next broker before the previous broker has caught up.
    waitSeconds: 10,
    partOf: 'under_min_isr',
    severity: 'critical',
    shows: 'nothing',
    forStop: { coveredBy: 'replicas' },
  },
  min_isr_raised: {
    detect: outages.minIsrRaised,
    severity: 'critical',
    shows: 'steps',
    forStop: { coveredBy: 'replicas' },
    outage: 'in_metadata',
    runbook: 'KafkaPartitionsUnderMinIsr',
  },
  never_writable: {
    ...note,
    detect: replicas.neverWritable,
    forStop: { harmless: 'these writes fail with every broker up' },
  },
  stalled_groups: {
    read: readings.stalledGroups,
    // Groups stall until the partitions of __consumer_offsets have new leaders.
    waitSeconds: 30,
    severity: 'critical',
    shows: 'text',
    forStop: { coveredBy: 'coordinators' },
    withoutBrokers: true,
    alert: critical('KafkaConsumerGroupsStalled', 'Consumer groups cannot commit or rebalance.', {
      agreement: 'all',
      isOver: 'reading',
      ifUnknown: {
        refutedByHealth: 'every coordinator has its partition, and none is seen loading',
        onlyIf: (situation) => !isStale(situation, 'groups') && !isStale(situation, 'coordinators'),
      },
    }),
  },
  transactions_stalled: {
    detect: consumers.transactionsStalled,
    severity: 'critical',
    shows: 'text',
    forStop: { coveredBy: 'replicas' },
    withoutBrokers: true,
  },
  coordinator_loading: {
    detect: consumers.coordinatorLoading,
    severity: 'warning',
    shows: 'text',
    forStop: { coveredBy: 'coordinators' },
    withoutBrokers: true,
  },

  // Failover and redundancy
  controller_down: {
    read: readings.controllerDown,
    // The dead controller's session has to expire, and the next controller reads all partitions before it acts.
    waitSeconds: 45,
    severity: 'critical',
    shows: 'nothing',
    forStop: { coveredBy: 'failover' },
    alert: critical('KafkaControllerUnableToAct', 'No controller is able to act.', {
      agreement: 'all',
      inhibitedBy: ['KafkaHaClusterUnreachable', 'KafkaQuorumLost'],
      isOver: 'reading',
      ifUnknown: { isObservable: isControllerObservable },
    }),
  },
  no_elections: {
    detect: outages.noElections,
    severity: 'critical',
    shows: 'steps',
    forStop: { coveredBy: 'failover' },
    outage: 'other',
    runbook: 'KafkaControllerUnableToAct',
  },
  controller_silent: {
    ...unknown,
    detect: metadata.controllerUnresponsive,
    forStop: { coveredBy: 'failover' },
    runbook: 'KafkaControllerUnableToAct',
  },
  metadata_disputed: {
    ...note,
    detect: metadata.metadataDisputed,
    forStop: { blocks: 'failover', clause: 'brokers disagree on the metadata, with each other or with ZooKeeper' },
  },
  no_broker_margin: {
    detect: redundancy.noBrokerMargin,
    severity: 'warning',
    shows: 'nothing',
    forStop: { coveredBy: 'replicas' },
    withoutBrokers: true,
    alert: warning('KafkaNoBrokerFailureMargin', 'No redundancy is left for another broker failure.', {
      agreement: 'all',
      forMs: 300_000,
      isOver: 'reading',
      ifUnknown: { refutedByHealth: 'no replica is missing' },
      inhibitedBy: [
        'KafkaHaClusterUnreachable',
        'KafkaQuorumLost',
        'KafkaBrokerDown',
        'KafkaBrokerDegraded',
        'KafkaPartitionsUnderReplicated',
        'KafkaPartitionsLeaderless',
        'KafkaPartitionsUnderMinIsr',
      ],
    }),
  },
  no_quorum_margin: {
    detect: redundancy.noQuorumMargin,
    severity: 'warning',
    shows: 'nothing',
    forStop: { coveredBy: 'majority' },
    withoutBrokers: true,
    alert: warning('KafkaQuorumNoFailureMargin', 'One more voter failure could lose the quorum.', {
      agreement: 'all',
      ...ofQuorum,
      forMs: 120_000,
    }),
  },
  migration_unsafe: {
    detect: migration.withImpact('unsafe'),
    severity: 'critical',
    shows: 'steps',
    forStop: { coveredBy: 'migration' },
    alert: critical('KafkaMigrationUnsafe', 'The migration to KRaft has put failover or the metadata at risk.', {
      ...ofMigration,
      forMs: 30_000,
      isRepairedByRestarts: true,
    }),
  },
  migration_stuck: {
    detect: migration.withImpact('stuck'),
    severity: 'warning',
    shows: 'steps',
    forStop: { coveredBy: 'migration' },
    alert: warning('KafkaMigrationStuck', 'The migration to KRaft cannot go on.', { ...ofMigration, forMs: 60_000 }),
  },
  migration_left_over: {
    ...note,
    detect: migration.idleLeftover,
    forStop: { coveredBy: 'migration' },
    runbook: 'KafkaMigrationUnsafe',
  },
  /**
   * A ZooKeeper server runs standalone, so a broker that connects to it finds different data. If the other servers are
   * not a majority, the quorum is lost too.
   */
  zookeeper_standalone: {
    detect: redundancy.zookeeperStandalone,
    severity: 'warning',
    shows: 'steps',
    forStop: { blocks: 'any', clause: 'a ZooKeeper server runs standalone' },
    withoutBrokers: true,
    runbook: 'KafkaQuorumNoFailureMargin',
  },
  voters_missing: {
    detect: redundancy.votersMissing,
    severity: 'warning',
    shows: 'steps',
    forStop: { coveredBy: 'majority' },
    runbook: 'KafkaQuorumNoFailureMargin',
  },
  maintenance: {
    detect: redundancy.inMaintenance,
    severity: 'warning',
    shows: 'steps',
    forStop: { coveredBy: 'replicas' },
  },
  voters_exiting: {
    detect: logged.votersExiting,
    severity: 'warning',
    shows: 'steps',
    forStop: { blocks: 'any', clause: 'a voter of the quorum keeps exiting' },
    withoutBrokers: true,
    runbook: 'KafkaControllerUnstable',
  },
  voter_unstable: {
    ...ofUnstable,
    detect: unstable.voterUnstable,
    alert: warning('KafkaVoterUnstable', 'A controller or a ZooKeeper server pauses or restarts again and again.', {
      ...endsSoon,
      component: 'quorum',
      by: ['address'],
      // If the voter's whole host is at fault, its broker is found unstable within this time, and alerts instead.
      forMs: 25_000,
      // KafkaControllerUnstable reports the same fault.
      unless: (situation): boolean => isUnstable(situation, situation.history.coordinator ?? 'zookeeper'),
      isOver: unstable.isRemovedVoter,
      ifUnknown: { refutedByHealth: 'no episode has been seen for minutes, and Kafka is healthy' },
    }),
  },
  quorum_unstable: {
    detect: redundancy.quorumUnstable,
    severity: 'warning',
    shows: 'text',
    forStop: { blocks: 'any', clause: 'the quorum keeps losing its leader' },
    withoutBrokers: true,
    alert: warning('KafkaControllerUnstable', 'The controller keeps changing.', {
      agreement: 'any',
      component: 'quorum',
      forMs: 75_000,
      isOver: 'reading',
      ifUnknown: 'keeps_firing',
    }),
  },
  voters_unconfirmed: {
    ...note,
    detect: unknowns.votersUnconfirmed,
    withoutBrokers: true,
    forStop: { coveredBy: 'majority' },
  },

  // Lost records
  records_truncated: {
    detect: lostRecords.recordsTruncated,
    severity: 'warning',
    shows: 'text',
    forStop: pastLoss,
    withoutBrokers: true,
    alert: critical('KafkaRecordsTruncated', 'Kafka has lost committed records.', {
      agreement: 'any',
      ...lossInTopic,
      isUrgent: true,
    }),
  },
  stray_logs: {
    detect: logged.strayLogs,
    severity: 'warning',
    shows: 'steps',
    forStop: { blocks: 'any', clause: 'the controllers do not know partitions that a broker had' },
    withoutBrokers: true,
    runbook: 'KafkaRecordsTruncated',
  },
  canary_records_lost: {
    detect: lostRecords.canaryRecordsLost,
    severity: 'warning',
    shows: 'text',
    forStop: pastLoss,
    withoutBrokers: true,
    alert: critical('KafkaCanaryRecordsLost', 'Kafka has lost canary records that it had acknowledged.', {
      agreement: 'any',
      isAboutDataLoss: true,
      inhibitedBy: ['KafkaRecordsTruncated'],
    }),
  },
  unclean_election: {
    detect: lostRecords.uncleanElection,
    severity: 'warning',
    shows: 'text',
    forStop: pastLoss,
    withoutBrokers: true,
    alert: warning(
      'KafkaUncleanLeaderElection',
      'An unclean leader election took place. Acknowledged records may be lost.',
      { ...lossInTopic, agreement: 'any' },
    ),
  },
  loss_unchecked: { ...note, detect: lostRecords.dataLossUnchecked, withoutBrokers: true, forStop: pastLoss },

  /** Writes keep stalling briefly. This needs its own alert, because short stalls may never reach the wait of `writes_stalled`. */
  stalls_recurring: {
    detect: unstable.stallsRecurring,
    severity: 'warning',
    shows: 'text',
    forStop: { refuses: 'recurring_stalls' },
    alert: warning('KafkaAcksAllWritesUnstable', 'Writes with acks=all stall again and again.', {
      ...endsSoon,
      // If one broker is the cause, it is found unstable within this time, and alerts instead.
      forMs: 90_000,
      isOver: 'reading',
      ifUnknown: whileStallsAreRead,
      linksToNewestIncident: true,
    }),
  },
  /** Critical alerts still fire although their faults are over, because those faults may return. */
  recovered: {
    detect: outages.recovered,
    severity: 'warning',
    shows: 'text',
    forStop: { refuses: 'just_recovered' },
  },

  // Faults that have not caused an outage so far
  controller_disputed: {
    detect: outages.controllerDisputed,
    severity: 'warning',
    shows: 'steps',
    forStop: { blocks: 'failover', clause: 'ZooKeeper and the brokers disagree on the controller' },
    alert: warning('KafkaControllerDisputed', 'ZooKeeper and the brokers disagree on the controller.', {
      agreement: 'any',
      forMs: 180_000,
      isOver: outages.isControllerAgreed,
      ifUnknown: checkedBy('znodes'),
    }),
  },
  address_wrong: {
    detect: setup.addressWrong,
    severity: 'warning',
    shows: 'text',
    forStop: { blocks: 'reliance_unless_repair', clause: 'not reached at the advertised address' },
    alert: warning('KafkaAddressWrong', 'An address does not lead to the expected broker.', {
      agreement: 'any',
      by: ['address', 'problem'],
      forMs: 300_000,
      isOver: setup.isAddressRight,
      ifUnknown: checkedBy('liveness'),
    }),
  },
  quorum_address_wrong: {
    detect: setup.quorumAddressWrong,
    severity: 'warning',
    shows: 'text',
    forStop: { blocks: 'any', clause: 'the watched quorum does not show the metadata of this cluster' },
    withoutBrokers: true,
    runbook: 'KafkaAddressWrong',
  },
  /**
   * This is only a warning and not an outage, because the exporter cannot see whether a client has tried to use the
   * topic.
   */
  internal_topic_unusable: {
    detect: consumers.internalTopicUnusable,
    severity: 'warning',
    shows: 'text',
    forStop: { harmless: 'its clients fail with every broker up' },
    alert: warning(
      'KafkaInternalTopicUnusable',
      'An internal topic cannot be created or written, so its clients cannot work.',
      {
        agreement: 'any',
        by: ['topic'],
        forMs: 300_000,
        isOver: consumers.isInternalTopicChecked,
        ifUnknown: checkedBy('configs'),
      },
    ),
  },
  log_dir_offline: {
    detect: replicas.logDirOffline,
    severity: 'warning',
    shows: 'steps',
    forStop: {
      blocks: 'reliance_unless_repair',
      clause: 'an offline log directory that the metadata does not show',
      onlyOn: replicas.listsNoOfflineReplica,
    },
    alert: critical('KafkaLogDirOffline', 'A broker has an offline log directory.', {
      agreement: 'all',
      ...ofLogDir,
      forMs: 75_000,
      isOver: areDisksKnown,
    }),
  },
  replicas_offline: {
    detect: replicas.replicasOffline,
    severity: 'warning',
    shows: 'steps',
    forStop: { coveredBy: 'replicas' },
    runbook: 'KafkaLogDirOffline',
  },

  // What the exporter cannot see
  blind: {
    detect: unknowns.blind,
    severity: 'unknown',
    shows: 'nothing',
    forStop: { coveredBy: 'metadata' },
    alert: critical('KafkaHaBlind', "Brokers respond, but no exporter can read the cluster's state.", {
      agreement: 'all',
      component: 'exporter',
      by: ['source'],
      forMs: 75_000,
      isOver: ({ view }) => view.topology !== undefined,
      ifUnknown: 'keeps_firing',
    }),
  },
  /** The exporter has run out of file descriptors or ports. It has no alert: the kinds that report the missing facts have one. */
  local_limit: {
    detect: connections.localLimit,
    severity: 'warning',
    shows: 'text',
    withoutBrokers: true,
    runbook: 'KafkaHaCannotConnect',
    forStop: { harmless: 'the premises ask for the facts that a stop needs' },
  },
  cannot_connect: {
    read: connections.cannotConnect,
    // Allows for a secret's rotation, which reaches Kafka and the exporter at slightly different times.
    waitSeconds: 30,
    severity: 'unknown',
    shows: 'steps',
    withoutBrokers: true,
    forStop: { blocks: 'reliance', clause: 'failing new connections', onlyOn: connections.mayRejectClients },
    // `local_limit` has the cause and the fix.
    isShown: (situation, { holds, brokers: [id = -1] = [] }): boolean =>
      holds === true && !connections.isLocallyLimited(situation, id),
    severityOf: connections.severityOfCannotConnect,
    alert: warning('KafkaHaCannotConnect', 'A broker is running, but no exporter can connect to it.', {
      agreement: 'all',
      ...ofProbedBroker,
      component: 'exporter',
      inhibitedBy: ['KafkaHaBlind'],
    }),
  },
  /** While this fault holds, the status shows no other kind that has steps. */
  no_access: {
    ...unknown,
    detect: noAccess,
    withoutBrokers: true,
    runbook: 'KafkaHaClusterUnreachable',
    forStop: { coveredBy: 'servers' },
  },
  starting: { ...unknown, detect: unknowns.starting, withoutBrokers: true, forStop: { coveredBy: 'metadata' } },
  outage_unresolved: {
    detect: unknowns.outageUnresolved,
    severity: 'critical',
    shows: 'text',
    withoutBrokers: true,
    forStop: { coveredBy: 'metadata' },
  },
  over_limit: {
    ...unknown,
    detect: unknowns.overLimit,
    runbook: 'KafkaHaBlind',
    forStop: { blocks: 'failover', clause: 'the cluster has become too large for the exporter to read' },
  },
  /** Wrong addresses keep the exporter from probing the leaders. */
  leaders_unprobed: {
    ...unknown,
    detect: unknowns.leadersUnprobed,
    runbook: 'KafkaAddressWrong',
    forStop: { coveredBy: 'metadata' },
  },
  /**
   * Some brokers are undecided: their probes fail, but the metadata still gives them partitions. This holds for a
   * moment during each stop or crash, and during some starts.
   */
  brokers_unsettled: {
    ...unknown,
    detect: unknowns.brokersUndecided,
    forStop: { blocks: 'any', clause: 'a broker has just stopped or started, and the effect is not known yet' },
  },
  probe_late: {
    ...unknown,
    detect: unknowns.probeLate,
    runbook: 'KafkaBrokerDegraded',
    forStop: { blocks: 'any', clause: 'a slow broker has not answered its last probe yet' },
  },
  follower_unconfirmed: {
    ...unknown,
    detect: unknowns.followersUnconfirmed,
    runbook: 'KafkaBrokerDown',
    forStop: {
      blocks: 'other_brokers',
      clause: 'an in-sync replica does not answer, and may have stopped replicating',
    },
  },
  partitions_unknown: {
    ...unknown,
    detect: unknowns.partitionsUnknown,
    runbook: 'KafkaHaSourceStale',
    forStop: { coveredBy: 'metadata' },
  },
  writes_unproven: {
    ...unknown,
    detect: unknowns.writesUnproven,
    runbook: 'KafkaHaSourceStale',
    forStop: { coveredBy: 'replicating' },
  },
  canary_unanswered: {
    ...unknown,
    detect: unknowns.canaryUnanswered,
    runbook: 'KafkaBrokerDegraded',
    forStop: { blocks: 'other_brokers', clause: 'a request of the canary is unanswered' },
  },
  // The next two kinds are notes, because a permanent cause must not hide warnings from the headline.
  stalls_unwatched: {
    ...note,
    detect: unknowns.stallsUnwatched,
    forStop: { blocks: 'failover', clause: 'the exporter may no longer read the offsets that show replication' },
  },
  too_large: { ...note, detect: unknowns.tooLarge, withoutBrokers: true, forStop: { coveredBy: 'metadata' } },
  probably_under_min_isr: {
    detect: unknowns.probablyUnderMinIsr,
    severity: 'critical',
    shows: 'text',
    forStop: { coveredBy: 'min-isr' },
    runbook: 'KafkaPartitionsUnderMinIsr',
  },
  min_isr_unread: { ...unknown, detect: unknowns.minIsrUnread, forStop: { coveredBy: 'min-isr' } },
  min_isr_restored: { ...note, detect: unknowns.minIsrRestored, forStop: { coveredBy: 'min-isr' } },
  quorum_suspect: {
    ...unknown,
    detect: unknowns.quorumSuspect,
    runbook: 'KafkaQuorumLost',
    forStop: { coveredBy: 'failover' },
  },
  quorum_unwatched: { ...note, detect: unknowns.quorumUnwatched, forStop: { coveredBy: 'failover' } },
  zookeeper_silent: {
    detect: unknowns.zookeeperUnresponsive,
    severity: 'warning',
    shows: 'text',
    forStop: { blocks: 'failover', clause: 'ZooKeeper closes new connections, so a broker may not start again' },
    withoutBrokers: true,
    runbook: 'KafkaQuorumLost',
  },
} as const satisfies Record<string, Row>

export type FaultKinds = typeof coreKinds & CheckFaults

export const faultKinds = withCheckRows<Row>(
  coreKinds,
  { order: 'fault', usual: 'blind' },
  (fault) => fault,
) as FaultKinds

export type FaultKind = keyof FaultKinds

/** Leaves out the kinds that checks declare, and so word themselves. */
export type OfCore<Kind extends FaultKind> = Exclude<Kind, keyof CheckFaults>

/** The kinds whose row has the given columns. */
export type KindWith<Columns> = { [Kind in FaultKind]: FaultKinds[Kind] extends Columns ? Kind : never }[FaultKind]

export const allKinds = Object.keys(faultKinds) as readonly FaultKind[]

type TimedKind = KindWith<{ readonly waitSeconds: number }>

export const conditionNames: readonly ConditionName[] = allKinds.filter(
  (kind): kind is TimedKind => 'read' in faultKinds[kind],
)

export function runbookOf(kind: FaultKind): string | undefined {
  const { runbook, alert }: Row = faultKinds[kind]
  return runbook ?? alert?.name
}
