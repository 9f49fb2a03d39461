/** `npm run bench -- availability`: the cost of the page, the route and the command for last month's availability. */
import { parseArgs } from 'node:util'
import { AvailabilityWatch } from '../testbed/scenes/availability-watch.ts'
import { depsOf } from '../testbed/scenes/page-scenes.ts'
import { ClusterScene } from '../testbed/scenes/cluster-scene.ts'
import { formatTable, median } from './figures.ts'
import { startTimedServer } from './timed-server.ts'

const help = `The server's CPU time and the bytes on the wire for last month's availability, at 600, 6,000 and 60,000 partitions
in topics of 6. The history is the worst case: on each of 66 days, every topic had downtime of its own length. Also the
command's CPU time, and the size of this history in the state file. Needs bash.

  npm run bench -- availability [--requests N] [--check]

  --requests N   for each path, default 15
  --check        exit code 1 if a median exceeds 60 ms, a response 30 kB, or the command 150 ms
  --help`

const budget = { ms: 60, bytes: 30_000, commandMs: 150 }
const paths = [
  '/availability?period=last-month',
  '/api/v1/availability?period=last-month',
  '/api/v1/availability?period=last-month&topic=events.of.tenant-7',
  '/incidents',
]

const { values } = parseArgs({
  options: {
    requests: { type: 'string', default: '15' },
    check: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
})

if (values.help) console.log(help)
else for (const partitions of [600, 6_000, 60_000]) await bench(partitions, Number(values.requests))

function worstHistory(names: readonly string[]): AvailabilityWatch {
  const watch = new AvailabilityWatch('2026-06-27T12:00Z').lists(names)
  for (let day = 0; day < 66; day++) {
    if (day > 0) watch.passDays(1)
    watch.incident(
      new Map(names.map((name, i) => [name, 1_000 + ((i * 7_919 + day * 104_729) % 60_000)])),
      day % 7 === 0,
    )
  }
  return watch
}

async function bench(partitions: number, requests: number): Promise<void> {
  const names = Array.from({ length: partitions / 6 }, (_, index) => `events.of.tenant-${index}`)
  const cluster = new ClusterScene({ brokers: 12, topics: Object.fromEntries(names.map((name) => [name, 6])) })
  const deps = depsOf(cluster.store)
  cluster.run(4)
  const watch = worstHistory(names)
  const server = await startTimedServer({ ...deps, ...watch.deps })
  const rows: string[][] = []
  const report = (name: string, ms: number, bytes: number | undefined, isMet: boolean): void => {
    const size = bytes === undefined ? '' : `${(bytes / 1_000).toFixed(1)} kB`
    rows.push([name, `${ms.toFixed(1)} ms`, size, isMet ? '' : 'OVER BUDGET'])
    if (!isMet && values.check) process.exitCode = 1
  }
  for (const path of paths) {
    const times: number[] = []
    let bytes = 0
    for (let round = 0; round < requests; round++) {
      // A new state for each request, as in production.
      cluster.probe()
      const response = await server.request(path)
      bytes = response.bytes
      times.push(response.ms)
    }
    report(path, median(times), bytes, median(times) <= budget.ms && bytes <= budget.bytes)
  }
  const commandTimes: number[] = []
  for (let round = 0; round < 5; round++) {
    const { ms, hasFailed } = await server.command('availability', '--period=last-month')
    if (hasFailed) throw new Error('the command has failed')
    commandTimes.push(ms)
  }
  report('the command', median(commandTimes), undefined, median(commandTimes) <= budget.commandMs)
  await server.stop()
  console.log(`\n${partitions} partitions; ${(watch.saved.length / 1e6).toFixed(2)} MB in the state file`)
  console.log(formatTable(rows).join('\n'))
}
