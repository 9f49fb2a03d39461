/**
 * Reports consumer groups that breach a limit as faults. A fault's subject is the group, with the labels and the
 * severity of its entry in `group.limits`.
 */
import type { GroupLimit } from '../../model/settings/group-limits.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import { isSameRouting, routingIn, routingOf } from '../../model/settings/routing.ts'
import {
  isDataLossOver,
  isWithinLimits,
  lagBreaches,
  dataLossBreaches,
  type Breach,
} from '../../engine/questions/groups/breaches.ts'
import type { Situation } from '../../engine/situation.ts'
import type { Detection } from '../../engine/tracking/faults/fault.ts'
import { verdictOnGroup } from '../../engine/questions/groups/states.ts'
import { areAllPartitionsAvailable } from '../../engine/questions/partitions/available.ts'
import type { FaultSubject } from '../../engine/records/faults.ts'

function detectionOf({ id, limit, begins }: Breach): Detection {
  return {
    holds: true,
    subject: { consumergroup: id, ...routingOf(limit) },
    begins,
    waitMs: limit.waitMs,
    detail: undefined,
  }
}

/**
 * Records that a group has skipped after its offsets expired are still in the log, and unread. So the skip keeps the
 * alert for the lag firing, although it starts none.
 */
const withSkipped = memoize((lag: readonly Breach[], loss: readonly Breach[]): readonly Breach[] => {
  const skipped = loss.filter(
    ({ id, limit, diagnosis }) =>
      diagnosis.kind === 'records_skipped' &&
      diagnosis.expired !== undefined &&
      !lag.some((other) => other.id === id && other.limit === limit),
  )
  return [...lag, ...skipped.map((breach) => ({ ...breach, begins: false }))]
})

export const groupBehind = (situation: Situation): readonly Detection[] =>
  withSkipped(lagBreaches(situation), dataLossBreaches(situation)).map(detectionOf)

export const groupLostRecords = (situation: Situation): readonly Detection[] =>
  dataLossBreaches(situation).map(detectionOf)

const byGroup = memoize((lag: readonly Breach[], loss: readonly Breach[]) => ({
  lag: Map.groupBy(withSkipped(lag, loss), ({ id }) => id),
  loss: Map.groupBy(loss, ({ id }) => id),
}))

function ofGroup(
  situation: Situation,
  kind: 'lag' | 'loss',
  { consumergroup: id = '' }: FaultSubject,
): readonly Breach[] {
  return byGroup(lagBreaches(situation), dataLossBreaches(situation))[kind].get(id) ?? []
}

const appliesTo = (subject: FaultSubject, limit: GroupLimit): boolean =>
  isSameRouting(routingOf(limit), routingIn(subject))

/** The worst breach behind an alert. */
export function breachOf(situation: Situation, kind: 'lag' | 'loss', subject: FaultSubject): Breach | undefined {
  return ofGroup(situation, kind, subject).find(({ limit }) => appliesTo(subject, limit))
}

/**
 * Whether the lag behind an alert is over. A reload can leave `group.limits` without an entry that has the alert's
 * labels, which proves nothing about the lag. So the whole group must be within its limits, or have another alert.
 */
export function hasGroupCaughtUp(situation: Situation, subject: FaultSubject): boolean {
  const { consumergroup: id = '' } = subject
  const hasBreach = ofGroup(situation, 'lag', subject).length > 0
  const verdict = verdictOnGroup(situation, id)
  // An outage can hide a group, so a group with no known lag has caught up only if all partitions are available. A
  // group whose lag is known need not wait for unrelated partitions.
  const isSeen = (verdict?.totals.known ?? 0) > 0
  // The records of a queued partition have no known age before its first commit.
  const hasQueued = verdict?.diagnosis.kind === 'catching_up' && verdict.totals.unstarted > 0
  return (
    !hasQueued &&
    breachOf(situation, 'lag', subject) === undefined &&
    (isSeen || areAllPartitionsAvailable(situation)) &&
    isWithinLimits(situation, id, (limit) => !hasBreach || appliesTo(subject, limit))
  )
}

export function hasGroupStoppedLosing(situation: Situation, subject: FaultSubject): boolean {
  const [breach] = ofGroup(situation, 'loss', subject)
  if (breach === undefined) return isDataLossOver(situation, subject['consumergroup'] ?? '')
  const { isReported, totals } = breach.verdict
  return isReported && totals.unknown === 0 && breachOf(situation, 'loss', subject) === undefined
}
