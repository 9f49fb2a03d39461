/** How a simulated server handles one API. */
import type { Request } from '../../../fake-kafka/protocol/requests.ts'
import type { Broker, Cluster, Partition } from '../../kafka/cluster.ts'

/** A request that has no response yet. `poll` is called after each step of the cluster, and at `timeoutMs`. */
export interface Waiting {
  /** The request blocks its handler. Otherwise it waits in a purgatory, or for the controller. */
  readonly holdsHandler: boolean
  readonly poll: () => Buffer | undefined
  readonly timeoutMs?: number
}

export type Api = (cluster: Cluster, broker: Broker, request: Request) => Buffer | Waiting

/** Responds as soon as `isReady` holds. */
export function when(isReady: () => boolean, holdsHandler: boolean, respond: () => Buffer): Buffer | Waiting {
  return isReady() ? respond() : { holdsHandler, poll: () => (isReady() ? respond() : undefined) }
}

const grouped = new WeakMap<readonly Partition[], ReadonlyMap<string, readonly Partition[]>>()

/** Topic -> its partitions, by index. */
export function topicsOf({ partitions }: Cluster): ReadonlyMap<string, readonly Partition[]> {
  return grouped.getOrInsertComputed(partitions, () => Map.groupBy(partitions, ({ topic }) => topic))
}
