/** Guesses from its name what a JSON field or a table column contains. */

export type Role =
  | 'message'
  | 'time'
  | 'date'
  | 'seconds'
  | 'nanos'
  | 'level'
  | 'logger'
  | 'thread'
  | 'trace'
  | 'reason'
  | 'writer'
  | 'file'
  | 'stream'
  | 'part'

export interface FieldName {
  readonly role: Role
  /** Among fields with the same role, the lowest rank wins. */
  readonly rank: number
}

type Names = readonly (readonly [Role, readonly (string | RegExp)[]])[]

/**
 * Field names in order of preference. Only the last segment of a key is compared, reduced to lowercase letters. For
 * example, `_source.log.level` matches `level`.
 */
const recordNames: Names = [
  [
    'message',
    [
      'fullmessage',
      /^(?:formatted|rendered)message$/,
      'message',
      'shortmessage',
      'msg',
      'log',
      'line',
      'textpayload',
      'raw',
      'body',
      /^(?:[a-z]*log|raw)message$|^log(?:entry|line)$/,
      'original',
      'text',
      'content',
      'event',
    ],
  ],
  [
    'time',
    [
      'timestamp',
      'time',
      'timemillis',
      'timeunixnano',
      'realtimetimestamp',
      'ts',
      // Matches `eventTime` and `TimeGenerated`, but not ingestion times or durations.
      /^(?!index|ingest|mono|up|run|start|end|receive|observed)[a-z]*time(?:stamp|millis|generated|unixnano)?$/,
      't',
    ],
  ],
  ['date', ['date']],
  // log4j2's `instant`
  ['seconds', ['epochsecond']],
  ['nanos', ['nanoofsecond']],
  ['level', ['level', 'loglevel', /^(?:log)?levelname$/, 'severity', 'severitytext']],
  ['logger', ['logger', 'loggername', 'class', 'category']],
  ['thread', ['thread', 'threadname']],
  ['trace', ['stacktrace', 'exception', 'thrown', 'throwable']],
  [
    'writer',
    [
      // The pod name comes first, because it stays the same when the pod moves to another host.
      /^pod(?:name)?$/,
      'containername',
      'container',
      /^logstream(?:name)?$/,
      'instance',
      'hostname',
      'host',
      /^node(?:name)?$/,
      'source',
    ],
  ],
  ['file', ['filename', 'path']],
  ['stream', ['stream']],
  // The partial (`P`) or full (`F`) flag of a container runtime.
  ['part', ['p', 'logtag']],
]
const exceptionNames: Names = [
  ['reason', [/message$/]],
  ['trace', [/^(?:type|name|classname|exceptionclass)$/, /trace/]],
]
const exception = /^(?:thrown|exception|throwable|error|cause)$/i
/** These keys hold the value of their parent field: `"host": {"name": "kafka1"}`, `"body": {"stringValue": "line"}`. */
const valueNames: ReadonlySet<string> = new Set(['name', 'stringValue', '$date'])

const maxPathLength = 200
/** Memoized, because every record repeats the same few names. */
const memoized = new Map<string, FieldName | undefined>()
const maxMemoized = 1_000

/** `path` is the dot-separated key path within the record. Returns undefined for irrelevant fields. */
export function fieldNameOf(path: string): FieldName | undefined {
  if (path.length > maxPathLength) return undefined
  const known = memoized.get(path)
  if (known !== undefined || memoized.has(path)) return known
  const name = lookUp(path)
  if (memoized.size >= maxMemoized) memoized.clear()
  memoized.set(path, name)
  return name
}

function lookUp(path: string): FieldName | undefined {
  const parents = path.split('.')
  const last = parents.pop() ?? ''
  const isOfException = parents.some((parent) => exception.test(parent))
  const key = valueNames.has(last) && !isOfException ? (parents.at(-1) ?? last) : last
  const letters = key.toLowerCase().replace(/[^a-z]/g, '')
  for (const [role, names] of isOfException ? exceptionNames : recordNames) {
    const rank = names.findIndex((name) => (typeof name === 'string' ? name === letters : name.test(letters)))
    if (rank >= 0) return { role, rank }
  }
  return undefined
}
