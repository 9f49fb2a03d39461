/**
 * Makes the pages (critical alerts) of one outage resolve together in Prometheus. They share one incident, and whenever
 * one of them resolves, Alertmanager sends the incident's firing alerts again. Prometheus refreshes an alert's text
 * only once a minute, so that notification would ask for the repair that has just been done.
 */
import { alertRules, isAboutGroup } from '../faults/alerts.ts'
import type { Agreement } from '../faults/fault.ts'
import type { AlertDecision, Decisions } from './alert-decision.ts'
import { alertKeyOf, isFiring, type Alert } from './alerts.ts'

interface Page extends Alert {
  readonly key: string
}

const keyOf = (alert: Alert | AlertDecision, agreement: Agreement): string => `${agreement} ${alertKeyOf(alert)}`

/**
 * Whether an alert is a critical one about a timed fault of Kafka. Untimed faults are left out, because their alerts
 * must keep firing for a while after the fault (linger), or they would flap.
 */
function isOfOutage({ name }: Alert): boolean {
  const { severity, component, forMs, isAboutDataLoss = false } = alertRules[name]
  return severity === 'critical' && component !== 'exporter' && forMs === 0 && !isAboutDataLoss && !isAboutGroup(name)
}

/**
 * The firing pages of an outage. They include pages whose fault ended less than `resolveAfterMs` ago, which bounds how
 * long one page waits for another.
 */
function pagesOf({ alerts }: Decisions): readonly Page[] {
  return (['any', 'all'] as const).flatMap((agreement) =>
    alerts[agreement]
      .filter((alert) => isFiring(alert) && isOfOutage(alert))
      .map((alert) => ({ ...alert, key: keyOf(alert, agreement) })),
  )
}

/**
 * Whether a page belongs to the outage's shared incident. An urgent alert has an incident of its own, and ends with its
 * fault so that a relapse pages again.
 */
const sharesIncident = ({ name }: Page): boolean => alertRules[name].isUrgent !== true

/**
 * Aligns the ends of the pages in the shared incident. Only a page whose fault is known to be over is changed, by the
 * first rule that applies:
 * 1. A page that has already resolved (it is not in `openPages`) stays resolved.
 * 2. The page keeps firing while the fault of another open page holds or is unknown.
 * 3. The page resolves at once, without lingering, if the fault of another alert of the outage has just ended too.
 */
export function withPagesEndingTogether(next: Decisions): Decisions {
  const pages = pagesOf(next)
  if (pages.length + next.openPages.size === 0) return next
  const shared = new Map(pages.filter(sharesIncident).map((page) => [page.key, page]))
  const open = next.openPages.intersection(shared)
  for (const decision of next.known) {
    const key = keyOf(decision, decision.agreement)
    if (decision.state === 'firing' && shared.get(key)?.holds === true) open.add(key)
  }
  const isOutageOn = [...open].some((key) => shared.get(key)?.holds !== false)

  const known = next.known.map((decision): AlertDecision => {
    const key = keyOf(decision, decision.agreement)
    if (shared.get(key)?.holds !== false) return decision
    const endsWithOthers = pages.some(({ name, holds }) => holds === false && name !== decision.name)
    const fires = open.has(key) && (isOutageOn || (decision.state === 'firing' && !endsWithOthers))
    if (!fires) open.delete(key)
    return { ...decision, state: fires ? 'firing' : 'inactive' }
  })
  return { ...next, known, openPages: open }
}
