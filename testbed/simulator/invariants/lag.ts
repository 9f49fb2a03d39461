/** Invariant 14, the lag: an exported lag is the true lag of the last poll, or an earlier one that is held with its age. */
import type { Application } from '../applications/application.ts'
import type { Fact } from '../applications/truth.ts'
import { bounds } from '../bounds.ts'
import { nameOf, type Partition } from '../kafka/cluster.ts'
import type { Sight } from '../sight.ts'
import { notice, sampleEveryMs } from './consumers.ts'
import type { Moment, Objection } from './invariant.ts'

const families = {
  records: 'kafka_consumergroup_lag',
  seconds: 'kafka_ha_consumergroup_lag_seconds',
  heldAge: 'kafka_ha_consumergroup_held_age_seconds',
}

type Lag = NonNullable<ReturnType<Fact['lags']['get']>>
type Unit = 'records' | 'seconds'

const poll = bounds.groupsPollMs / 1_000

export function* lagIsTrue({ truth, outputs }: Moment): Iterable<Objection> {
  if (truth.applications.length === 0 || truth.cluster.now % sampleEveryMs !== 0) return
  const series = outputs.exporter.seriesOf(Object.values(families))
  const blurSeconds = truth.sight.isImpaired ? truth.sight.maxAgeMs() / 1_000 : 0
  const { blindSince, blindUntil } = truth.sight
  for (const { application, facts } of truth.applications) {
    const fact = facts.at(-1)
    if (fact === undefined) continue
    const { second, groupId, troubledAt, troubledSeconds, stalledAt, lags } = fact
    const isClear = second > Math.max(troubledAt, 0) + notice
    const heldSeconds = series.get(`${families.heldAge}{consumergroup="${groupId}"}`) ?? 0
    if (isClear && heldSeconds > notice) yield ['a lag is stale without a fault', `${groupId} for ${heldSeconds} s`]
    const age = Math.max(heldSeconds, isClear ? notice : bounds.groupsMaxAgeMs / 1_000)
    const recent = facts.slice(-Math.ceil(age) - 2)
    for (const partition of lags.keys()) {
      const labels = `{consumergroup="${groupId}",topic="${partition.topic}",partition="${partition.index}"}`
      const truths = recent.flatMap((each) => (each.groupId === groupId ? (each.lags.get(partition) ?? []) : []))
      for (const unit of ['records', 'seconds'] as const) {
        const value = series.get(families[unit] + labels)
        // From outside, the first record after a gap may have been written at any time in that gap.
        const failedSeconds = lastFailureSeconds(truth, partition, age)
        const gapSeconds = unit === 'records' ? 0 : second > troubledAt ? troubledSeconds : failedSeconds
        const [low, high] = rangeOf(truths, unit, application, isClear ? 0 : blurSeconds + gapSeconds)
        // While a group cannot commit, its lag is counted from the last commit that was read. It may have committed since.
        // Such a lag stays for as long as it is held.
        const isStalled = unit === 'records' && second - heldSeconds <= stalledAt + notice
        const uncounted = isStalled ? partition.highWatermark - (truths[0]?.offset ?? 0) : 0
        const writtenAt = 1_000 * (second - (truths.at(-1)?.seconds ?? 0))
        const hasWaited = truths.every(({ secondsOfNext }) => secondsOfNext > 0)
        const backdated = unit === 'seconds' && !isClear && hasWaited ? backdatedSeconds(truth.sight, writtenAt) : 0
        const highest = high + uncounted + backdated
        // A record's time is interpolated between the polls around it. If requests were unanswered for long, and the
        // writes stopped meanwhile, the last records seem to be from the end of that gap.
        const isFromGap = truths
          .map((lag) => 1_000 * (second - lag.seconds))
          .every((writtenAt) => writtenAt >= blindSince && writtenAt <= blindUntil)
        // A process that starts while requests are lost has no earlier high watermark. It exports the midpoint of 0 and
        // its upper bound, which can be half of the true lag.
        const hasStartedBlind = truth.cluster.watchedSince >= blindSince && truth.cluster.watchedSince <= blindUntil
        const wasReadBlind = second - heldSeconds <= blindUntil / 1_000 + notice
        const isHalved = unit === 'records' && !isClear && hasStartedBlind && wasReadBlind
        const least = isHalved ? Math.min(low, ...truths.map(({ records }) => records / 2)) : low
        const lowest = unit === 'seconds' && !isClear && heldSeconds <= notice && isFromGap ? 0 : least
        const what = `${groupId} in ${nameOf(partition)}: ${value} ${unit}, and not ${lowest} to ${highest}`
        if (value === undefined) {
          if (isClear && unit === 'records' && truths.length === recent.length) yield ['a lag is missing', what]
        } else if (value < lowest || value > highest)
          yield [`a lag is too ${value < low ? 'low' : 'high'} (${unit})`, what]
      }
    }
  }
}

/** The length of the partition's last failure if it has ended within `age` seconds, and otherwise 0. */
function lastFailureSeconds({ chronicle, cluster }: Moment['truth'], partition: Partition, age: number): number {
  const failure = chronicle.failures.findLast((each) => each.partition === partition)
  if (failure === undefined || partition.write !== 'ok' || cluster.now - failure.until > 1_000 * age) return 0
  return (failure.until - failure.from) / 1_000
}

/**
 * How much too old a record may seem that was written during a fault of the wire. The fault can cost the exporter a
 * poll, and the record's time is then interpolated from an earlier one. `writtenAt` is in ms.
 */
export function backdatedSeconds(sight: Sight, writtenAt: number): number {
  const { from, until } = sight.disturbed
  return writtenAt < from || writtenAt > until ? 0 : Math.min(writtenAt - from, sight.maxAgeMs()) / 1_000
}

/** The values that count as one of these true lags. `blurSeconds` is how far apart a fault of the wire puts the readings. */
function rangeOf(truths: readonly Lag[], unit: Unit, { setup }: Application, blurSeconds: number): [number, number] {
  const { records = 10, every = 1 } = setup.traffic ?? {}
  const amountIn = (seconds: number): number => (unit === 'seconds' ? seconds : records * Math.ceil(seconds / every))
  // From outside, a consumer may commit the last offset that it has read, and not the next.
  const low = Math.min(...truths.map((lag) => (unit === 'seconds' ? lag.secondsOfNext : lag.records)))
  const high = Math.max(...truths.map((lag) => lag[unit]))
  // A commit and a high watermark that are read up to 3 s apart count as simultaneous, so a lag in records may be off
  // by that much traffic. A young record's time is estimated from the polls around it, so its age may be off by a poll.
  const tolerance = amountIn(unit === 'seconds' ? poll : 4)
  // docs/reference/metrics.md, "Held values": without an earlier lag above 0, the middle of the bounds is exported.
  return [0.75 * low - tolerance / 2, 1.25 * high + tolerance + (low === 0 ? amountIn(blurSeconds) : 0)]
}
