/** Runs an exporter's direct alerts on a simulated clock, with real HTTP receivers on the loopback interface. */
import { once } from 'node:events'
import { createServer, type IncomingHttpHeaders } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'
import { onTestFinished } from 'vitest'
import { AlertSender, type SenderOptions } from '../../../src/outputs/alerts/sender.ts'
import type { Config } from '../../../src/config/config.ts'
import { loadConfig } from '../../../src/config/load.ts'
import { configs, down, liveness, topology, up, type TopologySpec } from '../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

export interface Received {
  readonly method: string
  readonly path: string
  readonly headers: IncomingHttpHeaders
  readonly body: unknown
}

export interface Response {
  readonly status?: number
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: unknown
}

/** Starts an HTTP server that runs until the test finishes. Resolves with its URL. */
export async function serve(respond: (request: Received) => Response): Promise<string> {
  const server = createServer((request, response) => {
    void text(request).then((sent) => {
      const { method = '', url: path = '', headers } = request
      const reply = respond({ method, path, headers, body: sent === '' ? undefined : JSON.parse(sent) })
      const body = typeof reply.body === 'string' ? reply.body : JSON.stringify(reply.body ?? {})
      response.writeHead(reply.status ?? 200, reply.headers).end(body)
    })
  })
  onTestFinished(() => server.close().closeAllConnections())
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

/** A receiver that accepts only POST, like a webhook. It responds with `status()`, and echoes the request's path in the body. */
export async function receiver(status: () => number = () => 200, aheadMs = 0) {
  const received: Received[] = []
  const url = await serve((request) => {
    if (request.method !== 'POST') return { status: 405 }
    const code = status()
    if (code === 200) received.push(request)
    const headers = { date: new Date(Date.now() + aheadMs).toUTCString() }
    return { status: code, headers, body: `no ${request.path}, or ${request.path.split('/').at(-1) ?? ''}` }
  })
  return { url, received }
}

export function textsOf(received: readonly Received[]): readonly string[] {
  return received.map(({ body }) => (body as { readonly text: string }).text)
}

/** The state of a three-broker cluster, as the exporter's sources see it. */
export interface Found {
  readonly dead?: readonly number[]
  /** The dead brokers are still registered, as after a crash before their sessions expire. */
  readonly areDeadListed?: boolean
  /** Default: one partition, led by the first live broker. */
  readonly topics?: TopologySpec['topics']
  readonly minIsr?: Readonly<Record<string, number>>
  /** Overrides for broker 1's log directory. */
  readonly disk?: object
  /** Brokers respond to liveness probes, but to no other request. */
  readonly isBlind?: boolean
}

export function find(
  store: TestStore,
  { dead = [], areDeadListed = false, topics, minIsr, disk, isBlind = false }: Found,
): void {
  const alive = [1, 2, 3].filter((id) => !dead.includes(id))
  const listed = areDeadListed ? [1, 2, 3] : alive
  const [first = 1] = listed
  const state = (id: number) => (dead.includes(id) ? down() : up({ controllerId: first, brokerIds: listed }))
  store.receives('liveness', liveness({ 1: state(1), 2: state(2), 3: state(3) }))
  if (isBlind || alive.length === 0) return
  const orders = [{ leader: first, replicas: [1, 2, 3], isr: listed }]
  store.receives('topology', topology({ brokers: listed, controllerId: first, topics: topics ?? { orders } }))
  if (minIsr) store.receives('configs', configs(minIsr))
  const directory = { path: '/data', isOnline: true, sizeBytes: 0, totalBytes: 100 * 2 ** 30, usableBytes: 2 ** 36 }
  if (disk) store.receives('disks', { brokers: new Map([[1, [{ ...directory, ...disk }]]]) })
}

export function watched(flags: readonly string[], options?: SenderOptions) {
  const loaded = loadConfig(['--kafka.labels=kafka_cluster=pay,dc=fra', ...flags], {})
  if (!loaded.ok || loaded.config.alerts === undefined) throw new Error('not usable')
  const log: string[] = []
  const sender = new AlertSender(
    loaded.config,
    loaded.config.alerts,
    (message, fields) => log.push(`${message} ${JSON.stringify(fields)}`),
    options,
  )

  const store = new TestStore()
  const pass = async (seconds: number, found: Found = {}): Promise<void> => {
    for (let second = 0; second < seconds; second++) {
      find(store.tick(1_000), found)
      await sender.tick(store.state)
    }
  }
  const reconfigure = (config: Config): void => config.alerts && sender.reconfigure(config, config.alerts)
  return { reconfigure, sender, store, log, pass }
}
