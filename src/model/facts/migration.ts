/** What brokers, controllers and ZooKeeper show of a migration from ZooKeeper to KRaft (KIP-866). */
import type { ControllerSettings } from './controller-settings.ts'

/** The migration state of a broker in ZooKeeper mode that is new enough to migrate. */
export interface BrokerMigration {
  /** ApiVersions' ZkMigrationReady, which is zookeeper.metadata.migration.enable. */
  readonly isReady: boolean
  /** The broker's Kafka release, such as `3.9`. Undefined before Kafka 3.6. */
  readonly release?: string | undefined
  /**
   * Whether the broker's controller is a KRaft controller. Undefined while the broker knows no controller, or is the
   * only broker.
   */
  readonly hasKraftController?: boolean | undefined
}

/**
 * The migration state of one KRaft controller. Only `address` and `id` are set while the controller does not respond.
 */
export interface ControllerMigration {
  readonly address: string
  /** The node id. Known if a broker's controller.quorum.voters lists this address. */
  readonly id?: number | undefined
  readonly isReady?: boolean | undefined
  readonly metadataVersion?: string | undefined
  readonly clusterId?: string | undefined
  readonly isLeader?: boolean | undefined
  readonly settings?: ControllerSettings
  /** `settings` has not been read yet. The next probe requests it. */
  readonly areSettingsPending?: true
}

/** The content of `/migration`. The offset is -1 until the metadata has been copied. */
export type MigrationZnode =
  | { readonly state: 'absent' | 'malformed' }
  | { readonly state: 'present'; readonly offset: number; readonly kraftEpoch: number }

export interface ControllerEpoch {
  readonly epoch: number
  /** `/controller_epoch` was written after the controller's election, so the controller still uses an older epoch. */
  readonly isUnclaimed: boolean
}

export const migrationFlag = 'zookeeper.metadata.migration.enable'
