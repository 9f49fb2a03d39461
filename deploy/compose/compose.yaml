# A Kafka cluster of three brokers with the exporter, Prometheus with the alert rules, Alertmanager and Grafana with the
# dashboards. docs/topics/packages.md explains how to use it, also with an existing cluster.
name: kafka-ha

x-kafka: &kafka
  image: apache/kafka:4.4.0
  restart: unless-stopped
  mem_limit: 1g
x-kafka-settings: &kafka-settings
  CLUSTER_ID: 4L6g3nShT-eMCtK--X86sw
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 1@kafka1:9093,2@kafka2:9093,3@kafka3:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: CONTROLLER
  KAFKA_LISTENERS: PLAINTEXT://:9092,CONTROLLER://:9093
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: PLAINTEXT
  KAFKA_DEFAULT_REPLICATION_FACTOR: 3
  KAFKA_MIN_INSYNC_REPLICAS: 2
  KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: 3
  KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: 3
  KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: 2
  KAFKA_LOG_DIRS: /var/lib/kafka/data
  # Kafka's own logs. Docker gives a new volume the owner of its directory in the image, and this one belongs to Kafka's user.
  LOG_DIR: /usr/logs
  KAFKA_HEAP_OPTS: -Xmx512m
x-sidecar: &sidecar # The service exporter builds this image.
  image: kafka-ha-exporter
  pull_policy: never
  depends_on: [exporter, kafka1, kafka2, kafka3]
  restart: unless-stopped
  command: [sidecar, --logs.kafka=/logs/server.log, --logs.kafka=/logs/controller.log, --logs.from-start]
  read_only: true
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  mem_limit: 128m

services:
  kafka1:
    <<: *kafka
    environment:
      <<: *kafka-settings
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka1:9092
    volumes: [kafka1:/var/lib/kafka/data, kafka1-logs:/usr/logs]
  kafka2:
    <<: *kafka
    environment:
      <<: *kafka-settings
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka2:9092
    volumes: [kafka2:/var/lib/kafka/data, kafka2-logs:/usr/logs]
  kafka3:
    <<: *kafka
    environment:
      <<: *kafka-settings
      KAFKA_NODE_ID: 3
      KAFKA_ADVERTISED_LISTENERS: PLAINTEXT://kafka3:9092
    volumes: [kafka3:/var/lib/kafka/data, kafka3-logs:/usr/logs]

  kafka1-sidecar:
    <<: *sidecar
    volumes: ['kafka1-logs:/logs:ro']
  kafka2-sidecar:
    <<: *sidecar
    volumes: ['kafka2-logs:/logs:ro']
  kafka3-sidecar:
    <<: *sidecar
    volumes: ['kafka3-logs:/logs:ro']

  exporter:
    build: ../..
    image: kafka-ha-exporter
    restart: unless-stopped
    environment:
      KAFKA_HA_KAFKA_SERVER: ${KAFKA_SERVER:-kafka1:9092,kafka2:9092,kafka3:9092}
      # The KRaft controllers, or the servers of a ZooKeeper ensemble. Either may be empty.
      KAFKA_HA_KAFKA_CONTROLLER: ${KAFKA_CONTROLLER-kafka1:9093,kafka2:9093,kafka3:9093}
      KAFKA_HA_ZOOKEEPER_SERVER: ${ZOOKEEPER_SERVER-}
      # Empty for a cluster without sidecars.
      KAFKA_HA_LOGS_SIDECAR: ${LOGS_SIDECAR-http://kafka1-sidecar:10310,http://kafka2-sidecar:10310,http://kafka3-sidecar:10310}
      # Where the links in alerts lead.
      KAFKA_HA_WEB_EXTERNAL_URL: ${EXTERNAL_URL:-http://localhost:10308}
      KAFKA_HA_STATE_FILE: /var/lib/kafka-ha-exporter/state.json
    ports: ['127.0.0.1:10308:10308']
    volumes: [exporter:/var/lib/kafka-ha-exporter]
    read_only: true
    cap_drop: [ALL]
    security_opt: ['no-new-privileges:true']
    mem_limit: 256m

  prometheus:
    image: prom/prometheus:v3.13.5
    restart: unless-stopped
    ports: ['127.0.0.1:9090:9090']
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../../alerts:/etc/prometheus/alerts:ro
      - prometheus:/prometheus

  alertmanager:
    # Avoid 0.30 to 0.33, which drop a PagerDuty page that contains double braces.
    image: prom/alertmanager:v0.34.2
    restart: unless-stopped
    ports: ['127.0.0.1:9093:9093']
    volumes:
      # The default configuration sends no notifications. To send them, fill in alerts/alertmanager.yaml and set
      # ALERTMANAGER_CONFIG.
      - ${ALERTMANAGER_CONFIG:-./alertmanager.yml}:/etc/alertmanager/alertmanager.yml:ro
      - alertmanager:/alertmanager

  grafana:
    image: grafana/grafana:12.3.1
    restart: unless-stopped
    ports: ['127.0.0.1:3000:3000']
    environment:
      # Anonymous users can view the dashboards. To edit them, log in as admin (initial password: admin).
      GF_AUTH_ANONYMOUS_ENABLED: 'true'
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/dashboards/kafka-ha-overview.json
    volumes:
      - ./grafana:/etc/grafana/provisioning:ro
      - ../../dashboards:/etc/dashboards:ro
      - grafana:/var/lib/grafana

volumes:
  {
    kafka1: {},
    kafka2: {},
    kafka3: {},
    kafka1-logs: {},
    kafka2-logs: {},
    kafka3-logs: {},
    exporter: {},
    prometheus: {},
    alertmanager: {},
    grafana: {},
  }
