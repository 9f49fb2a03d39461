/**
 * Adds up the impact of one incident: for how long each topic took no writes and no reads, for how long each group was
 * blocked, and the longest period in each state. The ledger (the engine's record of downtime) supplies the start and
 * end of each period. This file clips the periods to the incident, and bridges short gaps in observation. Topics and
 * groups are visited only when the affected set changes.
 */
import { offsetsTopic } from '../../model/facts/groups.ts'
import type { Event, OfflinePartitions, TopicImpact } from '../../model/records/incident.ts'
import type { QuorumEvent } from '../../engine/tracking/failovers/quorum-events.ts'
import type { QuorumKind } from '../../engine/subjects/quorum/quorum.ts'
import { quorumEventText, stillOfflineText } from './events.ts'
import { nothingAffected, type AffectedByName, type Periods } from '../../engine/tracking/ledger/account.ts'
import {
  bounded,
  briefMs,
  byImpact,
  keepEnds,
  lengthOf,
  longestRuns,
  maxItems,
  ofClients,
  unionOfOffline,
  worstStates,
  type ImpactPeriods,
  type ImpactRecord,
  type Period,
  type ImpactRun,
} from './record.ts'
import { affectsClients, type ImpactSample } from './sample.ts'
import { unionOf } from './story.ts'

/**
 * A fault that is seen before and after a gap of at most this length is taken to have lasted through it. The value is a
 * choice: with less, a restart of the exporter would split an outage. With more, a recovery could hide in the gap.
 */
export const maxBridgedGapMs = 60_000
/**
 * A gap in which the cluster changed is bridged only if it is too short for a failover to finish. The value is a choice
 * below Kafka's default session timeouts (9 s with KRaft, 18 s with ZooKeeper).
 */
const maxEventfulGapMs = 5_000
/**
 * The normal poll interval of the offsets. A stall that outlasts a gap is timestamped with the first poll after the
 * gap, so it can seem to begin this much later.
 */
const firstPollMs = 5_000
/** Bounds memory if topics or groups are created without end during an incident. */
const maxNames = 200_000
/** The number of topics, and of groups, whose running totals survive a restart. */
const maxSavedNames = 1_000

export interface Total {
  readonly name: string
  readonly ms: number
  /** The peak number of affected partitions. */
  readonly partitions: number
  readonly isInternal: boolean
  /** The first moment that `ms` includes. Absent in the files of earlier releases. */
  readonly from?: number | undefined
  /** The last moment that `ms` includes. */
  readonly until: number
  /** Only for the time without reads. */
  readonly offline?: OfflinePartitions | undefined
}

export interface SavedDurations {
  readonly totals: readonly Total[]
  /** Includes the names that `totals` has no room for. */
  readonly count: number
}

export interface SavedImpact extends ImpactPeriods {
  readonly span?: Period | undefined
  readonly unwritable: SavedDurations
  readonly unreadable: SavedDurations
  readonly groups: SavedDurations
  readonly areGroupsKnown: boolean
  /** Blocked groups may be missing, because the groups were unknown while `__consumer_offsets` took no writes. */
  readonly mayHaveMissedGroups?: boolean | undefined
  readonly lackedOffsetsReplica?: true | undefined
  readonly allUnwritableMs?: number | undefined
  readonly latestRuns: readonly ImpactRun[]
  readonly longestRuns: readonly ImpactRun[]
  readonly events: readonly Event[]
  /** The quorums whose loss is among the events, and whose return is not. */
  readonly lostQuorums?: readonly QuorumKind[] | undefined
}

/** How the ledger's periods relate to the incident. */
export interface ImpactTiming {
  /**
   * The earliest time from which impact counts: the start of the incident, or the end of the last period whose impact
   * was removed because the failure proved not to be real.
   */
  readonly from: number
  readonly lastGap: Period | undefined
  /** A server, a leader or an ISR changed after `lastGap` began, so the fault after the gap may be a different one. */
  readonly hasClusterChanged: boolean
  /** When a broker stopped responding, if this sample is the first to show it as down. */
  readonly lostAt?: number | undefined
  /** The ends of the periods that this sample no longer shows. Any other period ends with the sample. */
  readonly closed?: Readonly<Partial<Record<'unwritable' | 'groups', Periods['closed'] | undefined>>>
}

/**
 * The time from which a fault counts. A fault that is seen on both sides of a short gap in observation counts through
 * the gap. `since` is its start in the ledger, and `countedUntil` the end of its previous period.
 *
 * Example: a topic takes no writes when a gap begins at 100 s. The gap ends at 130 s, and the ledger has the fault
 * again since 132 s. It counts from 100 s. If a leader changed meanwhile, it may be another fault, and counts from
 * 132 s.
 */
function startOf(since: number, countedUntil: number | undefined, timing: ImpactTiming): number {
  const { from, lastGap, hasClusterChanged } = timing
  if (lastGap !== undefined && countedUntil === lastGap.from) {
    const maxGapMs = hasClusterChanged ? maxEventfulGapMs : maxBridgedGapMs
    const isBridged = lengthOf(lastGap) <= maxGapMs && since <= lastGap.until + firstPollMs
    if (isBridged) return countedUntil
  }
  return Math.max(since, from, countedUntil ?? from, lastGap?.until ?? from)
}

/** The first `limit` items in the given order. Much quicker than sorting 100,000 items. */
function first<T>(items: Iterable<T>, limit: number, compare: (a: T, b: T) => number): readonly T[] {
  let kept: T[] = []
  let last: T | undefined
  for (const item of items) {
    if (last !== undefined && compare(item, last) >= 0) continue
    kept.push(item)
    if (kept.length < 2 * limit) continue
    kept = kept.sort(compare).slice(0, limit)
    last = kept.at(-1)
  }
  return kept.sort(compare).slice(0, limit)
}

type MutableTotal = { -readonly [Key in keyof Total]: Total[Key] }

/** For how long each topic, or each group, has been affected. */
class Durations {
  /**
   * The total time of each name. For the names in `#current`, the time from `until` to `#seenAt` has yet to be added.
   */
  readonly #totals: Map<string, MutableTotal>
  readonly #savedCount: number
  #current = nothingAffected
  #seenAt = 0

  constructor({ totals, count }: SavedDurations = { totals: [], count: 0 }) {
    this.#totals = new Map(totals.map((total) => [total.name, { ...total }]))
    this.#savedCount = count
  }

  get count(): number {
    let count = 0
    for (const { name, ms } of this.#totals.values()) if (ms > 0 || this.msOf(name) > 0) count++
    return Math.max(this.#savedCount, count)
  }

  /**
   * Records the names that are affected now. Returns the earliest start of the periods that have just begun, and the
   * latest end of those that have just ended. Each is `now` if there is no such period.
   */
  observe(affected: AffectedByName, now: number, timing: ImpactTiming, closed?: Periods['closed']): Period {
    this.#seenAt = now
    if (affected === this.#current) return { from: now, until: now }
    this.#flush()
    const until = this.#close(affected, closed)
    let earliest = now
    for (const [name, { since, partitions, isInternal }] of affected) {
      const total = this.#totals.get(name)
      const start = this.#current.has(name) ? now : Math.min(now, startOf(since, total?.until, timing))
      earliest = Math.min(earliest, start)
      if (total !== undefined) {
        total.ms += now - start
        total.until = now
        total.partitions = Math.max(total.partitions, partitions)
      } else if (this.#totals.size < maxNames) {
        this.#totals.set(name, { name, ms: now - start, partitions, isInternal, from: start, until: now })
      }
    }
    this.#current = affected
    return { from: earliest, until }
  }

  /** Adds the partitions that are offline now to the totals of their topics. */
  addOffline(offlineOf: NonNullable<ImpactSample['offlineOf']>): void {
    for (const name of this.#current.keys()) {
      const total = this.#totals.get(name)
      if (total !== undefined) total.offline = unionOfOffline(total.offline, offlineOf(name))
    }
  }

  offlineOf(name: string): OfflinePartitions | undefined {
    return this.msOf(name) > 0 ? this.#totals.get(name)?.offline : undefined
  }

  /** Stops counting at the last observation. */
  interrupt(): void {
    this.#flush()
    this.#current = nothingAffected
  }

  msOf(name: string): number {
    const total = this.#totals.get(name)
    if (total === undefined) return 0
    return total.ms + (this.#current.has(name) ? this.#seenAt - total.until : 0)
  }

  /** User topics first, then the longest. Leaves out the names that were affected for no time at all. */
  longest(limit: number): readonly Total[] {
    this.#flush()
    const compare = (a: Total, b: Total): number =>
      Number(a.isInternal) - Number(b.isInternal) || b.ms - a.ms || b.partitions - a.partitions
    const affected = [...this.#totals.values()].filter(({ ms }) => ms > 0)
    return first(affected, limit, compare).map((total) => ({ ...total }))
  }

  save(): SavedDurations {
    return { totals: this.longest(maxSavedNames), count: this.count }
  }

  /** Removes the time that was counted beyond the end of each finished period. Returns the latest of these ends. */
  #close(stillAffected: AffectedByName, closed: Periods['closed'] | undefined): number {
    let latest: number | undefined
    for (const name of this.#current.keys()) {
      const total = stillAffected.has(name) ? undefined : this.#totals.get(name)
      if (total === undefined) continue
      const excessMs = Math.min(total.ms, Math.max(0, total.until - (closed?.get(name) ?? total.until)))
      total.ms -= excessMs
      total.until -= excessMs
      latest = Math.max(latest ?? total.until, total.until)
    }
    return latest ?? this.#seenAt
  }

  #flush(): void {
    for (const name of this.#current.keys()) {
      const total = this.#totals.get(name)
      if (total === undefined) continue
      total.ms += this.#seenAt - total.until
      total.until = this.#seenAt
    }
  }
}

function periodsOf(runs: readonly ImpactRun[], earlier: readonly Period[] = []): readonly Period[] {
  return unionOf([...earlier, ...runs.filter((run) => ofClients.has(run.severity) && lengthOf(run) > 0)])
}

export class ClientImpact {
  readonly #unwritable: Durations
  readonly #unreadable: Durations
  readonly #groups: Durations
  #areGroupsKnown: boolean
  #mayHaveMissedGroups: boolean
  #lackedOffsetsReplica: true | undefined
  #allUnwritableMs: number | undefined
  #span: Period | undefined
  /** The periods and intervals so far. `periods` lacks the latest runs, whose ends may still be corrected. */
  #earlier: ImpactPeriods
  #latestRuns: readonly ImpactRun[]
  #longestRuns: readonly ImpactRun[]
  #events: readonly Event[]
  readonly #lostQuorums: Set<QuorumKind>
  /** The previous sample, unless a gap has followed it. */
  #last: ImpactSample | undefined
  /** When the number of offline partitions last fell. Unset once the remaining ones are recorded, or if it rises. */
  #partlyOnlineAt: number | undefined

  constructor(saved?: SavedImpact) {
    this.#unwritable = new Durations(saved?.unwritable)
    this.#unreadable = new Durations(saved?.unreadable)
    this.#groups = new Durations(saved?.groups)
    this.#areGroupsKnown = saved?.areGroupsKnown ?? false
    this.#mayHaveMissedGroups = saved?.mayHaveMissedGroups ?? false
    this.#lackedOffsetsReplica = saved?.lackedOffsetsReplica
    this.#allUnwritableMs = saved?.allUnwritableMs
    this.#span = saved?.span
    this.#latestRuns = saved?.latestRuns ?? []
    this.#longestRuns = saved?.longestRuns ?? []
    const { periods = periodsOf(this.#longestRuns), unlistedMs, stretches } = saved ?? {}
    this.#earlier = {
      periods,
      unlistedMs,
      stretches:
        stretches ?? [...this.#longestRuns, ...this.#latestRuns].filter(({ severity }) => severity === 'unwritable'),
    }
    this.#events = saved?.events ?? []
    this.#lostQuorums = new Set(saved?.lostQuorums)
  }

  get runs(): readonly ImpactRun[] {
    return longestRuns([...this.#latestRuns, ...this.#longestRuns])
  }

  /** The current or last run of each severity. */
  get latestRuns(): readonly ImpactRun[] {
    return this.#latestRuns
  }

  latestRun(severity: ImpactRun['severity']): ImpactRun | undefined {
    return this.#latestRuns.find((run) => run.severity === severity)
  }

  /** Adds a sample, assuming that the previous sample held until this one. */
  observe(sample: ImpactSample, timing: ImpactTiming): void {
    const { at } = sample
    const changes = {
      unwritable: this.#unwritable.observe(sample.unwritable, at, timing, timing.closed?.unwritable),
      unreadable: this.#unreadable.observe(sample.unreadable, at, timing),
      stalled_groups: this.#groups.observe(sample.groups ?? nothingAffected, at, timing, timing.closed?.groups),
    }
    if (sample.offlineOf !== undefined && sample.unreadable !== this.#last?.unreadable)
      this.#unreadable.addOffline(sample.offlineOf)
    this.#noteStillOffline(sample)
    if (this.#last?.isAllUnwritable === true) {
      // The ledger can date the recovery before this sample.
      const until = Math.max(this.#last.at, Math.min(at, changes.unwritable.until))
      this.#allUnwritableMs = (this.#allUnwritableMs ?? 0) + until - this.#last.at
    }
    this.#areGroupsKnown ||= sample.groups !== undefined
    this.#mayHaveMissedGroups ||= sample.groups === undefined && sample.unwritable.has(offsetsTopic)
    if (sample.lacksOffsetsReplica === true) this.#lackedOffsetsReplica = true
    const wasAffected = this.#last !== undefined && affectsClients(this.#last)
    this.#followRuns(sample, changes, timing)
    this.#followIntervals(sample)
    if (affectsClients(sample) || wasAffected) {
      const from = Math.min(this.#span?.from ?? at, ...Object.values(changes).map((change) => change.from))
      const ends = this.#latestRuns.flatMap(({ severity, until }) => (ofClients.has(severity) ? [until] : []))
      this.#span = { from, until: Math.max(from, ...ends) }
    }
    this.#last = sample
  }

  /**
   * Records which partitions of a topic stayed offline after its others got a leader, because the topic's total does
   * not distinguish them. It waits for `briefMs`, so that an election in several steps adds no event.
   */
  #noteStillOffline({ at, counts, unreadable, offlineOf }: ImpactSample): void {
    const before = this.#last?.counts.unreadable ?? 0
    if (counts.unreadable !== before) this.#partlyOnlineAt = counts.unreadable < before ? at : undefined
    const since = this.#partlyOnlineAt
    if (since === undefined || at - since < briefMs) return
    this.#partlyOnlineAt = undefined
    const topics = [...unreadable].flatMap(([topic, { isInternal }]) => {
      const [now, ever] = [offlineOf?.(topic), this.#unreadable.offlineOf(topic)]
      const isPart = now?.hasMore === false && ever !== undefined && (ever.hasMore || now.ids.length < ever.ids.length)
      return isPart ? { topic, isInternal, ids: now.ids } : []
    })
    if (topics.length > 0) this.addEvents([{ at: since, text: stillOfflineText(topics) }])
  }

  interrupt(): void {
    for (const durations of [this.#unwritable, this.#unreadable, this.#groups]) durations.interrupt()
    this.#partlyOnlineAt = undefined
    this.#last = undefined
  }

  addEvents(events: readonly Event[]): void {
    if (events.length > 0) this.#events = keepEnds([...this.#events, ...events], maxItems.events)
  }

  get lostQuorums(): ReadonlySet<QuorumKind> {
    return this.#lostQuorums
  }

  addQuorumEvent(event: QuorumEvent, at: number): void {
    if (event.kind === 'lost') this.#lostQuorums.add(event.quorum)
    if (event.kind === 'back') this.#lostQuorums.delete(event.quorum)
    this.addEvents([{ at, text: quorumEventText(event) }])
  }

  record(): ImpactRecord {
    const topics = this.#unwritable
      .longest(maxItems.topics)
      .map(({ name, isInternal, from, ms, partitions }): TopicImpact => {
        return {
          topic: name,
          isInternal,
          from,
          unwritableMs: ms,
          unreadableMs: this.#unreadable.msOf(name),
          partitions,
          offline: this.#unreadable.offlineOf(name),
        }
      })
    const groups = this.#groups.longest(maxItems.groups).map(({ name, ms }) => ({ group: name, stalledMs: ms }))
    return {
      span: this.#span !== undefined && lengthOf(this.#span) > 0 ? this.#span : undefined,
      topics: topics.sort(byImpact),
      moreTopics: this.#unwritable.count - topics.length,
      groups: groups.length > 0 || (this.#areGroupsKnown && !this.#mayHaveMissedGroups) ? groups : undefined,
      moreGroups: this.#groups.count - groups.length,
      lackedOffsetsReplica: this.#lackedOffsetsReplica,
      allUnwritableMs: this.#allUnwritableMs,
      runs: this.runs,
      ...this.#earlier,
      periods: periodsOf(this.#latestRuns, this.#earlier.periods),
      events: this.#events,
    }
  }

  save(): SavedImpact {
    return {
      ...this.#earlier,
      span: this.#span,
      unwritable: this.#unwritable.save(),
      unreadable: this.#unreadable.save(),
      groups: this.#groups.save(),
      areGroupsKnown: this.#areGroupsKnown,
      mayHaveMissedGroups: this.#mayHaveMissedGroups,
      lackedOffsetsReplica: this.#lackedOffsetsReplica,
      allUnwritableMs: this.#allUnwritableMs,
      latestRuns: this.#latestRuns,
      longestRuns: this.#longestRuns,
      events: this.#events,
      lostQuorums: [...this.#lostQuorums],
    }
  }

  /**
   * Splits the time without writes wherever the number of partitions doubles or halves. The counts 40, 30 and 2 give
   * one interval of 30 to 40 partitions and one of 2. The factor is a choice: a smaller one fills the list with small
   * changes, and a larger one blurs how long the peak lasted.
   */
  #followIntervals({ at, counts: { unwritable: count } }: ImpactSample): void {
    const run = this.latestRun('unwritable')
    const wasRunning = (this.#last?.counts.unwritable ?? 0) > 0
    if (run === undefined || (count === 0 && !wasRunning)) return
    // The end of a run can be backdated, so drop the intervals that now begin after it.
    const stretches = (this.#earlier.stretches ?? []).filter(({ from }) => from <= run.until)
    const last = (stretches.at(-1)?.from ?? -Infinity) >= run.from ? stretches.pop() : undefined
    if (last === undefined) stretches.push(run)
    else {
      const [min, max] = [Math.min(last.min, count), Math.max(last.max, count)]
      if (max < 2 * min) stretches.push({ ...last, until: at, min, max })
      // A bridged gap gets the lower of the counts on its two sides.
      else if (!wasRunning && count < last.min)
        stretches.push(last, { ...run, from: last.until, min: count, max: count })
      else
        stretches.push(
          { ...last, until: run.until },
          ...(count > 0 ? [{ ...run, from: at, min: count, max: count }] : []),
        )
    }
    this.#earlier = bounded({ ...this.#earlier, stretches })
  }

  /**
   * Starts, extends or ends the run of each severity. `changes` has the start and end times for the severities that the
   * ledger tracks. The other severities are states of servers.
   */
  #followRuns(
    { at, counts }: ImpactSample,
    changes: Partial<Record<ImpactRun['severity'], Period>>,
    timing: ImpactTiming,
  ): void {
    this.#latestRuns = worstStates.flatMap((severity) => {
      const run = this.latestRun(severity)
      const count = counts[severity]
      const wasRunning = (this.#last?.counts[severity] ?? 0) > 0
      const { from: began = timing.lostAt ?? at, until: ended = at } = changes[severity] ?? {}
      if (count === 0) return run === undefined ? [] : [wasRunning ? { ...run, until: Math.max(run.from, ended) } : run]
      const from = Math.min(at, startOf(began, run?.until, timing))
      if (run !== undefined && (wasRunning || from === run.until)) {
        return [{ ...run, until: at, min: Math.min(run.min, count), max: Math.max(run.max, count) }]
      }
      if (run !== undefined) {
        this.#longestRuns = longestRuns([...this.#longestRuns, run])
        this.#earlier = bounded({ ...this.#earlier, periods: periodsOf([run], this.#earlier.periods) })
      }
      return [{ severity, from, until: at, min: count, max: count }]
    })
  }
}
