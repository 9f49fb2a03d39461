import { rmSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { topicStatusOf } from '../../../src/answers/topics/topic-status.ts'
import { LongWatch, minute, watchedTopic } from '../../support/long-watch.ts'

const limits = (entries: string): readonly string[] => [`--topic.limits=[${entries}]`]
const alert = ['KafkaTopicSilent topic=orders']

/** Both topics receive one record, and then nothing. */
async function watch(entries = '{topic: orders, max-silence: 10m}') {
  const [orders, audit] = [watchedTopic({ end: 5 }), watchedTopic({ end: 5 })]
  const cluster = new LongWatch({ orders, audit }, limits(entries))
  const lastRecords = () => Object.values(cluster.series('kafka_ha_topic_last_record_timestamp_seconds'))
  const silence = () => Object.values(cluster.series('kafka_ha_topic_silence_seconds'))[0]
  await cluster.pass(minute)
  expect(lastRecords()).toEqual([])
  orders.end = audit.end = 6
  await cluster.pass(minute / 4)
  return { cluster, orders, lastRecords, silence, writtenAt: cluster.now.wall / 1_000 }
}

describe('a silent topic', () => {
  it('alerts only beyond its limit, until a record arrives', async () => {
    const { cluster, orders, lastRecords, writtenAt } = await watch()
    await cluster.pass(10 * minute)
    expect(cluster.findings).toEqual([])
    await cluster.pass(minute)
    expect([cluster.alerts, lastRecords()]).toEqual([alert, [writtenAt, writtenAt]])
    expect(cluster.findings).toEqual([
      'Topic orders has received no record for at least 11 min (limit 10 min). The last one arrived at 2026-01-05 12:01 UTC.',
    ])
    const pages = { partitionsPerPage: 1, partitionPage: null, groupPage: null }
    const page = topicStatusOf(cluster.exporter.store.state, { name: 'orders', wantsTopic: () => true, ...pages })
    expect(page).toMatchObject({
      level: 'warning',
      lastRecordAt: '2026-01-05T12:01:15.000Z',
      silenceSeconds: 660,
      maxSilenceSeconds: 600,
      isSilentTooLong: true,
    })
    orders.end++
    await cluster.pass(2 * minute)
    expect(cluster.alerts).toEqual([])
  })

  it('has the labels and the severity of the first entry that matches', async () => {
    const entries = "{topic: audit, ignore: true}, {topic: '*', max-silence: 1m, severity: critical, labels: {team: a}}"
    const { cluster } = await watch(entries)
    await cluster.pass(2 * minute)
    expect(cluster.alerts).toEqual(['KafkaTopicSilent topic=orders team=a severity=critical'])
    cluster.reload(limits('{topic: orders, max-silence: 1m}'))
    await cluster.pass(3 * minute)
    expect(cluster.alerts).toEqual(alert)
    cluster.reload([])
    await cluster.pass(3 * minute)
    expect(cluster.alerts).toEqual([])
  })

  type Watch = Awaited<ReturnType<typeof watch>>
  it.each<[string, (watched: Watch) => unknown]>([
    ['the exporter is down', ({ cluster }) => cluster.restart(() => cluster.skip(60 * minute))],
    ['the exporter is paused', ({ cluster }) => cluster.skip(60 * minute)],
    [
      'a partition cannot be read',
      async ({ cluster, orders, lastRecords, silence }) => {
        orders.end = Number.NaN
        await cluster.pass(20 * minute)
        expect([lastRecords().length, silence()]).toEqual([1, undefined])
        orders.end = 6
      },
    ],
    [
      'no offsets arrive',
      async ({ cluster, lastRecords }) => {
        cluster.failing.add('offsets')
        await cluster.pass(20 * minute)
        expect(lastRecords()).toEqual([])
        cluster.failing.clear()
      },
    ],
  ])('keeps its time, and counts no silence, while %s', async (_, interrupt) => {
    const watched = await watch()
    const { cluster, lastRecords, silence, writtenAt } = watched
    await cluster.pass(5 * minute)
    await interrupt(watched)
    await cluster.pass(minute + minute / 4)
    expect([cluster.findings, silence(), lastRecords()]).toEqual([[], 360, [writtenAt, writtenAt]])
  })

  it('counts no silence while it cannot be written, and then leads with the outage', async () => {
    const { cluster, orders, silence } = await watch('{topic: orders, max-silence: 1m}')
    await cluster.pass(4.75 * minute)
    expect(cluster.findings).toEqual([expect.stringContaining('for at least 4 min')])
    orders.isr = [1]
    await cluster.pass(5 * minute)
    const pages = { partitionsPerPage: 1, partitionPage: null, groupPage: null }
    const page = topicStatusOf(cluster.exporter.store.state, { name: 'orders', wantsTopic: () => true, ...pages })
    expect(page).toMatchObject({ level: 'critical', findings: [], silenceSeconds: 285 })
    orders.isr = [1, 2, 3]
    await cluster.pass(minute)
    expect(silence()).toBe(345)
  })

  it('keeps its alert while it cannot be read, and across a restart', async () => {
    const { cluster, orders } = await watch()
    await cluster.pass(11 * minute)
    orders.end = Number.NaN
    await cluster.pass(10 * minute)
    await cluster.restart()
    await cluster.pass(10 * minute)
    expect([cluster.alerts, cluster.ruleAlerts]).toEqual([alert, ['KafkaTopicSilent']])
    delete cluster.topics['orders']
    await cluster.pass(2 * minute)
    expect(cluster.alerts).toEqual([])
    expect(cluster.findings).toEqual([expect.stringContaining('topic.limits names orders, but')])
  })

  it.each([
    [1, true],
    [60, false],
  ])('after %i minutes without the exporter, dates a record of that time: %s', async (minutes, isDated) => {
    const { cluster, orders, lastRecords, silence, writtenAt } = await watch()
    await cluster.pass(11 * minute)
    await cluster.restart(() => cluster.skip(minutes * minute))
    orders.end++
    await cluster.pass(minute / 4)
    expect([lastRecords(), silence()]).toEqual([[writtenAt, ...(isDated ? [cluster.now.wall / 1_000] : [])], 0])
    await cluster.pass(2 * minute)
    expect(cluster.alerts).toEqual(isDated ? [] : alert)
  })

  it("resolves Prometheus' alert if a record arrives just after a restart", async () => {
    const { cluster, orders } = await watch()
    await cluster.pass(11 * minute)
    await cluster.restart()
    await cluster.pass(minute / 4)
    orders.end++
    await cluster.pass(2 * minute)
    expect(cluster.ruleAlerts).toEqual([])
  })

  it('starts anew if it is created again', async () => {
    const { cluster, orders, lastRecords, silence } = await watch()
    await cluster.pass(5 * minute)
    orders.id = 'second'
    await cluster.pass(minute / 4)
    expect([lastRecords().length, silence()]).toEqual([1, 0])
  })

  it("takes an unknown time from the records' timestamps, and keeps it when they are deleted", async () => {
    const { cluster, lastRecords } = await watch()
    await cluster.restart(() => rmSync(cluster.stateFile))
    cluster.further.timestamps = { oldest: new Map(), newest: new Map([['orders', 1_700_000_000_000]]) }
    await cluster.pass(minute)
    cluster.further.timestamps = { oldest: new Map(), newest: new Map() }
    await cluster.pass(minute)
    expect([lastRecords(), cluster.findings]).toEqual([[1_700_000_000], []])
  })
})
