/** The command line of `npm run trial -- simulate --months`. */
import { parseArgs } from 'node:util'
import { fromInput, print, wholeNumber } from '../command-line.ts'
import { drawMonth, monthDays } from './draw.ts'
import { floodMinutes } from './floods.ts'
import type { Month } from './month.ts'
import { playMonth, timeText, type Alarm, type Outcome } from './play.ts'
import { shrinkMonth, withWorkloads } from './shrink.ts'

const usage = `npm run trial -- simulate --months N [--seed S] [--days N] [--brokers N] [--only NAME,...] [--volume BYTES] [--floods] [--exact] [--no-shrink] [--trace]

Plays healthy months, and prints the pages, warnings and refused stops of each after its first day. Exits with 1 if one pages.

  --months     how many months to play, with the seeds from --seed (default 1) on
  --days       ends each month earlier (default ${monthDays})
  --brokers    replaces the drawn number of brokers, from 3 on
  --only       keeps only these workloads
  --volume     the size of each volume, instead of one that fits the peak of the days that are played
  --floods     also measures how long before a full volume a flood pages
  --exact      polls the disks every minute, and not only around each day's worst moments, which is much slower
  --no-shrink  does not look for the shortest month that has the same page
  --trace      prints the workloads, and each change of the status`

const { values } = fromInput(() =>
  parseArgs({
    options: {
      months: { type: 'string', default: '1' },
      seed: { type: 'string', default: '1' },
      days: { type: 'string', default: String(monthDays) },
      brokers: { type: 'string' },
      only: { type: 'string' },
      volume: { type: 'string' },
      floods: { type: 'boolean', default: false },
      exact: { type: 'boolean', default: false },
      'no-shrink': { type: 'boolean', default: false },
      trace: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  }),
)

function monthOf(seed: number): Month {
  const month = {
    ...drawMonth(seed, values.brokers === undefined ? undefined : Number(values.brokers)),
    days: Number(values.days),
    volumeBytes: values.volume === undefined ? undefined : Number(values.volume),
  }
  return values.only === undefined ? month : withWorkloads(month, values.only.split(','))
}

function counted(names: readonly string[]): string {
  const counts = [...Map.groupBy(names, (name) => name)].map(([name, { length }]) => `${length} ${name}`)
  return names.length === 0 ? '0' : `${names.length} (${counts.join(', ')})`
}

function summaryOf(outcomes: readonly Outcome[]): string {
  const namesOf = (key: 'pages' | 'warnings'): string =>
    counted(outcomes.flatMap((each) => each[key].map(({ name }) => name)))
  const sumOf = (key: 'questions' | 'firstDayPages'): number => outcomes.reduce((sum, each) => sum + each[key], 0)
  const notices = floodMinutes.map((_, i) => Math.min(...outcomes.map((each) => each.notices[i] ?? Infinity)))
  return [
    `pages: ${namesOf('pages')}`,
    `warnings: ${namesOf('warnings')}`,
    `refused stops: ${counted(outcomes.flatMap(({ refusals }) => refusals))} of ${sumOf('questions')}`,
    `longest wait for a turn: ${Math.max(...outcomes.map((each) => each.longestWaitForTurnMs)) / 1_000} s`,
    `first-day pages: ${sumOf('firstDayPages')}`,
    ...(values.floods ? [`least notice of floods of ${floodMinutes.join('/')} min: ${notices.join('/')} min`] : []),
  ].join('; ')
}

async function describePage(seed: number, whole: Month, first: Alarm): Promise<string> {
  const { month, page } = values['no-shrink'] ? { month: whole, page: first } : await shrinkMonth(whole, first)
  const only = month.workloads.map(({ name }) => name).join()
  const flags = `--months 1 --seed ${seed} --days ${month.days} --brokers ${month.brokers} --only ${only} --volume ${month.volumeBytes} --trace`
  return `  ${page.name} on ${timeText(page.at)}: ${page.summary}\n  npm run trial -- simulate ${flags}`
}

const cpuSeconds = (): number => (process.cpuUsage().user + process.cpuUsage().system) / 1e6

async function playMonths(firstSeed: number, count: number): Promise<boolean> {
  const outcomes: Outcome[] = []
  for (let seed = firstSeed; seed < firstSeed + count; seed++) {
    const [month, before] = [monthOf(seed), cpuSeconds()]
    if (values.trace)
      for (const { name, topics = [] } of month.workloads) print(`${name} ${JSON.stringify(topics[0]?.load ?? {})}`)
    const outcome = await playMonth(month, {
      measuresFloods: values.floods,
      isExact: values.exact,
      trace: values.trace ? print : undefined,
    })
    const cluster = `${month.brokers} brokers, ${month.mode}, peak at ${100 * month.peakShare} %`
    print(`Seed ${seed} (${cluster}, ${(cpuSeconds() - before).toFixed(1)} s of CPU): ${summaryOf([outcome])}`)
    outcomes.push(outcome)
    const [page] = outcome.pages
    if (page !== undefined && !values.trace)
      print(await describePage(seed, { ...month, volumeBytes: outcome.volumeBytes }, page))
  }
  const paging = outcomes.filter(({ pages }) => pages.length > 0).length
  print(
    `${count} months from seed ${firstSeed}, ${paging} with a page, ${cpuSeconds().toFixed(0)} s of CPU: ${summaryOf(outcomes)}`,
  )
  return paging === 0
}

if (values.help) print(usage)
else {
  wholeNumber('days', values.days, 1, monthDays)
  wholeNumber('brokers', values.brokers ?? '3', 3)
  wholeNumber('volume', values.volume ?? '1', 1)
  const isQuiet = await playMonths(wholeNumber('seed', values.seed, 0), wholeNumber('months', values.months, 1))
  process.exitCode = isQuiet ? 0 : 1
}
