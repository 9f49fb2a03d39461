/**
 * A user's alert on `kafka_consumergroup_lag_sum`, in a real Prometheus, must keep firing while a real cluster fails
 * over. The tests are the steps of one story, so they run in order.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { holdMs } from '../../../src/engine/subjects/held/age.ts'
import { offsetsTopic } from '../../../src/model/facts/groups.ts'
import { commitOffsets } from '../../../testbed/clients/client.ts'
import { startCluster } from '../../../testbed/cluster.ts'
import { Exporter } from '../../../testbed/exporter/exporter.ts'
import { series } from '../../../testbed/scenes/exposition.ts'
import { startMonitoring, type Monitoring } from '../../../testbed/monitoring/monitoring.ts'
import type { Cluster } from '../../../testbed/types.ts'
import { startExporter } from '../../support/exporter-process.ts'
import { DEADLINE_MS, patiently } from './deadline.ts'

const [group, topic] = ['billing', 'orders']
const ends = [100, 200, 300]
const commits = [10, 20, 30]
const lagSum = `kafka_consumergroup_lag_sum{consumergroup="${group}"}`
const firing = 'ALERTS{alertname="Lagging",alertstate="firing"}'
/** The lag is 540. It falls below the limit if the sum loses any partition. */
const rule = { alert: 'Lagging', expr: `${lagSum} > 500`, for: '2m' }
const stepMs = 900_000

let cluster: Cluster
let monitoring: Monitoring
/** Unix seconds. */
let firingSince: number
const undos: (() => Promise<unknown>)[] = []

interface Series {
  readonly metric: Readonly<Record<string, string>>
  readonly value?: readonly [number, string]
  readonly values?: readonly (readonly [number, string])[]
}

async function prometheus(path: string, parameters: Record<string, string>): Promise<readonly Series[]> {
  const response = await fetch(`${monitoring.prometheus}/api/v1/${path}?${new URLSearchParams(parameters).toString()}`)
  return ((await response.json()) as { data: { result: Series[] } }).data.result
}

/** The current values, in the order of their partitions. */
async function valuesOf(query: string): Promise<readonly number[]> {
  const found = await prometheus('query', { query })
  const partitionOf = ({ metric }: Series): number => Number(metric['partition'])
  return found.toSorted((a, b) => partitionOf(a) - partitionOf(b)).map(({ value }) => Number(value?.[1]))
}

/** Checks every second since the alert began to fire. Prometheus marks a series as stale in the first scrape that lacks it. */
async function expectNoGap(): Promise<void> {
  await sleep(3_000)
  const end = Math.floor(Date.now() / 1_000) - 1
  const expected = {
    [firing]: 1,
    [lagSum]: 540,
    [`kafka_consumergroup_current_offset_sum{consumergroup="${group}"}`]: 60,
    [`kafka_consumergroup_members{consumergroup="${group}"}`]: 0,
    [`sum(kafka_consumergroup_lag{consumergroup="${group}"})`]: 540,
    [`sum(kafka_consumergroup_current_offset{consumergroup="${group}"})`]: 60,
    [`sum(kafka_topic_partition_current_offset{topic="${topic}"})`]: 600,
    [`count(kafka_topic_partition_oldest_offset{topic="${topic}"})`]: 3,
  }
  for (const [query, value] of Object.entries(expected)) {
    const [found] = await prometheus('query_range', { query, start: `${firingSince}`, end: `${end}`, step: '1' })
    const rightSeconds = found?.values?.filter(([, sample]) => Number(sample) === value).length ?? 0
    expect.soft(end - firingSince + 1 - rightSeconds, `seconds in which ${query} was not ${value}`).toBe(0)
  }
}

async function leaderOf(name: string, partition: number): Promise<number | undefined> {
  const [leader] = await valuesOf(`kafka_topic_partition_leader{topic="${name}",partition="${partition}"}`)
  return leader
}

async function start(broker: number): Promise<void> {
  await cluster.act('start', `kafka${broker}`)
  await expect.poll(() => valuesOf(`kafka_ha_broker_registered{broker="${broker}"}`), patiently).toEqual([1])
  await expect.poll(() => valuesOf('kafka_ha_under_replicated_partitions'), patiently).toEqual([0])
  await expect.poll(() => valuesOf('kafka_ha_unavailable_partitions'), patiently).toEqual([0])
}

async function killLeaderOf(name: string, partition: number): Promise<void> {
  const broker = (await leaderOf(name, partition)) ?? expect.fail('no leader')
  await cluster.act('kill', `kafka${broker}`)
  const hasMoved = async (): Promise<boolean> => ![broker, -1, undefined].includes(await leaderOf(name, partition))
  await expect.poll(hasMoved, patiently).toBe(true)
  await start(broker)
}

/** The columns of `kafka-consumer-groups --describe`, in the order of the partitions. */
async function describeGroup(): Promise<Readonly<Record<'committed' | 'end' | 'lag', readonly number[]>>> {
  const args = ['--bootstrap-server', cluster.bootstrap.join(), '--describe', '--group', group]
  const { stdout } = await cluster.tool('org.apache.kafka.tools.consumer.group.ConsumerGroupCommand', args, 60_000)
  const rows = stdout
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter(([first]) => first === group)
    .toSorted((a, b) => Number(a[2]) - Number(b[2]))
  const column = (index: number): readonly number[] => rows.map((row) => Number(row[index]))
  return { committed: column(3), end: column(4), lag: column(5) }
}

/** What a new exporter gives to a scrape that arrives as soon as its port is open. */
async function firstScrape() {
  const running = cluster.bootstrap.filter((_, i) => cluster.isRunning(`kafka${i + 1}`))
  const exporter = await Exporter.launch([`--kafka.server=${running[0]}`])
  let text = ''
  await exporter.waitUntilReady(async () => (text = await exporter.text('/metrics', DEADLINE_MS)), DEADLINE_MS, 10)
  await exporter.stop()
  const valueOf = (family: string) => Object.values(series(text, family) ?? {})[0]
  return {
    sum: valueOf('kafka_consumergroup_lag_sum'),
    incomplete: valueOf('kafka_ha_consumergroup_lag_sum_incomplete'),
  }
}

beforeAll(async () => {
  const brokerConfig = { 'offsets.topic.replication.factor': '3', 'offsets.topic.num.partitions': '1' }
  cluster = await startCluster({ kafka: '3.9.1', sessionTimeoutMs: 6_000, quickStart: true, brokerConfig })
  undos.push(() => cluster.destroy())
  // Partition 0 goes offline without brokers 1 and 2.
  await cluster.createTopic({ name: topic, replicaAssignment: '1:2,2:3,3:1' })
  for (const [partition, count] of ends.entries()) await cluster.produce(topic, partition, count)
  await commitOffsets(cluster.bootstrap, group, topic, commits)

  const exporter = await startExporter([`--kafka.server=${cluster.bootstrap.join()}`])
  undos.push(() => exporter.stop())
  const address = `127.0.0.1:${/msg=listening .*port=(\d+)/.exec(exporter.log())?.[1]}`
  const ruleFile = join(cluster.directory, 'lag.rules.yaml')
  writeFileSync(ruleFile, JSON.stringify({ groups: [{ name: 'lag', rules: [rule] }] }))
  monitoring =
    (await startMonitoring({ directory: cluster.directory, exporters: [address], ruleFile })) ??
    expect.fail('Prometheus is needed')
  undos.push(() => monitoring.stop())
  await vi.waitFor(async () => expect(await valuesOf(firing)).toEqual([1]), { ...patiently, timeout: 2 * DEADLINE_MS })
  firingSince = Math.ceil(Date.now() / 1_000)
}, stepMs)

afterAll(async () => {
  for (const undo of undos.toReversed()) await undo()
})

describe('a firing alert on the lag sum keeps firing', { timeout: stepMs }, () => {
  it('through a restart of the exporter', async () => {
    expect(await firstScrape()).toEqual({ sum: 540 })
  })

  it('through a rolling restart', async () => {
    for (const broker of [1, 2, 3]) {
      await cluster.act('stop', `kafka${broker}`)
      await expect.poll(() => valuesOf(`kafka_ha_broker_registered{broker="${broker}"}`), patiently).toEqual([0])
      await start(broker)
    }
    await expectNoGap()
  })

  it('through a kill of the coordinator', async () => {
    await killLeaderOf(offsetsTopic, 0)
    await expectNoGap()
  })

  it('through a kill of a leader that is not the coordinator', async () => {
    const coordinator = await leaderOf(offsetsTopic, 0)
    const leaders = await valuesOf(`kafka_topic_partition_leader{topic="${topic}"}`)
    const partition = leaders.findIndex((leader) => leader !== coordinator)
    expect(partition).toBeGreaterThanOrEqual(0)
    await killLeaderOf(topic, partition)
    await expectNoGap()
  })

  it('while a partition is offline for minutes, with the values of Kafka’s tools', async () => {
    await cluster.act('stop', 'kafka1')
    await cluster.act('kill', 'kafka2')
    await expect.poll(() => leaderOf(topic, 0), patiently).toBe(-1)
    await sleep(holdMs + 5_000)
    const held = {
      committed: await valuesOf(`kafka_consumergroup_current_offset{consumergroup="${group}"}`),
      end: await valuesOf(`kafka_topic_partition_current_offset{topic="${topic}"}`),
      lag: await valuesOf(`kafka_consumergroup_lag{consumergroup="${group}"}`),
    }
    const ages = `kafka_ha_topic_held_age_seconds{topic="${topic}"} or kafka_ha_consumergroup_held_age_seconds`
    expect.soft(await valuesOf(`(${ages}) > ${holdMs / 1_000}`)).toHaveLength(2)

    expect.soft(await firstScrape()).toEqual({ sum: 450, incomplete: 1 })

    // Kafka's tool cannot read the end offset of an offline partition, so it runs once the leader is back.
    await Promise.all([start(1), start(2)])
    expect.soft(held).toEqual(await describeGroup())
    await expect.poll(() => valuesOf(ages), patiently).toEqual([])
    await expectNoGap()
  })

  it('with a dead leader and no quorum', async () => {
    const broker = (await leaderOf(topic, 0)) ?? expect.fail('no leader')
    for (const unit of ['zk1', 'zk2', `kafka${broker}`] as const) await cluster.act('kill', unit)
    await sleep(holdMs + 5_000)
    await expectNoGap()
  })
})
