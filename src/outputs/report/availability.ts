/** Shows the topics' availability for writes, as HTML and as JSON. Neither ever rounds a figure up. */
import type { Availability, TopicAvailability } from '../../model/records/availability.ts'
import { elapsedText } from '../../model/text/elapsed.ts'
import { markup, type Html } from '../../model/text/html.ts'
import { count } from '../../model/text/text.ts'
import { amountsHtml } from './html.ts'
import { sentence } from './sentence.ts'
import type { AmountRow } from './tables.ts'
import { momentText, utc } from './time.ts'

/** A compatibility contract, like the JSON of an incident. */
export interface AvailabilityJson {
  readonly from: string
  readonly until: string
  readonly countedSince: string | null
  readonly observedSeconds: number
  readonly unobservedSeconds: number
  readonly topics: readonly TopicAvailabilityJson[]
  readonly moreTopics: number
}

export interface TopicAvailabilityJson {
  readonly topic: string
  readonly isInternal: boolean
  readonly isDeleted: boolean
  readonly isNeverWritable: boolean
  readonly ratio: number | null
  readonly unwritableSeconds: number
  readonly observedSeconds: number
  readonly unobservedSeconds: number
}

export function availabilityJson(availability: Availability): AvailabilityJson {
  const { from, until, countedSince, observedMs, topics, moreTopics } = availability
  return {
    from: new Date(from).toISOString(),
    until: new Date(until).toISOString(),
    countedSince: countedSince === undefined ? null : new Date(countedSince).toISOString(),
    observedSeconds: observedMs / 1_000,
    unobservedSeconds: (until - from - observedMs) / 1_000,
    topics: topics.map((topic) => ({
      topic: topic.topic,
      isInternal: topic.isInternal,
      isDeleted: topic.isDeleted,
      isNeverWritable: topic.isNeverWritable,
      ratio: topic.ratio ?? null,
      unwritableSeconds: topic.unwritableMs / 1_000,
      observedSeconds: topic.observedMs / 1_000,
      unobservedSeconds: topic.unobservedMs / 1_000,
    })),
    moreTopics,
  }
}

export function percentText(ratio: number | undefined): string {
  if (ratio === undefined) return 'not known'
  // Adding 1e-6 only undoes a floating-point error. It cannot hide downtime: one millisecond in 30 days is 40 times as
  // much.
  return ratio === 1 ? '100 %' : `${(Math.floor(ratio * 100_000 + 1e-6) / 1_000).toFixed(3)} %`
}

/** The maximum number of topics in the table, which keeps the page under 200 kB. */
const maxRows = 100

export function availabilityHtml({ from, until, countedSince, observedMs, topics, moreTopics }: Availability): Html {
  const start =
    countedSince === undefined
      ? ''
      : ` Counting began ${momentText(countedSince, utc)}, and includes no earlier incident.`
  const coverage = `Observed: ${timeText(observedMs)}. Not observed: ${timeText(until - from - observedMs)}.`
  const head = markup`<p><b>${sentence(coverage)}</b>${start}</p>\n`
  if (topics.length === 0) return markup`${head}<p>There is no topic to show.</p>`
  const more = moreTopics + Math.max(0, topics.length - maxRows)
  const table = amountsHtml('availability-more', {
    header: ['topic', 'available while observed', 'no writes while observed', 'observed', 'not observed'],
    rows: topics.slice(0, maxRows).map(rowOf),
    notes: [
      ...(more > 0 ? [`Not listed: ${count(more, 'more topic')}. To see one, add ?topic=NAME to this address.`] : []),
      'A topic is available while all its partitions take writes with acks=all. Maintenance, tests and pauses too short for an incident count too.',
    ],
  })
  return markup`${head}${table}`
}

const timeText = (ms: number): string => (ms === 0 ? 'none' : elapsedText(ms))

function rowOf(row: TopicAvailability): AmountRow {
  const { topic, ratio, unwritableMs, observedMs, unobservedMs } = row
  const lost = unwritableMs > 0 ? elapsedText(unwritableMs) : ratio === undefined ? 'not known' : 'none seen'
  return {
    name: topic,
    tag: tagOf(row),
    amounts: [percentText(ratio), lost, timeText(observedMs), timeText(unobservedMs)],
  }
}

function tagOf({ isDeleted, isNeverWritable, isInternal }: TopicAvailability): string | undefined {
  if (isDeleted) return 'no longer listed by Kafka'
  if (isNeverWritable) return 'rejects acks=all: min ISR is above the replication factor'
  return isInternal ? 'internal' : undefined
}
