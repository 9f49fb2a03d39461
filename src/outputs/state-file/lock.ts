/**
 * Lets only one exporter write a state file. The owner listens on a Unix socket beside the file. The kernel closes that
 * socket with the process, so no crash leaves a lock behind, and containers that share the volume see each other.
 * Processes on different hosts do not.
 */
import { once } from 'node:events'
import { lstat, rm } from 'node:fs/promises'
import { connect, createServer, type Server } from 'node:net'
import type { Clock } from '../../model/time/instant.ts'

/**
 * How long an exporter that has seen another owner waits after that owner has exited. An owner that only restarts then
 * finds its own turns in the file. systemd restarts it after 5 s.
 */
const takeoverWaitMs = 15_000

export class StateFileLock {
  readonly #path: string
  readonly #clock: Clock
  #server: Server | undefined
  #ownerSeenAt = -Infinity
  #isReleased = false

  constructor(statePath: string, clock: Clock) {
    this.#path = `${statePath}.sock`
    this.#clock = clock
  }

  /**
   * Resolves with false if the file belongs to another exporter. Never rejects: if no socket can be created, as on some
   * network file systems, the file is written without a lock.
   */
  async acquire(): Promise<boolean> {
    if (this.#server !== undefined) return true
    const isSocket = (await lstat(this.#path).catch(() => undefined))?.isSocket() === true
    if (isSocket && (await hasListener(this.#path))) this.#ownerSeenAt = this.#clock().mono
    if (this.#clock().mono - this.#ownerSeenAt < takeoverWaitMs) return false
    if (this.#isReleased) return true
    try {
      if (isSocket) await rm(this.#path)
      const server = createServer((socket) => socket.destroy()).on('error', () => undefined)
      // Any user may connect, so that an exporter that runs as another user sees the lock too.
      await once(server.listen({ path: this.#path, writableAll: true }).unref(), 'listening')
      this.#server = server
    } catch {
      // The next write tries again.
    }
    return true
  }

  /** Gives up the lock for good. */
  async release(): Promise<void> {
    this.#isReleased = true
    if (this.#server === undefined) return
    // Closing removes the socket's file on the event loop, so first wait until the disk responds.
    await lstat(this.#path).catch(() => undefined)
    this.#server.close()
  }
}

/** A connection to a Unix socket never waits. It fails with EAGAIN if the listener is paused and its queue is full. */
async function hasListener(path: string): Promise<boolean> {
  const probe = connect({ path })
  try {
    await once(probe, 'connect')
    return true
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EAGAIN'
  } finally {
    probe.destroy()
  }
}
