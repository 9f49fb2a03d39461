import { afterEach, describe, expect, it } from 'vitest'
import type { EnsembleServer } from '../../../../src/model/facts/zookeeper.ts'
import { failed, success, type Result } from '../../../../src/model/helpers/result.ts'
import { connectionOf, timeoutOf, type Sessions } from '../../../../src/model/facts/sessions.ts'
import { emptyView, type View } from '../../../../src/model/view.ts'
import { sources } from '../../../../src/model/sources.ts'
import { SessionsSource } from '../../../../src/collect/sources/zookeeper/sessions.ts'
import { znodes } from '../../../../testbed/scenes/coordinators.ts'
import { server } from '../../../support/synced-server.ts'
import { seen } from '../../../support/views.ts'

const begin = Date.UTC(2026, 10, 22, 14, 13, 20)
const servers = [1, 2, 3].map((id) => ({ host: `zk${id}`, port: 2181 }))
const refusal = (word: string): string => `${word} is not executed because it is not in the whitelist.\n`

/** A source with scripted servers, on a clock that only the test advances. */
class Rig {
  now = 0
  asked: string[] = []
  failures: string[] = []
  polls = 0
  answer: (word: string, host: string) => Result<string> = (word) =>
    success(word === 'dump' ? this.dump() : this.cons())
  /** The offset of the leader's monotonic clock from the test's clock. */
  elapsedMs = 28_000_000
  answerAdmin: (command: string, host: string) => Result<string> = (command) =>
    success(command === 'dump' ? this.adminDump() : this.adminConnections())
  view: View
  readonly source: SessionsSource

  constructor(adminServers: readonly string[] = []) {
    this.view = { ...emptyView }
    this.ensemble({ zk1: server('follower'), zk2: server('leader'), zk3: server('follower') })
    this.source = new SessionsSource({
      servers,
      adminServers,
      chroot: '/',
      tls: undefined,
      clock: () => ({ mono: this.now, wall: begin + this.now }),
      counters: {
        sent: () => undefined,
        failed: (target, { reason }) => this.failures.push(`${target} ${reason}`),
        busy: () => undefined,
      },
      pace: sources.sessions.pace,
      trigger: () => this.polls++,
      alert: () => this.polls++,
      ask: ({ address, word }) => {
        this.asked.push(`${word} ${address.host}`)
        return Promise.resolve(this.answer(word, address.host))
      },
      askAdmin: ({ server, command }) => {
        const { hostname } = new URL(server)
        this.asked.push(`/commands/${command} ${hostname}`)
        return Promise.resolve(this.answerAdmin(command, hostname))
      },
    })
    open.push(this)
  }

  ensemble(states: Readonly<Record<string, EnsembleServer>>): this {
    const named = Object.entries(states).map(([name, state]) => [`${name}:2181`, state] as const)
    const value = { addresses: named.map(([name]) => name), servers: new Map(named), memberships: new Map() }
    this.view = { ...this.view, zookeeper: { value, at: { mono: this.now, wall: begin + this.now } } }
    return this
  }

  /** A dump in which broker 1 owns session 0xa, which expires `leftMs` from now. */
  dump(leftMs = 14_000): string {
    const date = new Date(begin + this.now + leftMs).toUTCString()
    const [, , day = '', month = '', year = '', time = ''] = /^(\w+), (\d+) (\w+) (\d+) ([\d:]+)/.exec(date) ?? []
    return `SessionTracker dump:\nSession Sets (1)/(1):\n1 expire at Sun ${month} ${day} ${time} UTC ${year}:\n\t0xa\nephemeral nodes dump:\nSessions with Ephemerals (1):\n0xa:\n\t/brokers/ids/1\nConnections dump:\n`
  }

  cons(): string {
    return ' /127.0.0.1:41316[1](queued=0,recved=3,sent=3,sid=0xa,lop=PING,to=18000)\n'
  }

  /** The AdminServer's equivalent of `dump`, for a client whose last heartbeat was `agoMs` ago. */
  adminDump(agoMs = 1_000): string {
    const expiresAt = (Math.floor((this.now - agoMs + 18_000 + this.elapsedMs) / 3_000) + 1) * 3_000
    return JSON.stringify({
      expiry_time_to_session_ids: { [expiresAt - 3_000]: [], [expiresAt]: [10] },
      session_id_to_ephemeral_paths: { 10: ['/brokers/ids/1'] },
      command: 'dump',
      error: null,
    })
  }

  adminConnections(): string {
    return JSON.stringify({ connections: [{ session_id: 10, session_timeout: 18_000 }], secure_connections: [] })
  }

  async pollAt(ms: number): Promise<Sessions | undefined> {
    this.now = ms
    this.asked = []
    return this.source.observe({ view: this.view })
  }
}

const open: Rig[] = []
afterEach(() => {
  for (const rig of open.splice(0)) rig.source.close()
})

describe('the sessions source', () => {
  it('queries the members of the ensemble, but not a load-balanced address', async () => {
    const rig = new Rig().ensemble({ a: server('follower'), b: server('leader') })
    await rig.pollAt(0)
    expect(rig.asked.sort()).toEqual(['cons a', 'cons b', 'dump b'])
    const loadBalancedAddress = {
      addresses: ['zk:2181'],
      loadBalancedAddress: 'zk:2181',
      servers: new Map(),
      memberships: new Map(),
    }
    rig.view = { ...rig.view, zookeeper: seen(loadBalancedAddress) }
    await rig.pollAt(60_000)
    expect(rig.asked).toEqual([])
  })

  it.each([
    ['a long timeout is no clock skew', 85_000, 85_500],
    ["the dump is still read if the leader's clock is behind", -120_000, -1_500],
  ])('while the timeouts are unknown, %s', async (_, printedMs, expectedMs) => {
    const rig = new Rig()
    rig.answer = (word) => success(word === 'dump' ? rig.dump(printedMs) : refusal(word))
    expect((await rig.pollAt(0))?.dump?.sessions.get('0xa')?.expiresAt).toBe(begin + expectedMs)
  })

  it('reports no sessions if the chroot belongs to another cluster', async () => {
    const rig = new Rig()
    const wrongChroot = { configured: '/', holds: 'other_cluster', actual: undefined } as const
    rig.view = { ...rig.view, znodes: seen(znodes({ wrongChroot })) }
    expect((await rig.pollAt(0))?.dump).toBeUndefined()
  })

  it("starts with the leader's dump and every server's connections", async () => {
    const rig = new Rig()
    const fact = await rig.pollAt(0)
    expect(rig.asked.sort()).toEqual(['cons zk1', 'cons zk2', 'cons zk3', 'dump zk2'])
    expect(fact?.dump).toMatchObject({ epoch: 1, errorMs: 500, at: { mono: 0 } })
    expect(fact?.dump?.sessions.get('0xa')).toEqual({ broker: 1, expiresAt: begin + 14_500 })
    expect(fact && connectionOf('0xa', fact)?.timeoutMs).toBe(18_000)
  })

  it('reads seldom in a calm cluster, and cached results keep their timestamps', async () => {
    const rig = new Rig()
    await rig.pollAt(0)
    const fact = await rig.pollAt(5_000)
    expect(rig.asked).toEqual([])
    expect(fact?.dump?.at.mono).toBe(0)
    const asked: string[] = []
    for (let ms = 10_000; ms <= 60_000; ms += 5_000) {
      await rig.pollAt(ms)
      asked.push(...rig.asked.map((entry) => `${ms / 1_000} s: ${entry}`))
    }
    const calm = [10, 20, 30, 40, 50, 60].map((second) => `${second} s: dump zk2`)
    expect(asked).toEqual([...calm, ...['zk1', 'zk2', 'zk3'].map((entry) => `60 s: cons ${entry}`)])
  })

  it('reads the dump every second while a session is expiring', async () => {
    const rig = new Rig()
    rig.answer = (word) => success(word === 'dump' ? rig.dump(11_000) : rig.cons())
    await rig.pollAt(0)
    await rig.pollAt(500)
    expect(rig.asked).toEqual([])
    await rig.pollAt(1_000)
    expect(rig.asked).toEqual(['dump zk2'])
  })

  it('reads immediately after a leader change', async () => {
    const rig = new Rig()
    await rig.pollAt(0)
    rig.ensemble({ zk1: server('leader', { zxid: 2n << 32n }), zk2: server('hung'), zk3: server('follower') })
    const fact = await rig.pollAt(1_000)
    expect(rig.asked.sort()).toEqual(['cons zk1', 'cons zk3', 'dump zk1'])
    expect(fact?.dump).toMatchObject({ epoch: 2 })
  })

  it('drops the connections of a dead server, and searches for their sessions after 5 s', async () => {
    const rig = new Rig()
    rig.answer = (word, host) => success(word === 'dump' ? rig.dump() : host === 'zk1' ? rig.cons() : '\n')
    expect([...((await rig.pollAt(0))?.servers.keys() ?? [])].sort()).toEqual(['zk1:2181', 'zk2:2181', 'zk3:2181'])
    rig.ensemble({ zk1: server('unreachable'), zk2: server('leader'), zk3: server('follower') })
    const fact = await rig.pollAt(1_000)
    expect([...(fact?.servers.keys() ?? [])].sort()).toEqual(['zk2:2181', 'zk3:2181'])
    rig.answer = (word, host) => success(word === 'dump' ? rig.dump() : host === 'zk3' ? rig.cons() : '\n')
    const found = await rig.pollAt(6_000)
    expect(rig.asked.sort()).toEqual(['cons zk2', 'cons zk3'])
    expect(found && connectionOf('0xa', found)?.server).toBe('zk3:2181')
  })

  it('reads timeouts from a follower if `cons` lacks brokers that use TLS, and marks the result as partial', async () => {
    const rig = new Rig()
    const following =
      'SessionTracker dump:\nGlobal Sessions(1):\n0xa\t18000ms\nephemeral nodes dump:\nSessions with Ephemerals (0):\nConnections dump:\n'
    rig.answer = (word, host) => {
      return success(word === 'cons' ? '\n' : host === 'zk2' ? rig.dump() : following)
    }
    const first = await rig.pollAt(0)
    expect(rig.asked).toHaveLength(4)
    expect(first && timeoutOf('0xa', first)).toBeUndefined()
    await rig.pollAt(5_000)
    expect(rig.asked.sort()).toEqual(['cons zk1', 'cons zk2', 'cons zk3'])
    const fact = await rig.pollAt(15_000)
    expect(rig.asked.sort()).toEqual(['cons zk1', 'cons zk2', 'cons zk3', 'dump zk1', 'dump zk2'])
    expect(fact && timeoutOf('0xa', fact)).toBe(18_000)
    expect(fact?.isPartial).toBe(true)
    // Known timeouts are not requested again.
    await rig.pollAt(35_000)
    expect(rig.asked.sort()).toEqual(['cons zk1', 'cons zk2', 'cons zk3', 'dump zk2'])
  })

  it('parses a dump in which another application has a session timeout of an hour', async () => {
    const rig = new Rig()
    const hour = new Date(begin + 3_600_000).toUTCString()
    const [, , day = '', month = '', year = '', time = ''] = /^(\w+), (\d+) (\w+) (\d+) ([\d:]+)/.exec(hour) ?? []
    const more = `1 expire at Sun ${month} ${day} ${time} UTC ${year}:\n\t0xb\n`
    rig.answer = (word) =>
      success(word === 'dump' ? rig.dump().replace('ephemeral nodes', `${more}ephemeral nodes`) : rig.cons())
    const fact = await rig.pollAt(0)
    expect(fact?.dump?.sessions.get('0xa')?.expiresAt).toBe(begin + 14_500)
    expect(fact?.dump?.sessions.get('0xb')?.expiresAt).toBe(begin + 3_600_500)
    expect(fact?.dump?.errorMs).toBe(500)
  })

  it('requests no dump while there is no leader, and lets the last dump go stale', async () => {
    const rig = new Rig()
    await rig.pollAt(0)
    const lost = server('not_serving')
    rig.ensemble({ zk1: lost, zk2: lost, zk3: lost })
    expect((await rig.pollAt(5_000))?.dump?.at.mono).toBe(0)
    expect(rig.asked).toEqual([])
    expect((await rig.pollAt(15_001))?.dump).toBeUndefined()
  })

  it('remembers a word that is not allowed, and does not fail the poll', async () => {
    const rig = new Rig()
    rig.answer = (word) => success(refusal(word))
    expect(await rig.pollAt(0)).toMatchObject({ dump: undefined, servers: new Map() })
    expect(rig.failures).toEqual([])
    expect((await rig.pollAt(1_000))?.missingWords?.toSorted()).toEqual(['cons', 'dump'])
    expect(await rig.pollAt(120_000)).toMatchObject({ dump: undefined, servers: new Map() })
    expect(rig.asked).toEqual([])
    await rig.pollAt(300_000)
    expect(rig.asked).toHaveLength(4)
  })

  it.each<[why: string, answer: Result<string>, reason: string]>([
    ['a timeout', failed('hung', ''), 'hung'],
    ['no quorum', success('This ZooKeeper instance is not currently serving requests\n'), 'protocol'],
    ['a truncated response', success('SessionTracker dump:\nSession Sets (1)/(1):\n'), 'protocol'],
    [
      'a follower',
      success(
        'SessionTracker dump:\nGlobal Sessions(0):\nephemeral nodes dump:\nSessions with Ephemerals (0):\nConnections dump:\n',
      ),
      'protocol',
    ],
  ])('produces no fact after %s from every server', async (_, answer, reason) => {
    const rig = new Rig()
    rig.answer = () => answer
    expect(await rig.pollAt(0)).toBeUndefined()
    expect(new Set(rig.failures)).toEqual(
      new Set(['zk1:2181', 'zk2:2181', 'zk3:2181'].map((entry) => `${entry} ${reason}`)),
    )
  })

  it('keeps the results of the other servers if one server fails', async () => {
    const rig = new Rig()
    rig.answer = (word, host) =>
      host === 'zk3' ? failed('hung', '') : success(word === 'dump' ? rig.dump() : rig.cons())
    expect([...((await rig.pollAt(0))?.servers.keys() ?? [])].sort()).toEqual(['zk1:2181', 'zk2:2181'])
    expect(rig.failures).toEqual(['zk3:2181 hung'])
  })
})

describe('AdminServers, if the words are not allowed,', () => {
  const urls = ['http://zk1:8080', 'http://zk2:8080', 'http://zk3:8080']
  const commands = [
    '/commands/connections zk1',
    '/commands/connections zk2',
    '/commands/connections zk3',
    '/commands/dump zk2',
  ]

  function refusing(): Rig {
    const rig = new Rig(urls)
    rig.answer = (word) => success(refusal(word))
    return rig
  }

  it('supply the same data in the same poll, without a failure', async () => {
    const rig = refusing()
    expect(rig.source.apis).toEqual(['dump', 'cons', '/commands/dump', '/commands/connections'])
    const fact = await rig.pollAt(0)
    expect(rig.asked.filter((entry) => entry.startsWith('/')).sort()).toEqual(commands)
    expect(fact?.dump).toMatchObject({ epoch: 1, at: { mono: 0 } })
    expect(fact?.dump?.sessions.get('0xa')).toMatchObject({ broker: 1 })
    expect(fact && connectionOf('0xa', fact)?.timeoutMs).toBe(18_000)
    expect(rig.failures).toEqual([])
  })

  it('are queried as seldom as words, and the words are not retried', async () => {
    const rig = refusing()
    await rig.pollAt(0)
    // The session timeout is known now, so this poll narrows down the expiry time.
    await rig.pollAt(5_000)
    const asked: string[] = []
    for (let ms = 10_000; ms <= 60_000; ms += 5_000) {
      await rig.pollAt(ms)
      asked.push(...rig.asked)
    }
    expect(asked.filter((entry) => entry === '/commands/dump zk2').length).toBeLessThanOrEqual(11)
    expect(asked.filter((entry) => entry.startsWith('/commands/connections'))).toHaveLength(3)
    expect(asked.filter((entry) => !entry.startsWith('/'))).toEqual([])
  })

  it('yield an expiry time that is correct within the reported error', async () => {
    const rig = refusing()
    await rig.pollAt(0)
    for (let ms = 1_000; ms <= 14_000; ms += 1_000) {
      rig.answerAdmin = (command) => success(command === 'dump' ? rig.adminDump(ms) : rig.adminConnections())
      const fact = await rig.pollAt(ms)
      const { expiresAt = Number.NaN } = fact?.dump?.sessions.get('0xa') ?? {}
      // The client's last heartbeat was at time 0.
      const real = begin + (Math.floor((18_000 + rig.elapsedMs) / 3_000) + 1) * 3_000 - rig.elapsedMs
      expect(Math.abs(expiresAt - real)).toBeLessThanOrEqual(fact?.dump?.errorMs ?? 0)
    }
  })

  it('can be used after the machine has rebooted and its clock was reset', async () => {
    const rig = refusing()
    await rig.pollAt(0)
    rig.elapsedMs = 100_000
    expect((await rig.pollAt(10_000))?.dump?.at.mono).toBe(10_000)
    expect(rig.failures).toEqual([])
  })

  it.each<[why: string, answer: Result<string>]>([
    ['no quorum, under HTTP 200', success('{"error":"This ZooKeeper instance is not currently serving requests"}')],
    ['an HTML page with HTTP 500', failed('protocol', 'HTTP status 500')],
    ['a timeout', failed('hung', '')],
    ['a follower', success('{"expiry_time_to_session_ids":{},"session_id_to_ephemeral_paths":{"10":["/a"]}}')],
  ])('fail the poll after %s', async (_, answer) => {
    const rig = refusing()
    rig.answerAdmin = () => answer
    expect(await rig.pollAt(0)).toBeUndefined()
    expect(rig.failures).toHaveLength(4)
    rig.answerAdmin = (command) => success(command === 'dump' ? rig.adminDump() : rig.adminConnections())
    expect((await rig.pollAt(11_000))?.dump).toBeDefined()
  })

  it('are retried ten seconds after a timeout', async () => {
    const rig = refusing()
    rig.answerAdmin = () => failed('hung', '')
    await rig.pollAt(0)
    await rig.pollAt(5_000)
    expect(rig.asked).toEqual([])
    await rig.pollAt(10_100)
    expect(rig.asked).toContain('/commands/dump zk2')
  })

  it('are not queried for data that the words supply', async () => {
    const rig = new Rig(urls)
    await rig.pollAt(0)
    expect(rig.asked.sort()).toEqual(['cons zk1', 'cons zk2', 'cons zk3', 'dump zk2'])
  })

  it('are not queried if the servers themselves do not respond', async () => {
    const rig = new Rig(urls)
    rig.answer = () => failed('hung', '')
    expect(await rig.pollAt(0)).toBeUndefined()
    expect(rig.asked).toHaveLength(4)
  })
})
