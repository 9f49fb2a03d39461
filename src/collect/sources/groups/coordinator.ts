/**
 * Reads the groups of one group coordinator: it lists them, fetches their committed offsets, and describes their
 * members. Requests are batched and spread over polls, so that thousands of groups stay cheap.
 */
import { createHash } from 'node:crypto'
import { responseMsForMany, slowResponseMs } from '../../../model/facts/response-times.ts'
import { TimeBudget } from '../time-budget.ts'
import { errorCodes, notOffered, type ApiVersions, type Call } from '../../kafka/api.ts'
import { describeGroupsCall, type DescribedGroup } from '../../kafka/describe-groups.ts'
import { describeShareGroupOffsetsCall } from '../../kafka/describe-share-group-offsets.ts'
import { listGroupsCall, type ListedGroup } from '../../kafka/list-groups.ts'
import { canFetchMany, offsetFetchCall } from '../../kafka/offset-fetch.ts'
import type { Pool } from '../../kafka/pool.ts'
import { membersJsonOf, type Group, type GroupType } from '../../../model/facts/groups.ts'
import { clockStepMs, type Instant } from '../../../model/time/instant.ts'
import { failed, success, type Result } from '../../../model/helpers/result.ts'
import { sources } from '../../../model/sources.ts'
import { time, valuesOf } from '../../../model/time/time-shift.ts'
import type { AnsweringBroker } from '../answering-brokers.ts'
import type { TimedBrokerSetup } from '../broker-source.ts'
import { commitCount, type CommitsResponse, type GroupCommits } from './commits.ts'
import { shareResponseMs } from './coordinator-share-probe.ts'
import type { HighWatermarks } from './high-watermarks.ts'
import { OffsetBatches } from './offset-batches.ts'
import { timed } from '../source.ts'

/** The batch size is chosen so that decoding one response takes only a few milliseconds. */
const groupsPerRequest = 500
/** The limit for concurrent requests. Before Kafka 3.0, each group needs an OffsetFetch request of its own. */
const maxConcurrentRequests = 16
/**
 * The limit for concurrent requests to a slow broker. A broker answers one request at a time, so further requests would
 * only use up their deadline in the queue.
 */
const maxConcurrentSlowRequests = 2
/**
 * A poll's deadline grows with a slow broker's OffsetFetch requests only as far as they take this long in all. The
 * commits that were read first grow old meanwhile, so the broker's remaining groups are left to the next polls.
 */
const maxSlowRequestsMs = 20_000
/**
 * The longest that a poll waits for one step at a broker with prompt probes, if other brokers are faster. It is above
 * `slowResponseMs`, because a healthy broker with many groups or partitions can need over a second.
 */
export const maxAwaitedMs = 3_000
/** The coordinators' share of a poll's time. The rest is for the high watermarks and the times of records. */
const pollShare = 1 / 2
/**
 * The size of a batch of groups to describe. Describing a group is expensive, because the response includes the full
 * metadata of every member.
 */
const maxDescribedPerPoll = 200
/**
 * How long a dormant group counts as Empty after its description. While ListGroups is paused, nothing else shows that the
 * group has got members, and its next description can be hours away.
 */
const maxDormantAgeMs = sources.groups.pace.maxAgeMs

/** A denied group is retried only after this delay, because each denial adds a line to the broker's authorizer log. */
const deniedRetryMs = 300_000
/** No further request is sent to a coordinator once its deadline is closer than this. */
const minRequestMs = 500
const notCoordinator = 16
const groupIdNotFound = 69
/** The errors which mean that this broker has no committed offsets of the group to return. */
const notHere = [notCoordinator, groupIdNotFound, errorCodes.groupAuthorizationFailed]

export interface GroupsSetup extends TimedBrokerSetup {
  /** Whether the group passes `--group.filter` and `--group.exclude`. */
  readonly wantsGroup: (group: string) => boolean
  /** Whether the topic passes `--topic.filter` and `--topic.exclude`. */
  readonly wantsTopic?: (topic: string) => boolean
  /** Whether to keep the members as objects, which every scrape reads with `--group.members`. */
  readonly keepsMembers?: boolean
}

/**
 * The last decoded response for each request, with a hash of its bytes. The hash shows whether the next response is
 * identical. The bytes themselves are too large to keep.
 */
type ResponseCache<Value> = Map<string, { readonly digest: Buffer; readonly value: Result<Value> }>

/** What the exporter keeps of a group besides its committed offsets. */
type Description = Pick<Group, 'state' | 'members' | 'assignment' | 'memberList' | 'membersJson'>

const unknown: Description = { state: undefined, members: undefined }
const emptyGroup: Description = { state: undefined, members: 0 }

/** Group id -> the group's state and members. */
type Descriptions = ReadonlyMap<string, Description>

/** Group id -> the response that holds the group's committed offsets. */
type CommitsByGroup = ReadonlyMap<string, Pick<GroupCommits, 'response' | 'index'>>

interface Listed {
  readonly id: string
  readonly type: GroupType
  readonly protocolType: string
  readonly state: string | undefined
  /** Set while ListGroups is paused: true until the group is known to have had members, at the pause's start or since. */
  readonly isDormant?: boolean
}

/** Returns the high watermarks that were known at some moment. They are merged only if a slow broker needs them. */
export type KnownEnds = () => HighWatermarks

/** When a coordinator read the committed offsets: between `fetchedAt` and `answeredAt`, in `mono` ms. */
export interface CommitsReading {
  readonly fetchedAt: number
  readonly answeredAt: number
  /** The high watermarks that had arrived by `fetchedAt`. */
  readonly endsBefore: KnownEnds
}

/** The result of one poll of a coordinator. */
export interface CoordinatorReport
  extends
    Readonly<Pick<Coordinator, 'broker' | 'groups' | 'deleted' | 'notCoordinated' | 'loading' | 'hasListedAll'>>,
    CommitsReading {
  readonly hasResponded: boolean
  /** When the poll began, in Unix ms. */
  readonly askedAt: number
}

interface CoordinatorPoll {
  /** The groups that this broker should coordinate, because it leads their partition of `__consumer_offsets`. */
  readonly expected: readonly string[]
  /** The last poll's groups that this broker should coordinate. They stand in for its list while ListGroups is paused. */
  readonly lastGroups: () => readonly Group[]
  readonly keepsUnlisted: boolean
  readonly knownEnds: KnownEnds
  /** Reads newer high watermarks right before the commits are requested. Set only for a slow coordinator. */
  readonly readEnds?: (() => Promise<KnownEnds>) | undefined
}

/** One broker, and its last responses about the groups that it coordinates. */
export class Coordinator {
  readonly broker: AnsweringBroker
  /**
   * The broker's groups, with their committed offsets. Empty while the broker does not respond, because its earlier
   * responses may be outdated.
   */
  groups: readonly GroupCommits[] = []
  /** Groups that this broker should coordinate, but no longer lists because they were deleted. */
  deleted: readonly string[] = []
  /**
   * Group id -> the time (Unix ms) at which this broker began to return NOT_COORDINATOR for the group. Includes only
   * groups that this broker should coordinate.
   */
  notCoordinated: ReadonlyMap<string, number> = new Map()
  /** Group id -> the time (Unix ms) at which the broker was first seen loading the group. */
  loading: ReadonlyMap<string, number> = new Map()
  /** False while the broker is loading a partition of `__consumer_offsets`, because its list may then be incomplete. */
  hasListedAll = false
  /**
   * The clock reading to which the wall times in `notCoordinated` and `loading` refer. They are shifted when the system
   * clock steps.
   */
  #clockReference: Instant | undefined
  readonly #pool: Pool
  readonly #setup: GroupsSetup
  /** The time for the current poll's requests. */
  #budget: TimeBudget
  #listed: readonly Listed[] = []
  /** Denied group -> when it may be requested again, in `mono` ms. */
  readonly #deniedUntil = new Map<string, number>()
  /** If a poll runs out of time, the next poll continues with the OffsetFetch request at this index. */
  #nextRequestIndex = 0
  readonly #commits: ResponseCache<CommitsResponse> = new Map()
  readonly #batches = new OffsetBatches()
  /** Group id -> its last description. `at` is when that arrived, in `mono` ms. */
  readonly #described = new Map<string, Description & { readonly at: number }>()
  /** Counts polls, to rotate through the batches of groups to describe. */
  #polls = 0
  #lastPollMs = 0
  #fetchedAt = 0
  readonly #descriptions: ResponseCache<Descriptions> = new Map()

  constructor(broker: AnsweringBroker, pool: Pool, setup: GroupsSetup) {
    this.broker = broker
    this.#pool = pool
    this.#setup = setup
    this.#budget = new TimeBudget(setup, pollShare)
  }

  /** The number of groups whose offsets the ACLs do not let the exporter read. */
  get deniedCount(): number {
    return this.#deniedUntil.size
  }

  /** Whether the next poll is likely to take over a second, judging by the last poll and by the broker's probes. */
  get isSlow(): boolean {
    return Math.max(this.#lastPollMs, this.#pool.gates.of(this.broker.address).probeMs) > slowResponseMs
  }

  /** Whether the other coordinators' groups would grow old while a poll waits for this one. */
  get isTooSlowToAwait(): boolean {
    return this.#lastPollMs > maxAwaitedMs || this.#pool.gates.of(this.broker.address).probeMs > slowResponseMs
  }

  /** Polls of one coordinator must not overlap. */
  async poll(poll: CoordinatorPoll): Promise<CoordinatorReport> {
    const { knownEnds, readEnds } = poll
    const { clock } = this.#setup
    const startedAt = clock()
    let endsBefore = knownEnds
    const beforeFetch = readEnds && (async () => void (endsBefore = await readEnds()))
    const hasResponded = await this.#read(poll, beforeFetch)
    this.#lastPollMs = clock().mono - startedAt.mono
    const { broker, groups, deleted, notCoordinated, loading, hasListedAll } = this
    const reading = { askedAt: startedAt.wall, fetchedAt: this.#fetchedAt, answeredAt: clock().mono, endsBefore }
    return { broker, groups, deleted, notCoordinated, loading, hasListedAll, hasResponded, ...reading }
  }

  async #read(
    { expected, lastGroups, keepsUnlisted }: CoordinatorPoll,
    beforeFetch?: () => Promise<void>,
  ): Promise<boolean> {
    this.groups = []
    this.deleted = []
    this.#budget = new TimeBudget(this.#setup, pollShare)
    let canBatch = false
    const call = (versions: ApiVersions) => {
      canBatch = canFetchMany(versions)
      return listGroupsCall(versions)
    }
    const answer = await this.#pool.request(this.broker.address, call, this.#budget.requestMs, 'optional')
    // A server that does not offer ListGroups has no groups to show. That is no fault, so its list counts as complete.
    this.hasListedAll ||= answer === notOffered
    if (!answer.ok && this.#pool.gates.sizes.isPaused(this.broker.text, 'ListGroups'))
      return this.#readWithoutList(
        lastGroups().filter(({ id }) => this.#setup.wantsGroup(id)),
        canBatch,
        beforeFetch,
      )
    if (!answer.ok) return answer === notOffered
    const { errorCode, groups } = answer.value
    // While the broker loads an offsets partition, it may omit that partition's groups, or all groups.
    const isLoading = errorCode === errorCodes.coordinatorLoadInProgress
    if (errorCode !== 0 && !isLoading) {
      this.#setup.counters.failed(this.broker.text, failed('protocol', `ListGroups: error ${errorCode}`).failure)
      return false
    }
    const current = groups.filter(({ id }) => this.#setup.wantsGroup(id)).map(asListed)
    // Event Hubs lists only groups with members. A group's lag matters most when they are gone, so the group
    // stays for as long as it has commits.
    const idle = keepsUnlisted ? this.#listed.map((group) => ({ ...group, state: 'Empty' })) : []
    const before = isLoading ? this.#listed : idle
    const listed = new Map([...before, ...current].map((group) => [group.id, group]))
    this.#listed = [...listed.values()]
    this.hasListedAll = !isLoading
    for (const known of [this.#deniedUntil, this.#described]) {
      for (const id of known.keys()) if (!listed.has(id)) known.delete(id)
    }
    for (const { id, state } of this.#listed) if (isEmptyState(state)) this.#described.delete(id)
    const missing = new Set(expected.filter((id) => !listed.has(id)))
    if (beforeFetch !== undefined && listed.size > 0) await beforeFetch()
    const described = this.#describe()
    const [commits] = await Promise.all([this.#fetchCommits(missing, canBatch, described), described])
    const gone = new Set<Listed>(idle.filter(({ id }) => hasNoCommits(commits.get(id))))
    if (gone.size > 0) this.#listed = this.#listed.filter((group) => !gone.has(group))
    this.groups = this.#withCommits(this.#listed, commits)
    return true
  }

  /**
   * Reads the groups that are already known, while ListGroups is paused because its response was too large. The other
   * requests are bounded. A group without commits is left out, because it may have been deleted or have moved.
   */
  async #readWithoutList(
    lastGroups: readonly Group[],
    canBatch: boolean,
    beforeFetch?: () => Promise<void>,
  ): Promise<boolean> {
    const known = new Map([...this.#listed, ...lastGroups].map((group) => [group.id, group]))
    const active = new Set(this.#listed.filter(({ isDormant }) => isDormant === false).map(({ id }) => id))
    // The listed states are outdated, so the states come from the descriptions.
    this.#listed = [...known.values()].map(({ id, type, protocolType = '', state }) => {
      const lastState = state ?? this.#described.get(id)?.state
      const isDormant = !active.has(id) && (lastState === undefined || isEmptyState(lastState))
      return { id, type, protocolType, state: undefined, isDormant }
    })
    const expiredAt = this.#setup.clock().mono - maxDormantAgeMs
    for (const { id, isDormant } of this.#listed)
      if (isDormant === true && (this.#described.get(id)?.at ?? Infinity) <= expiredAt) this.#described.delete(id)
    this.hasListedAll = false
    await beforeFetch?.()
    const described = this.#describe()
    const [commits] = await Promise.all([this.#fetchCommits(new Set(), canBatch, described), described])
    const present = this.#listed.filter(({ id }) => !hasNoCommits(commits.get(id)))
    this.groups = this.#withCommits(present, commits)
    return commits.size > 0 || this.loading.size > 0
  }

  #withCommits(listed: readonly Listed[], commits: CommitsByGroup): readonly GroupCommits[] {
    return listed.map(({ id, type, protocolType, state }) => {
      const known = isEmptyState(state) ? emptyGroup : (this.#described.get(id) ?? unknown)
      const { members, assignment, memberList, membersJson } = known
      return {
        group: {
          id,
          type,
          protocolType,
          state: state ?? known.state,
          members,
          assignment,
          memberList,
          membersJson,
          coordinator: this.broker.id,
        },
        response: commits.get(id)?.response,
        index: commits.get(id)?.index ?? -1,
      }
    })
  }

  #followClock(): Instant {
    const now = this.#setup.clock()
    const byMs = clockStepMs(this.#clockReference ?? now, now)
    this.#clockReference = now
    if (byMs === 0) return now
    const shift = valuesOf<string, number>(time)
    this.notCoordinated = shift(this.notCoordinated, { byMs })
    this.loading = shift(this.loading, { byMs })
    return now
  }

  /**
   * Returns, for each group, the response that holds its committed offsets. `missing` are known groups that the broker
   * no longer lists. They are requested too, to find out whether they were deleted.
   */
  async #fetchCommits(
    missing: ReadonlySet<string>,
    canBatch: boolean,
    described: Promise<void>,
  ): Promise<CommitsByGroup> {
    const { mono, wall } = this.#followClock()
    this.#fetchedAt = mono
    for (const [id, until] of this.#deniedUntil) if (until <= mono) this.#deniedUntil.delete(id)
    const askable = this.#listed.filter(({ id }) => !this.#deniedUntil.has(id))
    const share = askable.filter(({ type }) => type === 'share').map(({ id }) => id)
    const others = [...askable.filter(({ type }) => type !== 'share').map(({ id }) => id), ...missing]
    const keyed = (ids: readonly string[]) => ({ ids, key: ids.join('\n') })
    const requests = this.#batches.split(others, canBatch ? groupsPerRequest : 1).map(keyed)
    const shareRequests = chunks(share, groupsPerRequest).map(keyed)
    const keys = new Set([...requests, ...shareRequests].map(({ key }) => key))
    for (const key of this.#commits.keys()) if (!keys.has(key)) this.#commits.delete(key)

    const found = new Map<string, Pick<GroupCommits, 'response' | 'index'>>()
    const deleted: string[] = []
    const notCoordinated = new Map<string, number>()
    const loading = new Map<string, number>()
    const take = (response: CommitsResponse): void => {
      for (const [index, { group, errorCode }] of response.groups.entries()) {
        if (errorCode === errorCodes.groupAuthorizationFailed) this.#deniedUntil.set(group, mono + deniedRetryMs)
        // After any other error the group's commits are unknown, which is different from having no commits.
        else if (errorCode === 0) found.set(group, { response, index })
        if (errorCode === 0) this.#batches.note(group, commitCount({ response, index }))
        if (notHere.includes(errorCode)) found.set(group, { response: undefined, index: -1 })
        // After a failover, a new coordinator takes seconds to load its groups. Meanwhile their consumers can neither
        // commit nor join.
        if (errorCode === errorCodes.coordinatorLoadInProgress) loading.set(group, this.loading.get(group) ?? wall)
        if (!missing.has(group)) continue
        if (errorCode === notCoordinator) notCoordinated.set(group, this.notCoordinated.get(group) ?? wall)
        else if ([0, groupIdNotFound, errorCodes.groupAuthorizationFailed].includes(errorCode)) deleted.push(group)
      }
    }
    const first = this.#nextRequestIndex % Math.max(1, requests.length)
    const next = [...requests.slice(first), ...requests.slice(0, first)].values()
    let sent = 0
    // Stop at the first failure, because an unresponsive broker would fail each of thousands of requests.
    let isResponding = true
    const worker = async (): Promise<void> => {
      for (const { ids, key } of next) {
        if (!isResponding || this.#budget.leftMs < minRequestMs) return
        sent++
        const response = await this.#request<CommitsResponse>((versions) =>
          this.#withCache(this.#commits, key, offsetFetchCall(versions, ids)),
        )
        if (response === undefined) isResponding = false
        else take(response)
      }
    }
    const gate = this.#pool.gates.of(this.broker.address)
    const awaited = Math.min(requests.length, maxSlowRequestsMs / Math.max(1, gate.probeMs))
    this.#setup.counters.waitsFor?.(responseMsForMany(gate.probeMs, awaited))
    const responseMs = Math.max(gate.probeMs, gate.lane('offsets').ownResponseMs('OffsetFetch'))
    const workers = responseMs > slowResponseMs ? maxConcurrentSlowRequests : maxConcurrentRequests
    await Promise.all(Array.from({ length: workers }, worker))
    this.#nextRequestIndex = sent < requests.length ? first + sent : 0
    this.deleted = await this.#stillUnlisted(deleted)
    // While a share coordinator is down or loading, the broker holds back this response, and with it all later ones on
    // the connection. So share groups come last, and the other groups' commits do not grow old over the wait.
    await described
    for (const { ids, key } of shareRequests) {
      if (this.#budget.leftMs < minRequestMs) break
      const response = await this.#request<CommitsResponse>(
        (versions) => this.#withCache(this.#commits, key, describeShareGroupOffsetsCall(versions, ids)),
        2 * shareResponseMs,
      )
      if (response === undefined) break
      take(response)
    }
    this.notCoordinated = notCoordinated
    this.loading = loading
    return found
  }

  /**
   * Lists the groups again, and returns those of `ids` that are still missing. A new coordinator may have loaded a
   * group between its ListGroups and OffsetFetch responses, so only a later list shows that the group was deleted.
   */
  async #stillUnlisted(ids: readonly string[]): Promise<readonly string[]> {
    const response = ids.length === 0 ? undefined : await this.#request(listGroupsCall)
    if (response?.errorCode !== 0) return []
    const listed = new Set(response.groups.map(({ id }) => id))
    return ids.filter((id) => !listed.has(id))
  }

  /**
   * Reads the state and members of new and changed groups. The other groups are split into batches, and each poll reads
   * one batch. Dormant groups have batches of their own, so that they do not delay the active ones.
   */
  async #describe(): Promise<void> {
    const active = this.#listed.filter(({ state, isDormant }) => !isEmptyState(state) && isDormant !== true)
    const dormant = this.#listed.filter(({ state, isDormant }) => !isEmptyState(state) && isDormant === true)
    const changed = active.filter(({ id, state }) => {
      const known = this.#described.get(id)
      return known === undefined || (state !== undefined && known.state !== undefined && state !== known.state)
    })
    const first = new Set(changed.slice(0, maxDescribedPerPoll))
    // Put the same groups into the same batch every time. The response for a batch is then usually unchanged, and need
    // not be decoded again.
    const [batchIndex, batch] = batchOf(active, this.#polls)
    const [dormantIndex, dormantBatch] = batchOf(dormant, this.#polls++)
    const others = first.size < maxDescribedPerPoll ? batch.filter((group) => !first.has(group)) : []
    const requests = [
      ...Map.groupBy(first, ({ type }): string => type),
      ...Map.groupBy(others, ({ type }) => `${type} ${batchIndex}`),
      ...Map.groupBy(dormantBatch, ({ type }) => `${type} dormant ${dormantIndex}`),
    ]
    await Promise.all(
      requests.map(async ([key, groups]) => {
        const { type = 'classic' } = groups[0] ?? {}
        const ids = groups.map(({ id }) => id)
        const { keepsMembers = false } = this.#setup
        const response = await this.#request((versions) =>
          this.#withCache(this.#descriptions, key, descriptionsCall(versions, type, ids, keepsMembers)),
        )
        if (response === undefined) return
        // If the broker refuses to describe a group, store the group as unknown. Otherwise it would look new, and be
        // requested in every poll.
        const at = this.#setup.clock().mono
        for (const id of ids) this.#described.set(id, { ...(response.get(id) ?? unknown), at })
      }),
    )
  }

  /** Wraps a call so that a response with the same bytes as the last one is not decoded again. */
  #withCache<Value>(cache: ResponseCache<Value>, key: string, call: Call<Value> | undefined): Call<Value> | undefined {
    if (call === undefined) return undefined
    const decode = (reply: Buffer): Result<Value> => {
      const digest = createHash('sha256').update(reply).digest()
      const last = cache.get(key)
      if (last?.digest.equals(digest) === true) return last.value
      const value = call.decode(reply)
      cache.set(key, { digest, value })
      return value
    }
    return { ...call, decode: (reply) => timed(this.#setup.counters, () => decode(reply)) }
  }

  /** Resolves with undefined if there is no usable response. */
  async #request<T>(call: (versions: ApiVersions) => Call<T> | undefined, maxMs = Infinity): Promise<T | undefined> {
    const answer = await this.#pool.request(this.broker.address, call, Math.min(maxMs, this.#budget.requestMs))
    return answer.ok ? answer.value : undefined
  }
}

/**
 * Builds the request that describes groups. Its decoder keeps only the fields of `Description`, because the full member
 * metadata is large.
 */
function descriptionsCall(
  versions: ApiVersions,
  type: GroupType,
  ids: readonly string[],
  keepsMembers: boolean,
): Call<Descriptions> | undefined {
  const call = describeGroupsCall(versions, type, ids)
  if (call === undefined) return undefined
  const shown = ({ group, state, members, reads: assignment }: DescribedGroup): readonly [string, Description] => [
    group,
    {
      state,
      members: members.length,
      assignment,
      memberList: keepsMembers ? members : undefined,
      membersJson: keepsMembers ? undefined : membersJsonOf(members),
    },
  ]
  return {
    ...call,
    decode: (reply) => {
      const response = call.decode(reply)
      return response.ok ? success(new Map(response.value.filter(isDescribed).map(shown))) : response
    },
  }
}

/**
 * Whether the description is usable. A Dead one is not: before v6, DescribeGroups reports any group that it does not
 * find as Dead, including one that has just changed its type.
 */
function isDescribed({ errorCode, state }: DescribedGroup): boolean {
  return errorCode === 0 && state !== 'Dead'
}

/** Whether the broker has responded that the group has no committed offsets. False without a response for the group. */
function hasNoCommits(answer: Pick<GroupCommits, 'response' | 'index'> | undefined): boolean {
  return answer !== undefined && commitCount(answer) === 0
}

function isEmptyState(state: string | undefined): boolean {
  return state === 'Empty' || state === 'Dead'
}

function asListed({ id, state, type, protocolType }: ListedGroup): Listed {
  const name = type?.toLowerCase()
  const known = name === 'consumer' || name === 'share' || name === 'streams' ? name : 'classic'
  return { id, type: known, protocolType, state }
}

/** Returns the index and the groups of the batch that the poll with this number describes. */
function batchOf(groups: readonly Listed[], poll: number): readonly [number, readonly Listed[]] {
  const batches = chunks(groups, maxDescribedPerPoll)
  const index = poll % Math.max(1, batches.length)
  return [index, batches[index] ?? []]
}

function chunks<T>(all: readonly T[], size: number): readonly (readonly T[])[] {
  return Array.from({ length: Math.ceil(all.length / size) }, (_, i) => all.slice(i * size, (i + 1) * size))
}
