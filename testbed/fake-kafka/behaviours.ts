/**
 * Ways in which a fake broker, or another server on its port, can misbehave instead of responding.
 */
import { setImmediate as nextIteration } from 'node:timers/promises'
import { Writer } from '../../src/collect/net/writer.ts'
import { answer, type ReceivedRequest, type Behaviour } from './broker.ts'
import { frameOf } from './protocol/replies.ts'

export const silent: Behaviour = () => undefined

export const close: Behaviour = ({ socket }) => void socket.end()

export const reset: Behaviour = ({ socket }) => void socket.resetAndDestroy()

/** Sends the correct response one byte at a time. */
export const trickle: Behaviour = ({ socket, correctResponse }) => void trickled(socket, correctResponse)

async function trickled(socket: ReceivedRequest['socket'], bytes: Buffer): Promise<void> {
  for (let at = 0; at < bytes.length && !socket.destroyed; at++) {
    socket.write(bytes.subarray(at, at + 1))
    await nextIteration()
  }
}

/** Sends the correct response at a rate of one byte every `everyMs`. */
export function dripping(everyMs: number): Behaviour {
  return ({ socket, correctResponse }) => {
    let at = 0
    const timer = setInterval(() => socket.write(correctResponse.subarray(at, ++at)), everyMs)
    socket.once('close', () => clearInterval(timer))
  }
}

/** Sends half of the response, and then continues with the behaviour `then`. */
export function half(then: Behaviour): Behaviour {
  return (asked) => {
    const { socket, correctResponse } = asked
    socket.write(correctResponse.subarray(0, correctResponse.length >> 1), () => then(asked))
  }
}

/** Sends a response to a request that was never sent, followed by the correct response. */
export const unsolicitedResponse: Behaviour = ({ socket, correlationId, correctResponse }) =>
  void socket.write(Buffer.concat([frameOf(correlationId + 7, Buffer.alloc(40)), correctResponse]))

/** Sends the correct correlation id with the body of a SaslAuthenticate response. */
export const wrongBody: Behaviour = ({ socket, correlationId, flexible }) => {
  const body = new Writer().int16(58).string('Authentication failed', false).int32(-1).finish()
  socket.write(frameOf(correlationId, body, flexible))
}

/** Sends the response in two halves, with a whole response to another request between them. */
export const interrupted: Behaviour = ({ socket, correlationId, correctResponse }) => {
  const middle = correctResponse.length >> 1
  const other = frameOf(correlationId - 1, Buffer.alloc(64, 0xff))
  socket.write(Buffer.concat([correctResponse.subarray(0, middle), other, correctResponse.subarray(middle)]))
}

/** Sends an endless stream of minimum-size frames. */
export const tinyFrames: Behaviour = ({ socket }) => {
  const frames = Buffer.concat(Array.from({ length: 5_000 }, () => frameOf(0, Buffer.alloc(0))))
  const pour = (): void => {
    while (!socket.destroyed && socket.write(frames)) continue
  }
  socket.on('drain', pour)
  pour()
}

export const wrongId: Behaviour = ({ socket, correctResponse }) => {
  const other = Buffer.from(correctResponse)
  other.writeInt32BE(correctResponse.readInt32BE(4) + 1_000, 4)
  socket.write(other)
}

/** Sends the correct response twice. */
export const twice: Behaviour = ({ socket, correctResponse }) =>
  void socket.write(Buffer.concat([correctResponse, correctResponse]))

export function sends(bytes: Buffer | string): Behaviour {
  return ({ socket }) => void socket.write(bytes)
}

export const http = sends('HTTP/1.1 400 Bad Request\r\nConnection: close\r\n\r\n')

export const tlsAlert = sends(Buffer.from('15030300020246', 'hex'))

/** Announces a frame of `size` bytes, and sends only its first few bytes. */
export function announces(size: number): Behaviour {
  return ({ socket, correctResponse }) => {
    const bytes = Buffer.alloc(32)
    bytes.writeInt32BE(size)
    correctResponse.copy(bytes, 4, 4, 8)
    socket.write(bytes)
  }
}

/** Holds responses back until `release` is called. */
export class Held {
  readonly #kept: ReceivedRequest[] = []
  readonly behaviour: Behaviour = (asked) => void this.#kept.push(asked)

  get count(): number {
    return this.#kept.length
  }

  release(): void {
    for (const { socket, correctResponse } of this.#kept.splice(0)) if (!socket.destroyed) socket.write(correctResponse)
  }

  releaseBackwards(): void {
    this.#kept.reverse()
    this.release()
  }
}

/**
 * Answers each SaslAuthenticate after `delayMs`, and the requests behind it in order, as Kafka does. Use it as `every`.
 * `onLogin` gets the number of unanswered logins.
 */
export function slowLogins(delayMs: number, onLogin?: (count: number) => void): (request: ReceivedRequest) => void {
  const waiting = new Map<number, ReceivedRequest[]>()
  return (request) => {
    const queue = waiting.get(request.connection)
    if (queue !== undefined) queue.push(request)
    else if (request.api !== 'SaslAuthenticate') answer(request)
    else {
      // Nagle's algorithm would hold back the next responses in real time, which a stepped clock outruns.
      request.socket.setNoDelay()
      const requests = [request]
      waiting.set(request.connection, requests)
      onLogin?.(waiting.size)
      setTimeout(() => {
        waiting.delete(request.connection)
        requests.forEach(answer)
      }, delayMs)
    }
  }
}
