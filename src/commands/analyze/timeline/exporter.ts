/**
 * Reads the exporter's own log as an outside view of the cluster: which servers stopped responding, when the quorum was
 * lost, and when partitions were unavailable.
 */
import { exitCauseText } from '../../../answers/incidents/exit-cause-text.ts'
import type { KindName } from '../../../answers/journal/kinds.ts'
import type { TimedEvent, ParsedLogs } from '../parsed-logs.ts'
import { hostOf, type ProcessResolver } from './processes.ts'
import type { LoggedProcess, QuorumLoss } from './types.ts'
import { openEnd } from './timing.ts'

/** A period in which a server did not respond to the exporter. */
export interface ExporterOutage {
  readonly kind: 'broker' | 'zookeeper' | 'controller'
  /** The broker id, or `host:port` for other servers. */
  readonly name: string
  readonly host: string
  from: number
  backAt: number | undefined
  /** Why the first probe failed: `refused`, `timeout`, ... */
  readonly reason: string
  /**
   * True if the process had exited. Either its host refused connections, or the exporter's failover record shows an
   * exit.
   */
  hasExited: boolean
  /** The fields of the exporter's failover record: `cause`, `lost_at`, `given_up_at`, ... */
  record: Readonly<Record<string, string>>
  /** The line that reports that the broker's ZooKeeper session ended, or that it is missing from the KRaft quorum. */
  clusterNotice: TimedEvent | undefined
  /** There was no quorum at the time, so a controlled shutdown would have been impossible. */
  isWithoutQuorum: boolean
  /**
   * True if the exporter had reached the server since the exporter's own start. The outage then cannot be older than
   * the exporter process.
   */
  readonly hadResponded: boolean
  /** The exporter process that logged this outage has since been restarted. */
  isFromEarlierProcess: boolean
  /** The simultaneous outage of the broker on the same host. */
  colocatedBroker: ExporterOutage | undefined
  readonly lines: TimedEvent[]
}

interface Span {
  readonly from: number
  until: number | undefined
  readonly proof: TimedEvent[]
}

export interface ExporterView {
  readonly exporterOutages: readonly (readonly [LoggedProcess, ExporterOutage])[]
  /**
   * Periods in which the exporter reached no broker. They are not reported as broker failures, because the exporter
   * itself may have been cut off.
   */
  readonly alone: readonly Span[]
  readonly quorumLosses: readonly QuorumLoss[]
  /** Periods in which partitions had no reachable leader. */
  readonly unavailable: readonly Span[]
  /** Periods in which writes with acks=all were stalled. */
  readonly stalled: readonly Span[]
  /**
   * Periods in which writes still failed after an `unavailable` or `stalled` period had ended, for example because
   * partitions were under min ISR.
   */
  readonly unwritable: readonly Span[]
}

/** The longest delay between an event and the exporter's log line about it. */
const logDelayMs = 5_000
/** A broker that shuts down closes its session up to this long before it closes its port. */
const shutdownMs = 10_000
/** An outage shorter than this is ignored, unless other evidence confirms it. */
const minOutageMs = 5_000
/** When the exporter's own network fails, it notices all unreachable servers within this time. */
const detectionSpreadMs = 30_000

export const isOf = ({ event }: TimedEvent, ...kinds: readonly KindName[]): boolean =>
  kinds.some((kind) => event === `exporter_${kind}`)

/** Whether the cluster also noticed the outage. */
export const isNoticedByCluster = ({ clusterNotice, record, colocatedBroker }: ExporterOutage): boolean =>
  clusterNotice !== undefined ||
  record['given_up_at'] !== undefined ||
  (colocatedBroker !== undefined && isProven(colocatedBroker))

/**
 * Whether the outage has evidence beyond a timeout: a known cause, a refused connection, or confirmation by the
 * cluster.
 */
export function isProven(exporterOutage: ExporterOutage): boolean {
  const { cause = 'unknown' } = exporterOutage.record
  // For a quorum member, the cause `unreachable` is no proof, because the exporter's own network may be at fault.
  const hasKnownCause = cause !== 'unknown' && (cause !== 'unreachable' || exporterOutage.kind === 'broker')
  return hasKnownCause || exporterOutage.hasExited || isNoticedByCluster(exporterOutage)
}

/** The exit cause in the failover record, if any. If this release has no text for the cause, returns its name. */
export function recordedExitCause({ record: { reason } }: ExporterOutage): string | undefined {
  if (reason === undefined) return undefined
  return Object.hasOwn(exitCauseText, reason)
    ? exitCauseText[reason as keyof typeof exitCauseText]()
    : reason.replaceAll('_', ' ')
}

export function exporterViewOf({ events, files }: ParsedLogs, processes: ProcessResolver): ExporterView {
  const exporterEvents = events.filter(({ event }) => event.startsWith('exporter_'))
  const all = outagesIn(exporterEvents).filter(
    (exporterOutage) => isProven(exporterOutage) || isOngoingAt(exporterOutage, exporterOutage.from + minOutageMs),
  )
  const isIn = (from: number, { from: begin, until = openEnd }: Span): boolean =>
    from >= begin - detectionSpreadMs && from <= until
  const alone = spansOf(exporterEvents, ['no_broker_answers'], 'cluster_answers').filter(
    (span) =>
      !all.some(
        (exporterOutage) =>
          (exporterOutage.hasExited || isNoticedByCluster(exporterOutage)) && isIn(exporterOutage.from, span),
      ),
  )
  const isHidden = ({ from }: { readonly from: number }): boolean => alone.some((span) => isIn(from, span))
  const hasServers = files.some(({ roles }) => roles.includes('zookeeper'))
  // KRaft node ids are unique. So if the quorum leader has the same id as a broker, the cluster runs in combined mode.
  const ids = new Set(exporterEvents.map(({ facts }) => facts?.['broker'] ?? ''))
  const isCombined = exporterEvents.some(
    (event) => isOf(event, 'quorum_leader') && ids.has(event.facts?.['leader'] ?? ''),
  )
  const processOf = ({ kind, name, colocatedBroker }: ExporterOutage): LoggedProcess | undefined => {
    if (kind === 'broker') return processes.kafka(Number(name))
    // Do not list a controller separately if it failed together with a broker in the same process or on the same host.
    if (kind === 'controller') return colocatedBroker || isCombined ? undefined : { role: 'node', id: undefined, name }
    const id = processes.serverAt(name) ?? (hasServers ? undefined : colocatedBroker && Number(colocatedBroker.name))
    return { role: 'zookeeper', id, name }
  }
  const lost = spansOf(
    exporterEvents,
    ['quorum_lost', 'quorum_lost_kafka_serves', 'quorum_lost_not_needed'],
    'quorum_back',
  )
  for (const exporterOutage of all)
    exporterOutage.isWithoutQuorum = lost.some(
      ({ from, until = openEnd }) => from <= exporterOutage.from + logDelayMs && exporterOutage.from <= until,
    )
  return {
    exporterOutages: all.flatMap((exporterOutage) => {
      const process = isHidden(exporterOutage) ? undefined : processOf(exporterOutage)
      return process === undefined ? [] : [[process, exporterOutage] as const]
    }),
    alone,
    quorumLosses: lost
      .filter((span) => !isHidden(span))
      .map((span) => {
        const system = span.proof[0]?.facts?.['kind'] === 'kraft' ? 'kraft' : 'zookeeper'
        return { ...span, system, kind: 'lost', seenBy: undefined }
      }),
    unavailable: spansOf(exporterEvents, ['partitions_unavailable'], 'partitions_available'),
    stalled: spansOf(exporterEvents, ['writes_stalled'], 'writes_resumed'),
    unwritable: unwritableSpansOf(exporterEvents),
  }
}

/**
 * Finds periods in the events. A period starts at an event whose kind is in `begins`, and stops at the next event of
 * kind `end`.
 */
function spansOf(events: readonly TimedEvent[], begins: readonly KindName[], end: KindName): Span[] {
  const spans: Span[] = []
  for (const event of events) {
    const last = spans.at(-1)
    const isOpen = last !== undefined && last.until === undefined
    const isBegin = isOf(event, ...begins)
    if (!isOpen && isBegin) spans.push({ from: event.at, until: undefined, proof: [event] })
    if (!isOpen || !(isBegin || isOf(event, end))) continue
    last.proof.push(event)
    if (!isBegin) last.until = event.at
  }
  return spans
}

/**
 * The periods in which partitions rejected writes. Each begins at a line whose field `unwritable` gives the number of
 * partitions.
 */
function unwritableSpansOf(events: readonly TimedEvent[]): Span[] {
  const spans: Span[] = []
  for (const [index, event] of events.entries()) {
    const last = spans.at(-1)
    const isBegin = event.facts?.['unwritable'] !== undefined
    if (last !== undefined && (isBegin || isOf(event, 'partitions_writable'))) last.until ??= event.at
    // A restarted exporter does not log the end of a period that its previous process saw. So end the period at the
    // last line before the restart.
    if (last !== undefined && event.event === 'exporter_listening') last.until ??= events[index - 1]?.at
    if (isBegin) spans.push({ from: event.at, until: undefined, proof: [event] })
  }
  return spans
}

/** Whether the failover record says that the process exited. Undefined if its cause is unknown. */
const hasExitedPerRecord = ({ cause = 'unknown' }: ExporterOutage['record']): boolean | undefined =>
  cause === 'unknown' ? undefined : cause === 'crash' || cause === 'clean_stop'

/** The outages in the exporter's events, in time order. */
function outagesIn(events: readonly TimedEvent[]): ExporterOutage[] {
  const tracker = new OutageTracker(events[0]?.at ?? 0)
  // Right after its start, the exporter logs a broker's address but not its id. So look the id up in later lines.
  const ids = new Map(events.flatMap(({ facts: { address, broker } = {} }) => (broker ? [[address, broker]] : [])))
  for (const event of events) {
    const { address = '', broker = ids.get(address), voters = '' } = event.facts ?? {}
    if (event.event === 'exporter_listening') tracker.exporterStarted(event)
    else if (isOf(event, 'server_lost', 'server_back', 'server_removed')) tracker.failoverRecorded(event)
    else if (isOf(event, 'session_closed', 'session_expired', 'voters_absent'))
      tracker.clusterNoticed((broker ?? voters).split(','), event)
    else if (isOf(event, 'zookeeper_silent')) tracker.stoppedResponding('zookeeper', address, event)
    else if (isOf(event, 'zookeeper_answers')) tracker.responded('zookeeper', address, event)
    else if (broker === undefined) continue
    else if (isOf(event, 'broker_silent')) tracker.stoppedResponding('broker', broker, event)
    else if (isOf(event, 'broker_answers')) tracker.responded('broker', broker, event)
  }
  linkColocatedBrokers(tracker.exporterOutages, events)
  return tracker.exporterOutages
}

/** Links the outage of a quorum member to a simultaneous outage of the only broker on its host. */
function linkColocatedBrokers(exporterOutages: readonly ExporterOutage[], events: readonly TimedEvent[]): void {
  const probes = events.filter((event) => isOf(event, 'broker_answers', 'broker_silent'))
  const brokerHosts = [...new Set(probes.flatMap(({ facts }) => facts?.['address'] ?? []))].map(hostOf)
  for (const exporterOutage of exporterOutages) {
    if (exporterOutage.kind === 'broker' || brokerHosts.filter((host) => host === exporterOutage.host).length !== 1)
      continue
    exporterOutage.colocatedBroker = exporterOutages.find(
      ({ kind, host, from }) =>
        kind === 'broker' && host === exporterOutage.host && Math.abs(from - exporterOutage.from) <= logDelayMs,
    )
  }
}

/** Builds outages from the exporter's log lines, which must arrive in time order. */
class OutageTracker {
  readonly exporterOutages: ExporterOutage[] = []
  /** For each broker id, the latest line showing that the cluster noticed the broker's failure. */
  readonly #noticed = new Map<string, TimedEvent>()
  #startedAt: number

  constructor(startedAt: number) {
    this.#startedAt = startedAt
  }

  /**
   * Handles the outages that were ongoing when the exporter restarted, because the new exporter process will not log
   * their end. It logs nothing about healthy ZooKeeper servers, and it does not know about controllers that are down.
   */
  exporterStarted({ at, file }: TimedEvent): void {
    this.#startedAt = at
    for (const exporterOutage of this.exporterOutages) {
      if (exporterOutage.lines[0]?.file !== file) continue
      // Assume that the server is back. If it is still down, the new process soon logs that, which reopens the outage.
      if (exporterOutage.kind === 'zookeeper') exporterOutage.backAt ??= at + logDelayMs
      exporterOutage.isFromEarlierProcess ||= exporterOutage.kind === 'controller'
    }
  }

  failoverRecorded(event: TimedEvent): void {
    const { facts = {} } = event
    const lostAt = Date.parse(facts['lost_at'] ?? '')
    const exporterOutage = this.#findOrOpen(
      facts['kind'] as ExporterOutage['kind'],
      facts['member'] ?? '',
      lostAt,
      event,
    )
    exporterOutage.from = Math.min(exporterOutage.from, lostAt)
    exporterOutage.record = facts
    exporterOutage.hasExited = hasExitedPerRecord(facts) ?? exporterOutage.hasExited
    if (facts['back_at'] !== undefined) exporterOutage.backAt ??= Date.parse(facts['back_at'])
    exporterOutage.lines.push(event)
  }

  clusterNoticed(brokers: readonly string[], event: TimedEvent): void {
    for (const id of brokers) {
      this.#noticed.set(id, event)
      const exporterOutage = this.#newest('broker', id)
      if (exporterOutage !== undefined && isOngoingAt(exporterOutage, event.at)) exporterOutage.clusterNotice = event
    }
  }

  stoppedResponding(kind: ExporterOutage['kind'], name: string, event: TimedEvent): void {
    const exporterOutage = this.#findOrOpen(kind, name, event.at, event)
    exporterOutage.hasExited ||=
      event.facts?.['reason'] === 'refused' && hasExitedPerRecord(exporterOutage.record) !== false
    exporterOutage.backAt = undefined
    if (exporterOutage.lines.length === 0) exporterOutage.lines.push(event)
  }

  responded(kind: ExporterOutage['kind'], name: string, event: TimedEvent): void {
    const exporterOutage = this.#newest(kind, name)
    if (exporterOutage === undefined || exporterOutage.backAt !== undefined) return
    exporterOutage.backAt = event.at
    exporterOutage.lines.push(event)
  }

  #newest(kind: ExporterOutage['kind'], name: string): ExporterOutage | undefined {
    return this.exporterOutages.findLast(
      (exporterOutage) =>
        exporterOutage.kind === kind && exporterOutage.name === name && !exporterOutage.isFromEarlierProcess,
    )
  }

  #findOrOpen(kind: ExporterOutage['kind'], name: string, from: number, event: TimedEvent): ExporterOutage {
    const known = this.#newest(kind, name)
    if (known !== undefined && isOngoingAt(known, from)) {
      // If a failover record starts later than the ongoing outage, treat it as a new outage. The server may have
      // recovered in between, which a log at level warn does not show.
      // The exception is a record that starts just after an exporter restart. It continues the ongoing outage, because
      // the new exporter process cannot know when that outage really began.
      const isNewFailure = isOf(event, 'server_lost') && from - Math.max(known.from, this.#startedAt) > logDelayMs
      if (!isNewFailure) return known
    }
    const { address = name, reason = 'no response' } = event.facts ?? {}
    const noticed = kind === 'broker' ? this.#noticed.get(name) : undefined
    const exporterOutage: ExporterOutage = {
      kind,
      name,
      host: hostOf(address),
      from,
      backAt: undefined,
      reason,
      hasExited: false,
      record: {},
      clusterNotice: noticed !== undefined && noticed.at >= from - shutdownMs ? noticed : undefined,
      isWithoutQuorum: false,
      hadResponded: from - this.#startedAt > detectionSpreadMs,
      colocatedBroker: undefined,
      isFromEarlierProcess: false,
      lines: [],
    }
    this.exporterOutages.push(exporterOutage)
    return exporterOutage
  }
}

const isOngoingAt = ({ backAt = openEnd }: ExporterOutage, at: number): boolean => at <= backAt
