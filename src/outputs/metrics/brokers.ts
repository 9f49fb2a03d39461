/** Per-broker families: liveness, registration, replica counts and address problems. */
import { asProbed } from '../../engine/subjects/brokers/brokers.ts'
import type { State } from '../../engine/store.ts'
import type { BrokerShare } from '../../engine/subjects/partitions/replication.ts'
import { responseTimes } from '../../engine/questions/brokers/response-times.ts'
import { replicaLags } from '../../engine/questions/partitions/followers.ts'
import { aggregation, bounded, firstOf, gauge, series, maxSeries, perKey, type Family } from './family.ts'

/** One series for each wrong address, and none if all addresses are correct. */
export const addressProblem = bounded(
  'kafka_ha_address_problem',
  `1 for a bootstrap or advertised address that does not lead to the expected broker (at most ${maxSeries}). Problems: other_cluster, shared, other_broker, advertised_unreachable, controller_port, not_kafka. ${aggregation.max}`,
  ['address', 'problem'],
  ({ judgement }) => firstOf(judgement.addresses, ({ address, problem }) => series({ address, problem }, 1)),
)

export const brokerFamilies: readonly Family[] = [
  gauge(
    'kafka_ha_broker_expected',
    `1 for each broker that is registered or in a replica list. If topics are hidden or there are none, also for recently registered brokers. ${aggregation.max}`,
    ['broker'],
    ({ judgement }) => perKey('broker', judgement.brokers, () => 1),
  ),
  gauge(
    'kafka_ha_broker_registered',
    `1 if the expected broker is registered in the cluster metadata. ${aggregation.max}`,
    ['broker'],
    ({ judgement }) =>
      perKey('broker', judgement.brokers, ({ isHidden, isListed }) =>
        isHidden || isListed === undefined ? undefined : Number(isListed),
      ),
  ),
  gauge(
    'kafka_ha_broker_fenced',
    `1 if the broker is registered but fenced, so that it leads no partitions. Needs KRaft 4.0. ${aggregation.max}`,
    ['broker'],
    ({ view, judgement }) => {
      const fenced = view.quorum?.value.fenced
      return fenced === undefined ? [] : perKey('broker', judgement.brokers, (_, id) => Number(fenced.has(id)))
    },
  ),
  gauge(
    'kafka_ha_broker_up',
    `1 if the expected broker responds to this exporter, otherwise 0. ${aggregation.max}`,
    ['broker'],
    ({ judgement }) =>
      perKey('broker', judgement.brokers, (verdict) =>
        asProbed(verdict).state === 'unknown' ? undefined : Number(verdict.state === 'up'),
      ),
  ),
  gauge(
    'kafka_ha_broker_down_reason',
    `1 for the reason why the broker is down: refused, closed, timeout, no_route, hung (accepts connections but does not respond), tls, auth, protocol. ${aggregation.min}`,
    ['broker', 'reason'],
    ({ judgement }) =>
      [...judgement.brokers].flatMap(([broker, verdict]) => {
        const probed = asProbed(verdict)
        return probed.state === 'down' && probed.reason !== undefined
          ? [series({ broker, reason: probed.reason }, 1)]
          : []
      }),
  ),
  gauge(
    'kafka_ha_broker_response_seconds',
    `How long the broker needed for the slowest of its last three probes, without a quota's delay. Absent while it is down. ${aggregation.min}`,
    ['broker'],
    (state) => perKey('broker', responseTimes(state), (ms) => Math.round(ms) / 1_000),
  ),
  addressProblem.family,
  share('kafka_ha_broker_leaders', 'Partitions that the broker leads.', ({ leaders }) => leaders),
  share('kafka_ha_broker_replicas', 'Partitions of which the broker holds a replica.', ({ replicas }) => replicas),
  share('kafka_ha_broker_in_sync_replicas', 'Partitions whose ISR includes the broker.', ({ inSync }) => inSync),
  gauge(
    'kafka_ha_replica_lag_records',
    `Total lag of the broker's replicas behind their leaders. Present only while some are out of sync. ${aggregation.max}`,
    ['broker'],
    (state) => perKey('broker', replicaLags(state), ({ records }) => records),
  ),
]

const none: BrokerShare = { leaders: 0, replicas: 0, inSync: 0 }

function share(name: string, help: string, pick: (share: BrokerShare) => number | undefined): Family {
  return gauge(name, `${help} ${aggregation.max}`, ['broker'], ({ judgement }: State) => {
    const { replication } = judgement
    return replication === undefined
      ? []
      : perKey('broker', judgement.brokers, (_, id) => pick(replication.perBroker.get(id) ?? none))
  })
}
