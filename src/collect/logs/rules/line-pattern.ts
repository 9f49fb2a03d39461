/** Compiles the line patterns of the rule tables into regular expressions. */
import type { EventFields, LogSeverity } from '../../../model/facts/log-event.ts'

/**
 * A line pattern: the literal text of a log message, with `<field>` in place of each value.
 *
 *     '[Partition …] Shrinking ISR from <isrBefore> to <isr>'
 *
 * | syntax                  | meaning                                                                                |
 * | `[Partition …] `        | a prefix, compared up to the `…`; node ids and the partition are read from any prefix  |
 * | `<peer>`                | a field of `EventFields`, in its default format                                        |
 * | `<state:diff|snapshot>` | a field with a custom regular expression                                               |
 * | `<:Broker|Node>`        | text that varies and is not captured                                                   |
 * | `<partition…>`          | a list after the first words: captures its first entry, and its length in a count field |
 * | `…`                     | any text                                                                               |
 * | `$` at the end          | the end of the message                                                                 |
 * | `\n…`                   | the first line of the stack trace, if there is one, captured as `reason`               |
 */
export type LineSpec = string | LineWithDetails

interface Details {
  /** Overrides the rule's severity for this line. */
  readonly severity?: LogSeverity
  /** Restricts the pattern to these short logger names, for messages that are too generic by themselves. */
  readonly loggers?: readonly string[]
  /** Extracts fields that the pattern syntax cannot express. */
  readonly more?: (line: MatchedLine) => EventFields
  /** The line has neither time nor level: it is JVM output, or starts a stack trace that belongs to no event. */
  readonly isTimeless?: true
}

interface LineWithDetails extends Details {
  readonly line: string
}

export interface MatchedLine {
  /** The whole message, up to 64 KiB. */
  readonly message: string
  /** The message without its prefix. */
  readonly body: string
  /** The fields that the pattern captured. */
  readonly fields: EventFields
  /** Available only in ZooKeeper's default layout. */
  readonly thread: string | undefined
}

export interface Pattern {
  readonly expression: RegExp
  /** The field for each capture group, in order. Named groups would be slower to read. */
  readonly fields: readonly (keyof EventFields)[]
}

/** A compiled `LineSpec`. */
export interface CompiledLine extends Details {
  /**
   * The fixed text at the start of the message, after any `[...]` prefix and leading number. It is compared first,
   * because that is cheap. If it is empty, `prefix` is compared instead.
   */
  readonly begins: string
  readonly prefix: string | undefined
  /** Applied to the first 2,048 characters of the body, in linear time. Undefined if `begins` is the whole pattern. */
  readonly pattern: Pattern | undefined
  /** Applied to the first line of the stack trace. */
  readonly trace: Pattern | undefined
  /** The field that receives the length of a list. */
  readonly length: 'partitions' | 'count' | undefined
}

interface Form {
  readonly pattern: string
  readonly read: (text: string) => EventFields[keyof EventFields]
}

const number: Form = { pattern: '-?\\d{1,19}', read: Number }
const brokers: Form = { pattern: '\\[?[\\d, ]{0,500}\\]?', read: ids }
const text = (pattern: string): Form => ({ pattern, read: (found) => found.trim() || undefined })

/** The default format of each field. */
const forms: Readonly<Record<keyof EventFields, Form>> = {
  self: number,
  peer: number,
  partitions: number,
  epoch: number,
  durationMs: number,
  leader: number,
  count: number,
  partition: text('[^,()\\s]{0,255}-\\d{1,10}'),
  address: text('[^ ,)]{0,259}[^ ,.)]'),
  state: text('[\\w-]{1,60}'),
  reason: text('.{0,300}'),
  name: text('[^ ]{1,500}'),
  isr: brokers,
  isrBefore: brokers,
  session: { pattern: '0x[0-9a-f]{1,16}', read: (found) => found.toLowerCase() },
}
const anything = '.{0,1500}?'

export function wordingOf(written: LineSpec): CompiledLine {
  const { line, ...details } = typeof written === 'string' ? { line: written } : written
  const [message = '', trace] = line.split('\n')
  const [, prefix, rest] = /^(\[[^\]…]*)…?\] (.*)$/.exec(message) ?? []
  const body = (rest ?? message).replace(/…$/, '')
  const list = /<(\w+)…>/.exec(body)?.[1]
  return {
    ...details,
    begins: beginningOf(body),
    prefix,
    pattern: /[<…]|\$$/.test(body) ? patternOf(body) : undefined,
    trace: trace === undefined ? undefined : patternOf(trace.replace(/…$/, '')),
    length: list === undefined ? undefined : list === 'partition' ? 'partitions' : 'count',
  }
}

/** The literal text before the first value, excluding a leading number, which the matcher skips. */
function beginningOf(body: string): string {
  const words = body.replace(/^<(\w+)> /, (all, name) => (forms[name as keyof EventFields] === number ? '' : all))
  return /^[^<…]*/.exec(words.replace(/<\w*:([\w -]+)>/g, '$1'))?.[0].replace(/\$$/, '') ?? ''
}

function patternOf(text: string): Pattern {
  const fields: (keyof EventFields)[] = []
  const isWhole = text.endsWith('$')
  const source = (isWhole ? text.slice(0, -1) : text).replace(
    /<(\w*)(?:(…)|:([^>]*))?>|…|[\\^$.*+?()[\]{}|]/g,
    (all, name?: string, list?: string, form?: string) => {
      if (all === '…') return anything
      return name === undefined ? `\\${all}` : valueOf(name, list !== undefined, form, fields)
    },
  )
  return { expression: new RegExp(`^${source}${isWhole ? '$' : ''}`), fields }
}

function valueOf(name: string, isList: boolean, form: string | undefined, fields: (keyof EventFields)[]): string {
  if (name === '') return `(?:${form ?? ''})`
  if (!(name in forms)) throw new Error(`a rule uses <${name}>, which is not an event field`)
  if (isList && name === 'count') return ''
  const field = name as keyof EventFields
  fields.push(field)
  const value = `(${form ?? forms[field].pattern})`
  // `Set(topic-0, ...`, `List([topic-0, ...`
  return name === 'partition' ? `(?:\\w{1,40}\\(\\[?)?${value}` : value
}

export type Writable<T> = { -readonly [K in keyof T]: T[K] }

/** Converts the captured groups to values, and stores them in `fields`. */
export function readInto(
  fields: Partial<Record<keyof EventFields, unknown>>,
  pattern: Pattern | undefined,
  found: RegExpExecArray | undefined,
): void {
  if (pattern === undefined || found === undefined) return
  for (let i = 0; i < pattern.fields.length; i++) {
    const field = pattern.fields[i]
    if (field === undefined) continue
    const value = forms[field].read(found[i + 1] ?? '')
    if (value !== undefined) fields[field] = value
  }
}

/** `1,2`, `1, 2` or `[1, 2]`. */
export function ids(text: string): number[] {
  return (text.match(/-?\d{1,10}/g) ?? []).map(Number)
}

/** Counts the occurrences of `words` in the text. */
export function countOf(text: string, words: string): number {
  return text.split(words).length - 1
}

/**
 * Counts the entries of the list at `from`: `Set(a-0, b-1)`, `a-0,b-1` or `[ 1, 2 ]`. Ignores the dots after a
 * truncated list.
 */
export function lengthOfList(text: string, from: number): number {
  const list = /(?:\w{1,40}\()?([^\s,()[\]]+(?:, ?[^\s,()[\].][^\s,()[\]]*)*)/.exec(text.slice(from))?.[1]
  return list === undefined ? 0 : list.split(',').length
}
