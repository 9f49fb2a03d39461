/** An operator's rolling restart: each broker stops as soon as it gets its turn. */
import { brokerOf, type Cluster } from '../kafka/cluster.ts'
import { actOnBroker, electPreferred } from '../kafka/faults.ts'

export class Roll {
  /** The longest time that a broker has waited for its turn after the previous one was back in sync. */
  longestWaitMs = 0
  readonly #cluster: Cluster
  #waiting: number[] = []
  #stopped: number | undefined
  #downMs = 0
  #readyAt = 0
  #isOver = true

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  get isRunning(): boolean {
    return !this.#isOver
  }

  begin(brokers: readonly number[], downSeconds: number): void {
    this.#waiting = [...brokers]
    this.#downMs = downSeconds * 1_000
    this.#readyAt = this.#cluster.now
    this.#isOver = false
  }

  async continue(getsTurn: (broker: number) => Promise<boolean>): Promise<void> {
    const cluster = this.#cluster
    const [next] = this.#waiting
    if (this.#stopped !== undefined) {
      const { process, since } = brokerOf(cluster, this.#stopped)
      if (process === 'down' && cluster.now - since >= this.#downMs) actOnBroker(cluster, 'start', this.#stopped)
      if (process === 'running') this.#stopped = undefined
    } else if (next === undefined) {
      this.#isOver = cluster.isSettled
      if (this.#isOver) electPreferred(cluster)
    } else if (await getsTurn(next)) {
      this.#stopped = this.#waiting.shift()
      actOnBroker(cluster, 'stop', next)
    }
    if (!cluster.isSettled) this.#readyAt = cluster.now
    this.longestWaitMs = Math.max(this.longestWaitMs, cluster.now - this.#readyAt)
  }
}
