import { expect, it } from 'vitest'
import type { ApiName } from '../../../../src/collect/kafka/api.ts'
import { callOf, deadlineMs, GatedBrokers } from '../../../support/gated-brokers.ts'

/** The broker needs `probeMs` for a ping, and `ms` for any other request. */
async function slowBroker(ms: number, probeMs: number) {
  const cluster = new GatedBrokers()
  const broker = await cluster.add()
  await cluster.pass(60)
  broker.gate.probeMs = probeMs
  broker.fake.behaviours.every = ({ api, socket, correctResponse }) => {
    const waitMs = api === 'ApiVersions' ? broker.gate.probeMs : ms
    if (waitMs === 0) socket.write(correctResponse)
    else setTimeout(() => socket.write(correctResponse), waitMs)
  }
  return { ...broker, cluster, broker }
}

it.each([4_500, 35_000])('reads metadata that takes %i ms, from the second request on', async (ms) => {
  const { cluster, broker, fake } = await slowBroker(ms, 0)
  await cluster.ask(broker, callOf('Metadata'))
  for (let waitedMs = 0; waitedMs < ms; waitedMs += 500) await cluster.pass(0.5)
  const [sent, accepted] = [fake.count('Metadata'), fake.accepted]
  expect(sent).toBe(ms > 10_000 ? 2 : 1)
  expect(await cluster.ask(broker, callOf('Metadata'))).toMatchObject({ ok: true })
  expect([fake.count('Metadata'), fake.accepted]).toEqual([sent + 1, accepted])
})

it.each([
  { probeMs: 1_500, closesAfterMs: 1_500, unanswered: 0 },
  { probeMs: 1_500, closesAfterMs: 2_500, unanswered: 1 },
  { probeMs: 0, closesAfterMs: 1_500, unanswered: 1 },
])(
  'with probes of $probeMs ms, a close after $closesAfterMs ms leaves $unanswered requests unanswered',
  async ({ probeMs, closesAfterMs, unanswered }) => {
    const { cluster, broker, gate, fake } = await slowBroker(0, probeMs)
    fake.behaviours.every = ({ api, socket, correctResponse }) => {
      if (api === 'ApiVersions') socket.write(correctResponse)
      else setTimeout(() => socket.destroy(), closesAfterMs)
    }
    expect(await cluster.ask(broker, callOf('DescribeLogDirs'))).toMatchObject({ ok: false })
    await cluster.pass(8)
    expect(gate.unanswered).toHaveLength(unanswered)
  },
)

it('serves six busy lanes of an overloaded broker, and neither reports nor repeats a request', async () => {
  const { cluster, address, gate, fake } = await slowBroker(12_000, 12_000)
  const apis: ApiName[] = ['ListOffsets', 'Metadata', 'ListGroups', 'DescribeConfigs', 'DescribeLogDirs', 'Produce']
  const results = new Map(apis.map((api) => [api, [] as boolean[]]))
  const polls = apis.map(async (api) => {
    const pool = cluster.pool()
    while ([...results.values()].some(({ length }) => length < 2) && results.get(api)?.includes(false) === false)
      results.get(api)?.push((await pool.request(address, () => callOf(api), deadlineMs)).ok)
  })
  for (let second = 0; second < 150; second++) {
    await cluster.pass(1)
    expect(gate.unanswered).toEqual([])
  }
  expect([...results].filter(([, oks]) => oks.length < 2 || oks.includes(false))).toEqual([])
  await cluster.finish(Promise.all(polls))
  expect(fake.count('ListOffsets')).toBe(results.get('ListOffsets')?.length)
})

it('gives a ping its time after a long wait for a request handler, although the probes are prompt', async () => {
  const { cluster, broker, address } = await slowBroker(6_000, 600)
  const apis: ApiName[] = ['ListOffsets', 'Metadata', 'ListGroups', 'DescribeConfigs']
  for (const api of apis) {
    await cluster.ask(broker, callOf(api))
    await cluster.pass(5)
  }
  const requests = apis.map((api) => cluster.pool().request(address, () => callOf(api), deadlineMs))
  expect((await cluster.finish(Promise.all(requests))).map(({ ok }) => ok)).toEqual([true, true, true, true])
})

it("forgets a lane's response time when the overload has ended", async () => {
  const { cluster, broker, gate, text } = await slowBroker(5_000, 5_000)
  await cluster.ask(broker, callOf('ListOffsets'))
  expect(cluster.gates.offsetsResponseMs(text)).toBeGreaterThan(1_000)
  gate.probeMs = 10
  expect(cluster.gates.offsetsResponseMs(text)).toBe(0)
})

it('forgets a slow response time for offsets a minute after the last request for them', async () => {
  const { cluster, broker, text } = await slowBroker(2_000, 0)
  await cluster.ask(broker, callOf('ListOffsets'))
  await cluster.pass(58)
  expect(cluster.gates.offsetsResponseMs(text)).toBeCloseTo(2_000)
  await cluster.pass(2)
  expect(cluster.gates.offsetsResponseMs(text)).toBe(0)
})
