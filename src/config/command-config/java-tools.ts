/** Decides which properties files the advice names, and whether the exporter's file has Java's keys or librdkafka's. */
import type { ClientFiles } from '../../model/settings/client-files.ts'
import type { KafkaConfig } from '../config.ts'
import type { ClientProperties } from './client-properties.ts'
import { librdkafkaKeys, type Key } from './keys.ts'

/**
 * Patterns of librdkafka's keys, each with the Java keys of which Kafka's tools need one in their place. A file may
 * have both kinds.
 */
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

/**
 * The properties files that printed commands name. Commands that make a change name admin.properties: the exporter's
 * principal may only describe, so Kafka would refuse a change that is sent with the exporter's file.
 */
export function clientFilesOf({ commandConfig, toolsNeedOwnConfig, tls, sasl }: KafkaConfig): ClientFiles {
  const hasJavaKeys = commandConfig !== undefined && !toolsNeedOwnConfig
  const enabled = [tls && ('tls.enabled' as const), sasl && ('sasl.enabled' as const)].filter(
    (name) => name !== undefined,
  )
  return { ofExporter: commandConfig, hasJavaKeys, enabled, ofTools: (tls ?? sasl) && 'admin.properties' }
}
