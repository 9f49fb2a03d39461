/** A listener with TLS and SCRAM on each broker, for the exporter. It shares the request handlers with the other listeners. */
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { javaCommand } from '../../helpers/java.ts'
import { freePorts } from '../../helpers/ports.ts'
import { runOrThrow } from '../../helpers/run.ts'
import { getDistribution, hasClass } from '../../servers/distribution.ts'
import type { Cluster, ClusterOptions } from '../../types.ts'

const USER = 'exporter'
const DEADLINE_MS = 60_000

export interface SecuredListeners {
  readonly configOfBroker: NonNullable<ClusterOptions['configOfBroker']>
  /** The exporter's flags and environment. */
  readonly flags: readonly string[]
  readonly env: NodeJS.ProcessEnv
  createUser(cluster: Cluster): Promise<void>
}

/** Writes a self-signed certificate, which the three brokers share, into `directory`. */
export async function securedListeners(directory: string): Promise<SecuredListeners> {
  const [keystore, certificate, password] = [join(directory, 'broker.p12'), join(directory, 'broker.pem'), randomUUID()]
  const keytool = (...args: readonly string[]) => {
    const store = ['-alias', 'broker', '-keystore', keystore, '-storepass', password]
    return runOrThrow(
      javaCommand(),
      ['-m', 'java.base/sun.security.tools.keytool.Main', ...args, ...store],
      DEADLINE_MS,
    )
  }
  await keytool('-genkeypair', '-keyalg', 'EC', '-dname', 'CN=broker', '-ext', 'SAN=IP:127.0.0.1')
  await keytool('-exportcert', '-rfc', '-file', certificate)
  const addresses = (await freePorts(3)).map((port) => `127.0.0.1:${port}`)
  return {
    configOfBroker: ({ id }) => ({
      listeners: `SASL_SSL://${addresses[id - 1]}`,
      'ssl.keystore.type': 'PKCS12',
      'ssl.keystore.location': keystore,
      'ssl.keystore.password': password,
      'sasl.enabled.mechanisms': 'SCRAM-SHA-512',
      'listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config':
        'org.apache.kafka.common.security.scram.ScramLoginModule required;',
    }),
    flags: [
      ...addresses.map((address) => `--kafka.server=${address}`),
      '--tls.enabled',
      `--tls.ca-file=${certificate}`,
      '--sasl.enabled',
      '--sasl.mechanism=scram-sha512',
      `--sasl.username=${USER}`,
    ],
    env: { SASL_USER_PASSWORD: password },
    createUser: (cluster) => createUser(cluster, password),
  }
}

async function createUser(cluster: Cluster, password: string): Promise<void> {
  const moved = 'org.apache.kafka.tools.ConfigCommand'
  const tool = hasClass(await getDistribution(cluster.kafka), moved) ? moved : 'kafka.admin.ConfigCommand'
  const user = ['--entity-type', 'users', '--entity-name', USER]
  const change = ['--alter', '--add-config', `SCRAM-SHA-512=[password=${password}]`]
  const { code, stderr } = await cluster.tool(tool, [
    '--bootstrap-server',
    cluster.bootstrap.join(),
    ...change,
    ...user,
  ])
  if (code !== 0) throw new Error(`kafka-configs: exit code ${code}\n${stderr}`)
}
