/** Finds the evictions that took a partition below its min ISR, from the API server's audit log and the brokers' own record. */
import type { AuditedRequest } from './audit.ts'

/** One process of a broker. Times are milliseconds since the epoch, and Infinity until the event happens. */
export interface BrokerRun {
  readonly broker: number
  readonly pod: string
  readonly startedAt: number
  inSyncAt: number
  /** When it got SIGTERM or SIGKILL. */
  signalledAt: number
  exitedAt: number
}

export interface Placement {
  readonly name: string
  readonly replicas: readonly number[]
  readonly minIsr: number
}

export interface UnsafeEviction {
  readonly pod: string
  readonly at: number
  readonly partitions: readonly string[]
  /** The brokers that were in sync, and not about to stop. */
  readonly remaining: readonly number[]
  readonly eviction: Removal
}

export type Removal = Pick<
  AuditedRequest,
  'resource' | 'verb' | 'name' | 'code' | 'message' | 'receivedAt' | 'completedAt' | 'isDryRun' | 'silentWebhooks'
>

const isEviction = ({ resource }: Removal): boolean => resource === 'pods/eviction'
const isDeletion = ({ resource, verb }: Removal): boolean => resource === 'pods' && verb === 'delete'
/** Whether a failed request may still take effect, as one that times out after its admission can. */
const isInDoubt = ({ code, message }: Removal): boolean => code >= 500 && !message.includes('failed calling webhook')

/**
 * Finds the evictions that took a partition below its min ISR. A broker whose pod is terminating counts as down, even
 * if another one happens to return first. Of two evictions, the later is to blame, however close they are. A deletion
 * or a crash does not pass the webhook, so it counts only against the evictions that reached the API server after it.
 */
export function unsafeEvictions(
  runs: readonly BrokerRun[],
  partitions: readonly Placement[],
  requests: readonly Removal[],
): readonly UnsafeEviction[] {
  const removals = requests.filter((request) => (isEviction(request) || isDeletion(request)) && !request.isDryRun)
  const ends = runs.map((run) => {
    const ofRun = removals.filter(
      ({ name, receivedAt, completedAt }) =>
        name === run.pod && completedAt >= run.startedAt && receivedAt <= run.signalledAt,
    )
    const removal =
      ofRun.find(({ code }) => code < 300) ?? (run.signalledAt < Infinity ? ofRun.findLast(isInDoubt) : undefined)
    const eviction = removal !== undefined && isEviction(removal) ? removal : undefined
    return { run, eviction, at: Math.min(run.signalledAt, removal?.completedAt ?? Infinity) }
  })
  return ends.flatMap(({ run, eviction, at }) => {
    if (eviction === undefined || run.inSyncAt > at) return []
    const remaining = ends
      .filter((other) => other.run.broker !== run.broker && other.run.inSyncAt <= at)
      .filter((other) => (other.eviction === undefined ? other.at >= eviction.receivedAt : other.at > at))
      .map((other) => other.run.broker)
    const broken = partitions
      .filter(({ replicas }) => replicas.includes(run.broker))
      .filter(({ replicas, minIsr }) => replicas.filter((id) => remaining.includes(id)).length < minIsr)
      .map(({ name }) => name)
    return broken.length === 0 ? [] : [{ pod: run.pod, at, partitions: broken, remaining, eviction }]
  })
}

export interface Pause {
  readonly from: number
  readonly until: number
}

/** The time within which an exporter must answer, with the time to connect. */
const ANSWER_MS = 5_000

/**
 * Whether `failurePolicy: Ignore` admitted the eviction only because the API server was paused during its own webhook
 * timeout. This is false if any webhook said yes, or if the API server ran long enough to receive an answer.
 */
export function wasUnheard(
  { receivedAt, completedAt, silentWebhooks }: Removal,
  webhooks: number,
  pauses: readonly Pause[],
): boolean {
  const pausedMs = pauses.reduce(
    (sum, { from, until }) => sum + Math.max(0, Math.min(until, completedAt) - Math.max(from, receivedAt)),
    0,
  )
  return silentWebhooks >= webhooks && pausedMs > 0 && completedAt - receivedAt - pausedMs < ANSWER_MS
}
