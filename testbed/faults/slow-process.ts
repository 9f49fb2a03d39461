/** Slows a server down by stopping and continuing its process in a quick rhythm, as CPU throttling does. */
import type { Actor } from '../servers/acts.ts'

/** Long enough to answer what has queued up, so that the server stays registered and in sync. */
const RUN_MS = 50

/** Lasts across restarts of the server, until the returned function is called. */
export function slowDown(server: Pick<Actor, 'pid' | 'isPaused'>, pauseMs: number): () => void {
  let timer: NodeJS.Timeout
  const signal = (name: NodeJS.Signals): void => {
    // A server that was paused on purpose stays paused.
    if (server.pid !== undefined && !server.isPaused) process.kill(server.pid, name)
  }
  const halt = (): void => {
    signal('SIGSTOP')
    timer = setTimeout(proceed, pauseMs)
  }
  const proceed = (): void => {
    signal('SIGCONT')
    timer = setTimeout(halt, RUN_MS)
  }
  halt()
  return () => {
    clearTimeout(timer)
    signal('SIGCONT')
  }
}
