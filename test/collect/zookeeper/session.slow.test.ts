import { readFileSync } from 'node:fs'
import { afterAll, afterEach, describe, expect, it } from 'vitest'
import { systemClock as clock } from '../../../src/model/time/instant.ts'
import { failed, type Result } from '../../../src/model/helpers/result.ts'
import { exists, getChildren, getData, type Query } from '../../../src/collect/zookeeper/protocol.ts'
import { Session, type SessionSetup } from '../../../src/collect/zookeeper/session.ts'
import { waitUntil } from '../../../testbed/helpers/wait.ts'
import { openHandles, longTimeoutMs, timed } from '../../support/connections.ts'
import { FakeEnsemble } from '../../../testbed/fake-zookeeper/ensemble.ts'
import { useFakeZookeepers, type FakeZookeeper } from '../../support/fake-zookeeper-session.ts'
import { TestCounters } from '../../support/counters.ts'
import { failureOf, valueOf } from '../../support/results.ts'
import { makeTlsMaterial } from '../../outputs/web/http/tls-material.ts'

const startServers = useFakeZookeepers()
const material = makeTlsMaterial()
afterAll(() => material.remove())

class SessionEventLog {
  readonly counters = new TestCounters()
  readonly fired: string[] = []
  connects = 0
}

const sessions: Session[] = []
afterEach(async () => {
  await Promise.all(sessions.splice(0).map((session) => session.close()))
})

function sessionWith(
  servers: readonly FakeZookeeper[],
  eventLog = new SessionEventLog(),
  setup: Partial<SessionSetup> = {},
): Session {
  const session = new Session({
    servers: servers.map(({ address }) => address),
    tls: undefined,
    timeoutMs: 6_000,
    clock,
    counters: eventLog.counters,
    fired: (path) => void eventLog.fired.push(path),
    connected: () => {
      eventLog.connects++
    },
    // A constant keeps the servers in the given order.
    random: () => 0.5,
    ...setup,
  })
  sessions.push(session)
  return session
}

async function startOne(): Promise<FakeZookeeper> {
  const [server] = await startServers(1)
  if (server === undefined) throw new Error('no server')
  return server
}

async function startTwo(ensemble = new FakeEnsemble()): Promise<[FakeZookeeper, FakeZookeeper]> {
  const [first, second] = await startServers(2, { ensemble })
  if (first === undefined || second === undefined) throw new Error('no servers')
  return [first, second]
}

async function ask<T>(session: Session, query: Query<T>, deadlineMs: number): Promise<Result<T | undefined>> {
  return (await session.connected?.connection.request(query, deadlineMs)) ?? failed('closed', 'no server is connected')
}

async function connectedTo(session: Session, { text }: FakeZookeeper): Promise<void> {
  await waitUntil(`connected to ${text}`, () => session.connected?.server === text, longTimeoutMs, 5)
}

describe('a session', () => {
  it("gets the timeout that the ensemble negotiates, and formats its id like ZooKeeper's tools", async () => {
    const server = await startOne()
    server.ensemble.timeoutMs = 4_000
    const session = sessionWith([server])
    expect(session.id).toBe('0x0')
    const connected = await session.ready(longTimeoutMs)
    expect(connected).toMatchObject({ server: server.text, timeoutMs: 4_000 })
    expect(session.id).toBe('0x1000a0000000001')
    expect(server.connects).toEqual([{ session: 0n, zxid: 0n, timeoutMs: 6_000 }])
  })

  it('with the highest bit in its id is written without a sign', async () => {
    const server = await startOne()
    server.ensemble.newSession = () => {
      server.ensemble.sessions.set(-2n, Buffer.alloc(16))
      return -2n
    }
    const session = sessionWith([server])
    await session.ready(longTimeoutMs)
    expect(session.id).toBe('0xfffffffffffffffe')
  })

  it('accepts a connect response without the readOnly field', async () => {
    const server = await startOne()
    server.isOld = true
    expect(await sessionWith([server]).ready(longTimeoutMs)).toBeDefined()
  })

  it("reads a znode's stat, data and children, and reports a missing znode", async () => {
    const server = await startOne()
    server.ensemble.set('/a', 'x y', 7n)
    server.ensemble.set('/a/b')
    server.ensemble.set('/a/ä')
    const session = sessionWith([server])
    await session.ready(longTimeoutMs)
    expect(valueOf(await ask(session, exists('/a'), longTimeoutMs))).toMatchObject({ ephemeralOwner: 7n })
    expect(valueOf(await ask(session, getData('/a'), longTimeoutMs))?.toString()).toBe('x y')
    expect(valueOf(await ask(session, getChildren('/a'), longTimeoutMs))).toEqual(['b', 'ä'])
    expect(valueOf(await ask(session, exists('/z'), longTimeoutMs))).toBeUndefined()
    expect(valueOf(await ask(session, getData('/z'), longTimeoutMs))).toBeUndefined()
    expect(valueOf(await ask(session, getChildren('/z'), longTimeoutMs))).toBeUndefined()
  })

  it('matches the replies of many concurrent reads', async () => {
    const server = await startOne()
    const paths = Array.from({ length: 500 }, (_, i) => `/n${i}`)
    for (const path of paths) server.ensemble.set(path, path)
    const session = sessionWith([server])
    await session.ready(longTimeoutMs)
    const answers = await Promise.all(paths.map((path) => ask(session, getData(path), longTimeoutMs)))
    expect(answers.map((answer) => valueOf(answer)?.toString())).toEqual(paths)
  })

  it('reads 30,000 names of 50 characters', async () => {
    const server = await startOne()
    const names = Array.from({ length: 30_000 }, (_, i) => `${'t'.repeat(45)}${String(i).padStart(5, '0')}`)
    server.ensemble.children = () => names
    const session = sessionWith([server])
    await session.ready(longTimeoutMs)
    expect(valueOf(await ask(session, getChildren('/'), longTimeoutMs))).toEqual(names)
  })

  it('reports an ACL denial, and keeps the connection', async () => {
    const server = await startOne()
    server.ensemble.set('/a', 'x')
    server.ensemble.secret.add('/a')
    const session = sessionWith([server])
    await session.ready(longTimeoutMs)
    expect(failureOf(await ask(session, getData('/a'), longTimeoutMs))).toMatchObject({ reason: 'auth' })
    expect(valueOf(await ask(session, exists('/a'), longTimeoutMs))).toBeDefined()
    expect(server.connects).toHaveLength(1)
  })

  it('reports each watch once', async () => {
    const server = await startOne()
    const { ensemble } = server
    ensemble.set('/ids')
    const eventLog = new SessionEventLog()
    const session = sessionWith([server], eventLog)
    await session.ready(longTimeoutMs)
    await ask(session, getChildren('/ids', true), longTimeoutMs)
    await ask(session, exists('/to-come', true), longTimeoutMs)
    ensemble.set('/ids/1')
    ensemble.set('/ids/2')
    ensemble.set('/to-come')
    await waitUntil('fired', () => eventLog.fired.length === 2, longTimeoutMs, 5)
    await ask(session, exists('/'), longTimeoutMs)
    expect(eventLog.fired).toEqual(['/ids', '/to-come'])
  })

  it('pings every third of its timeout, and records the time of the last heartbeat', async () => {
    const server = await startOne()
    server.ensemble.timeoutMs = 300
    const session = sessionWith([server])
    await session.ready(longTimeoutMs)
    expect(session.touchedAt).toBeUndefined()
    const from = Date.now()
    const pings = (): boolean => server.requests.filter((what) => what === 'ping').length >= 4
    const { ms } = await timed(waitUntil('4 pings', pings, longTimeoutMs, 2))
    expect(ms).toBeGreaterThan(350)
    expect(session.connected).toBeDefined()
    expect(session.touchedAt).toBeGreaterThanOrEqual(from)
    expect(session.touchedAt).toBeLessThanOrEqual(Date.now())
  })

  it('is closed on the server, and leaves no handles behind', async () => {
    const before = openHandles()
    const server = await startOne()
    const session = sessionWith([server])
    await session.ready(longTimeoutMs)
    await session.close()
    expect(server.ensemble.closed).toEqual([0x1000a0000000001n])
    expect(server.ensemble.sessions.size).toBe(0)
    await server.kill()
    await waitUntil('everything released', () => openHandles() <= before, longTimeoutMs, 2)
    expect(await session.ready(1)).toBeUndefined()
  })

  it('closes quickly even if the server does not respond', async () => {
    const server = await startOne()
    const session = sessionWith([server])
    await session.ready(longTimeoutMs)
    server.silent = true
    const { ms } = await timed(session.close())
    expect(ms).toBeLessThan(2_000)
  })

  it('that is closed while connecting does not reconnect', async () => {
    const server = await startOne()
    server.silent = true
    const session = sessionWith([server])
    void session.ready(longTimeoutMs)
    await waitUntil('a client', () => server.clients.size === 1, longTimeoutMs, 2)
    await session.close()
    await waitUntil('gone', () => server.clients.size === 0, longTimeoutMs, 5)
    expect(session.connected).toBeUndefined()
  })
})

describe('a server that fails', () => {
  it('by being killed: the session moves to another server immediately, and pending reads fail', async () => {
    const [first, second] = await startTwo()
    const eventLog = new SessionEventLog()
    const session = sessionWith([first, second], eventLog)
    await session.ready(longTimeoutMs)
    first.ensemble.zxid = 0x200000009n
    await ask(session, exists('/'), longTimeoutMs)
    first.behaviour = () => 'ignore'
    const pending = ask(session, exists('/'), longTimeoutMs)
    await first.kill()
    const { ms } = await timed(connectedTo(session, second))
    expect(ms).toBeLessThan(1_000)
    expect(failureOf(await pending).reason).toBe('closed')
    expect(second.connects).toEqual([{ session: 0x1000a0000000001n, zxid: 0x200000009n, timeoutMs: 6_000 }])
    expect(eventLog.connects).toBe(2)
    expect(eventLog.counters.failures).toEqual([[first.text, 'closed']])
  })

  it('by hanging is left after two thirds of the timeout, and the session survives', async () => {
    const [first, second] = await startTwo()
    first.ensemble.timeoutMs = 600
    const session = sessionWith([first, second])
    await session.ready(longTimeoutMs)
    first.silent = true
    const asked = ask(session, exists('/'), 50)
    expect(failureOf(await asked).reason).toBe('hung')
    const { ms } = await timed(connectedTo(session, second))
    expect(ms).toBeGreaterThan(200)
    expect(second.connects.map((connect) => connect.session)).toEqual([0x1000a0000000001n])
  })

  it('by ignoring one read is left after a whole timeout', async () => {
    const [first, second] = await startTwo()
    first.ensemble.timeoutMs = 300
    first.behaviour = ({ op }) => (op === 11 ? 'answer' : 'ignore')
    const session = sessionWith([first, second])
    await session.ready(longTimeoutMs)
    expect(failureOf(await ask(session, exists('/'), 50)).reason).toBe('hung')
    await connectedTo(session, second)
    expect(valueOf(await ask(session, exists('/'), longTimeoutMs))).toBeDefined()
  })

  it('by ignoring only pings is left', async () => {
    const [first, second] = await startTwo()
    first.ensemble.timeoutMs = 300
    first.behaviour = ({ op }) => (op === 11 ? 'ignore' : 'answer')
    const session = sessionWith([first, second])
    await session.ready(longTimeoutMs)
    await waitUntil(
      'left',
      async () => {
        await ask(session, exists('/'), 50)
        return session.connected?.server === second.text
      },
      longTimeoutMs,
      10,
    )
  })

  it.each<[string, (server: FakeZookeeper) => void]>([
    ['is not serving', (server) => (server.notServing = true)],
    ['is silent from the beginning', (server) => (server.silent = true)],
    ['answers HTTP', (server) => (server.greeting = Buffer.from('HTTP/1.1 400 Bad Request\r\n\r\n'))],
    ['answers garbage', (server) => (server.greeting = Buffer.from('0000000400000001', 'hex'))],
  ])('and %s is skipped', async (_, spoil) => {
    const [first, second] = await startTwo()
    spoil(first)
    const eventLog = new SessionEventLog()
    const session = sessionWith([first, second], eventLog)
    void session.ready(longTimeoutMs)
    await connectedTo(session, second)
    expect(eventLog.counters.failures.map(([target]) => target)).toEqual([first.text])
  })

  it('by requiring SASL is reported once and avoided, and another server is used', async () => {
    const [first, second] = await startTwo()
    first.wantsSasl = true
    const eventLog = new SessionEventLog()
    const session = sessionWith([first, second], eventLog)
    await session.ready(longTimeoutMs)
    expect(failureOf(await ask(session, exists('/'), longTimeoutMs))).toMatchObject({
      reason: 'auth',
      detail: expect.stringContaining('SASL') as string,
    })
    await connectedTo(session, second)
    await second.kill()
    await waitUntil('attempts', () => eventLog.counters.failures.length >= 4, longTimeoutMs, 5)
    expect(eventLog.counters.failures.filter(([target]) => target === first.text)).toEqual([[first.text, 'auth']])
    expect(first.connects).toHaveLength(1)
    await second.restart()
    await connectedTo(session, second)
  })

  it('by requiring SASL, like all others: no server is contacted for minutes', async () => {
    const servers = await startTwo()
    for (const server of servers) server.wantsSasl = true
    const eventLog = new SessionEventLog()
    const session = sessionWith(servers, eventLog, { timeoutMs: 200 })
    for (let n = 0; n < 2; n++) {
      await session.ready(longTimeoutMs)
      await ask(session, exists('/'), longTimeoutMs)
    }
    expect(await session.ready(500)).toBeUndefined()
    expect(eventLog.counters.failures).toEqual(servers.map(({ text }) => [text, 'auth']))
    expect(servers.map(({ connects }) => connects.length)).toEqual([1, 1])
  })

  it('as the only server is retried with backoff, and is found after its restart', async () => {
    const server = await startOne()
    const eventLog = new SessionEventLog()
    const session = sessionWith([server], eventLog)
    await session.ready(longTimeoutMs)
    await server.kill()
    await waitUntil('five attempts', () => eventLog.counters.failures.length >= 5, longTimeoutMs, 2)
    expect(failureOf(await ask(session, exists('/'), longTimeoutMs)).reason).toBe('closed')
    await server.restart()
    await connectedTo(session, server)
    expect(server.connects.map((connect) => connect.session)).toEqual([0n, 0x1000a0000000001n])
  })
})

describe('an expired session', () => {
  it('is replaced by a new session, which starts from zxid 0', async () => {
    const [first, second] = await startTwo()
    const eventLog = new SessionEventLog()
    const session = sessionWith([first, second], eventLog)
    await session.ready(longTimeoutMs)
    await ask(session, exists('/'), longTimeoutMs)
    first.ensemble.sessions.clear()
    await first.kill()
    await waitUntil('a new session', () => session.id === '0x1000a0000000002', longTimeoutMs, 5)
    await connectedTo(session, second)
    expect(second.connects.map((connect) => connect.session)).toEqual([0x1000a0000000001n, 0n])
    expect(second.connects.at(-1)?.zxid).toBe(0n)
  })

  it('is discarded after three timeouts without a server that accepts it, because the data may have been replaced', async () => {
    const server = await startOne()
    server.ensemble.timeoutMs = 200
    const session = sessionWith([server])
    await session.ready(longTimeoutMs)
    server.ensemble.zxid = 0x500000000n
    await ask(session, exists('/'), longTimeoutMs)
    // Simulate a rebuilt ensemble, which refuses every client that has seen a higher zxid.
    server.ensemble.zxid = 1n
    const [client] = server.clients
    client?.socket.destroy()
    await waitUntil('a new session', () => session.id === '0x1000a0000000002', longTimeoutMs, 5)
  })

  it('counts as a server failure if the server never grants a session', async () => {
    const server = await startOne()
    server.ensemble.timeoutMs = 0
    const eventLog = new SessionEventLog()
    const session = sessionWith([server], eventLog)
    expect(await session.ready(300)).toBeUndefined()
    expect(eventLog.counters.failures[0]).toEqual([server.text, 'protocol'])
    expect(eventLog.counters.failures.length).toBeLessThan(6)
  })
})

describe('malformed replies', () => {
  const frames: readonly (readonly [string, Buffer])[] = [
    ['a negative size', Buffer.from('ffffffff', 'hex')],
    ['a frame above the size limit', Buffer.from('7fffffff00000001', 'hex')],
    ['a reply to a request that was never sent', Buffer.from(`0000001000000063${'00'.repeat(12)}`, 'hex')],
    ['half a header', Buffer.from('0000000400000001', 'hex')],
    ['a truncated reply', Buffer.from(`0000001400000001${'00'.repeat(12)}00000000`, 'hex')],
    ['HTTP', Buffer.from('HTTP/1.1 200 OK\r\n')],
  ]
  it.each(frames)('%s closes the connection with a protocol failure', async (_, frame) => {
    const [first, second] = await startTwo()
    first.behaviour = (_request, socket) => {
      socket.write(frame)
      return 'ignore'
    }
    const eventLog = new SessionEventLog()
    const session = sessionWith([first, second], eventLog)
    await session.ready(longTimeoutMs)
    expect(failureOf(await ask(session, exists('/'), longTimeoutMs)).reason).toBe('protocol')
    await connectedTo(session, second)
    expect(eventLog.counters.failures).toEqual([[first.text, 'protocol']])
  })

  it('a server that closes every connection causes no reconnect storm', async () => {
    const server = await startOne()
    server.behaviour = (_request, socket) => {
      socket.destroy()
      return 'ignore'
    }
    const session = sessionWith([server])
    const until = performance.now() + 1_000
    while (performance.now() < until) {
      if ((await session.ready(50)) !== undefined) await ask(session, exists('/'), 50)
    }
    expect(server.connects.length).toBeLessThan(8)
  })
})

describe('over TLS', () => {
  const pem = (path: string): string => readFileSync(path, 'utf8')
  const issued = material.issue('zookeeper')
  const pair = { cert: pem(issued.cert), key: pem(issued.key) }

  it('a server with a certificate from the configured CA is trusted', async () => {
    const [server] = await startServers(1, { tls: pair })
    if (server === undefined) throw new Error('no server')
    server.ensemble.set('/a', 'x')
    const session = sessionWith([server], new SessionEventLog(), { tls: { ca: pem(material.ca) } })
    await session.ready(longTimeoutMs)
    expect(valueOf(await ask(session, getData('/a'), longTimeoutMs))?.toString()).toBe('x')
    await session.close()
    expect(server.ensemble.closed).toHaveLength(1)
  })

  it('a server with a certificate from another CA is rejected', async () => {
    const [server] = await startServers(1, { tls: pair })
    if (server === undefined) throw new Error('no server')
    const eventLog = new SessionEventLog()
    const session = sessionWith([server], eventLog, { tls: { ca: pem(material.otherCa) } })
    expect(await session.ready(200)).toBeUndefined()
    expect(eventLog.counters.failures[0]).toEqual([server.text, 'tls'])
    expect(server.connects).toEqual([])
  })
})
