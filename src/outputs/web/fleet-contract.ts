/** What the web server gets of the fleet: the clusters that the process watches now, and the reload. */
import type { Clock } from '../../model/time/instant.ts'
import type { Chunks, Reload, WebDeps } from './contract.ts'
import type { EvictionDeps } from './evictions/contract.ts'

/** The dependencies that belong to the process, and are the same for all clusters. */
type OfProcess =
  'telemetryPath' | 'contentType' | 'runbook' | 'manual' | 'auth' | 'access' | 'limits' | 'reloadFailedAt'

/** One cluster of a fleet. The object stays the same across reloads, until the cluster is removed. */
export interface FleetCluster
  extends
    Omit<WebDeps, OfProcess | 'reload' | 'fleetMember'>,
    Pick<EvictionDeps, 'runsServer' | 'hostsOfPod' | 'turns' | 'pods' | 'endEviction' | 'sharesTurns'> {
  readonly name: string
}

export type { Reload, ReloadResult } from './contract.ts'

export interface FleetDeps extends Pick<WebDeps, OfProcess | 'onError'> {
  /** By name. A reload replaces the map, so call this for each request. Any method of a cluster may throw. */
  clusters(): ReadonlyMap<string, FleetCluster>
  /** The metrics of the process: no series of a cluster. */
  render(): Chunks
  readonly version: string
  /** `--web.external-url`, without a trailing slash. */
  readonly externalUrl: string | undefined
  readonly isTls: boolean
  readonly clock?: Clock
  /** Undefined without `--web.enable-lifecycle`. */
  readonly reload: Reload | undefined
}
