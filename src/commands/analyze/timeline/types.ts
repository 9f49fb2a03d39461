/** The result of the analysis, which all report formats render. Times are milliseconds since 1970. */
import type { LogFileFacts } from '../parsed-logs.ts'

/** A log line that proves a statement. Usually the event object itself, which avoids copying up to 250,000 lines. */
export interface ProofLine {
  readonly file: string
  readonly line: number
  /** Milliseconds since 1970. */
  readonly at: number
  readonly text: string
}

/** `node` is a KRaft process (broker, controller or both). `client` is a ZooKeeper client not known to be a broker. */
type ProcessRole = 'broker' | 'zookeeper' | 'node' | 'client'

/** A server or client process whose failure the logs can show. */
export interface LoggedProcess {
  readonly role: ProcessRole
  /** Broker id, node id or myid. */
  readonly id: number | undefined
  /** The address, session id or file name, if the id is unknown. */
  readonly name: string
  readonly isNamedByFile?: true
}

/** How a process went down. */
export type How =
  /** The process was asked to shut down. */
  | 'stop'
  /** The process exited without a shutdown request, either silently or with a fatal error. */
  | 'crash'
  /** A ZooKeeper server exited. ZooKeeper logs nothing at shutdown, so it may have been stopped or killed. */
  | 'ended'
  /** The process was paused and later resumed. */
  | 'frozen'
  /** The process kept running, but was cut off from the network. */
  | 'cut'
  /** The process was either cut off or paused, and the logs do not show which. */
  | 'silent'
  /** The logs do not show the cause. */
  | 'unknown'

export interface ProvenReason {
  readonly text: string
  readonly proof: readonly ProofLine[]
}

/** One process that went down. A clean stop counts too. */
export interface ProcessFailure {
  readonly process: LoggedProcess
  readonly how: How
  /** `how` in words, such as `exited: disk full (/data)`. */
  readonly causeText: string
  /** Equal to `causeText` if that says more than `how` does. Otherwise undefined. */
  readonly detail: string | undefined
  /** A shutdown was requested, but no line shows its end. */
  readonly isUnfinished: boolean
  /** A start failed before the process was back. */
  readonly hasFailedStart: boolean
  /** The time of the first line about the failure. For a network failure, the real start was earlier. */
  readonly from: number
  /** The time at which the process was back. Undefined if no line shows that. */
  readonly backAt: number | undefined
  /** The evidence for `how`. */
  readonly because: readonly ProvenReason[]
}

/** The steps of a failover, in their usual order. These names are values in the JSON report and must not change. */
export const phaseNames = [
  'asked to stop',
  'noticed by the exporter',
  'partitions unavailable',
  'noticed by ZooKeeper',
  'noticed by Kafka',
  'controlled shutdown',
  'ZooKeeper quorum lost',
  'KRaft quorum lost',
  'ZooKeeper leader elected',
  'controller elected',
  'session closed',
  'session expired',
  'learned of expiry',
  'fenced',
  'removed by the controller',
  'leaders elected',
  'leaderless',
  'fetchers moved',
  'ISR shrunk',
  'process ended',
  'started again',
  'answered again',
  'in ZooKeeper again',
  'registered again',
  'unfenced',
  'leaderless no more',
  'partitions available',
  'back in ISR',
] as const
export type PhaseName = (typeof phaseNames)[number]

export interface FailoverPhase {
  readonly name: PhaseName
  /** The times of the step's first and last line. */
  readonly at: number
  readonly until: number
  /** The offset from the start of the failover. */
  readonly afterMs: number
  readonly text: string
  readonly proof: readonly ProofLine[]
}

/** Whether ZooKeeper or Kafka failed over first. */
export interface Order {
  readonly first: 'zookeeper' | 'kafka'
  readonly zookeeperAt: number
  readonly kafkaAt: number
  readonly text: string
  readonly proof: readonly ProofLine[]
}

/** Process failures that share a cause. The JSON report lists them as `incidents`. */
export interface LoggedFailover {
  readonly from: number
  readonly until: number | undefined
  /**
   * True if the exact exit time is unknown. `from` is then the time of the last line before the restart, and the
   * process exited at some later time.
   */
  readonly isFromLastLine: boolean
  /** True if the failure is already visible in the first lines of the logs, so it may have begun before `from`. */
  readonly isFromFirstLine: boolean
  /**
   * The evidence shows a failure, but not its length. Examples are failed connections, or a new controller's list of
   * offline replicas.
   */
  readonly isDurationUnknown: boolean
  /** A broker left an ISR, and no line shows that it rejoined. That line may be in a log that is missing. */
  readonly lacksRejoin: boolean
  readonly how: How
  /** Ids, ascending. */
  readonly nodes: readonly number[]
  /** `node` means the broker and the ZooKeeper server of one host, or a KRaft node. */
  readonly scope: 'broker' | 'zookeeper' | 'node' | 'client'
  readonly title: string
  readonly losses: readonly ProcessFailure[]
  readonly phases: readonly FailoverPhase[]
  readonly order: Order | undefined
  /** The quorum members that were cut off from each other, if no side had a majority. */
  readonly alone: readonly number[]
  /** What the logs cannot show about this failover. */
  readonly notes: readonly string[]
}

/** A resource error, such as a full disk, that the process apparently survived. */
export interface ResourceError {
  readonly at: number
  readonly text: string
  /** The start of `text`, up to before any words from the log, such as a partition or a path. */
  readonly lead: string
  readonly proof: readonly ProofLine[]
}

/** A controller election or an ISR change that is no step of a failover. */
export interface LoggedChange {
  readonly at: number
  readonly text: string
  readonly proof: readonly ProofLine[]
}

/** A period in which the ZooKeeper ensemble or the KRaft quorum had no leader. */
export interface QuorumLoss {
  readonly system: 'zookeeper' | 'kraft'
  /** `election` means that the period was no longer than a normal election. */
  readonly kind: 'lost' | 'election'
  /** Set if only one member's log is available. That member may have been cut off itself. */
  readonly seenBy: number | undefined
  readonly from: number
  readonly until: number | undefined
  readonly proof: readonly ProofLine[]
}

/**
 * A period in which brokers could not reach ZooKeeper, according to their logs. Reported only if ZooKeeper's logs are
 * missing.
 */
export interface ZookeeperLoss {
  /** Ids, ascending. */
  readonly brokers: readonly number[]
  readonly from: number
  /**
   * The time at which the last of these brokers had a session again or was stopped. Undefined if no line shows that.
   */
  readonly until: number | undefined
  /** The number of ZooKeeper servers that a broker tried to reach. For several brokers, the lowest such number. */
  readonly tried: number
  /** How many servers the brokers were configured with. */
  readonly servers: number | undefined
  readonly proof: readonly ProofLine[]
}

export interface LeaderlessTime {
  readonly partition: string
  readonly from: number
  readonly until: number | undefined
  readonly proof: readonly ProofLine[]
}

/** A period in which all brokers that the logs mention were down or unreachable. */
export interface TotalOutage {
  readonly from: number
  readonly until: number | undefined
  /** The earliest possible start. It is before `from` if the exit time of the last broker is unknown. */
  readonly earliestFrom: number
  readonly proof: readonly ProofLine[]
}

/** A period in which a follower got no response from a leader. */
export interface FetchStall {
  readonly follower: number
  readonly leader: number
  readonly from: number
  readonly until: number
  /** Whether the input has the leader's log. Only that log shows whether the leader went on without the follower. */
  readonly hasLeaderLog: boolean
  readonly proof: readonly ProofLine[]
}

/** A log directory that was offline while its broker kept running. */
export interface DirectoryFailure {
  readonly broker: number
  /** The directory's path. Undefined if only the controller's log shows the failure. */
  readonly path: string | undefined
  readonly isFull: boolean
  /** The exception for which Kafka took the directory offline. Undefined if the logs lack it. */
  readonly exception: string | undefined
  readonly from: number
  /**
   * When the broker's process began to exit. That ends the failure, because only a restart brings a directory back
   * online.
   */
  readonly until: number | undefined
  /** The partitions that had a replica in the directory. Of a long list, only the first ones are known. */
  readonly partitions: ReadonlySet<string>
  readonly proof: readonly ProofLine[]
}

/** A period in which a replicated partition had one in-sync replica, and no line shows whether it took writes. */
export interface SingleReplicaTime {
  readonly partition: string
  readonly from: number
  readonly until: number | undefined
}

/** A period in which partitions of a topic took no writes with acks=all. */
export interface Unavailability {
  /** Undefined if the exporter logged only how many partitions rejected writes. */
  readonly topic: string | undefined
  /** Undefined if the period comes from the exporter's log, which has only the number of partitions. */
  readonly partition: string | undefined
  readonly partitions: number
  /** True if the partition had no running leader, so that reads failed too. */
  readonly isOffline: boolean
  readonly from: number
  readonly until: number | undefined
  /** The period may have been longer than the lines prove. */
  readonly isLowerBound: boolean
  readonly proof: readonly ProofLine[]
}

export interface Timeline {
  readonly from: number | undefined
  readonly until: number | undefined
  readonly files: readonly LogFileFacts[]
  readonly failovers: readonly LoggedFailover[]
  readonly resourceErrors: readonly ResourceError[]
  readonly otherChanges: readonly LoggedChange[]
  readonly quorumGaps: readonly QuorumLoss[]
  readonly zookeeperGaps: readonly ZookeeperLoss[]
  readonly leaderless: readonly LeaderlessTime[]
  /** The ids of all brokers that the logs mention, ascending. */
  readonly brokers: readonly number[]
  /** Whether any line shows a partition's leader or ISR. */
  readonly hasPartitions: boolean
  readonly totalOutages: readonly TotalOutage[]
  /** The stalls that began while neither broker was known to have failed. */
  readonly fetchStalls: readonly FetchStall[]
  /** In the order of their start. */
  readonly unavailable: readonly Unavailability[]
  /** In the order of their start. */
  readonly singleReplicas: readonly SingleReplicaTime[]
  readonly directoryFailures: readonly DirectoryFailure[]
  /** Periods in which the exporter reached no broker, although no log shows that the brokers had left the cluster. */
  readonly exporterAlone: readonly { readonly from: number; readonly until: number | undefined }[]
  /** Reasons why the whole timeline may be wrong. */
  readonly warnings: readonly string[]
  /** What the logs cannot show, and why. */
  readonly notes: readonly string[]
}
