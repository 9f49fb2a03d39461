/** `npm run bench -- changes`: the pages, routes and commands that show changes, before and after most topics change at once. */
import { readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import type { ChangeListJson } from '../src/answers/status/changes-json.ts'
import type { IncidentListJson } from '../src/outputs/report/json.ts'
import { FakeCluster } from '../testbed/fake-kafka/cluster/cluster.ts'
import { run } from '../testbed/fake-kafka/cluster/commands.ts'
import { OFFSETS_TOPIC } from '../testbed/fake-kafka/cluster/named-groups.ts'
import { healthyTopics, logEnd, type TopicState } from '../testbed/fake-kafka/cluster/state.ts'
import type { Exporter } from '../testbed/exporter/exporter.ts'
import { evidenceDirectory } from '../testbed/helpers/evidence.ts'
import { waitUntil } from '../testbed/helpers/wait.ts'
import { formatTable, median } from './figures.ts'
import { launchMeasured } from './launch.ts'
import { download, timeCommand } from './timed-server.ts'

const help = `The built exporter watches a fake cluster of six brokers. One topic has a sixth of the partitions, and the others are in up to
10,000 topics. Then a config of every topic changes, and a group's offsets in the large topic are reset. Prints the CPU time of
the exporter's main thread and the size on the wire for each page and route, before and after that. Needs Linux and bash.

  npm run bench -- changes [--partitions N]... [--requests N] [--check]

  --partitions N  default 6000 and 60000
  --requests N    for each page, default 9
  --check         exit code 1 if a median exceeds 60 ms, a page 30 kB, or a command 150 ms
  --help`

const budget = { ms: 60, bytes: 30_000, commandMs: 150 }
const deadlineMs = 600_000
const largeTopic = 'clickstream'

const { values } = parseArgs({
  options: {
    partitions: { type: 'string', multiple: true, default: ['6000', '60000'] },
    requests: { type: 'string', default: '9' },
    check: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
})

if (values.help) console.log(help)
else for (const partitions of values.partitions) await bench(Number(partitions))
process.exit()

async function bench(partitions: number): Promise<void> {
  const large = Math.round(partitions / 6)
  const shape = {
    brokers: 6,
    replicas: 3,
    partitions: partitions - large,
    topicPartitions: Math.ceil(partitions / 12_000),
  }
  const named = (name: string, count: number): TopicState[] =>
    healthyTopics({ ...shape, partitions: count, topicPartitions: count }).map((topic) => ({ ...topic, name }))
  const small = healthyTopics(shape)
  const topics = [...small, ...named(largeTopic, large), ...named(OFFSETS_TOPIC, 1)]
  const commits = Array.from({ length: large }, (_, partition) => logEnd(partition, -100))
  const namedGroups = [{ id: 'billing', topic: largeTopic, hasMember: false, commits }]
  const options = { ...shape, topics, namedGroups, port: 0 }
  const cluster = await FakeCluster.start({ ...options, versions: '3.9', mode: 'zookeeper', order: 'stable' })
  const stateFile = join(evidenceDirectory('bench-changes'), 'state.json')
  const servers = cluster.state.brokers.map(({ host, port }) => `--kafka.server=${host}:${port}`)
  const exporter = await launchMeasured([...servers, `--state.file=${stateFile}`])
  const json = async <T>(path: string): Promise<T> => (await exporter.json(path)) as T
  const until = (what: string, holds: () => Promise<boolean>): Promise<void> =>
    waitUntil(what, holds, deadlineMs, 2_000)
  const last = small.at(-1)?.name ?? ''
  await exporter.waitUntilReady(() => exporter.text('/groups?group=billing'), deadlineMs, 1_000)
  await until('all configs are read', async () => {
    const minIsrs = (await exporter.text('/metrics')).match(/^kafka_ha_topic_min_insync_replicas\{/gm)
    return minIsrs?.length === topics.length
  })
  const paths = [
    '/',
    '/api/v1/status',
    '/api/v1/changes',
    `/api/v1/changes?topic=${last}`,
    `/topics?topic=${last}`,
    '/groups?group=billing',
  ]
  await measure(`${partitions} partitions in ${topics.length} topics, no change`, exporter, paths, last)

  // The shrunken ISR begins an incident. The request for a restart plan makes the exporter read all configs at once.
  await run(cluster, JSON.stringify({ do: 'topics', set: { uncleanElection: true } }))
  for (const partition of commits.keys()) commits[partition] = logEnd(partition, 0)
  await run(
    cluster,
    JSON.stringify({ do: 'partitions', where: { topic: largeTopic, partition: 0 }, set: { isr: 'leader' } }),
  )
  await exporter.json('/api/v1/restart-plan')
  const changes = async (query = '') => (await json<ChangeListJson>(`/api/v1/changes${query}`)).changes
  await until('all changes are recorded', async () => {
    const total = (await changes()).reduce((sum, { items, moreItems }) => sum + items.length + moreItems, 0)
    return total === topics.length + 1
  })
  const { href } = (await changes('?group=billing'))[0]?.undo ?? {}
  const newestIncident = async () => (await json<IncidentListJson>('/api/v1/incidents')).incidents[0]
  await until('the incident has begun', async () => (await newestIncident()) !== undefined)
  const { id } = (await newestIncident()) ?? {}
  const further = [
    '/api/v1/changes?group=billing',
    `/${href}`,
    `/incidents/${id}`,
    `/incidents/${id}.md`,
    '/api/v1/incidents',
  ]
  await measure(
    `after ${topics.length} topics and ${large} offsets have changed`,
    exporter,
    [...paths, ...further],
    last,
  )
  for (const { text } of await changes()) console.log(text)
  await exporter.stop()
  const part = /^"changes": .*?(?=^"changesWatched")/ms.exec(readFileSync(stateFile, 'utf8'))?.[0] ?? ''
  console.log(
    `The changes take ${Math.round(part.length / 1_000)} of ${Math.round(statSync(stateFile).size / 1_000)} kB in the state file.`,
  )
  for (const { listener } of cluster.brokers) listener.kill()
}

async function measure(title: string, exporter: Exporter, paths: readonly string[], topic: string): Promise<void> {
  const cpuMs = (): number => Number.parseInt(readFileSync(`/proc/${exporter.pid}/schedstat`, 'utf8')) / 1e6
  const { origin } = new URL(exporter.url)
  const pages = paths.map((path) => ({ path, times: [] as number[], bytes: 0 }))
  const commands = [['status'], ['status', `--topic=${topic}`]].map((args) => ({ args, times: [] as number[] }))
  for (let round = 0; round < Number(values.requests); round++) {
    for (const page of pages) {
      const before = cpuMs()
      const { statusCode, bytes } = await download(origin + page.path)
      if (statusCode !== 200) throw new Error(`${page.path} responded with ${statusCode}`)
      page.times.push(cpuMs() - before)
      page.bytes = bytes
    }
    for (const { args, times } of commands)
      times.push((await timeCommand([process.execPath, 'dist/main.js', ...args, origin])).ms)
  }
  const rows = [
    // The file of former offsets is a download, and has no limit on its size.
    ...pages.map(({ path, times, bytes }) =>
      row(path, times, budget.ms, bytes, path.includes('former-offsets') ? Infinity : budget.bytes),
    ),
    ...commands.map(({ args, times }) => row(`${args.join(' ')} (its own process)`, times, budget.commandMs)),
  ]
  console.log(`\n${title}\n${formatTable([['', 'median ms', 'max ms', 'kB', ''], ...rows]).join('\n')}`)
}

function row(name: string, times: readonly number[], maxMs: number, bytes?: number, maxBytes = Infinity): string[] {
  const isMissed = !(median(times) <= maxMs && (bytes ?? 0) <= maxBytes)
  if (isMissed && values.check) process.exitCode = 1
  const size = bytes === undefined ? '' : (bytes / 1_000).toFixed(1)
  return [name, median(times).toFixed(1), Math.max(...times).toFixed(0), size, isMissed ? 'OVER BUDGET' : '']
}
