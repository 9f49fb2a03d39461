/** No wrong yes, no "serving" in an outage, and no outage without a page. */
import type { Period } from './periods.ts'
import { harmAlerts, outageAlerts } from './alert-names.ts'
import { about, objection, type Finding } from './finding.ts'
import type { Firing, Run } from './run.ts'

export function judgeYeses({ stops }: Pick<Run, 'stops'>): Finding[] {
  return stops.flatMap(({ at, text, costs }) =>
    costs.length === 0
      ? [about('yes', at).held(text)]
      : costs.map((cost) => objection('yes', at, `the stop ${cost.kind}`, `${cost.text}; ${text}`, cost.doubt)),
  )
}

export function judgeServing({ failures, readings }: Pick<Run, 'failures' | 'readings'>): Finding[] {
  return failures.flatMap(({ kind, text, until, noticeable, doubtAt }) => {
    const [first] = noticeable
    if (first === undefined) return []
    const earlier = readings.filter((reading) => reading.saysServing !== undefined && reading.until <= until)
    const wrong = earlier.find(
      ({ from: at, saysServing }) =>
        saysServing === true && noticeable.some((due) => due.from <= at && at <= due.until),
    )
    if (wrong !== undefined)
      return [objection('serving', wrong.until, `serving while writes fail (${kind})`, text, doubtAt?.(wrong.until))]
    const { held, undecided } = about('serving', first.from)
    return [earlier.at(-1)?.saysServing === false ? held(text) : undecided(`${text}; no status was read`)]
  })
}

/** Whether one of these alerts was firing at the receiver at some time in the period. */
export function isPaged(firings: readonly Firing[], receiver: string, period: Period, names = harmAlerts): boolean {
  return firings.some(
    ({ name, from, until, ...firing }) =>
      firing.receiver === receiver && names.includes(name) && from <= period.until && until > period.from,
  )
}

export function judgePages({ outages, firings, receivers }: Pick<Run, 'outages' | 'firings' | 'receivers'>): Finding[] {
  return outages.flatMap(({ kind, text, of, from, until, due, doubt }) => {
    const names = of === 'writes' ? outageAlerts : harmAlerts
    const silent = receivers.filter((receiver) => !isPaged(firings, receiver, due, names))
    if (silent.length === 0) return [about('alert comes', from).held(text)]
    if (until < due.until) return []
    const detail = `${text}; the ${silent.join(' and the ')} had no page`
    return [objection('alert comes', from, `no alert while ${of} fail (${kind})`, detail, doubt)]
  })
}
