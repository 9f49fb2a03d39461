import net from 'node:net'
import { readFileSync } from 'node:fs'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { sendWord, type WordRequest, replyKind } from '../../../src/collect/zookeeper/four-letter-words.ts'
import { waitUntil } from '../../../testbed/helpers/wait.ts'
import { timed } from '../../support/connections.ts'
import * as fake from '../../support/fake-zookeeper.ts'
import { FullBacklog } from '../../support/full-backlog.ts'
import { useSteppedClock } from '../../support/stepped-clock.ts'
import { failureOf, valueOf } from '../../support/results.ts'
import { makeTlsMaterial } from '../../outputs/web/http/tls-material.ts'

useSteppedClock()

const deadlineMs = 200
const patient = 10_000

async function serverThat(every: fake.Behaviour, secure?: object): Promise<fake.FakeZooKeeper> {
  const server = await fake.FakeZooKeeper.start({ every }, secure)
  onTestFinished(() => server.kill())
  return server
}

function ask(server: fake.FakeZooKeeper, more: Partial<WordRequest> = {}): ReturnType<typeof sendWord> {
  return sendWord({ address: server.address, word: 'mntr', tls: undefined, deadlineMs: patient, ...more })
}

/** Waits until the client has closed every connection. */
async function allConnectionsClosed(server: fake.FakeZooKeeper): Promise<void> {
  await waitUntil('no connection is left', () => server.open.size === 0, patient, 2)
}

describe('sendWord', () => {
  it('returns the raw text, and closes its connection', async () => {
    const server = await serverThat(fake.sends('größe\r\n\tx'))
    expect(valueOf(await ask(server))).toBe('größe\r\n\tx')
    expect(server.requests).toEqual(['mntr'])
    await allConnectionsClosed(server)
  })

  it('reassembles a response that is split within a character', async () => {
    const bytes = Buffer.from('größe')
    const server = await serverThat((socket) => {
      socket.write(bytes.subarray(0, 3))
      setImmediate(() => socket.end(bytes.subarray(3)))
    })
    expect(valueOf(await ask(server))).toBe('größe')
  })

  it('keeps a response that is followed by a reset', async () => {
    const server = await serverThat((socket) => {
      socket.write('imok', () => setTimeout(() => socket.resetAndDestroy(), 50))
    })
    expect(valueOf(await ask(server, { word: 'ruok' }))).toBe('imok')
  })

  it.each<[string, fake.Behaviour, string]>([
    ['says nothing', fake.silence, 'hung'],
    ['trickles', fake.trickles, 'hung'],
    ['closes', fake.closes, 'closed'],
    ['resets', fake.resets, 'closed'],
  ])('fails if the server %s', async (_, behaviour, reason) => {
    const server = await serverThat(behaviour)
    const { result, ms } = await timed(ask(server, { deadlineMs }))
    expect(failureOf(result).reason).toBe(reason)
    expect(ms).toBeLessThan(5_000)
    if (reason === 'hung') expect(ms).toBeGreaterThanOrEqual(deadlineMs * 0.9)
    await allConnectionsClosed(server)
  })

  it('stops reading a gigabyte at the size limit', async () => {
    const sent = { bytes: 0 }
    const server = await serverThat(fake.floods(sent))
    expect(failureOf(await ask(server))).toEqual({
      reason: 'protocol',
      detail: 'mntr: a response of more than 1048576 bytes',
    })
    await allConnectionsClosed(server)
    // The bound allows for the data in both sides' socket buffers.
    expect(sent.bytes).toBeLessThan(64 << 20)
  })

  it('applies a smaller size limit to words with short responses', async () => {
    const server = await serverThat(fake.sends('z'.repeat(65_537)))
    expect(failureOf(await ask(server, { word: 'srvr' })).reason).toBe('protocol')
    expect(valueOf(await ask(server, { word: 'dump' })).length).toBe(65_537)
  })

  it('a closed port is refused', async () => {
    const server = await fake.FakeZooKeeper.start({})
    await server.kill()
    expect(failureOf(await ask(server)).reason).toBe('refused')
  })

  it('an unknown host fails with no_route', async () => {
    const server = await serverThat(fake.silence)
    const address = { host: 'no-such-host.invalid', port: 2181 }
    expect(failureOf(await ask(server, { address })).reason).toBe('no_route')
  })

  it('a server with a full backlog fails with timeout after the connect timeout', async () => {
    const backlog = new FullBacklog()
    onTestFinished(() => backlog.end())
    await backlog.start()
    await backlog.fill()
    const asking = { address: backlog.address, word: 'mntr', tls: undefined, deadlineMs: patient } as const
    const { result, ms } = await timed(sendWord({ ...asking, connectMs: deadlineMs }))
    expect(failureOf(result).reason).toBe('timeout')
    expect(ms).toBeLessThan(5_000)
  })

  it('stops immediately when it is aborted', async () => {
    const server = await serverThat(fake.silence)
    const end = new AbortController()
    server.onWord = () => end.abort()
    const { result, ms } = await timed(ask(server, { signal: end.signal }))
    expect(failureOf(result).reason).toBe('closed')
    expect(ms).toBeLessThan(5_000)
    await allConnectionsClosed(server)
    expect(failureOf(await ask(server, { signal: end.signal })).reason).toBe('closed')
    expect(server.accepted).toBe(1)
  })

  it('calls connected when the server accepts', async () => {
    const server = await serverThat(fake.sends('x'))
    let accepted = 0
    await ask(server, { connected: () => accepted++ })
    expect(accepted).toBe(1)
  })
})

describe('over TLS', () => {
  const material = makeTlsMaterial()
  afterAll(() => material.remove())
  const pem = (path: string): string => readFileSync(path, 'utf8')
  const { cert, key } = material.issue('server')
  const pair = { cert: pem(cert), key: pem(key) }

  it('trusts a server whose certificate the configured CA signed', async () => {
    const server = await serverThat(fake.sends('imok'), pair)
    expect(valueOf(await ask(server, { tls: { ca: pem(material.ca) } }))).toBe('imok')
  })

  it.each<[string, object | undefined, object, string]>([
    ['a certificate from an unknown CA', pair, {}, 'tls'],
    ['a server that does not speak TLS', undefined, {}, 'tls'],
  ])('%s', async (_, secure, options, reason) => {
    const server = await serverThat(fake.sends('plain text'), secure)
    expect(failureOf(await ask(server, { tls: options })).reason).toBe(reason)
  })

  it('a server that does not respond to the ClientHello is hung', async () => {
    const server = net.createServer(() => undefined)
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    onTestFinished(() => void server.close())
    const address = { host: '127.0.0.1', port: (server.address() as net.AddressInfo).port }
    expect(failureOf(await sendWord({ address, word: 'ruok', tls: {}, deadlineMs })).reason).toBe('hung')
  })
})

describe('replyKind', () => {
  it.each([
    ['mntr is not executed because it is not in the whitelist.\n', 'refused'],
    ['This ZooKeeper instance is not currently serving requests\n', 'not_serving'],
    ['HTTP/1.1 400 Bad Request\r\n\r\n', 'http'],
    ['srvr is not executed because it is not in the whitelist.\n', 'text'],
    ['zk_version\t3.8.0\n', 'text'],
    ['', 'text'],
  ])('%j is %s', (text, kind) => {
    expect(replyKind('mntr', text)).toBe(kind)
  })
})
