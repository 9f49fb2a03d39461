/**
 * Hands the model's state to the engine as facts, for steps of minutes and for scenes. It imitates no polling: each
 * fact is true at the instant when it is given. It knows no combined nodes. Stories on the wire test the real sources.
 */
import type { Store } from '../../../src/engine/store.ts'
import type { Liveness } from '../../../src/model/facts/liveness.ts'
import type { Topology } from '../../../src/model/facts/topology.ts'
import type { FactName, Facts } from '../../../src/model/sources.ts'
import type { Clock } from '../../../src/model/time/instant.ts'
import type { Cluster } from '../kafka/cluster.ts'
import { configsOf, livenessOf, offsetsOf, reassignmentsOf, responds, topologyOf } from './brokers.ts'
import { disksOf } from './disks.ts'
import { ensembleOf, kraftQuorumOf, znodesOf } from './quorum.ts'

export class Feed {
  readonly #cluster: Cluster
  readonly #store: Store
  readonly #clock: Clock
  /** The facts that change only with the cluster's version. The engine skips work for an object that it knows. */
  #latest: { readonly version: number; readonly liveness: Liveness; readonly topology: Topology } | undefined
  #configured: Cluster['partitions'] | undefined

  constructor(cluster: Cluster, store: Store, clock: Clock) {
    this.#cluster = cluster
    this.#store = store
    this.#clock = clock
  }

  give<Name extends FactName>(name: Name, fact: Facts[Name] | undefined): void {
    this.#store.accept(name, { startedAt: this.#clock(), tookMs: 0, fact, failure: undefined })
  }

  get isAnyBrokerHeard(): boolean {
    return this.#cluster.brokers.some((broker) => responds(this.#cluster, broker))
  }

  get #current(): { readonly liveness: Liveness; readonly topology: Topology } {
    const cluster = this.#cluster
    if (this.#latest?.version === cluster.version) return this.#latest
    const liveness = livenessOf(cluster, this.#clock().mono, this.#latest?.liveness)
    return (this.#latest = { version: cluster.version, liveness, topology: topologyOf(cluster) })
  }

  /** The partitions as the engine holds them. The real sources number their rows by these too. */
  get partitions(): Topology['partitions'] {
    return (this.#store.state.history.topology ?? this.#current.topology).partitions
  }

  /** The probes and the quorum. */
  servers(): void {
    const cluster = this.#cluster
    this.give('liveness', this.#current.liveness)
    if (cluster.setup.mode === 'zookeeper') {
      this.give('zookeeper', ensembleOf(cluster))
      this.give('znodes', znodesOf(cluster))
    } else this.give('quorum', kraftQuorumOf(cluster, this.#clock().mono))
  }

  /** The partitions and their reassignments, and the configs if topics have come or gone. */
  metadata(): void {
    const cluster = this.#cluster
    if (!this.isAnyBrokerHeard) return
    this.give('topology', this.#current.topology)
    this.give('reassignments', reassignmentsOf(cluster))
    if (this.#configured !== cluster.partitions) this.give('configs', configsOf(cluster))
    this.#configured = cluster.partitions
  }

  offsets(): void {
    if (this.isAnyBrokerHeard)
      this.give('offsets', offsetsOf(this.#cluster, this.partitions.layout, this.#clock().mono))
  }

  disks(): void {
    if (this.isAnyBrokerHeard) this.give('disks', disksOf(this.#cluster, this.partitions))
  }
}
