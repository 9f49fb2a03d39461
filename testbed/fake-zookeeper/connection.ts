/** The server's side of ZooKeeper's client protocol, for one connection: the session, reads and watches. */
import type { EventType, FakeEnsemble, FakeNode } from './ensemble.ts'
import { JuteReader, JuteWriter } from './jute.ts'

export const ops = { exists: 3, getData: 4, getChildren: 8, ping: 11, closeSession: -11 } as const
const errorCodes = { noNode: -101, noAuth: -102 } as const
const eventCodes: Readonly<Record<EventType, number>> = { created: 1, deleted: 2, changed: 3, children: 4 }
const watcherEventXid = -1
const syncConnected = 3
const root: FakeNode = { data: Buffer.alloc(0), owner: 0n, czxid: 0n }

interface ConnectRequest {
  /** The newest zxid that the client has seen. */
  readonly zxid: bigint
  readonly timeoutMs: number
  /** 0 requests a new session. */
  readonly session: bigint
  readonly password: Buffer
}

export interface Request {
  readonly xid: number
  readonly op: number
  /** Empty unless the request is a read. */
  readonly path: string
  readonly watch: boolean
}

export function parseConnect(frame: Buffer): ConnectRequest {
  const body = new JuteReader(frame)
  body.int() // protocolVersion
  return { zxid: body.long(), timeoutMs: body.int(), session: body.long(), password: body.buffer() }
}

export function parseRequest(frame: Buffer): Request {
  const body = new JuteReader(frame)
  return { xid: body.int(), op: body.int(), path: body.string(), watch: body.boolean() }
}

interface Output {
  write(bytes: Buffer): void
  end(): void
}

export class ClientConnection {
  /** 0 until a session is granted. */
  session = 0n
  readonly #ensemble: FakeEnsemble
  readonly #output: Output
  readonly #dataWatches = new Set<string>()
  readonly #childWatches = new Set<string>()

  constructor(ensemble: FakeEnsemble, output: Output) {
    this.#ensemble = ensemble
    this.#output = output
  }

  /** Grants or resumes a session, or closes the connection. Servers before 3.4 omit the readOnly field. */
  connect({ zxid, session: requested, password }: ConnectRequest, { omitsReadOnly = false } = {}): void {
    const ensemble = this.#ensemble
    if (zxid > ensemble.zxid) {
      this.#output.end()
      return
    }
    const isKnown = requested === 0n || ensemble.sessions.get(requested)?.equals(password) === true
    if (isKnown) this.session = requested === 0n ? ensemble.newSession() : requested
    const response = new JuteWriter().int(0).int(isKnown ? ensemble.timeoutMs : 0)
    response.long(this.session).buffer(ensemble.sessions.get(this.session) ?? Buffer.alloc(16))
    if (!omitsReadOnly) response.boolean(false)
    this.#output.write(response.frame())
    if (isKnown) ensemble.watchers.add(this.#fire)
    else this.#output.end()
  }

  answer(request: Request): void {
    const { xid, op } = request
    const isRead = op !== ops.ping && op !== ops.closeSession
    this.#output.write((isRead ? this.#read(request) : this.replyHeader(xid)).frame())
    if (op !== ops.closeSession) return
    this.#ensemble.sessions.delete(this.session)
    this.#ensemble.closed.push(this.session)
    this.#output.end()
  }

  replyHeader(xid: number, errorCode = 0): JuteWriter {
    return new JuteWriter().int(xid).long(this.#ensemble.zxid).int(errorCode)
  }

  /** Call when the connection has closed. */
  dropWatches(): void {
    this.#ensemble.watchers.delete(this.#fire)
  }

  #read({ xid, op, path, watch }: Request): JuteWriter {
    const ensemble = this.#ensemble
    const node = path === '/' ? root : ensemble.nodes.get(path)
    if (ensemble.secret.has(path) && op !== ops.exists) return this.replyHeader(xid, errorCodes.noAuth)
    const watches = op === ops.getChildren ? this.#childWatches : this.#dataWatches
    if (watch && (node !== undefined || op === ops.exists)) watches.add(path)
    if (node === undefined) return this.replyHeader(xid, errorCodes.noNode)
    const reply = this.replyHeader(xid)
    if (op !== ops.getChildren) return stat(op === ops.getData ? reply.buffer(node.data) : reply, node)
    const names = ensemble.children(path)
    reply.int(names.length)
    for (const name of names) reply.string(name)
    return reply
  }

  readonly #fire = (path: string, type: EventType): void => {
    const hasDataWatch = type !== 'children' && this.#dataWatches.delete(path)
    const hasChildWatch = (type === 'children' || type === 'deleted') && this.#childWatches.delete(path)
    if (!hasDataWatch && !hasChildWatch) return
    const header = new JuteWriter().int(watcherEventXid).long(-1n).int(0)
    this.#output.write(header.int(eventCodes[type]).int(syncConnected).string(path).frame())
  }
}

export function stat(writer: JuteWriter, { data, owner, czxid }: FakeNode): JuteWriter {
  writer.long(czxid).long(czxid).long(0n).long(0n).int(0).int(0).int(0).long(owner)
  return writer.int(data.length).int(0).long(czxid)
}
