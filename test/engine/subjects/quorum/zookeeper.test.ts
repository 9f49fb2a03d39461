import { describe, expect, it } from 'vitest'
import type { Znodes } from '../../../../src/model/facts/znodes.ts'
import type { Ensemble, EnsembleServer } from '../../../../src/model/facts/zookeeper.ts'
import { unknownQuorum, type QuorumVerdict } from '../../../../src/engine/subjects/quorum/quorum.ts'
import {
  judgeZookeeper,
  nextZookeeper,
  type ZookeeperMemory,
} from '../../../../src/engine/subjects/quorum/zookeeper.ts'
import {
  dead,
  ensemble,
  follows,
  notServing,
  leads,
  membership,
  server,
  threeSites,
  znodes,
  zxid,
} from '../../../../testbed/scenes/coordinators.ts'
import { configs } from '../../../../testbed/scenes/facts.ts'

/** A sequence of polls of an ensemble, one second apart. */
class Watch {
  now = 0
  memory: ZookeeperMemory | undefined
  #last: Ensemble | undefined

  sees(found: Ensemble, data?: Znodes, afterMs = 1_000): this {
    this.now += afterMs
    this.#last = found
    this.memory = nextZookeeper(this.memory, found, data, this.now)
    return this
  }

  verdict(afterMs = 0, isFresh = true): QuorumVerdict {
    if (this.memory === undefined) throw new Error('nothing was seen')
    return judgeZookeeper(this.memory, isFresh ? this.#last : undefined, this.now + afterMs)
  }
}

const polled = (found: Ensemble, data?: Znodes): Watch => new Watch().sees(found, data)
/** Polls `found` a second after all servers were healthy. Only a server that has responded before can be dead. */
const after = (found: Ensemble): Watch => new Watch().sees(before(found)).sees(found)
const before = (found: Ensemble): Ensemble => {
  const dying = [...found.servers].filter(([, { failure }]) => failure !== undefined && failure.reason !== 'tls')
  const isLed = [...found.servers.values()].some(({ state }) => state === 'leader')
  const lived = dying.map(([address], i) => {
    if (found.addresses.length === 1 && found.memberships.size === 0) return [address, server('standalone')] as const
    return [address, i === 0 && !isLed ? leads() : follows()] as const
  })
  return { ...found, servers: new Map([...found.servers, ...lived]) }
}
const withMembers = (found: Ensemble, of = membership(3)): Ensemble => ({
  ...found,
  memberships: new Map([['zk1:2181', of]]),
})
const observes = server('observer', { zxid: zxid(5, 90) })
const readOnly = server('read_only', { zxid: zxid(5, 90) })

/** configured, serving, available, leader id, epoch. */
type Row = [why: string, Watch, (number | boolean | undefined)[]]

/** Three servers are configured, of which some have not been polled yet or allow no four-letter command. */
const ofThree = (found: Ensemble): Ensemble => ({
  ...found,
  addresses: ensemble(notServing, notServing, notServing).addresses,
})

const shared: Ensemble = {
  addresses: ['zk:2181'],
  loadBalancedAddress: 'zk:2181',
  servers: new Map(),
  memberships: new Map(),
}

describe('one poll', () => {
  it.each<Row>([
    [
      'several servers behind one address: a serving one proves a quorum, and the leader is unknown',
      polled(shared, znodes({ membership: membership(3) })),
      [3, undefined, true, undefined, undefined],
    ],
    [
      'several servers behind one address, without a known membership',
      polled(shared),
      [undefined, undefined, true, undefined, undefined],
    ],
    [
      'healthy, and the id of zk1 is unknown',
      polled(ensemble(leads(2), follows(), follows())),
      [3, 3, true, undefined, 5],
    ],
    [
      'mntr refused: the followers say so themselves',
      polled(ensemble(leads(), follows(), follows())),
      [3, 3, true, undefined, 5],
    ],
    ['one down, the leader knows', polled(ensemble(leads(1), follows(), dead())), [3, 2, true, undefined, 5]],
    ['one down, mntr refused', after(ensemble(leads(), follows(), dead())), [3, 2, true, undefined, 5]],
    [
      'one is cut off only from the exporter: the leader counts it',
      polled(ensemble(leads(2), follows(), dead('timeout'))),
      [3, 3, true, undefined, 5],
    ],
    [
      'a server that joins is not in sync yet',
      polled(ensemble(leads(1), follows(), follows())),
      [3, 2, true, undefined, 5],
    ],
    [
      'at the start, two of three are silent: nothing is known yet',
      polled(ofThree(ensemble(notServing))),
      [3, undefined, undefined, undefined, undefined],
    ],
    [
      'one allows no command, another died, and the leader reports no follower count',
      after(ofThree(ensemble(leads(), dead()))),
      [3, undefined, undefined, undefined, 5],
    ],
    [
      'one allows no command, and the leader counts it',
      polled(ofThree(ensemble(leads(1), dead()))),
      [3, 2, true, undefined, 5],
    ],
    [
      'one allows no command, and two others are dead',
      after(ofThree(ensemble(dead(), dead()))),
      [3, undefined, false, -1, undefined],
    ],
    ['a server that starts', polled(ensemble(leads(1), follows(), notServing)), [3, 2, true, undefined, 5]],
    [
      'idle followers repeat an older epoch',
      polled(ensemble(leads(2), follows(3), follows(4))),
      [3, 3, true, undefined, 5],
    ],
    [
      'joiners follow without a vote',
      polled(
        ensemble(
          server('leader', {
            syncedFollowers: 2,
            metrics: new Map([['synced_non_voting_followers', 1]]),
            zxid: zxid(5, 1),
          }),
          follows(),
          dead(),
        ),
      ),
      [3, 2, true, undefined, 5],
    ],
    ['two killed, the leader has noticed', after(ensemble(leads(0), dead(), dead())), [3, 1, false, -1, undefined]],
    [
      'two killed, and the leader reports no follower count',
      after(ensemble(leads(), dead(), dead())),
      [3, 1, false, -1, undefined],
    ],
    [
      'two killed, and the third has stopped serving',
      after(ensemble(notServing, dead(), dead())),
      [3, 0, false, -1, undefined],
    ],
    [
      'two silent, a follower has not noticed',
      after(ensemble(follows(), dead('timeout'), dead('timeout'))),
      [3, 1, undefined, undefined, undefined],
    ],
    [
      'two hang, a follower has not noticed',
      after(ensemble(follows(), dead('hung'), dead('hung'))),
      [3, 1, false, -1, undefined],
    ],
    [
      'two never responded and the third is not serving: the addresses may be wrong',
      polled(ensemble(notServing, dead(), dead())),
      [3, undefined, undefined, undefined, undefined],
    ],
    [
      'two close every connection, as one does with too many clients',
      after(ensemble(leads(), dead('closed'), dead('closed'))),
      [3, undefined, undefined, undefined, 5],
    ],
    [
      'no server has ever responded',
      polled(ensemble(dead(), dead(), dead())),
      [3, undefined, undefined, undefined, undefined],
    ],
    [
      'one configured server follows, and the number of voters is unknown',
      polled(ensemble(follows())),
      [undefined, undefined, true, undefined, undefined],
    ],
    [
      'the only configured server followed, and is now dead',
      after(ensemble(dead())).sees(ensemble(follows())).sees(ensemble(dead())),
      [undefined, undefined, undefined, undefined, undefined],
    ],
    [
      'one configured server leads, and the number of voters is unknown',
      polled(ensemble(leads())),
      [undefined, undefined, true, undefined, 5],
    ],
    [
      'one configured server is not serving, and is not standalone',
      polled(ensemble(notServing)),
      [undefined, undefined, undefined, undefined, undefined],
    ],
    [
      'only an observer is configured, and it is serving',
      polled(ensemble(observes)),
      [undefined, undefined, true, undefined, undefined],
    ],
    [
      'two have no route',
      after(ensemble(notServing, dead('no_route'), dead('no_route'))),
      [3, 0, false, -1, undefined],
    ],
    ['two down, the third read-only', after(ensemble(readOnly, dead(), dead())), [3, 0, false, -1, undefined]],
    ['all dead', after(ensemble(dead(), dead(), dead())), [3, 0, false, -1, undefined]],
    [
      'imok is no sign of health',
      after(ensemble(server('not_serving', { ruok: true }), dead(), dead())),
      [3, 0, false, -1, undefined],
    ],
    [
      'an election: there is no leader yet',
      after(ensemble(notServing, notServing, dead())),
      [3, 0, undefined, -1, undefined],
    ],
    [
      'read-only on both sides of a partition, at first',
      polled(ensemble(readOnly, readOnly, notServing)),
      [3, 0, undefined, -1, undefined],
    ],
    [
      'the leader is paused, its followers have not noticed',
      after(ensemble(dead('hung'), follows(), follows())),
      [3, 2, undefined, undefined, undefined],
    ],
    [
      'TLS fails everywhere: nothing is known',
      polled(ensemble(dead('tls'), dead('tls'), dead('tls'))),
      [3, undefined, undefined, undefined, undefined],
    ],
    [
      'one that cannot be asked may be alive',
      after(ensemble(leads(), dead('protocol'), dead())),
      [3, undefined, undefined, undefined, 5],
    ],
    ['standalone', polled(ensemble(server('standalone', { zxid: zxid(0, 7), id: 0 }))), [1, 1, true, 0, 0]],
    ['standalone, dead', after(ensemble(dead())), [1, 0, false, -1, undefined]],
    ['four: 3 are a majority', polled(ensemble(leads(2), follows(), follows(), dead())), [4, 3, true, undefined, 5]],
    ['four: 2 are not a majority', after(ensemble(leads(1), follows(), dead(), dead())), [4, 2, false, -1, undefined]],
    ['two: none may fail', polled(ensemble(leads(1), follows())), [2, 2, true, undefined, 5]],
    [
      'two: one failed, and a third may not have been given',
      after(ensemble(notServing, dead())),
      [2, 0, undefined, -1, undefined],
    ],
    ['five, two down', polled(ensemble(leads(2), follows(), follows(), dead(), dead())), [5, 3, true, undefined, 5]],
    ['five, three down', after(ensemble(leads(), follows(), dead(), dead(), dead())), [5, 2, false, -1, undefined]],
    [
      'an observer never counts',
      polled(ensemble(leads(2), follows(), follows(), observes)),
      [3, 3, true, undefined, 5],
    ],
    [
      'an observer does not make a majority',
      after(ensemble(leads(), dead(), dead(), observes)),
      [3, 1, false, -1, undefined],
    ],
    [
      'an observer by the membership is dead',
      polled(withMembers(ensemble(leads(2), follows(), follows(), dead()), membership(3, 1))),
      [3, 3, true, 1, 5],
    ],
    [
      'two leaders: the newer epoch',
      polled(ensemble(leads(2, 5), leads(1, 6), follows(6))),
      [3, 2, true, undefined, 6],
    ],
    [
      'two leaders, no zxid: the one that is followed',
      polled(
        ensemble(server('leader', { syncedFollowers: 0 }), server('leader', { syncedFollowers: 1, id: 2 }), follows()),
      ),
      [3, 2, true, 2, undefined],
    ],
    [
      'a paused former leader just resumed, and the new one is not configured',
      polled(withMembers(ensemble(leads(0), follows()))),
      [3, 1, undefined, undefined, undefined],
    ],
    [
      '2 of 5 given: a paused former leader just resumed, and the other follows the new one',
      polled(withMembers(ensemble(leads(0), follows()), membership(5))),
      [5, 1, undefined, undefined, undefined],
    ],
    [
      'a paused former leader just resumed, one server follows, and TLS fails for the rest',
      polled(ensemble(leads(0), follows(), dead('tls'), dead('tls'), dead('tls'))),
      [5, 1, undefined, undefined, undefined],
    ],
    [
      '1 of 3 given, follows: there must be a leader',
      polled(withMembers(ensemble(follows()))),
      [3, undefined, true, undefined, undefined],
    ],
    ['1 of 3 given, leads', polled(withMembers(ensemble(leads(2)))), [3, 3, true, 1, 5]],
    [
      '1 of 3 given, leads, and reports no follower count',
      polled(withMembers(ensemble(leads()))),
      [3, undefined, true, 1, 5],
    ],
    [
      '1 of 3 given, does not serve: the others may',
      polled(withMembers(ensemble(notServing))),
      [3, undefined, undefined, undefined, undefined],
    ],
    [
      '1 of 3 given, dead: the others may serve',
      after(withMembers(ensemble(dead()))),
      [3, undefined, undefined, undefined, undefined],
    ],
    [
      '2 of 3 given, both dead: too few are left',
      after(withMembers(ensemble(dead(), dead()))),
      [3, undefined, false, -1, undefined],
    ],
    [
      '2 of 5 given, one follows',
      polled(withMembers(ensemble(follows(), dead()), membership(5))),
      [5, undefined, true, undefined, undefined],
    ],
    [
      'the quorum size is reported, but not the members',
      polled(
        ensemble(server('leader', { syncedFollowers: 1, metrics: new Map([['quorum_size', 3]]), zxid: zxid(5, 1) })),
      ),
      [3, 2, true, undefined, 5],
    ],
  ])('%s', (_, watch, expected) => {
    const { configuredVoters, servingVoters, available, leaderId, epoch, majority } = watch.verdict()
    expect([configuredVoters, servingVoters, available, leaderId, epoch]).toEqual(expected)
    expect(majority).toBe(configuredVoters && Math.floor(configuredVoters / 2) + 1)
  })
})

describe('verdicts that depend on duration', () => {
  const electing = ensemble(notServing, notServing, dead())
  it.each([
    ['at first', 0, undefined],
    ['for 4.9 s', 4_900, undefined],
    ['for 5 s', 5_000, false],
  ])('a majority responds without a leader, %s', (_, afterMs, expected) => {
    expect(polled(electing).verdict(afterMs).available).toBe(expected)
  })

  it('the wait starts over if an election succeeds in between', () => {
    const watch = polled(electing)
    for (let i = 0; i < 4; i++) watch.sees(electing)
    watch.sees(ensemble(leads(1, 6), follows(6), dead())).sees(electing)
    expect(watch.verdict(4_900).available).toBeUndefined()
    expect(watch.verdict(5_000)).toMatchObject({ available: false, leaderId: -1 })
  })

  const leftAlone: readonly (readonly [why: string, polls: readonly Ensemble[]])[] = [
    ['the others elect', [ensemble(leads(0), notServing, notServing)]],
    [
      'first they have not noticed, then they elect',
      [ensemble(leads(0), follows(), notServing), ensemble(leads(0), notServing, notServing)],
    ],
    ['one elects, one died', [ensemble(leads(0), notServing, dead())]],
    [
      'then the leader resigns',
      [ensemble(leads(0), follows(), notServing), ensemble(notServing, notServing, notServing)],
    ],
  ]
  it.each(leftAlone)('a leader says that too few follow it; %s: lost when it lasts', (_, polls) => {
    const watch = polled(ensemble(leads(2), follows(), follows()))
    for (const poll of polls) watch.sees(poll)
    expect(watch.verdict(4_900).available).toBeUndefined()
    expect(watch.verdict(5_000)).toMatchObject({ available: false, leaderId: -1 })
  })

  it.each<[why: string, Ensemble]>([
    ['the leader has leaderServes=no', ensemble(notServing, follows(), follows())],
    ['the exporter has never reached the leader', ensemble(dead('timeout'), follows(), follows())],
    [
      'the exporter cannot reach the followers, and the leader reports no follower count',
      ensemble(leads(), dead(), dead()),
    ],
    [
      'a leader with weighted groups that are not reported',
      ensemble(leads(1), follows(), notServing, notServing, notServing),
    ],
    ['an observer, all voters out of reach', ensemble(observes, dead(), dead(), dead())],
  ])('a server that keeps serving has a quorum: %s', (_, found) => {
    const watch = polled(found)
    expect(watch.verdict(14_900).available).toBeUndefined()
    expect(watch.verdict(15_000).available).toBe(true)
  })

  it('a leader with leaderServes=no is identified by its followers, and its loss starts an election', () => {
    const hidden = {
      ...ensemble(notServing, follows(), follows()),
      memberships: new Map([['zk2:2181', membership(3)]]),
    }
    const watch = polled(hidden).sees(hidden, undefined, 15_000)
    expect(watch.verdict()).toMatchObject({ available: true, leaderId: 1, servingVoters: 3, failureMargin: 1 })
    watch.sees({ ...hidden, servers: ensemble(dead(), notServing, notServing).servers })
    expect(watch.verdict()).toMatchObject({ available: undefined, failureMargin: 0 })
    watch.sees({ ...hidden, servers: ensemble(dead(), dead(), notServing).servers })
    expect(watch.verdict()).toMatchObject({ available: false, failureMargin: -1 })
  })

  it('a server that is not serving confirms the loss of two that never responded', () => {
    const watch = polled(ensemble(notServing, dead(), dead()))
    expect(watch.verdict(5_000)).toMatchObject({ available: false, servingVoters: 0, failureMargin: -1 })
    expect(polled(ensemble(dead(), dead(), dead())).verdict(60_000).available).toBeUndefined()
  })

  it.each<[why: string, Ensemble, waitsMs: number | undefined, available: boolean | undefined]>([
    ['without other evidence the addresses may be wrong', ensemble(dead(), dead(), dead()), undefined, undefined],
    ['a broker waits for ZooKeeper, too: lost', ensemble(dead(), dead(), dead()), 20_000, false],
    ['it may be an election, or a slow ensemble', ensemble(dead(), dead(), dead()), 19_999, undefined],
    ['the only address given, of a load balancer', ensemble(dead()), 20_000, false],
    ['one is cut off: the others are enough', ensemble(dead(), dead('timeout'), dead()), 20_000, false],
    [
      'two are unreachable, perhaps only from the exporter',
      ensemble(dead(), dead('timeout'), dead('timeout')),
      20_000,
      undefined,
    ],
    ['some servers are serving, so only the broker is cut off', ensemble(dead(), follows(), leads(1)), 20_000, true],
  ])('servers that never answered, and refuse connections; %s', (_, found, waitsMs, available) => {
    const watch = polled(found)
    const since = waitsMs === undefined ? undefined : watch.now - waitsMs
    const verdict = judgeZookeeper(watch.memory ?? expect.fail(), found, watch.now, {
      configs: { ...configs({}), unansweredSince: since },
    })
    expect(verdict.available).toBe(available)
    if (available === false) expect(verdict.failureMargin).toBeLessThan(0)
  })

  it("an address that never answered takes no voter's place: two of three have died", () => {
    const broker = dead('protocol')
    const healthy = withMembers(ensemble(leads(2), follows(), follows(), broker))
    const lost = withMembers(ensemble(dead(), dead(), notServing, broker))
    expect(polled(healthy).verdict()).toMatchObject({ available: true, configuredVoters: 3, failureMargin: 1 })
    expect(polled(healthy).sees(lost).verdict()).toMatchObject({ available: false, failureMargin: -1 })
  })

  it('a stale poll leaves only the configured values', () => {
    const verdict = polled(ensemble(leads(2), follows(), follows())).verdict(20_000, false)
    expect(verdict).toEqual({ ...unknownQuorum, configuredVoters: 3, majority: 2 })
  })
})

/** In each case some of the voters respond, and the others have died. */
describe('the margin', () => {
  const some = (voters: number, alive: number): Ensemble => {
    const isLed = alive > voters / 2
    const servers = Array.from({ length: voters }, (_, i) => {
      if (i >= alive) return dead()
      return isLed ? (i === 0 ? leads(alive - 1) : follows()) : notServing
    })
    return withMembers(ensemble(...servers), membership(voters))
  }
  it.each([
    [3, 3, 1],
    [3, 2, 0],
    [3, 1, -1],
    [3, 0, -2],
    [4, 4, 1],
    [4, 2, -1],
    [5, 5, 2],
    [5, 3, 0],
    [5, 2, -1],
    [5, 1, -2],
    [5, 0, -3],
    [7, 1, -3],
  ])('%i voters, %i answer: %i', (voters, alive, expected) => {
    const { failureMargin, available } = after(some(voters, alive)).verdict()
    expect([failureMargin, available]).toEqual([expected, expected >= 0])
  })

  it('is unknown if the leader reports no follower count and another server accepts no more connections', () => {
    const found = after(ensemble(leads(), follows(), dead('closed')))
    expect(found.verdict()).toMatchObject({ available: true, servingVoters: undefined, failureMargin: undefined })
  })

  it('is -1 if a majority responds but elects no leader', () => {
    expect(after(ensemble(notServing, notServing, notServing)).verdict(5_000)).toMatchObject({
      available: false,
      failureMargin: -1,
    })
  })
})

describe('weighted groups', () => {
  const grouped = (...servers: readonly EnsembleServer[]): Watch => after(withMembers(ensemble(...servers), threeSites))
  const cutOff = dead('timeout')

  it.each<[why: string, Watch, available: boolean | undefined, margin: number | undefined]>([
    ['all serve', grouped(leads(5), follows(), follows(), follows(), follows(), follows()), true, 1],
    ['3 of 6 are a majority of two groups', grouped(leads(2), follows(), dead(), follows(), dead(), dead()), true, 0],
    ['the same without mntr', grouped(leads(), follows(), dead(), follows(), dead(), dead()), true, 0],
    [
      '4 of 6 are a majority of one group only',
      grouped(notServing, notServing, notServing, dead(), notServing, dead()),
      false,
      -1,
    ],
    [
      'one voter of the heaviest weight would do',
      grouped(notServing, notServing, dead(), dead(), dead(), dead()),
      false,
      -1,
    ],
    ['each group lacks its majority', grouped(notServing, dead(), dead(), dead(), notServing, dead()), false, -2],
    ['the leader counts all, seen or not', grouped(leads(5), follows(), cutOff, cutOff, cutOff, follows()), true, 1],
    [
      'the leader counts one of two that are out of reach',
      grouped(leads(4), follows(), follows(), cutOff, cutOff, follows()),
      undefined,
      undefined,
    ],
  ])('%s', (_, watch, available, failureMargin) => {
    expect(watch.verdict()).toMatchObject({ available, failureMargin, configuredVoters: 6, majority: 2 })
  })

  it('one group of equal weights is a plain majority', () => {
    const weights = new Map([1, 2, 3].map((id) => [id, { group: 1, weight: 5 }]))
    const verdict = after(withMembers(ensemble(notServing, dead(), dead()), { ...membership(3), weights })).verdict()
    expect(verdict).toMatchObject({ available: false, failureMargin: -1, majority: 2 })
    expect(verdict.weighted).toBeUndefined()
  })

  it('where the ids of the servers are not known, a loss is detected and has no margin', () => {
    const members = threeSites.members.map((member) => ({ ...member, host: `peer${member.id}` }))
    const unnamed = (first: EnsembleServer): Watch =>
      after(withMembers(ensemble(first, dead(), dead(), dead(), dead(), dead()), { ...threeSites, members }))
    expect(unnamed(dead()).verdict()).toMatchObject({ available: false, failureMargin: undefined })
    expect(unnamed(notServing).verdict().available).toBeUndefined()
    expect(unnamed(notServing).verdict(5_000)).toMatchObject({ available: false, failureMargin: undefined })
  })

  it('the weights stay known when only the AdminServer lists the voters', () => {
    const view = { ...membership(6), version: undefined, votersOnly: true }
    const watch = grouped(leads(5), follows(), follows(), follows(), follows(), follows())
    watch.sees(withMembers(ensemble(notServing, notServing, notServing, dead(), notServing, dead()), view))
    expect(watch.verdict()).toMatchObject({ available: false, failureMargin: -1 })
  })
})

describe('elections', () => {
  const healthy = ensemble(leads(2), follows(), follows())
  const elections = (...polls: readonly Ensemble[]): number | undefined => {
    const watch = new Watch()
    for (const poll of polls) watch.sees(poll)
    return watch.memory?.elections.total
  }
  const lost = ensemble(notServing, dead(), dead())
  it.each<[why: string, polls: Ensemble[], number]>([
    ['the first leader is not counted', [healthy], 0],
    ['the same leader continues', [healthy, healthy, healthy], 0],
    ['another leads', [healthy, ensemble(dead(), leads(1, 6), follows())], 1],
    ['the same leader is re-elected between two polls', [healthy, ensemble(leads(2, 6), follows(), follows())], 1],
    ['several elections between two polls, by their epochs', [healthy, ensemble(leads(2, 9), follows(), follows())], 4],
    ['a quorum lost is no election', [healthy, lost, lost], 0],
    [
      'a quorum that is lost and regained is one election',
      [healthy, lost, ensemble(leads(2, 6), follows(), follows())],
      1,
    ],
    ['the first leader after a start without one is not counted', [lost, healthy], 0],
    [
      'a paused former leader that resumes is no election',
      [healthy, ensemble(dead('hung'), leads(1, 6), follows()), ensemble(leads(0, 5), leads(1, 6), follows())],
      1,
    ],
    [
      'a former leader is no election even while the new one is unreachable',
      [healthy, ensemble(dead('hung'), leads(1, 6), follows()), ensemble(leads(2, 5), dead(), dead())],
      1,
    ],
    ['a leader without followers is no election', [healthy, ensemble(notServing, leads(0, 6), notServing)], 0],
    [
      'no epochs: another server',
      [ensemble(server('leader'), follows(), follows()), ensemble(follows(), server('leader'), follows())],
      1,
    ],
    [
      'no epochs: the same server',
      [ensemble(server('leader'), follows(), follows()), ensemble(server('leader'), follows(), dead())],
      0,
    ],
  ])('%s', (_, polls, expected) => {
    expect(elections(...polls)).toBe(expected)
  })

  it('a claim of an older epoch than one that was seen loses, and is a contradiction', () => {
    const watch = polled(ensemble(dead('hung'), leads(1, 6), follows())).sees(ensemble(leads(2, 5), dead(), follows()))
    expect(watch.verdict()).toMatchObject({ available: undefined, leaderId: undefined, epoch: undefined })
    expect(watch.memory?.falseClaims).toBe(1)
  })

  it('the lower epochs of a rebuilt ensemble are accepted after a minute', () => {
    const watch = polled(ensemble(leads(2, 6), follows(6), follows(6)))
    const rebuilt = ensemble(leads(2, 1), follows(1), follows(1))
    expect(watch.sees(rebuilt, undefined, 59_000).verdict().available).toBeUndefined()
    expect(watch.sees(rebuilt, undefined, 1_000).verdict()).toMatchObject({ available: true, epoch: 1 })
    expect(watch.memory?.elections.total).toBe(1)
  })
})

describe('lag', () => {
  const lag = (watch: Watch) => Object.fromEntries(watch.verdict().lag)
  it.each<[why: string, Watch, Record<string, number>]>([
    [
      'transactions behind the leader',
      polled(ensemble(leads(2), follows(5, 97), follows())),
      { 'zk1:2181': 0, 'zk2:2181': 3, 'zk3:2181': 0 },
    ],
    [
      'of an older epoch: not known',
      polled(ensemble(leads(2), follows(4, 97), follows())),
      { 'zk1:2181': 0, 'zk3:2181': 0 },
    ],
    [
      'a follower that was polled later is ahead',
      polled(ensemble(leads(2), follows(5, 104), follows())),
      { 'zk1:2181': 0, 'zk2:2181': 0, 'zk3:2181': 0 },
    ],
    [
      'observers, by id',
      polled(withMembers(ensemble(leads(1), follows(), observes), membership(2, 1))),
      { 1: 0, 2: 0, 3: 10 },
    ],
    ['none without a leader', polled(ensemble(notServing, follows(), follows())), {}],
    ['none while the leader has no majority', polled(ensemble(leads(0), dead(), dead())), {}],
    [
      'a counter that wraps its sign bit',
      polled(ensemble(leads(2, 5, 0xffff_ffff), follows(5, 0x7fff_ffff), notServing)),
      { 'zk1:2181': 0, 'zk2:2181': 0x8000_0000 },
    ],
  ])('%s', (_, watch, expected) => {
    expect(lag(watch)).toEqual(expected)
  })
})
