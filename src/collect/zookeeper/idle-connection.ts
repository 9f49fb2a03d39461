/**
 * Detects the exit of a ZooKeeper server immediately, by holding an idle connection that has no session. The operating
 * system closes the connection when the server process exits. An open connection does not show that the server is
 * healthy, because a hung server keeps it open too.
 */
import type net from 'node:net'
import type tls from 'node:tls'
import type { Address } from '../../model/helpers/address.ts'
import { openSocket } from '../net/socket.ts'

export interface IdleConnectionSetup {
  readonly address: Address
  readonly tls: tls.ConnectionOptions | undefined
  readonly connectMs: () => number
  /** Called when the connection has closed and reconnecting fails, which means that the server is down. */
  readonly lost: () => void
  /**
   * Called if the server closed the connection before its idle timeout, but accepts a new connection. This means that
   * the server has restarted or lost its quorum.
   */
  readonly closedEarly: () => void
  readonly sent: () => void
}

/** Just under the 10 s after which ZooKeeper 3.5 and newer close a connection without a session. */
const expectedLifetimeMs = 9_000
/**
 * Stop reconnecting if two connections in a row close within this time, because some servers close every connection
 * right away.
 */
const minConnectionAgeMs = 1_000

export interface IdleConnection {
  /** Opens the connection unless it is open already. Call this whenever the server has responded. */
  keep(): void
  close(): void
}

export function idleConnection(setup: IdleConnectionSetup): IdleConnection {
  const { address, tls, connectMs, lost, closedEarly, sent } = setup
  let socket: net.Socket | undefined
  let isOpening = false
  let wasShortLived = false
  let isClosed = false

  async function open(failed: () => void, opened = (): void => undefined): Promise<void> {
    isOpening = true
    sent()
    const result = await openSocket(address, tls, connectMs())
    isOpening = false
    if (isClosed) {
      if (result.ok) result.value.destroy()
    } else if (!result.ok) failed()
    else {
      const openedAt = performance.now()
      socket = result.value
      socket.on('error', () => undefined)
      // Node notices that the peer has closed a socket only while the socket is being read.
      socket.resume()
      socket.once('close', () => onClose(performance.now() - openedAt))
      opened()
    }
  }

  function onClose(ageMs: number): void {
    socket = undefined
    const isShortLived = ageMs < minConnectionAgeMs
    const isSecond = isShortLived && wasShortLived
    wasShortLived = isShortLived
    if (isClosed || isSecond) return
    void open(lost, isShortLived || ageMs >= expectedLifetimeMs ? undefined : closedEarly)
  }

  return {
    keep(): void {
      if (socket === undefined && !isOpening && !isClosed) void open(() => undefined)
    },
    close(): void {
      isClosed = true
      socket?.destroy()
    },
  }
}
