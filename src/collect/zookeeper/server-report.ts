/**
 * Parses a ZooKeeper server's state and metrics from `mntr`, `srvr` or the AdminServer's `monitor`.
 */
import type { EnsembleServer, ServerState } from '../../model/facts/zookeeper.ts'

/** What a serving ZooKeeper server reports about itself. */
export type ServerReport = Pick<
  EnsembleServer,
  'state' | 'version' | 'zxid' | 'syncedFollowers' | 'peerState' | 'metrics' | 'omitted'
>

const modes: ReadonlyMap<string, ServerState> = new Map([
  ['leader', 'leader'],
  ['follower', 'follower'],
  ['observer', 'observer'],
  ['standalone', 'standalone'],
  ['read-only', 'read_only'],
])

/** Parses `Mode` of `srvr` or `zk_server_state` of `mntr`. Returns undefined for an unknown state. */
function servingState(text: string): ServerState | undefined {
  return modes.get(text.trim().toLowerCase())
}

const decimal = /^[-+]?\d+(?:\.\d+)?(?:[eE][-+]?\d+)?$/

/**
 * Averages are integers up to ZooKeeper 3.5, and decimals in later versions. Returns undefined for NaN and infinity.
 */
function numberIn(text: string): number | undefined {
  if (text.length > 40 || !decimal.test(text)) return undefined
  const value = Number(text)
  return Number.isFinite(value) ? value : undefined
}

/** Returns only the complete lines, because the text after the last newline may be truncated. */
function wholeLines(text: string): readonly string[] {
  return text.split(/\r?\n/).slice(0, -1)
}

/**
 * Parses lines of `zk_key<TAB>value`. A key may contain a znode name with tabs, so the value starts after the last tab.
 * Returns undefined unless the text comes from a serving server.
 */
export function parseMntr(text: string, options: NumbersOptions): ServerReport | undefined {
  const pairs = new Map<string, string>()
  for (const line of wholeLines(text)) {
    const tab = line.lastIndexOf('\t')
    if (tab > 0 && line.startsWith('zk_')) pairs.set(line.slice(3, tab), line.slice(tab + 1).trim())
  }
  return reportOfPairs(pairs, options)
}

/** `pairs` has the keys of `mntr` without the `zk_` prefix, which are also the keys of the AdminServer's `monitor`. */
export function reportOfPairs(pairs: ReadonlyMap<string, string>, options: NumbersOptions): ServerReport | undefined {
  const state = servingState(pairs.get('server_state') ?? '')
  if (state === undefined) return undefined
  const synced = numberIn(pairs.get('synced_followers') ?? '')
  return {
    state,
    version: pairs.get('version'),
    syncedFollowers: state === 'leader' ? synced : undefined,
    peerState: pairs.get('peer_state'),
    ...metricsIn(pairs, options),
  }
}

/** Maps each line of `srvr` to the `mntr` keys of its numbers. */
const mntrKeysBySrvrLine: Readonly<Record<string, readonly string[]>> = {
  'Latency min/avg/max': ['min_latency', 'avg_latency', 'max_latency'],
  Received: ['packets_received'],
  Sent: ['packets_sent'],
  Connections: ['num_alive_connections'],
  Outstanding: ['outstanding_requests'],
  'Node count': ['znode_count'],
  'Proposal sizes last/min/max': ['last_proposal_size', 'min_proposal_size', 'max_proposal_size'],
}

/** Returns undefined unless the text comes from a serving server. */
export function parseSrvr(text: string): ServerReport | undefined {
  const metrics = new Map<string, number>()
  let state: ServerReport['state'] | undefined
  let version: string | undefined
  let zxid: bigint | undefined
  for (const line of wholeLines(text)) {
    const colon = line.indexOf(':')
    const name = line.slice(0, Math.max(0, colon))
    const value = line.slice(colon + 1).trim()
    if (name === 'Mode') state = servingState(value)
    else if (name === 'Zookeeper version') version = value
    else if (name === 'Zxid') zxid = /^0x[0-9a-f]{1,16}$/i.test(value) ? BigInt(value) : undefined
    const keys = Object.hasOwn(mntrKeysBySrvrLine, name) ? (mntrKeysBySrvrLine[name] ?? []) : []
    const parts = value.split('/', 3)
    keys.forEach((key, i) => {
      const known = numberIn(parts[i] ?? '')
      if (known !== undefined) metrics.set(key, known)
    })
  }
  if (state === undefined) return undefined
  return { state, version, zxid, syncedFollowers: undefined, metrics, omitted: 0 }
}

/** Limits the metrics of one server. ZooKeeper 3.9 reports about 550. */
const maxMetrics = 1_500

export interface NumbersOptions {
  /** Whether to keep the metrics for each top-level znode, such as `avg_brokers_read_per_namespace`. */
  readonly perNamespace: boolean
}

const perNamespaceKey = /_per_namespace(_count|_sum)?(\{|$)/

/**
 * Collects up to `maxMetrics` metrics by key, and counts the rest in `omitted`. Keys with labels, such as
 * `jvm_threads_state{state="NEW"}`, are also omitted, because such a key is only one series of a metric. ZooKeeper
 * reports keys with labels when it uses `PrometheusMetricsProvider`.
 */
function metricsIn(
  pairs: Iterable<readonly [string, string]>,
  { perNamespace }: NumbersOptions,
): { readonly metrics: ReadonlyMap<string, number>; readonly omitted: number } {
  const metrics = new Map<string, number>()
  let omitted = 0
  for (const [key, text] of pairs) {
    if (!perNamespace && perNamespaceKey.test(key)) continue
    const value = numberIn(text)
    if (value === undefined || key === '') continue
    const hasLabels = /^[^{]*\{[^=]+="/.test(key)
    if (!hasLabels && (metrics.size < maxMetrics || metrics.has(key))) metrics.set(key, value)
    else omitted++
  }
  return { metrics, omitted }
}
