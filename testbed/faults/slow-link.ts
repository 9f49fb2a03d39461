/**
 * A slow link between the servers and one client, such as the exporter. Many kernels lack netem, so nftables redirects
 * the client's connections to relays that delay the bytes. The rules exist only in the observer namespace.
 */
import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Server as Listener, type Socket } from 'node:net'
import { requireObserver } from '../observer.ts'
import { runNow, runOrThrow } from '../helpers/run.ts'
import type { Server, SlowLink } from '../types.ts'

const NFT_DEADLINE_MS = 10_000
/** Group ids from here on belong to nobody. */
const FIRST_GID = 61_000

let links = 0

export async function openSlowLink(servers: readonly Server[], delayMs: number): Promise<SlowLink> {
  requireObserver()
  const gid = FIRST_GID + links++
  const table = `ip slow${gid}`
  const sockets = new Set<Socket>()
  const listeners: Listener[] = []
  const link = {
    gid,
    delayMs,
    close: (): void => {
      runNow('nft', [`delete table ${table}`])
      for (const listener of listeners) listener.close()
      for (const socket of sockets) socket.destroy()
    },
  }
  const rules = [`add table ${table}`, `add chain ${table} out { type nat hook output priority -100; }`]
  for (const { host, port } of servers) {
    const listener = createServer({ noDelay: true }, (client) => {
      const server = connect({ host, port, noDelay: true })
      for (const socket of [client, server]) sockets.add(socket.once('close', () => sockets.delete(socket)))
      forward(client, server, link)
      forward(server, client, link)
    })
    listeners.push(listener)
    await once(listener.listen(0, '127.0.0.1'), 'listening')
    const relayPort = (listener.address() as AddressInfo).port
    rules.push(
      `add rule ${table} out meta skgid ${gid} ip daddr ${host} tcp dport ${port} dnat to 127.0.0.1:${relayPort}`,
    )
  }
  try {
    await runOrThrow('nft', [rules.join('; ')], NFT_DEADLINE_MS)
  } catch (error) {
    link.close()
    throw error
  }
  return link
}

function forward(from: Socket, to: Socket, link: Pick<SlowLink, 'delayMs'>): void {
  // A chain keeps the bytes in order when the delay is shortened.
  let delivered = Promise.resolve()
  const later = (deliver: () => void): void => {
    const due = new Promise((resolve) => setTimeout(resolve, link.delayMs))
    delivered = delivered.then(() => due).then(deliver)
  }
  from.on('data', (chunk) => later(() => to.write(chunk)))
  from.on('close', () => later(() => to.destroySoon()))
  // 'close' follows every error.
  from.on('error', () => undefined)
}
