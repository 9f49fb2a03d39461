/** A webhook receiver on 127.0.0.1 that records Alertmanager's notifications. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { z } from 'zod'

const alert = z.object({
  status: z.enum(['firing', 'resolved']),
  labels: z.record(z.string(), z.string()),
  annotations: z.record(z.string(), z.string()),
})
const notification = z.object({ status: z.enum(['firing', 'resolved']), alerts: z.array(alert) })

export interface Delivery extends z.infer<typeof alert> {
  readonly receiver: string
  /** Milliseconds since 1970. */
  readonly at: number
}

export interface Webhook {
  /** Ends with `/`. The rest of a request's path names the receiver. */
  readonly url: string
  /** Every alert of every notification, in order of arrival. */
  readonly deliveries: readonly Delivery[]
  stop(): void
}

export async function startWebhook(): Promise<Webhook> {
  const deliveries: Delivery[] = []
  const server = createServer((request, response) => {
    const receive = async (): Promise<void> => {
      const { alerts } = notification.parse(JSON.parse(await text(request)))
      const common = { receiver: (request.url ?? '').slice(1), at: Date.now() }
      deliveries.push(...alerts.map((entry) => ({ ...entry, ...common })))
    }
    receive().then(
      () => response.end(),
      (error: unknown) => response.writeHead(400).end(String(error)),
    )
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/`,
    deliveries,
    stop: () => {
      server.close()
      server.closeAllConnections()
    },
  }
}
