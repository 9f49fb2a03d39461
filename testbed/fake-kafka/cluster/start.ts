/** Starts a fake cluster in a child process, so that its CPU time and memory do not count as the exporter's. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { withDeadline } from '../../helpers/wait.ts'
import type { Command } from './commands.ts'

const main = fileURLToPath(new URL('main.ts', import.meta.url))
const responseTimeoutMs = 60_000

/** A fake cluster in a child process, which exits with this process. */
export interface RunningFake {
  readonly pid: number
  readonly ports: readonly number[]
  /** For each cluster, the addresses of its brokers. */
  readonly servers: readonly (readonly string[])[]
  /** Resolves when the command has been executed. `cluster` is an index into `servers`. */
  send(command: Command, cluster?: number): Promise<Readonly<Record<string, unknown>>>
  stop(): Promise<void>
}

/** Takes the flags that `main.ts --help` lists. Rejects if the process exits before it is ready. */
export async function startFakeCluster(flags: Readonly<Record<string, string | number>>): Promise<RunningFake> {
  const args = Object.entries(flags).map(([name, value]) => `--${name}=${value}`)
  const child = spawn(process.execPath, [main, ...args], { stdio: ['pipe', 'pipe', 'inherit'] })
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  const exited = once(child, 'exit')
  const answer = async (what: string): Promise<Readonly<Record<string, unknown>>> => {
    const line = await withDeadline(what, lines.next(), responseTimeoutMs)
    if (line.done === true) throw new Error(`${what}: the fake cluster has exited`)
    return JSON.parse(line.value) as Readonly<Record<string, unknown>>
  }
  const ready = await answer('the fake cluster')
  return {
    pid: child.pid ?? 0,
    ports: ready['ports'] as readonly number[],
    servers: ready['servers'] as RunningFake['servers'],
    async send(command, cluster = 0) {
      child.stdin.write(`${cluster} ${JSON.stringify(command)}\n`)
      const response = await answer(command.do)
      if (response['ok'] !== true) throw new Error(`${command.do}: ${String(response['error'])}`)
      return response
    },
    async stop() {
      child.stdin.end()
      await exited
    },
  }
}
