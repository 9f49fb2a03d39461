/** Lists the fields of the current incident that are timestamps. They are shifted when the system clock is set. */
import type { AlertEvent, Event, Warning } from '../../model/records/incident.ts'
import { eachOf, fieldsOf, fixed, time } from '../../model/time/time-shift.ts'
import { failedServerShifts } from '../../engine/tracking/failovers/server-loss.ts'
import type { SavedDurations, SavedImpact, Total } from './client-impact.ts'
import type { DraftFacts, SavedDraft } from './draft.ts'
import type { Advice, DegradedPeriod, FaultPeriod, ServerFailure, Period, ImpactRun, TestPeriod } from './record.ts'
import type { SavedProgress } from './recorder.ts'
import type { StoredRow } from './timeline.ts'

const period = { from: time, until: time }

export const shiftPeriod = fieldsOf<Period>(period)

const events = eachOf(fieldsOf<Event>({ at: time, evidence: fixed }))
const warnings = eachOf(fieldsOf<Warning>({ at: time, seenAt: time, firedAt: time }))
const runs = eachOf(fieldsOf<ImpactRun>({ ...period, min: fixed, max: fixed }))
const durations = fieldsOf<SavedDurations>({
  totals: eachOf(fieldsOf<Total>({ from: time, until: time, ms: fixed, partitions: fixed, offline: fixed })),
  count: fixed,
})

export const shiftImpact = fieldsOf<SavedImpact>({
  span: shiftPeriod,
  periods: eachOf(shiftPeriod),
  unlistedMs: fixed,
  allUnwritableMs: fixed,
  stretches: runs,
  unwritable: durations,
  unreadable: durations,
  groups: durations,
  latestRuns: runs,
  longestRuns: runs,
  events,
  lostQuorums: fixed,
})

const facts = fieldsOf<DraftFacts>({
  ...period,
  changedAt: time,
  crashLoopFrom: time,
  fingerprint: fixed,
  losses: eachOf(fieldsOf<ServerFailure>({ ...failedServerShifts, turnUntil: time })),
  degraded: eachOf(fieldsOf<DegradedPeriod>(period)),
  faults: eachOf(fieldsOf<FaultPeriod>({ ...period, brokers: fixed })),
  test: fieldsOf<TestPeriod>({ ...period, servers: fixed }),
  demotions: eachOf(time),
  underMinIsrAt: time,
  uncleanAt: time,
  advice: eachOf(fieldsOf<Advice>({ at: time, until: time, evidence: fixed })),
  alerts: eachOf(fieldsOf<AlertEvent>({ at: time })),
  warnings,
  gaps: eachOf(shiftPeriod),
  unconfirmed: eachOf(shiftPeriod),
  dataLoss: fixed,
  notes: fixed,
})

const unconfirmedFailure = fieldsOf<NonNullable<SavedDraft['doubt']>>({
  from: time,
  impactBefore: shiftImpact,
})

const segments = eachOf(fieldsOf<StoredRow['segments'][number]>(period))

export const shiftProgress = fieldsOf<SavedProgress>({
  recordedSince: time,
  sampledAt: time,
  knownAt: time,
  warnings,
  draft: fieldsOf<SavedDraft>({ facts, impact: shiftImpact, doubt: unconfirmedFailure }),
  lanes: eachOf(fieldsOf<StoredRow>({ segments })),
})
