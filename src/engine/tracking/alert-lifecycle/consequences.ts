/**
 * Makes a cause and its consequences end together in Prometheus. The Alertmanager files up to 1.3.0 mute a consequence
 * only while its cause fires, and send one that outlives the cause as a new alert, after the repair.
 */
import { alertRules, isAboutGroup } from '../faults/alerts.ts'
import { alertKeyOf, inhibits, isFiring, type Alert } from './alerts.ts'
import type { AlertDecision, Decisions } from './decisions.ts'

/**
 * The firing alerts, except those about groups. They include alerts whose fault ended less than `resolveAfterMs` ago,
 * which bounds every delay in this file.
 */
function firedAlerts({ alerts }: Decisions): readonly Alert[] {
  return [...alerts.any, ...alerts.all].filter((alert) => isFiring(alert) && !isAboutGroup(alert.name))
}

/** Only a warning's end is moved, so that a critical alert never waits for a warning. */
const isWarning = ({ name }: Alert): boolean => alertRules[name].severity === 'warning'

/**
 * The warnings that still fire although their fault has just ended. They keep their consequences from beginning,
 * because a broker that is back needs a moment to rejoin the ISRs.
 */
export function justEndedCauses(decisions: Decisions): readonly Alert[] {
  return firedAlerts(decisions).filter((alert) => alert.holds === false && isWarning(alert))
}

export function endingTogether(before: Decisions, next: Decisions): Decisions {
  const fired = firedAlerts(next)
  const over = new Map(fired.filter(({ holds }) => holds === false).map((alert) => [alertKeyOf(alert), alert]))
  if (over.size === 0) return next
  const ended = new Set(before.known.filter(({ state }) => state !== 'firing').map(alertKeyOf))
  const open = fired.filter((alert) => alert.holds !== false && isWarning(alert))
  const unexplained = open.filter((alert) => !open.some((cause) => inhibits(cause, alert)))

  const stateOf = (decision: AlertDecision): AlertDecision['state'] => {
    const key = alertKeyOf(decision)
    const alert = over.get(key)
    if (alert === undefined || !isWarning(alert)) return decision.state
    if (ended.has(key)) return 'inactive'
    if (unexplained.some((consequence) => inhibits(alert, consequence))) return 'firing'
    return fired.some((cause) => inhibits(cause, alert)) ? 'inactive' : decision.state
  }
  return { ...next, known: next.known.map((decision) => ({ ...decision, state: stateOf(decision) })) }
}
