/** The source `quorum` at its real pace, and the engine's verdict, with servers that answer every request late. */
import { describe, expect, it, onTestFinished } from 'vitest'
import type { Gates } from '../../../src/collect/kafka/gate/gates.ts'
import { KraftSource } from '../../../src/collect/sources/kraft.ts'
import { Runner } from '../../../src/collect/sources/runner.ts'
import { SourceCounters } from '../../../src/collect/sources/source-status.ts'
import { judgeKraft, nextKraft, type KraftMemory } from '../../../src/engine/subjects/quorum/kraft.ts'
import type { KraftQuorum } from '../../../src/model/facts/kraft.ts'
import { sources } from '../../../src/model/sources.ts'
import { Held, silent } from '../../../testbed/fake-kafka/behaviours.ts'
import type { FakeBroker } from '../../../testbed/fake-kafka/broker.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { knownBrokersOf, livenessOf } from '../../support/clusters.ts'
import { plain } from '../../support/connections.ts'
import { probedGates } from '../../support/probed-gates.ts'
import { useFastClock } from '../../support/stepped-clock.ts'
import { seen, upWith, viewOf } from '../../support/views.ts'

useFastClock(40)
const startBroker = useFakeBrokers()
const three = (): Promise<FakeBroker[]> => Promise.all([1, 2, 3].map(() => startBroker({ kraft: true })))
const clock = () => ({ mono: performance.now(), wall: Date.now() })
const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))
const led = (leaderEpoch: number) => ({ leaderId: 1, leaderEpoch, voters: [{ id: 1 }, { id: 2 }, { id: 3 }] })
const { pace } = sources.quorum

const lateBy =
  (ms: number): typeof silent =>
  ({ socket, correctResponse }) =>
    void setTimeout(() => socket.destroyed || socket.write(correctResponse), ms)

class Cluster {
  readonly gates: Gates
  readonly counters = new SourceCounters('quorum', pace.maxAgeMs)
  readonly brokers: readonly FakeBroker[]
  readonly controllers: readonly FakeBroker[]
  fact: KraftQuorum | undefined
  #memory: KraftMemory | undefined

  static async create(hasControllers: boolean): Promise<Cluster> {
    return new Cluster(await three(), hasControllers ? await three() : [])
  }

  constructor(brokers: readonly FakeBroker[], controllers: readonly FakeBroker[]) {
    this.gates = probedGates(brokers, clock)
    this.brokers = brokers
    this.controllers = controllers
    for (const server of [...brokers, ...controllers]) server.quorum = led(3)
    for (const follower of controllers.slice(1)) follower.quorum = { partitionError: 6 }
    for (const broker of brokers) broker.cluster = { fenced: [3] }
  }

  start(): void {
    const { counters, gates, brokers } = this
    const trigger = (): void => runner.trigger()
    const controllers = this.controllers.map(({ address }) => address)
    const source = new KraftSource({
      controllers,
      connection: plain,
      clock,
      counters,
      gates,
      pace,
      trigger,
      alert: trigger,
    })
    const liveness = seen(livenessOf(brokers.map((broker) => [broker, upWith({ kraft: true })])))
    const view = viewOf({ knownBrokers: knownBrokersOf(brokers), liveness })
    const runner = new Runner<KraftQuorum>(source, {
      clock,
      view: () => view,
      mode: () => (this.available === true ? 'calm' : 'alert'),
      takeBusyMs: () => 0,
      report: (report) => {
        counters.polled(report, clock())
        this.fact = report.fact
        if (report.fact !== undefined) this.#memory = nextKraft(this.#memory, report.fact, true, performance.now())
      },
      onUnexpectedError: (error) => expect.unreachable(String(error)),
    })
    runner.start()
    onTestFinished(() => runner.stop())
  }

  get available(): boolean | undefined {
    const brokers = { isReachable: true, isUp: () => undefined, exited: new Map() }
    return this.#memory && judgeKraft(this.#memory, this.fact, brokers, performance.now()).available
  }

  /** Also sets what the brokers' probes would measure. */
  delay(servers: readonly FakeBroker[], ms: number): void {
    for (const server of servers) {
      server.behaviours = ms === 0 ? {} : { every: lateBy(ms) }
      if (this.brokers.includes(server)) this.gates.of(server.address).probeMs = ms
    }
  }

  /** The distinct verdicts of the next `ms`, in order. */
  async verdictsFor(ms: number): Promise<readonly (boolean | undefined)[]> {
    const verdicts = [this.available]
    const until = performance.now() + ms
    while (performance.now() < until) {
      await sleep(100)
      if (this.available !== verdicts.at(-1)) verdicts.push(this.available)
    }
    return verdicts
  }

  async msUntil(available: boolean): Promise<number> {
    const startedAt = performance.now()
    while (this.available !== available && performance.now() - startedAt < 400_000) await sleep(40)
    expect(this.available).toBe(available)
    return performance.now() - startedAt
  }
}

describe.each([2_500, 20_000])('if each request takes %i ms', (ms) => {
  it.each([
    ['brokers', false, (cluster: Cluster) => cluster.brokers],
    ['controllers', true, (cluster: Cluster) => cluster.controllers],
    ['brokers and controllers', true, (cluster: Cluster) => [...cluster.brokers, ...cluster.controllers]],
  ])('at the %s, the quorum is read and stays available', async (_, hasControllers, slow) => {
    const cluster = await Cluster.create(hasControllers)
    cluster.delay(slow(cluster), ms)
    cluster.start()
    expect(await cluster.verdictsFor(10_000 + 8 * ms)).toEqual([undefined, true])
    expect(cluster.fact).toMatchObject({ fenced: new Set([3]), metadataVersion: '4.1-IV1' })
    const kinds = [...(cluster.fact?.controllers.values() ?? [])].map(({ kind }) => kind)
    expect(kinds).toEqual(hasControllers ? ['described', 'not_leader', 'not_leader'] : [])
  })

  it('behind prompt brokers, the quorum stays available from the second response on, and one broker is asked', async () => {
    const cluster = await Cluster.create(false)
    for (const broker of cluster.brokers) broker.behaviours = { DescribeQuorum: lateBy(ms) }
    cluster.start()
    expect(await cluster.verdictsFor(5_000 + 3 * ms)).not.toContain(false)
    const before = cluster.brokers.map((broker) => broker.count('DescribeQuorum'))
    expect(await cluster.verdictsFor(3 * ms)).toEqual([true])
    expect(cluster.brokers.filter((broker, i) => broker.count('DescribeQuorum') !== before[i])).toHaveLength(1)
  })
})

describe('a lost quorum', () => {
  const kill = (server: FakeBroker): void => server.kill()
  const pause = (server: FakeBroker): void => void (server.behaviours = { every: silent })

  describe.each([
    ['a kill', kill, 2_000],
    ['a pause', pause, 8_000],
  ])('by %s', (_, fail, limitMs) => {
    it.each([
      ['beside a slow broker', ({ brokers }: Cluster) => brokers.slice(0, 1), false],
      ['beside a slow controller', ({ controllers }: Cluster) => controllers.slice(2), false],
      ['right after an overload', ({ brokers, controllers }: Cluster) => [...brokers, ...controllers], true],
    ])(`shows within ${limitMs} ms %s`, async (_when, slow, ends) => {
      const cluster = await Cluster.create(true)
      cluster.delay(slow(cluster), 7_000)
      cluster.start()
      await sleep(40_000)
      if (ends) cluster.delay(slow(cluster), 0)
      await sleep(9_000)
      expect(cluster.available).toBe(true)
      for (const broker of cluster.brokers) broker.behaviours = { ...broker.behaviours, DescribeQuorum: silent }
      cluster.controllers.slice(0, 2).forEach(fail)
      expect(await cluster.msUntil(false)).toBeLessThan(limitMs)
    })
  })

  it.each([
    ['prompt brokers beside a slow one', 1, 37_000],
    ['slow brokers', 3, 75_000],
  ])('shows through %s', async (_, slowCount, limitMs) => {
    const cluster = await Cluster.create(false)
    cluster.delay(cluster.brokers.slice(0, slowCount), 2_500)
    cluster.start()
    await sleep(20_000)
    expect(cluster.available).toBe(true)
    for (const broker of cluster.brokers) broker.behaviours = { ...broker.behaviours, DescribeQuorum: silent }
    expect(await cluster.msUntil(false)).toBeLessThan(limitMs)
  })

  it('does not count the wait for a new leader as a response time', async () => {
    const cluster = await Cluster.create(false)
    cluster.start()
    await cluster.msUntil(true)
    const held = new Held()
    for (const broker of cluster.brokers)
      Object.assign(broker, { quorum: led(4), behaviours: { DescribeQuorum: held.behaviour } })
    await sleep(58_000)
    expect(cluster.available).toBe(false)
    held.release()
    await cluster.msUntil(true)
    expect(cluster.counters.maxAgeMs).toBe(pace.maxAgeMs)
    expect(await cluster.msUntil(false)).toBeLessThan(37_000)
  })
})
