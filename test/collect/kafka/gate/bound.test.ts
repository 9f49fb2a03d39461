import { describe, expect, it } from 'vitest'
import { apiKeys, type ApiName, type Call } from '../../../../src/collect/kafka/api.ts'
import { withheld } from '../../../../src/collect/kafka/gate/lane.ts'
import { routeOf } from '../../../../src/collect/kafka/gate/requests.ts'
import { noSymptoms } from '../../../../src/collect/kafka/gate/symptoms.ts'
import { handlerCount } from '../../../../testbed/fake-kafka/request-handlers.ts'
import { opened } from '../../../support/connections.ts'
import { callOf, deadlineMs, GatedBrokers, releases, type GatedBroker } from '../../../support/gated-brokers.ts'

// These lists are not derived from the table, so that a wrong row fails its test instead of removing it.
const onLocksOrDisks = [
  callOf('ListOffsets'),
  callOf('ListOffsets', 'search'),
  callOf('OffsetForLeaderEpoch'),
  callOf('OffsetFetch'),
  callOf('DescribeGroups'),
  callOf('ListTransactions'),
  callOf('DescribeLogDirs'),
  callOf('DescribeLogDirs', 'no_sizes'),
  callOf('DescribeProducers'),
  callOf('Fetch'),
]
const onZookeeper = [callOf('DescribeConfigs', 'topics'), callOf('CreateTopics'), callOf('CreatePartitions')]
const seeminglyFromMemory = [
  callOf('DescribeConfigs'),
  callOf('ListGroups'),
  callOf('ConsumerGroupDescribe'),
  callOf('ShareGroupDescribe'),
  callOf('StreamsGroupDescribe'),
]
const onAuthorizer = [callOf('Metadata'), callOf('DescribeTopicPartitions'), callOf('DescribeCluster')]
const blocking = [...onAuthorizer, ...onLocksOrDisks, ...seeminglyFromMemory, ...onZookeeper, callOf('Produce')]
/** Metadata has its own schedule: see network-faults.test.ts. */
const boundedForADay = blocking.filter(({ api }) => api !== 'Metadata')
const forwarded = [callOf('DescribeQuorum'), callOf('ListPartitionReassignments')]
const shareOffsets = callOf('DescribeShareGroupOffsets')
const shareProbe = callOf('DescribeShareGroupOffsets', 'probe')

const nameOf = ({ api, variant }: Call<unknown>): string => (variant === undefined ? api : `${api} (${variant})`)
const named = (calls: readonly Call<unknown>[]) => calls.map((call) => [nameOf(call), call] as const)
const outOfSync = { ...noSymptoms, isOutOfSync: true }
const pollSeconds = 5

/** Three sources send each request at every poll. A reload replaces them every 20 minutes. */
async function pollForAnHour(
  cluster: GatedBrokers,
  { address, handlers }: GatedBroker,
  calls: readonly Call<unknown>[],
  beforePoll: (second: number) => void = () => undefined,
): Promise<void> {
  for (let reloadAt = 0; reloadAt < 3_600; reloadAt += 1_200) {
    const pools = [cluster.pool(), cluster.pool(), cluster.pool()]
    for (let second = reloadAt; second < reloadAt + 1_200; second += pollSeconds) {
      if (handlers.maxHeld === handlerCount) throw new Error(`the broker has no handler left after ${second} s`)
      beforePoll(second)
      for (const pool of pools) for (const call of calls) void pool.request(address, () => call, deadlineMs)
      await cluster.pass(pollSeconds)
    }
    for (const pool of pools) pool.close()
    cluster.gates.reconnect()
  }
}

async function blockedAt(calls: readonly Call<unknown>[], release?: keyof typeof releases) {
  const cluster = new GatedBrokers(release)
  const broker = await cluster.add()
  await cluster.pass(60)
  broker.handlers.block((request) => calls.some(({ api }) => api === request.api))
  return { cluster, broker, handlers: broker.handlers }
}

it('this file has a case for every request that passes through the gate', () => {
  const variants: Record<NonNullable<Call<unknown>['variant']>, Call<unknown>['variant']> = {
    search: 'search',
    topics: 'topics',
    no_sizes: 'no_sizes',
    probe: 'probe',
  }
  const routes = (call: Call<unknown>) => Object.values(releases).map((versions) => routeOf(call, versions))
  const distinct = (Object.keys(apiKeys) as ApiName[]).flatMap((api) => [
    callOf(api),
    ...Object.values(variants)
      .map((variant) => callOf(api, variant))
      .filter((call) => JSON.stringify(routes(call)) !== JSON.stringify(routes(callOf(api)))),
  ])
  const gated = distinct.filter((call) => routes(call).some((route) => route !== 'own'))
  expect([...blocking, ...forwarded, shareOffsets, shareProbe].map(nameOf).sort()).toEqual(gated.map(nameOf).sort())
})

it('only the handshake bypasses the gate', () => {
  const isExempt = (api: ApiName) => Object.values(releases).some((each) => routeOf(callOf(api), each) === 'own')
  const exempt = (Object.keys(apiKeys) as ApiName[]).filter(isExempt)
  expect(exempt.sort()).toEqual(['ApiVersions', 'SaslAuthenticate', 'SaslHandshake'])
})

it('without a shared gate, eight abandoned requests stop the broker until its handlers are unblocked', async () => {
  const { cluster, broker, handlers } = await blockedAt([callOf('ListOffsets')])
  for (let i = 0; i < handlerCount; i++) {
    expect(await cluster.ask(broker, callOf('Metadata'))).toMatchObject({ ok: true })
    const connection = await opened(broker.address)
    await cluster.finish(connection.request(callOf('ListOffsets'), deadlineMs))
    connection.destroy()
  }
  expect(await cluster.ask(broker, callOf('Metadata'))).toMatchObject({ failure: { reason: 'hung' } })
  handlers.thaw()
  await cluster.settle()
  expect(await cluster.ask(broker, callOf('Metadata'))).toMatchObject({ ok: true })
})

it.each(named(blocking))('a blocked %s holds only one handler during the check command', async (_, call) => {
  const cluster = new GatedBrokers('3.9 with ZooKeeper', true)
  const broker = await cluster.add()
  broker.handlers.block(({ api }) => api === call.api)
  for (let i = 0; i < 4; i++) {
    await cluster.ask(broker, call)
    await cluster.pass(10)
  }
  expect(broker.handlers.maxHeld).toBe(1)
})

it('reads the topology while three lanes are blocked, and risks a fourth handler on one broker only', async () => {
  const calls = [callOf('ListOffsets'), callOf('ListGroups'), callOf('DescribeConfigs')]
  const { cluster, broker, handlers } = await blockedAt(calls)
  const other = await cluster.add()
  other.handlers.block(({ api }) => api !== 'ApiVersions')
  cluster.symptoms = outOfSync
  for (const { address } of [broker, other])
    for (const call of calls) void cluster.pool().request(address, () => call, deadlineMs)
  await cluster.pass(5)
  expect(await cluster.ask(broker, callOf('Metadata'))).toMatchObject({ ok: true })
  await cluster.ask(other, callOf('Metadata'))
  expect(await cluster.ask(broker, callOf('Metadata'))).toBe(withheld)
  expect([handlers.maxHeld, other.handlers.maxHeld]).toEqual([3, 4])
})

describe('through an hour', () => {
  it.each(named(boundedForADay))('a blocked %s holds at most three handlers', async (_, call) => {
    const { cluster, broker, handlers } = await blockedAt([call])
    await pollForAnHour(cluster, broker, [call])
    expect(handlers.maxHeld).toBe(call.api === 'Fetch' ? 2 : 3)
  })

  it('a broker with a symptom gets no second repeat until the symptom has gone', async () => {
    const call = callOf('ListOffsets')
    const { cluster, broker, handlers } = await blockedAt([call])
    cluster.symptoms = outOfSync
    await pollForAnHour(cluster, broker, [call])
    expect(handlers.maxHeld).toBe(2)
    handlers.thaw()
    cluster.symptoms = noSymptoms
    await cluster.pass(3)
    expect(await cluster.ask(broker, call)).toMatchObject({ ok: true })
  })

  // All responses are lost, so nothing shows that the handlers are free again. A fourth request could exceed the bound,
  // so none is sent.
  it('a broker that has also lost both repeats stays reported until its restart', async () => {
    const call = callOf('ListOffsets')
    const { cluster, broker, handlers } = await blockedAt([call])
    await pollForAnHour(cluster, broker, [call])
    handlers.thaw()
    await cluster.pass(60)
    expect(broker.gate.unanswered).toMatchObject([{ subject: 'offsets', isConfirmed: true }])
    cluster.isUnlisted = true
    cluster.interruptProbes(broker, 'refused')
    expect(await cluster.ask(broker, call)).toMatchObject({ ok: true })
  })

  it.each([
    ['all requests for locks and disks', 3, onLocksOrDisks],
    ['all requests but Metadata', 3, boundedForADay],
  ])('%s together hold %i handlers', async (_, bound, calls) => {
    const { cluster, broker, handlers } = await blockedAt(calls)
    await pollForAnHour(cluster, broker, calls)
    expect(handlers.maxHeld).toBe(bound)
  })

  const ofBothLanes = [callOf('ListOffsets'), callOf('DescribeLogDirs')]

  const ofAllLanes = [...ofBothLanes, callOf('DescribeConfigs', 'topics'), callOf('Produce')]

  // Once the responses are lost, only a request can show whether the fault has ended.
  it.each([
    [3, [callOf('ListOffsets')]],
    [4, ofBothLanes],
    [4, ofAllLanes],
  ])('with a symptom that comes and goes, the exporter holds %i handlers', async (bound, calls) => {
    const { cluster, broker, handlers } = await blockedAt(calls)
    await pollForAnHour(cluster, broker, calls, (second) => {
      cluster.symptoms = second % 120 < 60 ? outOfSync : noSymptoms
    })
    expect(handlers.maxHeld).toBe(bound)
  })

  it('all lanes wait while the broker has a symptom, and go on when it has recovered', async () => {
    const { cluster, broker, handlers } = await blockedAt(ofAllLanes)
    cluster.symptoms = outOfSync
    await pollForAnHour(cluster, broker, ofAllLanes)
    handlers.thaw()
    cluster.symptoms = noSymptoms
    for (const call of ofAllLanes) {
      await cluster.pass(2)
      expect(await cluster.ask(broker, call), call.api).toMatchObject({ ok: true })
    }
  })

  it.each(['hung', 'closed'] as const)(
    'a probe that fails as %s every five minutes holds no extra handler',
    async (reason) => {
      const { cluster, broker, handlers } = await blockedAt(ofBothLanes)
      await pollForAnHour(cluster, broker, ofBothLanes, (second) => {
        if (second % 300 === 100) cluster.interruptProbes(broker, reason)
      })
      expect(handlers.maxHeld).toBe(3)
    },
  )

  it.each(['ListOffsets', 'OffsetFetch'] as const)(
    'probes that fail just after each %s stay within the bound',
    async (api) => {
      const call = callOf(api)
      const { cluster, broker, handlers } = await blockedAt([call])
      const pool = cluster.pool()
      for (let round = 0; round < handlerCount; round++) {
        await cluster.ask(broker, callOf('DescribeGroups'))
        void pool.request(broker.address, () => call, deadlineMs)
        await cluster.settle()
        cluster.interruptProbes(broker, 'hung', undefined, 4_000)
        await cluster.pass(3)
      }
      expect(handlers.maxHeld).toBe(3)
    },
  )

  it('a search that is sent only once an hour holds at most three handlers', async () => {
    const { cluster, broker, handlers } = await blockedAt([callOf('ListOffsets', 'search')])
    for (let minute = 0; minute < 5 * 60; minute += 5) {
      await cluster.ask(broker, minute % 60 === 0 ? callOf('ListOffsets', 'search') : callOf('DescribeLogDirs'))
      await cluster.pass(300)
    }
    expect(handlers.maxHeld).toBe(3)
  })

  it('a blocked address that is no longer probed does not withhold requests from the other brokers', async () => {
    const { cluster, broker } = await blockedAt([callOf('ListOffsets')], '4.2')
    const coordinator = await cluster.add()
    await cluster.ask(broker, callOf('ListOffsets'))
    await cluster.pass(5)
    expect(await cluster.ask(coordinator, shareOffsets)).toBe(withheld)
    cluster.gates.retainOnly(new Set([coordinator.text]))
    expect(await cluster.ask(coordinator, shareOffsets)).toMatchObject({ ok: true })
    expect(cluster.gates.review()).toBeUndefined()
  })

  it('any number of proxy restarts holds only one extra handler', async () => {
    const { cluster, broker, handlers } = await blockedAt(ofAllLanes)
    await pollForAnHour(cluster, broker, ofAllLanes, (second) => {
      if (second % 300 === 100) cluster.interruptProbes(broker, 'refused', undefined, 5_000)
    })
    expect(handlers.maxHeld).toBe(4)
  })

  it('a request stays reported while it is repeated', async () => {
    const call = callOf('DescribeLogDirs')
    const { cluster, broker } = await blockedAt([call])
    const reported = new Set<number>()
    await pollForAnHour(cluster, broker, [call], (second) => {
      if (second >= 120) reported.add(broker.gate.unanswered.length)
    })
    expect([...reported]).toEqual([1])
  })

  it('topic configs that block in only one broker hold at most three of its handlers', async () => {
    const call = callOf('DescribeConfigs', 'topics')
    const { cluster, broker, handlers } = await blockedAt([call])
    const [other, pool] = [await cluster.add(), cluster.pool()]
    await pollForAnHour(cluster, broker, [call], (second) => {
      if (second % 15 === 0) void pool.request(other.address, () => call, deadlineMs)
    })
    expect(handlers.maxHeld).toBeLessThanOrEqual(3)
  })

  it.each([
    ['3.9 with ZooKeeper', callOf('ListPartitionReassignments')],
    ['4.2', shareOffsets],
    ['4.2', shareProbe],
  ] as const)(
    'a hung authorizer of Kafka %s keeps one handler for a request that otherwise holds none (%#)',
    async (release, call) => {
      const calls = [callOf('ListGroups'), call]
      const { cluster, broker, handlers } = await blockedAt(calls, release)
      await pollForAnHour(cluster, broker, calls)
      expect(handlers.held.filter(({ api }) => api === call.api)).toHaveLength(1)
    },
  )

  it.each([
    ['3.9 with ZooKeeper', callOf('ListPartitionReassignments')],
    ['4.2', shareOffsets],
  ] as const)(
    'a hung disk of Kafka %s withholds no request that only asks the authorizer (%#)',
    async (release, call) => {
      const blocked = [callOf('DescribeLogDirs')]
      const { cluster, broker } = await blockedAt(blocked, release)
      await cluster.ask(broker, callOf('DescribeLogDirs'))
      await cluster.pass(30)
      expect(broker.gate.unanswered).toHaveLength(1)
      expect(await cluster.ask(broker, call)).toMatchObject({ ok: true })
    },
  )

  it.each(named(forwarded))('an unanswered %s is repeated only after the broker has expired it', async (_, call) => {
    const { cluster, broker } = await blockedAt([], '4.2')
    // A broker starts to process only the first request of each connection, so only that request's time is recorded.
    const begunAt = new Map<number, number>()
    broker.fake.behaviours[call.api] = ({ connection }) => {
      if (!begunAt.has(connection)) begunAt.set(connection, performance.now())
    }
    await pollForAnHour(cluster, broker, [call])
    const gaps = [...begunAt.values()].map((at, i, all) => at - (all[i - 1] ?? -Infinity))
    expect(Math.min(...gaps)).toBeGreaterThan(60_000)
    expect(gaps.length).toBeGreaterThan(45)
  })

  it.each([
    ["a share coordinator's probe frees its lane", shareProbe, true],
    ['a request for the lag of share groups keeps its lane', shareOffsets, false],
  ])('after its timeout, %s', async (_, call, isFree) => {
    const { cluster, broker } = await blockedAt([], '4.2')
    broker.fake.behaviours[call.api] = () => undefined
    expect(await cluster.ask(broker, call)).toMatchObject({ failure: { reason: 'hung' } })
    delete broker.fake.behaviours.DescribeShareGroupOffsets
    expect(await cluster.ask(broker, call)).toMatchObject({ ok: isFree })
  })

  it('no broker is asked for the lag of share groups while another blocks ListOffsets', async () => {
    const { cluster, broker, handlers } = await blockedAt([callOf('ListOffsets')], '4.2')
    const coordinator = await cluster.add()
    cluster.symptoms = outOfSync
    await cluster.ask(broker, callOf('ListOffsets'))
    await pollForAnHour(cluster, coordinator, [shareOffsets])
    expect(coordinator.fake.count(shareOffsets.api)).toBe(0)
    expect(await cluster.ask(coordinator, shareOffsets)).toBe(withheld)
    expect(await cluster.ask(coordinator, { ...shareOffsets, version: 0 })).toMatchObject({ ok: true })
    handlers.kill()
    broker.gate.probeFailed({ reason: 'refused', detail: '' })
    expect(await cluster.ask(coordinator, shareOffsets)).toMatchObject({ ok: true })
  })
})
