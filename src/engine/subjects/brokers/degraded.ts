/**
 * Finds the broker that responds to probes but does not work. It combines four kinds of symptoms: replicas that are
 * stuck (replica-progress.ts), replicas that keep leaving the ISR (isr-flaps.ts), slow responses (slowness.ts), and the
 * canary's writes. A link is the replication from one leader to one follower.
 */
import { slowBrokerTimes } from '../../../model/facts/broker-response-times.ts'
import type { Configs } from '../../../model/facts/configs.ts'
import type { Instant } from '../../../model/time/instant.ts'
import { listHas } from '../../../model/helpers/int-lists.ts'
import { respondingAddresses, type KnownBrokers } from '../../../model/facts/liveness.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { SlowResponses } from '../../../model/facts/response-times.ts'
import { mapRows, type Offsets, type Partitions } from '../../../model/facts/topology.ts'
import type { FactName, View } from '../../../model/view.ts'
import { hasRealIsr } from '../../../model/facts/service.ts'
import { leadersNotWriting, type CanaryVerdict } from '../canary/canary.ts'
import { derive, type Memo } from '../memo.ts'
import {
  judgeFlaps,
  nextIsrFlaps,
  noIsrFlaps,
  type FlappingLink,
  type IsrFlaps,
  type SharedFlaps,
} from '../partitions/isr-flaps.ts'
import { rowsLedBy } from '../partitions/leader-rows.ts'
import type { PartitionVerdicts } from '../partitions/partitions.ts'
import { lagTrend, type ReplicaLagTrend, type LagSample } from '../partitions/replica-lag.ts'
import { hasOffsets, nextReplicaProgress, type ReplicaProgress } from '../partitions/replica-progress.ts'
import { judgeThrottles, noThrottles, type ThrottleKeys, type Throttles } from '../partitions/throttles.ts'
import type { Replication } from '../partitions/replication.ts'
import { isPortClosed, type BrokerVerdicts } from './brokers.ts'
import { commonCauses, type BadLink, type CommonCause, type GoodLink } from './common-cause.ts'
import { nextHungFollowers, type HungFollowers } from './hung-followers.ts'
import { judgeSlowness, type SlowPeriods } from './slowness.ts'
import { judgeUnanswered } from './unanswered.ts'
import { firstMetadataMs, nextWithoutMetadata, type WithoutMetadata } from './without-metadata.ts'

export type DegradedReason =
  'not_replicating' | 'not_fetched_from' | 'isolated' | 'not_writing' | 'slow' | 'isr_flapping'

/** Whether a broker with this reason still replicates and writes, although badly. */
export function stillWorks(reason: DegradedReason): boolean {
  return reason === 'slow' || reason === 'isr_flapping'
}

export interface DegradedBroker {
  readonly reason: DegradedReason
  /** Unix ms of the first symptom. */
  readonly since: number
  /** The number of partitions that show the symptom. */
  readonly partitions: number
  /**
   * For `isr_flapping`: true if the broker's followers drop out of the ISRs that it leads, and false if the broker
   * itself drops out.
   */
  readonly asLeader?: boolean
  /** For `isr_flapping`: the topic, if the drops are all in one. */
  readonly topic?: string | undefined
  /** For `slow`: the measured response time. Absent if only the canary's latency shows that the broker is slow. */
  readonly times?: SlowResponses
  /** For `slow`: replicas also keep dropping out of ISRs because of this broker. */
  readonly isFlapping?: boolean
  /** A partition that the broker leads has recently committed records, so the broker's disk does not hang. */
  readonly isCommitting?: boolean
  /** The controller has not reached the broker since its start, so the broker does not know of its replicas. */
  readonly hasNoMetadata?: boolean
  /** No symptom has lasted for `lastingMs`, so the broker may merely be slow. */
  readonly isRecent?: boolean
}

/** A follower that copies nothing from a leader that has more records. */
export interface StuckReplica {
  readonly topic: string
  readonly partition: number
  readonly follower: number
  readonly leader: number
  readonly isInSync: boolean
  /** Unix ms. */
  readonly since: number
}

/** Replication between two brokers fails, and the facts fit either broker or the link between them. */
export interface SuspectLink {
  readonly follower: number
  readonly leader: number
  readonly partitions: number
  /** Unix ms. */
  readonly since: number
  /** The follower is not stuck, but keeps leaving and rejoining the ISRs of this leader. */
  readonly isFlapping?: boolean
  /** For a flapping link: the topic, if the drops are all in one. */
  readonly topic?: string | undefined
  /** The link is part of `sharedFlaps`, and is not reported by itself. */
  readonly isShared?: boolean
  /** Another follower has copied records from this leader since the link failed. */
  readonly leaderServesOthers?: boolean
  /** This follower has copied records from another leader since the link failed. */
  readonly followerFetchesOthers?: boolean
}

export interface ReplicationThrottle {
  /** Broker id -> the lower of its leader and follower throttle, in bytes a second. undefined: Kafka hides it. */
  readonly brokers: ReadonlyMap<number, number | undefined>
  /** Follower's broker id -> how many of its out-of-sync replicas are throttled. */
  readonly replicas?: ReadonlyMap<number, number>
  readonly inSyncRows?: Throttles['inSyncRows']
  /** The topics that have throttled replicas. */
  readonly topics: readonly string[]
  readonly keys?: ThrottleKeys
  /** No reassignment is running. undefined: unknown. */
  readonly isLeftOver: boolean | undefined
}

export interface Degradation {
  /** The degraded brokers by id. A broker stays in this map while its probes time out and Kafka still lists it. */
  readonly brokers: ReadonlyMap<number, DegradedBroker>
  /** Only response times are known, so a broker that is not listed may be degraded too. */
  readonly isOnlyFromProbes?: true
  /** The brokers that were degraded when they exited or lost their registration, until they are back. */
  readonly stopped?: ReadonlyMap<number, DegradedReason>
  /** The failing or flapping links that no degraded broker explains. */
  readonly links: readonly SuspectLink[]
  /** Set if some of `links` are shared. */
  readonly sharedFlaps?: SharedFlaps | undefined
  /** Links that have failed and are not known to work again, whatever the cause was. */
  readonly unprovenLinks?: readonly Pick<SuspectLink, 'follower' | 'leader'>[]
  /** The stuck replicas that neither a degraded broker nor a failing link explains. */
  readonly replicas: readonly StuckReplica[]
  /** The total number of unexplained stuck replicas. `replicas` and `links` list at most `maxListed` each. */
  readonly stuckReplicas?: number
  /**
   * Followers that have copied every record for over a minute, and that the leader does not add to the ISR. The fault is
   * at the leader or the controller.
   */
  readonly notAdmitted?: readonly SuspectLink[]
  /**
   * Broker id -> whether the lag of its out-of-sync replicas shrinks. It lists only the brokers that are up and have
   * out-of-sync replicas.
   */
  readonly catchUp: ReadonlyMap<number, ReplicaLagTrend>
  /** Set while a throttle applies to a replica that is out of sync. */
  readonly throttle: ReplicationThrottle | undefined
}

const maxListed = 100

/**
 * For this long after a broker's start, its out-of-sync replicas do not count as stuck. Starting the fetchers of
 * thousands of partitions may take that long.
 */
const startGraceMs = 30_000

/** How long an advance of a high watermark counts as proof that its leader can write: three normal poll intervals. */
const recentCommitMs = 15_000

/**
 * How long a broker remains the cause after its last confirmation, while some of its links still fail. After a network
 * fault the links recover one by one, because each connection has its own retransmission timer.
 */
const recoveryMs = 15_000

/**
 * Until a symptom has lasted this long, the broker is marked `isRecent`, because a slow broker or a long GC pause looks
 * like a hung disk for a few seconds. The remedy for a hung disk is delayed by no more than this time.
 */
const lastingMs = 10_000

interface ConfirmedCause extends CommonCause {
  /** `mono` ms of the last poll whose offsets pointed to this broker. */
  readonly confirmedAt: number
}

export interface DegradationHistory {
  readonly progress: ReplicaProgress | undefined
  readonly unprovenLinks: readonly BadLink[]
  /** The brokers that the stuck replicas have in common. */
  readonly causes: ReadonlyMap<number, ConfirmedCause>
  /** Broker id -> the time (Unix ms) at which the canary's writes began to hang on that broker. */
  readonly notWriting: ReadonlyMap<number, number>
  /** Broker id -> `mono` ms at which it entered `notWriting`. Its writes may have failed earlier for another cause. */
  readonly notWritingAt: ReadonlyMap<number, number>
  readonly stopped: ReadonlyMap<number, DegradedReason>
  readonly withoutMetadata: WithoutMetadata
  readonly hung: HungFollowers
  readonly commits: CommitProgress | undefined
  readonly flaps: IsrFlaps
  readonly throttles: Memo<Throttles> | undefined
  /** Broker id -> `mono` ms at which it was last seen stopped or unregistered. */
  readonly absentAt: ReadonlyMap<number, number>
  /** The brokers that were degraded or out of sync according to the state file. */
  readonly restoredSuspects?: readonly number[] | undefined
}

/**
 * When each leader last committed records. This is tracked only while stuck replicas point to a broker, because it
 * takes a pass over all partitions.
 */
interface CommitProgress {
  readonly offsets: Offsets
  /** Leader's broker id -> one of its high watermarks has advanced after this time, in `mono` ms. */
  readonly after: ReadonlyMap<number, number>
  /**
   * The leaders that committed records between the last two polls. Such a commit shows that the leader can write,
   * however far apart the polls are.
   */
  readonly inLastPoll: ReadonlySet<number>
}

export const noDegradationHistory: DegradationHistory = {
  progress: undefined,
  unprovenLinks: [],
  causes: new Map(),
  notWriting: new Map(),
  notWritingAt: new Map(),
  stopped: new Map(),
  withoutMetadata: new Map(),
  hung: new Map(),
  commits: undefined,
  flaps: noIsrFlaps,
  throttles: undefined,
  absentAt: new Map(),
}

export interface DegradationInputs {
  readonly view: View
  readonly arrived: FactName
  readonly now: Instant
  readonly brokers: BrokerVerdicts
  readonly knownBrokers?: KnownBrokers
  readonly partitions: PartitionVerdicts | undefined
  readonly partitionsBefore: PartitionVerdicts | undefined
  readonly rowsBefore: Int32Array | undefined
  /** Whether a controller works. Without one, no replica can rejoin an ISR. */
  readonly failsOver: boolean
  readonly canary: CanaryVerdict | undefined
}

export function nextDegradationHistory(before: DegradationHistory, inputs: DegradationInputs): DegradationHistory {
  const { view, arrived, now, brokers, partitions, partitionsBefore, rowsBefore, knownBrokers = new Map() } = inputs
  const topology = view.topology?.value
  if (topology === undefined || partitions === undefined || !hasRealIsr(view.service)) return before
  const members = membersOf(topology.brokers, brokers)
  const isMember = (id: number): boolean => members.has(id)
  const configs = view.configs?.value
  const notWriting = new Map(
    [...notWritingBrokers(before.notWriting, inputs.canary, brokers)].filter(([id]) => isMember(id)),
  )
  const next: DegradationHistory = {
    restoredSuspects: before.restoredSuspects,
    progress: before.progress,
    unprovenLinks: before.unprovenLinks,
    causes: new Map([...before.causes].filter(([id]) => isMember(id))),
    stopped: new Map([
      ...[...before.stopped].filter(([id]) => brokers.has(id) && !(isMember(id) && brokers.get(id)?.state === 'up')),
      ...[...reasonsOf(before)].filter(([id]) => !isMember(id)),
    ]),
    notWriting,
    notWritingAt: new Map([...notWriting.keys()].map((id) => [id, before.notWritingAt.get(id) ?? now.mono])),
    withoutMetadata: nextWithoutMetadata(
      before.withoutMetadata,
      { knownBrokers, liveness: view.liveness?.value, isMember, hasController: inputs.failsOver },
      now.mono,
    ),
    hung: nextHungFollowers(before.hung, { brokers, partitions, isMember }, now.mono),
    commits: before.causes.size === 0 ? undefined : nextCommits(before.commits, view.offsets?.value),
    flaps: nextIsrFlaps(before.flaps, { before: partitionsBefore, after: partitions, rowsBefore, isMember }, now.mono),
    throttles: derive(before.throttles, throttlesOf, { partitions: partitions.partitions, configs }),
    absentAt: new Map([
      ...[...before.absentAt].filter(([, at]) => now.mono - at < startGraceMs),
      ...[...brokers.keys()].filter((id) => !isMember(id)).map((id) => [id, now.mono] as const),
    ]),
  }
  return arrived === 'replicas' ? withReplicaEnds(next, inputs, partitions, isMember) : next
}

function throttlesOf({
  partitions,
  configs,
}: {
  readonly partitions: Partitions
  readonly configs: Configs | undefined
}): Throttles {
  return judgeThrottles(partitions, configs)
}

function reasonsOf({ causes, notWriting, hung }: DegradationHistory): ReadonlyMap<number, DegradedReason> {
  const reasons = new Map<number, DegradedReason>([...causes].map(([id, { side }]) => [id, reasonOfSide[side]]))
  for (const [id, { removed }] of hung) if (removed > 0 && !reasons.has(id)) reasons.set(id, 'not_replicating')
  for (const id of notWriting.keys()) reasons.set(id, 'not_writing')
  return reasons
}

/** The brokers on which the canary's writes hang, and those on which they hung until the broker stopped responding. */
function notWritingBrokers(
  before: ReadonlyMap<number, number>,
  canary: CanaryVerdict | undefined,
  brokers: BrokerVerdicts,
): ReadonlyMap<number, number> {
  const isUnresponsive = (id: number): boolean =>
    brokers.get(id)?.state !== 'up' || canary?.failing.get(id)?.cause === 'leader_unreachable'
  const hanging = [...(canary?.failing ?? [])].filter(([, { cause }]) => cause === 'leader_not_writing')
  return new Map([
    ...[...before].filter(([id]) => isUnresponsive(id)),
    ...hanging.map(([id, { since }]) => [id, since] as const),
  ])
}

/** The brokers that Kafka lists and whose process has not exited. A broker whose probes time out is still a member. */
function membersOf(listed: readonly { readonly id: number }[], brokers: BrokerVerdicts): ReadonlySet<number> {
  const hasExited = (id: number): boolean => {
    const verdict = brokers.get(id)
    return verdict?.state === 'down' && isPortClosed(verdict.reason)
  }
  return new Set(listed.map(({ id }) => id).filter((id) => !hasExited(id)))
}

function nextCommits(before: CommitProgress | undefined, offsets: Offsets | undefined): CommitProgress | undefined {
  if (offsets === undefined || offsets === before?.offsets) return before
  const after = new Map(before?.after)
  const inLastPoll = new Set<number>()
  if (before === undefined) return { offsets, after, inLastPoll }
  const { layout, latest, answeredBy, observedAt } = before.offsets
  const rowsBefore = layout === offsets.layout ? undefined : mapRows(layout, offsets.layout)
  offsets.answeredBy.forEach((leader, row) => {
    const earlier = rowsBefore?.[row] ?? row
    const hasAdvanced = leader === answeredBy[earlier] && (offsets.latest[row] ?? 0) > (latest[earlier] ?? 0)
    if (!hasAdvanced) return
    after.set(leader, observedAt[earlier] ?? -Infinity)
    inLastPoll.add(leader)
  })
  return { offsets, after, inLastPoll }
}

function withReplicaEnds(
  history: DegradationHistory,
  inputs: DegradationInputs,
  verdicts: PartitionVerdicts,
  isMember: (id: number) => boolean,
): DegradationHistory {
  const { view, brokers, failsOver } = inputs
  const { replicas } = view
  const { partitions } = verdicts
  if (replicas?.value.layout !== partitions.layout) return history
  const progress = nextReplicaProgress(history.progress, {
    ends: replicas.value,
    at: replicas.at.mono,
    partitions,
    isMember,
    isExempt: exemptReplicas(history, verdicts, view.configs?.value),
    canChangeIsr: failsOver,
    slow: slowBrokerTimes(view),
  })
  // An unresponsive broker has not recovered, although its symptoms can no longer be read. A hung disk uses up the
  // request threads, and the broker then stops responding.
  const isUnresponsive = (id: number): boolean => {
    const ends = replicas.value.byBroker.get(id)
    return brokers.get(id)?.state !== 'up' || (ends !== undefined && !hasOffsets(ends))
  }
  const notWriting = leadersNotWriting(inputs.canary, view)
  const hangs = (id: number): boolean => notWriting.has(id) || hasStuckDiskRequest(inputs, id)
  const causes = nextCauses(history.causes, progress, { isUnresponsive, hangs }, replicas.at.mono)
  const unprovenLinks = [
    ...failingLinks(progress),
    ...stillUnproven(history.unprovenLinks, progress, partitions, isUnresponsive),
  ]
  return { ...history, progress, causes, unprovenLinks }
}

/** Whether the broker responds to probes, but not to DescribeLogDirs, which reads its disks. */
function hasStuckDiskRequest({ view, knownBrokers = new Map(), now }: DegradationInputs, id: number): boolean {
  const liveness = view.liveness?.value
  const address = respondingAddresses(knownBrokers, liveness).get(id)
  const request = liveness && address !== undefined ? judgeUnanswered(liveness, address, now.mono) : undefined
  return request?.isStuck === true && request.subject === 'log_dirs'
}

/**
 * Returns a test for the replicas whose lack of progress is not a fault, because they are throttled or their broker has
 * just started.
 */
function exemptReplicas(
  history: DegradationHistory,
  { partitions, reassignments }: PartitionVerdicts,
  configs: Configs | undefined,
): (row: number, follower: number, isInSync: boolean) => boolean {
  const { rowsByFollower, inSyncRows } = history.throttles?.value ?? noThrottles
  // A forgotten throttle must not hide a faulty broker, so throttled in-sync replicas are exempt only during a
  // reassignment.
  const isReassigning = reassignments.adding.value.size > 0
  const mayBeThrottled = (row: number, follower: number): boolean => {
    if (reassignments.adding.value.get(row)?.includes(follower) !== true) return false
    const topic = partitions.layout.topics[partitions.layout.topicOf[row] ?? -1]?.name ?? ''
    // A reassignment sets its throttle when it starts, so only configs that were read after the start can rule out a
    // throttle.
    const readAt = configs?.deniedTopics.has(topic) === false ? configs.topics.get(topic)?.observedAt : undefined
    return readAt === undefined || readAt < reassignments.presumed.since
  }
  return (row, follower, isInSync) => {
    if (isInSync) return isReassigning && inSyncRows.get(follower)?.has(row) === true
    return (
      history.absentAt.has(follower) || rowsByFollower.get(follower)?.has(row) === true || mayBeThrottled(row, follower)
    )
  }
}

/**
 * Updates the brokers that the failing links have in common. A broker remains a cause while it is unresponsive, and
 * while its links recover one by one.
 */
function nextCauses(
  before: DegradationHistory['causes'],
  progress: ReplicaProgress,
  { isUnresponsive, hangs }: Readonly<Record<'isUnresponsive' | 'hangs', (id: number) => boolean>>,
  now: number,
): DegradationHistory['causes'] {
  const causes = new Map<number, ConfirmedCause>()
  for (const [id, cause] of commonCauses(failingLinks(progress), workingLinks(progress), hangs)) {
    causes.set(id, { ...cause, confirmedAt: now })
  }
  for (const [id, known] of before) {
    const side = causes.get(id)?.side
    const hasFewerSymptoms = side === undefined || (known.side === 'both' && side !== 'both')
    const isRecovering =
      hasFewerSymptoms &&
      now - known.confirmedAt < recoveryMs &&
      failingLinks(progress).some(({ follower, leader }) => follower === id || leader === id)
    if (isUnresponsive(id) || isRecovering) causes.set(id, known)
  }
  return causes
}

/**
 * The links that have failed and are not yet known to work again. A restart of the follower ends the symptoms, but does
 * not repair a firewall. So a link stays unproven until records cross it, or the follower is in all of that leader's
 * ISRs. The ISRs of an unresponsive leader prove nothing.
 */
function stillUnproven(
  known: readonly BadLink[],
  { links }: ReplicaProgress,
  partitions: Partitions,
  isUnresponsive: (broker: number) => boolean,
): readonly BadLink[] {
  if (known.length === 0) return known
  const current = new Map(links.map((link) => [`${link.follower} ${link.leader}`, link]))
  return known.filter(({ follower, leader, since }) => {
    const { failingSince, copiedAfter = -Infinity } = current.get(`${follower} ${leader}`) ?? {}
    const isUnproven = (row: number): boolean =>
      listHas(partitions.replicas, row, follower) && (isUnresponsive(leader) || !listHas(partitions.isr, row, follower))
    return failingSince === undefined && copiedAfter < since && rowsLedBy(partitions, leader).some(isUnproven)
  })
}

const failingLinks = memoize(({ links }: ReplicaProgress): readonly BadLink[] =>
  links.flatMap(({ follower, leader, failingSince: since, stuckCount: partitions, copiedAfter }) =>
    since === undefined ? [] : [{ follower, leader, since, partitions, copiedAfter }],
  ),
)

const workingLinks = memoize(({ links }: ReplicaProgress): readonly GoodLink[] =>
  links.filter(({ failingSince }) => failingSince === undefined),
)

const reasonOfSide = { follower: 'not_replicating', leader: 'not_fetched_from', both: 'isolated' } as const

/** The verdicts that the symptoms are compared with. */
export interface DegradationEvidence {
  readonly view: View
  readonly brokers: BrokerVerdicts
  readonly replication: Replication | undefined
  readonly lags: readonly LagSample[]
  readonly canary: CanaryVerdict | undefined
  readonly slowPeriods: SlowPeriods
}

/** Finds the degraded brokers and the symptoms that they do not explain. Returns undefined if that is unknown. */
export function judgeDegradation(
  history: DegradationHistory,
  evidence: DegradationEvidence,
  now: Instant,
): Degradation | undefined {
  const { view } = evidence
  if (view.topology === undefined || !hasRealIsr(view.service)) return onlySlow(slowResponders(evidence, now))
  const toWall = (mono: number): number => roundedWallOf(mono, now)
  const hasEnds = view.replicas !== undefined
  const progress = hasEnds ? history.progress : undefined
  const { links: flapping, shared } = judgeFlaps(history.flaps, now.mono)
  const ownFlaps = flapping.filter(({ isShared }) => !isShared)
  const brokers = degradedBrokers(history, ownFlaps, evidence, now)
  if (!hasEnds && [...brokers.values()].every(({ times, isFlapping }) => times !== undefined && isFlapping !== true))
    return onlySlow(brokers)

  const stuck = unexplainedSymptoms(progress, brokers, evidence.brokers, toWall)
  const unexplainedFlaps = flapping
    .filter(({ follower, leader }) => !brokers.has(follower) && !brokers.has(leader))
    .filter((link) => !stuck.links.some(({ follower, leader }) => follower === link.follower && leader === link.leader))
    .map(({ topics, ...link }) => ({
      ...link,
      since: toWall(link.since),
      isFlapping: true,
      topic: onlyTopic([{ topics }]),
    }))
  const links: readonly SuspectLink[] = [...stuck.links, ...unexplainedFlaps].slice(0, maxListed)
  return {
    brokers,
    stopped: history.stopped,
    links,
    sharedFlaps: links.some(({ isShared }) => isShared === true) ? shared : undefined,
    unprovenLinks: hasEnds ? history.unprovenLinks : [],
    replicas: stuck.replicas,
    stuckReplicas: stuck.stuckReplicas,
    notAdmitted: (progress?.links ?? [])
      .flatMap(({ follower, leader, notAdmitted: found }) =>
        found === undefined ? [] : [{ follower, leader, partitions: found.partitions, since: toWall(found.since) }],
      )
      .slice(0, maxListed),
    catchUp: judgeCatchUp(evidence, progress),
    throttle: judgeThrottle(history, evidence),
  }
}

function onlyTopic(links: readonly Pick<FlappingLink, 'topics'>[]): string | undefined {
  const [topic] = links[0]?.topics ?? []
  return topic !== undefined && links.every(({ topics }) => topics.size === 1 && topics.has(topic)) ? topic : undefined
}

function onlySlow(brokers: Degradation['brokers']): Degradation | undefined {
  if (brokers.size === 0) return undefined
  return { brokers, isOnlyFromProbes: true, links: [], replicas: [], catchUp: new Map(), throttle: undefined }
}

function roundedWallOf(mono: number, now: Instant): number {
  return Math.round(now.wall - (now.mono - mono))
}

/**
 * The brokers that have been slow for long enough to be degraded. One that has stopped responding is left out, so that
 * it is reported like any other failed broker.
 */
function slowResponders(
  { slowPeriods, brokers, replication }: DegradationEvidence,
  now: Instant,
): ReadonlyMap<number, DegradedBroker> {
  const slow = new Map<number, DegradedBroker>()
  for (const [id, period] of slowPeriods) {
    const slowness = judgeSlowness(period)
    if (slowness?.hasLasted !== true || brokers.get(id)?.state !== 'up') continue
    const partitions = replication?.perBroker.get(id)?.leaders ?? 0
    slow.set(id, { reason: 'slow', since: roundedWallOf(slowness.since, now), partitions, times: slowness.times })
  }
  return slow
}

/** Gives each broker that has a symptom its worst reason. */
function degradedBrokers(
  history: DegradationHistory,
  flapping: readonly FlappingLink[],
  evidence: DegradationEvidence,
  now: Instant,
): ReadonlyMap<number, DegradedBroker> {
  const { view, brokers: verdicts, replication, canary } = evidence
  const toWall = (mono: number): number => roundedWallOf(mono, now)
  const ledBy = (id: number): number => replication?.perBroker.get(id)?.leaders ?? 0
  const causes = view.replicas === undefined ? new Map<number, CommonCause>() : history.causes
  const { hung, notWritingAt } = history
  const isRecent = (id: number): boolean =>
    [causes.get(id)?.since, hung.get(id)?.since, notWritingAt.get(id)].every(
      (since = now.mono) => now.mono - since < lastingMs,
    )

  // A later entry replaces an earlier one, so the reasons are in ascending order of severity.
  const brokers = new Map<number, DegradedBroker>()
  for (const [id, { side, since, partitions }] of commonCauses(flapping, [])) {
    const topic = onlyTopic(flapping.filter(({ follower, leader }) => follower === id || leader === id))
    brokers.set(id, { reason: 'isr_flapping', since: toWall(since), partitions, asLeader: side === 'leader', topic })
  }
  for (const [id, since] of canary?.slow ?? []) {
    if (verdicts.get(id)?.state === 'up') brokers.set(id, { reason: 'slow', since, partitions: ledBy(id) })
  }
  for (const [id, slow] of slowResponders(evidence, now)) {
    brokers.set(id, brokers.get(id)?.reason === 'isr_flapping' ? { ...slow, isFlapping: true } : slow)
  }
  for (const [id, { since, removed }] of hung) {
    if (removed > 0 && view.liveness !== undefined)
      brokers.set(id, { reason: 'not_replicating', since: toWall(since), partitions: removed })
  }
  for (const [id, { side, since, partitions }] of causes) {
    const committedAfter = history.commits?.after.get(id) ?? -Infinity
    const isInLastPoll = view.offsets !== undefined && history.commits?.inLastPoll.has(id) === true
    const isCommitting = isInLastPoll || now.mono - committedAfter <= recentCommitMs
    brokers.set(id, {
      reason: reasonOfSide[side],
      since: toWall(since),
      partitions,
      isCommitting,
      isRecent: isRecent(id),
    })
  }
  for (const [id, since] of history.withoutMetadata) {
    if (now.mono - since < firstMetadataMs || view.liveness === undefined) continue
    const partitions = replication?.perBroker.get(id)?.replicas ?? 0
    brokers.set(id, { reason: 'not_replicating', since: toWall(since), partitions, hasNoMetadata: true })
  }
  for (const [id, since] of notWritingBrokers(history.notWriting, canary, verdicts)) {
    brokers.set(id, { reason: 'not_writing', since, partitions: ledBy(id), isRecent: isRecent(id) })
  }
  return brokers
}

/** Whether a degraded broker explains stuck replicas in which it is the follower, or the leader. */
const explains: Readonly<Record<DegradedReason, { readonly follower: boolean; readonly leader: boolean }>> = {
  not_replicating: { follower: true, leader: false },
  not_fetched_from: { follower: false, leader: true },
  isolated: { follower: true, leader: true },
  not_writing: { follower: true, leader: true },
  slow: { follower: true, leader: true },
  isr_flapping: { follower: true, leader: true },
}

/** Reports the stuck replicas that no degraded broker explains: as a link if several share one, else one by one. */
function unexplainedSymptoms(
  progress: ReplicaProgress | undefined,
  degraded: Degradation['brokers'],
  brokers: BrokerVerdicts,
  toWall: (mono: number) => number,
): Required<Pick<Degradation, 'links' | 'replicas' | 'stuckReplicas'>> {
  const links: SuspectLink[] = []
  const replicas: StuckReplica[] = []
  let stuckReplicas = 0
  if (progress === undefined) return { links, replicas, stuckReplicas }
  const isExplained = (id: number, side: 'follower' | 'leader'): boolean => {
    const reason = degraded.get(id)?.reason
    return brokers.get(id)?.state !== 'up' || (reason !== undefined && explains[reason][side])
  }
  const { layout } = progress
  for (const { follower, leader, stuck, stuckCount, failingSince } of progress.links) {
    if (stuckCount === 0 || isExplained(follower, 'follower') || isExplained(leader, 'leader')) continue
    if (failingSince === undefined || stuckCount === 1) {
      stuckReplicas += stuckCount
      for (const { row, isInSync, since } of stuck.slice(0, maxListed - replicas.length)) {
        const topic = layout.topics[layout.topicOf[row] ?? -1]?.name ?? ''
        const partition = layout.partition[row] ?? -1
        replicas.push({ topic, partition, follower, leader, isInSync, since: toWall(since) })
      }
    } else if (links.length < maxListed) {
      const working = workingLinks(progress).filter(({ copiedAfter }) => copiedAfter >= failingSince)
      links.push({
        follower,
        leader,
        partitions: stuckCount,
        since: toWall(failingSince),
        leaderServesOthers: working.some((link) => link.leader === leader),
        followerFetchesOthers: working.some((link) => link.follower === follower),
      })
    }
  }
  return { links, replicas, stuckReplicas }
}

function judgeCatchUp({ replication, brokers, lags }: DegradationEvidence, progress: ReplicaProgress | undefined) {
  const catchUp = new Map<number, ReplicaLagTrend>()
  for (const [id, { replicas, inSync = replicas }] of replication?.perBroker ?? []) {
    if (inSync >= replicas || brokers.get(id)?.state !== 'up') continue
    // Check for stuck replicas too. A broker's total lag may shrink while one replica is stuck, and waiting then does
    // not bring the broker back in sync.
    const isStuck = progress?.links.some(
      (link) => link.follower === id && (link.stuckCount > 0 || link.notAdmitted !== undefined),
    )
    if (isStuck === undefined) catchUp.set(id, 'unknown')
    else catchUp.set(id, isStuck ? 'not_shrinking' : lagTrend(id, lags))
  }
  return catchUp
}

function judgeThrottle(
  { throttles }: DegradationHistory,
  { view: { reassignments }, brokers }: DegradationEvidence,
): ReplicationThrottle | undefined {
  const { rowsByFollower, inSyncRows, rates, topics, keys } = throttles?.value ?? noThrottles
  const running = [...rowsByFollower].filter(([id]) => brokers.get(id)?.state === 'up')
  if (running.length === 0) return undefined
  return {
    brokers: rates,
    replicas: new Map(running.map(([id, rows]) => [id, rows.size])),
    inSyncRows,
    topics,
    keys,
    isLeftOver: reassignments?.value.access === 'granted' ? reassignments.value.partitions.length === 0 : undefined,
  }
}
