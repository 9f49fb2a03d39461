/**
 * Two real clusters with the same topic, group and broker id in one process. A real Prometheus scrapes it as docs/topics/fleet.md
 * says, and a real Alertmanager has the shipped routes. Real producers show which cluster is broken. The tests are the
 * steps of one story, so they run in order.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { parse, stringify } from 'yaml'
import { dashboards } from '../../../dashboards/all.ts'
import type { IncidentListJson } from '../../../src/outputs/report/json.ts'
import { commitOffsets } from '../../../testbed/clients/client.ts'
import { startCluster } from '../../../testbed/cluster.ts'
import { Writers } from '../../../testbed/drills/writers.ts'
import { startMonitoring, type Monitoring } from '../../../testbed/monitoring/monitoring.ts'
import { startWebhook, type Webhook } from '../../../testbed/monitoring/webhook.ts'
import type { Cluster } from '../../../testbed/types.ts'
import { waitUntil } from '../../../testbed/helpers/wait.ts'
import { eventually, startExporter, type ExporterProcess } from '../../support/exporter-process.ts'

type Labels = Readonly<Record<string, string>>
type Name = 'pay' | 'shop'

const KAFKA = '3.9.1'
/** A later alert of an incident may wait 80 s for its notification, after its own delay. */
const DEADLINE_MS = 300_000
/** Longer than a rule interval plus the 15 s after which Alertmanager would notify of a changed urgent alert. */
const AFTER_RELOAD_MS = 25_000

const undos: (() => unknown)[] = []
const writers = { pay: new Writers(), shop: new Writers() }
let pay: Cluster
let shop: Cluster
let exporter: ExporterProcess
let address: string
let monitoring: Monitoring
let webhook: Webhook

async function startSmallCluster(mode: Cluster['mode'], nodes: number): Promise<Cluster> {
  const brokerConfig = { 'offsets.topic.replication.factor': `${nodes}`, 'offsets.topic.num.partitions': '1' }
  const sessionTimeoutMs = 9_000
  const options = { kafka: KAFKA, mode, nodes, coordinators: 1, sessionTimeoutMs, brokerConfig, quickStart: true }
  const cluster = await startCluster(options)
  undos.push(() => cluster.destroy())
  await cluster.createTopic({ name: 'orders', replicaAssignment: '1' })
  await commitOffsets(cluster.bootstrap, 'billing', 'orders', [0])
  return cluster
}

const configFile = (): string => join(pay.directory, 'fleet.yaml')

function entries(ofPay: object = {}): Readonly<Record<Name, object>> {
  const addresses = (servers: Cluster['brokers']): readonly string[] =>
    servers.map(({ host, port }) => `${host}:${port}`)
  return {
    pay: { kafka: { server: pay.bootstrap, ...ofPay }, zookeeper: { server: addresses(pay.zookeepers) } },
    shop: { kafka: { server: shop.bootstrap, controller: addresses(shop.controllers) } },
  }
}

function writeConfig(clusters: object): void {
  const defaults = { state: { directory: pay.directory }, alert: { webhook: `${webhook.url}direct` } }
  writeFileSync(configFile(), stringify({ ...defaults, clusters }))
}

/** Returns the log line with the result. */
async function reload(clusters: object): Promise<string> {
  const results = (): readonly string[] => exporter.log().match(/^.*the configuration was (not )?reloaded.*$/gm) ?? []
  const before = results().length
  writeConfig(clusters)
  process.kill(exporter.pid, 'SIGHUP')
  return eventually(() => results()[before], DEADLINE_MS)
}

/** The scrape jobs of the manual, with the exporter's address in place of the example's. */
function documentedJobs(): readonly object[] {
  const blocks = readFileSync('docs/topics/fleet.md', 'utf8').split(/^```.*$/m)
  const block = blocks.find((text, index) => index % 2 === 1 && text.includes('http_sd_configs')) ?? ''
  return (parse(block.replaceAll(/[\w.-]+:10308/g, address)) as { readonly scrape_configs: object[] }).scrape_configs
}

async function json<T>(url: string): Promise<T> {
  const response = await fetch(url, { signal: AbortSignal.timeout(30_000) })
  if (!response.ok) throw new Error(`${url}: status ${response.status}: ${await response.text()}`)
  return (await response.json()) as T
}

/** A query's values by cluster. The process's own series have the key `process`. */
async function query(expression: string): Promise<Readonly<Record<string, number>>> {
  const url = `${monitoring.prometheus}/api/v1/query?${new URLSearchParams({ query: expression }).toString()}`
  const { data } = await json<{ data: { result: { metric: Labels; value: [number, string] }[] } }>(url)
  return Object.fromEntries(data.result.map(({ metric, value }) => [metric['kafka_cluster'] ?? 'process', +value[1]]))
}

const eventuallyQuery = (expression: string) =>
  expect.poll(() => query(expression), { timeout: DEADLINE_MS, interval: 1_000 })
const nameOf = (labels: Labels): string => `${labels['kafka_cluster'] ?? 'process'} ${labels['alertname']}`

/** The fleet dashboard's verdicts, as it displays them. */
async function dashboardRows(): Promise<Readonly<Record<string, string | undefined>>> {
  interface Table {
    readonly type: string
    readonly targets: readonly [{ readonly expr: string }]
    readonly fieldConfig: { readonly overrides: readonly Override[] }
  }
  interface Override {
    readonly matcher: { readonly options: string }
    readonly properties: readonly { readonly id: string; readonly value: unknown }[]
  }
  const panels = dashboards().get('kafka-ha-fleet.json')?.panels as unknown as readonly Table[]
  const table = panels.find(({ type }) => type === 'table')
  const column = table?.fieldConfig.overrides.find(({ matcher }) => matcher.options === 'Is it serving?')
  const mappings = column?.properties.find(({ id }) => id === 'mappings')?.value
  const [{ options: texts }] = mappings as [{ options: Record<number, { text: string }> }]
  const ranks = Object.entries(await query(table?.targets[0].expr ?? ''))
  return Object.fromEntries(ranks.map(([name, rank]) => [name, texts[rank]?.text]))
}

const notified = (): readonly string[] =>
  webhook.deliveries.map(({ receiver, status, labels }) => `${receiver}: ${nameOf(labels)} ${status}`)
const isNotified = (...texts: readonly string[]): Promise<void> =>
  waitUntil(texts.join(', '), () => texts.every((text) => notified().includes(text)), DEADLINE_MS)

const incidentsOf = async (name: Name) =>
  (await json<IncidentListJson>(`http://${address}/clusters/${name}/api/v1/incidents`)).incidents

/** Everything that a reload must leave alone. */
async function outageAsSeen() {
  const inPrometheus = await json<{ data: { alerts: { labels: Labels; state: string; activeAt: string }[] } }>(
    `${monitoring.prometheus}/api/v1/alerts`,
  )
  const inAlertmanager = await json<{ labels: Labels; startsAt: string }[]>(`${monitoring.alertmanager}/api/v2/alerts`)
  return {
    prometheus: inPrometheus.data.alerts
      .filter(({ state }) => state === 'firing')
      .map(({ labels, activeAt }) => `${nameOf(labels)} since ${activeAt}`)
      .toSorted(),
    alertmanager: inAlertmanager.map(({ labels, startsAt }) => `${nameOf(labels)} since ${startsAt}`).toSorted(),
    incidents: (await incidentsOf('pay')).map(({ id, kind, from, until, gaps }) => ({ id, kind, from, until, gaps })),
    notified: notified(),
  }
}

const writesTo = (name: Name) => writers[name].writes.get('orders/0') ?? []
const acknowledgedTimes = (name: Name): readonly number[] =>
  writesTo(name).flatMap(({ to, error }) => (to === undefined || error !== undefined ? [] : [to]))

beforeAll(async () => {
  pay = await startSmallCluster('zookeeper', 2)
  shop = await startSmallCluster('kraft', 1)
  webhook = await startWebhook()
  undos.push(() => webhook.stop())
  writeConfig(entries())
  exporter = await startExporter([`--config.file=${configFile()}`])
  undos.push(() => exporter.stop())
  address = `127.0.0.1:${/msg=listening .*port=(\d+)/.exec(exporter.log())?.[1]}`
  const options = { directory: pay.directory, exporters: [], jobs: documentedJobs(), webhook: webhook.url }
  const started = await startMonitoring({ ...options, every: '5s' })
  if (started?.alertmanager === undefined) throw new Error('Prometheus and Alertmanager are needed')
  monitoring = started
  undos.push(() => monitoring.stop())
  await writers.pay.start(pay.bootstrap, ['orders/0'], Date.now)
  await writers.shop.start(shop.bootstrap, ['orders/0'], Date.now)
  undos.push(() => Promise.allSettled([writers.pay.stop(), writers.shop.stop()]))
}, 900_000)

afterAll(async () => {
  for (const undo of undos.reverse()) await undo()
})

describe('a ZooKeeper cluster and a KRaft cluster in one process', { timeout: 2 * DEADLINE_MS }, () => {
  let [killingAt, killedAt, shownAt] = [0, 0, 0]
  let outage: Awaited<ReturnType<typeof outageAsSeen>>

  it('are found through /sd, and differ only in kafka_cluster', async () => {
    await eventuallyQuery('count by (kafka_cluster) (up == 1)').toEqual({ process: 1, pay: 1, shop: 1 })
    const lag = 'kafka_consumergroup_lag{consumergroup="billing",topic="orders",partition="0"}'
    await eventuallyQuery(`count by (kafka_cluster) (${lag})`).toEqual({ pay: 1, shop: 1 })
    expect(await query('count(group by (job, instance) (up))')).toEqual({ process: 1 })
    expect(await query('{exported_kafka_cluster!=""}')).toEqual({})
    await expect
      .poll(dashboardRows, { timeout: DEADLINE_MS, interval: 1_000 })
      .toEqual({ pay: 'SERVING', shop: 'SERVING' })
    expect(notified()).toEqual([])
  })

  it('alert only for the cluster whose broker is killed', async () => {
    killingAt = Date.now()
    await pay.act('kill', 'kafka1')
    killedAt = Date.now()
    await eventuallyQuery('kafka_ha_unavailable_partitions > 0').toHaveProperty('pay')
    shownAt = Date.now()
    await isNotified(
      'page: pay KafkaPartitionsLeaderless firing',
      'chat: pay KafkaBrokerDown firing',
      'direct: pay KafkaPartitionsLeaderless firing',
      'direct: pay KafkaBrokerDown firing',
    )
    const page = webhook.deliveries.find(({ receiver }) => receiver === 'page')
    expect(page?.annotations['description']).toMatch(
      /^pay: .*Partition orders-0 has no leader\..*To do: .*start broker 1\b/i,
    )
    expect(await dashboardRows()).toEqual({ pay: 'NO TOPIC WRITABLE', shop: 'SERVING' })
    outage = await outageAsSeen()
    expect(outage.incidents).toMatchObject([{ kind: 'outage', until: null }])
    expect(outage.prometheus.map((alert) => alert.split(' since')[0])).toEqual([
      'pay KafkaBrokerDown',
      'pay KafkaPartitionsLeaderless',
    ])
  })

  it.each([
    ['an unchanged file', {}, /was reloaded(?!.*changed=pay)/],
    ['a changed setting of the broken cluster', { 'client-id': 'reloaded' }, /was reloaded.*changed=pay/],
    ['an invalid file', { 'client-di': 'typo' }, /was not reloaded/],
  ])('keep their alerts and the incident through a reload of %s', async (_, ofPay, result) => {
    expect(await reload(entries(ofPay))).toMatch(result)
    await sleep(AFTER_RELOAD_MS)
    expect(await outageAsSeen()).toEqual(outage)
    // The rules would bridge a gap, so this shows that the exporter itself kept counting.
    const lasted = 'kafka_ha_trouble_seconds{trouble="leaderless"}'
    expect(await query(`resets(${lasted}[10m])`)).toEqual({ pay: 0, shop: 0 })
    expect(await query('min_over_time(kafka_ha_alert_state{alertname="KafkaPartitionsLeaderless"}[30s])')).toEqual({
      pay: 2,
      shop: 0,
    })
  })

  it('report the failed reload for the process, until a reload succeeds', async () => {
    const warning = 'ALERTS{alertname="KafkaHaConfigReloadFailed"}'
    await eventuallyQuery(warning).toEqual({ process: 1 })
    expect(await reload(entries())).toMatch(/was reloaded/)
    await eventuallyQuery(warning).toEqual({})
  })

  it('resolve the outage once, and agree with the producers', async () => {
    const restartedAt = Date.now()
    await pay.act('start', 'kafka1')
    await eventuallyQuery('kafka_ha_unavailable_partitions').toEqual({ pay: 0, shop: 0 })
    const recoveredAt = Date.now()
    await isNotified('page: pay KafkaPartitionsLeaderless resolved')
    await waitUntil('a write to pay', () => acknowledgedTimes('pay').some((at) => at > restartedAt), DEADLINE_MS)

    const whileDown = writesTo('pay').filter(({ from, to = Infinity }) => from > killedAt && to < restartedAt)
    expect(whileDown.filter(({ error }) => error === undefined)).toEqual([])
    const incidents = await incidentsOf('pay')
    expect(incidents.map(({ id }) => id)).toEqual(outage.incidents.map(({ id }) => id))
    const reportedS = incidents[0]?.topics.find(({ topic }) => topic === 'orders')?.unwritableSeconds ?? 0
    expect(reportedS).toBeGreaterThanOrEqual(Math.floor((restartedAt - shownAt) / 1_000))
    // The exporter may count the outage from the broker's last response before the kill.
    expect(reportedS).toBeLessThan((recoveredAt - killingAt) / 1_000 + 5)

    const duringOutage = acknowledgedTimes('shop').filter((at) => at > killedAt && at < restartedAt)
    expect(duringOutage).not.toEqual([])
    expect(writesTo('shop').filter(({ error }) => error !== undefined)).toEqual([])
    expect(await incidentsOf('shop')).toEqual([])
    expect(notified().filter((text) => !text.includes(': pay '))).toEqual([])
    expect(await query('count_over_time(ALERTS{kafka_cluster="shop",alertstate="firing"}[1h])')).toEqual({})
  })

  it('raise no alert for a removed cluster, and one warning and a page if the process dies', async () => {
    expect(await reload({ pay: entries().pay })).toMatch(/was reloaded.*removed=shop/)
    await eventuallyQuery('present_over_time(kafka_ha_cluster_configured[35s])').toEqual({ pay: 1 })
    expect(Object.keys(await dashboardRows())).toEqual(['pay'])
    expect(notified().filter((text) => text.includes(': shop '))).toEqual([])

    // Prometheus may not have read /sd again, in which case it keeps the target of the removed cluster.
    await exporter.kill()
    await isNotified('chat: process KafkaHaExporterDown firing')
    expect(await query('ALERTS{alertname="KafkaHaExporterDown"}')).toEqual({ process: 1 })
    // This alert becomes pending only 2 minutes after the last sample.
    await eventuallyQuery('ALERTS{alertname="KafkaHaNoExporter",kafka_cluster="pay"}').toEqual({ pay: 1 })
    expect(await dashboardRows()).toEqual({ pay: 'NO EXPORTER', shop: 'NO EXPORTER' })
    await isNotified('page: pay KafkaHaNoExporter firing')
  })
})
