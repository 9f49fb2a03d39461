/** Compares what an exporter said during one case with what the producers saw. Times are ms since the fault began. */
import { alertRules, severityOf, type AlertSubject } from '../../../src/engine/tracking/faults/alerts.ts'
import type { Expectation } from './faults.ts'

const WARNS_WITHIN_MS = 120_000
export const ENDS_WITHIN_MS = 180_000
/** A write that takes longer than this is late. */
export const LATE_MS = 1_000
/** A write that has waited this long has failed, for most applications. The status has had time to show that. */
const FAILED_MS = 15_000

export interface Sample {
  readonly at: number
  readonly level: string
  readonly summary: string
  /** The answer of may-stop for another broker. */
  readonly answer: string
  readonly firing: readonly AlertSubject[]
  /** How long the partition that has waited longest has had no write acknowledged. */
  readonly waitedMs: number
}

export interface Played {
  readonly expects: Expectation
  readonly samples: readonly Sample[]
  readonly repairedAt: number
  /** The largest share of the time that a partition's writes were late. */
  readonly lateShare: number
  readonly incidents: number
  /** The failovers and reports that claim an impact. */
  readonly impacts: readonly string[]
}

export const nameOf = ({ name, labels }: AlertSubject): string => [name, ...Object.values(labels)].join(' ')

/** Alert -> the times at which it began to fire. */
export function firingsOf(samples: readonly Sample[]): ReadonlyMap<string, readonly number[]> {
  const firings = new Map<string, number[]>()
  samples.forEach(({ at, firing }, i) => {
    const before = samples[i - 1]?.firing.map(nameOf) ?? []
    for (const name of new Set(firing.map(nameOf)))
      if (!before.includes(name)) firings.set(name, [...(firings.get(name) ?? []), at])
  })
  return firings
}

export const isCalm = ({ level, answer, firing }: Sample): boolean =>
  level === 'ok' && answer === 'yes' && firing.length === 0

const allows = ({ level, answer }: Sample): boolean => level === 'ok' || answer === 'yes'

type Rule = (played: Played) => readonly string[]

const unless = (holds: boolean, finding: string): readonly string[] => (holds ? [] : [finding])

const warnsSteadily: Rule = ({ samples, repairedAt, incidents }) => {
  const warnedAt = samples.find(({ firing }) => firing.length > 0)?.at ?? Infinity
  // A sample takes several requests, so the first one with the alert may have read the status just before the warning.
  const wrong = samples.filter((sample) => sample.at > warnedAt && sample.at <= repairedAt && allows(sample))
  return [
    ...unless(warnedAt <= WARNS_WITHIN_MS, 'no alert fired within 2 minutes'),
    ...unless(wrong.length === 0, `OK or yes in ${wrong.length} samples after the warning`),
    ...unless(incidents === 1, `${incidents} incidents`),
  ]
}

const agreesWithProducer: Rule = ({ samples, repairedAt, lateShare }) => {
  const lasting = samples.filter(({ at }) => at >= WARNS_WITHIN_MS && at <= repairedAt)
  const failing = lasting.filter(({ waitedMs }) => waitedMs >= FAILED_MS)
  const serving = failing.filter(({ summary }) => summary.startsWith('Serving'))
  return [
    ...unless(lateShare < 0.2 || !lasting.some(allows), 'OK or yes, although a fifth of the writes were late'),
    ...unless(serving.length === 0, `"Serving" in ${serving.length} of ${failing.length} samples without writes`),
  ]
}

const claimsNoOutage: Rule = ({ samples, impacts }) => {
  const pages = samples
    .flatMap(({ firing }) => firing)
    .filter((alert) => severityOf(alert) === 'critical' && alertRules[alert.name].component !== 'exporter')
  return [...impacts, ...new Set(pages.map((alert) => `${nameOf(alert)} fired`))]
}

const callsNothingUnstable: Rule = ({ samples }) =>
  samples
    .filter(({ summary }) => summary.includes(' is unstable'))
    .slice(0, 1)
    .map(({ summary }) => `the status said: ${summary}`)

const firesOnce: Rule = ({ samples }) =>
  [...firingsOf(samples)].flatMap(([name, times]) => unless(times.length === 1, `${name} fired ${times.length} times`))

const ends: Rule = ({ samples, repairedAt }) =>
  unless(
    samples.some((sample) => sample.at > repairedAt && sample.at <= repairedAt + ENDS_WITHIN_MS && isCalm(sample)),
    'not OK, with a yes and no alert, within 3 minutes of the repair',
  )

const rules: Readonly<Record<Expectation, readonly Rule[]>> = {
  unstable: [warnsSteadily, firesOnce, ends],
  agrees: [agreesWithProducer, firesOnce, ends],
  healthy: [claimsNoOutage, callsNothingUnstable, ends],
}

export function findingsOf(played: Played): readonly string[] {
  return rules[played.expects].flatMap((rule) => rule(played))
}
