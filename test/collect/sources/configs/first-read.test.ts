import { expect, it, onTestFinished } from 'vitest'
import { zookeeperOf } from '../../../../src/model/facts/zookeeper-connect.ts'
import { showsNoQuorum } from '../../../../src/collect/sources/configs/first-read.ts'
import { addressText } from '../../../../src/model/helpers/address.ts'
import { configs } from '../../../../testbed/scenes/facts.ts'
import { TestCounters } from '../../../support/counters.ts'
import { FakeZooKeeper, notServing, refuses, sends, silence } from '../../../support/fake-zookeeper.ts'
import { useFastClock } from '../../../support/stepped-clock.ts'

useFastClock()

const behaviours = {
  follower: sends('Mode: follower\n'),
  readOnly: sends('Mode: read-only\n'),
  notServing,
  notWhitelisted: refuses,
  silent: silence,
  down: silence,
}

it.each<readonly [readonly (keyof typeof behaviours)[], string | false, string | false]>([
  [[], false, false],
  [['down', 'notServing', 'follower'], false, false],
  [['down', 'down', 'notServing'], 'not_serving', 'not_serving'],
  [['down', 'down', 'readOnly'], 'not_serving', 'not_serving'],
  [['down', 'down', 'down'], 'refused', false],
  [['silent', 'silent', 'notServing'], 'not_serving', false],
  [['silent', 'silent', 'down'], false, false],
  [['notWhitelisted', 'notWhitelisted', 'notWhitelisted'], false, false],
])('%j show a lost quorum to a new process: %s, and later: %s', async (states, whenNew, later) => {
  const fakes = await Promise.all(states.map((state) => FakeZooKeeper.start({ srvr: behaviours[state] })))
  for (const [i, fake] of fakes.entries()) {
    if (states[i] === 'down') await fake.kill()
    else onTestFinished(() => fake.kill())
  }
  const access = { servers: fakes.map(({ address }) => address), tls: undefined }
  const shown = await Promise.all([true, false].map((isNew) => showsNoQuorum(access, isNew, new TestCounters())))
  expect(shown).toEqual([whenNew, later])
})

it.each([
  [['zk1:2181/kafka', 'zk1:2181,zk2:2181/kafka'], 'kafka1', 'zk1:2181,zk2:2181/kafka'],
  [['localhost:2181/kafka'], '127.0.0.1', 'localhost:2181/kafka'],
  [['localhost:2181'], 'kafka1', undefined],
  [['::1:2181/kafka'], '::1', '[::1]:2181/kafka'],
  [['2001:db8::1:2181,[2001:db8::2]:2181/kafka'], 'kafka1', '[2001:db8::1]:2181,[2001:db8::2]:2181/kafka'],
  [['::1:2181'], 'kafka1', undefined],
  [['2001:db8::1'], 'kafka1', undefined],
  [[''], 'kafka1', undefined],
])('from zookeeper.connect %j of brokers on %s, takes %s', (settings, host, expected) => {
  const { brokers } = configs(
    {},
    {},
    Object.fromEntries(settings.map((text, id) => [id, { 'zookeeper.connect': text }])),
  )
  const known = new Map(settings.map((_, id) => [id, { address: { host, port: 9092 + id }, lastListedAt: 0 }]))
  const found = zookeeperOf(brokers, known)
  expect(found && found.servers.map(addressText).join() + found.chroot).toBe(expected)
})
