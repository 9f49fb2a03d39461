/** Sums up what each log directory holds as its broker's response arrives, so that no response has to be kept. */
import type { LogDir } from '../kafka/describe-log-dirs.ts'
import { maxListedTopics, type LogDirContents, type Sizes, type TopicContents } from '../../model/facts/disks.ts'
import { listHas } from '../../model/helpers/int-lists.ts'
import { findRow, topicsByName, type Partitions } from '../../model/facts/topology.ts'
import { rowsPerSlice } from './source.ts'

interface Draft extends Omit<LogDirContents, 'bytesToCopy'> {
  /** The row and the size of each replica outside the ISR. */
  readonly behind: readonly (readonly [row: number, bytes: number])[]
}

export class ContentSums {
  readonly #partitions: Partitions
  readonly #drafts: Draft[] = []

  constructor(partitions: Partitions) {
    this.#partitions = partitions
  }

  /** Each `yield` ends a slice of the work. */
  *add(broker: number, directories: readonly Pick<LogDir, 'path' | 'replicas'>[]): Generator<undefined, void> {
    const { layout, replicas: assigned, isr } = this.#partitions
    const known = topicsByName(layout)
    let done = 0
    for (const { path, replicas } of directories) {
      const topics: TopicContents[] = []
      const behind: [number, number][] = []
      for (const { topic: name, first, end } of replicas.topics) {
        const topic = known.get(name)
        if (topic === undefined) continue
        let bytes = 0
        let isCopying = false
        for (let i = first; i < end; i++) {
          if (++done % rowsPerSlice === 0) yield
          const [partition, size] = [replicas.partitions[i] ?? -1, replicas.bytes[i] ?? 0]
          const row = partition < 0 ? -1 : findRow(layout, topic, partition)
          const isBehind = row >= 0 && !listHas(isr, row, broker) && listHas(assigned, row, broker)
          if (isBehind) behind.push([row, size])
          bytes += size
          isCopying ||= isBehind || partition < 0
        }
        if (bytes > 0) topics.push({ topic: topic.name, bytes, replicas: end - first, isCopying })
      }
      this.#drafts.push({
        broker,
        path,
        behind,
        topics: topics.sort((a, b) => b.bytes - a.bytes).slice(0, maxListedTopics),
      })
    }
  }

  /** `sizes` must be those of the same poll. */
  finish({ layout, partitionBytes }: Sizes): readonly LogDirContents[] {
    const oneCopies = new Map<string, number>()
    const oneCopyOf = (name: string): number | undefined => {
      const { first = 0, count = 0 } = topicsByName(layout).get(name) ?? {}
      const bytes = oneCopies.get(name) ?? partitionBytes.subarray(first, first + count).reduce((a, b) => a + b, 0)
      oneCopies.set(name, bytes)
      return Number.isNaN(bytes) ? undefined : bytes
    }
    return this.#drafts.map(({ broker, path, topics, behind }) => ({
      broker,
      path,
      topics: topics.map((each) => ({ ...each, oneCopyBytes: oneCopyOf(each.topic) })),
      // A partition without a reported size (NaN) adds nothing.
      bytesToCopy: behind.reduce((sum, [row, bytes]) => sum + Math.max(0, (partitionBytes[row] ?? 0) - bytes || 0), 0),
    }))
  }
}
