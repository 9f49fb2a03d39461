/** How long the exporter waits before it fires each alert, in words, for the rules' comments and the manual. */
import type { ConditionName } from '../../engine/records/faults.ts'
import { lostAfterMs } from '../../engine/subjects/brokers/registrations.ts'
import { alertingKinds, alertRules, type AlertName } from '../../engine/tracking/faults/alerts.ts'
import { conditionNames, faultKinds, type KindWith } from '../../engine/tracking/faults/kinds.ts'
import { catchUpUnknownSeconds, smallQuorumWaitSeconds } from '../../engine/tracking/faults/readings.ts'

/** The fault kinds that make a more general kind overdue sooner, each with the words for its condition. */
const soonerIf: Readonly<Record<KindWith<{ readonly partOf: string }>, string>> = {
  leaderless_redundant: 'if they have several replicas',
  under_min_isr_several_missing: 'if several replicas are out of sync, or min ISR was raised',
}

/**
 * The waits of a fault kind, each with its condition. They can differ from the wait in `faultKinds`: the code that
 * detects a fault may use another wait, or may already have waited before it reports the fault.
 */
function waitsOf(kind: ConditionName): readonly (readonly [seconds: number, condition?: string])[] {
  const { waitSeconds } = faultKinds[kind]
  if (kind === 'broker_unregistered') return [[waitSeconds + lostAfterMs / 1_000]]
  if (kind === 'quorum_lost') return [[waitSeconds], [smallQuorumWaitSeconds, 'with one or two voters']]
  if (kind === 'stalled_groups') return [[waitSeconds, 'or longer']]
  if (kind === 'under_replicated') {
    return [
      [waitSeconds, 'without progress'],
      [catchUpUnknownSeconds, 'if progress is unknown'],
    ]
  }
  const part = (Object.keys(soonerIf) as (keyof typeof soonerIf)[]).find((name) => faultKinds[name].partOf === kind)
  if (part === undefined) return [[waitSeconds]]
  return [
    [faultKinds[part].waitSeconds, soonerIf[part]],
    [waitSeconds, 'otherwise'],
  ]
}

export function waitText(seconds: number): string {
  if (seconds === 0) return 'none'
  return seconds % 60 === 0 ? `${seconds / 60} min` : `${seconds} s`
}

export function waitOf(name: AlertName): string {
  const kinds = alertingKinds.filter((kind) => faultKinds[kind].alert.name === name)
  const waits = conditionNames
    .filter((timed) => kinds.some((kind) => kind === timed))
    .flatMap(waitsOf)
    .map(([seconds, condition = '']) => `${waitText(seconds)} ${condition}`.trim())
  return [...new Set(waits)].join('; ') || waitText(alertRules[name].forMs / 1_000)
}
