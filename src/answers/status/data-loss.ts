/** The wording of lost records and unclean leader elections. */
import type {
  IncompleteCheck,
  TopicEvent,
  Truncation,
  UncheckedReason,
  UncleanElection,
} from '../../model/records/data-loss.ts'
import { count, list, ranges, records, truncate, thousands, timeOfDay } from '../../model/text/text.ts'
import { grantAdvice } from '../../model/text/acl-advice.ts'
import type { Wording } from '../../wording/sentences.ts'

const maxTopicLength = 60

export const resendAdvice =
  'Have the producers resend these records. Check the consumer groups: their committed offsets may now be beyond the log end, or skip new records.'
const truncationAdvice = `${resendAdvice} Before you start a broker that still has the records, copy its log directories: it truncates its logs at startup.`
const rebuildAdvice =
  'Check where the addresses lead: after a switch, the records may still be in the old cluster. If the disks were emptied by mistake, stop Kafka and start it with its original disks. If they are gone, create the topics, configs and ACLs again, and have the producers resend the records.'

/** Example: `Data loss at 12:00:05 UTC: Kafka no longer has 500 committed records of orders (partition 0, ...).` */
export function truncationText(events: readonly Truncation[], isOnlyBroker: boolean): Wording {
  const byTopic = [...Map.groupBy(events, ({ topic }) => topic)]
    .map(([topic, topicEvents]) => ({
      topic: truncate(topic, maxTopicLength),
      topicEvents,
      lost: recordsOf(topicEvents),
    }))
    .sort((a, b) => b.lost - a.lost)
  const topics = byTopic.map(({ topic, topicEvents, lost }) =>
    byTopic.length === 1 ? `${topic} (${placeText(topicEvents)})` : `${topic} (${thousands(lost)})`,
  )
  const lost = records(recordsOf(events)).replace(' ', ' committed ')
  const text = `Data loss ${timeText(events)}: Kafka no longer has ${lost} of ${list(topics)}.`
  if (events.at(-1)?.isRebuilt === true)
    return {
      text: `${text} The cluster started without its metadata, as on empty disks, or its addresses now lead to another cluster.`,
      advice: rebuildAdvice,
    }
  return { text, advice: isOnlyBroker ? resendAdvice : truncationAdvice }
}

function recordsOf(events: readonly Truncation[]): number {
  return events.reduce((sum, event) => sum + event.records, 0)
}

function placeText(events: readonly Truncation[]): string {
  const [only, ...others] = events.flatMap(({ partitions }) => partitions)
  if (only === undefined || others.length > 0) return partitionsText(events)
  const offsets = only.to - only.from === 1 ? `offset ${only.from}` : `offsets ${only.from} to ${only.to - 1}`
  return `partition ${only.partition}, ${offsets}`
}

const uncleanElectionAdvice =
  'If the election was not intended, check unclean.leader.election.enable. Records that are known to be lost are reported separately.'

export function uncleanElectionText(events: readonly UncleanElection[]): Wording {
  const topics = [...Map.groupBy(events, ({ topic }) => topic)].map(
    ([topic, topicEvents]) => `${truncate(topic, maxTopicLength)} (${partitionsText(topicEvents)})`,
  )
  return {
    text: `Unclean leader election ${timeText(events)} in ${list(topics)}: the new leader was not in sync, so acknowledged records may be lost.`,
    advice: uncleanElectionAdvice,
  }
}

function partitionsText(events: readonly TopicEvent<{ readonly partition: number }>[]): string {
  const numbers = [...new Set(events.flatMap(({ partitions }) => partitions.map(({ partition }) => partition)))]
  const unlisted = events.reduce((sum, { partitionCount, partitions }) => sum + partitionCount - partitions.length, 0)
  if (unlisted > 0) return count(numbers.length + unlisted, 'partition')
  return `${numbers.length === 1 ? 'partition' : 'partitions'} ${ranges(numbers.sort((a, b) => a - b))}`
}

function timeText(events: readonly { readonly at: number }[]): string {
  const [first, last] = [events[0], events.at(-1)].map((event) => new Date(event?.at ?? 0).toISOString().slice(11, 19))
  return first === last ? `at ${first} UTC` : `between ${first} and ${last} UTC`
}

const uncheckedCauses: Readonly<Record<UncheckedReason, { readonly cause: string; readonly advice: string }>> = {
  refused: {
    cause: 'the leader refused OffsetForLeaderEpoch',
    advice: grantAdvice('Describe on these topics'),
  },
  unsupported: { cause: 'the leader does not report where leader epochs end', advice: '' },
  failed: {
    cause: 'OffsetForLeaderEpoch requests kept failing',
    advice: 'If a proxy is in front of the brokers, let it pass OffsetForLeaderEpoch.',
  },
}

export function uncheckedText(check: IncompleteCheck): Wording {
  const { cause, advice } = uncheckedCauses[check.reason]
  const topics = list(check.topics.map((topic) => truncate(topic, maxTopicLength)))
  const text = `The data loss check for ${topics} ${timeText([check])} was incomplete, because ${cause}. Only the log end offsets were compared.`
  return { text, advice }
}

export function canaryLossText({ at, records: lost }: { readonly at: number; readonly records: number }): Wording {
  const time = timeOfDay(new Date(at).toISOString())
  return {
    text: `Data loss at ${time} UTC: Kafka no longer has a canary record that it acknowledged with acks=all (${records(lost)} since the exporter started).`,
    advice:
      'Other topics may have lost records too. Look for an unclean leader election, or a broker that started with an empty disk.',
  }
}
