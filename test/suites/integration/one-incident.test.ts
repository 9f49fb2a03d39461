/** The guide's route in an Alertmanager that groups by `alertname`, with real Kafka, Prometheus and the plain rules. */
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { stringify } from 'yaml'
import { createTestTopic } from '../../../testbed/clients/test-topic.ts'
import { startCluster } from '../../../testbed/cluster.ts'
import { startApplications } from '../../../testbed/demo/applications.ts'
import { flagsOf } from '../../../testbed/exporter/exporter-flags.ts'
import { Exporter } from '../../../testbed/exporter/exporter.ts'
import { waitUntil } from '../../../testbed/helpers/wait.ts'
import { seriesOf } from '../../../testbed/monitoring/alerts.ts'
import { startMonitoring } from '../../../testbed/monitoring/monitoring.ts'
import { messageOf, openingsOf } from '../../../testbed/monitoring/message.ts'
import { redirected, startReceivers } from '../../../testbed/monitoring/receivers.ts'
import { DEFAULT_VERSIONS } from '../../../testbed/servers/distribution.ts'
import { outageRoute } from '../docs/outage-route.ts'

const RULES = join(import.meta.dirname, '../../../alerts/kafka-ha.rules.yaml')
const STAGE_DEADLINE_MS = 360_000
const KILLED = ['kafka1', 'kafka2'] as const
const brokerConfig = {
  'min.insync.replicas': '2',
  'offsets.topic.replication.factor': '3',
  'offsets.topic.num.partitions': '3',
}

/** The receiver `control` gets what the pager would get without the guide's route. */
function routingTo(url: string): string {
  const matchers = ['severity="critical"']
  const routes = [{ matchers, receiver: 'control', continue: true }, outageRoute(), { matchers, receiver: 'page' }]
  const pager = (name: string) => redirected({ name, pagerduty_configs: [{ routing_key: 'test' }] }, url)
  return stringify({
    route: { receiver: 'chat', group_by: ['alertname'], routes },
    receivers: [{ name: 'chat' }, pager('page'), pager('control')],
  })
}

// Combined KRaft nodes lose their quorum too, so this outage fires alerts of two components.
it(
  'two of three brokers killed open one incident, and their start closes it',
  { timeout: 3 * STAGE_DEADLINE_MS },
  async ({ annotate }) => {
    const cluster = await startCluster({ kafka: DEFAULT_VERSIONS.kraft, brokerConfig, quickStart: true })
    onTestFinished(() => cluster.destroy())
    const { directory } = cluster
    await createTestTopic(cluster)
    await startApplications(cluster)
    const receivers = await startReceivers()
    onTestFinished(() => receivers.stop())
    const flags = [
      ...flagsOf(cluster, { stateFile: join(directory, 'state.json') }),
      '--kafka.labels=kafka_cluster=shop',
    ]
    const exporters = [new URL((await Exporter.launch(flags, { ledger: directory })).url).host]
    const routing = routingTo(receivers.url)
    const { prometheus } =
      (await startMonitoring({ directory, exporters, routing, ruleFile: RULES, every: '15s' })) ??
      expect.fail('Prometheus is not installed')
    const isWatched = async () => (await seriesOf(prometheus, 'kafka_ha_consumergroup_state')) > 0
    await waitUntil('the first scrape', isWatched, STAGE_DEADLINE_MS, 1_000)
    const messagesTo = (name: string) => receivers.received.map(messageOf).filter(({ receiver }) => receiver === name)
    const alertsSentTo = (name: string) =>
      new Set(messagesTo(name).flatMap(({ firing }) => firing.map(({ alertname }) => alertname)))

    await Promise.all(KILLED.map((unit) => cluster.act('kill', unit)))
    await waitUntil('a second notification', () => messagesTo('page').length > 1, STAGE_DEADLINE_MS)
    await Promise.all(KILLED.map((unit) => cluster.act('start', unit)))
    await waitUntil('the incident to close', () => messagesTo('page').at(-1)?.firing.length === 0, STAGE_DEADLINE_MS)

    const [withRoute, without] = ['page', 'control'].map((name) => openingsOf(messagesTo(name)).length)
    await annotate(`incidents: ${withRoute} with the route, ${without} without`)
    expect(withRoute).toBe(1)
    expect(without).toBeGreaterThan(1)
    expect([...alertsSentTo('page')]).toEqual(expect.arrayContaining([...alertsSentTo('control')]))
  },
)
