/** Translates what client.properties demands of a TLS connection: host name verification, versions and ciphers. */
import { getCiphers } from 'node:tls'
import type { TlsPolicy } from '../config.ts'
import { show } from '../values/invalid.ts'
import type { ClientProperties } from './client-properties.ts'

export function tlsPolicy(properties: ClientProperties): TlsPolicy {
  const engine = properties.setting('ssl.engine.factory.class')
  if (engine !== undefined && !engine.value.endsWith('.DefaultSslEngineFactory'))
    properties.problem(engine, 'names a Java class, which the exporter cannot run: use a trust store and a key store')
  const revoked = properties.setting('ssl.crl.location')
  if (revoked !== undefined)
    properties.problem(revoked, 'the exporter does not check revocation lists: remove this key')
  const ciphers = ciphersOf(properties)
  return {
    ...(skipsHostName(properties) && { skipsHostName: true }),
    ...(allowsOnlyTls13(properties) && { minVersion: 'TLSv1.3' }),
    ...(ciphers !== undefined && { ciphers }),
  }
}

/** Java's way to switch the check off is an empty value, and librdkafka's is `none`. */
function skipsHostName(properties: ClientProperties): boolean {
  const key = 'ssl.endpoint.identification.algorithm'
  const setting = properties.setting(key)
  if (setting === undefined) return properties.has(key)
  if (!/^(https|none)$/i.test(setting.value))
    properties.problem(setting, `${show(setting.value)} is not https; to skip the host name, write nothing after the =`)
  return setting.value.toLowerCase() === 'none'
}

function allowsOnlyTls13(properties: ClientProperties): boolean {
  const versions = properties.setting('ssl.enabled.protocols')?.value.split(/[\s,]+/) ?? []
  return versions.includes('TLSv1.3') && !versions.includes('TLSv1.2')
}

function ciphersOf(properties: ClientProperties): string | undefined {
  const setting = properties.setting('ssl.cipher.suites')
  if (setting === undefined) return undefined
  const available = new Set(getCiphers())
  const usable = setting.value
    .split(/[\s,:]+/)
    .map(opensslName)
    .filter((name) => available.has(name.toLowerCase()))
  if (usable.length === 0) properties.problem(setting, 'names no cipher suite that Node.js has')
  return usable.join(':')
}

/** TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384 is ECDHE-RSA-AES256-GCM-SHA384. The names of TLS 1.3 are the same in both. */
function opensslName(suite: string): string {
  if (!suite.includes('_WITH_')) return suite
  return suite
    .replace(/^TLS_(RSA_WITH_)?/, '')
    .replaceAll(/_WITH|_CBC/g, '')
    .replace('AES_', 'AES')
    .replace('POLY1305_SHA256', 'POLY1305')
    .replaceAll('_', '-')
}
