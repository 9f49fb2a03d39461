/**
 * Infers from the brokers' probes which KRaft voters have stopped. In combined mode, a voter and its broker are one
 * process. The quorum's leader takes seconds to notice a dead voter, and without a leader only the probes can show one.
 */
import { probeResponsesOf, type Liveness, type TargetState } from '../../../model/facts/liveness.ts'
import { addressText } from '../../../model/helpers/address.ts'
import { isRejection } from '../../../model/helpers/result.ts'
import type { View } from '../../../model/view.ts'
import { isPortClosed } from '../brokers/brokers.ts'

/** Voter id -> when the voter was first seen to have stopped, in `mono` ms. */
type StoppedVoters = ReadonlyMap<number, number>

/**
 * How long a node's probe must be unanswered before the node can count as paused. An overload of the whole cluster
 * makes the probes of all other brokers fail within this time too.
 */
const minPauseMs = 5_000

/** The voters whose port is closed. A voter stays exited if its host later stops responding altogether. */
export function nextExitedVoters(
  before: StoppedVoters,
  voters: readonly number[] = [],
  view: View,
  liveness: Liveness | undefined,
  now: number,
): StoppedVoters {
  const hasExited = (id: number): boolean => {
    const failure = failedProbeOf(view, liveness, id)?.failure
    return failure !== undefined && (isPortClosed(failure.reason) || (before.has(id) && !isRejection(failure)))
  }
  return new Map(voters.filter(hasExited).map((id) => [id, before.get(id) ?? now]))
}

/**
 * Adds the voters whose broker hangs while another broker responds promptly. A hang alone says nothing about the voter:
 * an overloaded broker looks the same until its first late response, and its controller has its own threads. Through a
 * prompt broker, DescribeQuorum would show that such a voter still fetches (kraft.ts).
 */
export function withPausedVoters(
  exited: StoppedVoters,
  voters: readonly number[] = [],
  view: View,
  liveness: Liveness | undefined,
  now: number,
): StoppedVoters {
  const isPrompt = (address: string): boolean => liveness?.slow?.get(address)?.probeMs === undefined
  if (![...probeResponsesOf(liveness).keys()].some(isPrompt)) return exited
  const paused = voters.flatMap((id) => {
    const { failure, since = now } = failedProbeOf(view, liveness, id) ?? {}
    return failure?.reason === 'hung' && now - since >= minPauseMs ? [[id, since] as const] : []
  })
  return new Map([...paused, ...exited])
}

/** The failed probe of a broker. It counts only if the broker has responded at that address before. */
function failedProbeOf(
  { knownBrokers }: View,
  liveness: Liveness | undefined,
  id: number,
): Extract<TargetState, { up: false }> | undefined {
  const lastAddress = liveness?.lastAddresses?.get(id) ?? ''
  const address = knownBrokers.get(id)?.address
  const target = address && addressText(address) === lastAddress ? liveness?.targets.get(lastAddress) : undefined
  return target?.up === false ? target : undefined
}
