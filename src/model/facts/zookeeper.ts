/**
 * The ZooKeeper ensemble, as the source `zookeeper` reads it with four-letter words or from the AdminServer.
 */
import type { Failure } from '../helpers/result.ts'

/** The states of a server, which are the values of the label `state` of `kafka_ha_zookeeper_server_state`. */
export const serverStates = [
  'leader',
  'follower',
  'observer',
  'standalone',
  'read_only',
  'not_serving',
  'unreachable',
  'hung',
] as const

export type ServerState = (typeof serverStates)[number]

/** Whether clients can be connected to a server in this state. Returns true for an unknown state. */
export function canHoldSessions(state: ServerState | undefined): boolean {
  return state === undefined || !['not_serving', 'unreachable', 'hung'].includes(state)
}

/** The last response of one server, or the reason why there was none. */
export interface EnsembleServer {
  readonly state: ServerState
  /** Why the server is `unreachable` or `hung`. */
  readonly failure?: Failure | undefined
  /** When the server first missed a poll, in `mono` ms. Its `state` changes only after the second missed poll. */
  readonly silentSince?: number
  /** The server's response time. Absent unless it is slow, in which case its other values are up to that old. */
  readonly slowMs?: number
  /** The version as the server reports it, such as `3.8.4-9316c2a7a97e1666d8f4593f34dd6fc36ecc436c`. */
  readonly version?: string | undefined
  /** The server's `myid`, from `conf` or the AdminServer. */
  readonly id?: number | undefined
  /** The last transaction that the server processed: the epoch in the upper 32 bits, a counter in the lower. */
  readonly zxid?: bigint | undefined
  /** The number of followers in sync, which only the leader reports. Undefined if `mntr` is not allowed. */
  readonly syncedFollowers?: number | undefined
  /** `zk_peer_state`, such as "leading - broadcast". Reported from ZooKeeper 3.6 on. */
  readonly peerState?: string | undefined
  /** Every numeric value of `mntr`, by its key without `zk_`. If `mntr` is not allowed, the values come from `srvr`. */
  readonly metrics: ReadonlyMap<string, number>
  /** How many values were left out of `metrics` because they exceed the limit. */
  readonly omitted: number
  /**
   * Undefined if `ruok` was not sent or is not allowed. It is not a health check: a server answers `imok` even without
   * a quorum.
   */
  readonly ruok?: boolean | undefined
}

export interface EnsembleMember {
  readonly id: number
  readonly role: 'participant' | 'observer'
  /** The host of the member's quorum port. */
  readonly host: string
  /** The address for clients, if the configuration has it. */
  readonly client: { readonly host: string; readonly port: number } | undefined
}

export interface VoterWeight {
  readonly group: number
  readonly weight: number
}

/** The members of the ensemble, as `conf`, `voting_view` or `/zookeeper/config` lists them. */
export interface Membership {
  readonly members: readonly EnsembleMember[]
  /** The version of the dynamic configuration. Undefined for a static configuration. */
  readonly version: bigint | undefined
  /** Member id -> its group and weight, if the ensemble has a hierarchical quorum (`group.N`, `weight.N`). */
  readonly weights?: ReadonlyMap<number, VoterWeight> | undefined
  /** The list came from `voting_view`, which omits observers. */
  readonly votersOnly?: boolean
}

/**
 * Returns the member list with the highest configuration version. If no list has a version, returns the first list, but
 * prefers a complete list to a list of voters only.
 */
export function newestMembership(reported: readonly Membership[]): Membership | undefined {
  const rank = ({ version, votersOnly }: Membership): bigint => version ?? (votersOnly === true ? -2n : -1n)
  let best: Membership | undefined
  for (const membership of reported) if (best === undefined || rank(membership) > rank(best)) best = membership
  return best
}

/**
 * The current state of the servers of `--zookeeper.server`. If that option has only one address, the exporter discovers
 * the ensemble's members and polls them instead.
 */
export interface Ensemble {
  /** The `host:port` of every server, including servers that have not been polled yet. */
  readonly addresses: readonly string[]
  /**
   * The configured ZooKeeper address, if it is the only one and belongs to a load balancer. The address is then also
   * listed in `whyUnknown`. The exporter assumes a load balancer if all of these are true:
   *
   * - Different servers respond at the address.
   * - At least one of those servers is serving.
   * - No member of the ensemble is reachable directly.
   */
  readonly loadBalancedAddress?: string
  /**
   * `host:port` -> last response. A server is left out if it has not been polled yet, or if it refuses every command
   * that would report its state.
   */
  readonly servers: ReadonlyMap<string, EnsembleServer>
  /**
   * `host:port` -> why the server's state is unknown. These servers respond, but refuse every command that would report
   * their state.
   */
  readonly whyUnknown?: ReadonlyMap<string, Failure>
  /**
   * `host:port` -> the members that this server lists. Only servers that allow `conf` or have an AdminServer are
   * included.
   */
  readonly memberships: ReadonlyMap<string, Membership>
  /** The four-letter words that some server without an AdminServer does not allow. */
  readonly missingWords?: readonly string[]
}

export interface LeadingServer {
  /** `host:port` */
  readonly server: string
  readonly epoch: number | undefined
}

/** The epoch of a transaction id. */
export function epochOf(zxid: bigint): number {
  return Number(zxid >> 32n)
}

/**
 * Returns the ensemble's leader.
 *
 * - If several servers claim to lead, the server with the newest epoch wins. If one of their epochs is unknown, the
 *   result is undefined.
 * - A standalone server is ignored beside the members of an ensemble.
 * - A leader without followers is ignored, because it is a former leader that has just resumed from a pause.
 * - In an ensemble of one voter, a leader without followers is accepted. Kubernetes operators run such ensembles with
 *   `standaloneEnabled=false`.
 */
export function leadingServer({ servers }: Ensemble): LeadingServer | undefined {
  const hasMembers = [...servers.values()].some(({ state }) => state === 'leader' || state === 'follower')
  const leaders = [...servers].flatMap(([server, { state, zxid, syncedFollowers, metrics }]) => {
    const isFollowed = syncedFollowers !== 0 || metrics.get('quorum_size') === 1
    const leads = (state === 'standalone' && !hasMembers) || (state === 'leader' && isFollowed)
    return leads ? [{ server, epoch: zxid === undefined ? undefined : epochOf(zxid) }] : []
  })
  if (leaders.length > 1 && leaders.some(({ epoch }) => epoch === undefined)) return undefined
  return leaders.sort((a, b) => (b.epoch ?? 0) - (a.epoch ?? 0))[0]
}

/** Whether all servers are unresponsive. A server that reports that it is not serving counts as responding. */
export function isUnheard({ addresses, servers }: Ensemble): boolean {
  return addresses.length > 0 && addresses.every((address) => servers.get(address)?.failure !== undefined)
}
