/**
 * The output of `check --format=json`. This is a public contract like status/status-json.ts: keys may be added, but
 * never renamed or removed, and values that are not known are absent. docs/reference/api.md describes the keys.
 */
import type { FactName } from '../../model/sources.ts'
import type { Finding } from '../../answers/status/finding.ts'
import type { NodeStatus } from '../../answers/status/servers.ts'
import type {
  ClusterStatus,
  MarginStatus,
  PartitionCounts,
  QuorumStatus,
  Status,
  StepStatus,
} from '../../answers/status/status-json.ts'
import type { ForecastStatus } from '../../answers/risks/forecasts.ts'
import type { Denied } from '../../engine/questions/readiness.ts'

/** After a usage error or an internal error, the output has only these keys. */
export interface CheckVerdict {
  readonly level: Status['level']
  readonly summary: string
  /** What to do first. Empty if there is nothing to do. */
  readonly advice: string
  readonly exitCode: number
  readonly time: string
  readonly version: string
}

export interface CheckResult extends CheckVerdict {
  readonly cluster: ClusterStatus
  /** What is wrong now, worst first. */
  readonly findings: readonly Finding[]
  readonly brief?: Status['brief'] | undefined
  readonly nextSteps: readonly StepStatus[]
  readonly nodes: readonly NodeStatus[]
  readonly moreNodes: number
  readonly partitions: PartitionCounts
  readonly broken: readonly BrokenTopic[]
  readonly moreBrokenTopics: number
  readonly margin?: MarginStatus | undefined
  readonly quorums: readonly QuorumStatus[]
  readonly migration?: Status['migration']
  readonly unfinalized?: Status['unfinalized']
  readonly reassignment?: Status['reassignment']
  /** Present with --migration, on a ZooKeeper cluster or during its migration. */
  readonly migrationConditions?: readonly CheckedCondition[]
  /** What is coming, soonest first. Each is also among the findings. */
  readonly forecasts: readonly ForecastStatus[]
  /** What would make the next failure worse, worst first. Absent without the cluster's metadata. */
  readonly risks?: readonly CheckedRisk[] | undefined
  /** The fixes of all risks, in a safe order. */
  readonly steps: readonly CheckedStep[]
  /** Present with --write-plan. */
  readonly plan?: PlanOutcome | undefined
  /** The option that an exporter needs in order to watch ZooKeeper. Absent if it is set, or not needed. */
  readonly setup?: string | undefined
  /** What ZooKeeper's whitelist hides, and the line for zoo.cfg. Absent if nothing is hidden, or ZooKeeper is not listed. */
  readonly whitelist?: string | undefined
  /** What was checked for risks, as sentences. */
  readonly checked: readonly string[]
  /** What the check could not find out, as sentences. */
  readonly notKnown: readonly string[]
  /**
   * The sources (the kinds of data that the exporter polls) whose results did not arrive in time. Unless this is empty,
   * the level is not `ok`.
   */
  readonly late: readonly string[]
  /** The sources whose requests the brokers keep answering with an error, or by closing the connection. */
  readonly refused: readonly FactName[]
  /** The data that ACLs hide. A longer --timeout would not make it available. */
  readonly denied: readonly Denied[]
}

export interface CheckedCondition {
  readonly name: string
  readonly state: 'met' | 'advice' | 'unknown' | 'blocked'
  readonly text: string
  readonly advice: string
  /** Lines for the controllers' config. */
  readonly properties?: readonly string[]
}

export interface BrokenTopic {
  readonly topic: string
  readonly state: 'leaderless' | 'unreachable_leader' | 'under_min_isr'
  /** For example `0-3, 7`. */
  readonly partitions: string
  readonly count: number
  readonly text: string
}

export interface CheckedRisk {
  readonly risk: string
  readonly severity: 'high' | 'medium' | 'low'
  readonly scope: 'cluster' | 'broker' | 'topic'
  /** All affected topics or broker ids. Empty for the cluster. */
  readonly names: readonly string[]
  readonly title: string
  readonly effect: string
  /** Refers to `steps` by number, from 1. */
  readonly fix: string
}

export interface CheckedStep {
  readonly text: string
  /** `text` without its explanations. */
  readonly summary?: string
  /** The step runs `check` again, whose steps replace the later ones. */
  readonly repeatsCheck?: true
  /** Lines for a POSIX shell. */
  readonly commands: readonly string[]
  /** Lines for server.properties. */
  readonly properties: readonly string[]
}

export interface PlanOutcome {
  /** `file` holds this check's plan only if the state is `written`. */
  readonly state: 'written' | 'not_needed' | 'refused' | 'failed'
  readonly file: string
  readonly text: string
  /** The number of partitions that the plan changes. */
  readonly partitions?: number | undefined
  /**
   * The bytes that the new replicas must copy. Absent, like `seconds`, if the size of any of the partitions is not
   * known.
   */
  readonly bytes?: number | undefined
  /** How long the copying takes at the throttled rate, not counting the writes that arrive meanwhile. */
  readonly seconds?: number | undefined
  /** Where the plan of an earlier check was moved. */
  readonly previousFile?: string | undefined
}

/** With `clusters:` in the configuration, and without --cluster. */
export interface FleetCheckResult extends CheckVerdict {
  /** Each cluster's result, the most severe first. */
  readonly clusters: readonly CheckResult[]
}
