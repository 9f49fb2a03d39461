/** Families for the brokers' log directories: online or offline, size, free space, and each topic's share. */
import type { LogDir } from '../../model/facts/disks.ts'
import { topicSizes } from '../../engine/questions/partitions/sizes.ts'
import { aggregation, columnGauge, gauge, series, type Family } from './family.ts'
import type { TopicLabels } from './labels.ts'

export const diskFamilies: readonly Family[] = [
  perDirectory(
    'kafka_ha_log_dir_online',
    '1 if the log directory is online, 0 if the broker took it offline.',
    ({ isOnline }) => Number(isOnline),
  ),
  perDirectory(
    'kafka_ha_log_dir_size_bytes',
    'Size of all partitions in the log directory.',
    (directory) => directory.sizeBytes,
  ),
  perDirectory(
    'kafka_ha_log_dir_total_bytes',
    'Size of the volume that the log directory is on (Kafka 3.3 and newer).',
    (directory) => directory.totalBytes,
  ),
  perDirectory(
    'kafka_ha_log_dir_usable_bytes',
    "Free space on the log directory's volume (Kafka 3.3 and newer).",
    (directory) => directory.usableBytes,
  ),
]

export function topicSizeFamily(labels: TopicLabels): Family {
  return columnGauge(
    'kafka_ha_topic_size_bytes',
    `Size of the topic on the brokers' disks, all replicas together, without remote storage. Absent while the size of a replica is unknown. ${aggregation.max}`,
    ['topic'],
    (state) => {
      const sizes = topicSizes(state)
      return sizes && { labels: labels.of(sizes.layout).topics, value: (t) => sizes.topicBytes[t] ?? Number.NaN }
    },
  )
}

function perDirectory(name: string, help: string, value: (directory: LogDir) => number | undefined): Family {
  return gauge(name, `${help} ${aggregation.max}`, ['broker', 'log_dir'], function* ({ view, judgement }) {
    for (const [broker, directories] of view.disks?.value.brokers ?? []) {
      // Skip brokers that are down, because their last DescribeLogDirs response may be outdated.
      if (judgement.brokers.get(broker)?.state === 'down') continue
      for (const directory of directories) {
        const known = value(directory)
        if (known !== undefined) yield series({ broker, log_dir: directory.path }, known)
      }
    }
  })
}
