import { describe, expect, it } from 'vitest'
import { stoppableBrokers } from '../../../src/answers/may-stop/may-stop.ts'
import type { Configs } from '../../../src/model/facts/configs.ts'
import { groupsOf } from '../../../testbed/scenes/consumer-groups.ts'
import type { KraftQuorum } from '../../../src/model/facts/kraft.ts'
import type { EnsembleServer } from '../../../src/model/facts/zookeeper.ts'
import { runsServer } from '../../../src/answers/may-stop/server-names.ts'
import { decideStop, type StopAnswer } from '../../../src/answers/may-stop/answers.ts'
import {
  dead,
  described,
  ensemble,
  follows,
  notServing,
  kraftQuorum,
  leads,
  membership,
  notLeader,
  replica,
  silent,
  threeSites,
} from '../../../testbed/scenes/coordinators.ts'
import {
  addressOf,
  configs,
  down,
  liveness,
  replicaEnds,
  topology,
  up,
  type PartitionSpec,
} from '../../../testbed/scenes/facts.ts'
import { beforeAnything, kraft, totalOutage } from '../../../testbed/scenes/scenes.ts'
import { answerTo, ask, cluster, everywhere, on, outcome, take } from '../../../testbed/scenes/stops.ts'
import type { TestStore } from '../../../testbed/scenes/state.ts'
import { turnFor } from '../../../testbed/scenes/turns.ts'
import { wordingOf } from '../../support/wording.ts'
import { grantAdvice } from '../../../src/model/text/acl-advice.ts'

const allUp = liveness({ 1: up(), 2: up(), 3: up() })
const oneGone = liveness({ 1: up(), 2: up(), 3: down() })
/** Broker 3 is down, and Kafka no longer lists it. */
const withoutThird = { brokers: [1, 2], states: oneGone }
const live = up({ kraft: true, controllerId: 2 })
const kraftUp = liveness({ 1: live, 2: live, 3: live })

function premise(answer: StopAnswer | undefined, name: string) {
  return answer?.premises?.find((candidate) => candidate.premise === name)
}

describe('the answer for brokers', () => {
  const cases: readonly (readonly [why: string, store: () => TestStore, query: string, outcome: string])[] = [
    ['a healthy cluster', () => cluster(), 'broker=2', 'yes'],
    ['two brokers together', () => cluster(), 'broker=2&broker=3', 'no unwritable'],
    ['all brokers', () => cluster(), 'broker=1&broker=2&broker=3', 'no leaderless'],
    ['another replica is not in sync', () => cluster({ orders: [everywhere(1, [1, 2])] }), 'broker=2', 'no unwritable'],
    ['the broker that is not in sync', () => cluster({ orders: [everywhere(1, [1, 2])] }), 'broker=3', 'yes'],
    [
      'another broker is dead, and still in the ISR',
      () => cluster({ orders: [everywhere(1)] }, { states: oneGone }),
      'broker=2',
      'no unwritable',
    ],
    [
      'the broker is down, and Kafka agrees',
      () => cluster({ orders: [everywhere(1, [1, 2])] }, withoutThird),
      'broker=3',
      'yes',
    ],
    ['the only replica', () => cluster({ logs: [on(2)] }, { minIsr: 1 }), 'broker=2', 'no single-replica'],
    [
      'the only replica, which the caller accepts',
      () => cluster({ logs: [on(2)] }, { minIsr: 1 }),
      'broker=2&accept=single-replica',
      'yes',
    ],
    ['min ISR equals the replication factor', () => cluster(undefined, { minIsr: 3 }), 'broker=2', 'no strict-min-isr'],
    [
      'an outage cannot be accepted',
      () => cluster({ orders: [everywhere(1, [1, 2])] }),
      'broker=2&accept=unwritable',
      'unknown',
    ],
    ['an unknown broker', () => cluster(), 'broker=7', 'unknown'],
    ['a misspelled key next to a valid broker', () => cluster(), 'broker=2&rak=a', 'unknown'],
    ['the options of a turn are not server names', () => cluster(), 'broker=2&turn=1m&reason=patch&holder=me', 'yes'],
    ['no server is named', () => cluster(), 'accept=single-replica', ''],
    ['nothing is known yet', () => beforeAnything(), 'broker=1', 'unknown'],
    ['topics are hidden', () => cluster(undefined, { deniedTopics: ['secret'] }), 'broker=2', 'no hidden-topics'],
  ]

  it.each(cases)('%s', (_, store, query, expected) => expect(outcome(store(), query)).toBe(expected))

  it('wording', async () => {
    const wording = wordingOf(cases.map(([why, store, query]) => [`${why} (${query})`, ask(store(), query)]))
    await expect(wording).toMatchFileSnapshot('__snapshots__/may-stop.txt')
  })

  it('lists the premises of a yes', () => {
    const store = cluster(undefined, { brokerSettings: { 1: {}, 2: {}, 3: {} } })
    expect(
      answerTo(store, 'broker=2')?.premises?.map((candidate) => `${candidate.premise} ${candidate.status}`),
    ).toEqual([
      'servers holds',
      'metadata holds',
      'min-isr holds',
      'replicas holds',
      'replicating assumed',
      'copies holds',
      'failover holds',
      'coordinators assumed',
      'reassignments holds',
      'started holds',
      'topics holds',
      'faults holds',
      'turn holds',
    ])
  })

  it('says whether waiting can help, and what to accept', () => {
    const single = answerTo(cluster({ logs: [on(2)] }, { minIsr: 1 }), 'broker=2')
    expect(single).toMatchObject({ canWait: false, accept: ['single-replica'] })
    const behind = answerTo(cluster({ orders: [everywhere(1, [1, 2])] }), 'broker=2')
    expect(behind).toMatchObject({ canWait: true, accept: undefined })
    expect(answerTo(cluster(), 'broker=7')?.canWait).toBe(false)
    expect(answerTo(beforeAnything(), 'broker=1')?.canWait).toBe(true)
  })

  it('waiting helps several brokers only if they could stop together with every replica in sync', () => {
    const behind = (minIsr: number) =>
      answerTo(cluster({ orders: [everywhere(1, [1, 2])] }, { minIsr }), 'broker=1&broker=2')
    expect([behind(1)?.canWait, behind(2)?.canWait]).toEqual([true, false])
  })

  it('waiting may help a single replica while partitions are being reassigned', () => {
    const store = cluster({ logs: [on(2)], orders: [on(1, 3)] }, { minIsr: 1 })
    const partitions = [{ topic: 'orders', partition: 0, replicas: [1, 3], adding: [3], removing: [1] }]
    expect(answerTo(store, 'broker=2')).toMatchObject({ canWait: false, isProvisional: true })
    store.receives('reassignments', { access: 'granted', partitions })
    expect(answerTo(store, 'broker=2')).toMatchObject({ answer: 'no', canWait: true, accept: ['single-replica'] })
  })

  it('waiting may help a name that a broker which is down could have', () => {
    const store = cluster({ orders: [everywhere(1, [1, 2])] }, withoutThird)
    expect(answerTo(store, 'rack=c')).toMatchObject({ answer: 'unknown', canWait: true })
  })

  it('waiting helps the only replica on a broker that is down, and not in an offline directory', () => {
    const logs = [{ leader: -1, replicas: [3], offline: [3] }]
    const answers = [cluster({ logs }, withoutThird), cluster({ logs })].map((store) =>
      answerTo(store, 'broker=3&accept=single-replica'),
    )
    expect(answers).toMatchObject([{ canWait: true }, { canWait: false }])
  })

  it('says how many groups could not commit', () => {
    const store = cluster({ __consumer_offsets: [everywhere(1, [1, 2])] })
    store.receives('groups', groupsOf([], 0, { knownIds: ['a', 'b', 'c'] })).tick(10)
    expect(ask(store, 'broker=2')).toMatchInlineSnapshot(
      `"no: Not yet: __consumer_offsets-0 would reject writes, and 3 consumer groups could not commit. Broker 3 is not in sync yet."`,
    )
  })

  it('finds a rack and a host', () => {
    const racks = { brokers: [1, 2, 3].map((id) => ({ id, ...addressOf(id), rack: id < 3 ? 'a' : 'b' })) }
    const store = cluster(undefined, racks)
    expect(answerTo(store, 'rack=a')).toMatchObject({
      answer: 'no',
      canWait: false,
      reasons: [{ reason: 'unwritable' }],
    })
    expect(outcome(store, 'rack=b')).toBe('yes')
    expect(outcome(store, 'rack=c')).toBe('unknown')
    expect(outcome(store, 'host=kafka2')).toBe('yes')
  })

  describe('a rack, while broker 3 is down', () => {
    const inRacks = (...racks: readonly string[]) => racks.map((rack, i) => ({ id: i + 1, ...addressOf(i + 1), rack }))
    const thirdUnknown = { brokers: inRacks('a', 'b'), states: oneGone, minIsr: 1 }
    const onlyOnThird = { orders: [everywhere(1, [1, 2])], logs: [{ leader: -1, replicas: [3], offline: [3] }] }

    it('includes a broker whose rack is not known, if that makes the stop unsafe', () => {
      const store = cluster(onlyOnThird, thirdUnknown)
      expect(outcome(store, 'rack=a')).toBe('no only-copy')
      expect(answerTo(store, 'rack=a')?.text).toContain('This answer includes broker 3, whose rack is not known.')
    })

    it.each(['broker=1', 'rack=a&accept=only-copy', 'rack=a&force=true'])('allows %s for broker 1 alone', (query) => {
      const decision = decideStop(cluster(onlyOnThird, thirdUnknown).state, new URLSearchParams(query))
      expect(decision).toMatchObject({ answer: { answer: 'yes' }, stop: { brokers: new Set([1]) } })
    })

    it('may stop if that is safe in whichever rack the broker is', () => {
      expect(outcome(cluster({ orders: onlyOnThird.orders }, thirdUnknown), 'rack=a')).toBe('yes')
    })

    it('leaves out a broker that was last seen in another rack', () => {
      const healthy = { orders: [everywhere(1)], logs: [on(3)] }
      const store = cluster(healthy, { brokers: inRacks('a', 'b', 'c'), minIsr: 1 })
        .receives('liveness', oneGone)
        .receives('topology', topology({ topics: onlyOnThird, brokers: thirdUnknown.brokers }))
        .tick(100)
      expect(outcome(store, 'rack=a')).toBe('yes')
    })
  })

  describe('a host, while broker 3 has been down since the start', () => {
    const orders = [everywhere(1, [1, 2])]
    const onlyOnThird = { orders, logs: [{ leader: -1, replicas: [3], offline: [3] }] }
    const withZooKeeperOn = (prefix: string, topics: Parameters<typeof cluster>[0], domain = ''): TestStore => {
      const servers = new Map(
        [follows(), leads(2), follows()].map((server, i) => [`${prefix}${i + 1}${domain}:2181`, server]),
      )
      return cluster(topics, { ...withoutThird, minIsr: 1 })
        .receives('zookeeper', { ...ensemble(), addresses: [...servers.keys()], servers })
        .tick(10)
    }

    it.each(['', '.example.com'])('includes that broker if ZooKeeper runs on kafka1%s beside a broker', (domain) => {
      const store = withZooKeeperOn('kafka', onlyOnThird, domain)
      expect(outcome(store, 'host=kafka3')).toBe('no only-copy')
      expect(answerTo(store, 'host=kafka3')?.text).toContain('This answer includes broker 3, whose host is not known.')
    })

    it('finds a broker with a short name by the full name of the ZooKeeper server beside it', () => {
      const onlyOnSecond = withZooKeeperOn('kafka', { orders, logs: [on(2)] }, '.example.com')
      expect(outcome(onlyOnSecond, 'host=kafka2.example.com')).toBe('no single-replica')
      expect(outcome(onlyOnSecond, 'host=kafka2.other.example.com')).toBe('unknown')
      expect(outcome(withZooKeeperOn('kafka', onlyOnThird, '.example.com'), 'host=kafka2.example.com')).toBe('yes')
    })

    it.each([
      ['its ZooKeeper server alone', 'kafka', onlyOnThird, 'zookeeper=kafka3'],
      ['an accepted risk', 'kafka', onlyOnThird, 'host=kafka3&accept=only-copy'],
      ['the host of another broker', 'kafka', onlyOnThird, 'host=kafka2'],
      ['a stop that is safe with that broker', 'kafka', { orders }, 'host=kafka3'],
      ['ZooKeeper on hosts or in pods of its own', 'zk', onlyOnThird, 'host=zk3'],
    ])('allows %s', (_, prefix, topics, query) => {
      expect(outcome(withZooKeeperOn(prefix, topics), query)).toBe('yes')
    })

    it.each([
      ['a tie-breaker, if the bootstrap servers show every host', 'kafka1 kafka2 tie', 'kafka3', 'yes'],
      ['a tie-breaker, if they do not', 'kafka1 kafka2 tie', undefined, 'no only-copy'],
      ['the only shared host, if it is a bootstrap server', 'zk1 zk2 spare', 'spare', 'no only-copy'],
      ["the only shared host, if it is named like the brokers'", 'zk1 zk2 kafka3', undefined, 'no only-copy'],
      ['a host of its own', 'zk1 zk2 spare', 'kafka3', 'yes'],
      ["a host of its own that is named like the brokers'", 'kafka4 kafka5 kafka6', 'kafka3', 'yes'],
      ['a host of its own in the same series, without bootstrap servers', 'kafka4 kafka5 kafka6', undefined, 'yes'],
      ["the host of that series with the broker's number", 'kafka4 kafka5 kafka3', undefined, 'no only-copy'],
      ['the only host in that series, whatever its number', 'zk1 zk2 kafka7', undefined, 'no only-copy'],
      ['a shared host, if the bootstrap server is its IP address', 'kafka1 kafka2 kafka3', '10.0.0.3', 'no only-copy'],
      ['a host with another name, if the bootstrap server is an alias', 'kafka1 kafka2 spare', 'kfk', 'no only-copy'],
      ['a shared host, if the bootstrap server is outdated', 'kafka1 kafka2 kafka4', 'kafka3', 'no only-copy'],
    ])('answers for ZooKeeper on %s', (_, names, thirdBootstrap, expected) => {
      const hosts = names.split(' ')
      const servers = new Map([follows(), leads(2), follows()].map((server, i) => [`${hosts[i]}:2181`, server]))
      const third = thirdBootstrap === undefined ? [] : [`${thirdBootstrap}:9092`]
      const { state } = cluster(onlyOnThird, { ...withoutThird, minIsr: 1 })
        .receives(
          'liveness',
          liveness({ 1: up(), 2: up(), ...Object.fromEntries(third.map((each) => [each, down()])) }),
        )
        .receives('zookeeper', { ...ensemble(), addresses: [...servers.keys()], servers })
        .tick(10)
      const bootstrapServers = ['kafka1:9092', 'kafka2:9092', ...third]
      const { answer } = decideStop({ ...state, bootstrapServers }, new URLSearchParams(`host=${hosts[2]}`)) ?? {}
      expect([answer?.answer, ...(answer?.reasons ?? []).map(({ reason }) => reason)].join(' ')).toBe(expected)
    })

    it.each([
      ['c', 'kafka', 'yes'],
      ['kafka', 'zk', 'no only-copy'],
    ])('in a migration, with controllers on %s1 to 3 and ZooKeeper on %s1 to 3: %s', (prefix, zookeeper, expected) => {
      const ids = [101, 102, 103]
      const addresses = new Map(ids.map((id) => [id, { host: `${prefix}${id - 100}`, port: 9093 }]))
      const leader = described(ids.map((id) => replica(id, 5_000, 0)))
      const answers = [{ ...leader, quorum: { ...leader.quorum, addresses } }, notLeader, notLeader]
      const controllers = new Map(answers.map((answer, i) => [`${prefix}${i + 1}:9093`, answer]))
      const store = withZooKeeperOn(zookeeper, onlyOnThird)
      store.receives('quorum', { ...kraftQuorum([]), controllers }).tick(10)
      expect(outcome(store, `host=${prefix}3`)).toBe(expected)
    })
  })
})

describe('the only complete copy', () => {
  const lastInSync: PartitionSpec = { leader: -1, replicas: [3, 1], isr: [3], offline: [3] }
  const twoGone = { brokers: [1], states: liveness({ 1: up(), 2: down(), 3: down() }) }
  const withEligible = (eligible: number[], lastKnown: number[] = []): TestStore => {
    const states = liveness({ 1: live, 2: down(), 3: down() })
    const partitions = new Map([['orders', new Map([[0, { eligible, lastKnown, leaderEpoch: 0 }]])]])
    return cluster({ orders: [everywhere(-1, [])] }, { brokers: [1], states }).receives('elr', { partitions })
  }

  it('blocks the stop of a broker that is down, and the answer says to keep its disk', () => {
    const store = cluster({ orders: [lastInSync] }, withoutThird)
    expect(ask(store, 'broker=3')).toMatchInlineSnapshot(
      `"no: Not yet: broker 3 holds a complete copy of orders-0, and no other running broker does. Keep the disk: an empty or a new one loses these records. To proceed anyway: --accept=only-copy."`,
    )
    expect(ask(store, 'broker=3&accept=only-copy')).toMatch(/^yes: Yes\. You accept: .* an empty or a new one loses/)
  })

  it.each<[why: string, () => TestStore, query: string, outcome: string]>([
    ['a running replica that is out of sync', () => cluster({ orders: [lastInSync] }, withoutThird), 'broker=1', 'yes'],
    [
      'a single replica on a broker that is down',
      () => cluster({ logs: [{ leader: -1, replicas: [3], offline: [3] }] }, withoutThird),
      'broker=3&accept=single-replica',
      'no only-copy',
    ],
    [
      'two that hold all complete copies',
      () => cluster({ orders: [everywhere(-1, [2, 3])] }, twoGone),
      'broker=2&broker=3',
      'no only-copy',
    ],
    [
      'one of two brokers with a complete copy, because it could return first with an empty disk',
      () => cluster({ orders: [everywhere(-1, [2, 3])] }, twoGone),
      'broker=2',
      'no only-copy',
    ],
    ['a broker that left the ISR before', () => cluster({ orders: [everywhere(-1, [3])] }, twoGone), 'broker=2', 'yes'],
    ['an eligible leader replica', () => withEligible([3]), 'broker=3', 'no only-copy'],
    ['the last known leader', () => withEligible([], [3]), 'broker=3', 'no only-copy'],
    ['a replica that is not eligible', () => withEligible([3]), 'broker=2', 'yes'],
    [
      'an empty ISR, and no list of eligible replicas',
      () => cluster({ orders: [everywhere(-1, [])] }, twoGone),
      'broker=2',
      'no only-copy',
    ],
    [
      'a running broker that has the copy in an offline log directory',
      () => cluster({ orders: [lastInSync] }),
      'broker=3',
      'no only-copy',
    ],
    ['a total outage', () => totalOutage(), 'broker=3', 'unknown unreachable only-copy'],
    ['a total outage, accepted', () => totalOutage(), 'broker=3&accept=only-copy,unreachable', 'yes'],
    [
      'the copy may be in a hidden topic',
      () => cluster({ orders: [everywhere(1, [1, 2])] }, { ...withoutThird, deniedTopics: ['secret'] }),
      'broker=3',
      'no hidden-topics',
    ],
  ])('%s', (_, store, query, expected) => {
    expect(outcome(store(), query)).toBe(expected)
  })
})

describe('a broker that does not answer and that Kafka lists', () => {
  it.each(['refused', 'timeout'] as const)('may be the sole leader behind a broken path (%s)', (reason) => {
    const states = liveness({ 1: up(), 2: up(), 3: down(reason) })
    const store = cluster({ orders: [{ leader: 3, replicas: [3, 1], isr: [3] }] }, { states, minIsr: 1 })
    expect(outcome(store, 'broker=3')).toBe('unknown unreachable only-copy')
    expect(outcome(store, 'broker=3&accept=only-copy')).toBe('unknown unreachable')
  })

  it('may be what keeps a partition writable', () => {
    expect(outcome(cluster({ orders: [everywhere(1, [1, 3])] }, { states: oneGone }), 'broker=3')).toBe(
      'unknown unreachable',
    )
  })

  it('may stop if that is harmless whether it runs or not', () => {
    expect(outcome(cluster({ orders: [everywhere(1)] }, { states: oneGone }), 'broker=3')).toBe('yes')
  })

  it('could be elected in place of a leader that stops', () => {
    const store = cluster({ orders: [everywhere(2)] }, { states: oneGone, minIsr: 1 })
    expect(outcome(store, 'broker=2')).toBe('unknown unreachable')
  })
})

describe('a member of the ISR that cannot be relied on', () => {
  it('came back after the ISRs were read', () => {
    const store = cluster().pass(1_000)
    store.receives('liveness', liveness({ 1: up(), 2: up(), 3: up({}, store.now.mono) }))
    expect(ask(store, 'broker=2')).toMatchInlineSnapshot(
      `"no: Not yet: orders-0 and 1 more would reject writes. Broker 3 has only just come back."`,
    )
    store.pass(10).receives('topology', topology({ topics: { orders: [everywhere(1), everywhere(2)] } }))
    expect(outcome(store, 'broker=2')).toBe('yes')
  })

  it('answers, and is not registered', () => {
    expect(
      ask(
        cluster({ orders: [everywhere(1)] }, { brokers: [1, 2, 3] }).receives(
          'topology',
          topology({ brokers: [1, 2], topics: { orders: [everywhere(1)] } }),
        ),
        'broker=2',
      ),
    ).toMatchInlineSnapshot(`"no: Not yet: orders-0 would reject writes. Broker 3 is not registered with the cluster."`)
  })
})

describe('min.insync.replicas', () => {
  const readAt = (observedAt: number, minInsyncReplicas = 2, more = {}): Partial<Configs> => ({
    topics: new Map([['orders', { minInsyncReplicas, uncleanElection: false, observedAt, ...more }]]),
  })
  const reread = (store: TestStore, more: Partial<Configs>): TestStore =>
    store
      .receives('topology', topology({ topics: { orders: [everywhere(1), everywhere(2)] } }))
      .receives('liveness', allUp)
      .receives('reassignments', { access: 'granted', partitions: [] })
      .receives('zookeeper', ensemble(follows(), leads(2), follows()))
      .receives('configs', configs({}, more))

  it('is the highest value among the remaining brokers', () => {
    const settings = readAt(Infinity, 1, { inheritsMinIsr: true })
    const brokerSettings = {
      1: { 'min.insync.replicas': '1' },
      2: { 'min.insync.replicas': '1' },
      3: { 'min.insync.replicas': '2' },
    }
    const store = cluster({ orders: [on(2, 3)] }, { settings, brokerSettings })
    expect(outcome(store, 'broker=2')).toBe('no strict-min-isr')
    expect(outcome(store, 'broker=3')).toBe('yes')
  })

  it('may be stale for a query, but not for a turn', () => {
    const store = cluster()
    const old = readAt(store.now.mono)
    reread(store.pass(240_000), old)
    expect(answerTo(store, 'broker=2')).toMatchObject({ answer: 'yes', isProvisional: true })
    expect(ask(store, 'broker=2')).toContain('4 min ago')
    expect(take(store, 'broker=2')).toMatchObject({ answer: 'unknown', isProvisional: true, canWait: true })
    reread(store, readAt(store.now.mono))
    expect(take(store, 'broker=2')?.answer).toBe('yes')
    expect(take(store, 'broker=2')?.isProvisional).toBeUndefined()
  })

  it('makes a no provisional until it was read again', () => {
    const store = cluster(undefined, { minIsr: 3 })
    expect(answerTo(store, 'broker=2')).toMatchObject({ answer: 'no', isProvisional: true })
    expect(take(store, 'broker=2')?.isProvisional).toBeUndefined()
  })

  it('names the ACL that it needs', () => {
    const settings = { ...readAt(Infinity, 2, { minInsyncReplicas: undefined }), deniedTopics: new Set(['orders']) }
    const answer = answerTo(cluster(undefined, { settings }), 'broker=2')
    expect(answer).toMatchObject({ answer: 'unknown', canWait: false })
    expect(premise(answer, 'min-isr')).toMatchObject({
      status: 'unknown',
      todo: grantAdvice('DescribeConfigs on the topics'),
    })
    expect(answer?.text).toContain('--force')
  })

  it('is not needed for partitions that have one replica', () => {
    const settings = readAt(Infinity, 1, { minInsyncReplicas: undefined })
    expect(take(cluster({ orders: [on(2)] }, { settings }), 'broker=2&accept=single-replica')?.answer).toBe('yes')
  })

  it('a turn needs ISRs that were read for it', () => {
    expect(premise(take(cluster().tick(3_000), 'broker=2'), 'metadata')?.status).toBe('unknown')
  })
})

describe('may-stop does not block a restart that would end an outage', () => {
  const withOffline = (isr: readonly number[], ...offline: readonly number[]): PartitionSpec => ({
    ...everywhere(1, isr),
    offline,
  })
  const failedDisks = (store: TestStore, ...ids: readonly number[]): TestStore => {
    const failed = {
      path: '/second',
      isOnline: false,
      sizeBytes: undefined,
      totalBytes: undefined,
      usableBytes: undefined,
    }
    const directories = [{ ...failed, path: '/first', isOnline: true }, failed]
    return store.receives('disks', { brokers: new Map(ids.map((id) => [id, directories])) }).tick(10)
  }

  it('two brokers have the same partition in an offline directory', () => {
    const store = cluster({ orders: [withOffline([1], 2, 3), everywhere(1)] })
    expect([outcome(store, 'broker=2'), outcome(store, 'broker=3')]).toEqual(['yes', 'yes'])
    expect(ask(store, 'broker=2')).toMatchInlineSnapshot(`"yes: Yes. This stop makes nothing worse."`)
    expect(ask(store, 'broker=1')).toMatchInlineSnapshot(
      `"no: Not yet: orders-0 would have no leader. Brokers 2 and 3 have offline replicas."`,
    )
  })

  it('each of two brokers is needed for a partition that the other has offline', () => {
    const store = cluster({ orders: [withOffline([1, 3], 2), withOffline([1, 2], 3)] })
    expect(outcome(store, 'broker=2')).toBe('no offline-replicas')
    expect(outcome(store, 'broker=2&accept=offline-replicas')).toBe('yes')
    expect(outcome(store, 'broker=1')).toBe('no unwritable')
    expect(outcome(failedDisks(store, 2, 3), 'broker=2')).toBe('yes')
    expect(ask(store, 'broker=2')).toMatchInlineSnapshot(
      `"yes: Yes. The next steps recommend this restart, although orders-1 would reject writes during the restart, because other replicas are in offline log directories."`,
    )
    expect(outcome(store, 'broker=2&broker=3')).toBe('no unwritable')
    store.store.setTurns([turnFor({ brokers: [2] }, store.now)])
    expect(outcome(store, 'broker=3')).toMatch(/^no/)
  })

  it('a restart that the next steps ask for needs nothing accepted for single replicas, unless one is in the failed directory', () => {
    const orders = [withOffline([1, 3], 2)]
    expect(ask(failedDisks(cluster({ orders, logs: [on(2)] }), 2), 'broker=2')).toMatchInlineSnapshot(
      `"yes: Yes. The next steps recommend this restart, although logs-0 has no other replica."`,
    )
    const logs = [{ leader: -1, replicas: [2], offline: [2] }]
    expect(outcome(failedDisks(cluster({ orders, logs }), 2), 'broker=2')).toBe('no only-copy')
  })

  it('each of two brokers is the last in-sync replica of a partition that the other has offline', () => {
    const orders = [
      { leader: 3, replicas: [2, 3], isr: [3], offline: [2] },
      { leader: 2, replicas: [2, 3], isr: [2], offline: [3] },
    ]
    expect(outcome(cluster({ orders }), 'broker=2')).toBe('no only-copy')
  })

  it('a replica of a partition under min ISR may stop only if it is known not to catch up', () => {
    const topics = { orders: [everywhere(1, [1])] }
    const store = cluster(topics)
    const lags = (end: number) =>
      store
        .pass(1_000)
        .receives('topology', store.state.history.topology)
        .receives('liveness', store.state.history.liveness)
        .receives('replicas', replicaEnds(store.state.history.topology ?? topology(), { 1: [1_000], 3: [end] }))
    expect(outcome(lags(100), 'broker=3')).toBe('no unwritable')
    for (let i = 0; i < 30; i++) lags(100)
    expect(ask(lags(100), 'broker=3')).toMatchInlineSnapshot(`"yes: Yes. This stop makes nothing worse."`)
    expect(ask(lags(500), 'broker=3')).toMatchInlineSnapshot(
      `"no: Not yet: orders-0 rejects writes until broker 3 has caught up."`,
    )
  })

  it('a partition that never takes writes with acks=all is no objection', () => {
    const strict = new Map(
      [1, 2, 3].map((id) => [id, { values: new Map<string, string>(), isStrict: true, observedAt: Infinity }]),
    )
    expect(outcome(cluster({ orders: [on(1, 2)] }, { minIsr: 3, settings: { brokers: strict } }), 'broker=2')).toBe(
      'yes',
    )
  })
})

describe('ZooKeeper', () => {
  const watching = (...servers: readonly EnsembleServer[]): TestStore =>
    cluster()
      .receives('zookeeper', ensemble(...servers))
      .tick(10)

  it.each<[why: string, readonly EnsembleServer[], query: string, outcome: string]>([
    ['one of three', [follows(), leads(2), follows()], 'host=zk1', 'yes'],
    ['two of three', [follows(), leads(2), follows()], 'zookeeper=zk1&zookeeper=zk2', 'no quorum'],
    ['the second of three', [follows(), leads(1), dead()], 'zookeeper=zk1', 'no quorum'],
    ['the one that is down', [follows(), leads(1), dead()], 'zookeeper=zk3:2181', 'yes'],
    [
      'a server that only the exporter cannot reach still votes',
      [follows(), leads(2), dead()],
      'zookeeper=zk1&zookeeper=zk3',
      'no quorum',
    ],
    ['during an election', [notServing, notServing, notServing], 'zookeeper=zk1', 'unknown unproven-quorum'],
  ])('%s', (_, servers, query, expected) => {
    expect(outcome(watching(...servers), query)).toBe(expected)
  })

  it('does not count on a server that has just stopped responding, although the leader still counts it', () => {
    const store = cluster()
    const hung = { ...follows(), silentSince: store.now.mono }
    const poll = (server: EnsembleServer) => store.receives('zookeeper', ensemble(server, leads(2), follows()))
    expect(ask(poll(hung), 'zookeeper=zk3')).toContain(
      'unknown: Not known: another server of ZooKeeper has just stopped',
    )
    expect(outcome(store, 'zookeeper=zk1')).toBe('yes')
    expect(outcome(poll({ ...dead(), silentSince: store.now.mono - 15_000 }), 'zookeeper=zk3')).toBe('yes')
  })

  it('does not count on a slow server, because a hang of it would be detected late', () => {
    const store = watching({ ...follows(), slowMs: 5_000 }, leads(2), follows())
    expect(answerTo(store, 'zookeeper=zk3')?.answer).toBe('unknown')
    expect(outcome(store, 'zookeeper=zk1')).toBe('yes')
  })

  it('says that the election ports are not checked, for the leader alone', () => {
    const store = watching(follows(), leads(2), follows())
    const leader = answerTo(store, 'zookeeper=zk2')
    expect(leader?.answer).toBe('yes')
    expect(premise(leader, 'election')?.todo).toContain('Restart the leader last')
    expect(premise(answerTo(store, 'zookeeper=zk1'), 'election')).toBeUndefined()
  })

  it('does not take the quorum for lost if no server at all responds, because only the exporter may be cut off', () => {
    const store = watching(dead(), leads(1), follows()).receives('zookeeper', ensemble(dead(), dead(), dead()))
    expect(outcome(store, 'zookeeper=zk2')).toBe('yes')
    store.receives('liveness', liveness({ 1: down(), 2: down(), 3: down() }))
    expect(ask(store, 'zookeeper=zk2')).toMatchInlineSnapshot(
      `"unknown: Not known: no server responds to the exporter, so it is not known which servers of ZooKeeper are voting. They may still be running: check from another host. To proceed anyway: --accept=unreachable."`,
    )
    expect(outcome(store, 'zookeeper=zk2&accept=unreachable')).toBe('yes')
  })

  it('without a quorum only the servers that are down may stop', () => {
    const store = watching(follows(), leads(2), follows()).receives('zookeeper', ensemble(dead(), dead(), notServing))
    expect(ask(store, 'zookeeper=zk1')).toMatchInlineSnapshot(`"yes: Yes. This stop makes nothing worse."`)
    expect(outcome(store, 'zookeeper=zk3')).toBe('no quorum')
    expect(outcome(store, 'broker=2')).toBe('no no-failover')
  })

  it('if it is not watched, reading topic configs proves its quorum', () => {
    const store = cluster()
    const topics = new Map([['orders', { minInsyncReplicas: 2, uncleanElection: false, observedAt: store.now.mono }]])
    expect(take(store.receives('configs', configs({}, { topics })), 'broker=2')?.answer).toBe('yes')
    store.pass(1_000).receives('configs', configs({}, { topics, unansweredSince: store.now.mono }))
    const answer = answerTo(store, 'broker=2')
    expect(answer).toMatchObject({ answer: 'unknown', accept: ['unproven-quorum'] })
    expect(premise(answer, 'failover')?.todo).toContain('--zookeeper.server')
    expect(stoppableBrokers(store.state).size).toBe(0)
  })

  it('a broker without replicas needs the quorum, too, unless nothing could ever prove it', () => {
    const store = cluster({ orders: [on(2, 3)] })
    const read = { minInsyncReplicas: 1, uncleanElection: false, observedAt: store.now.mono }
    const topics = new Map([['orders', read]])
    store.pass(1_000).receives('configs', configs({}, { topics, unansweredSince: store.now.mono }))
    expect(outcome(store, 'broker=1')).toBe('unknown unproven-quorum')
    store.receives('configs', configs({}, { topics, deniedTopics: new Set(['orders']) }))
    expect(outcome(store, 'broker=1')).toBe('yes')
  })

  it("a server that is the only one in a broker's zookeeper.connect", () => {
    const all = { 'zookeeper.connect': 'zk1:2181,zk2:2181,zk3:2181/kafka' }
    const brokerSettings = { 1: { 'zookeeper.connect': 'zk1:2181/kafka' }, 2: all, 3: all }
    const store = cluster(undefined, { brokerSettings }).receives('zookeeper', ensemble(follows(), leads(2), follows()))
    expect(ask(store, 'zookeeper=zk1')).toMatchInlineSnapshot(
      `"no: No: broker 1 would be cut off from ZooKeeper: its zookeeper.connect lists no other server that is serving. List every server in zookeeper.connect. To proceed anyway: --accept=cut-off."`,
    )
    expect(ask(store, 'zookeeper=zk2')).toMatchInlineSnapshot(`"yes: Yes. The other servers keep their majority."`)
    expect(outcome(store, 'zookeeper=zk1&broker=1')).toBe('yes')
  })

  it('waiting cannot help two of three, but it can help one while another is down', () => {
    const two = answerTo(watching(leads(2), follows(), follows()), 'zookeeper=zk1&zookeeper=zk2')
    expect(two).toMatchObject({ answer: 'no', reasons: [{ reason: 'quorum' }], canWait: false })
    expect(answerTo(watching(leads(1), follows(), dead()), 'zookeeper=zk1')).toMatchObject({
      answer: 'no',
      canWait: true,
    })
  })

  it('a plain majority is assumed only for a complete ensemble if weights cannot be read', () => {
    const complete = watching(leads(4), follows(), follows(), follows(), follows())
    expect(premise(answerTo(complete, 'zookeeper=zk2'), 'majority')?.status).toBe('assumed')
    const degraded = ensemble(leads(3), follows(), follows(), follows(), dead())
    expect(outcome(complete.receives('zookeeper', degraded), 'zookeeper=zk2')).toBe('unknown unproven-quorum')
    complete.receives('zookeeper', { ...degraded, memberships: new Map([['zk1:2181', membership(5)]]) })
    expect(outcome(complete, 'zookeeper=zk2')).toBe('yes')
  })

  describe('with weighted groups', () => {
    const all = [leads(5), follows(), follows(), follows(), follows(), follows()]
    const thirdSiteDown = [leads(4), follows(), follows(), follows(), follows(), dead()]
    const unseenFollower = [leads(4), follows(), follows(), dead('timeout'), dead('timeout'), follows()]
    const answerWith = (servers: readonly EnsembleServer[], query: string): StopAnswer | undefined => {
      const memberships = new Map([['zk1:2181', threeSites]])
      const store = cluster().receives('zookeeper', { ...ensemble(...servers), memberships })
      return answerTo(store.tick(10), query)
    }

    const allowed = { answer: 'yes' }
    const no = (canWait: boolean) => ({ answer: 'no', reasons: [{ reason: 'quorum' }], canWait })

    it.each<[why: string, readonly EnsembleServer[], query: string, answer: object]>([
      ['a whole site', all, 'zookeeper=zk1&zookeeper=zk2&zookeeper=zk3', allowed],
      ['two of six servers that cost two groups', all, 'zookeeper=zk4&zookeeper=zk6', no(false)],
      ['the heavy voter while a site is down', thirdSiteDown, 'zookeeper=zk4', no(true)],
      ['the light voter while a site is down', thirdSiteDown, 'zookeeper=zk5', allowed],
      ['the server that is down', thirdSiteDown, 'zookeeper=zk6', allowed],
    ])('%s', (_, servers, query, answer) => {
      expect(answerWith(servers, query)).toMatchObject(answer)
    })

    it.each(['zk6', 'zk4'])('unknown for %s while it is not known which voters follow', (host) => {
      expect(answerWith(unseenFollower, `zookeeper=${host}`)?.answer).toBe('unknown')
    })
  })

  it.each(['host=fd00::1', 'host=[fd00::1]', 'zookeeper=fd00::1', 'zookeeper=[fd00::1]'])('IPv6: %s', (query) => {
    const servers = new Map([follows(), leads(1), dead()].map((candidate, i) => [`[fd00::${i + 1}]:2181`, candidate]))
    const store = cluster().receives('zookeeper', { ...ensemble(), addresses: [...servers.keys()], servers })
    expect(answerTo(store.tick(10), query)).toMatchObject({
      answer: 'no',
      reasons: [{ reason: 'quorum' }],
      canWait: true,
    })
  })
})

describe('KRaft', () => {
  const voters = (...ids: readonly number[]) => described(ids.map((id) => replica(id, 5_000, 100)))
  const withQuorum = (quorum: KraftQuorum, topics = { orders: [everywhere(1)] }, more = {}): TestStore =>
    cluster(topics, { states: kraftUp, minIsr: 1, ...more })
      .receives('quorum', quorum)
      .tick(10)
  const combined = kraftQuorum([], voters(1, 2, 3))

  it.each(['broker=2', 'controller=2', 'controller=kafka2', 'host=kafka2'])(
    'a combined node is one process: %s',
    (query) => {
      const store = withQuorum(combined, { orders: [on(2)] })
      expect(outcome(store, query)).toBe('no single-replica')
      const stop = decideStop(store.state, new URLSearchParams(query))?.stop
      expect(stop).toMatchObject({ brokers: new Set([2]), controllers: new Set(['2']) })
    },
  )

  it('a broker that votes takes part of the quorum with it, and is counted once', () => {
    const store = withQuorum(combined)
    expect(outcome(store, 'broker=2&controller=2')).toBe('yes')
    expect(answerTo(store, 'broker=2&broker=3')).toMatchObject({
      answer: 'no',
      reasons: [{ reason: 'quorum' }],
      canWait: false,
    })
  })

  it('a voter that fetches and is far behind does not count', () => {
    const store = withQuorum(
      kraftQuorum([], described([replica(101, 905_000, 0), replica(102, 905_000, 100), replica(103, 5_000, 100)])),
    )
    expect(ask(store, 'controller=102')).toMatchInlineSnapshot(
      `"no: Not yet: the controller quorum would lose its majority, as voter 103 has not caught up."`,
    )
    expect(outcome(store, 'controller=103')).toBe('yes')
  })

  it('right after an election no follower is known to be dispensable', () => {
    const store = withQuorum(kraftQuorum([], described([replica(101, 5_000, 0), replica(102, -1), replica(103, -1)])))
    expect(outcome(store, 'controller=102')).toBe('unknown unproven-quorum')
  })

  it('before Kafka 3.3 the answer is unknown for a controller, unless the exporter reaches each one', () => {
    const withoutTimes = described([101, 102, 103].map((id) => replica(id, 5_000)))
    const store = withQuorum(kraftQuorum([], withoutTimes))
    expect(ask(store, 'controller=102')).toMatch(/^unknown: .*--kafka\.controller.*--accept=unproven-quorum/)
    expect(outcome(store, 'broker=2')).toBe('yes')
    expect(premise(answerTo(store, 'broker=2'), 'failover')?.status).toBe('assumed')
    store.receives('quorum', kraftQuorum([withoutTimes, notLeader, notLeader])).tick(10)
    expect(outcome(store, 'controller=102')).toBe('yes')
  })

  it('a controller, by the host that only --kafka.controller has', () => {
    expect(outcome(kraft(), 'host=c2')).toBe('yes')
    expect(outcome(kraft(), 'host=c2&host=c3')).toBe('no quorum')
  })

  it('a controller that only the exporter cannot reach still votes', () => {
    const store = kraft()
    store.receives('quorum', kraftQuorum([notLeader, voters(3_001, 3_000, 3_002), silent(store.now.mono, 'refused')]))
    expect(outcome(store, 'host=c1&host=c3')).toBe('no quorum')
  })

  it('without a quorum a controller that is down may stop', () => {
    const store = kraft().pass(500)
    const gone = silent(store.now.mono, 'refused')
    store.receives('quorum', kraftQuorum([notLeader, gone, gone])).tick(500)
    expect([outcome(store, 'host=c1'), outcome(store, 'host=c2')]).toEqual(['no quorum', 'yes'])
  })

  describe('without Describe on the cluster', () => {
    const refused = kraftQuorum([], { kind: 'refused', detail: 'error 31' })

    it('one broker of a complete cluster may stop, and the ACL is named', () => {
      const answer = take(withQuorum(refused), 'broker=2')
      expect(answer?.answer).toBe('yes')
      expect(premise(answer, 'failover')).toMatchObject({
        status: 'assumed',
        todo: `An ACL may be missing. ${grantAdvice('Describe on the cluster')}`,
      })
    })

    it('the quorum is not assumed while Kafka keeps a broker that does not answer', () => {
      const broker = { 'process.roles': 'broker' }
      const more = {
        states: liveness({ 1: live, 2: live, 3: down() }),
        brokerSettings: { 1: broker, 2: broker, 3: broker },
      }
      const answer = take(withQuorum(refused, { orders: [on(1, 2), on(3, 1)] }, more), 'broker=2')
      expect(answer).toMatchObject({ answer: 'unknown', canWait: true, accept: ['unproven-quorum'] })
    })

    it('two of three may be voters', () => {
      expect(outcome(withQuorum(refused), 'broker=2&broker=3')).toBe('unknown unproven-quorum')
      const roles = { 'process.roles': 'broker' }
      const brokerSettings = { 1: roles, 2: roles, 3: roles }
      expect(outcome(withQuorum(refused, undefined, { brokerSettings }), 'broker=2&broker=3')).toBe('yes')
    })

    it('a request without a response does not count as denied', () => {
      const store = withQuorum(refused)
      expect(outcome(store.receives('quorum', kraftQuorum([], silent(store.now.mono))), 'broker=2')).not.toBe('yes')
    })
  })
})

describe('turns', () => {
  const holding = (store: TestStore, servers: Parameters<typeof turnFor>[0]): TestStore => {
    store.store.setTurns([turnFor(servers, store.now)])
    return store
  }

  it('name their holder, and show in kafka_ha_broker_stop_allowed', () => {
    const store = cluster()
    expect([...stoppableBrokers(store.state).values()]).toEqual([true, true, true])
    holding(store, { brokers: [2] })
    expect(ask(store, 'broker=3')).toMatchInlineSnapshot(
      `"no: Not yet: a turn (restart lock) is held for broker 2, and the two stops must not overlap. Held: broker 2 by ops@admin-1 until 2026-11-22T12:05:00Z. If a turn was abandoned, release it with may-stop --release SERVER."`,
    )
    expect(outcome(store, 'broker=2')).toBe('yes')
    expect([...stoppableBrokers(store.state).values()]).toEqual([false, true, false])
  })

  it('a reason that one caller accepted does not block the next caller', () => {
    expect(outcome(holding(cluster({ logs: [on(2)] }, { minIsr: 1 }), { brokers: [2] }), 'broker=3')).toBe('yes')
  })

  it('two callers that accept strict-min-isr cannot stop all replicas', () => {
    const store = holding(cluster({ orders: [on(2, 3)] }), { brokers: [2] })
    expect(outcome(store, 'broker=3&accept=strict-min-isr')).toBe('no turn')
  })

  it("a combined node's turn holds under its other name", () => {
    const quorum = kraftQuorum([], described([1, 2, 3].map((id) => replica(id, 5_000, 100))))
    const store = cluster(undefined, { states: kraftUp, minIsr: 1 }).receives('quorum', quorum)
    expect(outcome(holding(store, { controllers: ['2'] }), 'broker=3')).toBe('no turn')
  })

  it('a broker waits for the turn of a standalone ZooKeeper server', () => {
    const store = cluster().receives('zookeeper', ensemble({ ...leads(), state: 'standalone' }))
    expect(outcome(store, 'zookeeper=zk1')).toBe('no small-quorum')
    expect(outcome(holding(store, { zookeepers: ['zk1:2181'] }), 'broker=2')).toBe('no turn')
  })
})

describe('force', () => {
  const behind = () => cluster({ orders: [everywhere(1, [1, 2])] })

  it('is a yes that says what it will cost', () => {
    expect(decideStop(behind().state, new URLSearchParams('broker=2&force=true'))).toMatchObject({
      isForced: true,
      stop: { brokers: new Set([2]) },
      answer: {
        answer: 'yes',
        isForced: true,
        text: expect.stringMatching(/^Forced, although orders-0 /) as string,
        reasons: [{ reason: 'unwritable', isAccepted: false }],
      },
    })
  })

  it('does not mark a stop as forced that is allowed anyway', () => {
    expect(decideStop(cluster().state, new URLSearchParams('broker=2&force=true'))?.isForced).toBe(false)
  })

  it.each(['broker=2&force=false', 'broker=2&force=No', 'broker=2&force=0', 'broker=2&force=', 'broker=7&force=true'])(
    'does not apply to %s',
    (query) => {
      expect(answerTo(behind(), query)?.answer).not.toBe('yes')
    },
  )
})

describe('whether a server runs on a host', () => {
  it.each<[string, () => TestStore, boolean | undefined]>([
    ['no', () => cluster(), false],
    ['unknown before any source has reported', () => beforeAnything(), undefined],
    ['unknown while ZooKeeper has not reported', () => cluster().receives('zookeeper', undefined), undefined],
    ['no, as each controller was given by address', () => kraft(), false],
    [
      'unknown if a controller is not in --kafka.controller',
      () => {
        const voters = described([1, 2, 3_000].map((id) => replica(id, 5_000, 100)))
        return kraft().receives('quorum', kraftQuorum([], voters)).tick(10)
      },
      undefined,
    ],
    ['no in a total outage, because all servers were known before', () => totalOutage().tick(60_000), false],
  ])('%s', (_, store, expected) => {
    expect(runsServer(store().state, 'kafka-ui')).toBe(expected)
  })

  it('yes, also if it is known by a longer name', () => {
    const brokers = [1, 2, 3].map((id) => ({ id, host: `kafka-${id}.kafka-headless.kafka.svc`, port: 9092 }))
    const { state } = cluster(undefined, { brokers })
    expect(['kafka-1', 'kafka-1.kafka-headless.kafka.svc', 'kafka'].map((host) => runsServer(state, host))).toEqual([
      true,
      true,
      false,
    ])
  })
})
