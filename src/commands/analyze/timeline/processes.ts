/** Identifies the processes in the logs: maps addresses, ZooKeeper sessions and files to broker and server ids. */
import type { TimedEvent, LogFileFacts, ParsedLogs } from '../parsed-logs.ts'
import { between } from './by-time.ts'
import type { LoggedProcess } from './types.ts'

export const loggedProcessKey = ({ role, id, name }: LoggedProcess): string => `${role} ${id ?? name}`

export function loggedProcessName({ role, id, name, isNamedByFile }: LoggedProcess): string {
  switch (role) {
    case 'broker':
      return id === undefined ? `the broker that wrote ${name}` : `broker ${id}`
    case 'zookeeper':
      if (isNamedByFile === true) return `the ZooKeeper server that wrote ${name}`
      return id === undefined || name !== String(id) ? `the ZooKeeper server at ${name}` : `ZooKeeper server ${id}`
    case 'node':
      // The exporter knows some controllers only by their address.
      if (id === undefined && /:\d+$/.test(name)) return `controller ${name}`
      return id === undefined ? `the node that wrote ${name}` : `node ${id}`
    case 'client':
      return `the client with session ${name}`
  }
}

export const broker = (id: number): LoggedProcess => ({ role: 'broker', id, name: String(id) })
export const zookeeper = (id: number): LoggedProcess => ({ role: 'zookeeper', id, name: String(id) })

/**
 * Resolves an address, session or file to a node id. Few lines contain these mappings, so they are collected from all
 * logs.
 */
export interface ProcessResolver {
  readonly kraft: boolean
  /**
   * True if the brokers' logs show their ZooKeeper session ids. Sessions with other ids are then assumed to belong to
   * clients.
   */
  readonly knowsSessions: boolean
  /** The broker or KRaft node with this id. */
  kafka(id: number): LoggedProcess
  /**
   * Resolves an id in a log line to a server. In ZooKeeper's log the id is a ZooKeeper server's. In any other log it is
   * a broker's or KRaft node's.
   */
  inLine(event: TimedEvent, id: number): LoggedProcess
  /** The id of the node that wrote the line. */
  writerOf(event: TimedEvent): number | undefined
  /** The broker that holds the session, or a client if no log links the session to a broker. */
  holderOf(session: string): LoggedProcess
  /**
   * Sessions that no line links to a broker. Each is assumed to belong to the broker that the controller removed right
   * after the session ended.
   */
  readonly inferredHolders: readonly { readonly session: string; readonly id: number }[]
  /** The id of the ZooKeeper server at `host/ip:port`. */
  serverAt(address: string): number | undefined
  /** Whether the server may be at this address. False only if it is known to have a different address. */
  mayBeAt(address: string, server: number | undefined): boolean
  /** Whether a client application, such as Kafka Connect, wrote the line. */
  isByClient(event: TimedEvent): boolean
  /** The log files of the process. */
  ownFiles(process: LoggedProcess): readonly LogFileFacts[]
}

/** Reduces `zk-1/10.0.0.1:3888` or `/10.0.0.1:33266` to the IP address. */
export const hostOf = (address: string): string => address.replace(/:\d+$/, '').replace(/^.*\//, '').toLowerCase()

/** A client without a session reports the session id 0x0. */
export const isSession = (id: string | undefined): id is string => id !== undefined && !/^0x0*$/.test(id)

/** The controller removes a broker within this time after its ZooKeeper session ends. */
const removedWithinMs = 2000

/** If exactly one session ended just before the controller removed a broker, the session belonged to that broker. */
function inferHolders(
  { events }: ParsedLogs,
  known: ReadonlyMap<string, number>,
): { readonly session: string; readonly id: number }[] {
  const ends = events.filter(({ event }) => event === 'zk_session_expired' || event === 'zk_session_close_submitted')
  return events.flatMap(({ event, at, fields }) => {
    if (event !== 'kafka_broker_failed' || fields.peer === undefined) return []
    const ended = new Set(between(ends, at - removedWithinMs, at).flatMap((end) => end.fields.session ?? []))
    const [session] = ended
    return ended.size === 1 && session !== undefined && !known.has(session) ? [{ session, id: fields.peer }] : []
  })
}

export function processResolverOf(record: ParsedLogs): ProcessResolver {
  const files = new Map(record.files.map((file) => [file.file, file]))
  const kraft =
    record.files.some((file) => file.roles.includes('kraft')) ||
    record.events.some(({ facts }) => facts?.['kind'] === 'kraft')
  const sessions = new Map<string, number>()
  const heldPerExporter = new Map<string, number>()
  /** Server ids by host. Undefined if several servers share a host, as on one machine or behind NAT. */
  const servers = new Map<string, number | undefined>()
  const addServer = (address: string, id: number | undefined): void => {
    const host = hostOf(address)
    if (id !== undefined) servers.set(host, servers.has(host) && servers.get(host) !== id ? undefined : id)
  }
  const writer = ({ fields, file, component }: TimedEvent): number | undefined =>
    fields.self ?? (component === 'zookeeper' ? files.get(file)?.myid : files.get(file)?.node)
  for (const event of record.events) {
    const { session, address, peer } = event.fields
    const self = writer(event)
    if (event.event === 'zkc_session_established' && session !== undefined && self !== undefined) {
      sessions.set(session, self)
    }
    const holder = event.facts?.['broker']
    if (holder !== undefined && event.facts?.['session']) heldPerExporter.set(event.facts['session'], Number(holder))
    if (address === undefined) continue
    // Also learn from broker addresses, assuming that a broker and the ZooKeeper server on its host have the same id.
    if (event.event === 'zk_peer_unreachable' || event.event === 'kafka_peer_unreachable') {
      addServer(address, peer)
    } else if (event.event === 'kafka_broker_registered' || event.event === 'zk_listening') {
      addServer(address, self)
    }
  }
  const ofNode = Map.groupBy(record.files, ({ node }) => node)
  const ofServer = Map.groupBy(record.files, ({ myid }) => myid)
  const knowsSessions = sessions.size > 0
  // The exporter's log states which broker held each session that ended.
  for (const [session, id] of heldPerExporter) sessions.set(session, id)
  const inferred = inferHolders(record, sessions)
  for (const { session, id } of inferred) sessions.set(session, id)
  const kafka = (id: number): LoggedProcess => ({ role: kraft ? 'node' : 'broker', id, name: String(id) })
  return {
    kraft,
    knowsSessions,
    inferredHolders: inferred,
    kafka,
    inLine: ({ component }, id) => (component === 'zookeeper' ? zookeeper(id) : kafka(id)),
    writerOf: writer,
    isByClient: ({ file }) => files.get(file)?.roles.includes('client') === true,
    holderOf(session) {
      const id = sessions.get(session)
      return id === undefined ? { role: 'client', id: undefined, name: session } : broker(id)
    },
    serverAt: (address) => servers.get(hostOf(address)),
    mayBeAt: (address, server) => servers.get(hostOf(address)) === server || ![...servers.values()].includes(server),
    ownFiles: ({ role, id }) =>
      id === undefined || role === 'client' ? [] : ((role === 'zookeeper' ? ofServer : ofNode).get(id) ?? []),
  }
}
