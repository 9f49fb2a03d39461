/** Families for topic and broker configs, the risks that they create, and missing ACLs. */
import { configMaxAgeMs, type Configs } from '../../model/facts/configs.ts'
import type { Instant } from '../../model/time/instant.ts'
import { topicsByName } from '../../model/facts/topology.ts'
import type { State } from '../../engine/store.ts'
import { faultsOf } from '../../engine/tracking/faults/faults.ts'
import { effectiveMinIsr } from '../../engine/subjects/partitions/min-isr.ts'
import {
  aggregation,
  bounded,
  columnGauge,
  firstOf,
  gauge,
  series,
  maxSeries,
  type Bounded,
  type Family,
  type Row,
} from './family.ts'
import type { TopicLabels } from './labels.ts'

/** The configs that affect failover, and those that the user has asked for. */
export function configFamilies(labels: TopicLabels, wantsTopic: (topic: string) => boolean): readonly Family[] {
  return [
    columnGauge(
      'kafka_ha_topic_min_insync_replicas',
      `Effective min.insync.replicas of the topic. If brokers differ, the highest value among its leaders. ${aggregation.max}`,
      ['topic'],
      ({ view, judgement: { partitions }, at }) => {
        const configs = view.configs?.value
        const layout = view.topology?.value.partitions.layout
        if (configs === undefined || layout === undefined || partitions === undefined) return undefined
        const value = (t: number): number => {
          const config = configs.topics.get(layout.topics[t]?.name ?? '')
          const isKnown = config?.minInsyncReplicas !== undefined && isFresh(config, at)
          return isKnown ? effectiveMinIsr(partitions.minIsr, partitions, t) : Number.NaN
        }
        return { labels: labels.of(layout).topics, value }
      },
    ),
    gauge(
      'kafka_ha_topic_config',
      `With --topic.config: the effective value of a numeric topic config, in the unit of its key. A retention of -1 is unlimited, and a local retention of -2 equals the retention. ${aggregation.max}`,
      ['topic', 'key'],
      (state) =>
        topicSettings(
          state,
          wantsTopic,
          (topic, key, value) => typeof value === 'number' && series({ topic, key }, value),
        ),
    ),
    gauge(
      'kafka_topic_config',
      `With --topic.config: the effective value of a numeric topic config. ${aggregation.max}`,
      ['topic', 'config'],
      (state) =>
        topicSettings(
          state,
          wantsTopic,
          (topic, config, value) => typeof value === 'number' && series({ topic, config }, value),
        ),
    ),
    gauge(
      'kafka_topic_config_info',
      `With --topic.config: always 1. The effective value of any other topic config, cut at 190 characters. ${aggregation.max}`,
      ['topic', 'config', 'value'],
      (state) =>
        topicSettings(
          state,
          wantsTopic,
          (topic, config, value) => typeof value === 'string' && series({ topic, config, value }, 1),
        ),
    ),
    gauge(
      'kafka_ha_broker_config',
      `A numeric broker config that affects failover, in the unit of its key. ${aggregation.max}`,
      ['broker', 'key'],
      ({ view, at }) => [...settings(view.configs?.value, at)],
    ),
    gauge(
      'kafka_ha_internal_topic_unusable',
      `1 if the configs keep Kafka from creating or writing __consumer_offsets, or from writing another internal topic that exists. ${aggregation.max}`,
      ['topic'],
      (state) =>
        faultsOf(state, ['internal_topic_unusable']).flatMap(({ holds, subject }) =>
          holds === true ? [series(subject, 1)] : [],
        ),
    ),
    gauge(
      'kafka_ha_access_denied',
      `Resources that this exporter may not access, by the missing ACL. Metrics that depend on them are absent. ${aggregation.max}`,
      ['resource', 'operation'],
      ({ judgement: { access } }) =>
        [
          denied('topic', 'describe', access.hiddenTopics),
          denied('topic', 'describe_configs', access.topicConfigs),
          denied('group', 'describe', access.groups),
          denied('cluster', 'describe', access.reassignments),
          denied('cluster', 'describe_configs', access.brokerConfigs),
        ].flat(),
    ),
  ]
}

/** The topic filter does not hide internal topics, because consumer groups and transactions depend on them. */
export function configRisk(wantsTopic: (topic: string) => boolean): Bounded {
  return bounded(
    'kafka_ha_config_risk',
    `1 for each config that makes the next failure worse (at most ${maxSeries}). ${aggregation.max}`,
    ['scope', 'name', 'risk'],
    ({ judgement, view }) => {
      const layout = view.topology?.value.partitions.layout
      const isInternal = (name: string): boolean =>
        layout !== undefined && topicsByName(layout).get(name)?.internal === true
      const wanted = (judgement.risks ?? []).filter(
        ({ scope, name }) => scope !== 'topic' || wantsTopic(name) || isInternal(name),
      )
      return firstOf(wanted, ({ scope, name, risk }) => series({ scope, name, risk }, 1))
    },
  )
}

/** Topic and broker configs are read at different times, so each entry has its own age. */
function isFresh({ observedAt }: { readonly observedAt: number }, at: Instant): boolean {
  return at.mono - observedAt <= configMaxAgeMs
}

function* settings(configs: Configs | undefined, at: Instant): Iterable<Row> {
  const brokers = [...(configs?.brokers ?? [])].sort(([a], [b]) => a - b)
  for (const [broker, config] of brokers) {
    if (!isFresh(config, at)) continue
    for (const [key, text] of config.values) {
      if (/^-?\d{1,15}$/.test(text)) yield series({ broker, key }, Number(text))
    }
  }
}

function* topicSettings(
  { view, at }: State,
  wantsTopic: (topic: string) => boolean,
  rowOf: (topic: string, key: string, value: number | string) => Row | false,
): Iterable<Row> {
  const configs = view.configs?.value.topics
  // Without --topic.config, no topic has to be looked up.
  if (configs === undefined || ![...configs.values()].some(({ exported }) => exported !== undefined)) return
  for (const { name: topic } of view.topology?.value.partitions.layout.topics ?? []) {
    const config = configs.get(topic)
    if (config?.exported === undefined || !isFresh(config, at) || !wantsTopic(topic)) continue
    for (const [key, value] of Object.entries(config.exported)) {
      const row = rowOf(topic, key, value)
      if (row !== false) yield row
    }
  }
}

function denied(resource: string, operation: string, value: number | undefined): readonly Row[] {
  return value === undefined ? [] : [series({ resource, operation }, value)]
}
