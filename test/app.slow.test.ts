import { spawn } from 'node:child_process'
import { once } from 'node:events'
import net from 'node:net'
import { afterEach, describe, expect, it, vi } from 'vitest'
import { createApp, type App } from '../src/app.ts'
import { followedLogs } from '../src/server/cluster.ts'
import { loadConfig } from '../src/config/load.ts'
import type { Logger } from '../src/answers/journal/logger.ts'
import { timed } from './support/connections.ts'
import { useSteppedClock } from './support/stepped-clock.ts'
import { build, series, value } from '../testbed/scenes/exposition.ts'

/** Cleanup functions, run in reverse order after each test. */
const opened: (() => unknown)[] = []
afterEach(async () => {
  for (const close of opened.splice(0).reverse()) await close()
})

/** Starts a TCP server on a free loopback port, and returns the port. */
async function listening(onSocket: (socket: net.Socket) => void): Promise<number> {
  const sockets = new Set<net.Socket>()
  const server = net.createServer((socket) => {
    sockets.add(socket.on('error', () => undefined))
    onSocket(socket)
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  opened.push(() => {
    for (const socket of sockets) socket.destroy()
    return new Promise((resolve) => server.close(resolve))
  })
  return (server.address() as net.AddressInfo).port
}

async function closedPort(): Promise<number> {
  const port = await listening(() => undefined)
  await opened.pop()?.()
  return port
}

/** The URL of a module in src/, as a string literal for an import statement. */
const source = (path: string): string => JSON.stringify(new URL(`../src/${path}`, import.meta.url).href)

interface Written {
  readonly level: string
  readonly fields: unknown
  readonly message: string
}

function appFor(argv: readonly string[], listen = '127.0.0.1:0'): { app: App; written: readonly Written[] } {
  const loaded = loadConfig([`--web.listen-address=${listen}`, ...argv], {})
  if (!loaded.ok) throw new Error('no configuration')
  const written: Written[] = []
  const write = (level: string) => (fields: unknown, message: string) => void written.push({ level, fields, message })
  const logger = { info: write('info'), warn: write('warn'), error: write('error') } as unknown as Logger
  return { app: createApp(loaded.config, logger, build), written }
}

async function started(bootstrap: string, ...argv: readonly string[]) {
  const { app, written } = appFor([`--kafka.server=${bootstrap}`, ...argv])
  const { port } = await app.start()
  opened.push(() => app.stop())
  const get = async (path: string) => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`)
    return { status: response.status, text: await response.text() }
  }
  const until = (holds: (page: string) => void) => vi.waitFor(async () => holds((await get('/metrics')).text), 60_000)
  return { app, written, get, until, port }
}

const nonKafkaServers: readonly (readonly [what: string, onSocket: (socket: net.Socket) => void, reason: string])[] = [
  ['never responds', (socket) => socket.resume(), 'hung'],
  ['closes the connection', (socket) => socket.end(), 'closed'],
  ['speaks HTTP', (socket) => socket.end('HTTP/1.1 400 Bad Request\r\n\r\n'), 'protocol'],
  ['sends an endless frame', (socket) => socket.write(Buffer.from([0x7f, 0xff, 0xff, 0xff, 1, 2, 3])), 'protocol'],
]

describe.each([['refuses the connection', undefined, 'refused'] as const, ...nonKafkaServers])(
  'a bootstrap server that %s',
  (_, onSocket, reason) => {
    it('is reported as down with that reason, while the exporter stays healthy and ready', async () => {
      const bootstrap = `127.0.0.1:${onSocket === undefined ? await closedPort() : await listening(onSocket)}`
      const { get, until, written } = await started(bootstrap)
      expect(await get('/-/healthy')).toEqual({ status: 200, text: 'healthy\n' })
      await vi.waitFor(async () => expect((await get('/-/ready')).status).toBe(200), 60_000)
      await until((page) => expect(series(page, 'kafka_ha_bootstrap_up')).toEqual({ [`address=${bootstrap}`]: 0 }))
      await until((page) =>
        expect(series(page, 'kafka_ha_source_up')).toMatchObject({ 'source=topology': 0, 'source=offsets': 0 }),
      )
      const { text } = await get('/metrics')
      // A port that does not speak Kafka's protocol reveals nothing about the controller.
      const up = reason === 'protocol' ? undefined : 0
      expect([value(text, 'kafka_ha_cluster_reachable'), value(text, 'kafka_ha_controller_up')]).toEqual([0, up])
      expect([value(text, 'kafka_ha_unavailable_partitions'), value(text, 'kafka_brokers')]).toEqual([
        undefined,
        undefined,
      ])
      expect(series(text, 'kafka_ha_source_errors_total')).toHaveProperty(
        `source=liveness,target=${bootstrap},reason=${reason}`,
      )
      expect(written).toContainEqual({
        level: 'warn',
        fields: expect.objectContaining({ address: bootstrap, reason }) as unknown,
        message: 'broker does not answer',
      })
    })
  },
)

it('logs at startup which logs it follows, if any', async () => {
  const bootstrap = `127.0.0.1:${await closedPort()}`
  const logged = async (...argv: readonly string[]) =>
    (await started(bootstrap, ...argv)).written.filter(({ message }) => message === 'following logs')
  expect(await logged('--logs.kafka=/no/such.log', '--logs.time-zone=UTC')).toEqual([
    { level: 'info', fields: { kafka: '/no/such.log', from: 'end', time_zone: 'UTC' }, message: 'following logs' },
  ])
  expect(await logged()).toEqual([])
  expect(await logged('--logs.kafka=/no/such.log', '--no-source.logs')).toEqual([])
})

describe('stop', () => {
  useSteppedClock()

  it('finishes within the shutdown timeout and closes its port, during a poll of an unresponsive server', async () => {
    const bootstrap = `127.0.0.1:${await listening((socket) => socket.resume())}`
    const { app, get, until, port } = await started(bootstrap)
    // Open one keep-alive connection, as Prometheus does, and one connection that never sends a request.
    await get('/metrics')
    const idle = net.connect(port, '127.0.0.1').on('error', () => undefined)
    opened.push(() => idle.destroy())
    await until((page) => expect(series(page, 'kafka_ha_bootstrap_up')).toBeDefined())

    const { ms } = await timed(app.stop())
    expect(ms).toBeLessThan(4_500)
    await expect(fetch(`http://127.0.0.1:${port}/metrics`)).rejects.toThrow()
    await app.stop()
  })

  it('leaves nothing that keeps a process alive', async () => {
    let notifyChild = (): void => undefined
    const bootstrap = `127.0.0.1:${await listening((socket) => socket.once('data', () => notifyChild()).resume())}`
    const script = `
      import { createApp } from ${source('app.ts')}
      import { loadConfig } from ${source('config/load.ts')}
      const { config } = loadConfig(['--web.listen-address=127.0.0.1:0', '--kafka.server=${bootstrap}'], {})
      const quiet = () => undefined
      const app = createApp(config, { info: quiet, warn: quiet, error: quiet }, ${JSON.stringify(build)})
      await app.start()
            // The test closes stdin once the server has received a request, so the stop interrupts a pending request.
      await new Promise((resolve) => process.stdin.once('end', resolve).resume())
      await app.stop()
      // A pending connection attempt times out after 3 s, so anything that is still open after 10 s is a leak.
      setTimeout(() => process.exit(3), 10_000).unref()`
    const child = spawn(process.execPath, ['--input-type=module', '-e', script])
    notifyChild = () => void child.stdin.end()
    let output = ''
    child.stdout.on('data', (text: Buffer) => (output += text.toString()))
    child.stderr.on('data', (text: Buffer) => (output += text.toString()))
    const [code] = (await once(child, 'close')) as [number]
    expect({ code, output }).toEqual({ code: 0, output: '' })
  })

  it('before the start is allowed', async () => {
    const { app } = appFor(['--kafka.server=127.0.0.1:1'])
    await expect(app.stop()).resolves.toBeUndefined()
  })
})

describe('start', () => {
  it('rejects with a readable error if the port is in use, and starts no source', async () => {
    let connections = 0
    const taken = await listening(() => connections++)
    const { app, written } = appFor([`--kafka.server=127.0.0.1:${taken}`], `127.0.0.1:${taken}`)
    await expect(app.start()).rejects.toThrow(`cannot listen on 127.0.0.1:${taken}: address already in use`)
    await app.stop()
    expect({ connections, written }).toEqual({ connections: 0, written: [] })
  })
})

describe('a disabled source', () => {
  it('has no series, and readiness does not wait for it', async () => {
    const { get } = await started(
      `127.0.0.1:${await closedPort()}`,
      '--no-source.offsets',
      '--no-source.transactions',
      '--no-source.reassignments',
      '--no-source.replicas',
      '--no-source.configs',
      '--no-source.groups',
      '--no-source.disks',
      '--no-source.coordinators',
      '--no-source.epochs',
    )
    await vi.waitFor(async () => expect((await get('/-/ready')).status).toBe(200), 60_000)
    expect(series((await get('/metrics')).text, 'kafka_ha_source_max_age_seconds')).toEqual({
      'source=elr': 15,
      'source=liveness': 5,
      'source=quorum': 15,
      'source=topology': 15,
    })
  })
})

const noLogs = { kafka: [], zookeeper: [], positions: undefined, fromStart: false, timeZone: 'UTC' }

it.each([
  [{ kafka: ['/k/*.log', '/c.log'] }, { kafka: '/k/*.log,/c.log', from: 'end' }],
  [
    { zookeeper: ['/z.log'], fromStart: true },
    { zookeeper: '/z.log', from: 'beginning' },
  ],
  [
    { kafka: ['-'], zookeeper: ['/z.log'], positions: '/p' },
    { kafka: '-', zookeeper: '/z.log', from: 'positions, else end', positions: '/p' },
  ],
  [
    { kafka: ['/k.log'], positions: '/p', fromStart: true },
    { kafka: '/k.log', from: 'positions, else beginning', positions: '/p' },
  ],
  [{ kafka: ['-'] }, { kafka: '-' }],
])('for %j, logs which files are followed and from which position', (logs, logged) => {
  expect(followedLogs({ ...noLogs, ...logs })).toEqual({ ...logged, time_zone: 'UTC' })
})
