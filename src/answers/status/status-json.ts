/**
 * The JSON of `/api/v1/status`. This is a public contract: keys may be added, but never renamed or removed. Values that
 * are not known are absent, and times are ISO 8601 in UTC. docs/reference/api.md describes each key.
 */
import type { DiagnosisKind } from '../../engine/subjects/groups/diagnosis.ts'
import type { PartitionCounts } from '../../engine/questions/partitions/counts.ts'
import type { QuotedError } from '../../engine/questions/servers/logged-errors.ts'
import type { ErrorQuote } from '../../model/facts/log-errors.ts'
import type { RecentChange } from './changes.ts'
import type { FailoverStatus } from './failovers.ts'
import type { Finding } from './finding.ts'
import type { ReassignmentStatus, UnfinalizedStatus, VersionStatus } from './operations.ts'
import type { BrokenPartitions } from './partitions.ts'
import type { NodeStatus } from './servers.ts'
import type { RestartingPod } from './restarting-pods.ts'
import type { TurnStatus } from './turns.ts'
import type { ServiceName } from '../../model/facts/service.ts'
import type { MigrationStatus } from './migration.ts'
import type { Action, StepReason } from '../../wording/step.ts'

export interface Status {
  readonly level: 'ok' | 'warning' | 'critical' | 'unknown'
  readonly summary: string
  /** What to do first. Empty if there is nothing to do. */
  readonly advice: string
  /** The worst high risk, as a sentence. Absent at the levels `critical` and `unknown`. It does not affect `level`. */
  readonly highRisk?: string | undefined
  readonly findings: readonly Finding[]
  readonly nextSteps: readonly StepStatus[]
  /** The part of `advice` that the sentences of `nextSteps` do not say. */
  readonly adviceBesideSteps: string
  readonly brief: Brief
  readonly time: string
  readonly version: string
  readonly cluster: ClusterStatus
  readonly nodes: readonly NodeStatus[]
  readonly moreNodes: number
  readonly partitions: PartitionCounts
  readonly broken: readonly BrokenPartitions[]
  readonly moreBrokenTopics: number
  readonly stalledGroups?: StalledGroupsStatus | undefined
  /** The number of groups that are stalled, or that read a partition which takes no writes. */
  readonly blockedGroups?: number | undefined
  readonly groupsBehind?: ConsumerLagStatus | undefined
  /** Absent if no consumer group has an alert. */
  readonly groupAlerts?: GroupAlertsStatus | undefined
  readonly groupsInTrouble?: GroupProblemStatus | undefined
  readonly failovers: readonly FailoverStatus[]
  readonly turns: readonly TurnStatus[]
  /** The pods whose servers are in maintenance without a turn (a restart lock). Absent if there is none. */
  readonly restartingPods?: readonly RestartingPod[] | undefined
  readonly changes: readonly RecentChange[]
  readonly margin?: MarginStatus | undefined
  /** Absent if the canary is off, or has no current result. */
  readonly canary?: CanaryStatus | undefined
  readonly quorums: readonly QuorumStatus[]
  /** Present only during a migration from ZooKeeper to KRaft. */
  readonly migration?: MigrationStatus | undefined
  /** Absent if no log or pod states a broker's version. */
  readonly brokerVersions?: readonly VersionStatus[] | undefined
  /** Present only while an upgrade is known to be unfinalized. */
  readonly unfinalized?: UnfinalizedStatus | undefined
  /** Present only while partitions are being reassigned. */
  readonly reassignment?: ReassignmentStatus | undefined
  readonly logs?: LogsStatus | undefined
  readonly sources: readonly SourceSummary[]
  /** Present while the last reload of the process has failed. It does not affect `level`. */
  readonly reloadFailedAt?: string | undefined
}

/**
 * The most words in the summary and the action together. With the level before them, the first line has at most 45
 * words.
 */
export const maxVerdictWords = 44

/**
 * The parts of `advice`, `nextSteps` and `findings` that the terminal and the page show. Nothing in them is repeated.
 */
export interface Brief {
  /** Follows `summary` on the first line. */
  readonly action: string
  /** The advice of a headline without steps, if it does not fit on that line. */
  readonly lead: string
  readonly steps: readonly Pick<StepStatus, 'text' | 'why' | 'runbook' | 'runbookPath'>[]
  /** The cautions (what not to do) and forecasts that belong to no single step. */
  readonly remark: string
  /** The parts of the findings that neither the headline nor the steps have said. */
  readonly also: readonly Finding[]
}

export interface StepStatus {
  readonly action: Action
  readonly kind: 'broker' | 'zookeeper' | 'controller' | 'topic'
  readonly targets: readonly string[]
  /** How many of the targets the action must be applied to. */
  readonly needed: number
  readonly reason: StepReason
  readonly notBeforeSeconds?: number | undefined
  /** The instruction: `Start broker 2.` */
  readonly text: string
  /** The reason for the step, and its cautions, as sentences. */
  readonly why: string
  /** The name of this kind of step, which is the heading of its section in the runbook. */
  readonly runbook: string
  /** The path of that section below the exporter's URL. */
  readonly runbookPath: string
}

export interface ClusterStatus {
  readonly name?: string | undefined
  readonly id?: string | undefined
  readonly mode?: 'zookeeper' | 'kraft' | undefined
  readonly reachable?: boolean | undefined
  /** Absent for plain Kafka. */
  readonly service?: ServiceStatus | undefined
}

export interface ServiceStatus {
  readonly name: ServiceName
  readonly isDeclared: boolean
  readonly isManaged: boolean
  /** What was recognized, and what is therefore not judged. */
  readonly text: string
}

export type { PartitionCounts }

export interface StalledGroupsStatus {
  readonly count: number
  readonly longest: readonly { readonly id: string; readonly since: string }[]
}

export interface GroupProblemStatus {
  readonly count: number
  readonly worst: readonly {
    readonly id: string
    readonly diagnosis: DiagnosisKind
    readonly label: string
    readonly text: string
    readonly advice: string
  }[]
}

/** Each group counts once, with its worst alert. */
export interface GroupAlertsStatus {
  readonly firing: number
  readonly pending: number
  /** The part of `firing` whose problem has ended. */
  readonly resolving: number
  readonly worst: readonly (GroupAlert & { readonly label: string; readonly runbookPath: string })[]
}

export interface GroupAlert {
  /** The group's id. */
  readonly id: string
  readonly alert: string
  readonly state: 'firing' | 'pending'
  readonly severity: 'critical' | 'warning'
  /** The problem has ended, and the alert keeps firing for a while in case it returns. */
  readonly isResolving: boolean
}

export interface ConsumerLagStatus {
  readonly count: number
  readonly furthest: readonly {
    readonly id: string
    readonly topic: string
    readonly seconds: number
    readonly text: string
  }[]
}

/** How many brokers may fail while every partition keeps a leader (`leader`) or accepts acks=all writes (`acksAll`). */
export interface MarginStatus {
  readonly leader?: number | undefined
  readonly acksAll?: number | undefined
}

/** The lists hold broker ids. */
export interface CanaryStatus {
  readonly topic: string
  /** The last write through these leaders was acknowledged and read back. */
  readonly verified: readonly number[]
  readonly failing: readonly number[]
  /** These brokers lead no partition of the topic. */
  readonly uncovered: readonly number[]
}

export interface QuorumStatus {
  readonly kind: 'zookeeper' | 'kraft'
  readonly available?: boolean | undefined
  readonly serving?: number | undefined
  readonly voters?: number | undefined
  readonly majority?: number | undefined
  /** Whether Kafka needs this quorum for failover. */
  readonly decides: boolean
}

export interface LogsStatus {
  readonly files: number
  readonly unread: number
  /** The log files that cannot be read, or that the exporter is lagging behind. */
  readonly troubled: readonly { readonly path: string; readonly text: string }[]
  /** The errors that `findings` quotes. Absent if there is none. */
  readonly errors?: readonly LoggedErrorStatus[] | undefined
}

export interface LoggedErrorStatus extends ErrorQuote, Pick<QuotedError, 'reason' | 'server' | 'otherFiles'> {
  readonly level: 'error' | 'fatal'
  readonly file: string
  /** Absent if no rule knows the error. */
  readonly event?: string | undefined
  readonly count: number
  readonly firstAt: string
  readonly lastAt: string
}

export interface SourceSummary {
  readonly name: string
  readonly up?: boolean | undefined
  readonly refusal?: string | undefined
  readonly lastSuccess?: string | undefined
}
