/** The `availability` command: prints the availability for writes in a period, as a running exporter has recorded it. */
import type { Writable } from 'node:stream'
import { connectionHelp, connectionOf, defaultUrl, messageOf, parseCommandFlags } from './client.ts'
import { jsonText, print } from './output.ts'
import { ExporterClient } from './target.ts'
import { startedAs } from '../../model/helpers/program.ts'
import { count, withoutControlCharacters } from '../../model/text/text.ts'
import type { AvailabilityJson } from '../../outputs/report/availability-json.ts'
import {
  coverageNotes,
  definition,
  figureNames,
  figuresLine,
  figureTexts,
  maintenanceText,
  periodText,
  tagOf,
} from '../../outputs/report/availability-text.ts'

/** The default of --limit, which fits the table on one screen. */
const usualRows = '10'

const help = `usage: ${startedAs().name} availability [<flags>] [URL]

Prints for how much of a period the cluster and its topics took writes, as a running exporter has recorded it. A period
consists of whole days in UTC. For a fleet without --cluster, prints one line for each cluster.

  URL                  The exporter (default ${defaultUrl}). --url=URL is the same.
  --period=PERIOD      today, last-month, this-month, last-30-days (the default), or a month such as 2026-12.
  --from=DATE --to=DATE
                       The first and the last day instead, such as 2026-12-01. Without --to, until today.
  --topic=NAME         Only this topic.
  --without-maintenance
                       Count time without writes in planned restarts and failover tests as neither up nor down.
  --limit=${usualRows} --offset=0
                       How many topics to list (at most 1000), and how many to skip. The least available come first.
  --json               Print the JSON of /api/v1/availability instead.
${connectionHelp}
Exit code: 0 the figure is known, whatever its value; 3 it is not known, or a flag is invalid.
`

const exitCodes = { known: 0, unknown: 3 } as const

interface Io {
  readonly out: Writable
  readonly env: Readonly<Record<string, string | undefined>>
}

type Answer = AvailabilityJson | { readonly error: string }

interface FleetAnswer {
  readonly clusters: readonly ({ readonly name: string } & Answer)[]
}

const text = { type: 'string' } as const
const parameters = { period: text, from: text, to: text, topic: text, limit: text, offset: text } as const

/** Resolves with the exit code after the output is flushed. */
export async function runAvailability(argv: readonly string[], { out, env }: Io): Promise<number> {
  // Look for --json before parsing the flags, so that a usage error is also printed as JSON.
  const isJson = argv.includes('--json')
  let answer: Answer | FleetAnswer
  let topic: string | undefined
  try {
    const { values, positionals } = parseCommandFlags(argv, {
      ...parameters,
      url: { ...text, multiple: true },
      'without-maintenance': { type: 'boolean' },
      json: { type: 'boolean' },
    })
    if (values.help === true) return await print(out, help).then(() => exitCodes.known)
    const [address = defaultUrl, ...others] = new Set([...(values.url ?? []), ...positionals])
    if (others.length > 0) throw new Error('give the URL of one exporter; see --help')
    const query = new URLSearchParams(isJson ? {} : { limit: usualRows })
    for (const key of Object.keys(parameters) as (keyof typeof parameters)[]) {
      // An empty value usually comes from an unset shell variable.
      if (values[key]?.trim() === '') throw new Error(`--${key} needs a value`)
      if (values[key] !== undefined) query.set(key, values[key])
    }
    if (values['without-maintenance'] === true) query.set('maintenance', 'excluded')
    topic = values.topic
    const connection = connectionOf(values, env)
    answer = await ask(new ExporterClient(address, connection), query)
  } catch (error) {
    answer = { error: messageOf(error) }
  }
  const lines = 'clusters' in answer ? fleetLines(answer, topic) : linesOf(answer, topic)
  await print(out, isJson ? jsonText(answer) : lines.map((line) => `${withoutControlCharacters(line)}\n`).join(''))
  const isKnown = (each: Answer): boolean => !('error' in each) && subjectOf(each, topic).ratio !== null
  return ('clusters' in answer ? answer.clusters.every(isKnown) : isKnown(answer)) ? exitCodes.known : exitCodes.unknown
}

const page = '/api/v1/availability'
const statuses = [200, 400, 404, 503]

/** A fleet refuses a request without a cluster's name, and lists its clusters. Each of them is then asked. */
async function ask(client: ExporterClient, query: URLSearchParams): Promise<Answer | FleetAnswer> {
  const body = await client.request('GET', page, query, statuses)
  const { clusters: names } = body
  if (!Array.isArray(names) || names.length === 0 || /\/clusters\/[^/]+$/.test(client.base)) return answerOf(body)
  const clusters = []
  for (const name of names.map(String)) {
    const own = await client.request('GET', `/clusters/${encodeURIComponent(name)}${page}`, query, [...statuses, 500])
    clusters.push({ name, ...answerOf(own) })
  }
  return { clusters }
}

function answerOf(body: Readonly<Record<string, unknown>>): Answer {
  if (Array.isArray(body['topics']) && 'cluster' in body) return body as unknown as AvailabilityJson
  const error = body['error'] ?? body['text']
  return { error: typeof error === 'string' ? error : 'unexpected response: is this an exporter of this version?' }
}

const subjectOf = ({ topics: [first], cluster }: AvailabilityJson, topic: string | undefined) =>
  topic !== undefined && first !== undefined ? first : cluster

const heading = (answer: AvailabilityJson): string =>
  `Availability for writes, ${periodText(answer)}, ${maintenanceText(answer)}`

function linesOf(answer: Answer, topic: string | undefined): readonly string[] {
  if ('error' in answer) return [`Not known: ${answer.error}`]
  const row = topic === undefined ? undefined : answer.topics[0]
  const name = row === undefined ? 'Cluster' : `Topic ${nameOf(row)}`
  const table = row !== undefined || answer.topics.length === 0 ? [] : ['', ...tableLines(answer)]
  const notes = [...coverageNotes(answer), ...definition.split(/(?<=\.) /)]
  return [heading(answer), `${name}: ${figuresLine(subjectOf(answer, topic), answer)}`, ...table, '', ...notes]
}

function nameOf(row: AvailabilityJson['topics'][number]): string {
  const tag = tagOf(row)
  return tag === undefined ? row.topic : `${row.topic} (${tag})`
}

/** The name comes last, so that a long one does not widen every row. */
function tableLines(answer: AvailabilityJson): readonly string[] {
  const { topics, offset, moreTopics } = answer
  const rows = [[...figureNames(answer), 'topic'], ...topics.map((row) => [...figureTexts(row), nameOf(row)])]
  const widths = figureNames(answer).map((_, column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)))
  const lines = rows.map((row) => row.map((cell, column) => cell.padStart(widths[column] ?? 0)).join('  '))
  const rest = `Not listed: ${count(moreTopics, 'more topic')}. See --offset=${offset + topics.length}, --limit or --topic.`
  return moreTopics > 0 ? [...lines, rest] : lines
}

function fleetLines({ clusters }: FleetAnswer, topic: string | undefined): readonly string[] {
  const known = clusters.flatMap((each) => ('error' in each ? [] : [each]))
  const lines = clusters.map(
    (each) =>
      `${each.name}: ${'error' in each ? `not known. ${each.error}` : figuresLine(subjectOf(each, topic), each)}`,
  )
  const about = topic === undefined ? '' : `, topic ${topic}`
  return [...known.slice(0, 1).map((each) => heading(each) + about), ...lines]
}
