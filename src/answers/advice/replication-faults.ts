/**
 * Decides what to do when brokers respond but replication does not work: degraded brokers, broken links, stuck replicas
 * and forgotten throttles. Kafka resolves none of these by itself. It only shrinks ISRs.
 *
 * The main decision is whether to stop a degraded broker. A stop ends the outage if other replicas are in sync. It
 * prolongs the outage if the broker has the only complete copy. A leader that its followers cannot reach will soon have
 * the only complete copy.
 */
import { listHas, listLength } from '../../model/helpers/int-lists.ts'
import type { SlowResponses } from '../../model/facts/response-times.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import {
  isOtherStallBeginning,
  isOnlySeenByCanary,
  mayOnlyBeUnreachable,
  rolesOf,
  type DegradedRoles,
} from '../../engine/questions/brokers/degraded-roles.ts'
import {
  stillWorks,
  type DegradedBroker,
  type DegradedReason,
  type SuspectLink,
} from '../../engine/subjects/brokers/degraded.ts'
import { downReasonOf, isPortClosed } from '../../engine/subjects/brokers/brokers.ts'
import {
  defaultReplicaLagMs,
  hasJustFailedOver,
  isSessionEnding,
  maxIsrShrinkMs,
  timeToReactMs,
} from '../../engine/questions/brokers/failover-timing.ts'
import type { CanaryFailure } from '../../engine/subjects/canary/canary.ts'
import { mayPredateIsrChange } from '../../engine/questions/canary/results.ts'
import type { ReplicaLagTrend } from '../../engine/subjects/partitions/replica-lag.ts'
import { stallCauses } from '../../engine/questions/partitions/stall-causes.ts'
import { everything, type Involvement } from '../../engine/tracking/faults/involvement.ts'
import type { SharedFlaps } from '../../engine/subjects/partitions/isr-flaps.ts'
import type { Situation } from '../../engine/situation.ts'
import { rowsLedBy } from '../../engine/subjects/partitions/leader-rows.ts'
import { canFailOverWithout } from '../../engine/questions/what-if/quorums.ts'
import { costsOfStopping } from '../../engine/questions/what-if/without.ts'
import type { ObjectionCause } from '../../engine/questions/what-if/objections.ts'
import { pausingStepsOfStall } from './unstable-steps.ts'
import { brokerStep, type Step } from '../../wording/step.ts'

/** Why a stop would not cure a degraded broker, or would make the outage worse. */
export type StopObstacle =
  /** The broker is the only in-sync replica of some partitions. */
  | { readonly kind: 'only_copy'; readonly partitions: number }
  /** Some partitions have other in-sync replicas, but those are degraded, down or about to be stopped. */
  | { readonly kind: 'no_successor'; readonly partitions: number }
  /** No follower fetches from the broker, so it is about to become the only in-sync replica. */
  | { readonly kind: 'soon_only_copy' }
  /** Partitions that may still work would go offline or under min ISR. */
  | { readonly kind: 'needed'; readonly partitions: number }
  | { readonly kind: 'no_failover' }
  /** Only the canary's unanswered writes point to the broker. */
  | { readonly kind: 'canary_only' }
  /** The canary's writes may be unanswered because the exporter cannot reach the broker. */
  | { readonly kind: 'unreachable' }
  /** The symptoms have not lasted, so the broker may merely be slow. */
  | { readonly kind: 'too_early' }
  /** The broker's probes are slow, so an overload may explain its symptoms. A stop would move its load to the others. */
  | { readonly kind: 'overloaded' }
  /**
   * Writes are beginning to stall for a reason other than this broker. Only the next polls will show which replicas
   * could lead in its place.
   */
  | { readonly kind: 'other_stall' }
  /** Brokers are stopped one at a time. */
  | { readonly kind: 'other_first'; readonly broker: number }

/** The brokers that are degraded because they respond slowly. They are one item, as one overload may slow them all. */
export interface SlowBrokers {
  readonly ids: readonly number[]
  readonly times: readonly SlowResponses[]
  readonly step: Step
}

const slowBrokers = memoize(({ judgement }: Situation): SlowBrokers => {
  const slow = [...(judgement.degradation?.brokers ?? [])].filter(([, { times }]) => times !== undefined)
  const ids = slow.map(([id]) => id).sort((a, b) => a - b)
  return { ids, times: slow.flatMap(([, { times }]) => times ?? []), step: brokerStep('check_broker', ids, 'slow') }
})

export interface DegradedAdvice {
  readonly broker: number
  readonly reason: DegradedReason
  /** For `isr_flapping`: the broker's followers drop out of its ISRs. */
  readonly asLeader: boolean
  /** For `isr_flapping`: the topic, if the drops are all in one. */
  readonly topic?: string | undefined
  /** Set if the broker's responses are slow. All such brokers have the same value, and share one step. */
  readonly slow?: SlowBrokers | undefined
  /** The number of partitions that the broker leads. */
  readonly leads: number
  /** Whether writes to the partitions that the broker leads succeed. */
  readonly leaderWrites: DegradedRoles['leaderWrites']
  readonly obstacle: StopObstacle | undefined
  readonly steps: readonly Step[]
}

/** The advice for each degraded broker whose process still runs, ordered by broker id. */
export const degradedAdvice = memoize((situation: Situation): readonly DegradedAdvice[] => {
  const degraded = [...(situation.judgement.degradation?.brokers ?? [])].sort(([a], [b]) => a - b)
  const all: DegradedAdvice[] = []
  for (const [broker, verdict] of degraded) {
    if (!isRunning(situation, broker)) continue
    const stoppedFirst = all.find(({ steps }) => steps.some(stopsBroker))?.broker
    all.push(adviseOn(situation, broker, verdict, stoppedFirst))
  }
  return all
})

export function stopsBroker({ action }: Step): boolean {
  return action === 'stop' || action === 'kill'
}

/**
 * Whether a degraded broker's process runs, judged only by its port. `presenceOf` would take it for dead: a broker
 * whose request threads are all blocked keeps its session, but no longer responds to probes, and in KRaft mode also
 * stops fetching metadata.
 */
function isRunning({ judgement }: Situation, id: number): boolean {
  return !isPortClosed(downReasonOf(judgement, id))
}

function adviseOn(
  situation: Situation,
  broker: number,
  degraded: DegradedBroker,
  stoppedFirst: number | undefined,
): DegradedAdvice {
  const { reason, since, asLeader = false, topic } = degraded
  const roles = rolesOf(situation, broker, degraded)
  const { hangs, leaderWrites } = roles
  // Check the inter-broker listener of a broker without metadata: the controller cannot reach it, and uses the same
  // listener as followers do.
  const checks = checksFor(broker, degraded.hasNoMetadata === true ? 'not_fetched_from' : reason, hangs)
  const advice = {
    broker,
    reason,
    asLeader,
    topic,
    leads: roles.leads,
    leaderWrites,
    obstacle: undefined,
    steps: checks,
  } as const
  if (degraded.times !== undefined)
    return { ...advice, slow: slowBrokers(situation), steps: [slowBrokers(situation).step] }
  if (stillWorks(reason)) return advice
  // The broker has been killed. It keeps its sockets open for as long as its disk hangs.
  if (hangs && isSessionEnding(situation, broker)) {
    return { ...advice, steps: [{ ...brokerStep('wait', [broker], 'failover'), mayBePartial: true }] }
  }

  // An isolated broker may at first be diagnosed only as a follower. If the partitions that it leads stall, its
  // followers cannot fetch from it either.
  if ((isCutOffFromFollowers(reason) || roles.leadsStalled) && !hangs && roles.leads > 0) {
    const lastCopies = impactOfStop(situation, broker, harmsIfHanging)
    if (lastCopies !== undefined) return { ...advice, obstacle: lastCopies }
    // Do not recommend a stop that is safe only for a few more seconds.
    const waitedMs = Math.min(situation.at.wall - since, timeToReactMs(situation))
    const mayStillShrink = waitedMs < maxIsrShrinkMs(situation, broker) || leaderWrites !== 'fail'
    if (mayStillShrink) return { ...advice, obstacle: { kind: 'soon_only_copy' } }
  }

  const blocksWrites = roles.blocksOthers || (roles.leads > 0 && leaderWrites !== 'succeed')
  if (!blocksWrites) return advice
  const obstacle = obstacleToStop(situation, broker, hangs ? harmsIfHanging : harmsIfWorking, stoppedFirst)
  if (obstacle !== undefined) return { ...advice, obstacle }
  if (situation.judgement.brokers.get(broker)?.slowness?.times.probeMs !== undefined)
    return { ...advice, obstacle: { kind: 'overloaded' } }
  if (mayOnlyBeUnreachable(situation, broker)) return { ...advice, obstacle: { kind: 'unreachable' } }
  if (isOnlySeenByCanary(situation, broker, roles)) return { ...advice, obstacle: { kind: 'canary_only' } }
  if (degraded.isRecent === true) return { ...advice, obstacle: { kind: 'too_early' } }
  if (isOtherStallBeginning(situation, broker, roles)) return { ...advice, obstacle: { kind: 'other_stall' } }
  return { ...advice, steps: [brokerStep(hangs ? 'kill' : 'stop', [broker], reason), ...checks] }
}

/**
 * The objections (reasons against a stop) that forbid stopping a broker that hangs. Its partitions are unwritable
 * already, so the stop does harm only if the broker has their last complete copy.
 */
const harmsIfHanging: readonly ObjectionCause[] = ['leaderless', 'only_copy_serving']
const harmsIfWorking: readonly ObjectionCause[] = [
  ...harmsIfHanging,
  'unwritable',
  'offline_replicas',
  'single_replica',
  'strict_min_isr',
]

/** Whether followers cannot fetch from a broker with this reason, so that it shrinks its ISRs to itself. */
function isCutOffFromFollowers(reason: DegradedReason): boolean {
  return reason === 'isolated' || reason === 'not_fetched_from'
}

function checksFor(broker: number, reason: DegradedReason, hangs: boolean): readonly Step[] {
  if (hangs && !stillWorks(reason)) return [{ ...brokerStep('check_broker', [broker], reason), hangs }]
  if (!isCutOffFromFollowers(reason)) return [brokerStep('check_broker', [broker], reason)]
  const network = brokerStep('check_network', [broker], reason)
  // A broker that still fetches from others has a working network, so also advise a check of its settings: its address
  // may be wrong.
  return reason === 'isolated' ? [network] : [network, brokerStep('check_settings', [broker], reason)]
}

function obstacleToStop(
  situation: Situation,
  broker: number,
  impacts: readonly ObjectionCause[],
  stoppedFirst: number | undefined,
): StopObstacle | undefined {
  if (!canFailOverWithout(situation, broker)) return { kind: 'no_failover' }
  const impact = impactOfStop(situation, broker, impacts)
  return impact ?? (stoppedFirst === undefined ? undefined : { kind: 'other_first', broker: stoppedFirst })
}

function impactOfStop(
  situation: Situation,
  broker: number,
  impacts: readonly ObjectionCause[],
): StopObstacle | undefined {
  const found = costsOfStopping(situation, broker).filter(({ cause }) => impacts.includes(cause))
  const lastCopies = found.find(({ cause }) => harmsIfHanging.includes(cause))
  if (lastCopies !== undefined) {
    const { first = -1, count = 0 } = lastCopies.partitions ?? {}
    const isr = situation.judgement.partitions?.isr
    return { kind: isr !== undefined && listLength(isr, first) > 1 ? 'no_successor' : 'only_copy', partitions: count }
  }
  const partitions = found.reduce((sum, objection) => sum + (objection.partitions?.count ?? 0), 0)
  return partitions === 0 ? undefined : { kind: 'needed', partitions }
}

/** The sentences name at most this many links or replicas. */
export const maxNamedFaults = 3

/** The links that are reported one by one. */
export function namedLinks({ judgement }: Situation, { hasLink }: Involvement): readonly SuspectLink[] {
  const links = judgement.degradation?.links ?? []
  return links.filter((link) => link.isShared !== true && hasLink(link)).slice(0, maxNamedFaults)
}

export function sharedFlapsIn({ judgement }: Situation, { hasTopic }: Involvement): SharedFlaps | undefined {
  const shared = judgement.degradation?.sharedFlaps
  return shared?.topics.some(hasTopic) === true ? shared : undefined
}

/** Limits the targets of a step, because each becomes a series of `kafka_ha_next_step`. */
const maxTopicTargets = 5

export const linkSteps = (situation: Situation): readonly Step[] => stepsOfLinks(situation, everything)

/** For each suspect link: check the network between its two brokers. For shared flaps: check the topics' load. */
function stepsOfLinks(situation: Situation, involvement: Involvement): readonly Step[] {
  const links = namedLinks(situation, involvement).map(({ follower, leader }) =>
    brokerStep('check_network', [follower, leader], 'link'),
  )
  const topics = sharedFlapsIn(situation, involvement)?.topics.slice(0, maxTopicTargets) ?? []
  const targets = topics.map((name) => ({ id: name, name }))
  if (targets.length === 0) return links
  return [...links, { action: 'check_load', kind: 'topic', targets, needed: targets.length, reason: 'isr_shrinking' }]
}

function stuckFollowers({ judgement }: Situation, { hasLink } = everything): readonly number[] {
  const followers = new Set(judgement.degradation?.replicas.filter(hasLink).map(({ follower }) => follower))
  return [...followers].sort((a, b) => a - b)
}

export const stuckReplicaSteps = (situation: Situation): readonly Step[] => stepsOfStuck(stuckFollowers(situation))

function stepsOfStuck(followers: readonly number[]): readonly Step[] {
  return followers.length === 0 ? [] : [brokerStep('check_broker', followers, 'stuck_replica')]
}

/**
 * The step for followers that have every record but stay outside the ISR. It checks their leaders, because the fault is
 * there.
 */
export function isrExpansionSteps({ judgement }: Situation): readonly Step[] {
  const leaders = [...new Set(judgement.degradation?.notAdmitted?.map(({ leader }) => leader))].sort((a, b) => a - b)
  return leaders.length === 0 ? [] : [brokerStep('check_broker', leaders, 'isr_not_expanding')]
}

/**
 * The step for a replication throttle. It advises removing the throttle only if no reassignment is known to need it,
 * and raising the throttle if it stalls writes. Otherwise it advises waiting.
 */
export function throttleSteps(situation: Situation): readonly Step[] {
  const throttle = situation.judgement.degradation?.throttle
  if (throttle === undefined) return []
  // If the brokers' configs cannot be read, only the throttled followers are known.
  const known = throttle.brokers.size > 0 ? throttle.brokers : throttle.replicas
  const ids = [...(known?.keys() ?? [])].sort((a, b) => a - b)
  if (throttle.isLeftOver === true) return [brokerStep('remove_throttle', ids, 'throttled')]
  return [brokerStep(stallCauses(situation).isThrottled ? 'raise_throttle' : 'wait', ids, 'throttled')]
}

/**
 * The steps for failing writes whose cause is not known yet. A leader that waits for a follower is usually healthy, so
 * it is checked only if no follower is suspected, and the stall has outlasted the time in which Kafka shrinks an ISR.
 */
export function stepsWithoutCause(
  situation: Situation,
  leaders: readonly number[],
  failures: readonly (readonly [leader: number, failure: CanaryFailure])[],
): readonly Step[] {
  if (failures.length > 0 && failures.every(([, failure]) => mayPredateIsrChange(situation, failure)))
    return [brokerStep('wait', leaders, 'out_of_sync')]
  const suspects = new Set(
    failures.flatMap(([leader, { cause, followers }]) => (cause === 'waiting_for_follower' ? followers : [leader])),
  )
  if (suspects.size > 0 && !hasJustFailedOver(situation)) {
    const ids = [...suspects].sort((a, b) => a - b)
    return [brokerStep('check_broker', ids, 'canary_failing')]
  }
  const hasLasted = stallCauses(situation).lastedMs >= defaultReplicaLagMs
  const pausing = hasLasted ? [] : pausingStepsOfStall(situation)
  return pausing.length > 0 ? pausing : [brokerStep(hasLasted ? 'check_broker' : 'wait', leaders, 'stalled')]
}

/** The steps for the faults of replication in an outage's partitions, the most certain first. Empty if none is known. */
export function causeSteps(situation: Situation, involvement: Involvement): readonly Step[] {
  return [
    ...new Set(degradedAdvice(situation).flatMap(({ broker, steps }) => (involvement.hasBroker(broker) ? steps : []))),
    ...stepsOfLinks(situation, involvement),
    ...stepsOfStuck(stuckFollowers(situation, involvement)),
  ]
}

/**
 * The brokers whose out-of-sync replicas have a known cause: they are degraded or stuck, or follow a leader that they
 * cannot fetch from. Waiting does not bring these replicas back.
 */
export const blockedFollowers = memoize((situation: Situation): ReadonlySet<number> => {
  const { judgement } = situation
  const degraded = degradedAdvice(situation)
  const blocked = new Set([
    ...degraded.map(({ broker }) => broker),
    ...(judgement.degradation?.links.map(({ follower }) => follower) ?? []),
    ...(judgement.degradation?.notAdmitted?.map(({ follower }) => follower) ?? []),
    ...stuckFollowers(situation),
  ])
  const leaders = new Set(
    degraded.flatMap(({ broker, reason }) => (reason === 'not_replicating' || stillWorks(reason) ? [] : [broker])),
  )
  const { partitions } = judgement
  if (partitions === undefined || leaders.size === 0) return blocked
  const { replicas, isr } = partitions
  for (const row of [...leaders].flatMap((leader) => rowsLedBy(partitions, leader))) {
    for (let i = replicas.starts[row] ?? 0; i < (replicas.starts[row + 1] ?? 0); i++) {
      const id = replicas.values[i] ?? -1
      if (!listHas(isr, row, id)) blocked.add(id)
    }
  }
  return blocked
})

/** The steps for running brokers with out-of-sync replicas. Says "catching up" only of a broker whose lag shrinks. */
export function catchUpSteps(situation: Situation, ids: readonly number[]): readonly Step[] {
  const { degradation } = situation.judgement
  const withProgress = (progress: ReplicaLagTrend): readonly number[] =>
    ids.filter((id) => (degradation?.catchUp.get(id) ?? 'unknown') === progress)
  // A throttle explains a lag that does not shrink, and has its own step.
  const throttle = degradation?.throttle
  const isThrottled = (id: number): boolean => throttle !== undefined && throttle.replicas?.has(id) !== false
  const steps = [
    brokerStep(
      'check_broker',
      withProgress('not_shrinking').filter((id) => !isThrottled(id)),
      'not_catching_up',
    ),
    brokerStep('wait', withProgress('shrinking'), 'catching_up'),
    brokerStep('wait', withProgress('unknown'), 'out_of_sync'),
  ]
  return steps.filter(({ targets }) => targets.length > 0)
}
