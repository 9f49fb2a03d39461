/** Judges all consumer groups. The page, the JSON, the series, `status` and the alerts read these verdicts. */
import { groupBy } from '../../model/group-by.ts'
import { defaultLimits, type GroupLimit, type GroupLimits } from '../../model/group-limits.ts'
import type { Group, Groups } from '../../model/groups.ts'
import { memoize } from '../../model/memoize.ts'
import { mapRows } from '../../model/topology.ts'
import type { Observed } from '../../model/view.ts'
import { isUnwritable, type PartitionHealth } from '../partitions/health.ts'
import type { Situation } from '../situation.ts'
import { downBrokers, isAbsent, setOf, validCommits } from './commits.ts'
import { groupLevels, type PollFacts } from './diagnosis.ts'
import { expectedGroups, limitsOfAll, limitsOfGroup } from './limits.ts'
import type { StalledGroup } from './stalled-groups.ts'
import { neverUsed, type GroupUses } from './use.ts'
import { judgeGroup, type GroupVerdict } from './verdict.ts'

interface Poll extends PollFacts {
  readonly groups: Groups
  readonly down: ReadonlySet<number>
}

/** undefined without current data on groups. */
export function pollFactsOf({ view, judgement: { health, brokers } }: Situation): Poll | undefined {
  const isAnyUnwritable = health !== undefined && health.waiting + health.leaderless + health.unreachableLeader > 0
  const blocked = view.transactions?.value.blocked ?? []
  return view.groups && pollOf(view.groups, downBrokers(brokers), isAnyUnwritable ? health : undefined, blocked)
}

const pollOf = memoize(
  (
    { value: groups, at }: Observed<Groups>,
    down: ReadonlySet<number>,
    health: PartitionHealth | undefined,
    blocked: PollFacts['blocked'],
  ): Poll => {
    const { commits, isValid } = validCommits(groups, down)
    const rows = health && mapRows(health.layout, commits.layout.partitions)
    const isUnwritableAt =
      health && ((row: number) => isUnwritable(health, rows?.[commits.layout.partitionOf[row] ?? -1] ?? -1))
    return {
      groups,
      down,
      commits,
      isValid,
      areAllValid: down.size === 0,
      blocked,
      nowMs: at.mono,
      isUnwritable: isUnwritableAt,
    }
  },
)

/** Every known group, worst first. undefined without current data on groups, unless some are known to be stalled. */
export function judgeGroups(situation: Situation): readonly GroupVerdict[] | undefined {
  const { view, history, judgement } = situation
  const poll = pollFactsOf(situation)
  const stalled = judgement.stalledGroups ?? []
  const limits = view.groupLimits ?? defaultLimits
  if (poll !== undefined) return judgePoll(poll, history.groupUses, limits, stalled)
  return stalled.length === 0 ? undefined : judgeStalled(stalled, history.groupUses, limits)
}

const judgePoll = memoize((poll: Poll, uses: GroupUses, limits: GroupLimits, stalled: readonly StalledGroup[]) =>
  judgeAll(poll, uses, limits, stalled),
)
const judgeStalled = memoize((stalled: readonly StalledGroup[], uses: GroupUses, limits: GroupLimits) =>
  judgeAll(undefined, uses, limits, stalled),
)

function judgeAll(
  poll: Poll | undefined,
  uses: GroupUses,
  limits: GroupLimits,
  stalled: readonly StalledGroup[],
): readonly GroupVerdict[] {
  const stalls = new Map(stalled.map((stall) => [stall.id, stall]))
  const expected = expectedGroups(limits)
  // The memory lacks the poll if a state file was loaded or discarded since.
  const current = poll !== undefined && poll.commits === uses.commits ? poll : undefined
  const verdictOn = (id: string, limitOf = limitsOfGroup(limits, id), group?: Group) => {
    const facts = {
      id,
      group: group !== undefined && current?.down.has(group.coordinator) === false ? group : undefined,
      isAbsent: group === undefined && current !== undefined && isAbsent(current.groups, id),
      use: uses.byId.get(id) ?? neverUsed,
      stall: stalls.get(id),
      expectedBy: expected.get(id),
      limitOf,
    }
    return judgeGroup(facts, poll, poll?.nowMs ?? 0)
  }
  if (poll === undefined) return worstFirst(stalled.map(({ id }) => verdictOn(id)))
  const { ids } = poll.commits.layout
  const limitsOf = limitsOfAll(ids, limits)
  const reported = poll.groups.groups.map((group, i) => verdictOn(group.id, limitsOf[i], group))
  const listed = setOf(ids)
  const others = new Set<string>()
  for (const known of [poll.groups.knownIds, stalls.keys(), expected.keys(), uses.byId.keys()]) {
    if (known !== ids) for (const id of known) if (!listed.has(id)) others.add(id)
  }
  return worstFirst([...reported, ...[...others].map((id) => verdictOn(id))])
}

export function verdictOnGroup(situation: Situation, id: string): GroupVerdict | undefined {
  return indexOf(judgeGroups(situation) ?? []).get(id)
}

const indexOf = memoize(
  (verdicts: readonly GroupVerdict[]) => new Map(verdicts.map((verdict) => [verdict.id, verdict])),
)

/** The configured entries, each with the number of existing groups that it applies to. */
export function entriesInUse(situation: Situation): ReadonlyMap<GroupLimit, number> {
  const counts = new Map(situation.view.groupLimits?.entries.map((entry) => [entry, 0]))
  for (const { limits, isMissing } of judgeGroups(situation) ?? []) {
    for (const limit of limits) if (limit.entry > 0 && !isMissing) counts.set(limit, (counts.get(limit) ?? 0) + 1)
  }
  return counts
}

/** Groups that keep up are sorted by id, so that their rows stay in place when the page refreshes. */
function worstFirst(groups: readonly GroupVerdict[]): readonly GroupVerdict[] {
  const byId = (a: GroupVerdict, b: GroupVerdict): number => (a.id < b.id ? -1 : 1)
  const byAge = (a: GroupVerdict, b: GroupVerdict): number => (b.lag.seconds ?? 0) - (a.lag.seconds ?? 0) || byId(a, b)
  // The groups of one level are nearly in the order of their ids already, which makes sorting them quick.
  const byLevel = groupBy(groups, ({ level }) => level)
  const sorted = groupLevels.map(
    (level) => byLevel.get(level)?.sort(level === 'critical' || level === 'warning' ? byAge : byId) ?? [],
  )
  return ([] as GroupVerdict[]).concat(...sorted)
}

/** What the list of groups may lack. */
export interface GroupGaps {
  /** The groups that the exporter may not describe. */
  readonly denied: number
  /** Without the ACL Describe on the cluster, Kafka lists only some groups. */
  readonly mayBeHidden: boolean
  /** The partitions of `__consumer_offsets` whose groups are not known. */
  readonly unlistedPartitions: number
  /** The committed offsets beyond the exporter's limit. */
  readonly omittedOffsets: number
}

/** undefined without current data on groups. */
export function groupGaps({ view, judgement }: Situation): GroupGaps | undefined {
  if (view.groups === undefined) return undefined
  const { deniedCount, omitted, unlistedPartitions = [] } = view.groups.value
  return {
    denied: deniedCount,
    mayBeHidden: judgement.access.reassignments === 1,
    unlistedPartitions: unlistedPartitions.length,
    omittedOffsets: omitted,
  }
}
