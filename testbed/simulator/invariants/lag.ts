/** Invariant 14, the lag: an exported lag is the true lag of the last poll, or an earlier one that is held with its age. */
import { bounds } from '../bounds.ts'
import { nameOf } from '../kafka/cluster.ts'
import { notice, sampleEveryMs } from './consumers.ts'
import type { Moment, Objection } from './invariant.ts'

const families = {
  records: 'kafka_consumergroup_lag',
  seconds: 'kafka_ha_consumergroup_lag_seconds',
  heldAge: 'kafka_ha_consumergroup_held_age_seconds',
}

export function* lagIsTrue({ truth, outputs }: Moment): Iterable<Objection> {
  if (truth.applications.length === 0 || truth.cluster.now % sampleEveryMs !== 0) return
  const series = outputs.exporter.seriesOf(Object.values(families))
  for (const { application, facts } of truth.applications) {
    const fact = facts.at(-1)
    if (fact === undefined) continue
    const { second, groupId, troubledAt, stalledAt, lags } = fact
    const isClear = second > Math.max(troubledAt, 0) + notice
    const heldSeconds = series.get(`${families.heldAge}{consumergroup="${groupId}"}`)
    if (isClear && heldSeconds !== undefined && heldSeconds > notice)
      yield ['a lag is stale without a fault', `${groupId} is held for ${heldSeconds} s`]
    const age = Math.max(heldSeconds ?? 0, isClear ? notice : bounds.groupsMaxAgeMs / 1_000)
    const recent = facts.slice(-Math.ceil(age) - 2)
    for (const partition of lags.keys()) {
      const labels = `{consumergroup="${groupId}",topic="${partition.topic}",partition="${partition.index}"}`
      const truths = recent.flatMap((each) => (each.groupId === groupId ? (each.lags.get(partition) ?? []) : []))
      for (const unit of ['records', 'seconds'] as const) {
        const value = series.get(families[unit] + labels)
        const what = `${groupId} in ${nameOf(partition)}: ${value} ${unit}`
        if (value === undefined) {
          if (isClear && unit === 'records' && truths.length === recent.length) yield ['a lag is missing', what]
          continue
        }
        const [low, high] = [Math.min, Math.max].map((pick) => pick(...truths.map((lag) => lag[unit]))) as [
          number,
          number,
        ]
        const { records = 10, every = 1 } = application.setup.traffic ?? {}
        // The commit and the high watermark count as simultaneous if they are read up to 3 s apart. A young record is
        // dated by the polls around it.
        const tolerance = unit === 'seconds' ? bounds.groupsPollMs / 1_000 : records * Math.ceil(4 / every)
        if (value < 0.75 * low - tolerance / 2) yield [`a lag is too low (${unit})`, `${what}, and at least ${low}`]
        // While a group cannot commit, its lag is counted from the last commit that was read, which may be a poll old.
        const unread = unit === 'records' && second <= stalledAt + notice ? records * Math.ceil(notice / every) : 0
        if (value > 1.25 * high + tolerance + unread)
          yield [`a lag is too high (${unit})`, `${what}, and at most ${high}`]
      }
    }
  }
}
