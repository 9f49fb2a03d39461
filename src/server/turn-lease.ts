/**
 * Connects a cluster's turns (restart locks) to its Lease. The Kubernetes client is loaded only if a Lease is
 * configured.
 */
import { createHash } from 'node:crypto'
import type { Config } from '../config/config.ts'
import { LeasedTurns, type LeasedTurnsDeps } from '../answers/turns/leased-turns.ts'
import type { Store } from '../engine/store.ts'

/**
 * The name of a cluster's Lease. A fleet appends a hash of the cluster's name, because that name may be invalid in
 * Kubernetes. The Helm chart computes the same name.
 */
export function leaseName(base: string, cluster: string | undefined): string {
  return cluster === undefined ? base : `${base}-${createHash('sha256').update(cluster).digest('hex').slice(0, 10)}`
}

export function turnLease(
  config: Config,
  store: Store,
  deps: Omit<LeasedTurnsDeps, 'name' | 'connect'>,
): LeasedTurns | undefined {
  if (config.kubernetes.lease === undefined) return undefined
  const name = leaseName(config.kubernetes.lease, config.name)
  const connect = async () => (await import('../collect/kubernetes/lease.ts')).inClusterLease(name)
  return new LeasedTurns(store, { ...deps, name, connect })
}
