apiVersion: v2
name: kafka-ha-exporter
description: Prometheus exporter that reports whether Kafka is serving, its failure margin, and its recent failovers.
type: application
# `npm version` copies both from package.json. appVersion is the default image tag.
version: 2.1.0
appVersion: 2.1.0
kubeVersion: '>=1.25.0-0'
keywords: [kafka, zookeeper, kraft, prometheus, exporter]
