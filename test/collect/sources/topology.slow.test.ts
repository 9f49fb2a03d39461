import { describe, expect, it, onTestFinished } from 'vitest'
import type { Liveness } from '../../../src/model/facts/liveness.ts'
import type { Topology } from '../../../src/model/facts/topology.ts'
import type { View } from '../../../src/model/view.ts'
import { TopologySource } from '../../../src/collect/sources/topology.ts'
import { waitUntil } from '../../../testbed/helpers/wait.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { allBut, allUp, livenessOf, knownBrokersOf } from '../../support/clusters.ts'
import { openHandles, longTimeoutMs, plain, timed } from '../../support/connections.ts'
import { answer, type FakeBroker, type ReceivedRequest } from '../../../testbed/fake-kafka/broker.ts'
import { close, silent } from '../../../testbed/fake-kafka/behaviours.ts'
import { znodes as znodesOf } from '../../../testbed/scenes/coordinators.ts'
import { pollOf, TestCounters, paceOf } from '../../support/counters.ts'
import type { FakePartition } from '../../../testbed/fake-kafka/protocol/replies.ts'
import { refused, seen, upWith, viewOf } from '../../support/views.ts'

const startBroker = useFakeBrokers()
const now = 100_000

function led(leader: number, epoch: number): FakePartition {
  return { partition: 0, leader, epoch, replicas: [1, 2, 3], isr: [leader] }
}

/** Three brokers that know one topic, led by broker 1. */
async function cluster(): Promise<readonly [FakeBroker, FakeBroker, FakeBroker]> {
  const metadata = { topics: [{ name: 't', partitions: [led(1, 5)] }] }
  return Promise.all([startBroker({ metadata }), startBroker({ metadata }), startBroker({ metadata })])
}

class Setup {
  readonly counters = new TestCounters()
  readonly source: TopologySource
  readonly #brokers: readonly FakeBroker[]

  constructor(brokers: readonly FakeBroker[], seeds = brokers, deadlineMs = longTimeoutMs) {
    this.#brokers = brokers
    this.source = new TopologySource({
      bootstrapServers: seeds.map(({ address }) => address),
      connection: plain,
      clock: () => ({ mono: now, wall: now }),
      counters: this.counters,
      pace: paceOf({ deadlineMs }),
    })
    onTestFinished(() => this.source.close())
  }

  poll(liveness: Liveness | undefined, view: Partial<View> = {}): Promise<Topology | undefined> {
    const seenLiveness = liveness && seen(liveness)
    return this.source.observe(
      pollOf(viewOf({ knownBrokers: knownBrokersOf(this.#brokers), liveness: seenLiveness, ...view })),
    )
  }
}

const asked = (brokers: readonly FakeBroker[]): readonly number[] =>
  brokers.map((node) => node.count('Metadata', 'all'))
const leaderOf = (topology: Topology | undefined): number | undefined => topology?.partitions.leader[0]

describe('while the probes agree', () => {
  it('each poll queries only the broker that responded last time', async () => {
    const brokers = await cluster()
    const setup = new Setup(brokers)
    const first = await setup.poll(allUp(brokers))
    expect(first).toMatchObject({ respondedFrom: [brokers[0].text], leaderDisagreements: 0, topicDisagreements: 0 })
    expect(asked(brokers)).toEqual([1, 0, 0])
    if (first === undefined) throw new Error('no topology')
    const last = { ...first, respondedFrom: [brokers[2].text] }
    await setup.poll(allUp(brokers), { topology: seen(last) })
    await setup.poll(allUp(brokers), { topology: seen(last) })
    expect(asked(brokers)).toEqual([1, 0, 2])
    expect(brokers.map(({ accepted }) => accepted)).toEqual([1, 0, 1])
    // The fourth request checks for hidden topics by name.
    expect(setup.counters.apis.filter((api) => api === 'Metadata')).toHaveLength(4)
  })

  it('the random controller id of KRaft mode does not count as a disagreement', async () => {
    const brokers = await cluster()
    const states = brokers.map((node, i) => [node, upWith({ kraft: true, controllerId: i })] as const)
    await new Setup(brokers).poll(livenessOf(states))
    expect(asked(brokers)).toEqual([1, 0, 0])
  })
})

describe('beside a slow broker', () => {
  const slowAt = (liveness: Liveness, ...slow: readonly FakeBroker[]): Liveness => ({
    ...liveness,
    slow: new Map(slow.map(({ text }) => [text, { probeMs: 2_500 }])),
  })

  it('a prompt broker is queried, also for hidden topics', async () => {
    const brokers = await cluster()
    await new Setup(brokers).poll(slowAt(allUp(brokers), brokers[0]))
    expect(brokers.map((node) => node.count('Metadata'))).toEqual([0, 2, 0])
  })

  it.each([
    ['does not hold back the topology if the topics are unchanged', ['t'], []],
    ['is awaited if a topic has vanished', [], ['denied', 't']],
  ])('the request for hidden topics %s', async (_, listed, denied) => {
    const [broker] = await cluster()
    const setup = new Setup([broker])
    const first = await setup.poll(allUp([broker]))
    broker.hidden = ['denied', ...(listed.length === 0 ? ['t'] : [])]
    if (listed.length === 0) broker.metadata = { ...broker.metadata, topics: [] }
    const view = { topology: first && seen(first), znodes: seen(znodesOf({ topics: new Set(['denied']) })) }
    const poll = async () => (await setup.poll(slowAt(allUp([broker]), broker), view))?.deniedTopics.toSorted()
    expect(await poll()).toEqual(denied)
    expect(await poll()).toContain('denied')
  })

  it.each([
    ['is not awaited', false],
    ['is read if the prompt ones fail', true],
  ])('while the probes differ, it %s', async (_, doOthersFail) => {
    const brokers = await cluster()
    const [a, b, c] = brokers
    for (const node of doOthersFail ? [b, c] : [a]) node.behaviours = { Metadata: doOthersFail ? close : silent }
    const states = brokers.map((node) => [node, upWith({}, now)] as const)
    const { result, ms } = await timed(new Setup(brokers).poll(slowAt(livenessOf(states), a)))
    expect(result?.respondedFrom.toSorted()).toEqual(doOthersFail ? [a.text] : [b.text, c.text].toSorted())
    expect(ms).toBeLessThan(longTimeoutMs / 2)
  })

  /** The controller has replaced broker 1 as the leader, but broker 1 is cut off from the controller. */
  async function withIsolatedBroker() {
    const brokers = await cluster()
    const [isolated, ...others] = brokers
    for (const node of others) node.metadata = { ...node.metadata, topics: [{ name: 't', partitions: [led(2, 6)] }] }
    const states = others.map((node) => [node, upWith({ brokerIds: [2, 3] })] as const)
    return { brokers, isolated, others, liveness: livenessOf([[isolated, upWith()], ...states]) }
  }

  it('the slow brokers are awaited if they list none of the prompt ones', async () => {
    const { brokers, others, liveness } = await withIsolatedBroker()
    for (const node of others) node.behaviours = { Metadata: (request) => void setTimeout(() => answer(request), 100) }
    expect(leaderOf(await new Setup(brokers).poll(slowAt(liveness, ...others)))).toBe(2)
  })

  it('a slow broker is not awaited if it is the isolated one', async () => {
    const { brokers, isolated, others, liveness } = await withIsolatedBroker()
    isolated.behaviours = { Metadata: (request) => void setTimeout(() => answer(request), longTimeoutMs / 4).unref() }
    const topology = await new Setup(brokers).poll(slowAt(liveness, isolated))
    expect(topology?.respondedFrom.toSorted()).toEqual(others.map(({ text }) => text).toSorted())
  })

  it('busy brokers are asked if they list none of the free ones', async () => {
    const { brokers, others, liveness } = await withIsolatedBroker()
    const setup = new Setup(brokers)
    const held: ReceivedRequest[] = []
    for (const node of others) node.behaviours = { Metadata: (request) => void held.push(request) }
    const earlier = setup.poll(livenessOf(others.map((node) => [node, upWith({}, now)])))
    await waitUntil('both brokers are busy', () => held.length === 2, 60_000, 2)
    const later = setup.poll(liveness)
    for (const node of others) node.behaviours = {}
    held.forEach((request) => answer(request))
    expect((await Promise.all([earlier, later])).map((topology) => topology?.respondedFrom.length)).toEqual([2, 3])
  })

  it('the topology is read if all brokers are slow', async () => {
    const brokers = await cluster()
    expect(leaderOf(await new Setup(brokers).poll(slowAt(allUp(brokers), ...brokers)))).toBe(1)
  })
})

describe('all brokers are queried', () => {
  const differing: readonly (readonly [string, Parameters<typeof upWith>])[] = [
    ['one reports a different controller', [{ controllerId: 3 }]],
    ['one does not list a broker', [{ brokerIds: [1, 3] }]],
    ['one has just returned', [{}, now - 29_999]],
  ]
  it.each(differing)('while %s', async (_, state) => {
    const brokers = await cluster()
    const [a, b, c] = brokers
    const topology = await new Setup(brokers).poll(
      livenessOf([
        [a, upWith()],
        [b, upWith()],
        [c, upWith(...state)],
      ]),
    )
    expect(asked(brokers)).toEqual([1, 1, 1])
    expect(topology?.respondedFrom.toSorted()).toEqual(brokers.map(({ text }) => text).toSorted())
  })

  it('only for thirty seconds after a broker returns', async () => {
    const brokers = await cluster()
    const [a, b, c] = brokers
    await new Setup(brokers).poll(
      livenessOf([
        [a, upWith({}, now - 30_000)],
        [b, upWith()],
        [c, upWith()],
      ]),
    )
    expect(asked(brokers)).toEqual([1, 0, 0])
  })

  it("and at equal epochs the last poll's winner is preferred, because ISR changes propagate gradually", async () => {
    const brokers = await cluster()
    const [a, b, c] = brokers
    const setup = new Setup(brokers)
    const liveness = livenessOf([
      [a, upWith()],
      [b, upWith()],
      [c, upWith({}, now - 1)],
    ])
    const first = await setup.poll(liveness)
    if (first === undefined) throw new Error('no topology')
    for (const last of brokers) {
      const topology = await setup.poll(liveness, { topology: seen({ ...first, respondedFrom: [last.text] }) })
      expect(topology?.respondedFrom[0]).toBe(last.text)
    }
  })

  it('and a zombie with older epochs loses', async () => {
    const brokers = await cluster()
    const [zombie, b, c] = brokers
    zombie.metadata = { ...zombie.metadata, controllerId: 3, topics: [{ name: 't', partitions: [led(3, 4)] }] }
    const states = [
      [zombie, upWith({ controllerId: 3 })],
      [b, upWith()],
      [c, upWith()],
    ] as const
    const topology = await new Setup(brokers).poll(livenessOf(states))
    expect([leaderOf(topology), topology?.controllerId, topology?.leaderDisagreements]).toEqual([1, 1, 1])
    expect(topology?.respondedFrom.at(-1)).toBe(zombie.text)
  })

  it('and those that fail are left out, within half the deadline', async () => {
    const brokers = await cluster()
    const [hung, failing, good] = brokers
    hung.behaviours = { Metadata: silent }
    failing.behaviours = { Metadata: close }
    const setup = new Setup(brokers, brokers, 2_000)
    const states = brokers.map((node, i) => [node, upWith({ controllerId: i })] as const)
    const { result, ms } = await timed(setup.poll(livenessOf(states)))
    expect(result?.respondedFrom).toEqual([good.text])
    expect(ms).toBeGreaterThanOrEqual(998)
    expect(ms).toBeLessThan(1_900)
    expect(setup.counters.failures.toSorted()).toEqual(
      [
        [hung.text, 'hung'],
        [failing.text, 'closed'],
      ].toSorted(),
    )
  })
})

describe('after a poll has seen an election', () => {
  it.each([
    ['one broker is queried', undefined],
    ['all brokers are queried', now - 1],
  ])('the old leader does not return from brokers that are behind, if %s', async (_, returnedAt) => {
    const brokers = await cluster()
    const [informed, ...behind] = brokers
    informed.metadata = { ...informed.metadata, topics: [{ name: 't', partitions: [led(2, 6)] }] }
    const setup = new Setup(brokers)
    expect(leaderOf(await setup.poll(allUp(brokers)))).toBe(2)
    const states = behind.map((broker) => [broker, upWith({}, returnedAt)] as const)
    const topology = await setup.poll(livenessOf([[informed, refused], ...states]))
    expect(topology?.respondedFrom).toHaveLength(returnedAt === undefined ? 1 : 2)
    expect([leaderOf(topology), topology?.partitions.leaderEpoch[0]]).toEqual([2, 6])
  })
})

describe('candidates', () => {
  it('are the bootstrap servers before the first probe', async () => {
    const brokers = await cluster()
    const [seed, other] = brokers
    const topology = await new Setup([other], [seed]).poll(undefined)
    expect(topology?.respondedFrom).toEqual([seed.text])
  })

  it('are the responding brokers, and the bootstrap servers only if no broker responds', async () => {
    const brokers = await cluster()
    const [a, b, seed] = brokers
    const setup = new Setup([a, b], [seed])
    expect(
      (
        await setup.poll(
          livenessOf([
            [a, refused],
            [b, upWith()],
            [seed, upWith()],
          ]),
        )
      )?.respondedFrom,
    ).toEqual([b.text])
    expect(
      (
        await setup.poll(
          livenessOf([
            [a, refused],
            [b, refused],
            [seed, upWith()],
          ]),
        )
      )?.respondedFrom,
    ).toEqual([seed.text])
    expect(
      await setup.poll(
        livenessOf([
          [a, refused],
          [b, refused],
          [seed, refused],
        ]),
      ),
    ).toBeUndefined()
    expect(asked(brokers)).toEqual([0, 1, 1])
  })

  it("belong to the majority's cluster", async () => {
    const brokers = await cluster()
    const [foreign, b, c] = brokers
    const states = [
      [foreign, upWith({ clusterId: 'other' })],
      [b, upWith()],
      [c, upWith()],
    ] as const
    expect((await new Setup(brokers).poll(livenessOf(states)))?.respondedFrom).toEqual([b.text])
    expect(foreign.accepted).toBe(0)
  })
})

describe('failures', () => {
  it('with many brokers the next one is tried sooner, so that four hung brokers do not use up the deadline', async () => {
    const brokers = (await Promise.all([cluster(), cluster(), cluster()])).flat()
    for (const broker of brokers.slice(0, 4)) broker.behaviours = { Metadata: silent }
    const { result, ms } = await timed(new Setup(brokers, brokers, 3_000).poll(allUp(brokers)))
    expect(result?.respondedFrom).toEqual([brokers[4]?.text])
    expect(ms).toBeLessThan(2_000)
  })

  it('a hung broker delays the poll by only 750 ms', async () => {
    const brokers = await cluster()
    const [hung, next] = brokers
    hung.behaviours = { Metadata: silent }
    const { result, ms } = await timed(new Setup(brokers).poll(allUp(brokers)))
    expect(result?.respondedFrom).toEqual([next.text])
    expect(ms).toBeGreaterThanOrEqual(748)
    expect(ms).toBeLessThan(5_000)
    expect(asked(brokers)).toEqual([1, 1, 0])
  })

  it('a broker that has just died causes no delay', async () => {
    const brokers = await cluster()
    const setup = new Setup(brokers)
    await setup.poll(allUp(brokers))
    brokers[0].kill()
    await brokers[0].allConnectionsClosed()
    const { result, ms } = await timed(setup.poll(allUp(brokers)))
    expect(result?.respondedFrom).toEqual([brokers[1].text])
    expect(ms).toBeLessThan(740)
    expect(setup.counters.failures.map(([target]) => target)).toEqual([brokers[0].text])
  })

  it('if no broker responds, the poll ends without a fact before its deadline', async () => {
    const brokers = await cluster()
    for (const broker of brokers) broker.behaviours = { Metadata: silent }
    const setup = new Setup(brokers, brokers, 400)
    const { result, ms } = await timed(setup.poll(allBut(brokers[2], brokers)))
    expect(result).toBeUndefined()
    expect(ms).toBeGreaterThanOrEqual(298)
    expect(setup.counters.failures).toContainEqual([brokers[0].text, 'hung'])
    expect(brokers[2].accepted).toBe(0)
  })

  it('closing the source during a poll stops further requests and releases all connections', async () => {
    const brokers = await cluster()
    const before = openHandles()
    brokers[0].behaviours = { Metadata: silent }
    const setup = new Setup(brokers)
    const polling = setup.poll(allUp(brokers))
    await brokers[0].waitForRequests('Metadata', 1)
    setup.source.close()
    expect(await polling).toBeUndefined()
    expect(brokers.map(({ accepted }) => accepted)).toEqual([1, 0, 0])
    await Promise.all(brokers.map((broker) => broker.allConnectionsClosed()))
    await waitUntil('everything released', () => openHandles() <= before, longTimeoutMs, 2)
  })
})

describe('topics that the ACLs hide', () => {
  it('are requested by name, and reported', async () => {
    const [broker] = await cluster()
    const setup = new Setup([broker])
    const sentinel = 'kafka-ha-exporter.may-describe-any-topic'
    broker.hidden = [sentinel]
    const first = await setup.poll(allUp([broker]))
    expect(first?.deniedTopics).toEqual([sentinel])
    broker.hidden = [sentinel, 't']
    broker.metadata = { ...broker.metadata, topics: [] }
    const second = await setup.poll(allUp([broker]), { topology: first && seen(first) })
    expect(second?.deniedTopics).toEqual([sentinel, 't'])
  })

  it('include a topic that only ZooKeeper lists, and that an ACL has hidden from the start', async () => {
    const [broker] = await cluster()
    broker.hidden = ['denied']
    const znodes = seen(znodesOf({ topics: new Set(['t', 'denied']) }))
    expect((await new Setup([broker]).poll(allUp([broker]), { znodes }))?.deniedTopics).toEqual(['denied'])
  })

  it('a topic that only ZooKeeper lists and that is not denied is requested once, not in every poll', async () => {
    const [broker] = await cluster()
    const setup = new Setup([broker])
    await setup.poll(allUp([broker]))
    const znodes = seen(znodesOf({ topics: new Set(['t', 'not-propagated']) }))
    const before = setup.counters.apis.length
    for (let i = 0; i < 3; i++) expect((await setup.poll(allUp([broker]), { znodes }))?.deniedTopics).toEqual([])
    expect(setup.counters.apis.length - before).toBe(3 + 1)
  })

  it('an internal topic that only ZooKeeper lists is not requested by name', async () => {
    const [broker] = await cluster()
    broker.hidden = ['__consumer_offsets']
    const znodes = seen(znodesOf({ topics: new Set(['t', '__consumer_offsets']) }))
    expect((await new Setup([broker]).poll(allUp([broker]), { znodes }))?.deniedTopics).toEqual([])
  })

  it('a topic that was deleted is not hidden', async () => {
    const [broker] = await cluster()
    const setup = new Setup([broker])
    const first = await setup.poll(allUp([broker]))
    broker.metadata = { ...broker.metadata, topics: [] }
    expect((await setup.poll(allUp([broker]), { topology: first && seen(first) }))?.deniedTopics).toEqual([])
  })
})

describe('after a total outage', () => {
  const back = (brokers: readonly FakeBroker[], returnedAt: number) =>
    livenessOf(brokers.map((node) => [node, upWith({}, returnedAt)] as const))

  it('the empty metadata of a broker that has just returned is rejected', async () => {
    const [broker] = await cluster()
    const setup = new Setup([broker])
    expect(leaderOf(await setup.poll(allUp([broker])))).toBe(1)
    const known = broker.metadata
    broker.metadata = { ...known, topics: [] }
    expect(await setup.poll(back([broker], now - 1_000))).toBeUndefined()
    broker.metadata = { ...known, brokers: [] }
    expect(await setup.poll(back([broker], now - 1_000))).toBeUndefined()
    broker.metadata = { ...known, topics: [{ name: 't', partitions: [led(2, 6)] }] }
    expect(leaderOf(await setup.poll(back([broker], now - 1_000)))).toBe(2)
  })

  it('a deleted topic is accepted from a broker that has listed all topics since its last return', async () => {
    const [broker] = await cluster()
    const setup = new Setup([broker])
    const kept = { name: 't', partitions: [led(2, 6)] }
    broker.metadata = { ...broker.metadata, topics: [kept, { name: 'u', partitions: [led(1, 5)] }] }
    await setup.poll(allUp([broker]))
    await setup.poll(back([broker], now - 2_000))
    broker.metadata = { ...broker.metadata, topics: [kept] }
    const topology = await setup.poll(back([broker], now - 2_000))
    expect(topology?.partitions.layout.topics.map(({ name }) => name)).toEqual(['t'])
    broker.metadata = { ...broker.metadata, topics: [] }
    expect(await setup.poll(back([broker], now - 1_000))).toBeUndefined()
  })

  it('a restarted exporter also rejects it, based on the restored topology', async () => {
    const [broker] = await cluster()
    const lastTopology = await new Setup([broker]).poll(allUp([broker]))
    const known = broker.metadata
    broker.metadata = { ...known, topics: [] }
    const restarted = new Setup([broker])
    expect(await restarted.poll(back([broker], now - 1_000), { lastTopology })).toBeUndefined()
    broker.metadata = known
    expect(leaderOf(await restarted.poll(back([broker], now - 1_000), { lastTopology }))).toBe(1)
  })

  it('empty metadata is accepted after 30 s, or immediately if another broker stayed up', async () => {
    const [broker, witness] = await cluster()
    const setup = new Setup([broker, witness])
    await setup.poll(allUp([broker, witness]))
    for (const node of [broker, witness]) node.metadata = { ...node.metadata, topics: [] }
    const states = livenessOf([
      [broker, upWith({}, now - 1_000)],
      [witness, upWith()],
    ])
    expect((await setup.poll(states))?.partitions.layout.topics).toEqual([])
    const alone = new Setup([broker])
    broker.metadata = witness.metadata
    await alone.poll(allUp([broker]))
    expect((await alone.poll(back([broker], now - 30_000)))?.partitions.layout.topics).toEqual([])
  })
})
