/** Watches the pods of the listed namespaces, once for all clusters of the process. */
import type { Pod, PodAccess, PodName, PodReader } from '../../model/facts/pods.ts'
import type { KubernetesClient } from './client.ts'
import { podOf } from './pod-object.ts'
import { PodTable } from './pod-table.ts'
import type { Watcher } from './watch.ts'

interface Namespace {
  readonly name: string
  table: PodTable
  access: PodAccess
  wasListed: boolean
}

type Log = Readonly<Record<'info' | 'warn', (fields: object, message: string) => void>>

const worstFirst: readonly PodAccess[] = ['starting', 'failing', 'watching']

export class PodWatch implements PodReader {
  readonly #namespaces: ReadonlyMap<string, Namespace>
  readonly #log: Log
  readonly #listeners = new Set<() => void>()
  readonly #stopped = new AbortController()
  #client: KubernetesClient | undefined

  constructor(namespaces: readonly string[], log: Log) {
    this.#log = log
    this.#namespaces = new Map(
      namespaces.map((name) => [name, { name, table: new PodTable(), access: 'starting', wasListed: false }]),
    )
  }

  /** Resolves after `stop`, or at once if the process has no service account. */
  async run(given?: KubernetesClient): Promise<void> {
    const [{ inClusterClient }, { watch }] = await Promise.all([import('./client.ts'), import('./watch.ts')])
    const client = given === undefined ? inClusterClient() : { ok: true as const, value: given }
    if (!client.ok) {
      for (const namespace of this.#namespaces.values()) this.#setAccess(namespace, 'denied', client.detail)
      return
    }
    this.#client = client.value
    const watches = [...this.#namespaces.values()].map((namespace) =>
      watch(client.value, pathOf(namespace.name), {}, this.#watcher(namespace), this.#stopped.signal),
    )
    await Promise.all(watches)
  }

  stop(): void {
    this.#stopped.abort()
  }

  access(namespace?: string): PodAccess {
    if (namespace !== undefined) return this.#namespaces.get(namespace)?.access ?? 'denied'
    const all = [...this.#namespaces.values()].map(({ access }) => access)
    return worstFirst.find((access) => all.includes(access)) ?? 'denied'
  }

  get({ namespace, name }: PodName): Pod | undefined {
    return this.#namespaces.get(namespace)?.table.get(name)
  }

  find(key: string): readonly Pod[] {
    return [...this.#namespaces.values()].flatMap(({ table }) => table.find(key))
  }

  async read(name: PodName, timeoutMs: number): Promise<boolean> {
    const namespace = this.#namespaces.get(name.namespace)
    if (namespace === undefined || this.#client === undefined) return false
    const before = this.get(name)
    const path = `${pathOf(namespace.name)}/${encodeURIComponent(name.name)}`
    const result = await this.#client.request('GET', path, { timeoutMs })
    const pod = result.ok ? podOf(result.value) : undefined
    if (result.ok ? pod === undefined : result.status !== 404) return false
    // If a watch event has arrived during the request, it may be newer than the response and will not be repeated. So
    // keep the event's pod, unless the response shows that this very pod is gone, replaced or terminating.
    const known = this.get(name)
    const isSuccessor = before !== undefined && pod?.uid !== before.uid && (known ?? before).uid === before.uid
    const isDeletion = pod?.isTerminating === true && pod.uid === known?.uid
    if (known !== before && !isSuccessor && !isDeletion) return true
    if (pod === undefined) namespace.table.delete(name.name)
    else namespace.table.set(pod)
    return true
  }

  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }

  #watcher(namespace: Namespace): Watcher<Pod> {
    return {
      select: podOf,
      onList: (pods) => {
        namespace.table = new PodTable(pods)
        namespace.wasListed = true
        this.#setAccess(namespace, 'watching')
      },
      onEvent: (pod, isDeleted) => {
        if (!isDeleted) namespace.table.set(pod)
        else if (this.get(pod)?.uid === pod.uid) namespace.table.delete(pod.name)
        if (isDeleted || pod.isTerminating) this.#notify()
      },
      onResumed: () => this.#setAccess(namespace, 'watching'),
      onFailure: ({ status, detail }) => {
        const isDenied = !namespace.wasListed && (status === 403 || namespace.access === 'denied')
        this.#setAccess(namespace, isDenied ? 'denied' : 'failing', detail)
      },
    }
  }

  #setAccess(namespace: Namespace, access: PodAccess, detail?: string): void {
    if (namespace.access !== access) {
      const fields = { namespace: namespace.name, ...(detail !== undefined && { detail }) }
      const todo = "Mount the service account's token, and grant it get, list and watch on pods in this namespace."
      if (access === 'watching') this.#log.info(fields, 'watching pods')
      else if (access === 'failing') this.#log.warn(fields, 'pods cannot be read: may-stop allows no stop')
      else this.#log.warn({ ...fields, todo }, 'pods are not watched: a server in a terminating pod counts as up')
    }
    namespace.access = access
    this.#notify()
  }

  #notify(): void {
    for (const listener of this.#listeners) listener()
  }
}

function pathOf(namespace: string): string {
  return `/api/v1/namespaces/${encodeURIComponent(namespace)}/pods`
}
