/**
 * The Kubernetes Lease in which replicas share the turns (restart locks) of one cluster. It is modeled as a text with
 * compare-and-swap. kubernetes/lease.ts implements it, and answers/turns/leased-turns.ts uses it.
 */

export interface StoredLease {
  /** The Lease's version, which changes with every write. Undefined if the Lease does not exist. */
  readonly version: string | undefined
  readonly text: string | undefined
}

export interface LeaseContent {
  readonly text: string
  /** What `kubectl get lease` shows. */
  readonly holder: string | undefined
}

export interface LeaseFailure {
  readonly ok: false
  /** Why the request failed. After `unreachable`, a write may or may not have been applied. */
  readonly kind: 'conflict' | 'denied' | 'unreachable'
  readonly detail: string
  /** How long the API server has asked clients to wait. */
  readonly retryAfterMs?: number | undefined
}

export type LeaseResult<Value> = { readonly ok: true; readonly value: Value } | LeaseFailure

export interface LeaseAccess {
  /** The API server's time in Unix ms. */
  now(): number
  read(timeoutMs: number): Promise<LeaseResult<StoredLease>>
  /** Replaces the content. Fails with `conflict` if the Lease has changed since `over` was read. */
  write(over: StoredLease, content: LeaseContent, timeoutMs: number): Promise<LeaseResult<StoredLease>>
  /** A dry run of `write`: it fails as a write would, but changes nothing. */
  tryWrite(over: StoredLease, timeoutMs: number): Promise<LeaseResult<unknown>>
  /** Reports each version of the Lease, and each failure of the watch, until `signal` is aborted. */
  watch(report: (version: LeaseResult<StoredLease['version']>) => void, signal: AbortSignal): void
}

export interface LeaseStatus {
  readonly name: string
  /**
   * - `unused`: the exporter has never had permission to use the Lease, so it does not share its turns, as outside
   *   Kubernetes.
   * - `failing`: other replicas may have granted turns that this one does not know, so it grants none.
   */
  readonly state: 'starting' | 'shared' | 'unused' | 'failing'
  readonly problem?: string | undefined
  readonly todo?: string | undefined
}
