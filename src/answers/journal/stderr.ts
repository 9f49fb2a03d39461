/** Writes log lines to stderr without ever waiting for its reader, because a blocked write would stop the exporter. */
import { constants, openSync } from 'node:fs'
import { isatty } from 'node:tty'
import { pino } from 'pino'

/** How much is kept for a reader that is behind. Further lines are dropped. */
const maxBufferedBytes = 512 * 1024
const retryMs = 100
/**
 * How long an exiting process waits for the reader to take the last lines. pino retries every 100 ms and a pipe holds
 * 64 KiB, so this is enough for a full buffer.
 */
const maxExitWaitMs = 2_000

/** Returns the function that writes a line. `onDropped` is called once the reader has caught up after a loss. */
export function stderrWriter(onDropped: (lines: number) => void): (line: string) => void {
  let waitsUntil = -Infinity
  const stderr = pino.destination({
    fd: nonBlockingStderr(),
    sync: true,
    maxLength: maxBufferedBytes,
    retryEAGAIN: () => performance.now() < waitsUntil,
  })
  let retry: NodeJS.Timeout | undefined
  let dropped = 0
  let lastDropped = ''
  const flush = (): void => {
    clearTimeout(retry)
    retry = undefined
    process.off('exit', flushAtExit)
    // An empty write sends the buffered lines. If that fails, the handler below sets `retry` again.
    stderr.write('')
    if (dropped === 0 || isBehind()) return
    const lines = dropped
    dropped = 0
    onDropped(lines)
  }
  const isBehind = (): boolean => retry !== undefined
  stderr.on('drop', (line: string) => {
    dropped++
    lastDropped = line
  })
  const flushAtExit = (): void => {
    waitsUntil = performance.now() + maxExitWaitMs
    // The last line says why the process exits, so it is written even if it did not fit into the buffer.
    const last = dropped > 0 ? lastDropped : ''
    if (last !== '') dropped--
    flush()
    stderr.write(last)
  }
  stderr.on('error', () => {
    if (isBehind()) return
    retry = setTimeout(flush, retryMs).unref()
    process.on('exit', flushAtExit)
  })
  return (line) => void stderr.write(line)
}

/**
 * Node makes a pipe or a socket non-blocking when `process.stderr` is first used. A terminal stays blocking, and Ctrl-S
 * stops it, so a terminal is opened again.
 */
function nonBlockingStderr(): number {
  const { fd } = process.stderr
  try {
    return isatty(fd) ? openSync('/dev/stderr', constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY) : fd
  } catch {
    return fd
  }
}
