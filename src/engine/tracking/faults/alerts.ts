/**
 * The alerts that the exporter decides, derived from the table of faults. It can send them directly, and rules/ generates
 * Prometheus' rules for them, so that Alertmanager can deduplicate an alert that arrives from both.
 */
import { dataLossWarningMs } from '../../../model/records/data-loss.ts'
import { isOutageOutOfSight } from '../failovers/recovery-proofs.ts'
import type { Situation, Watched } from '../../situation.ts'
import type { AlertRule, IfUnknown } from './fault.ts'
import { allKinds, faultKinds, type FaultKinds, type KindWith } from './kinds.ts'
import { areAllPartitionsAvailable } from '../../questions/partitions/available.ts'
import type { FaultSubject } from '../../records/faults.ts'

export type { AlertRule }

export type AlertingKind = KindWith<{ readonly alert: object }>

export type AlertName = FaultKinds[AlertingKind]['alert']['name']

export const alertingKinds = allKinds.filter((kind): kind is AlertingKind => 'alert' in faultKinds[kind])

export const alertRules = Object.fromEntries(
  alertingKinds.map((kind): [string, AlertRule] => [faultKinds[kind].alert.name, faultKinds[kind].alert]),
) as Readonly<Record<AlertName, AlertRule>>

export const alertNames = Object.keys(alertRules) as AlertName[]

/** Every label that distinguishes the alerts of some name. */
export const subjectLabels: readonly string[] = [...new Set(alertNames.flatMap((name) => alertRules[name].by ?? []))]

/** Identifies an alert. */
export interface AlertSubject {
  readonly name: AlertName
  /** The labels that distinguish this alert from others with the same name. */
  readonly labels: FaultSubject
}

/**
 * Whether an alert is about a consumer group. The subject of such an alert also has the labels, and possibly the
 * severity, from `group.limits`.
 */
export const isAboutGroup = (name: AlertName): boolean => alertRules[name].by?.includes('consumergroup') === true

export const isRouted = (name: AlertName): boolean => alertRules[name].isRouted === true

export function severityOf({ name, labels }: AlertSubject): AlertRule['severity'] {
  return labels['severity'] === 'critical' ? 'critical' : alertRules[name].severity
}

/**
 * Whether the fault behind an alert is known to be over, now that it is no longer detected. An alert about data loss is
 * over one hour after `startsAt` (Unix ms), because an exporter that restarts without a state file has forgotten the
 * loss.
 */
export function isKnownFalse(
  situation: Situation,
  alert: AlertSubject & { readonly startsAt: number; readonly isInherited?: boolean },
): boolean {
  const rule = alertRules[alert.name]
  if (rule.isAboutDataLoss === true) return situation.at.wall - alert.startsAt >= dataLossWarningMs
  return rule.isOver !== 'reading' && rule.isOver(situation, alert.labels, alert.isInherited === true)
}

/**
 * Whether a healthy cluster resolves an alert whose fault is unknown. The column `ifUnknown` decides, because brokers can
 * look healthy while the quorum is lost, a disk has failed, or a listener takes no connections.
 */
export function isRefutedByHealth(situation: Watched, { name, labels }: AlertSubject): boolean {
  const rule = alertRules[name]
  if (rule.isAboutDataLoss === true || !mayHealthResolve(rule.ifUnknown, situation, labels)) return false
  if (isOutageOutOfSight(situation)) return false
  const { brokers, controller, underReplicated } = situation.judgement
  const isAnyDown = controller?.up === false || [...brokers.values()].some(({ state }) => state === 'down')
  return underReplicated === 0 && !isAnyDown && areAllPartitionsAvailable(situation)
}

function mayHealthResolve(ifUnknown: IfUnknown, situation: Watched, subject: FaultSubject): boolean {
  if (ifUnknown === 'keeps_firing') return false
  if ('isObservable' in ifUnknown) return !ifUnknown.isObservable(situation, subject)
  return ifUnknown.onlyIf?.(situation, subject) ?? true
}
