/** Families for the canary: whether writes through each broker succeed, how long they take, and why they fail. */
import type { State } from '../../engine/store.ts'
import { canaryCauses } from '../../engine/subjects/canary/causes.ts'
import type { BrokerTotals } from '../../engine/subjects/canary/history.ts'
import { canaryOutcomes, brokersWithoutCanary } from '../../engine/questions/canary/results.ts'
import { aggregation, counter, gauge, histogram, perKey, scalarGauge, series } from './family.ts'
import type { Family } from './family.ts'
import { labelText } from './label-text.ts'

const steps = ['produce', 'consume'] as const

export const canaryFamilies: readonly Family[] = [
  gauge(
    'kafka_ha_canary_up',
    `1 if the canary's last write through this leader was acknowledged and read back, otherwise 0. Absent during a setup problem, and while the outcome is not known. ${aggregation.max}`,
    ['broker'],
    (state) => perKey('broker', sorted(canaryOutcomes(state)), Number),
  ),
  histogram(
    'kafka_ha_canary_duration_seconds',
    `Time that a successful canary record took to be acknowledged with acks=all (produce), and then to be read back (consume). ${aggregation.sum}`,
    ['broker', 'step'],
    (state) =>
      totalsOf(state).flatMap(([broker, totals]) =>
        steps.map((step) => [labelText({ broker, step }), totals[step]] as const),
      ),
  ),
  counter(
    'kafka_ha_canary_records_total',
    `Canary writes scheduled for this leader, including the failed ones. Setup problems do not count. ${aggregation.sum}`,
    ['broker'],
    (state) =>
      perKey('broker', totalsOf(state), ({ succeeded, failed }) =>
        canaryCauses.reduce((sum, cause) => sum + (failed[cause] ?? 0), succeeded),
      ),
  ),
  counter(
    'kafka_ha_canary_failures_total',
    `Canary records that were not acknowledged and read back. Each interval spent waiting for a failed write counts as one. ${aggregation.sum}`,
    ['broker', 'reason'],
    // Every reason starts at 0, because increase() misses the first value of a new series.
    (state) =>
      totalsOf(state).flatMap(([broker, { failed }]) =>
        canaryCauses.map((reason) => series({ broker, reason }, failed[reason] ?? 0)),
      ),
  ),
  counter(
    'kafka_ha_canary_lost_records_total',
    `Canary records that were acknowledged with acks=all, and were gone later. ${aggregation.sum}`,
    [],
    ({ judgement }) => {
      const { lostRecords } = judgement.counters.canary
      return lostRecords === undefined ? [] : [series({}, lostRecords)]
    },
  ),
  scalarGauge(
    'kafka_ha_last_canary_loss_timestamp_seconds',
    `Unix time at which the canary last found an acknowledged record gone. Absent before the first loss. ${aggregation.max}`,
    ({ judgement }) => {
      const { lostAt } = judgement.counters.canary
      return lostAt === undefined ? undefined : lostAt / 1_000
    },
  ),
  scalarGauge(
    'kafka_ha_canary_uncovered_brokers',
    `Brokers that are up and lead no partition of the canary's topic, so that their writes are not verified. ${aggregation.max}`,
    (state) => brokersWithoutCanary(state)?.length,
  ),
  gauge(
    'kafka_ha_canary_setup_problem',
    `1 while the canary cannot work, for a reason that is not an outage: topic_missing, denied, throttled or rejected. ${aggregation.none}`,
    ['problem'],
    ({ judgement: { canary } }) => (canary?.setupProblem ? [series({ problem: canary.setupProblem }, 1)] : []),
  ),
]

function totalsOf({ judgement }: State): readonly (readonly [number, BrokerTotals])[] {
  return sorted(judgement.counters.canary.totals)
}

function sorted<T>(byBroker: ReadonlyMap<number, T>): readonly (readonly [number, T])[] {
  return [...byBroker].sort(([a], [b]) => a - b)
}
