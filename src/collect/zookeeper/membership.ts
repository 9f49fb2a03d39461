/**
 * Parses the membership of a ZooKeeper ensemble from its configuration, and derives the members' client addresses.
 */
import { addressText, type Address } from '../../model/helpers/address.ts'
import type { EnsembleMember, Membership } from '../../model/facts/zookeeper.ts'
import { isConnectableHost, isLoopback } from '../../model/helpers/host.ts'

/** A sanity limit, far above the size of any ensemble. */
const maxMembers = 1_000
/** Longer lines are ignored. Even a server with ten addresses needs only a few hundred characters. */
const maxLineLength = 4_096
/** The weight of a voter that has no `weight.N` line. */
const defaultWeight = 1

/**
 * Parses the members from `/zookeeper/config`, a configuration file or the response to `conf`, and ignores other lines.
 * Returns undefined if the text lists no members, as for a standalone server.
 *
 *     server.1=zk1:2888:3888:participant;0.0.0.0:2181
 *     server.2=[fd00::2]:2888:3888|zk2:2888:3888:observer;2181
 *     group.1=1:2
 *     weight.1=3
 *     version=100000000
 */
export function parseMembership(text: string): Membership | undefined {
  const members = new Map<number, EnsembleMember>()
  const groupOf = new Map<number, number>()
  const weightOf = new Map<number, number>()
  let version: bigint | undefined
  for (const [key, value] of properties(text)) {
    const [, kind, id] = /^(server|group|weight)\.(\d{1,10})$/.exec(key) ?? []
    if (kind === 'server' && members.size < maxMembers) {
      const member = parseMember(Number(id), value)
      if (member !== undefined) members.set(member.id, member)
    } else if (kind === 'group' && groupOf.size < maxMembers) {
      for (const member of value.split(':')) groupOf.set(wholeNumber(member) ?? -1, Number(id))
    } else if (kind === 'weight' && weightOf.size < maxMembers) {
      weightOf.set(Number(id), wholeNumber(value) ?? defaultWeight)
    } else if (key === 'version' && /^[0-9a-f]{1,16}$/.test(value)) {
      version = BigInt(`0x${value}`)
    }
  }
  if (members.size === 0) return undefined
  const sorted = [...members.values()].sort((a, b) => a.id - b.id)
  if (groupOf.size === 0) return { members: sorted, version }
  // A member outside all groups gets group -1. Such a member is always an observer, because ZooKeeper requires every
  // voter to be in a group.
  const weights = sorted.map(
    ({ id }) => [id, { group: groupOf.get(id) ?? -1, weight: weightOf.get(id) ?? defaultWeight }] as const,
  )
  return { members: sorted, version, weights: new Map(weights) }
}

/** Splits the text into the keys and values of a Java properties file. */
function properties(text: string): readonly (readonly [key: string, value: string])[] {
  const lines = text.split('\n').filter((line) => line.length <= maxLineLength)
  return lines.map((line) => {
    const separator = line.search(/[=:]/)
    return [line.slice(0, Math.max(0, separator)).trim(), line.slice(separator + 1).trim()]
  })
}

function wholeNumber(text: string): number | undefined {
  return /^\d{1,12}$/.test(text.trim()) ? Number(text) : undefined
}

/**
 * Parses `host:peerPort:electionPort[:role];[clientHost:]clientPort`. Of several addresses separated by `|`, the first
 * is used.
 */
function parseMember(id: number, text: string): EnsembleMember | undefined {
  const [peers = '', client = ''] = text.split(';')
  const [, address, role] = /^(.*?)(?::(participant|observer))?$/i.exec(peers.trim()) ?? []
  const first = address?.split('|')[0] ?? ''
  const host = parseMemberAddress(first)?.host
  if (host === undefined) return undefined
  return {
    id,
    role: role?.toLowerCase() === 'observer' ? 'observer' : 'participant',
    host,
    client: clientAddress(client.trim(), host),
  }
}

/** Parses `host:2181` or `2181`. If the server listens on all interfaces, `peerHost` is used as the host. */
export function clientAddress(text: string, peerHost: string): EnsembleMember['client'] {
  const given = parseMemberAddress(
    /^\d+$/.test(text) ? `${peerHost.includes(':') ? `[${peerHost}]` : peerHost}:${text}` : text,
  )
  if (given === undefined) return undefined
  return /^(0\.0\.0\.0|::|0:0:0:0:0:0:0:0)$/.test(given.host) ? { host: peerHost, port: given.port } : given
}

/** Parses `host:port` or `host:port:port` into the host and the first port. */
export function parseMemberAddress(text: string): { readonly host: string; readonly port: number } | undefined {
  const [, bracketed, plain, digits] = /^(?:\[([^\]]+)\]|([^:[\]\s]+)):(\d{1,5})(?::\d{1,5})?$/.exec(text.trim()) ?? []
  const host = bracketed ?? plain
  const port = Number(digits)
  return host === undefined || port < 1 || port > 65_535 ? undefined : { host, port }
}

/**
 * Limits how many discovered members are polled. Ensembles have three to seven voters, and rarely more than a few
 * observers.
 */
const maxPolledMembers = 20

/**
 * Derives each member's client address from the ensemble's configuration. `given` is the address that the user
 * configured. The port of `given` is used if the configuration lists no client port, as in a static configuration. That
 * port is also used with TLS, because the configuration never lists TLS ports.
 *
 * Returns an empty list if any of these is true:
 *
 * - There is only one member, or more than `maxPolledMembers`.
 * - An address is invalid, or two members have the same address.
 * - `given` is a loopback address and a member's address is not, or the reverse.
 */
export function clientAddresses({ members }: Membership, given: Address, isTls: boolean): readonly Address[] {
  const isLocal = isLoopback(given.host)
  const addresses = members.map(({ host, client }) =>
    client === undefined || isLoopback(client.host) !== isLocal
      ? { host, port: given.port }
      : { host: client.host, port: isTls ? given.port : client.port },
  )
  const areDistinct = new Set(addresses.map((address) => addressText(address).toLowerCase())).size === members.length
  const isUsable = addresses.every(({ host }) => isConnectableHost(host) && isLoopback(host) === isLocal)
  return members.length > 1 && members.length <= maxPolledMembers && areDistinct && isUsable ? addresses : []
}

/**
 * Parses the server id and the membership from the response to `conf`. Returns undefined for any other text. The
 * membership is missing for a standalone or read-only server, and in ZooKeeper 3.4.
 */
export function parseConf(text: string) {
  const [, digits] = /^serverId=(\d{1,19})\r?$/m.exec(text) ?? []
  const membership = parseMembership(text)
  if (digits === undefined && membership === undefined) return undefined
  const id = Number(digits)
  return { id: Number.isSafeInteger(id) ? id : undefined, membership }
}
