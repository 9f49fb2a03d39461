/**
 * The faults that mean that the exporter lacks some data (a fact). The cluster is reported as healthy only if all the
 * necessary facts are known, and an outage that the exporter can no longer observe is not over.
 */
import { slowestProbeMs } from '../../../model/facts/broker-response-times.ts'
import { stretchedDeadlineMs } from '../../../model/facts/response-times.ts'
import { listLength } from '../../../model/helpers/int-lists.ts'
import { isLocalLimit } from '../../../model/helpers/result.ts'
import { isLockedOut, rejectingTheExporter } from '../../questions/servers/certificates.ts'
import type { OverLimit } from '../../../model/source-status.ts'
import type { Partitions } from '../../../model/facts/topology.ts'
import { isProbeLate, probeFailureIfRunning } from '../../subjects/brokers/brokers.ts'
import { hasUnansweredOffsets } from '../../subjects/brokers/details.ts'
import type { Unanswered } from '../../subjects/brokers/unanswered.ts'
import { health as states, ifKnown } from '../../subjects/partitions/health.ts'
import { minIsrUnknown, neededInSync } from '../../subjects/partitions/min-isr.ts'
import type { PartitionVerdicts } from '../../subjects/partitions/partitions.ts'
import { countMissing } from '../../subjects/partitions/reassignments.ts'
import { areLogEndsWithheld } from '../../questions/partitions/stalled-writes.ts'
import { decidesFailover } from '../../subjects/quorum/metadata-mode.ts'
import type { QuorumKind } from '../../subjects/quorum/quorum.ts'
import { quorumProofs, type QuorumProof } from '../../questions/quorum/proof.ts'
import { isClusterSeen } from '../../questions/freshness.ts'
import type { Situation, Watched } from '../../situation.ts'
import { present, presentIf, presentWith, type Detection } from './fault.ts'

const justStartedMs = 15_000

/** Whether the exporter started, or received its first metadata, so recently that some sources have not reported yet. */
function isFirstReading({ at, view, history }: Situation): boolean {
  return (
    at.mono - (history.topologyAt?.first ?? history.startedAt) <
    stretchedDeadlineMs(justStartedMs, slowestProbeMs(view))
  )
}

/** Why it is not known whether every partition is served. undefined: it is known, or another fault says why not. */
function gapOf(
  situation: Watched,
): 'not_probed' | 'over_limit' | 'unsettled' | 'address' | 'unseen' | 'first_reading' | 'stale' | undefined {
  const { judgement, sources } = situation
  const { health, leaderless, underReplicated, reachable } = judgement
  if (reachable === undefined) return 'not_probed'
  if (reachable && sources.get('topology')?.overLimit !== undefined) return 'over_limit'
  if (!isClusterSeen(situation)) return undefined
  if (situation.history.undecidedBrokers.size > 0 || lateBrokers(situation).length > 0) return 'unsettled'
  const areLeadersKnown =
    health !== undefined &&
    (leaderless !== undefined || !sources.has('offsets')) &&
    ifKnown(health.leaderless + health.unreachableLeader, health) !== undefined
  if (areLeadersKnown && (judgement.hasIsr ? underReplicated !== undefined : judgement.hasMetadata)) return undefined
  if (judgement.addresses.length > 0 && !areLeadersKnown) return 'address'
  if (!areLeadersKnown && judgement.hasMetadata && [...judgement.brokers.values()].some(probeFailureIfRunning))
    return 'unseen'
  return isFirstReading(situation) ? 'first_reading' : 'stale'
}

/** The faults that count as an outage, the most severe first. */
const outages = [
  'cluster_unreachable',
  'leaderless',
  'unreachable_leader',
  'under_min_isr',
  'unreachable_isr',
  'writes_stalled',
] as const

export type LastOutage = (typeof outages)[number]

/** The worst outage that held when it was last observed, and that may or may not be over. */
export function outageUnresolved(situation: Watched): readonly Detection<LastOutage>[] {
  const { conditions, judgement } = situation
  const gap = gapOf(situation)
  if (gap === undefined || gap === 'address' || (gap !== 'not_probed' && judgement.health !== undefined)) return []
  const unknown = conditions.filter(({ holds, heldSince }) => holds === undefined && heldSince !== undefined)
  return presentWith(outages.find((name) => unknown.some(({ condition }) => condition === name)))
}

/** Some facts are missing, but later polls will bring them. */
export function starting(situation: Watched): readonly Detection<'not_probed' | 'exporter' | 'brokers'>[] {
  const gap = gapOf(situation)
  if ((gap !== 'not_probed' && gap !== 'first_reading') || outageUnresolved(situation).length > 0) return []
  if (gap === 'not_probed') return presentWith(gap)
  return presentWith(situation.at.mono - situation.history.startedAt < justStartedMs ? 'exporter' : 'brokers')
}

export function overLimit({ sources }: Watched): readonly Detection<OverLimit>[] {
  return presentWith(sources.get('topology')?.overLimit)
}

export function leadersUnprobed(situation: Watched): readonly Detection[] {
  return presentIf(gapOf(situation) === 'address')
}

export function brokersUndecided({ history: { undecidedBrokers } }: Situation): readonly Detection[] {
  return undecidedBrokers.size === 0 ? [] : [{ ...present, brokers: [...undecidedBrokers.keys()] }]
}

function lateBrokers({ judgement }: Situation): readonly number[] {
  return [...judgement.brokers].flatMap(([id, broker]) => (isProbeLate(broker) ? [id] : []))
}

export function probeLate(situation: Situation): readonly Detection[] {
  const brokers = lateBrokers(situation)
  return brokers.length === 0 ? [] : [{ ...present, brokers }]
}

export function followersUnconfirmed({ judgement: { health } }: Situation): readonly Detection[] {
  const brokers = health?.unconfirmedFollowers ?? []
  return brokers.length === 0 ? [] : [{ ...present, brokers }]
}

export function partitionsUnknown(situation: Watched): readonly Detection[] {
  return presentIf(gapOf(situation) === 'stale')
}

/**
 * There is no current metadata. This is no fault right after the start on a slow cluster, where the first metadata can
 * take longer than the alert waits.
 */
export function blind(situation: Situation): readonly Detection[] {
  const { view } = situation
  const isAwaited = slowestProbeMs(view) > 0 && isFirstReading(situation)
  return [{ ...present, subject: { source: 'topology' }, holds: view.topology === undefined && !isAwaited }]
}

/**
 * The most partitions with which the exporter is tested to be timely. Up to this size, bench/limits.ts requires
 * complete scrapes, a known verdict, and a killed broker shown within 2 s.
 */
export const maxTimelyPartitions = 300_000

/** The detail is the number of partitions. */
export function tooLarge({ history }: Situation): readonly Detection<number>[] {
  const partitions = history.topology?.partitions.leader.length ?? 0
  return partitions > maxTimelyPartitions ? presentWith(partitions) : []
}

const runningBrokers = ({ judgement }: Situation): readonly number[] =>
  [...judgement.brokers].flatMap(([id, { state }]) => (state === 'up' ? [id] : []))

/**
 * Why a stall would go unnoticed. Metadata alone does not prove that writes succeed. The canary proves it for the
 * brokers that it has verified.
 */
function writesGapOf(situation: Watched): 'disabled' | 'withheld' | 'unread' | undefined {
  const { judgement, history, sources } = situation
  const offsets = sources.get('offsets')
  if (judgement.stalls !== undefined || history.topology === undefined) return undefined
  // Waiting for the first poll is no gap, because it takes less time than the detection of a stall. The exception is a
  // stall from the state file, which only offsets can end.
  const wasStalled = situation.conditions.some(
    ({ condition, heldSince }) => condition === 'writes_stalled' && heldSince !== undefined,
  )
  if (offsets !== undefined && offsets.up === undefined && !wasStalled) return undefined
  if (!isClusterSeen(situation) || gapOf(situation) !== undefined) return undefined
  if (isVerifiedByCanary(situation)) return undefined
  if (offsets === undefined) return 'disabled'
  return areLogEndsWithheld(situation) ? 'withheld' : 'unread'
}

/**
 * Whether the canary has verified writes on every running broker. That is not enough if a leader omits some partitions'
 * offsets, because the canary writes only to its own topic.
 */
function isVerifiedByCanary(situation: Situation): boolean {
  const running = runningBrokers(situation)
  const { verified = [] } = situation.judgement.canary ?? {}
  return running.length > 0 && running.every((id) => verified.includes(id)) && !omittedPartitions(situation)
}

/** The partitions that stay without offsets, although their leader reports those of others. */
function omittedPartitions({ history: { stalls, topology }, judgement }: Situation): SomePartitions | undefined {
  if (topology === undefined || judgement.unreadLeaders.length === 0) return undefined
  const { layout, leader } = topology.partitions
  const isUnread = new Uint8Array(leader.length)
  for (const { row } of stalls.unread) isUnread[row] = 1
  const reporting = new Set(leader.filter((_, row) => isUnread[row] === 0))
  const leaders = new Set(judgement.unreadLeaders.filter((id) => reporting.has(id)))
  const includes = (row: number): boolean => isUnread[row] === 1 && leaders.has(leader[row] ?? -1)
  return leaders.size === 0 ? undefined : { layout, includes }
}

interface UnprovenWrites {
  readonly areFewUnresponsive: boolean
  readonly omitted: SomePartitions | undefined
  /** All offsets are read, but records wait for the fault's brokers, which are slow. */
  readonly areCommitsLate?: true
}

/**
 * Stalls would go unnoticed, because the offsets are disabled, or the cluster does not report them. If the setup has
 * always hidden them, may-stop only lists them as "Not checked". If they were readable before and are refused now, they
 * block a stop.
 */
export function stallsUnwatched(situation: Watched): readonly Detection<'disabled' | 'withheld'>[] {
  const gap = writesGapOf(situation)
  if (gap === undefined || gap === 'unread') return []
  const { refusal, lastSuccess } = situation.sources.get('offsets') ?? {}
  return [{ holds: true, detail: gap, allowsStops: refusal === undefined || lastSuccess === undefined }]
}

/**
 * Stalls would go unnoticed, because some offsets are not read, or a slow broker may explain late commits. If only a few
 * leaders are unresponsive, the exporter keeps up with the others, so the fault is in those brokers.
 */
export function writesUnproven(situation: Watched): readonly Detection<UnprovenWrites>[] {
  if (writesGapOf(situation) !== 'unread') return []
  const brokers = situation.judgement.unreadLeaders
  const { awaitedSlowBrokers } = situation.history.stalls
  if (brokers.length === 0 && awaitedSlowBrokers.length > 0) {
    const detail = { areFewUnresponsive: false, omitted: undefined, areCommitsLate: true } as const
    return [{ holds: true, brokers: awaitedSlowBrokers, detail }]
  }
  const areFewUnresponsive = brokers.length > 0 && brokers.length < runningBrokers(situation).length / 2
  // Not shown if unanswered requests explain it, because `request_unanswered` then reports the uncertainty with its
  // cause.
  const isExplained =
    brokers.length > 0 && brokers.every((id) => hasUnansweredOffsets(situation.judgement.brokers.get(id)))
  return [
    {
      holds: true,
      isShown: !isExplained,
      brokers,
      detail: { areFewUnresponsive, omitted: omittedPartitions(situation) },
    },
  ]
}

/** A request that is late but not yet stuck is unknown. It blocks stops even before it is shown. */
export function requestUnanswered(situation: Watched): readonly Detection<Unanswered>[] {
  const { brokers, unreadLeaders } = situation.judgement
  return [...brokers].flatMap(([id, { state, unanswered }]): readonly Detection<Unanswered>[] => {
    if (state !== 'up' || unanswered === undefined) return []
    const hidesWrites = unanswered.hidesOffsets && unreadLeaders.includes(id) && writesGapOf(situation) === 'unread'
    const holds = unanswered.isStuck ? true : undefined
    const fault = {
      subject: { broker: String(id) },
      holds,
      isShown: unanswered.isNoticed,
      brokers: [id],
      detail: unanswered,
    } as const
    if (unanswered.isLoneFetch) return [{ ...fault, severity: 'note', allowsStops: !unanswered.blocksStops }]
    return [{ ...fault, severity: hidesWrites ? 'unknown' : 'warning' }]
  })
}

export function canaryUnanswered({ judgement: { canary } }: Situation): readonly Detection[] {
  return canary?.unconfirmed === undefined ? [] : [{ ...present, brokers: canary.unconfirmed }]
}

export interface SomePartitions extends Pick<Partitions, 'layout'> {
  readonly includes: (row: number) => boolean
}

/** Whether a partition is under-replicated. Replicas that a reassignment is still adding do not count as missing. */
function lacksReplicas({ partitions, reassignments }: PartitionVerdicts, row: number): boolean {
  const isFull = listLength(partitions.isr, row) >= listLength(partitions.replicas, row)
  return !isFull && countMissing(partitions, row, reassignments.adding.value) > 0
}

/**
 * The under-replicated partitions whose min ISR is not known. Min ISR does not matter while the ISR is full. With
 * `wereUnder`, only those that were under min ISR when it was last known.
 */
function undecided({ judgement: { health }, history }: Situation, wereUnder: boolean): SomePartitions | undefined {
  const known = history.partitions
  if (health === undefined || known === undefined || known.minIsr.complete) return undefined
  const { partitions, minIsr } = known
  const includes = (row: number): boolean =>
    health.state[row] === states.fine &&
    (!wereUnder || health.known[row] === states.underMinIsr) &&
    lacksReplicas(known, row) &&
    neededInSync(minIsr, partitions, row) === minIsrUnknown
  return partitions.leader.some((_, row) => includes(row)) ? { layout: partitions.layout, includes } : undefined
}

export function probablyUnderMinIsr(situation: Situation): readonly Detection<SomePartitions>[] {
  return presentWith(undecided(situation, true))
}

export function minIsrUnread(situation: Watched): readonly Detection<SomePartitions>[] {
  const detail = undecided(situation, false)
  if (detail === undefined || undecided(situation, true) !== undefined) return []
  // Do not report a missing ACL or a disabled source as `unknown`. Both are permanent, so `unknown` would hide every
  // warning from the headline forever.
  const isPermanent = (situation.view.configs?.value.deniedTopics.size ?? 0) > 0 || !situation.sources.has('configs')
  return [{ holds: true, severity: isPermanent ? 'warning' : 'unknown', detail }]
}

/**
 * The number of topics whose min ISR comes from the state file. The severity is `unknown` if one of these topics lacks
 * replicas and its config can still be read.
 */
export function minIsrRestored({ view, history, judgement, sources }: Watched): readonly Detection<number>[] {
  const known = history.partitions
  const restored = known?.minIsr.restored?.byName
  if (judgement.health === undefined || known?.minIsr.complete !== true || restored === undefined) return []
  const refused = view.configs?.value.deniedTopics
  const { topics, topicOf } = known.partitions.layout
  const isAwaited = (topic: number, row: number): boolean => {
    const name = topics[topic]?.name ?? ''
    return lacksReplicas(known, row) && restored.has(name) && refused?.has(name) !== true
  }
  const severity = sources.has('configs') && topicOf.some(isAwaited) ? 'unknown' : 'note'
  return [{ holds: true, severity, detail: restored.size }]
}

export type UnprovenQuorum = Extract<QuorumProof, { state: 'unknown' }>

function unprovenQuorums(situation: Situation): readonly UnprovenQuorum[] {
  if (!isClusterSeen(situation) || zookeeperUnresponsive(situation).length > 0) return []
  return quorumProofs(situation).filter((proof) => proof.state === 'unknown')
}

export function quorumSuspect(situation: Situation): readonly Detection<UnprovenQuorum>[] {
  return unprovenQuorums(situation)
    .filter(({ isSuspect }) => isSuspect)
    .flatMap(presentWith)
}

/**
 * Detects a quorum whose state is not known because the exporter does not watch its servers: none is configured, or no
 * configured controller has ever answered. It leaves out the cause `no_fetch_times`, which is reported as
 * `voters_unconfirmed`.
 */
export function quorumUnwatched(situation: Situation): readonly Detection<UnprovenQuorum>[] {
  if (isFirstReading(situation)) return []
  const hasControllerAnswered = (situation.history.quorums.kraft?.answered.size ?? 0) > 0
  return unprovenQuorums(situation)
    .filter(({ kind, flag }) => flag !== undefined || (kind === 'kraft' && !hasControllerAnswered))
    .filter(({ isSuspect, cause }) => !isSuspect && cause !== 'no_fetch_times')
    .flatMap(presentWith)
}

/** The quorums in which the set-up can hide a voter's failure. A load-balanced address is `quorum_address_wrong`. */
export function votersUnconfirmed(situation: Situation): readonly Detection<QuorumKind>[] {
  const { judgement, view } = situation
  const isUncounted =
    judgement.quorums.get('zookeeper')?.uncounted !== undefined &&
    view.zookeeper?.value.loadBalancedAddress === undefined &&
    decidesFailover(situation, 'zookeeper') &&
    !isFirstReading(situation)
  return [
    ...presentWith<QuorumKind>(isUncounted ? 'zookeeper' : undefined),
    ...presentWith<QuorumKind>(judgement.quorums.get('kraft')?.isUnconfirmed === true ? 'kraft' : undefined),
  ]
}

interface UnresponsiveZookeeper {
  readonly addresses: readonly string[]
  readonly isAnyAnswering: boolean
  /** A broker has recently read from ZooKeeper, so the fault is probably in the exporter's addresses or network. */
  readonly isProvenByBrokers: boolean
  /** Servers that have served the exporter now close its connections. A broker that restarts needs a new one too. */
  readonly closesConnections: boolean
}

/** No configured ZooKeeper server serves the exporter: they are down or full, or the addresses are wrong. */
export function zookeeperUnresponsive(situation: Situation): readonly Detection<UnresponsiveZookeeper>[] {
  const { view, judgement } = situation
  const ensemble = view.zookeeper?.value
  const { available, isProvenByBroker } = judgement.quorums.get('zookeeper') ?? {}
  const isKnown = available !== undefined && isProvenByBroker !== true
  if (ensemble === undefined || isKnown || isFirstReading(situation) || !decidesFailover(situation, 'zookeeper'))
    return []
  const { addresses, servers, whyUnknown } = ensemble
  const isUnresponsive = (address: string): boolean => servers.get(address)?.failure !== undefined
  const isLost = (address: string): boolean =>
    isUnresponsive(address) || whyUnknown?.has(address) === true || servers.get(address)?.state === 'not_serving'
  if (addresses.length === 0 || !addresses.every(isLost)) return []
  if (addresses.some((address) => isLocalLimit(whyUnknown?.get(address)))) return []
  // The finding about the certificate has the cause and the fix.
  const isOfCertificate = (address: string): boolean =>
    isLockedOut(situation, 'zookeeper', address) || rejectingTheExporter(situation).some(({ id }) => id === address)
  if (addresses.every(isOfCertificate)) return []
  const isProvenByBrokers = quorumProofs(situation).some(
    ({ kind, state }) => kind === 'zookeeper' && state === 'proven',
  )
  const answered = situation.history.quorums.zookeeper?.voters.answered
  const closesConnections = addresses.some(
    (address) => answered?.has(address) === true && servers.get(address)?.failure?.reason === 'closed',
  )
  const detail = { addresses, isAnyAnswering: !addresses.every(isUnresponsive), isProvenByBrokers, closesConnections }
  // Block stops only if ZooKeeper closes connections. Otherwise only the quorum is in question, and may-stop's check
  // `failover` covers the quorum.
  return [{ holds: true, detail, allowsStops: !closesConnections }]
}
