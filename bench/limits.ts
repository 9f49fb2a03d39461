/** `npm run bench -- limits`: the memory, scrapes and verdicts of one large cluster, while a broker fails and returns. */
import { mkdtempSync } from 'node:fs'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { z } from 'zod'
import type { Status } from '../src/answers/status/status-json.ts'
import { maxTimelyPartitions } from '../src/engine/tracking/faults/unknowns.ts'
import { waitUntil } from '../testbed/helpers/wait.ts'
import { commandOf, mainOf } from '../testbed/exporter/exporter.ts'
import { startFakeCluster, type RunningFake } from '../testbed/fake-kafka/cluster/start.ts'
import { clustersAt, FleetExporter, smallCluster } from './fleet/exporter.ts'
import { scrape, type Scrape } from './limits/scrape.ts'
import { mebibyte, usageOf } from './usage.ts'
import { median } from './figures.ts'
import { count, positive, readOptions } from './options.ts'

const help = `The built exporter on one fake cluster: healthy, while a broker is dead, and after it has come back.
Asks for the status every second, and scrapes without gzip. A scrape is whole if it has both offsets of every partition.
Held offsets count, so a scrape lacks them only after 2 minutes without a poll. Each state also prints when its first whole scrape began.

  npm run bench -- limits [options]

  --partitions LIST      one run for each size, default ${maxTimelyPartitions}
  --brokers N            default 30
  --groups N             consumer groups with 50 commits each, default 0
  --rounds N             how often the broker dies and comes back, default 1
  --memory               only scrapes: no status requests, no forced garbage collection, and no return to preferred leaders
  --cgroup DIRECTORY     runs the exporter in this control group, which you have made and given a memory limit
  --beside DIR           another built checkout, which is measured after this one at each size; may be repeated
  --fleet                as a member of a fleet, beside 9 small clusters
  --seconds N            length of each of the three states, default 30
  --every N              scrape interval in seconds, default 15
  --check                exits with 1 if a request failed, a running broker was called down, or a state ends with the wrong level.
                         Up to ${maxTimelyPartitions} partitions also if a scrape is not whole, a verdict is unknown, or the kill takes over 2 s
  --command 'NODE MAIN'  another build or Node version, or Node's flags: 'node --max-old-space-size=256 dist/main.js'`

const victim = 3
/** A broker that has come back may still be shown as down for this long. */
const returnsWithinMs = 5_000
const maxKillMs = 2_000
const giveUpAfterMs = 90_000

const limitText = `at most ${maxTimelyPartitions.toLocaleString('en-US')}`

const options = readOptions(
  help,
  z.object({
    partitions: z.array(positive.int()).default([maxTimelyPartitions]),
    brokers: count.min(victim).default(30),
    groups: count.default(0),
    rounds: positive.int().default(1),
    memory: z.boolean().default(false),
    cgroup: z.string().optional(),
    beside: z.array(z.string()).default([]),
    fleet: z.boolean().default(false),
    seconds: positive.default(30),
    every: positive.default(15),
    check: z.boolean().default(false),
    command: z.string().optional(),
  }),
)
const scrapeEveryMs = options.every * 1_000
const stateMs = options.seconds * 1_000
const member = options.fleet ? 'large' : undefined
const metricsPath = member === undefined ? '/metrics' : `/clusters/${member}/metrics`

interface Run {
  readonly partitions: number
  readonly fake: RunningFake
  readonly exporter: FleetExporter
}

interface Watched {
  readonly answers: readonly Answer[]
  readonly scrapes: readonly Scrape[]
  readonly endsRight: boolean
}

const ours: readonly string[] = options.command?.split(' ') ?? commandOf()
const commands = [ours, ...options.beside.map((build) => [...ours.slice(0, -1), mainOf(build)])]
for (const partitions of options.partitions) {
  for (const command of commands) {
    const hasPassed = await bench(partitions, command)
    if (options.check && command === ours && !hasPassed) process.exitCode = 1
  }
}
process.exit()

async function bench(partitions: number, command: readonly string[]): Promise<boolean> {
  const { brokers, groups, fleet, memory, cgroup } = options
  const directory = mkdtempSync(join(tmpdir(), 'limits-'))
  console.log(`\n${partitions} partitions${fleet ? ', in a fleet' : ''}: ${command.join(' ')}`)
  console.log(`The exporter's log is in ${directory}`)
  const fake = await startFakeCluster({ brokers, partitions, groups, 'group-commits': 50 })
  const neighbours = fleet ? await startFakeCluster({ ...smallCluster, clusters: 9 }) : undefined
  const large = { kafka: { server: fake.servers[0]?.slice(0, 3) } }
  const settings = neighbours ? { clusters: { ...clustersAt(neighbours.servers), large } } : large
  const exporter = await FleetExporter.start({ directory, settings, isProbed: !memory, command, cgroup })
  try {
    return await play({ partitions, fake, exporter })
  } finally {
    await Promise.all([exporter.stop(), fake.stop(), neighbours?.stop()])
  }
}

/** Resolves with whether the run passes `--check`. */
async function play(run: Run): Promise<boolean> {
  const { fake, exporter } = run
  const isReady = async (): Promise<boolean> =>
    (options.memory || isKnown(await ask(run, false))) && isWhole(run, await scrape(exporter.url + metricsPath))
  const readyMs = await timeUntil(isReady, 1_000)
  console.log(`first ${options.memory ? '' : 'verdict and '}whole scrape ${seconds(readyMs)} after the start`)
  const states = [await watch(run, 'healthy', 'ok', () => false)]
  let killMs = 0
  for (let round = 0; round < options.rounds; round++) {
    if (!options.memory) killMs = Math.max(killMs, await timeKill(run))
    await fake.send({ do: 'kill', broker: victim, elect: true })
    states.push(await watch(run, 'broker dead', 'warning', () => true))
    await fake.send({ do: 'revive', broker: victim })
    if (!options.memory) await fake.send({ do: 'heal' })
    states.push(await watch(run, 'broker back', 'ok', (ms) => ms < returnsWithinMs))
  }
  return report(run, states, readyMs, killMs)
}

/**
 * Kills a broker, and returns the ms until the status shows it as down. There is no election, because the time that the
 * fake needs for one would hide a part of the delay.
 */
async function timeKill({ fake, exporter }: Run): Promise<number> {
  await fake.send({ do: 'kill', broker: victim })
  return timeUntil(async () => downIn(await exporter.status(member)).includes(victim), 50)
}

function report(run: Run, states: readonly Watched[], readyMs: number, killMs: number): boolean {
  const scrapes = states.flatMap((state) => state.scrapes)
  const answers = states.flatMap((state) => state.answers)
  const wrong = answers.filter(({ isRight }) => !isRight).length + states.filter((state) => !state.endsRight).length
  const whole = scrapes.filter((done) => isWhole(run, done)).length
  const failed = scrapes.filter(({ hasFailed }) => hasFailed).length
  const times = scrapes.map(({ ms }) => ms)
  console.log(`in all
  whole scrapes    ${whole} of ${scrapes.length}, ${failed} failed; median ${seconds(median(times))}, slowest ${seconds(Math.max(...times))}
  peak RSS         ${mebibytes(usageOf(run.exporter.pid).peakBytes)}`)
  if (!options.memory) {
    console.log(`  known verdicts   ${answers.filter(isKnown).length} of ${answers.length}; ${wrong} wrong or missing`)
    console.log(`  kill shown in    ${seconds(killMs)}`)
  }
  const isTimely = readyMs < Infinity && whole === scrapes.length && answers.every(isKnown) && killMs <= maxKillMs
  return wrong === 0 && failed === 0 && killMs < Infinity && (isTimely || run.partitions > maxTimelyPartitions)
}

function seconds(ms: number): string {
  return ms === Infinity ? `over ${giveUpAfterMs / 1_000} s` : `${(ms / 1_000).toFixed(2)} s`
}

function mebibytes(bytes: number): string {
  return `${Math.round(bytes / mebibyte)} MiB`
}

function isWhole({ partitions }: Run, { withOffsets }: Scrape): boolean {
  return withOffsets === partitions
}

function isKnown({ status }: Answer): boolean {
  return status !== undefined && status.level !== 'unknown'
}

/** The ms until the condition is met, or Infinity if it is not met in time. */
function timeUntil(isMet: () => Promise<boolean>, everyMs: number): Promise<number> {
  const startedAt = performance.now()
  return waitUntil('the exporter', isMet, giveUpAfterMs, everyMs).then(
    () => performance.now() - startedAt,
    () => Infinity,
  )
}

/** Rejects if the exporter exits, for example after exceeding its cgroup's limit. */
async function watch(
  run: Run,
  state: string,
  finalLevel: string,
  victimMayBeDown: (afterMs: number) => boolean,
): Promise<Watched> {
  const { fake, exporter } = run
  console.log(state)
  const cpuBefore = usageOf(exporter.pid).cpuSeconds
  const asking = options.memory ? sleep<readonly Answer[]>(stateMs, []) : askRepeatedly(run, victimMayBeDown)
  const [answers, scrapes] = await Promise.all([asking, scrapeRepeatedly(run)])
  if (!exporter.isRunning) throw new Error('the exporter has exited')
  const { rssBytes, peakBytes, cpuSeconds } = usageOf(exporter.pid)
  console.log(
    `  ${(cpuSeconds - cpuBefore).toFixed(1)} s of CPU, RSS ${mebibytes(rssBytes)}, peak ${mebibytes(peakBytes)}; load ${loadavg()[0]?.toFixed(1)}`,
  )
  const polls = scrapes.flatMap(({ groupsPollMs }) => groupsPollMs ?? [])
  if (options.groups > 0) console.log(`  median poll of the groups ${median(polls).toFixed(0)} ms`)
  if (options.memory) return { answers, scrapes, endsRight: true }

  const fakeStalledMs = Number((await fake.send({ do: 'counts' }))['stalledMs'])
  const { longestGapMs, heapBytes, externalBytes } = await exporter.probe()
  console.log(`  heap ${mebibytes(heapBytes)}, buffers ${mebibytes(externalBytes)}`)
  console.log(`  blocked at most: exporter ${longestGapMs} ms, fake ${fakeStalledMs} ms`)
  return { answers, scrapes, endsRight: endsRight(run, answers.at(-1)?.status, finalLevel) }
}

function printAfter(ms: number, text: string): void {
  console.log(`  ${(ms / 1_000).toFixed(0).padStart(3)} s  ${text}`)
}

async function askRepeatedly(run: Run, victimMayBeDown: (afterMs: number) => boolean): Promise<readonly Answer[]> {
  const startedAt = performance.now()
  const answers: Answer[] = []
  while (performance.now() - startedAt < stateMs) {
    const answer = await ask(run, victimMayBeDown(performance.now() - startedAt))
    if (answer.text !== answers.at(-1)?.text) printAfter(performance.now() - startedAt, answer.text)
    answers.push(answer)
    await sleep(1_000)
  }
  return answers
}

async function scrapeRepeatedly(run: Run): Promise<readonly Scrape[]> {
  const startedAt = performance.now()
  const scrapes: Scrape[] = []
  while (performance.now() - startedAt < stateMs) {
    const afterMs = performance.now() - startedAt
    const done = await scrape(run.exporter.url + metricsPath)
    if (!isWhole(run, done)) printAfter(afterMs, `NOT WHOLE: offsets of ${done.withOffsets} partitions; ${done.detail}`)
    else if (!scrapes.some((earlier) => isWhole(run, earlier)))
      printAfter(afterMs, `a whole scrape: ${(done.bytes / 1e6).toFixed(0)} MB`)
    scrapes.push(done)
    await sleep(Math.max(0, scrapeEveryMs - done.ms))
  }
  return scrapes
}

/** Above the limit the level may be unknown, if the headline gives the limit as the reason. It may never be wrong. */
function endsRight({ partitions }: Run, status: Status | undefined, finalLevel: string): boolean {
  if (status === undefined) return false
  const { level, summary, findings } = status
  const isAboveLimit = partitions > maxTimelyPartitions
  if (findings.some(({ text }) => text.includes(limitText)) !== isAboveLimit) return false
  return level === finalLevel || (level === 'unknown' && summary.includes(limitText))
}

interface Answer {
  readonly text: string
  readonly isRight: boolean
  readonly status?: Status
}

/** The ids of the servers that the status shows as down. `nodes` lists those with a problem first. */
function downIn({ nodes }: Status): readonly unknown[] {
  return nodes.flatMap(({ servers }) => servers).flatMap(({ state, id }) => (state === 'down' ? [id] : []))
}

async function ask({ exporter }: Run, victimMayBeDown: boolean): Promise<Answer> {
  try {
    const status = await exporter.status(member)
    const { level, summary } = status
    const wrong = downIn(status).filter((id) => !(victimMayBeDown && id === victim)).length
    const text = `${wrong > 0 ? `WRONG, ${wrong} running brokers are down: ` : ''}${level}: ${summary.slice(0, 200)}`
    return { text, isRight: wrong === 0, status }
  } catch (error) {
    return { text: `NO ANSWER: ${String(error)}`, isRight: false }
  }
}
