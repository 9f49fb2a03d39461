/** Measures the network latency to a cluster, before any source runs. */
import { Connection, type ConnectionOptions } from '../kafka/connection.ts'
import { maxResponseMs, slowResponseMs } from '../../model/facts/response-times.ts'
import type { Address } from '../../model/helpers/address.ts'
import { success, type Result } from '../../model/helpers/result.ts'
import { deadline, unblockedNow } from '../net/deadline.ts'
import { firstAnswer } from '../net/first-answer.ts'

/** The exporter's deadlines are ample while a new connection gets its first response within this time. */
const nearbyMs = 300

export interface NetworkLink {
  /** The factor by which all timeouts are longer than for a nearby cluster. At least 1. */
  readonly slowness: number
  /** No bootstrap server responded, and at least one timed out. */
  readonly isSilent: boolean
  /**
   * How long the first response took, in ms, if that was slow. It counts from the TCP connection, so that a slow name
   * server is not blamed on Kafka. A response or a TLS handshake that ends after the measurement sets it later.
   */
  slowMs?: number
}

/**
 * Times the first response of any bootstrap server. A slow TLS handshake counts as that response. A prompt one does
 * not, because it may come from a proxy whose brokers hang.
 */
export async function measureLink(
  servers: readonly Address[],
  options: ConnectionOptions,
  timeoutMs: number,
): Promise<NetworkLink> {
  if (timeoutMs <= 0) return { slowness: 1, isSilent: true }
  const startedAt = unblockedNow()
  const elapsedMs = (): number => unblockedNow() - startedAt
  let failures = 0
  let link: NetworkLink | undefined = undefined
  /** Resolves with the time from the TCP connection to the server's first response, in ms. */
  const greet = async (address: Address): Promise<Result<number>> => {
    let acceptedAt = startedAt
    const serverMs = (): number => unblockedNow() - acceptedAt
    const accepted = (): void => void (acceptedAt = unblockedNow())
    const respondedLate = (): void => {
      if (link?.isSilent === true && serverMs() > slowResponseMs) link.slowMs ??= serverMs()
    }
    const connected = await Connection.connect(address, options, { accepted, securedLate: respondedLate }, timeoutMs)
    const hasResponded = options.tls !== undefined && serverMs() > slowResponseMs
    const greeted =
      !connected.ok || hasResponded ? connected : await connected.value.handshake(Math.max(timeoutMs, maxResponseMs))
    if (greeted.ok) respondedLate()
    if (connected.ok) connected.value.destroy()
    if (!greeted.ok && !['timeout', 'hung'].includes(greeted.failure.reason)) failures++
    return greeted.ok ? success(serverMs()) : greeted
  }
  const first = await deadline(firstAnswer(servers, 0, greet), timeoutMs)
  link = {
    isSilent: first === undefined && failures < servers.length,
    slowness: first === undefined ? 1 : Math.max(1, elapsedMs() / nearbyMs),
    ...(first !== undefined && first.answer > slowResponseMs && { slowMs: first.answer }),
  }
  return link
}
