/**
 * Signal handling. This file imports no other exporter code, so that main.ts can handle SIGHUP before it loads the
 * rest.
 */

/**
 * Registers the function that handles each SIGHUP. If a SIGHUP has already arrived, the function is called immediately.
 */
export type OnHangup = (handle: () => void) => void

/**
 * Keeps SIGHUP from terminating the process. Operators and logrotate send it to request a reload, as they do with
 * Prometheus.
 */
export function surviveHangups(): OnHangup {
  let isPending = false
  let handle = (): void => {
    isPending = true
  }
  process.on('SIGHUP', () => handle())
  surviveClosedTerminal()
  return (handleHangup) => {
    handle = handleHangup
    if (isPending) handle()
  }
}

/**
 * Closing the terminal sends SIGHUP, which only causes a reload, so the process keeps running. Writes to the closed
 * terminal then fail, and this function ignores those errors.
 */
function surviveClosedTerminal(): void {
  process.stderr.on('error', () => undefined)
}

/**
 * Resolves on the first SIGTERM or SIGINT, for a graceful shutdown. A second signal exits immediately with `exitCode`.
 */
export function stopSignal(exitCode: number): Promise<NodeJS.Signals> {
  return new Promise((resolve) => {
    let isStopping = false
    const receive = (signal: NodeJS.Signals): void => {
      if (isStopping) process.exit(exitCode)
      isStopping = true
      resolve(signal)
    }
    process.on('SIGTERM', receive)
    process.on('SIGINT', receive)
  })
}
