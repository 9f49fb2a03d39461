/** Lists the servers of the cluster with every name that each has, and decides whether that list is complete. */
import type { SourceStatus } from '../../../model/source-status.ts'
import type { Server } from '../../subjects/quorum/metadata-mode.ts'
import type { Situation, Watched } from '../../situation.ts'
import { kraftVoters } from './controllers.ts'
import { quorumServers } from './quorum-servers.ts'
import { probedControllers } from '../../subjects/migration/memory.ts'
import { parseAddressText } from '../../../model/helpers/address.ts'

type SituationWithSources = Situation & { readonly sources: ReadonlyMap<string, SourceStatus> }

/** `id` is a node id. A ZooKeeper server, or a controller that is known only by its address, has `host:port` instead. */
export interface NamedServer extends Pick<Server, 'kind' | 'id' | 'host'> {
  /** The `myid` of a ZooKeeper server. */
  readonly myid?: number | undefined
  readonly rack?: string | undefined
  /** The `host:port` of a controller. */
  readonly address?: string | undefined
}

/** Brokers, then controllers, then ZooKeeper servers. A combined node is listed in both roles. */
export function serverNames(situation: Situation): readonly NamedServer[] {
  const brokers = [...situation.judgement.brokers].map(([id, { address, rack }]): NamedServer => {
    return { kind: 'broker', id: String(id), host: address?.host ?? '', rack }
  })
  return [...brokers, ...controllerNames(situation), ...quorumServers(situation, 'zookeeper')]
}

function controllerNames(situation: Situation): readonly NamedServer[] {
  // Fall back on the probed controllers, because those of a migration that cannot begin have never described a quorum
  // of this cluster.
  const listed = probedControllers(situation.view).flatMap(({ id, address }) =>
    id === undefined || situation.history.coordinator !== 'zookeeper'
      ? []
      : [{ id, address, host: parseAddressText(address).host, isCombined: false }],
  )
  const voters = kraftVoters(situation) ?? listed
  const byId = voters.map(({ id, host, address }): NamedServer => ({
    kind: 'controller',
    id: String(id),
    host,
    address,
  }))
  if (situation.history.quorums.kraft?.last?.addresses !== undefined) return byId
  const given = quorumServers(situation, 'kraft').filter(({ host }) => !voters.some((voter) => voter.host === host))
  const separate = voters.filter(({ isCombined }) => !isCombined).length
  // The configured controller addresses may outnumber the controllers that are not brokers. At least one address then
  // belongs to a combined node. Ignore all the addresses in that case, because stopping that node by its address would
  // be judged as if only a controller stopped, and not its broker.
  return separate === voters.length || given.length <= separate ? [...byId, ...given] : byId
}

type Hosted = Pick<NamedServer, 'host'>

/** Matches a host name: `kafka-2` also matches `kafka-2.kafka.svc`, and `[fd00::2]` matches `fd00::2`. */
export function isAt({ host }: Hosted, value: string): boolean {
  return host !== '' && (host === value || `[${host}]` === value || host.startsWith(`${value}.`))
}

/** The servers at this host. If one of them has the name `kafka2.example.com`, those at `kafka2` are included. */
export function serversOn(servers: readonly NamedServer[], host: string): readonly NamedServer[] {
  const named = servers.filter((server) => isAt(server, host))
  return servers.filter((server) => named.some((other) => isAt(other, server.host)))
}

/** The known hosts of the servers, including those at which the exporter queries controllers. */
export function serverHosts(situation: Situation): readonly string[] {
  const servers = [...serverNames(situation), ...quorumServers(situation, 'kraft')]
  return [...new Set(servers.map(({ host }) => host))].filter((host) => host !== '')
}

function lacksZooKeeper({ view, sources }: SituationWithSources): boolean {
  return sources.has('zookeeper') && view.zookeeper === undefined
}

/** The addresses of ZooKeeper servers and controllers are known only from a poll. */
export function lacksQuorumAddresses(known: SituationWithSources): boolean {
  const quorum = known.sources.get('quorum')
  return lacksZooKeeper(known) || (quorum !== undefined && quorum.up === undefined)
}

/** Whether the first polls have named the servers. Some hosts may never become known: see `areAllHostsKnown`. */
export function hasFoundServers(known: SituationWithSources): boolean {
  if (known.history.topology === undefined || lacksQuorumAddresses(known)) return false
  return areAllServersKnown(known) || !known.sources.has('quorum') || known.view.quorum !== undefined
}

/** Whether a broker that has been added would be known. */
export function areBrokersCurrent({ view }: Situation): boolean {
  return view.topology !== undefined
}

function areAllServersKnown(known: SituationWithSources): boolean {
  const { history } = known
  if (history.topology === undefined || lacksZooKeeper(known)) return false
  return history.mode !== 'kraft' || kraftVoters(known) !== undefined
}

/** Whether the host of every server is known. `except` lists node ids whose hosts do not matter. */
export function areAllHostsKnown(known: SituationWithSources, except: readonly number[] = []): boolean {
  if (!areAllServersKnown(known)) return false
  const servers = serverNames(known)
  const hidden = servers.filter(({ id, host }) => host === '' && !except.includes(Number(id)))
  // Before Kafka 3.9, the hosts of separate controllers are known only if --kafka.controller lists them all.
  const given = servers.filter(({ kind, id }) => kind === 'controller' && id.includes(':'))
  return hidden.length <= given.length
}

/**
 * The brokers that have been down since the exporter started, so that it has never seen their hosts. Empty if any other
 * host is unknown, too.
 */
export function brokersWithoutHost(known: SituationWithSources): readonly number[] {
  const ids = [...known.judgement.brokers].flatMap(([id, { address, presence }]) =>
    address === undefined && presence === 'down' ? [id] : [],
  )
  return areAllHostsKnown(known, ids) ? ids : []
}

/**
 * The brokers that may be in any rack. Kafka reports a rack only while its broker is registered, so the exporter lacks
 * the rack of a broker that has been down since the exporter started.
 */
export function brokersWithUnknownRack({ judgement }: Situation): readonly number[] {
  return [...judgement.brokers].flatMap(([id, { rack, isListed }]) =>
    rack === undefined && isListed !== true ? [id] : [],
  )
}

/**
 * The brokers whose host is not known, and that may run on `host`. Empty if `host` has a known broker. Otherwise the
 * first rule that applies decides:
 * 1. They may if `host` is that of a bootstrap server which is down.
 * 2. They may if `host` has both marks of a broker's host: it is named like one, and its kind of server (ZooKeeper or
 *    controller) runs beside a broker elsewhere. The bootstrap servers may be outdated, or use another name for `host`.
 * 3. They do not if the bootstrap servers show the host of every broker. An entry that is named unlike the brokers' hosts
 *    shows nothing, because it may be an alias or the IP address of `host`.
 * 4. They may if its kind of server runs beside a broker elsewhere.
 * 5. They may if `host` is named like a broker's host. If all servers of its kind are named so, as with brokers on node1
 *    to node3 and ZooKeeper on node4 to node6, then `host` must also have the number that such a broker would have.
 */
export function brokersPossiblyOn(situation: Watched, host: string): readonly number[] {
  const servers = serverNames(situation)
  const brokers = servers.filter(({ kind }) => kind === 'broker')
  const unplaced = brokers.filter((broker) => broker.host === '').map(({ id }) => Number(id))
  const placed = brokers.filter((broker) => broker.host !== '')
  const isBroker = ({ id }: NamedServer): boolean => brokers.some((broker) => broker.id === id)
  const isBesideBroker = (server: Hosted): boolean => placed.some((broker) => shareHost(broker, server))
  const isNamedLikeBroker = (server: Hosted): boolean => placed.some((broker) => areNamedAlike(broker, server))
  const onHost = serversOn(servers, host)
  if (onHost.some(isBroker)) return []

  const bootstrap = situation.bootstrapServers.map((address) => ({ ...parseAddressText(address), address }))
  const unmatched = bootstrap.filter(
    (server) => !isBesideBroker(server) && situation.history.liveness?.targets.get(server.address)?.up === false,
  )
  if (onHost.some((server) => unmatched.some((other) => shareHost(server, other)))) return unplaced

  const sharingKinds = new Set(
    servers.filter((each) => !isBroker(each) && isBesideBroker(each)).map(({ kind }) => kind),
  )
  const hasSharingKind = onHost.some(({ kind }) => sharingKinds.has(kind))
  const isNamedAlike = onHost.some(isNamedLikeBroker)
  if (hasSharingKind && isNamedAlike) return unplaced

  const listsPlaced = placed.every((broker) => bootstrap.some((server) => shareHost(broker, server)))
  if (listsPlaced && unmatched.filter(isNamedLikeBroker).length === unplaced.length) return []
  if (hasSharingKind) return unplaced
  if (!isNamedAlike) return []
  const peers = servers.filter(({ kind }) => onHost.some((server) => server.kind === kind))
  const isNumberedFor = (id: number): boolean => onHost.some((server) => fitsNumbering(placed, id, server))
  return peers.every(isNamedLikeBroker) ? unplaced.filter(isNumberedFor) : unplaced
}

/**
 * Whether a broker with this id could be on `server`'s host. That is ruled out only if the known brokers' host numbers
 * follow their ids, and this host's number belongs to another id.
 */
function fitsNumbering(placed: readonly NamedServer[], id: number, server: Hosted): boolean {
  const offsets = new Set(placed.map((broker) => Number(partsOf(broker)?.[2]) - Number(broker.id)))
  return offsets.size !== 1 || offsets.has(Number(partsOf(server)?.[2]) - id)
}

const shareHost = (a: Hosted, b: Hosted): boolean => isAt(a, b.host) || isAt(b, a.host)

/** Matches the stem and the final number of a host name. */
const partsOf = ({ host }: Hosted): RegExpExecArray | null => /^([a-z][a-z_-]*)(\d+)(?:\.|$)/i.exec(host)

/** Whether two host names differ only in their final number, as `kafka1` and `kafka3.example.com` do. */
function areNamedAlike(a: Hosted, b: Hosted): boolean {
  const stemOf = (server: Hosted): string | undefined => partsOf(server)?.[1]
  return stemOf(a) !== undefined && stemOf(a) === stemOf(b)
}

/**
 * Whether the servers' names are complete. They may not be while a server is down, because it may report its host, rack
 * or id when it returns.
 */
export function areNamesFinal(known: SituationWithSources): boolean {
  const voters = [...quorumServers(known, 'zookeeper'), ...quorumServers(known, 'kraft')]
  return (
    areAllServersKnown(known) && [...known.judgement.brokers.values(), ...voters].every(({ state }) => state === 'up')
  )
}
