/** The schemas of an incident's impact in the state file. */
import * as z from 'zod'
import { arrayOf } from '../../model/helpers/array-schema.ts'
import { amount, objectOf, savedTime as time } from '../../model/helpers/schemas.ts'
import type { Event, GroupImpact, OfflinePartitions, TopicImpact } from '../../model/records/incident.ts'
import { worstStates, type ImpactRecord, type ImpactRun } from '../../answers/incidents/record.ts'

/** Only `analyze` has log lines as evidence, and it saves no state. */
export type WithoutEvidence<T> = Omit<T, 'evidence'>

export const span = { from: time, until: time }
export const period = z.object(span)
export const event = objectOf<WithoutEvidence<Event>>({ at: time, text: z.string(), isBrief: z.boolean().optional() })
export const run = objectOf<ImpactRun>({ ...span, severity: z.enum(worstStates), min: amount, max: amount })

export const impactPeriods = {
  span: period.optional(),
  periods: arrayOf(period).optional(),
  unlistedMs: amount.optional(),
  stretches: arrayOf(run).optional(),
  allUnwritableMs: amount.optional(),
}

export const offline = objectOf<OfflinePartitions>({
  ids: arrayOf(amount),
  hasMore: z.boolean(),
  longest: z.object({ ids: arrayOf(amount), ms: amount }).optional(),
}).optional()

export const impact = objectOf<ImpactRecord>({
  ...impactPeriods,
  topics: arrayOf(
    objectOf<WithoutEvidence<TopicImpact>>({
      topic: z.string(),
      isInternal: z.boolean(),
      from: time.optional(),
      unwritableMs: amount,
      unreadableMs: amount,
      partitions: amount,
      offline,
    }),
  ),
  moreTopics: amount,
  groups: arrayOf(objectOf<GroupImpact>({ group: z.string(), stalledMs: amount })).optional(),
  moreGroups: amount,
  lackedOffsetsReplica: z.literal(true).optional(),
  runs: arrayOf(run),
  events: arrayOf(event),
})
