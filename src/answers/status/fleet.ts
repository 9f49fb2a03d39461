/**
 * The status of a fleet: the JSON of `/api/v1/status` at the root of a process with `clusters:`. This is a public
 * contract like status-json.ts: keys may be added, and values that are not known are absent. The `status` command
 * loads this file, so its imports stay light.
 */
import { naturalOrder } from '../../model/text/natural-order.ts'
import { count, list } from '../../model/text/text.ts'
import type { BrokerTally } from './key-figures.ts'
import type { QuorumStatus, Status } from './status-json.ts'

export interface FleetStatus extends Pick<Status, 'reloadFailedAt'> {
  /** The level of the worst cluster. */
  readonly level: Status['level']
  readonly summary: string
  readonly time: string
  readonly version: string
  /** The worst first, then by name. */
  readonly clusters: readonly ClusterSummary[]
}

export interface ClusterSummary extends Pick<Status, 'level' | 'summary' | 'advice' | 'highRisk'> {
  readonly name: string
  /** Kafka's cluster ID. */
  readonly id?: string | undefined
  /** Where the cluster's routes are, below the exporter's address: `/clusters/NAME`. */
  readonly path: string
  /** The first of the cluster's next steps: `Start broker 2.` */
  readonly firstStep?: string | undefined
  readonly brokers?: BrokerTally | undefined
  /** The quorum that Kafka needs for failover. */
  readonly quorum?: QuorumStatus | undefined
  /** How many more brokers may fail. Negative if clients are already affected. */
  readonly toleratedFailures?: number | undefined
}

/** The levels of a cluster, the most severe first. */
export const levelOrder: readonly Status['level'][] = ['critical', 'warning', 'unknown', 'ok']

/** `now` is Unix ms. */
export function fleetStatusOf(summaries: readonly ClusterSummary[], version: string, now: number): FleetStatus {
  const clusters = summaries.toSorted(
    (a, b) => levelOrder.indexOf(a.level) - levelOrder.indexOf(b.level) || naturalOrder(a.name, b.name),
  )
  return {
    level: clusters[0]?.level ?? 'unknown',
    summary: fleetHeadlineOf(clusters),
    time: new Date(now).toISOString(),
    version,
    clusters,
  }
}

const levelTexts = { critical: 'critical', warning: 'with a warning', unknown: 'unknown', ok: 'OK' } as const

export function fleetHeadlineOf(clusters: readonly Pick<ClusterSummary, 'level'>[]): string {
  if (clusters.length === 0) return 'No cluster is configured.'
  const tallies = levelOrder
    .map((level) => ({ level, number: clusters.filter((cluster) => cluster.level === level).length }))
    .filter(({ number }) => number > 0)
    .map(({ level, number }) => `${number} ${levelTexts[level]}`)
  return `${count(clusters.length, 'cluster')}: ${list(tallies)}.`
}
