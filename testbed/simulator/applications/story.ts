/** A story's consuming applications, and what happens to them. */

export interface ApplicationSetup {
  /** Also the group id, unless `naming` says otherwise. */
  readonly name: string
  /** The topics that it reads. */
  readonly topics: readonly string[]
  /** `consumer` is the protocol of KIP-848. With `assign`, consumers commit without being members. */
  readonly type: 'classic' | 'consumer' | 'share' | 'streams' | 'assign'
  /** Each start takes a new group id. A `tool` is one of Kafka's console consumers. */
  readonly naming?: 'generated' | 'tool'
  /** The seconds between two commits. */
  readonly commitEvery: number
  /** By default, it commits all partitions together, also unchanged offsets. `each-partition` commits them in turn. */
  readonly commits?: 'on-change' | 'each-partition'
  /** auto.offset.reset=latest instead of `earliest`. */
  readonly resetsToLatest?: boolean
  /** It reads a record only at this age in seconds, as the consumer of a retry topic does. */
  readonly delay?: number
  /** Its own producers write `records` at once to each partition of its topics, every `every` seconds. */
  readonly traffic?: { readonly records: number; readonly every: number }
  /** Its entry in `group.limits`. Without one, the exporter's default applies. */
  readonly limit?: Limit
}

/** Times are in seconds. */
export interface Limit {
  /** The entry names the group. Otherwise it selects the application's topics. */
  readonly namesGroup?: boolean
  readonly maxLag: number
  readonly maxRecords?: number
  readonly wait: number
}

/** `poison-record` blocks partition 0 of the first topic. `add-partition` adds one to that topic, which is never read. */
export type ConsumerFault =
  'hang-consumers' | 'slow-consumers' | 'poison-record' | 'rebalance-endlessly' | 'add-partition'

export type ConsumerAction =
  | ConsumerFault
  /** A stop commits first. A start and a repair end any fault. */
  | 'stop-consumers'
  | 'crash-consumers'
  | 'start-consumers'
  | 'repair-consumers'
  /** The application gives up its second topic on purpose, or loses the members that read its first. */
  | 'drop-topic'
  | 'lose-topic'
  /** An operator's commands. `purge` deletes all records of the first topic. */
  | 'purge'
  | 'reset-to-earliest'
  | 'reset-to-latest'
  | 'delete-group'
  /** These affect only the application's own producers. */
  | 'pause-traffic'
  | 'resume-traffic'

export interface ConsumerAct {
  readonly do: ConsumerAction
  readonly application: string
}

/** The acts that are no fault, and must raise no alert. */
export const plannedActions: readonly string[] = [
  'stop-consumers',
  'start-consumers',
  'drop-topic',
  'purge',
  'reset-to-latest',
  'pause-traffic',
  'resume-traffic',
] satisfies ConsumerAction[]
