/**
 * Finds the brokers that are running but fail the exporter's probes. Their state is unknown instead of down, because a
 * problem with the exporter's credentials or network says nothing about clients. A broker that fails its probes counts
 * as down until there is evidence that it runs, so the report of a real failure is never delayed. A broker is "proven
 * alive" once there is such evidence.
 */
import { addressText } from '../../../model/helpers/address.ts'
import { configuredSessionTimeoutMs, zookeeperReadAt } from '../../../model/facts/configs.ts'
import type { Instant } from '../../../model/time/instant.ts'
import { listHas, listLength, listOf } from '../../../model/helpers/int-lists.ts'
import { probeResponsesOf, type KnownBrokers, type Liveness } from '../../../model/facts/liveness.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import { isOutOfValidity, isRejection, type Failure } from '../../../model/helpers/result.ts'
import { isThrottled } from '../../../model/facts/throttling.ts'
import {
  mapRows,
  replicaLogEndOf,
  type Layout,
  type Offsets,
  type Partitions,
  type ReplicaEnds,
} from '../../../model/facts/topology.ts'
import type { View } from '../../../model/view.ts'
import { hasNewCommit } from '../partitions/commit-proofs.ts'
import { health, type PartitionHealth } from '../partitions/health.ts'
import type { Stalls, StallHistory } from '../partitions/stalls.ts'
import type { PartitionVerdicts } from '../partitions/partitions.ts'
import { judgeQuorums, type Quorums } from '../quorum/metadata-mode.ts'
import type { QuorumKind } from '../quorum/quorum.ts'
import type { OverdueElections } from '../quorum/overdue-elections.ts'
import { isPortClosed, type BrokerVerdict, type BrokerVerdicts } from './brokers.ts'
import { lastMetadataFetchOf, metadataFetchOf } from './fetches.ts'
import { liveSessions } from './live-sessions.ts'
import { lastResponseAt } from './responses.ts'
import { kraftTimeoutMs } from './session-timeout.ts'
import type { SessionHistory } from './sessions.ts'
import type { DegradationHistory } from './degraded.ts'

/**
 * A continuous period in which a broker's probes fail in the same way, and the cluster shows no fault of that broker.
 */
interface ProbeFailurePeriod {
  readonly isPortClosed: boolean
  /** `mono` ms. */
  readonly since: number
  /** The time of the broker's last metadata fetch, as first read in this period. It is on the quorum leader's clock. */
  readonly firstFetchMs: number | undefined
  /** The first offsets that were read in this period. Set only if the exporter cannot see the quorum. */
  readonly firstOffsets?: Offsets | undefined
  /**
   * When any broker first read from ZooKeeper in this period (`mono` ms). Set only if the exporter does not watch
   * ZooKeeper.
   */
  readonly firstZookeeperReadAt?: number | undefined
  readonly isProvenAlive: boolean
  /**
   * The last log end offsets of the broker's followers, and when they last grew (`mono` ms). Set once the broker is
   * proven alive.
   */
  readonly followerEnds?: ReplicaEnds | undefined
  readonly appendedAt?: number | undefined
}

/** By broker id. Only brokers that fail their probes are listed. */
export interface RunningUnreachableHistory {
  readonly silences: ReadonlyMap<number, ProbeFailurePeriod>
  /**
   * When the broker was last known to run (`mono` ms). If it fails later, the failure began after this time, however
   * long its probes have been failing.
   */
  readonly aliveAt: ReadonlyMap<number, number>
  /**
   * The partitions as they were when the broker last responded. Followers that had already left its ISRs by that time
   * are no evidence that the broker has failed. For a broker that has never responded, they are the partitions as they
   * were when the cluster last showed no fault of that broker.
   */
  readonly lastPartitions: ReadonlyMap<number, Partitions>
}

export const noneRunningUnreachable: RunningUnreachableHistory = {
  silences: new Map(),
  aliveAt: new Map(),
  lastPartitions: new Map(),
}

/**
 * The verdicts from before the newest poll result. The new verdicts cannot be used here, because they depend on the
 * brokers' states, which this file helps to decide.
 */
interface EarlierVerdicts {
  readonly brokers: BrokerVerdicts
  /** The states of the brokers. The object keeps its identity until one of the states changes. */
  readonly brokerStates: BrokerVerdicts
  readonly runningUnreachable: RunningUnreachableHistory
  readonly coordinator: QuorumKind | undefined
  readonly quorums: Quorums
  readonly elections: Pick<OverdueElections, 'stalled'>
  readonly sessions: SessionHistory
  readonly partitions: Pick<PartitionVerdicts, 'partitions' | 'replication' | 'health'> | undefined
  readonly stalls: Pick<StallHistory, 'stalls'>
  readonly degradation: Pick<DegradationHistory, 'causes' | 'notWriting'>
}

interface Facts {
  readonly view: View
  readonly knownBrokers: KnownBrokers
  readonly liveness: Liveness | undefined
  /** The verdicts of the probes alone. */
  readonly probed: BrokerVerdicts
  readonly before: EarlierVerdicts
  readonly now: Instant
}

/**
 * How long a broker must keep fetching after its probes begin to fail, to be proven alive. This spans several fetches,
 * because a single one may have been in flight when the broker failed.
 */
const minFetchingMs = 2_000
/** How much later than its timeout a session may be seen to expire. */
const expirySlackMs = 6_000
/**
 * For this long after a broker's last response, a commit in one of its ISRs proves that it still fetches. Later, the
 * leader may have removed it from an ISR in which stale metadata still lists it. The value is half the default of
 * `replica.lag.time.max.ms`.
 */
const isrHoldsForMs = 15_000
/** How long a new record counts as evidence that clients reach the partition's leader. */
const appendHoldsForMs = 60_000

export function judgeRunningUnreachable(facts: Facts): {
  readonly brokers: BrokerVerdicts
  readonly runningUnreachable: RunningUnreachableHistory
} {
  const { probed, before, now } = facts
  const failing = [...probed].filter(([, { state }]) => state !== 'up')
  if (failing.length === 0) return { brokers: probed, runningUnreachable: noneRunningUnreachable }
  const brokers = new Map(probed)
  const periods = misroutedPeriods(facts)
  const aliveAt = new Map(
    [...before.runningUnreachable.aliveAt].filter(([id]) => (probed.get(id)?.state ?? 'up') !== 'up'),
  )
  for (const [id, verdict] of failing) {
    const failure = failureOf(facts, id)
    if (failure === undefined || isThrottled(failure)) continue
    if (verdict.state === 'unknown' && failure.isExporterSide !== true) continue
    const period = mayBeOnlyOurs(failure, verdict)
      ? nextProbeFailurePeriod(facts, id, isPortClosed(failure.reason))
      : undefined
    if (period !== undefined) periods.set(id, period)
    const isAlive = isRejection(failure) ? !isDropped(facts, id) : period?.isProvenAlive === true
    // If the broker has never responded, a listener at its connection limit cannot be distinguished from a hung broker.
    // So the state is unknown, and only the failed probe is reported.
    const mayBeFull = period !== undefined && failure.reason === 'hung' && !hasEverResponded(facts, id)
    const receivesRecords = now.mono - (period?.appendedAt ?? -Infinity) < appendHoldsForMs
    if (isAlive || mayBeFull)
      brokers.set(id, { state: 'unknown', runningUnreachable: failure, ...(receivesRecords && { receivesRecords }) })
    if (isAlive) aliveAt.set(id, now.mono)
  }
  const lastPartitions = failing.flatMap(([id]) => {
    const seemsHealthy = periods.has(id) && !wasEverReached(before, id)
    const partitions = seemsHealthy ? before.partitions?.partitions : lastPartitionsOf(before, id)
    return partitions === undefined ? [] : [[id, partitions] as const]
  })
  return { brokers, runningUnreachable: { silences: periods, aliveAt, lastPartitions: new Map(lastPartitions) } }
}

function lastPartitionsOf(
  { brokers, partitions, runningUnreachable }: EarlierVerdicts,
  id: number,
): Partitions | undefined {
  return brokers.get(id)?.state === 'up' ? partitions?.partitions : runningUnreachable.lastPartitions.get(id)
}

/** Unlike `hasEverResponded`, this also counts a response from before a restart of the exporter. */
function wasEverReached({ sessions }: EarlierVerdicts, id: number): boolean {
  return lastResponseAt(sessions.responses, id) !== undefined
}

/** The brokers that fail their probes, while the cluster shows that they run and replicate. */
export function provenAlive({ silences }: RunningUnreachableHistory): readonly number[] {
  return [...silences].flatMap(([id, { isProvenAlive }]) => (isProvenAlive ? [id] : []))
}

/**
 * The periods of failed probes for the misrouted brokers, at whose address another server responds. Such a broker still
 * counts as down, because clients fail at that address too. But it may still replicate over another listener.
 */
function misroutedPeriods(facts: Facts): Map<number, ProbeFailurePeriod> {
  const periods = new Map<number, ProbeFailurePeriod>()
  for (const id of facts.probed.keys()) {
    const period = isMisrouted(facts, id) ? nextProbeFailurePeriod(facts, id, false) : undefined
    if (period !== undefined) periods.set(id, period)
  }
  return periods
}

/**
 * Whether another server responds at the address of a broker that is down. The broker's own process may still be
 * running.
 */
function isMisrouted({ knownBrokers, liveness, probed }: Facts, id: number): boolean {
  const advertised = knownBrokers.get(id)?.address
  const target = advertised && liveness?.targets.get(addressText(advertised))
  if (target === undefined || probed.get(id)?.state !== 'down') return false
  return target.up || target.failure.found !== undefined
}

function failureOf({ knownBrokers, liveness }: Facts, id: number): Failure | undefined {
  const advertised = knownBrokers.get(id)?.address
  if (advertised === undefined) return undefined
  const target =
    liveness?.targets.get(liveness.lastAddresses?.get(id) ?? '') ?? liveness?.targets.get(addressText(advertised))
  return target?.up === false ? target.failure : undefined
}

function hasEverResponded({ liveness }: Facts, id: number): boolean {
  return liveness?.lastAddresses?.has(id) === true
}

/**
 * Whether the probe failure may affect only the exporter, so that the broker's heartbeats can refute it. Heartbeats do
 * not refute an invalid certificate, which affects clients too. Nor do they refute a request that hangs, because a
 * broker with deadlocked request threads still sends them.
 */
function mayBeOnlyOurs(failure: Failure, verdict: BrokerVerdict): boolean {
  if (failure.reason !== 'hung')
    return failure.reason !== 'protocol' && !isRejection(failure) && !isOutOfValidity(failure)
  return failure.isOnlyAtConnect === true && verdict.state === 'down' && verdict.startingSince === undefined
}

/** Whether other brokers respond, and none of them lists this one. */
function isDropped({ liveness }: Facts, id: number): boolean {
  const answers = [...probeResponsesOf(liveness).values()]
  return answers.length > 0 && !answers.some(({ brokerIds }) => brokerIds.includes(id))
}

function nextProbeFailurePeriod(facts: Facts, id: number, isClosed: boolean): ProbeFailurePeriod | undefined {
  const { view, liveness, before, now } = facts
  const { coordinator } = before
  if (coordinator === undefined || !isMember(facts, id) || !isReplicating(facts, id)) return undefined
  // Check the quorum, because without one no session expires and no ISR shrinks. A dead broker then still looks like a
  // member of the cluster.
  const hasQuorum = judgeQuorums(before.quorums, view, liveness, now.mono).get(coordinator)?.available
  if (hasQuorum === false || before.quorums.lost.has(coordinator)) return undefined
  const known = before.runningUnreachable.silences.get(id)
  const last = known?.isPortClosed === isClosed ? known : undefined
  if (last?.isProvenAlive === true) return withAppends(facts, id, last)
  const first = { isPortClosed: isClosed, since: now.mono, firstFetchMs: undefined, isProvenAlive: false }
  if (last === undefined) return first
  if (hasQuorum !== true) return { ...first, ...byRegistration(facts, id, last), ...byCommits(facts, id, last) }
  if (coordinator !== 'kraft') return { ...last, isProvenAlive: hasRenewedSession(facts, id, last) }
  const isReadSince = (view.quorum?.at.mono ?? -Infinity) >= last.since
  return {
    ...last,
    firstFetchMs: last.firstFetchMs ?? (isReadSince ? lastMetadataFetchOf(view, id) : undefined),
    isProvenAlive: hasKeptFetching(facts, id, last),
  }
}

function isMember({ view, liveness, probed, before, now }: Facts, id: number): boolean {
  if (probeResponsesOf(liveness).size === 0 || before.elections.stalled !== undefined) return false
  if (view.topology?.value.brokers.some((broker) => broker.id === id) !== true) return false
  if (before.coordinator === 'kraft')
    return view.quorum?.value.fenced?.has(id) !== true && metadataFetchOf(view, id) !== 'stopped'
  return (
    view.znodes?.value.brokers?.has(id) !== false &&
    liveSessions(before.sessions, view, probed, now).get(id)?.isRunningOut !== true
  )
}

/**
 * Whether the broker takes part in replication without a symptom. A live session is not enough, because a broker can
 * keep its session while it is cut off from the other brokers, or while it shuts down.
 */
function isReplicating({ before }: Facts, id: number): boolean {
  const { partitions: known, brokerStates, degradation, stalls } = before
  if (known === undefined || degradation.causes.has(id) || degradation.notWriting.has(id)) return false
  const { replicas = 0, inSync = 0 } = known.replication.value.perBroker.get(id) ?? {}
  const suspects = stallSuspectsOf(known.partitions, brokerStates, stalls.stalls, known.health.value)
  if (inSync !== replicas || suspects.has(id)) return false
  const earlier = lastPartitionsOf(before, id)
  const wasAlone = (row: number): boolean =>
    earlier?.layout === known.partitions.layout && listLength(earlier.isr, row) === 1
  const rows = rowsWithoutFollowers(known.partitions, brokerStates).get(id) ?? []
  if (wasEverReached(before, id)) return rows.every(wasAlone)
  const hadFollowers = (row: number): boolean =>
    earlier !== undefined && listLength(earlier.isr, rowsIn(earlier.layout, known.partitions.layout)[row] ?? -1) > 1
  if (rows.some(hadFollowers)) return false
  // The followers were already out of sync when the exporter first saw these partitions. A single follower may have
  // left through its own fault, so one missing follower is no evidence against the leader.
  const followers = rows.flatMap((row) => [...listOf(known.partitions.replicas, row)]).filter((other) => other !== id)
  return new Set(followers).size <= 1
}

const rowsIn = memoize((from: Layout, to: Layout) => mapRows(from, to))

/**
 * Leader's id -> its partitions whose followers all respond but have all left the ISR. A partition is omitted if each
 * of those followers has also left the ISR of a responding leader, because the fault then lies with the followers.
 */
const rowsWithoutFollowers = memoize(({ leader, isr, replicas }: Partitions, brokers: BrokerVerdicts) => {
  const isUp = (id: number): boolean => brokers.get(id)?.state === 'up'
  const missingIn = (row: number) => listOf(replicas, row).filter((id) => !listHas(isr, row, id))
  const rows: number[] = []
  const faulty = new Set<number>()
  leader.forEach((id, row) => {
    if (listLength(isr, row) === listLength(replicas, row)) return
    const missing = missingIn(row)
    if (isUp(id)) for (const follower of missing) faulty.add(follower)
    if (listLength(isr, row) === 1 && missing.every(isUp)) rows.push(row)
  })
  const unexplained = rows.filter((row) => missingIn(row).some((id) => !faulty.has(id)))
  return Map.groupBy(unexplained, (row) => leader[row])
})

/**
 * The brokers that are the only unresponsive member of a stalled partition's ISR. Partitions under min ISR are skipped,
 * because their high watermark does not move anyway.
 */
const stallSuspectsOf = memoize(
  ({ layout, isr }: Partitions, brokers: BrokerVerdicts, stalls: Stalls | undefined, { state }: PartitionHealth) => {
    const suspects = new Set<number>()
    for (const row of stalls?.layout === layout ? stalls.rows : []) {
      if (state[row] === health.underMinIsr) continue
      const [only, other] = listOf(isr, row).filter((id) => brokers.get(id)?.state !== 'up')
      if (only !== undefined && other === undefined) suspects.add(only)
    }
    return suspects
  },
)

function hasKeptFetching(
  facts: Facts,
  id: number,
  { isPortClosed, since, firstFetchMs = Infinity }: ProbeFailurePeriod,
): boolean {
  const { view, before } = facts
  if ((lastMetadataFetchOf(view, id) ?? -Infinity) - firstFetchMs < minFetchingMs) return false
  return !isPortClosed || !hasEverResponded(facts, id) || hasOutlastedSession(view, before.quorums, since)
}

/**
 * Whether the metadata fetches of a KRaft broker with a closed port may come from a restarted process. Such fetches
 * make an outage uncertain, but are not enough to report that the broker is back.
 */
export function mayBeNextProcess(
  view: View,
  { runningUnreachable, coordinator, quorums }: Pick<EarlierVerdicts, 'runningUnreachable' | 'coordinator' | 'quorums'>,
  id: number,
): boolean {
  const period = runningUnreachable.silences.get(id)
  if (coordinator !== 'kraft' || period?.isPortClosed !== true) return false
  return !hasOutlastedSession(view, quorums, period.since)
}

/**
 * Whether Kafka has kept listing the broker for longer than a session timeout. Fetches alone do not prove that the
 * session is alive: after a crash, the next process fetches too, while it waits for the old session to expire.
 */
function hasOutlastedSession(view: View, quorums: Quorums, since: number): boolean {
  const electedAt = quorums.kraft?.elections.recent.at(-1)?.at ?? since
  const listedForMs = (view.topology?.at.mono ?? since) - Math.max(since, electedAt)
  return listedForMs > kraftTimeoutMs(view.configs?.value) + expirySlackMs
}

/** Whether the broker's session lasts longer than it would without heartbeats. An election restarts each timeout. */
function hasRenewedSession(
  { view, before: { sessions }, now }: Facts,
  id: number,
  { since }: ProbeFailurePeriod,
): boolean {
  const session = sessions.brokers.get(id)
  if (session === undefined || session.missingSince !== undefined) return false
  const timeoutMs = session.timeoutMs ?? sessionTimeoutMs(view, id)
  const { expiresAt = -Infinity, errorMs = 0 } = session.announced ?? {}
  const lastsUntil = Math.max(session.seenAt.mono, expiresAt - errorMs - now.wall + now.mono)
  return lastsUntil - Math.max(since, sessions.leaderChangedAt, session.foundAt) > timeoutMs + expirySlackMs
}

/**
 * The broker's ZooKeeper session timeout. A broker that the exporter has never reached is assumed to have the longest
 * timeout of the others.
 */
function sessionTimeoutMs({ configs }: View, id: number): number {
  const timeoutOf = (broker: number): number | undefined => configuredSessionTimeoutMs(configs?.value, broker)
  const others = [...(configs?.value.brokers.keys() ?? [])].flatMap((broker) => timeoutOf(broker) ?? [])
  return timeoutOf(id) ?? (others.length === 0 ? Infinity : Math.max(...others))
}

/**
 * Proves a broker alive by showing that it is still registered after a whole session timeout. This needs neither
 * traffic nor ZooKeeper's addresses.
 *
 * Brokers read topic configs from ZooKeeper, so two such reads show that ZooKeeper had a quorum before and after the
 * timeout. A controller that responds would have removed a dead broker by the second read, unless an election in
 * ZooKeeper has restarted the timeout.
 */
function byRegistration({ view, before }: Facts, id: number, last: ProbeFailurePeriod): Partial<ProbeFailurePeriod> {
  const { configs, topology, reassignments, zookeeper } = view
  if (before.coordinator !== 'zookeeper' || zookeeper !== undefined || configs === undefined) return {}
  const readAt = zookeeperReadAt(configs.value) ?? -Infinity
  if (configs.value.unansweredSince !== undefined) return {}
  const firstZookeeperReadAt = last.firstZookeeperReadAt ?? (readAt >= last.since ? readAt : undefined)
  const expiredBy = (firstZookeeperReadAt ?? Infinity) + sessionTimeoutMs(view, id) + expirySlackMs
  const controllerAt = reassignments?.value.access === 'granted' ? reassignments.at.mono : -Infinity
  const confirmedAt = Math.min(readAt, controllerAt, topology?.at.mono ?? -Infinity)
  return { since: last.since, firstZookeeperReadAt, isProvenAlive: confirmedAt > expiredBy }
}

/**
 * Records when an in-sync follower last copied a client's record from this broker. Out-of-sync followers are ignored
 * because they copy old records, and internal topics because brokers write to them without any client.
 */
function withAppends({ view, before, now }: Facts, id: number, period: ProbeFailurePeriod): ProbeFailurePeriod {
  const [followerEnds, earlier] = [view.replicas?.value, period.followerEnds]
  const partitions = before.partitions?.partitions
  if (followerEnds === undefined || followerEnds === earlier || partitions === undefined) return period
  const { layout, leader, isr } = partitions
  const hasGrown =
    earlier?.layout === layout &&
    followerEnds.layout === layout &&
    [...followerEnds.byBroker].some(([follower, { rows, logEndOffset }]) =>
      rows.some(
        (row, i) =>
          leader[row] === id &&
          layout.topics[layout.topicOf[row] ?? -1]?.name.startsWith('__') === false &&
          listHas(isr, row, follower) &&
          (logEndOffset[i] ?? Number.NaN) > replicaLogEndOf(earlier, follower, row),
      ),
    )
  return { ...period, followerEnds, appendedAt: hasGrown ? now.mono : period.appendedAt }
}

/**
 * Proves a broker alive by a new commit in a partition whose ISR contains it: a leader commits a record only after each
 * in-sync follower has fetched it. This needs traffic, but no view of the quorum.
 */
function byCommits(
  { view: { offsets, topology }, before, now }: Facts,
  id: number,
  last: ProbeFailurePeriod,
): Partial<ProbeFailurePeriod> {
  const answeredAt = lastResponseAt(before.sessions.responses, id) ?? -Infinity
  if (offsets === undefined || topology === undefined || now.mono - answeredAt > isrHoldsForMs) return {}
  const firstOffsets = last.firstOffsets ?? (offsets.at.mono > answeredAt + minFetchingMs ? offsets.value : undefined)
  // Wait for metadata that is newer than the offsets, because older metadata may list a follower that a failover has
  // just removed from the ISR.
  if (firstOffsets === undefined || topology.at.mono <= offsets.at.mono) return { firstOffsets }
  const hasCommitted = committersOf(offsets.value, firstOffsets, topology.value.partitions).has(id)
  return hasCommitted ? { isProvenAlive: true } : { firstOffsets }
}

/** The ISR members of the partitions that have committed a record which was appended after `first` was read. */
const committersOf = memoize((current: Offsets, first: Offsets, { layout, leader, isr }: Partitions) => {
  const ids = new Set<number>()
  if (current.layout !== layout || first.layout !== layout) return ids
  leader.forEach((id, row) => {
    if (hasNewCommit(current, first, row, id)) for (const member of listOf(isr, row)) ids.add(member)
  })
  return ids
})
