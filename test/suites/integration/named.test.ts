import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { startCluster } from '../../../testbed/cluster.ts'
import type { Cluster, Unit } from '../../../testbed/types.ts'
import { eventually, startExporter, type ExporterProcess } from '../../support/exporter-process.ts'
import { series, value } from '../../../testbed/scenes/exposition.ts'
import { DEADLINE_MS } from './deadline.ts'

const address = ({ host, port }: { readonly host: string; readonly port: number }): string => `${host}:${port}`
const up = 'kafka_ha_controller_up'

/**
 * Failures that Kafka's own counts hide: a controller that elects no leaders, and an offline partition of a filtered
 * topic.
 */
describe('Kafka 3.9.1 with ZooKeeper', () => {
  let cluster: Cluster
  let exporter: ExporterProcess
  beforeAll(async () => {
    cluster = await startCluster({ kafka: '3.9.1', sessionTimeoutMs: 6_000 })
    await cluster.createTopic({ name: 't', replicaAssignment: '1:2:3,2:3:1,3:1:2' })
    await cluster.createTopic({ name: '__consumer_offsets', replicaAssignment: '1,2,3' })
    exporter = await startExporter([
      `--kafka.server=${cluster.bootstrap.join(',')}`,
      `--zookeeper.server=${cluster.zookeepers.map(address).join(',')}`,
      '--topic.exclude=^_',
    ])
  })
  afterAll(async () => {
    await exporter.stop()
    await cluster.destroy()
  })

  /** Returns the first exposition that meets the condition. */
  const once = (holds: (exposition: string) => boolean): Promise<string> =>
    eventually(async () => {
      const exposition = await exporter.metrics()
      return holds(exposition) ? exposition : undefined
    }, DEADLINE_MS)
  const zookeeper = async (...command: readonly string[]): Promise<void> => {
    const [first] = cluster.zookeepers
    const server = first === undefined ? '' : address(first)
    const { code, stderr } = await cluster.tool('org.apache.zookeeper.ZooKeeperMain', ['-server', server, ...command])
    if (code !== 0) throw new Error(stderr)
  }

  it('detects a stalled controller after /controller was overwritten, and the recovery after its deletion', async () => {
    const exposition = await once(
      (text) => value(text, 'kafka_ha_controller_id') !== undefined && value(text, up) === 1,
    )
    const controller = value(exposition, 'kafka_ha_controller_id') ?? 0
    const [other = 0, third = 0] = [1, 2, 3].filter((id) => id !== controller)
    await zookeeper('set', '/controller', `{"version":1,"brokerid":${other},"timestamp":"1"}`)
    await cluster.act('kill', `kafka${third}` as Unit)

    const stalled = await once((text) => value(text, up) === 0)
    const margin = 'kafka_ha_broker_failure_margin'
    expect(series(stalled, margin)).toMatchObject({ 'guarantee=leader,scope=redundant': 0 })
    expect(series(stalled, 'kafka_ha_source_disagreements')).toMatchObject({ 'kind=controller': 1 })

    await zookeeper('delete', '/controller')
    const elected = await once((text) => value(text, up) === 1 && value(text, 'kafka_ha_leaderless_partitions') === 1)

    // Partitions with another replica fail over. The offline partition is reported although the topic filter excludes it.
    const unhealthy = Object.keys(series(elected, 'kafka_ha_partition_unhealthy_since_timestamp_seconds') ?? {})
    expect(unhealthy).toEqual([`topic=__consumer_offsets,partition=${third - 1},state=leaderless`])
    expect(series(elected, 'kafka_ha_series_omitted')).toMatchObject({
      'family=kafka_ha_partition_unhealthy_since_timestamp_seconds': 0,
    })
    expect(series(elected, 'kafka_ha_config_risk')).toMatchObject({
      'scope=topic,name=__consumer_offsets,risk=internal_topic_rf_one': 1,
    })
    expect(series(elected, 'kafka_topic_partitions')).toEqual({ 'topic=t': 3 })
  })
})
