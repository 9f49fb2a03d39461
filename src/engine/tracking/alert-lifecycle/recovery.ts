/** Finds the critical alerts that outlast their fault. An alert resolves only after its fault has stayed away for a while. */
import type { Watched } from '../../situation.ts'
import { alertingKinds, alertRules, isAboutGroup, isKnownFalse, type AlertSubject } from '../faults/alerts.ts'
import { faultKinds } from '../faults/kinds.ts'
import { serversInMaintenance } from '../turn-phases.ts'
import { alertKeyOf } from './alerts.ts'
import { conditionsOf } from './conditions.ts'

/**
 * The distinct critical alerts among these, in a fixed order. An alert about data loss is left out, because it reports an
 * event, from which nothing recovers. So is a consumer group's, whose severity the user has chosen.
 */
export function pagesAmong(firing: readonly AlertSubject[]): readonly AlertSubject[] {
  const pages = firing.filter(({ name }) => {
    const { severity, isAboutDataLoss } = alertRules[name]
    return severity === 'critical' && isAboutDataLoss !== true && !isAboutGroup(name)
  })
  const byKey = new Map(pages.map(({ name, labels }) => [alertKeyOf({ name, labels }), { name, labels }]))
  return [...byKey].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, page]) => page)
}

/**
 * Whether the fault of every one of these firing alerts is known to be over. While one fault lasts, nothing has recovered,
 * and a restart may be its repair.
 */
export function haveAllRecovered(pages: readonly AlertSubject[], situation: Watched): boolean {
  if (pages.length === 0) return false
  const kinds = alertingKinds.filter((kind) => pages.some(({ name }) => name === faultKinds[kind].alert.name))
  const conditions = conditionsOf(situation, serversInMaintenance(situation), kinds)
  return pages.every((page) => {
    const condition = conditions.find((each) => alertKeyOf(each) === alertKeyOf(page))
    return condition === undefined
      ? isKnownFalse(situation, { ...page, startsAt: situation.at.wall })
      : condition.holds === false
  })
}
