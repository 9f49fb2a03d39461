import { once } from 'node:events'
import net from 'node:net'
import type { Result } from '../../../src/model/helpers/result.ts'
import type { ClusterMetadata } from '../../../src/model/facts/topology.ts'
import { Connection, type ConnectionOptions } from '../../../src/collect/kafka/connection.ts'
import { Framer } from '../../../src/collect/net/framer.ts'
import { metadataCall } from '../../../src/collect/kafka/metadata.ts'
import type { Prng } from '../../../testbed/helpers/prng.ts'
import { apiVersionsBody, frameOf, metadataBody } from '../../../testbed/fake-kafka/protocol/replies.ts'
import { parseRequest } from '../../../testbed/fake-kafka/protocol/requests.ts'
import { randomOf, type Tally } from './decoders.ts'
import { metadataWrong } from './invariants.ts'
import { hostile } from './mutations.ts'

const version = 8
const deadlineMs = 300
/** An upper bound on how long a request may take to settle. It is generous, because a busy machine delays timers. */
const maxMs = 5_000

/** One piece of data that the broker sends. `answers` is the index of the request that it belongs to, if any. */
interface Piece {
  readonly bytes: Buffer
  readonly answers?: number
  /**
   * What the piece contains:
   *
   * - `right`: the correct response to the request.
   * - `other`: other content with the request's correlation id.
   * - `broken`: a frame that makes the client close the connection.
   * - `unframed`: an invalid size prefix and an id. Complete frames in the same chunk are lost with it.
   */
  readonly kind: 'right' | 'other' | 'broken' | 'unframed'
}

interface Plan {
  readonly requests: number
  readonly pieces: readonly Piece[]
  readonly end: 'silence' | 'close' | 'reset'
  readonly random: Prng
}

const firstId = 2 // ApiVersions is the first request of a connection

function bodyFor(request: number): Buffer {
  return metadataBody(version, { clusterId: 'abc', controllerId: request, brokers: [], topics: [] })
}

/** Generates what the hostile broker sends in one fuzz case. */
function planOf(seed: number, number: number): Plan {
  const random = randomOf(seed, number)
  const requests = 1 + random.below(4)
  const pieces: Piece[] = []
  for (const request of random.shuffled(Array.from({ length: requests }, (_, i) => i))) {
    const id = firstId + request
    const kind = random.below(12)
    if (kind === 0) pieces.push({ bytes: frameOf(id + 1_000, bodyFor(request)), kind: 'broken' })
    else if (kind === 1) pieces.push({ bytes: frameOf(id, bodyFor(request + 100)), answers: request, kind: 'other' })
    else if (kind === 2)
      pieces.push({ bytes: frameOf(id, hostile(random, [bodyFor(request)])), answers: request, kind: 'other' })
    else if (kind === 3)
      pieces.push({ bytes: frameOf(id, apiVersionsBody({ 3: [0, 8] })), answers: request, kind: 'other' })
    else if (kind !== 4) pieces.push({ bytes: frameOf(id, bodyFor(request)), answers: request, kind: 'right' })
    const last = pieces.at(-1)
    if (random.chance(0.08) && last !== undefined) pieces.push({ bytes: last.bytes, kind: 'broken' })
    if (random.chance(0.05))
      pieces.push({ bytes: Buffer.concat(Array(500).fill(frameOf(0, Buffer.alloc(0)))), kind: 'broken' })
    if (random.chance(0.05)) pieces.push({ bytes: Buffer.from('7fffffff00000000', 'hex'), kind: 'unframed' })
  }
  // Half a frame, with nothing after it.
  if (random.chance(0.1)) pieces.push({ bytes: Buffer.from([0, 0x0f, 0xff, 0xff, 1, 2, 3]), kind: 'other' })
  const end = (['silence', 'close', 'reset'] as const)[random.below(3)] ?? 'close'
  return { requests, pieces, end, random }
}

/** A server that plays one fuzz case per connection. The client id carries the seed and the case number. */
export class HostileServer {
  readonly #server: net.Server
  readonly #open = new Set<net.Socket>()

  private constructor() {
    this.#server = net.createServer((socket) => this.#serve(socket))
  }

  static async start(): Promise<HostileServer> {
    const server = new HostileServer()
    server.#server.listen(0, '127.0.0.1')
    await once(server.#server, 'listening')
    return server
  }

  /** Runs one fuzz case, and resolves when every request has settled and the connection is closed. */
  async run(seed: number, number: number, tally: Tally): Promise<void> {
    const plan = planOf(seed, number)
    const violated = (what: string): void => {
      const sent = plan.pieces.map(
        ({ kind, answers, bytes }) => `${kind} ${answers ?? '-'} ${bytes.toString('hex', 0, 60)}`,
      )
      tally.violations.push(`Connection, seed ${seed} case ${number}: ${what}; ${sent.join(', ')}, ${plan.end}`)
    }
    tally.cases++
    const options: ConnectionOptions = { clientId: `${seed} ${number}`, tls: undefined, authenticator: undefined }
    const { port } = this.#server.address() as net.AddressInfo
    const opened = await Connection.open({ host: '127.0.0.1', port }, options, {}, maxMs)
    if (!opened.ok) {
      violated(`no connection: ${opened.failure.detail}`)
      return
    }
    const connection = opened.value
    const ask = (): Promise<Result<ClusterMetadata>> => {
      const call = metadataCall(connection.versions, 'none')
      return call === undefined ? Promise.reject(new Error('no version')) : connection.request(call, deadlineMs)
    }
    const startedAt = performance.now()
    const replies = await Promise.all(Array.from({ length: plan.requests }, ask)).catch((error: unknown) => {
      violated(`throws ${String(error)}`)
      return []
    })
    const took = performance.now() - startedAt
    if (took > maxMs) violated(`settled after ${took.toFixed(0)} ms`)
    for (const violation of violationsOf(plan, replies)) violated(violation)
    for (const { ok } of replies)
      if (ok) tally.values++
      else tally.failures++
    if (replies.some((reply) => !reply.ok)) {
      if (connection.usable) violated('usable after a failure')
      if (connection.closed && (await ask()).ok) violated('asked and answered after its end')
    }
    connection.destroy()
  }

  async stop(): Promise<void> {
    for (const socket of this.#open) socket.destroy()
    this.#server.close()
    await once(this.#server, 'close')
  }

  /** The number of connections that the client has not closed. */
  get open(): number {
    return this.#open.size
  }

  #serve(socket: net.Socket): void {
    const framer = new Framer()
    let waiting = 0
    this.#open.add(socket)
    socket.on('error', () => undefined)
    socket.on('close', () => this.#open.delete(socket))
    socket.on('data', (chunk: Buffer) => {
      const frames = framer.push(chunk)
      for (const frame of frames.ok ? frames.value : []) {
        const { api, correlationId, clientId } = parseRequest(frame)
        if (api === 'ApiVersions') {
          socket.write(frameOf(correlationId, apiVersionsBody({ 3: [0, version] })))
          continue
        }
        const [seed = 0, number = 0] = clientId.split(' ').map(Number)
        const plan = planOf(seed, number)
        waiting++
        if (waiting === plan.requests) void play(socket, plan)
      }
    })
  }
}

/** Sends the plan in chunks of random length, so that chunk boundaries do not match frame boundaries. */
async function play(socket: net.Socket, { pieces, end, random }: Plan): Promise<void> {
  const bytes = Buffer.concat(pieces.map((piece) => piece.bytes))
  for (let at = 0; at < bytes.length;) {
    const length = 1 + random.below(bytes.length)
    await new Promise((resolve) => socket.write(bytes.subarray(at, at + length), resolve))
    at += length
  }
  if (end === 'close') socket.end()
  if (end === 'reset') socket.resetAndDestroy()
}

const closesConnection = ({ kind }: Piece): boolean => kind === 'broken' || kind === 'unframed'

/** Yields each way in which the results contradict what the broker sent. */
function* violationsOf(plan: Plan, replies: readonly Result<ClusterMetadata>[]): Generator<string> {
  for (const [request, reply] of replies.entries()) {
    const violations = reply.ok
      ? successViolations(plan, request, reply.value)
      : failureViolations(plan, request, reply.failure.reason)
    for (const violation of violations) yield `request ${request}: ${violation}`
  }
}

function* successViolations({ pieces }: Plan, request: number, metadata: ClusterMetadata): Generator<string> {
  const closedAt = pieces.findIndex(closesConnection)
  const index = pieces.findIndex(({ answers }) => answers === request)
  const piece = pieces[index]
  const violation = metadataWrong(metadata)
  if (violation !== undefined) yield violation
  if (piece === undefined || (closedAt >= 0 && closedAt < index)) yield 'succeeds without a response'
  else if (piece.kind === 'right' && metadata.controllerId !== request) yield "got another request's response"
}

function* failureViolations({ pieces, end }: Plan, request: number, reason: string): Generator<string> {
  const index = pieces.findIndex(({ answers }) => answers === request)
  if (!['protocol', 'closed', 'hung'].includes(reason)) yield `fails with ${reason}`
  if (reason === 'closed' && end === 'silence') yield 'closed, but the broker did not close the connection'
  // A reset may overtake earlier data, and an earlier malformed response closes the connection. Both excuse a failure.
  const isDelivered = end !== 'reset' && pieces.every(({ kind }) => kind !== 'unframed')
  const isClean = isDelivered && pieces.slice(0, index).every(({ kind }) => kind === 'right')
  if (pieces[index]?.kind === 'right' && isClean) yield `fails with ${reason} despite a correct response`
  const isBroken = pieces.some(closesConnection) && pieces.every(({ kind }) => kind !== 'other')
  if (isBroken && end !== 'reset' && reason !== 'protocol') yield `${reason} instead of protocol`
}
