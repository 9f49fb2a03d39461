/** `npm run bench -- page`: the time and size of each page for 100 brokers and 100,000 partitions. */
import { parseArgs } from 'node:util'
import type { Groups } from '../src/model/facts/groups.ts'
import { groupsOf } from '../testbed/scenes/consumer-groups.ts'
import { brokersOfAThird, hugeCluster } from '../testbed/scenes/page-scenes.ts'
import { median } from './figures.ts'
import { startTimedServer } from './timed-server.ts'

const help = `The server's CPU time and the size of each page for a simulated cluster of 100 brokers and 100,000
partitions: when it is calm, with one broker down, and with a third of the partitions offline.

  npm run bench -- page [--topics N] [--groups N] [--requests N] [--check]

  --topics N     must divide 100000, default 2000
  --groups N     consumer groups with 5 committed offsets each, default 20000
  --requests N   for each page, with a poll of every source before each round, default 15
  --check        exit code 1 if a page's median CPU time exceeds 50 ms, or its size 200 kB
  --help`

const budget = { ms: 50, bytes: 200_000 }

const { values } = parseArgs({
  options: {
    topics: { type: 'string', default: '2000' },
    groups: { type: 'string', default: '20000' },
    requests: { type: 'string', default: '15' },
    check: { type: 'boolean', default: false },
    help: { type: 'boolean', default: false },
  },
})

if (values.help) console.log(help)
else await bench(Number(values.topics), Number(values.groups), Number(values.requests))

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
  const fact = groupsOf(specs, nowMs)
  // Object literals, as the source builds them. The fixture's spreads give each group a hidden class of its own.
  const groups = fact.groups.map(({ id, type, state, members, coordinator }) => {
    return { id, type, state, members, coordinator }
  })
  return { ...fact, groups, knownIds: fact.commits.layout.ids }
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
