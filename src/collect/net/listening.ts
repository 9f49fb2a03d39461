/** Tests whether a server is running. No byte is sent, so the server has nothing to reject or to log. */
import type { Address } from '../../model/helpers/address.ts'
import { isLocalLimit } from '../../model/helpers/result.ts'
import { deadline } from './deadline.ts'
import { openSocket } from './socket.ts'

/**
 * How long the connection is held open, unless the server is slow to close. A proxy whose servers are down closes it
 * within this time.
 */
const usualHoldMs = 250

/**
 * Whether the server keeps a new connection open, and closes it once the exporter has closed its side. The kernel also
 * accepts connections for a paused process, but never closes them. `deadlineMs` applies to each step.
 *
 * `closedAfterMs` is how long the server took to close an earlier connection. The connection is held for twice as long,
 * because a proxy may try to reach its dead server for a while before it closes. Resolves with undefined if the exporter
 * could not open a socket.
 */
export async function isListening(
  address: Address,
  deadlineMs: number,
  closedAfterMs = 0,
): Promise<boolean | undefined> {
  const opened = await openSocket(address, undefined, deadlineMs)
  if (!opened.ok) return isLocalLimit(opened.failure) ? undefined : false
  const socket = opened.value.unref().resume()
  const closed = new Promise<true>((resolve) => socket.once('close', () => resolve(true)))
  try {
    const holdMs = Math.max(Math.min(usualHoldMs, deadlineMs / 4), 2 * closedAfterMs)
    if (await deadline(closed, holdMs)) return false
    socket.end()
    return (await deadline(closed, deadlineMs)) ?? false
  } finally {
    socket.destroy()
  }
}
