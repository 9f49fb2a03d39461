/**
 * Chooses a faulty server's repeated error: the line that it has kept logging since its fault began. The advice quotes
 * that line beside the check that it suggests. The line is not a proven cause, and no verdict depends on it. Shared by
 * the exporter and `analyze`.
 */
import { isLostConnection, quoteText, type LoggedError } from '../../model/facts/log-errors.ts'
import type { LogEvent } from '../../model/facts/log-event.ts'
import { quoteOf } from './brokers/exit-quotes.ts'

export interface ErrorCandidate extends LoggedError {
  /**
   * A log rule identifies the line as a warning about the server's own disk or JVM, so neither a peer nor a client has
   * caused it.
   */
  readonly isAboutHost?: boolean
}

/** What the exporter keeps of a faulty server. The times are `mono` ms. */
export interface RepeatedError {
  /** The earliest time at which the fault can have begun. */
  readonly since: number
  readonly lastFaultyAt: number
  readonly line: ErrorCandidate | undefined
  /** The broker from which the faulty one fails to replicate. Set only if `line` is from that leader's log. */
  readonly leader?: number | undefined
  /**
   * The kind of the last `line`. It is kept after the fault has ended, because the same configuration mistake may be
   * made again.
   */
  readonly quotedKind: string | undefined
}

export interface ServerFaultPeriod {
  /** Unix ms. */
  readonly from: number
  readonly until: number
  /** The other servers that are down, by node id, address or host. */
  readonly downPeers: readonly (number | string)[]
  /**
   * The kind of line that was last quoted for this server, in this fault or an earlier one. A line of this kind may be
   * chosen even if it was also logged before `from`, because a fault explains those earlier lines.
   */
  readonly quotedKind?: string | undefined
  /**
   * A single error line counts as repeated. This is for replica fetchers, which give up on a partition after one error.
   */
  readonly isOnceEnough?: boolean
}

/**
 * A line counts as repeated once it was logged `minCount` times over at least `minSpanMs`. The span is needed because
 * one failure is often logged many times at once.
 */
const minCount = 3
const minSpanMs = 5_000
/**
 * The longest gap between two lines of an error that is still repeating. It is longer than Kafka's request timeout,
 * after which a server retries.
 */
export const maxRepeatGapMs = 60_000
/**
 * How long before a fault the warnings about a disk or the JVM may begin. A disk or a JVM slows down for a while before
 * anything fails.
 */
const hostLeadMs = 300_000
/**
 * A line that was also logged within this time before the fault is habitual, and so does not explain the fault. The
 * time covers a daily job.
 */
export const habitMs = 25 * 3_600_000
/**
 * How long a follower's fault can precede its removal from the ISR. Kafka removes it up to 1.5 times
 * replica.lag.time.max.ms after its last fetch.
 */
export const isrDetectionMs = 45_000

export const isRepeated = ({ count, firstAt, lastAt }: ErrorCandidate, until = Infinity): boolean =>
  count >= minCount && Math.min(lastAt, until) - firstAt >= minSpanMs

/**
 * Chooses the repeated error among the lines of one server. Among lines of equal rank the earliest wins, because later
 * ones are often its consequences.
 */
export function repeatedErrorIn(
  lines: readonly ErrorCandidate[],
  period: ServerFaultPeriod,
): ErrorCandidate | undefined {
  const { from, until, downPeers, quotedKind, isOnceEnough = false } = period
  const fitting = lines.filter(mayExplainFault).filter((line) => {
    const isNew = line.firstAt >= from - (line.isAboutHost === true ? hostLeadMs : 0)
    const isFrequent = isRepeated(line, until) || (isOnceEnough && line.level === 'error' && !line.isRoutine)
    // A line that also appeared before the fault, such as those from a scanner's bursts, is habitual. Routine lines are
    // exempt, because they return with every failover, for different reasons.
    const isHabitual = !line.isRoutine && from - (line.earlierAt ?? -Infinity) < habitMs
    const isOfFault = line.lastAt >= from && ((isNew && !isHabitual) || line.kind === quotedKind)
    return isOfFault && isFrequent && !downPeers.some((peer) => isAbout(line, peer))
  })
  return fitting.sort((a, b) => rankOf(a) - rankOf(b) || a.firstAt - b.firstAt || a.line - b.line)[0]
}

function rankOf({ isAboutHost, isRoutine, level }: ErrorCandidate): number {
  if (isAboutHost === true) return 0
  if (isRoutine) return 3
  return level === 'error' ? 1 : 2
}

/**
 * Whether a line may be quoted for a fault. A fatal line may not, because it is reported as an exit cause. A routine
 * line only restates a failover, unless its exception says what fails with a peer.
 */
export function mayExplainFault(line: ErrorCandidate): boolean {
  if (line.level === 'fatal') return false
  const thrown = line.rootCause ?? line.exception
  return !line.isRoutine || (thrown !== undefined && !isLostConnection(thrown) && peersIn(line).length > 0)
}

/** How Kafka and ZooKeeper name a server: `node 2`, `leaderId=2`, `(id: 2 rack: null)`, `channel to 2`. */
const serverId =
  /\b(?:node|broker|voter|(?:leader|source|destination|s)?id|(?:channel|connection) to)[ =:]{1,2}(\d+)\b(?!\.\d)/gi

function peersIn(line: ErrorCandidate): readonly number[] {
  return [...quoteText(line).matchAll(serverId)].map(([, id]) => Number(id)).filter((id) => id !== line.self)
}

function isAbout(line: ErrorCandidate, peer: number | string): boolean {
  if (typeof peer === 'number') return peersIn(line).includes(peer)
  const words = quoteText(line).split(/[^\w.:-]+/)
  // A log may have the qualified name of a host.
  return words.some((word) => word === peer || word.startsWith(`${peer}:`) || word.startsWith(`${peer}.`))
}

function isHostWarning({ level, class: kind, fields }: LogEvent): boolean {
  const isPause = kind === 'lifecycle' && fields.durationMs !== undefined
  return level === 'warn' && (kind === 'disk' || isPause)
}

/**
 * The warnings about a server's disk or JVM, as candidates. They have no exception, so they arrive only as log events,
 * which a sidecar of any release serves.
 */
export function hostWarningsIn(events: readonly LogEvent[]): readonly ErrorCandidate[] {
  const kinds = Map.groupBy(
    events.filter(isHostWarning),
    ({ file, fields, event }) => `${file} ${fields.self} ${event}`,
  )
  return [...kinds.values()].flatMap((all) => {
    // Use only the last unbroken run of warnings, so that a single slow fsync from yesterday does not make today's
    // warnings look old.
    const followsPause = ({ at = 0 }: LogEvent, i: number): boolean => at - (all[i - 1]?.at ?? -Infinity) > hostLeadMs
    const run = all.slice(all.findLastIndex(followsPause))
    const [first, last] = [run[0], run.at(-1)]
    if (first?.at === undefined || last?.at === undefined) return []
    const { event: kind, text: message, file, host, line, component, fields } = last
    const times = { count: run.length, firstAt: first.at, lastAt: last.at }
    const traits = { level: 'warn', isRoutine: false, isRepeating: false, isAboutHost: true } as const
    return { kind, message, file, host, line, component, self: fields.self, ...times, ...traits }
  })
}

/** The maximum length of the quote. It leaves room for the rest of an alert's problem text. */
const maxQuoteLength = 170

/**
 * Quotes a repeated error. A prefix such as `[ReplicaFetcher replicaId=3, leaderId=1, fetcherId=0]` is removed, because
 * it would take a third of the quote.
 */
export function repeatedErrorQuote({ message, exception, rootCause }: ErrorCandidate): string {
  const chain = [message.replace(/^\[[^\]]*\]:? (?=\S)/, ''), rootCause ?? exception ?? []].flat()
  return `"${quoteOf(chain, maxQuoteLength)}"`
}
