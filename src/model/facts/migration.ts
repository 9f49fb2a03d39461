/** What brokers, controllers and ZooKeeper show of a migration from ZooKeeper to KRaft (KIP-866). */
import type { ControllerSettings } from './controller-settings.ts'

/** Of a broker in ZooKeeper mode that is new enough to migrate. */
export interface BrokerMigration {
  /** ApiVersions' ZkMigrationReady, which is zookeeper.metadata.migration.enable. */
  readonly isReady: boolean
  /** Such as `3.9`. undefined before Kafka 3.6. */
  readonly release?: string | undefined
  /** undefined while the broker knows no controller, or is the only broker. */
  readonly hasKraftController?: boolean | undefined
}

/** Everything but `address` and `id` is absent while the controller does not respond. */
export interface ControllerMigration {
  readonly address: string
  /** Known if a broker's controller.quorum.voters has this address. */
  readonly id?: number | undefined
  readonly isReady?: boolean | undefined
  readonly metadataVersion?: string | undefined
  readonly clusterId?: string | undefined
  readonly isLeader?: boolean | undefined
  readonly settings?: ControllerSettings
  /** The next probe asks for them. */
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
