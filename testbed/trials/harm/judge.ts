/** The bounds of the harm trial. They are absolute, so that an arm can be judged without playing its control. */
import type { Arm, Case } from './case.ts'
import type { HeldThreads } from './threads.ts'
import type { Writes } from './writes.ts'

/** Kafka's default `num.io.threads`. */
const BROKER_HANDLERS = 8

export interface Outcome {
  readonly writes: Writes
  /** The held threads of each running broker, at the end of the fault. */
  readonly held: readonly (HeldThreads & { readonly broker: number })[]
  /** The first lines of `status`, `may-stop` and `check`. They are printed, and not judged. */
  readonly answers: readonly string[]
  /** Whether the exporters showed the case's `newTopic` and fresh offsets in the fault. Absent if it has none. */
  readonly isReadInFault?: boolean | undefined
  /**
   * The time from the end of the repair until the exporters showed fresh offsets. Infinity past the deadline, and
   * undefined without an exporter.
   */
  readonly freshAfterSeconds: number | undefined
}

/**
 * The bounds that an outcome breaks. A stack does not name its client, so all held threads but those of the case's own
 * writes count as the exporter's. The control arm checks that assumption.
 */
export function brokenBounds(
  { hungWrites }: Pick<Case, 'hungWrites'>,
  { maxHandlers }: Arm,
  { writes, held, isReadInFault, freshAfterSeconds }: Outcome,
): string[] {
  const findings = held.flatMap(({ broker, handlers, network }) => {
    const ownWrites = Math.min(hungWrites, handlers.filter((api) => api === 'Produce').length)
    const bounds = [
      ["handlers without the trial's own writes", handlers.length - ownWrites, maxHandlers],
      ['handlers in total', handlers.length, BROKER_HANDLERS - 1],
      ['network threads', network.length, 0],
    ] as const
    return bounds
      .filter(([, count, max]) => count > max)
      .map(([what, count, max]) => `broker ${broker}, held ${what}: ${count}, at most ${max} allowed`)
  })
  if (writes.acknowledged < writes.due) findings.push(`unacknowledged writes: ${writes.due - writes.acknowledged}`)
  if (isReadInFault === false) findings.push('the new topic, the offsets or the canary did not show in the fault')
  if (freshAfterSeconds === Infinity) findings.push('the offsets or the canary did not recover after the repair')
  return findings
}
