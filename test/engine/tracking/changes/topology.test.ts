import { describe, expect, it } from 'vitest'
import type { Disks } from '../../../../src/model/facts/disks.ts'
import type { KraftQuorum, QuorumReplica } from '../../../../src/model/facts/kraft.ts'
import type { Membership } from '../../../../src/model/facts/zookeeper.ts'
import { ensemble, follows, leads } from '../../../../testbed/scenes/coordinators.ts'
import { down, liveness, topology, up, type TopologySpec } from '../../../../testbed/scenes/facts.ts'
import { on, topics, Watch } from './watch.ts'

const play = (polls: readonly TopologySpec[]): Watch => polls.reduce((watch, poll) => watch.metadata(poll), new Watch())
const a = { topics: topics('a') }
const ab = { topics: topics('a', 'b') }
const repeated = (poll: TopologySpec, length = 5): TopologySpec[] => Array.from({ length }, () => poll)

describe('topics', () => {
  it.each<[why: string, polls: TopologySpec[], texts: string[]]>([
    ['the first polls', [ab, ab], []],
    ['a new topic', [a, ab], ['Topic b was created, with 1 partition']],
    ["Kafka's own new topic", [a, { topics: topics('a', '__consumer_offsets') }], []],
    ['a deleted topic', [ab, a, a, a], ['Topic b was deleted']],
    ['one incomplete response', [ab, a, ab, ab], []],
    ['a new ACL', [{ ...a, deniedTopics: ['any'] }, ab], []],
    [
      'an ACL that is revoked, forgotten and granted again',
      [ab, ...repeated({ ...a, deniedTopics: ['b'] }), a, ab],
      [],
    ],
    ['another cluster', [ab, ...repeated({ topics: topics('x'), brokers: [7], clusterId: 'other' })], []],
    [
      'more partitions',
      [a, { topics: { a: [on(1, 2, 3), on(2, 3, 1)] } }],
      ['The number of partitions of topic a grew from 1 to 2'],
    ],
    ['a topic whose partitions are listed late', [{ topics: { a: [] } }, a], []],
    ['a failover', [a, { brokers: [2, 3], topics: { a: [{ leader: 2, replicas: [1, 2, 3], isr: [2, 3] }] } }, a], []],
    [
      'a reassignment in two batches',
      [
        [on(1, 2), on(1, 2)],
        [on(3, 2, 1), on(1, 2)],
        [on(3, 2), on(3, 2, 1)],
        [on(3, 2), on(3, 2)],
      ].map((partitions) => ({ topics: { a: partitions } })),
      [
        'A reassignment added replicas on broker 3 to 2 partitions of topic a',
        'A reassignment removed replicas on broker 1 from 2 partitions of topic a',
      ],
    ],
    [
      'another preferred leader',
      [a, { topics: { a: [on(2, 1, 3)] } }],
      ['A reassignment changed the preferred leader of 1 partition of topic a'],
    ],
  ])('%s', (_, polls, texts) => {
    expect(play(polls).texts).toEqual(texts)
  })

  it('dates a deletion by the poll that first missed the topic', () => {
    expect(play([ab, a, a]).changes).toMatchObject([
      { from: '2026-11-22T12:00:05.000Z', until: '2026-11-22T12:00:10.000Z' },
    ])
  })

  it("leaves out the canary's topic", () => {
    const watch = new Watch()
    watch.store.store.reconfigure({ bootstrapServers: [], brokerRetentionMs: 0, canaryTopic: 'b' })
    expect(watch.metadata(a).metadata(ab).texts).toEqual([])
  })
})

const four = { ...a, brokers: [1, 2, 3, 4] }

describe('brokers', () => {
  it.each<[why: string, polls: TopologySpec[], texts: string[]]>([
    ['a new broker', [a, four], ['Broker 4 joined the cluster']],
    ['one that has left', [four, ...repeated(a)], ['Broker 4 left the cluster, with no replicas']],
    ['one without replicas that restarts quickly', [four, a, four], []],
    ['one that may have replicas of a hidden topic', [four, ...repeated({ ...a, deniedTopics: ['x'] }), four], []],
    ['one that is down at the start', [...repeated({ ...a, brokers: [1, 2] }), a], []],
  ])('%s', (_, polls, texts) => {
    expect(play(polls).texts).toEqual(texts)
  })

  const withFenced = (watch: Watch, spec: TopologySpec, fenced: readonly number[] | undefined): Watch => {
    for (let i = 0; i < 5; i++)
      watch.poll('quorum', { controllers: new Map(), fenced: fenced && new Set(fenced) }, 0).metadata(spec)
    return watch
  }

  it('distinguishes a fenced broker from an unregistered one', () => {
    const watch = withFenced(withFenced(withFenced(new Watch(), four, []), a, [4]), a, undefined)
    expect(watch.texts).toEqual([])
    for (let i = 0; i < 3; i++) withFenced(watch, a, [])
    expect(watch.texts).toEqual(['Broker 4 was unregistered'])
  })

  it("waits for a slow broker's list of fenced brokers", () => {
    const watch = withFenced(withFenced(withFenced(new Watch(), four, []), a, []), a, [4])
    expect(watch.texts).toEqual([])
  })

  it('takes a broker that was fenced at the start as known, and one that registers later as new', () => {
    const watch = withFenced(withFenced(withFenced(new Watch(), a, [4]), four, []), four, [5])
    expect(withFenced(watch, { ...a, brokers: [1, 2, 3, 4, 5] }, []).texts).toEqual(['Broker 5 joined the cluster'])
  })
})

describe('disks', () => {
  const { partitions } = topology(a)
  /** Broker 2 holds `bytes`, and the leader `ofLeader`. */
  const disks = (bytes: number, ofLeader = 4_096, more: Partial<Disks> = {}): Disks => ({
    brokers: new Map([[2, [{ path: '/d', isOnline: true, sizeBytes: bytes, totalBytes: 9e9, usableBytes: 8e9 }]]]),
    sizes: {
      layout: partitions.layout,
      topicBytes: Float64Array.of(2 * ofLeader + bytes),
      partitionBytes: Float64Array.of(ofLeader),
      replicas: { partitions, bytes: Float64Array.of(ofLeader, bytes, ofLeader) },
    },
    ...more,
  })
  const probe = (watch: Watch, isUp: boolean): Watch =>
    watch.poll('liveness', liveness({ 1: up(), 2: isUp ? up() : down(), 3: up() }), 1_000).metadata(a)
  const measured = (): Watch => probe(new Watch(), true).poll('disks', disks(4_096), 0)
  const restarted = (): Watch => probe(probe(measured(), false), true)

  it('records a broker that returns without its data, once', () => {
    expect(restarted().poll('disks', disks(100), 0).poll('disks', disks(10), 0).texts).toEqual([
      'Broker 2 came back with an empty or nearly empty disk: it holds 100 bytes, and held 4 KiB',
    ])
  })

  it.each<[why: string, watch: () => Watch, after: Disks]>([
    ['returns with its data', restarted, disks(4_000, 90_000)],
    ['returns after retention has emptied all replicas', restarted, disks(100, 100)],
    ['shrinks without a restart', measured, disks(100)],
  ])('records nothing for a broker that %s', (_, watch, after) => {
    expect(watch().poll('disks', after, 0).texts).toEqual([])
  })

  it('records a cordon and its end, but not a poll that lacks the broker', () => {
    const cordoned = disks(4_096, 4_096, { cordoned: new Set([2]) })
    const polls = [cordoned, { brokers: new Map() }, { brokers: new Map([[2, []]]) }, cordoned, disks(4_096)]
    expect(polls.reduce((watch, poll) => watch.poll('disks', poll), measured()).texts).toEqual([
      'Broker 2 was cordoned',
      'Broker 2 was uncordoned',
    ])
  })
})

describe('KRaft', () => {
  const replica = (id: number, directoryId = 'first', agoMs = 0): QuorumReplica => ({
    id,
    directoryId,
    logEndOffset: 9,
    lastFetchMs: 1e6 - agoMs,
  })
  const voters = [101, 102, 103].map((id) => replica(id))
  const quorum = (all = voters, observers = [replica(1)], metadataVersion = '4.3-IV0'): KraftQuorum => ({
    controllers: new Map(),
    broker: { kind: 'described', quorum: { leaderId: 101, leaderEpoch: 1, highWatermark: 9, voters: all, observers } },
    metadataVersion,
  })
  const stale = replica(103, 'first', 60_000)

  it.each<[why: string, polls: KraftQuorum[], texts: string[]]>([
    ['a lost quorum', [{ controllers: new Map(), broker: { kind: 'not_leader' } }, quorum()], []],
    ['a voter and an observer that are down', [quorum([...voters.slice(0, 2), stale], []), quorum()], []],
    [
      'a replaced voter',
      [quorum([...voters, replica(104)]), quorum([...voters.slice(0, 2), replica(104)])],
      ['Controller 104 was added to the voters', 'Controller 103 was removed from the voters'],
    ],
    [
      "a broker's new disk, while the old one is still listed",
      [quorum(voters, [replica(1, 'second'), replica(1, 'first', 500)]), quorum(voters, [replica(1, 'second')])],
      ['Broker 1 came back with an empty disk (a new directory id)'],
    ],
    [
      "a controller's new disk",
      [quorum([...voters.slice(0, 2), stale], [replica(103, 'second')])],
      ['Controller 103 came back with an empty disk (a new directory id)'],
    ],
    [
      'a finalized upgrade',
      [quorum(voters, [], '4.4-IV2')],
      ['Config metadata.version of the cluster changed from 4.3-IV0 to 4.4-IV2'],
    ],
  ])('%s', (_, polls, texts) => {
    const watch = new Watch().metadata(a)
    for (const poll of [quorum(), ...polls]) watch.poll('quorum', poll)
    expect(watch.texts).toEqual(texts)
  })
})

describe('ZooKeeper', () => {
  const list = (ids: readonly number[], version?: bigint): Membership => ({
    members: ids.map((id) => ({ id, role: 'participant', host: `zk${id}`, client: undefined })),
    version,
  })
  const [three, withFourth] = [list([1, 2, 3]), list([1, 2, 3, 4])]
  const poll = (watch: Watch, lists: readonly Membership[], version = '3.8.4-abc'): Watch => {
    const servers = ensemble(leads(), { ...follows(), id: 2, version }, follows())
    const memberships = new Map(lists.map((each, i) => [servers.addresses[i] ?? '', each]))
    return watch.poll('zookeeper', { ...servers, memberships })
  }
  const started = (): Watch => poll(new Watch().metadata(a), [three, three, three])

  it('records a new voter once most servers list it, or at once after a reconfig', () => {
    expect(poll(started(), [withFourth, three, three]).texts).toEqual([])
    const added = ['ZooKeeper server 4 was added to the voters']
    expect(poll(started(), [withFourth, withFourth, three]).texts).toEqual(added)
    expect(poll(started(), [list([1, 2, 3, 4], 7n)]).texts).toEqual(added)
  })

  it('records an upgrade with both versions', () => {
    expect(poll(started(), [three], '3.10.0-def').texts).toEqual([
      'ZooKeeper server 2 was upgraded from 3.8.4 to 3.10.0',
    ])
  })
})
