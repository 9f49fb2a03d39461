/** Faults of single requests, of a broker's request handlers, and of the exporter's own host. wire/broker.ts applies them. */
import type { ApiName } from '../../../src/collect/kafka/api.ts'
import type { Act } from '../story.ts'
import { brokerOf, noteChange, type Broker, type Cluster, type LinkFailure } from './cluster.ts'

/**
 * The requests that a fault affects. Only `all` includes the probes, which are ApiVersions and Metadata for no topic.
 * `all-topics` is Metadata for all topics, the largest response.
 */
export type Requests = ApiName | 'all-topics' | 'all-but-probes' | 'all'

/** Lasts until `heal`. A fault inside the broker also ends with its process. */
export type RequestFault = { readonly brokers: readonly number[]; readonly requests: Requests } &
  /**
   * The request never arrives. The network closes its connection after `closesAfterMs`, or else leaves it open. With
   * `times`, only so many requests are lost on the way to each broker.
   */
  (
    | { readonly do: 'lose-requests'; readonly closesAfterMs?: number; readonly times?: number }
    /** A proxy closes a connection that has waited so long for a response. The broker goes on with the request. */
    | { readonly do: 'time-out-requests'; readonly ms: number }
    /** The request waits so long before a handler takes it, as on an overloaded broker. */
    | { readonly do: 'slow-requests'; readonly ms: number }
    /** The request keeps its handler, as behind a hung disk, partition lock, config lock or authorizer. */
    | { readonly do: 'block-requests' }
    /** The request keeps its handler for `ms`. A request for all topics keeps it as if there were `topics` of them. */
    | { readonly do: 'slow-authorizer'; readonly ms: number; readonly topics: number }
  )

export type WireFault =
  | RequestFault
  /** Other clients' requests block so many of the eight request handlers. */
  | { readonly do: 'take-handlers'; readonly brokers: readonly number[]; readonly count: number }
  /** The exporter's host reaches no server. */
  | { readonly do: 'cut-exporter'; readonly by: LinkFailure }
  /** `stall-exporter` stops the exporter's process. `step-clock` steps its system clock, backwards if negative. */
  | { readonly do: 'stall-exporter' | 'step-clock'; readonly seconds: number }

const isInsideBroker: Readonly<Record<WireFault['do'], boolean>> = {
  'lose-requests': false,
  'time-out-requests': false,
  'slow-requests': true,
  'block-requests': true,
  'slow-authorizer': true,
  'take-handlers': true,
  'cut-exporter': false,
  'stall-exporter': false,
  'step-clock': false,
}

export const isWireFault = (act: Act): act is WireFault => act.do in isInsideBroker

export type BrokerFault = Extract<WireFault, { brokers: unknown }>

export function addFault(cluster: Cluster, fault: BrokerFault): void {
  for (const id of fault.brokers) setFaults(cluster, brokerOf(cluster, id), [...brokerOf(cluster, id).faults, fault])
}

export function setFaults(cluster: Cluster, broker: Broker, faults: readonly BrokerFault[]): void {
  if (faults.length !== broker.faults.length) noteChange(cluster)
  broker.faults = faults
}

export function endFaultsOfProcess(cluster: Cluster, broker: Broker): void {
  const left = broker.faults.filter((fault) => !isInsideBroker[fault.do])
  setFaults(cluster, broker, left)
}
