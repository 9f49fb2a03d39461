import { describe, expect, it } from 'vitest'
import { nextSteps } from '../../../../src/answers/advice/next-steps.ts'
import { adviceOf } from '../../../../src/answers/advice/step-text.ts'
import { headlineOf } from '../../../../src/answers/status/findings.ts'
import type { Configs } from '../../../../src/model/facts/configs.ts'
import type { UnansweredRequest } from '../../../../src/model/facts/unanswered.ts'
import { nextDegradationHistory } from '../../../../src/engine/subjects/brokers/degraded.ts'
import type { CanaryVerdict } from '../../../../src/engine/subjects/canary/canary.ts'
import { degradationOf } from '../../../../src/engine/judgement.ts'
import { configs, down, topology } from '../../../../testbed/scenes/facts.ts'
import { ReplicatingCluster, type ReplicaRule } from '../../../support/replicating-cluster.ts'

const linksOf = ({ degradation }: ReplicatingCluster): string =>
  (degradation?.links ?? [])
    .map(({ follower, leader }) => `${follower}<${leader}`)
    .sort()
    .join(' ')
const replicasOf = ({ degradation }: ReplicatingCluster): string =>
  (degradation?.replicas ?? [])
    .map(({ topic, partition, follower }) => `${topic}-${partition}@${follower}`)
    .sort()
    .join(' ')
const symptomsOf = (cluster: ReplicatingCluster) => [cluster.named, linksOf(cluster), replicasOf(cluster)]
const nothing = [{}, '', '']

const everyLink = '1<2 1<3 2<1 2<3 3<1 3<2'
const fourBrokers = '1234 1234 2341 2341 3412 3412 4123 4123'

describe.each([
  ['while the ISRs are full', 8],
  ['after the ISRs have shrunk', 40],
])('blocked links, %s', (_, seconds) => {
  it.each<[why: string, blocked: string, named: Record<number, string>, links: string, assignment?: string]>([
    ['all links work', '', {}, ''],
    ['it fetches from no leader', '3<1 3<2', { 3: 'not_replicating' }, ''],
    ['no follower fetches from it', '1<3 2<3', { 3: 'not_fetched_from' }, ''],
    ['both', '3<1 3<2 1<3 2<3', { 3: 'isolated' }, ''],
    ['one link fits either end', '3<1', {}, '3<1'],
    ['so do both directions of one link', '3<1 1<3', {}, '1<3 3<1'],
    ['and the only link of two brokers', '2<1', {}, '2<1', '12 12'],
    ['a third leader clears the follower', '4<1 4<2', {}, '4<1 4<2', fourBrokers],
    ['a third follower clears the leader', '1<4 2<4', {}, '1<4 2<4', fourBrokers],
    [
      'two broken followers do not make their leader the cause',
      '2<1 2<3 3<1 3<2',
      { 2: 'not_replicating', 3: 'not_replicating' },
      '',
    ],
    ['a link that the broker does not explain stays', '3<1 3<2 3<4 1<2', { 3: 'not_replicating' }, '1<2', fourBrokers],
    ['if every link fails, no broker stands out', everyLink, {}, everyLink],
  ])('%s', (_, blocked, named, links, assignment) => {
    const cluster = new ReplicatingCluster(assignment).block(blocked).run(seconds)
    expect(symptomsOf(cluster)).toEqual([named, links, ''])
    expect(cluster.everNamed).toEqual(Object.keys(named).map(Number))
    expect(symptomsOf(cluster.block('').run(2))).toEqual(nothing)
  })
})

describe('every follower has the last record, and producers wait for its commit', () => {
  it.each<[why: string, blocked: string, named: Record<number, string>, replicas: string]>([
    ['it fetches from no leader', '3<1 3<2', { 3: 'not_replicating' }, ''],
    ['until the ISRs shrink, this link has the same offsets as that', '1<2 2<1', {}, 't-0@2 t-1@1'],
    ['no follower fetches from it', '1<3 2<3', { 3: 'not_fetched_from' }, ''],
  ])('names the cause as soon as the ISRs shrink: %s', (_, blocked, named, replicas) => {
    const cluster = new ReplicatingCluster('123 231 312').block(blocked).stallAfterLastFetch()
    expect(symptomsOf(cluster.run(30))).toEqual(nothing)
    expect(symptomsOf(cluster.run(2))).toEqual([named, '', replicas])
    expect(symptomsOf(cluster.run(30))).toEqual([named, '', replicas])
  })

  it('does not wait for that if the partition has one follower', () => {
    const cluster = new ReplicatingCluster('13 23').block('3<1 3<2').stallAfterLastFetch()
    expect(cluster.run(8).named).toEqual({ 3: 'not_replicating' })
  })
})

it('does not blame the peers while the links of an isolated broker recover one by one', () => {
  const cluster = new ReplicatingCluster().block('3<1 3<2 1<3 2<3').run(8)
  expect(symptomsOf(cluster.block('1<3 2<3').run(2))).toEqual([{ 3: 'isolated' }, '', ''])
  expect(symptomsOf(cluster.block('1<3').run(10))).toEqual([{ 3: 'isolated' }, '', ''])
  expect(symptomsOf(cluster.run(4))).toEqual([{}, '1<3', ''])
})

it.each<[why: string, request: Omit<UnansweredRequest, 'since'>, named: Record<number, string>, links: string]>([
  [
    'does not blame a leader whose followers have stuck disks',
    { subject: 'log_dirs', isConfirmed: true },
    {},
    '2<1 3<1',
  ],
  ['blames it if the disk requests may be lost', { subject: 'log_dirs' }, { 1: 'not_fetched_from' }, ''],
  ['blames it if other requests are stuck', { subject: 'configs', isConfirmed: true }, { 1: 'not_fetched_from' }, ''],
])('%s', (_, request, named, links) => {
  const cluster = new ReplicatingCluster('123 132')
  for (const id of [2, 3]) cluster.unanswered.set(id, { ...request, since: cluster.store.now.mono })
  expect(symptomsOf(cluster.block('2<1 3<1').run(10))).toEqual([named, links, ''])
})

it('says which end of a link has worked with another broker', () => {
  const cluster = new ReplicatingCluster('123 132')
  expect(cluster.block('3<1').run(10).degradation?.links).toMatchObject([
    { follower: 3, leader: 1, partitions: 2, leaderServesOthers: true, followerFetchesOthers: false },
  ])
})

it.each<[why: string, isBlocked: ReplicaRule, replicas: string]>([
  ['a partition that the fetcher has marked as failed', (id, _, p) => id === 3 && p === 0, 't-0@3'],
  ["a corrupt batch in the leader's log stops both followers", (_, __, p) => p === 0, 't-0@2 t-0@3'],
  ['one of several fetcher threads for each leader is dead', (id, _, p) => id === 3 && p % 2 === 0, 't-0@3 t-2@3'],
])('names stuck replicas on links that work: %s', (_, isBlocked, replicas) => {
  const cluster = Object.assign(new ReplicatingCluster(), { isBlocked })
  expect(symptomsOf(cluster.run(8))).toEqual([{}, '', replicas])
  expect(symptomsOf(cluster.run(60))).toEqual([{}, '', replicas])
  expect(cluster.degradation?.catchUp.get(3)).toBe('not_shrinking')
})

it('lists a limited number of stuck replicas, and counts all', () => {
  const cluster = new ReplicatingCluster(Array.from({ length: 301 }, () => '12').join(' '))
  cluster.isBlocked = (_, __, partition) => partition > 0
  expect(cluster.run(8).degradation?.replicas).toHaveLength(100)
  expect(cluster.degradation?.stuckReplicas).toBe(300)
})

it.each<[why: string, play: (cluster: ReplicatingCluster) => unknown]>([
  ['a pause of four seconds', (cluster) => cluster.block('3<1 3<2').run(4).block('').run(4)],
  [
    'blocked links without traffic',
    (cluster) =>
      Object.assign(cluster, { hasTraffic: () => false })
        .block('3<1 3<2')
        .run(60),
  ],
  [
    'a broker that does not respond, and its followers, until its session expires',
    (cluster) => {
      cluster.probes.set(3, down('hung'))
      cluster.run(18).unregistered.add(3)
      cluster.run(42)
    },
  ],
  [
    'a broker that was out of sync before it stopped responding',
    (cluster) => {
      cluster.probes.set(3, down('hung'))
      cluster.fallBehind(3, 500).run(60)
    },
  ],
  [
    'a controlled shutdown, which stops the fetchers first',
    (cluster) => cluster.block('3<1 3<2').run(2).fallBehind(3, 0).run(14),
  ],
  [
    'a broker that needs 40 s after its start to begin fetching',
    (cluster) => {
      cluster.probes.set(3, down('refused'))
      cluster.fallBehind(3, 500).run(10).probes.clear()
      cluster.block('3<1 3<2').run(40)
    },
  ],
  [
    'replicas that take turns to catch up',
    (cluster) => {
      cluster.catchUpRate = (_, __, partition) => (partition % 2 === 0 ? 1_000 : 0)
      cluster.fallBehind(3, 100_000).run(90)
    },
  ],
])('reports nothing for %s', (_, play) => {
  const cluster = new ReplicatingCluster()
  play(cluster)
  expect(cluster.everNamed).toEqual([])
  expect(symptomsOf(cluster)).toEqual(nothing)
})

it('names a broker whose replicas were already out of sync at the first reading', () => {
  const cluster = new ReplicatingCluster().fallBehind(3, 500).block('3<1 3<2')
  expect(cluster.run(24).named).toEqual({ 3: 'not_replicating' })
})

it('keeps the waits when a new topic renumbers the partitions', () => {
  const cluster = new ReplicatingCluster().block('3<1').run(4)
  cluster.otherTopics = { a: [{ leader: 1, replicas: [1] }] }
  expect(linksOf(cluster.run(4))).toBe('3<1')
})

it.each<[why: string, blocked: string, named: Record<number, string>]>([
  ['a healthy cluster', '', {}],
  ['a broker that fetches from no leader', '3<1 3<2', { 3: 'not_replicating' }],
  ['an isolated broker', '3<1 3<2 1<3 2<3', { 3: 'isolated' }],
])('topics are created and deleted during every poll: %s', (_, blocked, named) => {
  const cluster = new ReplicatingCluster().block(blocked)
  let polls = 0
  cluster.topicsDuringPoll = () => ({
    [`a${++polls}`]: Array.from({ length: 1 + (polls % 3) }, () => ({ leader: 1, replicas: [1] })),
  })
  expect(symptomsOf(cluster.run(8))).toEqual([named, '', ''])
})

it.each([
  ['a pause may still end', 8, true],
  ['it has lasted', 12, false],
])('a broker that fetches nothing is named early, and stopped later: %s', (_, seconds, isRecent) => {
  const cluster = new ReplicatingCluster().block('3<1 3<2').run(seconds)
  expect(cluster.degradation?.brokers.get(3)).toMatchObject({ reason: 'not_replicating', isRecent })
})

it('starts a new wait under a new leader', () => {
  const cluster = new ReplicatingCluster('123').block('3<1 3<2').run(4)
  for (const partition of cluster.partitions) partition.leader = 2
  expect(replicasOf(cluster.run(4))).toBe('')
  expect(replicasOf(cluster.run(4))).toBe('t-0@3')
})

describe('a hung disk', () => {
  function hung(): ReplicatingCluster {
    const cluster = new ReplicatingCluster()
    cluster.hasTraffic = (leader) => leader !== 3
    return cluster.block('3<1 3<2').run(40)
  }

  it('differs from a blocked network in that its own partitions commit nothing', () => {
    expect(hung().degradation?.brokers.get(3)).toMatchObject({ partitions: 4, isCommitting: false })
    const blocked = new ReplicatingCluster().block('3<1 3<2').run(40)
    expect(blocked.degradation?.brokers.get(3)?.isCommitting).toBe(true)
  })

  it('stays named after its request threads are used up, and until it works again', () => {
    const cluster = hung()
    const { since } = cluster.degradation?.brokers.get(3) ?? {}
    cluster.probes.set(3, down('hung'))
    expect(cluster.run(60).degradation?.brokers.get(3)).toMatchObject({ reason: 'not_replicating', since })
    cluster.probes.clear()
    expect(cluster.run(2).named).toEqual({ 3: 'not_replicating' })
    expect(cluster.block('').run(2).named).toEqual({})
  })

  it('that is silent from the start is named once the other leaders remove it from their ISRs', () => {
    const cluster = new ReplicatingCluster()
    cluster.probes.set(3, down('hung'))
    expect(cluster.run(28).named).toEqual({})
    expect(symptomsOf(cluster.run(32))).toEqual([{ 3: 'not_replicating' }, '', ''])
    expect(cluster.everNamed).toEqual([3])
    expect(nextSteps(cluster.store.state)[0]).toMatchObject({ action: 'kill', targets: [{ id: '3' }] })
    cluster.probes.clear()
    expect(cluster.run(2).named).toEqual({})
  })

  it('is remembered from its stop until it is back', () => {
    const cluster = hung()
    cluster.probes.set(3, down('hung'))
    cluster.unregistered.add(3)
    expect(cluster.run(2).named).toEqual({})
    expect(cluster.degradation?.stopped).toEqual(new Map([[3, 'not_replicating']]))
    cluster.probes.clear()
    cluster.unregistered.clear()
    expect(cluster.block('').run(2).degradation?.stopped).toEqual(new Map())
  })
})

describe("the canary's evidence", () => {
  const calm: CanaryVerdict = {
    topic: 'c',
    verified: [],
    failing: new Map(),
    slow: new Map(),
    uncovered: [],
    setupProblem: undefined,
  }
  const failure = { followers: [], since: 1 }

  it('keeps a leader that does not write named while it is silent, and remembers it after its stop', () => {
    const cluster = new ReplicatingCluster()
    let degradation = cluster.store.state.history.degradation
    function judged(canary: CanaryVerdict) {
      const { view, history, at: now } = cluster.run(2).store.state
      const { brokers, partitions } = history
      const inputs = { view, now, brokers, partitions, partitionsBefore: partitions, rowsBefore: undefined, canary }
      degradation = nextDegradationHistory(degradation, { ...inputs, arrived: 'canary', failsOver: true })
      return degradationOf(view, { ...history, degradation }, canary, now)
    }
    // The writes have failed for long, but the wait begins when the leader is first found not to write.
    const hanging: CanaryVerdict = { ...calm, failing: new Map([[3, { ...failure, cause: 'leader_not_writing' }]]) }
    const recent = Array.from({ length: 6 }, () => judged(hanging)?.brokers.get(3)?.isRecent)
    expect(recent).toEqual([true, true, true, true, true, false])
    cluster.probes.set(3, down('hung'))
    expect(judged(calm)?.brokers.get(3)?.reason).toBe('not_writing')
    cluster.unregistered.add(3)
    expect(judged(calm)).toMatchObject({ brokers: new Map(), stopped: new Map([[3, 'not_writing']]) })
  })

  it.each<[notWriting: number[], blamesLeader: boolean]>([
    [[], true],
    [[1], true],
    [[2], false],
    [[2, 3], false],
  ])('brokers 2 and 3 copy nothing from broker 1, and %j do not write: blames broker 1: %s', (ids, blamesLeader) => {
    const { view, history, at: now } = new ReplicatingCluster('123 132').block('2<1 3<1').run(8).store.state
    const { brokers, partitions } = history
    const failing = new Map(ids.map((id) => [id, { ...failure, cause: 'leader_not_writing' as const }]))
    const inputs = { view, now, brokers, partitions, partitionsBefore: partitions, rowsBefore: undefined }
    const { causes } = nextDegradationHistory(
      { ...history.degradation, causes: new Map() },
      { ...inputs, canary: { ...calm, failing }, arrived: 'replicas', failsOver: true },
    )
    expect(causes.has(1)).toBe(blamesLeader)
  })

  it.each<[why: string, canary: Partial<CanaryVerdict>, blocked: string, named: Record<number, string>]>([
    [
      'the leader does not write',
      { failing: new Map([[3, { ...failure, cause: 'leader_not_writing' }]]) },
      '3<1 3<2',
      { 3: 'not_writing' },
    ],
    [
      'a leader that waits is healthy',
      { failing: new Map([[1, { ...failure, cause: 'waiting_for_follower' }]]) },
      '',
      {},
    ],
    ['a slow broker', { slow: new Map([[2, 1]]) }, '', { 2: 'slow' }],
    ['a slow broker that stops replicating', { slow: new Map([[3, 1]]) }, '3<1 3<2', { 3: 'not_replicating' }],
  ])('%s', (_, canary, blocked, named) => {
    const { view, history, at } = new ReplicatingCluster().block(blocked).run(8).store.state
    const found = degradationOf(view, history, { ...calm, ...canary }, at)
    expect(Object.fromEntries([...(found?.brokers ?? [])].map(([id, { reason }]) => [id, reason]))).toEqual(named)
  })
})

describe('ISR flapping', () => {
  function flap(links: string, times: number): ReplicatingCluster {
    const cluster = new ReplicatingCluster()
    for (let i = 0; i < times; i++) cluster.block(links).run(36).block('').run(4)
    return cluster
  }

  it('names a follower at its third drop, and until it has stayed in sync for two minutes', () => {
    expect(flap('3<1 3<2', 2).named).toEqual({})
    const cluster = flap('3<1 3<2', 3)
    expect(cluster.degradation?.brokers.get(3)).toMatchObject({ reason: 'isr_flapping', asLeader: false })
    cluster.store.pass(100_000)
    expect(cluster.run(2).named).toEqual({ 3: 'isr_flapping' })
    expect(cluster.run(20).named).toEqual({})
  })

  it('keeps naming a follower that drops out every four minutes, until it has stayed in sync for longer', () => {
    const cluster = flap('3<1 3<2', 1)
    const inSyncFor = (ms: number) => {
      cluster.store.pass(ms)
      return cluster.run(2).named
    }
    const named = [1, 2, 3, 4].map(() => {
      const beforeDrop = inSyncFor(200_000)
      cluster.block('3<1 3<2').run(36).block('').run(4)
      return beforeDrop
    })
    expect(named).toEqual([{}, {}, { 3: 'isr_flapping' }, { 3: 'isr_flapping' }])
    expect(inSyncFor(360_000)).toEqual({})
  })

  it('does not revive an ended flap when the follower joins another ISR, but does at its next drop', () => {
    const cluster = new ReplicatingCluster('123 132 231 213 312 321 123 213')
    const added = cluster.partitions.slice(-2)
    cluster.admitsToIsr = (follower, _, index) => follower !== 3 || index < 6
    for (const { isr } of added) isr.delete(3)
    cluster.run(2).store.pass(600_000)
    for (let i = 0; i < 3; i++) cluster.run(2).block('3<1 3<2').run(36).block('').run(2)
    expect(cluster.named).toEqual({ 3: 'isr_flapping' })
    cluster.store.pass(130_000)
    cluster.admitsToIsr = () => true
    expect(cluster.run(6).named).toEqual({})
    expect(added.map(({ isr }) => isr.has(3))).toEqual([true, true])
    expect(cluster.block('3<1 3<2').run(36).block('').run(4).named).toEqual({ 3: 'isr_flapping' })
  })

  it('names the leader, and not the followers that it keeps dropping', () => {
    const cluster = flap('1<3 2<3', 3)
    expect(cluster.degradation?.brokers.get(3)).toMatchObject({ reason: 'isr_flapping', asLeader: true })
    expect(cluster.everNamed).toEqual([3])
  })

  it('names both ends of a single link', () => {
    expect(flap('3<1', 3).degradation).toMatchObject({
      brokers: new Map(),
      links: [{ follower: 3, leader: 1, isFlapping: true }],
    })
  })

  const everyLink = '1<2 1<3 2<1 2<3 3<1 3<2'
  const summaryOf = ({ store }: ReplicatingCluster): string => headlineOf(store.state).summary

  it('names the topic, and at no time a broker or a link, if all links drop one after the other', () => {
    const cluster = new ReplicatingCluster()
    for (let i = 0; i < 4; i++) {
      cluster.block('3<1').run(2).block(everyLink).run(36).block('').run(4)
    }
    const named = cluster.states.flatMap(({ judgement }) => judgement.degradation?.links ?? [])
    expect(named.filter(({ isFlapping, isShared }) => isFlapping === true && isShared !== true)).toEqual([])
    expect(summaryOf(cluster)).toMatch(/^Serving, but the ISRs of t keep shrinking on all 3 brokers\./)
    expect(nextSteps(cluster.store.state)).toMatchObject([{ action: 'check_load', targets: [{ id: 't' }] }])
    cluster.store.pass(130_000)
    expect(cluster.run(2).degradation).toMatchObject({ links: [], sharedFlaps: undefined })
  })

  it('does not blame the broker at the edge of a topic that covers part of the cluster', () => {
    const cluster = new ReplicatingCluster('123 234 345 456 7')
    for (let i = 0; i < 3; i++) cluster.block('2<1 3<1 3<2 4<2 4<3 5<3 5<4 6<4').run(36).block('').run(4)
    expect(cluster.named).toEqual({})
    expect(cluster.degradation?.sharedFlaps).toEqual({ topics: ['t'], brokers: [1, 2, 3, 4, 5, 6] })
  })

  it.each([
    ['3<1 3<2', 'broker 3 keeps dropping out of ISRs (topic t).'],
    ['3<1', 'broker 3 keeps dropping out of the ISRs of broker 1 (2 partitions of t).'],
    ['3<1 1<3', 'keeps dropping out of the ISRs of broker'],
  ])('still names %s after one drop of all links', (links, text) => {
    const cluster = flap(everyLink, 1)
    for (let i = 0; i < 3; i++) cluster.block(links).run(36).block('').run(4)
    expect(summaryOf(cluster)).toContain(text)
    expect(cluster.degradation?.sharedFlaps).toBeUndefined()
  })

  it('ignores drops that are far apart', () => {
    const cluster = flap('3<1 3<2', 2)
    cluster.store.pass(560_000)
    expect(cluster.run(2).block('3<1 3<2').run(36).block('').run(2).named).toEqual({})
  })

  it('ignores restarts', () => {
    const cluster = new ReplicatingCluster()
    for (let i = 0; i < 4; i++) {
      cluster.block('3<1 3<2').fallBehind(3, 0).run(2).probes.set(3, down('refused'))
      cluster.run(10).probes.clear()
      cluster.block('').run(10)
    }
    expect(cluster.everNamed).toEqual([])
  })
})

describe('a replica that has all records and stays out of sync', () => {
  const notAdmitted = (): ReplicatingCluster =>
    Object.assign(new ReplicatingCluster(), { admitsToIsr: (_: number, leader: number) => leader !== 1 }).fallBehind(
      3,
      0,
    )

  it('points to the leader if the follower copies every new record', () => {
    const cluster = notAdmitted()
    expect(cluster.run(60).degradation?.notAdmitted).toEqual([])
    expect(cluster.run(14).degradation?.notAdmitted).toMatchObject([{ follower: 3, leader: 1, partitions: 2 }])
    expect(cluster.degradation?.catchUp.get(3)).toBe('not_shrinking')
    expect(symptomsOf(cluster)).toEqual(nothing)
  })

  it('is stuck if the partition is idle, because then nothing shows that the follower fetches', () => {
    const cluster = Object.assign(notAdmitted(), { hasTraffic: (leader: number) => leader !== 1 })
    expect(symptomsOf(cluster.run(60))).toEqual(nothing)
    expect(symptomsOf(cluster.run(14))).toEqual([{}, '3<1', ''])
  })
})

describe('replication throttles', () => {
  const leaderRate = 'leader.replication.throttled.rate'
  const followerRate = 'follower.replication.throttled.rate'

  function throttled(
    lists: { leader?: string; follower?: string },
    brokers: Record<number, Record<string, string>>,
  ): Configs {
    const throttledReplicas = { leader: '', follower: '', ...lists }
    const t = { minInsyncReplicas: 1, uncleanElection: false, observedAt: Infinity, throttledReplicas }
    return configs({}, { topics: new Map([['t', t]]) }, { 1: {}, 2: {}, 3: {}, ...brokers })
  }

  function starved(with_: Configs): ReplicatingCluster {
    return Object.assign(new ReplicatingCluster(), { configs: with_, catchUpRate: () => 0 }).fallBehind(3, 500)
  }

  it.each<[why: string, configs: Configs, replicas: number | undefined]>([
    ['all followers', throttled({ follower: '*' }, { 3: { [followerRate]: '1000' } }), 4],
    ['listed followers', throttled({ follower: '0:3, 1:2,2:3' }, { 3: { [followerRate]: '1000' } }), 2],
    ["one leader's partitions", throttled({ leader: '*' }, { 1: { [leaderRate]: '1000' } }), 2],
    ['a list without a rate does nothing', throttled({ follower: '*' }, {}), undefined],
    ['nor does the rate of the other side', throttled({ follower: '*' }, { 3: { [leaderRate]: '1000' } }), undefined],
    [
      'nor an unlimited rate',
      throttled({ follower: '*' }, { 3: { [followerRate]: '9223372036854775807' } }),
      undefined,
    ],
    ['nor a rate without a list', configs({ t: 1 }, {}, { 3: { [followerRate]: '1000' } }), undefined],
    [
      'nor a throttle on replicas that are in sync',
      throttled({ follower: '*' }, { 2: { [followerRate]: '1' } }),
      undefined,
    ],
    [
      'a list counts if the rate may not be read',
      { ...throttled({ follower: '*' }, {}), deniedBrokers: new Set([3]) },
      4,
    ],
  ])('%s', (_, with_, replicas) => {
    expect(starved(with_).run(2).degradation?.throttle?.replicas?.get(3)).toBe(replicas)
  })

  it.each<[why: string, defaults: readonly string[], entities: readonly string[]]>([
    ['set on the broker', [], [`--entity-name 3 --delete-config ${leaderRate},${followerRate}`]],
    [
      'set for all brokers',
      [leaderRate, followerRate],
      [`--entity-default --delete-config ${followerRate},${leaderRate}`],
    ],
    [
      'one of each',
      [followerRate],
      [`--entity-name 3 --delete-config ${leaderRate}`, `--entity-default --delete-config ${followerRate}`],
    ],
  ])('removes rates where they are set: %s', (_, defaults, entities) => {
    const values = new Map([leaderRate, followerRate].map((key) => [key, '1000']))
    const config = { values, clusterDefaultKeys: new Set(defaults), observedAt: 0 }
    const { state } = starved({ ...throttled({ follower: '*' }, {}), brokers: new Map([[3, config]]) }).run(2).store
    expect(adviceOf(nextSteps(state), state).match(/--entity-(name|default) [^;]*rate/g)).toEqual(entities)
  })

  it('names a throttle that was left behind, and does not blame the starved broker', () => {
    const cluster = starved(throttled({ follower: '*' }, { 3: { [followerRate]: '1000', [leaderRate]: '2000' } })).run(
      120,
    )
    expect(symptomsOf(cluster)).toEqual(nothing)
    expect(cluster.degradation).toMatchObject({
      catchUp: new Map([[3, 'not_shrinking']]),
      throttle: {
        brokers: new Map([[3, 1_000]]),
        topics: ['t'],
        keys: {
          brokers: new Map([[3, [leaderRate, followerRate]]]),
          topics: new Map([['t', ['follower.replication.throttled.replicas']]]),
        },
        isLeftOver: true,
      },
    })
    cluster.reassignments = { access: 'granted', partitions: [{ topic: 't', partition: 0, adding: [3] }] }
    expect(cluster.run(2).degradation?.throttle?.isLeftOver).toBe(false)
    cluster.reassignments = { access: 'refused', partitions: [] }
    expect(cluster.run(2).degradation?.throttle).toMatchObject({ isLeftOver: undefined })
  })

  it('knows a rate that Kafka hides as sensitive', () => {
    const hidden = { values: new Map<string, string>(), sensitiveKeys: new Set([followerRate]), observedAt: Infinity }
    const cluster = starved({ ...throttled({ follower: '*' }, {}), brokers: new Map([[3, hidden]]) })
    expect(cluster.run(2).degradation?.throttle?.brokers).toEqual(new Map([[3, undefined]]))
  })

  it('does not excuse a broker that was stuck while it was in sync', () => {
    const cluster = new ReplicatingCluster()
    cluster.configs = throttled({ follower: '*' }, { 3: { [followerRate]: '1000' } })
    expect(cluster.block('3<1 3<2').run(60).named).toEqual({ 3: 'not_replicating' })
  })

  it('blames the throttle of a reassignment for new replicas that stall after they have joined the ISR', () => {
    const cluster = new ReplicatingCluster()
    cluster.configs = throttled({ follower: '*' }, { 3: { [followerRate]: '1000' } })
    cluster.reassignments = { access: 'granted', partitions: [{ topic: 't', partition: 0, adding: [3] }] }
    cluster.partitions[0]?.isr.delete(3)
    expect(symptomsOf(cluster.block('3<1 3<2').run(16))).toEqual(nothing)
    expect(cluster.degradation?.throttle?.inSyncRows?.get(3)?.size).toBeGreaterThan(0)
  })

  it('assumes a throttle on a reassignment whose topic configs may not be read', () => {
    const cluster = starved(configs({}, { deniedTopics: new Set(['t']) }))
    const partitions = [0, 1, 2, 3].map((partition) => ({ topic: 't', partition, adding: [3] }))
    cluster.reassignments = { access: 'granted', partitions }
    expect(symptomsOf(cluster.run(60))).toEqual(nothing)
  })
})

it('says that a broker catches up only after its lag has shrunk', () => {
  const cluster = Object.assign(new ReplicatingCluster(), { catchUpRate: () => 200 }).fallBehind(3, 5_000)
  expect(cluster.run(2).degradation?.catchUp).toEqual(new Map([[3, 'unknown']]))
  expect(cluster.run(6).degradation?.catchUp).toEqual(new Map([[3, 'shrinking']]))
  expect(cluster.run(120).degradation?.catchUp).toEqual(new Map())
})

it('is unknown once the offsets of the replicas are stale', () => {
  const { store } = new ReplicatingCluster().block('3<1 3<2').run(8)
  store.pass(16_000).receives('topology', store.state.history.topology ?? topology())
  expect(store.tick().state.judgement.degradation).toBeUndefined()
})
