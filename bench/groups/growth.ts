/** Checks on a fake cluster that the cost of polling consumer groups grows no faster than their number. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { startFakeCluster } from '../../testbed/fake-kafka/cluster/start.ts'
import { Exporter, longestSlice } from '../refresh/measure.ts'
import { mebibyte } from '../usage.ts'
import { median } from '../figures.ts'
import { cpuMsSince } from '../../testbed/helpers/cpu.ts'

/** The cost of polling the groups of a fake cluster. Times are medians of CPU time, in ms. */
interface PollCost {
  readonly groups: number
  readonly commits: number
  /** A poll after all committed offsets and log end offsets have moved. */
  readonly moving: number
  /** A poll after nothing has moved. */
  readonly resting: number
  /** The longest slice of the event loop. */
  readonly gap: number
  readonly rssBytes: number
}

const groupCommits = 25
const [warmUps, polls] = [5, 9]

async function measure(groups: number): Promise<PollCost> {
  const fake = await startFakeCluster({ partitions: 2_500, groups, 'group-commits': groupCommits })
  const exporter = new Exporter(fake.ports)
  try {
    const cpuOf = async (): Promise<number> => {
      const before = process.cpuUsage()
      await exporter.poll('groups')
      return cpuMsSince(before)
    }
    const medianOf = async (advance: boolean, measureOne: () => Promise<number>): Promise<number> => {
      const all: number[] = []
      for (let i = 0; i < polls; i++) {
        if (advance) await fake.send({ do: 'advance', by: 1_000 })
        all.push(await measureOne())
      }
      return median(all)
    }
    // Two liveness polls probe every broker once. Before the first topology poll only the bootstrap servers are known.
    const first = ['liveness', 'liveness', 'topology', 'liveness', 'liveness', 'offsets'] as const
    for (const name of first) await exporter.poll(name)
    for (let i = 0; i < warmUps; i++) {
      await fake.send({ do: 'advance', by: 1_000 })
      await exporter.poll('groups')
    }
    const moving = await medianOf(true, cpuOf)
    const resting = await medianOf(false, cpuOf)
    const gap = await medianOf(true, () => longestSlice(() => exporter.poll('groups')))
    const commits = exporter.state.view.groups?.value.commits.lag.filter((lag) => lag > 0).length ?? 0
    return { groups, commits, moving, resting, gap, rssBytes: process.memoryUsage.rss() }
  } finally {
    exporter.close()
    await fake.stop()
  }
}

/**
 * Measures `groups` groups and ten times as many, each in a separate process. Throws if the cost grows faster than the
 * number of groups.
 */
export async function compareGrowth(groups: number): Promise<void> {
  const rows: PollCost[] = []
  for (const count of [groups, 10 * groups]) {
    const args = [...process.execArgv, import.meta.filename, String(count)]
    const { stdout } = await promisify(execFile)(process.execPath, args, { timeout: 300_000 })
    const row = JSON.parse(stdout) as PollCost
    if (row.commits !== count * groupCommits) throw new Error(`${row.commits} commits of ${count} groups have a lag`)
    rows.push(row)
    console.log(
      `${row.groups} groups, ${row.commits} commits | CPU of a poll ${row.moving.toFixed(0)} ms when all moves, ` +
        `${row.resting.toFixed(0)} ms at rest | longest event loop slice ${row.gap.toFixed(0)} ms | memory ${(row.rssBytes / mebibyte).toFixed(0)} MiB`,
    )
  }
  const [few, many] = rows
  const growth = (many?.moving ?? Number.NaN) / (few?.moving ?? Number.NaN)
  console.log(`ten times as many groups cost ${growth.toFixed(1)} times as much`)
  if (!(growth <= 10)) throw new Error('the cost grows faster than the groups')
}

if (process.argv[1] === import.meta.filename) {
  console.log(JSON.stringify(await measure(Number(process.argv[2]))))
  process.exit()
}
