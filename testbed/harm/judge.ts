/** The bounds of the harm trial. They are absolute, so that an arm can be judged without playing its control. */
import type { Arm, Case } from './case.ts'
import type { HeldThreads } from './threads.ts'
import type { Writes } from './writes.ts'

/** For each process and broker, apart from topic configs and the canary. */
const MAX_HANDLERS = 2

export interface Outcome {
  readonly writes: Writes
  /** Of each running broker, at the end of the fault. */
  readonly held: readonly (HeldThreads & { readonly broker: number })[]
  /** The first lines of `status`, `may-stop` and `check`. They are printed, and not judged. */
  readonly answers: readonly string[]
  /** From the end of the repair. Infinity past the deadline, and undefined without an exporter. */
  readonly freshAfterSeconds: number | undefined
}

/** A stack does not name its client, so all but the case's own writes count as the exporter's. The control checks that. */
export function brokenBounds(
  { hungWrites, hasCanary = false }: Pick<Case, 'hungWrites' | 'hasCanary'>,
  { processes }: Arm,
  { writes, held, freshAfterSeconds }: Outcome,
): string[] {
  const findings = held.flatMap(({ broker, handlers, network }) => {
    const countOf = (api: string): number => handlers.filter((one) => one === api).length
    const [produce, configs] = [countOf('Produce'), countOf('DescribeConfigs')]
    const bounds = [
      ['handlers in Produce', produce, hungWrites + (hasCanary ? processes : 0)],
      ['handlers in DescribeConfigs', configs, processes],
      ['handlers in other APIs', handlers.length - produce - configs, MAX_HANDLERS * processes],
      ['network threads', network.length, 0],
    ] as const
    return bounds
      .filter(([, count, max]) => count > max)
      .map(([what, count, max]) => `broker ${broker}, held ${what}: ${count}, at most ${max} allowed`)
  })
  if (writes.acknowledged < writes.due) findings.push(`unacknowledged writes: ${writes.due - writes.acknowledged}`)
  if (freshAfterSeconds === Infinity) findings.push('the offsets stayed stale after the repair')
  return findings
}
