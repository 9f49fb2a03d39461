/**
 * Hands the model's state to the engine as facts, for steps of minutes and for scenes. It imitates no polling: each
 * fact is true at the instant when it is given. It knows no combined nodes. Stories on the wire test the real sources.
 */
import type { State } from '../../../src/engine/store.ts'
import { configMaxAgeMs } from '../../../src/model/facts/configs.ts'
import type { Liveness } from '../../../src/model/facts/liveness.ts'
import type { Topology } from '../../../src/model/facts/topology.ts'
import type { FactName, Facts } from '../../../src/model/sources.ts'
import type { Instant } from '../../../src/model/time/instant.ts'
import type { Cluster } from '../kafka/cluster.ts'
import { configsOf, livenessOf, offsetsOf, reassignmentsOf, responds, topologyOf } from './brokers.ts'
import { disksOf } from './disks.ts'
import { groupsOf } from './groups.ts'
import { ensembleOf, kraftQuorumOf, znodesOf } from './quorum.ts'

/** The receiver of the facts. */
export interface Engine {
  readonly now: Instant
  readonly state: State
  receives<Name extends FactName>(name: Name, fact: Facts[Name] | undefined): unknown
}

export class Feed {
  readonly #cluster: Cluster
  readonly #engine: Engine
  /** The facts that change only with the cluster's version. The engine skips work for an object that it knows. */
  #latest: { readonly version: number; readonly liveness: Liveness; readonly topology: Topology } | undefined
  #configured: Cluster['partitions'] | undefined

  constructor(cluster: Cluster, engine: Engine) {
    this.#cluster = cluster
    this.#engine = engine
  }

  get isAnyBrokerHeard(): boolean {
    return this.#cluster.brokers.some((broker) => responds(this.#cluster, broker))
  }

  get #current(): { readonly liveness: Liveness; readonly topology: Topology } {
    const cluster = this.#cluster
    if (this.#latest?.version === cluster.version) return this.#latest
    const liveness = livenessOf(cluster, this.#engine.now.mono, this.#latest?.liveness)
    this.#latest = { version: cluster.version, liveness, topology: topologyOf(cluster) }
    return this.#latest
  }

  /** The partitions as the engine holds them. The real sources number their rows by these too. */
  get partitions(): Topology['partitions'] {
    return (this.#engine.state.history.topology ?? this.#current.topology).partitions
  }

  /** The probes and the quorum. */
  servers(): void {
    const cluster = this.#cluster
    this.#engine.receives('liveness', this.#current.liveness)
    if (cluster.setup.mode === 'zookeeper') {
      this.#engine.receives('zookeeper', ensembleOf(cluster))
      this.#engine.receives('znodes', znodesOf(cluster))
    } else this.#engine.receives('quorum', kraftQuorumOf(cluster, this.#engine.now.mono))
  }

  /** The partitions and their reassignments, and the configs if topics have come or gone, or some minutes have passed. */
  metadata(): void {
    const cluster = this.#cluster
    if (!this.isAnyBrokerHeard) return
    this.#engine.receives('topology', this.#current.topology)
    this.#engine.receives('reassignments', reassignmentsOf(cluster))
    const readAt = this.#engine.state.view.configs?.at.mono ?? -Infinity
    if (this.#configured === cluster.partitions && this.#engine.now.mono - readAt < configMaxAgeMs / 2) return
    this.#configured = cluster.partitions
    this.#engine.receives('configs', configsOf(cluster))
  }

  offsets(): void {
    if (this.isAnyBrokerHeard)
      this.#engine.receives('offsets', offsetsOf(this.#cluster, this.partitions.layout, this.#engine.now.mono))
  }

  groups(): void {
    if (this.isAnyBrokerHeard)
      this.#engine.receives('groups', groupsOf(this.#cluster, this.partitions.layout, this.#engine.now.mono))
  }

  disks(): void {
    if (this.isAnyBrokerHeard) this.#engine.receives('disks', disksOf(this.#cluster, this.partitions))
  }
}
