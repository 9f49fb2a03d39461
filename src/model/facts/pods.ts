/**
 * What the exporter knows of Kubernetes pods. kubernetes/pods.ts reads them, and engine/tracking/pods.ts
 * matches them.
 */
import type { ServerName, TurnServer } from '../records/turns.ts'

export interface PodName {
  readonly namespace: string
  readonly name: string
}

export interface Pod extends PodName {
  /** Distinguishes the pods that a StatefulSet creates under one name. */
  readonly uid: string
  /** `spec.hostname`, which replaces the name in DNS. */
  readonly hostname: string | undefined
  /** The IP addresses that belong to this pod alone. */
  readonly addresses: readonly string[]
  /** Set if the pod listens on its node, through `hostNetwork` or a `hostPort`. */
  readonly onNode: NodeListener | undefined
  /** `stateful` also covers the pods of operators, and pods without an owner. */
  readonly workload: 'stateful' | 'deployment' | 'other'
  readonly isReady: boolean
  readonly isTerminating: boolean
}

export interface NodeListener {
  /** The node's name and IP addresses. */
  readonly hosts: readonly string[]
  /** The declared ports. With `hostNetwork`, the pod may listen on others too. */
  readonly ports: readonly number[]
  readonly isHostNetwork: boolean
}

export function podText({ namespace, name }: PodName): string {
  return `${namespace}/${name}`
}

export interface PodIndex {
  get(name: PodName): Pod | undefined
  /** The pods that have this name, host name or address, or that listen on this node. */
  find(key: string): readonly Pod[]
}

/**
 * The state of the watch on pods. `denied`: the exporter has never had the permission, and works as it does outside
 * Kubernetes.
 */
export type PodAccess = 'starting' | 'watching' | 'failing' | 'denied'

export interface PodReader extends PodIndex {
  /** The access to one namespace. Without an argument, the worst access among the namespaces that are not denied. */
  access(namespace?: string): PodAccess
  /** Updates one pod from the API server, because a watch can lag unnoticed. Resolves with false if that fails. */
  read(name: PodName, timeoutMs: number): Promise<boolean>
  /** Notifies of deletions and of changes of the access, until the returned function is called. */
  subscribe(listener: () => void): () => void
}

/** Where one server runs. */
export interface PodPlacement {
  readonly server: ServerName
  /** The pod that runs the server, or several candidates if the server's address is ambiguous. */
  readonly pods: readonly Pod[]
  /** The server's last known pod, which may not exist at the moment. */
  readonly home: PodName | undefined
  /** A pod that disappeared at this time (`mono` ms), while its server was still running. */
  readonly deleted: { readonly pod: Pod; readonly at: number } | undefined
}

/** The deletion of a pod whose servers have no turn (restart lock). engine/tracking/pod-restarts.ts follows it. */
export interface PodRestart {
  readonly pod: Pod
  /** The pod's servers, each with its phase. Empty if the deletion can no longer count as maintenance. */
  readonly servers: readonly TurnServer[]
  /** When the maintenance ends at the latest, in `mono` ms. */
  readonly until: number
  /** Whether current facts show that no client is affected. */
  readonly isHarmless: boolean
}

export interface ServerPods {
  readonly placements: readonly PodPlacement[]
  /** False while the watch fails, so that the placements may be outdated. */
  readonly isWatched: boolean
  /** When the last successful direct read of these pods began, in `mono` ms. */
  readonly readAt: number
}
