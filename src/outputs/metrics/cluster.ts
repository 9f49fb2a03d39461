/** Cluster-wide families: identity, reachability and the controller. */
import { probeResponsesOf } from '../../model/facts/liveness.ts'
import { activeControllerId, isControllerUp } from '../../engine/questions/servers/active-controller.ts'
import { clusterIdentity } from '../../engine/questions/servers/identity.ts'
import { aggregation, gauge, series, scalarGauge, type Family } from './family.ts'

export const clusterFamilies: readonly Family[] = [
  gauge(
    'kafka_ha_cluster_info',
    `Always 1. The cluster's id, mode (zookeeper, kraft or unknown) and, if readable, version (inter.broker.protocol.version or metadata.version). ${aggregation.max}`,
    ['cluster_id', 'mode', 'version'],
    (state) => {
      const cluster = clusterIdentity(state)
      return cluster ? [series({ cluster_id: cluster.id, mode: cluster.mode, version: cluster.version }, 1)] : []
    },
  ),
  scalarGauge(
    'kafka_ha_cluster_reachable',
    `1 if any broker responded to its last probe. ${aggregation.max}`,
    ({ judgement: { reachable } }) => (reachable === undefined ? undefined : Number(reachable)),
  ),
  scalarGauge(
    'kafka_ha_topics',
    `Topics visible to this exporter, including internal ones. ACLs may hide others. ${aggregation.max}`,
    ({ view }) => view.topology?.value.partitions.layout.topics.length,
  ),
  scalarGauge(
    'kafka_ha_partitions',
    `Partitions visible to this exporter, including internal ones. ${aggregation.max}`,
    ({ view }) => view.topology?.value.partitions.layout.partition.length,
  ),
  gauge(
    'kafka_ha_bootstrap_up',
    `1 if the bootstrap server responds to this exporter. ${aggregation.max}`,
    ['address'],
    ({ view, bootstrapServers }) => {
      const answers = probeResponsesOf(view.liveness?.value)
      const probed = bootstrapServers.filter((address) => view.liveness?.value.targets.has(address))
      return probed.map((address) => series({ address }, Number(answers.has(address))))
    },
  ),
  scalarGauge(
    'kafka_ha_controller_id',
    `The controller that most responding brokers report, or KRaft's quorum leader; -1 if there is none. ${aggregation.none}`,
    activeControllerId,
  ),
  scalarGauge(
    'kafka_ha_controller_up',
    `1 if a controller exists and responds, its quorum is not known to be lost, and no leader election is overdue. ${aggregation.max}`,
    (state) => {
      const isUp = isControllerUp(state, state.bootstrapServers)
      return isUp === undefined ? undefined : Number(isUp)
    },
  ),
  gauge(
    'kafka_ha_controller_views',
    `ZooKeeper mode: responding brokers that report this controller. Several series mean that brokers disagree. ${aggregation.max}`,
    ['controller'],
    ({ view, judgement }) =>
      view.liveness === undefined
        ? []
        : [...(judgement.controller?.views ?? [])].map(([id, value]) => ({ labels: `controller="${id}"`, value })),
  ),
]
