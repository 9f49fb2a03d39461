/** Parses the command line of `analyze`. */
import { parseArgs } from 'node:util'
import { endOfTime, Times } from '../../collect/logs/parse/log-time.ts'
import { chooseTimeZone, type TimeZone } from '../../model/time/time-zone.ts'
import type { Readable, Writable } from 'node:stream'

const invalidTimeHint = 'expected a time such as 2024-02-23T07:44:05Z or 07:44'
const dayMs = 86_400_000
const timePattern = /^(\d{4}-\d\d-\d\d)?(?:(?:^|[T ])(\d\d:\d\d)(:\d\d(?:[.,]\d{1,9})?)?)?(Z|[+-]\d\d(?::?\d\d)?)?$/

export const formats = ['text', 'json', 'html', 'markdown'] as const

type Format = (typeof formats)[number]

export interface AnalyzeOptions {
  readonly files: readonly string[]
  /** Milliseconds since 1970. */
  readonly from: number | undefined
  readonly to: number | undefined
  /** The cluster whose lines are read from the log of an exporter that watches several. */
  readonly cluster: string | undefined
  readonly canaryTopic: string | undefined
  readonly format: Format
  /** Print only the summary of the text report. */
  readonly isSummary: boolean
  readonly output: string | undefined
  /** The value of --time-zone. Undefined means this machine's time zone. */
  readonly timeZone: string | undefined
  readonly zone: TimeZone
  /** Says how an ambiguous abbreviation such as IST was interpreted. */
  readonly zoneWarning: string | undefined
}

type AnalyzeUsage =
  { readonly ok: true; readonly options: AnalyzeOptions } | { readonly ok: false; readonly message: string }

const usageError = (message: string): AnalyzeUsage => ({ ok: false, message })

export function parseOptions(argv: readonly string[], now = Date.now()): AnalyzeUsage {
  let parsed
  try {
    parsed = parseArgs({
      args: [...argv],
      allowPositionals: true,
      options: {
        from: { type: 'string' },
        to: { type: 'string' },
        cluster: { type: 'string', multiple: true },
        'canary.topic': { type: 'string' },
        format: { type: 'string' },
        summary: { type: 'boolean', default: false },
        output: { type: 'string' },
        'time-zone': { type: 'string' },
      },
    })
  } catch (error) {
    // Show only the first sentence of Node's message, which names the flag. The rest is about parseArgs and would
    // confuse users.
    return usageError(error instanceof Error ? (error.message.split(/\. |\n/, 1)[0] ?? '') : String(error))
  }
  const { values, positionals } = parsed
  const format = formats.find((known) => known === (values.format ?? 'text'))
  if (format === undefined) return usageError(`--format=${values.format ?? ''}: expected one of ${formats.join(', ')}`)
  const { 'time-zone': timeZone, 'canary.topic': canaryTopic, summary: isSummary, output } = values
  if (isSummary && format !== 'text') return usageError('--summary needs --format=text')
  const choice = chooseTimeZone(timeZone)
  if (!choice.ok) return usageError(`--time-zone: ${choice.message}`)
  const { zone } = choice
  const zoneWarning = choice.warning === undefined ? undefined : `--time-zone: ${choice.warning}`
  const range = parseRange(values, zone, now)
  if (typeof range === 'string') return usageError(range)
  const [cluster, ...otherClusters] = new Set(values.cluster)
  if (cluster === '' || otherClusters.length > 0) return usageError('--cluster takes the name of one cluster')
  if (positionals.length === 0) return usageError('no log files given')
  return {
    ok: true,
    options: {
      files: positionals,
      ...range,
      cluster,
      canaryTopic,
      format,
      isSummary,
      output,
      timeZone,
      zone,
      zoneWarning,
    },
  }
}

/** Parses --from and --to. Returns an error message if either is invalid. */
function parseRange(
  flags: { readonly from?: string; readonly to?: string },
  zone: TimeZone,
  now: number,
): Pick<AnalyzeOptions, 'from' | 'to'> | string {
  const from = flags.from === undefined ? undefined : parseTime(flags.from, zone, now, lastUntil(now))
  if (flags.from !== undefined && from === undefined) return `--from=${flags.from}: ${invalidTimeHint}`
  // If --to has no date, use the first such time after --from. So `--from 23:30 --to 00:30` is one hour.
  const choose = from === undefined ? lastUntil(now) : firstAfter(from)
  const to = flags.to === undefined ? undefined : parseTime(flags.to, zone, from ?? now, choose)
  if (flags.to !== undefined && to === undefined) return `--to=${flags.to}: ${invalidTimeHint}`
  if (from !== undefined && to !== undefined && from > to) return '--from is later than --to'
  return { from, to }
}

const lastUntil = (until: number) => (instants: readonly number[]) => instants.findLast((instant) => instant <= until)

const firstAfter = (from: number) => (instants: readonly number[]) => instants.find((instant) => instant > from)

/**
 * Parses a date, a time or both into milliseconds since 1970. Returns undefined if the text is invalid. A time without
 * a date could be on any of the days around `now`. `choose` gets these candidates, earliest first, and picks one.
 */
function parseTime(
  text: string,
  zone: TimeZone,
  now: number,
  choose: (instants: readonly number[]) => number | undefined,
): number | undefined {
  const [, date, minutes, seconds = ':00', explicitZone = ''] = timePattern.exec(text) ?? []
  const time = `${minutes ?? '00:00'}${seconds}${explicitZone}`
  if (date !== undefined) return parseWithDate(`${date} ${time}`, zone)
  if (minutes === undefined) return undefined
  const instants = [-2, -1, 0, 1, 2].flatMap((days) => {
    const day = new Date(now + days * dayMs).toISOString().slice(0, 10)
    // When daylight saving time ends, one hour occurs twice, so try both.
    return [undefined, Infinity].flatMap((after) => parseWithDate(`${day} ${time}`, zone, after) ?? [])
  })
  return choose(instants.sort((a, b) => a - b))
}

function parseWithDate(text: string, zone: TimeZone, after?: number): number | undefined {
  const end = endOfTime(text, 0)
  return end === text.length ? new Times(zone, 0).at(text, 0, end, after) : undefined
}

/** The streams of the process that runs the subcommand. */
export interface CommandIo {
  readonly in: Readable
  readonly out: Writable
  readonly err: Writable & { readonly isTTY?: boolean; readonly columns?: number }
}
