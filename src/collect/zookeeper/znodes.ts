/**
 * Reads and watches Kafka's znodes: the broker registrations, the controller and the cluster id, and also the
 * ensemble's configuration.
 */
import { failed, success, type Failure, type Result } from '../../model/helpers/result.ts'
import { exists, getChildren, getData, type Query } from './protocol.ts'
import type { Membership } from '../../model/facts/zookeeper.ts'
import { sessionText } from '../../model/facts/sessions.ts'
import type { Registration, Znodes } from '../../model/facts/znodes.ts'
import { parseMembership } from './membership.ts'
import type { ControllerEpoch, MigrationZnode } from '../../model/facts/migration.ts'

/** Sends a read on one connection. The result is undefined if the znode does not exist. */
export type SendQuery = <T>(query: Query<T>) => Promise<Result<T | undefined>>

interface NodeSetup<T> {
  readonly path: string
  /** Reads the znode and sets a watch on `path`. The result is undefined if the znode does not exist. */
  readonly read: (send: SendQuery, path: string) => Promise<Result<T | undefined>>
  /** Whether a change of this znode triggers an immediate poll. */
  readonly isUrgent: boolean
}

/** A znode that an ACL protects, or whose data cannot be parsed, is retried after this long. */
const retryRefusedMs = 60_000
/** A znode is skipped for a while if reading it breaks the connection or times out this many times in a row. */
const maxConnectionsEnded = 2
const maxSkipMs = 600_000

/** The cached value of one znode. It is read again after its watch fires, and after every reconnect. */
export class WatchedNode<T> {
  readonly path: string
  readonly isUrgent: boolean
  /** Undefined if the znode does not exist or cannot be read. */
  value: T | undefined
  readonly #read: NodeSetup<T>['read']
  #isStale = true
  #notBefore = -Infinity
  #connectionsEnded = 0

  constructor({ path, read, isUrgent }: NodeSetup<T>) {
    this.path = path
    this.isUrgent = isUrgent
    this.#read = read
  }

  /** Marks the value as stale. Call this when the watch has fired, or was lost with its connection. */
  expire(): void {
    this.#isStale = true
    if (this.#connectionsEnded < maxConnectionsEnded) this.#notBefore = -Infinity
  }

  isDue(now: number): boolean {
    return this.#isStale && now >= this.#notBefore
  }

  /**
   * Reads the znode, and returns the failure if the read fails. Depending on the failure, the caller then calls
   * `refused` or `endedConnection`.
   */
  async read(send: SendQuery): Promise<Failure | undefined> {
    // The flag is cleared before the read, because a watch may fire and set it again during the read.
    this.#isStale = false
    const result = await this.#read(send, this.path)
    if (!result.ok) {
      this.#isStale = true
      return result.failure
    }
    this.value = result.value
    this.#connectionsEnded = 0
    return undefined
  }

  /** Call when an ACL denied the read, or the data could not be parsed. */
  refused(now: number): void {
    this.value = undefined
    this.#connectionsEnded = 0
    this.#notBefore = now + retryRefusedMs
  }

  /**
   * Call when the read broke the connection or timed out. A single such failure may be unrelated to this znode, and is
   * ignored.
   */
  endedConnection(now: number): void {
    this.#connectionsEnded++
    if (this.#connectionsEnded < maxConnectionsEnded) return
    this.value = undefined
    this.#notBefore = now + Math.min(maxSkipMs, retryRefusedMs * 2 ** (this.#connectionsEnded - maxConnectionsEnded))
  }
}

/** Reads a znode and sets a watch. If the znode does not exist, `exists` sets a watch that fires when it is created. */
export async function readWatched<T>(send: SendQuery, query: Query<T>): Promise<Result<T | undefined>> {
  const value = await send(query)
  if (!value.ok || value.value !== undefined) return value
  const stat = await send(exists(query.path, true))
  if (!stat.ok) return stat
  return stat.value === undefined ? success(undefined) : send(query)
}

/**
 * Reads and parses a znode's data, and sets a watch. Fails if `parse` returns undefined. Returns `ifMissing` if there
 * is no znode.
 */
async function readNode<V>(
  send: SendQuery,
  path: string,
  parse: (data: Buffer) => V | undefined,
  ifMissing: V,
): Promise<Result<V>> {
  const node = await readWatched(send, getData(path, true))
  if (!node.ok) return node
  const parsed = node.value === undefined ? ifMissing : parse(node.value)
  return parsed === undefined ? failed('protocol', `${path} has unexpected content`) : success(parsed)
}

/** A sanity limit, far above the size of any cluster. */
const maxBrokers = 10_000

/** The number of concurrent reads. */
const batchSize = 100

/**
 * Reads the broker registrations. Only the list of broker ids is watched, because the session that owns a registration
 * znode never changes.
 */
export async function readRegistrations(
  send: SendQuery,
  path: string,
): Promise<Result<ReadonlyMap<number, Registration> | undefined>> {
  const children = await readWatched(send, getChildren(path, true))
  if (!children.ok) return children
  if (children.value === undefined)
    return failed('protocol', `there is no ${path}: check the chroot in --zookeeper.server`)
  const ids = children.value.flatMap((name) => parseId(name) ?? []).slice(0, maxBrokers)
  const registrations = new Map<number, Registration>()
  for (let i = 0; i < ids.length; i += batchSize) {
    const batchIds = ids.slice(i, i + batchSize)
    const stats = await Promise.all(batchIds.map(async (id) => [id, await send(exists(`${path}/${id}`))] as const))
    for (const [id, stat] of stats) {
      if (!stat.ok) return stat
      if (stat.value === undefined) continue
      const { ephemeralOwner, czxid } = stat.value
      registrations.set(id, { session: sessionText(ephemeralOwner), czxid })
    }
  }
  return success(registrations)
}

/** A missing znode means that there is no controller. */
export function readController(send: SendQuery, path: string): Promise<Result<Znodes['controller']>> {
  return readNode<Znodes['controller']>(send, path, parseController, { id: undefined })
}

/**
 * Reads `/migration`. Invalid content is reported as `malformed` instead of failing, because the ZooKeeper security
 * migration tool can leave the znode empty, which stalls a migration.
 */
export function readMigration(send: SendQuery, path: string): Promise<Result<MigrationZnode>> {
  const parse = (data: Buffer): MigrationZnode => {
    const { kraft_metadata_offset: offset, kraft_controller_epoch: kraftEpoch } = jsonFieldsOf(data)
    const isValid = typeof offset === 'number' && (kraftEpoch === -1 || isId(kraftEpoch))
    return isValid ? { state: 'present', offset, kraftEpoch } : { state: 'malformed' }
  }
  return readNode(send, path, parse, { state: 'absent' })
}

/**
 * Reads `/latest_producer_id_block`, such as `{"version":1,"broker":2,"block_start":"3000","block_end":"3999"}`. The
 * znode is empty until a broker takes the first block.
 */
export function readProducerIdCounter(send: SendQuery, path: string): Promise<Result<number | undefined>> {
  const parse = (data: Buffer): number | undefined => {
    const start = data.length === 0 ? 0 : Number(jsonFieldsOf(data)['block_start'])
    return Number.isSafeInteger(start) ? start : undefined
  }
  return readNode<number | undefined>(send, path, parse, 0)
}

/**
 * Reads `/controller_epoch`. An election writes the epoch and creates `/controller` in one transaction, so both have
 * the same zxid. An epoch that was written later than `/controller` therefore comes from no election (`isUnclaimed`).
 */
export async function readControllerEpoch(send: SendQuery, path: string): Promise<Result<ControllerEpoch | undefined>> {
  const data = await readWatched(send, getData(path, true))
  if (!data.ok) return data
  const epoch = parseId(data.value?.toString('utf8') ?? '')
  if (epoch === undefined) return success(undefined)
  const [written, elected] = await Promise.all([send(exists(path)), send(exists(path.replace(/_epoch$/, '')))])
  if (!written.ok) return written
  if (!elected.ok) return elected
  return success({
    epoch,
    isUnclaimed: elected.value !== undefined && (written.value?.mzxid ?? 0n) > elected.value.czxid,
  })
}

/**
 * Reads the cluster id, which the first broker writes at its first start. Returns '' if the chroot holds no Kafka
 * cluster.
 */
export function readClusterId(send: SendQuery, path: string): Promise<Result<string | undefined>> {
  return readNode(send, path, parseClusterId, '')
}

/** Limits how many top-level znodes are searched for the chroot. */
const maxChrootCandidates = 100

/**
 * Searches `/` and its direct children for the chroot of the cluster with this id. Returns undefined if none matches.
 */
export async function findChroot(send: SendQuery, clusterId: string): Promise<Result<string | undefined>> {
  const children = await send(getChildren('/', true))
  if (!children.ok) return children
  for (const root of ['', ...(children.value ?? []).slice(0, maxChrootCandidates).map((name) => `/${name}`)]) {
    const node = await send(getData(clusterIdPath(root)))
    // A znode that cannot be read is assumed to belong to another application.
    if (node.ok && node.value !== undefined && parseClusterId(node.value) === clusterId) return success(root || '/')
  }
  return success(undefined)
}

export function clusterIdPath(root: string): string {
  return `${root}/cluster/id`
}

/** Parses `{"version":"1","id":"mGjyZSgLQ0yUCu3mRlLQ8w"}`. */
function parseClusterId(data: Buffer): string | undefined {
  const { id } = jsonFieldsOf(data)
  return typeof id === 'string' ? id : undefined
}

/**
 * Returns undefined before ZooKeeper 3.5, which has no such znode, and for a standalone server, which lists no members.
 */
export async function readMembership(send: SendQuery, path: string): Promise<Result<Membership | undefined>> {
  const node = await readWatched(send, getData(path, true))
  return node.ok ? success(node.value && parseMembership(node.value.toString('utf8'))) : node
}

/**
 * Parses `/controller`, such as `{"version":1,"brokerid":3,"timestamp":"1766..."}`, and returns undefined for other
 * content. During a migration to KRaft (KIP-866) a KRaft controller owns the znode. Its `kraftControllerEpoch` is then
 * 0 or more, instead of -1 or absent.
 */
export function parseController(data: Buffer): { readonly id: number; readonly kraft: boolean } | undefined {
  const { brokerid: id, kraftControllerEpoch: epoch } = jsonFieldsOf(data)
  return isId(id) ? { id, kraft: isId(epoch) } : undefined
}

/** Parses the name of a broker's registration znode as a broker id. */
function parseId(text: string): number | undefined {
  const id = /^\d{1,10}$/.test(text) ? Number(text) : undefined
  return isId(id) ? id : undefined
}

export function isId(value: unknown): value is number {
  return typeof value === 'number' && Number.isInteger(value) && value >= 0 && value <= 0x7fffffff
}

/** Returns the fields of a JSON object, or no fields if the data is not valid JSON. */
export function jsonFieldsOf(data: Buffer): Readonly<Record<string, unknown>> {
  try {
    return Object(JSON.parse(data.toString('utf8'))) as Record<string, unknown>
  } catch {
    return {}
  }
}
