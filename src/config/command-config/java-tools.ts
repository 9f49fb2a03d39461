/** Decides which client.properties the printed commands hand to Kafka's tools, which ignore librdkafka's keys. */
import type { ClientFiles } from '../../model/settings/client-files.ts'
import type { KafkaConfig } from '../config.ts'
import type { ClientProperties } from './client-properties.ts'
import { librdkafkaKeys, type Key } from './keys.ts'

/** librdkafka's keys, and the keys of which Java needs one in their place. A file may have both. */
const counterparts: readonly (readonly [librdkafka: RegExp, java: readonly Key[]])[] = [
  [/^sasl\./, ['sasl.jaas.config']],
  [/^sasl\.mechanisms$/, ['sasl.mechanism']],
  [/^ssl\.ca\./, ['ssl.truststore.location', 'ssl.truststore.certificates']],
  [/^ssl\.(certificate|key)\./, ['ssl.keystore.location', 'ssl.keystore.key']],
  [/^enable\.ssl\./, ['ssl.truststore.location', 'ssl.truststore.certificates']],
]

export function isForLibrdkafka(properties: ClientProperties): boolean {
  const present = librdkafkaKeys.filter((key) => properties.has(key))
  return (
    properties.unresolved('ssl.endpoint.identification.algorithm')?.value.toLowerCase() === 'none' ||
    counterparts.some(([own, java]) => present.some((key) => own.test(key)) && !java.some((key) => properties.has(key)))
  )
}

export function clientFilesOf({ commandConfig, toolsNeedOwnConfig, tls, sasl }: KafkaConfig): ClientFiles {
  if (commandConfig !== undefined && !toolsNeedOwnConfig) return { ofExporter: commandConfig, ofTools: commandConfig }
  // The exporter's own file is usually named client.properties.
  const name = commandConfig === undefined ? 'client.properties' : 'java-client.properties'
  return { ofExporter: commandConfig, ofTools: (tls ?? sasl) && name }
}
