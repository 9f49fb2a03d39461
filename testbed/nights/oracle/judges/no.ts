/**
 * Checks refused `may-stop` requests once the cluster has recovered. The answer must then be a yes, or must say which
 * reasons to pass to `--accept`. Also finds refusals of stops that would have been safe.
 */
import {
  canReplicate,
  eventsOf,
  hasFrozenDisk,
  holdsThroughout,
  isBrokerUp,
  isHealthy,
  lastIsr,
  latest,
  MAJORITY,
  minIsrOf,
  stateOf,
  votersUp,
  wasStarved,
} from '../history.ts'
import { brokerIds, type Process } from '../plan.ts'
import type { Answer, EventOf, NightRecord } from '../record.ts'
import { about, type Finding } from '../../../judges/finding.ts'

/** The reasons for the refusal that the answer suggests passing to `--accept`. */
function offeredToAccept({ reasons, accept = [] }: Answer): string[] {
  return reasons.filter(({ reason, isAccepted }) => !isAccepted && accept.includes(reason)).map(({ reason }) => reason)
}

/** Whether the answer is a yes, or would be a yes with the suggested `--accept`. */
export function showsWayForward(answer: Answer): boolean {
  const offered = offeredToAccept(answer)
  const isLeft = answer.reasons.some(({ reason, isAccepted }) => !isAccepted && !offered.includes(reason))
  return answer.answer === 'yes' || (offered.length > 0 && !isLeft)
}

export function judgeNoes(record: NightRecord): Finding[] {
  return eventsOf(record, 'question')
    .filter(({ purpose }) => purpose === 'recheck')
    .map((question) => {
      const { held, violated, undecided } = about('no', question.at)
      const text = `after the recovery, ${question.query}: ${question.text}`
      if (showsWayForward(question)) return held(text)
      if (wasStarved(record, question.firstAskedAt, question.at)) return undecided(`${text} The machine was starved.`)
      return violated(`neither a yes nor what to accept ${text}`)
    })
}

/**
 * Whether these processes can stop safely, according to the brokers' metadata:
 * - The quorum must keep its majority.
 * - Each partition on these brokers must keep at least min ISR replicas that are running and in sync.
 * - These replicas must be able to write, and to replicate from each other.
 * - If a broker is already down, its partitions need only one other in-sync replica.
 */
export function isHarmless(record: NightRecord, stopping: readonly Process[], at: number): boolean {
  const running = stopping.filter((process) => stateOf(record, process, at) !== 'down')
  const hasQuorum = votersUp(record, at).filter((voter) => !stopping.includes(voter)).length >= MAJORITY
  if (running.length > 0 && !hasQuorum) return false
  const [stopped, runningBrokers] = [brokerIds(stopping), brokerIds(running)]
  return Object.entries(latest(record, 'view', at)?.partitions ?? {}).every(([name, { replicas }]) => {
    if (!replicas.some((id) => stopped.includes(id))) return true
    const left = lastIsr(record, name, at).filter((id) => !stopped.includes(id) && isBrokerUp(record, id, at))
    if (!replicas.some((id) => runningBrokers.includes(id))) return left.length > 0
    const isImpaired = (id: number): boolean =>
      hasFrozenDisk(record, id, at) || left.some((leader) => !canReplicate(record, id, leader, at))
    if (left.some(isImpaired)) return false
    return left.length >= Math.max(1, ...left.map((id) => minIsrOf(record, name, id, at)))
  })
}

/** The exporter needs a moment to see that the cluster has recovered. */
const NOTICE_MS = 2_000

/**
 * Whether a refusal was needless: the brokers' metadata had shown for two seconds that the stop was safe. Servers that
 * other callers are allowed to stop are treated as stopping too.
 */
export function isNeedless(record: NightRecord, { answer, processes, reserved, at }: EventOf<'question'>): boolean {
  const together = [...processes, ...reserved]
  return answer !== 'yes' && holdsThroughout(record, at - NOTICE_MS, at, (then) => isHarmless(record, together, then))
}

export interface GateCounts {
  readonly allowed: number
  /** How many allowed stops happened while a server was not up or a replica was out of sync. */
  readonly allowedWhileDegraded: number
  /** How many allowed stops were for servers that were all down already. */
  readonly allowedWhileDown: number
  readonly refused: number
  readonly needless: readonly EventOf<'question'>[]
}

export function countAnswers(record: NightRecord): GateCounts {
  const stops = eventsOf(record, 'allowed-stop')
  const refusals = eventsOf(record, 'question').filter(({ purpose, answer }) => purpose === 'stop' && answer !== 'yes')
  return {
    allowed: stops.length,
    allowedWhileDegraded: stops.filter(({ signalledAt }) => !isHealthy(record, signalledAt - 1)).length,
    allowedWhileDown: stops.filter(({ processes, signalledAt }) =>
      processes.every((process) => stateOf(record, process, signalledAt - 1) === 'down'),
    ).length,
    refused: refusals.length,
    needless: refusals.filter((question) => isNeedless(record, question)),
  }
}
