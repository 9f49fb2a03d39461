/**
 * Decides whether a node's network worked at a given time. Any response from another machine shows that it did, even a
 * refused connection.
 */
import { isTimeout, type TimedEvent } from '../parsed-logs.ts'
import type { ProcessResolver } from './processes.ts'
import { between } from './by-time.ts'

export interface Connectivity {
  /** Whether this node got a response from another machine in the period. */
  gotResponse(id: number, from: number, until: number): boolean
  /** Whether any other node got a response in the period. */
  otherGotResponse(id: number, from: number, until: number): boolean
}

/**
 * Retries faster than this mean that the connections were refused. Kafka logs the same message for a refused connection
 * and for a missing route, so only the interval distinguishes them. A refused connection is retried after one second.
 * Without a route, each attempt fails after three seconds, when ARP times out.
 */
const maxRefusedRetryMs = 2000
const minRetries = 3

/** A node needs at least this long to notice that it is cut off. The value is KRaft's shortest timeout. */
const detectionDelayMs = 2000

const connectEvents: ReadonlySet<string> = new Set([
  'kafka_peer_unreachable',
  'zk_peer_unreachable',
  'zkc_connected',
  'zkc_reconnect',
  'zkc_socket_error',
])

export function connectivityOf(events: readonly TimedEvent[], processes: ProcessResolver): Connectivity {
  const responses = Map.groupBy(
    events.filter((event) => connectEvents.has(event.event) && isResponse(event, processes)),
    (event) => processes.writerOf(event),
  )
  const isIn = (list: readonly TimedEvent[], from: number, until: number): boolean =>
    between(list, from - detectionDelayMs, until).length > 0
  return {
    gotResponse: (id, from, until) => isIn(responses.get(id) ?? [], from, until),
    otherGotResponse: (id, from, until) =>
      [...responses].some(([other, list]) => other !== id && isIn(list, from, until)),
  }
}

function isResponse(line: TimedEvent, processes: ProcessResolver): boolean {
  const { event, at, lastAt, repeats, fields } = line
  const self = processes.writerOf(line)
  if (self === undefined) return false
  const { peer, address = '', reason } = fields
  if (event === 'kafka_peer_unreachable')
    return peer !== self && repeats >= minRetries && lastAt - at < repeats * maxRefusedRetryMs
  if (reason !== undefined && isTimeout(reason)) return false
  return event === 'zk_peer_unreachable' || !processes.mayBeAt(address, self)
}
