/**
 * The JSON about topics. This is a public contract, like that of status-json.ts: a value that is not known is absent.
 * docs/reference/api.md describes each key.
 */
import type { Answer, PartitionState } from '../../engine/questions/topics/access.ts'
import type { Replica } from '../../engine/questions/partitions/affected.ts'
import type { GroupLevel } from '../../engine/subjects/groups/diagnosis.ts'
import type { Lag } from '../../engine/subjects/groups/lag-totals.ts'
import type { TopicLevel } from '../../engine/tracking/topic-verdicts.ts'
import type { ForecastStatus } from '../risks/forecasts.ts'
import type { RiskStatus } from '../risks/report.ts'
import type { Finding } from '../status/finding.ts'

export type { Answer, PartitionState, TopicLevel }

/** A topic in the list, and the beginning of its own JSON. */
export interface TopicSummary {
  readonly topic: string
  readonly isInternal: boolean
  readonly level: TopicLevel
  readonly summary: string
  /** The findings about the topic itself, such as lost records. `summary` has the text of the first. */
  readonly findings: readonly Finding[]
  /** With acks=all. */
  readonly writes: Answer
  readonly reads: Answer
  /** -1 if partitions already fail. */
  readonly toleratedFailures?: number | undefined
  readonly toleratedFailuresForReads?: number | undefined
  readonly partitionCount: number
  /** The partitions that are not known to be healthy, the worst state first. */
  readonly affected: readonly AffectedPartitions[]
  readonly recordsPerSecond?: number | undefined
  /** Of all replicas together. */
  readonly sizeBytes?: number | undefined
}

export interface AffectedPartitions {
  readonly state: PartitionState
  readonly count: number
  /** Partition numbers, such as `0-3, 7`. A long list ends with `...`. */
  readonly partitions: string
}

export interface TopicStatus extends TopicSummary {
  readonly replicationFactor?: number | undefined
  readonly minIsr?: number | undefined
  /** When the exporter last saw a record arrive. Absent if it has seen none, or cannot read all partitions now. */
  readonly lastRecordAt?: string | undefined
  /** For how long the exporter has watched the topic without a new record. */
  readonly silenceSeconds?: number | undefined
  /** The topic's limit in `topic.limits`, and whether the silence is beyond it. */
  readonly maxSilenceSeconds?: number | undefined
  readonly isSilentTooLong?: boolean | undefined
  /** What the answer could not take into account, as sentences. */
  readonly notChecked: readonly string[]
  /** False if the leaders and ISRs in `partitions` are only the last known ones. */
  readonly isMetadataCurrent: boolean
  /** One page, the affected ones first. */
  readonly partitions: readonly PartitionStatus[]
  /** The number on later pages. */
  readonly morePartitions: number
  /** One page, worst first. */
  readonly groups?: readonly TopicGroup[] | undefined
  readonly groupCount?: number | undefined
  /** Why groups may be missing, as sentences. */
  readonly groupGaps: readonly string[]
  /** The risks of the topic, of its brokers and of the whole cluster, worst first. */
  readonly risks?: readonly TopicRisk[] | undefined
  /** What is about to run out there, the soonest first. */
  readonly forecasts: readonly ForecastStatus[]
}

export interface PartitionStatus {
  readonly partition: number
  readonly state: PartitionState
  /** Absent if there is none. */
  readonly leader?: number | undefined
  /** In Kafka's order, so the first is the preferred leader. */
  readonly replicas: readonly Replica[]
  /** Absent for a service that does not report the real ISR. */
  readonly isr?: readonly number[] | undefined
  /** Since when the partition has taken no writes. */
  readonly since?: string | undefined
  /** The exporter found this state when it started, so the state can be older than `since`. */
  readonly mayBeOlder?: true | undefined
  /** Of one replica. */
  readonly sizeBytes?: number | undefined
}

export interface TopicGroup {
  readonly id: string
  /** The level and the label are those of the whole group. The lag is that in this topic. */
  readonly level: GroupLevel
  readonly label: string
  readonly lag: Lag
  readonly isAbandoned: boolean
}

export type TopicRisk = Pick<RiskStatus, 'scope' | 'risk' | 'severity' | 'title' | 'effect'>

/** The answer for a name that the metadata does not have. */
export interface UnknownTopic {
  readonly topic: string
  readonly level: 'unknown'
  readonly summary: string
  /** The most similar names, the nearest first. */
  readonly nearest: readonly string[]
}
