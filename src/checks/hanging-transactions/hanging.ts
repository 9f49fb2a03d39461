/** Decides which open transactions are hanging: no coordinator will ever commit or abort them (KIP-664). */
import type { Instant } from '../../model/time/instant.ts'
import { findRow, topicsByName } from '../../model/facts/topology.ts'
import { transactionTopic, type BlockedPartition } from '../../model/facts/transactions.ts'
import type { View } from '../../model/view.ts'
import type { Judgement } from '../../engine/judgement.ts'

/** Extra time beyond the transaction timeout. The coordinator checks for timeouts every 10 s, and may run late. */
const slackMs = 60_000

interface TransactionFacts {
  readonly view: Pick<View, 'transactions' | 'configs'>
  readonly judgement: Pick<Judgement, 'health'>
  readonly at: Instant
}

/** The partitions whose last stable offset is held back by a hanging transaction. */
export function hangingTransactions({
  view,
  judgement: { health },
  at,
}: TransactionFacts): readonly BlockedPartition[] {
  const blocked = view.transactions?.value.blocked ?? []
  if (blocked.length === 0) return blocked
  const brokerConfigs = [...(view.configs?.value.brokers.values() ?? [])].map(({ values }) => values)
  // A transaction that no coordinator lists counts as unknown to Kafka only if there is no authorizer. An authorizer
  // hides the transactions that the exporter's user may not describe.
  const hidesNone =
    brokerConfigs.length > 0 && brokerConfigs.every((values) => values.get('authorizer.class.name') === '')
  const timeouts = brokerConfigs.map((values) => values.get('transaction.max.timeout.ms'))
  // Treat a transaction as timed out only if `transaction.max.timeout.ms` is known for every broker.
  const isLimitKnown = timeouts.length > 0 && !timeouts.includes(undefined)
  const hasTimedOut = (since: number): boolean =>
    isLimitKnown && at.mono - since > Math.max(...timeouts.map(Number)) + slackMs
  // Report a timed-out transaction only if its partitions have been writable for a while, because no transaction can
  // finish while they are unwritable.
  const isWritable = (name: string, partition?: number): boolean => {
    if (health === undefined) return false
    const { layout, since, unwritableSince } = health
    const topic = topicsByName(layout).get(name)
    if (topic === undefined) return false
    const [first, count] = partition === undefined ? [topic.first, topic.count] : [findRow(layout, topic, partition), 1]
    return (
      unwritableSince.subarray(first, first + count).every(Number.isNaN) &&
      since.subarray(first, first + count).every((began) => at.wall - began > slackMs)
    )
  }
  const canAbort = isWritable(transactionTopic)
  return blocked.filter(({ topic, partition, since, isCompleted, isUnknownToCoordinators }) => {
    if (isCompleted || (isUnknownToCoordinators && hidesNone)) return true
    return canAbort && hasTimedOut(since) && isWritable(topic, partition)
  })
}
