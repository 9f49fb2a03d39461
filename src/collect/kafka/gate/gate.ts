/**
 * The gate of one broker. Every request but probes and metadata passes it, in the lane that requests.ts gives it. The gate
 * decides which requests are withheld, and which are repeated. See contributing/decisions/0032. Times are in `mono` ms.
 */
import type { UnansweredRequest } from '../../../model/facts/unanswered.ts'
import type { Address } from '../../../model/helpers/address.ts'
import { failed, type Failure, type Result } from '../../../model/helpers/result.ts'
import type { Clock } from '../../../model/time/instant.ts'
import { isOlderThan27, type ApiVersions } from '../api.ts'
import type { Connection } from '../connection.ts'
import type { Sender } from './lane-connection.ts'
import { Lane, unsent, withheld, type LaneRequest, type Unanswered } from './lane.ts'
import type { LaneName, Route } from './requests.ts'
import { dayMs, isRepeatDue, maxUnanswered, repeatPauseMs } from './schedule.ts'
import { hasSymptom, type Symptoms } from './symptoms.ts'

export interface GateSetup {
  readonly clock: Clock
  readonly symptoms: () => Symptoms | undefined
  /** Whether the metadata lists no broker at this address. */
  readonly isUnlisted: () => boolean
  /** When any broker last stopped waiting for ZooKeeper. */
  readonly zookeeperRecoveredAt: () => number
  /** Whether the process may be one of many in a row, each of which would leave a blocked thread behind. */
  readonly isNewProcess: () => boolean
  /** The process repeats nothing. It may exit before a request's deadline, so it reports the request sooner. */
  readonly isOneShot: boolean
}

/** A broker expires a forwarded request after 60 s. Until then, another would only wait in the same queue. */
export const forwardedRequestMs = 65_000
/** The shortest deadline of a poll. Quicker responses are not worth a new fact. */
const minReportedMs = 3_000
/** A broker's start takes longer, so a shorter outage is a proxy's own. */
const minRestartMs = 3_000
/** After a pause or a thaw, the response comes by itself within this time. */
const graceMs = 2_000
/** If the network loses a request together with the probes, they fail within this time. */
const togetherMs = 5_000

export class Gate {
  /** From the latest probe. A request's lane depends on them, and must be known before a connection is chosen. */
  versions: ApiVersions | undefined
  /** The broker's response time in ms, from its probes. The deadlines of all lanes stretch with it. */
  probeMs = 0
  readonly #address: Address
  readonly #setup: GateSetup
  readonly #lanes = new Map<string, Lane>()
  /** The lanes whose requests hold a request handler, the offsets lane first. */
  readonly #handlerLanes: Lane[] = []
  /** The last request of each source that was turned away. */
  readonly #turnedAway = new Map<Sender, Route>()
  /** The lanes in which this process has already risked a wait for a lock. */
  readonly #tried = new Set<LaneName>()
  /** Repeats connect with its settings, because a reload may have replaced those of the request. */
  #latestSender: Sender | undefined
  #lastProbe: { readonly connection: Pick<Connection, 'peer'>; readonly at: number } | undefined
  /** Set while the probes fail. */
  #outage: { wasPortClosed: boolean; wasUnlisted: boolean } | undefined
  #symptomAt = -Infinity
  #mayHaveRestartedAt = -Infinity
  #recordsAbandonedAt = -Infinity

  constructor(address: Address, setup: GateSetup) {
    this.#address = address
    this.#setup = setup
    this.lane('offsets')
  }

  /** `broker` distinguishes the brokers behind a proxy that routes each request. Only the canary sends to those. */
  lane(name: LaneName, broker?: number): Lane {
    const key = broker === undefined ? name : `${name} ${broker}`
    const existing = this.#lanes.get(key)
    if (existing !== undefined) return existing
    const lane: Lane = new Lane(name, this.#address, {
      clock: this.#setup.clock,
      probeMs: () => this.probeMs,
      hasHandler: () => this.#hasHandlerFor(lane, 'unanswered'),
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

  /** Why such a request would not be sent now. */
  refusal({ lane: name, broker, takesNoLock }: Route): Result<never> | undefined {
    const lane = this.lane(name, broker)
    const { takenBy, traits } = lane
    if (takenBy !== undefined) return unsent(failed('hung', `an earlier ${takenBy.api} is still unanswered`))
    if (!this.#hasHandlerFor(lane, 'takenBy')) return withheld
    if (this.#takenLanes.some((other) => traits.blocksWith?.includes(other.name))) return withheld
    if (name === 'records' && !this.allowsFetch) return withheld
    const isFirst = !this.#tried.has(name) && takesNoLock !== true && this.#setup.isNewProcess()
    return isFirst && this.#isLikelyToBlock(name) ? withheld : undefined
  }

  /** Oldest first. */
  get unanswered(): readonly UnansweredRequest[] {
    const found: UnansweredRequest[] = []
    for (const lane of this.#handlerLanes) {
      const { subject, since = 0 } = this.#reported(lane) ?? {}
      if (subject === undefined || !this.#isOld(since)) continue
      found.push({
        subject,
        since,
        ...(this.isConfirmed(lane) && { isConfirmed: true }),
        ...(!this.#hasHandlerFor(this.lane('offsets'), 'takenBy') && { withholdsOffsets: true }),
      })
    }
    return found.sort((a, b) => a.since - b.since)
  }

  /** See `UnansweredRequest.isConfirmed`. */
  isConfirmed(lane: Lane): boolean {
    if (lane.unanswered === undefined) return false
    const symptoms = this.#setup.symptoms()
    if (symptoms !== undefined && hasSymptom(symptoms)) return true
    if (lane.abandonedFetches > 0 || this.#takenLanes.length >= maxUnanswered) return true
    return this.#repeatTimes.some((at) => this.#isOld(at))
  }

  /** The requests that sources have asked for, and that are still left out as a precaution. */
  get withheldRoutes(): readonly Route[] {
    return [...this.#turnedAway.values()].filter((route) => this.refusal(route) === withheld)
  }

  /** Whether the broker responds, but leaves a request for its offsets unanswered. */
  get blocksListOffsets(): boolean {
    return this.#outage === undefined && this.lane('offsets').takenBy !== undefined
  }

  /** Also if the request is still within its deadline. */
  isWaitingIn(name: LaneName): boolean {
    return this.#isOld(this.lane(name).unanswered?.since ?? Infinity)
  }

  get mayHoldThread(): boolean {
    return this.#count('unanswered') > 0
  }

  get isThrottled(): boolean {
    return this.#handlerLanes.some(({ isThrottled }) => isThrottled)
  }

  /** A Fetch can block a network thread, and with it the clients that share that thread. */
  get allowsFetch(): boolean {
    return this.#looksHealthy && this.#takenLanes.length === 0
  }

  probeFailed({ reason }: Failure): void {
    // A later failure, such as a long garbage collection, neither explains the wait nor shows its end.
    const sentAt = [...this.#repeatTimes, ...this.#handlerLanes.flatMap(({ unanswered }) => unanswered?.since ?? [])]
    // A sick broker misses probes too, so that must not bring a fourth request beside a repeat.
    const isAffordable = this.#repeatTimes.length === 0 || this.#count('unanswered') < maxUnanswered
    if (isAffordable && this.#now - Math.max(...sentAt) < togetherMs) this.#symptomAt = this.#now
    this.#outage ??= { wasPortClosed: false, wasUnlisted: false }
    // A proxy closes the connection where the broker's host would refuse it.
    this.#outage.wasPortClosed ||= reason === 'refused' || reason === 'closed'
    this.#outage.wasUnlisted ||= this.#setup.isUnlisted()
  }

  probeAnswered(connection: Pick<Connection, 'peer' | 'versions'>): void {
    const [last, outage, now] = [this.#lastProbe, this.#outage, this.#now]
    this.versions = connection.versions
    this.#lastProbe = { connection, at: now }
    this.#outage = undefined
    if (last === undefined || outage === undefined || last.connection === connection) return
    this.reconnect()
    // A broker whose pod is replaced gets another IP address.
    const mayBeNewProcess = outage.wasPortClosed || last.connection.peer !== connection.peer
    if (mayBeNewProcess && now - last.at >= minRestartMs) this.#mayHaveRestartedAt = now
    // A proxy's restart does not take the broker out of the cluster.
    const hasRestarted = mayBeNewProcess && outage.wasUnlisted
    if (hasRestarted) this.#recordsAbandonedAt = -Infinity
    for (const lane of this.#lanes.values()) if (hasRestarted || !lane.traits.holdsHandler) lane.reset()
  }

  /** Acts on the time that has passed. */
  review(): void {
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
    const symptoms = this.#setup.symptoms()
    if (symptoms !== undefined && hasSymptom(symptoms)) this.#symptomAt = this.#now
    const next = this.#laneToRepeat
    if (next !== undefined && this.#latestSender !== undefined)
      void next.repeat(this.#latestSender.options, () => this.#laneToRepeat === next)
    for (const lane of this.#takenLanes) {
      if (!this.#mayAbandonFetch(lane)) continue
      if (lane.name === 'records') this.#recordsAbandonedAt = this.#now
      lane.abandonFetch()
    }
  }

  get #laneToRepeat(): Lane | undefined {
    // After the offsets lane, the others take turns, so that a blocked request cannot starve a lost one.
    const rankOf = ({ name, repeats }: Lane): number => (name === 'offsets' ? -1 : repeats.times.length)
    const [lane] = this.#takenLanes
      .filter(({ takenBy }) => takenBy?.api !== 'Fetch')
      .sort((a, b) => rankOf(a) - rankOf(b))
    if (lane?.takenBy === undefined) return undefined
    const { since, closedAt = Infinity } = lane.takenBy
    // The replicas of a restarted broker are behind, and only the offsets lane can show that they advance.
    const isFirstSinceRestart = this.#mayHaveRestartedAt > Math.max(since, ...this.#repeatTimes)
    const mayAskRestarted =
      isFirstSinceRestart && this.#outage === undefined && this.#count('unanswered') < maxUnanswered
    if (!this.#mayRiskThread && !mayAskRestarted) return undefined
    // Many exporters cannot reach ZooKeeper, so only another broker shows them that it is back.
    const zookeeperAt = lane.name === 'zookeeper' ? this.#setup.zookeeperRecoveredAt() : -Infinity
    const recoveredAt = Math.max(this.#mayHaveRestartedAt, zookeeperAt > closedAt ? zookeeperAt : -Infinity)
    const counts = { repeats: this.#repeatTimes, unanswered: this.#count('unanswered') }
    return isRepeatDue({ since, ...counts, symptomAt: this.#symptomAt, recoveredAt }, this.#now) ? lane : undefined
  }

  /**
   * No Fetch is repeated, so its lane goes on without a response. The canary reads only what it has just written. Another
   * Fetch may read any segment, and a response about one proves nothing about the others, so its pauses are longer.
   */
  #mayAbandonFetch({ name, takenBy, abandonedFetches }: Lane): boolean {
    if (takenBy?.api !== 'Fetch' || !this.#mayRiskThread) return false
    const recordsPauseMs = takenBy.since - this.#recordsAbandonedAt < dayMs ? dayMs : repeatPauseMs(1)
    const pauseMs = name === 'records' ? recordsPauseMs : repeatPauseMs(abandonedFetches)
    return this.#now - takenBy.since >= (this.#count('unanswered') < maxUnanswered ? pauseMs : dayMs)
  }

  /**
   * Whether the lane may send, beside the other lanes' requests of the given kind. At the limit, a lane goes on only if
   * the fault has spared it. Otherwise one slow disk and its repeats would hide the offsets of a healthy broker for a day.
   */
  #hasHandlerFor(lane: Lane, kind: 'unanswered' | 'takenBy'): boolean {
    const { isOneShot } = this.#setup
    const others = lane.traits.holdsHandler ? this.#count(kind, lane) : 0
    if (others < (isOneShot ? maxUnanswered - 1 : maxUnanswered)) return true
    if (isOneShot || !this.#looksHealthy || others > this.#count('takenBy', lane)) return false
    return this.#takenLanes.every(({ takenBy }) => (lane.answeredAt ?? 0) >= (takenBy?.since ?? 0) + minReportedMs)
  }

  /** Counts such requests, with all repeats and abandoned ones. Lanes of one name lead to different brokers. */
  #count(kind: 'unanswered' | 'takenBy', except?: Lane): number {
    const names = new Set<LaneName>()
    let earlier = 0
    for (const lane of this.#handlerLanes) {
      if (lane[kind] !== undefined && lane.name !== except?.name) names.add(lane.name)
      earlier += lane.repeats.times.length + lane.abandonedFetches
    }
    return names.size + earlier
  }

  get #takenLanes(): readonly Lane[] {
    return this.#handlerLanes.filter(({ takenBy }) => takenBy !== undefined)
  }

  get #repeatTimes(): readonly number[] {
    return this.#handlerLanes.flatMap(({ repeats }) => repeats.times)
  }

  get #looksHealthy(): boolean {
    const symptoms = this.#setup.symptoms()
    return symptoms !== undefined && !hasSymptom(symptoms)
  }

  get #mayRiskThread(): boolean {
    return this.#outage === undefined && this.#looksHealthy && this.#now - this.#symptomAt >= graceMs
  }

  get #now(): number {
    return this.#setup.clock().mono
  }

  #isOld(sentAt: number): boolean {
    return this.#now - sentAt >= minReportedMs
  }

  #reported(lane: Lane): Unanswered | undefined {
    // A broker that has answered such a request before may only be slow.
    const isFirstOfItsKind = lane.unanswered !== undefined && !lane.hasAnswered(lane.unanswered.api)
    return this.#setup.isOneShot && isFirstOfItsKind ? lane.unanswered : lane.overdue
  }

  #isLikelyToBlock(name: LaneName): boolean {
    if (name === 'disk') return this.#setup.symptoms()?.isOutOfSync !== false
    const writesIsrItself = this.versions !== undefined && isOlderThan27(this.versions)
    return name === 'offsets' && writesIsrItself && this.#setup.symptoms()?.mayWaitToShrinkIsr === true
  }
}
