import { describe, expect, it } from 'vitest'
import { waitUntil } from '../../../testbed/helpers/wait.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { openHandles, longTimeoutMs } from '../../support/connections.ts'
import { answer, type Behaviour } from '../../../testbed/fake-kafka/broker.ts'
import { close, http, reset, silent } from '../../../testbed/fake-kafka/behaviours.ts'
import { TestProber } from '../../support/probers.ts'

const startBroker = useFakeBrokers()

const answerAndClose: Behaviour = (asked) => {
  answer(asked)
  close(asked)
}

describe('a broker that responds', () => {
  it('is up, with its own view, over one connection', async () => {
    const node = { host: 'h', port: 1 }
    const brokers = [
      { id: 3, ...node },
      { id: 1, ...node },
    ]
    const broker = await startBroker({ metadata: { clusterId: 'x', controllerId: 3, brokers }, kraft: true })
    const watched = new TestProber(broker.address)
    expect(watched.verdict).toBeUndefined()
    expect(watched.prober.urgent).toBe(true)
    for (let i = 0; i < 3; i++) expect(await watched.probed()).toBe('up')
    expect(watched.prober.state).toEqual({
      up: true,
      view: { clusterId: 'x', controllerId: 3, brokerIds: [1, 3], kraft: true },
      returnedAt: undefined,
    })
    expect([watched.changes, watched.alerts, broker.accepted, broker.count('Metadata', 'none')]).toEqual([1, 0, 1, 3])
    expect(watched.prober.urgent).toBe(false)
  })

  it('is in KRaft mode before Kafka 3.3, too, where it may not list DescribeQuorum', async () => {
    // The broker lists Metadata, DescribeLogDirs and UpdateFeatures, but not LeaderAndIsr.
    const broker = await startBroker({ versions: { 3: [0, 12], 35: [0, 3], 57: [0, 0] } })
    const watched = new TestProber(broker.address)
    await watched.probed()
    expect(watched.prober.state).toMatchObject({ view: { kraft: true } })
  })

  it('with different metadata counts as a change', async () => {
    const broker = await startBroker()
    const watched = new TestProber(broker.address)
    await watched.probed()
    broker.metadata = { ...broker.metadata, controllerId: 2 }
    await watched.probed()
    await watched.probed()
    expect(watched.changes).toBe(2)
  })

  it('gets one request for concurrent probes', async () => {
    const broker = await startBroker()
    const watched = new TestProber(broker.address)
    await Promise.all([watched.probed(), watched.probed(), watched.probed()])
    expect([broker.accepted, broker.count('Metadata')]).toEqual([1, 1])
  })

  it.each([
    ['no common version', { 3: [0, 1] }, 'protocol'],
    ['a version only newer brokers have', { 3: [13, 20] }, 'protocol'],
  ] as const)('with %s is down', async (_, versions, reason) => {
    const broker = await startBroker({ versions })
    expect(await new TestProber(broker.address).probed()).toBe(reason)
    await broker.allConnectionsClosed()
  })
})

describe('a killed broker', () => {
  it('is down after the probe that its closed connection triggers, and up after a restart', async () => {
    const broker = await startBroker()
    const watched = new TestProber(broker.address)
    await watched.probed()
    watched.now = 5_000
    broker.kill()
    await watched.triggered()
    expect(watched.prober.urgent).toBe(true)
    expect(await watched.probed()).toBe('refused')
    expect([watched.changes, watched.triggers]).toEqual([2, 1])
    expect(await watched.probed()).toBe('refused')
    expect(watched.changes).toBe(2)
    await broker.listen()
    watched.now = 9_000
    expect(await watched.probed()).toBe('up')
    expect(watched.prober.state).toMatchObject({ returnedAt: 9_000 })
    expect(watched.changes).toBe(3)
    watched.now = 20_000
    await watched.probed()
    expect(watched.prober.state).toMatchObject({ returnedAt: 9_000 })
  })

  it('during a probe is down at the end of that probe', async () => {
    const broker = await startBroker()
    const watched = new TestProber(broker.address)
    await watched.probed()
    watched.now = 5_000
    broker.behaviours = { Metadata: silent }
    const probe = watched.probed()
    await broker.waitForRequests('Metadata', 2)
    broker.kill()
    expect(await probe).toBe('refused')
    expect([watched.changes, watched.alerts]).toEqual([2, 0])
  })

  it.each([
    ['refused', (): void => undefined, 'refused'],
    ['closed immediately', close, 'closed'],
    ['answered by an HTTP server', http, 'protocol'],
  ] as const)('whose port is %s gets that failure reason', async (_, behaviour, reason) => {
    const broker = await startBroker()
    const watched = new TestProber(broker.address)
    await watched.probed()
    broker.behaviours = { every: behaviour }
    if (reason === 'refused') broker.kill()
    else broker.dropAll()
    await waitUntil(reason, async () => (await watched.probed()) === reason, longTimeoutMs, 2)
    expect(watched.changes).toBe(2)
  })
})

describe('a connection that closes', () => {
  it('is no change if reconnecting succeeds', async () => {
    const broker = await startBroker()
    const watched = new TestProber(broker.address)
    await watched.probed()
    watched.now = 5_000
    broker.resetAll()
    await watched.triggered()
    expect(await watched.probed()).toBe('up')
    // The broker may have closed the connection for its age, which justifies neither the alert pace nor an error.
    expect([watched.changes, watched.alerts, broker.accepted]).toEqual([1, 0, 2])
    expect(watched.failures).toEqual([])
    expect(watched.prober.state).toMatchObject({ returnedAt: undefined })
  })

  it('during a probe is no change if reconnecting succeeds', async () => {
    const broker = await startBroker()
    const watched = new TestProber(broker.address)
    await watched.probed()
    broker.behaviours = { Metadata: (asked) => (asked.connection === 1 ? reset(asked) : answer(asked)) }
    expect(await watched.probed()).toBe('up')
    expect([watched.changes, broker.accepted]).toEqual([1, 2])
    expect(watched.failures).toEqual([])
  })

  it('soon after opening triggers no probe, so a flapping broker causes no probe storm', async () => {
    const broker = await startBroker()
    const watched = new TestProber(broker.address)
    broker.behaviours = { Metadata: answerAndClose }
    for (let i = 1; i <= 5; i++) {
      watched.now += 500
      expect(await watched.probed()).toBe('up')
      await broker.allConnectionsClosed()
      expect(broker.accepted).toBe(i)
    }
    expect([watched.changes, watched.triggers, watched.alerts]).toEqual([1, 0, 0])
  })
})

describe('a probe that has had a response, and waits in a later step', () => {
  it.each([
    { event: 'kill', verdict: 'refused', failures: ['refused'] },
    { event: 'resetAll', verdict: 'up', failures: [] },
  ] as const)('ends as $verdict after $event', async ({ event, verdict, failures }) => {
    const broker = await startBroker()
    const watched = new TestProber(broker.address)
    await watched.probed()
    watched.laterStep = () => {
      watched.laterStep = () => Promise.resolve()
      broker[event]()
      return new Promise(() => undefined)
    }
    expect(await watched.probed()).toBe(verdict)
    expect(watched.failures.map(({ reason }) => reason)).toEqual(failures)
  })
})

describe('a closed prober', () => {
  it.each([
    ['during the handshake', 'ApiVersions'],
    ['during a probe', 'Metadata'],
  ] as const)('%s stops immediately, without callbacks', async (_, api) => {
    const broker = await startBroker()
    broker.behaviours = { [api]: silent }
    const before = openHandles()
    const watched = new TestProber(broker.address)
    const probe = watched.probed()
    await broker.waitForRequests(api, 1)
    watched.prober.close()
    expect(await probe).toBeUndefined()
    await broker.allConnectionsClosed()
    expect([watched.changes, watched.alerts, watched.failures]).toEqual([0, 0, []])
    await waitUntil('everything released', () => openHandles() <= before, longTimeoutMs, 2)
  })

  it('right after starting a probe leaves no connection open', async () => {
    const broker = await startBroker()
    const watched = new TestProber(broker.address)
    const probe = watched.probed()
    watched.prober.close()
    expect(await probe).toBeUndefined()
    await waitUntil('the broker has accepted the connection', () => broker.accepted === 1, longTimeoutMs, 2)
    await broker.allConnectionsClosed()
    expect([watched.changes, watched.alerts]).toEqual([0, 0])
  })
})
