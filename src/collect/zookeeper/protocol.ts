/**
 * Encodes and decodes the read-only subset of ZooKeeper's client protocol (jute).
 *
 *     ConnectRequest   protocolVersion lastZxidSeen timeOut sessionId passwd readOnly
 *     ConnectResponse  protocolVersion timeOut sessionId passwd readOnly
 *     Request          xid type, then for a read: path watch
 *     Reply            xid zxid err, then the operation's result
 *     WatcherEvent     type state path
 *     Stat             czxid mzxid ctime mtime version cversion aversion ephemeralOwner dataLength numChildren pzxid
 */
import { failed, success, type Failure, type Result } from '../../model/helpers/result.ts'
import { Reader } from '../net/reader.ts'
import { Writer } from '../net/writer.ts'

/** Every operation that this client can send. None of them writes data. */
const opCodes = { exists: 3, getData: 4, getChildren: 8, ping: 11, sasl: 102, closeSession: -11 } as const

export type OpName = keyof typeof opCodes

/** The xids that ZooKeeper reserves for watch events and pings. */
export const watcherEventXid = -1
export const pingXid = -2

const errorCodes = { noNode: -101, noAuth: -102, sessionExpired: -112, authFailed: -115, saslRequired: -124 } as const

/** The id and the password with which a client resumes its session. */
export interface Credentials {
  /** 0 requests a new session. */
  readonly id: bigint
  readonly password: Buffer
}

export const noSession: Credentials = { id: 0n, password: Buffer.alloc(16) }

export interface SessionGrant extends Credentials {
  /** The negotiated session timeout. */
  readonly timeoutMs: number
}

export interface Stat {
  readonly czxid: bigint
  readonly mzxid: bigint
  /** The session that owns this ephemeral znode, or 0 for a persistent znode. */
  readonly ephemeralOwner: bigint
}

/** A read request. `decode` receives the reply without its header. */
export interface Query<T> {
  readonly op: 'exists' | 'getData' | 'getChildren'
  readonly path: string
  readonly watch: boolean
  decode(body: Reader): T
}

/** If the znode does not exist, the watch fires when it is created. */
export function exists(path: string, watch = false): Query<Stat> {
  return { op: 'exists', path, watch, decode: readStat }
}

export function getData(path: string, watch = false): Query<Buffer> {
  // The Stat after the data is read only to verify that the reply is complete.
  return { op: 'getData', path, watch, decode: (body) => ({ data: body.bytes(), stat: readStat(body) }).data }
}

export function getChildren(path: string, watch = false): Query<readonly string[]> {
  return { op: 'getChildren', path, watch, decode: readNames }
}

export function queryFrame(query: Query<unknown>, xid: number): Buffer {
  const path = Buffer.from(query.path)
  const body = new Writer().int32(xid).int32(opCodes[query.op]).int32(path.length).raw(path)
  return frame(body.int8(query.watch ? 1 : 0))
}

/** `message` is a SASL token that already includes its length prefix. */
export function saslFrame(message: Buffer, xid: number): Buffer {
  return frame(new Writer().int32(xid).int32(opCodes.sasl).raw(message))
}

/** Encodes a request that has only a header. */
export function bareFrame(op: 'ping' | 'closeSession', xid: number): Buffer {
  return frame(new Writer().int32(xid).int32(opCodes[op]))
}

/** Sets readOnly to false, because a server in read-only mode may have stale data. */
export function connectFrame({ id, password }: Credentials, timeoutMs: number, lastZxid: bigint): Buffer {
  const body = new Writer().int32(0).int64(lastZxid).int32(timeoutMs).int64(id).int32(password.length).raw(password)
  return frame(body.int8(0))
}

function frame(writer: Writer): Buffer {
  const body = writer.finish()
  return new Writer().int32(body.length).raw(body).finish()
}

/** Returns undefined if the session has expired. Servers before 3.4 omit the final readOnly field. */
export function readConnectResponse(frame: Buffer): Result<SessionGrant | undefined> {
  const body = new Reader(frame)
  const version = body.int32()
  const timeoutMs = body.int32()
  const id = body.bigInt64()
  const password = Buffer.from(body.bytes())
  if (body.failure !== undefined) return failed('protocol', `connect response: ${body.failure}`)
  if (version !== 0 || body.remaining > 1 || timeoutMs < 0) return failed('protocol', 'not a connect response')
  if (id === 0n || timeoutMs === 0) return success(undefined)
  return success({ id, password, timeoutMs })
}

export function readHeader(body: Reader): { readonly xid: number; readonly zxid: bigint; readonly errorCode: number } {
  return { xid: body.int32(), zxid: body.bigInt64(), errorCode: body.int32() }
}

/** Returns the path of the znode whose watch has fired, or undefined for an event about the connection state. */
export function readWatcherEvent(body: Reader): string | undefined {
  const type = body.int32()
  body.skip(4) // state of the connection
  const path = body.bytes().toString()
  return type > 0 && body.failure === undefined ? path : undefined
}

/** Returns a failure if the error code means that the server rejects this client, whatever the request was. */
export function refusalOf(errorCode: number): Failure | undefined {
  if (errorCode !== errorCodes.authFailed && errorCode !== errorCodes.saslRequired) return undefined
  return {
    reason: 'auth',
    detail: 'the server requires SASL authentication, or authentication failed: see --zookeeper.kerberos-service',
  }
}

/** Converts a reply's error code to a result. NoNode is not a failure, and gives undefined. */
export function replyError(query: Query<unknown>, errorCode: number): Result<undefined> {
  if (errorCode === errorCodes.noNode) return success(undefined)
  const what = `${query.op} ${query.path}`
  if (errorCode === errorCodes.noAuth) return failed('auth', `${what}: the znode's ACL denies read access`)
  if (errorCode === errorCodes.sessionExpired) return failed('closed', `${what}: the session has expired`)
  return failed('protocol', `${what}: error ${errorCode}`)
}

function readStat(body: Reader): Stat {
  const czxid = body.bigInt64()
  const mzxid = body.bigInt64()
  body.skip(28) // ctime, mtime, version, cversion, aversion
  const ephemeralOwner = body.bigInt64()
  body.skip(16) // dataLength, numChildren, pzxid
  return { czxid, mzxid, ephemeralOwner }
}

function readNames(body: Reader): readonly string[] {
  const names: string[] = []
  const count = body.count(false, 4)
  for (let i = 0; i < count && body.ok(); i++) names.push(body.bytes().toString())
  return names
}
