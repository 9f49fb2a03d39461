/** Compares today's rules with the full rules of 1.8.0, on the scrapes of a recording. */
import { fullRulesOf180, plainRules, rules, rulesIn, type Recording, type Rule } from './rules.ts'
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

export type SetUp = keyof typeof setUps
export const setUpNames = Object.keys(setUps) as readonly SetUp[]

/** When one alert fired under each set of rules. */
export interface Row {
  readonly setUp: SetUp
  readonly alert: string
  readonly full: Firing | undefined
  readonly plain: Firing | undefined
  readonly now: Firing | undefined
}

/** These alerts report no fault of the cluster. The first two repeat other alerts, and the others ask for an upgrade. */
const leftOut = ['KafkaNextStepsChanged', 'KafkaOutageWorsened', 'KafkaHaExporterOutdated', 'KafkaHaNoDecisions']
const fullRules = rulesIn(fullRulesOf180).filter((rule) => !('alert' in rule && leftOut.includes(rule.alert)))

/** By set-up, and then by alert: when these rules fired it. */
export function firingsInSetUps(watched: Watched, all: readonly (Rule | Recording)[]): ReturnType<typeof firingsOf> {
  const input = setUpNames.flatMap((job) =>
    setUps[job](watched).flatMap((scrapes, i) => seriesOf(scrapes, `job="${job}",instance="${'ab'.charAt(i)}"`)),
  )
  return firingsOf(all, input, (watched.first.length - 1) * intervalSeconds)
}

export function compare(watched: Watched): readonly Row[] {
  const byRules = [fullRules, plainRules, rules].map((all) => firingsInSetUps(watched, all))
  return setUpNames.flatMap((setUp) => {
    const [full, plain, now] = byRules.map((firings) => firings.get(setUp))
    const alerts = new Set([full, plain, now].flatMap((firings) => [...(firings?.keys() ?? [])]))
    return [...alerts]
      .sort()
      .map((alert) => ({ setUp, alert, full: full?.get(alert), plain: plain?.get(alert), now: now?.get(alert) }))
  })
}

export const firingText = (firing: Firing | undefined): string =>
  firing === undefined ? '-' : `${firing.from}-${firing.until} s${firing.times > 1 ? ` (${firing.times}x)` : ''}`

export function rowText({ setUp, alert, full, plain, now }: Row): string {
  const [ofFull, ofPlain] = [full, plain].map((firing) => firingText(firing).padEnd(16))
  return `${setUp.padEnd(34)} ${alert.padEnd(50)} full ${ofFull} plain ${ofPlain} now ${firingText(now)}`
}
