/** Requests that have missed their deadline, and may still hold a thread of their broker. */

/**
 * What a request asks a broker for. `coordinator` is a request for consumer groups that does not use the offsets lane
 * (the connection slot for offset requests).
 */
export type RequestSubject =
  | 'topics'
  | 'offsets'
  | 'groups'
  | 'transactions'
  | 'log_dirs'
  | 'producers'
  | 'record_times'
  | 'records'
  | 'coordinator'
  | 'configs'

/** The requests that share the offsets lane. While one of them is unanswered, the broker's offsets cannot be read. */
export const offsetsLaneSubjects = ['offsets', 'groups', 'transactions'] as const satisfies RequestSubject[]

export interface UnansweredRequest {
  readonly subject: RequestSubject
  /** When it was sent, in `mono` ms. */
  readonly since: number
  /**
   * A repeat is unanswered too, or three different requests are, or a lost ZooKeeper quorum explains the wait (before
   * Kafka 2.7). One unanswered request is not enough to blame the broker, because the network may lose any request.
   */
  readonly isConfirmed?: true
  /** So many requests are unanswered that the broker is not asked for its offsets either. */
  readonly withholdsOffsets?: true
}

/** `host:port` -> its requests, oldest first. No list is empty. */
export type UnansweredByAddress = ReadonlyMap<string, readonly UnansweredRequest[]>
