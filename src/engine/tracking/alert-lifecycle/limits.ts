/**
 * Limits how many alerts of one name are sent directly, or get a text for Prometheus. The decisions for Prometheus have
 * no limit, so an alert beyond this one still fires there, with a fixed description.
 */
import { routingIn } from '../../../model/settings/routing.ts'
import { alertRules, severityOf, type AlertSubject } from '../faults/alerts.ts'
import { labelsKey } from './conditions.ts'

/** The limit on alerts of one name and severity, for all routings together. */
const maxOfName = 1_000

/**
 * Limits the alerts of each name to its `maxCount` for each routing, and to `maxOfName` for each severity. Those in
 * `open` keep their place. Because of the separate counts, neither warnings nor another team's alerts can displace a
 * critical alert.
 */
export function limited<Each extends AlertSubject>(
  alerts: readonly Each[],
  open: readonly AlertSubject[],
): readonly Each[] {
  return [...Map.groupBy(alerts, ({ name }) => name)].flatMap(([name, ofName]) => {
    const { maxCount = Infinity } = alertRules[name]
    if (ofName.length <= maxCount) return ofName
    const openKeys = new Set(open.filter((alert) => alert.name === name).map(({ labels }) => labelsKey(labels)))
    const byOpen = Map.groupBy(ofName, ({ labels }) => openKeys.has(labelsKey(labels)))
    const counts = new Map<string, number>()
    const count = (key: string): number => {
      const next = (counts.get(key) ?? 0) + 1
      counts.set(key, next)
      return next
    }
    return [...(byOpen.get(true) ?? []), ...(byOpen.get(false) ?? [])].filter(
      (alert) => count(labelsKey(routingIn(alert.labels))) <= maxCount && count(severityOf(alert)) <= maxOfName,
    )
  })
}
