import { expect, it } from 'vitest'
import { withheld } from '../../../../src/collect/kafka/gate/lane.ts'
import { noSymptoms } from '../../../../src/collect/kafka/gate/symptoms.ts'
import { callOf, GatedBrokers } from '../../../support/gated-brokers.ts'

it.each([
  ['a refused connection', 'refused', '127.0.0.1', true],
  ['silence and a new IP address', 'timeout', '127.0.0.2', true],
  ['silence alone', 'timeout', '127.0.0.1', false],
] as const)('decides whether %s shows a restart', async (_, reason, peer, isRestart) => {
  const cluster = new GatedBrokers()
  const broker = await cluster.add()
  broker.handlers.block(({ api }) => api === 'ListOffsets')
  cluster.symptoms = { ...noSymptoms, isOutOfSync: true }
  await cluster.ask(broker, callOf('ListOffsets'))
  // The first repeat is blocked too, and the symptom holds back the later ones.
  for (const seconds of [10, 60]) await cluster.pass(seconds)
  broker.handlers.link.drop(broker.fake.open)
  broker.handlers.thaw()
  cluster.isUnlisted = true
  cluster.interruptProbes(broker, reason, peer, 5_000)
  await cluster.pass(5)
  expect(await cluster.ask(broker, callOf('ListOffsets'))).toMatchObject({ ok: isRestart })
})

it.each([
  ['DescribeLogDirs', '4.2', 'isOutOfSync', false, [true, false]],
  ['DescribeLogDirs', '4.2', 'isOutOfSync', true, [true, true]],
  ['ListOffsets', '4.2', 'isOutOfSync', true, [false, false]],
  ['ListOffsets', '2.6', 'mayWaitToShrinkIsr', false, [true, false]],
  ['ListOffsets', '3.9 with ZooKeeper', 'mayWaitToShrinkIsr', true, [false, false]],
] as const)(
  '%s on %s with %s (check: %s) is withheld at the start and after 30 s: %j',
  async (api, release, symptom, isOneShot, expected) => {
    const cluster = new GatedBrokers(release, isOneShot)
    const broker = await cluster.add()
    cluster.symptoms = { ...noSymptoms, [symptom]: true }
    const first = await cluster.ask(broker, callOf(api))
    await cluster.pass(30)
    const later = await cluster.ask(broker, callOf(api))
    expect([first === withheld, later === withheld]).toEqual(expected)
  },
)

it('the check command waits for a slow request to a broker that answered it before, and does not report it', async () => {
  const cluster = new GatedBrokers('4.2', true)
  const broker = await cluster.add()
  await cluster.ask(broker, callOf('DescribeLogDirs'))
  broker.handlers.block(({ api }) => api === 'DescribeLogDirs')
  void cluster.pool().request(broker.address, () => callOf('DescribeLogDirs'), 10_000)
  await cluster.pass(4)
  expect([cluster.gates.isAnyWaitingForDisk, cluster.gates.isAnyUnanswered]).toEqual([true, false])
})

it('the check command reads the log directory states of an out-of-sync broker, but not the sizes', async () => {
  const cluster = new GatedBrokers('4.2', true)
  const broker = await cluster.add()
  cluster.symptoms = { ...noSymptoms, isOutOfSync: true }
  expect(await cluster.ask(broker, callOf('DescribeLogDirs', 'no_sizes'))).toMatchObject({ ok: true })
  expect(await cluster.ask(broker, callOf('DescribeLogDirs'))).toBe(withheld)
})

it('holds one handler of Kafka 2.6 without ZooKeeper, confirms the request, and repeats it once the quorum is back', async () => {
  const cluster = new GatedBrokers('2.6')
  const broker = await cluster.add()
  const { handlers, gate } = broker
  handlers.block(({ api }) => api === 'ListOffsets')
  cluster.symptoms = { ...noSymptoms, lacksQuorum: true }
  await cluster.ask(broker, callOf('ListOffsets'))
  for (const seconds of [10, 600]) await cluster.pass(seconds)
  expect([handlers.held.length, gate.unanswered[0]?.isConfirmed]).toEqual([1, true])
  handlers.link.drop(broker.fake.open)
  handlers.thaw()
  cluster.symptoms = noSymptoms
  await cluster.pass(3)
  expect(await cluster.ask(broker, callOf('ListOffsets'))).toMatchObject({ ok: true })
})
