/** The JSON of `/api/v1/groups`. This is a public contract, like that of status-json.ts. docs/reference/api.md describes each key. */
import type { State } from '../../engine/store.ts'
import { exceeds } from '../../engine/questions/groups/breaches.ts'
import { diagnosisTraits, type DiagnosisKind, type GroupLevel } from '../../engine/subjects/groups/diagnosis.ts'
import type { GroupVerdict } from '../../engine/subjects/groups/verdict.ts'
import { memberOf, memberText } from '../../wording/group-diagnosis.ts'
import { groupListOf, wordingOf, withLabel } from './groups.ts'

export interface GroupJson {
  readonly id: string
  readonly diagnosis: DiagnosisKind
  readonly cause?: 'kafka' | 'producer' | undefined
  readonly level: GroupLevel
  readonly label: string
  readonly text: string
  readonly advice: string
  readonly lagRecords?: number | undefined
  readonly lagSeconds?: number | undefined
  readonly isOverLimit?: boolean | undefined
  readonly skippedRecords: number
  readonly partition?:
    | {
        readonly topic: string
        readonly partition: number
        readonly offset?: number | undefined
        readonly member?: string | undefined
      }
    | undefined
  /** The places in `group.limits` of the entries that apply. */
  readonly entries: readonly number[]
}

export interface GroupsJson {
  /** Absent without current data on groups. */
  readonly groups?: readonly GroupJson[] | undefined
  readonly moreGroups: number
  readonly gaps: readonly string[]
}

const maxGroups = 2_000

export function groupsJsonOf(state: State, query: URLSearchParams): GroupsJson {
  const { groups: all, gaps } = groupListOf(state)
  const wanted = query.get('group')
  const groups = all && withLabel(all, query.get('label')).filter(({ id }) => wanted === null || id === wanted)
  return {
    groups: groups?.slice(0, maxGroups).map((verdict) => groupJsonOf(verdict, state)),
    moreGroups: Math.max(0, (groups?.length ?? 0) - maxGroups),
    gaps,
  }
}

function groupJsonOf(verdict: GroupVerdict, state: State): GroupJson {
  const { id, diagnosis, level, lag, losses, limits } = verdict
  const ofPartition = 'worst' in diagnosis ? diagnosis : undefined
  const member = ofPartition && memberOf(ofPartition, verdict)
  return {
    id,
    diagnosis: diagnosis.kind,
    cause: diagnosisTraits[diagnosis.kind].cause,
    level,
    ...wordingOf(verdict, state),
    lagRecords: lag.isPartial ? undefined : lag.records,
    lagSeconds: lag.isAgePartial ? undefined : lag.seconds,
    isOverLimit: exceeds(verdict),
    skippedRecords: losses.reduce((sum, { records }) => sum + records, 0),
    partition: ofPartition && {
      topic: ofPartition.topic,
      partition: ofPartition.worst.commitHistory.partition,
      offset: Number.isNaN(ofPartition.worst.commitHistory.offset) ? undefined : ofPartition.worst.commitHistory.offset,
      member: member && memberText(member),
    },
    entries: limits.flatMap(({ entry }) => (entry > 0 ? [entry] : [])),
  }
}
