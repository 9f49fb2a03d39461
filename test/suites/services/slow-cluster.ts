/** The exporter's real sources in front of three fake brokers whose response times a test sets, on a simulated clock. */
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { parseExposition } from '../../../testbed/drills/exposition.ts'
import { adminVersions, commonConfigs, kafka, type Service } from '../../../testbed/fake-kafka/services/service.ts'
import { SlowResponses } from '../../../testbed/fake-kafka/slow-responses.ts'
import { prepareWatch } from './watch.ts'

const zookeeper: Service = {
  ...kafka,
  versions: { ...adminVersions, LeaderAndIsr: [0, 7] },
  namesController: true,
  brokerConfigs: { ...commonConfigs, 'process.roles': '' },
}

export const modes = { kraft: kafka, zookeeper }

export async function slowCluster(
  mode: keyof typeof modes,
  flags: readonly string[] = [],
  changes: Partial<Service> = {},
) {
  const watched = await prepareWatch({ ...modes[mode], ...changes }, flags)
  const { mock, view } = watched
  const brokers = [1, 2, 3].map((id) => new SlowResponses(mock.broker(id), () => mock.activity++))
  /** For each partition, its last offset and when that was first seen. */
  let seen: readonly { offset: number; at: number }[] = []
  return {
    ...watched,
    /** Sets the response times of these brokers. */
    delay: (
      ids: readonly number[],
      delayMs: SlowResponses['delayMs'],
      delayed: SlowResponses['delayed'] = 'response',
    ): void => {
      for (const [i, broker] of brokers.entries()) if (ids.includes(i + 1)) Object.assign(broker, { delayMs, delayed })
    },
    /** From now on, the broker appends records to the partition of `orders` that it leads, and commits none. */
    stallWrites: (id: number): void => {
      const [broker, offset] = [mock.broker(id), BigInt(mock.end)]
      const { offsetOf } = broker
      broker.offsetOf = (asked) => {
        const isHighWatermark = asked.topic === 'orders' && asked.timestamp === -1 && asked.isReplica !== true
        return isHighWatermark ? { ...offsetOf(asked), offset } : offsetOf(asked)
      }
    },
    /** Lets time pass, and then reads the metrics. */
    after: async (seconds: number) => {
      await watched.pass(seconds)
      const series = [...parseExposition(await text(Readable.from(view.render()))).series.values()]
      const named = (family: string) => series.filter(({ name }) => name === family)
      const ofOrders = (family: string) =>
        named(family).flatMap(({ labels, value }) => (labels['topic'] === 'orders' ? value : []))
      seen = ofOrders('kafka_topic_partition_current_offset').map((offset, i) =>
        seen[i]?.offset === offset ? seen[i] : { offset, at: performance.now() },
      )
      return {
        down: named('kafka_ha_broker_up').flatMap(({ labels, value }) => (value === 0 ? Number(labels['broker']) : [])),
        up: named('kafka_ha_broker_up').flatMap(({ labels, value }) => (value === 1 ? Number(labels['broker']) : [])),
        quorumAvailable: named('kafka_ha_quorum_available')[0]?.value,
        /** For each partition that has an offset, the seconds since it was first seen. Broker 1 leads the first. */
        offsetAges: seen.map(({ at }) => (performance.now() - at) / 1_000),
        leaders: ofOrders('kafka_topic_partition_leader'),
        stalled: named('kafka_ha_stalled_partitions')[0]?.value,
        commits: named('kafka_consumergroup_current_offset').map(({ value }) => value),
        lags: named('kafka_consumergroup_lag').map(({ value }) => value),
        /** The group's lag in one partition. */
        lagIn: (partition: number) => {
          const valueOf = (family: string) =>
            named(family).find(({ labels }) => labels['partition'] === String(partition))?.value
          return { records: valueOf('kafka_consumergroup_lag'), seconds: valueOf('kafka_ha_consumergroup_lag_seconds') }
        },
        lagHeldSeconds: named('kafka_ha_consumergroup_held_age_seconds')[0]?.value,
        isLagAlertFiring: named('kafka_ha_alert_state').some(
          ({ labels, value }) => value === 2 && labels['alertname']?.includes('Consumer') === true,
        ),
      }
    },
    alertNames: () => [...new Set(watched.alerts.map(({ labels }) => labels.alertname))],
  }
}
