/**
 * The records of failovers and of repeated failures, which tracking/failovers/ keeps. They are saved in the state file as
 * they are, so their field names must not change.
 */
import type { FailureReason } from '../../model/helpers/result.ts'
import type { Server } from '../subjects/quorum/metadata-mode.ts'
import type { ExitCause } from '../../model/facts/exit-lines.ts'

export const serverFailureCauses = ['clean_stop', 'crash', 'unreachable', 'hung', 'unknown'] as const
export type ServerFailureCause = (typeof serverFailureCauses)[number]

/** Whether a loss was real, or a fault in the exporter's own connection. See tracking/failovers/confirmation.ts. */
export const confirmations = ['confirmed', 'refuted', 'probable', 'improbable', 'unwitnessed', 'one_sided'] as const
export type Confirmation = (typeof confirmations)[number]

export type MemberKind = Server['kind']

/**
 * A server that was lost, and its progress since. Times are Unix ms, and absent if the event has not happened or was
 * not observed. The field names are keys of the state file.
 */
export interface FailedServer {
  readonly kind: MemberKind
  /** A broker's id, or `host:port` for other servers. */
  readonly id: string
  readonly host: string
  readonly cause: ServerFailureCause
  /** Why the process exited or cannot start, if its disks or its log show that. */
  readonly reason?: ExitCause | undefined
  /** Identifies the last start that failed. It may be a time of the log's clock. */
  readonly failedStartAt?: number | undefined
  /** When the exporter learned of that start. */
  readonly failedStartSeenAt?: number | undefined
  /** Identifies the last start that came too early to succeed. Its error stays in the log after the obstacle is gone. */
  readonly earlyStartAt?: number | undefined
  /** The message, path or port that the broker logged for that start. */
  readonly startError?: string | undefined
  /** The process that was lost had only registered, or only responded. */
  readonly hasNeverServed?: boolean | undefined
  /** The distinct causes of the server's earlier losses in this failover. */
  readonly earlierCauses?: readonly ServerFailureCause[] | undefined
  /** How many times the server went down in this failover. The times below refer to the last time. */
  readonly losses: number
  /** The server was already down when the exporter started or resumed, so the real time of the failure is unknown. */
  readonly isFoundLost: boolean
  readonly lostAt: number
  /** The last time at which Kafka was seen still treating the lost broker as alive. */
  readonly neededAt?: number | undefined
  /** When the broker's session ended, or Kafka stopped listing the broker. */
  readonly givenUpAt?: number | undefined
  /** The broker's session timeout. */
  readonly sessionMs?: number | undefined
  /** The peak number of partitions without a working leader after the server went down. */
  readonly led?: number | undefined
  /** When the elections finished. `leaderless` counts the partitions for which no leader could be elected. */
  readonly electedAt?: number | undefined
  readonly leaderless?: number | undefined
  /** When Kafka listed the restarted broker again, before it responded to the exporter. */
  readonly relistedAt?: number | undefined
  readonly backAt?: number | undefined
  /** When the server was back with all replicas in sync, or was decommissioned. */
  readonly overAt?: number | undefined
  readonly isRemoved?: boolean | undefined
  /** A connection was refused or closed after the server went down, so its process had exited. */
  readonly hasEnded: boolean
  readonly lastReason: FailureReason | undefined
  /** The broker still responded when it was lost, but Kafka had dropped it. */
  readonly isUnregistered?: boolean | undefined
  /** There was no other broker to hand over to, or to catch up with. */
  readonly isOnlyBroker?: boolean | undefined
  /** The quorum was lost before this server went down. Even a cleanly stopped broker cannot deregister then. */
  readonly hadNoQuorum?: boolean | undefined
  /** Absent in the records of releases before 1.7.0. */
  readonly confirmation?: Confirmation | undefined
  /** The other servers have contradicted the loss at some time. */
  readonly wasAlive?: boolean | undefined
  /** The metrics have not counted this loss, because it is not confirmed. */
  readonly isUncounted?: boolean | undefined
  /** How many partitions the broker led, and in how many ISRs it was, before the loss. */
  readonly leadersBefore?: number | undefined
  readonly inSyncBefore?: number | undefined
}

/** Servers that were lost together. Times are Unix ms, and `until` is absent while the failover lasts. */
export interface Failover {
  readonly from: number
  readonly until?: number | undefined
  readonly members: readonly FailedServer[]
  /** When the ZooKeeper ensemble or the KRaft quorum elected a new leader, if it did. */
  readonly quorumElectedAt?: number | undefined
  /** When another broker became the controller (ZooKeeper mode). */
  readonly controllerElectedAt?: number | undefined
  /** The total time without a quorum. */
  readonly quorumLostMs: number
  /** The time that group or transaction coordinators spent loading. Absent if no coordinator was seen loading. */
  readonly coordinatorLoadMs?: number | undefined
  readonly cost: FailoverCost
  /** The part of `cost.unwritableMs` that lies before the failure, as when a stalling broker is killed. */
  readonly earlierImpactMs?: number | undefined
  /** The exporter restarted or got no metadata during the failover, so the totals lack that time. */
  readonly hasGap?: boolean | undefined
  /** A loss in this failover was confirmed. The members keep only their last loss. */
  readonly isConfirmed?: boolean | undefined
  /** The last time during the failover in which no server at all responded. */
  readonly totalSilence?: AllUnresponsivePeriod | undefined
  /** Absent if no data loss was detected. */
  readonly dataLoss?: FailoverDataLoss | undefined
}

export const allUnresponsiveOutcomes = ['new_epoch', 'same_epoch', 'unknown'] as const

/** A time in which no server at all responded. See tracking/failovers/confirmation.ts. */
export interface AllUnresponsivePeriod {
  /** The quorum's last epoch before the silence. */
  readonly epoch?: number | undefined
  /** When no server was last seen to respond, in Unix ms. */
  readonly until: number
  /** What the quorum reported afterwards. Absent while its response is awaited. */
  readonly outcome?: (typeof allUnresponsiveOutcomes)[number] | undefined
}

/** Committed records that were found to be gone during a failover, or right after it. */
export interface FailoverDataLoss {
  /** When the data loss was first detected. */
  readonly at: number
  readonly records: number
  /** The affected topics, at most `maxDataLossTopics`. */
  readonly topics: readonly { readonly topic: string; readonly records: number }[]
}

/**
 * The impact of a failover on clients: the ledger's periods that overlap the failover, if it may have caused them. If
 * several failovers may have, the impact is attributed to the newest.
 */
export interface FailoverCost {
  /**
   * The peak number of partitions that accepted no writes with acks=all. `unwritableMs` is the total time during which
   * at least one partition accepted none.
   */
  readonly unwritable: number
  readonly unwritableMs: number
  /** An estimate of the records that clients failed to write. Available a minute after the failover at the earliest. */
  readonly unwrittenRecords: number
  /** Some of the consumer groups that could neither commit nor rebalance. */
  readonly groups: readonly string[]
}

/** Times are Unix ms. */
export interface FailureRun {
  readonly broker: number
  readonly failures: number
  /** How many of them are failed starts whose cause a successful start disproves. */
  readonly disprovable?: number | undefined
  readonly firstAt: number
  readonly lastAt: number
  /** Identifies the last failed start that was counted, until the broker responds again. */
  readonly failedStartAt?: number | undefined
  /** Since when the broker has responded without a break. */
  readonly upSince?: number | undefined
}

export interface FailoverRecords {
  /** All open failovers and the most recent finished ones, oldest first. */
  readonly records: readonly Failover[]
  /** The brokers that have failed, and have not been stable since. */
  readonly runs: readonly FailureRun[]
}
