/** The Lease on a real API server, with the chart's rights: turns from may-stop at two replicas. */
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest'
import { FakeKafka } from '../../../../testbed/kubernetes/fake-kafka.ts'
import { isReady } from '../../../../testbed/kubernetes/objects.ts'
import { Plane } from '../../../../testbed/kubernetes/plane.ts'
import { World } from '../../../../testbed/kubernetes/world.ts'
import { DEADLINE_MS, FOREVER_MS } from './scenario.ts'

let plane: Plane
let world: World
let kafka: FakeKafka
/** Read once, because the token comes from the API server, which a test pauses. */
let headers: Record<string, string>
const patiently = { timeout: DEADLINE_MS, interval: 500 }

const install = () =>
  world.install({
    replicas: 2,
    config: { kafka: { server: kafka.bootstrap } },
    evictions: { enabled: true, namespaces: [world.namespace], failurePolicy: 'Fail' },
  })

beforeAll(async () => {
  plane = await Plane.start()
  world = await World.create(plane, 'lease')
  kafka = await FakeKafka.start(world, { name: 'kafka', brokers: 3 })
  await install()
  headers = await world.authorization()
})
afterAll(() => plane.stop())

async function textOf(replica: number, path: string, method = 'GET'): Promise<string> {
  const ip = world.exporters().filter(isReady)[replica]?.status.podIP
  if (ip === undefined) throw new Error(`replica ${replica} is not ready`)
  return (await fetch(`http://${ip}:10308${path}`, { method, headers, signal: AbortSignal.timeout(20_000) })).text()
}

const mayStop = async (replica: number, method: string, query: string): Promise<string> =>
  (JSON.parse(await textOf(replica, `/api/v1/may-stop?${query}`, method)) as { answer: string }).answer
const atBoth = <Result>(ask: (replica: number) => Promise<Result>) => Promise.all([0, 1].map(ask))
const kubectl = async (...args: string[]): Promise<string> =>
  (await world.kubectl(`--namespace=${world.exporterNamespace}`, ...args)).stdout
const holder = () => kubectl('get', 'leases', '--output=jsonpath={.items[*].spec.holderIdentity}')

async function replaceExporters(): Promise<void> {
  await kubectl('delete', 'pods', '--all')
  await world.waitForExporters()
}

beforeEach(async () => {
  await mayStop(0, 'DELETE', 'broker=1&broker=2&broker=3')
  await expect.poll(() => atBoth((replica) => mayStop(replica, 'GET', 'broker=3')), patiently).toEqual(['yes', 'yes'])
})

it('grants one of two turns at once, also when both replicas create the Lease', async () => {
  for (let round = 0; round < 10; round++) {
    if (round % 2 === 1) await kubectl('delete', 'leases', '--all')
    const answers = await atBoth((replica) => mayStop(replica, 'POST', `broker=${replica + 1}`))
    expect([...answers].sort()).toEqual(['no', 'yes'])
    expect(await mayStop(answers.indexOf('no'), 'DELETE', 'broker=1&broker=2')).toBe('released')
  }
})

it('restores a deleted Lease, and keeps maintenance while both replicas are replaced', async () => {
  const inMaintenance = () =>
    atBoth(async (replica) => /"isInMaintenance": ?true/.test(await textOf(replica, '/api/v1/status')))
  expect(await mayStop(0, 'POST', 'broker=1')).toBe('yes')
  await kubectl('delete', 'leases', '--all')
  await expect.poll(holder, patiently).toBe('broker 1')
  const { timing } = kafka
  kafka.timing = { ...timing, startMs: FOREVER_MS }
  await world.deletePod('kafka-0')
  await expect.poll(inMaintenance, patiently).toEqual([true, true])
  await replaceExporters()
  expect(await inMaintenance()).toEqual([true, true])
  kafka.timing = timing
  await world.deletePod('kafka-0')
  await expect.poll(holder, patiently).toBe('')
})

it('grants only a forced turn while the API server is paused, and shares it afterwards', async () => {
  const resumed = plane.pauseApiServer(10_000)
  const answers = await Promise.all([mayStop(0, 'POST', 'broker=1'), mayStop(1, 'POST', 'broker=2&force=true')])
  await resumed
  expect(answers).toEqual(['unknown', 'yes'])
  await expect.poll(() => mayStop(0, 'GET', 'broker=1'), patiently).toBe('no')
})

it('grants nothing after it has lost its RBAC permissions, and works alone if it starts without them', async () => {
  await kubectl('delete', 'rolebindings', '--all')
  await expect.poll(() => mayStop(0, 'POST', 'broker=1'), patiently).toBe('unknown')
  await replaceExporters()
  await expect.poll(() => mayStop(0, 'POST', 'broker=1'), patiently).toBe('yes')
  expect(await textOf(0, '/exporter')).toContain('not shared with other replicas')
  await install()
  await expect.poll(() => mayStop(1, 'GET', 'broker=2'), patiently).toBe('no')
})
