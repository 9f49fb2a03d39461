/** Reads the open incident of a release up to 2.0.0, which saved running totals in place of the record of downtime. */
import * as z from 'zod'
import { arrayOf } from '../../model/helpers/array-schema.ts'
import { amount, savedTime as time } from '../../model/helpers/schemas.ts'
import type { DraftFacts, SavedDraft } from '../../answers/incidents/draft.ts'
import { byImpact, lengthOf, longestRuns, maxItems, ofClients } from '../../answers/incidents/record.ts'
import { isStateRun } from '../../answers/incidents/server-states.ts'
import { unionOf } from '../../answers/incidents/story.ts'
import { event, impactPeriods, offline, run } from './impact-schemas.ts'

const durations = z.object({
  /** The longest first. */
  totals: arrayOf(
    z.object({
      name: z.string(),
      ms: amount,
      partitions: amount,
      isInternal: z.boolean(),
      from: time.optional(),
      offline,
    }),
  ),
  count: amount,
})

const totals = z.object({
  ...impactPeriods,
  unwritable: durations,
  unreadable: durations,
  groups: durations,
  areGroupsKnown: z.boolean(),
  mayHaveMissedGroups: z.boolean().optional(),
  lackedOffsetsReplica: z.literal(true).optional(),
  latestRuns: arrayOf(run),
  longestRuns: arrayOf(run),
  events: arrayOf(event),
  lostQuorums: arrayOf(z.enum(['zookeeper', 'kraft'])).default([]),
})

export const olderDraft = z.object({
  impact: totals,
  /** An unconfirmed failure, with the totals from before it. */
  doubt: z.object({ from: time, isProbable: z.boolean(), impactBefore: totals }).optional(),
})

/** An unconfirmed failure stays as it was presumed to be, because its periods are not known. */
export function draftOf(facts: DraftFacts, { impact, doubt }: z.infer<typeof olderDraft>, until: number): SavedDraft {
  const disbelieved = doubt?.isProbable === false ? doubt : undefined
  const {
    unwritable,
    unreadable,
    groups,
    latestRuns,
    longestRuns: longest,
    ...rest
  } = disbelieved?.impactBefore ?? impact
  const { events, lostQuorums, areGroupsKnown, mayHaveMissedGroups, lackedOffsetsReplica, ...periods } = rest
  const runs = [...longest, ...latestRuns]
  const topics = unwritable.totals.slice(0, maxItems.topics).map(({ name, isInternal, from, ms, partitions }) => {
    const reads = unreadable.totals.find((total) => total.name === name)
    return {
      topic: name,
      isInternal,
      from,
      unwritableMs: ms,
      unreadableMs: reads?.ms ?? 0,
      partitions,
      offline: reads?.offline,
    }
  })
  const unconfirmed = disbelieved ? [{ from: Math.max(facts.from, disbelieved.from), until: facts.until ?? until }] : []
  return {
    facts: { ...facts, unconfirmed: [...facts.unconfirmed, ...unconfirmed] },
    observed: {
      runs: runs.filter(isStateRun),
      events,
      lostQuorums,
      areGroupsKnown,
      mayHaveMissedGroups,
      lackedOffsetsReplica,
    },
    unrecorded: {
      until,
      impact: {
        ...periods,
        periods: unionOf([
          ...(periods.periods ?? []),
          ...runs.filter((each) => ofClients.has(each.severity) && lengthOf(each) > 0),
        ]),
        stretches: periods.stretches ?? runs.filter(({ severity }) => severity === 'unwritable'),
        topics: topics.sort(byImpact),
        moreTopics: Math.max(0, unwritable.count - topics.length),
        groups: groups.totals.slice(0, maxItems.groups).map(({ name, ms }) => ({ group: name, stalledMs: ms })),
        moreGroups: Math.max(0, groups.count - maxItems.groups),
        runs: longestRuns(runs.filter((each) => !isStateRun(each))),
        events: [],
      },
    },
  }
}
