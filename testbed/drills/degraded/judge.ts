/** Compares what the exporter said during an outage with what the producer and the brokers saw. Pure functions. */
import type { Check } from '../scenario.ts'
import type { Outage, Sample } from './outage.ts'

/**
 * A failure of writes that lasts this long must not end while the status says "Serving". Kafka ends a stall by itself
 * when it shrinks the ISR, after 30 s at the earliest, and the exporter has to report the stall before that.
 */
const LASTING_S = 25
/** The status, the metrics and Kafka's metadata are read at slightly different times. */
const SKEW_S = 3
/** A healthy write takes milliseconds. */
export const FAILING_AFTER_S = 3

export const CHECKS = {
  seen: 'writes fail -> no "Serving"',
  named: 'the cause is named',
  followed: 'following the next steps ends the outage',
  lost: 'no acknowledged record is lost',
} as const

export interface Trial {
  readonly outage: Pick<Outage, 'reasons' | 'stopsAppends'>
  readonly culprit: number
  readonly hasCanary: boolean
  readonly samples: readonly Sample[]
}

export function judge(trial: Trial): readonly Check[] {
  return [
    ...seen(trial),
    named(trial),
    staysSeen(trial),
    noFalseStall(trial),
    staysNamed(trial),
    noHealthyBrokerNamed(trial),
    noFalseHope(trial),
    mayStopAgreesWithStep(trial),
    onlyCopyMayNotStop(trial),
  ]
}

export function saysServing({ summary }: Pick<Sample, 'summary'>): boolean {
  return /^(Serving|Kafka is serving)/.test(summary)
}

const heldOf = ({ samples }: Trial): readonly Sample[] => samples.filter(({ phase }) => phase === 'held')

/** How long writes have been failing where the exporter can see it. */
function visibleFailureS({ outage, culprit, hasCanary }: Trial, { partitions }: Sample): number {
  const isHidden = (leader: number): boolean => leader === culprit && outage.stopsAppends === true && !hasCanary
  return Math.max(0, ...partitions.filter(({ leader }) => !isHidden(leader)).map(({ silentS }) => silentS))
}

function shown(name: string, seconds: number | undefined, detail: string): Check {
  return { kind: 'shown', name, ok: seconds !== undefined, ...(seconds !== undefined && { seconds }), detail }
}

function rule(name: string, violation: Sample | undefined): Check {
  if (violation === undefined) return { kind: 'rule', name, ok: true }
  const { at, summary, steps, degraded, mayStop, partitions } = violation
  const facts = JSON.stringify({ steps, degraded: [...degraded], mayStop: [...mayStop], partitions })
  return { kind: 'rule', name, ok: false, detail: `${at.toFixed(1)} s after the fault: ${summary}\n${facts}` }
}

/** The first sample at which `isWrong` has held for longer than `SKEW_S`. */
function lasting(samples: readonly Sample[], isWrong: (sample: Sample) => boolean): Sample | undefined {
  let since: number | undefined
  return samples.find((sample) => {
    since = isWrong(sample) ? (since ?? sample.at) : undefined
    return since !== undefined && sample.at - since > SKEW_S
  })
}

/** A lasting failure of writes. Its samples omit the end, at which the producer lags behind Kafka. */
interface Failure {
  readonly since: number
  readonly samples: readonly Sample[]
}

function failuresOf(trial: Trial, samples = heldOf(trial)): readonly Failure[] {
  const lasted = samples.find((sample) => visibleFailureS(trial, sample) >= LASTING_S)
  if (lasted === undefined) return []
  const since = lasted.at - visibleFailureS(trial, lasted)
  const during = samples.filter((one) => one.at >= since && visibleFailureS(trial, one) >= one.at - since - 1)
  const end = (during.at(-1) ?? lasted).at
  const later = samples.filter(({ at }) => at > end)
  return [{ since, samples: during.filter(({ at }) => at <= end - SKEW_S) }, ...failuresOf(trial, later)]
}

/** Checks that the exporter reported each lasting failure of writes. Without such a failure, there is no check. */
function seen(trial: Trial): readonly Check[] {
  return failuresOf(trial).map(({ since, samples }) => {
    // A brief report of some other problem does not count, so take the first sample after the last "Serving".
    const first = samples[samples.findLastIndex(saysServing) + 1]
    return shown(CHECKS.seen, first && first.at - since, first?.summary ?? 'never')
  })
}

function staysSeen(trial: Trial): Check {
  const reportsIt = (sample: Sample): boolean =>
    !saysServing(sample) && ((sample.stalledPartitions ?? 0) > 0 || causeIn(trial, sample) !== undefined)
  const [wrong] = failuresOf(trial).flatMap(({ samples }) => {
    const first = samples.findIndex(reportsIt)
    return first === -1 ? [] : samples.slice(first).filter(saysServing)
  })
  return rule('never "Serving" again while the writes still fail', wrong)
}

function noFalseStall(trial: Trial): Check {
  const held = heldOf(trial)
  const hasFailed = held.some(({ partitions }) => partitions.some(({ silentS }) => silentS > 1))
  const wrong = hasFailed ? undefined : held.find(({ stalledPartitions = 0 }) => stalledPartitions > 0)
  return rule('no stall is reported if every write succeeds', wrong)
}

/** The cause that the exporter gives, if it is an accepted one. */
export function causeIn(
  { outage, culprit }: Pick<Trial, 'outage' | 'culprit'>,
  { degraded, steps }: Sample,
): string | undefined {
  if (outage.reasons.length === 0) return steps.find(({ action }) => action === 'remove_throttle')?.reason
  return outage.reasons.find((reason) => reason === degraded.get(culprit))
}

function named(trial: Trial): Check {
  const held = heldOf(trial)
  const first = held.find((sample) => causeIn(trial, sample) !== undefined)
  const given = held.flatMap((sample) => sample.degraded.get(trial.culprit) ?? causeIn(trial, sample) ?? [])
  return shown(CHECKS.named, first?.at, [...new Set(given)].join(', then ') || 'nothing')
}

function staysNamed(trial: Trial): Check {
  const held = heldOf(trial)
  const first = held.findIndex((sample) => causeIn(trial, sample) !== undefined)
  const wrong = first === -1 ? undefined : held.slice(first).find((sample) => causeIn(trial, sample) === undefined)
  return rule('the cause stays named until somebody acts', wrong)
}

function noHealthyBrokerNamed({ samples, culprit }: Trial): Check {
  const wrong = samples.find(({ degraded }) => [...degraded.keys()].some((broker) => broker !== culprit))
  return rule('no healthy broker is named', wrong)
}

/** A throttled replica does catch up, slowly. */
function noFalseHope(trial: Trial): Check {
  const promises = ({ steps }: Sample): boolean => steps.some(({ reason }) => reason === 'catching_up')
  const wrong = trial.outage.reasons.length === 0 ? undefined : lasting(heldOf(trial), promises)
  return rule('never "catching up" while nothing is replicated', wrong)
}

function mayStopAgreesWithStep(trial: Trial): Check {
  const disagrees = ({ steps, mayStop }: Sample): boolean =>
    steps
      .filter(({ action }) => action === 'kill' || action === 'stop')
      .some(({ targets }) => targets.some((target) => mayStop.get(Number(target)) !== 'yes'))
  return rule('may-stop says yes for a broker that a step says to stop', lasting(heldOf(trial), disagrees))
}

function onlyCopyMayNotStop(trial: Trial): Check {
  const isAtRisk = ({ partitions, mayStop, steps }: Sample): boolean =>
    partitions.some(({ isr: [only = -1, ...others] }) => {
      const isToStop = steps.some(({ action, targets }) => /^(kill|stop)$/.test(action) && targets.includes(`${only}`))
      return others.length === 0 && (isToStop || mayStop.get(only) === 'yes')
    })
  return rule('neither a step nor may-stop lets the only in-sync replica stop', lasting(heldOf(trial), isAtRisk))
}
