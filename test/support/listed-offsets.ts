import type { ListedOffsets } from '../../src/collect/kafka/list-offsets.ts'

interface Topic {
  readonly topic: string
  readonly partitions: readonly number[]
  readonly offsets: readonly number[]
  readonly errors: readonly number[]
}

/** Splits the columns of a ListOffsets response by topic. */
export function topicsOf({ topics, partitions, offsets, errors }: ListedOffsets): readonly Topic[] {
  return topics.map(({ topic, first, end }) => ({
    topic,
    partitions: [...partitions.subarray(first, end)],
    offsets: [...offsets.subarray(first, end)],
    errors: [...errors.subarray(first, end)],
  }))
}
