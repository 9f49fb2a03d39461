/** Runs the built exporter with a configuration file, for the benches that watch many clusters. Linux only. */
import { createWriteStream, mkdirSync, readdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Status } from '../../src/answers/status/status-json.ts'
import { commandOf, Exporter } from '../../testbed/exporter/exporter.ts'
import { waitUntil } from '../../testbed/helpers/wait.ts'
import { probe, probeFlags, type Probed } from '../probe.ts'

/** Prometheus' default scrape_timeout. */
const requestDeadlineMs = 10_000
const startsWithinMs = 120_000

/** The content of a configuration file, or of one entry of its `clusters:`. */
export type Settings = Readonly<Record<string, unknown>>

export interface LogLine {
  readonly level: string
  readonly msg: string
  readonly journal?: string
  readonly kafka_cluster?: string
}

export interface ClusterSummary extends Pick<Status, 'level' | 'summary' | 'advice'> {
  readonly name: string
}

export interface ExporterOptions {
  /** Gets the configuration file and the log. */
  readonly directory: string
  readonly settings: Settings
  /** Whether `probe` can be called. The probe takes a little CPU time. */
  readonly isProbed?: boolean
  /** What comes before the exporter's flags. Default: this Node and dist/main.js. */
  readonly command?: readonly string[] | undefined
  /** The directory of an existing control group to run in. */
  readonly cgroup?: string | undefined
  /** Variables in addition to those of this process. */
  readonly env?: Readonly<Record<string, string>> | undefined
  readonly onLog?: (line: LogLine) => void
}

export class FleetExporter {
  readonly url: string
  readonly #exporter: Exporter
  readonly #file: string

  private constructor(exporter: Exporter, file: string) {
    this.url = new URL(exporter.url).origin
    this.#exporter = exporter
    this.#file = file
  }

  /** Resolves when the exporter responds. */
  static async start(options: ExporterOptions): Promise<FleetExporter> {
    const { directory, settings, isProbed = false, command = commandOf(), cgroup, env, onLog } = options
    mkdirSync(directory, { recursive: true })
    const file = join(directory, 'exporter.yaml')
    writeSettings(file, settings)
    // The process joins the cgroup before exec, so that start-up allocations count and Node sizes its heap by the limit.
    const wrapper = cgroup === undefined ? [] : ['sh', '-c', 'echo $$ >"$0/cgroup.procs" && exec "$@"', cgroup]
    const log = createWriteStream(join(directory, 'exporter.log'))
    const exporter = await Exporter.launch([`--config.file=${file}`, '--log.format=json'], {
      command: [...wrapper, ...(isProbed ? command.toSpliced(1, 0, ...probeFlags) : command)],
      env,
      hasIpc: true,
      output(line) {
        log.write(`${line}\n`)
        onLog?.(parseLogLine(line))
      },
    })
    await exporter.waitUntilReady(() => exporter.text('/', requestDeadlineMs), startsWithinMs, 250)
    return new FleetExporter(exporter, file)
  }

  get pid(): number {
    return this.#exporter.pid
  }

  get isRunning(): boolean {
    return this.#exporter.isRunning
  }

  get openFiles(): number {
    return readdirSync(`/proc/${this.pid}/fd`).length
  }

  /** Rejects unless the response is 200. */
  text(path: string): Promise<string> {
    return this.#exporter.text(path, requestDeadlineMs)
  }

  /** Without a name: the status of an exporter that has no `clusters:`. */
  async status(cluster?: string): Promise<Status> {
    return JSON.parse(await this.text(`${cluster === undefined ? '' : `/clusters/${cluster}`}/api/v1/status`)) as Status
  }

  async clusters(): Promise<readonly ClusterSummary[]> {
    return (JSON.parse(await this.text('/api/v1/status')) as { clusters: ClusterSummary[] }).clusters
  }

  async waitUntilOk(deadlineMs = startsWithinMs): Promise<void> {
    const allAreOk = async (): Promise<boolean> => {
      const other = (await this.clusters()).find(({ level }) => level !== 'ok')
      if (other !== undefined) throw new Error(`${other.name}: ${other.summary}`)
      return true
    }
    await waitUntil('all clusters are ok', allAreOk, deadlineMs, 1_000)
  }

  reload(settings: Settings): void {
    writeSettings(this.#file, settings)
    this.#exporter.child.kill('SIGHUP')
  }

  probe(snapshot?: string): Promise<Probed> {
    return probe(this.#exporter, snapshot)
  }

  async stop(): Promise<void> {
    await this.#exporter.stopWithin(startsWithinMs)
  }
}

/** JSON is valid YAML. */
function writeSettings(file: string, settings: Settings): void {
  writeFileSync(`${file}.new`, JSON.stringify(settings, undefined, 1))
  renameSync(`${file}.new`, file)
}

/** Anything but JSON comes from Node itself: a warning, or a crash. */
function parseLogLine(line: string): LogLine {
  try {
    return JSON.parse(line) as LogLine
  } catch {
    return { level: 'error', msg: line }
  }
}

/** The flags of the fake for a small cluster: 3 brokers, 10 topics with 6 partitions each, and 5 consumer groups. */
export const smallCluster = { brokers: 3, partitions: 60, 'topic-partitions': 6, groups: 5, 'group-commits': 6 }

export function clusterName(index: number): string {
  return `cluster-${index}`
}

/** The value of `clusters:` for fake clusters. */
export function clustersAt(servers: readonly (readonly string[])[]): Record<string, Settings> {
  return Object.fromEntries(servers.map((server, index) => [clusterName(index), { kafka: { server } }]))
}
