/** `npm run bench -- kubernetes`: what the Lease and the watch on pods cost in calm times. */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { fetchText } from '../testbed/exporter/fetch-text.ts'
import { FakeKafka } from '../testbed/kubernetes/fake-kafka.ts'
import { Plane } from '../testbed/kubernetes/plane.ts'
import { World } from '../testbed/kubernetes/world.ts'
import { cpuSeconds, usageOf, mebibyte } from './usage.ts'

const help = `Memory, CPU and requests to a real API server in calm times. Releases of the chart run side by side, with and without
the rights for the Lease and the pods. Each has two replicas, the webhook and a fake cluster, and is scraped every 15 s.
Figures are the mean of the two replicas. Needs root on Linux.

  npm run bench -- kubernetes [--seconds N] [--pods N]

  --seconds N   length of the measurement, after a minute of warm-up; default 300
  --pods N      other pods in the brokers' namespace of the third release, default 1000`

const scrapeEverySeconds = 15
const warmUpSeconds = 60
const replicas = 2

interface Release {
  readonly title: string
  readonly world: World
  /** The process ids. They are read only once, so that a restart fails the bench. */
  readonly pids: readonly number[]
}

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '300' },
    pods: { type: 'string', default: '1000' },
    help: { type: 'boolean' },
  },
})
if (values.help === true) console.log(help)
else {
  const plane = await Plane.start()
  await measure(plane, Number(values.seconds), Number(values.pods)).finally(() => plane.stop())
}
process.exit()

async function measure(plane: Plane, seconds: number, pods: number): Promise<void> {
  const crowded = await World.create(plane, 'crowded')
  const crowdedKafka = await FakeKafka.start(crowded)
  await addPods(crowded, pods)
  const [without, plain] = [await World.create(plane, 'without'), await World.create(plane, 'plain')]
  const releases = await Promise.all([
    install('without rights', without, await FakeKafka.start(without), false),
    install('Lease and pods', plain, await FakeKafka.start(plain), true),
    install(`with ${pods} other pods`, crowded, crowdedKafka, true),
  ])
  await scrape(releases, warmUpSeconds)
  const since = Date.now()
  const cpuBefore = releases.map((release) => mean(release, cpuSeconds))
  await scrape(releases, seconds)
  const minutes = (Date.now() - since) / 60_000

  console.log(
    '| each replica | RSS (MiB) | peak (MiB) | CPU (ms/min) | requests/min |\n| --- | --- | --- | --- | --- |',
  )
  for (const [index, release] of releases.entries()) {
    const cells = [
      release.title,
      mean(release, (pid) => usageOf(pid).rssBytes / mebibyte).toFixed(1),
      mean(release, (pid) => usageOf(pid).peakBytes / mebibyte).toFixed(1),
      (((mean(release, cpuSeconds) - (cpuBefore[index] ?? 0)) * 1_000) / minutes).toFixed(0),
      requestRates(release.world, since, minutes),
    ]
    console.log(`| ${cells.join(' | ')} |`)
  }
}

/**
 * Adds pods that are never scheduled, so that they cost only their API objects. The padding brings each to the size of
 * a usual pod.
 */
async function addPods({ plane, namespace }: World, count: number): Promise<void> {
  const annotations = { padding: 'x'.repeat(4_000) }
  const spec = { schedulerName: 'none', containers: [{ name: 'other', image: 'other' }] }
  for (let index = 0; index < count; index++)
    await plane.api.create(`/api/v1/namespaces/${namespace}/pods`, {
      metadata: { name: `other-${index}`, annotations },
      spec,
    })
}

async function install(title: string, world: World, { bootstrap }: FakeKafka, hasRights: boolean): Promise<Release> {
  const evictions = { enabled: true, namespaces: [world.namespace], failurePolicy: 'Fail' }
  await world.install({ replicas, evictions, rbac: { create: hasRights }, config: { kafka: { server: bootstrap } } })
  return { title, world, pids: world.exporters().flatMap((pod) => world.plane.kubelet.pidOf(pod) ?? []) }
}

async function scrape(releases: readonly Release[], seconds: number): Promise<void> {
  for (let left = seconds; left > 0; left -= scrapeEverySeconds) {
    await sleep(scrapeEverySeconds * 1_000)
    for (const { status } of releases.flatMap(({ world }) => world.exporters()))
      await fetchText(`http://${status.podIP ?? ''}:10308/metrics`, false, AbortSignal.timeout(10_000))
  }
}

function mean({ pids }: Release, valueOf: (pid: number) => number): number {
  return pids.reduce((sum, pid) => sum + valueOf(pid), 0) / pids.length
}

/** The exporter's requests a minute for each replica, by verb and resource, from the API server's audit log. */
function requestRates({ plane, exporterNamespace }: World, since: number, minutes: number): string {
  const kinds = plane.audit
    .requests()
    .filter(({ user, receivedAt }) => user.includes(`:${exporterNamespace}:`) && receivedAt >= since)
    .map(({ verb, resource }) => `${verb} ${resource}`)
  const rateOf = (kind: string): number => kinds.filter((other) => other === kind).length / replicas / minutes
  const rates = [...new Set(kinds)].sort().map((kind) => `${rateOf(kind).toFixed(1)} ${kind}`)
  return rates.length === 0 ? 'none' : rates.join(', ')
}
