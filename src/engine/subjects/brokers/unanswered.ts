/** Decides whether a request that has missed its deadline is stuck in a broker that otherwise responds. */
import type { Liveness } from '../../../model/facts/liveness.ts'
import { offsetsLaneSubjects, type RequestSubject, type UnansweredRequest } from '../../../model/facts/unanswered.ts'

/** By then the probes have noticed a pause or a cut, which delays every request. */
const stuckAfterMs = 5_000
/** After a pause or a cut, a broker works off its queue, and each connection has its own retransmission timer. */
const returnGraceMs = 10_000

const inOffsetsLane: ReadonlySet<RequestSubject> = new Set(offsetsLaneSubjects)

/** A broker's oldest unanswered request. */
export interface Unanswered extends UnansweredRequest {
  /** The broker has kept responding to probes, so neither a pause nor a cut explains the wait. */
  readonly isStuck: boolean
  /** This request or another one keeps the exporter from reading the broker's offsets. */
  readonly hidesOffsets: boolean
}

/** `now` is in `mono` ms. */
export function judgeUnanswered(
  { unanswered, targets }: Liveness,
  address: string,
  now: number,
): Unanswered | undefined {
  const requests = unanswered?.get(address) ?? []
  const [oldest] = requests
  if (oldest === undefined) return undefined
  const target = targets.get(address)
  const hasKeptResponding = target?.up === true && now - (target.returnedAt ?? -Infinity) >= returnGraceMs
  return {
    ...oldest,
    isStuck: hasKeptResponding && now - oldest.since >= stuckAfterMs,
    hidesOffsets: requests.some(({ subject }) => inOffsetsLane.has(subject)),
  }
}
