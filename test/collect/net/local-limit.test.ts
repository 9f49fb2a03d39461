import dns from 'node:dns'
import { expect, it, onTestFinished, vi } from 'vitest'
import { isListening } from '../../../src/collect/net/listening.ts'
import { openSocket } from '../../../src/collect/net/socket.ts'
import { errorWithCode, failToConnect } from '../../support/local-limit.ts'

const local = { failure: { sign: 'local_limit', isExporterSide: true } }
const address = { host: '127.0.0.1', port: 1 }

function resolveTo(error: Error | null, addresses: readonly string[]): void {
  const lookup = (_name: string, _options: unknown, done: (error: Error | null, found: unknown) => void): void =>
    done(
      error,
      addresses.map((each) => ({ address: each })),
    )
  const spy = vi.spyOn(dns, 'lookup').mockImplementation(lookup as typeof dns.lookup)
  onTestFinished(() => spy.mockRestore())
}

it.each(['EMFILE', 'ENFILE', 'ENOBUFS', 'ENOMEM', 'EADDRNOTAVAIL', 'EADDRINUSE'])(
  "%s is a failure on the exporter's side, and shows no closed port",
  async (code) => {
    failToConnect(() => code)
    expect(await openSocket(address, undefined, 60_000)).toMatchObject(local)
    expect(await isListening(address, 60_000)).toBeUndefined()
  },
)

it('a name lookup without a free descriptor is no unresolved name', async () => {
  resolveTo(errorWithCode('EMFILE'), [])
  expect(await openSocket({ host: 'no-descriptor.test', port: 1 }, undefined, 60_000)).toMatchObject(local)
})

it('a host is unreachable although the exporter cannot use the IP version of its first address', async () => {
  resolveTo(null, ['::1', '127.0.0.1'])
  failToConnect((host) => (host === '::1' ? 'EADDRNOTAVAIL' : 'EHOSTUNREACH'))
  expect(await openSocket({ host: 'dual-stack.test', port: 1 }, undefined, 60_000)).toEqual({
    ok: false,
    failure: { reason: 'no_route', detail: 'connect EHOSTUNREACH' },
  })
})
