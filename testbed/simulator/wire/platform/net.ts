/** `node:net` in the world: a connection goes to the story's network, and never to a real socket. */
import net from 'node:net'
import type { Network } from '../network.ts'

export { BlockList, isIP, isIPv6 } from 'node:net'

let network: Network | undefined

export function useNetwork(next: Network): void {
  network = next
}

export const addressOf = (host: string): string | undefined => network?.hosts.get(host)

export function connect({ host, port }: { readonly host: string; readonly port: number }): unknown {
  return network?.connect(host, port)
}

export function createServer(): never {
  throw new Error('a simulated exporter opens no port')
}

export default { isIP: net.isIP, connect }
