/**
 * A slow or broken link between the servers and one client, such as the exporter. Many kernels lack netem, so nftables
 * redirects the client's connections to relays that delay the bytes. The rules exist only in the observer namespace.
 */
import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Server as Listener, type Socket } from 'node:net'
import { requireObserver } from '../observer.ts'
import { runNow, runOrThrow } from '../helpers/run.ts'
import type { Server, SlowLink } from '../types.ts'

const NFT_DEADLINE_MS = 10_000
/** Group ids from here on belong to nobody. */
const FIRST_GID = 61_000

export type Endpoint = Pick<Server, 'host' | 'port'>

/**
 * - `dropped`: packets are lost in both directions. TCP retransmits them after the repair.
 * - `reset`: open connections are reset, and so is each new one after it has been accepted.
 * - `refused`: open connections are reset, and new ones are refused.
 * - `delayMs`: a further delay in each direction. Connections are still accepted at once.
 */
export type LinkFault = 'dropped' | 'reset' | 'refused' | { readonly delayMs: number }

export interface BreakableLink extends SlowLink {
  impair(servers: readonly Endpoint[], fault: LinkFault): Promise<void>
  repair(): Promise<void>
}

interface Relay extends Endpoint {
  readonly relayPort: number
  readonly clients: Set<Socket>
}

let links = 0

const nft = (commands: readonly string[]): Promise<string> => runOrThrow('nft', [commands.join('; ')], NFT_DEADLINE_MS)

export async function openSlowLink(servers: readonly Endpoint[], delayMs: number): Promise<BreakableLink> {
  requireObserver()
  const gid = FIRST_GID + links++
  const table = `ip slow${gid}`
  const sockets = new Set<Socket>()
  const listeners: Listener[] = []
  const relays: Relay[] = []
  const faults = new Map<Relay, LinkFault>()
  const link: BreakableLink = {
    gid,
    delayMs,
    async impair(targets, fault) {
      for (const relay of relays) {
        if (!targets.some(({ host, port }) => host === relay.host && port === relay.port)) continue
        faults.set(relay, fault)
        const [to, from] = [`tcp dport ${relay.relayPort}`, `tcp sport ${relay.relayPort}`]
        if (fault === 'dropped')
          await nft([`add rule ${table} requests ${to} drop`, `add rule ${table} replies ${from} drop`])
        if (fault === 'refused') await nft([`add rule ${table} requests ${to} tcp flags syn reject with tcp reset`])
        if (fault === 'refused' || fault === 'reset') for (const client of relay.clients) client.resetAndDestroy()
      }
    },
    async repair() {
      faults.clear()
      await nft([`flush chain ${table} requests`, `flush chain ${table} replies`])
    },
    close: (): void => {
      runNow('nft', [`delete table ${table}`])
      for (const listener of listeners) listener.close()
      for (const socket of sockets) socket.destroy()
    },
  }
  const rules = [
    `add table ${table}`,
    `add chain ${table} out { type nat hook output priority -100; }`,
    `add chain ${table} requests { type filter hook input priority 0; }`,
    `add chain ${table} replies { type filter hook output priority 0; }`,
  ]
  for (const { host, port } of servers) {
    const listener = createServer({ noDelay: true })
    listeners.push(listener)
    await once(listener.listen(0, '127.0.0.1'), 'listening')
    const relayPort = (listener.address() as AddressInfo).port
    const relay = { host, port, relayPort, clients: new Set<Socket>() }
    relays.push(relay)
    const currentDelayMs = (): number => {
      const fault = faults.get(relay)
      return link.delayMs + (typeof fault === 'object' ? fault.delayMs : 0)
    }
    listener.on('connection', (client) => {
      if (faults.get(relay) === 'reset') {
        client.on('error', () => undefined).resetAndDestroy()
        return
      }
      const server = connect({ host, port, noDelay: true })
      for (const socket of [client, server]) sockets.add(socket.once('close', () => sockets.delete(socket)))
      // Track only fully open clients, because a socket that is shutting down cannot be reset.
      relay.clients.add(client)
      for (const event of ['end', 'close']) client.once(event, () => relay.clients.delete(client))
      server.once('close', () => relay.clients.delete(client))
      forward(client, server, currentDelayMs)
      forward(server, client, currentDelayMs)
    })
    rules.push(
      `add rule ${table} out meta skgid ${gid} ip daddr ${host} tcp dport ${port} dnat to 127.0.0.1:${relayPort}`,
    )
  }
  try {
    await nft(rules)
  } catch (error) {
    link.close()
    throw error
  }
  return link
}

function forward(from: Socket, to: Socket, delayMs: () => number): void {
  // A chain keeps the bytes in order when the delay is shortened.
  let delivered = Promise.resolve()
  const later = (deliver: () => void): void => {
    const due = new Promise((resolve) => setTimeout(resolve, delayMs()))
    delivered = delivered.then(() => due).then(deliver)
  }
  from.on('data', (chunk) => later(() => to.write(chunk)))
  from.on('close', () => later(() => to.destroySoon()))
  // 'close' follows every error.
  from.on('error', () => undefined)
}
