# deployment: the exporter runs in its own pod and monitors the whole cluster.
# sidecar: a whole exporter runs in each Kafka pod and also follows that broker's logs. The chart installs the supporting
#   resources, and prints the container that you add to those pods.
mode: deployment

image:
  # The repository to which you pushed the image. The default names an image that is already on the node.
  repository: kafka-ha-exporter
  # Defaults to the chart's appVersion.
  tag: ''
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The exporter's configuration file, with any key of docs/reference/options.md. Helm refuses an unknown key.
# Do not write passwords here: pass them in env or in mounted files.
# For many clusters in one exporter, list them under clusters (docs/topics/fleet.md). The running exporter reloads a change
# within about two minutes. A change of web, server, evictions, kubernetes, state, config or log.format restarts the pod.
config:
  kafka:
    # Required: several bootstrap servers, such as [broker1:9092, broker2:9092].
    server: []
  # zookeeper: { server: [zk1:2181, zk2:2181, zk3:2181] }
  # Read the logs through a small sidecar in each Kafka pod. Helm prints its container.
  # logs: { sidecar: ['http://{host}:10310'] }
  # With mode: sidecar, name the files instead.
  # logs: { kafka: ['/var/log/kafka/{server,controller,state-change,log-cleaner}.log'] }
  # Verify writes through every broker (docs/topics/canary.md). This needs the Write and Read ACLs on the topic.
  # canary: { topic: kafka-ha-canary, create-topic: true }

# Named groups of clusters, such as one for each region. Each group gets its own Deployment, Service and state.
# A group's values are merged over those of this file, but a list is replaced as a whole. A group may set config, env,
# volumes, volumeMounts, positionsVolume, persistence, replicas, resources, evictions, networkPolicy and the pod settings.
# With an Alertmanager, config.alert.labels.job defaults to the group's Prometheus job.
#   eu:
#     config: { clusters: { payments: { kafka: { server: [p1:9092, p2:9092] } } } }
#     nodeSelector: { topology.kubernetes.io/region: eu-west-1 }
groups: {}

# The number of exporters that watch the same clusters. Use 2 with evictions. Each replica has its own Deployment and
# Service (NAME, NAME-2, ...). Every replica sends its own alerts, so with 2, config.alert.webhook gets each message twice.
replicas: 1

kubernetes:
  # Whether the exporter uses the Kubernetes API. With the API, replicas share their turns (restart locks) in a Lease,
  # and watch the pods in evictions.namespaces.
  # auto: true if evictions are enabled or there are several replicas, unless rbac.create is false.
  enabled: auto
podLogs:
  # The namespaces of the servers' pods, such as [kafka]. The exporter then reads their logs and states, and says why a
  # server exited. The permission covers the log of every pod there (SECURITY.md). Independent of kubernetes.enabled.
  namespaces: []
rbac:
  # Creates the Roles that the exporter needs for the Kubernetes API (SECURITY.md). To grant the permissions yourself,
  # set this to false and kubernetes.enabled to true.
  create: true

# An existing Secret whose key `token` lets clients outside the pod take turns (docs/topics/access.md). By default the
# chart generates NAME-token and reuses it, unless config.web sets admin, read-only or token-file. Argo CD and helm
# template would generate a new token each time.
tokenSecretName: ''

# Environment variables. Take passwords from existing Secrets:
#   - name: SASL_USER_PASSWORD
#     valueFrom: { secretKeyRef: { name: kafka-exporter-user, key: password } }
env: []

# Volumes and mounts for certificates or logs:
#   volumes: [{ name: ca, secret: { secretName: kafka-ca } }]
#   volumeMounts: [{ name: ca, mountPath: /etc/kafka-ca, readOnly: true }] # config: { tls: { enabled: true, ca-file: /etc/kafka-ca/ca.crt } }
# Mount a client.properties for the brokers, and one for KRaft controllers with other security, in the same way:
#   volumes: [{ name: clients, secret: { secretName: kafka-clients } }]
#   volumeMounts: [{ name: clients, mountPath: /etc/kafka-clients, readOnly: true }]
#   config:
#     command-config: /etc/kafka-clients/client.properties
#     controller-command-config: /etc/kafka-clients/controller-client.properties
# Keep the passwords of many clusters as keys of one Secret, and set sasl.password-file: a new volume restarts the pod,
# but a new key does not.
volumes: []
volumeMounts: []

# The volume for the state file (turns, outage state) and the log read positions. The default, an emptyDir, survives a
# container restart. To survive rescheduling, use a claim:
#   { persistentVolumeClaim: { claimName: NAME } }
positionsVolume: {}
# Instead of positionsVolume: creates a claim for each exporter. Removing a group deletes its claims.
persistence:
  enabled: false
  size: 1Gi
  # Defaults to the cluster's default class.
  storageClassName: ''

# The CPU request is enough for 1,000 partitions, and the memory limit for 10,000 (see docs/install.md). There is no CPU
# limit, because a throttled exporter can mistake healthy brokers for unresponsive ones.
# If you leave these unchanged, mode sidecar uses 500m and 256Mi as both requests and limits, so that a Guaranteed Kafka pod
# stays Guaranteed.
resources:
  requests: { cpu: 50m, memory: 128Mi }
  limits: { memory: 256Mi }

# monitor and rules require the Prometheus Operator, and labels that match its selectors. For kube-prometheus-stack, use
# { release: NAME_OF_ITS_RELEASE }.
monitor:
  # A ServiceMonitor, or with mode sidecar a PodMonitor. It has an endpoint for each cluster.
  enabled: false
  labels: {}
  interval: 15s
  # Additional endpoint settings, such as scheme, tlsConfig and basicAuth.
  endpoint: {}
  # With mode sidecar: labels of your Kafka pods, as in { app: kafka }.
  kafkaPods: {}
rules:
  enabled: false
  labels: {}
  # The URL of your copy of docs/runbooks.md, to which each alert links. The exporter serves a copy at /runbook.
  runbooks: ''
  # The next settings are those of `kafka-ha-exporter rules` (docs/alerts.md#adapting-the-rules).
  # true leaves out the two lines of each rule by which a second exporter can veto an alert.
  plain: false
  # false keeps only the summary, the description and the links, which halves an alert's queries.
  extraAnnotations: true
  # Restricts the rules to the exporters with these target labels, as in 'namespace="kafka",job=~"pay.*"'.
  selector: ''
  # The labels that distinguish clusters. kafka_cluster is always one of them.
  clusterLabels: [job, namespace, cluster, kafka_cluster]
  # Added to every alert, as in { team: streaming }.
  alertLabels: {}
  # Changes an alert's severity or disables it, as in { KafkaBrokerDown: critical, KafkaHaLogsBehind: 'off' }.
  severities: {}
  # How often the rules about Kafka run, from 5s to 60s.
  interval: 5s
  # Also record the series of kafka-lag-exporter and klag-exporter (docs/migration.md).
  lagExporters: false
  # Also alert on the burn rate of the canary's error budget (docs/alerts.md#error-budget). Requires config.canary.topic.
  canarySlo: false
  canaryObjective: 0.999

# One ConfigMap per dashboard. The sidecar of Grafana's chart finds them by this label.
dashboards:
  enabled: false
  labels: { grafana_dashboard: '1' }
  annotations: {}

# An admission webhook that runs may-stop before a pod is evicted, as in `kubectl drain` (docs/topics/kubernetes.md). Requires
# mode deployment.
evictions:
  enabled: false
  # Required: the namespaces of the Kafka, ZooKeeper and controller pods, such as [kafka].
  namespaces: []
  # The may-stop reasons to accept, such as [single-replica, strict-min-isr]. only-copy allows evicting a broker that is
  # down and has the only complete copy of some partitions. If the pod's storage is local to its node (emptyDir,
  # hostPath, local disks), do not accept only-copy.
  accept: []
  # What happens while the exporter is unreachable. Ignore allows every eviction. Fail refuses every eviction in these
  # namespaces. Choose Fail if no eviction may go unchecked.
  failurePolicy: Ignore
  # true: one webhook, on the Service NAME-webhook, calls any ready replica. false: Kubernetes calls every replica.
  # auto: true if there are several replicas, failurePolicy is Fail, the exporter uses the Kubernetes API, and secretName
  #   is not set.
  sharedWebhook: auto
  # With several replicas, a PodDisruptionBudget keeps one of them running. Kubernetes cannot evict a pod that has two
  # budgets, so the chart adds none if yours already covers the exporter. Argo CD and helm template cannot see your
  # budget: if you have one, set false there.
  disruptionBudget: true
  # How long Kubernetes waits for the exporter's response. The exporter takes up to 4 s, and more on a busy node. Set at
  # most 10: a replica that hangs delays an allowed eviction this long, and an unused turn ends after 12 s.
  timeoutSeconds: 8
  # Restricts the webhook to some pods (Kubernetes 1.28 or newer):
  #   - { name: kafka, expression: 'request.name.startsWith("kafka-")' }
  # Label selectors do not work here, because an Eviction object does not carry its pod's labels.
  matchConditions: []
  # The secret that identifies the API server: 32 or more lower-case letters. By default the chart generates one and
  # reuses it. With Argo CD or helm template, set the output of: LC_ALL=C tr -dc a-z </dev/urandom | head -c 40
  token: ''
  # By default the chart generates a ten-year certificate and reuses it. Tools that only render the chart, such as Argo
  # CD, would generate a new certificate each time. For those tools, name a Secret with tls.crt and tls.key.
  # The certificate must list SERVICE.NAMESPACE.svc for each of the chart's Services.
  secretName: ''
  # The CA certificate for that Secret, in base64. With cert-manager, set this annotation instead:
  #   { cert-manager.io/inject-ca-from: NAMESPACE/CERTIFICATE }
  caBundle: ''
  annotations: {}

networkPolicy:
  enabled: false
  # The allowed sources for the metrics port; an empty list allows all. For example:
  #   [{ namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } } }]
  # The eviction webhook's port is always open. Egress is not restricted, because brokers advertise their own addresses.
  from: []

# Pod settings, for mode deployment.
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
# Without a podAntiAffinity here, replicas prefer different nodes and zones.
affinity: {}
priorityClassName: ''
# An existing service account, for example one with an AWS role for config: { sasl: { mechanism: awsiam } }.
# By default, the chart creates one if the exporter uses the Kubernetes API.
serviceAccountName: ''
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  seccompProfile: { type: RuntimeDefault }
# For the container in both modes. With mode sidecar, it also gets the seccompProfile above.
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }

nameOverride: ''
fullnameOverride: ''
