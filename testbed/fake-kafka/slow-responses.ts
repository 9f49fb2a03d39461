/** Makes a fake broker answer late, as an overloaded one does. It handles the requests of a connection one at a time. */
import type net from 'node:net'
import type { FakeBroker, ReceivedRequest } from './broker.ts'

export class SlowResponses {
  /** How long the broker needs for a request, in ms. Infinity: it never responds, as in a pause. */
  delayMs: (request: ReceivedRequest) => number = () => 0
  /**
   * What is late. A `request` waits in the broker's queue, so its response has the offsets from the end of the delay. A
   * `response` is built at once and arrives late, so it has the offsets from the start.
   */
  delayed: 'request' | 'response' = 'response'
  /** The requests of each connection. The broker is handling the first one. */
  readonly #queues = new WeakMap<net.Socket, ReceivedRequest[]>()

  /** `onResponse` lets a simulated clock wait until the client has read the response. */
  constructor(broker: FakeBroker, onResponse: () => void) {
    broker.behaviours.every = (request) => {
      const queue = this.#queues.get(request.socket) ?? []
      this.#queues.set(request.socket, queue)
      if (queue.push(request) === 1) this.#handleFirst(queue, onResponse)
    }
  }

  #handleFirst(queue: ReceivedRequest[], onResponse: () => void): void {
    const [request] = queue
    if (request === undefined || request.socket.destroyed) return
    const respond = (): void => {
      const response = this.delayed === 'request' ? request.currentResponse() : request.correctResponse
      if (request.socket.writable) request.socket.write(response)
      onResponse()
      queue.shift()
      this.#handleFirst(queue, onResponse)
    }
    const delayMs = this.delayMs(request)
    if (delayMs === 0) respond()
    else if (delayMs !== Infinity) setTimeout(respond, delayMs)
  }
}
