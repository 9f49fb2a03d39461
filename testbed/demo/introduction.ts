/** The text that the demo prints after the start: addresses, and commands to try. */
import type { Exporter } from '../exporter/exporter.ts'
import type { Monitoring } from '../monitoring/monitoring.ts'
import type { Cluster, Server } from '../types.ts'
import { isFake, type FakeKafka } from './fake/kafka.ts'
import { GROUP_NAMES, ORDERS_TOPIC } from './groups.ts'

export function introduction(
  cluster: Cluster | FakeKafka,
  exporter: Exporter,
  configFile: string,
  monitoring?: Monitoring,
): string {
  return `
${isFake(cluster) ? `Fake Kafka on ${cluster.bootstrap.join(',')}: no ZooKeeper, no logs, and only simulated clients` : serversOf(cluster)}
Metrics   ${exporter.url}
Topics    test-topic: 3 partitions, 2 replicas each, latest offsets 1, 6, 3
          ${ORDERS_TOPIC}: 3 partitions, 3 replicas each, with a producer
Groups    ${GROUP_NAMES.join(', ')}; their teams and limits are in ${configFile}
${monitoring === undefined ? '' : introductionOf(monitoring)}
Open the status page at ${new URL('/', exporter.url).href} and type here:
  tour             crash two brokers, block a consumer, and repair both, in about three minutes
  kill kafka1      crash one broker, and see the metrics change (undo: start kafka1)
  break checkout   block one partition of a group (undo: repair checkout)
  status           print the status page
  help             list more faults
  quit             stop everything (or Ctrl-C)
`
}

function serversOf({ kafka, mode, bootstrap, zookeepers, controllers, directory }: Cluster): string {
  const address = ({ host, port }: Server): string => `${host}:${port}`
  const coordinators =
    mode === 'zookeeper'
      ? `ZooKeeper ${zookeepers.map(address).join(',')}`
      : `Quorum    ${controllers.map((voter) => `controller ${voter.id} ${address(voter)}`).join(', ')}`
  return `Kafka ${kafka} on ${bootstrap.join(',')}
${coordinators}
Logs      ${directory}/*/logs, deleted on exit (for node dist/main.js analyze)`
}

function introductionOf({ prometheus, alertmanager }: Monitoring): string {
  return `
Alerts    ${prometheus}/alerts, with the rules of alerts/kafka-ha.rules.yaml${alertmanager === undefined ? '' : `; Alertmanager ${alertmanager}`}
          Alerts fire when a fault outlasts a failover, and resolve some minutes after the recovery.
Grafana   import dashboards/kafka-ha-overview.json, with the Prometheus data source ${prometheus}
`
}
