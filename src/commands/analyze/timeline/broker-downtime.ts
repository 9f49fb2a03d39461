/** Works out when each broker served no clients, how long the cluster waited for it, and when all brokers were down. */
import type { ParsedLogs, TimedEvent } from '../parsed-logs.ts'
import type { ProcessResolver } from './processes.ts'
import { between } from './by-time.ts'
import { isCleanStop, type ExplainedOutage } from './causes.ts'
import { earlyFetchOf, type EarlyFetch } from './early-fetch.ts'
import type { LoggedLeadership } from './leadership.ts'
import type { ObservationKind } from './observations.ts'
import { followMs, openEnd, sameEventMs } from './timing.ts'
import type { ProofLine, TotalOutage } from './types.ts'

/** A period in which a broker served no clients. Its times are `openEnd` if the logs end first. */
export interface BrokerDown {
  readonly id: number
  readonly from: number
  readonly until: number
  /**
   * The earliest possible start. It is before `from` if the logs show only a restart. The broker then exited at some
   * time between `earliestFrom` and `from`.
   */
  readonly earliestFrom: number
  /** When the controller removed the broker from the ISRs and moved its leaderships. At most `until`. */
  readonly removedAt: number
  /** Set if the broker may have replicated again before `removedAt`, while it was still in the ISRs. */
  readonly earlyFetch: EarlyFetch | undefined
  /** False if the failure may have begun before `from` or ended after `until`, or `removedAt` is an assumption. */
  readonly isExact: boolean
  /** The broker kept running without its peers, so clients may still have read from it. */
  readonly isCutOff: boolean
  readonly proof: readonly ProofLine[]
}

export interface BrokerDowntime {
  /** In the order of their start. */
  readonly all: readonly BrokerDown[]
  readonly byBroker: ReadonlyMap<number, readonly BrokerDown[]>
  readonly totalOutages: readonly TotalOutage[]
}

/** Events that only a broker logs, and a separate KRaft controller does not. */
const brokerEvent =
  /^(?:kafka_(?:starting|stopped|fetch|isr_|leader_starts|follower_starts|group_)|kraft_(?:local|heartbeat)_)/
/** Events whose `peer` is a broker, and not a separate KRaft controller. */
const brokerPeerEvent = /^(?:kafka_(?:broker_|replica_removed)|kraft_(?:broker_|controlled_shutdown_))/
/** Events that only a KRaft controller logs. */
const controllerEvent = /^kraft_(?:controller_|raft_(?:leader|candidate|prospective))/

/** The leader from which the broker that logged this line replicates, if the line shows it. */
function leaderFetchedIn({ event, text, fields }: TimedEvent): number | undefined {
  if (event === 'kafka_fetcher_added') return fields.leader
  return event.startsWith('kafka_fetch') || text.startsWith('[ReplicaFetcher') ? fields.peer : undefined
}

/**
 * Whether any line shows which brokers hold replicas. If none does, the logs may be those of one broker among many. The
 * failure of every broker that they mention then does not prove a total outage.
 */
const showsReplicas = ({ events }: ParsedLogs): boolean =>
  events.some((event) => event.fields.isr !== undefined || leaderFetchedIn(event) !== undefined)

/** The ids of all brokers that wrote a log or are mentioned in one, ascending. */
export function brokersIn(
  { files, events }: ParsedLogs,
  processes: ProcessResolver,
  { states }: LoggedLeadership,
): number[] {
  const brokers = new Set<number | undefined>()
  const controllers = new Set<number | undefined>()
  for (const event of events) {
    const { event: name, fields, facts } = event
    if (brokerEvent.test(name)) brokers.add(processes.writerOf(event))
    if (controllerEvent.test(name)) controllers.add(processes.writerOf(event))
    if (brokerPeerEvent.test(name) || (!processes.kraft && name.startsWith('kafka_'))) brokers.add(fields.peer)
    brokers.add(leaderFetchedIn(event))
    for (const id of [...(fields.isr ?? []), ...(fields.isrBefore ?? [])]) brokers.add(id)
    if (name.startsWith('exporter_broker_') && facts?.['broker'] !== undefined) brokers.add(Number(facts['broker']))
  }
  for (const ofPartition of states.values()) {
    for (const { leader } of ofPartition) brokers.add(leader)
  }
  for (const { node } of files) if (!controllers.has(node)) brokers.add(node)
  return [...brokers].flatMap((id) => (id !== undefined && id >= 0 ? id : [])).sort((a, b) => a - b)
}

interface Context {
  readonly record: ParsedLogs
  readonly processes: ProcessResolver
  readonly brokers: readonly number[]
}

export function brokerDowntimeOf(outages: readonly ExplainedOutage[], context: Context): BrokerDowntime {
  const { record, brokers } = context
  const hasAllLogs = brokers.every((id) => record.files.some(({ node }) => node === id))
  const endsAt = record.files.reduce((latest, { lastAt = 0 }) => Math.max(latest, lastAt), 0)
  const ofBrokers = outages
    .filter(
      ({ process: { role, id } }) => (role === 'broker' || role === 'node') && id !== undefined && brokers.includes(id),
    )
    // Skip an unconfirmed outage with an unknown cause, because failed connections alone show neither that a broker was
    // down nor for how long.
    .filter(({ isConfirmed, cause }) => isConfirmed || cause.how !== 'unknown')
    .sort((a, b) => a.from - b.from)
  const byBroker = new Map<number, BrokerDown[]>()
  for (const [id = -1, ofBroker] of Map.groupBy(ofBrokers, ({ process }) => process.id)) {
    const downs = ofBroker.map((outage, index): BrokerDown => {
      const isEndUnknown = hasOnlyTimedOut(outage)
      const latestEnd = endOf(outage, ofBroker[index + 1])
      const until = isEndUnknown ? Math.min(latestEnd, lastTimeoutOf(outage)) : latestEnd
      const { from, earliestFrom, isExact, hasHandedOver = false } = startOf(outage, context)
      const loggedRemoval = removalOf(outage)
      const assumedRemoval = hasAllLogs ? until : Math.max(from, Math.min(earliestFrom + maxSessionTimeoutMs, endsAt))
      // After a controlled shutdown, no partition waits for the broker.
      const isAwaited = !hasHandedOver && !isCleanStop(outage.cause) && (hasAllLogs || !wasAlreadyCutOff(outage))
      const removedAt = Math.min(loggedRemoval ?? assumedRemoval, isAwaited ? openEnd : from, until)
      return {
        id,
        from,
        until,
        earliestFrom,
        removedAt,
        earlyFetch: earlyFetchOf(outage, { from, removedAt }, record.events, context.processes),
        isExact: isExact && !isEndUnknown && (loggedRemoval !== undefined || hasAllLogs),
        isCutOff: outage.cause.how === 'cut',
        proof: proofOf(outage),
      }
    })
    byBroker.set(
      id,
      downs.filter(({ from, until }) => from < until),
    )
  }
  const all = [...byBroker.values()].flat().sort((a, b) => a.from - b.from)
  const withoutClients = all.filter(({ isCutOff }) => !isCutOff)
  return { all, byBroker, totalOutages: showsReplicas(record) ? totalOutagesIn(withoutClients, brokers.length) : [] }
}

/**
 * The longest default session timeout. If the controller's log is missing, it is assumed to have removed a failed
 * broker after this time.
 */
const maxSessionTimeoutMs = 18_000

/** Whether the broker's log begins with its connection errors. The cluster may have failed over long before them. */
const wasAlreadyCutOff = ({ ownLog, connectionErrors: [first] }: ExplainedOutage): boolean =>
  ownLog !== undefined && first !== undefined && first.at - ownLog.firstAt < followMs

/** The lines in which a broker that was asked to stop goes on to close its listeners. */
const handoverEnds: ReadonlySet<string> = new Set([
  'kafka_controlled_shutdown_ok',
  'kafka_controlled_shutdown_fail',
  'kafka_stopped',
])

function startOf(
  { process, from, backAt = openEnd, cause, downtime, isOnlyRestart, observations }: ExplainedOutage,
  { record, processes }: Context,
): Pick<BrokerDown, 'from' | 'earliestFrom' | 'isExact'> & { readonly hasHandedOver?: boolean } {
  const isOwn = (event: TimedEvent): boolean =>
    event.component !== 'zookeeper' && processes.writerOf(event) === process.id
  const dropped = observations.find(({ kind }) => kind === 'expired' || kind === 'fenced' || kind === 'removed')
  if (cause.mayBeClean === true) {
    const at = dropped?.at ?? from
    return { from: at, earliestFrom: at, isExact: false, hasHandedOver: true }
  }
  if (cause.how === 'stop') {
    const lines = between(record.events, from, downtime?.start?.at ?? backAt)
    // A broker serves clients until its controlled shutdown is over, and that can take minutes.
    const handover = lines.find((event) => handoverEnds.has(event.event) && isOwn(event))
    const left = handover ?? dropped
    const isUnfinished = cause.isUnfinished === true
    const at = left?.at ?? (isUnfinished ? (downtime?.start?.at ?? openEnd) : from)
    return {
      from: at,
      earliestFrom: at,
      isExact: !isUnfinished,
      hasHandedOver: handover?.event === 'kafka_controlled_shutdown_ok',
    }
  }
  // Whether the broker was repeating an error up to its last line. It would have logged further repeats while it ran,
  // so that last line gives the time of its exit.
  const wasRepeating = (): boolean =>
    between(record.events, from - maxRepeatingMs, from).some(
      (event) => event.repeats > 0 && event.lastAt >= from - lastRepeatMs && isOwn(event),
    )
  if (isOnlyRestart && !wasRepeating()) return { from: downtime?.start?.at ?? from, earliestFrom: from, isExact: false }
  // Peers notice a crash at once, unless none is connected. In that case the first evidence is the end of the broker's
  // session, so the crash happened earlier.
  const isCrashUnlogged = cause.how === 'crash' && dropped !== undefined && Math.abs(dropped.at - from) <= sameEventMs
  if (cause.how === 'frozen' || (cause.how === 'crash' && !isCrashUnlogged))
    return { from, earliestFrom: from, isExact: true }
  // Only a timeout reveals any other failure, so the first line about it is late. Move the start back by the part of
  // the session timeout that must have passed.
  const timeoutMs = dropped?.event.fields.durationMs ?? minSessionTimeoutMs
  const at = dropped === undefined ? from : Math.min(from, dropped.at - Math.round(timeoutMs * missedHeartbeatShare))
  const lastLineAt = isCrashUnlogged ? downtime?.lastLine?.at : undefined
  const earliestFrom = Math.min(from, lastLineAt ?? at)
  return { from: Math.max(at, earliestFrom), earliestFrom, isExact: false }
}

/** The shortest default session timeout of any Kafka version, for lines that do not state it. */
const minSessionTimeoutMs = 6000
/** A broker sends three heartbeats per session timeout, so it had failed for this share of the timeout at its expiry. */
const missedHeartbeatShare = 2 / 3

/** How far back to search for the first line of a series of repeated errors. */
const maxRepeatingMs = 3_600_000
/**
 * An error counts as still repeating for this long after its last repeat. Kafka retries a failed connection at least
 * once a second.
 */
const lastRepeatMs = 2000

/**
 * When the broker's downtime ended. If the broker's own log is missing, the line about its return may be missing too.
 * The broker is then known to be down only until the last line about its failure.
 */
function endOf({ backAt, ownLog, exporterOutage, until }: ExplainedOutage, next: ExplainedOutage | undefined): number {
  if (backAt !== undefined) return backAt
  return ownLog === undefined && exporterOutage === undefined ? until : (next?.from ?? openEnd)
}

/**
 * Whether the only evidence against a running broker is that requests to it timed out. Such a broker was never removed
 * and so logs no return. It is known to be down only until the last timeout.
 */
const hasOnlyTimedOut = (outage: ExplainedOutage): boolean =>
  outage.cause.how === 'silent' &&
  outage.backAt === undefined &&
  outage.exporterOutage === undefined &&
  outage.ownLog !== undefined &&
  outage.ownLog.lastAt > lastTimeoutOf(outage) &&
  removalOf(outage) === undefined

const lastTimeoutOf = ({ from, observations }: ExplainedOutage): number =>
  observations.reduce((last, { kind, event }) => (kind === 'timeout' ? Math.max(last, event.lastAt) : last), from)

/** The lines that show the removal, the most direct first. */
const removalKinds: readonly (readonly ObservationKind[])[] = [
  ['removed', 'fenced', 'leaving'],
  ['offline'],
  ['expired', 'closed'],
]

function removalOf({ observations, exporterOutage, backAt = openEnd }: ExplainedOutage): number | undefined {
  const before = observations.filter(({ at }) => at <= backAt)
  const lines = removalKinds.map((kinds) => before.find(({ kind }) => kinds.includes(kind)))
  return lines.find((line) => line !== undefined)?.at ?? exporterOutage?.clusterNotice?.at
}

/** The line that is closest to the start of the outage. */
function proofOf({ from, observations, downtime }: ExplainedOutage): ProofLine[] {
  const first = observations.find(({ at }) => at >= from - sameEventMs)?.event
  const lines = [first, downtime?.lastLine].filter((line) => line !== undefined)
  return lines.sort((a, b) => Math.abs(a.at - from) - Math.abs(b.at - from)).slice(0, 1)
}

/** `downs` must be in the order of their start. */
function totalOutagesIn(downs: readonly BrokerDown[], brokers: number): TotalOutage[] {
  const outages: TotalOutage[] = []
  const newest = new Map<number, BrokerDown>()
  // Use the earliest possible start, because brokers that crash together may show nothing but their restarts.
  for (const down of downs.toSorted((a, b) => a.earliestFrom - b.earliestFrom)) {
    newest.set(down.id, down)
    if (newest.size < brokers) continue
    const current = [...newest.values()]
    const last = current.reduce((a, b) => (b.from > a.from ? b : a))
    const until = Math.min(...current.map((other) => other.until))
    if (last.from >= until) continue
    const { earliestFrom } = down
    outages.push({ from: last.from, until: until === openEnd ? undefined : until, earliestFrom, proof: last.proof })
  }
  return outages
}
