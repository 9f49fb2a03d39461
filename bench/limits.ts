/** `npm run bench -- limits`: whether one very large cluster gets whole scrapes, a known verdict and timely news of a kill. */
import { mkdtempSync } from 'node:fs'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import type { Status } from '../src/answers/status/status-json.ts'
import { maxTimelyPartitions } from '../src/engine/tracking/faults/unknowns.ts'
import { waitUntil } from '../testbed/helpers/wait.ts'
import type { Command } from '../testbed/fake-kafka/cluster/commands.ts'
import { startFakeCluster } from '../testbed/fake-kafka/cluster/start.ts'
import { clustersAt, FleetExporter, mebibyte, smallCluster } from './fleet/exporter.ts'
import { scrape, type Scrape } from './limits/scrape.ts'
import { usageOf } from './peers/measure.ts'

const help = `The built exporter on one fake cluster of 30 brokers: healthy, while a broker is dead, and after it has come back.
Asks for the status every second, and scrapes every 5 s. A scrape is whole if it has both offsets of every partition.
Held offsets count, so a scrape lacks them only after 2 minutes without a poll. Each state also prints when its first whole scrape began.

  npm run bench -- limits [--partitions N] [--fleet] [--seconds N] [--check] [--command 'NODE MAIN']

  --partitions N         default ${maxTimelyPartitions}
  --fleet                as a member of a fleet, beside 9 small clusters
  --seconds N            length of each of the three states, default 30
  --check                exits with 1 if a request failed, a running broker was called down, or a state ends with the wrong level.
                         Up to ${maxTimelyPartitions} partitions also if a scrape is not whole, a verdict is unknown, or the kill takes over 2 s
  --command 'NODE MAIN'  another build, or Node's flags: 'node --max-old-space-size=256 dist/main.js'`

const victim = 3
/** A broker that has come back may still be shown as down for this long. */
const returnsWithinMs = 5_000
const maxKillMs = 2_000
const scrapeEveryMs = 5_000
const giveUpAfterMs = 90_000

const { values } = parseArgs({
  options: {
    partitions: { type: 'string', default: String(maxTimelyPartitions) },
    fleet: { type: 'boolean' },
    seconds: { type: 'string', default: '30' },
    check: { type: 'boolean' },
    command: { type: 'string' },
    help: { type: 'boolean' },
  },
})
if (values.help === true) {
  console.log(help)
  process.exit()
}

const partitions = Number(values.partitions)
const stateMs = Number(values.seconds) * 1_000
const isAboveLimit = partitions > maxTimelyPartitions
const limitText = `at most ${maxTimelyPartitions.toLocaleString('en-US')}`
const seconds = (ms: number): string =>
  ms === Infinity ? `over ${giveUpAfterMs / 1_000} s` : `${(ms / 1_000).toFixed(2)} s`
const isWhole = ({ withOffsets }: Scrape): boolean => withOffsets === partitions
const isKnown = ({ status }: Answer): boolean => status !== undefined && status.level !== 'unknown'

const fake = await startFakeCluster({ brokers: 30, partitions })
const neighbours = values.fleet === true ? await startFakeCluster({ ...smallCluster, clusters: 9 }) : undefined
const member = neighbours && 'large'
const directory = mkdtempSync(join(tmpdir(), 'limits-'))
const large = { kafka: { server: fake.servers[0]?.slice(0, 3) } }
const settings = neighbours ? { clusters: { ...clustersAt(neighbours.servers), large } } : large
const exporter = await FleetExporter.start({ directory, settings, isProbed: true, command: values.command?.split(' ') })
const metricsUrl = `${exporter.url}${member === undefined ? '' : `/clusters/${member}`}/metrics`

const isReady = async (): Promise<boolean> => isKnown(await ask(false)) && isWhole(await scrape(metricsUrl))
const readyMs = await timeUntil(isReady, 1_000)
console.log(`first verdict and whole scrape ${seconds(readyMs)} after the start`)
const healthy = await watch('healthy', 'ok', () => false)
await send({ do: 'kill', broker: victim })
const killMs = await timeUntil(async () => downIn(await exporter.status(member)).includes(victim), 50)
// The election is a step of its own, so that the time that the fake needs for it does not hide a part of `killMs`.
await send({ do: 'kill', broker: victim, elect: true })
const dead = await watch('broker dead', 'warning', () => true)
await send({ do: 'revive', broker: victim })
await send({ do: 'heal' })
const states = [healthy, dead, await watch('broker back', 'ok', (ms) => ms < returnsWithinMs)]
const { peakBytes } = usageOf(exporter.pid)
await Promise.all([exporter.stop(), fake.stop(), neighbours?.stop()])

const scrapes = states.flatMap((state) => state.scrapes)
const answers = states.flatMap((state) => state.answers)
const wrong = answers.filter(({ isRight }) => !isRight).length + states.filter((state) => !state.endsRight).length
const times = scrapes.map(({ ms }) => ms).sort((a, b) => a - b)
console.log(`
${partitions} partitions${member === undefined ? '' : ', in a fleet'}
  whole scrapes    ${scrapes.filter(isWhole).length} of ${scrapes.length}; median ${seconds(times[times.length >> 1] ?? Number.NaN)}, slowest ${seconds(Math.max(...times))}
  known verdicts   ${answers.filter(isKnown).length} of ${answers.length}; ${wrong} wrong or missing
  kill shown in    ${seconds(killMs)}
  peak RSS         ${Math.round(peakBytes / mebibyte)} MiB
The exporter's log is in ${directory}`)
const hasFailed = wrong > 0 || killMs === Infinity || scrapes.some((done) => done.hasFailed)
const isTimely = readyMs < Infinity && scrapes.every(isWhole) && answers.every(isKnown) && killMs <= maxKillMs
process.exit(values.check === true && (hasFailed || !(isTimely || isAboveLimit)) ? 1 : 0)

/** Returns the longest time for which the fake was blocked since the previous command. */
async function send(command: Command): Promise<number> {
  return Number((await fake.send(command))['stalledMs'])
}

/** Infinity if the condition is not met in time. */
function timeUntil(isMet: () => Promise<boolean>, everyMs: number): Promise<number> {
  const startedAt = performance.now()
  return waitUntil('the exporter', isMet, giveUpAfterMs, everyMs).then(
    () => performance.now() - startedAt,
    () => Infinity,
  )
}

async function watch(state: string, finalLevel: string, victimMayBeDown: (afterMs: number) => boolean) {
  console.log(state)
  const cpuBefore = usageOf(exporter.pid).cpuSeconds
  const [answers, scrapes] = await Promise.all([askRepeatedly(victimMayBeDown), scrapeRepeatedly()])
  const fakeStalledMs = await send({ do: 'counts' })
  const { peakBytes, cpuSeconds } = usageOf(exporter.pid)
  const { longestGapMs, heapBytes, externalBytes } = await exporter.probe()
  const [peak, heap, buffers] = [peakBytes, heapBytes, externalBytes].map((bytes) => Math.round(bytes / mebibyte))
  console.log(
    `  blocked at most: exporter ${longestGapMs} ms, fake ${fakeStalledMs} ms\n` +
      `  ${(cpuSeconds - cpuBefore).toFixed(1)} s of CPU, peak RSS ${peak} MiB, heap ${heap} MiB, buffers ${buffers} MiB; load ${loadavg()[0]?.toFixed(1)}`,
  )
  return { answers, scrapes, endsRight: endsRight(answers.at(-1)?.status, finalLevel) }
}

function printAfter(ms: number, text: string): void {
  console.log(`  ${(ms / 1_000).toFixed(0).padStart(3)} s  ${text}`)
}

async function askRepeatedly(victimMayBeDown: (afterMs: number) => boolean): Promise<readonly Answer[]> {
  const startedAt = performance.now()
  const answers: Answer[] = []
  while (performance.now() - startedAt < stateMs) {
    const answer = await ask(victimMayBeDown(performance.now() - startedAt))
    if (answer.text !== answers.at(-1)?.text) printAfter(performance.now() - startedAt, answer.text)
    answers.push(answer)
    await sleep(1_000)
  }
  return answers
}

async function scrapeRepeatedly(): Promise<readonly Scrape[]> {
  const startedAt = performance.now()
  const scrapes: Scrape[] = []
  do {
    await sleep(Math.max(0, scrapeEveryMs - (scrapes.at(-1)?.ms ?? 0)))
    const afterMs = performance.now() - startedAt
    const done = await scrape(metricsUrl)
    if (!isWhole(done)) printAfter(afterMs, `NOT WHOLE: offsets of ${done.withOffsets} partitions; ${done.detail}`)
    else if (!scrapes.some(isWhole)) printAfter(afterMs, `a whole scrape: ${(done.bytes / 1e6).toFixed(0)} MB`)
    scrapes.push(done)
  } while (performance.now() - startedAt + scrapeEveryMs < stateMs)
  return scrapes
}

/** Above the limit the level may be unknown, if the headline gives the limit as the reason. It may never be wrong. */
function endsRight(status: Status | undefined, finalLevel: string): boolean {
  if (status === undefined) return false
  const { level, summary, findings } = status
  if (findings.some(({ text }) => text.includes(limitText)) !== isAboveLimit) return false
  return level === finalLevel || (level === 'unknown' && summary.includes(limitText))
}

interface Answer {
  readonly text: string
  readonly isRight: boolean
  readonly status?: Status
}

/** `nodes` lists those with a problem first. */
function downIn({ nodes }: Status): readonly unknown[] {
  return nodes.flatMap(({ servers }) => servers).flatMap(({ state, id }) => (state === 'down' ? [id] : []))
}

async function ask(victimMayBeDown: boolean): Promise<Answer> {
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
