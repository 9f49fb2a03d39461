/** The counters from which PromQL computes the availability that the pages show. */
import type { AvailabilityCounters } from '../../answers/incidents/topic-days.ts'
import type { ExporterState } from './exporter.ts'
import { aggregation, columnGauge, scalarGauge, type Family } from './family.ts'
import type { TopicLabels } from './labels.ts'

const ratio = `Divide the increase of downtime by that of observed seconds. ${aggregation.sum}`

export function availabilityFamilies(
  labels: TopicLabels,
  exporterState: () => ExporterState = () => ({}),
): readonly Family[] {
  const ofCluster = (name: string, help: string, key: keyof AvailabilityCounters): Family => {
    const family = scalarGauge(name, `${help} ${ratio}`, () => {
      const counters = exporterState().availability?.counters()
      return counters && counters.cluster[key] / 1_000
    })
    return { ...family, type: 'counter' }
  }
  const ofTopics = (name: string, help: string, key: keyof AvailabilityCounters): Family => {
    const family = columnGauge(name, `${help} ${ratio}`, ['topic'], ({ judgement }) => {
      const layout = judgement.health?.layout
      const counters = exporterState().availability?.counters()
      if (layout === undefined || counters === undefined) return undefined
      const value = (t: number): number => (counters.of(layout.topics[t]?.name ?? '')?.[key] ?? Number.NaN) / 1_000
      return { labels: labels.of(layout).topics, value }
    })
    return { ...family, type: 'counter' }
  }
  return [
    ofCluster(
      'kafka_ha_cluster_downtime_seconds_total',
      'Seconds in which at least one partition accepted no acks=all writes, counted once the fault is confirmed.',
      'downtimeMs',
    ),
    ofCluster(
      'kafka_ha_cluster_observed_seconds_total',
      'Seconds in which the exporter knew whether all partitions accepted writes.',
      'observedMs',
    ),
    ofTopics(
      'kafka_ha_topic_downtime_seconds_total',
      'Seconds in which at least one partition of the topic accepted no acks=all writes, counted once the fault is confirmed.',
      'downtimeMs',
    ),
    ofTopics(
      'kafka_ha_topic_observed_seconds_total',
      'Seconds in which the exporter knew whether the topic accepted writes.',
      'observedMs',
    ),
  ]
}
