/** Judges all consumer groups. The page, the JSON, the series, `status` and the alerts read these verdicts. */
import { defaultGroupLimits, type GroupLimit, type GroupLimits } from '../../../model/settings/group-limits.ts'
import type { Groups } from '../../../model/facts/groups.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import { mapRows } from '../../../model/facts/topology.ts'
import type { Observed } from '../../../model/view.ts'
import { readFaultOf } from '../../subjects/groups/read-faults.ts'
import type { PartitionHealth } from '../../subjects/partitions/health.ts'
import type { Situation } from '../../situation.ts'
import { downBrokers, validCommits } from './commits.ts'
import { asOfReading, groupLevels, type PollFacts } from '../../subjects/groups/diagnosis.ts'
import {
  expectedGroups,
  limitsOfAll,
  limitsOfGroup,
  strictestOf,
  type LimitOf,
} from '../../../model/settings/limit-matching.ts'
import type { StalledGroup } from '../../subjects/groups/stalled-groups.ts'
import { neverUsed, type GroupUsages } from '../../subjects/groups/usage.ts'
import { isSuspect, judgeGroup, type GroupVerdict } from '../../subjects/groups/verdict.ts'
import { isGroupAbsent, setOf } from '../../subjects/groups/history.ts'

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
    const readFaultAt =
      health && ((row: number) => readFaultOf(health, rows?.[commits.layout.partitionOf[row] ?? -1] ?? -1))
    return {
      groups,
      down,
      commits,
      isValid,
      areAllValid: down.size === 0,
      blocked,
      nowMs: at.mono,
      readFaultAt,
    }
  },
)

/** Every known group, worst first. undefined without current data on groups, unless some are known to be stalled. */
export function judgeGroups(situation: Situation): readonly GroupVerdict[] | undefined {
  return verdictsOf(situation)?.all
}

/** The groups that may be behind or missing, or may miss records. Worst first. Alerts and the overview need no others. */
export function suspectGroups(situation: Situation): readonly GroupVerdict[] {
  return verdictsOf(situation)?.suspects ?? []
}

export function verdictOnGroup(situation: Situation, id: string): GroupVerdict | undefined {
  return verdictsOf(situation)?.on(id)
}

/**
 * Memoized by situation, so that a scrape keeps its verdicts. A newer situation would otherwise displace them from the
 * cache between two metric families.
 */
const verdictsOf = memoize((situation: Situation): GroupVerdicts | undefined => {
  const { view, history, judgement } = situation
  const poll = pollFactsOf(situation)
  const stalled = judgement.stalledGroups ?? []
  if (poll === undefined && stalled.length === 0) return undefined
  return verdictsFor(history.groupUsages, poll, view.groupLimits ?? defaultGroupLimits, stalled)
})

const verdictsFor = memoize(
  (usages: GroupUsages, poll: Poll | undefined, limits: GroupLimits, stalled: readonly StalledGroup[]) =>
    new GroupVerdicts(usages, poll, limits, stalled),
)

/**
 * Group id -> its index in the poll. Memoizing works because the list of ids keeps its identity from poll to poll while
 * the groups stay the same.
 */
const indexesOf = memoize((ids: readonly string[]) => new Map(ids.map((id, index) => [id, index])))

/** The verdicts of one poll. A group is judged when an output first asks for it. */
class GroupVerdicts {
  readonly #usages: GroupUsages
  readonly #poll: Poll | undefined
  readonly #limits: GroupLimits
  readonly #stalls: ReadonlyMap<string, StalledGroup>
  readonly #expected: ReadonlyMap<string, GroupLimit>
  readonly #indexes: ReadonlyMap<string, number>
  readonly #limitsOf: readonly LimitOf[]
  readonly #judged: (GroupVerdict | undefined)[]
  #all: readonly GroupVerdict[] | undefined
  #suspects: readonly GroupVerdict[] | undefined

  constructor(usages: GroupUsages, poll: Poll | undefined, limits: GroupLimits, stalled: readonly StalledGroup[]) {
    const ids = poll?.commits.layout.ids ?? []
    this.#judged = ids.map(() => undefined)
    this.#usages = usages
    this.#poll = poll
    this.#limits = limits
    this.#stalls = new Map(stalled.map((stall) => [stall.id, stall]))
    this.#expected = expectedGroups(limits)
    this.#indexes = indexesOf(ids)
    this.#limitsOf = limitsOfAll(ids, limits)
  }

  get all(): readonly GroupVerdict[] {
    if (this.#all !== undefined) return this.#all
    const listed = this.#poll?.commits.layout.ids ?? []
    const others = new Set<string>()
    for (const ids of this.#idLists()) for (const id of ids.keys()) if (!this.#indexes.has(id)) others.add(id)
    const verdicts = listed.map((id, index) => this.#verdictAt(id, index))
    for (const id of others) verdicts.push(this.#judge(id, -1))
    return (this.#all = worstFirst(verdicts))
  }

  get suspects(): readonly GroupVerdict[] {
    return (this.#suspects ??= worstFirst([...this.#suspectIds()].map((id) => this.#verdictAt(id))))
  }

  on(id: string): GroupVerdict | undefined {
    return this.#indexes.has(id) || this.#idLists().some((ids) => ids.has(id)) ? this.#verdictAt(id) : undefined
  }

  /** The other collections of group ids, which can name groups that the poll lacks. */
  #idLists(): readonly Pick<ReadonlySet<string>, 'has' | 'keys'>[] {
    if (this.#poll === undefined) return [this.#stalls]
    const { knownIds, commits } = this.#poll.groups
    return [
      ...(knownIds === commits.layout.ids ? [] : [setOf(knownIds)]),
      this.#usages.byId,
      this.#stalls,
      this.#expected,
    ]
  }

  #suspectIds(): Iterable<string> {
    if (this.#poll === undefined) return this.#stalls.keys()
    const { nowMs } = this.#poll
    const strictest = strictestOf(this.#limits)
    const ids = new Set(this.#expected.keys())
    this.#usages.byId.forEach((usage, id) => {
      if (isSuspect(usage, strictest, nowMs)) ids.add(id)
    })
    return ids
  }

  #verdictAt(id: string, index = this.#indexes.get(id) ?? -1): GroupVerdict {
    return index < 0 ? this.#judge(id, index) : (this.#judged[index] ??= this.#judge(id, index))
  }

  /** `index` is the group's place in the poll, or -1. */
  #judge(id: string, index: number): GroupVerdict {
    const poll = this.#poll
    // Use the poll only if the group usages were built from it. That is not so if a state file was loaded or discarded
    // after the poll.
    const current = poll !== undefined && poll.commits === this.#usages.commits ? poll : undefined
    const group = current?.groups.groups[index]
    const facts = {
      id,
      group: group !== undefined && current?.down.has(group.coordinator) === false ? group : undefined,
      isAbsent: group === undefined && current !== undefined && isGroupAbsent(current.groups, id),
      usage: this.#usages.byId.get(id) ?? neverUsed,
      stall: this.#stalls.get(id),
      expectedBy: this.#expected.get(id),
      limitOf: this.#limitsOf[index] ?? limitsOfGroup(this.#limits, id),
    }
    const ofGroup = poll && asOfReading(poll, group)
    return judgeGroup(facts, ofGroup, ofGroup?.nowMs ?? 0)
  }
}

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
  const byLevel = Map.groupBy(groups, ({ level }) => level)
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
