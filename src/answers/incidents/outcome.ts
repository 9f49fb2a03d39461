/**
 * Separates what failed over from what could not, so that no topic is charged with another's outage: "orders failed over
 * in 13 s. Group billing was blocked for 78 s, because its offsets have one replica."
 */
import { offsetsTopic } from '../../model/facts/groups.ts'
import type { Incident, TopicImpact } from '../../model/records/incident.ts'
import { elapsedText } from '../../model/text/elapsed.ts'
import { count, fullList, truncate } from '../../model/text/text.ts'

/** Different polls show an election and the first write after it. */
export const failoverSlackMs = 3_000
/** The effects of one failure end a few polls apart, so this share of a duration counts as all of it. */
export const wholeShare = 0.9

const maxNames = 3
export const maxNameLength = 80

interface Facts extends Pick<
  Incident,
  'topics' | 'moreTopics' | 'groups' | 'moreGroups' | 'impactMs' | 'isLowerBound'
> {
  /** How long Kafka took to fail over from the incident's only failure. undefined: it did not, or that is not known. */
  readonly failoverMs: number | undefined
  readonly lackedOffsetsReplica?: boolean | undefined
  readonly isOngoing: boolean
}

const longestOf = (topics: readonly TopicImpact[]): number => Math.max(0, ...topics.map((each) => each.unwritableMs))

export function outcomeOf(facts: Facts): string | undefined {
  const { topics, moreTopics, impactMs, failoverMs = -Infinity } = facts
  const ofUsers = topics.filter(({ isInternal }) => !isInternal)
  const failedOver = ofUsers.filter(({ unwritableMs }) => unwritableMs <= failoverMs + failoverSlackMs)
  const others = ofUsers.filter((topic) => !failedOver.includes(topic))
  const outlasts = (ms: number): boolean => longestOf(ofUsers) < wholeShare * ms - failoverSlackMs
  // The list has the longest outages, so the topics that it leaves out recovered no later than its last.
  const [moreFailedOver, moreOthers] = failedOver.length > 0 ? [moreTopics, 0] : [0, moreTopics]
  const durationOf = (ms: number, isLongest: boolean): string => {
    const bound = facts.isLowerBound ? 'at least ' : isLongest ? 'up to ' : ''
    return `${bound}${elapsedText(ms)}${facts.isOngoing && ms >= wholeShare * impactMs ? ' so far' : ''}`
  }
  const unwritable = (some: readonly TopicImpact[], more = 0): string => {
    const areOffline = some.every(({ unreadableMs, unwritableMs }) => unreadableMs >= wholeShare * unwritableMs)
    const effect = areOffline ? 'had no working leader' : 'took no writes with acks=all'
    return `Partitions of ${namesOf(some, more)} ${effect} for ${durationOf(longestOf(some), some.length + more > 1)}.`
  }
  const internal = topics.filter(({ isInternal, unwritableMs }) => isInternal && outlasts(unwritableMs))
  const blocked = blockedSentence(facts, outlasts, durationOf)
  const isOutlasted = ofUsers.length > 0 && (blocked !== undefined || internal.length > 0)
  if (failedOver.length === 0 && !isOutlasted) return undefined
  return [
    failedOver.length > 0 &&
      `${namesOf(failedOver, moreFailedOver)} failed over ${failedOver.length + moreFailedOver > 1 ? 'within' : 'in'} ${elapsedText(longestOf(failedOver))}.`,
    others.length > 0 && unwritable(others, moreOthers),
    blocked ?? (internal.length > 0 && unwritable(internal)),
  ]
    .filter((sentence) => sentence !== false)
    .join(' ')
}

function namesOf(topics: readonly TopicImpact[], more: number): string {
  if (more > 0 || topics.length > maxNames) return count(topics.length + more, 'topic')
  return fullList(topics.map(({ topic }) => truncate(topic, maxNameLength)))
}

/** Only for the groups that were blocked for longer than any user topic explains. */
function blockedSentence(
  { groups = [], moreGroups, topics, lackedOffsetsReplica }: Facts,
  outlasts: (ms: number) => boolean,
  durationOf: (ms: number, isLongest: boolean) => string,
): string | undefined {
  const blocked = groups.filter(({ stalledMs }) => outlasts(stalledMs))
  const [longest] = blocked
  if (longest === undefined) return undefined
  const isOne = blocked.length === 1
  const number = `${blocked.length === groups.length && moreGroups > 0 ? 'At least ' : ''}${count(blocked.length, 'group')}`
  const subject = isOne ? `Group ${truncate(longest.group, maxNameLength)} was` : `${number} were`
  const offsetsMs = longestOf(topics.filter(({ topic }) => topic === offsetsTopic))
  const hasCause = lackedOffsetsReplica === true && offsetsMs >= wholeShare * longest.stalledMs - failoverSlackMs
  const cause = hasCause ? `, because ${isOne ? 'its' : 'their'} offsets have one replica` : ''
  return `${subject} blocked for ${durationOf(longest.stalledMs, !isOne)}${cause}.`
}
