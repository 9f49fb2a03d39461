/**
 * Queries the KRaft quorum through brokers. A broker forwards DescribeQuorum to the active controller. While there is
 * no active controller, the broker holds the request.
 *
 * Such a request takes its lane in the broker's gate, and later polls try other brokers. When the
 * late response arrives, it triggers another poll.
 */
import { answerOfFailure, describeQuorumCall, readAnswer } from '../kafka/describe-quorum.ts'
import { Pool } from '../kafka/pool.ts'
import type { QuorumAnswer } from '../../model/facts/kraft.ts'
import type { Result, Failure } from '../../model/helpers/result.ts'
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

export interface ForwardedQuorum {
  /** The response within `timeoutMs`, or why there is none. Resolves with undefined if `brokers` is empty. */
  ask(brokers: readonly AnsweringBroker[], timeoutMs: number, signal: AbortSignal): Promise<QuorumAnswer | undefined>
  close(): void
}

export function forwardedQuorum(setup: TimedBrokerSetup & Triggers): ForwardedQuorum {
  const { counters, clock, alert } = setup
  const pool = new Pool(setup)
  const isPending = ({ address }: AnsweringBroker): boolean => pool.gates.of(address).lane('quorum').isInUse
  let lastAnswered: string | undefined
  /** The send time of the first request that followed the last response, in `mono` ms. */
  let unansweredSince: number | undefined
  let lastFailure: Failure | undefined

  async function send({ address, text }: AnsweringBroker, pollEnd: AbortSignal): Promise<Result<QuorumAnswer>> {
    const described = await pool.request(address, describeQuorumCall, forwardedRequestMs)
    const answer = described.ok ? readAnswer(described.value) : described
    if (answer.ok) {
      lastAnswered = text
      unansweredSince = undefined
      if (pollEnd.aborted) alert()
    } else {
      lastFailure = answer.failure
      if (described.ok) counters.failed(text, answer.failure)
    }
    return answer
  }

  async function ask(
    brokers: readonly AnsweringBroker[],
    timeoutMs: number,
    signal: AbortSignal,
  ): Promise<QuorumAnswer | undefined> {
    pool.retainOnly(brokers.map(({ address }) => address))
    if (brokers.length === 0) return undefined
    const since = (unansweredSince ??= clock().mono)
    const isLast = ({ text }: AnsweringBroker): number => Number(text === lastAnswered)
    const idle = brokers.filter((broker) => !isPending(broker)).sort((a, b) => isLast(b) - isLast(a))
    const abandoned = new AbortController()
    const race = firstAnswer(idle, nextBrokerAfterMs, (broker) => send(broker, abandoned.signal), abandoned.signal)
    const first = await deadline(race, timeoutMs, signal)
    if (first !== undefined) return first.answer
    abandoned.abort()
    const waiting: Failure = { reason: 'hung', detail: 'no response to DescribeQuorum yet' }
    return answerOfFailure(brokers.some(isPending) ? waiting : (lastFailure ?? waiting), since)
  }

  return { ask, close: () => pool.close() }
}
