/** Judges what one exporter reported over a whole trial: its phase, its problems and its alerts. */
import type { Delivery } from '../monitoring/webhook.ts'

/** An alert or a problem still counts as true this long after its fault. */
export const MAX_DELAY_MS = 10_000

export interface Sample {
  readonly at: number
  /** The active controller's ZkMigrationState, if there is one that the exporter can know of. */
  readonly truth: string | undefined
  readonly reported: string | undefined
  readonly problems: readonly string[]
}

/** The time in which a fault justifies these alerts and problems. */
export interface FaultWindow {
  readonly names: readonly string[]
  readonly from: number
  readonly until: number
}

/** For each state of the controller, the longest time in which the exporter reported another or none. */
export function phaseDelays(samples: readonly Sample[]): ReadonlyMap<string, number> {
  const delays = new Map<string, number>()
  let wrong: { readonly truth: string; readonly at: number } | undefined
  for (const { at, truth, reported } of samples) {
    if (wrong !== undefined) delays.set(wrong.truth, Math.max(delays.get(wrong.truth) ?? 0, at - wrong.at))
    if (truth !== undefined && !delays.has(truth)) delays.set(truth, 0)
    if (truth === undefined || truth === reported) wrong = undefined
    else if (wrong?.truth !== truth) wrong = { truth, at }
  }
  return delays
}

/** The phases that an exporter reported after it had caught up, unless the controller went on to that phase next. */
export function wrongPhases(samples: readonly Sample[]): readonly string[] {
  let agreed: string | undefined
  const found = samples.flatMap(({ truth, reported }, index) => {
    if (truth !== agreed) agreed = truth === reported ? truth : undefined
    if (agreed === undefined || reported === undefined || reported === agreed) return []
    const next = samples.slice(index).find((later) => later.truth !== undefined && later.truth !== agreed)
    return next?.truth === reported ? [] : [`reported ${reported} in ${agreed}`]
  })
  return [...new Set(found)]
}

/** The name by which an alert is judged: the label `problem` for a migration alert, and otherwise `alertname`. */
export const nameOf = ({ labels }: Pick<Delivery, 'labels'>): string =>
  (labels['alertname']?.startsWith('KafkaMigration') === true ? labels['problem'] : labels['alertname']) ?? ''

type Alert = Pick<Delivery, 'labels' | 'status' | 'at'>

export function firing(alerts: readonly Omit<Alert, 'at'>[]): readonly string[] {
  const last = new Map(alerts.map((alert) => [JSON.stringify(alert.labels), alert]))
  return [...last.values()].filter(({ status }) => status === 'firing').map(nameOf)
}

/** The alerts that began, and the problems that were reported, while no fault of the trial justified them. */
export function falseAlarms(
  samples: readonly Sample[],
  alerts: readonly Alert[],
  faults: readonly FaultWindow[],
): readonly string[] {
  const isFalse = (name: string, at: number): boolean =>
    !faults.some(({ names, from, until }) => names.includes(name) && at >= from && at <= until + MAX_DELAY_MS)
  const fired = alerts.filter(
    (alert, index) => alert.status === 'firing' && !firing(alerts.slice(0, index)).includes(nameOf(alert)),
  )
  const found = [
    ...fired.filter((alert) => isFalse(nameOf(alert), alert.at)).map((alert) => `false alert ${nameOf(alert)}`),
    ...samples.flatMap(({ at, problems }) =>
      problems.filter((name) => isFalse(name, at)).map((name) => `false problem ${name}`),
    ),
  ]
  return [...new Set(found)]
}
