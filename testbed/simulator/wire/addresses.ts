/** The addresses of the simulated servers, and the date of a story. */
import type { Instant } from '../../../src/model/time/instant.ts'
import { isServing, type Broker, type Cluster } from '../kafka/cluster.ts'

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
  return isServing(cluster, broker) && broker.hasFreeHandler && broker.hiddenSince === undefined
}
