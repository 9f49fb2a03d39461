/**
 * Reads from the followed logs which partitions the log cleaner has marked uncleanable, whether it has died, and the later
 * starts. Kafka logs each failure once.
 */
import type { LogEvent } from '../../model/facts/log-event.ts'
import { memoize } from '../../model/helpers/memoize.ts'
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

export const cleanerLogOf = memoize((events: readonly LogEvent[]): CleanerLog => {
  const failures: CleanerLog['failures'][number][] = []
  const threadStarts = new Map<string, number>()
  const brokerStarts = new Map<string, number>()
  for (const event of events) {
    const { file, at, fields } = event
    if (at === undefined) continue
    if (event.event === 'kafka_cleaner_died') failures.push({ file, at, event })
    else if (event.event === 'kafka_partition_uncleanable')
      failures.push({ file, at, event, partition: parsePartition(fields.partition ?? '') })
    else if (event.event === 'kafka_cleaner_starting') threadStarts.set(file, at)
    else if (event.event === 'kafka_starting') brokerStarts.set(file, at)
  }
  return { failures, threadStarts, brokerStarts }
})

/** Parses `orders-0`. */
function parsePartition(text: string): TopicPartition {
  const dash = text.lastIndexOf('-')
  return { topic: text.slice(0, dash), partition: Number(text.slice(dash + 1)) }
}

/** Whether `other` is the file of the cleaner's line, or lies beside it in the directory of one broker's logs. */
export function isOfSameBroker(file: string, other: string): boolean {
  const directory = /^(.*\/)log-cleaner\.log$/.exec(file)?.[1]
  return other === file || other.slice(0, other.lastIndexOf('/') + 1) === directory
}

/**
 * Whether the cleaner has started since the line. That revives a dead thread. But it also follows a dynamic change of a
 * log.cleaner config, after which a partition stays uncleanable.
 */
export function hasCleanerStarted({ file, at }: CleanerLine, log: CleanerLog): boolean {
  return (log.threadStarts.get(file) ?? -Infinity) > at
}

export function hasBrokerStarted({ file, at }: CleanerLine, log: CleanerLog): boolean {
  return [...log.brokerStarts].some(([other, startedAt]) => startedAt > at && isOfSameBroker(file, other))
}
