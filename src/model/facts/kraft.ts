/**
 * The KRaft quorum, as the source `quorum` reads it with DescribeQuorum. `QuorumDescription` and its voters are written
 * to the state file as they are: their field names are keys of that file.
 */
import type { Address } from '../helpers/address.ts'
import type { FailureReason } from '../helpers/result.ts'
import type { ControllerMigration } from './migration.ts'

/** A voter or an observer as the leader of the KRaft quorum describes it (DescribeQuorum). */
export interface QuorumReplica {
  readonly id: number
  /** The id of its metadata log directory, as Kafka's tools print it. The voters of a static quorum have none. */
  readonly directoryId?: string
  /** -1 if the replica has not fetched since the leader was elected. */
  readonly logEndOffset: number
  /**
   * When the replica last fetched, in Unix ms on the leader's clock. For the leader itself this is its current time.
   * Undefined if the replica has never fetched, or with DescribeQuorum v0.
   */
  readonly lastFetchMs: number | undefined
  /**
   * When the replica was last caught up with the leader, in Unix ms on the leader's clock. Undefined if it has not
   * caught up since the election, or with DescribeQuorum v0.
   */
  readonly lastCaughtUpMs?: number | undefined
}

/** A successful DescribeQuorum response. */
export interface QuorumDescription {
  readonly leaderId: number
  readonly leaderEpoch: number
  readonly highWatermark: number
  readonly voters: readonly QuorumReplica[]
  readonly observers: readonly QuorumReplica[]
  /** Voter id -> listener address. Reported from Kafka 3.9 on. */
  readonly addresses?: ReadonlyMap<number, Address>
  /** The voters are kept in the metadata log (KIP-853), not in controller.quorum.voters. */
  readonly isDynamic?: boolean
}

/** The outcome of the last DescribeQuorum request to one node. */
export type QuorumAnswer =
  | { readonly kind: 'described'; readonly quorum: QuorumDescription }
  /** The node is a controller that is not the leader (NOT_LEADER_OR_FOLLOWER), or a broker that knows of no leader. */
  | { readonly kind: 'not_leader' }
  /** The controller claims to lead, but may be another cluster's. Its role is unknown until a broker confirms that. */
  | { readonly kind: 'unknown_role' }
  /** The node gave no description: it rejects the exporter's connection, the ACLs deny the request, or it is too old. */
  | {
      readonly kind: 'refused'
      readonly detail: string
      readonly isOtherCluster?: true
      /** A TLS handshake with the exporter's settings may fail too, and the node would log each failed handshake. */
      readonly rejectsHandshakes?: true
    }
  /** The node has not responded since `since`, in `mono` ms. */
  | { readonly kind: 'silent'; readonly reason: FailureReason; readonly since: number }

/**
 * The KRaft quorum, queried at the controllers and through a broker. While there is no quorum, a broker does not
 * respond to DescribeQuorum.
 */
export interface KraftQuorum {
  /**
   * Controller `host:port` -> the outcome of DescribeQuorum. At first the exporter queries the addresses in
   * `--kafka.controller`. It switches to the voter addresses that the quorum reports, once most voters have responded
   * at those addresses.
   */
  readonly controllers: ReadonlyMap<string, QuorumAnswer>
  /**
   * The addresses in `--kafka.controller` that are outdated. An address is outdated if it does not respond, although
   * all voters respond at the addresses that the quorum reports.
   */
  readonly formerControllers?: readonly string[]
  readonly broker?: QuorumAnswer | undefined
  /** When the description with the highest epoch arrived, in `mono` ms. Absent if it arrived during this poll. */
  readonly describedAt?: number
  /** The response time of the slowest controller that is not down. Absent unless it is slow. */
  readonly controllerResponseMs?: number
  /** How long DescribeQuorum takes through a broker while the quorum has a leader. Absent unless that is slow. */
  readonly brokerResponseMs?: number
  /** Brokers that are registered but fenced (DescribeCluster v2). Undefined if unknown. */
  readonly fenced?: ReadonlySet<number> | undefined
  /** The finalized `metadata.version`, from ApiVersions. Undefined if unknown. */
  readonly metadataVersion?: string | undefined
  /** The highest level of `metadata.version` that the queried broker supports, if it is above the finalized one. */
  readonly newerMetadataVersion?: { readonly broker: number; readonly level: number } | undefined
  /** The migration state of every probed controller, including those that `controllers` leaves out. */
  readonly migration?: readonly ControllerMigration[] | undefined
  /** The exporter no longer probes the controllers that it had found for a migration. */
  readonly hasDroppedControllers?: true
}

/** The name of the ApiVersions feature whose level is the version of a KRaft cluster. */
export const metadataVersionFeature = 'metadata.version'

/**
 * The feature levels of each release, oldest first. Taken from the enum MetadataVersion of Kafka 4.4.0 (server-common),
 * and for levels below 7 from Kafka 3.9.1.
 */
const levels: readonly (readonly [release: string, first: number, count: number])[] = [
  ['3.1', 2, 1],
  ['3.2', 3, 1],
  ['3.3', 4, 4],
  ['3.4', 8, 1],
  ['3.5', 9, 3],
  ['3.6', 12, 3],
  ['3.7', 15, 5],
  ['3.8', 20, 1],
  ['3.9', 21, 1],
  ['4.0', 22, 4],
  ['4.1', 26, 2],
  ['4.2', 28, 2],
  ['4.3', 30, 1],
  ['4.4', 31, 3],
  ['4.5', 34, 1],
]
const newestLevel = 34

/** Names a feature level as Kafka's tools do: level 27 is `4.1-IV1`. */
export function metadataVersionName(level: number): string {
  if (level > newestLevel) return `${metadataVersionName(newestLevel)} or newer`
  const release = levels.find(([, first, count]) => level >= first && level < first + count)
  if (release === undefined) return level === 1 ? '3.0-IV1' : String(level)
  return `${release[0]}-IV${level - release[1]}`
}
