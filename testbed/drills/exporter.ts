/** The built exporter as a child process, as an operator would run it. */
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { constants, setPriority } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { atExit } from '../at-exit.ts'
import { logPatternsOf } from '../log-files.ts'
import { freePorts } from '../ports.ts'
import { run, type Finished } from '../run.ts'
import type { Cluster, Server } from '../types.ts'
import { withDeadline } from '../wait.ts'

/** `npm run record` sets TESTBED_EXPORTER to a build that records its inputs. */
const BUILD = process.env['TESTBED_EXPORTER'] ?? fileURLToPath(new URL('../..', import.meta.url))
const MAIN = join(BUILD, 'dist/main.js')
const STOP_DEADLINE_MS = 15_000
const KEPT_LINES = 200
const COMMAND_DEADLINE_MS = 150_000
const REQUEST_DEADLINE_MS = 5_000

interface Options {
  /** `brokers`: the exporter gets no addresses of ZooKeeper servers or controllers. */
  readonly knows?: 'brokers' | undefined
  /** The network namespace to run in. The exporter's URL is then reachable only from that namespace. */
  readonly namespace?: string
  readonly stateFile?: string | undefined
  readonly withoutLogs?: boolean | undefined
  readonly hasCanary?: boolean | undefined
  /** Runs at a low CPU priority, for an exporter that would have a host of its own and is not measured. */
  readonly isBackground?: boolean
}

interface LaunchOptions extends Pick<Options, 'namespace' | 'isBackground'> {
  /** The dist/main.js of another build. */
  readonly main?: string
  readonly env?: Readonly<Record<string, string>>
}

export function flagsOf(cluster: Cluster, { knows, stateFile, withoutLogs, hasCanary }: Options): readonly string[] {
  const flags = (name: string, values: readonly string[]): string[] => values.map((value) => `--${name}=${value}`)
  const addresses = (servers: readonly Server[]): string[] => servers.map(({ host, port }) => `${host}:${port}`)
  const coordinators = [
    ...flags('zookeeper.server', addresses(cluster.zookeepers)),
    ...flags('kafka.controller', addresses(cluster.controllers)),
  ]
  const { kafka, zookeeper } = logPatternsOf(cluster)
  return [
    ...flags('kafka.server', cluster.bootstrap),
    ...(knows === 'brokers' ? [] : coordinators),
    ...(withoutLogs === true ? [] : [...flags('logs.kafka', kafka), ...flags('logs.zookeeper', zookeeper)]),
    ...flags('state.file', stateFile === undefined ? [] : [stateFile]),
    ...(hasCanary === true ? ['--canary.topic=canary', '--canary.create-topic'] : []),
  ]
}

export class Exporter {
  readonly url: string
  readonly #child: ChildProcess
  readonly #lines: string[] = []
  readonly #cancelCleanUp: () => void

  private constructor(child: ChildProcess, url: string) {
    this.#child = child
    this.url = url
    this.#cancelCleanUp = atExit(() => child.kill('SIGKILL'))
    for (const stream of [child.stdout, child.stderr]) {
      stream?.setEncoding('utf8').on('data', (text: string) => {
        this.#lines.push(...text.trimEnd().split('\n'))
        this.#lines.splice(0, this.#lines.length - KEPT_LINES)
      })
    }
  }

  static start(cluster: Cluster, options: Options = {}): Promise<Exporter> {
    return Exporter.launch(flagsOf(cluster, options), options)
  }

  static async launch(flags: readonly string[], options: LaunchOptions = {}): Promise<Exporter> {
    const { namespace, isBackground = false, main = MAIN } = options
    if (!existsSync(main)) throw new Error('dist/main.js is missing: run `npm run build` first')
    const [port = 0] = await freePorts(1)
    const node = [process.execPath, main, ...flags, `--web.listen-address=127.0.0.1:${port}`]
    // `ip netns exec` replaces itself with the program, so the pid is the exporter's.
    const [command = '', ...args] = namespace === undefined ? node : ['ip', 'netns', 'exec', namespace, ...node]
    // The exporter reads every KAFKA_HA_* variable as a setting, and exits on an unknown one.
    const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('KAFKA_HA_')))
    const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'], env: { ...env, ...options.env } })
    await withDeadline('exporter: spawn', once(child, 'spawn'), STOP_DEADLINE_MS)
    if (isBackground && child.pid !== undefined) setPriority(child.pid, constants.priority.PRIORITY_BELOW_NORMAL)
    return new Exporter(child, `http://127.0.0.1:${port}/metrics`)
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null
  }

  /** The last lines of the exporter's stdout and stderr. */
  get lastLines(): readonly string[] {
    return this.#lines
  }

  /** Runs a subcommand, such as `may-stop`, against this exporter. */
  command(args: readonly string[]): Promise<Finished> {
    const url = `--url=${new URL(this.url).origin}`
    return run(process.execPath, [MAIN, ...args, url], { deadlineMs: COMMAND_DEADLINE_MS })
  }

  async json(path: string): Promise<unknown> {
    const response = await fetch(new URL(path, this.url), { signal: AbortSignal.timeout(REQUEST_DEADLINE_MS) })
    return response.json()
  }

  /** Returns the exit code or the signal. A graceful shutdown on SIGTERM gives 0. */
  async stop(signal: 'SIGTERM' | 'SIGKILL' = 'SIGTERM'): Promise<number | string> {
    if (this.isRunning) {
      const gone = once(this.#child, 'exit')
      this.#child.kill(signal)
      try {
        await withDeadline(`exporter: ${signal}`, gone, STOP_DEADLINE_MS)
      } catch {
        this.#child.kill('SIGKILL')
        await gone
      }
    }
    this.#cancelCleanUp()
    return this.#child.exitCode ?? this.#child.signalCode ?? 'unknown'
  }
}
