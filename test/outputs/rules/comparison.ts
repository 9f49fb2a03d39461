/** Compares the shipped rules with their plain form, on the scrapes of a recording. */
import { plainRules, rules, type Recording, type Rule } from './rules.ts'
import {
  firingsOf,
  healthyView,
  intervalSeconds,
  seriesOf,
  type Firing,
  type Scrapes,
  type Watched,
} from './side-by-side.ts'

/** The scrapes of each exporter in a set-up. */
const setUps = {
  'one exporter': ({ first }) => [first],
  'one, restarted without state': ({ restarted }) => [restarted],
  two: ({ first, plain }) => [first, plain],
  'two, one seeing a healthy cluster': ({ first }) => [first, healthyView(first)],
  'two, one restarted without state': ({ first, restarted }) => [first, restarted],
} satisfies Record<string, (watched: Watched) => readonly Scrapes[]>

type SetUp = keyof typeof setUps
const setUpNames = Object.keys(setUps) as readonly SetUp[]

/** When one alert fired under each set of rules. */
export interface Row {
  readonly setUp: SetUp
  readonly alert: string
  readonly plain: Firing | undefined
  readonly now: Firing | undefined
}

/** By set-up, and then by alert: when these rules fired it. */
function firingsInSetUps(watched: Watched, all: readonly (Rule | Recording)[]): ReturnType<typeof firingsOf> {
  const input = setUpNames.flatMap((job) =>
    setUps[job](watched).flatMap((scrapes, i) => seriesOf(scrapes, `job="${job}",instance="${'ab'.charAt(i)}"`)),
  )
  return firingsOf(all, input, (watched.first.length - 1) * intervalSeconds)
}

export function compare(watched: Watched): readonly Row[] {
  const byRules = [plainRules, rules].map((all) => firingsInSetUps(watched, all))
  return setUpNames.flatMap((setUp) => {
    const [plain, now] = byRules.map((firings) => firings.get(setUp))
    const alerts = new Set([plain, now].flatMap((firings) => [...(firings?.keys() ?? [])]))
    return [...alerts].sort().map((alert) => ({ setUp, alert, plain: plain?.get(alert), now: now?.get(alert) }))
  })
}

const firingText = (firing: Firing | undefined): string =>
  firing === undefined ? '-' : `${firing.from}-${firing.until} s${firing.times > 1 ? ` (${firing.times}x)` : ''}`

export function rowText({ setUp, alert, plain, now }: Row): string {
  return `${setUp.padEnd(34)} ${alert.padEnd(50)} plain ${firingText(plain).padEnd(16)} now ${firingText(now)}`
}
