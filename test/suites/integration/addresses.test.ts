import { once } from 'node:events'
import { appendFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { startCluster } from '../../../testbed/cluster.ts'
import { freePorts } from '../../../testbed/helpers/ports.ts'
import type { Cluster } from '../../../testbed/types.ts'
import { eventually, startExporter, type ExporterProcess } from '../../support/exporter-process.ts'
import { series } from '../../../testbed/scenes/exposition.ts'
import { DEADLINE_MS } from './deadline.ts'

/** Two brokers whose second listener advertises an unreachable address, as behind a port forward. */
let cluster: Cluster
let web: Server
let ports: readonly number[]
const at = (index: number): string => `127.0.0.1:${ports[index]}`

beforeAll(async () => {
  cluster = await startCluster({ kafka: '3.9.1', nodes: 2 })
  await cluster.createTopic({ name: 'led', replicaAssignment: '1,2' })
  ports = await freePorts(4)
  await Promise.all(
    cluster.brokers.map(async ({ port }, i) => {
      const unit = `kafka${i + 1}` as const
      const plain = `PLAINTEXT://127.0.0.1:${port}`
      const settings = [
        'listener.security.protocol.map=PLAINTEXT:PLAINTEXT,OUT:PLAINTEXT',
        `listeners=${plain},OUT://${at(i)}`,
        `advertised.listeners=${plain},OUT://${at(i + 2)}`,
      ]
      await cluster.act('stop', unit)
      appendFileSync(join(cluster.directory, unit, 'server.properties'), `\n${settings.join('\n')}\n`)
      await cluster.act('start', unit)
    }),
  )
  web = createServer((_, response) => response.end('not Kafka'))
  web.listen(0, '127.0.0.1')
  await once(web, 'listening')
})

afterAll(async () => {
  web.close()
  await cluster.destroy()
})

interface Shown {
  readonly up: Record<string, number> | undefined
  readonly problems: Record<string, number> | undefined
  readonly unavailable: Record<string, number> | undefined
}

/** Waits until /metrics shows the expected values, and fails with the last values otherwise. */
async function expectShown(exporter: ExporterProcess, expected: Shown): Promise<void> {
  let shown: Shown | undefined
  const matches = async (): Promise<true | undefined> => {
    const text = await exporter.metrics()
    const read = (family: string) => series(text, family)
    shown = {
      up: read('kafka_ha_broker_up'),
      problems: read('kafka_ha_address_problem'),
      unavailable: read('kafka_ha_unavailable_partitions'),
    }
    return JSON.stringify(shown) === JSON.stringify(expected) || undefined
  }
  await eventually(matches, DEADLINE_MS).catch(() => undefined)
  expect(shown, exporter.log()).toEqual(expected)
}

const unreachable = () => ({
  [`address=${at(2)},problem=advertised_unreachable`]: 1,
  [`address=${at(3)},problem=advertised_unreachable`]: 1,
})

describe('brokers with unreachable advertised addresses', () => {
  it('are up if they are bootstrap servers, and a paused one is down', async () => {
    const exporter = await startExporter([`--kafka.server=${at(0)},${at(1)}`])
    try {
      await expectShown(exporter, {
        up: { 'broker=1': 1, 'broker=2': 1 },
        problems: unreachable(),
        unavailable: { '': 0 },
      })
      expect(exporter.log()).toContain('advertised.listeners')
      await cluster.act('pause', 'kafka1')
      await expectShown(exporter, {
        up: { 'broker=1': 0, 'broker=2': 1 },
        problems: unreachable(),
        unavailable: { '': 1 },
      })
    } finally {
      await cluster.act('resume', 'kafka1')
      await exporter.stop()
    }
  })

  it('are unknown except for the bootstrap server; a web server among the bootstrap servers is reported', async () => {
    const http = `127.0.0.1:${(web.address() as AddressInfo).port}`
    const exporter = await startExporter([`--kafka.server=${at(1)},${http}`])
    try {
      const problems = { [`address=${http},problem=not_kafka`]: 1, ...unreachable() }
      await expectShown(exporter, { up: { 'broker=2': 1 }, problems, unavailable: undefined })
    } finally {
      await exporter.stop()
    }
  })
})
