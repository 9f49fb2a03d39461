import { describe, expect, it } from 'vitest'
import { loadConfig } from '../../../src/config/load.ts'
import { labelText } from '../../../src/outputs/metrics/label-text.ts'
import { processMetrics } from '../../../src/outputs/metrics/process.ts'
import { render } from '../../../src/outputs/metrics/render.ts'
import { parseExposition } from '../../../testbed/drills/exposition.ts'
import { liveness, topology, up } from '../../../testbed/scenes/facts.ts'
import { exposition, series } from '../../../testbed/scenes/exposition.ts'
import { scenes } from '../../../testbed/scenes/scenes.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

const nasty = [
  ['a quote', 'a"b', 'a\\"b'],
  ['a backslash', 'a\\b', 'a\\\\b'],
  ['a backslash at the end', 'a\\', 'a\\\\'],
  ['a newline', 'a\nb', 'a\\nb'],
  ['what looks like an escape', 'a\\nb', 'a\\\\nb'],
  ['what looks like the end of the series', '"} 1\nup 0', '\\"} 1\\nup 0'],
  ['unicode', 'ä€😀', 'ä€😀'],
  ['nothing', '', ''],
] as const

describe('a label value with', () => {
  it.each(nasty)('%s is escaped as the format says, and read back as it was', (_, value, escaped) => {
    expect(labelText({ l: value })).toBe(`l="${escaped}"`)
    const { series } = parseExposition(`# TYPE x gauge\nx{${labelText({ l: value })}} 1\n`)
    expect([...series.values()].map(({ labels }) => labels)).toEqual([{ l: value }])
  })

  it.each(nasty)('%s, reported by Kafka, keeps the exposition valid', (_, value) => {
    const brokers = [{ id: 1, host: value, port: 9092 }]
    const said = topology({ clusterId: value, brokers, topics: { [value]: [{ leader: 1, replicas: [1] }] } })
    const store = new TestStore({ seeds: [value] }).receives('topology', said)
    store.counters.topology.failed(value, { reason: 'protocol', detail: value })
    store.receives(
      'liveness',
      liveness({ [`${value}:9092`]: up({ clusterId: value }), [value]: up({ clusterId: value }) }),
    )
    const text = exposition(store.state)
    expect([...parseExposition(text).series.values()].map(({ labels }) => labels['topic'])).toContain(value)
    expect(text.endsWith('\n')).toBe(true)
  })

  it.each(nasty)('%s, configured as a constant label, is in process metrics, too', async (_, value) => {
    const { series } = parseExposition(await processMetrics({ site: value })())
    expect(new Set([...series.values()].map(({ labels }) => labels['site']))).toEqual(new Set([value]))
  })
})

describe('constant labels', () => {
  it.each(Object.entries(scenes))('come in every series of %s and change nothing else', (_, scene) => {
    const { state } = scene()
    const plain = parseExposition(exposition(state))
    const labelled = parseExposition(exposition(state, {}, { env: 'test', site: 'a"b' }))
    expect(
      [...labelled.series.values()].map(({ labels: { env, site, ...labels }, ...rest }) => ({
        env,
        site,
        labels,
        ...rest,
      })),
    ).toEqual([...plain.series.values()].map((each) => ({ env: 'test', site: 'a"b', ...each })))
  })

  it('come in process_* and nodejs_*, histograms and infos included', async () => {
    const { series } = parseExposition(await processMetrics({ env: 'test' })())
    expect(series.size).toBeGreaterThan(20)
    expect([...series].filter(([, { labels }]) => labels['env'] !== 'test')).toEqual([])
  })
})

describe('help', () => {
  it('is escaped', () => {
    const family = {
      name: 'x',
      help: 'a\\b\nup 0',
      type: 'gauge',
      labels: [],
      rows: () => [{ labels: '', value: 1 }],
    } as const
    expect([...render([family], new TestStore().state)].join('')).toBe('# HELP x a\\\\b\\nup 0\n# TYPE x gauge\nx 1\n')
  })

  it('is omitted for a family without rows', () => {
    const family = { name: 'x', help: 'x', type: 'gauge', labels: [], rows: () => [] } as const
    expect([...render([family], new TestStore().state)]).toEqual([])
  })
})

describe('the topic filter', () => {
  const { state } = scenes['b-leaderless']()
  /** Builds the topic filter from flags, as the exporter does. */
  function wants(...argv: string[]): (topic: string) => boolean {
    const loaded = loadConfig(argv, {})
    if (!loaded.ok) throw new Error('no configuration')
    const { filter, exclude } = loaded.config.topics
    return (topic) => filter.test(topic) && !exclude.test(topic)
  }
  const shown = (wantsTopic: (topic: string) => boolean): string[] =>
    Object.keys(series(exposition(state, { wantsTopic }), 'kafka_topic_partitions') ?? {})

  it.each<[string[], string[]]>([
    [[], ['__consumer_offsets', 'orders', 'pay.ments']],
    [['--topic.filter=ord'], ['orders']],
    [['--topic.filter=^(orders|pay.ments)$'], ['orders', 'pay.ments']],
    [['--topic.exclude=^__'], ['orders', 'pay.ments']],
    [['--topic.filter=a', '--topic.exclude=pay'], []],
    [['--topic.filter=(?i)ORDERS'], ['orders']],
  ])('%j shows %j', (argv, expected) => {
    expect(shown(wants(...argv))).toEqual(expected.map((topic) => `topic=${topic}`))
  })

  it('hides per-topic and per-partition series, but not unhealthy partitions or cluster-wide counts', () => {
    const hidden = exposition(state, { wantsTopic: () => false })
    const all = exposition(state)
    const { series: left } = parseExposition(hidden)
    const named = [...left.values()].flatMap(({ name, labels }) =>
      (labels['topic'] ?? '') !== '' ? [{ name, ...labels }] : [],
    )
    const name = 'kafka_ha_partition_unhealthy_since_timestamp_seconds'
    expect(named).toEqual([{ name, topic: 'orders', partition: '2', state: 'leaderless' }])
    const counts = (text: string): string[] =>
      text.split('\n').filter((line) => !line.startsWith('#') && !/topic=|scope="topic"/.test(line))
    expect(counts(hidden)).toEqual(counts(all))
  })

  it('hides the risks of topics, except internal topics, on which every consumer group depends', () => {
    const alone = [{ leader: 1, replicas: [1] }]
    const store = new TestStore().receives('topology', topology({ topics: { __consumer_offsets: alone, t: alone } }))
    const risks = series(exposition(store.state, { wantsTopic: () => false }), 'kafka_ha_config_risk')
    expect(risks).toEqual({ 'scope=topic,name=__consumer_offsets,risk=internal_topic_rf_one': 1 })
  })
})
