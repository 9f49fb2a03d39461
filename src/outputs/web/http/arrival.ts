/** When a request arrived. During the start, that can be seconds before its route runs. */
import type { IncomingMessage } from 'node:http'

const arrivals = new WeakMap<IncomingMessage, number>()

export function noteArrival(request: IncomingMessage): void {
  arrivals.set(request, performance.now())
}

/** On the clock of `performance.now`. A request that was not held has just arrived. */
export function arrivalOf(request: IncomingMessage): number {
  return arrivals.get(request) ?? performance.now()
}
