/**
 * How large a cluster may be. A single cluster may be as large as the Metadata decoder accepts. The clusters of a fleet
 * share the memory and the event loop of one process, so there a cluster that does not fit is refused, and the others
 * go on.
 */
import { maxPartitions } from '../kafka/metadata.ts'
import type { FactName, View } from '../../model/view.ts'
import { nextLongSlice, nextSlice, overload } from '../net/event-loop.ts'
import type { FrameBudget } from '../net/framer.ts'
import { thousands } from '../../model/text/text.ts'
import { aclCaution } from '../../model/text/acl-advice.ts'

/**
 * The most partitions of one cluster in a fleet. The engine evaluates a change without yielding to the event loop, so a
 * large cluster delays the others. bench/isolation.ts measures that delay.
 */
export const maxPartitionsOfMember = 300_000
/**
 * Clusters up to this size have priority, and a larger cluster gets only spare room. This was the size limit in 1.0.0,
 * so a larger cluster never displaces one that fitted in that release.
 */
const maxPartitionsWithPriority = 100_000
/** The most brokers of one cluster in a fleet. Each broker takes a dozen connections, and a probe every second. */
const maxBrokersOfMember = 500
/**
 * The most partitions of all clusters together. Beyond this, one core cannot poll and render all partitions in time.
 */
const maxPartitionsOfFleet = 500_000
/**
 * The most room that reservations (see `#room`) can take away from a cluster without priority. This leaves room for one
 * cluster of the largest size, however many small ones there are.
 */
const maxReserved = maxPartitionsOfFleet - maxPartitionsOfMember

/** The memory that a process needs without partitions, and for each partition at its peak: see bench/limits.ts. */
const baseBytes = 128 * 2 ** 20
const bytesPerPartition = 3_500
/** The memory that a small cluster needs, including its connections: see bench/fleet.ts. */
const bytesPerCluster = 1.5 * 2 ** 20
/** The minimum capacity, so that a few small clusters fit even if the memory limit is too low by the figures above. */
const minClusters = 10
const minPartitionsOfFleet = 10_000

/**
 * The response budget for each partition. A partition takes about 45 bytes in Metadata and 80 in ListOffsets. The rest
 * is for consumer groups.
 */
const responseBytesPerPartition = 256
const minResponseBytes = 32 * 2 ** 20

export interface Limit {
  readonly partitions: number
  readonly brokers: number
  /** Set if there is no room for the cluster, whatever its size. */
  readonly noRoom?: string
  /** What to do if the cluster exceeds the limit. */
  readonly advice: string
}

/** One cluster's part of the capacity. */
export interface CapacityShare {
  limit(): Limit
  /** Records that the cluster now has this many partitions. Returns false, and records nothing, if they do not fit. */
  take(partitions: number): boolean
  release(): void
}

export const singleCluster: CapacityShare = {
  limit: () => ({
    partitions: maxPartitions,
    brokers: Infinity,
    advice: `${aclCaution} If it is false, hide topics from the exporter's principal with ACLs.`,
  }),
  take: () => true,
  release: () => undefined,
}

export class FleetCapacity {
  readonly #spareBytes: number
  /** The number of partitions of each cluster, in the order of joining. */
  readonly #taken = new Map<CapacityShare, number>()

  /** `memoryBytes` is the memory limit of the container, if there is one. */
  constructor(memoryBytes: number | undefined) {
    this.#spareBytes = memoryBytes !== undefined && memoryBytes > 0 ? memoryBytes - baseBytes : Infinity
  }

  /** Adds a cluster. It counts until `release`. */
  join(): CapacityShare {
    const capacityShare: CapacityShare = {
      limit: () => this.#limitOf(capacityShare),
      take: (partitions) => {
        const fits = this.#taken.has(capacityShare) && partitions <= this.#limitOf(capacityShare).partitions
        if (fits) this.#record(capacityShare, partitions)
        return fits
      },
      release: () => void this.#taken.delete(capacityShare),
    }
    this.#record(capacityShare, 0)
    return capacityShare
  }

  /**
   * Records a cluster's size. If the total no longer fits, takes back the room of clusters without priority, the last
   * to join first, until the rest fits. Otherwise two such clusters could block each other, although there is room for
   * one.
   */
  #record(capacityShare: CapacityShare, partitions: number): void {
    this.#taken.set(capacityShare, partitions)
    for (const [other, taken] of [...this.#taken].reverse()) {
      if (taken > maxPartitionsWithPriority && this.#free([...this.#taken.values()]) < 0) this.#taken.set(other, 0)
    }
  }

  /** A new budget for the responses of one cluster. */
  frameBudget(): FrameBudget {
    return { maxBytes: Math.max(minResponseBytes, this.#partitions * responseBytesPerPartition), usedBytes: 0 }
  }

  get #clusters(): number {
    return Math.max(minClusters, Math.floor(this.#spareBytes / bytesPerCluster))
  }

  get #partitions(): number {
    const bytes = this.#spareBytes - this.#taken.size * bytesPerCluster
    const fitting = Math.floor(bytes / bytesPerPartition / 1_000) * 1_000
    return Math.max(minPartitionsOfFleet, Math.min(maxPartitionsOfFleet, fitting))
  }

  get #adviceIfFull(): string {
    const todo = this.#partitions < maxPartitionsOfFleet ? 'Raise its memory limit, or move' : 'Move'
    const total = thousands(this.#partitions)
    return `This exporter has room for ${total} partitions in all. ${todo} this cluster to another exporter.`
  }

  #free(others: readonly number[]): number {
    return others.reduce((left, taken) => left - taken, this.#partitions)
  }

  /**
   * The most partitions that a cluster may have. It keeps what it has (`own`), and may grow into what the others leave.
   * Up to half of the capacity is reserved in equal parts, so that a large cluster cannot take the room that a small
   * one needs to start or to add a topic.
   */
  #room(own: number, others: readonly number[], reserveLimit: number): number {
    const reserved = Math.floor(Math.min(this.#partitions / 2, reserveLimit) / this.#taken.size)
    const unreserved = this.#free(others.map((taken) => Math.max(taken, reserved)))
    return Math.max(unreserved, Math.min(reserved, this.#free(others)), own)
  }

  #limitOf(capacityShare: CapacityShare): Limit {
    if ([...this.#taken.keys()].indexOf(capacityShare) >= this.#clusters) {
      const noRoom = `its memory limit has room for only ${this.#clusters} clusters`
      return {
        partitions: 0,
        brokers: 0,
        noRoom,
        advice: 'Raise the memory limit, or move this cluster to another exporter.',
      }
    }
    const own = this.#taken.get(capacityShare) ?? 0
    const others = [...this.#taken].flatMap(([other, taken]) => (other === capacityShare ? [] : [taken]))
    const withPriority = (taken: number): number => (taken <= maxPartitionsWithPriority ? taken : 0)
    const priorityRoom = this.#room(withPriority(own), others.map(withPriority), Infinity)
    const spareRoom = Math.min(this.#room(own, others, maxReserved), this.#free(others))
    const room = spareRoom > maxPartitionsWithPriority ? spareRoom : Math.min(priorityRoom, maxPartitionsWithPriority)
    const ownExporter = 'Watch it with an exporter of its own, without `clusters:`.'
    return {
      partitions: Math.min(room, maxPartitionsOfMember),
      brokers: maxBrokersOfMember,
      advice: room < maxPartitionsOfMember ? this.#adviceIfFull : ownExporter,
    }
  }
}

/** The capacity of this process. */
export const fleetCapacity = new FleetCapacity(process.constrainedMemory())

/**
 * From this number of partitions on, evaluating a poll's result takes longer than a slice (a short piece of work
 * between two yields to the event loop) may last.
 */
const largePartitions = 20_000

export const isLarge = ({ lastTopology }: View): boolean =>
  (lastTopology?.partitions.leader.length ?? 0) >= largePartitions

/** The owner of the slices in which the poll results of small clusters are evaluated. */
const judgements = {}

/**
 * Returns the slice that a cluster of a fleet must wait for before it evaluates a poll's result, or undefined if it
 * need not wait. The result of a probe never waits, so that one large cluster does not delay the news of a failed
 * broker in another.
 */
export function sliceToJudge(fact: FactName, view: View): Promise<void> | undefined {
  if (fact === 'liveness') return undefined
  if (isLarge(view)) return nextLongSlice()
  // In an overload, small clusters wait for a slice too. A source does not poll while it waits, so the polls slow down,
  // and the iterations of the event loop stay short.
  return overload.holds ? nextSlice(judgements) : undefined
}
