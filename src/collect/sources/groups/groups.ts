/**
 * The source `groups`: committed offsets and consumer lag. Each broker is asked for the groups that it coordinates, in
 * a few batched requests. The high watermarks are requested after the committed offsets, because an older high
 * watermark could give a negative lag.
 *
 * While other brokers are prompt, a poll rarely waits for a slow one. A slow coordinator is read in the background
 * (coordinator-polls.ts), and so is a slow leader (slow-leaders.ts).
 */
import { coordinatorsIn, offsetsTopic, type GroupLayout, type Groups } from '../../../model/facts/groups.ts'
import { shareStateTopic } from '../../../model/facts/coordinators.ts'
import { expectedGroups } from '../../../model/settings/limit-matching.ts'
import type { View } from '../../../model/view.ts'
import { topicsByName, type Layout, type Partitions } from '../../../model/facts/topology.ts'
import { runInSlice } from '../../net/event-loop.ts'
import { answeringBrokers, type AnsweringBroker } from '../answering-brokers.ts'
import { BrokerSource } from '../broker-source.ts'
import { Coordinator, type CoordinatorReport, type GroupsSetup } from './coordinator.ts'
import { CoordinatorPolls } from './coordinator-polls.ts'
import { repeatedGroups, withRepeatedRows } from './repeated-groups.ts'
import { LagReadings } from './lag-readings.ts'
import {
  commitCount,
  committedColumns,
  mapResponse,
  withCaveats,
  type GroupCommits,
  type WantedTopics,
} from './commits.ts'
import { OldestRecords } from './oldest-records.ts'
import { inSlices, timed, type Poll, type Source } from '../source.ts'
import { lastKnown } from '../offset-columns.ts'

/**
 * The maximum number of committed offsets that the exporter tracks. Each offset takes about 300 bytes of memory,
 * including its labels. Each of its series adds 100 bytes to the /metrics response.
 */
const maxCommits = 500_000

export class GroupsSource extends BrokerSource<GroupsSetup> implements Source<Groups> {
  readonly apis = [
    'ApiVersions',
    'ListGroups',
    'OffsetFetch',
    'DescribeShareGroupOffsets',
    'DescribeGroups',
    'ConsumerGroupDescribe',
    'ShareGroupDescribe',
    'StreamsGroupDescribe',
    'ListOffsets',
    'DescribeLogDirs',
    'DescribeProducers',
    'Fetch',
  ]
  readonly #coordinators = new Map<number, Coordinator>()
  readonly #polls = new CoordinatorPolls(this.setup)
  readonly #lags = new LagReadings(this.pool, this.setup)
  /** Partitions of `__consumer_offsets` whose groups have been listed at least once. */
  readonly #listedPartitions = new Set<number>()
  readonly #oldest = new OldestRecords(this.setup)
  #topics: WantedTopics | undefined
  #layout: GroupLayout | undefined
  /** Every group that a broker has listed so far. A group is removed when its coordinator reports it as deleted. */
  readonly #knownGroups = new Set<string>()
  #lastUnlisted: ReadonlySet<string> = new Set()
  /** An expected group -> the coordinator that has confirmed that the group does not exist. */
  #absent: ReadonlyMap<string, number> = new Map()

  async observe({ view }: Poll): Promise<Groups | undefined> {
    const { counters } = this.setup
    const partitions = view.topology?.value.partitions
    if (partitions === undefined) return undefined
    const topics = this.#wantedTopics(partitions.layout)
    const brokers = answeringBrokers(view)
    this.pool.retainOnly(brokers.map(({ address }) => address))
    for (const id of this.#coordinators.keys()) if (!view.knownBrokers.has(id)) this.#coordinators.delete(id)
    const leaderOf = coordinatorsIn(partitions)
    if (this.#layout === undefined) this.#inheritGroups(view.groups?.value)
    const named = this.#namedGroups(view).filter((id) => leaderOf(id) !== undefined)
    const sought = new Set(named.filter((id) => !this.#knownGroups.has(id) && this.#absent.get(id) !== leaderOf(id)))
    const expected = Map.groupBy([...this.#knownGroups, ...sought], leaderOf)
    const coordinators = brokers.map((broker) => this.#coordinatorAt(broker))
    const startedAt = this.#layout === undefined ? undefined : this.setup.clock().wall
    // Keep unlisted groups only on a service with a single broker. With several brokers, a group that is no longer
    // listed may have moved.
    const keepsUnlisted = view.service.replication === 'hidden' && view.knownBrokers.size === 1
    const known = timed(counters, () => lastKnown(view.offsets?.value, partitions.layout))
    const start = this.#lags.begin(view, partitions, brokers, known)
    const { fresh, repeated } = await this.#polls.poll(coordinators, (coordinator) =>
      coordinator.poll({
        expected: expected.get(coordinator.broker.id) ?? [],
        lastGroups: () => view.groups?.value.groups.filter(({ id }) => leaderOf(id) === coordinator.broker.id) ?? [],
        keepsUnlisted,
        knownEnds: start.knownEnds,
        readEnds: this.#lags.endsReaderFor(coordinator.broker, start, this.#layout),
      }),
    )
    const reports = [...repeated, ...fresh]
    if (!reports.some(({ hasResponded }) => hasResponded)) return undefined

    const earlier = repeatedGroups(
      repeated.flatMap((report) => report.groups),
      view.groups,
    )
    const { groups, omitted } = withinLimit(
      groupsOf([...fresh.flatMap((report) => report.groups), ...earlier], leaderOf),
    )
    for (const response of new Set(groups.map((group) => group.response))) {
      if (response !== undefined) await runInSlice(() => timed(counters, () => mapResponse(response, topics)), counters)
    }
    const columns = await inSlices(counters, committedColumns(this.#layout, groups, topics))
    const leaders = this.#lags.withoutNewlySlow(start)
    const { commits, ends } = await this.#lags.finish(leaders, columns, groups, reports)
    const { prompt } = leaders
    const offsets = view.offsets && { value: known, at: view.offsets.at }
    const withWriteTimes = { ...commits, ...(await this.#oldest.find(commits, ends, partitions, offsets, prompt)) }
    await this.#oldest.dateByTime(withWriteTimes, partitions, prompt, view)
    this.#layout = commits.layout
    const listed = new Set(groups.map(({ group }) => group.id))
    const complete = reports.filter(({ hasListedAll, hasResponded }) => hasListedAll && hasResponded)
    const justListed = complete.filter((report) => fresh.includes(report))
    const isListPartial = !topicsByName(partitions.layout).has(offsetsTopic) && complete.length < view.knownBrokers.size
    for (const id of fresh.flatMap(({ deleted }) => deleted)) this.#knownGroups.delete(id)
    // A repeated list lacks the groups that have moved to its broker since, so it is no reason to forget a group.
    if (repeated.length === 0)
      this.#forgetUnlisted(isListPartial ? [] : (expected.get(undefined) ?? []).filter((id) => !listed.has(id)))
    for (const id of listed) this.#knownGroups.add(id)
    this.#confirmAbsent(
      named.filter((id) => !this.#knownGroups.has(id)),
      complete,
      leaderOf,
    )
    const loadingCoordinators = new Map(
      reports.flatMap(({ loading, broker }) => [...loading.keys()].map((id) => [id, broker.id])),
    )
    // Ignore NOT_COORDINATOR for a group that another broker lists. The old coordinator returns that error while the
    // group's offsets partition moves.
    const unloaded = new Map([
      ...reports.flatMap(({ notCoordinated }) => [...notCoordinated]).filter(([id]) => !listed.has(id)),
      ...reports.flatMap(({ loading }) => [...loading]),
    ])
    // An expected group that no broker has ever listed may not exist, so do not report it as unloaded.
    for (const id of sought) if (!listed.has(id)) unloaded.delete(id)
    // Only this source shows when a coordinator serves its groups again. Keep the short poll interval (the alert pace)
    // while a coordinator is loading, so that the end of a long load is seen as promptly as its start.
    const pace = unloaded.size > 0 ? { ...this.setup.pace, isBulk: false } : this.setup.pace
    this.pace = loadingCoordinators.size > 0 ? { ...pace, calmMs: pace.alertMs } : pace
    // A refusal becomes a stall only if a later request is refused too, and a slow coordinator was asked before this poll.
    const refusing = reports.filter(({ loading, notCoordinated }) => loading.size + notCoordinated.size > 0)
    const askedAt = startedAt === undefined ? undefined : Math.min(startedAt, ...refusing.map((each) => each.askedAt))
    const isShareStateServed = servesShareState(view, partitions, brokers)
    return {
      groups: groups.map((group) => withCaveats(group, isShareStateServed)),
      commits: timed(counters, () => withRepeatedRows(withWriteTimes, groups, view.groups?.value.commits)),
      knownIds: this.#knownGroups.size === groups.length ? columns.layout.ids : [...this.#knownGroups].sort(),
      unloaded,
      askedAt,
      loadingCoordinators,
      unlistedPartitions: this.#unlisted(partitions, justListed),
      unconfirmedIds: named.filter((id) => !this.#knownGroups.has(id) && !this.#absent.has(id)),
      isListPartial,
      deniedCount: brokers.reduce((sum, { id }) => sum + (this.#coordinators.get(id)?.deniedCount ?? 0), 0),
      omitted,
    }
  }

  override close(): void {
    this.#oldest.close()
    super.close()
  }

  /**
   * Takes over the groups that the source knew before a reload. No broker lists a group whose coordinator is down, so
   * it would otherwise be forgotten.
   */
  #inheritGroups(earlier: Groups | undefined): void {
    for (const id of earlier?.knownIds ?? []) if (this.setup.wantsGroup(id)) this.#knownGroups.add(id)
  }

  #namedGroups({ groupLimits }: View): readonly string[] {
    return groupLimits === undefined ? [] : [...expectedGroups(groupLimits).keys()].filter(this.setup.wantsGroup)
  }

  /**
   * Records which expected groups do not exist. ListGroups alone does not prove that: a broker that has not begun to
   * load a partition of `__consumer_offsets`, or has failed to, lists its other groups without an error, and only
   * OffsetFetch returns NOT_COORDINATOR. A group stays confirmed as absent as long as the same coordinator lists all
   * its groups.
   */
  #confirmAbsent(
    ids: readonly string[],
    complete: readonly CoordinatorReport[],
    leaderOf: (group: string) => number | undefined,
  ): void {
    const absent = new Map<string, number>()
    const byLeader = Map.groupBy(ids, leaderOf)
    for (const { broker, deleted } of complete) {
      for (const id of byLeader.get(broker.id) ?? [])
        if (this.#absent.get(id) === broker.id || deleted.includes(id)) absent.set(id, broker.id)
    }
    this.#absent = absent
  }

  /**
   * Forgets the groups whose coordinator is not known and that no broker lists. With several brokers a group must be
   * missing in two polls in a row, because one poll can find it on no broker while it moves.
   */
  #forgetUnlisted(ids: readonly string[]): void {
    for (const id of ids) if (this.#coordinators.size === 1 || this.#lastUnlisted.has(id)) this.#knownGroups.delete(id)
    this.#lastUnlisted = new Set(ids)
  }

  #wantedTopics(layout: Layout): WantedTopics {
    if (this.#topics?.layout === layout) return this.#topics
    const { wantsTopic = () => true } = this.setup
    this.#topics = { layout, byName: new Map([...topicsByName(layout)].filter(([name]) => wantsTopic(name))) }
    return this.#topics
  }

  #coordinatorAt(broker: AnsweringBroker): Coordinator {
    const known = this.#coordinators.get(broker.id)
    if (known?.broker.text === broker.text) return known
    const coordinator = new Coordinator(broker, this.pool, this.setup)
    this.#coordinators.set(broker.id, coordinator)
    return coordinator
  }

  /**
   * The partitions of `__consumer_offsets` whose groups have never been listed. Only the coordinators that have listed
   * all their groups in this poll (`complete`) count, because an earlier list may predate the broker's leadership.
   */
  #unlisted({ layout, leader }: Partitions, complete: readonly CoordinatorReport[]): readonly number[] {
    const { first = 0, count = 0 } = topicsByName(layout).get(offsetsTopic) ?? {}
    const unlisted: number[] = []
    for (let row = first; row < first + count; row++) {
      const partition = layout.partition[row] ?? -1
      if (complete.some(({ broker }) => broker.id === leader[row])) this.#listedPartitions.add(partition)
      if (!this.#listedPartitions.has(partition)) unlisted.push(partition)
    }
    return unlisted
  }
}

/**
 * All groups, sorted by id. While a group changes its coordinator, two brokers list it. The entry from the leader of
 * the group's offsets partition is then used, or else the first.
 */
function groupsOf(
  entries: readonly GroupCommits[],
  leaderOf: (group: string) => number | undefined,
): readonly GroupCommits[] {
  const byId = new Map<string, GroupCommits>()
  for (const entry of entries) {
    const { id, coordinator } = entry.group
    if (!byId.has(id) || leaderOf(id) === coordinator) byId.set(id, entry)
  }
  return [...byId.values()].sort((a, b) => (a.group.id < b.group.id ? -1 : 1))
}

/** Whether the share coordinators serve their state. False while one of them is down or loading. */
function servesShareState(
  { coordinators }: View,
  { layout, leader }: Partitions,
  brokers: readonly AnsweringBroker[],
): boolean {
  if (coordinators?.value.loads.some(({ kind, state }) => kind === 'share' && state === 'loading')) return false
  const { first = 0, count = 0 } = topicsByName(layout).get(shareStateTopic) ?? {}
  return leader.subarray(first, first + count).every((id) => brokers.some((broker) => broker.id === id))
}

/**
 * Limits the total number of committed offsets. Groups are taken in order of their ids. A group whose offsets no longer
 * fit is shown without offsets.
 */
export function withinLimit(
  groups: readonly GroupCommits[],
  limit = maxCommits,
): { readonly groups: readonly GroupCommits[]; readonly omitted: number } {
  let remaining = limit
  let omitted = 0
  const fitting = groups.map((group) => {
    const count = commitCount(group)
    if (count <= remaining) {
      remaining -= count
      return group
    }
    omitted += count
    return { ...group, response: undefined }
  })
  return { groups: omitted === 0 ? groups : fitting, omitted }
}
