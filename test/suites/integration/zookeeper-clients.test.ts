import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { ALL_WORDS } from '../../../testbed/servers/config-files.ts'
import { startEnsemble, type Ensemble } from '../../../testbed/servers/ensemble.ts'
import { eventually, startExporter, type ExporterProcess } from '../../support/exporter-process.ts'
import { ZookeeperWriter } from '../../support/zookeeper-writer.ts'
import { makeTlsMaterial, type TlsMaterial } from '../../outputs/web/http/tls-material.ts'
import { DEADLINE_MS } from './deadline.ts'

/** The lines of an exposition that start with `name`. */
function series(exposition: string, name: string): readonly string[] {
  return exposition.split('\n').filter((line) => line.startsWith(name))
}

async function shown(exporter: ExporterProcess, wanted: readonly string[]): Promise<string> {
  let exposition = ''
  const found = eventually(async () => {
    exposition = await exporter.metrics()
    return wanted.every((line) => exposition.includes(line)) ? exposition : undefined
  }, DEADLINE_MS)
  return found.catch((error: unknown) => {
    throw new Error(`${String(error)}; ${series(exposition, 'kafka_ha_broker_session').join('\n')}\n${exporter.log()}`)
  })
}

describe('an ensemble shared by two Kafka clusters and clients with long sessions, with brokers on TLS', () => {
  let material: TlsMaterial
  let ensemble: Ensemble
  let exporter: ExporterProcess
  const sessionMs = 90_000
  let [touchingAt, touchedAt] = [0, 0]
  const clients: ZookeeperWriter[] = []

  beforeAll(async () => {
    material = makeTlsMaterial()
    const { cert, key } = material.issue('zookeeper')
    const keyStore = join(material.directory, 'zookeeper-keystore.pem')
    writeFileSync(keyStore, readFileSync(key, 'utf8') + readFileSync(cert, 'utf8'))
    ensemble = await startEnsemble({
      kafka: '3.9.1',
      servers: 3,
      configOf: ({ kafkaPort }) => ({
        ...ALL_WORDS,
        secureClientPort: `${kafkaPort}`,
        secureClientPortAddress: '127.0.0.1',
        serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
        'ssl.keyStore.location': keyStore,
        'ssl.trustStore.location': material.ca,
        'ssl.clientAuth': 'none',
        maxSessionTimeout: '3600000',
        localSessionsEnabled: 'true',
        localSessionsUpgradingEnabled: 'true',
      }),
    })
    const [node] = ensemble.nodes
    if (node === undefined) throw new Error('no server')
    const { host, clientPort, kafkaPort } = node
    const secure = { ca: readFileSync(material.ca), servername: 'localhost' }
    const ours = await ZookeeperWriter.open({ host, port: kafkaPort }, sessionMs, secure)
    const others = await ZookeeperWriter.open({ host, port: clientPort }, 1_800_000)
    clients.push(ours, others)
    for (const root of ['/ours', '/theirs']) {
      for (const path of [root, `${root}/brokers`, `${root}/brokers/ids`]) await others.create(path)
    }
    touchingAt = Date.now()
    await ours.create('/ours/brokers/ids/7', '{}', true)
    touchedAt = Date.now()
    await others.create('/theirs/brokers/ids/8', '{}', true)
    const servers = ensemble.nodes.map((server) => `${server.host}:${server.clientPort}`).join(',')
    exporter = await startExporter(['--kafka.server=127.0.0.1:1', `--zookeeper.server=${servers}/ours`])
  })
  afterAll(async () => {
    await exporter.stop()
    await Promise.all(clients.map((client) => client.close()))
    await ensemble.destroy()
    material.remove()
  })

  it("reports the broker's session, timeout and expiry, and omits counts that would miss the TLS clients", async () => {
    const timeout = `kafka_ha_broker_session_timeout_seconds{broker="7"} ${sessionMs / 1_000}`
    const exposition = await shown(exporter, [timeout, 'kafka_ha_broker_session_expiry_timestamp_seconds{broker="7"'])
    const [session, ...more] = series(exposition, 'kafka_ha_broker_session{')
    expect(session).toMatch(/\{broker="7",session="0x[0-9a-f]+",server=""\} 1$/)
    expect(more).toEqual([])
    const expiry = Number(series(exposition, 'kafka_ha_broker_session_expiry')[0]?.split(' ')[1]) * 1_000
    expect(expiry).toBeGreaterThan(touchingAt + sessionMs - 5_000)
    expect(expiry).toBeLessThan(touchedAt + sessionMs + 5_000)
    expect(series(exposition, 'kafka_ha_zookeeper_sessions{')).toEqual([])
  })
})

describe('a server that requires SASL authentication', () => {
  let ensemble: Ensemble
  let material: TlsMaterial
  beforeAll(async () => {
    material = makeTlsMaterial()
    const jaas = join(material.directory, 'jaas.conf')
    const login = 'org.apache.zookeeper.server.auth.DigestLoginModule required user_kafka="secret";'
    writeFileSync(jaas, `Server { ${login} };\n`)
    process.env['JAVA_TOOL_OPTIONS'] = `-Djava.security.auth.login.config=${jaas}`
    const config = {
      'authProvider.1': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
      sessionRequireClientSASLAuth: 'true',
    }
    try {
      ensemble = await startEnsemble({ kafka: '3.9.1', servers: 1, configOf: () => config })
    } finally {
      delete process.env['JAVA_TOOL_OPTIONS']
    }
  })
  afterAll(async () => {
    await ensemble.destroy()
    material.remove()
  })

  it('gets one connection attempt, and the failure is logged', async () => {
    const server = ensemble.nodes.map(({ host, clientPort }) => `${host}:${clientPort}`).join()
    const exporter = await startExporter(['--kafka.server=127.0.0.1:1', `--zookeeper.server=${server}`])
    try {
      const line = await eventually(() => /.*source returns no data.*source=znodes.*/.exec(exporter.log())?.[0])
      expect(line).toContain('SASL')
      const tried = 'kafka_ha_requests_total{source="znodes",api="connect"}'
      await new Promise((resolve) => setTimeout(resolve, 5_000))
      const exposition = await shown(exporter, ['kafka_ha_quorum_available{kind="zookeeper"} 1'])
      expect(series(exposition, tried)).toEqual([`${tried} 1`])
    } finally {
      await exporter.stop()
    }
  })
})
