/** `npm run bench -- topics`: the time and size of the pages, routes and command for topics, and of the search. */
import { parseArgs } from 'node:util'
import { largeTopic, manyTopics } from '../testbed/scenes/topic-scenes.ts'
import { formatTable, median } from './figures.ts'
import { startTimedServer } from './timed-server.ts'

const help = `The server's CPU time and the size on the wire of each page and route for topics, on simulated clusters that are calm,
and that have lost a third of their brokers. One topic has a tenth of the partitions, but 5,000 from 6,000 partitions on.
There is a consumer group for every 10 partitions, and each reads that topic. Needs bash.

  npm run bench -- topics [--partitions N]... [--requests N] [--check]

  --partitions N  default 600, 6000 and 60000
  --requests N    for each page, with a poll of every source before each round, default 9
  --check         exit code 1 if a median exceeds 60 ms or a size 30 kB, or if the command takes 150 ms
  --help`

const budget = { ms: 60, bytes: 30_000, commandMs: 150 }

const unknownTopic = '/topics?topic=events.of.tennant-17'
const paths = [
  '/topics',
  '/topics?broker=1&page=2',
  `/topics?topic=${largeTopic}`,
  unknownTopic,
  '/search?q=e',
  '/search?q=tenant-17',
  '/search?q=events.of.tennant-17',
  '/groups?group=service-7',
  `/incidents?topic=${largeTopic}`,
  '/api/v1/topics',
  `/api/v1/topic?topic=${largeTopic}`,
]

const { values } = parseArgs({
  options: {
    partitions: { type: 'string', multiple: true, default: ['600', '6000', '60000'] },
    requests: { type: 'string', default: '9' },
    check: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
})

if (values.help) console.log(help)
else for (const partitions of values.partitions) await bench(Number(partitions), Number(values.requests))

async function bench(partitions: number, requests: number): Promise<void> {
  const { cluster, deps } = manyTopics(partitions)
  const server = await startTimedServer(deps)
  for (const down of [0, cluster.ids.length / 3]) {
    cluster.kill(...cluster.ids.slice(0, down)).run(14)
    const pages = paths.map((path) => ({ path, times: [] as number[], bytes: 0 }))
    const commandTimes: number[] = []
    for (let round = 0; round < requests; round++) {
      cluster.run(2)
      // Each round begins with another page, because the first one pays for judging the new poll.
      for (const page of [...pages.slice(round), ...pages.slice(0, round)]) {
        cluster.probe()
        const { ms, bytes } = await server.request(page.path, { status: page.path === unknownTopic ? 404 : 200 })
        page.bytes = Math.max(page.bytes, bytes)
        page.times.push(ms)
      }
      const { ms, stdout } = await server.command('status', `--topic=${largeTopic}`)
      commandTimes.push(stdout.includes('\nPartitions') ? ms : Number.NaN)
    }
    console.log(`\n${partitions} partitions, ${down} of ${cluster.ids.length} brokers down`)
    const rows = pages.map(({ path, times, bytes }) => row(path, times, bytes, budget.ms))
    const ofCommand = row('status --topic (its own process)', commandTimes, undefined, budget.commandMs)
    console.log(formatTable([['', 'median ms', 'max ms', 'kB', ''], ...rows, ofCommand]).join('\n'))
  }
  await server.stop()
}

function row(name: string, times: readonly number[], bytes: number | undefined, maxMs: number): string[] {
  const isMissed = !(median(times) <= maxMs && (bytes ?? 0) <= budget.bytes)
  if (isMissed && values.check) process.exitCode = 1
  const size = bytes === undefined ? '' : (bytes / 1_000).toFixed(1)
  return [name, median(times).toFixed(1), Math.max(...times).toFixed(0), size, isMissed ? 'OVER BUDGET' : '']
}
