/** The story that the demo's fake Kafka tells, on a stepped clock, the tour's reading of the advice, and the flags. */
import { expect, it, onTestFinished } from 'vitest'
import { advisedStarts } from '../../../testbed/demo/advised-starts.ts'
import { parseCommandLine } from '../../../testbed/demo/command-line.ts'
import { CATCH_UP_MS, SESSION_MS } from '../../../testbed/demo/fake/brokers.ts'
import { startSimulation } from '../../../testbed/demo/fake/kafka.ts'
import { TICK_MS } from '../../../testbed/demo/fake/traffic.ts'

async function simulation() {
  const { traffic, brokers, tick } = await startSimulation()
  onTestFinished(() => brokers.forEach(({ listener }) => listener.kill()))
  const partitionsOf = (topic: string) => traffic.topics.find(({ name }) => name === topic)?.partitions ?? []
  return {
    traffic,
    broker: (id: number) => brokers[id - 1] ?? expect.fail(`no broker ${id}`),
    pass: (ms: number) => Array.from({ length: ms / TICK_MS }).forEach(tick),
    /** The leader and the ISR of each partition. */
    replicas: () => partitionsOf('test-topic').map(({ leader, isr }) => `${leader}: ${isr.join()}`),
    ends: () => partitionsOf('orders').map(({ records }) => records?.length),
  }
}

it.each(['kill', 'pause'] as const)('after a %s, writes wait until the session expires', async (act) => {
  const { broker, pass, replicas, ends } = await simulation()
  await broker(1)[act]()
  pass(SESSION_MS - TICK_MS)
  expect(replicas()).toEqual(['2: 2,3', '3: 3,1', '1: 1,2'])
  expect(ends()).toEqual([0, 0, 0])
  pass(TICK_MS)
  expect(replicas()).toEqual(['2: 2,3', '3: 3', '2: 2'])
  expect(ends()).toEqual([1, 1, 1])
})

it('a leaderless partition waits for its last in-sync replica', async () => {
  const { broker, pass, replicas } = await simulation()
  for (const id of [1, 2]) {
    await broker(id).kill()
    pass(SESSION_MS)
  }
  await broker(1).start()
  pass(CATCH_UP_MS)
  expect(replicas()).toEqual(['3: 3', '3: 3,1', '-1: 2'])
  await broker(2).start()
  pass(CATCH_UP_MS)
  expect(replicas()).toEqual(['3: 3,2', '3: 3,1', '2: 2,1'])
})

it('each group breaks in its own way, and catches up after its repair', async () => {
  const { traffic, pass } = await simulation()
  const groups = () => traffic.groups.map(({ commits, hasMember }) => `${commits.join()}${hasMember ? '' : ' empty'}`)
  for (const { id } of traffic.groups) traffic.act('break', id)
  pass(12 * TICK_MS)
  expect(groups()).toEqual(['0,11,11', '0,0,0 empty', '2,2,2'])
  for (const { id } of traffic.groups) traffic.act('repair', id)
  pass(TICK_MS)
  expect(groups()).toEqual(['12,12,12', '12,12,12', '12,12,12'])
})

const start = (...targets: string[]) => ({ action: 'start', kind: 'broker', targets }) as const

it.each([
  ['keeps the order', [start('2'), start('1')], [2]],
  ['starts the brokers of one step together', [start('1', '2')], [1, 2]],
  ['follows the step after a repair', [{ ...start('1'), action: 'repair' }, start('1', '2')], [1, 2]],
  ['waits for the old session', [{ ...start('2'), notBeforeSeconds: 14 }, start('1')], []],
  ['waits if a step says so', [{ ...start('2'), action: 'wait' }, start('1')], []],
  ['skips a step for a running broker', [{ ...start('3'), action: 'wait' }, start('1')], [1]],
  ['starts nothing without advice', [], []],
] as const)('the tour %s', (_, steps, expected) => {
  expect(advisedStarts(steps, [1, 2])).toEqual(expected)
})

it.each([
  [[], 'any'],
  [['--fake', '--with-monitoring'], 'fake'],
  [['--kraft'], 'real'],
])('the flags %j select the kind %s', (flags, kind) => {
  expect(parseCommandLine(flags, 'main.js')?.kind).toBe(kind)
})

it.each(['', '0', '65536', '80x', '1e3'])('rejects the port "%s"', (port) => {
  expect(() => parseCommandLine([`--port=${port}`], 'main.js')).toThrow('--port must be a number')
})

it.each(['--kafka=3.9.1', '--kraft', '--separate-controllers', '--canary', '--namespaces', '--freezable-disks'])(
  '--fake conflicts with %s',
  (flag) => {
    expect(() => parseCommandLine(['--fake', flag], 'main.js')).toThrow(`${flag.split('=')[0]} needs real Kafka`)
  },
)
