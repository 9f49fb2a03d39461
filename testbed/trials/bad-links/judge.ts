/** Compares what an exporter said during one case with what the producers saw. Times are ms since the fault began. */
import type { AlertSubject } from '../../../src/engine/tracking/faults/alerts.ts'
import { judgeFirings } from '../../judges/bad-news.ts'
import { judgeEndings } from '../../judges/ending.ts'
import type { Finding } from '../../judges/finding.ts'
import { judgeServing } from '../../judges/good-news.ts'
import type { Firing, Reading } from '../../judges/run.ts'
import type { Expectation } from './faults.ts'

const WARNS_WITHIN_MS = 120_000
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

const violationsIn = (findings: readonly Finding[]): readonly string[] => [
  ...new Set(findings.flatMap(({ outcome, kind = '' }) => (outcome === 'violated' ? [kind] : []))),
]

const readingsIn = (samples: readonly Sample[]): Reading[] =>
  samples.map(({ at, level, summary: text }) => ({
    from: at,
    until: at,
    level,
    saysServing: text.startsWith('Serving'),
    text,
  }))

const firingsIn = (samples: readonly Sample[]): Firing[] =>
  samples.flatMap(({ at, firing, summary: text }) =>
    firing.map(({ name }) => ({ name, receiver: 'rules', from: at, until: at, text })),
  )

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
  const noticeable = lasting.filter(({ waitedMs }) => waitedMs >= FAILED_MS).map(({ at }) => ({ from: at, until: at }))
  const failures = [{ from: 0, until: repairedAt, kind: 'late', text: '', noticeable }]
  return [
    ...unless(lateShare < 0.2 || !lasting.some(allows), 'OK or yes, although a fifth of the writes were late'),
    ...violationsIn(judgeServing({ failures, readings: readingsIn(samples) })),
  ]
}

const claimsNoOutage: Rule = ({ samples, impacts }) => {
  const grounds = { harm: [], loss: [], fault: [{ from: 0, until: Infinity }] }
  return [...impacts, ...violationsIn(judgeFirings({ grounds, firings: firingsIn(samples), receivers: ['rules'] }))]
}

const callsNothingUnstable: Rule = ({ samples }) =>
  samples
    .filter(({ summary }) => summary.includes(' is unstable'))
    .slice(0, 1)
    .map(({ summary }) => `the status said: ${summary}`)

const firesOnce: Rule = ({ samples }) =>
  [...firingsOf(samples)].flatMap(([name, times]) => unless(times.length === 1, `${name} fired ${times.length} times`))

const ends: Rule = ({ samples, repairedAt }) => {
  const repaired = [{ from: repairedAt, until: samples.at(-1)?.at ?? 0 }]
  return [
    ...violationsIn(judgeEndings({ repaired, readings: readingsIn(samples), firings: firingsIn(samples) })),
    ...unless(samples.at(-1)?.answer === 'yes', 'may-stop does not say yes after the repair'),
  ]
}

const rules: Readonly<Record<Expectation, readonly Rule[]>> = {
  unstable: [warnsSteadily, firesOnce, ends],
  agrees: [agreesWithProducer, firesOnce, ends],
  healthy: [claimsNoOutage, callsNothingUnstable, ends],
}

export function findingsOf(played: Played): readonly string[] {
  return rules[played.expects].flatMap((rule) => rule(played))
}
