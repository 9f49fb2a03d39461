/**
 * Lets the exporter replace kafka_exporter under Strimzi, by translating the operator's variables and mounted
 * certificates into options.
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

type Environment = Readonly<Record<string, string | undefined>>

interface Paths {
  /** Where the operator mounts the certificates. */
  readonly mounted: string
  /** Where to write the combined CA bundle. Strimzi mounts several CA certificates during a CA rotation. */
  readonly caBundle: string
}

/** `KAFKA_HA_*` variables that the user sets in `template.container.env` override the translated values. */
export function strimziEnvironment(
  env: Environment,
  { mounted, caBundle }: Paths = { mounted: '/etc/kafka-exporter', caBundle: '/tmp/cluster-ca.crt' },
): Environment {
  const [clusterCa, exporterCerts] = [join(mounted, 'cluster-ca-certs'), join(mounted, 'kafka-exporter-certs')]
  const names = existsSync(clusterCa) ? readdirSync(clusterCa).filter((name) => name.endsWith('.crt')) : []
  const certificates = [...names.map((name) => join(clusterCa, name)), join(exporterCerts, 'cluster-ca.crt')].filter(
    existsSync,
  )
  // The operator mounts no certificate files if TLS or authentication is disabled inside the cluster.
  const isEncrypted = certificates.length > 0
  if (isEncrypted) writeFileSync(caBundle, certificates.map((path) => readFileSync(path, 'utf8')).join('\n'))
  const [cert, key] = [join(exporterCerts, 'kafka-exporter.crt'), join(exporterCerts, 'kafka-exporter.key')]
  // Older operators pass the log level as a name, newer operators as a number.
  const isDebug = ['debug', 'trace', '1', '2'].includes(env['KAFKA_EXPORTER_LOGGING'] ?? '')
  return {
    KAFKA_HA_KAFKA_SERVER: env['KAFKA_EXPORTER_KAFKA_SERVER'],
    ...(isEncrypted && { KAFKA_HA_TLS_ENABLED: 'true', KAFKA_HA_TLS_CA_FILE: caBundle }),
    ...(isEncrypted && existsSync(cert) && { KAFKA_HA_TLS_CERT_FILE: cert, KAFKA_HA_TLS_KEY_FILE: key }),
    KAFKA_HA_TOPIC_FILTER: env['KAFKA_EXPORTER_TOPIC_REGEX'],
    KAFKA_HA_TOPIC_EXCLUDE: env['KAFKA_EXPORTER_TOPIC_EXCLUDE_REGEX'],
    KAFKA_HA_GROUP_FILTER: env['KAFKA_EXPORTER_GROUP_REGEX'],
    KAFKA_HA_GROUP_EXCLUDE: env['KAFKA_EXPORTER_GROUP_EXCLUDE_REGEX'],
    KAFKA_HA_WEB_LISTEN_ADDRESS: ':9404',
    KAFKA_HA_LOG_LEVEL: isDebug ? 'debug' : 'info',
    ...env,
  }
}
