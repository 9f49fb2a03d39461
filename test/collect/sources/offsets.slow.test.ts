import { describe, expect, it, onTestFinished } from 'vitest'
import { plainKafka, serviceTraits } from '../../../src/model/facts/service.ts'
import { pendingHighWatermark, type Offsets } from '../../../src/model/facts/topology.ts'
import type { View } from '../../../src/model/view.ts'
import { OffsetsSource } from '../../../src/collect/sources/offsets.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { allBut, allUp, livenessOf, knownBrokersOf } from '../../support/clusters.ts'
import { plain, timed } from '../../support/connections.ts'
import type { FakeBroker } from '../../../testbed/fake-kafka/broker.ts'
import { close, sends, silent } from '../../../testbed/fake-kafka/behaviours.ts'
import { pollOf, TestCounters, paceOf } from '../../support/counters.ts'
import { frameOf, listOffsetsBody } from '../../../testbed/fake-kafka/protocol/replies.ts'
import { seen, topologyOf, upWith, viewOf } from '../../support/views.ts'
import { probedGates } from '../../support/probed-gates.ts'

const startBroker = useFakeBrokers()
const unknown = Number.NaN

/** Each leader reports a high watermark of 100 x its id + the partition, and a log start offset that is 50 lower. */
async function leaders(): Promise<readonly [FakeBroker, FakeBroker, FakeBroker]> {
  const brokers = await Promise.all([startBroker(), startBroker(), startBroker()])
  brokers.forEach((broker, i) => {
    broker.offsetOf = ({ partition, timestamp }) => ({
      offset: BigInt((i + 1) * 100 + partition - (timestamp === -2 ? 50 : 0)),
    })
  })
  return brokers
}

class Setup {
  now = 1_000
  stale = 0
  /** Runs in place of the delay before the second look. */
  meanwhile = (): void => undefined
  readonly counters = new TestCounters()
  readonly source: OffsetsSource
  readonly #brokers: readonly FakeBroker[]

  constructor(brokers: readonly FakeBroker[], deadlineMs = 5_000) {
    this.#brokers = brokers
    this.source = new OffsetsSource({
      connection: plain,
      gates: probedGates(brokers, () => ({ mono: this.now, wall: this.now })),
      clock: () => ({ mono: this.now, wall: this.now }),
      counters: this.counters,
      topologyIsStale: () => this.stale++,
      wait: (ms) => {
        this.now += ms
        this.meanwhile()
        return Promise.resolve()
      },
      pace: paceOf({ deadlineMs }),
    })
    onTestFinished(() => this.source.close())
  }

  poll(topics: Parameters<typeof topologyOf>[0], view: Partial<View> = {}): Promise<Offsets | undefined> {
    const facts = { topology: seen(topologyOf(topics)), liveness: seen(allUp(this.#brokers)), ...view }
    return this.source.observe(pollOf(viewOf({ knownBrokers: knownBrokersOf(this.#brokers), ...facts })))
  }
}

/** Each row as [high watermark, log start offset, responding broker, time]. */
function rowsOf(offsets: Offsets | undefined): readonly (readonly unknown[])[] {
  if (offsets === undefined) throw new Error('no offsets')
  const { latest, earliest, answeredBy, observedAt } = offsets
  return Array.from(latest, (end, row) => [end, earliest[row], answeredBy[row], observedAt[row]])
}

const topics = { a: [{ leader: 1 }, { leader: 2 }, { leader: 3 }], b: [{ leader: 3 }, { leader: -1 }] }

describe('offsets', () => {
  it('cost three requests for each leader, whatever the number of partitions', async () => {
    const brokers = await leaders()
    const setup = new Setup(brokers)
    expect(rowsOf(await setup.poll(topics))).toEqual([
      [100, 50, 1, 1_000],
      [201, 151, 2, 1_000],
      [302, 252, 3, 1_000],
      [300, 250, 3, 1_000],
      [unknown, unknown, -1, -Infinity],
    ])
    await setup.poll(topics)
    expect(brokers.map((broker) => [broker.count('ListOffsets'), broker.accepted])).toEqual([
      [6, 1],
      [6, 1],
      [6, 1],
    ])
    expect(setup.counters.failures).toEqual([])
  })

  it('are empty for a cluster without partitions, which is not a failure', async () => {
    const setup = new Setup(await leaders())
    expect(rowsOf(await setup.poll({}))).toEqual([])
    expect(rowsOf(await setup.poll({ a: [{ leader: -1 }] }))).toEqual([[unknown, unknown, -1, -Infinity]])
  })

  it('are unknown without a topology', async () => {
    expect(await new Setup(await leaders()).poll(topics, { topology: undefined })).toBeUndefined()
  })

  it('are split into requests of 50,000 partitions', async () => {
    const brokers = await leaders()
    const many = Array.from({ length: 50_001 }, () => ({ leader: 1 }))
    const offsets = await new Setup(brokers, 30_000).poll({ many })
    expect(brokers[0].count('ListOffsets')).toBe(6)
    expect([offsets?.latest[0], offsets?.latest[49_999], offsets?.latest[50_000]]).toEqual([100, 50_099, 50_100])
  })
})

describe('commits', () => {
  const two = { a: [{ leader: 1 }, { leader: 1 }] }
  /** Each row as [log end offset, high watermark, time of its request]. */
  const commitsOf = (offsets: Offsets | undefined) => {
    const { logEnd = [], highWatermark, requestedAt } = offsets?.commits ?? {}
    return Array.from(logEnd, (end, row) => [end, highWatermark?.[row], requestedAt?.[row]])
  }

  /** Partition 1 has 20 uncommitted records. */
  async function behind(deadlineMs?: number) {
    const brokers = await leaders()
    brokers[0].offsetOf = ({ partition, isReplica }) => ({ offset: isReplica && partition === 1 ? 120n : 100n })
    return { leader: brokers[0], setup: new Setup(brokers, deadlineMs) }
  }

  it('are read from the log end offset first, and again after a second only where it was not reached', async () => {
    const { leader, setup } = await behind()
    const { offsetOf } = leader
    const asked: string[] = []
    leader.offsetOf = (entry) => {
      if (entry.timestamp === -1) asked.push(`${entry.isReplica ? 'log end' : 'high watermark'} ${entry.partition}`)
      return setup.now > 1_000 ? { offset: 130n } : offsetOf(entry)
    }
    expect(commitsOf(await setup.poll(two))).toEqual([
      [100, 100, 1_000],
      [120, 130, 2_000],
    ])
    expect(asked).toEqual(['log end 0', 'log end 1', 'high watermark 0', 'high watermark 1', 'high watermark 1'])
  })

  it.each([
    ['withholds the high watermark', 78, [120, pendingHighWatermark, 2_000]],
    ['is no longer the leader', 6, [unknown, unknown, 2_000]],
  ])('of a broker that then %s', async (_, error, expected) => {
    const { leader, setup } = await behind()
    setup.meanwhile = () => (leader.offsetOf = () => ({ offset: -1n, error }))
    expect(commitsOf(await setup.poll(two))[1]).toEqual(expected)
  })

  it('keep the first look if the second fails', async () => {
    const { leader, setup } = await behind()
    setup.meanwhile = () => (leader.behaviours = { ListOffsets: close })
    expect(commitsOf(await setup.poll(two))[1]).toEqual([120, 100, 1_000])
  })

  it("skip the second look if it would miss the poll's deadline", async () => {
    const { setup } = await behind(1_500)
    expect(commitsOf(await setup.poll(two))[1]).toEqual([120, 100, 1_000])
  })

  it('ignore the log end offset of a former leader', async () => {
    const { leader, setup } = await behind()
    leader.offsetOf = ({ isReplica }) => (isReplica ? { offset: 120n } : { offset: -1n, error: 6 })
    expect(commitsOf(await setup.poll(two)).map(([end]) => end)).toEqual([unknown, unknown])
  })

  it('are requested only every five minutes from a service that refuses them', async () => {
    const { leader, setup } = await behind()
    const { offsetOf } = leader
    leader.offsetOf = ({ isReplica }) => (isReplica ? { offset: -1n, error: 42 } : { offset: 100n })
    const polls = []
    for (let i = 0; i < 4; i++) polls.push(await setup.poll(two))
    expect(polls.map((offsets) => offsets?.commits !== undefined)).toEqual([true, true, false, false])
    expect([polls[3]?.latest[0], leader.count('ListOffsets')]).toEqual([100, 11])
    leader.offsetOf = offsetOf
    setup.now += 300_000
    expect(commitsOf(await setup.poll(two))[0]?.[0]).toBe(100)
  })

  it.each([
    ['are left out if the request has always closed the connection', false],
    ['are still requested after closed connections if they were ever reported', true],
  ])('%s', async (_, wereReported) => {
    const { leader, setup } = await behind()
    if (wereReported) await setup.poll(two)
    leader.behaviours = { ListOffsets: close }
    for (let i = 0; i < 3; i++) {
      await setup.poll(two)
      setup.now += 5_000
    }
    leader.behaviours = {}
    const offsets = await setup.poll(two)
    expect([offsets?.latest[0], offsets?.commits !== undefined]).toEqual([100, wereReported])
  })

  it('are not read from Redpanda', async () => {
    const brokers = await leaders()
    const clusterId = 'redpanda.1'
    const offsets = await new Setup(brokers).poll(two, {
      service: { ...plainKafka, ...serviceTraits.redpanda },
      topology: seen(topologyOf(two, { clusterId })),
      liveness: seen(livenessOf(brokers.map((broker) => [broker, upWith({ clusterId })] as const))),
    })
    expect([offsets?.latest[0], offsets?.commits, brokers[0].count('ListOffsets')]).toEqual([100, undefined, 2])
  })
})

describe('a leader that does not respond', () => {
  it.each([
    ['silent', silent, 'hung'],
    ['closing', close, 'closed'],
    ['garbage', sends('garbage!'), 'protocol'],
  ] as const)('(%s) affects only its own partitions, within the deadline', async (_, behaviour, reason) => {
    const brokers = await leaders()
    brokers[1].behaviours = { ListOffsets: behaviour }
    const setup = new Setup(brokers, 700)
    const { result, ms } = await timed(setup.poll(topics))
    expect(rowsOf(result).map(([end]) => end)).toEqual([100, unknown, 302, 300, unknown])
    expect(ms).toBeLessThan(5_000)
    if (reason === 'hung') expect(ms).toBeGreaterThanOrEqual(580)
    expect(setup.counters.failures).toContainEqual([brokers[1].text, reason])
  })

  it('gets no request if its probes fail', async () => {
    const brokers = await leaders()
    const setup = new Setup(brokers)
    await setup.poll(topics, { liveness: seen(allBut(brokers[1], brokers)) })
    expect(brokers.map((broker) => broker.count('ListOffsets'))).toEqual([3, 0, 3])
    expect(setup.counters.failures).toEqual([])
  })

  it('gets no request if it is no longer a known broker, or has not been probed yet', async () => {
    const brokers = await leaders()
    const setup = new Setup(brokers)
    await setup.poll(topics, {
      knownBrokers: knownBrokersOf(brokers.slice(0, 2)),
      liveness: seen(allUp(brokers.slice(1))),
    })
    expect(brokers.map((broker) => broker.count('ListOffsets'))).toEqual([0, 3, 0])
  })

  it("gets no request if another cluster's broker has taken over its address", async () => {
    const brokers = await leaders()
    const [a, foreign, c] = brokers
    const states = [
      [a, upWith()],
      [foreign, upWith({ clusterId: 'other' })],
      [c, upWith()],
    ] as const
    const offsets = await new Setup(brokers).poll(topics, { liveness: seen(livenessOf(states)) })
    expect(rowsOf(offsets).map(([end]) => end)).toEqual([100, unknown, 302, 300, unknown])
    expect(foreign.accepted).toBe(0)
  })

  it('fails the poll if no other leader responds either', async () => {
    const brokers = await leaders()
    for (const broker of brokers) broker.behaviours = { ListOffsets: close }
    expect(await new Setup(brokers).poll(topics)).toBeUndefined()
  })
})

describe('an offset that a leader does not report', () => {
  it('keeps its last value and age', async () => {
    const brokers = await leaders()
    const setup = new Setup(brokers)
    const first = await setup.poll(topics)
    setup.now = 6_000
    brokers[0].behaviours = { ListOffsets: close }
    const second = await setup.poll(topics, { offsets: first && seen(first) })
    expect(rowsOf(second).slice(0, 2)).toEqual([
      [100, 50, 1, 1_000],
      [201, 151, 2, 6_000],
    ])
    expect(rowsOf(first).slice(1, 2)).toEqual([[201, 151, 2, 1_000]])
  })

  it('stays unknown, and offsets that were not requested are ignored', async () => {
    const brokers = await leaders()
    brokers[0].behaviours = {
      ListOffsets: ({ socket, correlationId, version }) => {
        const partitions = [2, 9].map((partition) => ({ partition, offset: 7n }))
        const other = { topic: 'never heard of', partitions }
        socket.write(frameOf(correlationId, listOffsetsBody(version, [{ topic: 'a', partitions }, other]), true))
      },
    }
    const offsets = await new Setup(brokers).poll(topics)
    expect(rowsOf(offsets).map(([end]) => end)).toEqual([unknown, 201, 302, 300, unknown])
  })

  it('after NOT_LEADER_OR_FOLLOWER is unknown immediately, and triggers the topology source', async () => {
    const brokers = await leaders()
    const setup = new Setup(brokers)
    const first = await setup.poll(topics)
    brokers[2].offsetOf = ({ partition }) => (partition === 2 ? { offset: -1n, error: 6 } : { offset: 9n })
    const second = await setup.poll(topics, { offsets: first && seen(first) })
    expect(rowsOf(second).map(([, , by]) => by)).toEqual([1, 2, -1, 3, -1])
    expect(setup.stale).toBeGreaterThan(0)
    expect(setup.counters.failures).toEqual([])
  })

  it.each([78, 5])(
    'because a new leader has no high watermark yet keeps its last value, without a failure: error %i',
    async (error) => {
      const brokers = await leaders()
      const setup = new Setup(brokers)
      const first = await setup.poll(topics)
      setup.now = 6_000
      brokers[1].offsetOf = ({ timestamp }) => (timestamp === -1 ? { offset: -1n, error } : { offset: 7n })
      // The old leader was broker 1.
      const moved = { ...topics, a: [{ leader: 2 }, ...topics.a.slice(1)] }
      // Before it stepped down, the old leader returned NOT_LEADER_OR_FOLLOWER.
      brokers[0].offsetOf = () => ({ offset: -1n, error: 6 })
      const between = await setup.poll(topics, { offsets: first && seen(first) })
      setup.stale = 0
      const second = await setup.poll(moved, { offsets: between && seen(between) })
      expect(rowsOf(second).slice(0, 2)).toEqual([
        [100, 7, 2, 6_000],
        [201, 7, 2, 6_000],
      ])
      expect(rowsOf(await setup.poll(moved))[0]?.[0]).toBe(unknown)
      expect([setup.stale, setup.counters.failures]).toEqual([0, []])
    },
  )

  it('after any other error is counted as a failure, and does not trigger the topology source', async () => {
    const brokers = await leaders()
    brokers[0].offsetOf = () => ({ offset: -1n, error: 56 })
    const setup = new Setup(brokers)
    expect(rowsOf(await setup.poll(topics))[0]?.slice(0, 2)).toEqual([unknown, unknown])
    expect([setup.stale, setup.counters.failures]).toEqual([0, [[brokers[0].text, 'protocol']]])
  })
})

describe('a new layout', () => {
  it('keeps the offsets of the partitions that still exist', async () => {
    const brokers = await leaders()
    const setup = new Setup(brokers)
    const first = await setup.poll(topics)
    for (const broker of brokers.slice(1)) broker.behaviours = { ListOffsets: close }
    setup.now = 2_000
    const next = { Z: [{ leader: 1 }], b: [{ leader: 3 }, { leader: -1 }, { leader: 3 }] }
    expect(rowsOf(await setup.poll(next, { offsets: first && seen(first) }))).toEqual([
      [100, 50, 1, 2_000],
      [300, 250, 3, 1_000],
      [unknown, unknown, -1, -Infinity],
      [unknown, unknown, -1, -Infinity],
    ])
  })

  it('drops a deleted topic, so that a recreated topic starts without offsets', async () => {
    const brokers = await leaders()
    const setup = new Setup(brokers)
    const first = await setup.poll({ t: [{ leader: 1 }] })
    const without = await setup.poll({ u: [{ leader: 2 }] }, { offsets: first && seen(first) })
    brokers[0].offsetOf = () => ({ offset: 0n })
    setup.now = 3_000
    const again = await setup.poll({ t: [{ leader: 1 }] }, { offsets: without && seen(without) })
    expect(rowsOf(again)).toEqual([[0, 0, 1, 3_000]])
    brokers[0].behaviours = { ListOffsets: close }
    expect(
      rowsOf(await setup.poll({ t: [{ leader: 1 }], u: [{ leader: 2 }] }, { offsets: without && seen(without) }))[0],
    ).toEqual([unknown, unknown, -1, -Infinity])
  })
})
