/**
 * The metric families for the diagnosis of each consumer group, and for its limits. No family has a series for each
 * partition.
 */
import { clockStepMs, wallOf, type Instant } from '../../model/time/instant.ts'
import type { Situation } from '../../engine/situation.ts'
import { labelsOf } from '../../model/settings/limit-matching.ts'
import { exceeds, isKnownInUse } from '../../engine/questions/groups/breaches.ts'
import { diagnosisTraits, groupLevels } from '../../engine/subjects/groups/diagnosis.ts'
import { judgeGroups } from '../../engine/questions/groups/states.ts'
import type { GroupVerdict } from '../../engine/subjects/groups/verdict.ts'
import { aggregation, counter, gauge, series, type Family, type Row } from './family.ts'

const levels = groupLevels.toReversed()

const forEachGroup = (rowsOf: (verdict: GroupVerdict) => readonly Row[]): Family['rows'] =>
  function* (state) {
    for (const verdict of judgeGroups(state) ?? []) for (const row of rowsOf(verdict)) yield row
  }

/** Builds one series for each group from `valueOf`. A group whose value is not finite gets no series. */
const valueOfGroup = (valueOf: (verdict: GroupVerdict, situation: Situation) => number): Family['rows'] =>
  function* (state) {
    for (const verdict of judgeGroups(state) ?? []) {
      const value = valueOf(verdict, state)
      if (Number.isFinite(value)) yield series({ consumergroup: verdict.id }, value)
    }
  }

/**
 * A simultaneous reading of the monotonic and the system clock, used to convert monotonic times to timestamps. It is
 * reused until the system clock is set, because each new reading can differ by a millisecond, and a changed timestamp
 * would look like progress.
 */
let clockReading: Instant | undefined

function unixSecondsOf(mono: number, now: Instant): number {
  if (clockReading === undefined || clockStepMs(clockReading, now) !== 0) clockReading = now
  return Math.floor(wallOf(mono, clockReading) / 1_000)
}

export const groupVerdictFamilies: readonly Family[] = [
  gauge(
    'kafka_ha_consumergroup_diagnosis',
    `The group's diagnosis, with its level: ${levels.map((level, i) => `${i} ${level}`).join(', ')}. The cause is kafka or producer if there is evidence for that, and otherwise empty. ${aggregation.max}`,
    ['consumergroup', 'diagnosis', 'cause'],
    forEachGroup(({ id, level, diagnosis }) => {
      const { cause = '' } = diagnosisTraits[diagnosis.kind]
      return [series({ consumergroup: id, diagnosis: diagnosis.kind, cause }, levels.indexOf(level))]
    }),
  ),
  gauge(
    'kafka_ha_consumergroup_over_limit',
    `1 if the group is over a limit for its lag, or is expected and missing. Abandoned groups count too. ${aggregation.max}`,
    ['consumergroup'],
    valueOfGroup((verdict) => Number(exceeds(verdict))),
  ),
  gauge(
    'kafka_ha_consumergroup_in_use',
    `1 if the group's consumers are running or are missed; 0 if it was short-lived, or is retired or abandoned. Absent if the exporter has never seen its consumers. ${aggregation.max}`,
    ['consumergroup'],
    valueOfGroup((verdict, { view, at }) => Number(isKnownInUse(verdict, (view.groups?.at ?? at).mono))),
  ),
  gauge(
    'kafka_ha_consumergroup_last_progress_timestamp_seconds',
    `When the exporter last saw a committed offset of the group advance. Absent if it never has. A group with nothing to read makes no progress. ${aggregation.max}`,
    ['consumergroup'],
    valueOfGroup(({ usage: { advancedAt = Number.NaN } }, { at }) => unixSecondsOf(advancedAt, at)),
  ),
  gauge(
    'kafka_ha_consumergroup_lag_limit_seconds',
    `The strictest limit for the age of the group's oldest unconsumed record. Absent if the group is ignored. ${aggregation.max}`,
    ['consumergroup'],
    valueOfGroup(
      ({ limits }) => Math.min(...limits.map((limit) => (limit.isIgnored ? Infinity : limit.maxLagMs))) / 1_000,
    ),
  ),
  gauge(
    'kafka_ha_consumergroup_lag_limit_records',
    `The strictest limit for the group's lag in records, if one is configured. ${aggregation.max}`,
    ['consumergroup'],
    valueOfGroup(({ limits }) => Math.min(...limits.map(({ maxRecords = Infinity }) => maxRecords))),
  ),
  counter(
    'kafka_ha_consumergroup_skipped_records_total',
    `Records that the group skipped because Kafka had already deleted them, or had expired its offsets. An estimate for running consumers. ${aggregation.max}`,
    ['consumergroup'],
    valueOfGroup(({ usage }) => usage.skippedTotal),
  ),
  gauge(
    'kafka_ha_consumergroup_label',
    `1 for each label that group.limits gives the group. ${aggregation.max}`,
    ['consumergroup', 'name', 'value'],
    forEachGroup(({ id, limits }) =>
      labelsOf(limits).map(([name, value]) => series({ consumergroup: id, name, value }, 1)),
    ),
  ),
]
