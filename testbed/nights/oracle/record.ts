/**
 * A night's record: everything that was done and observed. It is saved as record.json, and is the only input of the
 * oracle's checks. Times are Unix ms.
 */
import type { Snapshot } from '../../judges/run.ts'
import type { Impairment, Leftover, MinIsrChange, NightPlan, Operation, Process } from './plan.ts'

/**
 * Client requests are grouped into streams. Each partition's writes form one stream, named after the partition. The
 * consumer group's offset commits form the stream with this name.
 */
export const COMMITS = 'commits'

/** A write or a commit. */
export interface Attempt {
  readonly stream: string
  readonly sentAt: number
  readonly doneAt: number
  /** The class of Kafka's exception. Absent if the request was acknowledged. */
  readonly error?: string | undefined
  /** For a write: the record's sequence number, and its offset if it was acknowledged. */
  readonly number?: number | undefined
  readonly offset?: number | undefined
  /** Written with acks=1, so Kafka is allowed to lose the record. */
  readonly isBurst?: boolean | undefined
}

/**
 * Why an action was performed on a process:
 * - `allowed`: `may-stop` said yes.
 * - `step`: one of the exporter's next steps asked for it.
 * - `operator`: to add or remove a broker, to end a maintenance, or to repair something that the exporter cannot know about.
 * - `rescue`: the next steps did not end the outage.
 */
export type Cause = 'fault' | 'allowed' | 'step' | 'operator' | 'rescue'

export interface Act {
  readonly kind: 'act'
  /**
   * `up`: the process responds after a start. `exited`: it exited after `stop` or `kill`. `died`: it exited by itself.
   * `absent`: it is no part of the cluster, because it has been removed or is yet to be added.
   */
  readonly verb: 'stop' | 'kill' | 'exited' | 'died' | 'pause' | 'resume' | 'start' | 'up' | 'empty-disk' | 'absent'
  readonly process: Process
  readonly cause: Cause
}

/** The beginning or the repair of an impairment. */
export interface ImpairmentChange {
  readonly kind: 'impairment'
  readonly impairment: Impairment
  readonly isActive: boolean
  readonly cause: Cause
}

export interface PartitionView {
  /** -1: none. */
  readonly leader: number
  readonly replicas: readonly number[]
  readonly isr: readonly number[]
}

/** The brokers' own metadata. */
export interface KafkaView {
  readonly kind: 'view'
  readonly brokers: readonly number[]
  readonly partitions: Readonly<Record<string, PartitionView>>
  /** The partitions of the canary's topic, which are not in `partitions`. */
  readonly canary?: Readonly<Record<string, PartitionView>> | undefined
}

export interface NextStep {
  readonly action: string
  readonly kind: string
  readonly targets: readonly string[]
  readonly needed: number
  readonly reason: string
  readonly notBeforeSeconds?: number | undefined
}

export interface Status {
  readonly kind: 'status'
  readonly level: string
  /** The sentences of all findings and their advice. */
  readonly text: string
  readonly steps: readonly NextStep[]
  /** Whether the level or the headline states that Kafka is serving. */
  readonly saysServing?: boolean | undefined
}

export interface Scrape {
  readonly kind: 'scrape'
  /** By partition. */
  readonly highWatermarks: Readonly<Record<string, number>>
  /** The records that an unclean election is predicted to lose, by partition and then by elected broker. */
  readonly electionLoss: Readonly<Record<string, Readonly<Record<string, number>>>>
  /** `kafka_ha_truncated_records_total` by topic. */
  readonly truncated: Readonly<Record<string, number>>
  /** The reason of `kafka_ha_broker_degraded` by broker. Absent if no broker is degraded. */
  readonly degraded?: Readonly<Record<string, string>> | undefined
}

/** Something that the exporter reports, and that would make an operator look. */
export interface Signal {
  /** `overdue`: an alert that the exporter fires for Prometheus. `alert`: a direct alert that was sent. */
  readonly kind: 'stall' | 'degraded' | 'level' | 'overdue' | 'alert'
  /** The reason of a degraded broker, the level, the condition, or the alert's name. */
  readonly name: string
  readonly broker?: number | undefined
  /** For a level: the headline. */
  readonly text?: string | undefined
}

export interface Answer {
  readonly answer: 'yes' | 'no' | 'unknown'
  readonly text: string
  readonly reasons: readonly { readonly reason: string; readonly isAccepted: boolean }[]
  /** The values of `--accept` that would turn the answer into a yes. */
  readonly accept?: readonly string[] | undefined
}

/** A call of `may-stop` with its final answer, recorded when the caller gets a yes or stops retrying. */
export interface Question extends Answer {
  readonly kind: 'question'
  /** `recheck`: a refused question is asked again after the recovery. */
  readonly purpose: 'stop' | 'recheck'
  readonly query: string
  readonly processes: readonly Process[]
  readonly firstAskedAt: number
  /** Processes that other callers are allowed to stop but have not stopped yet. */
  readonly reserved: readonly Process[]
}

/**
 * A stop after a yes from `may-stop`. The clients are watched for a while after the stop, and nothing else is done to
 * the cluster meanwhile. This event is recorded at the end of that time.
 */
export interface AllowedStop {
  readonly kind: 'allowed-stop'
  readonly processes: readonly Process[]
  readonly accepted: readonly string[]
  readonly signalledAt: number
  readonly exitedAt: number
}

export interface Recovery {
  readonly kind: 'recovery'
  readonly startedAt: number
  /** `rescued`: the next steps did not end the outage, so the test repaired the cluster itself. */
  readonly outcome: 'no-outage' | 'ended' | 'rescued'
}

export interface Notification {
  readonly kind: 'alert'
  readonly receiver: 'webhook' | 'alertmanager'
  readonly status: 'firing' | 'resolved'
  readonly labels: Readonly<Record<string, string>>
}

/** One request to the webhook. */
export interface Message {
  readonly kind: 'message'
  /** What a chat shows. */
  readonly text: string
  readonly alerts: readonly {
    readonly name: string
    readonly status: Notification['status']
    readonly startsAt: number
  }[]
}

export interface StatedIncident {
  readonly id: string
  readonly kind: string
  readonly title: string
  readonly from: number
  /** Absent while it lasts, or if its end was not seen. */
  readonly until?: number | undefined
  readonly isLowerBound: boolean
  /** The period from the first to the last stated effect on clients. */
  readonly impact?: { readonly from: number; readonly until?: number | undefined } | undefined
  /** The stated duration of the impact. Absent in an older build, whose reports give the length of `impact`. */
  readonly impactMs?: number | undefined
  readonly worst?: { readonly from: number; readonly until?: number | undefined; readonly text: string } | undefined
  /** By topic. A topic that is not listed is stated to have taken writes throughout. */
  readonly unwritableMs: Readonly<Record<string, number>>
  readonly gaps: readonly { readonly from: number; readonly until?: number | undefined }[]
}

export type Happening =
  | Act
  | ImpairmentChange
  | KafkaView
  | Status
  | Scrape
  | Question
  | AllowedStop
  | Recovery
  | Notification
  | Message
  /** One response of the exporter that states that Kafka is serving. Unlike a status, it is recorded at every poll. */
  | { readonly kind: 'serving'; readonly askedAt: number }
  /** One response of the exporter with the level `critical`. It is recorded at every poll too. */
  | { readonly kind: 'critical'; readonly askedAt: number; readonly text: string }
  | ({ readonly kind: 'snapshot' } & Snapshot)
  /** Recorded at every poll while workloads run. */
  | { readonly kind: 'signals'; readonly signals: readonly Signal[] }
  /** What a workload did, such as opening a transaction. */
  | { readonly kind: 'progress'; readonly what: string; readonly count: number }
  /** A workload stopped the broker at `from`, and all its replicas are in sync again. */
  | { readonly kind: 'restart'; readonly broker: number; readonly from: number }
  /** Recorded when Kafka has accepted the operation. */
  | { readonly kind: 'operation'; readonly operation: Operation }
  | { readonly kind: 'leftover'; readonly leftover: Leftover; readonly since: number; readonly isNamed: boolean }
  /** The partitions whose log file has grown on the leader's disk since the last look. */
  | { readonly kind: 'appended'; readonly partitions: readonly string[] }
  /** The quorum's leader and, with ZooKeeper, the controller, by the servers' own responses. Empty if one is missing. */
  | { readonly kind: 'leaders'; readonly processes: readonly Process[] }
  | { readonly kind: 'episode'; readonly name: string }
  | { readonly kind: 'exporter'; readonly verb: 'start' | 'up' | 'stop' | 'kill' }
  /** The exporter's incidents at the end of the night, oldest first. */
  | { readonly kind: 'incidents'; readonly incidents: readonly StatedIncident[] }
  | { readonly kind: 'proxy'; readonly isUp: boolean }
  | ({ readonly kind: 'min-isr' } & MinIsrChange)
  /** A forced unclean election. `stated`: the exporter's election loss by broker, just before. */
  | {
      readonly kind: 'election'
      readonly partition: string
      readonly stated: Readonly<Record<string, number>>
      readonly requestedAt: number
      readonly elected: number
    }
  /** A read of all partitions from the beginning: the numbers of the records that it found. */
  | { readonly kind: 'read'; readonly startedAt: number; readonly numbers: readonly number[] }
  /** The night's own timer fired this many ms late, which shows that the machine is starved of CPU. */
  | { readonly kind: 'stall'; readonly ms: number }
  | { readonly kind: 'note'; readonly text: string }

export type Event = Happening & { readonly at: number }

export type EventOf<Kind extends Event['kind']> = Extract<Event, { readonly kind: Kind }>

export interface NightRecord {
  readonly plan: NightPlan
  /** In the order of `at`. */
  readonly events: readonly Event[]
  /** In the order of `doneAt`. */
  readonly attempts: readonly Attempt[]
  /** The sequence numbers of the records that the consumer group has read. */
  readonly consumed: readonly number[]
  /** Why the night could not be played to its end. */
  readonly failure?: string | undefined
}

/** The record of a night that is being played. */
export class Recorder implements NightRecord {
  readonly plan: NightPlan
  readonly events: Event[] = []
  readonly attempts: Attempt[] = []
  readonly consumed: number[] = []
  failure: string | undefined
  readonly #onEvent: (event: Event) => void

  constructor(plan: NightPlan, onEvent: (event: Event) => void) {
    this.plan = plan
    this.#onEvent = onEvent
  }

  add(happening: Happening): void {
    const event = { ...happening, at: Date.now() }
    this.events.push(event)
    this.#onEvent(event)
  }

  note(text: string): void {
    this.add({ kind: 'note', text })
  }
}
