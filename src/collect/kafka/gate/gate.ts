/**
 * The gate of one broker. Every request that can block passes it, in the lane that requests.ts gives it. The gate decides
 * which requests are withheld, and when a lane that is taken goes on. See contributing/decisions/0032.
 */
import type { UnansweredRequest } from '../../../model/facts/unanswered.ts'
import type { Address } from '../../../model/helpers/address.ts'
import { failed, type Failure, type Result } from '../../../model/helpers/result.ts'
import type { Clock } from '../../../model/time/instant.ts'
import { apiKeys, isOlderThan27, type ApiVersions } from '../api.ts'
import type { Connection } from '../connection.ts'
import type { Sender } from './lane-connection.ts'
import { Lane, unsent, type LaneRequest, type Unanswered } from './lane.ts'
import { lanes, type LaneName, type Route } from './requests.ts'
import {
  groundsToRetry,
  isRetryOpen,
  isRetryProven,
  retryTrialMs,
  usedGrounds,
  wasOnlyInterrupted,
  type Interruption,
  type Retry,
} from './retry.ts'
import { hasSymptom, type Symptoms } from './symptoms.ts'

export interface GateSetup {
  readonly clock: Clock
  readonly symptoms: () => Symptoms | undefined
  /** Whether the metadata lists no broker at this address. */
  readonly isUnlisted: () => boolean
  /** Whether the process may be one of many in a row, each of which would leave a blocked thread behind. */
  readonly isNewProcess: () => boolean
  /** The process may exit before a request's deadline, so it does not wait for that to report the request. */
  readonly isOneShot: boolean
}

/** A lane, and what the gate remembers of it. Times are in `mono` ms. */
export interface LaneState {
  readonly name: LaneName
  readonly lane: Lane
  retry: Retry | undefined
  symptomAt: number
}

/** The result of a request that was left out as a precaution. It is no error of the broker. */
export const withheld = unsent(failed('hung', 'not requested, because it could block a thread of the broker'))

/** A broker expires a forwarded request after 60 s. Until then, another would only wait in the same queue. */
export const forwardedRequestMs = 65_000
/** The shortest deadline of a poll. Quicker responses are not worth a new fact. */
const minReportedMs = 3_000
/** A broker's start takes longer, so a shorter outage is a proxy's own. */
const minRestartMs = 3_000

export class Gate {
  /** From the latest probe. A request's lane depends on them, and must be known before a connection is chosen. */
  versions: ApiVersions | undefined
  readonly #address: Address
  readonly #setup: GateSetup
  readonly #lanes = new Map<string, LaneState>()
  /** The last request of each source that was turned away. */
  readonly #turnedAway = new Map<Sender, Route>()
  /** The lanes in which this process has already risked a wait for a lock. */
  readonly #tried = new Set<LaneName>()
  #lastProbe: { readonly connection: Pick<Connection, 'peer'>; readonly at: number } | undefined
  /** Set while the probes fail. */
  #outage: { wasPortClosed: boolean; wasUnlisted: boolean } | undefined
  #interruption: Interruption | undefined
  #hasLostFetch = false

  constructor(address: Address, setup: GateSetup) {
    this.#address = address
    this.#setup = setup
  }

  /** `broker` distinguishes the brokers behind a proxy that routes each request. Only the canary sends to those. */
  stateOf(name: LaneName, broker?: number): LaneState {
    const key = broker === undefined ? name : `${name} ${broker}`
    let state = this.#lanes.get(key)
    if (state === undefined) {
      const lane = new Lane(this.#address, lanes[name], this.#setup.clock)
      this.#lanes.set(key, (state = { name, lane, retry: undefined, symptomAt: -Infinity }))
    }
    return state
  }

  request<T>(route: Route, request: LaneRequest<T>): Promise<Result<T>> {
    const refusal = this.#refusal(route)
    if (refusal !== undefined) {
      this.#turnedAway.set(request.sender, route)
      return Promise.resolve(refusal)
    }
    if (takesLock(route)) this.#tried.add(route.lane)
    return this.stateOf(route.lane).lane.request({ ...request, subject: route.subject })
  }

  /** Oldest first. */
  get unanswered(): readonly UnansweredRequest[] {
    const found: UnansweredRequest[] = []
    for (const state of this.#lanes.values()) {
      const { subject, since = 0, closedAt } = this.#reported(state) ?? {}
      if (subject === undefined || this.#setup.clock().mono - since < minReportedMs) continue
      found.push({ subject, since, ...(closedAt !== undefined && !this.#setup.isOneShot && { isLost: true }) })
    }
    return found.sort((a, b) => a.since - b.since)
  }

  /** The requests that sources have asked for, and that are still left out as a precaution. */
  get withheldRoutes(): readonly Route[] {
    return [...this.#turnedAway.values()].filter((route) => this.#refusal(route) === withheld)
  }

  /** Whether the broker responds, but leaves a request for its offsets unanswered. */
  get blocksListOffsets(): boolean {
    return this.#outage === undefined && this.#areOffsetsInDoubt()
  }

  get waitsForZookeeper(): boolean {
    return this.#isSlow('zookeeper')
  }

  /** Also if the request is still within its deadline. */
  get waitsForDisk(): boolean {
    return this.#isSlow('disk')
  }

  get mayHoldThread(): boolean {
    return [...this.#lanes.values()].some(({ lane, retry }) => lane.unanswered !== undefined || retry !== undefined)
  }

  /** A Fetch can block a network thread, and with it the clients that share that thread. */
  get allowsFetch(): boolean {
    const symptoms = this.#setup.symptoms()
    if (this.#hasLostFetch || symptoms === undefined || hasSymptom(symptoms)) return false
    return [...this.#lanes.values()].every(({ lane }) => !lane.traits.holdsHandler || lane.takenBy === undefined)
  }

  probeFailed({ reason }: Failure): void {
    this.#outage ??= { wasPortClosed: false, wasUnlisted: false }
    // A proxy closes the connection where the broker's host would refuse it.
    this.#outage.wasPortClosed ||= reason === 'refused' || reason === 'closed'
    this.#outage.wasUnlisted ||= this.#setup.isUnlisted()
  }

  probeAnswered(connection: Pick<Connection, 'peer' | 'versions'>): void {
    const [last, outage] = [this.#lastProbe, this.#outage]
    const now = this.#setup.clock().mono
    this.versions = connection.versions
    this.#lastProbe = { connection, at: now }
    this.#outage = undefined
    if (last === undefined || outage === undefined || last.connection === connection) return
    // A broker whose pod is replaced gets another IP address.
    const mayBeNewProcess = outage.wasPortClosed || last.connection.peer !== connection.peer
    const looksLikeRestart = mayBeNewProcess && now - last.at >= minRestartMs
    this.#interruption = { from: last.at, until: now, looksLikeRestart }
    this.reconnect()
    // A proxy's restart does not take the broker out of the cluster.
    if (!mayBeNewProcess || !outage.wasUnlisted) return
    this.#hasLostFetch = false
    for (const state of this.#lanes.values()) this.release(state)
  }

  /** Call this only with proof that the lane's requests have ended. */
  release(state: LaneState): void {
    state.retry = undefined
    if (state.lane.unanswered !== undefined) state.lane.release()
  }

  /** Acts on the time that has passed. `zookeeperAnsweredAt` is when any broker last got a response from ZooKeeper. */
  review(now: number, zookeeperAnsweredAt: () => number): void {
    for (const state of this.#lanes.values()) {
      const { lane, retry } = state
      lane.connection.disconnectIfUseless()
      if (retry !== undefined && isRetryProven(retry, lane)) state.retry = undefined
      if (state.name === 'zookeeper') this.#reviewZookeeper(state, now, zookeeperAnsweredAt)
      if (lane.traits.holdsHandler) this.#reviewHandler(state, now)
      else this.#reviewForwarded(lane, now)
    }
    for (const [sender, route] of this.#turnedAway) {
      if (!sender.isClosed && this.#refusal(route) !== undefined) continue
      this.#turnedAway.delete(sender)
      if (!sender.isClosed) sender.pollAgain?.()
    }
  }

  /** Later requests get new connections. */
  reconnect(): void {
    for (const { lane } of this.#lanes.values()) lane.reconnect()
  }

  close(): void {
    for (const { lane } of this.#lanes.values()) lane.close()
  }

  #isSlow(name: LaneName): boolean {
    const since = this.stateOf(name).lane.unanswered?.since
    return since !== undefined && this.#setup.clock().mono - since >= minReportedMs
  }

  #reviewForwarded(lane: Lane, now: number): void {
    const since = lane.unanswered?.since ?? now
    if (now - since >= forwardedRequestMs || since < (this.#interruption?.until ?? since)) lane.release()
  }

  /** Another broker's response shows a recovery too. A broker that alone is cut off from ZooKeeper leaves the ISRs. */
  #reviewZookeeper(state: LaneState, now: number, zookeeperAnsweredAt: () => number): void {
    const { lane, retry } = state
    const request = lane.unanswered ?? retry?.request
    if (request?.closedAt === undefined || retry?.grounds.includes('recovered') === true) return
    if (zookeeperAnsweredAt() <= request.closedAt || this.#areOffsetsInDoubt()) return
    if (this.#setup.symptoms()?.isOutOfSync !== false) return
    this.release(state)
    state.retry = { request, at: now, grounds: ['recovered'] }
  }

  #reviewHandler(state: LaneState, now: number): void {
    const { name, lane } = state
    const request = lane.takenBy
    const symptoms = request && this.#outage === undefined ? this.#setup.symptoms() : undefined
    if (request === undefined || symptoms === undefined) return
    if (name === 'disk' ? symptoms.isOutOfSync : hasSymptom(symptoms)) state.symptomAt = now
    const evidence = {
      interruption: this.#interruption,
      symptomAt: state.symptomAt,
      used: usedGrounds(state.retry, lane),
      hasSpareHandler: this.#hasSpareFor(name),
    }
    const grounds = groundsToRetry(request, evidence, now)
    if (grounds === undefined) return
    // Evidence can mislead, so only one lane risks a handler to find out.
    if (name !== 'offsets' && grounds !== 'interrupted' && this.#areOffsetsInDoubt()) return
    const mayFetchAgain = grounds === 'interrupted' && this.versions?.has(apiKeys.DescribeProducers) === true
    this.#hasLostFetch ||= request.subject === 'records' && !mayFetchAgain
    state.retry = { request, at: now, grounds: [...new Set([...evidence.used, grounds])] }
    lane.release()
  }

  /** A lane borrows the disk lane's handler. The disk lane itself borrows that of the offsets lane. */
  #hasSpareFor(name: LaneName): boolean {
    const isLent = [...this.#lanes.values()].some(({ retry }) => retry?.grounds.includes('spare'))
    return !isLent && this.stateOf(name === 'disk' ? 'offsets' : 'disk').lane.unanswered === undefined
  }

  #areOffsetsInDoubt(): boolean {
    const { lane, retry } = this.stateOf('offsets')
    return lane.takenBy !== undefined || (retry !== undefined && isRetryOpen(retry, lane, this.#setup.clock().mono))
  }

  #isDiskHandlerLent(): boolean {
    const now = this.#setup.clock().mono
    return [...this.#lanes.values()].some(({ name, lane, retry }) => {
      if (name === 'disk' || retry === undefined) return false
      const isSpareOnTrial = retry.grounds.at(-1) === 'spare' && now - retry.at < retryTrialMs
      return lane.takenBy !== undefined || isSpareOnTrial
    })
  }

  /** To ask again is no recovery, so the earlier request stays in the status until there is a response. */
  #reported({ lane, retry }: LaneState): Pick<Unanswered, 'subject' | 'since' | 'closedAt'> | undefined {
    // A broker that has answered such a request before may only be slow.
    const isFirstOfItsKind = lane.unanswered !== undefined && !lane.hasAnswered(lane.unanswered.api, 0)
    const current = this.#setup.isOneShot && isFirstOfItsKind ? lane.unanswered : lane.overdue
    if (retry === undefined || wasOnlyInterrupted(retry) || !isRetryOpen(retry, lane, this.#setup.clock().mono))
      return current
    return { ...current, subject: retry.request.subject, since: retry.request.since }
  }

  #refusal(route: Route): Result<never> | undefined {
    const { lane: name, subject } = route
    const { lane } = this.stateOf(name)
    const { takenBy } = lane
    if (takenBy !== undefined) return unsent(failed('hung', `an earlier ${takenBy.api} is still unanswered`))
    if (name === 'disk' && (this.#areOffsetsInDoubt() || this.#isDiskHandlerLent())) return withheld
    if (subject === 'records' && !this.allowsFetch) return withheld
    const isFirst = !this.#tried.has(name) && takesLock(route) && this.#setup.isNewProcess()
    return isFirst && this.#isLikelyToBlock(name) ? withheld : undefined
  }

  #isLikelyToBlock(name: LaneName): boolean {
    if (name === 'disk') return this.#setup.symptoms()?.isOutOfSync !== false
    const writesIsrItself = this.versions !== undefined && isOlderThan27(this.versions)
    return name === 'offsets' && writesIsrItself && this.#setup.symptoms()?.mayWaitToShrinkIsr === true
  }
}

function takesLock(route: Route): boolean {
  return route.lane !== 'disk' || route.takesNoLock !== true
}
