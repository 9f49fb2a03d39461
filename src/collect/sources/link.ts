/** Measures the network latency to a cluster, before any source runs. */
import { Connection, type ConnectionOptions } from '../kafka/connection.ts'
import type { Address } from '../../model/helpers/address.ts'
import type { Result } from '../../model/helpers/result.ts'
import { deadline, unblockedNow } from '../net/deadline.ts'
import { firstAnswer } from '../net/first-answer.ts'

/** The exporter's deadlines are ample while a new connection gets its first response within this time. */
const nearbyMs = 300

export interface NetworkLink {
  /** The factor by which all waits are longer than for a nearby cluster. At least 1. */
  readonly slowness: number
  /** No bootstrap server responded, and at least one timed out. */
  readonly isSilent: boolean
}

/** Times the first response of any bootstrap server. */
export async function measureLink(
  servers: readonly Address[],
  options: ConnectionOptions,
  timeoutMs: number,
): Promise<NetworkLink> {
  if (timeoutMs <= 0) return { slowness: 1, isSilent: true }
  const startedAt = unblockedNow()
  let failures = 0
  const greet = async (address: Address): Promise<Result<Connection>> => {
    const opened = await Connection.open(address, options, {}, timeoutMs)
    if (opened.ok) opened.value.destroy()
    else if (!['timeout', 'hung'].includes(opened.failure.reason)) failures++
    return opened
  }
  const first = await deadline(firstAnswer(servers, 0, greet), timeoutMs)
  const isSilent = first === undefined && failures < servers.length
  return { isSilent, slowness: first === undefined ? 1 : Math.max(1, (unblockedNow() - startedAt) / nearbyMs) }
}
