/**
 * Reads from the followed logs what the log cleaner has given up. Kafka logs that once, and it lasts until the broker
 * restarts, so a later start in the same file ends it.
 */
import type { LogEvent } from '../../../model/facts/log-event.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { TopicPartition } from './replica-sizes.ts'

/** A line that marks a partition uncleanable, or reports a dead cleaner thread. The field names are keys of the state file. */
export interface CleanerLine {
  readonly file: string
  /** The line's timestamp, on the log's clock. */
  readonly at: number
  /** Absent if a thread has died, which affects any partition of its broker. */
  readonly partition?: TopicPartition | undefined
}

export interface CleanerLog {
  readonly failures: readonly (CleanerLine & { readonly event: LogEvent })[]
  /** File -> when the cleaner's threads last started. */
  readonly threadStarts: ReadonlyMap<string, number>
  /** File -> when the broker last started. */
  readonly brokerStarts: ReadonlyMap<string, number>
}

/**
 * A dynamic change of a log.cleaner config stops and starts the threads within this time, which no restart of a broker
 * can. Uncleanable partitions stay marked in that case.
 */
const maxReconfigurationMs = 1_000

export const cleanerLogOf = memoize((events: readonly LogEvent[]): CleanerLog => {
  const failures: CleanerLog['failures'][number][] = []
  const stops = new Map<string, number>()
  const threadStarts = new Map<string, number>()
  const brokerStarts = new Map<string, number>()
  for (const event of events) {
    const { file, at, fields } = event
    if (at === undefined) continue
    if (event.event === 'kafka_cleaner_died') failures.push({ file, at, event })
    else if (event.event === 'kafka_partition_uncleanable')
      failures.push({ file, at, event, partition: parsePartition(fields.partition ?? '') })
    else if (event.event === 'kafka_cleaner_stopping') stops.set(file, at)
    else if (event.event === 'kafka_cleaner_starting' || event.event === 'kafka_starting') {
      threadStarts.set(file, at)
      if (at - (stops.get(file) ?? -Infinity) > maxReconfigurationMs) brokerStarts.set(file, at)
    }
  }
  return { failures, threadStarts, brokerStarts }
})

/** Parses `orders-0`. */
function parsePartition(text: string): TopicPartition {
  const dash = text.lastIndexOf('-')
  return { topic: text.slice(0, dash), partition: Number(text.slice(dash + 1)) }
}

export function isEndedByStart({ file, at, partition }: CleanerLine, log: CleanerLog): boolean {
  return ((partition === undefined ? log.threadStarts : log.brokerStarts).get(file) ?? -Infinity) > at
}
