import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import type { Metadata } from '../../../../testbed/drills/kafka.ts'
import { drawNight } from '../../../../testbed/nights/oracle/draw.ts'
import { readScrape } from '../../../../testbed/nights/oracle/exporter.ts'
import { judgeNight } from '../../../../testbed/nights/oracle/judges/judge.ts'
import { mergeViews } from '../../../../testbed/nights/oracle/observers.ts'
import { processesOf } from '../../../../testbed/nights/oracle/plan.ts'
import { reportNight } from '../../../../testbed/nights/oracle/report.ts'
import { NightBuilder } from './night-builder.ts'

describe('the draw', () => {
  const plans = Array.from({ length: 200 }, (_, seed) => drawNight(seed + 1))

  test('is repeated by its seed, and a shorter night is the beginning of a longer one', () => {
    expect(drawNight(5)).toEqual(plans[4])
    expect(drawNight(5, { episodes: 2 }).episodes).toEqual(plans[4]?.episodes.slice(0, 2))
  })

  test('covers every version in each of its modes, and three to five brokers', () => {
    const kinds = new Set(plans.map(({ setup }) => `${setup.kafka} ${setup.coordination}`))
    expect([...kinds].sort()).toEqual([
      '2.6.0 zookeeper',
      '3.9.1 combined',
      '3.9.1 separate',
      '3.9.1 zookeeper',
      '4.1.1 combined',
      '4.1.1 separate',
      '4.4.0 combined',
      '4.4.0 separate',
    ])
    expect(new Set(plans.map(({ setup }) => setup.brokers.length))).toEqual(new Set([3, 4, 5]))
  })

  test('with impairments has every kind, with and without the canary, and the canary changes no episode', () => {
    const nights = Array.from({ length: 50 }, (_, seed) => drawNight(seed + 1, { impairs: true }))
    const kinds = nights.flatMap(({ setup, episodes }) => episodes.map(({ name }) => `${name} ${setup.hasCanary}`))
    expect(new Set(kinds).size).toBe(6 * 2)
    expect(drawNight(5, { impairs: true, hasCanary: true }).episodes).toEqual(nights[4]?.episodes)
  })

  test('names only servers that the cluster has', () => {
    const unknown = plans.flatMap(({ setup, episodes }) => {
      const named = JSON.stringify(episodes).match(/(?:kafka|zk|controller)\d+/g) ?? []
      return named.filter((name) => !processesOf(setup).some((process) => process === name))
    })
    expect(unknown).toEqual([])
  })
})

describe('the result', () => {
  const violated = (): NightBuilder => {
    const night = new NightBuilder().succeed('orders-0')
    return night.allowedStop('kafka1', [], () => night.fail('orders-0', 'NotEnoughReplicasException').wait(14))
  }

  test('of an aborted night is never "passed", and keeps its violations', () => {
    expect(judgeNight(new NightBuilder().record()).result).toBe('passed')
    expect(judgeNight(new NightBuilder().record('no Java')).result).toBe('not played')
    expect(judgeNight(violated().record('no Java')).result).toBe('violated')
  })

  test('prints a violation with its seed and the seconds around it', () => {
    const record = violated().record()
    const report = reportNight(record, judgeNight(record)).join('\n')
    expect(report).toContain('VIOLATION, seed 7')
    expect(report).toContain('0.0 s  stop kafka1 (allowed)')
    expect(report).toContain('0.0 s  client: orders-0 NotEnoughReplicasException')
  })
})

test("if brokers disagree, the highest leader epoch wins, and then the leader's view", () => {
  const reports = (epoch: number, leader: number, isr: readonly number[]): Metadata => ({
    brokers: [1, 2, 3],
    controller: 1,
    partitions: new Map([['a/0', { topic: 'a', partition: 0, epoch, leader, replicas: [1, 2], isr }]]),
  })
  const answers = new Map([
    [3, reports(5, 2, [2])],
    [2, reports(5, 2, [1, 2])],
    [1, reports(4, 1, [1])],
  ])
  expect(mergeViews(answers)?.partitions).toEqual({ 'a-0': { leader: 2, replicas: [1, 2], isr: [1, 2] } })
})

test('a scrape is read for high watermarks and both kinds of loss', () => {
  const exposition = `# TYPE kafka_topic_partition_current_offset gauge
kafka_topic_partition_current_offset{partition="0",topic="orders"} 12
kafka_topic_partition_current_offset{partition="0",topic="__consumer_offsets"} 99
kafka_ha_election_loss_records{topic="audit",partition="0",broker="2"} 4
kafka_ha_truncated_records_total{topic="orders"} 3
`
  expect(readScrape(exposition)).toEqual({
    kind: 'scrape',
    highWatermarks: { 'orders-0': 12 },
    electionLoss: { 'audit-0': { 2: 4 } },
    truncated: { orders: 3 },
  })
})

test("a scrape is read for degraded brokers, and without the canary's topic", () => {
  const exposition = `kafka_ha_broker_degraded{broker="3",reason="isolated"} 1
kafka_ha_truncated_records_total{topic="night-canary"} 3
`
  expect(readScrape(exposition)).toEqual({
    kind: 'scrape',
    highWatermarks: {},
    electionLoss: {},
    truncated: {},
    degraded: { 3: 'isolated' },
  })
})

test('the oracle imports nothing from the exporter', () => {
  const directory = join(import.meta.dirname, '../../../../testbed/nights/oracle')
  const files = readdirSync(directory, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.ts'))
  expect(files.length).toBeGreaterThan(10)
  expect(files.filter((name) => readFileSync(join(directory, name), 'utf8').includes('/src/'))).toEqual([])
})
