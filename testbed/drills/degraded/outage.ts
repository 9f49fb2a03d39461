/** The types of a drill in which one broker, the culprit, stays alive and does not work. `play.ts` runs it. */
import type { StepStatus } from '../../../src/answers/status/status-json.ts'
import type { StopAnswer } from '../../../src/answers/may-stop/answers.ts'
import type { Cluster } from '../../types.ts'
import type { RunningDrill } from '../scenario.ts'
import type { Action } from '../../../src/wording/step.ts'

export const TOPIC = 'orders'
export const REPLICAS = 3
/** Each broker leads two partitions. Broker N leads partition N - 1. */
export const ASSIGNMENT = '1:2:3,2:3:1,3:1:2,1:3:2,2:1:3,3:2:1'
export const PARTITIONS = ASSIGNMENT.split(',').map((_, partition) => partition)

export interface Site {
  readonly cluster: Cluster
  readonly drill: RunningDrill
  /** Never the controller, whose loss is another drill. */
  readonly culprit: number
  readonly healthy: readonly number[]
}

export interface Outage {
  readonly begin: (site: Site) => Promise<void>
  /** Makes the fault worse after the ISRs have shrunk. The culprit must stay named. */
  readonly worsen?: (site: Site) => Promise<void>
  /** `advice` is all the advice on the status page. */
  readonly repair: (site: Site, advice: string) => Promise<void>
  /** The actions that make an operator find this fault, if the step names the culprit. */
  readonly foundBy: readonly Action[]
  /** The repair takes hours, so other steps must get writes going again first. */
  readonly isRepairSlow?: true
  /** The fault is in the culprit's disk, so it appends nothing as a leader. Only a client can see that. */
  readonly stopsAppends?: true
  /** Followers cannot fetch from the culprit, so it tries to shrink its own ISRs too. */
  readonly losesFollowers?: true
  /** Accepted values of the label `reason` of `kafka_ha_broker_degraded`. Empty: the cause is a throttle, not a broker. */
  readonly reasons: readonly string[]
}

/** What the exporter said at one moment, and what was true. */
export interface Sample {
  /** Seconds since the fault began. */
  readonly at: number
  /** `held`: nobody acts. `followed`: the operator follows the next steps. */
  readonly phase: 'held' | 'followed'
  readonly level: string
  readonly summary: string
  readonly steps: readonly StepStatus[]
  /** Broker id -> reason. */
  readonly degraded: ReadonlyMap<number, string>
  readonly stalledPartitions: number | undefined
  /** Broker id -> the answer of may-stop. */
  readonly mayStop: ReadonlyMap<number, StopAnswer['answer']>
  readonly partitions: readonly PartitionTruth[]
}

export interface PartitionTruth {
  /** Seconds since the producer's last acknowledgement. */
  readonly silentS: number
  readonly leader: number
  readonly isr: readonly number[]
}
