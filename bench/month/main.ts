/** The command line of bench/month.ts. Needs --expose-gc. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate as nextIteration } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { stateSizesOf, type StateSizes } from '../soak/state-sizes.ts'
import { judgeTrends, resourceMeasures, type Measure, type Resources } from '../soak/trends.ts'
import type { Setup } from '../../testbed/simulator/story.ts'
import { Days } from './days.ts'
import { monthOf } from './plan.ts'

const help = `Runs one store with its incidents, journal, alerts, turns, scrapes and state file on the simulator's clock. Each day has two
faults and a rolling restart, and every second hour new topics and groups. Exits with 1 if a day does not end healthy with its incidents and alerts, or if heap,
handles, series or the state file grow in the last sixth of the run.

The model feeds the engine directly, and seldom while nothing happens. So handles are only timers and file requests: bench/soak.ts covers sockets.

  npm run bench -- month [--days N] [--mode zookeeper|kraft|elr]

  --days N     default 84: incidents fill for 30 days and availability for 66, and only the days after that can be flat
  --mode MODE  default elr`

interface Sample extends Resources {
  readonly series: number
  readonly state: StateSizes
}

const measures: readonly Measure<Sample>[] = [
  ...resourceMeasures,
  { name: 'series', of: ({ series }) => series, tolerance: 0 },
  { name: 'state file, KiB', of: ({ state }) => state.bytes / 1_024, tolerance: 0.01 },
  { name: '  incidents', of: ({ state }) => state.incidents.entries, tolerance: 0 },
  { name: '  topics', of: ({ state }) => state.topics.entries, tolerance: 0 },
]
const maxFindingsShown = 20

async function resources(): Promise<Resources> {
  if (globalThis.gc === undefined) throw new Error('run node with --expose-gc')
  // The second collection frees what the weak callbacks of the first have released.
  globalThis.gc()
  await nextIteration()
  globalThis.gc()
  const { heapUsed, external } = process.memoryUsage()
  return { heapBytes: heapUsed, externalBytes: external, handles: process.getActiveResourcesInfo().length }
}

async function run(dayCount: number, mode: Setup['mode'], stateFile: string): Promise<boolean> {
  const days = new Days(monthOf(mode, dayCount), stateFile)
  const { findings } = days
  const samples: Sample[] = []
  for (let day = 0; day < dayCount; day++) {
    await days.play(day)
    samples.push({ series: await days.scrape(), state: stateSizesOf([stateFile]), ...(await resources()) })
    console.error(`day ${day + 1}: ${findings.at(-1) ?? 'no finding'}`)
  }
  const counts = Object.entries(days.counts)
  const { user, system } = process.cpuUsage()
  const trends = judgeTrends(measures, samples)
  const passed = trends.passed && findings.length === 0
  const lines = [
    `${dayCount} days (${mode}): ${counts.map(([what, count]) => `${count} ${what}`).join(', ')}`,
    `${((user + system) / 1e6).toFixed(0)} s of CPU time`,
    ...trends.lines,
    `${findings.length} findings`,
    ...findings.slice(0, maxFindingsShown).map((text) => `  ${text}`),
    passed ? 'passed' : 'FAILED',
  ]
  console.log(lines.join('\n'))
  return passed
}

const { values } = parseArgs({
  options: {
    days: { type: 'string', default: '84' },
    mode: { type: 'string', default: 'elr' },
    help: { type: 'boolean' },
  },
})
const mode = (['zookeeper', 'kraft', 'elr'] as const).find((each) => each === values.mode)
if (values.help === true || mode === undefined || !/^\d+$/.test(values.days)) {
  console.log(help)
  process.exitCode = values.help === true ? 0 : 2
} else {
  const directory = mkdtempSync(join(tmpdir(), 'month-'))
  try {
    process.exitCode = (await run(Number(values.days), mode, join(directory, 'state.json'))) ? 0 : 1
  } finally {
    rmSync(directory, { recursive: true })
  }
}
