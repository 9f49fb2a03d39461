import dns from 'node:dns'
import { once } from 'node:events'
import net from 'node:net'
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { addressesOf } from '../../../src/collect/net/lookup.ts'
import { openSocket } from '../../../src/collect/net/socket.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import type { FakeBroker } from '../../../testbed/fake-kafka/broker.ts'
import { openHandles, longTimeoutMs } from '../../support/connections.ts'
import { FullBacklog } from '../../support/full-backlog.ts'
import { failureOf, valueOf } from '../../support/results.ts'
import { waitUntil } from '../../../testbed/helpers/wait.ts'

type Answer = (error: NodeJS.ErrnoException | null, addresses: dns.LookupAddress[]) => void

const startBroker = useFakeBrokers()
const v4 = (...addresses: readonly string[]) => addresses.map((address) => ({ address, family: 4 }))
const notFound = (host: string) => Object.assign(new Error(`getaddrinfo ENOTFOUND ${host}`), { code: 'ENOTFOUND' })
/** The lookups that the fake resolver has not answered yet. */
let pendingLookups: { readonly host: string; readonly answer: Answer }[] = []
/** How the fake resolver responds. If undefined, it never responds. */
let resolver: ((host: string, answer: Answer) => void) | undefined

let broker: FakeBroker

beforeEach(async () => {
  pendingLookups = []
  resolver = undefined
  broker = await startBroker()
  const real = dns.lookup
  const lookup = (host: string, options: dns.LookupOptions, answer: Answer): void => {
    // `server.listen` also calls `dns.lookup`, with an IP address.
    if (net.isIP(host) !== 0) real(host, options, answer as never)
    else if (resolver === undefined) pendingLookups.push({ host, answer })
    else setImmediate(resolver, host, answer)
  }
  vi.spyOn(dns, 'lookup').mockImplementation(lookup as typeof dns.lookup)
})
afterEach(() => {
  // Finish all pending lookups, so that none is shared with the next test.
  for (const { answer } of pendingLookups) answer(null, [])
  vi.restoreAllMocks()
})

const connect = (host: string, deadlineMs = longTimeoutMs, port = broker.address.port) =>
  openSocket({ host, port }, undefined, deadlineMs)
const silence = (host: string) => ({
  reason: 'no_route',
  sign: 'unresolved',
  detail: `the name ${host} is not resolved: no answer from a name server`,
})

describe('while the resolver does not respond', () => {
  it('a hundred attempts that time out leave only one pending lookup per host', async () => {
    const before = openHandles()
    const hosts = Array.from({ length: 100 }, (_, i) => (i % 2 === 0 ? 'kafka1.test' : 'kafka2.test'))
    const results = await Promise.all(hosts.map((host) => connect(host, 20)))
    expect(results.map(failureOf)).toEqual(hosts.map(silence))
    await connect('kafka1.test', 20)
    expect(pendingLookups.map(({ host }) => host).sort()).toEqual(['kafka1.test', 'kafka2.test'])
    await waitUntil('everything released', () => openHandles() <= before, longTimeoutMs, 2)
  })

  it('a late result reaches every attempt that is still waiting', async () => {
    const given = connect('kafka3.test', 20)
    const waiting = [connect('kafka3.test'), connect('kafka3.test')]
    expect(failureOf(await given)).toEqual(silence('kafka3.test'))
    // The other attempts may still be reading the hosts file. They have queried the resolver when this call returns.
    await addressesOf('localhost', longTimeoutMs)
    pendingLookups[0]?.answer(null, v4('127.0.0.1'))
    for (const result of await Promise.all(waiting)) valueOf(result).destroy()
    await waitUntil('two connections', () => broker.accepted === 2, longTimeoutMs, 2)
    expect(pendingLookups).toHaveLength(1)
  })

  it.each(['127.0.0.1', 'localhost', 'LocalHost.', 'kafka.localhost'])(
    '%s resolves without the resolver',
    async (host) => {
      valueOf(await connect(host)).destroy()
      expect(pendingLookups).toEqual([])
    },
  )
})

describe('a name that was resolved before', () => {
  it.each([
    ['no longer exists', (host: string, answer: Answer) => answer(notFound(host), [])],
    ['times out', undefined],
  ])('and %s keeps its addresses for an hour', async (what, after) => {
    const host = `${what.replaceAll(' ', '-')}.test`
    resolver = (_, answer) => answer(null, v4('127.0.0.1'))
    valueOf(await connect(host)).destroy()
    resolver = after
    const startedAt = performance.now()
    valueOf(await connect(host)).destroy()
    const clock = vi.spyOn(performance, 'now')
    clock.mockReturnValue(startedAt + 3_599_000)
    valueOf(await connect(host)).destroy()
    clock.mockReturnValue(startedAt + 3_700_000)
    expect(failureOf(await connect(host, 50)).reason).toBe('no_route')
  })

  it('and has a new address is reached at the new address', async () => {
    resolver = (_, answer) => answer(null, v4('127.0.0.1'))
    valueOf(await connect('moved.test')).destroy()
    resolver = (_, answer) => answer(null, v4('127.0.0.3'))
    expect(failureOf(await connect('moved.test')).reason).toBe('refused')
  })
})

it('a name that does not exist is looked up again at the next attempt', async () => {
  const answers = vi.fn((host: string, answer: Answer) => answer(notFound(host), []))
  resolver = answers
  for (const count of [1, 2]) {
    const detail = 'the name kafka4.test is not resolved: getaddrinfo ENOTFOUND kafka4.test'
    expect(failureOf(await connect('kafka4.test'))).toEqual({ reason: 'no_route', detail, sign: 'unresolved' })
    expect(answers).toHaveBeenCalledTimes(count)
  }
})

describe('a name with several addresses', () => {
  /** Returns a port that drops SYN packets on 127.0.0.1, and accepts connections on 127.0.0.2. */
  async function halfDeadPort(): Promise<number> {
    const backlog = new FullBacklog()
    onTestFinished(() => backlog.end())
    await backlog.start()
    await backlog.fill()
    const { port } = backlog.address
    const server = net.createServer((socket) => socket.on('error', () => undefined)).listen(port, '127.0.0.2')
    onTestFinished(() => void server.close())
    await once(server, 'listening')
    return port
  }

  it('is reached at the address that responds, which is tried first from then on', async () => {
    const port = await halfDeadPort()
    resolver = (_, answer) => answer(null, v4('127.0.0.1', '127.0.0.2'))
    const connected = vi.spyOn(net, 'connect')
    for (const attempts of [2, 3]) {
      const socket = valueOf(await connect('several.test', longTimeoutMs, port))
      expect(socket.remoteAddress).toBe('127.0.0.2')
      expect(connected).toHaveBeenCalledTimes(attempts)
      socket.destroy()
    }
  })

  it('is reached within the deadline, however many of them are dead', async () => {
    const port = await halfDeadPort()
    const dead = Array.from({ length: 30 }, () => '127.0.0.1')
    resolver = (_, answer) => answer(null, v4(...dead, '127.0.0.2'))
    const before = openHandles()
    const socket = valueOf(await connect('many.test', 3_000, port))
    expect(socket.remoteAddress).toBe('127.0.0.2')
    socket.destroy()
    await waitUntil('no attempt is left', () => openHandles() <= before, longTimeoutMs, 2)
  })

  it('that all fail reports the refusal, and not an unusable IP version', async () => {
    // The kernel rejects a TCP connection to a multicast address without sending a packet.
    resolver = (_, answer) => answer(null, [{ address: 'ff02::1', family: 6 }, ...v4('127.0.0.4')])
    expect(failureOf(await connect('dead.test')).reason).toBe('refused')
  })
})
