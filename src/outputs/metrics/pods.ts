/** The families that show whether the exporter knows the Kubernetes pods of the servers. */
import { aggregation, gauge, series, type Family } from './family.ts'

export const podFamilies: readonly Family[] = [
  gauge(
    'kafka_ha_pods_readable',
    `1 while the exporter watches the pods of --kubernetes.pod-namespace. At 0, may-stop allows no stop. Absent if the exporter has never had the permission. ${aggregation.min}`,
    [],
    ({ pods }) => (pods === undefined ? [] : [series({}, Number(pods.isWatched))]),
  ),
  gauge(
    'kafka_ha_server_pod_found',
    `1 if the exporter has found the pod of this server, by name or address. At 0, no watched pod is known to run the server, so its eviction may go unchecked. ${aggregation.min}`,
    ['kind', 'member'],
    ({ pods }) =>
      (pods?.isWatched === true ? pods.placements : []).map(({ server: { kind, id }, home }) =>
        series({ kind, member: id }, Number(home !== undefined)),
      ),
  ),
]
