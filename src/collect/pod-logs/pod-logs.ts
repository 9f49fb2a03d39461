/**
 * Follows the log of each server's pod, and adds it to the merged logs as an origin (a place from which logs are read).
 * It does not share the pod watch in kubernetes/pods.ts, because may-stop refuses every stop while that watch fails.
 */
import { podsOrigin } from '../../model/facts/logs.ts'
import { namespaceIn } from '../../model/facts/pod-hosts.ts'
import { obstacleGraceMs } from '../../model/facts/pod-state.ts'
import { podText } from '../../model/facts/pods.ts'
import type { Clock } from '../../model/time/instant.ts'
import { inClusterClient, type ApiResult, type KubernetesClient } from '../kubernetes/client.ts'
import { PodTable } from '../kubernetes/pod-table.ts'
import { watch, type Watcher } from '../kubernetes/watch.ts'
import type { MergedLogs } from '../logs/remote/merged-logs.ts'
import type { OriginLogs } from '../logs/remote/origin-logs.ts'
import { maxOrigins, type LogsUpdate } from '../logs/remote/origin.ts'
import { homesOf, type Home, type WantedServer } from './owners.ts'
import { detailedPodOf, type DetailedPod } from './pod-details.ts'
import { failureText, PodFollower } from './pod-follower.ts'

interface Options {
  readonly merged: MergedLogs
  readonly clock: Clock
  readonly take: (from: OriginLogs, update: LogsUpdate) => void
  /** Requests a call of `update`. */
  readonly trigger: () => void
}

interface Namespace {
  readonly stop: AbortController
  /** The namespace's pods. They are kept while the watch fails. Undefined until the first list. */
  table?: PodTable<DetailedPod>
  failure?: string | undefined
  /** Unix ms. */
  failedAt?: number | undefined
}

interface Followed {
  readonly home: Home
  readonly logs: OriginLogs
  readonly follower: PodFollower
  servers: readonly string[]
}

export class PodLogs {
  readonly #options: Options
  readonly #client: ApiResult<KubernetesClient>
  readonly #access: OriginLogs
  readonly #namespaces = new Map<string, Namespace>()
  /** By `NAMESPACE/NAME`. */
  readonly #followed = new Map<string, Followed>()
  #homes: ReadonlyMap<string, Home> = new Map()
  /** The arguments of the last update. Reset by any change of a pod. */
  #basis: string | undefined

  constructor(options: Options, client = inClusterClient()) {
    this.#options = options
    this.#client = client
    this.#access = options.merged.add({ name: podsOrigin, host: podsOrigin, isListed: true, up: undefined })
    if (!client.ok) options.merged.fail(this.#access, client.detail, options.clock().mono)
  }

  update(namespaces: readonly string[], servers: readonly WantedServer[]): void {
    const basis = JSON.stringify([namespaces, servers])
    if (!this.#client.ok || basis === this.#basis) return
    this.#basis = basis
    // Watch only the namespaces in which this cluster's servers may run. In a fleet, each cluster is given the
    // namespaces of all clusters.
    const needed = namespaces.filter((name) =>
      servers.some(({ address }) => address && (namespaceIn(address.host) ?? name) === name),
    )
    this.#updateWatches(this.#client.value, needed)
    const find = (key: string) => [...this.#namespaces.values()].flatMap(({ table }) => table?.find(key) ?? [])
    this.#homes = homesOf(
      servers,
      { find },
      new Map([...this.#homes].filter(([, home]) => needed.includes(home.namespace))),
    )
    this.#updateFollowers(this.#client.value)
    this.#reportAccess()
  }

  close(): void {
    this.update([], [])
    this.#options.merged.remove(this.#access)
  }

  #updateWatches(client: KubernetesClient, names: readonly string[]): void {
    for (const [name, { stop }] of this.#namespaces) {
      if (names.includes(name)) continue
      stop.abort()
      this.#namespaces.delete(name)
    }
    for (const name of names) {
      if (this.#namespaces.has(name)) continue
      const namespace: Namespace = { stop: new AbortController() }
      this.#namespaces.set(name, namespace)
      void watch(client, `/api/v1/namespaces/${name}/pods`, {}, this.#watcher(name, namespace), namespace.stop.signal)
    }
  }

  #watcher(name: string, namespace: Namespace): Watcher<DetailedPod> {
    const setFailure = (failure?: string): void => {
      namespace.failure = failure
      namespace.failedAt = failure === undefined ? undefined : (namespace.failedAt ?? this.#options.clock().wall)
      this.#basis = undefined
      this.#options.trigger()
    }
    return {
      select: detailedPodOf,
      onList: (pods) => {
        namespace.table = new PodTable(pods)
        setFailure()
      },
      onEvent: (pod, isDeleted) => {
        if (isDeleted) namespace.table?.delete(pod.name)
        else namespace.table?.set(pod)
        this.#basis = undefined
        const followed = this.#followed.get(podText(pod))
        if (followed === undefined) return
        // Report the state now, because an evicted pod is replaced at once, and its state would be gone by the next
        // update.
        this.#reportState(followed)
        this.#options.trigger()
      },
      onResumed: setFailure,
      onFailure: (failure) => setFailure(failureText(failure, `list and watch on pods in the namespace ${name}`)),
    }
  }

  #updateFollowers(client: KubernetesClient): void {
    const byPod = Map.groupBy([...this.#homes], ([, home]) => podText(home))
    for (const [name, { home, follower, logs }] of this.#followed) {
      if (byPod.get(name)?.[0]?.[1].container === home.container) continue
      follower.stop()
      this.#options.merged.remove(logs)
      this.#followed.delete(name)
    }
    for (const [name, residents] of [...byPod].slice(0, maxOrigins)) {
      const home = residents[0]?.[1]
      if (home === undefined) continue
      const followed = this.#followed.getOrInsertComputed(name, () => this.#follow(client, home))
      followed.servers = residents.flatMap(([id, { container }]) => (container === home.container ? id : []))
      this.#reportState(followed)
    }
  }

  #follow(client: KubernetesClient, home: Home): Followed {
    const { merged, clock, take } = this.#options
    const logs = merged.add({ name: podText(home), host: podText(home), isListed: false, up: undefined, gaps: 0 })
    const fail = (reason: string): void => merged.fail(logs, reason, clock().mono)
    const gap = (): void => merged.describe(logs, { gaps: (logs.origin?.gaps ?? 0) + 1 })
    const takeUpdate = (update: LogsUpdate): void => {
      take(logs, update)
      // Report the pod's state again, because the new lines may explain an exit. A container's last lines can arrive
      // after the report of its exit, or after the watch has failed.
      this.#reportState(followed)
    }
    const follower = new PodFollower(client, home, { take: takeUpdate, fail, gap })
    const followed: Followed = { home, logs, follower, servers: [] }
    follower.run().catch((error: unknown) => fail(`an internal error occurred (${String(error)})`))
    return followed
  }

  #reportState({ home, logs, follower, servers }: Followed): void {
    const { table, failure, failedAt = Infinity } = this.#namespaces.get(home.namespace) ?? {}
    const container = table?.get(home.name)?.containers.find(({ name }) => name === home.container)
    // Pause the follower while the watch fails. Its next request could otherwise skip the last lines of a container
    // that has been restarted meanwhile.
    follower.update(failure === undefined ? container : undefined)
    const before = logs.origin?.pod
    const state =
      container?.state ?? (before && { ...before, isRunning: false, isBackingOff: false, obstacle: undefined })
    if (state === undefined) return
    // Carry over the previous termination, because a replacement pod's status does not show why its predecessor ended.
    const termination =
      state.termination ??
      (state.restarts === 0 || before?.restarts === state.restarts ? before?.termination : undefined)
    // Do not report an obstacle (a reason why the container cannot start) that was less than `obstacleGraceMs` old when
    // the watch failed, because it may be gone by now.
    const obstacle = failedAt - (state.obstacle?.at ?? 0) < obstacleGraceMs ? undefined : state.obstacle
    this.#options.merged.describe(logs, {
      pod: { ...state, servers, termination: termination && follower.withException(termination), obstacle },
      ...(failure !== undefined && { up: false }),
    })
  }

  #reportAccess(): void {
    const { merged, clock } = this.#options
    const all = [...this.#namespaces.values()]
    const [failure] = all.flatMap((each) => each.failure ?? [])
    if (failure === undefined && all.some(({ table }) => table === undefined)) return
    // If the watch works but no pods were found, only describe that, and raise no alert (`isListed` is false). When one
    // exporter watches several clusters, some of them may run outside Kubernetes.
    merged.describe(this.#access, { isListed: failure !== undefined })
    if (failure === undefined && this.#homes.size > 0) merged.describe(this.#access, { up: true, failure: undefined })
    else merged.fail(this.#access, failure ?? "no pod in --logs.pod-namespace has a server's address", clock().mono)
  }
}
