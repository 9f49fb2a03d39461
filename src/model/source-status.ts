import type { Instant } from './time/instant.ts'

/** The health of one source. */
export interface SourceStatus {
  readonly name: string
  /**
   * How long the source's last result (its fact) stays valid. The time is lengthened while the source waits for a slow
   * server.
   */
  readonly maxAgeMs: number
  /** Whether the last poll produced a fact. Undefined until the first poll has finished. */
  readonly up?: boolean | undefined
  /**
   * True once a poll has ended with a fact or an error. The first polls end with neither, because they still lack the
   * metadata.
   */
  readonly hasAsked?: boolean
  /** The number of consecutive polls that produced no fact. */
  readonly failures: number
  readonly lastSuccess?: Instant | undefined
  readonly durationMs?: number | undefined
  /** Set if the last poll failed as a whole, rather than for single targets. */
  readonly failure?: PollFailure | undefined
  /** The latest authentication or ACL error since the last successful poll. Usually an operator has to grant access. */
  readonly refusal?: string | undefined
  /** Set while the source is paused, because the cluster is larger than this exporter accepts. */
  readonly overLimit?: OverLimit | undefined
  /** The last limit of the exporter's own host that a poll ran into, and when that poll ended (`mono` ms). */
  readonly localLimit?: { readonly detail: string; readonly at: number } | undefined
  /** API -> the number of requests since the exporter started. */
  readonly sent: ReadonlyMap<string, number>
  readonly errors: readonly { readonly target: string; readonly reason: string; readonly count: number }[]
}

export interface OverLimit {
  /** For example `it has more than 300,000 partitions`. */
  readonly detail: string
  readonly advice: string
}

/** The poll missed its deadline, or the source threw. */
export interface PollFailure {
  readonly reason: 'deadline' | 'internal'
  readonly detail: string
}
