/**
 * The gate of one broker. Every request that can block passes it, in the lane that requests.ts gives it. The gate decides
 * which requests are withheld, and when a lane that is taken goes on. See contributing/decisions/0032.
 */
import type { UnansweredRequest } from '../../../model/facts/unanswered.ts'
import type { Address } from '../../../model/helpers/address.ts'
import { failed, type Failure, type Result } from '../../../model/helpers/result.ts'
import type { Clock } from '../../../model/time/instant.ts'
import { isOlderThan27, type ApiVersions } from '../api.ts'
import type { Connection } from '../connection.ts'
import type { Sender } from './lane-connection.ts'
import { Lane, unsent, type LaneRequest } from './lane.ts'
import { lanes, type LaneName, type Route } from './requests.ts'
import { groundsToRetry, type Grounds, type Interruption } from './retry.ts'
import { hasSymptom, type Symptoms } from './symptoms.ts'

export interface GateSetup {
  readonly clock: Clock
  readonly symptoms: () => Symptoms | undefined
  /** Whether the process may be one of many in a row, each of which would leave a blocked thread behind. */
  readonly isNewProcess: () => boolean
  /** The process may exit before a request's deadline, so it does not wait for that to report the request. */
  readonly isOneShot: boolean
}

/** A lane, and what the gate remembers of it. Times are in `mono` ms. */
export interface LaneState {
  readonly name: LaneName
  readonly lane: Lane
  /** When the lane went on without a response, and since when that request had waited. */
  retry: { readonly grounds: Grounds; readonly at: number; readonly since: number } | undefined
  symptomAt: number
}

/** The result of a request that was left out as a precaution. It is no error of the broker. */
export const withheld = unsent(failed('hung', 'not requested, because it could block a thread of the broker'))

/** A broker expires a forwarded request after 60 s. Until then, another would only wait in the same queue. */
export const forwardedRequestMs = 65_000
/** By then, the sources of a lane have sent their frequent requests again. */
const retryTrialMs = 30_000
/** By then, they have sent all of them. If the lane still works, nothing blocks the earlier request either. */
const retryProvenMs = 6 * 60_000
/** The shortest deadline of a poll. Quicker responses are not worth a new fact. */
const minReportedMs = 3_000

export class Gate {
  /** From the latest probe. A request's lane depends on them, and must be known before a connection is chosen. */
  versions: ApiVersions | undefined
  readonly #address: Address
  readonly #setup: GateSetup
  readonly #lanes = new Map<string, LaneState>()
  /** The last request of each source that was turned away. */
  readonly #turnedAway = new Map<Sender, Route>()
  #lastProbe: { readonly connection: Pick<Connection, 'peer'>; readonly at: number } | undefined
  /** Set while the probes fail. */
  #outage: { readonly wasPortClosed: boolean } | undefined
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
    if (refusal === undefined) return this.stateOf(route.lane).lane.request({ ...request, subject: route.subject })
    this.#turnedAway.set(request.sender, route)
    return Promise.resolve(refusal)
  }

  /** Oldest first. */
  get unanswered(): readonly UnansweredRequest[] {
    const found: UnansweredRequest[] = []
    for (const { lane } of this.#lanes.values()) {
      const { subject, since = 0, closedAt } = (this.#setup.isOneShot ? lane.unanswered : lane.overdue) ?? {}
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
    return this.#outage === undefined && this.#isTaken('offsets')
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
    // A proxy closes the connection where the broker's host would refuse it.
    this.#outage = {
      wasPortClosed: this.#outage?.wasPortClosed === true || reason === 'refused' || reason === 'closed',
    }
  }

  probeAnswered(connection: Pick<Connection, 'peer' | 'versions'>): void {
    const [last, outage] = [this.#lastProbe, this.#outage]
    const now = this.#setup.clock().mono
    this.versions = connection.versions
    this.#lastProbe = { connection, at: now }
    this.#outage = undefined
    if (last === undefined || outage === undefined || last.connection === connection) return
    this.#interruption = { from: last.at, until: now }
    for (const { lane } of this.#lanes.values()) lane.forgetRefusals()
    // They may be dead without having been closed.
    this.retireConnections()
    // A broker at another IP address is a new process, as when its pod is replaced.
    const hasRestarted = outage.wasPortClosed || last.connection.peer !== connection.peer
    if (!hasRestarted) return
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
      if (retry !== undefined && (lane.answeredAt ?? retry.at) - retry.at >= retryProvenMs) state.retry = undefined
      if (state.name === 'zookeeper') this.#reviewZookeeper(state, zookeeperAnsweredAt)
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
  retireConnections(): void {
    for (const { lane } of this.#lanes.values()) lane.connection.retire()
  }

  close(): void {
    for (const { lane } of this.#lanes.values()) lane.close()
  }

  #reviewForwarded(lane: Lane, now: number): void {
    const since = lane.unanswered?.since ?? now
    if (now - since >= forwardedRequestMs || since < (this.#interruption?.until ?? since)) lane.release()
  }

  /** Another broker's response ends a lost request. A broker that alone is cut off from ZooKeeper leaves the ISRs. */
  #reviewZookeeper(state: LaneState, zookeeperAnsweredAt: () => number): void {
    const { unanswered } = state.lane
    const lostAt = unanswered === undefined ? state.retry?.at : unanswered.closedAt
    if (lostAt === undefined || zookeeperAnsweredAt() <= lostAt) return
    if (this.#setup.symptoms()?.isOutOfSync === false) this.release(state)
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
      hasRetried: state.retry !== undefined,
      hasSpareHandler: this.#hasSpareFor(name),
    }
    const grounds = groundsToRetry(request, evidence, now)
    if (grounds === undefined) return
    this.#hasLostFetch ||= request.subject === 'records'
    state.retry = { grounds, at: now, since: request.since }
    lane.release()
  }

  /** A lane borrows the disk lane's handler. The disk lane itself borrows that of the offsets lane. */
  #hasSpareFor(name: LaneName): boolean {
    const isLent = [...this.#lanes.values()].some(({ retry }) => retry?.grounds === 'spare')
    return !isLent && this.stateOf(name === 'disk' ? 'offsets' : 'disk').lane.unanswered === undefined
  }

  #isDiskHandlerLent(): boolean {
    const now = this.#setup.clock().mono
    return [...this.#lanes.values()].some(({ name, lane, retry }) => {
      if (name === 'disk' || retry === undefined) return false
      return lane.takenBy !== undefined || (retry.grounds === 'spare' && now - retry.at < retryTrialMs)
    })
  }

  #isTaken(name: LaneName): boolean {
    return this.#lanes.get(name)?.lane.takenBy !== undefined
  }

  #refusal({ lane: name, subject }: Route): Result<never> | undefined {
    const { lane } = this.stateOf(name)
    const { takenBy } = lane
    if (takenBy !== undefined) return unsent(failed('hung', `an earlier ${takenBy.api} is still unanswered`))
    if (name === 'disk' && (this.#isTaken('offsets') || this.#isDiskHandlerLent())) return withheld
    if (subject === 'records' && !this.allowsFetch) return withheld
    const isFirst = lane.answeredAt === undefined && this.#setup.isNewProcess()
    return isFirst && this.#isLikelyToBlock(name) ? withheld : undefined
  }

  #isLikelyToBlock(name: LaneName): boolean {
    if (name === 'disk') return this.#setup.symptoms()?.isOutOfSync !== false
    const writesIsrItself = this.versions !== undefined && isOlderThan27(this.versions)
    return name === 'offsets' && writesIsrItself && this.#setup.symptoms()?.mayWaitToShrinkIsr === true
  }
}
