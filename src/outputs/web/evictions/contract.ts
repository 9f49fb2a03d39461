/** What the eviction webhook needs from the rest of the exporter. */
import type { PodQuestions } from '../../../answers/may-stop/cluster-pods.ts'
import type { EvictionTurns, TurnRequests } from '../../../answers/may-stop/turn-requests.ts'
import type { TurnStatus } from '../../../answers/status/turns.ts'
import type { PodReader } from '../../../model/facts/pods.ts'
import type { Clock } from '../../../model/time/instant.ts'
import type { WebDeps } from '../contract.ts'
import type { WebhookService } from './webhook-service.ts'

export interface PodCluster extends Pick<TurnRequests, 'mayStop' | 'takeTurn'>, EvictionTurns {
  /** Whether a Kafka or ZooKeeper server runs in a pod of this name; undefined if that is unknown. */
  runsServer(pod: string): boolean | undefined
  /** The host names of the servers in this pod. Servers in a pod of the same name in another namespace are excluded. */
  hostsOfPod(pod: string, namespace: string): readonly string[]
  /** Undefined unless pods are watched. */
  pods(): PodQuestions | undefined
}

/** What the webhook needs of the process, whichever clusters it watches. */
export interface WebhookDeps extends Pick<WebDeps, 'onError'> {
  readonly podReader?: PodReader | undefined
  readonly service?: Pick<WebhookService, 'noteOwnEviction'> | undefined
  readonly clock?: Clock
  readonly logger?: { info(fields: object, message: string): void }
}

export interface EvictionDeps extends PodCluster, WebhookDeps {
  turns(): readonly TurnStatus[]
}
