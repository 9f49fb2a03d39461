/** Three brokers of the simulator's model with one volume each, whose contents a test gives as a function of time. */
import { TestStore } from '../../testbed/scenes/state.ts'
import { configsOf } from '../../testbed/simulator/feed/brokers.ts'
import { disksOf } from '../../testbed/simulator/feed/disks.ts'
import { Feed } from '../../testbed/simulator/feed/feed.ts'
import { createCluster, fork, withTopics } from '../../testbed/simulator/kafka/cluster.ts'
import { actOnBroker } from '../../testbed/simulator/kafka/faults.ts'
import { step } from '../../testbed/simulator/kafka/step.ts'
import { dayMs } from '../../testbed/simulator/kafka/traffic.ts'

export const gib = 1024 ** 3
export const volumeBytes = 100 * gib

/** What a volume holds, in bytes. */
export interface Volume {
  readonly topics: Readonly<Record<string, number>>
  readonly otherFiles?: number
  readonly totalBytes?: number
}

export type Volumes = (broker: number, minute: number) => Volume

/** `audit` is large and does not grow. `debug-logs` fills the rest of the volume in this many minutes. */
export const flood =
  (minutes: number): Volumes =>
  (_, minute) => ({ topics: { audit: 40 * gib, 'debug-logs': gib + (59 * gib * Math.min(minute, minutes)) / minutes } })

export const steady: Volumes = () => ({ topics: { audit: 40 * gib, 'debug-logs': gib } })

interface Options {
  readonly minIsr?: number
  readonly compacted?: readonly string[]
  readonly isPolicyUnknown?: boolean
}

export class FillingDisks extends TestStore {
  minute = 0
  readonly #options: Options
  readonly #cluster = createCluster({ setup: { mode: 'kraft', brokers: 3, topics: [], volumeBytes }, acts: [] })
  readonly #feed = new Feed(this.#cluster, this)

  constructor(options: Options = {}) {
    super()
    this.#options = options
  }

  /** Polls once a minute. The brokers in `dead` are killed first. */
  play(minutes: number, volumes: Volumes, dead: readonly number[] = []): this {
    const [cluster, feed] = [this.#cluster, this.#feed]
    if (cluster.partitions.length === 0) this.#createTopics(Object.keys(volumes(1, 0).topics))
    for (const id of dead) actOnBroker(cluster, 'kill', id)
    for (let i = 0; i < minutes; i++, this.minute++) {
      step(cluster, 60_000)
      this.pass(60_000)
      feed.servers()
      feed.metadata()
      this.repeatsMetadata()
      feed.offsets()
      if (this.#options.isPolicyUnknown === true) this.#hidePolicies()
      this.#reportDisks(volumes)
    }
    return this.tick()
  }

  #createTopics(names: readonly string[]): void {
    const { minIsr = 2, compacted = [] } = this.#options
    const topics = names.map((name) => {
      const load = {
        writes: { bytesPerSecond: 0 },
        recordBytes: 1,
        retentionMs: 7 * dayMs,
        ...(compacted.includes(name) && { keys: 1 }),
      }
      return { name, replicas: '123 231 312', minIsr, load }
    })
    this.#cluster.partitions = withTopics([], topics)
  }

  #hidePolicies(): void {
    const configs = configsOf(this.#cluster)
    const topics = [...configs.topics].map(([name, config]) => [name, { ...config, isPolicyUnknown: true }] as const)
    this.receives('configs', { ...configs, topics: new Map(topics) })
  }

  /** A record has one byte, so a replica's log end offset is its size. */
  #reportDisks(volumes: Volumes): void {
    const sized = fork(this.#cluster)
    for (const broker of sized.brokers) {
      const { topics, otherFiles = 0, totalBytes = volumeBytes } = volumes(broker.id, this.minute)
      Object.assign(broker, { otherBytes: otherFiles, volumeBytes: totalBytes })
      for (const { topic, logEnds } of sized.partitions) logEnds[broker.id] = (topics[topic] ?? 0) / 3
    }
    this.receives('disks', disksOf(sized, this.#feed.partitions))
  }
}
