import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { startCluster } from '../../../testbed/cluster.ts'
import type { Cluster } from '../../../testbed/types.ts'
import { startExporter, type ExporterProcess } from '../../support/exporter-process.ts'
import { series, value } from '../../../testbed/scenes/exposition.ts'
import { patiently } from './deadline.ts'

/** Topic configs and ACL metrics on real brokers. The cases share one cluster and use separate topics. */
describe.each(['2.6.0', '4.4.0'])('configs on Kafka %s', (kafka) => {
  let cluster: Cluster
  let exporter: ExporterProcess
  beforeAll(async () => {
    cluster = await startCluster({ kafka, nodes: 1 })
    exporter = await startExporter([`--kafka.server=${cluster.bootstrap.join()}`])
  })
  afterAll(async () => {
    await exporter.stop()
    await cluster.destroy()
  })

  const shows = (check: (exposition: string) => void): Promise<void> =>
    vi.waitFor(async () => check(await exporter.metrics()), patiently)

  it('min ISR above the replication factor counts as under min ISR only if Kafka rejects the write', async () => {
    const name = 'greedy'
    await cluster.createTopic({ name, partitions: 1, replicationFactor: 1, config: { 'min.insync.replicas': '2' } })
    const taken = await cluster.produce(name, 0, 1).then(
      () => true,
      () => false,
    )
    expect(taken).toBe(kafka !== '2.6.0')
    await shows((exposition) => {
      expect(series(exposition, 'kafka_ha_topic_min_insync_replicas')).toMatchObject({ [`topic=${name}`]: 2 })
      expect(value(exposition, 'kafka_ha_under_min_isr_partitions')).toBe(taken ? 0 : 1)
      const margin = series(exposition, 'kafka_ha_broker_failure_margin')?.['guarantee=acks_all,scope=all']
      expect(margin).toBe(taken ? 0 : -1)
    })
  })

  it('no topic is reported as hidden without an authorizer', async () => {
    await shows((exposition) => {
      expect(series(exposition, 'kafka_ha_access_denied')?.['resource=topic,operation=describe']).toBe(0)
    })
  })
})
