/**
 * Separates what failed over from what could not, so that no topic is charged with another's outage: "orders failed over
 * in 13 s. Group billing was blocked for 78 s, because its offsets have one replica."
 */
import { offsetsTopic } from '../../model/facts/groups.ts'
import type { Incident, TopicImpact } from '../../model/records/incident.ts'
import { elapsedText } from '../../model/text/elapsed.ts'
import { count, fullList, truncate } from '../../model/text/text.ts'
import { lengthOf, type Period } from './record.ts'

/**
 * How much longer than the failover a topic's outage may seem, because different polls show the election and the first
 * write after it.
 */
export const failoverSlackMs = 3_000
/** The effects of one failure end a few polls apart, so this share of a duration counts as all of it. */
export const wholeShare = 0.9

const maxNames = 3
export const maxNameLength = 80

interface Facts extends Pick<
  Incident,
  'topics' | 'moreTopics' | 'groups' | 'moreGroups' | 'impactPeriods' | 'isLowerBound'
> {
  /** From the incident's only failure to the election of new leaders. undefined: there was none, or it is not known. */
  readonly failover: Period | undefined
  readonly lackedOffsetsReplica?: boolean | undefined
  readonly isOngoing: boolean
}

const longestOf = (topics: readonly TopicImpact[]): number => Math.max(0, ...topics.map((each) => each.unwritableMs))

export function outcomeOf(facts: Facts): string | undefined {
  const { topics, moreTopics } = facts
  const ofUsers = topics.filter(({ isInternal }) => !isInternal)
  const failedOver = failedOverOf(ofUsers, facts)
  const others = ofUsers.filter((topic) => !failedOver.includes(topic))
  const outlasts = (ms: number): boolean => longestOf(ofUsers) < wholeShare * ms - failoverSlackMs
  const internal = topics.filter(({ isInternal, unwritableMs }) => isInternal && outlasts(unwritableMs))
  const blocked = blockedSentence(facts, outlasts)
  const isOutlasted = ofUsers.length > 0 && (blocked !== undefined || internal.length > 0)
  if (failedOver.length === 0 && !isOutlasted) return undefined
  const within = failedOver.length + moreTopics > 1 ? 'within' : 'in'
  return [
    failedOver.length > 0 &&
      `${namesOf(failedOver, moreTopics)} failed over ${within} ${elapsedText(longestOf(failedOver))}.`,
    others.length > 0 && unwritableSentence(others, failedOver.length > 0 ? 0 : moreTopics, facts),
    blocked ?? (internal.length > 0 && unwritableSentence(internal, 0, facts)),
  ]
    .filter((sentence) => sentence !== false)
    .join(' ')
}

/**
 * The topics that failed over: their outage began before the election, and lasted no longer than the failover. The
 * unlisted topics (`moreTopics`) had shorter outages, but their starts are not known. So if there are unlisted topics,
 * the result is empty unless every period of impact began before the election.
 */
function failedOverOf(topics: readonly TopicImpact[], facts: Facts): readonly TopicImpact[] {
  const { failover, impactPeriods, moreTopics } = facts
  const lastStart = impactPeriods.at(-1)?.from ?? Infinity
  if (failover === undefined || (moreTopics > 0 && lastStart > failover.until)) return []
  return topics.filter(
    ({ from = lastStart, unwritableMs }) =>
      from <= failover.until && unwritableMs <= lengthOf(failover) + failoverSlackMs,
  )
}

/**
 * Words a duration. While the impact lasts, each gets "so far", because it is not known here which ones have stopped
 * growing.
 */
function durationOf(ms: number, isLongest: boolean, { isLowerBound, isOngoing }: Facts): string {
  const bound = isLowerBound ? 'at least ' : isLongest ? 'up to ' : ''
  return `${bound}${elapsedText(ms)}${isOngoing ? ' so far' : ''}`
}

function unwritableSentence(topics: readonly TopicImpact[], more: number, facts: Facts): string {
  const subject = `Partitions of ${namesOf(topics, more)}`
  const duration = durationOf(longestOf(topics), topics.length + more > 1, facts)
  if (topics.every(({ unreadableMs, unwritableMs }) => unreadableMs >= wholeShare * unwritableMs))
    return `${subject} ${facts.isOngoing ? 'have had' : 'had'} no working leader for ${duration}.`
  const reads = topics.some(({ unreadableMs }) => unreadableMs > 0) ? ', and some could not be read' : ''
  return `${subject} ${facts.isOngoing ? 'have taken' : 'took'} no writes with acks=all for ${duration}${reads}.`
}

function namesOf(topics: readonly TopicImpact[], more: number): string {
  if (more > 0 || topics.length > maxNames) return count(topics.length + more, 'topic')
  return fullList(topics.map(({ topic }) => truncate(topic, maxNameLength)))
}

/** The sentence about the groups that were blocked for longer than any user topic explains. */
function blockedSentence(facts: Facts, outlasts: (ms: number) => boolean): string | undefined {
  const { groups = [], moreGroups, topics, lackedOffsetsReplica, isOngoing } = facts
  const blocked = groups.filter(({ stalledMs }) => outlasts(stalledMs))
  const [longest] = blocked
  if (longest === undefined) return undefined
  const isOne = blocked.length === 1
  const number = `${blocked.length === groups.length && moreGroups > 0 ? 'At least ' : ''}${count(blocked.length, 'group')}`
  const [was, were] = isOngoing ? ['has been', 'have been'] : ['was', 'were']
  const subject = isOne ? `Group ${truncate(longest.group, maxNameLength)} ${was}` : `${number} ${were}`
  const offsetsMs = longestOf(topics.filter(({ topic }) => topic === offsetsTopic))
  const hasCause = lackedOffsetsReplica === true && offsetsMs >= wholeShare * longest.stalledMs - failoverSlackMs
  const cause = hasCause ? `, because ${isOne ? 'its' : 'their'} offsets have one replica` : ''
  return `${subject} blocked for ${durationOf(longest.stalledMs, !isOne, facts)}${cause}.`
}
