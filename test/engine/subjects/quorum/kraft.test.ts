import { describe, expect, it } from 'vitest'
import type { KraftQuorum, QuorumAnswer, QuorumReplica } from '../../../../src/model/facts/kraft.ts'
import {
  countMismatches,
  judgeKraft,
  nextKraft,
  type KraftMemory,
} from '../../../../src/engine/subjects/quorum/kraft.ts'
import { unknownQuorum, type QuorumVerdict } from '../../../../src/engine/subjects/quorum/quorum.ts'
import { described, kraftQuorum, notLeader, replica, silent } from '../../../../testbed/scenes/coordinators.ts'

/** A sequence of polls of a quorum, the first at 1 s. */
class Watch {
  now = 0
  isReachable = true
  memory: KraftMemory | undefined
  #last: KraftQuorum | undefined

  sees(found: KraftQuorum, afterMs = 1_000): this {
    this.now += afterMs
    this.#last = found
    this.memory = nextKraft(this.memory, found, true, this.now)
    return this
  }

  verdict(afterMs = 0, isFresh = true): QuorumVerdict {
    if (this.memory === undefined) throw new Error('nothing was seen')
    return judgeKraft(
      this.memory,
      isFresh ? this.#last : undefined,
      { isReachable: this.isReachable, isUp: () => undefined, exited: new Map() },
      this.now + afterMs,
    )
  }
}

const polled = (...polls: readonly KraftQuorum[]): Watch => polls.reduce((watch, poll) => watch.sees(poll), new Watch())
const voters = [replica(1, 500, 0), replica(2, 499, 200), replica(3, 498, 400)]
const allFetching = described(voters)
const direct = (...answers: readonly QuorumAnswer[]): KraftQuorum => kraftQuorum(answers)
const through = (broker: QuorumAnswer): KraftQuorum => kraftQuorum([], broker)
const leaderAlone = described([replica(1, 500, 0), replica(2, 400, 3_000), replica(3, 400, 60_000)])
const justElected = described([replica(1, 500, 0), replica(2, -1), replica(3, -1)])
const healthyDirect = direct(allFetching, notLeader, notLeader)
const marginal = described([replica(1, 500, 0), replica(2, 500, 200), replica(3, -1)])
const unreachable = [silent(0), silent(0), silent(0)]
const oneUnreachable = [notLeader, notLeader, silent(0)]
const refused: QuorumAnswer = { kind: 'refused', detail: 'says the test' }

/** configured, serving, available, leader id, epoch. */
type Row = [why: string, Watch, (number | boolean | undefined)[]]

describe('the last poll', () => {
  it.each<Row>([
    ['healthy, queried directly', polled(direct(allFetching, notLeader, notLeader)), [3, 3, true, 1, 7]],
    ['healthy, queried through a broker', polled(through(allFetching)), [3, 3, true, 1, 7]],
    [
      'a voter that fetched 2.9 s ago',
      polled(through(described([replica(1, 9, 0), replica(2, 9, 2_900), replica(3, 9, 9_000)]))),
      [3, 2, true, 1, 7],
    ],
    [
      '-1: dead since the election',
      polled(through(described([replica(1, 9, 0), replica(2, 9, 10), replica(3, -1)]))),
      [3, 2, true, 1, 7],
    ],
    [
      'a voter without a fetch',
      polled(through(described([replica(1, 9, 0), replica(2, 9, 10), replica(3, 9)]))),
      [3, 2, true, 1, 7],
    ],
    [
      'four voters: 3 are a majority',
      polled(through(described([replica(1, 9, 0), replica(2, 9, 0), replica(3, 9, 0), replica(4, -1)]))),
      [4, 3, true, 1, 7],
    ],
    ['a single voter', polled(through(described([replica(0, 9, 0)]))), [1, 1, true, 0, 7]],
    [
      'one controller is dead, it did not lead',
      polled(direct(allFetching, notLeader, silent(0, 'refused'))),
      [3, 3, true, 1, 7],
    ],
    [
      'no voter fetches from the leader: unknown',
      polled(direct(leaderAlone, notLeader, notLeader)),
      [3, 1, undefined, 1, 7],
    ],
    [
      'just elected, and no voter has fetched yet: unknown',
      polled(direct(justElected, notLeader, notLeader)),
      [3, 1, undefined, 1, 7],
    ],
    [
      'no voter fetches from the leader, and the others are dead',
      polled(direct(leaderAlone, silent(0, 'refused'), silent(0))),
      [3, 1, false, -1, undefined],
    ],
    [
      'two are dead, the leader has not noticed',
      polled(direct(allFetching, silent(0, 'refused'), silent(0, 'refused'))),
      [3, 3, true, 1, 7],
    ],
    [
      'two are dead, the third does not lead',
      polled(healthyDirect, direct(silent(0, 'refused'), silent(0, 'closed'), notLeader)),
      [3, 0, false, -1, undefined],
    ],
    [
      'two are silent, the third does not lead',
      polled(healthyDirect, direct(silent(0, 'hung'), silent(0, 'timeout'), notLeader)),
      [3, 0, false, -1, undefined],
    ],
    [
      'all are dead',
      polled(healthyDirect, direct(silent(0, 'refused'), silent(0, 'refused'), silent(0, 'refused'))),
      [3, 0, false, -1, undefined],
    ],
    [
      'an election: a majority answers, none leads yet',
      polled(healthyDirect, direct(silent(0), notLeader, notLeader)),
      [3, 0, undefined, -1, undefined],
    ],
    [
      'TLS fails everywhere: nothing is known',
      polled(direct(silent(0, 'tls'), silent(0, 'tls'), silent(0, 'auth'))),
      [3, undefined, undefined, undefined, undefined],
    ],
    [
      'not authorised: nothing is known',
      polled(through(refused)),
      [undefined, undefined, undefined, undefined, undefined],
    ],
    [
      'a paused former leader resumes: the higher epoch wins',
      polled(direct(described([replica(3, 900, 0), replica(2, 9, 0), replica(1, 9, 0)], 6), allFetching)),
      [2 + 1, 3, true, 1, 7],
    ],
    [
      'the description through a broker is newer',
      polled(kraftQuorum([allFetching], described([replica(2, 9, 0), replica(1, 9, 0), replica(3, 9, 0)], 8))),
      [3, 3, true, 2, 8],
    ],
    [
      '1 of 3 controllers given, and dead: the others may lead',
      polled(through(allFetching), direct(silent(0, 'refused'))),
      [3, undefined, undefined, undefined, undefined],
    ],
    [
      '2 of 3 given, both dead, one unseen',
      polled(direct(allFetching, notLeader), direct(silent(0, 'refused'), silent(0, 'refused'))),
      [3, 0, false, -1, undefined],
    ],
    [
      'controllers that never answered are out of reach: the broker is slow',
      polled(kraftQuorum(unreachable, allFetching), kraftQuorum(unreachable, silent(2_000))),
      [3, undefined, undefined, undefined, undefined],
    ],
    [
      'the controllers are out of reach, and a new leader has had no fetches yet',
      polled(kraftQuorum(unreachable, allFetching), kraftQuorum(unreachable, justElected)),
      [3, 1, undefined, 1, 7],
    ],
    [
      'one of three out of reach leads: the broker is slow',
      polled(kraftQuorum(oneUnreachable, allFetching), kraftQuorum(oneUnreachable, silent(2_000))),
      [3, undefined, undefined, undefined, undefined],
    ],
    [
      'the only reachable controller fails, and the unreachable ones were serving',
      polled(direct(allFetching, silent(0), silent(0)), direct(silent(0), silent(0), silent(0))),
      [3, undefined, undefined, undefined, undefined],
    ],
    [
      'controllers that were unreachable, then responded, and are now gone',
      polled(kraftQuorum(unreachable, allFetching), healthyDirect, direct(silent(0), silent(0), notLeader)),
      [3, 0, false, -1, undefined],
    ],
    [
      'one dead from the start, by the description, too; another dies',
      polled(direct(marginal, notLeader, silent(0)), direct(silent(0), notLeader, silent(0))),
      [3, 0, false, -1, undefined],
    ],
    [
      'no controller has responded and there is no description: the addresses may be wrong',
      polled(kraftQuorum(unreachable), kraftQuorum(unreachable, silent(2_000))),
      [3, undefined, undefined, undefined, undefined],
    ],
    [
      'controllers that responded before now refuse the request: unknown',
      polled(healthyDirect, direct(refused, refused, refused)),
      [3, undefined, undefined, undefined, undefined],
    ],
    [
      'extra controllers without a vote: the description decides',
      polled(direct(allFetching, notLeader, notLeader, silent(0), silent(0))),
      [3, 3, true, 1, 7],
    ],
    [
      'a description without voters is ignored',
      polled(healthyDirect, direct(described([]), notLeader, notLeader)),
      [3, undefined, undefined, undefined, undefined],
    ],
  ])('%s', (_, watch, expected) => {
    const { configuredVoters, servingVoters, available, leaderId, epoch } = watch.verdict()
    expect([configuredVoters, servingVoters, available, leaderId, epoch]).toEqual(expected)
  })
})

describe('verdicts that depend on duration', () => {
  const election = direct(silent(0), notLeader, notLeader)
  const hidden = kraftQuorum(unreachable, silent(2_000))
  const oneHidden = kraftQuorum(oneUnreachable, silent(2_000))
  it.each<[why: string, Watch]>([
    ['two of three given, neither leads: the third may', polled(through(allFetching), direct(notLeader, notLeader))],
    ['never described: more may vote than were given', polled(direct(notLeader, notLeader))],
    [
      'the third cannot be queried, and may lead',
      polled(healthyDirect, direct(notLeader, notLeader, silent(0, 'tls'))),
    ],
  ])('%s', (_, watch) => {
    expect(watch.verdict(60_000)).toMatchObject({ servingVoters: undefined, available: undefined, leaderId: undefined })
  })

  it.each<[why: string, Watch, afterMs: number, available: boolean | undefined]>([
    ['a majority answers, none leads, 4.9 s', polled(healthyDirect, election), 4_900, undefined],
    ['a majority answers, none leads, 5 s', polled(healthyDirect, election), 5_000, false],
    ['a leader in between', polled(election, direct(allFetching, notLeader, notLeader), election), 4_900, undefined],
    ['no voter fetches from the leader, 2.4 s', polled(direct(leaderAlone, notLeader, notLeader)), 2_400, undefined],
    ['no voter fetches from the leader, 2.5 s', polled(direct(leaderAlone, notLeader, notLeader)), 2_500, false],
    [
      'never described, one controller responds and two never did, 4.9 s',
      polled(direct(notLeader, silent(0), silent(0))),
      4_900,
      undefined,
    ],
    [
      'never described, one controller responds and two never did, 5 s',
      polled(direct(notLeader, silent(0), silent(0))),
      5_000,
      false,
    ],
    [
      'out of reach, a broker is silent, 28.9 s',
      polled(kraftQuorum(unreachable, allFetching), hidden),
      28_900,
      undefined,
    ],
    ['out of reach, a broker is silent, 30 s', polled(kraftQuorum(unreachable, allFetching), hidden), 30_000, false],
    [
      'one out of reach may lead, 29.9 s',
      polled(kraftQuorum(oneUnreachable, allFetching), oneHidden),
      29_900,
      undefined,
    ],
    ['a broker is silent, 28.9 s', polled(through(allFetching), through(silent(2_000))), 27_900, undefined],
    ['a broker is silent, 30 s', polled(through(allFetching), through(silent(2_000))), 30_000, false],
    ['a broker was already silent before the first poll', polled(through(silent(-29_000))), 0, false],
    ['a broker that has never described the quorum', polled(through(silent(1_000))), 29_999, undefined],
    ['a broker knows no leader, 29.9 s', polled(through(allFetching), through(notLeader)), 29_900, undefined],
    ['a broker knows no leader, 30 s', polled(through(allFetching), through(notLeader)), 30_000, false],
    ['the broker itself is gone', polled(through(allFetching), through(silent(2_000, 'refused'))), 60_000, undefined],
    ['the ACL is missing', polled(through(allFetching), through(refused)), 60_000, undefined],
  ])('%s', (_, watch, afterMs, expected) => {
    expect(watch.verdict(afterMs).available).toBe(expected)
  })

  it('where no broker answers at all, silence says nothing of the quorum', () => {
    const watch = polled(through(allFetching), through(silent(2_000)))
    watch.isReachable = false
    expect(watch.verdict(60_000).available).toBeUndefined()
  })

  it('a stale poll leaves only the configured values', () => {
    const verdict = polled(direct(allFetching, notLeader, notLeader)).verdict(20_000, false)
    expect(verdict).toEqual({ ...unknownQuorum, configuredVoters: 3, majority: 2 })
  })

  it('the voters are kept while there is no description', () => {
    const five = described([1, 2, 3, 4, 5].map((id) => replica(id, 9, 0)))
    expect(polled(through(five), through(silent(2_000))).verdict(40_000)).toMatchObject({
      configuredVoters: 5,
      available: false,
      leaderId: -1,
    })
  })
})

describe('descriptions without fetch times (before Kafka 3.3)', () => {
  const logEnds = (...ends: readonly number[]) => described(ends.map((end, i) => replica(i + 1, end)))
  const at = (...ends: readonly number[]) => through(logEnds(...ends))
  const idle = logEnds(9, 9, 9)
  const healthy = direct(idle, notLeader, notLeader)
  const killed = silent(0, 'refused')

  it.each<[why: string, Watch, serving: number, available: boolean]>([
    ["all have moved to the leader's log end", polled(at(5, 5, 5), at(9, 9, 9)), 3, true],
    ['all answer, in a log that has long been idle', polled(healthy).sees(healthy, 60_000), 3, true],
    ['the only voter, in an idle log', polled(at(9)).sees(at(9), 60_000), 1, true],
    ['one lags and moves', polled(at(9, 5, 9), at(19, 15, 19)), 3, true],
    ['one is stalled', polled(at(9, 5, 9), at(19, 5, 19), at(29, 5, 29), at(39, 5, 39)), 2, true],
    ['one has never fetched', polled(at(5, -1, -1), at(9, -1, 9)), 2, true],
    [
      'two are stalled',
      polled(at(9, 5, 5))
        .sees(at(9, 5, 5), 3_000)
        .sees(at(9, 5, 5), 3_000),
      1,
      false,
    ],
    ['one is dead, at the end of an idle log', polled(healthy, direct(idle, notLeader, killed)), 2, true],
    ['two are dead, and the leader does not resign', polled(healthy, direct(idle, killed, killed)), 1, false],
  ])('%s', (_, watch, servingVoters, available) => {
    const verdict = watch.verdict()
    expect(verdict).toMatchObject({ servingVoters, available, failureMargin: servingVoters - Number(verdict.majority) })
  })

  it.each<[why: string, Watch]>([
    ['the first description', polled(at(9, 9, 9))],
    ['the first description, with followers that may be stalled', polled(at(9, 5, 5))],
    ['an idle log', polled(at(5, 5, 5), at(9, 9, 9)).sees(at(9, 9, 9), 60_000)],
  ])('is no evidence that controllers which are not reached are alive: %s', (_, watch) => {
    const unknown = { available: undefined, servingVoters: undefined, failureMargin: undefined }
    expect(watch.verdict()).toMatchObject({ ...unknown, leaderId: 1, isPresumedAvailable: true })
  })

  it('a stalled voter costs the margin, also in a log that is idle again', () => {
    const watch = polled(at(5, 5, 5), at(9, 5, 9)).sees(at(9, 5, 9), 60_000)
    expect(watch.verdict()).toMatchObject({ available: undefined, servingVoters: 2, failureMargin: 0, absent: ['2'] })
  })

  it('the serving voters are unconfirmed unless each is reached', () => {
    expect(polled(at(9, 9, 9)).verdict().isUnconfirmed).toBe(true)
    expect(polled(healthy).verdict().isUnconfirmed).toBeUndefined()
    expect(polled(through(allFetching)).verdict().isUnconfirmed).toBeUndefined()
  })
})

describe('elections', () => {
  const led = (id: number, epoch: number) =>
    through(described([replica(id, 9, 0), ...voters.filter((voter) => voter.id !== id)], epoch))
  it.each<[why: string, polls: KraftQuorum[], elections: number]>([
    ['the first leader is not counted', [led(1, 7)], 0],
    ['the same leader continues', [led(1, 7), led(1, 7)], 0],
    ['another', [led(1, 7), led(2, 8)], 1],
    ['the same leader is re-elected between two polls', [led(1, 7), led(1, 9)], 2],
    ['lost and found', [led(1, 7), through(silent(0)), led(2, 8)], 1],
    ['a paused former leader resumes', [led(1, 7), led(2, 8), led(1, 7), led(2, 8)], 1],
  ])('%s', (_, polls, elections) => {
    expect(polled(...polls).memory?.elections.total).toBe(elections)
  })

  it('an older epoch than the newest seen is no leader, and a contradiction', () => {
    const watch = polled(led(2, 8), led(1, 7))
    expect(watch.verdict()).toMatchObject({ available: undefined, leaderId: undefined })
    expect(watch.memory && countMismatches(watch.memory)).toBe(1)
  })
})

it.each<[why: string, KraftQuorum, number]>([
  ['all given', direct(allFetching, notLeader, notLeader), 0],
  ['none given', through(allFetching), 0],
  ['two of three given', direct(allFetching, notLeader), 1],
  ['one that does not vote', direct(allFetching, notLeader, notLeader, notLeader), 1],
  ['two descriptions', kraftQuorum([allFetching, notLeader, notLeader], described(voters, 6)), 1],
])('contradictions: %s', (_, found, expected) => {
  const { memory } = polled(found)
  expect(memory && countMismatches(memory)).toBe(expected)
})

describe('combined nodes that exit at 10 s', () => {
  const describedEarly = { at: 5_000 }
  const fetched = (ms: number) => through(described([replica(1, 9, 0), replica(2, 9, ms), replica(3, 9, ms)]))
  const led = (id: number) => through(described([replica(id, 9, 0), replica(1, 9, 100), replica(5 - id, 9, 100)]))
  const old = through(described([replica(1, 9), replica(2, 9), replica(3, 9)]))
  it.each<[why: string, exited: readonly number[], KraftQuorum, at: number, expected: unknown[]]>([
    [
      'the description is older than the exit: the quorum is lost immediately',
      [2, 3],
      fetched(100),
      describedEarly.at,
      [false, 1],
    ],
    ['described a moment later: the leader has not missed them yet', [2, 3], fetched(1_000), 10_500, [false, 1]],
    ['one of them: two are left', [3], fetched(100), describedEarly.at, [true, 2]],
    ['they fetch again, though their brokers still start', [2, 3], fetched(100), 20_000, [true, 3]],
    ['the leader and another one', [1, 2], fetched(100), describedEarly.at, [false, 1]],
    ['a node that had exited was elected since, so it runs again', [2, 3], led(2), 20_000, [true, 3]],
    ['Kafka before 3.3, which reports no fetch times', [2, 3], old, describedEarly.at, [false, 1]],
    ['no answer: too few are left', [2, 3], through(silent(10_000)), 10_500, [false, 0]],
    ['no response, and one node exited: an election', [2], through(silent(10_000)), 10_500, [undefined, undefined]],
    [
      'direct responses from controllers take precedence',
      [2, 3],
      direct(silent(0), notLeader, notLeader),
      12_000,
      [undefined, 0],
    ],
  ])('%s', (_, exited, found, at, expected) => {
    const first = found.controllers.size > 0 ? healthyDirect : fetched(100)
    const { memory } = new Watch().sees(first).sees(found, at - 1_000)
    const brokers = { isReachable: true, isUp: () => undefined, exited: new Map(exited.map((id) => [id, 10_000])) }
    const verdict = memory && judgeKraft(memory, found, brokers, Math.max(at, 10_100))
    expect([verdict?.available, verdict?.servingVoters]).toEqual(expected)
  })
})

it.each<[why: string, between: readonly KraftQuorum[], recent: number]>([
  ['twenty epochs without a winner', [direct(silent(0), silent(0), notLeader)], 1],
  ['the leader was alone first', [direct(leaderAlone, silent(0), silent(0))], 1],
  ['a voter returns with a much higher epoch', [], 1],
])('recent elections: %s', (_, between, recent) => {
  const watch = polled(healthyDirect, ...between, direct(notLeader, described(voters, 27), notLeader))
  expect(watch.verdict().recentElections).toBe(recent)
  expect(watch.memory?.elections.total).toBe(20)
})

it('outdated controller addresses are reported together with the current ones', () => {
  const found = { ...healthyDirect, formerControllers: ['old:9093'] }
  expect(polled(found).verdict().moved).toEqual({ from: ['old:9093'], to: ['c1:9093', 'c2:9093', 'c3:9093'] })
  expect(polled(healthyDirect).verdict().moved).toBeUndefined()
})

describe('the margin', () => {
  const answering = (count: number, of: number): KraftQuorum =>
    direct(...Array.from({ length: of }, (_, i) => (i < count ? notLeader : silent(0, 'refused'))))
  const led = (count: number): KraftQuorum => {
    const all = Array.from({ length: count }, (_, i) => replica(i + 1, 9, 0))
    return direct(described(all), ...all.slice(1).map(() => notLeader))
  }
  it.each([
    [3, 1, -1],
    [3, 0, -2],
    [5, 2, -1],
    [5, 1, -2],
    [5, 0, -3],
  ])('%i voters, %i answer: %i', (voting, alive, expected) => {
    expect(polled(led(voting), answering(alive, voting)).verdict()).toMatchObject({
      available: false,
      failureMargin: expected,
    })
  })

  it('an election costs no voter', () => {
    expect(polled(healthyDirect, direct(silent(0), notLeader, notLeader)).verdict()).toMatchObject({ failureMargin: 0 })
  })

  it('is derived from the brokers of combined nodes if no controller is configured', () => {
    const watch = polled(through(allFetching), through(silent(2_000)))
    const { memory } = watch
    const judged = (isUp: (id: number) => boolean | undefined) =>
      memory &&
      judgeKraft(memory, through(silent(2_000)), { isReachable: true, isUp, exited: new Map() }, 40_000).failureMargin
    expect(judged((id) => id === 2)).toBe(-1)
    expect(judged(() => undefined)).toBeUndefined()
  })
})

describe('lag', () => {
  it('of a voter that came back with an empty disk: it does not vote, though it keeps up as an observer', () => {
    const found = through(
      described([replica(101, 500, 0), replica(102, 500, 0), replica(103, -1)], 7, [replica(103, 500, 0)]),
    )
    const { lag, absent, failureMargin } = polled(found).verdict()
    expect([Object.fromEntries(lag), absent, failureMargin]).toEqual([{ 101: 0, 102: 0 }, ['103'], 0])
  })

  it('of voters and observers behind the leader; absent at -1', () => {
    const observers = [replica(4, 480, 100), replica(5, -1)]
    const found = through(described([replica(1, 500, 0), replica(2, 490, 0), replica(3, -1)], 7, observers))
    expect(Object.fromEntries(polled(found).verdict().lag)).toEqual({ 1: 0, 2: 10, 4: 20 })
  })

  it('is bounded', () => {
    const observers = Array.from({ length: 5_000 }, (_, i) => replica(i + 10, 1, 0))
    expect(polled(through(described(voters, 7, observers))).verdict().lag.size).toBe(1_000)
  })
})

describe('a voter that fetches', () => {
  const leader = replica(1, 1_000_000, 0)
  const fetching = (id: number, lag: number, caughtUpAgoMs?: number): QuorumReplica => {
    const lastCaughtUpMs = caughtUpAgoMs === undefined ? undefined : (leader.lastFetchMs ?? 0) - caughtUpAgoMs
    return { ...replica(id, leader.logEndOffset - lag, 100), lastCaughtUpMs }
  }

  it.each<[why: string, lag: number, caughtUpAgoMs: number | undefined, serves: boolean]>([
    ['in an idle quorum', 0, 400, true],
    ['in a busy quorum', 20_000, 600, true],
    ['at the log end, before its timestamp has moved', 0, 60_000, true],
    ['for the first time after an election', 2, undefined, true],
    ['far behind', 900_000, 60_000, false],
    ['far behind since the election', 900_000, undefined, false],
    ['right after it has lost its disk', 900_000, 2_000, false],
    ['and is stuck a few records behind', 40, 20_000, false],
  ])('%s', (_, lag, caughtUpAgoMs, serves) => {
    const verdict = polled(through(described([leader, fetching(2, 0, 100), fetching(3, lag, caughtUpAgoMs)]))).verdict()
    expect([verdict.available, verdict.failureMargin, verdict.absent, verdict.lagging]).toEqual(
      serves ? [true, 1, [], undefined] : [true, 0, ['3'], ['3']],
    )
  })

  it('and is needed for the majority leaves the quorum unknown, and lost after 30 s', () => {
    const behind = through(described([leader, replica(2, -1), fetching(3, 900_000)]))
    const watch = new Watch().sees(behind).sees(behind, 29_000)
    expect(watch.verdict().available).toBeUndefined()
    expect(watch.sees(behind).verdict().available).toBe(false)
  })
})

it.each([
  ['all', [notLeader, notLeader, notLeader]],
  ['a majority', [notLeader, notLeader, silent(0)]],
])('a lost quorum has no margin when %s of its voters are back without a leader', (_, answers) => {
  const lost = direct(notLeader, silent(0), silent(0))
  const verdict = polled(healthyDirect, lost)
    .sees(direct(...answers), 20_000)
    .verdict()
  expect([verdict.servingVoters, verdict.failureMargin]).toEqual([0, undefined])
})

describe('slow servers', () => {
  it('count one quorum description with too few fetches only once, however often it is reported', () => {
    const first = { ...through(justElected), describedAt: 900 }
    const watch = polled(first).sees(first, 20_000)
    expect(watch.verdict().available).toBeUndefined()
    expect(watch.sees({ ...through(justElected), describedAt: 21_900 }).verdict().available).toBe(false)
  })

  it('get more time to report the winner of an election', () => {
    const watch = polled(healthyDirect, { ...direct(notLeader, notLeader, notLeader), controllerResponseMs: 2_500 })
    expect([34_000, 35_000].map((ms) => watch.verdict(ms).available)).toEqual([undefined, false])
  })
})
