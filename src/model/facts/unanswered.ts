/** Requests that have missed their deadline, and may still hold a thread of their broker. */

/** What a request asks a broker for. */
export type RequestSubject =
  'offsets' | 'groups' | 'transactions' | 'log_dirs' | 'producers' | 'record_times' | 'records'

export interface UnansweredRequest {
  readonly subject: RequestSubject
  /** When it was sent, in `mono` ms. */
  readonly since: number
}

/** `host:port` -> its requests, oldest first. No list is empty. */
export type UnansweredByAddress = ReadonlyMap<string, readonly UnansweredRequest[]>
