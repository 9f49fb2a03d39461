/**
 * Stops, kills, pauses and starts a night's servers, and records each action with its cause. An action is skipped if
 * the server is in the wrong state for it, such as pausing a server that is down.
 */
import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { unitDirectoryOf } from '../../servers/layout.ts'
import type { Cluster } from '../../types.ts'
import { hasFrozenDisk, stateOf, type ProcessState } from './history.ts'
import { repairImpairment } from './impairments.ts'
import { hasOperations, isBroker, nodeOf, processesOf, votersOf, type Process } from './plan.ts'
import type { Act, Cause, Recorder } from './record.ts'
import { messageOf, within } from './waiting.ts'

/** A controlled shutdown hangs without a quorum, so the server is killed after this time, as systemd would do. */
const STOP_TIMEOUT_MS = 8_000
/**
 * How long a planned stop may take before the process is killed. It is long, because planned work always has a quorum,
 * and on a slow machine a kill would turn the stop into a crash.
 */
const PLANNED_STOP_TIMEOUT_MS = 30_000
/** A broker cannot finish starting without a quorum. After this time the night continues, and the start stays pending. */
const START_TIMEOUT_MS = 12_000

export class Servers {
  readonly #cluster: Cluster
  readonly #record: Recorder

  constructor(cluster: Cluster, record: Recorder) {
    this.#cluster = cluster
    this.#record = record
  }

  stateOf(process: Process): ProcessState {
    return stateOf(this.#record, process, Number.MAX_SAFE_INTEGER)
  }

  inState(...states: readonly ProcessState[]): Process[] {
    return processesOf(this.#record.plan.setup).filter((process) => states.includes(this.stateOf(process)))
  }

  /** Resolves when the processes have exited. */
  async stop(processes: readonly Process[], cause: Cause): Promise<void> {
    const timeoutMs =
      hasOperations(this.#record.plan.setup) && cause !== 'fault' ? PLANNED_STOP_TIMEOUT_MS : STOP_TIMEOUT_MS
    await this.#each(processes, ['up', 'paused'], async (process) => {
      const isPaused = this.stateOf(process) === 'paused'
      this.#add('stop', process, cause)
      // Ignore errors here. If the stop hangs, the code below kills the process and records the kill.
      if (!isPaused) this.#cluster.act('stop', process).catch(() => undefined)
      const hasExited = await within(isPaused ? 0 : timeoutMs, () => !this.#cluster.isRunning(process), 20)
      if (hasExited) this.#add('exited', process, cause)
      else await this.#kill(process, cause)
    })
  }

  async kill(processes: readonly Process[], cause: Cause): Promise<void> {
    await this.#each(processes, ['up', 'paused'], (process) => this.#kill(process, cause))
  }

  async pause(processes: readonly Process[], cause: Cause): Promise<void> {
    await this.#each(processes, ['up'], async (process) => {
      this.#add('pause', process, cause)
      await this.#cluster.act('pause', process)
    })
  }

  /** Starts a broker in planned work, and resolves when it responds. */
  async add(broker: Process): Promise<void> {
    this.#add('start', broker, 'operator')
    await this.#cluster.act('start', broker)
    this.#add('up', broker, 'operator')
  }

  /** Stops and starts a broker. Rejects if the shutdown hangs, because killing the broker would justify alarms. */
  async restartCleanly(broker: Process): Promise<void> {
    this.#add('stop', broker, 'operator')
    await this.#cluster.act('stop', broker)
    this.#add('exited', broker, 'operator')
    await this.add(broker)
  }

  /** Marks a broker as not part of the cluster, so that neither a next step nor a recovery starts it. */
  markAbsent(broker: Process): void {
    this.#add('absent', broker, 'operator')
  }

  /** Resumes the paused processes, and starts the processes that are down, all at once. */
  async bringBack(processes: readonly Process[], cause: Cause, timeoutMs = START_TIMEOUT_MS): Promise<void> {
    await this.#each(processes, ['paused'], async (process) => {
      this.#add('resume', process, cause)
      await this.#cluster.act('resume', process)
    })
    for (const process of processes.filter((candidate) => this.stateOf(candidate) === 'down')) {
      // A machine whose disk hangs has to be repaired or rebooted before its broker can start.
      if (isBroker(process) && hasFrozenDisk(this.#record, nodeOf(process), Date.now()))
        await repairImpairment({ cluster: this.#cluster, record: this.#record }, cause)
      this.#add('start', process, cause)
      this.#cluster.act('start', process).then(
        () => this.#add('up', process, cause),
        (error: unknown) => this.#abortStart(process, cause, error),
      )
    }
    await within(timeoutMs, () => processes.every((process) => this.stateOf(process) !== 'starting'), 50)
  }

  /**
   * Wipes the disk of a server that is down, except for `myid` and the files written by `kafka-storage format`. A
   * combined node also keeps its metadata log, as if that were on a separate disk. Losing its log and its vote during
   * other faults would break the quorum's guarantees.
   */
  emptyDisk(server: Process, cause: Cause): void {
    if (this.stateOf(server) !== 'down') return
    const { setup } = this.#record.plan
    const kept = setup.coordination === 'zookeeper' ? ['myid'] : ['meta.properties', 'bootstrap.checkpoint']
    if (isBroker(server) && votersOf(setup).includes(server)) kept.push('__cluster_metadata-0')
    const data = join(unitDirectoryOf(this.#cluster.directory, server), 'data')
    for (const name of readdirSync(data)) if (!kept.includes(name)) rmSync(join(data, name), { recursive: true })
    this.#add('empty-disk', server, cause)
  }

  noticeDeaths(): void {
    for (const process of this.inState('up')) if (!this.#cluster.isRunning(process)) this.#add('died', process, 'fault')
  }

  async #abortStart(process: Process, cause: Cause, error: unknown): Promise<void> {
    this.#record.note(messageOf(error))
    if (this.#cluster.isRunning(process)) await this.#cluster.act('kill', process).catch(() => undefined)
    this.#add('died', process, cause)
  }

  async #kill(process: Process, cause: Cause): Promise<void> {
    this.#add('kill', process, cause)
    if (this.#cluster.isRunning(process)) await this.#cluster.act('kill', process)
  }

  async #each(
    processes: readonly Process[],
    states: readonly ProcessState[],
    work: (process: Process) => Promise<void>,
  ): Promise<void> {
    this.noticeDeaths()
    await Promise.all([...new Set(processes)].filter((process) => states.includes(this.stateOf(process))).map(work))
  }

  #add(verb: Act['verb'], process: Process, cause: Cause): void {
    this.#record.add({ kind: 'act', verb, process, cause })
  }
}
