/** The network between a fake broker and its clients. Its faults close no connection, and new ones are still accepted. */
import type net from 'node:net'

export class Link {
  readonly #dropped = new WeakSet<net.Socket>()
  /** The deliveries that wait for the link to heal. Undefined unless the link is cut. */
  #delayed: (readonly [net.Socket, () => void])[] | undefined

  /** Carries a request, a response or the end of a connection. */
  carry(socket: net.Socket, deliver: () => void): void {
    if (this.#dropped.has(socket)) return
    if (this.#delayed === undefined) deliver()
    else this.#delayed.push([socket, deliver])
  }

  /** These connections never carry anything again, as when a load balancer has forgotten them. */
  drop(sockets: Iterable<net.Socket>): void {
    for (const socket of sockets) this.#dropped.add(socket)
  }

  cut(): void {
    this.#delayed ??= []
  }

  /** Delivers what was sent during the cut, as TCP's retransmissions do. */
  heal(): void {
    const delayed = this.#delayed ?? []
    this.#delayed = undefined
    for (const [socket, deliver] of delayed) this.carry(socket, deliver)
  }
}
