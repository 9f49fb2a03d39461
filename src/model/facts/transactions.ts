/** The internal topic that stores the state of transactions. Kafka creates it for the first transactional producer. */
export const transactionTopic = '__transaction_state'

/**
 * A partition whose last stable offset is stuck below its high watermark, so that `read_committed` consumers get no new
 * records.
 */
export interface BlockedPartition {
  readonly topic: string
  readonly partition: number
  /** The number of records between the last stable offset and the high watermark. */
  readonly records: number
  /** When the exporter first saw the partition blocked, in `mono` ms. */
  readonly since: number
  /** The first offset of the blocking transaction. */
  readonly start: number
  /** Undefined before Kafka 2.8, or without the Read ACL on the topic. */
  readonly producerId: number | undefined
  /**
   * Undefined in three cases:
   *
   * - Kafka is older than 3.0.
   * - The exporter lacks the Describe ACL on the transactional id.
   * - The coordinator no longer knows the transaction.
   */
  readonly transactionalId: string | undefined
  /**
   * True if the transaction is still open in the partition, although its coordinator reported it as complete in an
   * earlier poll.
   */
  readonly isCompleted: boolean
  /**
   * True if no coordinator knows the transaction: all of them responded in two consecutive polls, and none listed it.
   */
  readonly isUnknownToCoordinators: boolean
}

export interface Transactions {
  /** The partitions with the most blocked records come first. */
  readonly blocked: readonly BlockedPartition[]
  /** The number of blocked partitions that were left out because they exceed the limit. */
  readonly omitted: number
  /** The leader of a previously blocked partition has not responded, so `blocked` may lack that partition. */
  readonly hasUnread?: boolean
}

/** The labels of a series about a blocked partition. Unknown ids are empty. */
export const blockedLabelNames = ['topic', 'partition', 'producer_id', 'transactional_id'] as const

export function blockedLabelsOf({ topic, partition, producerId, transactionalId = '' }: BlockedPartition) {
  return { topic, partition, producer_id: producerId ?? '', transactional_id: transactionalId }
}
