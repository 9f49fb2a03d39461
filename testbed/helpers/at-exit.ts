/**
 * Runs clean-up actions when this process exits, including on an uncaught error, Ctrl-C and SIGTERM. SIGKILL bypasses
 * them.
 */

type Undo = () => void

const undos = new Set<Undo>()
let deferred: ((signal: NodeJS.Signals) => void) | undefined
const SIGNALS = { SIGHUP: 1, SIGINT: 2, SIGTERM: 15 } as const

/** Registers an action that runs synchronously at exit. Returns a function that unregisters it. */
export function atExit(undo: Undo): () => void {
  if (undos.size === 0) listen()
  undos.add(undo)
  return () => {
    undos.delete(undo)
    if (undos.size === 0) unlisten()
  }
}

function listen(): void {
  process.on('exit', undoAll)
  for (const signal of Object.keys(SIGNALS)) process.on(signal, exitOnSignal)
}

/** Restores the default signal handling when no clean-up action is left. */
function unlisten(): void {
  process.off('exit', undoAll)
  for (const signal of Object.keys(SIGNALS)) process.off(signal, exitOnSignal)
}

/** Passes signals to `to` instead of exiting, until the returned function is called. */
export function deferSignals(to: (signal: NodeJS.Signals) => void): () => void {
  deferred = to
  return () => (deferred = undefined)
}

function exitOnSignal(signal: keyof typeof SIGNALS): void {
  if (deferred === undefined) process.exit(128 + SIGNALS[signal])
  deferred(signal)
}

function undoAll(): void {
  // Run the newest action first, so that processes are killed before their directories and namespaces are removed.
  for (const undo of [...undos].reverse()) {
    try {
      undo()
    } catch (error) {
      console.error('testbed: clean-up:', error instanceof Error ? error.message : error)
    }
  }
  undos.clear()
}
