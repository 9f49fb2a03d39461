/** Families for the time of each topic's last record, and for the limits on its silence. */
import {
  currentActivity,
  lastRecordIn,
  limitedTopics,
  type TopicSilence,
} from '../../engine/questions/topics/silence.ts'
import { aggregation, columnGauge, gauge, series, type Family } from './family.ts'
import type { TopicLabels } from './labels.ts'

export function topicActivityFamilies(labels: TopicLabels, wantsTopic: (topic: string) => boolean): readonly Family[] {
  const ofLimited = (name: string, help: string, ms: (silence: TopicSilence) => number | undefined): Family =>
    gauge(name, help, ['topic'], (state) =>
      limitedTopics(state).flatMap((silence) => {
        const value = wantsTopic(silence.topic) ? ms(silence) : undefined
        return value === undefined ? [] : [series({ topic: silence.topic }, Math.floor(value / 1_000))]
      }),
    )
  return [
    columnGauge(
      'kafka_ha_topic_last_record_timestamp_seconds',
      `When the exporter last saw a record arrive in the topic. It outlasts retention and, with --state.file, a restart. Absent before the first such record, and while a partition cannot be read. ${aggregation.max}`,
      ['topic'],
      (state) => {
        const [activity, layout] = [currentActivity(state), state.view.offsets?.value.layout]
        if (activity === undefined || layout === undefined) return undefined
        return { labels: labels.of(layout).topics, value: (t) => Math.floor(lastRecordIn(activity, t) / 1_000) }
      },
    ),
    ofLimited(
      'kafka_ha_topic_silence_seconds',
      `For a topic with a limit in topic.limits: for how long the exporter has watched it without a new record. ${aggregation.max}`,
      ({ silentMs }) => silentMs,
    ),
    ofLimited(
      'kafka_ha_topic_max_silence_seconds',
      `The topic's max-silence in topic.limits. ${aggregation.max}`,
      ({ limit }) => limit?.maxSilenceMs,
    ),
  ]
}
