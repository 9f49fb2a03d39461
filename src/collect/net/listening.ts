/** Tests whether a server runs without sending it a byte, so that it has nothing to reject or to log. */
import type { Address } from '../../model/helpers/address.ts'
import { deadline } from './deadline.ts'
import { openSocket } from './socket.ts'

/** How long the connection is held open. A proxy without servers closes it sooner. */
const maxHoldMs = 250

/**
 * Whether the server keeps a new connection open, and closes it once the exporter has closed its side. The kernel also
 * accepts connections for a paused process, but never closes them. `deadlineMs` applies to each step.
 */
export async function isListening(address: Address, deadlineMs: number): Promise<boolean> {
  const opened = await openSocket(address, undefined, deadlineMs)
  if (!opened.ok) return false
  const socket = opened.value.unref().resume()
  const closed = new Promise<true>((resolve) => socket.once('close', () => resolve(true)))
  try {
    if (await deadline(closed, Math.min(maxHoldMs, deadlineMs / 4))) return false
    socket.end()
    return (await deadline(closed, deadlineMs)) ?? false
  } finally {
    socket.destroy()
  }
}
