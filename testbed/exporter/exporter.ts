/** Launches the built exporter, or another exporter to compare it with, as a process that ends with this one. */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, closeSync, existsSync, openSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { atExit } from '../helpers/at-exit.ts'
import { stepDirectory } from '../helpers/evidence.ts'
import { recordProcess } from '../servers/ledger.ts'
import { freePorts } from '../helpers/ports.ts'
import { run, type Finished } from '../helpers/run.ts'
import { PermanentFailure, waitUntil, withDeadline } from '../helpers/wait.ts'

const STOP_DEADLINE_MS = 60_000
const COMMAND_DEADLINE_MS = 150_000
const REQUEST_DEADLINE_MS = 60_000
const KEPT_LINES = 200

export const mainOf = (checkout: string): string => join(checkout, 'dist/main.js')

/** `npm run record` sets TESTBED_EXPORTER to a build that records its inputs. */
export const BUILT = mainOf(process.env['TESTBED_EXPORTER'] ?? join(import.meta.dirname, '../..'))

/** The command that runs a build with this Node. Throws if it is not built. */
export function commandOf(main = BUILT): readonly [string, string] {
  if (!existsSync(main)) throw new Error(`${main} is missing: run \`npm run build\` first`)
  return [process.execPath, main]
}

/** Runs a subcommand, such as `check`, to its end. */
export function runSubcommand(args: readonly string[], deadlineMs = 60_000): Promise<Finished> {
  return run(process.execPath, [BUILT, ...args], { deadlineMs, env: inheritedEnv() })
}

/** The environment without KAFKA_HA_* variables. The exporter reads those as settings, and exits on an unknown one. */
function inheritedEnv(): NodeJS.ProcessEnv {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('KAFKA_HA_')))
}

export interface LaunchOptions {
  /** The name in messages and reports. */
  readonly name?: string
  /** The command that precedes the flags. A wrapper must `exec` the exporter, so that the pid is the exporter's. */
  readonly command?: readonly string[] | undefined
  /** A port of 127.0.0.1. Default: a free one. */
  readonly port?: number | undefined
  /** False for a program without `--web.listen-address`. Its own settings must then name `port`. */
  readonly hasListenFlag?: boolean
  /** Variables in addition to those of this process. */
  readonly env?: NodeJS.ProcessEnv | undefined
  /** A file to append stdout and stderr to, or a function that gets their lines. */
  readonly output?: string | ((line: string) => void)
  readonly stdin?: 'ignore' | 'pipe'
  readonly hasIpc?: boolean
  /** The directory of a cluster that owns the process. Like the servers, the process then does not get Ctrl-C. */
  readonly ledger?: string
  readonly uid?: number | undefined
  readonly gid?: number | undefined
}

export class Exporter {
  readonly name: string
  /** The URL of /metrics. */
  readonly url: string
  readonly child: ChildProcess
  /** Resolves with the exit code or the signal. */
  readonly exited: Promise<number | string>
  readonly #output: LaunchOptions['output']
  readonly #lines: string[] = []

  private constructor(child: ChildProcess, port: number, { name = 'the exporter', output, ledger }: LaunchOptions) {
    this.name = name
    this.url = `http://127.0.0.1:${port}/metrics`
    this.child = child
    this.#output = output
    const cancelCleanUp = atExit(() => child.kill('SIGKILL'))
    child.once('exit', cancelCleanUp)
    this.exited = new Promise((resolve) => child.once('exit', (code, signal) => resolve(code ?? signal ?? 'unknown')))
    if (ledger !== undefined) recordProcess(ledger, this.pid)
    for (const input of [child.stdout, child.stderr])
      if (input !== null) createInterface({ input }).on('line', (line) => this.#take(line))
  }

  /** Resolves when the process exists, which is before it listens. Rejects if the command cannot be run. */
  static async launch(flags: readonly string[], options: LaunchOptions = {}): Promise<Exporter> {
    const { command = commandOf(), hasListenFlag = true, hasIpc = false, stdin = 'ignore', uid, gid } = options
    const port = options.port ?? (await freePorts(1))[0] ?? 0
    const listen = hasListenFlag ? [`--web.listen-address=127.0.0.1:${port}`] : []
    const [program = '', ...args] = [...command, ...flags, ...listen]
    const output = typeof options.output === 'string' ? openSync(options.output, 'a') : 'pipe'
    const child = spawn(program, args, {
      stdio: [stdin, output, output, ...(hasIpc ? ['ipc' as const] : [])],
      env: { ...inheritedEnv(), ...options.env },
      detached: options.ledger !== undefined,
      uid,
      gid,
    })
    if (output !== 'pipe') closeSync(output)
    await withDeadline(`${program}: spawn`, once(child, 'spawn'), STOP_DEADLINE_MS)
    return new Exporter(child, port, options)
  }

  get pid(): number {
    return this.child.pid ?? 0
  }

  get isRunning(): boolean {
    return this.child.exitCode === null && this.child.signalCode === null
  }

  /** The last lines of stdout and stderr. */
  get lastLines(): readonly string[] {
    if (typeof this.#output !== 'string') return this.#lines
    return readFileSync(this.#output, 'utf8').trimEnd().split('\n').slice(-KEPT_LINES)
  }

  /** Describes the exit, with the end of the output. */
  get exitText(): string {
    const cause = this.child.signalCode ?? `exit code ${this.child.exitCode ?? 'unknown'}`
    return [`${this.name} exited: ${cause}`, ...this.lastLines.slice(-10)].join('\n')
  }

  /** Polls until `isReady` neither throws nor gives false. Rejects at an exit, and kills the process at the deadline. */
  async waitUntilReady(isReady: () => unknown, deadlineMs: number, everyMs?: number): Promise<void> {
    const holds = async (): Promise<boolean> => {
      if (!this.isRunning) throw new PermanentFailure(this.exitText)
      return (await isReady()) !== false
    }
    try {
      await waitUntil(`${this.name} to serve ${this.url}`, holds, deadlineMs, everyMs)
    } catch (error) {
      this.child.kill('SIGKILL')
      throw error
    }
  }

  /** Runs a subcommand, such as `may-stop`, against this exporter. */
  command(args: readonly string[]): Promise<Finished> {
    return runSubcommand([...args, `--url=${new URL(this.url).origin}`], COMMAND_DEADLINE_MS)
  }

  /** Rejects unless the status is 200. */
  async text(path: string, deadlineMs = REQUEST_DEADLINE_MS): Promise<string> {
    const response = await this.#get(path, deadlineMs)
    const text = await response.text()
    const lastScrape = path === '/metrics' ? this.#evidenceFile('-last-scrape.txt') : undefined
    if (lastScrape !== undefined) writeFileSync(lastScrape, text)
    if (response.status !== 200) throw new Error(`${path} responded with ${response.status}: ${text.slice(0, 200)}`)
    return text
  }

  /** Returns the JSON body whatever the HTTP status, because may-stop's "no" has an error status. */
  async json(path: string): Promise<unknown> {
    return (await this.#get(path, REQUEST_DEADLINE_MS)).json()
  }

  /** Returns the exit code or the signal. Rejects if the process is still running at the deadline. */
  stopWithin(deadlineMs: number, signal: NodeJS.Signals = 'SIGTERM'): Promise<number | string> {
    this.child.kill(signal)
    return withDeadline(`${this.name}: ${signal}`, this.exited, deadlineMs)
  }

  /** Returns the exit code or the signal: 0 after a graceful shutdown. Kills a process that does not exit. */
  stop(signal?: NodeJS.Signals): Promise<number | string> {
    return this.stopWithin(STOP_DEADLINE_MS, signal).catch(() => this.stopWithin(STOP_DEADLINE_MS, 'SIGKILL'))
  }

  #get(path: string, deadlineMs: number): Promise<Response> {
    return fetch(new URL(path, this.url), { signal: AbortSignal.timeout(deadlineMs) })
  }

  #evidenceFile(suffix: string): string | undefined {
    return stepDirectory && join(stepDirectory, `exporter-${this.pid}${suffix}`)
  }

  #take(line: string): void {
    const log = this.#evidenceFile('.log')
    if (log !== undefined) appendFileSync(log, `${line}\n`)
    if (this.#lines.push(line) > KEPT_LINES) this.#lines.shift()
    if (typeof this.#output === 'function') this.#output(line)
  }
}
