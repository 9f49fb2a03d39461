/** Starts, stops, kills and pauses the process of one server. */
import { spawn, type ChildProcess } from 'node:child_process'
import { closeSync, openSync, readFileSync, statSync } from 'node:fs'
import { recordProcess } from './ledger.ts'
import { PermanentFailure, waitUntil } from '../helpers/wait.ts'

const START_DEADLINE_MS = 180_000
const STOP_DEADLINE_MS = 180_000
const KILL_DEADLINE_MS = 60_000

export interface ServerSpec {
  /** The unit's name, such as `kafka1`. */
  readonly name: string
  readonly command: string
  readonly args: readonly string[]
  /** The cluster's directory, in which the process is recorded. */
  readonly directory: string
  readonly outputFile: string
  readonly isReady: () => Promise<boolean>
}

export class StartFailure extends Error {
  readonly output: string
  constructor(message: string, output: string) {
    super(message)
    this.output = output
  }
}

/** One server across restarts: each start is a new process on the same data directory. */
export class ServerProcess {
  readonly #spec: ServerSpec
  #child: ChildProcess | undefined
  #isPaused = false
  /** A killed process that may still wait for its disk. */
  #abandoned: ChildProcess | undefined

  constructor(spec: ServerSpec) {
    this.#spec = spec
  }

  get pid(): number | undefined {
    return this.#child?.pid
  }

  get isRunning(): boolean {
    return this.#child !== undefined
  }

  get isPaused(): boolean {
    return this.#isPaused
  }

  async start(): Promise<void> {
    const { name, outputFile, isReady } = this.#spec
    if (this.isRunning) throw new Error(`${name} is running already`)
    if (this.#abandoned !== undefined)
      await waitUntil(`the killed ${name} to exit`, () => this.#abandoned === undefined, KILL_DEADLINE_MS, 20)
    const before = sizeOf(outputFile)
    const child = this.#spawn()
    const ready = async (): Promise<boolean> => {
      if (this.#child !== child) throw new PermanentFailure()
      return isReady()
    }
    try {
      await waitUntil(`${name} to accept connections`, ready, START_DEADLINE_MS)
    } catch (error) {
      const output = readFileSync(outputFile).subarray(before).toString()
      const what = error instanceof PermanentFailure ? `${name} exited during start-up` : (error as Error).message
      throw new StartFailure(
        `${what}; the end of ${outputFile}:\n${output.trimEnd().split('\n').slice(-15).join('\n')}`,
        output,
      )
    }
  }

  async stop(): Promise<void> {
    if (this.#isPaused) throw new Error(`${this.#spec.name} is paused and cannot handle SIGTERM: resume or kill it`)
    await this.#end('SIGTERM', STOP_DEADLINE_MS)
  }

  async kill(): Promise<void> {
    await this.#end('SIGKILL', KILL_DEADLINE_MS)
  }

  /** Sends SIGKILL without waiting for the exit, which a hung disk delays. */
  abandon(): void {
    const child = this.#running()
    child.once('exit', () => (this.#abandoned = undefined)).kill('SIGKILL')
    this.#abandoned = child
    this.#child = undefined
    this.#isPaused = false
  }

  pause(): void {
    this.#running().kill('SIGSTOP')
    this.#isPaused = true
  }

  resume(): void {
    if (!this.#isPaused) throw new Error(`${this.#spec.name} is not paused`)
    this.#running().kill('SIGCONT')
    this.#isPaused = false
  }

  #running(): ChildProcess {
    if (this.#child === undefined) throw new Error(`${this.#spec.name} is not running`)
    return this.#child
  }

  #spawn(): ChildProcess {
    const { command, args, directory, outputFile } = this.#spec
    const output = openSync(outputFile, 'a')
    // Detach the server, so that Ctrl-C reaches only the testbed process, which then kills the servers itself.
    const child = spawn(command, args, { cwd: directory, detached: true, stdio: ['ignore', output, output] })
    closeSync(output)
    if (child.pid !== undefined) recordProcess(directory, child.pid)
    this.#child = child
    this.#isPaused = false
    const gone = (): void => {
      if (this.#child === child) this.#child = undefined
    }
    child.once('exit', gone).once('error', gone)
    return child
  }

  async #end(signal: NodeJS.Signals, deadlineMs: number): Promise<void> {
    const child = this.#running()
    child.kill(signal)
    await waitUntil(`${this.#spec.name} to exit after ${signal}`, () => this.#child !== child, deadlineMs, 20)
    this.#isPaused = false
  }
}

function sizeOf(file: string): number {
  return statSync(file, { throwIfNoEntry: false })?.size ?? 0
}
