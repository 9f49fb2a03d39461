/**
 * Parses the exporter's own log, in logfmt or JSON. It relies on the field `journal` and on the other fields' names,
 * which stay the same across releases.
 */
import { isKindName, type KindName } from '../../../answers/journal/kinds.ts'
import { printable } from '../../../collect/logs/parse/owned.ts'
import type { LogRecord } from '../../../collect/logs/parse/records.ts'
import { clusterNamesText } from '../../../model/settings/fleet.ts'
import type { LogEvent } from '../../../model/facts/log-event.ts'

/** `listening` marks the start of an exporter process. `other` is any line that does not report a cluster event. */
export type ExporterEvent = `exporter_${KindName | 'listening' | 'other'}`

const timePattern = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$/
const levelPattern = /^(?:debug|info|warn|error)$/
const logfmtStart = /(?:^|[^\w.])(?=time=\S{24} level=[a-z]{4,5} msg=)/
const pair = /(?<![\w.])([\w.]+)=(?:("(?:[^"\\]|\\.)*")|(\S+))/g

const maxLineLength = 65_536
const maxFactLength = 1_000

/** Returns undefined if the line comes from another program. */
export function exporterEvent(record: LogRecord): Omit<LogEvent, 'file' | 'line'> | undefined {
  const { time = '', level = '', msg = '', journal = '', ...facts } = fieldsOf(record)
  if (!timePattern.test(time) || !levelPattern.test(level)) return undefined
  const pairs = Object.entries(facts).map(([name, value]) => ` ${name}=${value}`)
  return {
    at: Date.parse(time),
    component: 'exporter',
    level: level === 'info' ? 'info' : 'warn',
    event: `exporter_${kindOf(journal, msg)}` satisfies ExporterEvent,
    class: 'lifecycle',
    severity: level === 'info' ? 'info' : 'minor',
    fields: {},
    facts,
    text: printable(msg + pairs.join('')),
  }
}

function kindOf(journal: string, msg: string): KindName | 'listening' | 'other' {
  if (isKindName(journal)) return journal
  return msg === 'listening' ? msg : 'other'
}

/** Events of the exporter process as a whole. They name no cluster, and are accepted for every cluster. */
const processEvents: readonly string[] = ['exporter_listening', 'exporter_other'] satisfies ExporterEvent[]

export const isJournalEvent = ({ component, event }: LogEvent): boolean =>
  component === 'exporter' && !processEvents.includes(event)

/** The most cluster names that are remembered, because a corrupt log may contain any number of them. */
const maxNames = 10_000

/** Selects one cluster from the log of a fleet, by the field `kafka_cluster`. Broker ids repeat across clusters. */
export class ClusterChoice {
  /** Whether events were left out because they name no cluster, as in the log of an exporter without `clusters:`. */
  hasSkippedUnnamed = false
  readonly #wanted: string | undefined
  readonly #names = new Set<string>()

  constructor(wanted: string | undefined) {
    this.#wanted = wanted
  }

  accepts({ component, event, facts }: LogEvent): boolean {
    if (component !== 'exporter') return true
    const name = facts?.['kafka_cluster']
    if (name !== undefined && (this.#names.size < maxNames || name === this.#wanted)) this.#names.add(name)
    if (this.#wanted === undefined) return true
    if (name !== undefined) return name === this.#wanted
    if (processEvents.includes(event)) return true
    this.hasSkippedUnnamed = true
    return false
  }

  /**
   * An error message if the log has several clusters and none was chosen, or lacks the chosen one. Call this after all
   * logs are read.
   */
  problem(): string | undefined {
    const names = clusterNamesText([...this.#names])
    if (this.#wanted === undefined) {
      if (this.#names.size <= 1) return undefined
      return `the exporter's log is about ${this.#names.size} clusters (${names}): choose one with --cluster=NAME`
    }
    if (this.#names.has(this.#wanted)) return undefined
    return this.#names.size === 0
      ? `--cluster=${this.#wanted}: no line names a cluster; only the log of an exporter with clusters: does`
      : `--cluster=${this.#wanted}: the exporter's log has no line of this cluster, only of ${names}`
  }
}

/** The fields of a JSON record, or of a logfmt line after any prefix. */
function fieldsOf({ message, fields, logger }: LogRecord): Readonly<Record<string, string>> {
  // Kafka's JSON records may also have `msg` and `time`. Exclude them by their logger, which the exporter's records
  // never have.
  if (fields !== undefined && 'msg' in fields && 'time' in fields && logger === undefined)
    return Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, sanitized(String(value))]))
  const begin = logfmtStart.exec(message)
  if (begin === null) return {}
  const pairs = message.slice(begin.index, begin.index + maxLineLength).matchAll(pair)
  return Object.fromEntries(
    Array.from(pairs, ([, name = '', quoted, plain = '']) => [sanitized(name), sanitized(unquoted(quoted) ?? plain)]),
  )
}

const sanitized = (text: string): string => printable(text, maxFactLength)

function unquoted(text: string | undefined): string | undefined {
  try {
    return text === undefined ? undefined : String(JSON.parse(text))
  } catch {
    return text
  }
}
