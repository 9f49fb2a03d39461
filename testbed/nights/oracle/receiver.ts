/** Receives the exporter's direct alerts, as a webhook and as an Alertmanager, and records when an alert fires or resolves. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { z } from 'zod'
import type { Message, Notification, Recorder } from './record.ts'
import { messageOf } from './waiting.ts'

const labels = z.record(z.string(), z.string())
const toWebhook = z.object({ alerts: z.array(z.object({ labels, status: z.enum(['firing', 'resolved']) })) })
const toAlertmanager = z.array(z.object({ labels, endsAt: z.string() }))

const message = z.object({
  text: z.string(),
  alerts: z.array(toWebhook.shape.alerts.element.extend({ startsAt: z.string() })),
})

export function readMessage(body: unknown): Message {
  const parsed = message.parse(body)
  const alerts = parsed.alerts.map((alert) => ({
    name: alert.labels['alertname'] ?? '',
    status: alert.status,
    startsAt: Date.parse(alert.startsAt),
  }))
  return { kind: 'message', text: parsed.text, alerts }
}

export function notificationsOf(path: string, body: unknown, now: number): Notification[] {
  if (path === '/webhook')
    return toWebhook.parse(body).alerts.map((alert) => ({ kind: 'alert', receiver: 'webhook', ...alert }))
  return toAlertmanager.parse(body).map((alert) => ({
    kind: 'alert',
    receiver: 'alertmanager',
    labels: alert.labels,
    status: Date.parse(alert.endsAt) <= now ? 'resolved' : 'firing',
  }))
}

export interface Receiver {
  readonly flags: readonly string[]
  stop(): void
}

export async function startReceiver(record: Pick<Recorder, 'add' | 'note'>): Promise<Receiver> {
  // Record only changes, because the exporter re-sends unchanged alerts to both the webhook and the Alertmanager.
  const statuses = new Map<string, Notification['status']>()
  const take = (notification: Notification): void => {
    const key = JSON.stringify([notification.receiver, Object.entries(notification.labels).sort()])
    if (statuses.get(key) !== notification.status) record.add(notification)
    statuses.set(key, notification.status)
  }
  const server = createServer((request, response) => {
    // This Alertmanager has no silences, and lists no alerts.
    if (request.method !== 'POST' || !['/webhook', '/api/v2/alerts'].includes(request.url ?? '')) {
      response.writeHead(404).end()
      return
    }
    text(request)
      .then((body) => {
        notificationsOf(request.url ?? '', JSON.parse(body), Date.now()).forEach(take)
        if (request.url === '/webhook') record.add(readMessage(JSON.parse(body)))
        response.end()
      })
      .catch((error: unknown) => {
        record.note(`a notification could not be read: ${messageOf(error)}`)
        response.writeHead(400).end()
      })
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  return {
    flags: [`--alert.webhook=${url}/webhook`, `--alertmanager.url=${url}`],
    stop: () => {
      server.close()
      server.closeAllConnections()
    },
  }
}
