import { once } from 'node:events'
import { createServer, type AddressInfo } from 'node:net'
import { describe, expect, it, onTestFinished } from 'vitest'
import type { Address } from '../../../src/model/helpers/address.ts'
import type { Liveness, KnownBrokers } from '../../../src/model/facts/liveness.ts'
import { LivenessSource } from '../../../src/collect/sources/liveness.ts'
import { waitUntil } from '../../../testbed/helpers/wait.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { openHandles, longTimeoutMs, plain, timed } from '../../support/connections.ts'
import type { FakeBroker } from '../../../testbed/fake-kafka/broker.ts'
import { Held, silent } from '../../../testbed/fake-kafka/behaviours.ts'
import { pollOf, TestCounters, paceOf } from '../../support/counters.ts'
import { viewOf } from '../../support/views.ts'

const startBroker = useFakeBrokers()

/** A source on a clock that only the test advances. */
class Setup {
  now = 0
  triggers = 0
  hasKraftTakenOver = false
  readonly counters = new TestCounters()
  readonly source: LivenessSource

  constructor(seeds: readonly FakeBroker[], pace: Parameters<typeof paceOf>[0] = {}) {
    this.source = new LivenessSource({
      bootstrapServers: seeds.map(({ address }) => address),
      connection: plain,
      clock: () => ({ mono: this.now, wall: this.now }),
      alert: () => this.triggers++,
      trigger: () => this.triggers++,
      counters: this.counters,
      pace: paceOf({ alertMs: longTimeoutMs, deadlineMs: longTimeoutMs, ...pace }),
    })
    onTestFinished(() => this.source.close())
  }

  poll(addresses: readonly (Address | undefined)[] = []): Promise<Liveness> {
    const knownBrokers: KnownBrokers = new Map(addresses.map((address, id) => [id, { address, lastListedAt: 0 }]))
    return this.source.observe(pollOf(viewOf({ knownBrokers, hasKraftTakenOver: this.hasKraftTakenOver })))
  }

  /** Polls until each of these brokers has the expected state. */
  async settles(
    expected: readonly (readonly [FakeBroker, string])[],
    knownBrokers: readonly Address[] = [],
  ): Promise<void> {
    const judged = async (): Promise<boolean> => {
      const verdicts = verdictsOf(await this.poll(knownBrokers))
      return expected.every(([{ text }, verdict]) => verdicts[text] === verdict)
    }
    await waitUntil(expected.map(([, verdict]) => verdict).join(), judged, longTimeoutMs, 2)
  }
}

function verdictsOf({ targets }: Liveness): Readonly<Record<string, string>> {
  return Object.fromEntries([...targets].map(([text, state]) => [text, state.up ? 'up' : state.failure.reason]))
}

describe('the targets', () => {
  it('are the bootstrap servers and the known brokers, each address once', async () => {
    const [a, b, c] = await Promise.all([startBroker(), startBroker(), startBroker()])
    const setup = new Setup([a, b])
    await setup.settles(
      [
        [a, 'up'],
        [b, 'up'],
        [c, 'up'],
      ],
      [b.address, c.address],
    )
    expect([a.accepted, b.accepted, c.accepted]).toEqual([1, 1, 1])
    expect(setup.counters.apis).toContain('Metadata')
  })

  it('follow the known brokers, and exclude a broker without an address', async () => {
    const [seed, old, moved] = await Promise.all([startBroker(), startBroker(), startBroker()])
    const setup = new Setup([seed])
    await setup.settles(
      [
        [seed, 'up'],
        [old, 'up'],
      ],
      [old.address],
    )
    await setup.settles([[moved, 'up']], [moved.address])
    await old.allConnectionsClosed()
    expect(Object.keys(verdictsOf(await setup.poll([moved.address, undefined])))).toEqual([seed.text, moved.text])
    expect(Object.keys(verdictsOf(await setup.poll()))).toEqual([seed.text])
    await moved.allConnectionsClosed()
  })

  it("of another cluster are reported with that cluster's id", async () => {
    const [a, b] = await Promise.all([startBroker(), startBroker({ metadata: { clusterId: 'other' } })])
    const setup = new Setup([a, b])
    await setup.settles([
      [a, 'up'],
      [b, 'up'],
    ])
    const { targets } = await setup.poll()
    expect(targets.get(a.text)).toMatchObject({ view: { clusterId: 'abc' } })
    expect(targets.get(b.text)).toMatchObject({ view: { clusterId: 'other' } })
  })

  it.each([
    ['keep their state between two polls', 5_000, 'up'],
    ['are unknown after a pause of the exporter, until they respond', 5_001, undefined],
  ])('%s', async (_, ms, verdict) => {
    const [a, b] = await Promise.all([startBroker(), startBroker()])
    const setup = new Setup([a, b], { alertMs: 50, maxAgeMs: 5_000 })
    await setup.settles([
      [a, 'up'],
      [b, 'up'],
    ])
    b.behaviours = { Metadata: silent }
    setup.now += ms
    await setup.settles([[a, 'up']])
    expect(verdictsOf(await setup.poll())[b.text]).toBe(verdict)
  })

  it('may be empty, and then a poll ends immediately', async () => {
    expect((await new Setup([]).poll()).targets.size).toBe(0)
  })

  it('that respond are probed in every second poll', async () => {
    const brokers = await Promise.all([startBroker(), startBroker(), startBroker()])
    const setup = new Setup(brokers)
    await setup.settles(brokers.map((broker) => [broker, 'up']))
    const before = brokers.map((broker) => broker.count('Metadata'))
    for (let i = 0; i < 4; i++) await setup.poll()
    expect(brokers.map((broker, i) => broker.count('Metadata') - (before[i] ?? 0))).toEqual([2, 2, 2])
  })
})

describe('identifying clusters and brokers', () => {
  it('the first bootstrap server decides which cluster is watched, even if a later one is faster', async () => {
    const [slow, fast] = await Promise.all([startBroker(), startBroker({ metadata: { clusterId: 'other' } })])
    const held = new Held()
    slow.behaviours = { Metadata: held.behaviour }
    const polling = new Setup([slow, fast]).poll()
    await Promise.all([slow.waitForRequests('Metadata', 1), fast.waitForRequests('Metadata', 1)])
    held.release()
    expect((await polling).cluster).toBe('abc')
  })

  it('an unresponsive bootstrap server delays the choice by only a second', async () => {
    const [hung, other] = await Promise.all([startBroker(), startBroker({ metadata: { clusterId: 'other' } })])
    hung.behaviours = { every: silent }
    const { result, ms } = await timed(new Setup([hung, other]).poll())
    expect(result.cluster).toBe('other')
    expect(ms).toBeLessThan(1_500)
  })

  it('a bootstrap server is identified as a broker whose advertised address does not respond', async () => {
    const [seed, gone] = await Promise.all([startBroker(), startBroker()])
    seed.configOf = ({ name }) => ({ error: name === '2' ? 0 : 42 })
    gone.kill()
    const setup = new Setup([seed])
    const { address } = gone
    const home = async (): Promise<boolean> => {
      const { lastAddresses } = await setup.poll([address, address, address])
      return lastAddresses?.get(2) === seed.text && lastAddresses.size === 1
    }
    await waitUntil('the bootstrap server is identified as broker 2', home, longTimeoutMs, 2)
  })

  it('a broker that denies the identity request is still up, and is asked once per connection', async () => {
    const broker = await startBroker()
    broker.configOf = () => ({ error: 31 })
    const setup = new Setup([broker])
    for (let i = 0; i < 8; i++) await setup.poll([broker.address])
    expect(verdictsOf(await setup.poll([broker.address]))).toEqual({ [broker.text]: 'up' })
    expect(broker.count('DescribeConfigs')).toBe(1)
  })

  it('a slow Metadata response leaves enough time for the identity request', async () => {
    const broker = await startBroker()
    broker.configOf = ({ name }) => ({ error: name === '1' ? 0 : 42 })
    const setup = new Setup([broker])
    await setup.poll([undefined, broker.address])
    const right = broker.behaviours
    broker.behaviours = {
      Metadata: (asked) => {
        setup.now += longTimeoutMs
        asked.socket.write(asked.correctResponse)
      },
      DescribeConfigs: (asked) => void setTimeout(() => asked.socket.write(asked.correctResponse), 5),
    }
    await setup.poll([undefined, broker.address])
    await setup.poll([undefined, broker.address])
    broker.behaviours = right
    const { targets } = await setup.poll([undefined, broker.address])
    expect(targets.get(broker.text)).toMatchObject({ view: { brokerId: 1 } })
  })

  it('a broker that does not respond to the identity request is up, and is not asked again', async () => {
    const broker = await startBroker()
    broker.behaviours = { DescribeConfigs: silent }
    const setup = new Setup([broker], { deadlineMs: 200 })
    for (let i = 0; i < 8; i++) await setup.poll([broker.address])
    expect(verdictsOf(await setup.poll([broker.address]))).toEqual({ [broker.text]: 'up' })
    expect(broker.count('DescribeConfigs')).toBe(1)
  })
})

describe('a poll', () => {
  it('ends as soon as one target has a state, although another is unresponsive', async () => {
    const [good, hung] = await Promise.all([startBroker(), startBroker()])
    hung.behaviours = { every: silent }
    const { result, ms } = await timed(new Setup([good, hung]).poll())
    expect(ms).toBeLessThan(longTimeoutMs / 2)
    expect(verdictsOf(result)).toEqual({ [good.text]: 'up' })
  })

  it('ends as soon as one target goes down, although another is unresponsive', async () => {
    const alertMs = 1_000
    const [dying, other, hung] = await Promise.all([startBroker(), startBroker(), startBroker()])
    const setup = new Setup([dying, other, hung], { alertMs })
    await setup.settles([
      [dying, 'up'],
      [other, 'up'],
      [hung, 'up'],
    ])
    hung.behaviours = { every: silent }
    // The first and third targets are probed in the same poll, which runs to its timeout because of the hung one.
    const waits = async (): Promise<boolean> => (await timed(setup.poll())).ms >= alertMs - 2
    await waitUntil('a poll that waits', waits, longTimeoutMs, 2)
    await setup.poll()
    setup.now = 5_000
    dying.kill()
    await waitUntil('triggered', () => setup.triggers > 0, longTimeoutMs, 2)
    const { result, ms } = await timed(setup.poll())
    expect(verdictsOf(result)).toEqual({ [dying.text]: 'refused', [other.text]: 'up', [hung.text]: 'up' })
    expect(ms).toBeLessThan(alertMs - 100)
  })

  it('ignores the reported controller during a migration, because it is random', async () => {
    const broker = await startBroker()
    const setup = new Setup([broker])
    setup.hasKraftTakenOver = true
    await setup.settles([[broker, 'up']])
    const triggers = setup.triggers
    const named = new Set<number | undefined>()
    for (const controllerId of [2, 3, 1]) {
      broker.metadata = { ...broker.metadata, controllerId }
      for (let round = 0; round < 2; round++) {
        const state = (await setup.poll()).targets.get(broker.text)
        named.add(state?.up === true ? state.view.controllerId : undefined)
      }
    }
    expect([...named]).toEqual([-1])
    expect(setup.triggers).toBe(triggers)
  })

  it('ends after alertMs at the latest, and a later poll declares the unresponsive target hung', async () => {
    const [good, hung] = await Promise.all([startBroker(), startBroker()])
    const setup = new Setup([good, hung], { alertMs: 100, deadlineMs: 400 })
    await setup.settles([
      [good, 'up'],
      [hung, 'up'],
    ])
    hung.behaviours = { every: silent }
    const polls = [await timed(setup.poll()), await timed(setup.poll())]
    for (const { result, ms } of polls) {
      expect(ms).toBeLessThan(4_000)
      expect(verdictsOf(result)).toEqual({ [good.text]: 'up', [hung.text]: 'up' })
    }
    expect(Math.max(...polls.map(({ ms }) => ms))).toBeGreaterThanOrEqual(98)
    await setup.settles([
      [good, 'up'],
      [hung, 'hung'],
    ])
  })

  it('ends when the source is closed', async () => {
    const hung = await startBroker()
    hung.behaviours = { every: silent }
    const setup = new Setup([hung])
    const polling = setup.source.observe(pollOf(viewOf({})))
    await hung.waitForRequests('ApiVersions', 1)
    setup.source.close()
    expect((await polling).targets.size).toBe(0)
  })

  it("returns the same object until a broker's response changes", async () => {
    const broker = await startBroker()
    const { source } = new Setup([broker])
    const poll = pollOf(viewOf({}))
    const earlier = await source.observe(poll)
    // The broker is probed in every second poll.
    for (let round = 0; round < 4; round++) expect(await source.observe(poll)).toBe(earlier)
    broker.metadata = { ...broker.metadata, controllerId: 7 }
    await source.observe(poll)
    expect((await source.observe(poll)).targets.get(broker.text)).toMatchObject({ view: { controllerId: 7 } })
  })

  it('renews the response times every 10 s', async () => {
    const broker = await startBroker()
    const setup = new Setup([broker])
    const earlier = await setup.poll()
    expect([...(earlier.responseTimes?.keys() ?? [])]).toEqual([broker.text])
    setup.now = 9_999
    expect(await setup.poll()).toBe(earlier)
    setup.now = 10_000
    expect((await setup.poll()).responseTimes).not.toBe(earlier.responseTimes)
  })

  it('reports the newest detail of a failure whose reason is unchanged', async () => {
    let reply = Buffer.from('HTTP/1.1 400 Bad Request\r\n\r\n')
    const server = createServer((socket) => socket.on('error', () => undefined).once('data', () => socket.write(reply)))
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const address = { host: '127.0.0.1', port: (server.address() as AddressInfo).port }
    const { source } = new Setup([{ address } as never])
    const poll = pollOf(viewOf({}))
    const details = async (): Promise<string> => JSON.stringify([...(await source.observe(poll)).targets.values()])
    try {
      await expect.poll(details).toContain('HTTP')
      reply = Buffer.from([0, 0, 0, 4, 9, 9, 9, 9])
      await expect.poll(details).toContain('which was never sent')
    } finally {
      source.close()
      server.close()
    }
  })

  it('is triggered when a target changes between polls', async () => {
    const hung = await startBroker()
    hung.behaviours = { every: silent }
    const setup = new Setup([hung], { alertMs: 20, deadlineMs: 300 })
    expect((await setup.poll()).targets.size).toBe(0)
    await waitUntil('triggered', () => setup.triggers > 0, longTimeoutMs, 2)
    expect(verdictsOf(await setup.poll())).toEqual({ [hung.text]: 'hung' })
  })
})

it('releases all connections and timers when closed', async () => {
  const [good, hung] = await Promise.all([startBroker(), startBroker()])
  const before = openHandles()
  hung.behaviours = { every: silent }
  const setup = new Setup([good, hung], { alertMs: 50 })
  await setup.settles([[good, 'up']])
  setup.source.close()
  await Promise.all([good.allConnectionsClosed(), hung.allConnectionsClosed()])
  await waitUntil('everything released', () => openHandles() <= before, longTimeoutMs, 2)
})
