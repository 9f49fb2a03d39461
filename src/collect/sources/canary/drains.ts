/**
 * Remembers the brokers from which an operator has moved the canary's replicas. These replicas are tiny, so they leave
 * a broker that is being drained long before the others do.
 */
import { clientReplicas, replicasOfTopic } from '../../../model/facts/canary-topic.ts'
import type { Topology } from '../../../model/facts/topology.ts'

export class Drains {
  /** The brokers that had a replica of the canary in the last topology. */
  #hosts: readonly number[] = []
  /** The id of each broker that is being drained -> the number of its replicas of other topics when last seen. */
  readonly #draining = new Map<number, number>()

  has(id: number): boolean {
    return this.#draining.has(id)
  }

  observe({ partitions, brokers }: Topology, topic: string): void {
    const hosts = replicasOfTopic(partitions, topic)
    // If no broker has a replica any more, the topic was deleted, which does not mean that the brokers are being
    // drained.
    for (const id of this.#hosts) if (hosts.size > 0 && !hosts.has(id)) this.#draining.set(id, Infinity)
    this.#hosts = [...hosts.keys()]
    for (const [id, before] of this.#draining) {
      const replicas = clientReplicas(partitions, topic).get(id) ?? 0
      const isGone = replicas === 0 && !brokers.some((broker) => broker.id === id)
      if (replicas > before || hosts.has(id) || isGone) this.#draining.delete(id)
      else this.#draining.set(id, replicas)
    }
  }
}
