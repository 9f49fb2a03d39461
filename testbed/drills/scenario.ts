/**
 * The types of a drill. A scenario is data: steps, and claims about what the exporter must report. An act is a step
 * that does something to a server, such as `kill kafka1`. Claims are checked against a `Moment`.
 */
import type { Finished } from '../helpers/run.ts'
import type { Cluster, Mode, Plan, Unit, Verb } from '../types.ts'
import type { Outage } from './degraded/outage.ts'
import type { Metrics } from './exposition.ts'
import type { Truth } from './truth.ts'
import type { Writes } from './writers.ts'

export interface Scenario {
  readonly name: string
  readonly title: string
  readonly plan: Plan
  /** The scenario needs KRaft. Without this field it runs in either mode. */
  readonly mode?: 'kraft'
  /** With KRaft: combined nodes (default), or separate controllers if the quorum must survive the loss of two brokers. */
  readonly controllers?: 'combined' | 'separate'
  /** The exporter has a state file, which lasts as long as the drill. */
  readonly hasStateFile?: true
  /** The exporter follows no logs, so that it has to find causes through Kafka's and ZooKeeper's APIs. */
  readonly withoutLogs?: true
  /** A fixed session timeout, for scenarios whose timing depends on it. */
  readonly sessionTimeoutMs?: number
  /** Allows all of ZooKeeper's four-letter words, for a scenario that is about one other than `srvr`. */
  readonly whitelist?: 'all'
  readonly steps: readonly Step[]
  readonly reactions?: readonly Reaction[]
  readonly holds?: readonly Hold[]
  readonly announced?: readonly Announced[]
  /** The log events that the exporter must count, or must not count. */
  readonly logs?: readonly InLogs[]
  /**
   * Every record that `/api/v1/failovers` must have at the end, the oldest first. The second exporter is asked if there
   * is one, because it follows no logs.
   */
  readonly failovers?: readonly ExpectedFailover[]
  /** Always runs after the drill, to undo anything that would prevent removing the cluster. */
  readonly cleanUp?: (cluster: Cluster) => void
}

/**
 * A server or node such as `kafka1`, or a placeholder that an earlier `find` step has resolved:
 * - `$controller` is the controller's node.
 * - `$other` and `$last` are the other two nodes (KRaft only).
 * - `$leader` is the node of ZooKeeper's leader.
 */
export type Target = Unit | `${'kafka' | 'node' | 'controller'}$${'controller' | 'other' | 'last'}` | 'zk$leader'

/**
 * One step of a scenario.
 * - `follower`: makes this node's ZooKeeper server a follower, by a restart if needed.
 * - `secondExporter`: starts another exporter, which follows no logs and is scraped too.
 * - `until`: waits for a condition of the cluster.
 * - `recorded`: waits until the newest failover record is closed, or has this cause for these brokers.
 * - `claim`: checks a condition at this moment.
 * - `writes`: starts continuous acks=all writes to these partitions, or stops them.
 * - `calm`: does nothing for `--minutes`.
 * - `outage`: breaks a broker without stopping it, and follows the exporter's next steps.
 */
export type Step =
  | { readonly find: 'controller' | 'leader' }
  | { readonly follower: number }
  | { readonly act: Verb; readonly on: readonly Target[]; readonly as?: string }
  | { readonly split: 'node$controller' }
  | { readonly rejoin: true }
  | { readonly exporter: 'start' }
  | { readonly restartExporter: 'SIGTERM' | 'SIGKILL'; readonly as: string }
  | { readonly secondExporter: SecondExporter }
  | { readonly change: string; readonly run: (cluster: Cluster) => Promise<void> }
  | { readonly until: Condition }
  | { readonly recorded: Recorded }
  | { readonly claim: Condition }
  | { readonly examine: string; readonly inspect: (cluster: Cluster, drill: RunningDrill) => Promise<Finding> }
  | { readonly writes: readonly string[] | 'end' }
  | { readonly seconds: number; readonly why: string }
  | { readonly calm: string }
  | { readonly outage: Outage }
  | Stage

export type Recorded = 'closed' | { readonly cause: LossCause; readonly brokers: readonly number[] }

/** The name by which claims refer to a step. Undefined for a step that changes nothing. */
export function actOf(step: Step): string | undefined {
  if ('act' in step) return step.as ?? `${step.act} ${step.on.join(' ')}`
  if ('change' in step) return step.change
  if ('calm' in step) return step.calm
  if ('restartExporter' in step) return step.as
  if ('writes' in step) return step.writes === 'end' ? 'writes end' : 'writes'
  return 'split' in step ? 'split' : 'rejoin' in step ? 'rejoin' : undefined
}

export interface SecondExporter {
  /** The node in whose network namespace the exporter runs, so that it sees this node's side of a cut. */
  readonly inNode?: number
  /** `brokers`: the exporter gets no addresses of ZooKeeper servers or controllers. */
  readonly knows?: 'brokers'
}

export function secondExporterOf({ steps }: Scenario): SecondExporter | undefined {
  return steps.find((step) => 'secondExporter' in step)?.secondExporter
}

export function hasOutage({ steps }: Scenario): boolean {
  return steps.some((step) => 'outage' in step)
}

/** What an `examine` or `outage` step may use besides the cluster. */
export interface RunningDrill {
  readonly moment: () => Moment
  /** Runs a subcommand, such as `may-stop`, against the drill's exporter. */
  readonly command: (args: readonly string[]) => Promise<Finished>
  /** Gets one of the exporter's JSON routes. */
  readonly json: (path: string) => Promise<unknown>
  /** Gets one of its pages. */
  readonly text: (path: string) => Promise<string>
  readonly act: (verb: Verb, unit: Unit) => Promise<void>
  /** Adds a line to the timeline. */
  readonly print: (text: string) => void
  readonly hasCanary: boolean
}

export interface Finding {
  readonly ok: boolean
  readonly detail: string
}

/** A check of a settled cluster: /metrics agrees with Kafka's own tools on every partition, and shows the claimed values. */
export interface Stage {
  readonly stage: string
  /** `topic/partition` -> what Kafka's tools must print. `none` skips the tools in states in which they would hang. */
  readonly kafkaTools?: Readonly<Record<string, ExpectedPartition>> | 'none'
  readonly shows?: Shown
  /** What the second exporter must show. */
  readonly secondShows?: Shown
}

/** What kafka-topics and GetOffsetShell must print for one partition. */
export interface ExpectedPartition {
  readonly leader?: number
  readonly isr?: readonly number[]
  readonly offset?: number | 'none'
}

/** The expected value of the one series that a selector matches. */
export type Claim = number | 'absent' | '> 0' | '< 0' | '<= 0' | '>= 0' | 'present' | 'a time in this drill'

/**
 * Selector -> a claim, or a function that computes the expected value. `$name` in a selector is replaced from
 * `Moment.names`.
 */
export type Shown = Readonly<Record<string, Claim | ((moment: Moment) => number)>>

/** The start or end of an act. If `truth` is set, the first moment after that at which `truth` holds. */
export interface Since {
  readonly act: string
  readonly edge?: 'start' | 'end'
  readonly truth?: Condition
}

/** Values that /metrics must come to show, for example after `kill kafka1`. The next act waits for them. */
export interface Reaction {
  readonly name: string
  readonly since: Since
  readonly shows: Shown
  /** A condition before which the values must appear, for example the expiry of a killed broker's session. */
  readonly before?: Condition
  /**
   * The values must not appear sooner than this. A lower limit is safe to check, because a slow machine cannot make the
   * exporter early.
   */
  readonly notBeforeS?: number
  readonly of?: 'second'
}

/** Values that every scrape must show during a period, for example from `pause kafka1` until `resume kafka1`. */
export interface Hold {
  readonly name: string
  readonly since: Since
  /**
   * Set if the values result from the act, so that they must hold only once the exporter has caught up (settling.ts).
   */
  readonly onceShown?: true
  /** The act that ends the period. Default: the end of the drill. */
  readonly until?: string
  /** Checks only the scrapes that show this. */
  readonly given?: Shown
  readonly shows: Shown
  readonly of?: 'second'
  /** The series of these families must keep the values that they had when the act began. */
  readonly keeps?: RegExp
}

/** After the act, the broker's predicted session expiry must stay constant, and agree with its unregistration. */
export interface Announced {
  readonly broker: number
  readonly act: string
}

export interface InLogs {
  /** The act that begins the period. */
  readonly since: string
  /** The act that ends the period. Default: the end of the drill. */
  readonly until?: string
  /** The mode in which these log lines exist. Default: both modes. */
  readonly only?: Mode
  /** Events whose counters must increase. */
  readonly shows?: readonly string[]
  /** Events whose counters must not increase. */
  readonly never?: readonly string[]
  /** The only events whose counters may increase. */
  readonly nothingBut?: readonly string[]
}

/** One failover record. */
export interface ExpectedFailover {
  /** By broker id. No other broker may be a member of the record. */
  readonly brokers: Readonly<Record<number, ExpectedLoss>>
  /** The accepted causes for each ZooKeeper server in the record. Absent: ZooKeeper servers are not compared. */
  readonly zookeepers?: readonly (readonly LossCause[])[]
  /** Two acts with a wait between them. If a slow machine puts them too far apart for one record, two are accepted. */
  readonly faults?: readonly [first: string, second: string]
}

export type LossCause = 'clean_stop' | 'crash' | 'unreachable' | 'hung' | 'unknown'

export interface ExpectedLoss {
  /** The accepted causes. `unknown` is listed only if the exporter has no evidence of the cause. */
  readonly cause: readonly LossCause[]
  /** Why the process exited, such as `disk_full`. */
  readonly reason?: string
  /** How many times the broker went down; default 1. */
  readonly losses?: number
  /**
   * The acts that break and repair the broker. If given, the record's timestamps are compared with the brokers'
   * metadata.
   */
  readonly between?: readonly [broken: string, repaired: string]
}

/** A predicate that a step waits for or claims, with the name that the timeline prints. */
export interface Condition {
  readonly name: string
  readonly holds: (moment: Moment) => boolean
  /** Extra text for the report when the condition is used as a claim. */
  readonly detail?: (moment: Moment) => string
}

/** Everything known at one instant. */
export interface Moment {
  /** Milliseconds since the drill began. For a scrape, the time at which the response was complete. */
  readonly at: number
  /** The same instant in Unix seconds. */
  readonly unix: number
  /** What caused this moment: a scrape of the main exporter, a scrape of the second one, or new ground truth. */
  readonly cause: 'scrape' | 'second' | 'truth'
  readonly truth: Truth
  /** The drill has asked every running server since this time, so `truth` has all that happened before it. */
  readonly sampledAt: number
  /** The newest scrape; undefined before the first, and when the newest failed. */
  readonly metrics: Metrics | undefined
  /** The newest scrape of the second exporter. */
  readonly second: Metrics | undefined
  readonly acts: ReadonlyMap<string, Act>
  /** The values of placeholders: `$controller` is a node that a `find` step resolved, `$zk1` and `$kafka1` are addresses. */
  readonly names: ReadonlyMap<string, number | string>
  /** `topic/partition` -> the drill's own acks=all writes to it. */
  readonly writes: ReadonlyMap<string, Writes>
}

export interface Act {
  readonly startedAt: number
  /** Undefined while it is under way. */
  readonly endedAt: number | undefined
  /** This field and the following ones describe the moment at which the act began. */
  readonly metrics: Metrics | undefined
  readonly controller: number
  /** The leader of each partition. */
  readonly leaders: readonly number[]
}

/** The result of one assertion in the report. */
export interface Check {
  readonly kind: 'stage' | 'shown' | 'hold' | 'rule' | 'step' | 'logs'
  readonly name: string
  readonly ok: boolean
  /** The cluster did not do what the scenario needs, so the failure says nothing about the exporter. */
  readonly isSetup?: true
  /** The measured time, for readers and for `npm run bench -- detection`. No check has an upper limit for it. */
  readonly seconds?: number
  readonly detail?: string
}

/** Judges the moments of a drill. */
export interface Watch {
  step(moment: Moment): void
  /** What the exporter has yet to show before the drill may go on with this act, or end (undefined). */
  awaited?(act: string | undefined): readonly string[]
  checks(): readonly Check[]
}

export const TEST_TOPIC = 'test-topic'

/** The reference test's topic, with end offsets 1, 6 and 3, and a topic with three replicas. */
export const TOPICS: readonly { name: string; replicaAssignment: string; records: readonly number[] }[] = [
  { name: TEST_TOPIC, replicaAssignment: '2:3,3:1,1:2', records: [1, 6, 3] },
  { name: 'three-replicas', replicaAssignment: '1:2:3,2:3:1,3:1:2', records: [2, 0, 7] },
]
