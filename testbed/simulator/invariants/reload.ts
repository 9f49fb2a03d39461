/** Invariant 7: after a reload, the outputs are those of a fresh start with these settings. */
import type { Outputs } from '../outputs.ts'
import type { Moment, Objection } from './invariant.ts'

/** What describes the present. Counters and incidents keep what happened under the old settings. */
const parts: Readonly<Record<string, (outputs: Outputs) => unknown>> = {
  level: ({ status }) => status.level,
  margin: ({ status }) => status.margin,
  partitions: ({ status }) => status.partitions,
  canary: ({ status }) => status.canary,
  steps: ({ status }) => status.nextSteps.map(({ action, reason, targets }) => [action, reason, targets]),
  'may-stop': (outputs) => outputs.brokers.map(({ id }) => outputs.mayStop(`broker=${id}`).answer),
  plan: ({ plan }) => plan.steps,
  series: ({ series }) => [...series].filter(([name]) => !name.includes('_total')),
}

export function* reloadEqualsFreshStart({ truth, outputs, fresh }: Moment): Iterable<Objection> {
  if (fresh === undefined) return
  // Skip the second of the reload: unlike a real fresh start, the twin has had the old canary's facts, and keeps their
  // effect until its next poll.
  if (!truth.cluster.isCanaryWriting && truth.cluster.now === truth.canarySince) return
  for (const [name, partOf] of Object.entries(parts)) {
    const [reloaded, started] = [JSON.stringify(partOf(outputs)), JSON.stringify(partOf(fresh))]
    if (reloaded === started) continue
    yield [`${name} differs from a fresh start`, `${reloaded} after the reload, ${started} after a start`]
    return
  }
}
