import { describe, expect, it, onTestFinished } from 'vitest'
import type { KraftQuorum, QuorumAnswer } from '../../../src/model/facts/kraft.ts'
import { KraftSource } from '../../../src/collect/sources/kraft.ts'
import { waitUntil } from '../../../testbed/helpers/wait.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { livenessOf, knownBrokersOf } from '../../support/clusters.ts'
import { plain, timed } from '../../support/connections.ts'
import { Held, silent } from '../../../testbed/fake-kafka/behaviours.ts'
import type { FakeBroker } from '../../../testbed/fake-kafka/broker.ts'
import { pollOf, TestCounters, paceOf } from '../../support/counters.ts'
import { failToConnect } from '../../support/local-limit.ts'
import { seen, upWith, viewOf } from '../../support/views.ts'

const startBroker = useFakeBrokers()
const startKraft = (): Promise<FakeBroker> => startBroker({ kraft: true })
const follower = { partitionError: 6 }

/** A source whose view has the given brokers up. */
class Setup {
  readonly counters = new TestCounters()
  readonly source: KraftSource
  triggers = 0
  now = 0
  readonly #brokers: readonly FakeBroker[]
  readonly #kraft: boolean

  constructor(
    controllers: readonly Pick<FakeBroker, 'address'>[],
    brokers: readonly FakeBroker[] = [],
    waitMs = 250,
    kraft = true,
  ) {
    this.#brokers = brokers
    this.#kraft = kraft
    this.source = new KraftSource({
      controllers: controllers.map(({ address }) => address),
      connection: plain,
      clock: () => ({ mono: this.now, wall: this.now }),
      counters: this.counters,
      pace: paceOf({ deadlineMs: 1.5 * waitMs }),
      trigger: () => this.triggers++,
      alert: () => this.triggers++,
    })
    onTestFinished(() => this.source.close())
  }

  poll(): Promise<KraftQuorum | undefined> {
    const liveness = livenessOf(this.#brokers.map((node) => [node, upWith({ kraft: this.#kraft })]))
    const facts =
      this.#brokers.length === 0 ? {} : { knownBrokers: knownBrokersOf(this.#brokers), liveness: seen(liveness) }
    return this.source.observe(pollOf(viewOf(facts)))
  }

  /** Polls often enough to discover the voters and probe them. */
  async severalPolls(): Promise<void> {
    for (let poll = 0; poll < 5; poll++) await this.poll()
  }

  /** Polls until each controller has the expected outcome. */
  async until(expected: Readonly<Record<string, string>>): Promise<void> {
    let kinds: Record<string, string> = {}
    const agree = async (): Promise<boolean> => {
      kinds = Object.fromEntries(
        [...((await this.poll())?.controllers ?? [])].map(([text, node]) => [text, outcomeOf(node)]),
      )
      return JSON.stringify(kinds) === JSON.stringify(expected)
    }
    await waitUntil(JSON.stringify(expected), agree, 10_000, 2).catch(() => undefined)
    expect(kinds).toEqual(expected)
  }
}

function outcomeOf(answer: QuorumAnswer): string {
  return answer.kind === 'silent' ? answer.reason : answer.kind
}

describe('configured controllers', () => {
  it('are queried directly, and the response body of a non-leader is ignored', async () => {
    const [leader, other] = await Promise.all([startKraft(), startKraft()])
    leader.quorum = { leaderId: 1, leaderEpoch: 3, voters: [{ id: 1, fetched: -1n }, { id: 2 }] }
    other.quorum = follower
    const fact = await new Setup([leader, other]).poll()
    expect(fact?.controllers.get(other.text)).toEqual({ kind: 'not_leader' })
    expect(fact?.controllers.get(leader.text)).toMatchObject({
      kind: 'described',
      quorum: {
        leaderId: 1,
        leaderEpoch: 3,
        highWatermark: 99,
        voters: [
          { id: 1, lastFetchMs: 1_000 },
          { id: 2, lastFetchMs: 1_000 },
        ],
      },
    })
  })

  it.each<[why: string, FakeBroker['quorum'], FakeBroker['cluster'], string]>([
    ['no leader is known', { leaderId: -1 }, {}, 'not_leader'],
    ['not authorized', { error: 31 }, {}, 'refused'],
    ['an error of some other kind', { partitionError: 3 }, {}, 'refused'],
    ["a broker's listener, which would forward the request", {}, { error: 114 }, 'refused'],
  ])('%s', async (_, quorum, cluster, kind) => {
    const controller = await startKraft()
    Object.assign(controller, { quorum, cluster })
    await new Setup([controller]).until({ [controller.text]: kind })
  })

  it('are reported as refused if they are ZooKeeper-mode brokers or belong to another cluster', async () => {
    const [old, foreign, broker] = await Promise.all([startBroker(), startKraft(), startKraft()])
    foreign.cluster = { clusterId: 'another' }
    const fact = await new Setup([old, foreign], [broker]).poll()
    expect(fact?.controllers.get(old.text)).toMatchObject({ kind: 'refused' })
    expect(fact?.controllers.get(foreign.text)).toEqual({
      kind: 'refused',
      detail: 'it is a controller of cluster another',
      isOtherCluster: true,
    })
  })

  it('are not reported at all while the exporter has no descriptor for a connection', async () => {
    const leader = await startKraft()
    const setup = new Setup([leader])
    const lift = failToConnect()
    expect(await setup.poll()).toBeUndefined()
    lift()
    await setup.until({ [leader.text]: 'described' })
  })

  it('are down immediately after a refused connection, and a closed socket triggers a poll', async () => {
    const [dead, other] = await Promise.all([startKraft(), startKraft()])
    const setup = new Setup([dead, other])
    await setup.until({ [dead.text]: 'described', [other.text]: 'described' })
    const { triggers } = setup
    // Advance the clock, because the loss of a newly opened connection does not trigger a poll.
    setup.now = 5_000
    dead.kill()
    await waitUntil('a trigger', () => setup.triggers > triggers, 10_000, 2)
    const fact = await setup.poll()
    expect(fact?.controllers.get(dead.text)).toEqual({ kind: 'silent', reason: 'refused', since: 5_000 })
    expect(fact?.controllers.get(other.text)).toMatchObject({ kind: 'described' })
  })

  it('are not delayed by an unresponsive controller: the poll ends on the first change', async () => {
    const [leader, hung] = await Promise.all([startKraft(), startKraft()])
    hung.behaviours = { every: silent }
    const began = performance.now()
    const fact = await new Setup([leader, hung], [], 10_000).poll()
    expect(performance.now() - began).toBeLessThan(5_000)
    expect(fact?.controllers.get(leader.text)).toMatchObject({ kind: 'described' })
  })

  it('are down only after two missed probes', async () => {
    const controller = await startKraft()
    const setup = new Setup([controller])
    await setup.until({ [controller.text]: 'described' })
    setup.now = 7_000
    let first = true
    controller.behaviours = {
      DescribeQuorum: ({ socket, correctResponse: right }) => {
        if (!first) socket.write(right)
        first = false
      },
    }
    await setup.poll()
    await setup.until({ [controller.text]: 'described' })
    expect(setup.counters.failures).toEqual([[controller.text, 'hung']])
    controller.behaviours = { every: silent }
    await setup.until({ [controller.text]: 'hung' })
    expect((await setup.poll())?.controllers.get(controller.text)).toMatchObject({ since: 7_000 })
  })

  it('that close the connection without ever responding may require TLS, so their state is unknown', async () => {
    const controller = await startKraft()
    controller.behaviours = { every: ({ socket }) => void socket.end() }
    await new Setup([controller]).until({ [controller.text]: 'refused' })
  })
})

const quorumOf = (voters: readonly Pick<FakeBroker, 'address'>[], leaderEpoch = 7) => ({
  leaderEpoch,
  voters: voters.map((_, i) => ({ id: i + 1 })),
  nodes: Object.fromEntries(voters.map(({ address }, i) => [i + 1, address])),
})

describe('replacement controllers', () => {
  const start = async () => {
    const [old, broker, ...voters] = await Promise.all([0, 1, 2, 3, 4].map(() => startKraft()))
    if (old === undefined || broker === undefined) throw new Error('no broker')
    const quorum = quorumOf(voters)
    voters.forEach((node, i) => (node.quorum = i === 0 ? quorum : follower))
    broker.quorum = quorum
    old.quorum = follower
    return { old, broker, voters, setup: new Setup([old], [broker]) }
  }
  const kinds = ([leader, ...others]: readonly FakeBroker[]) =>
    Object.fromEntries([[leader?.text, 'described'], ...others.map(({ text }) => [text, 'not_leader'])]) as Record<
      string,
      string
    >

  it('are probed at the addresses that the quorum lists, and a configured one that is gone is reported as former', async () => {
    const { old, voters, setup } = await start()
    await setup.until(kinds(voters))
    expect((await setup.poll())?.formerControllers).toEqual([])
    old.kill()
    await waitUntil('it is gone', async () => (await setup.poll())?.formerControllers?.[0] === old.text, 10_000, 2)
    // The configured address may be another name of the missing voter.
    voters[2]?.kill()
    await waitUntil('one is missing', async () => (await setup.poll())?.formerControllers?.length === 0, 10_000, 2)
  })

  it('can be replaced again at run time, and the previous ones are no longer probed', async () => {
    const { broker, voters, setup } = await start()
    await setup.until(kinds(voters))
    const next = await Promise.all([startKraft(), startKraft()])
    next[0].quorum = quorumOf(next, 8)
    next[1].quorum = follower
    broker.quorum = next[0].quorum
    if (voters[0]) voters[0].quorum = next[0].quorum
    // A new set of voters is adopted only after a delay.
    await setup.severalPolls()
    expect(next.map(({ accepted }) => accepted)).toEqual([0, 0])
    setup.now += 30_000
    await setup.until(kinds(next))
    voters.forEach((node) => node.requests.splice(0))
    await setup.poll()
    expect(voters.flatMap(({ requests: asked }) => asked)).toEqual([])
  })

  it('are ignored if they are unreachable or share one address', async () => {
    const { old, broker, voters, setup } = await start()
    voters.forEach((node) => node.kill())
    await setup.until({ [old.text]: 'not_leader' })
    await setup.poll()
    await setup.until({ [old.text]: 'not_leader' })
    broker.quorum = { ...quorumOf(voters), nodes: { 1: old.address, 2: old.address, 3: old.address } }
    await setup.poll()
    await setup.until({ [old.text]: 'not_leader' })
    expect(setup.counters.failures).toEqual([])
  })

  it('are ignored if they belong to another cluster', async () => {
    const { old, voters, setup } = await start()
    for (const node of voters) node.cluster = { clusterId: 'another' }
    await setup.severalPolls()
    expect(voters.map(({ accepted }) => accepted > 0)).toEqual([true, true, true])
    await setup.until({ [old.text]: 'not_leader' })
  })

  // 0.0.0.0 also reaches this machine, but is not a loopback address.
  it.each([
    ['on loopback, while the configured controller is remote', '0.0.0.0', '127.0.0.1'],
    ['at an address that is not a valid host', '127.0.0.1', '0.0.0.0'],
  ])('%s are not probed', async (_, given, named) => {
    const { old, broker, voters } = await start()
    const at = (host: string, { address }: FakeBroker) => ({ address: { ...address, host } })
    broker.quorum = quorumOf(voters.map((node) => at(named, node)))
    await new Setup([at(given, old)], [broker]).severalPolls()
    expect([old, ...voters].map(({ accepted }) => accepted)).toEqual([1, 0, 0, 0])
  })
})

describe('controllers that report no cluster id', () => {
  const refused = { error: 31 }
  const start = async () => {
    const [controller, broker] = await Promise.all([startKraft(), startKraft()])
    controller.cluster = refused
    return { controller, broker, setup: new Setup([controller], [broker]) }
  }

  it('are trusted as soon as the brokers describe the same quorum', async () => {
    const { controller, setup } = await start()
    await setup.until({ [controller.text]: 'described' })
  })

  it('are rejected if the brokers describe a different quorum, and are not trusted in the meantime', async () => {
    const { controller, setup } = await start()
    controller.quorum = { leaderEpoch: 9 }
    for (setup.now = 0; setup.now < 5_000; setup.now += 1_000) await setup.until({ [controller.text]: 'unknown_role' })
    setup.now += 1_000
    const fact = await setup.poll()
    expect(fact?.controllers.get(controller.text)).toMatchObject({ kind: 'refused' })
    expect(fact?.broker).toMatchObject({ kind: 'described', quorum: { leaderEpoch: 7 } })
  })

  it('have an unknown role until the brokers confirm them', async () => {
    const { controller, broker, setup } = await start()
    controller.quorum = { leaderEpoch: 9 }
    await setup.until({ [controller.text]: 'unknown_role' })
    broker.quorum = { leaderEpoch: 9 }
    await setup.until({ [controller.text]: 'described' })
  })

  it('are trusted after a delay if no broker can describe a quorum', async () => {
    const { controller, broker, setup } = await start()
    broker.quorum = follower
    await setup.until({ [controller.text]: 'unknown_role' })
    setup.now = 5_000
    expect((await setup.poll())?.controllers.get(controller.text)).toMatchObject({ kind: 'described' })
  })

  it('cannot add voters to probe until the brokers describe the same quorum', async () => {
    const { controller, broker, setup } = await start()
    const others = await Promise.all([startKraft(), startKraft()])
    controller.quorum = quorumOf(others)
    broker.quorum = follower
    await setup.poll()
    setup.now = 5_000
    await setup.severalPolls()
    expect(others.map(({ accepted }) => accepted)).toEqual([0, 0])
    broker.quorum = controller.quorum
    await setup.severalPolls()
    expect(others.map(({ accepted }) => accepted)).toEqual([1, 1])
  })
})

describe('the quorum through brokers', () => {
  it('is not reported while the exporter has no descriptor for a connection', async () => {
    const setup = new Setup([], [await startKraft()])
    failToConnect()
    expect(await setup.poll()).toBeUndefined()
  })

  it('is queried if no controller is configured, with fenced brokers and the metadata version', async () => {
    const broker = await startKraft()
    broker.cluster = { fenced: [3] }
    const fact = await new Setup([], [broker]).poll()
    expect(fact).toMatchObject({ broker: { kind: 'described' }, fenced: new Set([3]), metadataVersion: '4.1-IV1' })
    expect(fact?.controllers.size).toBe(0)
  })

  it('is queried in addition to controllers only while none of them is the leader', async () => {
    const [broker, controller] = await Promise.all([startKraft(), startKraft()])
    const setup = new Setup([controller], [broker])
    expect((await setup.poll())?.broker).toBeUndefined()
    controller.quorum = follower
    await setup.poll()
    expect((await setup.poll())?.broker).toMatchObject({ kind: 'described' })
    expect(broker.count('DescribeQuorum')).toBe(1)
  })

  it('keeps one request pending on each unresponsive broker, and uses a late response', async () => {
    const brokers = await Promise.all([startKraft(), startKraft()])
    const held = brokers.map(() => new Held())
    brokers.forEach((broker, i) => (broker.behaviours = { DescribeQuorum: held[i]?.behaviour ?? silent }))
    const setup = new Setup([], brokers, 900)
    setup.now = 1_000
    const first = await setup.poll()
    setup.now = 2_000
    expect((await setup.poll())?.broker).toEqual({ kind: 'silent', reason: 'hung', since: 1_000 })
    expect(first?.broker).toEqual({ kind: 'silent', reason: 'hung', since: 1_000 })
    expect(brokers.map((broker) => broker.count('DescribeQuorum'))).toEqual([1, 1])
    // The requests for fenced brokers and the version do not wait behind the forwarded request.
    expect(first?.metadataVersion).toBe('4.1-IV1')
    held[1]?.release()
    await waitUntil('a trigger', () => setup.triggers === 1, 10_000, 2)
    brokers.forEach((broker) => (broker.behaviours = {}))
    expect((await setup.poll())?.broker).toMatchObject({ kind: 'described' })
    expect(brokers.map((broker) => broker.count('DescribeQuorum'))).toEqual([1, 2])
  })

  it('counts as hung if the forwarded request timed out in the broker', async () => {
    const broker = await startKraft()
    broker.quorum = { error: 7 }
    expect((await new Setup([], [broker]).poll())?.broker).toEqual({ kind: 'silent', reason: 'hung', since: 0 })
  })

  it('is queried from the next broker in the same poll if the first does not respond', async () => {
    const brokers = await Promise.all([startKraft(), startKraft()])
    brokers[0].behaviours = { DescribeQuorum: silent }
    const { result, ms } = await timed(new Setup([], brokers, 5_000).poll())
    expect(result?.broker).toMatchObject({ kind: 'described' })
    expect(ms).toBeLessThan(5_000)
  })

  it('is not queried in ZooKeeper mode, and there is no fact without any server to query', async () => {
    const broker = await startBroker()
    expect(await new Setup([], [broker], 250, false).poll()).toEqual({
      controllers: new Map(),
      broker: undefined,
      fenced: undefined,
      metadataVersion: undefined,
    })
    expect(broker.requests).toEqual([])
    expect(await new Setup([]).poll()).toBeUndefined()
  })
})
