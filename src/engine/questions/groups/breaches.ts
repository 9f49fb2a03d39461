/**
 * Decides what the alerts on consumer groups rest on: which groups are over a limit or have lost records, and when they
 * have recovered.
 */
import type { GroupLimit } from '../../../model/settings/group-limits.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Situation } from '../../situation.ts'
import { blockagesOf, mayBeBlockedTooLong, type Blockage } from './blockages.ts'
import type { Diagnosis } from '../../subjects/groups/diagnosis.ts'
import { isBlockedTooLong } from '../../subjects/groups/over-limit.ts'
import { suspectGroups, verdictOnGroup } from './states.ts'
import { isInUse } from '../../subjects/groups/usage.ts'
import {
  withoutAbandoned,
  worstTopicFirst,
  type GroupVerdict,
  type TopicVerdict,
} from '../../subjects/groups/verdict.ts'
import { isGroupAbsent } from '../../subjects/groups/history.ts'
import { isRebalancingOrNotReady } from '../../../model/facts/groups.ts'

export interface Breach {
  readonly id: string
  readonly limit: GroupLimit
  /**
   * Whether the breach may start an alert. False for a group that was not seen in regular use, whose breach only keeps
   * an existing alert firing.
   */
  readonly begins: boolean
  readonly verdict: GroupVerdict
  readonly diagnosis: Diagnosis
  /** The topics over the limit, worst first. Empty for a loss, a blockage and a missing group. */
  readonly topics: readonly TopicVerdict[]
  /** Set if the time for which Kafka has blocked the group exceeds the limit, while the lag does not. */
  readonly blockage?: Blockage
}

/** The breaches of lag limits: one for each group and entry of `group.limits`. */
export const lagBreaches = memoize((situation: Situation): readonly Breach[] => {
  const { lag } = breachesIn(suspectGroups(situation), situation.view.groups?.at.mono ?? 0)
  const blocked = mayBeBlockedTooLong(situation).flatMap((id) => blockageBreaches(situation, id))
  return blocked.length === 0 ? lag : [...lag, ...blocked]
})

/** The limits that the group exceeds only by the duration of a blockage, and not by its lag. */
function blockageBreaches(situation: Situation, id: string): readonly Breach[] {
  const verdict = verdictOnGroup(situation, id)
  if (verdict === undefined) return []
  return [...Map.groupBy(blockagesOf(situation, verdict), ({ limit }) => limit)].flatMap(([limit, [blockage]]) => {
    if (blockage === undefined || !isBlockedTooLong(blockage.durationMs, limit)) return []
    if (verdict.topics.some((topic) => topic.isOverLimit && topic.limit === limit)) return []
    const begins = mayBeginAlert(verdict, limit, situation.at.mono)
    return { id, limit, begins, verdict, diagnosis: verdict.diagnosis, topics: [], blockage }
  })
}

export function dataLossBreaches(situation: Situation): readonly Breach[] {
  return breachesIn(suspectGroups(situation), situation.view.groups?.at.mono ?? 0).loss
}

/** The groups that are due an alert, or that have a fault which will not pass by itself. Worst first. */
export function groupsWithProblems(situation: Situation): readonly GroupVerdict[] | undefined {
  const hasProblem = (verdict: GroupVerdict): boolean =>
    isOverLimit(verdict) || ['records_skipped', 'stuck', 'rebalancing', 'not_ready'].includes(verdict.diagnosis.kind)
  return (
    situation.view.groups &&
    suspectGroups(situation).filter((verdict) => verdict.level !== 'idle' && hasProblem(verdict))
  )
}

const breachesIn = memoize((verdicts: readonly GroupVerdict[], nowMs: number) => {
  const lag: Breach[] = []
  const loss: Breach[] = []
  for (const verdict of verdicts) {
    if (verdict.isRetired || (verdict.losses.length === 0 && !isOverLimit(verdict))) continue
    const { id, expectedBy, diagnosis: ofGroup } = verdict
    const breach = (limit: GroupLimit, diagnosis: Diagnosis, topics: readonly TopicVerdict[] = []): Breach => {
      return {
        id,
        limit,
        begins: mayBeginAlert(verdict, limit, nowMs),
        verdict,
        diagnosis,
        topics,
      }
    }
    const isOfWholeGroup = ofGroup.kind === 'stalled' || ofGroup.kind === 'not_ready'
    const over = verdict.topics.filter((topic) => topic.isOverLimit).sort(worstTopicFirst)
    for (const [limit, topics] of Map.groupBy(over, (topic) => topic.limit))
      lag.push(breach(limit, (isOfWholeGroup ? undefined : topics[0]?.diagnosis) ?? ofGroup, topics))
    if (over.length === 0 && expectedBy !== undefined && verdict.isMissing) lag.push(breach(expectedBy, ofGroup))
    for (const [limit, [largest]] of Map.groupBy(verdict.losses, (each) => each.limit))
      if (largest !== undefined && !limit.isIgnored) loss.push(breach(limit, largest))
  }
  return { lag, loss }
})

function isWanted({ id, usage, expectedBy }: GroupVerdict, limit: GroupLimit, nowMs: number): boolean {
  return expectedBy !== undefined || isInUse(id, usage, limit, nowMs)
}

export function mayBeginAlert(verdict: GroupVerdict, limit: GroupLimit, nowMs: number): boolean {
  return !verdict.awaitsAssignment && isWanted(verdict, limit, nowMs)
}

/** Whether the group's faults start alerts. undefined if the exporter has never seen its consumers, as after a restart. */
export function isKnownInUse(verdict: GroupVerdict, nowMs: number): boolean | undefined {
  if (verdict.isRetired) return false
  if (verdict.usage.usedAt === undefined && verdict.expectedBy === undefined) return undefined
  return verdict.limits.every((limit) => isWanted(verdict, limit, nowMs))
}

const isOverLimit = ({ topics, isMissing }: GroupVerdict): boolean =>
  isMissing || topics.some((topic) => topic.isOverLimit)

/** Whether the group is over one of these limits. undefined if a part of its lag is not known. */
export function exceeds(
  verdict: GroupVerdict,
  applies: (limit: GroupLimit) => boolean = () => true,
): boolean | undefined {
  const { isReported, isMissing, expectedBy } = verdict
  if (!isReported) return undefined
  if (isMissing && expectedBy !== undefined && applies(expectedBy)) return true
  if (verdict.topics.length === 0 && verdict.group !== undefined && isRebalancingOrNotReady(verdict.group))
    return undefined
  const topics = verdict.topics.filter(({ limit, isAbandoned }) => !isAbandoned && !limit.isIgnored && applies(limit))
  if (topics.some((topic) => topic.isOverLimit)) return true
  // A consumer that returns after its offsets have expired has caught up only once it commits.
  const isUnknown = ({ totals, usage, isAgeUncertain, mayHideBreach }: TopicVerdict): boolean =>
    isAgeUncertain ||
    mayHideBreach ||
    totals.unknown + totals.undated > 0 ||
    (totals.known === 0 && totals.uncommitted > 0 && usage.wasComplete)
  return topics.some(isUnknown) ? undefined : false
}

/** Whether fresh facts show that the group is within these limits, or was deleted. The id '' asks if all groups are known. */
export function isWithinLimits(situation: Situation, id: string, applies?: (limit: GroupLimit) => boolean): boolean {
  return holdsFor(situation, id, (verdict) => {
    const isBlocked = blockagesOf(situation, verdict).some(({ limit }) => applies?.(limit) ?? true)
    return verdict.isRetired || (!isBlocked && exceeds(verdict, applies) === false)
  })
}

/** Whether fresh facts show that there are no groups besides the listed ones. */
export const areAllGroupsKnown = (situation: Situation): boolean => isWithinLimits(situation, '')

export function isDataLossOver(situation: Situation, id: string): boolean {
  return holdsFor(situation, id, (verdict) => {
    const { isReported, totals, losses, topics } = verdict
    // A new exporter cannot tell whether the deleted records were read until it has seen the group commit.
    const isDecided = ({ totals, usage }: TopicVerdict): boolean =>
      totals.deleted === totals.lost || usage.movedAfter !== undefined
    const isKnown = isReported && totals.unknown === 0 && withoutAbandoned(topics).every(isDecided)
    return verdict.isRetired || (isKnown && losses.every(({ limit }) => limit.isIgnored))
  })
}

/** Whether the group's verdict passes the test, or fresh facts show that the group was deleted. */
export function holdsFor(situation: Situation, id: string, holds: (verdict: GroupVerdict) => boolean): boolean {
  const groups = situation.view.groups?.value
  if (groups === undefined) return false
  const verdict = verdictOnGroup(situation, id)
  if (verdict !== undefined) return holds(verdict)
  return isGroupAbsent(groups, id) && (id !== '' || groups.knownIds.length === groups.groups.length)
}
