import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { startCluster } from '../../../testbed/cluster.ts'
import type { Cluster } from '../../../testbed/types.ts'
import { eventually, startExporter, type ExporterProcess } from '../../support/exporter-process.ts'
import { series, value } from '../../../testbed/scenes/exposition.ts'
import { DEADLINE_MS } from './deadline.ts'

const address = ({ host, port }: { readonly host: string; readonly port: number }): string => `${host}:${port}`
const quorum = (exposition: string, family: string) =>
  series(exposition, `kafka_ha_quorum_${family}`)?.['kind=zookeeper']

/** With `leaderServes=no` the leader accepts no clients, and responds to four-letter words that it is not serving. */
describe('Kafka 3.9.1 with ZooKeeper, leaderServes=no, and a broker given as a ZooKeeper server', () => {
  let cluster: Cluster
  let exporter: ExporterProcess
  let broker: string
  beforeAll(async () => {
    cluster = await startCluster({ kafka: '3.9.1', sessionTimeoutMs: 6_000 })
    // Set this after the start, because the testbed waits until every server serves clients.
    for (const unit of ['zk1', 'zk2', 'zk3'] as const) {
      appendFileSync(join(cluster.directory, unit, 'zoo.cfg'), '\nleaderServes=no\n')
      await cluster.act('stop', unit)
      await cluster.act('start', unit)
    }
    broker = cluster.bootstrap[0] ?? ''
    exporter = await startExporter([
      `--kafka.server=${cluster.bootstrap.join(',')}`,
      `--zookeeper.server=${[...cluster.zookeepers.map(address), broker].join(',')}`,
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

  it('the quorum is available with a margin, and the leader is inferred from its followers', async () => {
    const seen: (number | undefined)[] = []
    const exposition = await once((text) => {
      seen.push(quorum(text, 'available'))
      return quorum(text, 'available') === 1 && quorum(text, 'failure_margin') !== undefined
    })
    expect(seen).not.toContain(0)
    expect(quorum(exposition, 'available')).toBe(1)
    expect(quorum(exposition, 'failure_margin')).toBe(1)
    expect(quorum(exposition, 'serving_voters')).toBe(3)
    // The leader does not report its id, but -1 would claim that there is no leader.
    expect(quorum(exposition, 'leader_id')).not.toBe(-1)
    expect(value(exposition, 'kafka_ha_controller_up')).toBe(1)
  })

  it("the broker's port is logged as a wrong address, and not counted as a voter", async () => {
    expect(quorum(await exporter.metrics(), 'configured_voters')).toBe(3)
    const line = await eventually(
      () => /.*ZooKeeper server does not answer.*detail=.*Kafka.*client port.*/.exec(exporter.log())?.[0],
    )
    expect(line).toContain(`address=${broker}`)
    expect(line).toContain('reason=protocol')
  })

  it('killing two servers loses the quorum, with a margin of -1', async () => {
    await Promise.all([cluster.act('kill', 'zk1'), cluster.act('kill', 'zk2')])
    const exposition = await once((text) => quorum(text, 'available') === 0)
    expect(quorum(exposition, 'failure_margin')).toBe(-1)
    expect(quorum(exposition, 'leader_id')).toBe(-1)
  })
})
