import { readFileSync, writeFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { topicStatusOf } from '../../../src/answers/topics/topic-status.ts'
import { LongWatch, minute, watchedTopic, type WatchedTopic } from '../../support/long-watch.ts'

const mib = 2 ** 20
const alert = ['KafkaCompactionStopped']
const compact = { 'cleanup.policy': 'compact', 'segment.bytes': String(100 * mib), 'min.cleanable.dirty.ratio': '0.5' }

const marked = (partition = 'prices-0', directory = '/data'): string =>
  `WARN [kafka-log-cleaner-thread-0]: Unexpected exception thrown when cleaning log Log(dir=${directory}/${partition}, topic=x, partition=0). Marking its partition (${partition}) as uncleanable (kafka.log.LogCleaner)`
const died = 'ERROR [kafka-log-cleaner-thread-0]: Error due to (kafka.log.LogCleaner)'
const restarted = 'INFO starting (kafka.server.KafkaServer)'
const serverLog = { file: '/logs/server.log' }
const starting = 'INFO Starting the log cleaner (kafka.log.LogCleaner)'

async function watch(more: Partial<WatchedTopic> = {}, name = 'prices') {
  const topic = watchedTopic({ config: compact, bytes: { 1: 50 * mib, 2: 50 * mib, 3: 50 * mib }, ...more })
  const cluster = new LongWatch({ [name]: topic, other: watchedTopic() })
  await cluster.pass(minute)
  /** The replica on broker 3 grows by 600 MiB an hour. */
  const grow = (seconds: number): void => void (topic.bytes[3] = (topic.bytes[3] ?? 0) + (seconds * mib) / 6)
  const stops = (): readonly string[] => Object.keys(cluster.series('kafka_ha_compaction_stopped'))
  return { cluster, topic, grow, stops }
}

describe("a topic's own answer", () => {
  const pages = { wantsTopic: () => true, partitionsPerPage: 1, partitionPage: null, groupPage: null }
  const answerOn = ({ exporter }: LongWatch, name: string) => topicStatusOf(exporter.store.state, { name, ...pages })

  it('warns of its stopped compaction, however many other topics have one', async () => {
    const names = Array.from({ length: 60 }, (_, index) => `prices${index}`)
    const topics = Object.fromEntries(names.map((name) => [name, watchedTopic({ config: compact })]))
    const cluster = new LongWatch({ ...topics, other: watchedTopic() })
    await cluster.pass(minute)
    for (const name of names) cluster.log(marked(`${name}-0`, '/disk3'))
    await cluster.pass(minute)
    expect(cluster.risks.moreForecasts).toBe(10)
    for (const topic of names)
      expect(answerOn(cluster, topic)).toMatchObject({ level: 'warning', forecasts: [{ subject: { topic } }] })
    expect(answerOn(cluster, 'other')).toMatchObject({ level: 'ok', forecasts: [] })
  })

  it('lists a dead cleaner thread, which names no topic', async () => {
    const { cluster } = await watch()
    cluster.log(died)
    await cluster.pass(minute)
    expect(answerOn(cluster, 'prices')).toMatchObject({ forecasts: [{ runbook: 'KafkaCompactionStopped' }] })
  })
})

it.each([
  [{ 'cleanup.policy': 'delete' }, true],
  [compact, false],
])('says whether no topic is compacted: %j', async (config, isSaid) => {
  const { cluster } = await watch({ config })
  expect(cluster.risks.checked.includes('Compaction: none of the topics is compacted.')).toBe(isSaid)
})

describe('a line of the log cleaner', () => {
  it('warns until the broker has restarted, although the line has left the recent events', async () => {
    const { cluster } = await watch()
    cluster.log(marked('prices-0', '/disk3'))
    await cluster.pass(minute)
    cluster.events = []
    await cluster.pass(30 * minute)
    expect(cluster.alerts).toEqual(alert)
    expect(cluster.findings).toEqual([
      'Compaction of prices-0 on broker 3 has stopped: the log cleaner marked it uncleanable.',
    ])
    expect(cluster.risks.forecasts).toMatchObject([
      { resource: 'compaction', subject: { topic: 'prices', partition: '0', broker: '3' }, runsOutAt: undefined },
    ])
    cluster.log(restarted, serverLog)
    await cluster.pass(2 * minute)
    expect(cluster.alerts).toEqual([])
  })

  it.each<[string, (cluster: LongWatch) => void, string]>([
    ["the sidecar's host", (cluster) => cluster.log(marked(), { host: 'kafka2' }), 'broker 2'],
    ['the log directory', (cluster) => cluster.log(marked('prices-0', '/disk1')), 'broker 1'],
    [
      'the id in a file beside it',
      (cluster) => {
        cluster.log('INFO [KafkaServer id=2] started (kafka.server.KafkaServer)', { file: '/logs/server.log' })
        cluster.log('INFO [KafkaServer id=3] started (kafka.server.KafkaServer)', { file: '/other/server.log' })
        cluster.log(marked())
      },
      'broker 2',
    ],
    ['nothing', (cluster) => cluster.log(marked()), 'broker 1, 2 or 3'],
  ])('finds the broker by %s', async (_, log, broker) => {
    const { cluster } = await watch()
    cluster.origins = [{ name: 'kafka2:10310', host: 'kafka2', isListed: true, up: true }]
    log(cluster)
    await cluster.pass(minute)
    expect(cluster.findings).toEqual([expect.stringContaining(`prices-0 on ${broker} has stopped`)])
  })

  it('rules out the brokers that compact the partition afterwards', async () => {
    const { cluster, topic } = await watch()
    cluster.log(marked())
    await cluster.pass(2 * minute)
    topic.bytes = { 1: 20 * mib, 2: 20 * mib, 3: 51 * mib }
    await cluster.pass(minute)
    expect(cluster.findings).toEqual([expect.stringContaining('on broker 3 has stopped')])
  })

  type Change = (cluster: LongWatch, topic: WatchedTopic) => unknown
  it.each<[string, boolean, Change]>([
    ['the replica shrinks', true, (_, topic) => (topic.bytes[3] = 20 * mib)],
    ['the replica is reassigned', true, (_, topic) => (topic.replicas = [1, 2])],
    ['the topic is deleted', true, ({ topics }) => delete topics['prices']],
    ['the policy becomes delete', true, (_, topic) => (topic.config = { 'cleanup.policy': 'delete' })],
    [
      'the broker exits and returns',
      true,
      async (cluster) => {
        cluster.down.add(3)
        await cluster.pass(minute)
        cluster.down.clear()
      },
    ],
    ['the follower truncates a little', false, (_, topic) => (topic.bytes[3] = 49 * mib)],
    ['another broker starts', false, (cluster) => cluster.log(restarted, { file: '/other/server.log' })],
    ["the cleaner's configs are changed", false, (cluster) => cluster.log(starting)],
    ['no fact arrives', false, ({ failing }) => failing.add('logs').add('disks').add('configs')],
    ['the exporter restarts', false, (cluster) => cluster.restart(() => (cluster.events = []))],
  ])('if %s, ends: %s', async (_, isOver, change) => {
    const { cluster, topic, stops } = await watch()
    cluster.log(marked('prices-0', '/disk3'))
    await cluster.pass(2 * minute)
    await change(cluster, topic)
    await cluster.pass(10 * minute)
    expect([cluster.alerts.includes('KafkaCompactionStopped'), stops().length]).toEqual(isOver ? [false, 0] : [true, 1])
  })

  it('is not ended by a compaction from just before it, or by retention', async () => {
    const compacted = await watch()
    compacted.topic.bytes[3] = 20 * mib
    compacted.cluster.log(marked('prices-0', '/disk3'))
    await compacted.cluster.pass(3 * minute)
    const expiring = await watch({ config: { ...compact, 'cleanup.policy': 'compact,delete' } })
    expiring.cluster.log(marked('prices-0', '/disk3'))
    await expiring.cluster.pass(2 * minute)
    expiring.topic.bytes[3] = 20 * mib
    await expiring.cluster.pass(3 * minute)
    expect([compacted.cluster.alerts, expiring.cluster.alerts]).toEqual([alert, alert])
  })

  it("outlasts the broker's restart while the replica is still too large", async () => {
    const { cluster, topic } = await watch({ bytes: { 1: 50 * mib, 2: 50 * mib, 3: 900 * mib } })
    cluster.log(marked('prices-0', '/disk3'))
    await cluster.pass(2 * minute)
    cluster.log(restarted, serverLog)
    await cluster.pass(5 * minute)
    expect(cluster.alerts).toEqual(alert)
    topic.bytes[3] = 50 * mib
    await cluster.pass(3 * minute)
    expect(cluster.alerts).toEqual([])
  })

  it('ignores a past line that a start has ended, and one about an unknown partition', async () => {
    const { cluster, stops } = await watch()
    cluster.log(marked())
    cluster.skip(minute)
    cluster.log(starting)
    cluster.log(marked('prices-7'))
    cluster.log(marked('forged-0'))
    await cluster.pass(minute)
    expect(stops()).toEqual([])
  })

  it('does not blame the remaining replicas for the line of a broker that has given up its own', async () => {
    const { cluster, stops } = await watch({ replicas: [1, 2] })
    cluster.log(marked('prices-0', '/disk3'))
    await cluster.pass(minute)
    expect(stops()).toEqual([])
  })

  it('warns of an internal topic that ACLs hide', async () => {
    const { cluster } = await watch()
    cluster.log(marked('__consumer_offsets-7', '/disk3'))
    await cluster.pass(2 * minute)
    expect(cluster.findings).toEqual([expect.stringContaining('__consumer_offsets-7 on broker 3 has stopped')])
  })

  it('does not take an ended line for new when a sidecar repeats it after a restart', async () => {
    const { cluster, topic, stops } = await watch()
    cluster.log(marked('prices-0', '/disk3'))
    await cluster.pass(2 * minute)
    topic.bytes[3] = 20 * mib
    await cluster.pass(minute)
    await cluster.restart()
    await cluster.pass(minute)
    expect(stops()).toEqual([])
  })

  it.each<[string, Change]>([
    ['its threads start again', (cluster) => cluster.log(starting, { host: 'kafka2' })],
    ['its broker compacts a replica', (_, topic) => (topic.bytes[2] = 20 * mib)],
  ])('reports a dead thread until %s', async (_, change) => {
    const { cluster, topic } = await watch()
    cluster.origins = [{ name: 'kafka2:10310', host: 'kafka2', isListed: true, up: true }]
    cluster.log(died, { host: 'kafka2' })
    await cluster.pass(2 * minute)
    topic.bytes[1] = 20 * mib
    await cluster.pass(2 * minute)
    expect(cluster.findings).toEqual([expect.stringContaining('A log cleaner thread has died on broker 2.')])
    change(cluster, topic)
    await cluster.pass(3 * minute)
    expect(cluster.alerts).toEqual([])
  })
})

describe("the replicas' sizes", () => {
  const large = () => ({ bytes: { 1: 50 * mib, 2: 80 * mib, 3: 301 * mib } })

  it('warn after an hour, across a restart, until the replica has shrunk', async () => {
    const { cluster, topic, grow } = await watch(large(), '__consumer_offsets')
    await cluster.pass(30 * minute, grow)
    await cluster.restart(() => cluster.skip(120 * minute))
    await cluster.pass(30 * minute, grow)
    expect(cluster.findings).toEqual([])
    await cluster.pass(3 * minute, grow)
    expect(cluster.alerts).toEqual(alert)
    expect(cluster.findings).toEqual([
      'Compaction of __consumer_offsets-0 on broker 3 seems to have stopped. The replica has 931 MiB, against 50 MiB on another broker, and has been too large for 62 min. It grows by 600 MiB an hour. A coordinator loads its whole replica, so a failover to this broker will be slow, and consumer groups wait until it is done.',
    ])
    expect(cluster.risks.forecasts[0]?.perSecond).toBeCloseTo(mib / 6)

    topic.bytes = { 1: 900 * mib, 2: 900 * mib, 3: 931 * mib }
    await cluster.pass(5 * minute)
    topic.bytes = {}
    await cluster.restart()
    await cluster.pass(10 * minute)
    expect(cluster.alerts).toEqual(alert)
    topic.bytes = { 1: 50 * mib, 2: 50 * mib, 3: 60 * mib }
    await cluster.pass(3 * minute)
    expect(cluster.alerts).toEqual([])
  })

  it.each<[string, Partial<WatchedTopic>, boolean]>([
    ['the small replica is new, and still copies', { isr: [2, 3], bytes: { 1: 0, 2: 400 * mib, 3: 400 * mib } }, true],
    [
      'only the peer is compacted after 90 % of the keys were deleted',
      { bytes: { 1: 1_000 * mib, 3: 10_000 * mib } },
      true,
    ],
    ['the dirty ratio allows it', { ...large(), config: { ...compact, 'min.cleanable.dirty.ratio': '0.9' } }, true],
    ['the topic is not compacted', { ...large(), config: { ...compact, 'cleanup.policy': 'delete' } }, true],
    ['the topic is tiered', { ...large(), config: { ...compact, 'confluent.tier.enable': 'true' } }, true],
    ["the cleaner's settings are unknown", { ...large(), config: { 'cleanup.policy': 'compact' } }, true],
    ['the peers report no size', { bytes: { 3: 900 * mib } }, true],
    ['the replica does not grow', { bytes: { 1: 50 * mib, 3: 5_000 * mib } }, false],
  ])('do not warn if %s', async (_, more, isGrowing) => {
    const { cluster, grow, stops } = await watch(more)
    await cluster.pass(65 * minute, isGrowing ? grow : undefined)
    expect(stops()).toEqual([])
  })

  it('warn of a replica that is 100 times as large as its peers only once it has outgrown its dirty ratio', async () => {
    const { cluster, topic, grow } = await watch({ bytes: { 1: 50 * mib, 2: 50 * mib, 3: 5_000 * mib } })
    await cluster.pass(63 * minute, grow)
    expect(cluster.alerts).toEqual([])
    topic.bytes[3] = 11_000 * mib
    await cluster.pass(3 * minute, grow)
    expect(cluster.alerts).toEqual(alert)
  })

  it('start the hour again when a slow cleaner gets to the replica', async () => {
    const { cluster, topic, grow, stops } = await watch({ bytes: { 1: 50 * mib, 2: 50 * mib, 3: 301 * mib } })
    await cluster.pass(55 * minute, grow)
    topic.bytes[3] = 301 * mib
    await cluster.pass(55 * minute, grow)
    expect(stops()).toEqual([])
  })

  it('hold an inherited alert while a replica is too large, if the state file has no stops', async () => {
    const { cluster, topic, grow } = await watch(large())
    await cluster.pass(63 * minute, grow)
    await cluster.restart(() => {
      const state = JSON.parse(readFileSync(cluster.stateFile, 'utf8')) as object
      writeFileSync(cluster.stateFile, JSON.stringify({ ...state, compaction: undefined }))
    })
    await cluster.pass(10 * minute, grow)
    expect(cluster.alerts).toEqual(alert)
    topic.bytes[3] = 50 * mib
    await cluster.pass(3 * minute)
    expect(cluster.alerts).toEqual([])
  })

  it('say what they cannot check', async () => {
    const { cluster } = await watch()
    expect(cluster.risks.checked).toContainEqual(expect.stringContaining('Compaction of 1 topic, by the sizes'))
    expect(cluster.risks.unchecked).toContainEqual(expect.stringContaining('stops on all replicas'))
    cluster.failing.add('disks')
    await cluster.pass(4 * minute)
    expect(cluster.risks.unchecked).toContain('The replicas of 1 compacted topic cannot be compared by size.')
  })
})
