/**
 * The state file's section for incidents: the finished records, the incident that is still being recorded, and the
 * lanes of the last day. A record that is invalid is skipped, so that the history never costs the rest of the file.
 */
import * as z from 'zod'
import { arrayOf } from '../../model/helpers/array-schema.ts'
import { recordsOfFailovers } from '../../answers/incidents/from-failovers.ts'
import { undeliveredReasons } from '../../model/records/incident.ts'
import { exitCauseText } from '../../answers/incidents/exit-cause-text.ts'
import { degradedLabels } from '../../answers/incidents/loss-text.ts'
import { completed } from '../../answers/incidents/older-records.ts'
import { originKinds } from '../../answers/incidents/origins.ts'
import { lossCheckObstacles, worstStates, type IncidentRecord } from '../../answers/incidents/record.ts'
import { maxIncidentRecords, type IncidentRecorder, type SavedProgress } from '../../answers/incidents/recorder.ts'
import type { FailureReason } from '../../model/helpers/result.ts'
import type { Section } from './file.ts'
import { savedTime as time } from './schemas.ts'
import type { Store } from '../../engine/store.ts'
import { lossCauses } from '../../engine/records/failovers.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import { decodeReason, encodeReason } from './start-reasons.ts'

/** The running totals are saved this often, which bounds the gap that a crash of the exporter leaves in an incident. */
const impactWriteIntervalMs = 5_000
const openWriteIntervalMs = 30_000

const keyOf = <Key extends string>(table: Readonly<Record<Key, unknown>>) => z.enum(Object.keys(table) as Key[])

const amount = z.number().min(0)
const id = z.string().regex(/^[\d-]{1,32}$/)
const period = z.object({ from: time, until: time })
const event = z.object({ at: time, text: z.string() })
const run = period.extend({ severity: z.enum(worstStates), min: amount, max: amount })
const lossCheck = z.enum([...lossCheckObstacles, 'passed'])

const loss = z.object({
  kind: z.enum(['broker', 'zookeeper', 'controller']),
  id: z.string(),
  host: z.string(),
  cause: z.enum(lossCauses),
  reason: keyOf(exitCauseText).optional(),
  failedStartAt: time.optional(),
  failedStartSeenAt: time.optional(),
  startError: z.string().optional(),
  hasNeverServed: z.boolean().optional(),
  earlierCauses: arrayOf(z.enum(lossCauses)).optional(),
  losses: amount,
  isFoundLost: z.boolean(),
  lostAt: time,
  givenUpAt: time.optional(),
  sessionMs: amount.optional(),
  led: amount.optional(),
  electedAt: time.optional(),
  leaderless: amount.optional(),
  backAt: time.optional(),
  overAt: time.optional(),
  isRemoved: z.boolean().optional(),
  hasEnded: z.boolean(),
  lastReason: z
    .string()
    .optional()
    .transform((reason) => reason as FailureReason | undefined),
  isOnlyBroker: z.boolean().optional(),
  isUnregistered: z.boolean().optional(),
  isInTurn: z.boolean().optional(),
  isLostAgain: z.boolean().optional(),
  isSpare: z.boolean().optional(),
  nodeId: z.string().optional(),
})

const fault = z.object({
  kind: keyOf(originKinds),
  brokers: arrayOf(z.number()),
  subject: z.string(),
  from: time,
  until: time.optional(),
  isOlder: z.boolean().optional(),
})
/** A later release may know more kinds, which must not cost the whole record. */
const faults = arrayOf(z.unknown()).transform((rows) => rows.flatMap((row) => fault.safeParse(row).data ?? []))

const impactPeriods = z.object({ periods: arrayOf(period), unlistedMs: amount, stretches: arrayOf(run) }).partial()

const alert = z.object({
  at: time,
  name: z.string(),
  subject: z.string(),
  state: z.enum(['firing', 'resolved']),
  // The transform changes only the type: it makes the key required, to match the model's type.
  isDelivered: z
    .boolean()
    .optional()
    .transform((isDelivered) => isDelivered),
  // A later release may know more reasons.
  undeliveredReason: z.enum(undeliveredReasons).optional().catch(undefined),
})

const segment = period.extend({
  state: z.enum(['ok', 'maintenance', 'warning', 'critical', 'unknown']),
  label: z.string(),
})
const lane = z.object({ kind: z.enum(['server', 'quorum', 'writes', 'groups']), name: z.string() })

const common = z.object({
  id,
  from: time,
  losses: arrayOf(z.preprocess(decodeReason, loss)),
  degraded: arrayOf(z.object({ id: z.string(), reason: keyOf(degradedLabels), from: time, until: time.optional() })),
  dataLoss: z.object({
    check: lossCheck,
    records: amount,
    topics: arrayOf(z.object({ topic: z.string(), records: amount })),
    canaryRecords: amount,
  }),
  faults: faults.optional(),
  test: period.extend({ servers: arrayOf(z.string()) }).optional(),
  demotions: arrayOf(time).optional(),
  wasUnderMinIsr: z.boolean().optional(),
  underMinIsrAt: time.optional(),
  uncleanAt: time.optional(),
  advice: arrayOf(event.extend({ until: time.optional() })),
  alerts: arrayOf(alert),
  gaps: arrayOf(period),
  unconfirmed: arrayOf(period),
  isStartSeen: z.boolean(),
  notes: arrayOf(z.string()),
})

const record: z.ZodType<IncidentRecord> = common.extend({
  aliases: arrayOf(id),
  until: time,
  impact: impactPeriods.extend({
    span: period.optional(),
    topics: arrayOf(
      z.object({
        topic: z.string(),
        isInternal: z.boolean(),
        unwritableMs: amount,
        unreadableMs: amount,
        partitions: amount,
      }),
    ),
    moreTopics: amount,
    groups: arrayOf(z.object({ group: z.string(), stalledMs: amount })).optional(),
    moreGroups: amount,
    runs: arrayOf(run),
    events: arrayOf(event),
  }),
  isDisruptive: z.boolean(),
  lanes: arrayOf(lane.extend({ segments: arrayOf(segment) })),
})

const durations = z.object({
  totals: arrayOf(z.object({ name: z.string(), ms: amount, partitions: amount, isInternal: z.boolean(), until: time })),
  count: amount,
})

const impact = impactPeriods.extend({
  span: period.optional(),
  unwritable: durations,
  unreadable: durations,
  groups: durations,
  areGroupsKnown: z.boolean(),
  mayHaveMissedGroups: z.boolean().optional(),
  latestRuns: arrayOf(run),
  longestRuns: arrayOf(run),
  events: arrayOf(event),
  lostQuorums: arrayOf(z.enum(['zookeeper', 'kraft'])).optional(),
})

const draft = z.object({
  facts: common.extend({
    until: time.optional(),
    lossCheck,
    wasOverdue: z.boolean(),
    changedAt: time,
    crashLoopFrom: time.optional(),
    fingerprint: z.number().optional(),
    isListed: z.boolean(),
  }),
  impact,
  doubt: z
    .object({
      from: time,
      underReplicated: amount,
      wasAlive: z.boolean(),
      isProbable: z.boolean(),
      impactBefore: impact,
    })
    .optional(),
})

const progress: z.ZodType<SavedProgress> = z.object({
  recordedSince: time,
  sampledAt: time,
  knownAt: time.optional(),
  draft: draft.optional(),
  lanes: arrayOf(lane.extend({ segments: arrayOf(segment.extend({ phase: z.string() })) })),
})

const encodeLosses = (facts: Pick<IncidentRecord, 'losses'>): object => ({
  ...facts,
  losses: facts.losses.map(encodeReason),
})
const encodeRecords = memoize((records: readonly IncidentRecord[]) => records.map(encodeLosses))

/** Must follow the section for failovers, whose records it takes over from a file without incidents. */
export function incidentSection(recorder: IncidentRecorder, store: Store): Section {
  // A generator, because `write` is called every second and the file is written far less often.
  function* savedProgress(): Generator<object> {
    const saved = recorder.save()
    if (saved === undefined) return
    yield { ...saved, draft: saved.draft && { ...saved.draft, facts: encodeLosses(saved.draft.facts) } }
  }
  return {
    write() {
      const { at, ledger } = store.state
      const { until, isListed, losses, advice, alerts, dataLoss, lossCheck: check } = recorder.current ?? {}
      const intervalMs = ledger.unwritable.count > 0 ? impactWriteIntervalMs : openWriteIntervalMs
      const beat = recorder.isOpen && Math.floor(at.mono / intervalMs)
      return {
        parts: { incidents: encodeRecords(recorder.finished), incidentProgress: savedProgress() },
        changes: [recorder.finished, beat, until, isListed, losses?.length, advice, alerts, dataLoss, check],
      }
    },
    read({ incidents, incidentProgress }) {
      const rows: readonly unknown[] = Array.isArray(incidents)
        ? incidents.slice(-maxIncidentRecords)
        : recordsOfFailovers(store.state.failovers.records)
      const saved: unknown = Array.isArray(incidentProgress) ? incidentProgress[0] : undefined
      recorder.restore(
        rows.flatMap((row) => record.safeParse(row).data ?? []).map(completed),
        progress.safeParse(saved).data,
        store.state,
      )
    },
  }
}
