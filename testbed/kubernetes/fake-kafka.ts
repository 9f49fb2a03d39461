/** The benches' fake cluster behind a StatefulSet: a broker starts, catches up and shuts down with its pod. */
import { once } from 'node:events'
import { FakeCluster } from '../fake-kafka/cluster/cluster.ts'
import type { PartitionState } from '../fake-kafka/cluster/state.ts'
import { unsafeEvictions, type BrokerRun, type UnsafeEviction } from './judge.ts'
import { isReady, type Fields } from './objects.ts'
import { pause, type PodProcess } from './pod-worker.ts'
import type { ServerPod, World } from './world.ts'

const PORT = 9092
const REPLICAS = 3
/**
 * How long a broker takes to start. Like a JVM's start, this outlasts a probe's interval and deadline. After a faster
 * start, the probe may simply reconnect to the next pod, so that the exporter misses the restart and keeps the turn.
 */
const START_MS = 5_000

export interface Timing {
  /** The time until the broker listens and its pod is ready. */
  readonly startMs: number
  /** The time from listening until the broker is in the ISRs. */
  readonly catchUpMs: number
  /** The time from SIGTERM until the broker leaves the ISRs and exits. */
  readonly shutdownMs: number
}

export interface FakeKafkaOptions {
  readonly name?: string
  readonly brokers?: number
  readonly advertise?: 'name' | 'address'
  readonly podSpec?: Fields
}

let clusters = 0

/** Pod NAME-0 runs broker 1. Partitions have three replicas and a min ISR of 2. */
export class FakeKafka {
  readonly cluster: FakeCluster
  readonly bootstrap: readonly string[]
  /** Pods whose readiness probe fails, although their broker works. */
  readonly unready = new Set<string>()
  readonly runs: BrokerRun[] = []
  timing: Timing = { startMs: 0, catchUpMs: 0, shutdownMs: 0 }
  /** The fewest running in-sync replicas that any partition has had. */
  lowestIsr = REPLICAS
  readonly #world: World
  readonly #name: string
  readonly #advertise: 'name' | 'address'
  /** The brokers that join an ISR as soon as its partition has a leader. */
  readonly #caughtUp = new Set<BrokerRun>()

  private constructor(world: World, cluster: FakeCluster, { name = 'kafka', advertise = 'name' }: FakeKafkaOptions) {
    this.#world = world
    this.#name = name
    this.#advertise = advertise
    this.cluster = cluster
    this.bootstrap = cluster.brokers.map(({ id }) => `${world.hostOf(name, id - 1)}:${PORT}`)
  }

  static async start(world: World, options: FakeKafkaOptions = {}): Promise<FakeKafka> {
    const { brokers = 3, podSpec } = options
    const shape = { brokers, partitions: brokers * 2, topicPartitions: brokers, replicas: REPLICAS }
    const cluster = await FakeCluster.start({
      ...shape,
      versions: '3.9',
      mode: 'zookeeper',
      order: 'stable',
      port: 0,
      index: clusters++,
    })
    for (const { listener } of cluster.brokers) listener.kill()
    cluster.state.brokers = []
    const kafka = new FakeKafka(world, cluster, options)
    await world.startServers({ name: kafka.#name, replicas: brokers, podSpec, start: (pod) => kafka.#run(pod) })
    kafka.timing = { startMs: START_MS, catchUpMs: 2_000, shutdownMs: 1_000 }
    kafka.lowestIsr = Math.min(REPLICAS, brokers)
    return kafka
  }

  /** Every pod is ready, and every ISR is complete. */
  isHealthy(): boolean {
    const ready = this.#world.pods().filter((pod) => pod.metadata.labels?.['app'] === this.#name && isReady(pod))
    return (
      ready.length === this.cluster.brokers.length &&
      this.#partitions().every(({ isr, replicas }) => isr.length === replicas.length)
    )
  }

  unsafeEvictions(): readonly UnsafeEviction[] {
    const placements = this.cluster.state.topics.flatMap(({ name, minIsr, partitions }) =>
      partitions.map(({ partition, replicas }) => ({ name: `${name}-${partition}`, replicas, minIsr })),
    )
    const requests = this.#world.plane.audit.requests().filter(({ namespace }) => namespace === this.#world.namespace)
    return unsafeEvictions(this.runs, placements, requests)
  }

  #run({ name, ordinal, ip, host }: ServerPod): PodProcess {
    const { state, brokers } = this.cluster
    const broker = brokers[ordinal]
    if (broker === undefined) throw new Error(`the fake cluster has no broker for ${name}`)
    const { id, listener } = broker
    const run = {
      broker: id,
      pod: name,
      startedAt: Date.now(),
      inSyncAt: Infinity,
      signalledAt: Infinity,
      exitedAt: Infinity,
    }
    this.runs.push(run)
    const [stop, kill] = [new AbortController(), new AbortController()]
    const stopped = once(stop.signal, 'abort')
    const survives = (ms: number) => pause(ms, stop.signal).then(() => !stop.signal.aborted)

    const live = async (): Promise<number> => {
      if (!(await survives(this.timing.startMs))) return 1
      listener.host = ip
      listener.port = PORT
      await listener.revive()
      state.brokers = [...state.brokers, { id, host: this.#advertise === 'name' ? host : ip, port: PORT }]
      this.#elect()
      if (await survives(this.timing.catchUpMs)) this.#caughtUp.add(run)
      this.#elect()
      await stopped
      this.#caughtUp.delete(run)
      await pause(this.timing.shutdownMs, kill.signal)
      state.brokers = state.brokers.filter((node) => node.id !== id)
      this.#elect()
      listener.kill()
      return kill.signal.aborted ? 137 : 0
    }
    return {
      exited: live().finally(() => (run.exitedAt = Date.now())),
      isReady: () => listener.alive && !this.unready.has(name),
      signal(signal) {
        run.signalledAt = Math.min(run.signalledAt, Date.now())
        stop.abort()
        if (signal === 'SIGKILL') kill.abort()
      },
    }
  }

  /** Does the controller's work. The last in-sync replica stays in the ISR, and the preferred replica leads if it can. */
  #elect(): void {
    const { state } = this.cluster
    const isUp = (id: number): boolean => state.brokers.some((node) => node.id === id)
    const caughtUp = [...this.#caughtUp].map(({ broker }) => broker)
    if (!isUp(state.controllerId)) state.controllerId = state.brokers[0]?.id ?? -1
    for (const partition of this.#partitions()) {
      const { replicas, isr } = partition
      if (isr.some(isUp))
        partition.isr = replicas.filter((id) => isUp(id) && (isr.includes(id) || caughtUp.includes(id)))
      const leader = partition.isr.find(isUp) ?? -1
      if (leader !== partition.leader) partition.epoch++
      partition.leader = leader
      partition.offline = replicas.filter((id) => !isUp(id))
      this.lowestIsr = Math.min(this.lowestIsr, partition.isr.filter(isUp).length)
    }
    for (const run of this.runs.filter(({ broker, signalledAt }) => isUp(broker) && signalledAt === Infinity)) {
      const isInSync = this.#partitions().every(
        ({ replicas, isr }) => isr.includes(run.broker) || !replicas.includes(run.broker),
      )
      if (isInSync) run.inSyncAt = Math.min(run.inSyncAt, Date.now())
    }
    state.clock++
    for (const topic of state.topics) topic.changedAt = state.clock
  }

  #partitions(): readonly PartitionState[] {
    return this.cluster.state.topics.flatMap(({ partitions }) => partitions)
  }
}
