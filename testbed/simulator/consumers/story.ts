/** A story of one consuming application, as data. Times are in seconds since the exporter's first start. */

/** The documented interval at which the exporter polls groups. */
export const pollSeconds = 15

export interface ApplicationSetup {
  /** `consumer` is the protocol of KIP-848. With `assign`, consumers commit without being members. */
  readonly type: 'classic' | 'consumer' | 'share' | 'streams' | 'assign'
  /** With `generated` and `tool`, each start takes a new group id. A tool is one of Kafka's console consumers. */
  readonly naming: 'fixed' | 'generated' | 'tool'
  readonly commits: 'often' | 'on_change' | 'checkpoints' | 'each_partition'
  readonly commitEvery: number
  readonly commitPhase: number
  readonly autoOffsetReset: 'earliest' | 'latest'
}

/** Each partition gets `records` at once, every `every` seconds. */
export interface Traffic {
  readonly records: number
  readonly every: number
}

export interface Limit {
  /** How the entry of `group.limits` selects the group. */
  readonly selects: 'topics' | 'name'
  readonly maxLag: number
  readonly maxRecords?: number
  readonly wait: number
}

/** `poison` blocks partition 0 of the first topic. `new_partition` adds one to that topic, which is never read. */
export type Fault = 'hang' | 'poison' | 'slow' | 'rebalance_loop' | 'new_partition'

export type Act =
  /** `stop` commits first. `start` and `repair` end a fault. */
  | { readonly do: Fault | 'stop' | 'crash' | 'start' | 'repair' }
  /** The application gives up its second topic on purpose, or loses the members that read its first. */
  | { readonly do: 'drop_topic' | 'lose_topic' }
  /** An operator's commands. `purge` deletes all records of the first topic. */
  | { readonly do: 'purge' | 'reset_to_earliest' | 'reset_to_latest' | 'delete_group' }
  | { readonly do: 'set_retention' | 'pause_traffic'; readonly seconds: number }

export type TimedAct = Act & { readonly at: number }

/** What happens to the twin exporter only. It cannot read the groups from `at` on, for `seconds`. */
export interface Disturbance {
  readonly kind: 'missed_poll' | 'failover' | 'reload' | 'restart'
  readonly at: number
  readonly seconds: number
}

/** Stories share a cluster and its exporter, because judging the cluster costs far more than judging one group. */
export interface ClusterSetup {
  readonly offsetsRetentionMinutes: number
  /** Log start offsets come from another source, which polls this much earlier. */
  readonly offsetsAge: number
  readonly disturbance: Disturbance
}

export interface Story extends ClusterSetup {
  readonly seed: number
  /** The application's fixed group id, and the prefix of its topics. */
  readonly name: string
  readonly plot: string
  readonly application: ApplicationSetup
  /** The number of partitions of each topic. */
  readonly partitions: readonly number[]
  readonly traffic: Traffic
  readonly limit: Limit
  readonly acts: readonly TimedAct[]
  readonly seconds: number
}

export interface Cluster extends ClusterSetup {
  readonly stories: readonly Story[]
}

export const topicOf = ({ name }: Story, index: number): string => `${name}.${index === 0 ? 'orders' : 'refunds'}`
