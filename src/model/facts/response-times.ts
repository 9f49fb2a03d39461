/**
 * How deadlines and maximum ages follow a server's response time. An overloaded server answers every request, seconds
 * late, and Kafka's clients wait for it. So the exporter lengthens ("stretches") its deadlines for such a server, and
 * only this file computes by how much. Times are in ms.
 *
 *     function              is for                      prompt server   with responses of 2.5 s
 *     responseDeadlineMs    one response                usual           10 s
 *     expectedWithinMs      a verdict of "not known"    never           5 s
 *     stretchedWaitMs       a few round trips           usual           usual + 10 s
 *     stretchedNoticeMs     a change to be reported     usual           usual + 30 s
 *     stretchedDeadlineMs   a poll                      usual*          usual + 54 s
 *     stretchedMaxAgeMs     a reading, over two polls   usual*          usual + 108 s
 *
 * (*) Polls take many round trips, so these two begin to stretch at `ampleResponseMs`.
 */

/** A server that needs longer than this for a probe is slow. */
export const slowResponseMs = 1_000
/** The default of request.timeout.ms. Clients give up on a slower response, so nothing stretches any further. */
export const maxResponseMs = 30_000
/** The longest wait for one response. It leaves a margin above `maxResponseMs`. */
export const maxResponseDeadlineMs = 35_000
/** The usual deadlines of polls are ample up to this response time. */
const ampleResponseMs = 250
/** A response may take this many times as long as the recent ones, because the length of a queue varies. */
const responseTolerance = 4
/**
 * The number of round trips that a poll's deadline allows for. It covers the poll's own requests, and those of other
 * sources that are queued ahead in a shared lane (a connection slot to the broker).
 */
const roundTripsPerPoll = 24

/** The deadline for one response. A prompt server keeps the usual deadline. */
export function responseDeadlineMs(usualMs: number, responseMs: number): number {
  if (responseMs <= slowResponseMs) return usualMs
  return Math.max(usualMs, Math.min(responseTolerance * responseMs, maxResponseDeadlineMs))
}

/**
 * How long a slow server's response, or a commit that needs the server, can be awaited without doubt. From then until
 * the deadline, it is not known whether the server is only slow or has stopped. A prompt server has no such period,
 * because its deadlines are short.
 */
export function expectedWithinMs(responseMs: number): number {
  return responseMs <= slowResponseMs ? Infinity : 2 * responseMs
}

/** How long to wait for something that takes a few round trips, such as the replication of a record. */
export function stretchedWaitMs(usualMs: number, responseMs: number): number {
  return usualMs + responseDeadlineMs(0, responseMs)
}

/**
 * The deadline for one response in a lane. It is 5 s longer once the lane has seen a response of over 30 s, because a
 * remote authorizer can need 35 s for the metadata of all topics.
 */
export function laneDeadlineMs(usualMs: number, responseMs: number): number {
  const marginMs = maxResponseDeadlineMs - maxResponseMs
  const hasSeenLonger = responseMs > maxResponseMs
  return responseDeadlineMs(usualMs, responseMs) + (hasSeenLonger ? marginMs : 0)
}

/** The deadline for a poll, or for a part of one that takes several round trips. */
export function stretchedDeadlineMs(usualMs: number, responseMs: number): number {
  return usualMs + extraMs(responseMs)
}

/**
 * How long a slow server may need to report a change. It allows for the request under way, a new connection, and the next
 * request.
 */
export function stretchedNoticeMs(usualMs: number, responseMs = 0): number {
  return usualMs + 3 * responseDeadlineMs(0, responseMs)
}

/** The maximum age of a reading. Its age counts from the start of its poll, so it has to last through two polls. */
export function stretchedMaxAgeMs(usualMs: number, responseMs: number): number {
  return usualMs + 2 * extraMs(responseMs)
}

/**
 * Scales a slow server's response time up, so that the deadline of a poll has room for this many requests. Each request
 * counts four times: twice because other sources share its lane, and twice because its step gets half of the poll's time.
 */
export function responseMsForMany(responseMs: number, requests: number): number {
  return responseMs <= slowResponseMs ? responseMs : responseMs * Math.max(1, (4 * requests) / roundTripsPerPoll)
}

function extraMs(responseMs: number): number {
  return Math.round(roundTripsPerPoll * Math.max(0, Math.min(responseMs, maxResponseMs) - ampleResponseMs))
}

/** The response times of a broker that exceed `slowResponseMs`, in whole tenths of a second. */
export interface SlowResponses {
  /** The longest of its last three probes. */
  readonly probeMs?: number
  /** The longest of its last three responses to a request for offsets. */
  readonly offsetsMs?: number
}

/**
 * A broker's slow response times, or undefined if both are prompt. The times are rounded, so that jitter does not count
 * as a change.
 */
export function slowResponses(probeMs: number, offsetsMs: number): SlowResponses | undefined {
  if (Math.max(probeMs, offsetsMs) <= slowResponseMs) return undefined
  const rounded = (ms: number): number => Math.ceil(ms / 100) * 100
  return {
    ...(probeMs > slowResponseMs && { probeMs: rounded(probeMs) }),
    ...(offsetsMs > slowResponseMs && { offsetsMs: rounded(offsetsMs) }),
  }
}
