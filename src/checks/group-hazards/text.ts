/** What an alert about a hazard of a consumer group says. */
import { durationText, nameText, ranges, truncate } from '../../model/text/text.ts'
import type { Hazard, HazardKind } from './hazards.ts'

export const hazardAdvice: Readonly<Record<HazardKind, string>> = {
  near_retention: 'If the disks have room, raise retention.ms or retention.bytes until the group has caught up.',
  beyond_end: 'Check whether the topic was recreated or has lost records. The runbook says how to reset the offsets.',
  never_committed: "Read the consumer's log for errors, such as a record that fails.",
}

export function hazardText({ kind, id, topic: { topic, ageMs }, partitions, usedRatio = 0 }: Hazard): string {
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
