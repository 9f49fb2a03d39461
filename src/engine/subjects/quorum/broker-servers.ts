/**
 * Decides which quorum servers each broker can use, from its `zookeeper.connect`, `controller.quorum.voters` or
 * `controller.quorum.bootstrap.servers`. An entry that matches no single server may be a load balancer, a tunnel or an
 * alias for several servers. A broker with such an entry is assumed to reach all servers.
 */
import { parseAddressText, type Address } from '../../../model/helpers/address.ts'
import { parseServerList, type BrokerConfig, type Configs } from '../../../model/facts/configs.ts'
import type { QuorumDescription } from '../../../model/facts/kraft.ts'
import type { View } from '../../../model/view.ts'
import { majorityOf, type QuorumKind } from './quorum.ts'
import type { Voters } from './zookeeper-voters.ts'

/** A broker whose config lists only some of the quorum's servers. */
export interface BrokerServers {
  readonly broker: number
  readonly kind: QuorumKind
  readonly setting: 'zookeeper.connect' | 'controller.quorum.voters' | 'controller.quorum.bootstrap.servers'
  /** ZooKeeper: `host:port` as in `Ensemble.addresses`. KRaft: voter ids. */
  readonly servers: readonly string[]
  /** True if this broker can be cut off from the quorum by failures that the quorum itself would survive. */
  readonly isRisk: boolean
}

/** A server of a quorum, with all its known addresses. */
interface KnownServer {
  readonly name: string
  readonly addresses: readonly Address[]
}

type Resolved = Configs['resolvedHosts']

/**
 * Finds the brokers whose config lists only some of the quorum's servers, sorted by broker id. `description` is the
 * last DescribeQuorum response.
 */
export function judgeBrokerServers(
  view: Pick<View, 'configs' | 'knownBrokers' | 'zookeeper'>,
  voters: Voters | undefined,
  description: QuorumDescription | undefined,
): readonly BrokerServers[] {
  const configs = view.configs?.value
  const ensemble = zookeeperServers(view, voters)
  const found = [...(configs?.brokers ?? [])].flatMap(([broker, config]) => {
    const expected = view.knownBrokers.get(broker)
    if (expected === undefined) return []
    const match = (text: string, servers: readonly KnownServer[]): readonly string[] | undefined =>
      matchAll(parseServerList(text), servers, expected.address?.host, configs?.resolvedHosts)
    const isKraft = (config.values.get('process.roles') ?? '') !== ''
    const limit = isKraft
      ? description && kraftLimit(broker, config, description, match)
      : zookeeperLimit(config, ensemble, voters?.count, match)
    return limit === undefined ? [] : [{ broker, ...limit }]
  })
  return found.sort((a, b) => a.broker - b.broker)
}

type Limit = Omit<BrokerServers, 'broker'>
type Match = (setting: string, servers: readonly KnownServer[]) => readonly string[] | undefined

function zookeeperLimit(
  { values }: BrokerConfig,
  ensemble: readonly KnownServer[],
  voters: number | undefined,
  match: Match,
): Limit | undefined {
  const servers = match(values.get('zookeeper.connect') ?? '', ensemble)
  if (servers === undefined || servers.length >= ensemble.length) return undefined
  const isRisk = servers.length <= toleratedFailures(voters ?? ensemble.length)
  return { kind: 'zookeeper', setting: 'zookeeper.connect', servers, isRisk }
}

function kraftLimit(
  broker: number,
  { values }: BrokerConfig,
  { voters, addresses, isDynamic }: QuorumDescription,
  match: Match,
): Limit | undefined {
  // Skip a broker that is also a voter, because it is notified of each new quorum leader whatever its config lists.
  if (voters.some(({ id }) => id === broker)) return undefined
  const names = voters.map(({ id }) => String(id))
  const bootstrap = values.get('controller.quorum.bootstrap.servers') ?? ''
  const listed = (values.get('controller.quorum.voters') ?? '').split(',').map((entry) => entry.split('@')[0]?.trim())
  const staticVoters = names.filter((name) => listed.includes(name))
  const known = voters.map(({ id }) => ({ name: String(id), addresses: [addresses?.get(id) ?? []].flat() }))
  const servers = bootstrap === '' ? staticVoters : match(bootstrap, known)
  if (servers === undefined || servers.length === 0 || servers.length === names.length) return undefined
  const setting = bootstrap === '' ? 'controller.quorum.voters' : 'controller.quorum.bootstrap.servers'
  const isRisk = needsListedLeader(setting, isDynamic) || servers.length <= toleratedFailures(names.length)
  return { kind: 'kraft', setting, servers, isRisk }
}

/**
 * Whether a broker can reach the quorum leader only if its config lists that leader. This is so in a static quorum. In
 * a dynamic quorum, the broker uses the listed servers only to find the leader.
 */
export function needsListedLeader(setting: BrokerServers['setting'], isDynamic: boolean | undefined): boolean {
  return setting === 'controller.quorum.voters' && isDynamic !== true
}

function toleratedFailures(voters: number): number {
  return voters - majorityOf(voters)
}

/**
 * The ensemble's servers. A server that is configured under two names appears once. Returns an empty list if the
 * exporter watches only one address, because that address may be a load balancer.
 */
function zookeeperServers({ zookeeper }: Pick<View, 'zookeeper'>, voters: Voters | undefined): readonly KnownServer[] {
  const { addresses: addressList = [], loadBalancedAddress } = zookeeper?.value ?? {}
  if (addressList.length < 2 || loadBalancedAddress !== undefined) return []
  const servers = new Map<number | string, KnownServer>()
  for (const name of addressList.filter((address) => voters?.foreign.has(address) !== true)) {
    const address = parseAddressText(name)
    const id = voters?.ids.get(name)
    const member = voters?.membership?.members.find((candidate) => candidate.id === id)
    const asMember = member === undefined ? [] : [{ host: member.host, port: member.client?.port ?? address.port }]
    const same = servers.get(id ?? name)
    servers.set(id ?? name, { name: same?.name ?? name, addresses: [...(same?.addresses ?? []), address, ...asMember] })
  }
  return [...servers.values()]
}

/**
 * The quorum servers that the addresses in a broker's config refer to. Returns undefined if there are no addresses, or
 * if any address does not match exactly one known server.
 */
function matchAll(
  entries: readonly Address[],
  servers: readonly KnownServer[],
  brokerHost: string | undefined,
  resolved: Resolved,
): readonly string[] | undefined {
  const names = new Set<string>()
  for (const entry of entries) {
    // `localhost` in a broker's config means the broker's machine, not the exporter's.
    const host = isLocal(entry.host) && (brokerHost === undefined || !isLocal(brokerHost)) ? brokerHost : entry.host
    if (host === undefined) return undefined
    const matching = servers.filter(({ addresses }) =>
      addresses.some((address) => address.port === entry.port && isSameHost(address.host, host, resolved)),
    )
    const ips = resolved?.get(host) ?? []
    const hasOtherIps = ips.length > 1 && !isLocal(host) && ips.some((ip) => !isHostOfAny(ip, matching, resolved))
    // If a host name leads to several servers, assume that the broker can reach all servers, because such a name keeps
    // working when the ensemble changes.
    const [server, ...others] = matching
    if (server === undefined || others.length > 0 || hasOtherIps) return undefined
    names.add(server.name)
  }
  return names.size === 0 ? undefined : [...names]
}

function isHostOfAny(host: string, servers: readonly KnownServer[], resolved: Resolved): boolean {
  return servers.some(({ addresses }) => addresses.some((address) => isSameHost(address.host, host, resolved)))
}

/** Two hosts match if their names are equal, one is the qualified form of the other, or they share an IP address. */
function isSameHost(a: string, b: string, resolved: Resolved): boolean {
  const [first, second] = [canonical(a), canonical(b)]
  if (first === second) return true
  const areNames = /[a-z]/.test(first) && /[a-z]/.test(second)
  if (areNames && (first.startsWith(`${second}.`) || second.startsWith(`${first}.`))) return true
  const ips = resolved?.get(a) ?? [first]
  return (resolved?.get(b) ?? [second]).some((ip) => ips.includes(ip))
}

function canonical(host: string): string {
  const name = host.toLowerCase().replace(/\.$/, '')
  return name === 'localhost' || name === '::1' ? '127.0.0.1' : name
}

function isLocal(host: string): boolean {
  return /^127(\.\d+){3}$/.test(canonical(host))
}
