/** The statistics, budgets and tables of `npm run bench -- peers`. */
import type { PaceCost, PhaseResult, Refreshes } from './measure.ts'
import type { Second } from './outage.ts'
import { formatSpread, formatTable, spreadOf, type Spread } from '../figures.ts'
import { mebibyte } from '../usage.ts'

/** Everything measured in one state of the cluster. */
export interface StateFigures {
  readonly state: 'healthy' | 'outage'
  readonly partitions: number
  /** According to Kafka's own metadata. */
  readonly leaderless: number
  readonly refreshes: Refreshes
  readonly alert: PaceCost
  readonly calm: PaceCost
  readonly ours: Figures
  readonly peer: Figures
  /** A lower bound for the requests in one scrape. Undefined if they cannot be counted. */
  readonly peerRequests: number | undefined
}

/** One exporter in one state. */
export interface Figures {
  readonly name: string
  readonly scrapeMs: Spread | undefined
  readonly errors: readonly string[]
  /** This field and the next three describe the last successful scrape. */
  readonly bytes: number | undefined
  readonly series: number | undefined
  readonly leaderSeries: number | undefined
  readonly namedLeaders: number | undefined
  readonly cpuMsPerScrape: number
  readonly cpuSecondsPerMinute: number
  readonly scrapesPerMinute: number
  readonly rssBytes: number
  readonly peakBytes: number
}

export function figuresOf(result: PhaseResult): Figures {
  const { name, scrapes, seconds, cpuSeconds, scrapeCpuSeconds, end } = result
  const answer = scrapes.findLast((exporter) => exporter.answer !== undefined)?.answer
  return {
    name,
    scrapeMs: spreadOf(scrapes.map(({ tookMs }) => tookMs)),
    errors: scrapes.flatMap(({ error }) => error ?? []),
    bytes: answer?.bytes,
    series: answer?.series,
    leaderSeries: answer?.leaderSeries,
    namedLeaders: answer?.namedLeaders,
    cpuMsPerScrape: (scrapeCpuSeconds * 1_000) / scrapes.length,
    cpuSecondsPerMinute: (cpuSeconds * 60) / seconds,
    scrapesPerMinute: (scrapes.length * 60) / seconds,
    rssBytes: end.rssBytes,
    peakBytes: end.peakBytes,
  }
}

interface Budget {
  readonly what: string
  /** Undefined if the measurement failed, which counts as a missed budget. */
  readonly measured: number | undefined
  readonly bound: number
  readonly kind: 'at least' | 'at most'
}

const timesFaster = { healthy: 20, outage: 200 } as const
const timesFasterScrape = { healthy: 100, outage: 1_000 } as const
/** One Metadata, and three ListOffsets for each broker: log start offset, high watermark and log end offset. */
const requestsOfRefresh = 10
const probes = 3

export function budgetsOf(states: readonly StateFigures[]): readonly Budget[] {
  return states.flatMap((figures) => [
    {
      what: `${figures.state}: kafka_exporter's scrape / our refresh`,
      measured: ratio(figures.peer.scrapeMs?.median, figures.refreshes.time?.median),
      bound: timesFaster[figures.state],
      kind: 'at least' as const,
    },
    {
      what: `${figures.state}: requests per refresh`,
      measured: total(figures.refreshes.topologyRequests, figures.refreshes.offsetsRequests),
      bound: requestsOfRefresh,
      kind: 'at most' as const,
    },
    {
      what: `${figures.state}: requests to probe every broker once`,
      measured: figures.refreshes.probes,
      bound: probes,
      kind: 'at most' as const,
    },
  ])
}

export function scrapeBudget({ state, peer, ours }: StateFigures): Budget {
  const measured = ratio(peer.scrapeMs?.median, ours.scrapeMs?.median)
  return {
    what: `${state}: kafka_exporter's scrape / ours`,
    measured,
    bound: timesFasterScrape[state],
    kind: 'at least',
  }
}

/** The budget for peak memory: the limit in Strimzi's example for kafka_exporter. */
export function memoryBudget(peakBytes: number): Budget {
  return { what: 'peak RSS in MiB', measured: peakBytes / mebibyte, bound: 128, kind: 'at most' }
}

export function isMet({ measured, bound, kind }: Budget): boolean {
  if (measured === undefined) return false
  return kind === 'at least' ? measured >= bound : measured <= bound
}

function ratio(dividend: number | undefined, divisor: number | undefined): number | undefined {
  return dividend === undefined || divisor === undefined || divisor === 0 ? undefined : dividend / divisor
}

function total(a: number | undefined, b: number | undefined): number | undefined {
  return a === undefined || b === undefined ? undefined : a + b
}

export function formatState(figures: StateFigures): readonly string[] {
  const { state, partitions, leaderless, refreshes, alert, calm, ours, peer, peerRequests } = figures
  const requests = [refreshes.topologyRequests, refreshes.offsetsRequests, refreshes.probes].map(count)
  const atLeast = peerRequests === undefined ? 'not counted' : `at least ${peerRequests} a scrape`
  const row = (what: string, of: (exporter: Figures) => string): string[] => [what, of(ours), of(peer)]
  return [
    `${state}: ${partitions} partitions, ${leaderless} without a leader`,
    ...formatTable([
      ['', ours.name, peer.name],
      row('scrape, min / median / max', ({ scrapeMs }) => formatSpread(scrapeMs)),
      ['refresh, min / median / max', formatSpread(refreshes.time), 'in the scrape'],
      row('scrapes without an answer', ({ errors, scrapeMs }) => `${errors.length} of ${scrapeMs?.count ?? 0}`),
      row('bytes', ({ bytes }) => count(bytes)),
      row('series', ({ series }) => count(series)),
      row(
        'leader series (naming a broker)',
        (exporter) => `${count(exporter.leaderSeries)} (${count(exporter.namedLeaders)})`,
      ),
      row('leader series missing', ({ leaderSeries }) => count(leaderSeries && partitions - leaderSeries)),
      ['requests per refresh', `${requests[0]} Metadata + ${requests[1]} ListOffsets + ${requests[2]} probes`, atLeast],
      row('CPU in a scrape', ({ cpuMsPerScrape }) => `${cpuMsPerScrape.toFixed(0)} ms`),
      row('CPU a minute, calm', (exporter) => {
        return `${exporter.cpuSecondsPerMinute.toFixed(2)} s (${exporter.scrapesPerMinute.toFixed(1)} scrapes)`
      }),
      ['CPU not scraped, alert pace', `${percent(alert.cpuShare)}, ${polls(alert.topologyPollsPerMinute)}`, ''],
      ['CPU not scraped, calm pace', `${percent(calm.cpuShare)}, ${polls(calm.topologyPollsPerMinute)}`, ''],
      row('RSS (peak)', ({ rssBytes, peakBytes }) => `${mebibytes(rssBytes)} (${mebibytes(peakBytes)}) MiB`),
    ]),
    ...[ours, peer].flatMap(({ name, errors }) => [...new Set(errors)].map((error) => `${name}: ${error}`)),
  ]
}

export function formatSeconds(seconds: readonly Second[]): readonly string[] {
  return formatTable([
    ['after the kill', 'Kafka: leaderless', 'ours: brokers up', 'unavailable', 'leaderless', 'kafka_exporter'],
    ...seconds.map(({ second, kafkaLeaderless, ours, peer }) => [
      `+${second} s`,
      count(kafkaLeaderless),
      count(ours?.brokersUp),
      count(ours?.unavailable),
      count(ours?.leaderless),
      peer,
    ]),
  ])
}

export function formatBudgets(budgets: readonly Budget[]): readonly string[] {
  return formatTable([
    ['budget', 'measured', 'bound', ''],
    ...budgets.map((budget) => [
      budget.what,
      count(budget.measured),
      `${budget.kind} ${budget.bound}`,
      isMet(budget) ? 'met' : 'MISSED',
    ]),
  ])
}

function count(value: number | undefined): string {
  if (value === undefined) return '-'
  return Number.isInteger(value) ? String(value) : value.toFixed(value < 100 ? 1 : 0)
}

function percent(share: number): string {
  return `${(share * 100).toFixed(2)} % of a core`
}

function polls(perMinute: number): string {
  return `${perMinute.toFixed(0)} topology polls a minute`
}

function mebibytes(bytes: number): string {
  return (bytes / mebibyte).toFixed(0)
}
