/** Finds the log records in a parsed JSON value or a table row, whichever tool exported them. */
import type { LogLevel } from '../../../model/facts/log-event.ts'
import { causesInObject, causesInText } from './causes.ts'
import { fieldNameOf, type Role } from './field-names.ts'
import { parsed } from './json-values.ts'
import { levelOf } from './levels.ts'
import type { Times } from './log-time.ts'

/** A log message, with the metadata from a log collector, a container runtime or a JSON layout. */
export interface LogRecord {
  /** One or more lines. */
  readonly message: string
  /** Milliseconds since 1970. */
  readonly at?: number | undefined
  readonly level?: LogLevel | undefined
  readonly logger?: string | undefined
  readonly thread?: string | undefined
  /** The first line of the stack trace. */
  readonly trace?: string | undefined
  /** The `Caused by` lines of the stack trace. */
  readonly causes?: readonly string[] | undefined
  /** The pod, container, host or file that the record comes from. */
  readonly source?: string | undefined
  /** The JSON object that contains the message. */
  readonly fields?: object | undefined
  /** `stdout` or `stderr` of a container. */
  readonly stream?: string | undefined
  /** The container runtime split the line, and another part follows. */
  readonly isPartial?: boolean
  /** The record is a raw line of the file, so its time, level and any prefix are still in `message`. */
  readonly isPlain?: boolean
}

export interface Records {
  readonly records: LogRecord[]
  /** The number of list entries that have a time but no message. */
  withoutMessage: number
}

const maxDepth = 10
const maxTimeLength = 50
const minLineLength = 20
const maxCells = 50
const levelWord = /\b(?:TRACE|DEBUG|INFO|WARN|ERROR|FATAL)\b/
/** Docker splits lines after 16 KiB. */
const minDockerPartBytes = 16_000

interface Field {
  readonly value: string | number
  readonly rank: number
  readonly depth: number
  /** The object that contains the field. */
  readonly owner: object
}
/** The fields for each role, least nested first. */
type Fields = ReadonlyMap<Role, readonly Field[]>

/** Each value may be a record, a list of records, or a search result with records nested inside it. */
export function recordsOf(values: readonly unknown[], times: Times): Records {
  const found: Records = { records: [], withoutMessage: 0 }
  for (const value of values) collect(value, times, undefined, 0, found)
  return found
}

function collect(value: unknown, times: Times, source: string | undefined, depth: number, into: Records): void {
  // A bare string that looks like a log line, in a list or under an unknown key.
  if (typeof value === 'string' && value.length > minLineLength && levelWord.test(value)) {
    into.records.push({ message: value, source })
  }
  if (typeof value !== 'object' || value === null || depth > maxDepth) return
  const fields = fieldsOf(Array.isArray(value) ? rowOf(value, times) : value)
  const record = recordOf(fields, times) ?? unnamedRecord(value, times)
  if (record !== undefined) {
    into.records.push(source === undefined ? record : { ...record, source: record.source ?? source })
    return
  }
  const { records, withoutMessage } = into
  const before = records.length
  const writer = writerOf(fields) ?? source
  for (const inner of Object.values(value)) collect(inner, times, writer, depth + 1, into)
  if (records.length > before) return
  if (fields.get('message')?.some((field) => field.value === '') === true) records.push({ message: '' })
  else if (timeOf(fields, undefined, times) !== undefined) into.withoutMessage = withoutMessage + 1
}

/** Converts a table row, keyed by column name. Returns undefined if it has no message. */
export function rowRecord(row: Readonly<Record<string, string>>, times: Times): LogRecord | undefined {
  return recordOf(fieldsOf(row), times)
}

/**
 * Converts a list that represents one record: Loki's `["1795368693166000000", "line"]`, or CloudWatch's `[{"field":
 * "@message", "value": "line"}]`.
 */
function rowOf(list: readonly unknown[], times: Times): object {
  const [time, message] = list
  if (typeof time === 'string' && typeof message === 'string') {
    return isTime(time, times) && !levelWord.test(time) ? { time, message } : {}
  }
  if (list.length > maxCells) return {}
  const cells = list.map(cellOf)
  return cells.every((cell) => cell !== undefined) ? Object.fromEntries(cells) : {}
}

/** Recognizes a name-value pair, as opposed to a record that has two fields, such as a time and a message. */
function cellOf(entry: unknown): readonly [string, unknown] | undefined {
  if (typeof entry !== 'object' || entry === null) return undefined
  if ('field' in entry && 'value' in entry) return [String(entry.field), entry.value]
  const [name, value, ...more] = Object.values(entry) as unknown[]
  const isCell = typeof name === 'string' && /^[@_A-Za-z][\w.]{0,60}$/.test(name) && typeof value === 'string'
  return isCell && more.length === 0 ? [name, value] : undefined
}

const isTime = (text: string, times: Times): boolean => text.length < maxTimeLength && times.ofValue(text) !== undefined

/**
 * The fallback for a JSON object with unknown keys. One value must be a timestamp. The longest other string that
 * contains a space is taken as the message.
 */
function unnamedRecord(value: object, times: Times): LogRecord | undefined {
  const values: unknown[] = Object.values(value)
  // Skip an object with nested values. It is probably a wrapper around the records, and not itself a log record.
  if (Array.isArray(value) || values.some((item) => typeof item === 'object' && item !== null)) return undefined
  const texts = values.filter((item) => typeof item === 'string')
  const time = texts.find((item) => isTime(item, times))
  const [message] = texts.filter((item) => item !== time && item.includes(' ')).sort((a, b) => b.length - a.length)
  if (time === undefined || message === undefined) return undefined
  return { message, at: times.ofValue(time), level: texts.map(levelOf).find((level) => level !== undefined) }
}

function recordOf(fields: Fields, times: Times): LogRecord | undefined {
  const field = messageOf(fields)
  if (field === undefined) return undefined
  const message = String(field.value)
  const trace = textOf(fields, 'trace')
  const reason = textOf(fields, 'reason')
  const stream = textOf(fields, 'stream')
  const part = textOf(fields, 'part')
  return {
    message,
    at: timeOf(fields, field.owner, times),
    level: levelOf(textOf(fields, 'level')?.trim() ?? ''),
    logger: textOf(fields, 'logger'),
    thread: textOf(fields, 'thread'),
    trace: trace && (reason === undefined ? trace : `${trace}: ${reason}`).trim().split(/[\r\n]/, 1)[0],
    causes: trace === undefined ? undefined : causesOf(fields.get('trace') ?? []),
    source: writerOf(fields),
    fields: field.owner,
    stream,
    isPartial: part === undefined ? stream !== undefined && isDockerPart(message) : part === 'P',
  }
}

function causesOf(traces: readonly Field[]): readonly string[] | undefined {
  const whole = traces.find(({ value }) => String(value).includes('Caused by: '))
  return whole === undefined ? traces[0] && causesInObject(traces[0].owner) : causesInText(String(whole.value))
}

function isDockerPart(message: string): boolean {
  return !message.endsWith('\n') && Buffer.byteLength(message) >= minDockerPartBytes
}

const isText = ({ value }: Field): boolean => typeof value === 'string' && value !== ''

/**
 * Picks the field whose name best suggests the log message. A nested field replaces a less nested candidate only if its
 * text is also longer, because a short label may be named `message` too.
 */
function messageOf(fields: Fields): Field | undefined {
  let best: Field | undefined
  for (const field of fields.get('message') ?? []) {
    if (!isText(field) || (best !== undefined && field.rank >= best.rank)) continue
    if (best === undefined || field.depth === best.depth || String(field.value).length > String(best.value).length) {
      best = field
    }
  }
  return best
}

function textOf(fields: Fields, role: Role): string | undefined {
  let best: Field | undefined
  for (const field of fields.get(role) ?? []) {
    if (isText(field) && (best === undefined || field.rank < best.rank)) best = field
  }
  return best?.value.toString()
}

/**
 * The record's first readable time field. Fields in the same JSON object as the message are tried first, then the
 * others. Within each group, the preferred field names come first.
 */
function timeOf(fields: Fields, owner: object | undefined, times: Times): number | undefined {
  const seconds = fields.get('seconds')?.[0]?.value
  if (seconds !== undefined && Number(seconds) > 0) {
    return Number(seconds) * 1000 + Math.floor((Number(fields.get('nanos')?.[0]?.value) || 0) / 1e6)
  }
  const date = fields.get('date')?.[0]?.value
  const distance = (field: Field): number => (field.owner === owner ? 0 : 1)
  const candidates = fields.get('time')?.toSorted((a, b) => distance(a) - distance(b) || a.rank - b.rank) ?? []
  for (const { value } of candidates) {
    // A table may have separate date and time columns.
    const at = times.ofValue(value) ?? (typeof date === 'string' ? times.ofValue(`${date} ${value}`) : undefined)
    if (at !== undefined) return at
  }
  return date === undefined ? undefined : times.ofValue(date)
}

function writerOf(fields: Fields): string | undefined {
  const writer = textOf(fields, 'writer') ?? fields.get('writer')?.[0]?.value
  const name = `${writer ?? ''} ${textOf(fields, 'file') ?? ''}`.trim()
  return name === '' ? undefined : name
}

function fieldsOf(record: object): Fields {
  const fields = new Map<Role, Field[]>()
  let objects: (readonly [path: string, object])[] = [['', record]]
  for (let depth = 0; objects.length > 0 && depth < maxDepth; depth++) {
    const nested: (readonly [string, object])[] = []
    for (const [parent, owner] of objects) {
      for (const key of Object.keys(owner)) {
        const given = (owner as Readonly<Record<string, unknown>>)[key]
        const path = parent === '' ? key : `${parent}.${key}`
        const name = fieldNameOf(path)
        const value = unpacked(given, name?.role)
        if (typeof value === 'object' && value !== null && !Array.isArray(value)) nested.push([path, value])
        else if (name !== undefined && (typeof value === 'string' || typeof value === 'number')) {
          fields.getOrInsert(name.role, []).push({ value, rank: name.rank, depth, owner })
        }
      }
    }
    objects = nested
  }
  return fields
}

function unpacked(value: unknown, role: Role | undefined): unknown {
  // Grafana puts all labels into one cell as JSON. JSON inside a message is parsed later, by the line parser.
  if (typeof value === 'string') return role !== 'message' && value.startsWith('{"') ? (parsed(value) ?? value) : value
  if (!Array.isArray(value)) return value
  // Kibana: `"message": ["line"]`
  if (value.length === 1) return value[0]
  // journald exports a line that contains colour codes as an array of bytes.
  const isBytes =
    value.length >= minLineLength && value.every((item) => typeof item === 'number' && item >= 0 && item < 256)
  return isBytes ? Buffer.from(value as number[]).toString() : value
}
