/** Describes the consumer groups for people, worst first: whether each keeps up, its lag, and the trend of that lag. */
import { count, list, truncate } from '../../model/text/text.ts'
import type { State } from '../../engine/store.ts'
import { groupGaps, judgeGroups } from '../../engine/questions/groups/states.ts'
import type { GroupVerdict } from '../../engine/subjects/groups/verdict.ts'
import type { Situation } from '../../engine/situation.ts'
import { diagnosisLabels, diagnosisText, kindText, resetsText } from '../../wording/group-diagnosis.ts'
import { lagSampleOf, trendOf, type LagSamples, type LagUnit, type Trend } from './lag-history.ts'

// These are re-exported because the web views must not import from the engine.
export { exceeds } from '../../engine/questions/groups/breaches.ts'
export {
  groupDetailOf,
  type GroupDetail,
  type PartitionLag,
  type TopicLag,
} from '../../engine/questions/groups/detail.ts'
export { diagnosisTraits, groupLevels, type GroupLevel } from '../../engine/subjects/groups/diagnosis.ts'
export type { Lag } from '../../engine/subjects/groups/lag-totals.ts'
export { labelsOf } from '../../model/settings/limit-matching.ts'
export { entriesInUse } from '../../engine/questions/groups/states.ts'
export type { GroupVerdict }

export interface GroupList {
  /** undefined if the exporter has no current data on groups. */
  readonly groups: readonly GroupVerdict[] | undefined
  /** Why groups or their offsets may be missing from the list, as sentences. */
  readonly gaps: readonly string[]
}

export function groupListOf(state: State): GroupList {
  return { groups: judgeGroups(state), gaps: gapsOf(state) }
}

/** `label` is `NAME=VALUE`, or null for all groups. */
export function withLabel(groups: readonly GroupVerdict[], label: string | null): readonly GroupVerdict[] {
  if (label === null) return groups
  const [name = ''] = label.split('=', 1)
  return groups.filter(({ limits }) => limits.some(({ labels }) => labels[name] === label.slice(name.length + 1)))
}

export interface GroupWording {
  /** A word or two: `stalled`, `keeping up`. */
  readonly label: string
  /** The evidence and the steps, as sentences. Either can be empty. */
  readonly text: string
  readonly advice: string
}

/** With `situation`, the advice also quotes a broker's line about the group. */
export function wordingOf(verdict: GroupVerdict, situation?: Situation): GroupWording {
  const { diagnosis, also, topics } = verdict
  const texts = [
    diagnosisText(diagnosis, verdict, situation),
    ...(also === undefined ? [] : [kindText(also, verdict, situation)]),
  ]
  const dropped = topics
    .filter((topic) => topic.isAbandoned && topic.diagnosis === undefined && topic.records > 0)
    .map(({ topic }) => truncate(topic, 60))
  const remark = dropped.length === 0 ? '' : `No member reads ${list(dropped)} any more.`
  const joined = (sentences: readonly string[]): string => [...new Set(sentences)].filter(Boolean).join(' ')
  // A stalled group gets only its first step, because its consumers can make no progress until the stall has ended.
  const shown = diagnosis.kind === 'stalled' ? texts.slice(0, 1) : texts
  // The cluster's step comes first, because a consumer that waits for one partition can stop in the others.
  // Split the steps into sentences, so that those which two diagnoses share appear only once.
  const steps = (also?.kind === 'waiting_for_kafka' ? shown.toReversed() : shown).flatMap(({ step }) =>
    step.split(/(?<=\.) (?=[A-Z])/),
  )
  return {
    label: diagnosisLabels[diagnosis.kind],
    text: joined([...texts.map(({ evidence }) => evidence), resetsText(verdict, topics), remark]),
    advice: joined(steps),
  }
}

function gapsOf(state: State): readonly string[] {
  const source = state.sources.get('groups')
  if (source === undefined) return ['Consumer groups are not read: the source "groups" is turned off.']
  const gaps = groupGaps(state)
  if (gaps === undefined) {
    if (source.refusal !== undefined) return [`Kafka refuses to show the groups (${source.refusal}).`]
    return [source.up === undefined ? 'The groups have not been read yet.' : 'The groups cannot be read at the moment.']
  }
  const { denied, mayBeHidden, unlistedPartitions: unlisted, omittedOffsets: omitted } = gaps
  return [
    denied > 0 && `The exporter lacks the ACL Describe on ${count(denied, 'group')}.`,
    mayBeHidden && 'Without the ACL Describe on the cluster, Kafka may hide groups.',
    unlisted > 0 && `The groups in ${count(unlisted, 'partition')} of __consumer_offsets are not known.`,
    omitted > 0 && `The lag leaves out ${count(omitted, 'committed offset')} beyond the exporter's limit.`,
  ].filter((gap) => gap !== false)
}

export interface LagOverTime {
  /** See `LagSamples.of`. */
  readonly samples: readonly number[]
  readonly trend: Trend | undefined
}

/** The newest sample is the current lag, so that the chart and the trend agree with the figure beside them. */
export function lagOverTime(
  { id, lag, diagnosis }: GroupVerdict,
  history: LagSamples,
  { at }: State,
  unit: LagUnit = 'records',
): LagOverTime {
  const samples = [...history.of(id, at.mono, unit).slice(0, -1), lagSampleOf(lag, unit)]
  const trend = trendOf(samples)
  // Show no growing trend for a group that is catching up. The first commit in a queued partition adds its records to
  // the lag, although the backlog has not grown.
  return { samples, trend: diagnosis.kind === 'catching_up' && trend?.direction === 'growing' ? undefined : trend }
}
