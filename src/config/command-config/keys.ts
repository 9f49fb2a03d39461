/** The keys of client.properties that the exporter reads, and the security keys that it can safely ignore. */

const javaKeys = [
  'bootstrap.servers',
  'bootstrap.controllers',
  'config.providers',
  'security.protocol',
  'sasl.mechanism',
  'sasl.jaas.config',
  'sasl.login.class',
  'sasl.login.callback.handler.class',
  'sasl.client.callback.handler.class',
  'sasl.kerberos.service.name',
  'sasl.oauthbearer.token.endpoint.url',
  'sasl.oauthbearer.client.credentials.client.id',
  'sasl.oauthbearer.client.credentials.client.secret',
  'sasl.oauthbearer.scope',
  'sasl.oauthbearer.jwt.retriever.class',
  'sasl.oauthbearer.assertion.file',
  'sasl.oauthbearer.assertion.private.key.file',
  'sasl.oauthbearer.assertion.private.key.passphrase',
  'sasl.oauthbearer.assertion.algorithm',
  'sasl.oauthbearer.assertion.template.file',
  'sasl.oauthbearer.assertion.claim.aud',
  'sasl.oauthbearer.assertion.claim.iss',
  'sasl.oauthbearer.assertion.claim.sub',
  'sasl.oauthbearer.assertion.claim.exp.seconds',
  'sasl.oauthbearer.assertion.claim.nbf.seconds',
  'sasl.oauthbearer.assertion.claim.jti.include',
  'sasl.oauthbearer.header.urlencode',
  'ssl.truststore.type',
  'ssl.truststore.location',
  'ssl.truststore.password',
  'ssl.truststore.certificates',
  'ssl.keystore.type',
  'ssl.keystore.location',
  'ssl.keystore.password',
  'ssl.keystore.certificate.chain',
  'ssl.keystore.key',
  'ssl.key.password',
  'ssl.endpoint.identification.algorithm',
  'ssl.enabled.protocols',
  'ssl.cipher.suites',
  'ssl.engine.factory.class',
] as const

/** The spellings of kcat and of the clients for Python, Go and .NET. */
export const librdkafkaKeys = [
  'metadata.broker.list',
  'sasl.mechanisms',
  'sasl.username',
  'sasl.password',
  'sasl.kerberos.principal',
  'sasl.kerberos.keytab',
  'sasl.oauthbearer.client.id',
  'sasl.oauthbearer.client.secret',
  'sasl.oauthbearer.extensions',
  'sasl.oauthbearer.method',
  'sasl.oauthbearer.config',
  'sasl.oauthbearer.grant.type',
  'sasl.oauthbearer.assertion.private.key.pem',
  'sasl.oauthbearer.assertion.jwt.template.file',
  'sasl.oauthbearer.metadata.authentication.type',
  'enable.sasl.oauthbearer.unsecure.jwt',
  'https.ca.location',
  'https.ca.pem',
  'ssl.ca.location',
  'ssl.ca.pem',
  'ssl.certificate.location',
  'ssl.certificate.pem',
  'ssl.key.location',
  'ssl.key.pem',
  'ssl.crl.location',
  'enable.ssl.certificate.verification',
] as const

export type Key = (typeof javaKeys)[number] | (typeof librdkafkaKeys)[number]

export const knownKeys: readonly string[] = [...javaKeys, ...librdkafkaKeys]

/**
 * The prefixes of security keys that are safe to ignore. They tune Java's or librdkafka's own machinery, or belong to a
 * broker.
 */
const harmlessPrefixes = [
  'security.providers',
  'security.inter.broker.protocol',
  'sasl.enabled.mechanisms',
  'sasl.mechanism.',
  'sasl.kerberos.kinit.',
  'sasl.kerberos.min.',
  'sasl.kerberos.ticket.',
  'sasl.login.connect.',
  'sasl.login.read.',
  'sasl.login.refresh.',
  'sasl.login.retry.',
  'sasl.oauthbearer.',
  'ssl.client.auth',
  'ssl.keymanager.algorithm',
  'ssl.protocol',
  'ssl.provider',
  'ssl.secure.random.implementation',
  'ssl.trustmanager.algorithm',
]

/** Only a key of this form is printed. The "key" of a broken line may be a piece of a password or of a private key. */
export function isSecurityKey(key: string): boolean {
  return /^(security|sasl|ssl)\.[a-z._-]{1,60}$/.test(key)
}

export function isUnknownSecurityKey(key: string): boolean {
  return isSecurityKey(key) && !knownKeys.includes(key) && !harmlessPrefixes.some((prefix) => key.startsWith(prefix))
}
