import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { tally, type Tally } from './lines.ts'

export interface Drill {
  readonly name: string
  /** A key of `styles` in writer.ts. */
  readonly style: string
  readonly rotateEveryMs: number
  /** The path or glob to follow. The default is `server.log`. */
  readonly pattern?: string
  /** What happens to the reader while the writer writes. */
  readonly disturb?: 'pause' | 'terminate' | 'kill'
}

export interface Outcome extends Tally {
  readonly rotations: number
  readonly truncations: number
  /** The stderr of the child processes. */
  readonly stderr: string
}

export const drills: readonly Drill[] = [
  { name: 'rename', style: 'rename', rotateEveryMs: 500 },
  { name: 'rename, followed as server.log*', style: 'rename', rotateEveryMs: 500, pattern: 'server.log*' },
  { name: 'rename, gap of 200 ms', style: 'rename, gap', rotateEveryMs: 500 },
  { name: 'rename, written on for 200 ms', style: 'rename, written on', rotateEveryMs: 500 },
  { name: 'names shifted (.1 to .2 ...)', style: 'shift', rotateEveryMs: 500 },
  { name: 'daily', style: 'daily', rotateEveryMs: 500 },
  { name: 'logrotate, delaycompress', style: 'logrotate, delaycompress', rotateEveryMs: 1_000 },
  { name: 'logrotate, copytruncate', style: 'logrotate, copytruncate', rotateEveryMs: 1_000 },
  { name: '10 rotations a second', style: 'rename', rotateEveryMs: 95 },
  { name: '10 rotations a second, names shifted', style: 'shift', rotateEveryMs: 95 },
  { name: 'copytruncate', style: 'copytruncate', rotateEveryMs: 500 },
  { name: 'copytruncate, 20 ms written on', style: 'copytruncate, written on', rotateEveryMs: 500 },
  { name: 'unlink', style: 'unlink', rotateEveryMs: 500 },
  { name: 'reader paused (SIGSTOP)', style: 'rename', rotateEveryMs: 400, disturb: 'pause' },
  { name: 'reader restarted (SIGTERM)', style: 'rename', rotateEveryMs: 400, disturb: 'terminate' },
  { name: 'reader restarted (SIGKILL)', style: 'rename', rotateEveryMs: 400, disturb: 'kill' },
]

/** Runs a writer and a reader as child processes, until all lines are read or no more arrive. */
export async function run(drill: Drill, linesPerSecond: number, seconds: number): Promise<Outcome> {
  const directory = mkdtempSync(join(tmpdir(), 'rotation-'))
  const received = join(directory, 'received')
  writeFileSync(received, '')
  const logs = mkdtempSync(join(directory, 'logs-'))
  const started: Child[] = []
  const child = (script: string, ...args: readonly string[]): Child => {
    const spawned = new Child(script, args)
    started.push(spawned)
    return spawned
  }
  const read = (): Child =>
    child('reader', join(logs, drill.pattern ?? 'server.log'), received, join(directory, 'positions'))
  try {
    let reader = read()
    await reader.waitForOutput('reading')
    const settings = [drill.style, linesPerSecond, seconds, drill.rotateEveryMs].map(String)
    const writer = child('writer', join(logs, 'server.log'), received, ...settings)
    await waitForFirstLine(received)
    await writer.waitForExit((seconds * 1000) / 3, false)
    if (drill.disturb === 'pause') {
      reader.signal('SIGSTOP')
      await sleep((seconds * 1000) / 3)
      reader.signal('SIGCONT')
    } else if (drill.disturb !== undefined) {
      reader.signal(drill.disturb === 'kill' ? 'SIGKILL' : 'SIGTERM')
      await reader.waitForExit(60_000, true)
      // SIGKILL can cut the reader's own write short. That half line is not the follower's, and is read again.
      if (drill.disturb === 'kill') truncateSync(received, readFileSync(received).lastIndexOf('\n') + 1)
      await sleep((seconds * 1000) / 4)
      reader = read()
      await reader.waitForOutput('reading')
    }
    await writer.waitForExit(seconds * 1000 + 60_000, true)
    await settled(received, Number(writer.out))
    reader.signal('SIGTERM')
    await reader.waitForExit(60_000, true)
    const [file] = JSON.parse(reader.out.split('\n').at(-2) ?? '[]') as { rotations: number; truncations: number }[]
    const counted = { rotations: file?.rotations ?? 0, truncations: file?.truncations ?? 0 }
    const said = started.map(({ err }) => err).join('')
    return { ...tally(Number(writer.out), readFileSync(received, 'utf8')), ...counted, stderr: said }
  } finally {
    for (const spawned of started) spawned.signal('SIGKILL')
    rmSync(directory, { recursive: true, force: true })
  }
}

class Child {
  readonly #process: ChildProcess
  readonly #ended: Promise<unknown>
  out = ''
  err = ''

  constructor(script: string, args: readonly string[]) {
    const path = join(import.meta.dirname, `${script}.ts`)
    this.#process = spawn(process.execPath, [path, ...args], { stdio: ['ignore', 'pipe', 'pipe'] })
    this.#process.stdout?.on('data', (chunk: Buffer) => (this.out += chunk.toString()))
    this.#process.stderr?.on('data', (chunk: Buffer) => (this.err += chunk.toString()))
    this.#ended = once(this.#process, 'close')
  }

  async waitForOutput(what: string): Promise<void> {
    const end = performance.now() + 60_000
    while (!this.out.includes(what)) {
      if (performance.now() > end) throw new Error(`the child did not print ${what}: ${this.err}`)
      await sleep(20)
    }
  }

  signal(signal: NodeJS.Signals): void {
    if (this.#process.exitCode === null && this.#process.signalCode === null) this.#process.kill(signal)
  }

  async waitForExit(withinMs: number, must: boolean): Promise<void> {
    const ended = await Promise.race([this.#ended.then(() => true), sleep(withinMs, false, { ref: false })])
    if (must && !ended) throw new Error(`the child did not exit: ${this.err}`)
  }
}

async function waitForFirstLine(received: string): Promise<void> {
  const end = performance.now() + 60_000
  while (statSync(received).size === 0) {
    if (performance.now() > end) throw new Error('nothing is read')
    await sleep(20)
  }
}

/** Waits until every line has arrived, or none has for five seconds, which is longer than any delay in the follower. */
async function settled(received: string, written: number): Promise<void> {
  let [size, since] = [-1, performance.now()]
  while (performance.now() - since < 5_000) {
    const now = statSync(received).size
    if (now !== size) [size, since] = [now, performance.now()]
    if (tally(written, readFileSync(received, 'utf8')).lost === 0) return
    await sleep(300)
  }
}
