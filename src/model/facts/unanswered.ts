/** Requests that have missed their deadline, and may still hold a thread of their broker. */

/** What a request asks a broker for. */
export type RequestSubject =
  'offsets' | 'groups' | 'transactions' | 'log_dirs' | 'producers' | 'record_times' | 'records'

/** The requests that share the offsets lane. While one of them is unanswered, the broker's offsets cannot be read. */
export const offsetsLaneSubjects = ['offsets', 'groups', 'transactions'] as const satisfies RequestSubject[]

export interface UnansweredRequest {
  readonly subject: RequestSubject
  /** When it was sent, in `mono` ms. */
  readonly since: number
  /** Its connection has closed, so no response can come. */
  readonly isLost?: true
}

/** `host:port` -> its requests, oldest first. No list is empty. */
export type UnansweredByAddress = ReadonlyMap<string, readonly UnansweredRequest[]>
