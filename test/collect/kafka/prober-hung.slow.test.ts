import net from 'node:net'
import { describe, expect, it, onTestFinished } from 'vitest'
import { waitUntil } from '../../../testbed/helpers/wait.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { longTimeoutMs, plain, timed } from '../../support/connections.ts'
import { answer, type FakeBroker } from '../../../testbed/fake-kafka/broker.ts'
import { Held, silent } from '../../../testbed/fake-kafka/behaviours.ts'
import { SlowResponses } from '../../../testbed/fake-kafka/slow-responses.ts'
import { FullBacklog } from '../../support/full-backlog.ts'
import { TestProber } from '../../support/probers.ts'

const startBroker = useFakeBrokers()
/** The deadline of one probe. It is short because these tests wait for it to expire. */
const deadlineMs = 150

/** Starts a broker that is up and then hangs. Its responses are held back, and can be released later. */
async function hungBroker(): Promise<{ broker: FakeBroker; watched: TestProber; held: Held }> {
  const broker = await startBroker()
  const watched = new TestProber(broker.address, deadlineMs)
  const held = new Held()
  // On a busy machine a probe may miss its short deadline, so probe until the broker is up.
  await waitUntil('up', async () => (await watched.probed()) === 'up', longTimeoutMs, 2)
  broker.behaviours = { every: held.behaviour }
  expect(await watched.probed()).toBe('hung')
  return { broker, watched, held }
}

describe('a probe timeout', () => {
  it('changes nothing if a new connection gets a response', async () => {
    const broker = await startBroker()
    const watched = new TestProber(broker.address, 500)
    expect(await watched.probed()).toBe('up')
    broker.behaviours = { Metadata: (asked) => (asked.connection === 1 ? undefined : answer(asked)) }
    expect(await watched.probed()).toBe('up')
    expect([watched.changes, broker.accepted]).toEqual([1, 2])
    expect(watched.failures.map(({ reason }) => reason)).toEqual(['hung'])
    await waitUntil('the silent connection is closed', () => broker.open.size === 1, longTimeoutMs, 2)
  })

  it('on a new connection too means hung, shortly after the second deadline', async () => {
    const broker = await startBroker()
    const watched = new TestProber(broker.address, deadlineMs)
    await waitUntil('up', async () => (await watched.probed()) === 'up', longTimeoutMs, 2)
    const changes = watched.changes
    broker.behaviours = { every: silent }
    const probe = timed(watched.probed())
    await waitUntil('a second connection', () => broker.requests.at(-1)?.api === 'ApiVersions', longTimeoutMs, 2)
    expect(watched.verdict).toBe('up')
    const { result, ms } = await probe
    expect(result).toBe('hung')
    // Timers count from the start of their event-loop iteration, so the total may be a little less than two deadlines.
    expect(ms).toBeGreaterThan(1.5 * deadlineMs)
    expect(ms).toBeLessThan(5_000)
    expect(watched.changes).toBe(changes + 1)
  })

  it('on the first connection means hung immediately', async () => {
    const broker = await startBroker()
    broker.behaviours = { every: silent }
    const watched = new TestProber(broker.address, deadlineMs)
    expect(await watched.probed()).toBe('hung')
    expect([watched.changes, broker.accepted]).toEqual([1, 1])
  })
})

describe("a slow broker's exit during a probe is dated", () => {
  it.each([
    { from: 'the exit, if the probe was not late', responseMs: 3_000, isLate: false, since: 2_000 },
    { from: 'the probe, if the probe was late', responseMs: 1_100, isLate: true, since: 0 },
  ])('from $from', async ({ responseMs, isLate, since }) => {
    const broker = await startBroker()
    new SlowResponses(broker, () => undefined).delayMs = ({ api }) => (api === 'Metadata' ? responseMs : 0)
    const watched = new TestProber(broker.address)
    expect(await watched.probed()).toBe('up')
    broker.behaviours = { every: silent }
    const requests = broker.requests.length
    const probe = watched.probed()
    const isWaiting = () => broker.requests.length > requests && watched.prober.isLate === isLate
    await waitUntil('the probe waits', isWaiting, longTimeoutMs, 2)
    watched.now = 2_000
    broker.kill()
    expect(await probe).toBe('refused')
    expect(watched.prober.state).toMatchObject({ up: false, since })
  })
})

describe('a hung broker', () => {
  it('gets a new connection every ten seconds only, however often it is probed', async () => {
    const { broker, watched } = await hungBroker()
    const accepted = broker.accepted
    watched.now += 9_999
    for (let i = 0; i < 50; i++) expect(await watched.probed()).toBe('hung')
    expect(broker.accepted).toBe(accepted)
    watched.now += 1
    for (let i = 0; i < 50; i++) expect(await watched.probed()).toBe('hung')
    expect(broker.accepted).toBe(accepted + 1)
    expect(watched.alerts).toBe(0)
    // All three connections stay open, because each may still get a late response.
    expect(broker.open.size).toBe(3)
  })

  it('that responds late is up without another probe', async () => {
    const { broker, watched, held } = await hungBroker()
    const { changes } = watched
    watched.now += 1_000
    broker.behaviours = {}
    held.release()
    await watched.triggered()
    expect(watched.verdict).toBe('up')
    expect(watched.changes).toBe(changes + 1)
    expect(watched.prober.state).toMatchObject({ returnedAt: 1_000 })
    await waitUntil('one connection', () => broker.open.size === 1, longTimeoutMs, 2)
  })

  it('that is killed triggers a probe, which is refused', async () => {
    const { broker, watched } = await hungBroker()
    watched.now += 1_000
    broker.refuse()
    broker.resetAll()
    await watched.triggered()
    expect(await watched.probed()).toBe('refused')
    expect(watched.alerts).toBe(1)
  })

  it('that resets its connection and accepts new ones is up', async () => {
    const { broker, watched } = await hungBroker()
    broker.behaviours = {}
    broker.resetAll()
    await watched.triggered()
    await waitUntil('up', async () => (await watched.probed()) === 'up', longTimeoutMs, 2)
  })
})

describe.each([
  ['plain', plain],
  ['TLS', { ...plain, tls: {} }],
])('a paused process, %s', (_, options) => {
  it('is hung from the first contact on, and stays hung when its backlog is full', async () => {
    const paused = new FullBacklog()
    onTestFinished(() => paused.end())
    await paused.start()
    const watched = new TestProber(paused.address, deadlineMs, options)
    expect(await watched.probed()).toBe('hung')
    await paused.fill()
    for (let round = 1; round <= 3; round++) {
      watched.now += 10_000
      expect(await watched.probed()).toBe('hung')
    }
    expect(watched.failures.map(({ reason }) => reason)).toEqual(['hung', 'timeout', 'timeout', 'timeout'])
    expect([watched.changes, watched.alerts]).toEqual([1, 0])
    paused.end()
    // The prober has no open connection that could be reset, so only the next reconnect detects the exit.
    const refused = async (): Promise<boolean> => ((watched.now += 10_000), (await watched.probed()) === 'refused')
    await waitUntil('refused', refused, longTimeoutMs, 2)
  })
})

it('a TLS broker that is hung at the first contact gets a new connection every ten seconds only', async () => {
  let accepted = 0
  const mute = net.createServer((socket) => (accepted++, socket.on('error', () => undefined).resume()))
  await new Promise<void>((resolve) => mute.listen(0, '127.0.0.1', resolve))
  onTestFinished(() => void mute.close())
  const { port } = mute.address() as net.AddressInfo
  const watched = new TestProber({ host: '127.0.0.1', port }, 50, { ...plain, tls: {} })
  for (let i = 0; i < 10; i++) expect(await watched.probed()).toBe('hung')
  expect(accepted).toBe(1)
  watched.now += 10_000
  for (let i = 0; i < 10; i++) expect(await watched.probed()).toBe('hung')
  expect(accepted).toBe(2)
})

it('a reset followed by a connect timeout is no longer hung, because the host may be down', async () => {
  const paused = new FullBacklog()
  onTestFinished(() => paused.end())
  await paused.start()
  await paused.fill()
  const broker = await startBroker()
  // The fake broker cannot drop SYN packets, so the address switches to a paused process after the reset.
  const address = { ...broker.address }
  const watched = new TestProber(address, deadlineMs)
  broker.behaviours = { every: silent }
  expect(await watched.probed()).toBe('hung')
  address.port = paused.address.port
  broker.resetAll()
  await watched.triggered()
  expect(await watched.probed()).toBe('timeout')
})
