/**
 * Reports the topics that are silent for longer than their limit as faults. A fault's subject is the topic, with the
 * labels and the severity of its entry in `topic.limits`.
 */
import { routingOf } from '../../model/settings/routing.ts'
import { limitedTopics, silenceOf, unmatchedTopicLimits, type TopicSilence } from './silence.ts'
import type { Situation } from '../../engine/situation.ts'
import { presentWith, type Detection } from '../../engine/tracking/faults/fault.ts'
import type { FaultSubject } from '../../engine/records/faults.ts'

export function topicSilent(situation: Situation): readonly Detection<TopicSilence>[] {
  return limitedTopics(situation).flatMap((detail) => {
    const { topic, limit, isOverLimit } = detail
    return isOverLimit === true && limit ? { holds: true, subject: { topic, ...routingOf(limit) }, detail } : []
  })
}

/**
 * Whether the alert about a topic is over: the topic is deleted, has no limit, is within it, or alerts with other
 * labels after a reload. The silence behind an alert of an earlier process is not known without a state file, so then
 * a record must have been seen within the limit, or the silence must have been measured again.
 */
export function isSilenceOver(situation: Situation, { topic = '' }: FaultSubject, isInherited: boolean): boolean {
  const { offsets, topology } = situation.view
  if (offsets === undefined || topology?.value.deniedTopics.includes(topic) !== false) return false
  const silence = silenceOf(situation, topic)
  if (silence?.limit === undefined || silence.isOverLimit === true) return true
  const hasRecentRecord = situation.at.wall - (silence.lastRecordAt ?? -Infinity) <= silence.limit.maxSilenceMs
  return silence.isOverLimit === false && (!isInherited || hasRecentRecord)
}

export function topicLimitUnmatched(situation: Situation): readonly Detection<readonly string[]>[] {
  const names = unmatchedTopicLimits(situation)
  return presentWith(names.length === 0 ? undefined : names)
}
