/**
 * The records of failovers, which tracking/failovers/ keeps. They are saved in the state file as
 * they are, so their field names must not change.
 */
import type { FailureReason } from '../../model/helpers/result.ts'
import type { Server } from '../subjects/quorum/metadata-mode.ts'
import type { ExitCause } from '../../model/facts/exit-lines.ts'

export const serverFailureCauses = ['clean_stop', 'crash', 'unreachable', 'hung', 'unknown'] as const
export type ServerFailureCause = (typeof serverFailureCauses)[number]

/** Whether a failure is real, or a fault in the exporter's own connection. See tracking/failovers/confirmation.ts. */
export const confirmations = ['confirmed', 'refuted', 'probable', 'improbable', 'unwitnessed', 'one_sided'] as const
export type Confirmation = (typeof confirmations)[number]

export type MemberKind = Server['kind']

/**
 * A server that has failed, and its progress since. Times are Unix ms, and absent if the event has not happened or was
 * not observed.
 *
 * The phases overlap, and each keeps its fields to the end. For example, a broker that restarts within its session
 * timeout can be back before its partitions have new leaders, and without any deregistration.
 */
export interface FailedServer
  extends OnsetPhase, ExitPhase, DeregistrationPhase, ElectionPhase, RecoveryPhase, FailureVerdict {
  readonly kind: MemberKind
  /** A broker's id, or `host:port` for other servers. */
  readonly id: string
  readonly host: string
}

/** What is known at the moment at which the server goes down. */
export interface OnsetPhase {
  readonly lostAt: number
  /** The server was already down when the exporter started or resumed, so the real time of the failure is unknown. */
  readonly isFoundLost: boolean
  /** How many times the server went down in this failover. All phases describe the last time. */
  readonly losses: number
  /** The distinct causes of the server's earlier failures in this failover. */
  readonly earlierCauses?: readonly ServerFailureCause[] | undefined
  /** The process had not completed its start: it had registered without responding, or responded without registering. */
  readonly hasNeverServed?: boolean | undefined
  /** The broker still responded, but Kafka had deregistered it. */
  readonly isUnregistered?: boolean | undefined
  /** There was no other broker to hand over to, or to catch up with. */
  readonly isOnlyBroker?: boolean | undefined
  /** How many partitions the broker led, and in how many ISRs it was, before the failure. */
  readonly leadersBefore?: number | undefined
  readonly inSyncBefore?: number | undefined
}

/** How the server went down, and how its attempts to start have ended. */
export interface ExitPhase {
  readonly cause: ServerFailureCause
  /** A connection was refused or closed after the server went down, which suggests that its process has exited. */
  readonly hasEnded: boolean
  /** Why the last probe failed. */
  readonly lastReason: FailureReason | undefined
  /** Why the process exited or cannot start, if its disks, its log or its pod show that. */
  readonly reason?: ExitCause | undefined
  /** The detail of `reason`, such as the logged message, path or port. */
  readonly startError?: string | undefined
  /** Identifies the last start that failed. It may be a time of the log's clock. */
  readonly failedStartAt?: number | undefined
  /** When the exporter learned of the last failed start. */
  readonly failedStartSeenAt?: number | undefined
  /**
   * Identifies the last start that failed only because it came too early. It is saved so that a restarted exporter,
   * which finds the error in the log again, does not take it for a lasting one.
   */
  readonly earlyStartAt?: number | undefined
}

/** How Kafka noticed a broker's failure. */
export interface DeregistrationPhase {
  /** The last time at which Kafka was seen still treating the broker as alive. */
  readonly neededAt?: number | undefined
  /** When the broker's session ended, or Kafka stopped listing the broker. */
  readonly givenUpAt?: number | undefined
  /** The broker's session timeout. */
  readonly sessionMs?: number | undefined
  /** The quorum was lost before this server went down. Without a quorum, even a clean stop deregisters no broker. */
  readonly hadNoQuorum?: boolean | undefined
}

/** The elections of new partition leaders after a broker's failure. */
export interface ElectionPhase {
  /** The peak number of partitions without a working leader. */
  readonly led?: number | undefined
  /** When the elections finished. */
  readonly electedAt?: number | undefined
  /** For how many partitions no leader could be elected at `electedAt`. */
  readonly leaderless?: number | undefined
}

/** The server's return, or its decommissioning. */
export interface RecoveryPhase {
  /** When Kafka listed the restarted broker again, before it responded to the exporter. */
  readonly relistedAt?: number | undefined
  /** When the server responded again, or was shown to run. It is `relistedAt` if the new process failed before that. */
  readonly backAt?: number | undefined
  /** When a broker was back in sync while the verdict on its hang was pending. It becomes `overAt` with the verdict. */
  readonly recoveredAt?: number | undefined
  /** When the server was back with all replicas in sync, or was decommissioned. */
  readonly overAt?: number | undefined
  /** The server was decommissioned. */
  readonly isRemoved?: boolean | undefined
}

/** Whether the failure is real. It can change in every phase. */
export interface FailureVerdict {
  /** Absent in the records of releases before 1.7.0. */
  readonly confirmation?: Confirmation | undefined
  /** The other servers have contradicted the failure at some time. */
  readonly wasAlive?: boolean | undefined
}

/** Servers that failed together. Times are Unix ms, and `until` is absent while the failover lasts. */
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
  /** The part of `cost` whose periods the record of downtime lacks: it has dropped them, or an earlier release saw them. */
  readonly unrecordedCost?: FailoverCost | undefined
  /**
   * The start and the end on the present system clock, if that was set after the failover had finished. A finished
   * failover keeps its dates, but the record of downtime moves with the clock, so its periods are found at these times.
   */
  readonly shifted?: { readonly from: number; readonly until: number } | undefined
  /** The part of `cost.unwritableMs` that lies before the failure, as when a stalling broker is killed. */
  readonly earlierImpactMs?: number | undefined
  /** The exporter restarted or got no metadata during the failover, so the totals lack that time. */
  readonly hasGap?: boolean | undefined
  /**
   * A failure in this failover was confirmed at some time. `members` may not show that, because it keeps only each
   * server's last failure.
   */
  readonly isConfirmed?: boolean | undefined
  /** The last period during the failover in which no server at all responded. */
  readonly totalSilence?: AllUnresponsivePeriod | undefined
  /** Absent if no data loss was detected. */
  readonly dataLoss?: FailoverDataLoss | undefined
}

export const allUnresponsiveOutcomes = ['new_epoch', 'same_epoch', 'unknown'] as const

/** A period in which no server at all responded. See tracking/failovers/confirmation.ts. */
export interface AllUnresponsivePeriod {
  /** The quorum's last epoch before the period. */
  readonly epoch?: number | undefined
  /** The last time (Unix ms) at which all servers were seen to be unresponsive. */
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

/** The impact of a failover on clients. See tracking/failovers/costs.ts. */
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

export interface FailoverRecords {
  /** All open failovers and the most recent finished ones, oldest first. */
  readonly records: readonly Failover[]
}
