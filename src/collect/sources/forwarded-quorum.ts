/**
 * Queries the KRaft quorum through brokers. A broker forwards DescribeQuorum to the active controller. While there is
 * no active controller, the broker holds the request.
 *
 * A request stays pending after its poll has ended, and occupies its lane (connection) to that broker, so later polls
 * try other brokers. A late response triggers another poll, which reports it. The response of a slow broker is reported
 * until its next response is overdue.
 */
import { answerOfFailure, describeQuorumCall, readAnswer } from '../kafka/describe-quorum.ts'
import { Pool } from '../kafka/pool.ts'
import type { QuorumAnswer } from '../../model/facts/kraft.ts'
import { responseDeadlineMs, slowResponseMs } from '../../model/facts/response-times.ts'
import { isLocalLimit, type Result, type Failure } from '../../model/helpers/result.ts'
import { deadline } from '../net/deadline.ts'
import { firstAnswer } from '../net/first-answer.ts'
import type { Triggers } from './source.ts'
import type { AnsweringBroker } from './answering-brokers.ts'
import type { TimedBrokerSetup } from './broker-source.ts'
import { forwardedRequestMs } from '../kafka/gate/gate.ts'

/**
 * If a broker has not responded within this time, the next broker is tried too, in case only the first one is cut off
 * from the leader.
 */
const nextBrokerAfterMs = 400

export interface ForwardedAnswer {
  readonly answer: QuorumAnswer
  /** When the response arrived, in `mono` ms. Undefined if there is no response. */
  readonly receivedAt?: number
  /** How long a forwarded request takes while the quorum has a leader. */
  readonly responseMs: number
}

interface Response {
  readonly answer: QuorumAnswer
  readonly receivedAt: number
  /** The position of its request among all requests that were sent. */
  readonly sequence: number
  isReported: boolean
}

/** `missed`: the poll has ended without a response. */
interface PollState {
  state: 'waiting' | 'answered' | 'missed'
}

export class ForwardedQuorum {
  readonly #setup: TimedBrokerSetup & Triggers
  readonly #pool: Pool
  #sentCount = 0
  #latest: Response | undefined
  /** The address of the broker that is asked first, because it has responded recently. */
  #preferred: string | undefined
  /** The leader epoch in the last description. */
  #epoch: number | undefined
  /** The send time of the first request that followed the last response, in `mono` ms. */
  #unansweredSince: number | undefined
  #lastFailure: Failure | undefined

  constructor(setup: TimedBrokerSetup & Triggers) {
    this.#setup = setup
    this.#pool = new Pool(setup)
  }

  /** Waits up to `waitMs` for a new response. Resolves with undefined if `brokers` is empty. */
  async ask(
    brokers: readonly AnsweringBroker[],
    waitMs: number,
    signal: AbortSignal,
  ): Promise<ForwardedAnswer | undefined> {
    this.#pool.retainOnly(brokers.map(({ address }) => address))
    if (brokers.length === 0) {
      this.forget()
      return undefined
    }
    const since = (this.#unansweredSince ??= this.#setup.clock().mono)
    const ended = new AbortController()
    const poll: PollState = { state: 'waiting' }
    const send = (broker: AnsweringBroker) => this.#send(broker, poll)
    const race = firstAnswer(this.#candidates(brokers), nextBrokerAfterMs, send, ended.signal)
    poll.state = (await deadline(race, waitMs, signal)) === undefined ? 'missed' : 'answered'
    ended.abort()
    const responseMs = this.#responseMs(brokers)
    const latest = this.#latest
    if (latest !== undefined && (!latest.isReported || this.#waitsForSlowResponse(brokers))) {
      latest.isReported = true
      return { answer: latest.answer, receivedAt: latest.receivedAt, responseMs }
    }
    this.forget()
    const waiting: Failure = { reason: 'hung', detail: 'no response to DescribeQuorum yet' }
    const isPending = brokers.some((broker) => this.#lane(broker).isInUse)
    if (!isPending && isLocalLimit(this.#lastFailure)) return undefined
    return { answer: answerOfFailure(isPending ? waiting : (this.#lastFailure ?? waiting), since), responseMs }
  }

  /**
   * Forgets the last response if it has been reported. Call this when a controller's state has changed, because a
   * response from before the change is outdated.
   */
  forgetReported(): void {
    if (this.#latest?.isReported === true) this.forget()
  }

  /** Call this in a poll that asks no broker, so that no later poll reports an old response. */
  forget(): void {
    this.#latest = undefined
  }

  close(): void {
    this.#pool.close()
  }

  /**
   * The brokers to ask, in order. While the preferred broker is slow but its response is not overdue, equally slow
   * brokers are left out, because asking them would only add to their load.
   */
  #candidates(brokers: readonly AnsweringBroker[]): readonly AnsweringBroker[] {
    const hasSlowProbes = ({ address }: AnsweringBroker): boolean =>
      this.#pool.gates.of(address).probeMs > slowResponseMs
    const preferred = brokers.filter(({ text }) => text === this.#preferred)
    let others = brokers.filter(({ text }) => text !== this.#preferred)
    if (preferred.length > 0 && this.#waitsForSlowResponse(brokers))
      others = preferred.some(hasSlowProbes) ? others.filter((broker) => !hasSlowProbes(broker)) : []
    return [...preferred, ...others]
      .filter((broker) => !this.#lane(broker).isInUse)
      .sort((a, b) => Number(hasSlowProbes(a)) - Number(hasSlowProbes(b)))
  }

  #waitsForSlowResponse(brokers: readonly AnsweringBroker[]): boolean {
    const now = this.#setup.clock().mono
    return now - (this.#unansweredSince ?? now) < responseDeadlineMs(0, this.#responseMs(brokers))
  }

  /**
   * The response time through the preferred broker. If no broker is preferred, the response time of the quickest
   * broker.
   */
  #responseMs(brokers: readonly AnsweringBroker[]): number {
    const preferred = brokers.find(({ text }) => text === this.#preferred)
    return Math.min(...(preferred ? [preferred] : brokers).map((broker) => this.#responseMsOf(broker)))
  }

  #responseMsOf(broker: AnsweringBroker): number {
    return Math.max(this.#pool.gates.of(broker.address).probeMs, this.#lane(broker).ownResponseMs('DescribeQuorum'))
  }

  #lane({ address }: AnsweringBroker) {
    return this.#pool.gates.of(address).lane('quorum')
  }

  async #send(broker: AnsweringBroker, poll: PollState): Promise<Result<QuorumAnswer>> {
    const { counters, clock, alert, trigger } = this.#setup
    const [sequence, epochBefore, lane] = [++this.#sentCount, this.#epoch, this.#lane(broker)]
    const described = await this.#pool.request(broker.address, describeQuorumCall, forwardedRequestMs)
    const result = described.ok ? readAnswer(described.value) : described
    const epoch = result.ok && result.value.kind === 'described' ? result.value.quorum.leaderEpoch : undefined
    // Discard the measured response time unless the leader epoch is unchanged, because the request may have waited for
    // an election.
    if (epoch === undefined || epoch !== epochBefore) lane.forgetResponseTime('DescribeQuorum')
    if (!result.ok) {
      this.#lastFailure = result.failure
      if (described.ok) counters.failed(broker.text, result.failure)
      return result
    }
    // A quicker broker has overtaken this request, and stays the preferred one.
    if (sequence < (this.#latest?.sequence ?? 0)) return result
    const isChange = this.#latest?.answer.kind !== result.value.kind || epoch !== this.#epoch
    // A slow broker does not replace the preferred one. If slow brokers alternated in that role, all of them would be
    // asked without a pause.
    if (this.#latest === undefined || this.#responseMsOf(broker) <= slowResponseMs) this.#preferred = broker.text
    this.#latest = { answer: result.value, receivedAt: clock().mono, sequence, isReported: false }
    this.#epoch = epoch ?? this.#epoch
    this.#unansweredSince = undefined
    if (poll.state !== 'waiting' && isChange) alert()
    // Trigger a poll if the last one ended without a response. A second response to an answered poll needs none, unless
    // it was slow: slow responses are followed up, so that a recovery shows at once.
    else if (poll.state === 'missed' || lane.ownResponseMs('DescribeQuorum') > slowResponseMs) trigger()
    return result
  }
}
