/** Decides whether a request that has missed its deadline is stuck in a broker that otherwise responds. */
import { stretchedWaitMs } from '../../../model/facts/response-times.ts'
import type { Liveness } from '../../../model/facts/liveness.ts'
import { offsetsLaneSubjects, type RequestSubject, type UnansweredRequest } from '../../../model/facts/unanswered.ts'

/**
 * How long a request must be unanswered before it can count as stuck. A paused broker or a network partition delays
 * every request, and the probes detect both within this time.
 */
const noticeAfterMs = 5_000
/**
 * For this long after a broker responds again, no request counts as stuck. After a pause or a network partition, the
 * broker must work off its queue, and each connection has its own retransmission timer.
 */
const returnGraceMs = 10_000
/**
 * How long an unanswered Fetch sets `blocksStops` while it is unknown whether the Fetch is blocked in the broker or was
 * lost in the network. After this time the gate (the per-broker request limiter) normally abandons the Fetch, and the
 * next one shows whether it was only lost.
 */
const fetchUncertaintyMs = 300_000

const inOffsetsLane: ReadonlySet<RequestSubject> = new Set(offsetsLaneSubjects)

/**
 * A broker's oldest unanswered request. A Fetch is chosen only if there is no other request, because it may have been
 * lost long ago.
 */
export interface Unanswered extends Pick<UnansweredRequest, 'subject' | 'since'> {
  /** The broker has kept responding to probes, so neither a pause nor a network partition explains the wait. */
  readonly isNoticed: boolean
  /** `isNoticed` holds, and it is confirmed that the request was not simply lost in the network. */
  readonly isStuck: boolean
  /**
   * The request is an unconfirmed Fetch, which by itself says nothing about the broker. A Fetch is not retried, so a
   * lost one can stay unanswered for a day.
   */
  readonly isLoneFetch: boolean
  /** Whether the broker must not be relied on to take over partitions or replicas. */
  readonly blocksStops: boolean
  /**
   * When the request became `isNoticed` (`mono` ms). Undefined before that, and for a Fetch. A request counts as stuck
   * only once it is confirmed, usually by an unanswered repeat. The wait of the fault `broker_degraded` counts from
   * this earlier time, so that the repeat does not delay the alert.
   */
  readonly heldSince: number | undefined
  /** This request or another one keeps the exporter from reading the broker's offsets. */
  readonly hidesOffsets: boolean
  /**
   * An unanswered request keeps the exporter from reading the groups that the broker coordinates. Before Kafka 4.1,
   * `hidesOffsets` hides those groups too.
   */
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
