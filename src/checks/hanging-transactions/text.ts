/** The sentences for a hanging transaction, with the command that aborts it. */
import { code, type Wording } from '../../wording/sentences.ts'
import type { KafkaTools } from '../../wording/commands.ts'
import { offsetsTopic } from '../../model/facts/groups.ts'
import { shellWord } from '../../model/text/shell.ts'
import { count, truncate } from '../../model/text/text.ts'
import type { BlockedPartition } from '../../model/facts/transactions.ts'

export function hangingTransactionText(
  [worst, ...others]: readonly BlockedPartition[],
  tools: KafkaTools,
): readonly Wording[] {
  if (worst === undefined) return []
  const { topic, partition, start, transactionalId, isCompleted } = worst
  const where = `${topic}-${partition}${others.length === 0 ? '' : ` and ${count(others.length, 'other partition')}`}`
  const which = transactionalId === undefined ? 'a transaction' : `transaction ${truncate(transactionalId, 60)}`
  const text =
    topic === offsetsTopic
      ? `Consumer groups with offsets in ${where} cannot start: ${which} is hanging.`
      : `Consumers with isolation.level=read_committed are blocked on ${where}: ${which} is hanging.`
  const command = `${tools.command('kafka-transactions.sh')} abort --topic ${shellWord(topic)} --partition ${partition} --start-offset ${start}`
  // Age alone proves nothing: a prepared transaction of a two-phase commit never times out.
  const look = isCompleted
    ? 'Its coordinator has finished it, so it may be committed in other partitions.'
    : 'First confirm it with kafka-transactions.sh find-hanging, and rule out a prepared two-phase commit.'
  return [{ text, advice: `${look} To abort the transaction and discard its records, run: ${code(command)}.` }]
}
