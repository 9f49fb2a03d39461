/** Starts, stops, kills, pauses and cuts off the units of a cluster. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Network } from './network.ts'
import { StartFailure } from './server-process.ts'
import type { Role, Unit, Verb } from '../types.ts'
import { membersOf, nameOf, type Member } from './units.ts'

/** How long an ephemeral znode may outlive its session timeout. ZooKeeper expires sessions only once per tick. */
const EXPIRY_SLACK_MS = 60_000

/** The operations on a server's process that acts need. */
export interface Actor {
  readonly pid: number | undefined
  readonly isRunning: boolean
  readonly isPaused: boolean
  start(): Promise<void>
  stop(): Promise<void>
  kill(): Promise<void>
  abandon(): void
  pause(): void
  resume(): void
}

export interface Actors {
  readonly nodes: number
  readonly roles: readonly Role[]
  /** By name: `kafka1`, `zk1`. */
  readonly processes: ReadonlyMap<string, Actor>
  readonly network: Network | undefined
  readonly sessionTimeoutMs: number
  /** Whether a broker's disk is frozen. */
  readonly isFrozen: (broker: number) => boolean
}

/** Performs acts on units, and reports the state of each unit. */
export class Acts {
  readonly #actors: Actors
  #isOver = false

  constructor(actors: Actors) {
    this.#actors = actors
  }

  async act(verb: Verb, unit: Unit): Promise<void> {
    if (verb === 'cut' || verb === 'heal') return this.#changeLink(verb, unit)
    const processes = this.#processesOf(unit)
    // Skip servers that are already in the target state: `start node1` after `kill kafka1` starts only the broker.
    const able = processes.filter((process) => isPossible(verb, process))
    const concerned = able.length > 0 ? able : processes
    switch (verb) {
      case 'start':
        this.#mustNotBeCut(unit)
        if (concerned.some((process) => this.#hasFrozenDisk(process)))
          throw new Error(`start ${unit}: its disk is frozen; thaw it first`)
        for (const process of concerned) await this.#start(process)
        return
      case 'stop':
        for (const process of concerned.toReversed()) await process.stop()
        return
      case 'kill':
        await Promise.all(concerned.map((process) => this.#kill(process)))
        return
      case 'pause':
        for (const process of concerned) process.pause()
        return
      case 'resume':
        for (const process of concerned) process.resume()
    }
  }

  /** Prevents further starts, including a start that is waiting for a session to expire. */
  end(): void {
    this.#isOver = true
  }

  isRunning(unit: Unit): boolean {
    return this.#processesOf(unit).every((process) => process.isRunning)
  }

  /** Whether the unit is running, and neither paused, cut off nor waiting for its disk. */
  canAnswer(unit: Unit): boolean {
    const isCut = this.#membersOf(unit).some(({ id }) => this.#actors.network?.isCut(id) === true)
    const works = (process: Actor): boolean => process.isRunning && !process.isPaused && !this.#hasFrozenDisk(process)
    return !isCut && this.#processesOf(unit).every(works)
  }

  pidOf(unit: Unit): number | undefined {
    const [process, ...others] = this.#processesOf(unit)
    return others.length === 0 ? process?.pid : undefined
  }

  /**
   * Retries the start, as an operator would. A killed broker leaves an ephemeral znode, and a new process exits with
   * NodeExistsException until the old session has expired.
   */
  async #start(process: Actor): Promise<void> {
    const end = performance.now() + this.#actors.sessionTimeoutMs + EXPIRY_SLACK_MS
    for (;;) {
      if (this.#isOver) throw new Error('the cluster has been destroyed')
      try {
        await process.start()
        return
      } catch (error) {
        const isTaken = error instanceof StartFailure && !process.isRunning && error.output.includes('NodeExists')
        if (!isTaken || performance.now() > end) throw error
      }
      await sleep(500)
    }
  }

  async #kill(process: Actor): Promise<void> {
    if (this.#hasFrozenDisk(process)) process.abandon()
    else await process.kill()
  }

  #hasFrozenDisk(process: Actor): boolean {
    const { nodes, processes, isFrozen } = this.#actors
    const brokers = Array.from({ length: nodes }, (_, index) => index + 1)
    return brokers.some((id) => isFrozen(id) && processes.get(`kafka${id}`) === process)
  }

  #processesOf(unit: Unit): Actor[] {
    return this.#membersOf(unit).flatMap((member) => this.#actors.processes.get(nameOf(member)) ?? [])
  }

  #membersOf(unit: Unit): readonly Member[] {
    return membersOf(unit, this.#actors.nodes, this.#actors.roles)
  }

  #mustNotBeCut(unit: Unit): void {
    for (const { id } of this.#membersOf(unit)) {
      if (this.#actors.network?.isCut(id) === true)
        throw new Error(`start ${unit}: node${id} is cut off; heal it first`)
    }
  }

  async #changeLink(verb: 'cut' | 'heal', unit: Unit): Promise<void> {
    const { network } = this.#actors
    const id = this.#membersOf(unit)[0]?.id
    if (!unit.startsWith('node') || id === undefined)
      throw new Error(`${verb} ${unit}: only a whole node, such as node1, can be cut off`)
    if (network === undefined) throw new Error(`${verb} ${unit}: needs the namespaces plan, not loopback`)
    await network[verb](id)
  }
}

function isPossible(verb: Exclude<Verb, 'cut' | 'heal'>, process: Actor): boolean {
  switch (verb) {
    case 'start':
      return !process.isRunning
    case 'stop':
    case 'kill':
      return process.isRunning
    case 'pause':
      return process.isRunning && !process.isPaused
    case 'resume':
      return process.isPaused
  }
}
