/** The faults of consumer groups for which the exporter starts no alert. Prometheus' rules decide about them. */
import { alertingKinds, isAboutGroup, type AlertSubject } from '../verdicts/faults/alerts.ts'
import type { Agreement, Watched } from '../verdicts/faults/fault.ts'
import { faultsOf } from '../verdicts/faults/faults.ts'
import { faultKinds } from '../verdicts/faults/kinds.ts'
import { customWaitOf } from './alert-conditions.ts'
import type { Decisions } from './alert-decisions.ts'
import { alertKeyOf } from './alerts.ts'

export interface Deferral extends AlertSubject {
  readonly agreement: Agreement
  /** `unused`: this exporter has not seen the group in use. `too_many`: the limit on alerts is reached. */
  readonly reason: 'unused' | 'too_many'
  readonly waitMs: number
}

/**
 * A new exporter also holds back an alert until the group's first assignment shows which topics it has dropped. That
 * takes up to three polls, and Prometheus sees the result a scrape later.
 */
const minUnusedWaitMs = 90_000

const kinds = alertingKinds.filter((kind) => isAboutGroup(faultKinds[kind].alert.name))

export function deferralsOf(
  situation: Watched,
  { known }: Decisions,
  waits: ReadonlyMap<string, number>,
): readonly Deferral[] {
  const decided = new Set(known.filter(({ state }) => state !== 'inactive').map(alertKeyOf))
  const deferrals = new Map<string, Deferral>()
  for (const fault of faultsOf(situation, kinds)) {
    const { name, agreement, forMs } = faultKinds[fault.kind].alert
    const alert = { name, labels: fault.subject }
    const key = alertKeyOf(alert)
    const isUnused = fault.begins === false
    const ownWaitMs = customWaitOf({ name, waitsMs: [fault.waitMs] }, waits) ?? forMs
    const waitMs = Math.max(ownWaitMs, isUnused ? minUnusedWaitMs : 0)
    if (!decided.has(key) && waitMs < (deferrals.get(key)?.waitMs ?? Infinity))
      deferrals.set(key, { ...alert, agreement, reason: isUnused ? 'unused' : 'too_many', waitMs })
  }
  return [...deferrals.values()]
}
