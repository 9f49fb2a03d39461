/** `npm run bench -- topics`: the time and size of the pages, routes and command for topics, and of the search. */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { get, type IncomingMessage, type RequestListener } from 'node:http'
import { buffer } from 'node:stream/consumers'
import { parseArgs } from 'node:util'
import { createWebServer } from '../src/outputs/web/http/server.ts'
import { routes } from '../src/outputs/web/routes.ts'
import { cpuMsSince } from '../testbed/helpers/cpu.ts'
import { largeTopic, manyTopics } from '../testbed/scenes/topic-scenes.ts'
import { formatTable, median } from './figures.ts'

const help = `The server's CPU time and the size on the wire of each page and route for topics, on simulated clusters that are calm,
and that have lost a third of their brokers. One topic has a tenth of the partitions, but 5,000 from 6,000 partitions on.
There is a consumer group for every 10 partitions, and each reads that topic. Needs bash.

  npm run bench -- topics [--partitions N]... [--requests N] [--check]

  --partitions N  default 600, 6000 and 60000
  --requests N    for each page, with a poll of every source before each round, default 9
  --check         exit code 1 if a median exceeds 60 ms or a size 30 kB, or if the command takes 150 ms
  --help`

const budget = { ms: 60, bytes: 30_000, commandMs: 150 }

const paths = [
  '/topics',
  '/topics?broker=1&page=2',
  `/topics?topic=${largeTopic}`,
  '/topics?topic=events.of.tennant-17',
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
  const onError = (what: string, error: unknown): void => console.error(what, error)
  const respond = routes({ ...deps, onError })
  let serverMs = Promise.resolve(Number.NaN)
  // CPU time, because it does not depend on the machine's load. It includes the garbage collector and the compression.
  const handler: RequestListener = (request, response) => {
    const start = process.cpuUsage()
    serverMs = new Promise((resolve) => response.once('finish', () => resolve(cpuMsSince(start))))
    respond(request, response)
  }
  const server = createWebServer({ listen: { host: '127.0.0.1', port: 0 }, handler, onError })
  const url = `http://127.0.0.1:${(await server.start()).port}`
  for (const down of [0, cluster.ids.length / 3]) {
    cluster.kill(...cluster.ids.slice(0, down)).run(14)
    const pages = paths.map((path) => ({ path, times: [] as number[], bytes: 0 }))
    const commandTimes: number[] = []
    for (let round = 0; round < requests; round++) {
      cluster.run(2)
      // Each round begins with another page, because the first one pays for judging the new poll.
      for (const page of [...pages.slice(round), ...pages.slice(0, round)]) {
        cluster.probe()
        page.bytes = Math.max(page.bytes, await wireBytes(url + page.path))
        page.times.push(await serverMs)
      }
      commandTimes.push(await commandMs(url))
    }
    console.log(`\n${partitions} partitions, ${down} of ${cluster.ids.length} brokers down`)
    const rows = pages.map(({ path, times, bytes }) => row(path, times, bytes, budget.ms))
    const ofCommand = row('status --topic (its own process)', commandTimes, undefined, budget.commandMs)
    console.log(formatTable([['', 'median ms', 'max ms', 'kB', ''], ...rows, ofCommand]).join('\n'))
  }
  await server.stop(0)
}

async function wireBytes(url: string): Promise<number> {
  const [response] = (await once(get(url, { headers: { 'Accept-Encoding': 'gzip' } }), 'response')) as [IncomingMessage]
  const expected = url.includes('topics?topic=events.of.tennant') ? 404 : 200
  if (response.statusCode !== expected) throw new Error(`${url} responded with ${response.statusCode}`)
  return (await buffer(response)).length
}

/** Not synchronous, because the server runs in this process. NaN unless the command prints the topic. */
function commandMs(url: string): Promise<number> {
  const command = [process.execPath, 'dist/main.js', 'status', `--topic=${largeTopic}`, url]
  const env = { PATH: process.env['PATH'], TIMEFORMAT: '%U %S' }
  return new Promise((resolve) => {
    execFile('bash', ['-c', 'time "$@"', 'bash', ...command], { env, timeout: 30_000 }, (_, stdout, stderr) => {
      const [user = NaN, system = NaN] = (stderr.trim().split('\n').at(-1) ?? '').split(' ').map(Number)
      resolve(stdout.includes('\nPartitions') ? (user + system) * 1_000 : Number.NaN)
    })
  })
}

function row(name: string, times: readonly number[], bytes: number | undefined, maxMs: number): string[] {
  const isMissed = !(median(times) <= maxMs && (bytes ?? 0) <= budget.bytes)
  if (isMissed && values.check) process.exitCode = 1
  const size = bytes === undefined ? '' : (bytes / 1_000).toFixed(1)
  return [name, median(times).toFixed(1), Math.max(...times).toFixed(0), size, isMissed ? 'OVER BUDGET' : '']
}
