/** The record of a server that does not respond, and the evidence that moves it on. */
import type { PodReport } from '../../../model/facts/pod-state.ts'
import type { ServerExit, ExitEvidence } from '../brokers/exit-causes.ts'
import type { Server } from '../quorum/metadata-mode.ts'
import type { LogEvidence } from './server-logs.ts'

/** A start that was not seen to end. */
export interface StartAttempt {
  /** `mono` ms. */
  readonly since: number
  /**
   * The evidence that the start is still in progress. `nothing`: the log's lines are too old to show that the process
   * still runs, or the log cannot be read.
   */
  readonly shownBy: 'process' | 'log' | 'nothing'
}

/** A cause from the server's log or disks. */
export interface OwnCause {
  readonly exit: ServerExit
  /** The log names no server, and was matched by elimination. */
  readonly isInferred?: boolean
  /** The log may have been written by another server that is down. */
  readonly isUncertain?: boolean
}

/** What has happened since the server's last response. */
export interface ServerOutage {
  /** When the outage began (`mono` ms). If `isDated` is false, the real start is earlier and unknown. */
  readonly since: number
  readonly isDated: boolean
  /**
   * The server's port was closed, so its process has exited. If it only hung, its earlier log lines still apply when it
   * responds again.
   */
  readonly hasExited?: boolean
  /**
   * How the process went down (tracking/server-lifecycle/stop.ts). `presumed_clean`: its shutdown has not completed
   * yet, or nothing can confirm it. That is enough to count as maintenance, but not to be reported as the cause of a
   * failover.
   */
  readonly stop?: 'clean' | 'presumed_clean' | 'unclean' | undefined
  /** Whether `stop` is final, because it is too late for any evidence of a clean stop to arrive. */
  readonly isStopSettled?: boolean | undefined
  /** The log has shown a signal to stop. */
  readonly wasSignalled?: boolean
  readonly attempt?: StartAttempt | undefined
  /** A new start has followed a failed one, so a supervisor may start the server again at any time. */
  readonly isRetried?: boolean
  /** Something has failed, so the outage is not maintenance, however cleanly the server stopped. */
  readonly hasFailed?: boolean
  /** Why the server exited or cannot start: the better one of `ownCause` and what Kubernetes reports. */
  readonly cause?: ServerExit | undefined
  readonly ownCause?: OwnCause | undefined
  /**
   * The last start that failed. `id` is a time, possibly on the log's clock, and identifies the attempt. `isEarly`: the
   * start came without a quorum, or before the old session had expired.
   */
  readonly failedStart?: { readonly id: number; readonly isEarly: boolean } | undefined
  /** What the log last showed. */
  readonly phase?: ExitEvidence['phase']
  readonly retriedAt?: number | undefined
  /** The state of the server's port. A port that is `reopened` after it was `closed` belongs to a new process. */
  readonly port?: 'closed' | 'reopened' | undefined
  /** `mono` ms at which a reopened port last closed. */
  readonly closedAgainAt?: number | undefined
  /** Kafka has listed the broker's new process. */
  readonly wasReregistered?: boolean
}

/** What is seen now of a server that does not respond. */
export interface UnresponsiveServer extends Pick<Server, 'kind'> {
  /** The outage so far, or a new one. */
  readonly outage: ServerOutage
  /** The evidence from the server's log, without the lines that a later response of the server has disproved. */
  readonly log: LogEvidence
  readonly isLogReadable: boolean
  readonly ownCause: OwnCause | undefined
  readonly podReport: (PodReport & Pick<ServerExit, 'failedStartAt'>) | undefined
  readonly stop: ServerOutage['stop']
  readonly isStopSettled?: boolean
  readonly isPortClosed: boolean
  /** Kafka shows that the broker runs. */
  readonly isAlive?: boolean
  readonly process?: 'old' | 'new' | undefined
  /** The time (`mono` ms) at which the new process began to accept connections. */
  readonly listensSince?: number | undefined
  /** The state of a port that a starting server opens long before it responds. */
  readonly port?: 'open' | 'closed' | undefined
  readonly isReregistered?: boolean
  /** Kafka does not list the broker, or writes wait for it. */
  readonly isMissed?: boolean
  /** The quorum is lost, and that is not this server's fault. */
  readonly lacksQuorum: boolean
  readonly mayHaveOldSession?: boolean
}
