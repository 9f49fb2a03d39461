import { describe, expect, it, onTestFinished } from 'vitest'
import { apiKeys } from '../../../../src/collect/kafka/api.ts'
import { Gates } from '../../../../src/collect/kafka/gate/gates.ts'
import { noSymptoms } from '../../../../src/collect/kafka/gate/symptoms.ts'
import type { Groups } from '../../../../src/model/facts/groups.ts'
import { isGroupAbsent } from '../../../../src/engine/subjects/groups/history.ts'
import { defaultGroupLimits } from '../../../../src/model/settings/group-limits.ts'
import type { View } from '../../../../src/model/view.ts'
import type { GroupsSetup } from '../../../../src/collect/sources/groups/coordinator.ts'
import { GroupsSource, withinLimit } from '../../../../src/collect/sources/groups/groups.ts'
import { useFakeBrokers } from '../../../support/brokers.ts'
import { allBut, allUp, knownBrokersOf } from '../../../support/clusters.ts'
import { opened, plain } from '../../../support/connections.ts'
import { silent } from '../../../../testbed/fake-kafka/behaviours.ts'
import type { FakeBroker } from '../../../../testbed/fake-kafka/broker.ts'
import {
  describeGroupsBody,
  listGroupsBody,
  offsetFetchBody,
  shareGroupOffsetsBody,
  type FakeDescribedGroup,
  type FakeGroupOffsets,
  type FakeListedGroup,
} from '../../../../testbed/fake-kafka/protocol/group-replies.ts'
import { offsets as offsetsOf } from '../../../../testbed/scenes/facts.ts'
import { fetchBody, type FakeBatch } from '../../../../testbed/fake-kafka/protocol/fetch-replies.ts'
import { pollOf, TestCounters, paceOf } from '../../../support/counters.ts'
import { seen, topologyOf, viewOf } from '../../../support/views.ts'

const startBroker = useFakeBrokers()

/** Returns the function that sends the late responses, without which the gate lets no further request pass. */
function delayListGroups(broker: FakeBroker): () => Promise<void> {
  const responses: (() => unknown)[] = []
  broker.behaviours = {
    ListGroups: ({ socket, correctResponse }) => void responses.push(() => socket.write(correctResponse)),
  }
  return async () => {
    broker.behaviours = {}
    for (const send of responses) send()
    // Make a round trip on another connection, so that this process has read the late responses before the test
    // continues.
    const other = await opened(broker.address)
    other.destroy()
  }
}

interface FakeCoordinator {
  listed: readonly FakeListedGroup[]
  /** Group id -> the assignment of each member. */
  reads?: Readonly<Record<string, FakeDescribedGroup['reads']>>
  commits: readonly FakeGroupOffsets[]
  listError?: number
}

async function coordinator(state: FakeCoordinator, offsetFetch = 9): Promise<FakeBroker> {
  const broker = await startBroker({
    versions: {
      [apiKeys.Fetch]: [4, 11],
      [apiKeys.ListOffsets]: [0, 6],
      [apiKeys.ListGroups]: [0, 4],
      [apiKeys.OffsetFetch]: [0, offsetFetch],
      [apiKeys.DescribeGroups]: [0, 5],
    },
  })
  broker.offsetOf = ({ partition }) => ({ offset: BigInt(100 + partition) })
  const ids = new Set<string>()
  broker.bodyOf = ({ api, version, body }) => {
    for (const { id } of state.listed) ids.add(id)
    // Return no batch, so that the age is estimated from high watermarks.
    if (api === 'Fetch') return Buffer.alloc(14)
    if (api === 'ListGroups') return listGroupsBody(version, state.listed, state.listError)
    const asked = [...ids].filter((id) => body.includes(id)).map((id) => ({ id }))
    if (api === 'DescribeGroups') {
      return describeGroupsBody(
        'classic',
        version,
        asked.map(({ id }) => ({ group: id, state: 'Stable', members: 2, reads: state.reads?.[id] })),
      )
    }
    return offsetFetchBody(
      version,
      state.commits.filter(({ group }) => body.includes(group)),
    )
  }
  return broker
}

function committed(group: string, ...offsets: readonly number[]): FakeGroupOffsets {
  const partitions = offsets.map((offset, partition) => ({ partition, offset: BigInt(offset) }))
  return { group, topics: [{ topic: 't', partitions }] }
}

const topology = topologyOf({
  __consumer_offsets: [{ leader: 1 }, { leader: 2 }],
  t: [{ leader: 1 }, { leader: 2 }],
})

class Setup {
  now = 1_000
  readonly counters = new TestCounters()
  readonly source: GroupsSource
  readonly #brokers: readonly FakeBroker[]

  constructor(brokers: readonly FakeBroker[], options: Partial<GroupsSetup> = {}) {
    this.#brokers = brokers
    const clock = () => ({ mono: this.now, wall: this.now })
    const setup = { connection: plain, clock, counters: this.counters, pace: paceOf({}), wantsGroup: () => true }
    this.source = new GroupsSource({ ...setup, ...options })
    onTestFinished(() => this.source.close())
  }

  poll(view: Partial<View> = {}): Promise<Groups | undefined> {
    const facts = { topology: seen(topology), liveness: seen(allUp(this.#brokers)), ...view }
    return this.source.observe(pollOf(viewOf({ knownBrokers: knownBrokersOf(this.#brokers), ...facts })))
  }
}

/** `group topic/partition` -> [committed, lag]. */
function rowsOf(groups: Groups | undefined): Record<string, readonly unknown[]> {
  if (groups === undefined) throw new Error('no groups')
  const { layout, committed: offsets, lag } = groups.commits
  const { topics, topicOf, partition } = layout.partitions
  const name = (row: number): string => `${topics[topicOf[row] ?? -1]?.name}/${partition[row]}`
  const keyOf = (i: number): string => `${layout.ids[layout.groupOf[i] ?? -1]} ${name(layout.partitionOf[i] ?? -1)}`
  return Object.fromEntries(Array.from(offsets, (offset, i) => [keyOf(i), [offset, lag[i]]]))
}

it.each([
  { groups: 3, responseMs: 2_500 },
  { groups: 8, responseMs: 3_333 },
  { groups: 300, responseMs: 3_333 },
])('extends a poll for at most 20 s of slow OffsetFetch requests: $groups groups', async ({ groups, responseMs }) => {
  const ids = Array.from({ length: groups }, (_, i) => `group-${1_000 + i}`)
  const broker = await coordinator({ listed: ids.map((id) => ({ id })), commits: ids.map((id) => committed(id, 1)) }, 7)
  const gates = new Gates()
  onTestFinished(() => gates.close())
  gates.of(broker.address).probeMs = 2_500
  const waits: number[] = []
  const counters = Object.assign(new TestCounters(), { waitsFor: (ms: number) => void waits.push(ms) })
  await new Setup([broker], { gates, counters }).poll()
  expect(Math.round(Math.max(...waits))).toBe(responseMs)
})

it('commits beyond the limit are left out and counted, and groups that still fit are kept', () => {
  const counts = [3, 4, 2]
  const response = {
    groups: counts.map((_, i) => ({ group: `g${i}`, errorCode: 0, first: i, end: i + 1 })),
    topics: counts.map((count, i) => {
      const first = counts.slice(0, i).reduce((sum, one) => sum + one, 0)
      return { topic: 't', first, end: first + count }
    }),
    partitions: new Int32Array(9),
    offsets: new Float64Array(9),
    errors: new Int16Array(9),
  }
  const groups = counts.map((_, index) => ({
    group: { id: `g${index}`, type: 'classic', state: 'Empty', members: 0, coordinator: 1 } as const,
    response,
    index,
  }))
  expect(withinLimit(groups, 9)).toEqual({ groups, omitted: 0 })
  const { groups: fitting, omitted } = withinLimit(groups, 5)
  expect([fitting.map((one) => one.response !== undefined), omitted]).toEqual([[true, false, true], 4])
})

describe('the age of the oldest unconsumed record', () => {
  /** Broker 1 leads t/0, whose log ends at 100. `batches` describes the batch that a Fetch returns at each offset. */
  async function laggingGroups(
    batches: Readonly<Record<number, Partial<FakeBatch> & { readonly secondsAgo?: number }>>,
    [one, two] = [40, 50],
  ) {
    const fake: FakeCoordinator = {
      listed: [{ id: 'one' }, { id: 'two' }],
      commits: [committed('one', one), committed('two', two)],
    }
    const broker = await coordinator(fake)
    const { bodyOf } = broker
    const setup = new Setup([broker])
    setup.now = 1_000_000_000
    broker.bodyOf = (request, connection) => {
      if (request.api !== 'Fetch') return bodyOf(request, connection)
      return fetchBody(request.body, (offset) => {
        const { secondsAgo, error = 0, isOpen = false } = batches[offset] ?? {}
        const isControl = secondsAgo === undefined
        return { error, offset, timestamp: setup.now - (secondsAgo ?? 0) * 1_000, isControl, isOpen }
      })
    }
    const ages = async (view: Partial<View> = {}): Promise<readonly number[]> => {
      const groups = await setup.poll(view)
      return Array.from(groups?.commits.writtenAt ?? [], (at) => (setup.now - at) / 1_000)
    }
    return { setup, ages, broker, fake }
  }

  it('is fetched for groups at different offsets of one partition', async () => {
    const { ages, broker } = await laggingGroups({ 40: { secondsAgo: 600 }, 50: { secondsAgo: 300 } })
    expect(await ages()).toEqual([600, 300])
    const asked = broker.count('Fetch')
    expect(await ages()).toEqual([600, 300])
    expect(broker.count('Fetch')).toBe(asked)
  })

  it('is known within three polls for hundreds of groups at different offsets of one partition', async () => {
    const ids = Array.from({ length: 600 }, (_, i) => `console-consumer-${1_000 + i}`)
    const listed = ids.map((id) => ({ id, state: 'Empty' }))
    const broker = await coordinator({ listed, commits: ids.map((id, i) => committed(id, i)) })
    broker.offsetOf = () => ({ offset: 1_000n })
    const setup = new Setup([broker])
    setup.now = 1_000_000_000
    const { bodyOf } = broker
    broker.bodyOf = (request, connection) => {
      if (request.api !== 'Fetch') return bodyOf(request, connection)
      return fetchBody(request.body, (offset) => ({ error: 0, offset, timestamp: 1_000 * offset, isControl: false }))
    }
    for (let poll = 0; poll < 2; poll++) await setup.poll()
    const { commits } = (await setup.poll()) ?? expect.fail('no groups')
    expect([...commits.writtenAt]).toEqual(ids.map((_, i) => 1_000 * i))
  })

  it('is fetched again after a transient error', async () => {
    const batches: Record<number, { secondsAgo?: number; error?: number }> = {
      40: { error: 6 },
      50: { secondsAgo: 300 },
    }
    const { ages } = await laggingGroups(batches)
    expect(await ages()).toEqual([Number.NaN, 300])
    batches[40] = { secondsAgo: 600 }
    expect(await ages()).toEqual([600, 300])
  })

  it.each([
    ['a record', { secondsAgo: 600 }],
    ['an open transaction', { secondsAgo: 600, isOpen: true }],
    ['a missing ACL', { error: 29 }],
  ])('awaits a withheld Fetch until it is allowed, and finds %s', async (_, batch) => {
    const { broker } = await laggingGroups({ 40: batch, 50: batch })
    let isOutOfSync = true
    const gates = new Gates({ symptomsOf: () => ({ ...noSymptoms, isOutOfSync }) })
    onTestFinished(() => gates.close())
    const setup = new Setup([broker], { gates })
    for (let poll = 0; poll < 5; poll++) expect((await setup.poll())?.commits.awaitsFetch).toEqual(new Set([0, 1]))
    expect(broker.count('Fetch')).toBe(0)
    isOutOfSync = false
    for (let poll = 0; poll < 2; poll++) expect((await setup.poll())?.commits.awaitsFetch).toEqual(new Set())
  })

  it('keeps awaiting a withheld Fetch when a new group renumbers the rows', async () => {
    const { broker, fake } = await laggingGroups({ 40: { secondsAgo: 600 } }, [40, 40])
    const gates = new Gates({ symptomsOf: () => ({ ...noSymptoms, isOutOfSync: true }) })
    onTestFinished(() => gates.close())
    const setup = new Setup([broker], { gates })
    for (const end of [40n, 45n, 45n]) {
      broker.offsetOf = () => ({ offset: end })
      await setup.poll()
      setup.now += 15_000
    }
    fake.listed = [...fake.listed, { id: 'zebra' }]
    fake.commits = [...fake.commits, committed('zebra', 45)]
    expect((await setup.poll())?.commits.awaitsFetch).toEqual(new Set([0, 1]))
  })

  it('is fetched for a stalled group although every poll finds a new group', async () => {
    const { broker, fake, setup } = await laggingGroups({ 40: { secondsAgo: 0 } }, [40, 40])
    let groups: Groups | undefined
    for (const [poll, end] of [40n, 45n, 45n].entries()) {
      broker.offsetOf = () => ({ offset: end })
      fake.listed = [...fake.listed, { id: `zebra-${poll}` }]
      groups = await setup.poll()
      setup.now += 15_000
    }
    expect(broker.count('Fetch')).toBe(1)
    expect(groups?.commits.awaitsFetch).toEqual(new Set())
  })

  it.each([29, 76])('is not fetched again in every poll after a permanent error: %i', async (error) => {
    const { ages, broker } = await laggingGroups({ 40: { error }, 50: { error } })
    expect(await ages()).toEqual([Number.NaN, Number.NaN])
    const asked = broker.count('Fetch')
    await ages()
    expect(broker.count('Fetch')).toBe(asked)
  })

  it('is fetched once a quota allows it, while other requests use another connection', async () => {
    const { setup, ages, broker } = await laggingGroups({ 40: { secondsAgo: 600 }, 50: { secondsAgo: 300 } })
    const { bodyOf } = broker
    const throttled = Buffer.alloc(14)
    throttled.writeInt32BE(20_000)
    broker.bodyOf = (request, connection) => (request.api === 'Fetch' ? throttled : bodyOf(request, connection))
    expect(await ages()).toEqual([Number.NaN, Number.NaN])
    broker.bodyOf = bodyOf
    setup.now += 15_000
    await ages()
    const muted = broker.requests.find(({ api }) => api === 'Fetch')
    expect(broker.count('Fetch')).toBe(1)
    setup.now += 15_000
    expect(await ages()).toEqual([600, 300])
    expect(broker.requests.findLast(({ connection }) => connection === muted?.connection)).toBe(muted)
    expect(setup.counters.failures).toEqual([])
  })

  it('counts a record in an open transaction until the transaction is aborted', async () => {
    const batches: Record<number, { secondsAgo?: number; isOpen?: boolean }> = {
      40: { secondsAgo: 600, isOpen: true },
      50: { secondsAgo: 300 },
    }
    const { ages, setup } = await laggingGroups(batches)
    for (let poll = 0; poll < 3; poll++) expect(await ages()).toEqual([600, 300])
    expect((await setup.poll())?.commits.atOpenTransaction).toEqual(new Set([0]))
    batches[40] = {}
    batches[41] = { secondsAgo: 60 }
    expect(await ages()).toEqual([60, 300])
    expect((await setup.poll())?.commits.atOpenTransaction).toEqual(new Set())
  })

  it('is fetched again after a truncation, because the offset may hold another record', async () => {
    const batches: Record<number, { secondsAgo: number }> = { 40: { secondsAgo: 600 }, 50: { secondsAgo: 300 } }
    const { ages, broker } = await laggingGroups(batches)
    await ages()
    batches[40] = { secondsAgo: 60 }
    broker.offsetOf = () => ({ offset: 45n })
    expect((await ages())[0]).toBe(60)
  })

  it('skips transaction markers', async () => {
    const { ages } = await laggingGroups({ 41: { secondsAgo: 60 }, 50: { secondsAgo: 300 } })
    expect(await ages()).toEqual([60, 300])
  })

  const onlyOne = topologyOf({ t: [{ leader: 1 }] })
  const fromTo = (start: number, end: number, at: number): Partial<View> => {
    const columns = { earliest: Float64Array.of(start), latest: Float64Array.of(end) }
    return { topology: seen(onlyOne), offsets: seen({ ...offsetsOf(onlyOne, at), ...columns }, at) }
  }

  it('is absent if only transaction markers are left, and deleted markers do not count as lost', async () => {
    const { ages, setup } = await laggingGroups({ 50: { secondsAgo: 300 } }, [97, 50])
    expect(await ages(fromTo(0, 100, setup.now))).toEqual([-Infinity, 300])
    for (let poll = 0; poll < 2; poll++) {
      const { lag, writtenAt, lost } =
        (await setup.poll(fromTo(100, 100, setup.now)))?.commits ?? expect.fail('no groups')
      // Like kafka-consumer-groups, the lag still counts deleted records.
      expect([lag, writtenAt, lost].map((column) => [...column])).toEqual([
        [3, 50],
        [Infinity, Infinity],
        [0, 50],
      ])
    }
  })

  it('is capped by the last poll that did not see the record, regardless of its timestamp', async () => {
    const days = 900_000
    const { ages, setup, fake } = await laggingGroups({ 40: { secondsAgo: days }, 50: { secondsAgo: days } })
    const { listed } = fake
    // No group has committed an offset yet.
    fake.listed = []
    expect(await ages(fromTo(0, 45, setup.now))).toEqual([])
    fake.listed = listed
    setup.now += 120_000
    expect(await ages(fromTo(0, 100, setup.now))).toEqual([days, 120])
  })
})

describe('groups', () => {
  it('are read with one request per coordinator, and their lag uses a fresh high watermark', async () => {
    const a = await coordinator({
      listed: [{ id: 'one' }, { id: 'two', state: 'Empty' }],
      commits: [committed('two', 100, 90), committed('one', 40, 200)],
    })
    const b = await coordinator({ listed: [{ id: 'alone' }], commits: [committed('alone', -1, 101)] })
    const setup = new Setup([a, b])
    const groups = await setup.poll()
    expect(rowsOf(groups)).toEqual({
      'alone t/1': [101, 0],
      'one t/0': [40, 60],
      // The log was truncated or recreated. kafka-consumer-groups also shows a negative lag.
      'one t/1': [200, -99],
      'two t/0': [100, 0],
      'two t/1': [90, 11],
    })
    expect(groups?.groups.map(({ id, state, members, coordinator: by }) => [id, state, members, by])).toEqual([
      ['alone', 'Stable', 2, 2],
      ['one', 'Stable', 2, 1],
      ['two', 'Empty', 0, 1],
    ])
    expect([a.count('OffsetFetch'), a.count('ListOffsets'), b.count('OffsetFetch')]).toEqual([1, 1, 1])
    expect(setup.counters.failures).toEqual([])
  })

  it('are requested one at a time from brokers that cannot batch OffsetFetch', async () => {
    const ids = Array.from({ length: 40 }, (_, i) => `group-${100 + i}`)
    const listed = ids.map((id) => ({ id }))
    const broker = await coordinator({ listed, commits: ids.map((id, i) => committed(id, i)) }, 7)
    const groups = await new Setup([broker]).poll()
    expect(broker.count('OffsetFetch')).toBe(40)
    expect(Object.values(rowsOf(groups)).map(([offset]) => offset)).toEqual(ids.map((_, i) => i))
  })

  it('of an unresponsive coordinator stay known after a reload, unless the new filter excludes them', async () => {
    const ids = ['one', 'excluded']
    const a = await coordinator({ listed: ids.map((id) => ({ id })), commits: ids.map((id) => committed(id, 40)) })
    const b = await coordinator({ listed: [], commits: [] })
    const earlier = await new Setup([a, b]).poll()
    const reloaded = new Setup([a, b], { wantsGroup: (id) => id !== 'excluded' })
    const ledByA = topologyOf({ __consumer_offsets: [{ leader: 1 }], t: [{ leader: 2 }] })
    const view = { groups: earlier && seen(earlier), topology: seen(ledByA), liveness: seen(allBut(a, [a, b])) }
    expect((await reloaded.poll(view))?.knownIds).toEqual(['one'])
  })

  it('of an unresponsive or loading coordinator are left out, and the other groups are reported', async () => {
    const fake = { listed: [{ id: 'one' }], commits: [committed('one', 40)] }
    const other = { listed: [{ id: 'two' }], commits: [committed('two', 50)] }
    const [a, b] = [await coordinator(fake), await coordinator(other)]
    const setup = new Setup([a, b])
    expect(Object.keys(rowsOf(await setup.poll()))).toEqual(['one t/0', 'two t/0'])
    const respond = delayListGroups(a)
    const during = await setup.poll()
    expect(Object.keys(rowsOf(during))).toEqual(['two t/0'])
    // The groups stay known, so that they can be reported as stalled.
    expect(during?.knownIds).toEqual(['one', 'two'])
    await respond()
    // A loading coordinator lists only the groups of its other partitions, and returns no offsets for the loading ones.
    Object.assign(fake, { listError: 14, listed: [], commits: [{ ...committed('one'), error: 14, topics: [] }] })
    expect(Object.keys(rowsOf(await setup.poll()))).toEqual(['two t/0'])
    Object.assign(fake, { commits: [committed('one', 41)] })
    expect(rowsOf(await setup.poll())).toMatchObject({ 'one t/0': [41, 59] })
    expect(setup.counters.failures.map(([target]) => target)).toEqual([a.text])
  })

  it('of a coordinator that has not responded since the start are reported as unlisted offsets partitions', async () => {
    const fake = { listed: [], commits: [], listError: 14 }
    const [a, b] = [await coordinator(fake), await coordinator({ listed: [], commits: [] })]
    const respond = delayListGroups(a)
    const setup = new Setup([a, b])
    expect((await setup.poll())?.unlistedPartitions).toEqual([0])
    await respond()
    expect((await setup.poll())?.unlistedPartitions).toEqual([0])
    Object.assign(fake, { listError: 0 })
    expect((await setup.poll())?.unlistedPartitions).toEqual([])
    a.behaviours = { ListGroups: silent }
    expect((await setup.poll())?.unlistedPartitions).toEqual([])
  })

  it('have no lag if the leader does not respond', async () => {
    const a = await coordinator({ listed: [{ id: 'one' }], commits: [committed('one', 40, 50)] })
    const b = await coordinator({ listed: [], commits: [] })
    const groups = await new Setup([a, b]).poll({ liveness: seen(allBut(b, [a, b])) })
    expect(rowsOf(groups)).toEqual({ 'one t/0': [40, 60], 'one t/1': [50, Number.NaN] })
  })

  it('use the last known high watermark while a new leader does not know its own', async () => {
    const fake = { listed: [{ id: 'one' }], commits: [committed('one', 40, 50)] }
    const broker = await coordinator(fake)
    const setup = new Setup([broker])
    const topology = seen(topologyOf({ t: [{ leader: 1 }, { leader: 1 }] }))
    const offsets = { ...offsetsOf(topology.value, 0), latest: Float64Array.of(90, 91) }
    broker.offsetOf = ({ partition }) => ({ offset: -1n, error: partition === 0 ? 78 : 6 })
    expect(rowsOf(await setup.poll({ topology, offsets: seen(offsets) }))).toEqual({
      'one t/0': [40, 50],
      'one t/1': [50, Number.NaN],
    })
    // The last known high watermark predates the newest commit, so it must not produce a negative lag.
    fake.commits = [committed('one', 95)]
    expect(rowsOf(await setup.poll({ topology, offsets: seen(offsets) }))).toEqual({ 'one t/0': [95, 0] })
    expect(rowsOf(await setup.poll({ topology }))).toEqual({ 'one t/0': [95, Number.NaN] })
  })

  it('that two brokers list during a move are shown once, as the leader of their offsets partition reports them', async () => {
    // Group "b" maps to offsets partition 0, which broker 1 leads.
    const a = await coordinator({ listed: [{ id: 'b' }], commits: [committed('b', 40)] })
    const b = await coordinator({ listed: [{ id: 'b' }], commits: [committed('b', 30)] })
    const groups = await new Setup([a, b]).poll()
    expect(rowsOf(groups)).toEqual({ 'b t/0': [40, 60] })
    expect(groups?.groups).toHaveLength(1)
  })

  it('that the group filter excludes are not requested', async () => {
    const fake = { listed: [{ id: 'one' }, { id: 'two' }], commits: [committed('one', 1), committed('two', 2)] }
    const setup = new Setup([await coordinator(fake)], { wantsGroup: (id) => id !== 'two' })
    const groups = await setup.poll()
    expect([Object.keys(rowsOf(groups)), groups?.knownIds]).toEqual([['one t/0'], ['one']])
  })

  it('of every type are read with the API for that type, which the source declares', async () => {
    const types = ['classic', 'consumer', 'share', 'streams'] as const
    const broker = await coordinator({
      listed: types.map((type) => ({ id: type, type })),
      commits: types.map((type) => committed(type, 40)),
    })
    broker.versions = {
      ...broker.versions,
      [apiKeys.ListGroups]: [0, 5],
      [apiKeys.ConsumerGroupDescribe]: [0, 1],
      [apiKeys.ShareGroupDescribe]: [1, 1],
      [apiKeys.StreamsGroupDescribe]: [0, 0],
      [apiKeys.DescribeShareGroupOffsets]: [0, 1],
    }
    const { bodyOf } = broker
    const described = {
      ConsumerGroupDescribe: 'consumer',
      ShareGroupDescribe: 'share',
      StreamsGroupDescribe: 'streams',
    }
    broker.bodyOf = (request, connection) => {
      const { api, version } = request
      const partitions = [{ partition: 0, offset: 40n, lag: 7n }]
      if (api === 'DescribeShareGroupOffsets') {
        return shareGroupOffsetsBody(version, [{ group: 'share', topics: [{ topic: 't', partitions }] }])
      }
      const type = types.find((one) => one === described[api as keyof typeof described])
      if (type === undefined) return bodyOf(request, connection)
      return describeGroupsBody(type, version, [{ group: type, state: 'Stable', members: 3 }])
    }
    const setup = new Setup([broker])
    const groups = await setup.poll()
    expect(groups?.groups.map(({ id, type, members }) => [id, type, members])).toEqual([
      ['classic', 'classic', 2],
      ['consumer', 'consumer', 3],
      ['share', 'share', 3],
      ['streams', 'streams', 3],
    ])
    // A broker may hold back this response, so no request for another group may queue behind it.
    expect(setup.counters.apis.findLast((api) => /Group|OffsetFetch/.test(api))).toBe('DescribeShareGroupOffsets')
    // The broker reports a share group's lag, because records beyond the start offset may already be finished.
    expect(Object.values(rowsOf(groups))).toEqual([
      [40, 60],
      [40, 60],
      [40, 7],
      [40, 60],
    ])
    expect(setup.counters.failures).toEqual([])
    expect([...new Set(setup.counters.apis)].filter((api) => !setup.source.apis.includes(api))).toEqual([])
  })

  it('have no commits in topics that the topic filter excludes', async () => {
    const fake = { listed: [{ id: 'one' }], commits: [committed('one', 1, 2)], reads: { one: { t: [0, 1, 2] } } }
    const groups = await new Setup([await coordinator(fake)], { wantsTopic: (topic) => topic !== 't' }).poll()
    expect([rowsOf(groups), groups?.knownIds]).toEqual([{}, ['one']])
  })

  it('keep their layout as long as the same partitions have commits', async () => {
    const fake = { listed: [{ id: 'one' }], commits: [committed('one', 1, 2)] }
    const setup = new Setup([await coordinator(fake)])
    const first = await setup.poll()
    fake.commits = [committed('one', 5, 6)]
    const second = await setup.poll()
    expect(second?.commits.layout).toBe(first?.commits.layout)
    expect(rowsOf(second)).toMatchObject({ 'one t/0': [5, 95] })
  })
})

describe('assignments', () => {
  it('are reported per group, and per member only with --group.members', async () => {
    const fake = { listed: [{ id: 'one' }], commits: [committed('one', 1)], reads: { one: { t: [0, 1] } } }
    const broker = await coordinator(fake)
    const [group] = (await new Setup([broker]).poll())?.groups ?? []
    expect([group?.assignment, group?.memberList]).toEqual([new Map([['t', [0, 1]]]), undefined])
    const [owned] = (await new Setup([broker], { keepsMembers: true }).poll())?.groups ?? []
    expect(owned?.memberList).toEqual(
      Array(2).fill({ clientId: 'client', host: '/127.0.0.1', assignment: group?.assignment }),
    )
  })

  it('add rows for partitions without a committed offset', async () => {
    const fake = {
      listed: [{ id: 'one' }],
      commits: [committed('one', -1, 1)],
      reads: { one: { gone: [0], t: [1, 0] } },
    }
    const setup = new Setup([await coordinator(fake)])
    expect(rowsOf(await setup.poll())).toEqual({ 'one t/0': [Number.NaN, Number.NaN], 'one t/1': [1, Number.NaN] })
    fake.commits = [committed('one', 70)]
    const groups = await setup.poll()
    expect(rowsOf(groups)).toEqual({ 'one t/0': [70, 30], 'one t/1': [Number.NaN, Number.NaN] })
    // The group's commits are unknown now.
    fake.commits = [{ ...committed('one'), error: 14, topics: [] }]
    expect(rowsOf(await setup.poll())).toEqual({})
  })
})

it('groups that a stopping coordinator no longer lists stay known while their offsets partition is leaderless', async () => {
  const fake = { listed: [{ id: 'b' }], commits: [committed('b', 40)] }
  const setup = new Setup([await coordinator(fake)])
  await setup.poll()
  Object.assign(fake, { listed: [], commits: [{ ...committed('b'), error: 16, topics: [] }] })
  const leaderless = topologyOf({ __consumer_offsets: [{ leader: -1 }, { leader: 2 }], t: [{ leader: 1 }] })
  expect((await setup.poll({ topology: seen(leaderless) }))?.knownIds).toEqual(['b'])
})

it('groups that their coordinator failed to load are reported as unloaded, and deleted groups are forgotten', async () => {
  // Group "b" maps to offsets partition 0, which broker 1 leads.
  const fake = { listed: [{ id: 'b' }], commits: [committed('b', 40)] }
  const [a, b] = [await coordinator(fake), await coordinator({ listed: [], commits: [] })]
  const setup = new Setup([a, b])
  const poll = async (commits: FakeGroupOffsets) => {
    setup.now += 1_000
    Object.assign(fake, { listed: [], commits: [commits] })
    const groups = await setup.poll()
    return [groups?.knownIds, [...(groups?.unloaded ?? [])]]
  }
  expect((await setup.poll())?.knownIds).toEqual(['b'])
  const notCoordinator = { group: 'b', error: 16, topics: [] }
  expect(await poll(notCoordinator)).toEqual([['b'], [['b', 2_000]]])
  expect(await poll(notCoordinator)).toEqual([['b'], [['b', 2_000]]])
  // After a failover, the new coordinator first has to load the group.
  expect(await poll({ group: 'b', error: 14, topics: [] })).toEqual([['b'], [['b', 4_000]]])
  expect(await poll({ group: 'b', topics: [] })).toEqual([[], []])
  expect(await poll(notCoordinator)).toEqual([[], []])
})

it('with __consumer_offsets hidden, a group is deleted only once every broker has listed its groups twice', async () => {
  const fake = { listed: [{ id: 'b' }], commits: [committed('b', 40)], listError: 0 }
  const setup = new Setup([await coordinator(fake), await coordinator({ listed: [], commits: [] })])
  const poll = () => setup.poll({ topology: seen(topologyOf({ t: [{ leader: 2 }] })) })
  await poll()
  Object.assign(fake, { listed: [], listError: 15 })
  await poll()
  expect(await poll()).toMatchObject({ groups: [], knownIds: ['b'], isListPartial: true })
  fake.listError = 0
  expect([(await poll())?.knownIds, (await poll())?.knownIds]).toEqual([['b'], []])
})

it('a group that its coordinator loads in the middle of a poll is not mistaken for a deleted one', async () => {
  const fake = { listed: [{ id: 'b' }], commits: [committed('b', 40)] }
  const broker = await coordinator(fake)
  const setup = new Setup([broker])
  await setup.poll()
  fake.listed = []
  const { bodyOf } = broker
  broker.bodyOf = (request, connection) => {
    if (request.api === 'OffsetFetch') fake.listed = [{ id: 'b' }]
    return bodyOf(request, connection)
  }
  expect(await setup.poll()).toMatchObject({ groups: [], knownIds: ['b'] })
})

it('an expected group is absent only while its own coordinator confirms that', async () => {
  const fake = { listed: [], commits: [{ group: 'b', error: 16, topics: [] }] }
  const [a, b] = [await coordinator(fake), await coordinator({ listed: [], commits: [] })]
  const setup = new Setup([a, b])
  const groupLimits = { ...defaultGroupLimits, entries: [{ ...defaultGroupLimits.byDefault, entry: 1, groups: ['b'] }] }
  const isAbsent = async (view: Partial<View> = {}): Promise<boolean> => {
    const groups = (await setup.poll({ groupLimits, ...view })) ?? expect.fail()
    expect([groups.knownIds, groups.unloaded?.size]).toEqual([[], 0])
    return isGroupAbsent(groups, 'b')
  }
  expect(await isAbsent(), 'it lists no groups before it begins to load them').toBe(false)
  fake.commits = [{ group: 'b', error: 0, topics: [] }]
  expect([await isAbsent(), await isAbsent(), a.count('OffsetFetch')]).toEqual([true, true, 2])
  expect(await isAbsent({ liveness: seen(allBut(a, [a, b])) })).toBe(false)
})

it("a broker's list of groups says nothing about an offsets partition that it did not lead yet", async () => {
  const [a, b] = [await coordinator({ listed: [], commits: [] }), await coordinator({ listed: [], commits: [] })]
  const setup = new Setup([a, b])
  await setup.poll({ topology: seen(topologyOf({ __consumer_offsets: [{ leader: -1 }, { leader: 2 }] })) })
  expect((await setup.poll({ liveness: seen(allBut(a, [a, b])) }))?.unlistedPartitions).toEqual([0])
})

it('a listed group that DescribeGroups does not find has an unknown number of members', async () => {
  const broker = await coordinator({ listed: [{ id: 'b' }], commits: [committed('b', 40)] })
  const { bodyOf } = broker
  broker.bodyOf = (request, connection) =>
    request.api === 'DescribeGroups'
      ? describeGroupsBody('classic', request.version, [{ group: 'b', state: 'Dead', members: 0 }])
      : bodyOf(request, connection)
  expect((await new Setup([broker]).poll())?.groups).toMatchObject([{ id: 'b', members: undefined }])
})

it.each([
  [1, undefined],
  [-1, true],
])('with the share coordinator %i, a start offset of -1 is unknown: %s', async (leader, isUnknown) => {
  const broker = await coordinator({ listed: [{ id: 'b', type: 'share', state: 'Empty' }], commits: [] })
  broker.versions = { ...broker.versions, [apiKeys.ListGroups]: [0, 5], [apiKeys.DescribeShareGroupOffsets]: [0, 0] }
  const { bodyOf } = broker
  broker.bodyOf = (request, connection) =>
    request.api === 'DescribeShareGroupOffsets'
      ? shareGroupOffsetsBody(0, [committed('b', -1)])
      : bodyOf(request, connection)
  const view = { topology: seen(topologyOf({ __share_group_state: [{ leader }], t: [{ leader: 1 }] })) }
  expect((await new Setup([broker]).poll(view))?.groups.map((group) => group.areOffsetsUnknown)).toEqual([isUnknown])
})
