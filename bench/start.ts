/** `npm run bench -- start`: what probes and scrapes get while an exporter starts under a CPU limit. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { get as httpGet } from 'node:http'
import { get as httpsGet } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { z } from 'zod'
import { mainOf, type Exporter } from '../testbed/exporter/exporter.ts'
import { startFakeCluster } from '../testbed/fake-kafka/cluster/start.ts'
import { formatSpread, formatTable, median, spreadOf } from './figures.ts'
import { launchMeasured } from './launch.ts'
import { count, positive, readOptions } from './options.ts'
import { limitCpu } from '../testbed/helpers/cpu-limit.ts'
import { mebibyte, usageOf } from './usage.ts'

const help = `Starts exporters under a CPU limit, with and without TLS, against a small fake cluster. Reports the time until /healthz
responds, the slowest probe from then until the first scrape ends, and when that scrape ends. It is sent as soon as /healthz
responds. The exporters run without NODE_EXTRA_CA_CERTS. Needs root on Linux, and openssl.

  npm run bench -- start [--cores 0.1] [--rounds 3] [--node PATH] [--beside DIR]... [--peer PATH]

  --node PATH   the Node.js binary that runs the exporters
  --beside DIR  another built checkout to compare with
  --peer PATH   a kafka_exporter binary`

const options = readOptions(
  help,
  z.object({
    cores: positive.default(0.1),
    rounds: count.min(1).default(3),
    node: z.string().default(process.execPath),
    beside: z.array(z.string()).default([]),
    peer: z.string().optional(),
  }),
)
const deadlineMs = 120_000
const connectEveryMs = 20
/** The pause between probes. More frequent ones would take a noticeable share of the CPU limit. */
const probePauseMs = 250

interface Start {
  readonly healthyMs: number
  readonly slowestProbeMs: number
  readonly scrapedMs: number
  readonly rssMiB: number
}

const directory = mkdtempSync(join(tmpdir(), 'kafka-ha-start-'))
const cluster = await startFakeCluster({ brokers: 3, partitions: 100 })
try {
  const rows = [
    ['min / median / max', '/healthz responds', 'slowest probe', 'first scrape ends', 'RSS then'],
    ...(await compare('http', [])),
    ...(await compare('https', tlsFlags())),
  ]
  console.log(formatTable(rows).join('\n'))
} finally {
  await cluster.stop()
  rmSync(directory, { recursive: true })
}
process.exit()

function tlsFlags(): readonly string[] {
  const [cert, key] = [join(directory, 'cert.pem'), join(directory, 'key.pem')]
  const request = 'req -x509 -newkey rsa:2048 -nodes -subj /CN=localhost'.split(' ')
  execFileSync('openssl', [...request, '-out', cert, '-keyout', key], { stdio: 'ignore' })
  return ['--server.tls.enabled', `--server.tls.cert-file=${cert}`, `--server.tls.key-file=${key}`]
}

/** Alternates between the programs, so that a change of the machine's load affects all alike. */
async function compare(scheme: string, flags: readonly string[]): Promise<readonly string[][]> {
  const commands = ['.', ...options.beside].map((build) => [options.node, mainOf(build)])
  if (options.peer !== undefined) commands.push([options.peer])
  const results = commands.map((command) => ({ command, starts: [] as Start[] }))
  for (let round = 0; round < options.rounds; round++)
    for (const { command, starts } of results) starts.push(await startLimited(command, scheme, flags))
  return results.map(({ command, starts }) => [
    `${command.at(-1)}, ${scheme}`,
    formatSpread(spreadOf(starts.map(({ healthyMs }) => healthyMs))),
    formatSpread(spreadOf(starts.map(({ slowestProbeMs }) => slowestProbeMs))),
    formatSpread(spreadOf(starts.map(({ scrapedMs }) => scrapedMs))),
    `${median(starts.map(({ rssMiB }) => rssMiB)).toFixed(0)} MiB`,
  ])
}

async function startLimited(command: readonly string[], scheme: string, flags: readonly string[]): Promise<Start> {
  const servers = cluster.ports.map((port) => `--kafka.server=127.0.0.1:${port}`)
  const exporter = await launchMeasured([...servers, ...flags], {
    // The shell waits for a line, so that the limit applies from the program's first instruction.
    command: ['sh', '-c', 'read -r line && exec "$@"', 'sh', ...command],
    stdin: 'pipe',
    env: { NODE_EXTRA_CA_CERTS: undefined },
  })
  const removeLimit = limitCpu(exporter.pid, options.cores)
  try {
    exporter.child.stdin?.end('\n')
    return await observe(exporter, `${scheme}://${new URL(exporter.url).host}`)
  } finally {
    await exporter.stop('SIGKILL')
    removeLimit()
  }
}

async function observe(exporter: Exporter, origin: string): Promise<Start> {
  const startedAt = performance.now()
  await exporter.waitUntilReady(() => timeOf(`${origin}/healthz`), deadlineMs, connectEveryMs)
  const healthyMs = performance.now() - startedAt
  const probesMs: number[] = []
  const scraped = new AbortController()
  const probe = async (): Promise<void> => {
    while (!scraped.signal.aborted) {
      probesMs.push(await timeOf(`${origin}/healthz`))
      await pause(probePauseMs)
    }
  }
  const [scrapeMs] = await Promise.all([timeOf(`${origin}/metrics`).finally(() => scraped.abort()), probe()])
  const rssMiB = usageOf(exporter.pid).rssBytes / mebibyte
  return { healthyMs, slowestProbeMs: Math.max(...probesMs), scrapedMs: healthyMs + scrapeMs, rssMiB }
}

/** Times one request on a new connection, as the kubelet makes it. Rejects unless the status is 200. */
function timeOf(url: string): Promise<number> {
  const get = url.startsWith('https:') ? httpsGet : httpGet
  const sentAt = performance.now()
  return new Promise((resolve, reject) => {
    get(url, { agent: false, rejectUnauthorized: false, signal: AbortSignal.timeout(deadlineMs) }, (response) => {
      if (response.statusCode !== 200) reject(new Error(`${url} responded with ${response.statusCode}`))
      response.on('error', reject).on('end', () => resolve(performance.now() - sentAt))
      response.resume()
    }).on('error', reject)
  })
}
