/**
 * Decides what a lane of a broker's gate may do now. The gate limits the requests that could block the broker's
 * threads, and a lane is one of its connections. A repeat is a second copy of an unanswered request, and to withhold a
 * request is not to send it. `decide` is pure, and the gate acts on its result. See contributing/decisions/0032. Times
 * are in `mono` ms.
 */
import { responseDeadlineMs } from '../../../model/facts/response-times.ts'
import type { ApiName } from '../api.ts'
import type { Repeat } from './repeats.ts'
import { lanes, type LaneName } from './requests.ts'
import { dayMs, maxUnanswered, metadataExpiresAt, repeatPauseMs, type Attempt } from './schedule.ts'
import { hasSymptom, type Symptoms } from './symptoms.ts'

/** A repeat has overtaken its request. So the network had lost that request, and works again. */
export interface Recovery {
  /** When the lost request was sent. */
  readonly lostAt: number
  readonly at: number
}

export interface LaneState {
  readonly name: LaneName
  /** The request that the broker is handling. */
  readonly unanswered: (Attempt & { readonly api: ApiName }) | undefined
  /** Whether the lane is taken: the unanswered request has missed its deadline, so it may be blocked or lost. */
  readonly isTaken: boolean
  /** Whether a part of the response to the unanswered request has arrived. */
  readonly isReceiving: boolean
  /** When each repeat of the unanswered request was sent. Only repeats without a response are listed. */
  readonly repeatedAt: readonly number[]
  readonly latestRepeat: Repeat | undefined
  /** When each unanswered test of the authorizer was sent. Such a test precedes a renewal, and may hold a handler. */
  readonly testedAt: readonly number[]
  readonly abandonedFetches: number
  readonly answeredAt: number | undefined
  /** When a request last left the lane without a response, because it was released or its connection closed. */
  readonly droppedAt: number
  /**
   * When the lane's queue began to wait because the exporter already occupies its limit of request handlers
   * (`maxUnanswered`).
   */
  readonly queuedSince: number | undefined
  /** How long a response is expected to take, in ms. */
  readonly responseMs: number
}

export interface GateState {
  /** The lanes whose requests hold a request handler. */
  readonly lanes: readonly LaneState[]
  /** Evidence that requests to the broker might block. Undefined without fresh metadata. */
  readonly symptoms: Symptoms | undefined
  readonly areProbesFailing: boolean
  /** True for the `check` command, which repeats no request and may hold one request handler fewer. */
  readonly isOneShot: boolean
  /** Whether the broker writes ISR changes to ZooKeeper itself, as before Kafka 2.7. */
  readonly writesIsrItself: boolean
  /** Whether any broker of the cluster leaves a request for topics unanswered. */
  readonly isMetadataPending: boolean
  /** When the broker last showed a symptom. */
  readonly symptomAt: number
  /** When a probe last failed together with a request. */
  readonly interruptedAt: number
  /**
   * The end of the last event that can lose the requests in flight: a pause of the exporter, or an apparent reboot of
   * the broker's host.
   */
  readonly lossEndedAt: number
  /** When the broker came back from what looks like a restart. */
  readonly restartedAt: number
  /** When any broker last stopped waiting for ZooKeeper. */
  readonly zookeeperRecoveredAt: number
  /** The last recovery of each of this broker's lanes, and of the other brokers' lanes for Metadata. */
  readonly recoveries: readonly Recovery[]
  /** When the latest unanswered test of the authorizer was sent to any other broker. */
  readonly testedElsewhereAt: number
  /** When the gate last tested the network with a request for all topics. */
  readonly networkTestedAt: number
  /** When the lane `records` last abandoned a Fetch. */
  readonly recordsAbandonedAt: number
}

/**
 * `renew` replaces the expired copies of a Metadata request with a new one. `abandon` frees the lane of a Fetch, which
 * is never repeated. A request that is withheld as `busy` stays queued.
 */
export type GateDecision =
  | { readonly action: 'send'; readonly reason: 'free' | 'spared' | 'topology' }
  | {
      readonly action: 'repeat'
      readonly reason: 'first' | 'second' | 'daily' | 'recovered' | 'symptom_ended' | 'loss'
    }
  | { readonly action: 'renew'; readonly reason: 'expired' }
  | { readonly action: 'abandon'; readonly reason: 'fetch' }
  | { readonly action: 'withhold'; readonly reason: WithholdReason }

type WithholdReason =
  | 'busy'
  | 'limit'
  | 'kept_for_repeat'
  | 'test_unanswered'
  | 'related_lane'
  | 'risky_fetch'
  | 'likely_to_block'
  | 'one_shot'
  | 'probes_fail'
  | 'receiving'
  | 'other_lane_first'
  | 'symptom'
  | 'not_due'

/**
 * How long a repeat is held back after an interruption or a symptom has ended. If the request was only delayed, its
 * response arrives within this time.
 */
const graceMs = 2_000
/**
 * If a lane gets a response at least this long after the blocked requests were sent, the fault that blocks them does
 * not affect that lane.
 */
const sparedAfterMs = 3_000
/** A large response that is still arriving holds back the repeat for this long. A response may also trickle without end. */
const maxArrivalMs = 60_000
/**
 * How long after an unanswered request was sent a lost request still counts as part of the same network fault. The
 * recovery from such a loss allows another repeat of the unanswered request. A later loss is another fault, and must
 * not cost a blocked broker a further thread.
 */
const sameFaultMs = 60_000
/** The lanes with `canWait` may send again this long before the second repeat is due. */
const headStartMs = 10_000
/** The lanes whose requests take a partition's lock and can be repeated. */
const partitionLockLanes: ReadonlySet<LaneName> = new Set(['offsets', 'disk', 'canary'])

const withhold = (reason: WithholdReason): GateDecision => ({ action: 'withhold', reason })

/**
 * For a taken lane (one whose request has missed its deadline), decides whether to repeat or abandon that request. For
 * any other lane, decides whether to send a new request. `isFirstRisk`: the process has just started, and the new
 * request would be the lane's first that can wait for a lock.
 */
export function decide(gate: GateState, lane: LaneState, now: number, isFirstRisk = false): GateDecision {
  const request = lane.isTaken ? lane.unanswered : undefined
  if (request === undefined) return decideNew(gate, lane, now, isFirstRisk)
  if (gate.isOneShot) return withhold('one_shot')
  if (gate.areProbesFailing) return withhold('probes_fail')
  if (now - Math.max(gate.interruptedAt, gate.lossEndedAt) < graceMs) return withhold('not_due')
  if (request.api === 'Fetch') return decideFetch(gate, lane, request.since, now)
  if (isArriving(lane, now)) return withhold('receiving')
  if (lane.name === 'metadata' && now >= Math.max(...[request, lane.latestRepeat ?? request].map(metadataExpiresAt)))
    return mayTestAuthorizer(gate, lane, now) ? { action: 'renew', reason: 'expired' } : withhold('test_unanswered')
  if (isRenewed(lane)) return withhold('not_due')
  if (waitsForQuorum(gate, lane)) return withhold('symptom')
  if (lane !== nextToRepeat(gate, now)) return withhold('other_lane_first')
  if (now - request.since < repeatPauseMs(0, lane.responseMs)) return withhold('not_due')
  return decideRepeat(gate, lane, request, now)
}

/**
 * Whether to request all topics from this broker now, as a test of the network. It is due once for each unanswered
 * request, just before its first repeat. If the network loses the test too, the metadata lane recovers soon after the
 * fault, and the other lanes follow. Without the test, a fault on the way to one broker could block its lanes for a
 * day, because the topology comes from another broker.
 */
export function isNetworkTestDue(gate: GateState, now: number): boolean {
  const metadata = gate.lanes.find(({ name }) => name === 'metadata')
  if (gate.isOneShot || gate.areProbesFailing || metadata?.unanswered !== undefined) return false
  return gate.lanes.some(({ isTaken, unanswered, responseMs }) => {
    const dueAt = (unanswered?.since ?? Infinity) + repeatPauseMs(0, responseMs)
    return isTaken && now >= dueAt && gate.networkTestedAt < dueAt
  })
}

function decideNew(gate: GateState, lane: LaneState, now: number, isFirstRisk: boolean): GateDecision {
  const { holdsHandler, blocksWith, canWait, asksAuthorizer } = lanes[lane.name]
  const taken = gate.lanes.filter(({ isTaken }) => isTaken)
  if (asksAuthorizer && taken.some(({ unanswered }) => lane.droppedAt >= (unanswered?.since ?? Infinity)))
    return withhold('related_lane')
  if (!holdsHandler) return { action: 'send', reason: 'free' }
  if (taken.some(({ name }) => blocksWith?.includes(name))) return withhold('related_lane')
  // A Fetch can block a network thread, and with it the clients that share that thread.
  if (lane.name === 'records' && (taken.length > 0 || !looksHealthy(gate))) return withhold('risky_fetch')
  if (isFirstRisk && isLikelyToBlock(gate, lane.name)) return withhold('likely_to_block')

  const limit = gate.isOneShot ? maxUnanswered - 1 : maxUnanswered
  const held = countHeld(gate, isUnderWay, lane)
  const overdue = countHeld(gate, ({ isTaken }) => isTaken, lane)
  if (canWait && overdue === limit - 1 && keepsHandlerForRepeat(gate, now)) return withhold('kept_for_repeat')
  // Lanes get a free handler in the order in which they began to wait, so that a busy lane starves no other.
  const isAhead = ({ queuedSince = Infinity }: LaneState): boolean => queuedSince < (lane.queuedSince ?? Infinity)
  if (countHeld(gate, (other) => isUnderWay(other) || isAhead(other), lane) < limit)
    return { action: 'send', reason: 'free' }
  if (overdue < limit) return withhold('busy')
  if (gate.isOneShot) return withhold('limit')

  // Everything that the exporter reports depends on the topology. So a Metadata request may exceed the limit of
  // unanswered requests, but at only one broker of the cluster at a time.
  const isForTopology = lane.name === 'metadata' && (!gate.isMetadataPending || isUnderWay(lane))
  // A lane that has had a response since the other lanes blocked may also exceed the limit. Otherwise one slow disk and
  // its repeats would hide the offsets of a healthy broker for a day.
  const isSpared = ({ unanswered }: LaneState): boolean =>
    (lane.answeredAt ?? -Infinity) >= (unanswered?.since ?? 0) + sparedAfterMs
  if (!isForTopology && !(looksHealthy(gate) && taken.every(isSpared))) return withhold('limit')
  return held > overdue ? withhold('busy') : { action: 'send', reason: isForTopology ? 'topology' : 'spared' }
}

/**
 * Whether the lanes with `canWait` must leave the last free handler to the second repeat. If one of their requests took
 * that handler and was lost too, nothing would be repeated for a day. They do not wait before their first response.
 */
function keepsHandlerForRepeat(gate: GateState, now: number): boolean {
  const hasValues = gate.lanes.some(({ name, answeredAt }) => lanes[name].canWait && answeredAt !== undefined)
  const repeats = gate.lanes.flatMap(({ repeatedAt }) => repeatedAt)
  return hasValues && now - Math.max(...repeats) < repeatPauseMs(1) - headStartMs
}

/**
 * Whether the authorizer may be tested, which precedes each renewal. An unanswered test may hold a handler, so that
 * broker is not tested again for a day. The next broker is tested only 5 minutes later, so that an untested broker is
 * left when the fault ends. A recovery at any broker ends both waits, but a second test needs a free handler.
 */
function mayTestAuthorizer(gate: GateState, { testedAt, unanswered }: LaneState, now: number): boolean {
  const lastAt = Math.max(...testedAt)
  const hasRoom = countHeld(gate) + testedAt.length <= maxUnanswered
  if (now - lastAt < dayMs) return hasRoom && hasNetworkRecovered(gate, lastAt)
  return now - gate.testedElsewhereAt >= repeatPauseMs(1) || hasNetworkRecovered(gate, unanswered?.since ?? now)
}

/** Decides whether to repeat an unanswered request now. The basic schedule is the table in schedule.ts. */
function decideRepeat(
  gate: GateState,
  lane: LaneState,
  { since, closedAt = Infinity }: NonNullable<LaneState['unanswered']>,
  now: number,
): GateDecision {
  const repeats = gate.lanes.flatMap(({ repeatedAt }) => repeatedAt)
  const lastAt = repeats.length === 0 ? since : Math.max(...repeats)
  const held = countHeld(gate)
  const [hasRoom, mayTakeFourth] = [held < maxUnanswered, held <= maxUnanswered]

  // The next three kinds of repeat are sent even while the broker shows a symptom.
  if (repeats.length === 0 && hasRoom) return { action: 'repeat', reason: 'first' }
  if (gate.lossEndedAt > lastAt && mayTakeFourth) return { action: 'repeat', reason: 'loss' }
  // A restart must allow a repeat despite the symptom: the replicas of a restarted broker are out of sync, and only the
  // offsets lane can show that they advance.
  const isNetworkBack = hasNetworkRecovered(gate, Math.max(since, lastAt))
  if ((gate.restartedAt > Math.max(since, lastAt) || isNetworkBack) && hasRoom)
    return { action: 'repeat', reason: 'recovered' }
  if (showsSymptom(gate, now)) return withhold('symptom')

  // Many exporters cannot reach ZooKeeper, so a response from another broker is taken as evidence that ZooKeeper is
  // back.
  const isZookeeperBack = lane.name === 'zookeeper' && gate.zookeeperRecoveredAt > Math.max(closedAt, lastAt)
  if ((gate.restartedAt > lastAt || isZookeeperBack || isNetworkBack) && mayTakeFourth)
    return { action: 'repeat', reason: 'recovered' }
  if (Math.max(gate.symptomAt, gate.interruptedAt) >= lastAt && repeats.length < 2 && mayTakeFourth)
    return { action: 'repeat', reason: 'symptom_ended' }
  if (now - lastAt >= dayMs) return { action: 'repeat', reason: 'daily' }
  if (!hasRoom) return withhold('limit')
  return now - lastAt >= repeatPauseMs(repeats.length) ? { action: 'repeat', reason: 'second' } : withhold('not_due')
}

/**
 * Decides whether to abandon an unanswered Fetch, which frees its lane. The canary reads only what it has just written.
 * A Fetch in the `records` lane may read any segment, and a response for one segment proves nothing about the others,
 * so that lane waits longer.
 */
function decideFetch(gate: GateState, lane: LaneState, since: number, now: number): GateDecision {
  if (gate.symptoms === undefined || showsSymptom(gate, now)) return withhold('symptom')
  if (lane.abandonedFetches === 0 && hasNetworkRecovered(gate, since)) return { action: 'abandon', reason: 'fetch' }
  const recordsPauseMs = since - gate.recordsAbandonedAt < dayMs ? dayMs : repeatPauseMs(1)
  const pauseMs = lane.name === 'records' ? recordsPauseMs : repeatPauseMs(lane.abandonedFetches, lane.responseMs)
  const isDue = now - since >= (countHeld(gate) < maxUnanswered ? pauseMs : dayMs)
  return isDue ? { action: 'abandon', reason: 'fetch' } : withhold('not_due')
}

/**
 * Counts the request handlers that the exporter may be holding: one for each selected lane, plus all repeats and
 * abandoned requests. Lanes of the same name count once, because they lead to different brokers behind a proxy.
 */
export function countHeld(
  gate: Pick<GateState, 'lanes'>,
  isCounted: (lane: LaneState) => boolean = isUnderWay,
  except?: LaneState,
): number {
  const names = new Set<LaneName>()
  let earlier = 0
  for (const lane of gate.lanes) {
    if (lane.name !== except?.name && isCounted(lane)) names.add(lane.name)
    earlier += lane.repeatedAt.length + lane.abandonedFetches
  }
  return names.size + earlier
}

/** Whether a request has waited long enough to be reported. Quicker responses are not worth a new fact. */
export function isReportable(sentAt: number, { responseMs }: LaneState, now: number): boolean {
  return now - sentAt >= responseDeadlineMs(3_000, responseMs)
}

/**
 * The lane whose request is repeated next. The offsets lane comes first. The others take turns, so that a blocked
 * request cannot starve a lost one.
 */
function nextToRepeat(gate: GateState, now: number): LaneState | undefined {
  const rankOf = ({ name, repeatedAt }: LaneState): number => (name === 'offsets' ? -1 : repeatedAt.length)
  return gate.lanes
    .filter((lane) => lane.isTaken && !isArriving(lane, now) && lane.unanswered?.api !== 'Fetch')
    .filter((lane) => !isRenewed(lane) && !waitsForQuorum(gate, lane))
    .sort((a, b) => rankOf(a) - rankOf(b))[0]
}

/**
 * Whether the lane's request probably waits for ZooKeeper's quorum. A repeat would only block a second request handler,
 * so not even the first repeat is sent. An ISR that fails to shrink is the only evidence of a lost quorum for an
 * exporter that cannot reach ZooKeeper. That evidence never ends if only the exporter cannot reach the follower, so it
 * does not count for a request that was lost in a restart of the broker.
 */
function waitsForQuorum(gate: GateState, lane: LaneState): boolean {
  if (lane.name !== 'zookeeper') return waitsBehindIsrChange(gate, lane)
  const isLostInRestart = gate.restartedAt > Math.max(lane.unanswered?.since ?? Infinity, ...lane.repeatedAt)
  return gate.symptoms?.lacksQuorum === true || (gate.symptoms?.mayWaitToShrinkIsr === true && !isLostInRestart)
}

/**
 * Whether the lane's request probably waits for a partition's lock because ZooKeeper's quorum is lost. Before Kafka
 * 2.7, a leader holds that lock until it has written an ISR change to ZooKeeper.
 */
export function waitsBehindIsrChange(gate: GateState, { name }: LaneState): boolean {
  return partitionLockLanes.has(name) && gate.writesIsrItself && gate.symptoms?.lacksQuorum === true
}

/** Whether a network fault that may have lost the request of the time `sentAt` has ended since. */
function hasNetworkRecovered({ recoveries }: GateState, sentAt: number): boolean {
  return recoveries.some(({ lostAt, at }) => at > sentAt && lostAt <= sentAt + sameFaultMs)
}

export function isRenewed({ latestRepeat }: LaneState): boolean {
  return latestRepeat?.isRenewal === true
}

function isArriving({ isReceiving, unanswered }: LaneState, now: number): boolean {
  return isReceiving && now - (unanswered?.since ?? now) < maxArrivalMs
}

function isUnderWay({ unanswered }: LaneState): boolean {
  return unanswered !== undefined
}

function looksHealthy({ symptoms }: GateState): boolean {
  return symptoms !== undefined && !hasSymptom(symptoms)
}

/** Whether the broker shows a symptom, or did within `graceMs`. Missing metadata does not count as a symptom. */
function showsSymptom({ symptoms, symptomAt }: GateState, now: number): boolean {
  return (symptoms !== undefined && hasSymptom(symptoms)) || now - symptomAt < graceMs
}

function isLikelyToBlock(gate: GateState, name: LaneName): boolean {
  if (name === 'disk') return gate.symptoms?.isOutOfSync !== false
  return name === 'offsets' && gate.writesIsrItself && gate.symptoms?.mayWaitToShrinkIsr === true
}
