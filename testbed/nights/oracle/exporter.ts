/** The exporter under test, as a black box: it is queried over HTTP, and its starts and stops are recorded. */
import { z } from 'zod'
import { parseSelector } from '../../drills/exposition.ts'
import { commandOf, Exporter, mainOf } from '../../exporter/exporter.ts'
import { comparedSeriesIn, snapshotOf } from '../../judges/agreement.ts'
import type { Snapshot } from '../../judges/run.ts'
import { CANARY_TOPIC } from './plan.ts'
import type { Answer, Recorder, Scrape, Signal, Status } from './record.ts'

const START_DEADLINE_MS = 60_000
const EXIT_DEADLINE_MS = 20_000
const REQUEST_DEADLINE_MS = 20_000

const answer = z.object({
  answer: z.enum(['yes', 'no', 'unknown']),
  text: z.string(),
  reasons: z.array(z.object({ reason: z.string(), isAccepted: z.boolean() })),
  accept: z.array(z.string()).optional(),
})
const status = z.object({
  level: z.string(),
  summary: z.string(),
  findings: z.array(z.object({ text: z.string(), advice: z.string() })),
  nextSteps: z.array(
    z.object({
      action: z.string(),
      kind: z.string(),
      targets: z.array(z.string()),
      needed: z.number(),
      reason: z.string(),
      notBeforeSeconds: z.number().optional(),
    }),
  ),
})

export interface ExporterOptions {
  /** A checkout with `dist/main.js`. */
  readonly build: string
  readonly port: number
  readonly flags: readonly string[]
  readonly logFile: string
  /** The cluster's directory, which lists the processes to kill at the end. */
  readonly ledger: string
  /** The group id of the process, which selects a slow link. */
  readonly gid?: number | undefined
}

export class ObservedExporter {
  readonly #options: ExporterOptions
  readonly #record: Pick<Recorder, 'add'>
  #process: Exporter | undefined
  #isWanted = false

  constructor(options: ExporterOptions, record: Pick<Recorder, 'add'>) {
    this.#options = options
    this.#record = record
  }

  get hasCrashed(): boolean {
    return this.#isWanted && this.#process?.isRunning !== true
  }

  /** Resolves when the exporter responds. */
  async start(): Promise<void> {
    const { build, port, flags, logFile, ledger, gid } = this.#options
    this.#process = await Exporter.launch(flags, {
      command: commandOf(mainOf(build)),
      port,
      output: logFile,
      ledger,
      gid,
    })
    this.#isWanted = true
    this.#record.add({ kind: 'exporter', verb: 'start' })
    await this.#process.waitUntilReady(() => this.status(), START_DEADLINE_MS)
    this.#record.add({ kind: 'exporter', verb: 'up' })
  }

  async stop(verb: 'stop' | 'kill'): Promise<void> {
    this.#isWanted = false
    this.#record.add({ kind: 'exporter', verb })
    await this.#process?.stopWithin(EXIT_DEADLINE_MS, verb === 'stop' ? 'SIGTERM' : 'SIGKILL')
  }

  /** With POST, a yes also takes a turn. */
  async mayStop(method: 'GET' | 'POST', query: string): Promise<Answer> {
    return answer.parse(JSON.parse(await this.#request(method, `/api/v1/may-stop?${query}`)))
  }

  /** Exporter versions without this route respond with an error, and the turn stays held. */
  async releaseTurn(query: string): Promise<void> {
    await this.#request('DELETE', `/api/v1/may-stop?${query}`)
  }

  async status(): Promise<Status> {
    const { level, summary, findings, nextSteps } = await this.statusJson()
    const text = findings.map((finding) => `${finding.text} ${finding.advice}`.trim()).join(' | ')
    return { kind: 'status', level, text, steps: nextSteps, saysServing: saysServing(level, summary) }
  }

  async statusJson(): Promise<z.infer<typeof status>> {
    return status.parse(JSON.parse(await this.#request('GET', '/api/v1/status')))
  }

  /** The body of the response. Undefined if this version of the exporter has no incidents. */
  async incidentsJson(): Promise<string | undefined> {
    const response = await this.#fetch('GET', '/api/v1/incidents')
    return response.status === 404 ? undefined : response.text()
  }

  report(id: string): Promise<string> {
    return this.#request('GET', `/incidents/${id}.md`)
  }

  /** The status' JSON and the page of risks, with all their commands. */
  async advice(): Promise<string> {
    return `${await this.#request('GET', '/api/v1/status')}\n${await this.#request('GET', '/risks')}`
  }

  /** Asks for the restart plan, before which the exporter reads all configs again. */
  async refreshConfigs(): Promise<void> {
    await this.#request('GET', '/api/v1/restart-plan')
  }

  async scrape(): Promise<Scrape> {
    return readScrape(await this.exposition())
  }

  async snapshot(): Promise<Snapshot> {
    const [json, exposition] = await Promise.all([this.#request('GET', '/api/v1/status'), this.exposition()])
    return snapshotOf(JSON.parse(json) as Parameters<typeof snapshotOf>[0], comparedSeriesIn(exposition))
  }

  async signals(): Promise<Signal[]> {
    return signalsOf(...(await Promise.all([this.exposition(), this.statusJson()])))
  }

  exposition(): Promise<string> {
    return this.#request('GET', '/metrics')
  }

  async #request(method: string, path: string): Promise<string> {
    return (await this.#fetch(method, path)).text()
  }

  #fetch(method: string, path: string): Promise<Response> {
    const signal = AbortSignal.timeout(REQUEST_DEADLINE_MS)
    return fetch(`http://127.0.0.1:${this.#options.port}${path}`, { method, signal })
  }
}

/** The levels `ok` and `warning` are documented to mean that Kafka is serving. */
export function saysServing(level: string, summary: string): boolean {
  return ['ok', 'warning'].includes(level) || /^(?:Serving|Kafka is serving)\b/.test(summary)
}

const WANTED =
  /^(?:kafka_topic_partition_current_offset|kafka_ha_election_loss_records|kafka_ha_truncated_records_total|kafka_ha_broker_degraded)\{.*$/gm

export function readScrape(exposition: string): Scrape {
  const highWatermarks: Record<string, number> = {}
  const electionLoss: Record<string, Record<string, number>> = {}
  const truncated: Record<string, number> = {}
  const degraded: Record<string, string> = {}
  for (const [line] of exposition.matchAll(WANTED)) {
    const series = parseSelector(line)
    if (typeof series === 'string') throw new Error(`${series}: ${line}`)
    const { topic = '', partition = '', broker = '', reason = '' } = series.labels
    // Skip Kafka's internal topics and the canary's, because their records have no sequence numbers for the oracle to track.
    if (topic.startsWith('__') || topic === CANARY_TOPIC) continue
    const [name, value] = [`${topic}-${partition}`, Number(series.rest)]
    if (series.name === 'kafka_topic_partition_current_offset') highWatermarks[name] = value
    else if (series.name === 'kafka_ha_election_loss_records')
      electionLoss[name] = { ...electionLoss[name], [broker]: value }
    else if (series.name === 'kafka_ha_broker_degraded') degraded[broker] = reason
    else truncated[topic] = (truncated[topic] ?? 0) + value
  }
  return {
    kind: 'scrape',
    highWatermarks,
    electionLoss,
    truncated,
    ...(Object.keys(degraded).length > 0 && { degraded }),
  }
}

const RAISED = /^kafka_ha_(?:stalled_partitions|broker_degraded|alert_firing)[{ ].*$/gm

export function signalsOf(exposition: string, status: { readonly level: string; readonly summary: string }): Signal[] {
  const ofMetrics = [...exposition.matchAll(RAISED)].flatMap(([line]): Signal[] => {
    const series = parseSelector(line)
    if (typeof series === 'string') throw new Error(`${series}: ${line}`)
    if (Number(series.rest) === 0) return []
    const { reason = '', alertname = '' } = series.labels
    const broker = brokerOf(series.labels)
    if (series.name === 'kafka_ha_stalled_partitions') return [{ kind: 'stall', name: 'partitions' }]
    if (series.name === 'kafka_ha_broker_degraded') return [{ kind: 'degraded', name: reason, broker }]
    return [{ kind: 'overdue', name: alertname, broker }]
  })
  if (status.level === 'ok') return ofMetrics
  return [...ofMetrics, { kind: 'level', name: status.level, text: status.summary }]
}

export function brokerOf({ broker = '' }: Readonly<Record<string, string>>): number | undefined {
  return broker === '' ? undefined : Number(broker)
}
