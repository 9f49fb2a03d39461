/** The sentences for topics that have gone silent. */
import type { TopicSilence } from './silence.ts'
import { elapsedText } from '../../model/text/elapsed.ts'
import { atLeastText, count, list } from '../../model/text/text.ts'
import type { Wording } from '../../wording/sentences.ts'

export const silentTopicAdvice = 'Check that the producers run, and look for errors in their logs.'

export function silentTopicText(silent: readonly TopicSilence[]): Wording {
  const [only] = silent
  if (only === undefined || silent.length > 1) {
    const names = list(silent.map(({ topic }) => topic))
    const text = `${count(silent.length, 'topic')} have received no record for longer than their limits: ${names}.`
    return { text, advice: silentTopicAdvice }
  }
  const { topic, silentMs = 0, limit, lastRecordAt } = only
  const silence = `${atLeastText(silentMs / 1_000)} (limit ${elapsedText(limit?.maxSilenceMs ?? 0)})`
  const last = lastRecordAt === undefined ? '' : ` The last one arrived at ${minuteText(lastRecordAt)}.`
  return { text: `Topic ${topic} has received no record for ${silence}.${last}`, advice: silentTopicAdvice }
}

/** `2027-01-05 13:05 UTC`. */
const minuteText = (ms: number): string => `${new Date(ms).toISOString().slice(0, 16).replace('T', ' ')} UTC`

export function unmatchedTopicLimitText(names: readonly string[]): Wording {
  return {
    text: `topic.limits names ${list(names)}, but the exporter sees no such topic, so no alert covers that.`,
    advice: "Check the spelling, and the exporter's Describe ACL on the topic.",
  }
}
