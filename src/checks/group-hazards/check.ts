/** Alerts on the ways in which a consumer group can miss records although its lag is within its limit. */
import type { Check, CheckFault } from '../check.ts'
import type { HazardKind } from './hazards.ts'
import { hazardAdvice, hazardText } from './text.ts'
import { detect, hazardOf, isOver } from './verdict.ts'
import type { Situation } from '../../engine/situation.ts'
import type { FaultSubject } from '../../engine/records/faults.ts'
import { ofGroup } from '../../engine/tracking/faults/fault.ts'
import { nameText } from '../../model/text/text.ts'

const ofHazard = (kind: HazardKind) => ({
  ...ofGroup,
  isOver: isOver(kind),
  otherwise: hazardAdvice[kind],
  text: (situation: Situation, subject: FaultSubject) => {
    const hazard = hazardOf(situation, kind, subject)
    return hazard && { text: hazardText(hazard), advice: `For ${nameText(hazard.id)}: ${hazardAdvice[kind]}` }
  },
})

const nearRetention = {
  detect: detect('near_retention'),
  severity: 'warning',
  forStop: { harmless: 'lag does not affect a failover' },
  shows: 'nothing',
  alert: {
    ...ofHazard('near_retention'),
    name: 'KafkaRecordsAboutToBeLost',
    summary: 'Retention is about to delete records that a consumer group has not read.',
    forMs: 300_000,
    when: 'a group is over 2 hours behind, and has yet to read over 80 % of a partition',
    title: (group) => `lag of ${group} close to the retention`,
  },
} as const satisfies CheckFault

const beyondEnd = {
  detect: detect('beyond_end'),
  severity: 'warning',
  forStop: { harmless: 'committed offsets do not affect a failover' },
  shows: 'nothing',
  alert: {
    ...ofHazard('beyond_end'),
    name: 'KafkaCommitsBeyondEnd',
    summary: 'A committed offset is beyond the log end. Records were lost.',
    forMs: 180_000,
    by: ['consumergroup', 'topic'],
    inhibitedOnTopicBy: ['KafkaRecordsTruncated'],
    when: "a group's committed offset is higher than the log end offset",
    title: (group, topic) => `offsets of ${group} beyond the end of ${topic}`,
  },
} as const satisfies CheckFault

const neverCommitted = {
  detect: detect('never_committed'),
  severity: 'warning',
  forStop: { harmless: 'committed offsets do not affect a failover' },
  shows: 'nothing',
  alert: {
    ...ofHazard('never_committed'),
    name: 'KafkaPartitionNeverCommitted',
    summary: 'A consumer group has never committed in an assigned partition.',
    forMs: 300_000,
    by: ['consumergroup', 'topic'],
    when: 'records have waited for at least an hour in a partition without a commit, while the group commits in others',
    title: (group, topic) => `partitions of ${topic} without a commit of ${group}`,
  },
} as const satisfies CheckFault

export const groupHazards = {
  faults: { group_near_retention: nearRetention, group_beyond_end: beyondEnd, group_never_committed: neverCommitted },
} satisfies Check
