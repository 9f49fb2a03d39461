import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { createApp } from '../../../src/app.ts'
import { loadConfig } from '../../../src/config/load.ts'
import type { Logger } from '../../../src/answers/journal/logger.ts'
import type { BrokerConfig } from '../../../src/model/facts/configs.ts'
import { hiddenLeader } from '../../../src/model/facts/topology.ts'
import { configs, liveness, topology, up } from '../../../testbed/scenes/facts.ts'
import { FakeBroker } from '../../../testbed/fake-kafka/broker.ts'
import { build, exposition, series, value } from '../../../testbed/scenes/exposition.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

const allUp = liveness({ 1: up(), 2: up(), 3: up() })

describe('whether topics are hidden', () => {
  const authorizer = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'
  const everyone = 'allow.everyone.if.no.acl.found'

  it.each<[why: string, Partial<BrokerConfig> | undefined, refused: readonly string[], number | undefined]>([
    ['without an authorizer, none are hidden', { values: new Map([['authorizer.class.name', '']]) }, [], 0],
    [
      'a user that may describe any topic name sees all topics',
      { values: new Map([['authorizer.class.name', authorizer]]) },
      [],
      0,
    ],
    [
      'unknown if topics may be open until they have an ACL',
      { values: new Map([['authorizer.class.name', authorizer]]), sensitiveKeys: new Set([everyone]) },
      [],
      undefined,
    ],
    ['a denied topic is reported even without broker configs', undefined, ['t'], 1],
    ['unknown without broker configs', undefined, [], undefined],
    ['unknown if the broker configs are denied', {}, [], undefined],
  ])('%s', (_, broker, deniedTopics, expected) => {
    const brokers = new Map(broker && [[1, { values: new Map(), observedAt: Infinity, ...broker }]])
    const store = new TestStore()
      .receives('liveness', allUp)
      .receives('topology', topology({ topics: { a: [{ leader: 1, replicas: [1] }] }, deniedTopics }))
      .receives('configs', configs({ a: 1 }, { brokers }))
    const key = 'resource=topic,operation=describe'
    expect(series(exposition(store.state), 'kafka_ha_access_denied')?.[key]).toBe(expected)
  })
})

it('if leaders lack the exporter’s listener, no partition is offline and unknown values are absent', () => {
  const row = { replicas: [1, 2, 3] }
  const topics = {
    t: [
      { leader: 1, ...row },
      { leader: hiddenLeader, ...row },
    ],
  }
  const store = new TestStore()
    .receives('liveness', liveness({ 1: up({ brokerIds: [1] }) }))
    .receives('topology', topology({ topics, brokers: [1] }))
    .receives('configs', configs({ t: 2 }))
  const text = exposition(store.state)
  expect(value(text, 'kafka_ha_leaderless_partitions')).toBe(0)
  expect(series(text, 'kafka_ha_broker_up')).toEqual({ 'broker=1': 1 })
  expect(series(text, 'kafka_ha_broker_registered')).toEqual({ 'broker=1': 1 })
  expect(series(text, 'kafka_topic_partition_leader')).toEqual({ 'topic=t,partition=0': 1 })
  for (const family of ['unreachable_leader_partitions', 'unreachable_isr_partitions', 'broker_failure_margin']) {
    expect(series(text, `kafka_ha_${family}`)).toBeUndefined()
  }
})

describe('a topic that was deleted and re-created under the same name', () => {
  const moved = (after: string): string => {
    const topologyWith = (leader: number, isr: readonly number[], epoch: number, id: string) =>
      topology({ topics: { t: [{ leader, replicas: [1, 2, 3], isr, epoch }] }, topicIds: { t: id } })
    const store = new TestStore().receives('liveness', allUp).receives('topology', topologyWith(1, [1, 2, 3], 4, 'one'))
    return exposition(store.pass(500).receives('topology', topologyWith(2, [2, 3], 5, after)).state)
  }

  it('is not compared with its predecessor', () => {
    const [same, another] = [moved('one'), moved('two')]
    const changes = (text: string) =>
      Object.values(series(text, 'kafka_ha_leader_changes_total') ?? {}).reduce((sum, count) => sum + count, 0)
    expect([changes(same), value(same, 'kafka_ha_isr_shrinks_total')]).toEqual([1, 1])
    expect([changes(another), value(another, 'kafka_ha_isr_shrinks_total')]).toEqual([0, 0])
  })
})

describe('Redpanda, which reports all replicas as in sync and keeps reporting dead leaders', () => {
  const opened: (() => unknown)[] = []
  afterEach(async () => {
    for (const close of opened.splice(0).reverse()) await close()
  })

  it('has no series that depend on the ISR', async () => {
    const broker = await FakeBroker.start()
    opened.push(() => broker.stop())
    const brokers = [{ id: 1, ...broker.address }]
    const topics = [{ name: 't', partitions: [{ partition: 0, leader: 1, replicas: [1, 2], isr: [1, 2] }] }]
    broker.metadata = { ...broker.metadata, clusterId: 'redpanda.0c2f', brokers, topics }
    broker.configOf = () => ({ values: { 'min.insync.replicas': '3' } })
    const loaded = loadConfig([`--kafka.server=${broker.text}`, '--web.listen-address=127.0.0.1:0'], {})
    if (!loaded.ok) throw new Error('no configuration')
    const quiet = () => undefined
    const app = createApp(loaded.config, { info: quiet, warn: quiet, error: quiet } as unknown as Logger, build)
    const { port } = await app.start()
    opened.push(() => app.stop())
    const read = async () => (await fetch(`http://127.0.0.1:${port}/metrics`)).text()
    const text = await vi.waitFor(async () => {
      const found = await read()
      expect(series(found, 'kafka_ha_topic_min_insync_replicas')).toEqual({ 'topic=t': 3 })
      return found
    }, 300_000)
    expect(series(text, 'kafka_topic_partition_leader')).toEqual({ 'topic=t,partition=0': 1 })
    expect(series(text, 'kafka_ha_broker_leaders')).toEqual({ 'broker=1': 1, 'broker=2': 0 })
    const absent = [
      'kafka_topic_partition_in_sync_replica',
      'kafka_topic_partition_under_replicated_partition',
      'kafka_ha_broker_in_sync_replicas',
      'kafka_ha_under_min_isr_partitions',
      'kafka_ha_single_isr_partitions',
      'kafka_ha_unreachable_isr_partitions',
      'kafka_ha_broker_failure_margin',
      'kafka_ha_broker_awaited_partitions',
      'kafka_ha_partition_unhealthy_since_timestamp_seconds',
    ]
    expect(absent.filter((family) => series(text, family) !== undefined)).toEqual([])
  })
})

it('--topic.config exports the configs of the topics that the filters select', async () => {
  const broker = await FakeBroker.start()
  onTestFinished(() => broker.stop())
  const partitions = [{ partition: 0, leader: 1, replicas: [1], isr: [1] }]
  const topics = ['orders', 'hidden'].map((name) => ({ name, partitions }))
  broker.metadata = { ...broker.metadata, brokers: [{ id: 1, ...broker.address }], topics }
  const values = {
    'retention.ms': '-1',
    'min.cleanable.dirty.ratio': '0.5',
    'cleanup.policy': 'compact,delete',
    'flush.ms': '1',
  }
  broker.configOf = () => ({ values })
  const flags = ['--topic.config=all,cleanup.policy', '--topic.exclude=hidden', '--web.listen-address=127.0.0.1:0']
  const loaded = loadConfig([`--kafka.server=${broker.text}`, ...flags], {})
  if (!loaded.ok) throw new Error('no configuration')
  const quiet = () => undefined
  const app = createApp(loaded.config, { info: quiet, warn: quiet, error: quiet } as unknown as Logger, build)
  const { port } = await app.start()
  onTestFinished(() => app.stop())
  const read = async (family = 'kafka_ha_topic_config') =>
    series(await (await fetch(`http://127.0.0.1:${port}/metrics`)).text(), family)
  await expect.poll(() => read()).toBeDefined()
  expect(await read()).toEqual({
    'topic=orders,key=retention.ms': -1,
    'topic=orders,key=min.cleanable.dirty.ratio': 0.5,
  })
  expect(await read('kafka_topic_config')).toEqual({
    'topic=orders,config=retention.ms': -1,
    'topic=orders,config=min.cleanable.dirty.ratio': 0.5,
  })
  expect(await read('kafka_topic_config_info')).toEqual({
    'topic=orders,config=cleanup.policy,value=compact,delete': 1,
  })
})
