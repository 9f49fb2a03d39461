/** One server's entry in the status. */
import type { DegradedReason } from '../../engine/subjects/brokers/degraded.ts'

/** A broker, a ZooKeeper server or a KRaft controller. Part of the public JSON. */
export interface ServerStatus {
  readonly kind: 'broker' | 'zookeeper' | 'controller'
  /** For example `broker 1` or `ZooKeeper zk1:2181`. */
  readonly name: string
  /** The id of a broker, or the node id of a controller if it is known. A combined node has the same id in both roles. */
  readonly id?: number | undefined
  readonly address?: string | undefined
  readonly state: 'up' | 'down' | 'unknown'
  /** Why the server is down, with the same values as the `reason` label of the metrics. */
  readonly reason?: string | undefined
  /** Why the broker is degraded, with the same values as the `reason` label of `kafka_ha_broker_degraded`. */
  readonly degraded?: DegradedReason | undefined
  readonly text: string
  /** Seconds until the session of an unresponsive broker expires and Kafka elects new leaders. */
  readonly givenUpInSeconds?: number | undefined
  /** The seconds until the broker's old ZooKeeper session expires. If the broker is started before then, it exits. */
  readonly refusedForSeconds?: number | undefined
}
