/** What an alert about a consumer group says. */
import { durationText, nameText, ranges, truncate } from '../../model/text/text.ts'
import { breachText } from '../../answers/status/group-diagnosis.ts'
import type { AlertName, AlertSubject } from '../../engine/tracking/faults/alerts.ts'
import { breachOf } from '../../engine/tracking/faults/group-breaches.ts'
import { hazardOf } from '../../engine/tracking/faults/group-hazards.ts'
import type { Hazard, HazardKind } from '../../engine/questions/groups/hazards.ts'
import type { Situation } from '../../engine/situation.ts'

const kinds: Readonly<Partial<Record<AlertName, HazardKind | 'lag' | 'loss'>>> = {
  KafkaConsumerGroupBehind: 'lag',
  KafkaRecordsLost: 'loss',
  KafkaRecordsAboutToBeLost: 'near_retention',
  KafkaCommitsBeyondEnd: 'beyond_end',
  KafkaPartitionNeverCommitted: 'never_committed',
}

export const hazardAdvice: Readonly<Record<HazardKind, string>> = {
  near_retention: 'If the disks have room, raise retention.ms or retention.bytes until the group has caught up.',
  beyond_end: 'Check whether the topic was recreated or has lost records. The runbook says how to reset the offsets.',
  never_committed: "Read the consumer's log for errors, such as a record that fails.",
}

/**
 * The text and advice of an alert about a consumer group. Undefined for other alerts, and if the fault is no longer
 * seen.
 */
export function groupTextOf(
  { name, labels }: AlertSubject,
  situation: Situation,
): { readonly text: string; readonly advice: string } | undefined {
  const kind = kinds[name]
  if (kind === undefined) return undefined
  if (kind === 'lag' || kind === 'loss') {
    const breach = breachOf(situation, kind, labels)
    return breach && breachText(breach, situation)
  }
  const hazard = hazardOf(situation, kind, labels)
  return hazard && { text: hazardText(hazard), advice: `For ${nameText(hazard.id)}: ${hazardAdvice[kind]}` }
}

function hazardText({ kind, id, topic: { topic, ageMs }, partitions, usedRatio = 0 }: Hazard): string {
  const group = `Consumer group ${nameText(id)}`
  const place = `partition${partitions.length > 1 ? 's' : ''} ${ranges(partitions)} of ${truncate(topic, 60)}`
  switch (kind) {
    case 'near_retention': {
      const lag = durationText(Math.round(ageMs / 1_000))
      return `${group} is ${lag} behind, and has used up to ${Math.round(100 * usedRatio)}% of the retention in ${place}. Kafka deletes the oldest records first.`
    }
    case 'beyond_end':
      return `${group} has committed beyond the log end in ${place}, so it may skip new records. Likely causes: a replaced disk, an unclean election, a recreated topic, or offsets from another cluster.`
    case 'never_committed':
      return `${group} has never committed in ${place}, although a member is assigned and records have arrived. It has committed in other partitions of the topic.`
  }
}
