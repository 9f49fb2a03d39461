/** Exports when each topic last received a record, and warns when one is silent for longer than its limit. */
import type { Check, CheckFault, Series } from '../check.ts'
import { checkedBy } from '../../engine/tracking/faults/fault.ts'
import { memory } from './memory.ts'
import { type TopicSilence, currentActivity, lastRecordIn, limitedTopics, silenceOf } from './silence.ts'
import { silentTopicAdvice, silentTopicText, unmatchedTopicLimitText } from './text.ts'
import { topicSilent, isSilenceOver, topicLimitUnmatched } from './verdict.ts'
import type { Situation } from '../../engine/situation.ts'

const silent = {
  detect: topicSilent,
  severity: 'warning',
  forStop: { harmless: 'a topic without writes does not affect a failover' },
  shows: 'text',
  text: (topics) => [silentTopicText(topics)],
  // During an outage of the topic, its producers are not the first thing to check.
  yieldsToTopicOutage: true,
  alert: {
    name: 'KafkaTopicSilent',
    summary: 'A topic has received no record for longer than its limit.',
    severity: 'warning',
    component: 'kafka',
    agreement: 'any',
    by: ['topic'],
    isRouted: true,
    maxCount: 100,
    forMs: 30_000,
    isOver: isSilenceOver,
    ifUnknown: checkedBy('offsets'),
    inhibitedBy: ['KafkaAcksAllWritesStalled', 'KafkaPartitionsUnderMinIsr'],
    when: 'a topic has received no record for longer than its max-silence in topic.limits',
    title: (topic) => `no new records in ${topic}`,
    otherwise: silentTopicAdvice,
  },
} as const satisfies CheckFault<TopicSilence>

const unmatched = {
  detect: topicLimitUnmatched,
  severity: 'note',
  forStop: { harmless: "it is about the exporter's configuration" },
  runbook: silent.alert.name,
  shows: 'text',
  text: (names) => names.map(unmatchedTopicLimitText),
  isAboutConfig: true,
} as const satisfies CheckFault<readonly string[]>

const lastRecord: Series = {
  name: 'kafka_ha_topic_last_record_timestamp_seconds',
  help: 'When the exporter last saw a record arrive in the topic. It outlasts retention and, with --state.file, a restart. Absent before the first such record, and while a partition cannot be read.',
  aggregate: 'max',
  perTopic: (situation) => {
    const [activity, layout] = [currentActivity(situation), situation.view.offsets?.value.layout]
    return activity && layout && { layout, value: (t) => Math.floor(lastRecordIn(activity, t) / 1_000) }
  },
}

const ofLimited = (name: string, help: string, msOf: (silence: TopicSilence) => number | undefined): Series => ({
  name,
  help,
  aggregate: 'max',
  labels: ['topic'],
  samples: (situation, wantsTopic) =>
    limitedTopics(situation)
      .filter(({ topic }) => wantsTopic(topic))
      .map((silence) => {
        const ms = msOf(silence)
        return { labels: { topic: silence.topic }, value: ms && Math.floor(ms / 1_000) }
      }),
})

function silenceFields(situation: Situation, name: string) {
  const { lastRecordAt, silentMs, limit, isOverLimit } = silenceOf(situation, name) ?? {}
  return {
    lastRecordAt: lastRecordAt === undefined ? undefined : new Date(lastRecordAt).toISOString(),
    silenceSeconds: silentMs && Math.floor(silentMs / 1_000),
    maxSilenceSeconds: limit && limit.maxSilenceMs / 1_000,
    isSilentTooLong: isOverLimit,
  }
}

export const silentTopics = {
  memory,
  faults: { topic_silent: silent, topic_limit_unmatched: unmatched },
  series: [
    lastRecord,
    ofLimited(
      'kafka_ha_topic_silence_seconds',
      'For a topic with a limit in topic.limits: for how long the exporter has watched it without a new record.',
      ({ silentMs }) => silentMs,
    ),
    ofLimited(
      'kafka_ha_topic_max_silence_seconds',
      "The topic's max-silence in topic.limits.",
      ({ limit }) => limit?.maxSilenceMs,
    ),
  ],
  topicFields: silenceFields,
} satisfies Check
