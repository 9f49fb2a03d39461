/**
 * The output of `analyze --format=json`, described for users in docs/reference/api.md. This is a public interface: keys and
 * enumerated values may be added, but never renamed or removed.
 *
 * This file deliberately imports no internal types. If an internal type changes, the conversion in json.ts fails to
 * compile, so the output cannot change unnoticed.
 */
import type { IncidentJson as IncidentReportJson } from '../../../outputs/report/json.ts'

/** ISO 8601 in UTC. */
type Time = string

export interface AnalyzeJson {
  readonly shape: 1
  readonly from: Time | null
  readonly until: Time | null
  readonly window: { readonly from: Time | null; readonly to: Time | null; readonly linesWithin: number } | null
  readonly lines: number
  /** The time from which the report is complete. Null if no event was dropped for lack of memory. */
  readonly toldFrom: Time | null
  readonly verdict: string | null
  readonly incomplete: IncompleteJson | null
  /** One entry for each server failure, or for failures that share a cause. */
  readonly incidents: readonly LogIncidentJson[]
  /** Overlapping failures as one incident, in the form of `/api/v1/incidents`. The newest first. */
  readonly incidentReports: readonly IncidentReportJson[]
  readonly troubles: readonly FindingJson[]
  /** The lines at level ERROR or FATAL that no rule knows. */
  readonly unrecognizedErrors: ErrorsJson
  /** The fatal lines and repeated errors that a rule knows. */
  readonly recognizedErrors: ErrorsJson
  /** Failures that were logged at INFO several times. */
  readonly repeatedFailures: readonly FindingJson[]
  /** Controller elections and ISR changes that are not a step of any failover. */
  readonly otherChanges: readonly FindingJson[]
  readonly quorum: readonly QuorumJson[]
  readonly zookeeperLost: readonly ZookeeperLostJson[]
  readonly leaderless: readonly LeaderlessJson[]
  readonly files: readonly FileJson[]
  readonly empty: readonly string[]
  readonly warnings: readonly string[]
  readonly notes: readonly string[]
}

export interface ProofJson {
  readonly file: string
  readonly line: number
  readonly at: Time
  readonly text: string
}

export interface IncompleteJson {
  readonly summary: string
  readonly records: number
  readonly droppedEvents: number
  readonly files: readonly {
    readonly file: string
    readonly kind: 'skipped' | 'unreadable' | 'unrecognized' | 'mixed' | 'records' | 'trimmed'
    readonly reason: string
    readonly records: number | null
    readonly firstLine: number | null
  }[]
}

type HowJson = 'stop' | 'crash' | 'ended' | 'frozen' | 'cut' | 'silent' | 'unknown'

type RoleJson = 'broker' | 'zookeeper' | 'node' | 'client'

export type DurationName =
  | 'until noticed'
  | 'until the session ended'
  | 'until it learned that its session had ended'
  | 'until fenced'
  | 'until a controller'
  | 'until new leaders'
  | 'partitions unavailable'
  | 'without a leader'
  | 'away'
  | 'away at most'
  | 'away at least'
  | 'from its start until back in the ISR'
  | 'until back in the ISR'

export interface LogIncidentJson {
  readonly from: Time
  readonly until: Time | null
  readonly isFromLastLine: boolean
  readonly isFromFirstLine: boolean
  readonly how: HowJson
  readonly scope: RoleJson
  readonly nodes: readonly number[]
  readonly alone: readonly number[]
  readonly title: string
  /** In milliseconds. */
  readonly figures: Readonly<Partial<Record<DurationName, number>>>
  readonly order: OrderJson | null
  readonly losses: readonly ProcessFailureJson[]
  readonly phases: readonly PhaseJson[]
  readonly notes: readonly string[]
}

interface OrderJson {
  readonly first: 'zookeeper' | 'kafka'
  readonly zookeeperAt: Time
  readonly kafkaAt: Time
  readonly text: string
  readonly proof: readonly ProofJson[]
}

interface ProcessFailureJson {
  readonly role: RoleJson
  readonly id: number | null
  readonly name: string
  readonly how: HowJson
  readonly from: Time
  readonly backAt: Time | null
  readonly because: readonly { readonly text: string; readonly proof: readonly ProofJson[] }[]
}

interface PhaseJson {
  readonly name:
    | 'asked to stop'
    | 'noticed by the exporter'
    | 'partitions unavailable'
    | 'noticed by ZooKeeper'
    | 'noticed by Kafka'
    | 'controlled shutdown'
    | 'ZooKeeper quorum lost'
    | 'KRaft quorum lost'
    | 'ZooKeeper leader elected'
    | 'controller elected'
    | 'session closed'
    | 'session expired'
    | 'learned of expiry'
    | 'fenced'
    | 'removed by the controller'
    | 'leaders elected'
    | 'leaderless'
    | 'fetchers moved'
    | 'ISR shrunk'
    | 'process ended'
    | 'started again'
    | 'answered again'
    | 'in ZooKeeper again'
    | 'registered again'
    | 'unfenced'
    | 'leaderless no more'
    | 'partitions available'
    | 'back in ISR'
  readonly at: Time
  readonly until: Time
  readonly afterMs: number
  readonly text: string
  readonly proof: readonly ProofJson[]
}

export interface FindingJson {
  readonly at: Time
  readonly text: string
  readonly proof: readonly ProofJson[]
}

export interface ErrorsJson {
  readonly lines: number
  readonly groups: readonly (FindingJson & {
    readonly level: 'error' | 'fatal'
    readonly event: string | null
    readonly servers: readonly string[]
    readonly until: Time
    readonly lines: number
    readonly files: number
  })[]
}

interface QuorumJson {
  readonly system: 'zookeeper' | 'kraft'
  readonly kind: 'lost' | 'election'
  readonly seenBy: number | null
  readonly from: Time
  readonly until: Time | null
  readonly proof: readonly ProofJson[]
}

interface ZookeeperLostJson {
  readonly brokers: readonly number[]
  readonly from: Time
  readonly until: Time | null
  readonly tried: number
  readonly servers: number | null
  readonly proof: readonly ProofJson[]
}

interface LeaderlessJson {
  readonly partition: string
  readonly from: Time
  readonly until: Time | null
  readonly proof: readonly ProofJson[]
}

interface FileJson {
  readonly file: string
  readonly node: number | null
  readonly myid: number | null
  readonly idFrom: 'lines' | 'name' | null
  readonly roles: readonly ('broker' | 'zookeeper' | 'kraft' | 'client' | 'exporter')[]
  readonly version: string | null
  readonly lines: number
  readonly bytes: number
  readonly firstAt: Time | null
  readonly lastAt: Time | null
  readonly shiftMs: number
}
