/** Keeps the pods of one cluster's servers up to date in its store, and answers the webhook's questions about them. */
import type { Clock } from '../../model/time/instant.ts'
import { isSameInput } from '../../model/helpers/memoize.ts'
import { ipAddressIn, namespaceIn } from '../../model/facts/pod-hosts.ts'
import { podText, type Pod, type PodReader, type ServerPods } from '../../model/facts/pods.ts'
import { freshSince } from '../../model/refresh.ts'
import type { ServerName } from '../../model/records/turns.ts'
import type { Store } from '../../engine/store.ts'
import {
  areAllHostsKnown,
  areBrokersCurrent,
  brokersWithoutHost,
  hasFoundServers,
  serverHosts,
} from '../../engine/questions/servers/names.ts'
import { placeServers } from '../../engine/tracking/pods.ts'
import { UnusedTurns, type EndEviction } from './unused-turns.ts'

export interface PodQuestions {
  serversIn(pod: Pod): readonly ServerName[]
  /** Why this pod has to let other callers take a turn (a restart lock) first. undefined if it does not have to. */
  whyYield(pod: Pod): string | undefined
  /** Whether the cluster has responded since the start, so that its servers have names. */
  hasFoundServers(): boolean
  /** Whether the pod of every server is known, which proves that no other pod runs one. */
  areAllPlaced(): boolean
  areBrokersCurrent(): boolean
  /** Whether every host is a pod's name in cluster DNS, so that a pod can be judged without reading it. */
  areHostsPodNames(): boolean
  /** The stopped brokers that could be in any pod. Empty unless the hosts of all other servers are known. */
  brokersWithoutHost(): readonly number[]
}

const readTimeoutMs = 3_000

export class ClusterPods implements PodQuestions {
  readonly #store: Store
  readonly #reader: PodReader
  readonly #clock: Clock
  readonly #unusedTurns: UnusedTurns
  #readAt = -Infinity
  #lastRead: { readonly startedAt: number; readonly done: Promise<void> } | undefined

  constructor(store: Store, reader: PodReader, clock: Clock, endEviction: EndEviction) {
    this.#store = store
    this.#reader = reader
    this.#clock = clock
    this.#unusedTurns = new UnusedTurns(() => store.state, reader, clock, endEviction)
    this.update()
  }

  /**
   * Updates the servers' pods in the store. This triggers a new evaluation of the cluster only if the pod of a server
   * has changed.
   */
  update(): void {
    const { state } = this.#store
    const access = this.#reader.access()
    const placements = placeServers({ ...state, at: this.#clock() }, this.#reader)
    // Check only the namespaces of this cluster's pods. One that cannot be watched, or has been deleted, must not block
    // the clusters in other namespaces.
    const namespaces = placements.length === 0 ? [undefined] : placements.map(({ home }) => home?.namespace)
    const isWatched = namespaces.every((namespace) => this.#reader.access(namespace) === 'watching')
    const pods = access === 'denied' ? undefined : { placements, isWatched, readAt: this.#readAt }
    if (!isSameInput(partsOf(pods), partsOf(state.pods))) this.#store.setPods(pods)
  }

  /** Call once a second. */
  tick(): Promise<void> {
    this.update()
    return this.#unusedTurns.tick()
  }

  /** Reads the servers' pods again for a request that arrived at `requestedAt`. Concurrent requests share one read. */
  refresh(requestedAt: number, deadlineMs = readTimeoutMs): Promise<void> {
    if (this.#lastRead === undefined || this.#lastRead.startedAt < freshSince(requestedAt)) {
      const startedAt = this.#clock().mono
      this.#lastRead = { startedAt, done: this.#read(startedAt, Math.min(deadlineMs, readTimeoutMs)) }
    }
    return this.#lastRead.done
  }

  async #read(startedAt: number, timeoutMs: number): Promise<void> {
    const names = this.#placements().flatMap(({ pods, home }) => [...(home === undefined ? [] : [home]), ...pods])
    const distinct = new Map(names.map((name) => [podText(name), name]))
    const results = await Promise.all([...distinct.values()].map((name) => this.#reader.read(name, timeoutMs)))
    if (!results.includes(false)) this.#readAt = Math.max(this.#readAt, startedAt)
    this.update()
  }

  serversIn({ uid }: Pod): readonly ServerName[] {
    return this.#placements().flatMap(({ server, pods }) => (pods.some((pod) => pod.uid === uid) ? [server] : []))
  }

  whyYield(pod: Pod): string | undefined {
    return this.#unusedTurns.whyYield(pod)
  }

  hasFoundServers(): boolean {
    return hasFoundServers(this.#store.state)
  }

  areAllPlaced(): boolean {
    return areAllHostsKnown(this.#store.state) && this.#placements().every(({ home }) => home !== undefined)
  }

  brokersWithoutHost(): readonly number[] {
    return brokersWithoutHost(this.#store.state)
  }

  areBrokersCurrent(): boolean {
    return areBrokersCurrent(this.#store.state)
  }

  areHostsPodNames(): boolean {
    return serverHosts(this.#store.state).every(
      (host) => ipAddressIn(host) === undefined && namespaceIn(host) !== undefined,
    )
  }

  #placements(): ServerPods['placements'] {
    this.update()
    return this.#store.state.pods?.placements ?? []
  }
}

function partsOf(known: ServerPods | undefined): readonly unknown[] {
  if (known === undefined) return []
  const placed = known.placements.flatMap(({ server, pods, home, deleted }) => [server.id, home, deleted, ...pods])
  return [known.isWatched, known.readAt, ...placed]
}
