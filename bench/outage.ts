/** `npm run bench -- outage`: what an exporter costs in calm and in an outage, beside other builds and kafka_exporter. */
import { setTimeout as sleep } from 'node:timers/promises'
import { formatTable, median } from './figures.ts'
import { timeFurtherFaults } from './outage/further-faults.ts'
import { countSeries, measure, measureFloor, type Figures, type Measured } from './outage/measure.ts'
import { options } from './outage/options.ts'
import { loggedAt, programs, start, type Subject } from './outage/subject.ts'

const scrapeTimeoutMs = 10_000

for (const partitions of options.partitions) {
  const runs = await play(partitions)
  const titles = ['warm-up', ...options.traffic.map((traffic) => `calm, ${traffic}`), 'outage']
  for (const [phase, title] of titles.entries()) {
    const [ours, ...others] = runs.flatMap((phases) => phases[phase] ?? [])
    if (ours === undefined) continue
    if (options.floor && phase > 0) others.push(await measureFloor(ours.lastBody))
    print(`${partitions} partitions: ${title}`, [ours, ...others])
  }
}
process.exit()

/** Returns the phases of each exporter. */
async function play(partitions: number): Promise<readonly (readonly Measured[])[]> {
  const subjects: Subject[] = []
  const addOutage = async (subject: Subject, phases: Measured[]): Promise<void> => {
    const { outage, hasPassed } = await playOutage(subject, phases.at(-1))
    if (options['further-faults'] && subject.isBuild) Object.assign(outage.figures, await timeFurtherFaults(subject))
    phases.push(outage)
    if (subject === subjects[0] && !hasPassed) process.exitCode = 1
    await subject.stop()
  }
  try {
    for (const program of programs()) subjects.push(await start(program, partitions))
    const runs = await Promise.all(
      subjects.map(async (subject, i) => {
        // Each exporter has its own part of the interval, so that the scrapes do not compete for the cores.
        await sleep((i * options.every * 1_000) / subjects.length)
        const phases = await playCalm(subject)
        if (options.together && !options['calm-only']) await addOutage(subject, phases)
        return { subject, phases }
      }),
    )
    for (const { subject, phases } of options['calm-only'] || options.together ? [] : runs) {
      // Warm up again: a build aligns its polls with a regular scrape schedule, and has lost that alignment while it
      // waited for the others.
      if (subjects.length > 1 && subject.isBuild) await measure(subject, options['warm-up'])
      await addOutage(subject, phases)
    }
    return runs.map(({ phases }) => phases)
  } finally {
    for (const subject of subjects) await subject.stop()
  }
}

async function playCalm(subject: Subject): Promise<Measured[]> {
  const phases = [await measure(subject, options['warm-up'])]
  for (const traffic of options.traffic) {
    const wasBusy = subject.traffic === 'busy'
    subject.traffic = traffic
    // Commit the last records, or an idle phase would be a stall.
    if (wasBusy) await subject.advance(5)
    phases.push(await measure(subject, options.seconds))
  }
  return phases
}

async function playOutage(
  subject: Subject,
  calm: Measured | undefined,
): Promise<{ outage: Measured; hasPassed: boolean }> {
  const killedAt = performance.now()
  const electsAtOnce = options['elect-after'] === 0
  await kill(subject, electsAtOnce)
  const [outage] = await Promise.all([
    measure(subject, options.seconds),
    electsAtOnce ? undefined : electLater(subject),
  ])
  const calmMs = median(calm?.scrapesMs ?? [])
  const { scrapesMs, figures } = outage
  const shownMs = (message: RegExp): number => (loggedAt(subject, message, killedAt)[0] ?? Infinity) - killedAt
  const killMs = shownMs(/broker does not answer/)
  // With fewer dead brokers than replicas, every partition gets a new leader.
  const offlineMs = options.kill.length < options.replicas ? undefined : shownMs(/leaderless partitions (are )?wait/)
  const slowestMs = Math.max(...scrapesMs)
  figures['median scrape / calm median'] = median(scrapesMs) / calmMs
  figures['slowest scrape / calm median'] = slowestMs / calmMs
  figures['requests / calm requests'] =
    Number(figures['requests a minute']) / Number(calm?.figures['requests a minute'])
  if (subject.isBuild) {
    figures['kill shown, ms'] = killMs
    if (offlineMs !== undefined) figures['offline partitions shown, ms'] = offlineMs
  }
  return { outage, hasPassed: slowestMs < scrapeTimeoutMs && (offlineMs ?? killMs) < Infinity }
}

async function kill({ cluster }: Subject, elect: boolean): Promise<void> {
  for (const broker of options.kill) await cluster.send({ do: 'kill', broker, elect })
}

/**
 * Stalls writes, and elects new leaders after `--elect-after`. This imitates Kafka, where a dead broker stays in the
 * ISRs until its session expires, and writes wait for it.
 */
async function electLater(subject: Subject): Promise<void> {
  await subject.setStalled(true)
  await sleep(options['elect-after'] * 1_000)
  await kill(subject, true)
  await subject.setStalled(false)
}

/** One column for each exporter. This build comes first, and its ratio to each other exporter is in brackets. */
function print(title: string, all: readonly Measured[]): void {
  const columns = all.map(({ figures, ages, lastBody }): Figures => ({
    ...figures,
    ...ages?.(),
    ...countSeries(lastBody),
  }))
  const rows = [...new Set(columns.flatMap((figures) => Object.keys(figures)))].map((row) => {
    const [ours, ...others] = columns.map((figures) => figures[row])
    return [row, cellOf(ours), ...others.map((theirs) => cellOf(theirs, ours))]
  })
  const names = all.map(({ name }, i) => (i === 0 ? name : `${name} (this / that)`))
  console.log(['', ...formatTable([[title, ...names], ...rows])].join('\n'))
}

function cellOf(value: number | string | undefined, ours?: number | string): string {
  if (typeof value !== 'number') return value ?? '-'
  const text = value.toFixed(Number.isInteger(value) || value >= 100 ? 0 : 2)
  return typeof ours === 'number' && value > 0 ? `${text} (${(ours / value).toFixed(2)})` : text
}
