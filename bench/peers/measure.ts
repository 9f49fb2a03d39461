/** Measures an exporter from outside: scrape time, CPU, memory and the number of requests to Kafka. */
import { execFile } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { promisify } from 'node:util'
import { Metrics, parseExposition } from '../../testbed/drills/exposition.ts'
import type { Exporter } from '../../testbed/exporter/exporter.ts'
import { fetchText } from '../../testbed/exporter/fetch-text.ts'
import { sum, spreadOf, type Spread } from '../figures.ts'
import { usageOf, type Usage } from '../usage.ts'

/** Much longer than Prometheus' default of 10 s, so that slow scrapes can be measured. */
const scrapeDeadlineMs = 60_000

export interface Scrape {
  readonly tookMs: number
  readonly answer: Answer | undefined
  /** Why there is no answer. */
  readonly error: string | undefined
}

interface Answer {
  readonly bytes: number
  readonly series: number
  /** The number of partitions with a leader series, including those with leader -1. */
  readonly leaderSeries: number
  /** The number of partitions whose leader is not -1. */
  readonly namedLeaders: number
  readonly metrics: Metrics
}

/** One uncompressed scrape, timed until its last byte. Parsing is not included. Never rejects. */
export async function scrape(url: string, deadlineMs = scrapeDeadlineMs): Promise<Scrape> {
  const startedAt = performance.now()
  const signal = AbortSignal.timeout(deadlineMs)
  try {
    const text = await fetchText(url, false, signal)
    const tookMs = performance.now() - startedAt
    return { tookMs, answer: answerOf(text), error: undefined }
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error)
    const why = signal.aborted ? `no answer within ${deadlineMs / 1_000} s` : message
    return { tookMs: performance.now() - startedAt, answer: undefined, error: why }
  }
}

/** Throws if the text is not a valid exposition. */
export function answerOf(text: string): Answer {
  const exposition = parseExposition(text)
  const metrics = new Metrics(exposition)
  const leaders = metrics.all('kafka_topic_partition_leader')
  return {
    bytes: Buffer.byteLength(text),
    series: exposition.series.size,
    leaderSeries: leaders.length,
    namedLeaders: leaders.filter(({ value }) => value >= 0).length,
    metrics,
  }
}

const packetsEveryMs = 50

/** Connection -> the number of data segments sent on it. */
type Sent = ReadonlyMap<string, number>

/**
 * Parses `ss --tcp --info --oneline` for one process's connections to the brokers. On loopback each Kafka request is
 * one segment, so segments count the requests of an exporter that has no such metric.
 */
export function parseSegments(output: string, pid: number, ports: ReadonlySet<number>): Sent {
  const connections = output.split('\n').flatMap((line): [string, number][] => {
    const [, , , local = '', remote = ''] = line.trim().split(/\s+/)
    const sent = /\bdata_segs_out:(\d+)/.exec(line)?.[1]
    const port = Number(remote.slice(remote.lastIndexOf(':') + 1))
    if (!line.includes(`,pid=${pid},`) || !ports.has(port)) return []
    return [[`${local} ${remote}`, Number(sent ?? 0)]]
  })
  return new Map(connections)
}

/** Merges a later sample into `seen`. Segments sent just before a connection closes are missed. */
export function mergeSent(seen: Map<string, number>, now: Sent): void {
  for (const [connection, sent] of now) seen.set(connection, Math.max(sent, seen.get(connection) ?? 0))
}

/** A lower bound for the number of segments sent since `before`. */
export function segmentsSince(before: Sent, seen: Sent): number {
  return sum([...seen].map(([connection, sent]) => sent - (before.get(connection) ?? 0)))
}

/**
 * A lower bound for the requests that a process sends during `work`. Samples continuously, because the process may
 * close its connections. Sampling slows the process down, so measure nothing else meanwhile. Undefined without
 * iproute2's `ss`.
 */
export async function requestsDuring(
  pid: number,
  ports: ReadonlySet<number>,
  work: Promise<unknown>,
): Promise<number | undefined> {
  const before = await segmentsOf(pid, ports)
  const seen = new Map(before)
  const end = work.then(() => true)
  do {
    const now = await segmentsOf(pid, ports)
    if (before === undefined || now === undefined) return undefined
    mergeSent(seen, now)
  } while (!(await Promise.race([end, sleep(packetsEveryMs, false)])))
  return segmentsSince(before, seen)
}

async function segmentsOf(pid: number, ports: ReadonlySet<number>): Promise<Sent | undefined> {
  try {
    const { stdout } = await promisify(execFile)('ss', ['-tinpHO'], { timeout: 10_000, maxBuffer: 16 * 1024 * 1024 })
    return parseSegments(stdout, pid, ports)
  } catch {
    return undefined
  }
}

type SourceName = 'topology' | 'offsets' | 'liveness'

/** What one scrape of our exporter reports about a source. */
export interface SourceSample {
  /** The time of the source's last successful poll, which identifies that poll. */
  readonly polledAt: number
  readonly tookMs: number
  /** Requests sent since the start, without those that set up a connection. */
  readonly sent: number
}

const apiOf: Readonly<Record<SourceName, string>> = {
  topology: 'Metadata',
  offsets: 'ListOffsets',
  liveness: 'Metadata',
}

/** Undefined before the source's first poll. */
export function sampleOf(metrics: Metrics, source: SourceName): SourceSample | undefined {
  const polledAt = metrics.value('kafka_ha_source_last_success_timestamp_seconds', { source })
  const seconds = metrics.value('kafka_ha_source_duration_seconds', { source })
  const sent = metrics.value('kafka_ha_requests_total', { source, api: apiOf[source] })
  if (polledAt === undefined || seconds === undefined || sent === undefined) return undefined
  return { polledAt, tookMs: seconds * 1_000, sent }
}

/** One sample for each poll that completed during the observation. */
export function pollsIn(samples: readonly SourceSample[]): readonly SourceSample[] {
  return samples.filter(({ polledAt }, i) => i > 0 && polledAt !== samples[i - 1]?.polledAt)
}

/**
 * The requests per round, where a round is `pollsPerRound` polls. Counts only whole rounds between two completed polls.
 * Undefined if there are too few polls.
 */
export function requestsPerPoll(polls: readonly SourceSample[], pollsPerRound = 1): number | undefined {
  const whole = Math.floor((polls.length - 1) / pollsPerRound)
  const first = polls[0]
  const last = polls[whole * pollsPerRound]
  if (whole < 1 || first === undefined || last === undefined) return undefined
  return (last.sent - first.sent) / whole
}

/**
 * The durations of refreshes. A refresh is a topology poll plus an offsets poll: the work that kafka_exporter does
 * within a scrape.
 */
export function refreshSpread(topology: readonly SourceSample[], offsets: readonly SourceSample[]): Spread | undefined {
  const sums = offsets.flatMap((poll) => {
    const before = topology.filter(({ polledAt }) => polledAt <= poll.polledAt).at(-1)
    return before === undefined ? [] : [before.tookMs + poll.tookMs]
  })
  return spreadOf(sums)
}

/** Our exporter's background refreshes, as derived from its own metrics. */
export interface Refreshes {
  readonly time: Spread | undefined
  /** Requests per poll. */
  readonly topologyRequests: number | undefined
  readonly offsetsRequests: number | undefined
  /** The requests needed to probe every broker once, which takes two liveness polls. */
  readonly probes: number | undefined
}

const sampleEveryMs = 200
const livenessPollsPerRound = 2
const sampleDeadlineMs = 5_000

/** Scrapes until `wanted` refreshes have been seen or `deadlineMs` has passed. The result does not depend on the pace. */
export async function watchRefreshes(url: string, wanted: number, deadlineMs: number): Promise<Refreshes> {
  const samples: Record<SourceName, SourceSample[]> = { topology: [], offsets: [], liveness: [] }
  const end = performance.now() + deadlineMs
  while (pollsIn(samples.offsets).length < wanted && performance.now() < end) {
    const { answer } = await scrape(url, sampleDeadlineMs)
    for (const source of ['topology', 'offsets', 'liveness'] as const) {
      const sample = answer && sampleOf(answer.metrics, source)
      if (sample !== undefined) samples[source].push(sample)
    }
    await sleep(sampleEveryMs)
  }
  const topology = pollsIn(samples.topology)
  const offsets = pollsIn(samples.offsets)
  return {
    time: refreshSpread(topology, offsets),
    topologyRequests: requestsPerPoll(topology),
    offsetsRequests: requestsPerPoll(offsets),
    probes: requestsPerPoll(pollsIn(samples.liveness), livenessPollsPerRound),
  }
}

/** The cost of background polling alone, without scrapes. */
export interface PaceCost {
  readonly topologyPollsPerMinute: number
  readonly cpuShare: number
}

/** The most topology polls a minute that count as calm pace. Calm pace makes about 12, alert pace 120. */
const maxCalmPollsPerMinute = 25
const paceSampleMs = 6_000

export async function paceCost(ours: Exporter, seconds: number): Promise<PaceCost> {
  const before = await topologyPolls(ours)
  const startedAt = performance.now()
  const use = usageOf(ours.pid)
  await sleep(seconds * 1_000)
  const cpuSeconds = usageOf(ours.pid).cpuSeconds - use.cpuSeconds
  const tookMs = performance.now() - startedAt
  const polls = (await topologyPolls(ours)) - before
  return { topologyPollsPerMinute: (polls * 60_000) / tookMs, cpuShare: (cpuSeconds * 1_000) / tookMs }
}

/** Waits for calm pace, which begins 60 s after the last change. Rejects after the deadline. */
export async function untilCalm(ours: Exporter, deadlineMs: number): Promise<void> {
  const end = performance.now() + deadlineMs
  while ((await paceCost(ours, paceSampleMs / 1_000)).topologyPollsPerMinute > maxCalmPollsPerMinute) {
    if (performance.now() > end) throw new Error(`ours was not calm within ${deadlineMs / 1_000} s`)
  }
}

/** The number of topology polls so far. Each poll sends one Metadata request. */
async function topologyPolls(ours: Exporter): Promise<number> {
  const { answer, error } = await scrape(ours.url)
  const sample = answer && sampleOf(answer.metrics, 'topology')
  if (sample === undefined) throw new Error(`our exporter reports no request count: ${error ?? 'no such series'}`)
  return sample.sent
}

/** The measurements of one exporter in one phase. */
export interface PhaseResult {
  readonly name: string
  readonly scrapes: readonly Scrape[]
  /** The duration of the whole phase, including the time between scrapes. */
  readonly seconds: number
  readonly cpuSeconds: number
  /** The CPU time used during scrapes. */
  readonly scrapeCpuSeconds: number
  readonly end: Usage
}

/**
 * Scrapes the exporters one after the other, `rounds` times. A round starts every `everyMs`, or later if the previous
 * round overran.
 */
export async function runPhase(
  exporters: readonly Exporter[],
  rounds: number,
  everyMs: number,
): Promise<readonly PhaseResult[]> {
  const startedAt = performance.now()
  const running = exporters.map((exporter) => new PhaseRun(exporter))
  for (let round = 1; round <= rounds; round++) {
    for (const phase of running) await phase.scrape()
    await sleep(Math.max(0, startedAt + round * everyMs - performance.now()))
  }
  return running.map((phase) => phase.result())
}

class PhaseRun {
  readonly #exporter: Exporter
  readonly #startedAt = performance.now()
  readonly #before: Usage
  readonly #scrapes: Scrape[] = []
  #cpu = 0

  constructor(exporter: Exporter) {
    this.#exporter = exporter
    this.#before = usageOf(exporter.pid)
  }

  async scrape(): Promise<void> {
    const { pid, url } = this.#exporter
    const before = usageOf(pid)
    this.#scrapes.push(await scrape(url))
    this.#cpu += usageOf(pid).cpuSeconds - before.cpuSeconds
  }

  result(): PhaseResult {
    const end = usageOf(this.#exporter.pid)
    return {
      name: this.#exporter.name,
      scrapes: this.#scrapes,
      seconds: (performance.now() - this.#startedAt) / 1_000,
      cpuSeconds: end.cpuSeconds - this.#before.cpuSeconds,
      scrapeCpuSeconds: this.#cpu,
      end,
    }
  }
}
