/** What is known about one broker's ZooKeeper session. */
import type { Instant } from '../../../model/time/instant.ts'
import type { View } from '../../../model/view.ts'
import type { BrokerVerdicts } from './brokers.ts'
import type { AcceptedDump } from './leader-dump.ts'

/** When a session will expire unless its client renews it, according to the leader's `dump`. */
export interface AnnouncedExpiry {
  /** Unix ms. */
  readonly expiresAt: number
  readonly errorMs: number
  /** When the dump was requested. */
  readonly at: Instant
  readonly epoch: number | undefined
}

/** The newest known session of a broker. */
export interface BrokerSession {
  readonly session: string
  /** The zxid that created the broker's registration. */
  readonly czxid: bigint
  /** `mono` ms at which the exporter first saw this session. */
  readonly foundAt: number
  readonly seenAt: Instant
  /**
   * The id of the exporter's own ZooKeeper session when it read the registration. While that id stays the same,
   * ZooKeeper never returns older data.
   */
  readonly exporterSession: string
  /** The exporter's connection on which the registration was last read. */
  readonly connection: number | undefined
  readonly announced: AnnouncedExpiry | undefined
  /** The negotiated timeout, which never changes during a session. */
  readonly timeoutMs: number | undefined
  /** The time at which the broker's registration went missing. Cleared once the session has definitely ended. */
  readonly missingSince: Instant | undefined
  /** The current leader's first `dump` that lacks this session. Used only while `/brokers/ids` cannot be read. */
  readonly unlisted: AcceptedDump | undefined
}

export interface SessionContext {
  readonly view: View
  readonly brokers: BrokerVerdicts
  readonly brokersBefore: BrokerVerdicts
  readonly now: Instant
}
