/** What all simulated sources share: the addresses of the servers, the clock, and which brokers get a request through. */
import type { Instant } from '../../../src/model/time/instant.ts'
import { isServing, type Broker, type Cluster, type LinkFailure } from '../kafka/cluster.ts'

export const clusterId = 'simulated'

const startedAt: Instant = { mono: 1_000_000, wall: Date.UTC(2026, 0, 1) }

/** Converts ms since the story began. */
export function instantAt(ms: number): Instant {
  return { mono: startedAt.mono + ms, wall: startedAt.wall + ms }
}

export function storyTimeOf(wall: number): number {
  return wall - startedAt.wall
}

export function brokerHost(id: number): string {
  return `kafka${id}.invalid`
}

export function brokerAddress(id: number): string {
  return `${brokerHost(id)}:9092`
}

export function isBootstrapServer({ setup }: Cluster, id: number): boolean {
  return setup.firstBrokers === undefined || id <= 3
}

export function voterHost({ setup }: Cluster, id: number): string {
  return setup.combined === true || setup.sharesHosts === true ? brokerHost(id % 100) : `voter${id}.invalid`
}

export function voterAddress(cluster: Cluster, id: number): string {
  return `${voterHost(cluster, id)}:${cluster.setup.mode === 'zookeeper' ? 2181 : 9093}`
}

export function answersExporter(cluster: Cluster, broker: Broker): boolean {
  return isServing(cluster, broker) && broker.hiddenSince === undefined
}

/** A probe fails after two missed deadlines of 1.5 s, unless the connection is refused. */
export const silenceMs = 3_000

export function reasonOf(failure: LinkFailure): 'timeout' | 'refused' | 'closed' | 'hung' {
  return failure === 'network' ? 'timeout' : failure
}

/** Why a request to a broker's host gets no response, and since when. Undefined if the host responds, if only to refuse. */
export function silenceOf(
  { watchedSince }: Cluster,
  broker: Broker,
): { readonly reason: 'timeout' | 'hung'; readonly since: number } | undefined {
  const { hiddenSince, hiddenBy } = broker
  if (hiddenSince !== undefined && (hiddenBy === 'network' || hiddenBy === 'hung'))
    return { reason: hiddenBy === 'hung' ? 'hung' : 'timeout', since: Math.max(watchedSince, hiddenSince) }
  return broker.process === 'paused' ? { reason: 'hung', since: Math.max(watchedSince, broker.since) } : undefined
}
