import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect, createServer, type AddressInfo } from 'node:net'
import { networkInterfaces } from 'node:os'
import { describe, expect, it, onTestFinished } from 'vitest'
import { listenersOf } from '../../../src/commands/cli/listeners.ts'

const hasIpv6Loopback = Object.values(networkInterfaces()).some((addresses) =>
  addresses?.some(({ address }) => address === '::1'),
)

/** Without a host, Node listens on the wildcard of IPv6 if the kernel has IPv6 at all. */
type Case = readonly [why: string, bound: string | undefined, reachedAt: string]

const ofIpv6: Case = hasIpv6Loopback
  ? ['::1', '::1', '0000:0000:0000:0000:0000:0000:0000:0001']
  : ['the wildcard as 127.0.0.1, because this machine has no ::1', undefined, '127.0.0.1']

describe.runIf(process.platform === 'linux')('the listeners of a program', () => {
  it.each<Case>([['127.0.0.2', '127.0.0.2', '127.0.0.2'], ofIpv6])(
    'include %s, and those of another program do not',
    async (_, bound, host) => {
      const server = createServer((socket) => socket.destroy()).listen(0, bound)
      onTestFinished(() => void server.close())
      await once(server, 'listening')
      const { port } = server.address() as AddressInfo
      const program = readFileSync('/proc/self/cmdline', 'utf8').split('\0').at(-2) ?? ''
      expect(listenersOf([program])).toContainEqual({ host, port })
      expect(listenersOf(['/no/such/main.js'])).toEqual([])

      const client = connect(port, host)
      onTestFinished(() => void client.destroy())
      await once(client, 'connect')
    },
  )
})
