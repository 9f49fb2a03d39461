import type { Writable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import { Exporter } from '../../testbed/exporter/exporter.ts'

/** The built exporter in a child process, with its whole log. */
export interface ExporterProcess {
  readonly pid: number
  log(): string
  isRunning(): boolean
  metrics(): Promise<string>
  json(path: string): Promise<unknown>
  stop(): Promise<void>
  /** Sends SIGKILL, and resolves when the process has exited. */
  kill(): Promise<void>
  /** The process's standard input; null unless it was started with `stdin: 'pipe'`. */
  readonly input: Writable | null
}

/** Resolves once the exporter listens on a free port of 127.0.0.1. */
export async function startExporter(
  flags: readonly string[],
  env: Readonly<Record<string, string>> = {},
  stdin: 'ignore' | 'pipe' = 'ignore',
  /** Runs the exporter as another user, which requires root. */
  user?: { readonly uid: number; readonly gid: number },
): Promise<ExporterProcess> {
  let log = ''
  const exporter = await Exporter.launch(flags, { env, stdin, ...user, output: (line) => (log += `${line}\n`) })
  await exporter.waitUntilReady(() => log.includes('msg=listening '), 60_000, 50)
  return {
    pid: exporter.pid,
    log: () => log,
    isRunning: () => exporter.isRunning,
    metrics: () => exporter.text('/metrics'),
    json: (path) => exporter.json(path),
    stop: async () => {
      await exporter.stop()
    },
    kill: async () => {
      await exporter.stop('SIGKILL')
    },
    input: exporter.child.stdin,
  }
}

/** Polls until `poll` returns a value other than undefined. Throws after the timeout. */
export async function eventually<T>(
  poll: () => T | undefined | Promise<T | undefined>,
  timeoutMs = 60_000,
): Promise<T> {
  const until = performance.now() + timeoutMs
  for (;;) {
    const result = await poll()
    if (result !== undefined) return result
    if (performance.now() > until) throw new Error(`no result within ${timeoutMs} ms`)
    await sleep(50)
  }
}
