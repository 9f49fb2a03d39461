/** The turns as their holders know them, so that no invariant has to believe the exporter's list. */
import { bounds } from './bounds.ts'
import { brokerOf, isServing, type Cluster } from './kafka/cluster.ts'
import type { Servers } from './story.ts'

export class GrantedTurns {
  /** The servers that have a turn and have not exited since. */
  held: Servers = { brokers: [], voters: [] }
  /** Broker id -> when its restart was last seen to be unfinished. */
  readonly #restarts = new Map<number, number>()

  /**
   * Records a granted turn. A turn for a server that is already down allows no stop after its return (docs/may-stop.md,
   * "Turns").
   */
  grant(cluster: Cluster, { brokers, voters }: Servers): void {
    const granted = { brokers: [...this.held.brokers, ...brokers], voters: [...this.held.voters, ...voters] }
    this.held = withoutExited(cluster, granted)
    for (const id of brokers) this.#restarts.set(id, cluster.now)
  }

  observe(cluster: Cluster): void {
    const { now, partitions } = cluster
    this.held = withoutExited(cluster, this.held)
    for (const [id, unfinishedAt] of this.#restarts) {
      const broker = brokerOf(cluster, id)
      const isInSync = partitions.every(({ replicas, isr }) => !replicas.includes(id) || isr.includes(id))
      const isBack = isInSync && isServing(cluster, broker) && broker.hiddenSince === undefined
      if (!isBack || this.held.brokers.includes(id)) this.#restarts.set(id, now)
      else if (now - unfinishedAt > bounds.recoveryMs) this.#restarts.delete(id)
    }
  }

  isRestarting(broker: number): boolean {
    return this.#restarts.has(broker)
  }

  get isAnyOpen(): boolean {
    return this.#restarts.size + this.held.voters.length > 0
  }
}

function withoutExited(cluster: Cluster, { brokers, voters }: Servers): Servers {
  return {
    brokers: brokers.filter((id) => !['down', 'starting'].includes(brokerOf(cluster, id).process)),
    voters: voters.filter((number) => cluster.voters[number - 1]?.isUp === true),
  }
}
