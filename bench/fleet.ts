/** `npm run bench -- fleet`: memory, CPU and detection time of one exporter for many small clusters. */
import { mkdtempSync, rmSync } from 'node:fs'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import type { Exporter } from '../testbed/exporter/exporter.ts'
import { startFakeCluster, type RunningFake } from '../testbed/fake-kafka/cluster/start.ts'
import { waitUntil } from '../testbed/helpers/wait.ts'
import { detectKill, slowestOf, type Detection } from './fleet/detection.ts'
import { clusterName, clustersAt, FleetExporter, smallCluster } from './fleet/exporter.ts'
import { launchMeasured } from './launch.ts'
import { cpuSeconds, mebibyte, memoryOf } from './usage.ts'

const help = `One exporter on many fake clusters (3 brokers, 60 partitions and 5 groups each, with moving offsets), each scraped every
15 s: memory and CPU at calm pace, and the time until a killed broker is shown.

  npm run bench -- fleet [--clusters N[,N...]] [--seconds N] [--peer PATH] [--command 'NODE MAIN']

  --clusters LIST        default 20,100
  --seconds N            length of the calm measurement, default 60
  --peer PATH            a kafka_exporter binary: one for each cluster runs beside ours, for up to 20 clusters
  --command 'NODE MAIN'  another build or Node version, or Node's flags: 'node --cpu-prof dist/main.js'`

const alertLastsMs = 60_000
const scrapeEveryMs = 15_000
const peerDeadlineMs = 60_000
const maxPeers = 20
const kills = 5

const { values } = parseArgs({
  options: {
    clusters: { type: 'string', default: '20,100' },
    seconds: { type: 'string', default: '60' },
    peer: { type: 'string' },
    command: { type: 'string' },
    help: { type: 'boolean' },
  },
})
if (values.help === true) console.log(help)
else for (const count of values.clusters.split(',')) await measure(Number(count))
process.exit()

async function measure(count: number): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'fleet-'))
  const fake = await startFakeCluster({ ...smallCluster, clusters: count })
  const settings = { clusters: clustersAt(fake.servers) }
  const exporter = await FleetExporter.start({ directory, settings, command: values.command?.split(' ') })
  await exporter.waitUntilOk()
  const peers = values.peer === undefined || count > maxPeers ? [] : await startPeers(values.peer, fake)
  const peerPids = peers.map(({ pid }) => pid)

  await scrapeFor(alertLastsMs + scrapeEveryMs, fake, exporter, peers)
  const [ourUsage, theirUsage] = [meter([exporter.pid]), meter(peerPids)]
  const scrapes = await scrapeFor(Number(values.seconds) * 1_000, fake, exporter, peers)
  const [ours, theirs] = [ourUsage(), theirUsage()]
  console.log(`${count} clusters, load of the machine ${loadavg()[0]?.toFixed(1) ?? ''}`)
  console.log(
    `  of ${scrapes.count} scrapes, ${scrapes.oursIncomplete} of ours and ${scrapes.theirsIncomplete} of theirs lacked consumer lag`,
  )
  print('kafka-ha-exporter', ours)
  if (peers.length > 0) {
    print(`${count} kafka_exporters`, theirs)
    const ratio = (key: keyof Usage): string => (ours[key] / theirs[key]).toFixed(2)
    console.log(`  ours / theirs: RSS ${ratio('rss')}, PSS ${ratio('pss')}, CPU ${ratio('cpu')}`)
  }
  for (const { child } of peers) child.kill('SIGTERM')

  const detections: Detection[] = []
  for (let index = 0; index < Math.min(kills, count); index++) {
    detections.push(await detectKill(exporter, fake, index))
  }
  console.log(`  ${slowestOf(detections)}`)
  await exporter.stop()
  await fake.stop()
  rmSync(directory, { recursive: true })
}

/** Memory in MiB, and CPU in percent of a core. */
type Usage = Readonly<Record<'rss' | 'pss' | 'cpu', number>>

/** Returns a function that gives the processes' memory at that time, and their CPU since this call. */
function meter(pids: readonly number[]): () => Usage {
  const sum = (of: (pid: number) => number): number => pids.reduce((total, pid) => total + of(pid), 0)
  const [startedAt, cpuBefore] = [performance.now(), sum(cpuSeconds)]
  return () => ({
    rss: sum((pid) => memoryOf(pid).rssBytes) / mebibyte,
    pss: sum((pid) => memoryOf(pid).pssBytes) / mebibyte,
    cpu: ((sum(cpuSeconds) - cpuBefore) / ((performance.now() - startedAt) / 1_000)) * 100,
  })
}

function print(name: string, { rss, pss, cpu }: Usage): void {
  console.log(
    `  ${name.padEnd(20)} RSS ${rss.toFixed(0)} MiB, PSS ${pss.toFixed(0)} MiB, ${cpu.toFixed(2)} % of a core`,
  )
}

/** An exporter that could not read the cluster would look cheap, so incomplete scrapes are counted. */
interface Scrapes {
  count: number
  oursIncomplete: number
  theirsIncomplete: number
}

/** Spreads the scrapes over the interval, as Prometheus does. */
async function scrapeFor(
  ms: number,
  fake: RunningFake,
  exporter: FleetExporter,
  peers: readonly Exporter[],
): Promise<Scrapes> {
  const scrapes: Scrapes = { count: 0, oursIncomplete: 0, theirsIncomplete: 0 }
  const count = fake.servers.length
  const startedAt = performance.now()
  for (let turn = 0; performance.now() - startedAt < ms; turn++) {
    const index = turn % count
    await fake.send({ do: 'advance', by: 100 }, index)
    if (index === 0) await exporter.text('/metrics')
    scrapes.count++
    if (!(await hasLag(exporter.text(`/clusters/${clusterName(index)}/metrics`)))) scrapes.oursIncomplete++
    const peer = peers[index]
    if (peer !== undefined && !(await hasLag(peer.text('/metrics', peerDeadlineMs)))) scrapes.theirsIncomplete++
    await sleep(Math.max(0, startedAt + ((turn + 1) * scrapeEveryMs) / count - performance.now()))
  }
  return scrapes
}

async function hasLag(scrape: Promise<string>): Promise<boolean> {
  return (await scrape.catch(() => '')).includes('\nkafka_consumergroup_lag{')
}

async function startPeers(program: string, { servers }: RunningFake): Promise<readonly Exporter[]> {
  const peers = await Promise.all(
    servers.map((brokers) => {
      const flags = brokers.map((broker) => `--kafka.server=${broker}`)
      return launchMeasured(flags, { name: 'kafka_exporter', command: [program] })
    }),
  )
  for (const peer of peers)
    await waitUntil(peer.url, async () => (await peer.text('/metrics', peerDeadlineMs)) !== '', 30_000)
  return peers
}
