/** Finds the critical alerts that outlast their fault. An alert resolves only after its fault has stayed away for a while. */
import type { Watched } from '../../situation.ts'
import { alertingKinds, alertRules, isAboutGroup } from '../faults/alerts.ts'
import { faultKinds } from '../faults/kinds.ts'
import { serversInMaintenance } from '../turn-phases.ts'
import { alertKeyOf, isFaultOver, type Alert } from './alerts.ts'
import { conditionsOf } from './conditions.ts'

/** An alert that an output has firing. */
export type Firing = Pick<Alert, 'name' | 'labels' | 'isInherited'>

/**
 * The distinct critical alerts among these, in a fixed order. Three kinds are left out:
 * - an alert about data loss, because it reports an event, from which nothing recovers;
 * - a consumer group's alert, because the user has chosen its severity;
 * - an alert whose repair continues with restarts.
 */
export function pagesAmong(firing: readonly Firing[]): readonly Firing[] {
  const pages = firing.filter(({ name }) => {
    const { severity, isAboutDataLoss, isRepairedByRestarts } = alertRules[name]
    return severity === 'critical' && isAboutDataLoss !== true && !isAboutGroup(name) && isRepairedByRestarts !== true
  })
  return [...Map.groupBy(pages, alertKeyOf)]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([, same]) => {
      const isInherited = same.some((page) => page.isInherited === true)
      return same.slice(0, 1).map(({ name, labels }) => ({ name, labels, isInherited }))
    })
}

/**
 * Whether the fault of every one of these firing alerts is known to be over. While one fault lasts, nothing has recovered,
 * and a restart may be its repair.
 */
export function haveAllRecovered(pages: readonly Firing[], situation: Watched): boolean {
  if (pages.length === 0) return false
  const kinds = alertingKinds.filter((kind) => pages.some(({ name }) => name === faultKinds[kind].alert.name))
  const conditions = conditionsOf(situation, serversInMaintenance(situation), kinds)
  return pages.every((page) => {
    const condition = conditions.find((each) => alertKeyOf(each) === alertKeyOf(page))
    return isFaultOver({ ...page, startsAt: situation.at.wall }, condition, situation)
  })
}
