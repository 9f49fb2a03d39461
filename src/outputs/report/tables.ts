/** The tables of amounts in an incident's report. The HTML and the Markdown only lay them out, so they always agree. */
import type { CitedLine, Incident, TopicImpact } from '../../model/records/incident.ts'
import { capitalize, count, ranges, records, truncate, thousands } from '../../model/text/text.ts'
import type { TimeZone } from '../../model/time/time-zone.ts'
import { measured } from './summary.ts'
import { timeSince } from './time.ts'

export interface AmountRow {
  readonly name: string
  /** The address to which the name links. */
  readonly href?: string | undefined
  /** A word that qualifies the name, such as `internal`. */
  readonly tag?: string | undefined
  readonly amounts: readonly string[]
  readonly evidence?: readonly CitedLine[] | undefined
}

export interface AmountTable {
  readonly header: readonly string[]
  readonly rows: readonly AmountRow[]
  /** Sentences below the table. */
  readonly notes: readonly string[]
}

const notListed = (number: number, what: string): string[] =>
  number === 0 ? [] : [`Not listed: ${count(number, `more ${what}`)}.`]

/** The addresses of the pages of topics and groups. A report of `analyze` has none. */
export interface Hrefs {
  readonly topic: (name: string) => string
  readonly group: (id: string) => string | undefined
}

/** The title and the summary have room for this many faults. */
const maxFaultsInHead = 3

/** The table of all faults. It has no rows if the head of the report already names every fault. */
export const faultsTable = ({ from, causes }: Incident, zone: TimeZone): AmountTable => ({
  header: ['fault', 'first seen'],
  rows:
    causes.length > maxFaultsInHead
      ? causes.map(({ at, text }) => ({ name: capitalize(text), amounts: [timeSince(from, at, zone)] }))
      : [],
  notes: ['A fault that follows another need not be its effect.'],
})

function offlineText(offline: TopicImpact['offline']): readonly string[] {
  if (offline === undefined) return []
  const { ids, hasMore, longest } = offline
  if (longest !== undefined) {
    const which = `${longest.ids.length === 1 ? 'partition' : 'partitions'} ${ranges(longest.ids, Infinity)}`
    const others = ids.filter((id) => !longest.ids.includes(id))
    const rest = others.length === 0 ? 'others' : `${ranges(others, Infinity)}${hasMore ? ' and more' : ''}`
    return [`offline: ${which} for ${measured(longest.ms)}, and ${rest} for less time`]
  }
  // The duration beside the list is the topic's, so it is known to be a partition's only if there is just one.
  const lead = ids.length === 1 ? 'offline: partition' : 'offline for all or part of that time: partitions'
  return [`${lead} ${ranges(ids, Infinity)}${hasMore ? ' and more' : ''}`]
}

export const topicsTable = (incident: Incident, hrefs?: Hrefs): AmountTable => ({
  header: ['topic', 'no writes', 'no reads', 'partitions'],
  rows: incident.topics.map(({ topic, isInternal, unwritableMs, unreadableMs, partitions, offline, evidence }) => ({
    name: topic,
    href: hrefs?.topic(topic),
    tag: [...(isInternal ? ['internal'] : []), ...offlineText(offline)].join('; ') || undefined,
    amounts: [measured(unwritableMs), measured(unreadableMs), thousands(partitions)],
    evidence,
  })),
  notes: [
    ...notListed(incident.moreTopics, 'topic'),
    'Time during which any partition took no writes with acks=all, or could not be read. Partitions are counted at the peak.',
  ],
})

/** Kafka limits a topic's name to this length, but a group id may have 32,767 characters. */
const maxNameLength = 249

export const groupsTable = (incident: Incident, hrefs?: Hrefs): AmountTable => ({
  header: ['consumer group', 'blocked'],
  rows: (incident.groups ?? []).map(({ group, stalledMs }) => ({
    name: truncate(group, maxNameLength),
    href: hrefs?.group(group),
    amounts: [measured(stalledMs)],
  })),
  notes: [
    ...(incident.moreGroups > 0 ? [`Not listed, and not recorded: ${count(incident.moreGroups, 'more group')}.`] : []),
    'Time during which the group could not commit, or one of its partitions took no writes.',
  ],
})

export const lostRecordsTable = ({ dataLoss }: Incident, hrefs?: Hrefs): AmountTable => ({
  header: ['topic', 'lost'],
  rows: dataLoss.topics.map(({ topic, records: lost }) => ({
    name: topic,
    href: hrefs?.topic(topic),
    amounts: [lost === undefined ? 'number not known' : records(lost)],
  })),
  notes: [],
})
