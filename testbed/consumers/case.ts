/** A case of the consumer trial: what one group's clients do, and what the exporter must then say. Times are seconds. */

export const BEHIND = 'KafkaConsumerGroupBehind'
export const LOST = 'KafkaRecordsLost'
export const LIMIT_SECONDS = 60

/** `classic` and `consumer` are the Java client's values of `group.protocol`. */
export type Client = 'classic' | 'consumer' | 'librdkafka' | 'streams'
type Config = Readonly<Record<string, string>>

/** Streams follows only `hangs`, and librdkafka none of these. */
interface Behaviour {
  /** Never returns from processing a record, while its heartbeats go on. */
  readonly hangs?: boolean
  /** Retries the next record of this partition without end. -1: none. */
  readonly blockedPartition?: number
  /** The most records that it processes of each partition. */
  readonly perSecond?: number
  /** The time between a poll and its commit. */
  readonly workMs?: number
  readonly commits?: boolean
  readonly commitEveryMs?: number
  /** Is added to each committed offset. */
  readonly commitShift?: number
}

interface Start extends Behaviour {
  readonly topics?: readonly string[]
  /** Partitions for `assign()`, instead of a subscription. */
  readonly assign?: readonly number[]
  readonly config?: Config
}

/** Names of topics (default `in`) and members (default `a`) get the group's name as a prefix. */
export type Act = Readonly<
  { topic?: string; member?: string } & (
    | { do: 'create topic'; brokers: readonly number[]; config?: Config }
    | { do: 'add partitions'; from: number; to: number }
    | { do: 'write'; perSecond: number; partitions?: number; clockSkewMs?: number }
    | { do: 'burst'; records: number; transaction?: 'committed' | 'open' }
    | ({ do: 'start' } & Start)
    | ({ do: 'change'; seekTo?: number } & Behaviour)
    | { do: 'stop' | 'delete records' | 'delete topic' | 'delete group' | 'kill broker 2' }
  )
>

/** Steps at 0 come before the exporter's start. */
export type Step = readonly [at: number, act: Act]

/** The exporter must reach one of these diagnoses, and keep to them until the next phase. */
export type Phase = readonly [from: number, ...diagnoses: string[]]

export interface Case {
  readonly group: string
  readonly client: Client
  readonly truth: string
  /** The address of the public report that describes it. */
  readonly report?: string
  /** Also played in the short trial. */
  readonly isShort?: boolean
  readonly setUp: readonly Act[]
  readonly steps?: readonly Step[]
  /** By default the group's entry has a wildcard, so the group is not expected. */
  readonly entry?: { readonly group?: string; readonly topic?: readonly string[] }
  /** Before the first phase, the group is healthy. */
  readonly phases?: readonly Phase[]
  /** The diagnoses that are true of the healthy group. Default: `keeping_up`. */
  readonly healthy?: readonly string[]
  /** The diagnosis must name this partition, with its committed offset and its member. */
  readonly partition?: number
  /** Without it, any alert for the group is false. */
  readonly alert?: {
    readonly name: string
    /** Default: when the clients' lag passes the limit, or they skip a record. */
    readonly dueAt?: number
    /** Counted from the first phase. */
    readonly within?: number
    readonly resolvesAfter?: number
  }
  /** An alert that would be true, but is not required. */
  readonly mayAlert?: string
}

/** A topic on broker 1 with a steady producer. */
export function busyTopic({ topic = 'in', partitions = 1, perSecond = 2, config = {} } = {}): Act[] {
  return [
    { do: 'create topic', topic, brokers: Array.from({ length: partitions }, () => 1), config },
    { do: 'write', topic, partitions, perSecond },
  ]
}

export const EMPTY_TOPIC: Act = { do: 'create topic', brokers: [1] }
export const START: Act = { do: 'start' }
export const STOP: Act = { do: 'stop' }
export const RUNNING: readonly Act[] = [...busyTopic(), START]

/** Streams would create its repartition topic on any broker, also on the one that is killed. */
export const STREAMS_TOPICS: readonly Act[] = [
  ...busyTopic({ partitions: 2 }),
  { do: 'create topic', topic: 'keyed-repartition', brokers: [1, 1], config: { 'retention.ms': '-1' } },
]

/** The same case for several clients. */
export function withClients(clients: readonly Client[], shared: Omit<Case, 'client'>): Case[] {
  return clients.map((client) => ({ ...shared, client, group: `${shared.group}-${client}` }))
}
