/** The state file's sections with firing alerts, so that a restarted exporter can resolve them. */
import * as z from 'zod'
import { isFiring, type Alert, type InheritedAlert } from '../../engine/tracking/alert-lifecycle/alerts.ts'
import type { HeldAlerts } from '../../engine/tracking/alert-lifecycle/held.ts'
import { alertNames, isRouted } from '../../engine/tracking/faults/alerts.ts'
import type { Section } from './file.ts'

const maxSavedAlerts = 2_000

const savedAlert = z.object({
  name: z.enum(alertNames),
  labels: z.record(z.string(), z.string()),
  // A Date cannot represent much later times.
  startsAt: z.number().min(0).max(8e15),
})

/**
 * Saves the firing alerts in the state file, and restores them.
 * - `part`: `alerts` has the direct alerts, and `ruleAlerts` those for Prometheus, whose waits can differ.
 * - `current` returns the alerts to save, or undefined before the first evaluation.
 * - `restore` receives the saved alerts. It receives none if the file belongs to another cluster.
 */
export function alertSection(
  part: 'alerts' | 'ruleAlerts',
  current: () => readonly (Alert | InheritedAlert)[] | undefined,
  restore: (alerts: readonly InheritedAlert[]) => void,
): Section {
  return {
    write() {
      const alerts = current()
        ?.filter(isFiring)
        .slice(0, maxSavedAlerts)
        .map(({ name, labels, startsAt }) => ({ name, labels, startsAt }))
      return alerts && { parts: { [part]: alerts }, changes: [JSON.stringify(alerts)] }
    },
    read({ [part]: alerts }) {
      // An alert name from a newer release is skipped, and does not invalidate the whole file.
      const entries: readonly unknown[] = Array.isArray(alerts) ? alerts.slice(0, maxSavedAlerts) : []
      restore(entries.flatMap((entry) => savedAlert.safeParse(entry).data ?? []))
    },
  }
}

const heldAlert = savedAlert.omit({ startsAt: true }).extend({ agreement: z.enum(['any', 'all']) })

/**
 * Saves the alerts that Prometheus' rules keep firing. They would otherwise resolve after a restart, while the new
 * process is still waiting or cannot check them.
 */
export function heldAlertSection(held: HeldAlerts): Section {
  return {
    write() {
      // The alerts about groups and topics come last, because thousands of them must not displace an alert about the cluster.
      const heldAlerts = held.open
        .toSorted((a, b) => Number(isRouted(a.name)) - Number(isRouted(b.name)))
        .slice(0, maxSavedAlerts)
      return { parts: { heldAlerts }, changes: [JSON.stringify(heldAlerts)] }
    },
    read({ heldAlerts }) {
      const entries: readonly unknown[] = Array.isArray(heldAlerts) ? heldAlerts.slice(0, maxSavedAlerts) : []
      held.restore(entries.flatMap((entry) => heldAlert.safeParse(entry).data ?? []))
    },
  }
}
