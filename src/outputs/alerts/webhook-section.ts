/**
 * The state file's section with what each webhook has received. With it, a restarted exporter sends a message only if
 * there is news, and still announces an alert that its predecessor could not deliver.
 */
import * as z from 'zod'
import type { Section } from '../state-file/file.ts'
import type { Receiver, Received } from './receiver.ts'

const maxSavedAlerts = 2_000

const saved = z.array(
  z.object({
    receiver: z.string(),
    alerts: z.array(z.string()),
    action: z.string(),
    incidents: z.array(z.string()),
    announcedAt: z.number(),
  }),
)

/**
 * Adds the part `webhooks` to the section of the alerts, so that the alerts and what the webhooks have received are
 * always saved together.
 */
export function withWebhooks(alerts: Section, receivers: () => readonly Receiver[]): Section {
  return {
    write() {
      const written = alerts.write()
      if (written === undefined) return undefined
      const webhooks = receivers().flatMap(({ endpoint, notifier }) => {
        const received = notifier.snapshot?.()
        if (received === undefined) return []
        return { ...received, receiver: endpoint.id, alerts: received.alerts.slice(0, maxSavedAlerts) }
      })
      return { parts: { ...written.parts, webhooks }, changes: [...written.changes, JSON.stringify(webhooks)] }
    },
    read(found, writtenAt) {
      alerts.read(found, writtenAt)
      // Without a usable entry, a webhook gets the firing alerts again.
      const entries = saved.safeParse(found['webhooks']).data ?? []
      const byReceiver = new Map<string, Received>(entries.map((entry) => [entry.receiver, entry]))
      for (const { endpoint, notifier } of receivers()) notifier.restore?.(byReceiver.get(endpoint.id))
    },
  }
}
