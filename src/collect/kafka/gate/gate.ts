/**
 * The gate of one broker limits the requests that could block the broker's threads. Every request except the probes and
 * the handshake passes through the gate, in the lane that requests.ts assigns. A lane is one connection with its queue.
 * The gate keeps the lanes and the probe results, and carries out the decisions of decision.ts. Times are in `mono` ms.
 */
import { stretchedWaitMs } from '../../../model/facts/response-times.ts'
import type { UnansweredRequest } from '../../../model/facts/unanswered.ts'
import type { Address } from '../../../model/helpers/address.ts'
import { failed, type Failure, type Result } from '../../../model/helpers/result.ts'
import type { Clock } from '../../../model/time/instant.ts'
import { isOlderThan27, type ApiVersions } from '../api.ts'
import type { Connection } from '../connection.ts'
import {
  countHeld,
  decide,
  isNetworkTestDue,
  isRenewed,
  isReportable,
  waitsBehindIsrChange,
  type GateDecision,
  type GateState,
  type Recovery,
} from './decision.ts'
import type { Sender } from './lane-connection.ts'
import { Lane, unsent, withheld, type LaneRequest, type InFlightRequest } from './lane.ts'
import type { LaneName, Route } from './requests.ts'
import { maxUnanswered } from './schedule.ts'
import { hasSymptom, type Symptoms } from './symptoms.ts'

export interface GateSetup {
  readonly clock: Clock
  /** The total of the exporter's own stalls, in ms. */
  readonly stalledMs: () => number
  readonly symptoms: () => Symptoms | undefined
  /** Whether the metadata lists no broker at this address. */
  readonly isUnlisted: () => boolean
  /** When any broker last stopped waiting for ZooKeeper. */
  readonly zookeeperRecoveredAt: () => number
  /** The last recovery of each broker's lane for Metadata. */
  readonly metadataRecoveries: () => readonly Recovery[]
  /** See `GateState.testedElsewhereAt`. */
  readonly testedElsewhereAt: () => number
  /** Requests all topics from this broker. Returns false if that is not possible now. See `isNetworkTestDue`. */
  readonly testNetwork: () => boolean
  /** See `GateState.isMetadataPending`. */
  readonly isMetadataPending: () => boolean
  /**
   * Whether the exporter has only just started, or is a single run. It may then be one of many processes in a row, as
   * in a crash loop, each of which would leave another blocked thread behind.
   */
  readonly isNewProcess: () => boolean
  /**
   * True for a single run such as `check`, which repeats no request. It may exit before a request's deadline, so it
   * reports an unanswered request sooner.
   */
  readonly isOneShot: boolean
}

/**
 * How long a lane waits for a request that the broker forwards. The broker expires such a request after 60 s, and an
 * earlier retry would only wait in the same queue.
 */
export const forwardedRequestMs = 65_000
/**
 * The shortest outage that can be a broker's restart. A broker takes longer to start, so a shorter outage is a proxy's.
 */
const minRestartMs = 3_000
/** After a pause of the exporter of this length, a firewall or a NAT may have forgotten its connections. */
const minOwnPauseMs = 5_000
/**
 * If a network fault loses a request, the probes fail within this time of its sending. A later probe failure does not
 * explain the missing response.
 */
const togetherMs = 5_000

export class Gate {
  /**
   * The broker's API versions, from the latest probe. They determine a request's lane, which must be known before a
   * connection is chosen.
   */
  versions: ApiVersions | undefined
  /** The broker's response time in ms, from its probes. The longer it is, the longer are the deadlines in all lanes. */
  probeMs = 0
  readonly #address: Address
  readonly #setup: GateSetup
  readonly #lanes = new Map<string, Lane>()
  /** The lanes whose requests hold a request handler, the offsets lane first. */
  readonly #handlerLanes: Lane[] = []
  /** The route of each source's last request that the gate refused. The source polls again once that route is free. */
  readonly #turnedAway = new Map<Sender, Route>()
  /** The lanes in which this process has already made a request that can wait for a lock. */
  readonly #tried = new Set<LaneName>()
  /**
   * The sender of the latest request. Repeats connect with this sender's settings, because a reload may have replaced
   * the settings of the original request.
   */
  #latestSender: Sender | undefined
  #lastProbe: { readonly connection: Pick<Connection, 'peer'>; readonly at: number } | undefined
  /** Set while the probes fail. */
  #outage: { wasPortClosed: boolean; wasUnlisted: boolean; wasTogether: boolean } | undefined
  #probeFailedAt = -Infinity
  /** The total of the exporter's own stalls at the last review, in ms. */
  #stalledMs: number
  readonly #state: { -readonly [Key in keyof GateState]: GateState[Key] }

  constructor(address: Address, setup: GateSetup) {
    this.#address = address
    this.#setup = setup
    this.#stalledMs = setup.stalledMs()
    const isOld = (): boolean => this.versions !== undefined && isOlderThan27(this.versions)
    const ownRecoveries = (): Recovery[] => this.#handlerLanes.flatMap(({ lastRecovery }) => lastRecovery ?? [])
    // These are getters so that the cluster's state is evaluated only for the few decisions that need it.
    this.#state = {
      lanes: this.#handlerLanes,
      get symptoms() {
        return setup.symptoms()
      },
      get writesIsrItself() {
        return isOld()
      },
      get isMetadataPending() {
        return setup.isMetadataPending()
      },
      get zookeeperRecoveredAt() {
        return setup.zookeeperRecoveredAt()
      },
      get testedElsewhereAt() {
        return setup.testedElsewhereAt()
      },
      get recoveries() {
        return [...ownRecoveries(), ...setup.metadataRecoveries()]
      },
      areProbesFailing: false,
      isOneShot: setup.isOneShot,
      symptomAt: -Infinity,
      interruptedAt: -Infinity,
      lossEndedAt: -Infinity,
      restartedAt: -Infinity,
      networkTestedAt: -Infinity,
      recordsAbandonedAt: -Infinity,
    }
    this.lane('offsets')
  }

  /**
   * Returns the lane, and creates it on first use. `broker` distinguishes the brokers behind a proxy that routes each
   * request. Only the canary sends to such brokers.
   */
  lane(name: LaneName, broker?: number): Lane {
    const key = broker === undefined ? name : `${name} ${broker}`
    const existing = this.#lanes.get(key)
    if (existing !== undefined) return existing
    const lane: Lane = new Lane(name, this.#address, {
      clock: this.#setup.clock,
      probeMs: () => this.probeMs,
      probeFailedAt: () => this.#probeFailedAt,
      decide: () => this.#decide(lane),
      onHandlerFree: () => this.#handlerLanes.forEach((other) => other.advance()),
    })
    this.#lanes.set(key, lane)
    if (lane.traits.holdsHandler) this.#handlerLanes.push(lane)
    return lane
  }

  async request<T>(route: Route, request: LaneRequest<T>): Promise<Result<T>> {
    this.#latestSender = request.sender
    const refusal = this.refusal(route)
    if (refusal === undefined && route.takesNoLock !== true) this.#tried.add(route.lane)
    const lane = this.lane(route.lane, route.broker)
    const result = refusal ?? (await lane.request({ ...request, subject: route.subject }))
    if (result === refusal || result === withheld) this.#turnedAway.set(request.sender, route)
    return result
  }

  /**
   * The failure with which a request on this route would be refused now, or undefined if it would be sent or queued.
   */
  refusal({ lane: name, broker, takesNoLock }: Route): Result<never> | undefined {
    const lane = this.lane(name, broker)
    const { takenBy } = lane
    if (takenBy !== undefined) return unsent(failed('hung', `an earlier ${takenBy.api} is still unanswered`))
    const isFirstRisk = !this.#tried.has(name) && takesNoLock !== true && this.#setup.isNewProcess()
    const { action, reason } = this.#decide(lane, isFirstRisk)
    return action === 'withhold' && reason !== 'busy' ? withheld : undefined
  }

  /** Whether a new request in this lane would neither wait behind another, nor take a handler beyond the limit. */
  isFree(name: LaneName): boolean {
    const lane = this.lane(name)
    return !lane.isInUse && this.#decide(lane).reason === 'free'
  }

  /** The unanswered requests that have waited long enough to be reported, oldest first. */
  get unanswered(): readonly UnansweredRequest[] {
    const found: UnansweredRequest[] = []
    for (const lane of this.#handlerLanes) {
      const { subject, since = 0 } = this.#reported(lane) ?? {}
      if (subject === undefined || !isReportable(since, lane, this.#now)) continue
      found.push({
        subject,
        since,
        ...(this.isConfirmed(lane) && { isConfirmed: true }),
        ...(this.refusal({ lane: 'offsets', takesNoLock: true }) === withheld && { withholdsOffsets: true }),
      })
    }
    return found.sort((a, b) => a.since - b.since)
  }

  /** The value of `UnansweredRequest.isConfirmed` for this lane's unanswered request. */
  isConfirmed(lane: Lane): boolean {
    if (lane.unanswered === undefined) return false
    if (lane.abandonedFetches > 0 || isRenewed(lane) || this.#takenLanes.length >= maxUnanswered) return true
    // Such a request is not repeated, so the lost quorum has to confirm it.
    if (lane.isTaken && waitsBehindIsrChange(this.#state, lane)) return true
    return this.#handlerLanes.some((each) => each.repeatedAt.some((at) => isReportable(at, each, this.#now)))
  }

  /** The requests that sources have asked for, and that are still left out as a precaution. */
  get withheldRoutes(): readonly Route[] {
    return [...this.#turnedAway.values()].filter((route) => this.refusal(route) === withheld)
  }

  /** Whether the broker responds, but leaves a request for its offsets unanswered. */
  get blocksListOffsets(): boolean {
    return this.#outage === undefined && this.lane('offsets').takenBy !== undefined
  }

  /** Whether a request in this lane has waited long enough to be reported, even if it is still within its deadline. */
  isWaitingIn(name: LaneName): boolean {
    const lane = this.lane(name)
    return isReportable(lane.unanswered?.since ?? Infinity, lane, this.#now)
  }

  /**
   * Whether a Metadata request is unanswered. False while the broker's probes fail, because the missing response then
   * says nothing about the authorizer.
   */
  get isMetadataPending(): boolean {
    return this.#outage === undefined && this.lane('metadata').unanswered !== undefined
  }

  get mayHoldThread(): boolean {
    return countHeld(this.#state) > 0
  }

  get isThrottled(): boolean {
    return this.#handlerLanes.some(({ isThrottled }) => isThrottled)
  }

  get allowsFetch(): boolean {
    return this.refusal({ lane: 'records' }) === undefined
  }

  probeFailed({ reason }: Failure): void {
    const now = (this.#probeFailedAt = this.#now)
    this.#state.areProbesFailing = true
    this.#outage ??= { wasPortClosed: false, wasUnlisted: false, wasTogether: false }
    if (this.#mayHaveLostRequests(now)) {
      this.#state.interruptedAt = now
      this.#outage.wasTogether = true
    }
    // A closed connection counts as a closed port, because a proxy closes the connection where the broker's host would
    // refuse it.
    this.#outage.wasPortClosed ||= reason === 'refused' || reason === 'closed'
    this.#outage.wasUnlisted ||= this.#setup.isUnlisted()
  }

  probeAnswered(connection: Pick<Connection, 'peer' | 'versions'>): void {
    const [last, outage, now] = [this.#lastProbe, this.#outage, this.#now]
    this.versions = connection.versions
    this.#lastProbe = { connection, at: now }
    this.#outage = undefined
    this.#state.areProbesFailing = false
    if (last === undefined || outage === undefined || last.connection === connection) return
    this.reconnect()
    // A broker whose pod is replaced gets another IP address.
    const mayBeNewProcess = outage.wasPortClosed || last.connection.peer !== connection.peer
    if (mayBeNewProcess && now - last.at >= minRestartMs) this.#state.restartedAt = now
    // Assume a reboot, which loses the requests in flight, even if the port was never seen closed: a rebooting host
    // closes no connection, and its port may be open again at the next probe.
    if (outage.wasTogether && outage.wasUnlisted) this.#state.lossEndedAt = now
    // Count a restart only if the broker also left the metadata, because a broker stays in the metadata when only its
    // proxy restarts.
    const hasRestarted = mayBeNewProcess && outage.wasUnlisted
    if (hasRestarted) this.#state.recordsAbandonedAt = -Infinity
    for (const lane of this.#lanes.values()) if (hasRestarted || !lane.traits.holdsHandler) lane.reset()
  }

  /**
   * Does the work that depends on time: releases expired requests, repeats or abandons overdue ones, and lets refused
   * sources poll again.
   */
  review(): void {
    this.#noteOwnPause()
    for (const lane of this.#lanes.values()) {
      lane.review()
      const waitedMs = this.#now - (lane.unanswered?.since ?? Infinity)
      if (!lane.traits.holdsHandler && waitedMs >= forwardedRequestMs) lane.release()
    }
    if (!this.#setup.isOneShot && this.#takenLanes.length > 0) this.#reviewTakenLanes()
    for (const [sender, route] of this.#turnedAway) {
      if (!sender.isClosed && this.refusal(route) !== undefined) continue
      this.#turnedAway.delete(sender)
      if (!sender.isClosed) sender.pollAgain?.()
    }
  }

  /** Later requests get new connections. */
  reconnect(): void {
    for (const lane of this.#lanes.values()) lane.reconnect()
  }

  close(): void {
    for (const lane of this.#lanes.values()) lane.close()
  }

  #reviewTakenLanes(): void {
    const { symptoms } = this.#state
    if (symptoms !== undefined && hasSymptom(symptoms)) this.#state.symptomAt = this.#now
    if (isNetworkTestDue(this.#state, this.#now) && this.#setup.testNetwork()) {
      this.#state.networkTestedAt = this.#now
      // The repeats wait for the next review, so that they leave a request handler to the test.
      return
    }
    for (const lane of this.#takenLanes) {
      const { action } = this.#decide(lane)
      if ((action === 'repeat' || action === 'renew') && this.#latestSender !== undefined)
        void lane.repeat(this.#latestSender.options, () => this.#decide(lane).action === action, action === 'renew')
      if (action !== 'abandon') continue
      if (lane.name === 'records') this.#state.recordsAbandonedAt = this.#now
      lane.abandonFetch()
    }
  }

  #noteOwnPause(): void {
    const pausedMs = this.#setup.stalledMs() - this.#stalledMs
    this.#stalledMs += pausedMs
    if (pausedMs >= minOwnPauseMs && this.#mayHaveLostRequests(this.#now - pausedMs))
      this.#state.lossEndedAt = this.#now
  }

  /**
   * Whether an interruption at the time `at` may have lost the unanswered requests. An interruption long after they
   * were sent, such as a garbage collection, cannot have. The result is also false while a repeat is unanswered and
   * `maxUnanswered` is reached: a broker with blocked threads misses probes too, which must not allow a fourth request.
   */
  #mayHaveLostRequests(at: number): boolean {
    const repeatedAt = this.#handlerLanes.flatMap((lane) => lane.repeatedAt)
    if (repeatedAt.length > 0 && countHeld(this.#state) >= maxUnanswered) return false
    const sentAt = [...repeatedAt, ...this.#handlerLanes.flatMap(({ unanswered }) => unanswered?.since ?? [])]
    return at - Math.max(...sentAt) < stretchedWaitMs(togetherMs, this.probeMs)
  }

  #decide(lane: Lane, isFirstRisk = false): GateDecision {
    return decide(this.#state, lane, this.#now, isFirstRisk)
  }

  get #takenLanes(): readonly Lane[] {
    return this.#handlerLanes.filter(({ isTaken }) => isTaken)
  }

  get #now(): number {
    return this.#setup.clock().mono
  }

  #reported(lane: Lane): InFlightRequest | undefined {
    // A single run such as `check` reports a request before its deadline, unless the broker has answered this API
    // before and so may only be slow.
    const isFirstOfItsKind = lane.unanswered !== undefined && !lane.hasAnswered(lane.unanswered.api)
    return this.#setup.isOneShot && isFirstOfItsKind ? lane.unanswered : lane.overdue
  }
}
