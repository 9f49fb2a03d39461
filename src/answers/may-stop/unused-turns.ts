/**
 * Ends the turns (restart locks) of evictions that did not happen, and keeps their retries from starving other callers.
 *
 * A PodDisruptionBudget or another webhook can refuse an eviction that the exporter has allowed, and Kubernetes does not
 * report that. The only evidence is a pod that does not terminate. Everything here follows from the turns and the pods,
 * which all replicas see, so any replica can end another's turn. Times are monotonic milliseconds.
 */
import type { Clock } from '../../model/time/instant.ts'
import type { Pod, PodName, PodReader } from '../../model/facts/pods.ts'
import { heldTurns, type Turn, type TurnEviction } from '../../model/records/turns.ts'
import type { State } from '../../engine/store.ts'
import { forcedDeletionMs } from '../../engine/tracking/pods.ts'
import { isInMaintenance } from '../../engine/tracking/turn-phases.ts'

/** Ends the turn, unless another admission review has renewed it. */
export type EndEviction = (review: string, why: string) => Promise<void>

/**
 * How many reads must find the pod untouched before its turn counts as unused. An allowed eviction can take 10 s: that
 * is the default timeout of other webhooks, and the time for which the API server retries the update of a
 * PodDisruptionBudget. The wait is counted in reads, one a second, so that it pauses while the API server is
 * unavailable.
 */
const readsUntilUnused = 13
const readTimeoutMs = 2_000
/** A turn can be renewed for this long: by another replica's webhook for the same eviction, and by one retry. */
const renewalMs = 7_000
/** How long a pod yields to each caller ahead of it. This covers a retry of kubectl, which comes after 5 s. */
const yieldMs = 6_000
const maxYieldMs = 60_000
const forgetMs = 600_000

interface StopAttempt {
  /** When the turn was first seen. A renewal does not change this. */
  readonly since: number
  readonly eviction: TurnEviction
  /** How often the pod has been found untouched since the last yes. */
  reads: number
  goneAt?: number
  isBusy?: boolean
}

interface UnusedTurn {
  readonly eviction: TurnEviction
  readonly endedAt: number
  /** How many turns this pod has left unused. */
  readonly count: number
}

export class UnusedTurns {
  readonly #state: () => State
  readonly #reader: PodReader
  readonly #clock: Clock
  readonly #end: EndEviction
  #attempts: ReadonlyMap<Turn, StopAttempt> = new Map()
  /** The last unused turn of each pod, oldest first. */
  #unused: readonly UnusedTurn[] = []

  constructor(state: () => State, reader: PodReader, clock: Clock, end: EndEviction) {
    this.#state = state
    this.#reader = reader
    this.#clock = clock
    this.#end = end
  }

  /** Call once a second. */
  async tick(): Promise<void> {
    this.#followTurns()
    const idle = [...this.#attempts].filter(([, { isBusy }]) => isBusy !== true)
    await Promise.all(
      idle.map(([turn, attempt]) => {
        attempt.isBusy = true
        return this.#check(turn, attempt).finally(() => (attempt.isBusy = false))
      }),
    )
  }

  whyYield(pod: Pod): string | undefined {
    this.#followTurns()
    const now = this.#clock().mono
    const own = [...this.#attempts.values()].filter(({ eviction }) => eviction.uid === pod.uid)
    const mustYield = own.length > 0 ? own.some(({ since }) => now - since > renewalMs) : now < this.#nextChanceOf(pod)
    const last = own[0] ?? this.#unused.find(({ eviction }) => eviction.uid === pod.uid) ?? this.#unused.at(-1)
    if (!mustYield || last === undefined) return undefined
    return (
      `the eviction of pod ${last.eviction.pod} was allowed, but has not happened, so other pods may try first. ` +
      'A PodDisruptionBudget or another webhook may be refusing it'
    )
  }

  /**
   * The time at which this pod may take a turn again. After an unused turn, callers get their chance in this order.
   * First comes a pod that is not ready, because it has used up the PodDisruptionBudget. Next come the callers that
   * have had no turn. Last come the pods that left a turn unused, beginning with the one that has waited longest.
   */
  #nextChanceOf({ uid, isReady }: Pod): number {
    const place = this.#unused.findIndex(({ eviction }) => eviction.uid === uid)
    const pods = this.#state().pods?.placements.flatMap((placement) => placement.pods) ?? []
    const ahead = place + 1 + (isReady && pods.some((pod) => !pod.isReady) ? 1 : 0)
    // The pause varies, so that a caller with a longer retry period does not miss it every time.
    const extra = ((this.#unused[place]?.count ?? 1) - 1) % 3
    return (this.#unused.at(-1)?.endedAt ?? -Infinity) + Math.min((ahead + extra) * yieldMs, maxYieldMs)
  }

  #followTurns(): void {
    const now = this.#clock().mono
    const before = [...this.#attempts.values()]
    const attempts = new Map<Turn, StopAttempt>()
    for (const turn of heldTurns(this.#state().turns)) {
      const { eviction } = turn
      if (eviction === undefined || this.#reader.access(eviction.namespace) === 'denied') continue
      // The server has stopped as planned, so the turn has been used.
      if (turn.servers.some((server) => isInMaintenance(turn, server))) continue
      const ofPod = before.filter((known) => known.eviction.uid === eviction.uid)
      const same = ofPod.find((known) => known.eviction.review === eviction.review)
      attempts.set(turn, same ?? { since: ofPod[0]?.since ?? now, eviction, reads: 0 })
    }
    this.#attempts = attempts
    const open = new Set([...attempts.values()].map(({ eviction }) => eviction.uid))
    for (const { eviction, since } of before) {
      if (open.has(eviction.uid) || now - since < renewalMs) continue
      const earlier = this.#unused.find((unused) => unused.eviction.uid === eviction.uid)
      const others = this.#unused.filter((unused) => unused !== earlier)
      this.#unused = [...others, { eviction, endedAt: now, count: (earlier?.count ?? 0) + 1 }]
    }
    this.#unused = this.#unused.filter(
      ({ eviction, endedAt }) => now - endedAt < forgetMs && this.#fateOf(eviction) === 'untouched',
    )
  }

  async #check({ servers }: Turn, attempt: StopAttempt): Promise<void> {
    const { eviction } = attempt
    const fate = this.#fateOf(eviction)
    if (fate === 'terminating' || (fate === 'gone' && servers.some(({ phase }) => phase !== 'running'))) return
    if (!(await this.#reader.read(nameOf(eviction), readTimeoutMs))) {
      attempt.reads = 0
      return
    }
    if (this.#fateOf(eviction) !== fate) return
    if (fate === 'untouched') {
      if (++attempt.reads >= readsUntilUnused) await this.#end(eviction.review, 'the exporter: the pod was not evicted')
      return
    }
    const now = this.#clock().mono
    attempt.goneAt ??= now
    // End the turn if its servers still respond long after the pod is gone: they have restarted unobserved, or did not
    // run in that pod.
    if (now - attempt.goneAt >= forcedDeletionMs)
      await this.#end(eviction.review, 'the exporter: the evicted pod is gone, and its servers respond')
  }

  #fateOf(eviction: TurnEviction): 'untouched' | 'terminating' | 'gone' {
    const pod = this.#reader.get(nameOf(eviction))
    if (pod?.uid !== eviction.uid) return 'gone'
    return pod.isTerminating ? 'terminating' : 'untouched'
  }
}

function nameOf({ namespace, pod }: TurnEviction): PodName {
  return { namespace, name: pod }
}
