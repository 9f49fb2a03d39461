import type { Address } from '../../src/model/helpers/address.ts'
import type { Failure, Result } from '../../src/model/helpers/result.ts'
import { Connection, type ConnectionOptions } from '../../src/collect/kafka/connection.ts'
import { metadataCall } from '../../src/collect/kafka/metadata.ts'
import type { ClusterMetadata } from '../../src/model/facts/topology.ts'
import { valueOf } from './results.ts'

export const plain: ConnectionOptions = { clientId: 'test', tls: undefined, authenticator: undefined }

/** A timeout that no test should reach, even on a slow machine. */
export const longTimeoutMs = 20_000

/** Records the events of a connection. */
export class EventLog {
  readonly sent: string[] = []
  readonly closed: Failure[] = []
  readonly events = {
    sent: (api: string) => void this.sent.push(api),
    closed: (failure: Failure) => void this.closed.push(failure),
  }
}

export async function opened(address: Address, eventLog = new EventLog(), options = plain): Promise<Connection> {
  return valueOf(await Connection.open(address, options, eventLog.events, longTimeoutMs))
}

export function askMetadata(connection: Connection, deadlineMs = longTimeoutMs): Promise<Result<ClusterMetadata>> {
  const call = metadataCall(connection.versions, 'none')
  if (call === undefined) throw new Error('no common version')
  return connection.request(call, deadlineMs)
}

/** Returns the result of `work`, and how many ms it took. */
export async function timed<T>(work: Promise<T>): Promise<{ readonly result: T; readonly ms: number }> {
  const startedAt = performance.now()
  const result = await work
  return { result, ms: performance.now() - startedAt }
}

/** Counts the active timers and sockets of this process. */
export function openHandles(): number {
  return process
    .getActiveResourcesInfo()
    .filter((name) => /^(Timeout|TCPSocketWrap|TCPConnectWrap|TLSWrap)$/.test(name)).length
}
