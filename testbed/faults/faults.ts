/** Faults of brokers that stay alive and answer, but do not work. `Faults` in `../types.ts` describes them. */
import type { Actor } from '../servers/acts.ts'
import type { Network } from '../servers/network.ts'
import type { Faults, Server, SlowLink } from '../types.ts'
import { FreezableDisk } from './disks.ts'
import type { InterBrokerListeners } from './inter-broker.ts'
import { openSlowLink } from './slow-link.ts'
import { slowDown } from './slow-process.ts'

/** A hundred times a healthy broker's latency, and well below every timeout of Kafka. */
const DEFAULT_PAUSE_MS = 400

export interface FaultParts {
  readonly directory: string
  readonly brokers: readonly Server[]
  /** ZooKeeper servers or controllers. */
  readonly coordinators: readonly Server[]
  readonly processes: ReadonlyMap<string, Actor>
  readonly network: Network | undefined
  readonly freezableDisks: readonly number[]
  readonly listeners: InterBrokerListeners | undefined
}

export class ClusterFaults implements Faults {
  readonly #parts: FaultParts
  readonly #disks: ReadonlyMap<number, FreezableDisk>
  /** For each slow broker, the function that ends its slowness. */
  readonly #slowed = new Map<number, () => void>()
  readonly #slowLinks: SlowLink[] = []

  constructor(parts: FaultParts) {
    this.#parts = parts
    this.#disks = new Map(parts.freezableDisks.map((id) => [id, new FreezableDisk(parts.directory, id)]))
  }

  async mountDisks(): Promise<void> {
    for (const disk of this.#disks.values()) await disk.mount()
  }

  isFrozen(broker: number): boolean {
    return this.#disks.get(broker)?.isFrozen === true
  }

  async freezeDisk(broker: number): Promise<void> {
    await this.#diskOf(broker).freeze()
  }

  async thawDisk(broker: number): Promise<void> {
    await this.#diskOf(broker).thaw()
  }

  slowDown(broker: number, pauseMs = DEFAULT_PAUSE_MS): void {
    const server = this.#parts.processes.get(`kafka${broker}`)
    if (server === undefined) throw new Error(`no broker ${broker}`)
    if (this.#slowed.has(broker)) throw new Error(`broker ${broker} is slow already`)
    this.#slowed.set(broker, slowDown(server, pauseMs))
  }

  restoreSpeed(broker: number): void {
    const restore = this.#slowed.get(broker)
    if (restore === undefined) throw new Error(`broker ${broker} is not slow`)
    this.#slowed.delete(broker)
    restore()
  }

  async block(from: number, to: number): Promise<void> {
    const { port } = this.#broker(to)
    if (this.#broker(from).id === to) throw new Error('a link needs two different brokers')
    await this.#network().block(from, to, this.#parts.listeners?.portOf(to) ?? port)
  }

  async unblock(from: number, to: number): Promise<void> {
    await this.#network().unblock(from, to)
  }

  advertise(broker: number, address: 'right' | 'wrong'): void {
    const { listeners, directory } = this.#parts
    if (listeners === undefined) throw new Error('a wrong address needs the option interBrokerListener')
    listeners.advertise(directory, this.#broker(broker).id, address)
  }

  async slowLink(delayMs: number): Promise<SlowLink> {
    const link = await openSlowLink([...this.#parts.brokers, ...this.#parts.coordinators], delayMs)
    this.#slowLinks.push(link)
    return link
  }

  /** Ends the faults that would outlive the cluster, or keep its servers from exiting. */
  async end(): Promise<void> {
    for (const broker of [...this.#slowed.keys()]) this.restoreSpeed(broker)
    for (const link of this.#slowLinks.splice(0)) link.close()
    for (const disk of this.#disks.values()) if (disk.isFrozen) await disk.thaw()
  }

  #broker(id: number): Server {
    const broker = this.#parts.brokers.find((candidate) => candidate.id === id)
    if (broker === undefined) throw new Error(`no broker ${id}`)
    return broker
  }

  #diskOf(broker: number): FreezableDisk {
    const disk = this.#disks.get(broker)
    if (disk === undefined) throw new Error(`broker ${broker} was not started with a freezable disk`)
    return disk
  }

  #network(): Network {
    const { network } = this.#parts
    if (network === undefined) throw new Error('blocking a link needs the namespaces plan, not loopback')
    return network
  }
}
