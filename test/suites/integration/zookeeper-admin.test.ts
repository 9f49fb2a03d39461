import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { parseExposition } from '../../../testbed/drills/exposition.ts'
import { startEnsemble, type Ensemble } from '../../../testbed/servers/ensemble.ts'
import { eventually, startExporter, type ExporterProcess } from '../../support/exporter-process.ts'
import { ZookeeperWriter } from '../../support/zookeeper-writer.ts'
import { DEADLINE_MS } from './deadline.ts'

const sessionMs = 6_000
/** The tolerance for the predicted session expiry; see docs/topics/quorum.md. */
const maxErrorMs = 2_000

/** Kafka 2.6.0 ships ZooKeeper 3.5.8. */
describe('a real ensemble that allows only ruok, read through its AdminServers', () => {
  let ensemble: Ensemble
  let exporter: ExporterProcess

  beforeAll(async () => {
    ensemble = await startEnsemble({
      kafka: '2.6.0',
      servers: 3,
      configOf: () => ({ 'admin.enableServer': 'true', '4lw.commands.whitelist': 'ruok' }),
    })
    const { nodes } = ensemble
    for (const { host, adminPort } of nodes) {
      const serves = async (): Promise<boolean> => {
        const response = await fetch(`http://${host}:${adminPort}/commands/srvr`)
        return ((await response.json()) as { error: unknown }).error === null
      }
      await eventually(async () => ((await serves().catch(() => false)) ? true : undefined), DEADLINE_MS)
    }
    const setup = await ZookeeperWriter.open(server(0))
    for (const path of ['/brokers', '/brokers/ids', '/brokers/topics', '/admin', '/admin/delete_topics']) {
      await setup.create(path)
    }
    await setup.close()
    exporter = await startExporter([
      '--kafka.server=127.0.0.1:1',
      ...nodes.flatMap(({ host, clientPort, adminPort }) => [
        `--zookeeper.server=${host}:${clientPort}`,
        `--zookeeper.admin-server=http://${host}:${adminPort}`,
      ]),
    ])
  })
  afterAll(async () => {
    await exporter.stop()
    await ensemble.destroy()
  })

  it('reports the quorum, its epoch and session expiry times, and counts each closed or expired session once', async () => {
    await shown((samples) => samples.get('kafka_ha_quorum_serving_voters{kind="zookeeper"}') === 3)
    const [dying, closing] = await Promise.all([
      ZookeeperWriter.open(server(1), sessionMs),
      ZookeeperWriter.open(server(2)),
    ])
    await dying.create('/brokers/ids/1', '{}', true)
    await closing.create('/brokers/ids/2', '{}', true)
    let touchedAt = 0
    // The writers send no pings, so requests keep both sessions alive until the exporter has seen them.
    const alive = await shown(async (samples) => {
      touchedAt = Date.now()
      await Promise.all([dying, closing].map((writer, i) => writer.create(`/touched-${i}-${touchedAt}`)))
      return named(samples, 'kafka_ha_broker_session_expiry').length === 2
    })
    expect(alive.get('kafka_ha_quorum_epoch{kind="zookeeper"}')).toBeGreaterThan(0)
    expect(alive.get('kafka_ha_broker_session_timeout_seconds{broker="1"}')).toBe(sessionMs / 1_000)

    await closing.close()
    let announced = Number.NaN
    await shown((samples) => {
      announced = samples.get('kafka_ha_broker_session_expiry_timestamp_seconds{basis="dump",broker="1"}') ?? announced
      return samples.get('kafka_ha_broker_session_expired_total{broker="1"}') === 1
    })
    const offMs = Date.now() - announced * 1_000
    process.stdout.write(`3.5.8 by AdminServer: counted ${offMs.toFixed(0)} ms after the announced time\n`)
    // The announced time lies between the earliest possible expiry and the report of the expiry.
    expect(announced * 1_000).toBeGreaterThan(touchedAt + sessionMs - maxErrorMs)
    expect(offMs).toBeGreaterThan(-maxErrorMs)
    const after = await shown((samples) => named(samples, 'kafka_ha_broker_session{').length === 0)
    const counts = [
      ...named(after, 'kafka_ha_broker_session_closed'),
      ...named(after, 'kafka_ha_broker_session_expired'),
    ]
    expect(counts.filter(([, count]) => count > 0)).toEqual([
      ['kafka_ha_broker_session_closed_total{broker="2"}', 1],
      ['kafka_ha_broker_session_expired_total{broker="1"}', 1],
    ])
  })

  function server(index: number): { readonly host: string; readonly port: number } {
    const { host = '', clientPort = 0 } = ensemble.nodes[index] ?? {}
    return { host, port: clientPort }
  }

  type Samples = ReadonlyMap<string, number>

  function named(samples: Samples, start: string): [string, number][] {
    return [...samples].filter(([series]) => series.startsWith(start))
  }

  /** Waits until the exposition meets the condition. Returns it as `name{labels}` -> value. */
  async function shown(holds: (samples: Samples) => boolean | Promise<boolean>): Promise<Samples> {
    let last = ''
    const poll = async (): Promise<Samples | undefined> => {
      last = await exporter.metrics()
      const samples = new Map([...parseExposition(last).series].map(([series, { value }]) => [series, value]))
      return (await holds(samples)) ? samples : undefined
    }
    return eventually(poll, DEADLINE_MS).catch((error: unknown) => {
      const lines = last.split('\n').filter((line) => /^kafka_ha_(broker_session|quorum|source_errors)/.test(line))
      throw new Error(`${String(error)}; last:\n${lines.join('\n')}\n${exporter.log()}`)
    })
  }
})
