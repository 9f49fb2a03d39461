/**
 * Makes the exporter's own pod the last to be evicted in a node drain. If the exporter were evicted earlier, its
 * webhook would be down, and `failurePolicy: Ignore` would allow the evictions that it had just refused.
 *
 * The webhook cannot see nodes, so it recognises a drain by timing: a drain retries each refused eviction within
 * seconds. All times in this file are monotonic milliseconds.
 */
import type { TurnStatus } from '../../../answers/status/turns.ts'

/** The `reason` of every turn (restart lock) that an eviction takes starts with this text. */
export const evictionReason = 'eviction of pod'

/** All evictions of one drain arrive within this time, in any order and subject to the client's rate limit. */
const settleMs = 10_000
/**
 * If a refused eviction is not retried within this time, the drain is assumed to have stopped. kubectl retries after
 * 5 s, and autoscalers and Cluster API after up to 20 s.
 */
const retryMs = 30_000
/**
 * A second attempt to evict the exporter within this time is treated as part of the same drain. Some tools wait minutes
 * before they retry, and could otherwise never evict the exporter.
 */
const slowRetryMs = 900_000
const maxPods = 1_000

export class DrainOrder {
  /** By pod, when its eviction was last refused. */
  readonly #refusedAt = new Map<string, number>()
  /** Pods whose eviction request is in progress. A pod appears once per request. */
  readonly #judging: string[] = []
  #exporterAttempts: { readonly firstAt: number; readonly lastAt: number } | undefined

  judging(pod: string): void {
    this.#judging.push(pod)
  }

  judged(pod: string, isAllowed: boolean, now: number): void {
    this.#judging.splice(this.#judging.indexOf(pod), 1)
    this.#refusedAt.delete(pod)
    if (!isAllowed) this.#refusedAt.set(pod, now)
    const [oldest] = this.#refusedAt.keys()
    if (this.#refusedAt.size > maxPods && oldest !== undefined) this.#refusedAt.delete(oldest)
  }

  /** The pods that a drain is still trying to evict. */
  waitingPods(now: number): readonly string[] {
    const refused = [...this.#refusedAt].filter(([, at]) => now - at < retryMs).map(([pod]) => pod)
    return [...new Set([...refused, ...this.#judging])]
  }

  /**
   * Records an attempt to evict the exporter's pod. Returns true once the drain has had enough time to send all its
   * other eviction requests.
   */
  hasSettled(now: number): boolean {
    const attempts = this.#exporterAttempts
    const wasSettled = attempts !== undefined && attempts.lastAt - attempts.firstAt >= settleMs
    const isSameDrain = attempts !== undefined && now - attempts.lastAt < (wasSettled ? retryMs : slowRetryMs)
    const firstAt = isSameDrain ? attempts.firstAt : now
    this.#exporterAttempts = { firstAt, lastAt: now }
    return now - firstAt >= settleMs
  }
}

/** Pod names are `DEPLOYMENT-HASH-SUFFIX`. Kubernetes truncates the part before the suffix to 58 characters. */
export function isPodOf(deployment: string, pod: string): boolean {
  const prefix = `${deployment}-`.slice(0, 58)
  const rest = pod.length === 63 ? /^[a-z0-9]*-?[a-z0-9]{5}$/ : /^[a-z0-9]+-[a-z0-9]{5}$/
  return pod.startsWith(prefix) && rest.test(pod.slice(prefix.length))
}

/**
 * Whether a Kafka or ZooKeeper server is still running although its eviction was allowed. If so, the exporter must not
 * be evicted yet. Its replacement may start without the state file, and would not know that the server is about to
 * stop.
 */
export function isEvictedServerRunning(turns: readonly TurnStatus[]): boolean {
  return turns.some(
    ({ reason, servers }) =>
      reason?.startsWith(evictionReason) === true && servers.some(({ phase }) => phase === 'running'),
  )
}
