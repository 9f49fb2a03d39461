/** Three brokers with one volume each, whose contents a test gives as a function of time. */
import type { Disks, LogDirContents } from '../../src/model/facts/disks.ts'
import { configs, down, liveness, offsets, topology, up, type PartitionSpec } from './facts.ts'
import { TestStore } from './state.ts'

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
  #minute = 0
  readonly #options: Options

  constructor(options: Options = {}) {
    super()
    this.#options = options
  }

  get minute(): number {
    return this.#minute
  }

  /** Polls once a minute. The brokers in `dead` refuse connections, and are in no ISR. */
  play(minutes: number, volumes: Volumes, dead: readonly number[] = []): this {
    for (let i = 0; i < minutes; i++) {
      const ids = [1, 2, 3].filter((id) => !dead.includes(id))
      const byBroker = new Map(ids.map((id) => [id, volumes(id, this.#minute)]))
      this.#minute++
      this.pass(60_000)
      this.#poll(ids, Object.keys(volumes(1, 0).topics))
      this.receives('disks', disksOf(byBroker))
    }
    return this.tick()
  }

  #poll(brokerIds: readonly number[], names: readonly string[]): void {
    const { minIsr = 2, compacted = [], isPolicyUnknown = false } = this.#options
    const controllerId = brokerIds[0] ?? -1
    const partitions = [1, 2, 3].map((first): PartitionSpec => {
      const replicas = [first, (first % 3) + 1, ((first + 1) % 3) + 1]
      const isr = replicas.filter((id) => brokerIds.includes(id))
      return { leader: isr[0] ?? -1, replicas, isr }
    })
    const probe = (id: number) => (brokerIds.includes(id) ? up({ brokerIds, controllerId }) : down('refused'))
    const metadata = topology({
      brokers: brokerIds,
      controllerId,
      topics: Object.fromEntries(names.map((name) => [name, partitions])),
    })
    const plain = configs(Object.fromEntries(names.map((name) => [name, minIsr])))
    const topics = new Map(
      [...plain.topics].map(([name, config]) => [
        name,
        { ...config, isCompacted: compacted.includes(name), isPolicyUnknown },
      ]),
    )
    this.receives('liveness', liveness({ 1: probe(1), 2: probe(2), 3: probe(3) }))
      .receives('topology', metadata)
      .repeatsMetadata()
      .receives('offsets', offsets(metadata, this.now.mono))
      .receives('reassignments', { access: 'granted', partitions: [] })
      .receives('configs', { ...plain, topics })
  }
}

function disksOf(volumes: ReadonlyMap<number, Volume>): Disks {
  const path = '/data'
  const contents = [...volumes].map(([broker, { topics }]): LogDirContents => {
    const all = Object.entries(topics).map(([topic, bytes]) => ({ topic, bytes, replicas: 3, lackingBytes: 0 }))
    return { broker, path, topics: all.sort((a, b) => b.bytes - a.bytes), replicas: 3 * all.length, bytesToCopy: 0 }
  })
  const directories = [...volumes].map(([broker, { topics, otherFiles = 0, totalBytes = volumeBytes }]) => {
    const sizeBytes = Object.values(topics).reduce((sum, bytes) => sum + bytes, 0)
    const usableBytes = Math.max(0, totalBytes - sizeBytes - otherFiles)
    return [broker, [{ path, isOnline: true, sizeBytes, totalBytes, usableBytes }]] as const
  })
  const largest = contents.flatMap(({ broker, topics }) =>
    topics.map(({ topic, bytes }) => ({ broker, path, topic, bytes })),
  )
  return { brokers: new Map(directories), contents, largest }
}
