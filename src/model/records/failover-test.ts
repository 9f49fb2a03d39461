/** The JSON of `/api/v1/failover-test`, and the limits that the exporter and the `failover-test` command share. */

export const defaultTestDeadline = '10m'
/** The maximum duration of a test. A test makes the canary write more often, so it must not last for days. */
export const maxTestMs = 3_600_000
/** A test ends if its caller has not asked for progress for this long. */
export const testAbandonedAfterMs = 60_000

export type TestPhase =
  /** The canary has not yet written to every partition at the shorter interval. */
  | 'preparing'
  | 'waiting_for_fault'
  /** A server does not respond or writes stall, and the cluster has not removed the servers yet. */
  | 'failing_over'
  | 'recovering'
  | 'recovered'

export interface FailoverTestStatus {
  readonly id: string
  readonly phase: TestPhase
  /** What the test is waiting for. The text changes only when the situation does. */
  readonly progress: string
  /** The exporter has stopped measuring: the deadline has passed, or the caller has ended the test. */
  readonly isOver: boolean
  /** The result if the test ended now. */
  readonly result: 'passed' | 'failed' | 'unknown'
  /** The reasons for `result`, followed by the figures. */
  readonly text: string
  /** The longest time without an acknowledged write in a partition of the canary's topic. Absent without a canary. */
  readonly stalledSeconds?: number | undefined
  /** The longest time in which writes with acks=all failed or stalled, in any topic. Absent if not measured. */
  readonly unavailableSeconds?: number | undefined
  readonly acknowledgedRecords?: number | undefined
  /** Absent until the canary has looked for its records after the fault. */
  readonly lostRecords?: number | undefined
  /** How long partitions of any topic but the canary's were offline or under min ISR. */
  readonly offlineSeconds: number
  /** From the first symptom of the fault until the last server was in sync again. */
  readonly recoverySeconds?: number | undefined
  /** The id of the incident that the fault caused. */
  readonly incident?: string | undefined
}
