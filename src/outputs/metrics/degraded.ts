/** The families for brokers that respond but do not work, and for replicas that are stuck or throttled. */
import { stuckLinks } from '../../engine/questions/partitions/followers.ts'
import { episodesOf } from '../../engine/questions/servers/unstable.ts'
import type { State } from '../../engine/store.ts'
import { aggregation, counter, gauge, maxSeries, perKey, series, type Family } from './family.ts'

const episodeTotals = (state: State) =>
  [...state.judgement.brokers.keys()].map((broker) => ({
    broker,
    ...episodesOf(state, { kind: 'broker', id: String(broker) }).totals,
  }))

export const degradedFamilies: readonly Family[] = [
  gauge(
    'kafka_ha_broker_degraded',
    `1 for a broker that is registered but responds slowly, or causes failed replication, or slow or failed writes. ${aggregation.max}`,
    ['broker', 'reason'],
    ({ judgement }) =>
      [...(judgement.degradation?.brokers ?? [])].map(([broker, { reason }]) => series({ broker, reason }, 1)),
  ),
  counter(
    'kafka_ha_broker_episodes_total',
    `Episodes in which this exporter saw the broker unresponsive, slow, stalled, or stopped without a turn. ${aggregation.none}`,
    ['broker'],
    (state) => episodeTotals(state).map(({ broker, count }) => series({ broker }, count)),
  ),
  counter(
    'kafka_ha_broker_episode_seconds_total',
    `The time that the episodes of kafka_ha_broker_episodes_total have lasted. ${aggregation.none}`,
    ['broker'],
    (state) => episodeTotals(state).map(({ broker, ms }) => series({ broker }, Math.round(ms) / 1_000)),
  ),
  gauge(
    'kafka_ha_stuck_replicas',
    `Replicas on this broker that copy nothing from this leader although they are behind or out of sync (at most ${maxSeries} series). ${aggregation.max}`,
    ['broker', 'leader'],
    (state) =>
      stuckLinks(state)
        .slice(0, maxSeries)
        .map(({ follower, leader, stuckCount }) => series({ broker: follower, leader }, stuckCount)),
  ),
  gauge(
    'kafka_ha_throttled_replicas',
    `Out-of-sync replicas on this broker to which a replication throttle applies. ${aggregation.max}`,
    ['broker'],
    ({ judgement }) => perKey('broker', judgement.degradation?.throttle?.replicas ?? [], (replicas) => replicas),
  ),
]
