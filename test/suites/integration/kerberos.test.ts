import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { startCluster } from '../../../testbed/cluster.ts'
import { startEnsemble } from '../../../testbed/servers/ensemble.ts'
import { freePorts } from '../../../testbed/helpers/ports.ts'
import type { Cluster } from '../../../testbed/types.ts'
import { eventually, startExporter, type ExporterProcess } from '../../support/exporter-process.ts'
import { Kdc, missingForKerberos, realm } from '../../support/kdc.ts'
import { DEADLINE_MS, patiently } from './deadline.ts'

const up = 'kafka_ha_broker_up{broker="1"} 1'
const module = 'com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true'
/** CI never skips these tests: there a missing Kerberos tool is a failure. */
const isSkipped = missingForKerberos.length > 0 && process.env['CI'] !== 'true'

describe.skipIf(isSkipped)(`Kerberos${isSkipped ? `: ${missingForKerberos.join(', ')} missing` : ''}`, () => {
  let kdc: Kdc
  let cluster: Cluster
  let keytab = ''
  let address = ''

  /** JAVA_TOOL_OPTIONS is the only way to pass the Kerberos configuration to the testbed's JVMs. */
  async function withJava<T>(options: string, startServers: () => Promise<T>): Promise<T> {
    vi.stubEnv('JAVA_TOOL_OPTIONS', `-Djava.security.krb5.conf=${kdc.configPath} ${options}`)
    return startServers().finally(() => vi.unstubAllEnvs())
  }

  beforeAll(async () => {
    expect(missingForKerberos).toEqual([])
    kdc = await Kdc.start()
    const [port = 0] = await freePorts(1)
    address = `localhost:${port}`
    const keys = `keyTab="${kdc.keytabOf('kafka/localhost')}" principal="kafka/localhost@${realm}"`
    cluster = await withJava('', () =>
      startCluster({
        kafka: '3.9.1',
        nodes: 1,
        brokerConfig: {
          listeners: `SASL_PLAINTEXT://${address}`,
          'sasl.enabled.mechanisms': 'GSSAPI',
          'sasl.kerberos.service.name': 'kafka',
          'listener.name.sasl_plaintext.gssapi.sasl.jaas.config': `${module} isInitiator=false ${keys};`,
          'connections.max.reauth.ms': '5000',
        },
      }),
    )
    keytab = kdc.keytabOf('exporter')
    kdc.admin('addprinc -pw right person')
    kdc.admin('addprinc -pw right -pwexpire 2020-01-01 late')
  })
  afterAll(async () => {
    await cluster.destroy()
    await kdc.remove()
  })

  /** Starts the exporter. Without a password it uses the keytab. */
  const start = (
    username: string,
    password = '',
    config = kdc.configPath,
    more: readonly string[] = [],
  ): Promise<ExporterProcess> => {
    const sasl = ['--sasl.enabled', '--sasl.mechanism=gssapi', `--sasl.username=${username}`, `--sasl.realm=${realm}`]
    const keys = password === '' ? ['--sasl.kerberos-auth-type=keytabAuth', `--sasl.keytab-path=${keytab}`] : []
    const flags = [`--kafka.server=${address}`, ...sasl, `--sasl.kerberos-config-path=${config}`, ...keys]
    return startExporter([...flags, ...more], { SASL_USER_PASSWORD: password })
  }
  const shows = (exporter: ExporterProcess, series: string): Promise<string> =>
    eventually(async () => {
      const exposition = await exporter.metrics()
      return exposition.includes(series) ? exposition : undefined
    }, DEADLINE_MS).catch((error: unknown) => {
      throw new Error(`${String(error)}: ${exporter.log()}`)
    })

  it('authenticates with a password, and explains each failure', async () => {
    // Each reason is the text of MIT Kerberos, followed by the exporter's advice.
    const cases = [
      ['person', 'right', undefined],
      ['person', 'wrong', /Password incorrect: .*password/],
      ['late', 'right', /Password expired: .*password/],
      ['nobody', 'right', /Client 'nobody@DRILL\.TEST' not found in Kerberos database: .*--sasl\.username/],
    ] as const
    const exporters = await Promise.all(cases.map(([user, password]) => start(user, password)))
    try {
      for (const [i, [, password, reason]] of cases.entries()) {
        const exporter = exporters[i]
        if (exporter === undefined) throw new Error('not started')
        if (reason === undefined) await shows(exporter, up)
        else {
          expect(
            await eventually(() => /.*broker does not answer(?!.*reason=(hung|timeout)).*/.exec(exporter.log())?.[0]),
          ).toMatch(reason)
          // An authentication failure does not mean that Kafka is down.
          const exposition = await shows(exporter, `kafka_ha_bootstrap_up{address="${address}"} 0`)
          expect(exposition).toContain('kafka_ha_cluster_reachable 1')
        }
        expect(exporter.log()).not.toContain(password)
      }
    } finally {
      await Promise.all(exporters.map((exporter) => exporter.stop()))
    }
  })

  it('lets the canary write', async () => {
    const exporter = await start('person', 'right', kdc.configPath, ['--canary.topic=canary', '--canary.create-topic'])
    try {
      expect(await shows(exporter, 'kafka_ha_canary_up{broker="1"} 1')).toContain(up)
    } finally {
      await exporter.stop()
    }
  })

  it('authenticates to a ZooKeeper that requires SASL, and explains each failure', async () => {
    const jaas = join(kdc.directory, 'jaas.conf')
    const keys = `keyTab="${kdc.keytabOf('zookeeper/localhost')}" principal="zookeeper/localhost@${realm}"`
    writeFileSync(jaas, `Server { ${module} ${keys}; };\n`)
    kdc.keytabOf('other/localhost')
    const config = {
      'authProvider.1': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
      sessionRequireClientSASLAuth: 'true',
    }
    const ensemble = await withJava(`-Djava.security.auth.login.config=${jaas}`, () =>
      startEnsemble({ kafka: '3.9.1', servers: 1, configOf: () => config }),
    )
    const server = `--zookeeper.server=localhost:${ensemble.nodes[0]?.clientPort ?? 0}`
    const cases = [
      ['zookeeper', undefined],
      ['other', /detail=.*SASL.*--zookeeper\.kerberos-service/],
      ['nothing', /Server nothing\/localhost@DRILL\.TEST not found in Kerberos database/],
    ] as const
    try {
      for (const [service, reason] of cases) {
        const exporter = await start('exporter', '', kdc.configPath, [
          server,
          `--zookeeper.kerberos-service=${service}`,
        ])
        try {
          await shows(exporter, up)
          await shows(exporter, `kafka_ha_source_up{source="znodes"} ${reason === undefined ? 1 : 0}`)
          await shows(exporter, 'kafka_ha_quorum_available{kind="zookeeper"} 1')
          if (reason !== undefined) await expect.poll(() => exporter.log(), patiently).toMatch(reason)
        } finally {
          await exporter.stop()
        }
      }
    } finally {
      await ensemble.destroy()
    }
  })

  it('works without a KDC until the tickets expire, and then does not report the broker as down', async () => {
    // The ticket has to outlast the first authentication, also on a slow machine.
    const lifetimeS = 45
    const startedAt = performance.now()
    const exporter = await start('exporter', '', kdc.config('short.conf', `ticket_lifetime = ${lifetimeS}s`))
    try {
      await shows(exporter, up)
      await kdc.kill()
      const exposition = await eventually(async () => {
        const text = await exporter.metrics()
        return text.includes(up) ? undefined : text
      }, DEADLINE_MS)
      // The broker requires re-authentication every 5 s, so an exporter that needed the KDC would fail much sooner.
      expect((performance.now() - startedAt) / 1_000).toBeGreaterThan(lifetimeS - 5)
      expect(exposition).not.toContain('kafka_ha_broker_up{')
      expect(exposition).not.toContain('kafka_ha_controller_up 0')
      expect(exposition).toContain('kafka_ha_cluster_reachable 1')
      expect(exporter.log()).not.toContain('no broker answers')
      await kdc.start()
      await shows(exporter, up)
    } finally {
      await exporter.stop()
    }
  })
})
