/** The sentences for log events about a failed background task of a running broker. Kafka's protocol shows none of them. */
import type { EventFields, LogEvent } from '../facts/log-event.ts'
import { truncate } from './text.ts'

const texts = new Map<string, (fields: EventFields) => string>([
  ['kafka_partition_uncleanable', ({ partition = 'a partition' }) => `the log cleaner marked ${partition} uncleanable`],
  ['kafka_cleaner_died', () => 'a log cleaner thread died'],
  [
    'kafka_fetcher_died',
    ({ peer }) => `a replica fetcher thread${peer === undefined ? '' : ` for broker ${peer}`} died`,
  ],
  ['kafka_thread_died', ({ name }) => `${name === undefined ? 'a background thread' : `the thread ${name}`} died`],
  ['kafka_uncaught_exception', ({ name = 'a thread' }) => `uncaught exception in ${name}`],
  ['kafka_replica_move_failed', ({ partition = 'a replica' }) => `moving ${partition} to another log directory failed`],
  ['kafka_remote_copy_failed', ({ partition = 'a segment' }) => `copying ${partition} to tiered storage failed`],
  [
    'kafka_transactions_load_failed',
    ({ partition = 'a partition' }) => `loading transactions from ${partition} failed`,
  ],
])

/**
 * Describes the failed task, because the log line itself often says no more than "Error due to". Returns undefined for
 * any other event.
 */
export function abandonedWorkText({ event, fields }: Pick<LogEvent, 'event' | 'fields'>): string | undefined {
  const text = texts.get(event)?.(fields)
  // Show only the exception's class, because its message may quote a record or a setting.
  const exception = /^[\w.$]*?(\w+(?:Exception|Error))\b/.exec(fields.reason?.slice(0, 200) ?? '')?.[1]
  return text && truncate(exception === undefined ? text : `${text} (${exception})`, 400)
}
