/** A case of the consumer trial: what one group's clients do, and what the exporter must then say. Times are seconds. */

export const BEHIND = 'KafkaConsumerGroupBehind'
export const LOST = 'KafkaRecordsLost'
export const LIMIT_SECONDS = 60
/** A longer lag limit, for groups whose commits are more than a minute apart. */
export const LONG_LIMIT = { 'max-lag': '10m' }

/** `classic` and `consumer` are the Java client's values of `group.protocol`. */
export type Client = 'classic' | 'consumer' | 'librdkafka' | 'streams' | 'share'
type Config = Readonly<Record<string, string>>

/**
 * How a consumer behaves. Streams supports only `hangs`, a share consumer also `workMs`, and librdkafka none of these
 * fields.
 */
interface Behaviour {
  /** Never returns from processing a record, while its heartbeats go on. */
  readonly hangs?: boolean
  /** Retries the next record of this partition without end. -1: none. */
  readonly blockedPartition?: number
  /** Leaves the records of all other partitions for later. */
  readonly onlyPartition?: number
  /** The most records that it processes of each partition. */
  readonly perSecond?: number
  /** The time between a poll and its commit. */
  readonly workMs?: number
  /** Leaves each record until it is this old. */
  readonly delayMs?: number
  readonly commits?: boolean
  readonly commitEveryMs?: number
  /** Is added to each committed offset. */
  readonly commitShift?: number
}

interface Start extends Behaviour {
  /** Joins this group instead of the case's. */
  readonly groupId?: string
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
    | {
        do: 'burst'
        records: number
        partitions?: number
        clockSkewMs?: number
        transaction?: 'committed' | 'aborted' | 'open'
      }
    | ({ do: 'start' } & Start)
    | ({ do: 'change'; seekTo?: number } & Behaviour)
    | { do: 'commit'; partition?: number }
    | { do: 'stop' | 'delete records' | 'delete topic' | 'delete group' }
  )
>

/** An act, and the second at which it happens. Steps at 0 come before the exporter's start. */
export type Step = readonly [at: number, act: Act]

/** From this second on, the exporter must reach one of these diagnoses, and keep to them until the next phase. */
export type Phase = readonly [from: number, ...diagnoses: string[]]

export interface Case {
  readonly group: string
  readonly client: Client
  readonly truth: string
  /** The URL of the public report that describes this case. */
  readonly report?: string
  /** Also played in the short trial. */
  readonly isShort?: boolean
  /** Needs the second broker, which is killed. */
  readonly needsFailover?: boolean
  readonly setUp: readonly Act[]
  readonly steps?: readonly Step[]
  /**
   * Settings for the group's entry in `group.limits`. By default the entry has a wildcard, so the exporter does not
   * expect the group to exist.
   */
  readonly entry?: { readonly group?: string; readonly topic?: readonly string[]; readonly 'max-lag'?: string }
  /** The diagnoses that are expected over time. Before the first phase, the group is healthy. */
  readonly phases?: readonly Phase[]
  /** The diagnoses that are true of the healthy group. Default: `keeping_up`. */
  readonly healthy?: readonly string[]
  /**
   * For each diagnosis, what its text must include: above all the other explanation that looks the same from outside.
   */
  readonly says?: Readonly<Record<string, RegExp>>
  /** The diagnosis must name this partition, with its offset and member. */
  readonly partition?: number
  /** The alert that must fire. If it is absent, any alert for the group other than `mayAlert` is false. */
  readonly alert?: {
    readonly name: string
    /** When the alert becomes true. Default: when the clients' lag passes the limit, or they skip a record. */
    readonly dueAt?: number
    /** The time within which the alert must fire, counted from the first phase. */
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

/** Starts a consumer that, after its first commit, commits only at the steps of `commitsAt`. */
export const START_RARE = { do: 'start', commitEveryMs: 3_600_000 } as const

export function commitsAt(times: readonly number[], only: { partition?: number } = {}): Step[] {
  return times.map((at) => [at, { do: 'commit', ...only }])
}

const HANGS_OR_WORKS = /^(?=.*Read the .*log)(?=.*(hang|stuck|stopped))(?=.*(checkpoint|batch))/
/** What the texts about a pause in the commits must say: read the consumer's log, because it may hang, or may work and commit later. */
export const PAUSE_TEXTS = { behind: HANGS_OR_WORKS, not_committing: HANGS_OR_WORKS }
/** What the text about a lag of one must say: a record may be failing, or the commit may be one too low. */
export const OFF_BY_ONE_TEXTS = {
  unknown: /^(?=.*(stuck|has not processed))(?=.*commits the last offset instead of the next)/,
}

/**
 * The topics of a Streams case. The repartition topic is created in advance, because Streams could put it on the broker
 * that is killed.
 */
export const STREAMS_TOPICS: readonly Act[] = [
  ...busyTopic({ partitions: 2 }),
  { do: 'create topic', topic: 'keyed-repartition', brokers: [1, 1], config: { 'retention.ms': '-1' } },
]

/** The same case for several clients. */
export function withClients(clients: readonly Client[], shared: Omit<Case, 'client'>): Case[] {
  return clients.map((client) => ({ ...shared, client, group: `${shared.group}-${client}` }))
}
