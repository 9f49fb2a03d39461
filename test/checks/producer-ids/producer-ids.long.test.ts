import { describe, expect, it } from 'vitest'
import { LongWatch, minute, watchedTopic } from '../../support/long-watch.ts'

const alert = ['KafkaProducerIdFlood']
const controllerLog = { file: '/logs/controller.log' }

/** Each reports a new block of ids, which begins at `start`. */
const reporters = {
  'the logs of three KRaft controllers': (cluster: LongWatch, start: number): void => {
    for (const id of [1, 2, 3])
      cluster.log(
        `INFO [QuorumController id=${id}] Replaying ProducerIdsRecord ProducerIdsRecord(brokerId=1, brokerEpoch=16, nextProducerId=${start + 1_000}) (org.apache.kafka.controller.ProducerIdControlManager)`,
        { file: `/logs${id}/controller.log` },
      )
  },
  'the log of Kafka 2.6': (cluster: LongWatch, start: number): void =>
    cluster.log(
      `INFO [ProducerId Manager 1]: Acquired new producerId block (brokerId:1,blockStartProducerId:${start},blockEndProducerId:${start + 999}) by writing to Zk with path version 1 (kafka.coordinator.transaction.ProducerIdManager)`,
    ),
  'the znode': (cluster: LongWatch, start: number): void => {
    const unread = { brokers: undefined, controller: undefined, membership: undefined }
    const session = { id: '0x1', timeoutMs: 9_000 }
    cluster.further.znodes = { ...unread, server: 'zk1:2181', session, producerIdCounter: start }
  },
}

/** A cluster whose brokers have almost used up their blocks, which is the worst case for a false alarm. */
async function watch(report = reporters['the logs of three KRaft controllers']) {
  const cluster = new LongWatch({ clicks: watchedTopic() })
  const left = [1, 1, 1]
  let [start, next] = [7_000_000, 0]
  const takeBlock = (): void => report(cluster, (start += 1_000))
  const startProducers = (count: number): void => {
    for (let i = 0; i < count; i++) {
      const broker = next++ % 3
      if (left[broker] === 0) takeBlock()
      left[broker] = ((left[broker] ?? 0) + 999) % 1_000
    }
  }
  takeBlock()
  await cluster.pass(minute)
  const at = (perSecond: number) => (seconds: number) => startProducers(perSecond * seconds)
  const rate = (): number | undefined => cluster.series('kafka_ha_producer_ids_per_second')['']
  return { cluster, startProducers, takeBlock, at, rate }
}

describe('producer ids', () => {
  it.each(Object.entries(reporters))('shows a flood and its end in %s', async (_, report) => {
    const { cluster, at, rate } = await watch(report)
    await cluster.pass(10 * minute)
    expect([rate(), cluster.risks.checked.includes('The rate of new producer ids.')]).toEqual([0, true])
    await cluster.pass(6 * minute, at(100))
    expect(cluster.findings).toEqual([])
    await cluster.pass(3 * minute, at(100))
    expect([cluster.alerts, rate()]).toEqual([alert, 100])
    expect(cluster.risks.forecasts).toMatchObject([{ resource: 'producer_ids', perSecond: 100 }])
    await cluster.pass(11 * minute)
    expect([cluster.alerts, rate()]).toEqual([[], 0])
  })

  it('names the partitions with the most ids, by their newest snapshots', async () => {
    const { cluster, at } = await watch()
    const snapshots = [
      ['clicks-0', 90_000],
      ['clicks-1', 80_000],
      ['calm-0', 9_999],
      ['clicks-0', 70_000],
    ] as const
    for (const [partition, ids] of snapshots) {
      cluster.skip(minute / 4)
      cluster.log(
        `INFO [ProducerStateManager partition=${partition}] Wrote producer snapshot at offset 5 with ${ids} producer ids in 11 ms. (org.apache.kafka.storage.internals.log.ProducerStateManager)`,
      )
    }
    await cluster.pass(11 * minute, at(100))
    expect(cluster.findings).toEqual([
      'Clients keep creating producers: about 100 new producer ids a second. Brokers keep each id on the heap, by default for a day or more, and can run out of memory. The last producer snapshots had 80,000 in clicks-1 and 70,000 in clicks-0.',
    ])
  })

  type Watch = Awaited<ReturnType<typeof watch>>
  it.each<[string, (watched: Watch, minutes: number) => void]>([
    ['500 producers restart every minute', ({ startProducers }) => startProducers(500)],
    ['a job starts 100,000 producers at once', ({ startProducers }, i) => startProducers(i === 10 ? 100_000 : 0)],
    ['a job starts 50,000 producers every 10 minutes', ({ startProducers }, i) => startProducers(i % 10 ? 0 : 50_000)],
    [
      'a controller replays old records',
      ({ cluster }, i) => reporters['the logs of three KRaft controllers'](cluster, i * 50_000),
    ],
  ])('is no flood if %s', async (_, act) => {
    const watched = await watch()
    for (let i = 0; i < 25; i++) {
      act(watched, i)
      await watched.cluster.pass(minute)
      expect(watched.cluster.findings).toEqual([])
    }
  })

  it.each([
    [0, []],
    [100, ['KafkaProducerIdFlood']],
  ])('allows for the block of each start in a crash loop, at %i ids a second', async (perSecond, alerts) => {
    const { cluster, takeBlock, at } = await watch(reporters['the log of Kafka 2.6'])
    await cluster.pass(15 * minute, (seconds) => {
      at(perSecond)(seconds)
      if (cluster.down.delete(3)) takeBlock()
      else cluster.down.add(3)
    })
    expect(cluster.alerts.filter((name) => name === 'KafkaProducerIdFlood')).toEqual(alerts)
  })

  it('keeps the alert while the logs cannot be read, and across a restart', async () => {
    const { cluster, at, rate } = await watch()
    await cluster.pass(11 * minute, at(100))
    cluster.failing.add('logs')
    await cluster.pass(20 * minute)
    expect([cluster.alerts, rate()]).toEqual([alert, undefined])
    cluster.failing.clear()
    await cluster.restart(() => (cluster.events = []))
    await cluster.pass(8 * minute)
    expect([cluster.alerts, cluster.ruleAlerts]).toEqual([alert, alert])
    await cluster.pass(4 * minute)
    expect([cluster.alerts, cluster.ruleAlerts]).toEqual([[], []])
  })

  it('says that it is not checked without logs, or with logs that show no block', async () => {
    const cluster = new LongWatch({ clicks: watchedTopic() })
    await cluster.pass(10 * minute)
    expect(cluster.risks.unchecked).toContainEqual(expect.stringContaining('producer ids: that needs ZooKeeper'))
    cluster.files.add(controllerLog.file)
    await cluster.pass(10 * minute)
    expect(cluster.risks.unchecked).toContainEqual(expect.stringContaining('the followed logs have shown no new block'))
    expect(cluster.series('kafka_ha_producer_ids_per_second')).toEqual({})
  })
})
