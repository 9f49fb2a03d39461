/**
 * The table of all sources: how often each polls, what triggers it, and its option. A source polls one kind of data,
 * and the result of a poll is its fact. A source polls at its calm (normal) pace, and at its alert pace for a while
 * after a change.
 */
import type { Canary } from './facts/canary.ts'
import type { Certificates } from './facts/certificates.ts'
import { configMaxAgeMs, type Configs } from './facts/configs.ts'
import type { CoordinatorLoads } from './facts/coordinators.ts'
import type { Disks } from './facts/disks.ts'
import type { EpochEnds } from './facts/epochs.ts'
import type { Groups } from './facts/groups.ts'
import type { KraftQuorum } from './facts/kraft.ts'
import type { Liveness } from './facts/liveness.ts'
import type { Logs } from './facts/logs.ts'
import type { Sessions } from './facts/sessions.ts'
import type { Timestamps } from './facts/timestamps.ts'
import type { Elr, Offsets, Reassignments, ReplicaEnds, Topology } from './facts/topology.ts'
import type { Transactions } from './facts/transactions.ts'
import type { Znodes } from './facts/znodes.ts'
import type { Ensemble } from './facts/zookeeper.ts'

/**
 * How often a source polls, how long a poll may take, and how long its fact is valid. The help texts of the metrics
 * state these times, so keep them in agreement.
 */
export interface Pace {
  readonly calmMs: number
  readonly alertMs: number
  readonly deadlineMs: number
  readonly maxAgeMs: number
  /** The source may block the event loop for at most 1/`busyShare` of the time, unless its fact would go stale. Default: 10. */
  readonly busyShare?: number
  /**
   * Marks a source whose polls cost more with more partitions or groups, and that is not needed to detect a server
   * failure. Such a source polls faster than its calm pace only in spare time: after a running scrape, and as far as
   * its cost allows. It also returns to its calm pace sooner (engine/pace.ts).
   */
  readonly isBulk?: boolean
}

/** A client that requests the metrics. Polls are timed for the clients that scrape regularly. */
export interface Scraper {
  /** Distinguishes scrapers as far as possible. Two scrapers behind one proxy may have the same value. */
  readonly client: string
  /** The request has the header that Prometheus and its agents send. */
  readonly isPrometheus: boolean
}

/** Above this many partitions, reading all of them takes seconds. */
export const hugePartitions = 200_000

/**
 * The pace of a source that reads all partitions. In a huge cluster, a poll would miss the usual deadline, and the usual
 * pause after it would outlast its fact. Two polls of the longer deadline still fit into `maxAgeMs`.
 */
export function paceForSize(pace: Pace, partitions: number): Pace {
  if (partitions <= hugePartitions) return pace
  return { ...pace, deadlineMs: Math.max(pace.deadlineMs, pace.maxAgeMs * 0.4), busyShare: 3 }
}

/**
 * A change that triggers an immediate poll.
 *
 * - `broker_back`: a broker that was down responds again. After a short pause or cut, the topology does not change.
 * - `first_topology`: the partitions changed for the first time after a period without changes.
 * - `offline_replicas`: a broker that stays registered has its first offline replicas.
 * - `knownBrokers`: the known brokers changed.
 * - `epoch_queries`: a verdict needs the end offset of a leader epoch.
 */
export type PollTrigger =
  | 'liveness'
  | 'broker_back'
  | 'topology'
  | 'first_topology'
  | 'offline_replicas'
  | 'knownBrokers'
  | 'quorum'
  | 'sessions'
  | 'epoch_queries'

interface SourceRecord<Fact> {
  readonly pace: Pace
  readonly triggeredBy: readonly PollTrigger[]
  /**
   * The source polls just before each regular scrape, because its values are offsets, which age quickly
   * (collect/sources/scrape-schedule.ts).
   */
  readonly precedesScrapes?: true
  /**
   * What the source reads from. --help lists the source under this heading. ZooKeeper sources are off if no ZooKeeper
   * address is configured, the log source if no log path is configured, and the canary if no topic is configured.
   */
  readonly readsFrom: 'Kafka' | 'ZooKeeper' | 'Logs' | 'Canary'
  /** The help text of the option `--source.NAME`. */
  readonly help: string
  /** Set if the source cannot be disabled. The error message quotes this reason. */
  readonly neededBecause?: string
  /** Never set. This field only carries the type of the source's fact. */
  readonly fact?: Fact
}

const source = <Fact>(record: SourceRecord<Fact>): SourceRecord<Fact> => record

/** The options, paces, triggers and the type `View` are all derived from this table. */
export const sources = {
  liveness: source<Liveness>({
    // Each poll probes half of the targets. A broker is therefore probed once a second at calm pace, and twice a second
    // at alert pace.
    pace: { calmMs: 500, alertMs: 250, deadlineMs: 1_500, maxAgeMs: 5_000 },
    triggeredBy: ['knownBrokers'],
    readsFrom: 'Kafka',
    help: 'Probe whether each broker responds; cannot be disabled.',
    neededBecause: 'every verdict depends on which brokers respond',
  }),
  topology: source<Topology>({
    pace: { calmMs: 5_000, alertMs: 500, deadlineMs: 3_000, maxAgeMs: 15_000 },
    // Poll on these changes because they move partition leaders: a broker fails, its session expires, or a lost quorum
    // returns.
    triggeredBy: ['liveness', 'sessions', 'quorum'],
    readsFrom: 'Kafka',
    help: 'Read brokers, topics and partitions; cannot be disabled.',
    neededBecause: 'every verdict depends on the partitions and their replicas',
  }),
  offsets: source<Offsets>({
    pace: { calmMs: 5_000, alertMs: 2_000, deadlineMs: 3_000, maxAgeMs: 15_000, isBulk: true },
    triggeredBy: ['liveness', 'topology'],
    precedesScrapes: true,
    readsFrom: 'Kafka',
    help: "Read each partition's oldest and newest offset, and detect stalled partitions.",
  }),
  groups: source<Groups>({
    // `busyShare` is twice the default, because updating the group history and judging the groups costs as much again
    // as the poll.
    pace: { calmMs: 15_000, alertMs: 2_000, deadlineMs: 12_000, maxAgeMs: 45_000, busyShare: 20, isBulk: true },
    // A new leader of a partition of __consumer_offsets is the new coordinator of its groups.
    triggeredBy: ['topology', 'broker_back'],
    precedesScrapes: true,
    readsFrom: 'Kafka',
    help: 'Read committed offsets and consumer lag.',
  }),
  coordinators: source<CoordinatorLoads>({
    // A poll queries a coordinator only if it has become the leader of more partitions, or was still loading.
    pace: { calmMs: 5_000, alertMs: 1_000, deadlineMs: 3_000, maxAgeMs: 15_000 },
    triggeredBy: ['liveness', 'topology'],
    readsFrom: 'Kafka',
    help: 'Check whether new group, transaction and share coordinators are still loading.',
  }),
  transactions: source<Transactions>({
    // A slow pace is enough, because long transactions are normal, and a hanging transaction stays open until an
    // operator aborts it.
    pace: { calmMs: 30_000, alertMs: 30_000, deadlineMs: 10_000, maxAgeMs: 90_000 },
    triggeredBy: [],
    readsFrom: 'Kafka',
    help: 'Find partitions in which an open transaction blocks read_committed consumers.',
  }),
  timestamps: source<Timestamps>({
    // A poll makes only the lookups that are due.
    pace: { calmMs: 15_000, alertMs: 15_000, deadlineMs: 12_000, maxAgeMs: 60_000 },
    triggeredBy: [],
    readsFrom: 'Kafka',
    help: 'With --topic.record-times, read the times of the oldest and newest records.',
  }),
  disks: source<Disks>({
    pace: { calmMs: 60_000, alertMs: 15_000, deadlineMs: 10_000, maxAgeMs: 180_000 },
    // Poll after a leader change in a calm cluster, because the cause may be a failed disk. Later changes trigger a
    // poll only if they point to a disk, because DescribeLogDirs is expensive for the broker.
    triggeredBy: ['first_topology', 'offline_replicas'],
    readsFrom: 'Kafka',
    help: "Read whether brokers' log directories are online, and how full.",
  }),
  reassignments: source<Reassignments>({
    pace: { calmMs: 30_000, alertMs: 5_000, deadlineMs: 5_000, maxAgeMs: 90_000 },
    // Poll after a topology change, because new replicas may come from a reassignment. Poll after a liveness change,
    // because a broker that is back can be queried again. Poll when the quorum returns, because may-stop waits for the
    // controller's response.
    triggeredBy: ['liveness', 'topology', 'quorum'],
    readsFrom: 'Kafka',
    help: 'Read the partition reassignments in progress.',
  }),
  replicas: source<ReplicaEnds>({
    pace: { calmMs: 5_000, alertMs: 2_000, deadlineMs: 3_000, maxAgeMs: 15_000, isBulk: true },
    triggeredBy: ['topology', 'broker_back'],
    precedesScrapes: true,
    readsFrom: 'Kafka',
    help: 'Read the log end offsets of degraded and stalled partitions.',
  }),
  epochs: source<EpochEnds>({
    // A poll sends requests only after a leader epoch has changed. Such a change triggers a poll at once, so the
    // scheduled polls serve only to retry failed requests.
    pace: { calmMs: 5_000, alertMs: 1_000, deadlineMs: 3_000, maxAgeMs: 15_000 },
    triggeredBy: ['epoch_queries'],
    readsFrom: 'Kafka',
    help: 'Detect lost records after a leader change.',
  }),
  configs: source<Configs>({
    // A poll reads only what is due: topics under min ISR every 2 s, unhealthy ones every 15 s, the others every 60 s
    // or, in a large cluster, every 300 s.
    pace: { calmMs: 15_000, alertMs: 15_000, deadlineMs: 10_000, maxAgeMs: configMaxAgeMs },
    // Poll after a topology change, to read the configs of new topics. Poll when a broker or the quorum is back, to
    // retry failed reads.
    triggeredBy: ['liveness', 'topology', 'quorum'],
    readsFrom: 'Kafka',
    help: 'Read topic configs and broker configs.',
  }),
  quorum: source<KraftQuorum>({
    pace: { calmMs: 5_000, alertMs: 1_000, deadlineMs: 1_500, maxAgeMs: 15_000 },
    // In combined mode, a broker failure is also a controller failure.
    triggeredBy: ['liveness'],
    readsFrom: 'Kafka',
    help: 'Read the state of the KRaft quorum.',
  }),
  elr: source<Elr>({
    pace: { calmMs: 5_000, alertMs: 1_000, deadlineMs: 3_000, maxAgeMs: 15_000 },
    // Partitions without a leader may have eligible replicas.
    triggeredBy: ['topology'],
    readsFrom: 'Kafka',
    help: 'Read the eligible leader replicas of unhealthy partitions (Kafka 4.0 and newer).',
  }),
  certificates: source<Certificates>({
    // A poll makes only the handshakes that are due: one a minute for each server, and more around an expiry.
    pace: { calmMs: 2_000, alertMs: 500, deadlineMs: 10_000, maxAgeMs: 60_000 },
    triggeredBy: ['liveness', 'knownBrokers', 'quorum'],
    readsFrom: 'Kafka',
    help: 'With TLS, read when the certificates of the servers and of the exporter expire.',
  }),
  zookeeper: source<Ensemble>({
    pace: { calmMs: 5_000, alertMs: 1_000, deadlineMs: 1_500, maxAgeMs: 15_000 },
    triggeredBy: ['liveness'],
    readsFrom: 'ZooKeeper',
    help: "Read each server's state with four-letter words.",
  }),
  sessions: source<Sessions>({
    pace: { calmMs: 5_000, alertMs: 1_000, deadlineMs: 1_500, maxAgeMs: 15_000 },
    // Poll when a broker goes down, because its session is about to end. Poll when the quorum changes, because a new
    // ZooKeeper leader extends all sessions.
    triggeredBy: ['liveness', 'quorum', 'sessions'],
    readsFrom: 'ZooKeeper',
    help: "Read each broker's session and when it expires.",
  }),
  znodes: source<Znodes>({
    pace: { calmMs: 5_000, alertMs: 1_000, deadlineMs: 1_500, maxAgeMs: 15_000 },
    triggeredBy: ['liveness', 'quorum'],
    readsFrom: 'ZooKeeper',
    help: "Read the brokers' registrations and the controller through a read-only session.",
  }),
  logs: source<Logs>({
    // - `maxAgeMs` applies only to the state of the log files. The counters do not go stale.
    // - `deadlineMs` leaves time for a slow disk: a poll stops reading well before the deadline.
    // - `busyShare` allows half of the event loop's time, because the default of a tenth is too little for a log that
    //   grows quickly.
    pace: { calmMs: 500, alertMs: 250, deadlineMs: 5_000, maxAgeMs: 15_000, busyShare: 2 },
    triggeredBy: [],
    readsFrom: 'Logs',
    help: 'Follow the logs.',
  }),
  canary: source<Canary>({
    // The writes run on their own timers (--canary.interval). A poll only passes on the current leaders and collects
    // the outcomes, and the source requests a poll as soon as an outcome changes.
    pace: { calmMs: 1_000, alertMs: 1_000, deadlineMs: 1_500, maxAgeMs: 5_000 },
    triggeredBy: ['liveness', 'topology'],
    readsFrom: 'Canary',
    help: 'Write to --canary.topic.',
  }),
}

export type FactName = keyof typeof sources

export const factNames = Object.keys(sources) as readonly FactName[]

/** Source name -> the type of the fact that the source produces. */
export type Facts = {
  readonly [Name in FactName]: (typeof sources)[Name] extends SourceRecord<infer Fact> ? Fact : never
}
