/** The labels that identify a cluster, both in the Prometheus rules and in alerts that the exporter sends itself. */
export const clusterLabels: readonly string[] = ['job', 'namespace', 'cluster', 'kafka_cluster']

/** The labels with which the usual scrape configurations distinguish the exporters of one cluster. */
export const replicaLabels: readonly string[] = [
  ...['instance', 'pod', 'container', 'endpoint', 'service', 'node', 'prometheus_replica'],
  ...['pod_template_hash', 'controller_revision_hash', 'kubernetes_pod_name'],
]
