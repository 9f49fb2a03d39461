/** Decides whether a request that has missed its deadline is stuck in a broker that otherwise responds. */
import { stretchedWaitMs } from '../../../model/facts/response-times.ts'
import type { Liveness } from '../../../model/facts/liveness.ts'
import { offsetsLaneSubjects, type RequestSubject, type UnansweredRequest } from '../../../model/facts/unanswered.ts'

/** By then the probes have noticed a pause or a cut, which delays every request. */
const noticeAfterMs = 5_000
/** After a pause or a cut, a broker works off its queue, and each connection has its own retransmission timer. */
const returnGraceMs = 10_000
/** For this long, a Fetch may still turn out to be blocked: the gate then allows another. */
const fetchUncertaintyMs = 300_000

const inOffsetsLane: ReadonlySet<RequestSubject> = new Set(offsetsLaneSubjects)

/** A broker's oldest unanswered request. A Fetch comes last, because it may have been lost long ago. */
export interface Unanswered extends Pick<UnansweredRequest, 'subject' | 'since'> {
  /** The broker has kept responding to probes, so neither a pause nor a cut explains the wait. */
  readonly isNoticed: boolean
  /** Nor does a loss in the network explain it. */
  readonly isStuck: boolean
  /** A Fetch is not repeated, so a lost one can stay for a day. By itself it says nothing about the broker. */
  readonly isLoneFetch: boolean
  /** Whether the broker must not be relied on to take over partitions or replicas. */
  readonly blocksStops: boolean
  /** `mono` ms from which the alert's wait counts, so that the time for the repeat does not delay the alert. */
  readonly heldSince: number | undefined
  /** This request or another one keeps the exporter from reading the broker's offsets. */
  readonly hidesOffsets: boolean
  /** The same for the groups that it coordinates. Before Kafka 4.1, `hidesOffsets` hides them too. */
  readonly hidesGroups: boolean
}

/** `now` is in `mono` ms. */
export function judgeUnanswered(
  { unanswered, targets, slow }: Liveness,
  address: string,
  now: number,
): Unanswered | undefined {
  const requests = unanswered?.get(address) ?? []
  const oldest = requests.find(({ subject }) => subject !== 'records') ?? requests[0]
  if (oldest === undefined) return undefined
  const target = targets.get(address)
  const respondsFrom = target?.up === true ? (target.returnedAt ?? -Infinity) + returnGraceMs : Infinity
  const { probeMs = 0, offsetsMs = 0 } = slow?.get(address) ?? {}
  const responseMs = inOffsetsLane.has(oldest.subject) ? Math.max(probeMs, offsetsMs) : probeMs
  const noticedAt = Math.max(respondsFrom, oldest.since + stretchedWaitMs(noticeAfterMs, responseMs))
  const isNoticed = now >= noticedAt
  const isConfirmed = requests.some((request) => request.isConfirmed)
  const isFetch = oldest.subject === 'records'
  return {
    subject: oldest.subject,
    since: oldest.since,
    isNoticed,
    isStuck: isNoticed && isConfirmed,
    isLoneFetch: isFetch && !isConfirmed,
    blocksStops: !isFetch || isConfirmed || now - oldest.since < fetchUncertaintyMs,
    heldSince: isNoticed && !isFetch ? noticedAt : undefined,
    hidesOffsets: requests.some(({ subject, withholdsOffsets }) => withholdsOffsets ?? inOffsetsLane.has(subject)),
    hidesGroups: requests.some(({ subject }) => subject === 'coordinator'),
  }
}
