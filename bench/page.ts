/** `npm run bench -- page`: the time and size of each page for 100 brokers and 100,000 partitions. */
import { z } from 'zod'
import type { Groups } from '../src/model/facts/groups.ts'
import { groupsOf } from '../testbed/scenes/consumer-groups.ts'
import { brokersOfAThird, hugeCluster } from '../testbed/scenes/page-scenes.ts'
import { median } from './figures.ts'
import { count, positive, readOptions } from './options.ts'
import { timeEveryRoute } from './page/every-route.ts'
import { asPolled, shapedCluster, shapes } from './page/shapes.ts'
import { startTimedServer } from './timed-server.ts'

const help = `The server's CPU time and the size of each page for a simulated cluster of 100 brokers and 100,000
partitions: when it is calm, with one broker down, and with a third of the partitions offline. With --partitions, the same for
every route, with gzip, on clusters of several shapes: when they are calm, and with a third of the brokers down.

  npm run bench -- page [--topics N] [--groups N] [--requests N] [--check]
  npm run bench -- page --partitions 6000,60000 [--shapes LIST] [--requests N]

  --topics N         must divide 100000, default 2000
  --groups N         consumer groups with 5 committed offsets each, default 20000
  --requests N       for each page, with a poll of every source before each round, default 15
  --check            exit code 1 if a page's median CPU time exceeds 50 ms, or its size 200 kB
  --partitions LIST  multiples of 300
  --shapes LIST      default all: ${Object.keys(shapes).join(', ')}
  --help`

const budget = { ms: 50, bytes: 200_000 }

const shapeName = z.enum(Object.keys(shapes) as (keyof typeof shapes)[])
const values = readOptions(
  help,
  z.object({
    topics: positive.int().default(2_000),
    groups: count.default(20_000),
    requests: positive.int().default(15),
    check: z.boolean().default(false),
    partitions: z.array(positive.multipleOf(300)).default([]),
    shapes: z.array(shapeName).default(shapeName.options),
  }),
)

if (values.partitions.length === 0) await bench(values.topics, values.groups, values.requests)
for (const partitions of values.partitions) {
  for (const name of values.shapes) {
    const table = await timeEveryRoute(shapedCluster(partitions, shapes[name](partitions)), values.requests)
    console.log(`\n${partitions} partitions, ${name}\n${table}`)
  }
}

async function bench(topics: number, groups: number, requests: number): Promise<void> {
  const { cluster, deps } = hugeCluster(topics)
  cluster.reportGroups(manyGroups(groups, cluster.store.now.mono))
  const server = await startTimedServer(deps)
  for (const brokersDown of [0, 1, brokersOfAThird]) {
    cluster.kill(...cluster.ids.slice(0, brokersDown)).run(14)
    const incidents = deps.incidents().map(({ id }) => `/incidents/${id}`)
    const paths = ['/', '/incidents', ...incidents.slice(0, 1), '/groups', '/risks', '/exporter', '/api/v1/status']
    const pages = paths.map((path): Measured => ({ path, times: [], bytes: 0 }))
    for (let round = 0; round < requests; round++) {
      cluster.run(2)
      for (const page of pages) {
        // A new state for each request, as in production, so that no page profits from the one before it.
        cluster.probe()
        const { ms, bytes } = await server.request(page.path, { encoding: 'identity' })
        page.bytes = Math.max(page.bytes, bytes)
        page.times.push(ms)
      }
    }
    console.log(`\n${brokersDown} of 100 brokers down: ${deps.status().summary}`)
    pages.forEach(report)
  }
  await server.stop()
}

/** Spread over all brokers. One group in a hundred is behind. */
function manyGroups(length: number, nowMs: number): Groups {
  const specs = Array.from({ length }, (_, index) => {
    const broker = (index % 100) + 1
    // The fixture does not change, so the records of the other groups are dated ahead, and never grow old.
    const offset = { lag: index % 7, ageMs: index % 100 === 50 ? 90_000 + index : -3_600_000, leader: broker }
    return { id: `service-${index}`, coordinator: broker, offsets: Array.from({ length: 5 }, () => offset) }
  })
  return asPolled(groupsOf(specs, nowMs))
}

interface Measured {
  readonly path: string
  readonly times: number[]
  bytes: number
}

function report({ path, times, bytes }: Measured): void {
  const medianMs = median(times)
  const isMissed = !(medianMs <= budget.ms && bytes <= budget.bytes)
  const figures = `median ${medianMs.toFixed(1)} ms, first ${(times[0] ?? 0).toFixed(0)} ms, ${Math.round(bytes / 1_000)} kB`
  console.log(`${path.padEnd(28)} ${figures}${isMissed ? '  OVER BUDGET' : ''}`)
  if (isMissed && values.check) process.exitCode = 1
}
