/**
 * The faults of consumer groups for which the exporter starts no alert. Prometheus' rules decide about them. Such a
 * fault is called a deferral.
 */
import { alertingKinds, isAboutGroup, type AlertSubject } from '../faults/alerts.ts'
import type { Agreement } from '../faults/fault.ts'
import { faultsOf } from '../faults/faults.ts'
import { faultKinds } from '../faults/kinds.ts'
import { customWaitOf } from './conditions.ts'
import type { Decisions } from './decisions.ts'
import { alertKeyOf } from './alerts.ts'
import type { Watched } from '../../situation.ts'

export interface AlertDeferral extends AlertSubject {
  readonly agreement: Agreement
  /**
   * - `unused`: this exporter has not seen the group in use.
   * - `too_many`: the limit on alerts is reached.
   * - `unconfirmed`: the fault only keeps an alert firing, which an earlier exporter process may have started.
   */
  readonly reason: 'unused' | 'too_many' | 'unconfirmed'
  readonly waitMs: number
}

/**
 * The shortest wait of an `unused` deferral. A new exporter also holds back an alert until the group's first assignment
 * shows which topics it has dropped. That takes up to three polls, and Prometheus sees the result a scrape later.
 */
const minUnusedWaitMs = 90_000
/**
 * The wait of a deferral that must never fire: ten years. It needs a wait, because the rule files of 1.1.0 time every
 * deferral, whatever its reason.
 */
const endlessWaitMs = 3_650 * 86_400_000

const kinds = alertingKinds.filter((kind) => isAboutGroup(faultKinds[kind].alert.name))

export function deferralsOf(
  situation: Watched,
  { known }: Decisions,
  waits: ReadonlyMap<string, number>,
): readonly AlertDeferral[] {
  const decided = new Set(known.filter(({ state }) => state !== 'inactive').map(alertKeyOf))
  const deferrals = new Map<string, AlertDeferral>()
  for (const fault of faultsOf(situation, kinds)) {
    const { name, agreement, forMs } = faultKinds[fault.kind].alert
    const alert = { name, labels: fault.subject }
    const key = alertKeyOf(alert)
    if (decided.has(key) || waits.get(name) === Infinity) continue
    const ownWaitMs = customWaitOf({ name, waitsMs: [fault.waitMs] }, waits) ?? forMs
    const deferral = { ...alert, agreement, ...termsOf(ownWaitMs, fault.begins) }
    if (deferral.waitMs < (deferrals.get(key)?.waitMs ?? Infinity)) deferrals.set(key, deferral)
  }
  return [...deferrals.values()]
}

function termsOf(waitMs: number, begins = true): Pick<AlertDeferral, 'reason' | 'waitMs'> {
  if (waitMs === Infinity) return { reason: 'unconfirmed', waitMs: endlessWaitMs }
  return begins ? { reason: 'too_many', waitMs } : { reason: 'unused', waitMs: Math.max(waitMs, minUnusedWaitMs) }
}
