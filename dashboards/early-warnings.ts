/** The row for faults that build up while the cluster serves: stopped compaction, producer ids and silent topics. */
import { duration, graph, list, type AnyPanel } from './panels.ts'
import { maxOf } from './queries.ts'

export function earlyWarningsRow() {
  return {
    title: 'Does compaction work, and do producers behave?',
    isCollapsed: true as const,
    panels: [compaction(), producerIds(), silentTopics()],
  }
}

function compaction(): AnyPanel {
  return list({
    width: 12,
    height: 8,
    title: 'Replicas that are not compacted',
    description:
      "From the log cleaner's errors, or from a replica that has been far larger than its peers for an hour. Without logs, a stop on all replicas does not show.",
    emptyText: 'No stop is known',
    labels: {
      topic: { title: 'Topic' },
      partition: { title: 'Partition', width: 90 },
      broker: { title: 'Broker', width: 75 },
      reason: { title: 'Evidence', width: 120 },
    },
    values: [
      [
        maxOf('kafka_ha_compaction_stopped', 'topic', 'partition', 'broker', 'reason'),
        { title: 'Compaction', width: 110, texts: { '1': ['stopped', 'red'] } },
      ],
    ],
  })
}

function producerIds(): AnyPanel {
  return graph({
    width: 12,
    height: 8,
    title: 'New producer ids a second',
    description:
      'Each new idempotent producer takes an id, which brokers keep on the heap. KafkaProducerIdFlood fires above 20 a second for 9 minutes.',
    emptyText: 'Not checked without ZooKeeper or controller logs',
    queries: [[maxOf('kafka_ha_producer_ids_per_second'), 'producer ids']],
  })
}

function silentTopics(): AnyPanel {
  return list({
    width: 24,
    height: 8,
    title: 'Topics that must keep receiving records',
    description:
      'The topics with a limit in topic.limits. Time in which the exporter could not read a topic does not count as silence.',
    emptyText: 'No topic has a limit',
    labels: { topic: { title: 'Topic' } },
    values: [
      [maxOf('kafka_ha_topic_silence_seconds', 'topic'), { title: 'Silent for', width: 130, unit: duration }],
      [maxOf('kafka_ha_topic_max_silence_seconds', 'topic'), { title: 'Limit', width: 130, unit: duration }],
    ],
    sort: ['-Silent for'],
  })
}
