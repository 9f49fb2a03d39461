/** What a case of the harm trial consists of, and the arms in which it is played. */
import type { ClusterOptions, Unit, Verb } from '../../types.ts'

/** The broker that stays up in every case, and whose threads are at risk. */
export const BROKER = 3
/** A topic that no fault touches. `BROKER` leads its one partition. */
export const HEALTHY = 'healthy'
/** The topic that the fault hits. */
export const AFFECTED = 'affected'

/** One step of a case. Partition numbers refer to the topic `AFFECTED`. */
export type Step =
  | readonly [Verb, ...Unit[]]
  | readonly ['freeze disk' | 'thaw disk' | 'add healthy disk']
  | readonly ['create topic', name: string, replicaAssignment: string]
  | readonly ['write', partition: number, batches: number]
  /** A write that is expected to hang. It is not retried, so that it holds one handler at most. */
  | readonly ['write in vain', partition: number]
  /** A group without members commits this offset for partition 0. */
  | readonly ['commit', offset: number]
  /** Sets a dynamic config of `BROKER`. */
  | readonly ['configure', key: string, value: string]
  /** Sets how long every broker needs for each topic of a Metadata request. */
  | readonly ['delay authorizer', ms: number]
  /** Proves that the fault has taken effect: a thread of `BROKER` stays in a method whose name matches. */
  | readonly ['await thread in', RegExp]
  | readonly ['sleep', seconds: number]

export interface Arm {
  readonly about: string
  /** How many handlers of one broker the arm's processes may hold together, over all APIs. */
  readonly maxHandlers: number
  readonly exportersBefore?: number
  /** Exporters that start in the fault, each after the previous one has exited. */
  readonly starts?: number
  readonly runsCheck?: boolean
}

export const arms = {
  none: { about: 'the control, without an exporter', maxHandlers: 0 },
  one: { about: 'one exporter, running before the fault', maxHandlers: 3, exportersBefore: 1 },
  two: { about: 'two exporters, running before the fault', maxHandlers: 6, exportersBefore: 2 },
  late: { about: 'one exporter that starts in the fault', maxHandlers: 3, starts: 1 },
  check: { about: 'one run of check in the fault', maxHandlers: 2, runsCheck: true },
  // A bound for each of 24 processes would allow more handlers than a broker has.
  starts: { about: '24 starts in the fault, which share the bound of one process', maxHandlers: 3, starts: 24 },
} as const satisfies Record<string, Arm>

export type ArmName = keyof typeof arms

export interface Case {
  /** Variants of a fault share an id. */
  readonly id: string
  readonly name: string
  readonly about: string
  readonly versions: readonly string[]
  readonly cluster: Omit<ClusterOptions, 'kafka'>
  readonly arms: readonly ArmName[]
  readonly holdSeconds: number
  readonly setUp: readonly Step[]
  readonly fault: readonly Step[]
  readonly repair: readonly Step[]
  /** How many handlers of a broker the trial's own writes can hold. */
  readonly hungWrites: number
  /** `brokers`: the exporter gets no addresses of ZooKeeper servers or controllers. */
  readonly knows?: 'brokers'
  readonly hasCanary?: boolean
  readonly hasSlowAuthorizer?: boolean
  /** A topic that the fault's steps create. The exporters must show it, and fresh offsets, before the repair. */
  readonly newTopic?: string
  readonly flags?: readonly string[]
}
