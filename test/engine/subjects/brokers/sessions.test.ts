import { describe, expect, it } from 'vitest'
import type { LogEvent } from '../../../../src/model/facts/log-event.ts'
import type { SessionDump, Sessions } from '../../../../src/model/facts/sessions.ts'
import { emptyView, type FactName, type Facts, type View } from '../../../../src/model/view.ts'
import type { EnsembleServer } from '../../../../src/model/facts/zookeeper.ts'
import type { BrokerVerdict, BrokerVerdicts } from '../../../../src/engine/subjects/brokers/brokers.ts'
import { liveSessions } from '../../../../src/engine/subjects/brokers/live-sessions.ts'
import {
  isNonBrokerSession,
  nextSessions,
  noSessions,
  type SessionHistory,
} from '../../../../src/engine/subjects/brokers/sessions.ts'
import { liveness, up } from '../../../../testbed/scenes/facts.ts'
import { logEvent } from '../../../../testbed/scenes/logs.ts'
import { instant } from '../../../support/session-tracker.ts'
import { server } from '../../../support/synced-server.ts'

const zk = (epoch: number, more: Partial<EnsembleServer> = {}): Partial<EnsembleServer> => ({
  zxid: BigInt(epoch) << 32n,
  ...more,
})

class Steps {
  history: SessionHistory = noSessions(0)
  view: View = emptyView
  verdicts: BrokerVerdicts = new Map<number, BrokerVerdict>([[1, { state: 'up' }]])
  now = 0

  at(ms: number): this {
    this.now = ms
    return this
  }

  arrives<Name extends FactName>(name: Name, value: Facts[Name]): this {
    this.view = { ...this.view, [name]: { value, at: instant(this.now) } }
    const context = { view: this.view, brokers: this.verdicts, brokersBefore: this.verdicts, now: instant(this.now) }
    this.history = nextSessions(this.history, name, context)
    return this
  }

  /** By default zk1 leads and zk2 follows. */
  ensemble(zk1 = server('leader', zk(1)), zk2 = server('follower', zk(1))): this {
    const servers = new Map(Object.entries({ zk1, zk2 }))
    return this.arrives('zookeeper', { addresses: [...servers.keys()], servers, memberships: new Map() })
  }

  /** A dump with these sessions by broker id. Each session expires 12 s from now. */
  dumps(sessions: Readonly<Record<number, string>>, more: Partial<SessionDump> = {}): this {
    const listed = Object.entries(sessions).map(([broker, session]) => {
      return [session, { broker: Number(broker), expiresAt: instant(this.now + 12_000).wall }] as const
    })
    const dump = { at: instant(this.now), server: 'zk1', epoch: 1, errorMs: 500, sessions: new Map(listed), ...more }
    return this.arrives('sessions', { ...this.#known, dump })
  }

  connections(timeouts: Readonly<Record<string, number>>): this {
    const reported = { at: instant(this.now), timeouts: new Map(Object.entries(timeouts)) }
    return this.arrives('sessions', { dump: this.#known.dump, servers: new Map([['zk2', reported]]) })
  }

  znodes(
    sessions: Readonly<Record<number, string>>,
    { exporterSession = '0xf', through = 'zk2', connection = 1, czxid = 1n } = {},
  ): this {
    const brokers = Object.entries(sessions).map(([id, session]) => [Number(id), { session, czxid }] as const)
    return this.arrives('znodes', {
      server: through,
      connection,
      brokers: new Map(brokers),
      controller: undefined,
      membership: undefined,
      session: { id: exporterSession, timeoutMs: 9_000 },
    })
  }

  get #known(): Sessions {
    return this.view.sessions?.value ?? { dump: undefined, servers: new Map() }
  }

  get ends() {
    return this.history.ends.newest.map(({ broker, session, kind }) => `${broker} ${session} ${kind}`)
  }

  shown() {
    return liveSessions(this.history, this.view, this.verdicts, instant(this.now))
  }
}

const registered = (): Steps => new Steps().at(1_000).ensemble().dumps({ 1: '0xa' }).znodes({ 1: '0xa' })

it('uses `dump` if the exporter may not read /brokers/ids', () => {
  const steps = new Steps().ensemble().arrives('znodes', {
    server: 'zk2',
    connection: 1,
    brokers: undefined,
    controller: undefined,
    membership: undefined,
    session: { id: '0xf', timeoutMs: 9_000 },
  })
  expect(steps.dumps({ 1: '0xa' }).history.brokers.get(1)?.session).toBe('0xa')
})

describe('the end of a session is counted', () => {
  it('immediately if its registration disappears within one session of the exporter', () => {
    expect(registered().at(2_000).znodes({}).ends).toEqual(['1 0xa closed'])
  })

  it('once, however many sources report it', () => {
    const steps = registered().at(2_000).znodes({}).at(2_100).dumps({}).at(9_000).ensemble().dumps({}).znodes({})
    expect(steps.ends).toHaveLength(1)
    expect(steps.history.ends.counts.get(1)).toEqual({ closed: 1, expired: 0 })
  })

  it('once, even if the ended session is seen and lost again', () => {
    const steps = registered().at(2_000).znodes({}).at(9_000).znodes({ 1: '0xa' })
    expect(steps.shown().get(1)?.session).toBe('0xa')
    expect(steps.at(10_000).znodes({}).ends).toHaveLength(1)
  })

  it('if another session holds the registration', () => {
    const another = registered().at(2_000).znodes({ 1: '0xb' }, { czxid: 2n, exporterSession: '0xe' })
    expect(another.ends).toEqual(['1 0xa closed'])
  })

  it("as expired if the broker's new session takes over the registration without a gap", () => {
    // Closing the session would have removed the registration for a moment.
    expect(registered().at(2_000).znodes({ 1: '0xb' }, { czxid: 2n }).ends).toEqual(['1 0xa expired'])
  })

  it('as closed if the exporter was disconnected meanwhile, because a quick restart looks the same', () => {
    expect(registered().at(2_000).znodes({ 1: '0xb' }, { connection: 2, czxid: 2n }).ends).toEqual(['1 0xa closed'])
    // Here the old session is first seen again on the new connection.
    const seen = registered().at(2_000).znodes({ 1: '0xa' }, { connection: 2 }).at(3_000)
    expect(seen.znodes({ 1: '0xb' }, { connection: 2, czxid: 2n }).ends).toEqual(['1 0xa expired'])
  })

  it('as expired if ZooKeeper had no leader for longer than the timeout, and the running broker registers again', () => {
    const lost = registered().arrives('liveness', { targets: new Map() }).at(5_000)
    const back = lost.ensemble(server('not_serving'), server('not_serving')).at(80_000).ensemble().at(82_000)
    expect(back.znodes({ 1: '0xb' }, { czxid: 2n, exporterSession: '0xe' }).ends).toEqual(['1 0xa expired'])
  })

  describe('without a dump, and with a timeout of 6 s,', () => {
    /** The broker counts as up until second 12.5. */
    function responding(): Steps {
      const steps = new Steps().at(1_000).ensemble().znodes({ 1: '0xa' }).connections({ '0xa': 6_000 })
      const knownBrokers = new Map([[1, { address: { host: 'kafka1', port: 9092 }, lastListedAt: 0 }]])
      steps.view = { ...steps.view, knownBrokers }
      return steps.at(12_500).arrives('liveness', liveness({ 1: up() }))
    }
    /** `since`: address -> when its probes began to fail. The broker has last responded at the first address. */
    function fails(steps: Steps, reason: 'hung' | 'refused', since: Record<string, number>): Steps {
      const targets = Object.entries(since).map(
        ([address, from]) => [address, { up: false, failure: { reason, detail: '' }, since: from }] as const,
      )
      steps.verdicts = new Map([[1, { state: 'down', reason }]])
      const lastAddresses = new Map([[1, Object.keys(since)[0] ?? '']])
      return steps.arrives('liveness', { targets: new Map(targets), lastAddresses })
    }

    it.each([
      ['expired if the broker has hung for 4.2 s', 'hung', { 'kafka1:9092': 10_000 }, 'expired'],
      ['expired if it has hung for 3.2 s, and perhaps a second more', 'hung', { 'kafka1:9092': 11_000 }, 'expired'],
      ['closed if its proxy has hung for 2.8 s, which is too short', 'hung', { 'kafka1:9092': 11_400 }, 'closed'],
      ['closed if its port has just closed', 'refused', { 'kafka1:9092': 13_500 }, 'closed'],
      ['closed if its advertised address never worked', 'refused', { 'fwd:1': 13_500, 'kafka1:9092': 0 }, 'closed'],
    ] as const)('as %s', (_, reason, since, kind) => {
      expect(fails(responding().at(13_500), reason, since).at(14_200).znodes({}).ends).toEqual([`1 0xa ${kind}`])
    })

    it("as expired once a slow broker's late probe has failed", () => {
      const steps = responding()
      steps.verdicts = new Map([[1, { state: 'unknown', isLate: true }]])
      expect(steps.at(14_200).znodes({}).ends).toEqual([])
      expect(fails(steps.at(20_000), 'hung', { 'kafka1:9092': 10_000 }).znodes({}).ends).toEqual(['1 0xa expired'])
    })

    it('as expired if a slow broker registers again before it has answered its late probe', () => {
      const steps = responding()
      steps.verdicts = new Map([[1, { state: 'unknown', isLate: true }]])
      steps.at(14_200).znodes({})
      expect(steps.at(15_700).znodes({ 1: '0xb' }, { czxid: 2n }).ends).toEqual(['1 0xa expired'])
    })

    it("as closed once a slow broker's late probe has ended with a closed port", () => {
      const steps = responding()
      steps.verdicts = new Map([[1, { state: 'unknown', isLate: true }]])
      steps.at(14_200).znodes({})
      expect(fails(steps.at(14_500), 'refused', { 'kafka1:9092': 12_000 }).znodes({}).ends).toEqual(['1 0xa closed'])
    })
  })

  it('as expired if the broker never responded: Kafka was down before the exporter started', () => {
    const steps = new Steps()
    steps.verdicts = new Map()
    steps.at(1_000).ensemble().dumps({ 1: '0xa' }).znodes({ 1: '0xa' })
    expect(steps.at(13_100).znodes({}).ends).toEqual(['1 0xa expired'])
  })
})

describe('no session end is counted for', () => {
  it.each<[why: string, steps: (steps: Steps) => Steps]>([
    [
      'an empty dump from a leader with an outdated epoch',
      (s) => s.ensemble(server('leader', zk(1)), server('leader', zk(2))).dumps({}),
    ],
    [
      'an empty dump from a leader without a synced follower',
      (s) => s.ensemble(server('leader', zk(1, { syncedFollowers: 0 }))).dumps({}),
    ],
    [
      'an empty dump from a server that no longer leads',
      (s) => s.ensemble(server('follower', zk(2)), server('leader', zk(2))).dumps({}),
    ],
    [
      'an empty dump while there is no leader',
      (s) => s.ensemble(server('not_serving'), server('not_serving')).dumps({}),
    ],
    [
      'an empty dump while the ensemble is unknown',
      (s) => s.arrives('zookeeper', { addresses: ['zk1'], servers: new Map(), memberships: new Map() }).dumps({}),
    ],
    [
      'an empty dump with an older epoch than the last one',
      (s) =>
        s
          .dumps({ 1: '0xa' })
          .at(s.now + 100)
          .ensemble(server('leader', zk(0)), server('follower', zk(0)))
          .dumps({}, { epoch: 0 }),
    ],
  ])('%s, and the session stays visible', (_, steps) => {
    const after = steps(registered().at(9_000))
    const later = steps(after.at(20_000).znodes({ 1: '0xa' }))
    expect(later.ends).toEqual([])
    expect(later.shown().get(1)?.session).toBe('0xa')
  })

  it('a registration that is missing on a server outside the quorum', () => {
    const cut = registered()
      .at(2_000)
      .ensemble(server('leader', zk(1)), server('not_serving'))
    expect(cut.znodes({}).at(4_000).znodes({}).ends).toEqual([])
  })

  it('a registration that is missing once in a new exporter session, whose server may lag', () => {
    const steps = registered().at(2_000).znodes({}, { exporterSession: '0xe' })
    expect(steps.ends).toEqual([])
    expect(steps.shown().size).toBe(0)
    expect(steps.at(2_500).znodes({ 1: '0xa' }, { exporterSession: '0xe' }).shown().get(1)?.session).toBe('0xa')
    expect(steps.ends).toEqual([])
    expect(
      steps.at(3_000).znodes({}, { exporterSession: '0xe' }).at(4_000).znodes({}, { exporterSession: '0xe' }).ends,
    ).toHaveLength(1)
  })

  it('a registration that is older than the known one', () => {
    const steps = registered()
      .at(2_000)
      .znodes({ 1: '0xb' }, { czxid: 5n })
      .at(2_100)
      .znodes({ 1: '0xa' }, { czxid: 1n })
    expect(steps.ends).toEqual(['1 0xa expired'])
    expect(steps.shown().get(1)?.session).toBe('0xb')
  })

  it('an unreadable /brokers/ids', () => {
    const steps = registered().at(2_000)
    const unread = { ...steps.view.znodes?.value, brokers: undefined } as Facts['znodes']
    expect(steps.arrives('znodes', unread).ends).toEqual([])
  })
})

describe("if ZooKeeper refuses the exporter's session", () => {
  const byDump = (): Steps => new Steps().at(1_000).ensemble().dumps({ 1: '0xa' })
  const listed = (broker: number | undefined) => ({ broker, expiresAt: instant(40_000).wall })

  it('a session missing from a dump is hidden immediately, and ends after a second dump and a poll of the servers', () => {
    const steps = byDump()
    expect(steps.shown().get(1)).toMatchObject({ session: '0xa', expiry: { basis: 'dump' } })
    expect(steps.at(2_000).dumps({}).shown().size).toBe(0)
    expect(steps.at(6_500).dumps({}).ends).toEqual([])
    expect(steps.at(7_000).ensemble().dumps({}).ends).toEqual(['1 0xa closed'])
    expect(steps.history.ends.newest[0]?.at.mono).toBe(2_000)
    expect(steps.at(20_000).ensemble().dumps({}).ends).toHaveLength(1)
  })

  it('neither a second dump within 4 s nor a repeated dump confirms an end', () => {
    const steps = byDump().at(2_000).dumps({}).at(5_000).ensemble().dumps({})
    expect(steps.at(9_000).ensemble().connections({}).ends).toEqual([])
  })

  it('another session holds the registration: the old one has ended', () => {
    expect(byDump().at(2_000).dumps({ 1: '0xb' }).ends).toEqual(['1 0xa closed'])
  })

  it('the old session is still listed beside the new one: it will expire', () => {
    const sessions = new Map(Object.entries({ '0xa': listed(undefined), '0xb': listed(1) }))
    const steps = byDump().at(2_000).dumps({}, { sessions })
    expect(steps.ends).toEqual(['1 0xa expired'])
    expect(steps.shown().get(1)?.session).toBe('0xb')
  })

  it('only the registration was deleted: nothing has ended', () => {
    const sessions = new Map([['0xa', listed(undefined)]])
    const steps = byDump().at(2_000).dumps({}, { sessions }).at(9_000).ensemble().dumps({}, { sessions })
    expect(steps.ends).toEqual([])
    expect(steps.shown().size).toBe(0)
  })

  it('the broker has answered all the time: its session has expired', () => {
    const steps = byDump().arrives('liveness', { targets: new Map() }).at(2_000).dumps({})
    expect(steps.at(7_000).ensemble().dumps({}).ends).toEqual(['1 0xa expired'])
  })

  it('dumps from two different leaders do not confirm an end', () => {
    const steps = byDump()
      .at(2_000)
      .dumps({})
      .at(8_000)
      .ensemble(server('follower', zk(2)), server('leader', zk(2)))
    expect(steps.dumps({}, { server: 'zk2', epoch: 2 }).ends).toEqual([])
    expect(steps.at(9_000).dumps({ 1: '0xa' }, { server: 'zk2', epoch: 2 }).shown().get(1)?.session).toBe('0xa')
  })

  it.each<[why: string, zk1: EnsembleServer, zk2: EnsembleServer, epoch: number]>([
    ['a leader that another has replaced', server('leader', zk(1)), server('leader', zk(2)), 1],
    ['a leader whose follower has a newer epoch', server('leader', zk(1)), server('follower', zk(2)), 1],
    ['a leader without followers', server('leader', zk(1, { syncedFollowers: 0 })), server('not_serving'), 1],
    ['a server that has stopped serving', server('not_serving'), server('not_serving'), 1],
    ['an older epoch than the last dump had', server('leader', zk(0)), server('follower', zk(0)), 0],
  ])('empty dumps of %s neither end nor hide a session', (_, zk1, zk2, epoch) => {
    const steps = byDump()
    for (const ms of [2_000, 7_000, 12_000]) steps.at(ms).ensemble(zk1, zk2).dumps({}, { epoch })
    expect(steps.ends).toEqual([])
    expect(steps.shown().get(1)?.session).toBe('0xa')
  })

  it('when /brokers/ids can be read again, a server that lags does not end the newer session', () => {
    const steps = byDump().at(2_000).dumps({ 1: '0xb' }).at(2_500).znodes({ 1: '0xa' })
    expect(steps.at(3_000).znodes({ 1: '0xb' }, { czxid: 2n }).ends).toEqual(['1 0xa closed'])
  })
})

describe('a live session', () => {
  it('has an expiry time even if the leader is the only voter', () => {
    const alone = server('leader', zk(1, { syncedFollowers: 0, metrics: new Map([['quorum_size', 1]]) }))
    expect(
      registered()
        .ensemble(alone, server('observer', zk(1)))
        .shown()
        .get(1)?.expiry?.basis,
    ).toBe('dump')
  })

  it('has a server, a timeout and an expiry time', () => {
    expect(registered().connections({ '0xa': 18_000 }).shown().get(1)).toEqual({
      session: '0xa',
      server: 'zk2',
      timeoutMs: 18_000,
      expiry: { at: instant(13_000).wall, basis: 'dump' },
      isRunningOut: false,
    })
  })

  it('is running out if less than two thirds of the timeout are left', () => {
    // 12 s are left, give or take half a second.
    const isRunningOut = (ms: number) => registered().connections({ '0xa': ms }).shown().get(1)?.isRunningOut
    expect([isRunningOut(18_700), isRunningOut(18_900)]).toEqual([false, true])
  })

  it('has no server if that server is not serving', () => {
    const steps = registered()
      .connections({ '0xa': 18_000 })
      .ensemble(server('leader', zk(1)), server('not_serving'))
    expect(steps.shown().get(1)).toMatchObject({ session: '0xa', server: undefined })
  })

  it("has no expiry time without a leader, or from a former leader's dump", () => {
    const steps = registered()
    expect(steps.ensemble(server('not_serving'), server('not_serving')).shown().get(1)?.expiry).toBeUndefined()
    steps.ensemble(server('follower', zk(2)), server('leader', zk(2)))
    expect(steps.shown().get(1)?.expiry).toBeUndefined()
    expect(steps.at(2_000).dumps({ 1: '0xa' }, { epoch: 2 }).shown().get(1)?.expiry?.basis).toBe('dump')
  })

  it('uses no data older than 15 s', () => {
    expect(registered().at(15_900).shown().size).toBe(1)
    expect(registered().at(16_100).shown().size).toBe(0)
    expect(registered().at(16_100).znodes({ 1: '0xa' }).shown().get(1)).toMatchObject({
      session: '0xa',
      expiry: undefined,
    })
  })

  it.for([
    { why: 'may have been renewed since', timeoutMs: 18_000, at: 29_000, basis: 'estimate' },
    { why: 'was already running out', timeoutMs: 30_000, at: 13_000, basis: 'dump' },
  ])('of a broker that died 10 s after the dump: $why', ({ timeoutMs, at, basis }) => {
    const steps = registered().connections({ '0xa': timeoutMs }).at(11_000).arrives('liveness', { targets: new Map() })
    steps.verdicts = new Map([[1, { state: 'down', reason: 'refused' }]])
    expect(steps.at(11_500).shown().get(1)?.expiry).toEqual({ at: instant(at).wall, basis })
    expect(steps.at(12_000).dumps({ 1: '0xa' }).shown().get(1)?.expiry?.basis).toBe('dump')
  })

  it('has an estimated expiry time if the broker is silent and there is no dump', () => {
    const steps = new Steps().at(1_000).ensemble().arrives('liveness', { targets: new Map() }).znodes({ 1: '0xa' })
    steps.connections({ '0xa': 6_000 })
    expect(steps.shown().get(1)?.expiry).toBeUndefined()
    steps.verdicts = new Map([[1, { state: 'down', reason: 'refused' }]])
    expect(steps.at(3_000).shown().get(1)?.expiry).toEqual({ at: instant(7_000).wall, basis: 'estimate' })
  })
})

describe("an expired session in ZooKeeper's log", () => {
  const expired = (session: string, at: number): LogEvent =>
    logEvent('zk_session_expired', { at: instant(at).wall, component: 'zookeeper', fields: { session } })

  it('belongs to another application if no broker had it', () => {
    const { history } = registered().at(3_000)
    expect(isNonBrokerSession(expired('0xa', 2_000), history)).toBe(false)
    expect(isNonBrokerSession(expired('0xb', 2_000), history)).toBe(true)
  })

  it('belongs to a broker that had it until shortly before', () => {
    expect(isNonBrokerSession(expired('0xa', 2_000), registered().at(2_000).znodes({}).at(3_000).history)).toBe(false)
  })

  it("is not attributed to another application before the brokers' sessions are known", () => {
    expect(isNonBrokerSession(expired('0xb', 900), registered().history)).toBe(false)
    expect(isNonBrokerSession(expired('0xb', 2_000), new Steps().at(3_000).history)).toBe(false)
  })
})

describe('a broker that keeps responding has not closed its session', () => {
  const answering = (): Steps => registered().arrives('liveness', { targets: new Map() }).at(2_000)
  /** The session exists, but holds no registration. */
  const bare = { sessions: new Map([['0xa', { broker: undefined, expiresAt: instant(40_000).wall }]]) }

  it('only its registration was deleted: nothing has ended until the broker stops', () => {
    const steps = answering().znodes({}).at(4_000).dumps({}, bare).at(9_000).znodes({}).at(30_000).dumps({}, bare)
    expect(steps.ends).toEqual([])
    steps.verdicts = new Map([[1, { state: 'down', reason: 'refused' }]])
    expect(steps.at(31_000).znodes({}).ends).toEqual(['1 0xa closed'])
    expect(steps.history.ends.newest[0]?.at.mono).toBe(30_000)
  })

  it('the session has expired if the registration stays missing and no dump lists it', () => {
    const steps = answering().znodes({}).at(16_000).znodes({})
    expect(steps.ends).toEqual([])
    expect(steps.at(17_000).znodes({}).ends).toEqual(['1 0xa expired'])
  })

  it('the old session has expired if the broker registers with a new one', () => {
    expect(answering().znodes({}).at(9_000).znodes({ 1: '0xb' }, { czxid: 2n }).ends).toEqual(['1 0xa expired'])
  })
})
