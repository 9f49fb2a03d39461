/**
 * Kafka's data in ZooKeeper, as the source `znodes` reads it through a read-only session.
 */
import type { Membership } from './zookeeper.ts'
import type { ControllerEpoch, MigrationZnode } from './migration.ts'

/** A field is undefined if its znode has not been read yet, or if an ACL denies reading it. */
export interface Znodes {
  /** The response time of the session's server. Absent unless it is slow. */
  readonly slowMs?: number
  /** The server that the session is connected to, `host:port`. */
  readonly server: string
  /**
   * The sequence number of the exporter's connection to ZooKeeper. Watches are lost on a reconnect, so when this number
   * changes, a znode may have been deleted and recreated unnoticed.
   */
  readonly connection?: number
  /** Broker id -> the session that holds its registration. */
  readonly brokers: ReadonlyMap<number, Registration> | undefined
  /** `controller.id` is undefined if the cluster has no controller. */
  readonly controller: ControllerNode | undefined
  readonly controllerEpoch?: ControllerEpoch | undefined
  readonly migration?: MigrationZnode | undefined
  /** The first id of the newest block of producer ids, from `/latest_producer_id_block`. */
  readonly producerIdCounter?: number | undefined
  /** The children of `/brokers/topics`. */
  readonly topics?: ReadonlySet<string> | undefined
  /** Topics that are marked for deletion: the children of `/admin/delete_topics`. */
  readonly deletions?: ReadonlySet<string> | undefined
  /** The ISRs are read only while no broker responds. */
  readonly isrs?: StoredIsrs | undefined
  readonly membership: Membership | undefined
  /** Set if the configured chroot is wrong. All fields with Kafka's data are then undefined. */
  readonly wrongChroot?: WrongChroot
  /**
   * The exporter's own ZooKeeper session. The exporter knows when this session should expire, so the expiry time in
   * `dump` shows how far ZooKeeper's clock differs from the exporter's.
   */
  readonly session: ExporterSession
}

/**
 * The ISRs as ZooKeeper stores them. After a total outage, the first broker to start elects leaders from these ISRs,
 * regardless of what the brokers reported earlier.
 */
export interface StoredIsrs {
  readonly topics: ReadonlyMap<string, StoredTopic>
  /** When the exporter began to read the ISRs, in Unix ms. */
  readonly readAt: number
  /** Every topic was read. */
  readonly isComplete: boolean
  /**
   * True if no broker has been registered since the exporter began to read the ISRs. The ISRs then cannot have changed.
   */
  readonly isFinal: boolean
}

export interface StoredTopic {
  /** Partitions that have never had a leader are left out. */
  readonly partitions: readonly { readonly replicas: readonly number[]; readonly isr: readonly number[] }[]
  /** The topic's override of unclean.leader.election.enable. Undefined if the topic inherits the broker default. */
  readonly uncleanElection: boolean | undefined
}

/** The chroot in `--zookeeper.server` is not the chroot that the brokers use. */
export interface WrongChroot {
  /** The configured chroot, or `/` if there is none. */
  readonly configured: string
  readonly holds: 'no_kafka' | 'other_cluster'
  /** The brokers' cluster was here earlier, so the chroot is right and ZooKeeper has lost its data. */
  readonly hasLostData?: true
  /**
   * The chroot that the brokers really use. Only the top-level znodes are searched for it. Undefined if it was not
   * found, perhaps because this is the wrong ensemble.
   */
  readonly actual: string | undefined
}

export interface ControllerNode {
  readonly id: number | undefined
  /** The controller is a KRaft controller, which happens during a migration. */
  readonly kraft?: boolean
}

export interface Registration {
  /** The session that owns the ephemeral znode, in ZooKeeper's notation: `0x100001905f70000`. */
  readonly session: string
  /** The zxid that created the znode. It is different for every registration. */
  readonly czxid: bigint
}

export interface ExporterSession {
  readonly id: string
  /** The negotiated session timeout. */
  readonly timeoutMs: number
  /** When the last answered request was sent, in Unix ms. The session timeout counts from that moment. */
  readonly touchedAt?: number | undefined
}

/** The chroot at the end of a `zookeeper.connect`, or `/`. */
export function chrootIn(connect: string): string {
  return /\/.*[^/\s]/.exec(connect)?.[0] ?? '/'
}
