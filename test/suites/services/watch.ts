/** Watches a mock with the exporter's real sources, engine and alerts, over real sockets, on a simulated clock. */
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import http from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough, Readable } from 'node:stream'
import { json, text } from 'node:stream/consumers'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { pino } from 'pino'
import { onTestFinished, vi } from 'vitest'
import type { CheckResult } from '../../../src/commands/check/check-json.ts'
import { bundle } from '../../../testbed/simulator/bundle.ts'
import type * as Exporter from './exporter.ts'
import { ServiceMock } from '../../../testbed/fake-kafka/services/mock.ts'
import type { Service } from '../../../testbed/fake-kafka/services/service.ts'

export const scrapeSeconds = 15
/** A round trip on the loopback interface takes two iterations of the event loop, and a poll's slices a few more. */
const quietIterations = 8

interface Alert {
  readonly labels: { readonly alertname: string }
  readonly annotations: Readonly<Record<string, string>>
}

/** A bundle runs faster than the sources, and keeps the simulated time out of the modules that other tests share. */
async function bundledExporter(): Promise<typeof Exporter> {
  const folder = await mkdtemp(join(tmpdir(), 'services-'))
  try {
    // Vitest leaves a file under node_modules to Node, and does not transform it.
    const file = join(folder, 'node_modules/exporter.mjs')
    await bundle(join(import.meta.dirname, 'exporter.ts'), file)
    return (await import(file)) as typeof Exporter
  } finally {
    await rm(folder, { recursive: true })
  }
}

const { buildInfo, createCluster, HostsFile, loadConfig, overload, runCheck } = await bundledExporter()
// The vendors' host names must never reach a name server, not even from a test that has timed out.
HostsFile.prototype.addressesOf = () => Promise.resolve(['127.0.0.1'])
// Without real waits the event loop is always busy, which would slow the polls down.
Object.defineProperty(overload, 'holds', { value: false })

export async function watch(service: Service, flags: readonly string[] = []) {
  const watched = await prepareWatch(service, flags)
  watched.start()
  return watched
}

/** Starts only the mock, so that a fault can precede the exporter's start. */
export async function prepareWatch(service: Service, flags: readonly string[] = []) {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'performance', 'Date'] })
  const mock = await ServiceMock.start(service)
  const alerts: Alert[] = []
  const receiver = http.createServer((request, response) => {
    void json(request).then((body) => {
      alerts.push(...(body as { alerts: Alert[] }).alerts)
      response.end()
    })
  })
  await once(receiver.listen(0, '127.0.0.1'), 'listening')
  const webhook = `--alert.webhook=http://127.0.0.1:${(receiver.address() as AddressInfo).port}/`
  const server = `--kafka.server=${mock.bootstrap}`
  const configWith = (more: readonly string[]) => {
    const loaded = loadConfig([server, webhook, ...flags, ...more], {})
    if (!loaded.ok) throw new Error(loaded.message)
    return loaded.config
  }
  const warnings: string[] = []
  const logger = pino({ level: 'warn', base: null, timestamp: false }, { write: (line) => warnings.push(line) })
  const cluster = createCluster(configWith([]), {
    logger,
    build: buildInfo,
    onOtherCluster: ({ now }) => warnings.push(`another cluster: ${now}`),
  })

  let isOver = false
  /** Jumps from timer to timer, and lets the sockets fall quiet after each. */
  const finish = async <T>(work: Promise<T>): Promise<T> => {
    const progress = { isDone: false }
    void Promise.allSettled([work]).then(() => (progress.isDone = true))
    while (!isOver) {
      for (let quiet = 0; quiet < quietIterations; quiet++) {
        const before = mock.activity
        await nextIteration()
        if (mock.activity !== before) quiet = 0
      }
      if (progress.isDone) return work
      vi.advanceTimersToNextTimer()
    }
    throw new Error('the test is over, and the clock belongs to the next one')
  }
  onTestFinished(async () => {
    await finish(Promise.all([cluster.stop(), mock.stop()]))
    isOver = true
    receiver.close()
    vi.useRealTimers()
  })
  const pass = (seconds: number) => finish(new Promise((resolve) => setTimeout(resolve, seconds * 1_000)))

  const scrapes: string[] = []
  return {
    mock,
    view: cluster.view,
    alerts,
    warnings,
    scrapes,
    start: () => cluster.start(),
    reload: (more: readonly string[]) => finish(cluster.reconfigure(configWith(more))),
    finish,
    /** Lets time pass without a scrape. */
    pass,
    /** Lets time pass, and returns the last scrape. */
    run: async (seconds: number): Promise<string> => {
      for (let passed = 0; passed < seconds; passed += scrapeSeconds) {
        await pass(scrapeSeconds)
        scrapes.push(await text(Readable.from(cluster.view.render())))
      }
      return scrapes.at(-1) ?? ''
    },
    async check(...more: readonly string[]): Promise<CheckResult> {
      const out = new PassThrough()
      const printed = text(out)
      await finish(runCheck([server, '--format=json', ...flags, ...more], { out, err: new PassThrough(), env: {} }))
      out.end()
      return JSON.parse(await printed) as CheckResult
    },
  }
}
