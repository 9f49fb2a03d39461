/** The first response of a bootstrap server, as `check` times it. The clock is stepped, and the sockets are real. */
import dns from 'node:dns'
import { readFileSync } from 'node:fs'
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { measureLink } from '../../../src/collect/sources/link.ts'
import { silent } from '../../../testbed/fake-kafka/behaviours.ts'
import { answer } from '../../../testbed/fake-kafka/broker.ts'
import { makeTlsMaterial } from '../../outputs/web/http/tls-material.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { plain } from '../../support/connections.ts'
import { finished } from '../../support/stepped-clock.ts'

const startBroker = useFakeBrokers()
const timeoutMs = 7_500

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
  const real = dns.lookup
  // A name resolves to the loopback address after 3 s. `server.listen` also calls `dns.lookup`, with an IP address.
  const lookup = (host: string, options: dns.LookupOptions, done: (error: null, found: unknown) => void): void => {
    if (host.endsWith('.test')) setTimeout(() => done(null, [{ address: '127.0.0.1', family: 4 }]), 3_000)
    else real(host, options, done as never)
  }
  vi.spyOn(dns, 'lookup').mockImplementation(lookup as typeof dns.lookup)
})
afterEach(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
})

it('a slow name server lengthens the deadlines, but does not make the broker slow', async () => {
  const { address } = await startBroker()
  const link = await finished(measureLink([{ ...address, host: 'prompt.test' }], plain, timeoutMs))
  expect(link.slowMs).toBeUndefined()
  expect(link.slowness).toBeGreaterThanOrEqual(10)
})

it("a slow broker's time leaves out the name server's", async () => {
  const broker = await startBroker()
  broker.behaviours.every = (request) => void setTimeout(() => answer(request), 2_000)
  const link = await finished(measureLink([{ ...broker.address, host: 'slow.test' }], plain, timeoutMs))
  expect(Math.round((link.slowMs ?? 0) / 1_000)).toBe(2)
})

it('a prompt TLS handshake after a slow lookup is no response', async () => {
  const material = makeTlsMaterial()
  onTestFinished(() => material.remove())
  const { cert, key } = material.issue('server')
  const broker = await startBroker({ tls: { cert: readFileSync(cert, 'utf8'), key: readFileSync(key, 'utf8') } })
  broker.behaviours.every = silent
  const options = { ...plain, tls: { rejectUnauthorized: false } }
  const link = await finished(measureLink([{ ...broker.address, host: 'hung.test' }], options, timeoutMs))
  expect(link).toEqual({ isSilent: true, slowness: 1 })
})
