/** `npm run bench -- memory`: the exporter's resident memory by number of partitions, while a broker fails and returns. */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { mainOf, type Exporter } from '../testbed/exporter/exporter.ts'
import { startFakeCluster } from '../testbed/fake-kafka/cluster/start.ts'
import { fetchText } from '../testbed/exporter/fetch-text.ts'
import { launchMeasured } from './launch.ts'
import { usageOf } from './peers/measure.ts'
import { formatTable } from './peers/report.ts'
import { median } from './requests.ts'

const help = `Memory of the built exporter on a fake cluster of 12 brokers with three replicas: healthy, while a broker is dead and
its partitions are led by others, and after it has come back. Scraped every 5 s.

  npm run bench -- memory [--partitions N[,N...]] [--groups N] [--seconds N] [--rounds N] [--node PATH] [--cgroup DIRECTORY] [--beside DIR]...

  --partitions LIST    default 1000,10000,50000,100000
  --groups N           consumer groups with 50 commits each, default 0
  --seconds N          length of each of the three states, default 30
  --rounds N           how often the broker dies and comes back, default 1
  --node PATH          the Node.js binary that runs the exporter
  --cgroup DIRECTORY   runs the exporter in this control group, which you have made and given a memory limit
  --beside DIR         another built checkout, which is measured after this one at each size`

const scrapeEveryMs = 5_000
/** Prometheus' default scrape_timeout. */
const scrapeDeadlineMs = 10_000
const mebibyte = 1_048_576

const { values } = parseArgs({
  options: {
    partitions: { type: 'string', default: '1000,10000,50000,100000' },
    groups: { type: 'string', default: '0' },
    seconds: { type: 'string', default: '30' },
    rounds: { type: 'string', default: '1' },
    node: { type: 'string', default: process.execPath },
    cgroup: { type: 'string' },
    beside: { type: 'string', multiple: true, default: [] },
    help: { type: 'boolean' },
  },
})
if (values.help === true) console.log(help)
else {
  const rows = [
    ['partitions', 'healthy', 'broker dead', 'broker back', 'peak', 'failed scrapes', "groups' poll", 'build'],
  ]
  for (const partitions of values.partitions.split(','))
    for (const build of ['.', ...values.beside]) rows.push(await measure(Number(partitions), build))
  console.log("Resident memory is in MiB. The groups' poll is the median while healthy, in ms.")
  console.log(formatTable(rows).join('\n'))
}
process.exit()

async function measure(partitions: number, build: string): Promise<string[]> {
  const cluster = await startFakeCluster({ brokers: 12, partitions, groups: values.groups, 'group-commits': 50 })
  const servers = cluster.ports.map((broker) => `--kafka.server=127.0.0.1:${broker}`)
  const exporter = await startExporter(servers, build)
  try {
    const healthy = await watch(exporter)
    let dead = healthy
    let back = healthy
    let failed = healthy.failed
    for (let round = 0; round < Number(values.rounds); round++) {
      await cluster.send({ do: 'kill', broker: 3, elect: true })
      dead = await watch(exporter)
      await cluster.send({ do: 'revive', broker: 3 })
      back = await watch(exporter)
      failed += dead.failed + back.failed
    }
    const sizes = [healthy.bytes, dead.bytes, back.bytes, usageOf(exporter.pid).peakBytes]
    const mebibytes = sizes.map((bytes) => (bytes / mebibyte).toFixed(0))
    const poll = values.groups === '0' ? '' : (median(healthy.groupPolls) * 1_000).toFixed(0)
    return [String(partitions), ...mebibytes, String(failed), poll, build]
  } finally {
    await exporter.stop()
    await cluster.stop()
  }
}

function startExporter(flags: readonly string[], build: string): Promise<Exporter> {
  // The process joins the cgroup before exec, so that start-up allocations count and Node sizes its heap by the limit.
  const inGroup = ['-c', 'echo $$ >"$0/cgroup.procs" && exec "$@"', values.cgroup ?? '']
  const wrapper = values.cgroup === undefined ? [] : ['sh', ...inGroup]
  return launchMeasured(flags, { command: [...wrapper, values.node, mainOf(build)] })
}

interface Watched {
  readonly bytes: number
  readonly failed: number
  /** The duration of the groups' last poll at each scrape, in seconds. */
  readonly groupPolls: readonly number[]
}

/** Scrapes the exporter for `--seconds`. Rejects if the exporter exits, for example after exceeding its cgroup's limit. */
async function watch(exporter: Exporter): Promise<Watched> {
  let failed = 0
  const groupPolls: number[] = []
  for (let left = Number(values.seconds) * 1_000; left > 0; left -= scrapeEveryMs) {
    await sleep(scrapeEveryMs)
    if (!exporter.isRunning) throw new Error('the exporter has exited')
    const text = await fetchText(exporter.url, false, AbortSignal.timeout(scrapeDeadlineMs)).catch(() => undefined)
    if (text === undefined) failed++
    const [, poll] = /^kafka_ha_source_duration_seconds\{source="groups"\} (\S+)/m.exec(text ?? '') ?? []
    if (poll !== undefined) groupPolls.push(Number(poll))
  }
  return { bytes: usageOf(exporter.pid).rssBytes, failed, groupPolls }
}
