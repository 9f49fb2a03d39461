/**
 * Reports the hazards of consumer groups (ways to miss records within the lag limit) as faults. A fault's subject has
 * the labels of the group's entry in `group.limits`, but neither the entry's severity nor its wait.
 */
import { isSameRouting, routingIn } from '../../model/settings/routing.ts'
import { holdsFor } from '../../engine/questions/groups/breaches.ts'
import { hazardsOf, isRuledOut, type Hazard, type HazardKind } from './hazards.ts'
import { verdictOnGroup } from '../../engine/questions/groups/states.ts'
import type { TopicVerdict } from '../../engine/subjects/groups/verdict.ts'
import type { Situation } from '../../engine/situation.ts'
import type { Detection } from '../../engine/tracking/faults/fault.ts'
import { areAllPartitionsAvailable } from '../../engine/questions/partitions/available.ts'
import type { FaultSubject } from '../../engine/records/faults.ts'

function detectionOf({ kind, id, topic: { topic, limit }, begins, isConfirmed }: Hazard): Detection {
  return {
    holds: true,
    subject: { consumergroup: id, ...(kind !== 'near_retention' && { topic }), ...limit.labels },
    begins,
    waitMs: isConfirmed ? undefined : Infinity,
    detail: undefined,
  }
}

export const detect =
  (kind: HazardKind) =>
  (situation: Situation): readonly Detection[] =>
    [...hazardsOf(situation, kind).values()].flat().map(detectionOf)

const isAbout = (subject: FaultSubject, { topic }: TopicVerdict): boolean => (subject['topic'] ?? topic) === topic

const hasLabelsOf = (subject: FaultSubject, { limit }: TopicVerdict): boolean =>
  isSameRouting(limit.labels, routingIn(subject))

function ofSubject(situation: Situation, kind: HazardKind, subject: FaultSubject): readonly Hazard[] {
  const ofGroup = hazardsOf(situation, kind).get(subject['consumergroup'] ?? '') ?? []
  return ofGroup.filter(({ topic }) => isAbout(subject, topic))
}

/** The worst hazard behind an alert. */
export function hazardOf(situation: Situation, kind: HazardKind, subject: FaultSubject): Hazard | undefined {
  return ofSubject(situation, kind, subject).find(({ topic }) => hasLabelsOf(subject, topic))
}

/**
 * Whether the hazard behind an alert is over. After a reload, a topic may have other labels than its alert. It still
 * counts for that alert until an alert with the new labels takes over.
 */
export const isOver =
  (kind: HazardKind) =>
  (situation: Situation, subject: FaultSubject): boolean => {
    const { consumergroup: id = '' } = subject
    const topics = verdictOnGroup(situation, id)?.topics.filter((topic) => isAbout(subject, topic)) ?? []
    // An outage can hide a group or a topic.
    if (topics.length === 0 && !areAllPartitionsAvailable(situation)) return false
    const hasOtherAlert = ofSubject(situation, kind, subject).length > 0
    const own = topics.filter((topic) => !hasOtherAlert || hasLabelsOf(subject, topic))
    return holdsFor(situation, id, (verdict) => verdict.isRetired || isRuledOut(situation, kind, verdict, own))
  }
