/** What a played story leaves behind: enough to judge it again without a cluster. Times are Unix milliseconds. */
import type { Lags } from '../../demo/applications.ts'
import type { Partition } from '../../drills/kafka.ts'
import type { Unit } from '../../types.ts'
import type { Act } from './stories.ts'

/**
 * The ways from the exporter to a receiver:
 * - `recommended`: alerts/kafka-ha.rules.yaml and alerts/alertmanager.yaml.
 * - `stranger`: the same rules, and kube-prometheus-stack's defaults in stranger.yaml.
 * - `webhook`: `--alert.webhook`.
 * - `direct-alerts`: `--alertmanager.url` and alerts/alertmanager.yaml.
 */
export const ROUTES = ['recommended', 'stranger', 'webhook', 'direct-alerts'] as const
export type Route = (typeof ROUTES)[number]

/** A request to a receiver, as it arrived. */
export interface Received {
  readonly at: number
  /** `/FORMAT/RECEIVER`. */
  readonly path: string
  readonly body: string
}

export interface PlayedAct {
  readonly act: Act
  readonly beganAt: number
  readonly doneAt: number
  /** Only for a repair that the exporter was to choose: its first step, and whether that named a server that was down. */
  readonly advice?: { readonly text: string; readonly isFollowed: boolean }
}

/** What Kafka and the applications themselves say. */
export interface Sample {
  readonly at: number
  /** From the broker with the newest metadata. Empty if no broker answers. */
  readonly partitions: readonly Partition[]
  readonly lags: Lags
}

/** A combined node is listed twice, as a broker and as a controller. */
export interface NamedServer {
  readonly kind: 'broker' | 'controller' | 'zookeeper'
  readonly unit: Unit
  /** What a message may call it: its id, and `host:port`. */
  readonly names: readonly string[]
}

export interface Watched {
  readonly build: string
  /** The URL of its exporter's page. */
  readonly page: string
  readonly routes: readonly { readonly route: Route; readonly received: readonly Received[] }[]
}

export interface StoryRecord {
  readonly story: string
  readonly servers: readonly NamedServer[]
  readonly acts: readonly PlayedAct[]
  readonly samples: readonly Sample[]
  /** When all was repaired, and Kafka itself listed every replica as in sync. */
  readonly recoveredAt: number
  /** The first build is the one on trial. */
  readonly builds: readonly Watched[]
}
