/**
 * Adds up the replicas' sizes by topic and by partition as each broker's response arrives, so that no response has to
 * be kept.
 */
import type { LogDir } from '../kafka/describe-log-dirs.ts'
import type { Sizes, TopicOnDisk } from '../../model/facts/disks.ts'
import { listHas } from '../../model/helpers/int-lists.ts'
import { findRow, topicsByName, type Partitions } from '../../model/facts/topology.ts'
import { rowsPerSlice } from './source.ts'

const topicsPerDirectory = 3

export interface LargeTopic extends TopicOnDisk {
  /** The topic's partitions in the directory. */
  readonly rows: readonly number[]
}

export class SizeSums {
  readonly largest: LargeTopic[] = []
  readonly #partitions: Partitions
  readonly #topicBytes: Float64Array
  /** For each topic, how many of its assigned replicas were reported. */
  readonly #reported: Int32Array
  readonly #partitionBytes: Float64Array
  readonly #isFromLeader: Uint8Array
  readonly #outOfSyncBytes = new Map<number, Map<number, number>>()
  readonly #replicaBytes: Float64Array

  constructor(partitions: Partitions) {
    const { topics, partition } = partitions.layout
    this.#partitions = partitions
    this.#topicBytes = new Float64Array(topics.length)
    this.#reported = new Int32Array(topics.length)
    this.#partitionBytes = new Float64Array(partition.length).fill(Number.NaN)
    this.#isFromLeader = new Uint8Array(partition.length)
    this.#replicaBytes = new Float64Array(partitions.replicas.values.length).fill(Number.NaN)
  }

  /** Each `yield` ends a slice of the work. */
  *add(broker: number, directories: readonly Pick<LogDir, 'path' | 'replicas'>[]): Generator<undefined, void> {
    const { layout, replicas: assigned, isr } = this.#partitions
    const known = topicsByName(layout)
    const outOfSync = new Map<number, number>()
    this.#outOfSyncBytes.set(broker, outOfSync)
    let done = 0
    for (const { path, replicas } of directories) {
      let largest: LargeTopic[] = []
      for (const { topic: name, first, end } of replicas.topics) {
        const topic = known.get(name)
        if (topic === undefined || topic.count === 0) continue
        const t = layout.topicOf[topic.first] ?? 0
        let sum = 0
        const rows: number[] = []
        for (let i = first; i < end; i++) {
          if (++done % rowsPerSlice === 0) yield
          const bytes = replicas.bytes[i] ?? 0
          // Future replicas, and replicas that are no longer assigned, take space too.
          sum += bytes
          const partition = replicas.partitions[i] ?? -1
          const row = partition < 0 ? -1 : findRow(layout, topic, partition)
          if (row < 0 || !listHas(assigned, row, broker)) continue
          this.#reported[t] = (this.#reported[t] ?? 0) + 1
          this.#addReplica(row, broker, bytes)
          if (!listHas(isr, row, broker)) outOfSync.set(row, bytes)
          this.#replicaBytes[assigned.values.indexOf(broker, assigned.starts[row])] = bytes
          rows.push(row)
        }
        this.#topicBytes[t] = (this.#topicBytes[t] ?? 0) + sum
        if (sum <= (largest[topicsPerDirectory - 1]?.bytes ?? 0)) continue
        largest = [...largest, { broker, path, topic: name, bytes: sum, rows }]
          .sort((a, b) => b.bytes - a.bytes)
          .slice(0, topicsPerDirectory)
      }
      this.largest.push(...largest)
    }
  }

  #addReplica(row: number, broker: number, bytes: number): void {
    const { leader, isr } = this.#partitions
    if (leader[row] === broker) this.#isFromLeader[row] = 1
    else if (this.#isFromLeader[row] === 1 || !listHas(isr, row, broker) || bytes <= (this.#partitionBytes[row] ?? 0))
      return
    this.#partitionBytes[row] = bytes
  }

  finish(): Sizes {
    const { layout, replicas } = this.#partitions
    layout.topics.forEach(({ first, count }, t) => {
      const assigned = (replicas.starts[first + count] ?? 0) - (replicas.starts[first] ?? 0)
      if (assigned === 0 || this.#reported[t] !== assigned) this.#topicBytes[t] = Number.NaN
    })
    return {
      layout,
      topicBytes: this.#topicBytes,
      partitionBytes: this.#partitionBytes,
      outOfSyncBytes: this.#outOfSyncBytes,
      replicas: { partitions: this.#partitions, bytes: this.#replicaBytes },
    }
  }
}
