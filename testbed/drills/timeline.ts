/** Formats a drill's output: a timeline of acts, changes in Kafka and changes on /metrics, followed by the checks. */
import type { Mode } from '../types.ts'
import { eventsOf } from './claims.ts'
import type { Metrics, Series } from './exposition.ts'
import type { Metadata } from './kafka.ts'
import type { Check } from './scenario.ts'

export interface Row {
  /** ms since the drill began. */
  readonly at: number
  readonly column: 'act' | 'kafka' | 'metrics'
  readonly text: string
}

const WIDTHS = { act: 26, kafka: 58, metrics: 0 } as const

function line(second: string, cells: Readonly<Partial<Record<Row['column'], string>>>): string {
  const padded = (['act', 'kafka', 'metrics'] as const).map((column) => (cells[column] ?? '').padEnd(WIDTHS[column]))
  return [second.padStart(8), ...padded].join(' | ').trimEnd()
}

export function header(): string {
  return line('+sec', { act: 'act', kafka: 'Kafka and ZooKeeper report', metrics: '/metrics' })
}

/** Formats one row. Text that is wider than its column shifts the later columns and is not truncated. */
export function formatRow({ at, column, text }: Row): string {
  return line(`+${(at / 1000).toFixed(1)} s`, { [column]: text })
}

const SHOWN_MEMBERS = 6

/** Shortens a list: `t/0 t/2 u/1` becomes `t/0,2 u/1`, and more than six entries end in `and 9 more`. */
export function listed(members: readonly string[]): string {
  const groups = new Map<string, string>()
  for (const member of members) {
    const [, topic, partition] = /^([^={]+)\/(\d+)$/.exec(member) ?? []
    const known = topic === undefined ? undefined : groups.get(topic)
    groups.set(topic ?? member, known === undefined ? member : `${known},${partition}`)
  }
  const short = [...groups.values()]
  const more = short.length > SHOWN_MEMBERS ? ` and ${short.length - SHOWN_MEMBERS} more` : ''
  return `${short.slice(0, SHOWN_MEMBERS).join(' ')}${more}`
}

/** Groups the members by the change that they share. */
function grouped(
  changes: readonly { readonly what: string; readonly member: string }[],
): ReadonlyMap<string, string[]> {
  const groups = new Map<string, string[]>()
  for (const { what, member } of changes)
    groups.set(what, [...(groups.get(what) ?? []), ...(member === '' ? [] : [member])])
  return groups
}

type Facts = ReadonlyMap<string, string>

function factsOf({ brokers, controller, partitions }: Metadata, mode: Mode): Facts {
  const facts = new Map([['registered', brokers.join() || 'none']])
  // With KRaft the controller field of Metadata holds an arbitrary broker.
  if (mode === 'zookeeper') facts.set('controller', String(controller))
  for (const [key, { leader, isr }] of partitions) {
    facts.set(`leader ${key}`, leader === -1 ? 'none' : String(leader))
    facts.set(`isr ${key}`, isr.join() || 'none')
  }
  return facts
}

/** Turns Metadata responses into timeline lines. Each change is printed once, with the broker that reported it first. */
export class KafkaChanges {
  readonly #byBroker = new Map<number, Facts>()
  readonly #printed = new Map<string, string>()

  linesFor(broker: number, metadata: Metadata | undefined, error: string, mode: Mode): string[] {
    const previous = this.#byBroker.get(broker)
    if (metadata === undefined) {
      this.forget(broker)
      return previous === undefined
        ? []
        : [`${broker}: silent (${/\bE[A-Z]{4,}\b/.exec(error)?.[0] ?? error.slice(0, 60)})`]
    }
    const facts = factsOf(metadata, mode)
    this.#byBroker.set(broker, facts)
    if (previous === undefined) {
      const isFirst = this.#printed.size === 0
      if (isFirst) for (const [name, value] of facts) this.#printed.set(name, value)
      return [`${broker}: answers, brokers ${facts.get('registered')}, ${metadata.partitions.size} partitions`]
    }
    const names = [...new Set([...previous.keys(), ...facts.keys()])]
    const news = names.filter(
      (name) => previous.get(name) !== facts.get(name) && facts.get(name) !== this.#printed.get(name),
    )
    const changes = news.map((name) => {
      const [kind = '', member = ''] = name.split(' ')
      return { what: `${kind} ${previous.get(name) ?? 'new'} -> ${facts.get(name) ?? 'gone'}`, member }
    })
    for (const name of news) this.#markPrinted(name, facts.get(name))
    return [...grouped(changes)].map(([what, keys]) => `${broker}: ${what} ${listed(keys)}`.trimEnd())
  }

  #markPrinted(name: string, value: string | undefined): void {
    if (value === undefined) this.#printed.delete(name)
    else this.#printed.set(name, value)
  }

  /** Forgets a broker without printing a line, because the drill itself has just stopped it. */
  forget(broker: number): void {
    this.#byBroker.delete(broker)
  }
}

/** Families that the timeline omits: the exporter's own resource use and timings, and counters that always grow. */
const IGNORED =
  /^(process_|nodejs_|kafka_ha_log_)|_requests_total$|_errors_total$|_seconds_total$|canary_(records|failures)_total$|duration|last_success|build_info|broker_config$/

/** A scrape with more changes is summarized in one line. Only a start-up causes that many, never a failover. */
const MAX_LINES = 40

function isWatched({ family, labels }: Series): boolean {
  if (IGNORED.test(family) || !family.startsWith('kafka_')) return false
  return !(labels['topic'] === '__consumer_offsets' && family.endsWith('_offset'))
}

function shown(series: Series | undefined): string {
  if (series === undefined) return 'absent'
  // For durations and timestamps, print only that they began or were set.
  if (series.family === 'kafka_ha_trouble_seconds' && series.value > 0) return 'counts'
  return series.family.endsWith('_timestamp_seconds') ? 'set' : String(series.value)
}

/** Describes the difference between two scrapes: one line for each family and kind of change, and one for new log events. */
export function metricChanges(before: Metrics | undefined, after: Metrics): string[] {
  const now = after.exposition.series
  if (before === undefined) return [`${now.size} series`]
  const old = before.exposition.series
  const changes = [...new Set([...old.keys(), ...now.keys()])].flatMap((key) => {
    const [oldSeries, newSeries] = [old.get(key), now.get(key)]
    const either = newSeries ?? oldSeries
    if (either === undefined || !isWatched(either) || shown(oldSeries) === shown(newSeries)) return []
    // Offsets move all the time, so print only that an offset appeared or disappeared.
    if (either.family.endsWith('_current_offset') && oldSeries !== undefined && newSeries !== undefined) return []
    const { topic, partition, ...rest } = either.labels
    const others = Object.entries(rest).map(([name, value]) => `${name}=${value}`)
    const kind = topic === undefined || others.length === 0 ? '' : `{${others.join()}}`
    const member = topic === undefined ? others.join() : partition === undefined ? topic : `${topic}/${partition}`
    return [{ what: `${either.family}${kind} ${shown(oldSeries)} -> ${shown(newSeries)}`, member }]
  })
  const groups = grouped(changes)
  const lines = [...groups].map(([what, members]) => (members.length === 0 ? what : `${what} {${listed(members)}}`))
  const brief = [`${groups.size} families and kinds of change, now ${now.size} series`]
  return [...(lines.length > MAX_LINES ? brief : lines), ...logChanges(before, after)]
}

function logChanges(before: Metrics, after: Metrics): string[] {
  const old = eventsOf(before)
  const more = [...eventsOf(after)]
    .map(([event, count]) => ({ event, count: count - (old.get(event) ?? 0) }))
    .filter(({ count }) => count > 0)
    .map(({ event, count }) => (count === 1 ? event : `${count} ${event}`))
  return more.length === 0 ? [] : [`logs: ${more.join(', ')}`]
}

export interface Report {
  readonly scenario: string
  readonly title: string
  readonly kafka: string
  readonly mode: Mode
  readonly hasCanary?: boolean
  readonly sessionTimeoutMs: number
  readonly ok: boolean
  readonly seconds: number
  readonly checks: readonly Check[]
  /** The exporter's last log lines, which are printed if the drill fails. */
  readonly exporterLog: readonly string[]
  readonly timeline: readonly Row[]
  /** The directory with a failed drill's timeline, scrapes and logs. */
  readonly evidence?: string | undefined
}

export function failureName({ isSetup }: Check): string {
  return isSetup ? 'failed set-up' : 'wrong value'
}

/** The table of what was asserted: kind, name, measured seconds, verdict. */
export function formatChecks(checks: readonly Check[]): string[] {
  const width = Math.max(...checks.map(({ name }) => name.length), 0)
  return checks.flatMap((check) => {
    const { kind, name, ok, seconds, detail = '' } = check
    const measured = seconds === undefined ? '' : `${seconds.toFixed(2)} s`
    const text = `${kind.padEnd(5)}  ${name.padEnd(width)}  ${measured.padStart(8)}  ${ok ? 'ok' : `FAILED (${failureName(check)})`}`
    const lines = detail.split('\n').filter((detailLine) => detailLine !== '')
    if (ok) return [lines.length === 1 ? `${text}  ${lines.join('')}` : text]
    return [text, ...lines.map((detailLine) => `         ${detailLine}`)]
  })
}

export function verdict({ scenario, kafka, ok, checks, seconds }: Report): string {
  const counts = `${checks.filter((check) => check.ok).length} of ${checks.length} checks passed`
  return `drill ${scenario} on ${kafka}: ${ok ? 'PASSED' : 'FAILED'} (${counts}, ${seconds.toFixed(0)} s)`
}
