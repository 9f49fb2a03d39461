/**
 * Upgrades from each earlier release and back, on a real cluster. The settings, the state file and the release's rules in
 * a real Prometheus stay the same throughout. The tests are the steps of one story, and run in order.
 */
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startCluster } from '../../../testbed/cluster.ts'
import { BUILT, commandOf, Exporter, mainOf } from '../../../testbed/exporter/exporter.ts'
import { activeAlerts, seriesOf } from '../../../testbed/monitoring/alerts.ts'
import { startMonitoring, type Monitoring } from '../../../testbed/monitoring/monitoring.ts'
import { startWebhook, type Webhook } from '../../../testbed/monitoring/webhook.ts'
import { freePorts } from '../../../testbed/helpers/ports.ts'
import { buildRelease } from '../../../testbed/exporter/releases.ts'
import { createTestTopic } from '../../../testbed/clients/test-topic.ts'
import type { Cluster } from '../../../testbed/types.ts'

const OFFLINE = 'KafkaPartitionsLeaderless'
const soon = { timeout: 100_000, interval: 500 }
const timeout = 300_000

/** A machine that has run one release. */
class Site {
  exporter!: Exporter
  monitoring: Monitoring | undefined
  /** Receives Alertmanager's notifications, and the direct alerts under the name `direct`. */
  webhook!: Webhook
  readonly #commit: string
  #checkout = ''
  #port = 0

  constructor(commit: string) {
    this.#commit = commit
  }

  async install(): Promise<void> {
    this.#checkout = buildRelease(this.#commit, cluster.directory)
    this.#port = (await freePorts(1))[0] ?? 0
    this.webhook = await startWebhook()
    await this.#launch(mainOf(this.#checkout))
    this.monitoring = await startMonitoring({
      directory: this.#checkout,
      exporters: [`127.0.0.1:${this.#port}`],
      ruleFile: join(this.#checkout, 'alerts/kafka-ha.rules.yaml'),
      webhook: this.webhook.url,
    })
  }

  /** Resolves when Prometheus has scraped the other build for five seconds. */
  async switchTo(build: 'old' | 'new'): Promise<void> {
    expect(await this.exporter.stop()).toBe(0)
    await this.#launch(build === 'old' ? mainOf(this.#checkout) : BUILT)
    const info = `kafka_ha_exporter_build_info{revision${build === 'old' ? '=' : '!='}"${this.#commit}"}`
    await expect.poll(() => seriesOf(this.#prometheus, `count_over_time(${info}[5s]) >= 5`), soon).toBe(1)
    expect(await this.exporter.text('/metrics')).toContain('kafka_ha_state_file_up 1')
  }

  level = async () => ((await this.exporter.json('/api/v1/status')) as { level: string }).level

  firing = async () =>
    (await activeAlerts(this.#prometheus)).filter(({ state }) => state === 'firing').map((a) => a.labels['alertname'])

  incidents = async () => {
    const { incidents } = (await this.exporter.json('/api/v1/incidents')) as { incidents: Record<string, unknown>[] }
    return incidents.map(({ id, from, until }) => ({ id, from, until }))
  }

  /** Each metric name about Kafka, with its label names. A process has a counter of errors only after an error. */
  metrics = async () => {
    const lines = (await this.exporter.text('/metrics')).match(/^kafka_(?!ha_source_errors_total).*(?= )/gm) ?? []
    return [...new Set(lines.map((line) => line.replaceAll(/="(?:[^"\\]|\\.)*"/g, '')))]
  }

  /** The receivers that were told that the offline partitions have this status. */
  told(status: string): ReadonlySet<string> {
    const matching = this.webhook.deliveries.filter((d) => d.labels['alertname'] === OFFLINE && d.status === status)
    return new Set(matching.map(({ receiver }) => receiver))
  }

  get #prometheus(): string {
    if (this.monitoring === undefined) throw new Error('Prometheus is not installed')
    return this.monitoring.prometheus
  }

  async #launch(main: string): Promise<void> {
    const flags = [
      ...cluster.bootstrap.map((server) => `--kafka.server=${server}`),
      ...cluster.zookeepers.map(({ host, port }) => `--zookeeper.server=${host}:${port}`),
      `--state.file=${join(this.#checkout, 'state.json')}`,
      `--alert.webhook=${this.webhook.url}direct`,
    ]
    this.exporter = await Exporter.launch(flags, { command: commandOf(main), port: this.#port })
    await this.exporter.waitUntilReady(async () => (await this.level()) !== 'unknown', soon.timeout)
  }
}

let cluster: Cluster
const sites = [new Site('32626c8'), new Site('9b366c2'), new Site('9e6f335')]
const onEachSite = (play: (site: Site) => Promise<void>) => Promise.all(sites.map(play))

beforeAll(async () => {
  cluster = await startCluster({ kafka: '3.9.1', sessionTimeoutMs: 9_000, quickStart: true })
  await createTestTopic(cluster)
  await onEachSite((site) => site.install())
})

afterAll(async () => {
  // After a failed set-up, a site lacks some of its parts.
  await Promise.allSettled(
    sites.map(async ({ exporter, monitoring, webhook }) => {
      webhook.stop()
      await Promise.all([exporter.stop(), monitoring?.stop()])
    }),
  )
  await cluster.destroy()
})

test('a healthy cluster keeps its metrics and its turn, and nobody is notified', { timeout }, () =>
  onEachSite(async (site) => {
    const mayStop = async (...args: string[]) => (await site.exporter.command(['may-stop', ...args])).code
    await expect.poll(() => mayStop('2', '--ask'), soon).toBe(0)
    const metrics = await site.metrics()
    expect(metrics).toContain('kafka_topic_partition_leader{topic,partition}')
    expect(await mayStop('1', '--holder=upgrade')).toBe(0)

    for (const build of ['new', 'old'] as const) {
      await site.switchTo(build)
      await expect.poll(site.metrics, soon).toEqual(expect.arrayContaining(metrics))
      expect(await mayStop('2', '--ask')).toBe(1)
    }
    expect(await mayStop('1', '--release', '--holder=upgrade')).toBe(0)
    await expect.poll(() => mayStop('2', '--ask'), soon).toBe(0)
    expect(site.webhook.deliveries).toEqual([])
  }),
)

test('an outage keeps its incident and its alert', { timeout }, async () => {
  await Promise.all([cluster.act('kill', 'kafka1'), cluster.act('kill', 'kafka2')])
  await onEachSite(async (site) => {
    await expect.poll(() => site.told('firing'), soon).toEqual(new Set(['direct', 'page']))
    const incidents = await site.incidents()
    expect(incidents[0]).toMatchObject({ until: null })

    for (const build of ['new', 'old', 'new'] as const) {
      await site.switchTo(build)
      expect(await site.level()).toBe('critical')
      expect(await site.firing()).toContain(OFFLINE)
      expect(await site.incidents()).toEqual(incidents)
    }
    expect(site.told('resolved')).toEqual(new Set())
  })
})

test('the new release resolves the alert of the old one, which then reads the incident', { timeout }, async () => {
  await Promise.all([cluster.act('start', 'kafka1'), cluster.act('start', 'kafka2')])
  await onEachSite(async (site) => {
    await expect.poll(site.level, soon).toBe('ok')
    await expect.poll(site.firing, soon).not.toContain(OFFLINE)
    await expect.poll(() => site.told('resolved'), soon).toContain('direct')
    await expect.poll(async () => (await site.incidents())[0]?.until, soon).toBeTruthy()
    const incidents = await site.incidents()

    await site.switchTo('old')
    expect(await site.level()).toBe('ok')
    expect(await site.incidents()).toEqual(incidents)
  })
})
