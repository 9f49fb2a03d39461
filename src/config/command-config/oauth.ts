/** Translates an OAUTHBEARER login, as Kafka's clients, Strimzi's callback handler (`oauth.*`) and librdkafka spell it. */
import { fileURLToPath } from 'node:url'
import type { ClientTls, TokenRequest } from '../config.ts'
import { Secret } from '../values/secret.ts'
import type { GivenValue } from '../input/settings.ts'
import { assertionOf } from './assertion.ts'
import { NestedProperties, type Setting } from './client-properties.ts'
import { fileAt, jaasOption, lookUp, ownLogin, requireAll, type Login, type TranslatedLogin } from './login-lookup.ts'
import { storedTlsOf } from './stores.ts'
import { unsecuredLogin } from './unsecured-token.ts'

const strimziOptions = [
  /client\.(id|secret|assertion(\.location|\.type)?|credentials\.grant\.type)/,
  /scope|audience|token\.endpoint\.uri|(ssl|sasl\.extension)\..+/,
  /(access|refresh)\.token(\.location)?|password\.grant\.(username|password)/,
  // The following options do not change the login.
  /access\.token\.is\.jwt|(fallback\.)?username\.(claim|prefix)|max\.token\.expiry\.seconds/,
  /(connect|read)\.timeout\.seconds|http\.retr.+|enable\.metrics|config\.id|include\.accept\.header/,
]

/**
 * The JAAS options that are accepted: the known `oauth.*` options of Strimzi, and all options without that prefix,
 * because Kafka's own handler ignores those that it does not know.
 */
export const oauthJaasOptions = new RegExp(
  `^(?!oauth\\.)|^oauth\\.(${strimziOptions.map(({ source }) => source).join('|')})$`,
)

const jwtBearerGrant = 'urn:ietf:params:oauth:grant-type:jwt-bearer'
const jwtAssertionType = 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer'

export function oauthOptions(login: Login): TranslatedLogin {
  const { properties, above } = login
  const metadata = properties.setting('sasl.oauthbearer.metadata.authentication.type')
  if (metadata !== undefined && metadata.value !== 'none')
    properties.problem(metadata, `the exporter asks no metadata service for a token: ${ownLogin}`)
  const url = lookUp(login, {
    option: 'sasl.oauthbearer-token-url',
    keys: ['sasl.oauthbearer.token.endpoint.url'],
    jaas: ['oauth.token.endpoint.uri'],
  })
  const own = above.has('sasl.oauthbearer-token-url') ? undefined : withoutEndpoint(login, url)
  return { 'sasl.oauthbearer-extensions': extensionsOf(login), ...(own ?? withEndpoint(login, url)) }
}

export function extensionsOf(login: Login): GivenValue | undefined {
  const { properties, above, jaas } = login
  if (above.has('sasl.oauthbearer-extensions')) return undefined
  const prefix = /^(extension_|oauth\.sasl\.extension\.)/
  const names = [...jaas.keys()].filter((name) => prefix.test(name))
  if (names.length === 0) return properties.setting('sasl.oauthbearer.extensions')
  const value = Object.fromEntries(names.map((name) => [name.replace(prefix, ''), jaasOption(login, name)?.value]))
  return { value, origin: properties.originOf('sasl.jaas.config') }
}

function withoutEndpoint(login: Login, url: Setting | undefined): TranslatedLogin | undefined {
  const file = (url && fileOf(url)) ?? jaasOption(login, 'oauth.access.token.location')
  if (file !== undefined) return { 'sasl.oauthbearer-token-file': file }
  const token = strimziSecret(login, 'oauth.access.token')
  return token ? { oauth: { token } } : unsecuredLogin(login)
}

/** Kafka reads the token from a file if the token URL is a file: URL. */
function fileOf({ value, origin }: Setting): Setting | undefined {
  try {
    return { value: fileURLToPath(value), origin }
  } catch {
    return undefined
  }
}

function withEndpoint(login: Login, url: Setting | undefined): TranslatedLogin {
  const grant = grantOf(login)
  const { scopes, parameters } = scopeOf(login)
  const id = lookUp(login, {
    option: 'sasl.username',
    keys: ['sasl.oauthbearer.client.credentials.client.id', 'sasl.oauthbearer.client.id'],
    jaas: ['clientId', 'oauth.client.id'],
  })
  const secret = lookUp(login, {
    option: 'sasl.password',
    keys: ['sasl.oauthbearer.client.credentials.client.secret', 'sasl.oauthbearer.client.secret'],
    jaas: ['clientSecret', 'oauth.client.secret'],
  })
  const options = {
    // librdkafka reads a URL without a scheme as HTTP. The exporter does so only for localhost, where the secret does
    // not leave the host.
    'sasl.oauthbearer-token-url': url && {
      ...url,
      value: url.value.replace(/^(localhost|127\.0\.0\.1):\d/, 'http://$&'),
    },
    'sasl.oauthbearer-scopes': scopes,
    'sasl.username': grant?.['assertion'] ? undefined : trimmed(id),
    'sasl.password': (grant?.['assertion'] ?? grant?.['client_assertion']) ? undefined : trimmed(secret),
  }
  const text = `OAUTHBEARER needs ${grant ? '' : 'clientId, clientSecret and '}sasl.oauthbearer.token.endpoint.url, or else --sasl.oauthbearer-token-file`
  const credentials = grant ? [] : (['sasl.username', 'sasl.password'] as const)
  requireAll(login, options, [...credentials, 'sasl.oauthbearer-token-url'], text)
  return { ...options, oauth: { grant, parameters, endpointTls: endpointTlsOf(login) } }
}

function trimmed(setting: Setting | undefined): Setting | undefined {
  return setting && { ...setting, value: setting.value.trim() }
}

/** The fields of the token request's grant. Undefined if the request needs only the client's id and secret. */
function grantOf(login: Login): TokenRequest['grant'] {
  const { properties, above } = login
  const type = properties.setting('sasl.oauthbearer.jwt.retriever.class', 'sasl.oauthbearer.grant.type')
  if (type?.value === jwtBearerGrant || type?.value.endsWith('.JwtBearerJwtRetriever')) {
    const assertion = assertionOf(login)
    if (assertion === undefined && properties.findings.problems.length === 0)
      properties.problem(type, 'needs sasl.oauthbearer.assertion.file or sasl.oauthbearer.assertion.private.key.file')
    return assertion && { grant_type: jwtBearerGrant, assertion }
  }
  const grant = { ...(above.has('sasl.password') ? undefined : clientAssertionOf(login)), ...userGrantOf(login) }
  return Object.keys(grant).length > 0 ? grant : undefined
}

/** Kafka prefers an assertion to the client secret if the assertion has a file or an issuer. */
function clientAssertionOf(login: Login): TokenRequest['grant'] {
  const isWanted = login.properties.unresolved(
    'sasl.oauthbearer.assertion.file',
    'sasl.oauthbearer.assertion.claim.iss',
  )
  const assertion = isWanted ? assertionOf(login) : strimziSecret(login, 'oauth.client.assertion')
  const type = jaasOption(login, 'oauth.client.assertion.type')?.value ?? jwtAssertionType
  return assertion && { client_assertion_type: type, client_assertion: assertion }
}

function userGrantOf(login: Login): TokenRequest['grant'] {
  const refreshToken = strimziSecret(login, 'oauth.refresh.token')
  if (refreshToken !== undefined) return { grant_type: 'refresh_token', refresh_token: refreshToken }
  const user = jaasOption(login, 'oauth.password.grant.username')
  if (user === undefined) return undefined
  const password = strimziSecret(login, 'oauth.password.grant.password')
  if (password === undefined) login.properties.problem(user, 'requires oauth.password.grant.password')
  return password && { grant_type: 'password', username: user.value, password }
}

function strimziSecret(login: Login, name: string): Secret | undefined {
  const setting = fileAt(login, jaasOption(login, `${name}.location`)) ?? jaasOption(login, name)
  return setting && new Secret(setting.value)
}

const strimziParameters = { audience: 'oauth.audience', grant_type: 'oauth.client.credentials.grant.type' }

/**
 * Parses the scope, which may be URL-encoded and have further parameters. Kafka 4.1 and librdkafka do not encode the
 * scope, so users encode it themselves, or append `&audience=...` to it.
 */
function scopeOf(login: Login): { readonly scopes: GivenValue | undefined } & Pick<TokenRequest, 'parameters'> {
  const setting = lookUp(login, {
    option: 'sasl.oauthbearer-scopes',
    keys: ['sasl.oauthbearer.scope'],
    jaas: ['scope', 'oauth.scope'],
  })
  const given = setting?.value ?? ''
  const isEncodedByKafka = login.properties.setting('sasl.oauthbearer.header.urlencode')?.value.toLowerCase() === 'true'
  const isForm = !isEncodedByKafka && /%[\da-f]{2}|&\w+=/i.test(given)
  const form = new URLSearchParams(isForm ? `scope=${given}` : { scope: given })
  for (const [field, name] of Object.entries(strimziParameters)) {
    const option = jaasOption(login, name)
    if (option !== undefined) form.set(field, option.value)
  }
  const others = [...form]
    .filter(([name]) => name !== 'scope')
    .map(([name, value]) => [name, new Secret(value)] as const)
  return {
    scopes: setting && { ...setting, value: form.getAll('scope').join(' ').split(/\s+/) },
    parameters: others.length > 0 ? Object.fromEntries(others) : undefined,
  }
}

function endpointTlsOf({ properties, files, jaas }: Login): ClientTls | undefined {
  const settings = new Map<string, Setting>()
  for (const [name, setting] of jaas) {
    // Skip ssl.endpoint.identification.algorithm without the `oauth.` prefix. Unlike Strimzi's handler, Kafka's always
    // verifies the endpoint's host name.
    if (/^(oauth\.)?ssl\./.test(name) && name !== 'ssl.endpoint.identification.algorithm')
      settings.set(name.replace(/^oauth\./, ''), setting)
  }
  for (const form of ['location', 'pem'] as const) {
    const setting = properties.unresolved(`https.ca.${form}`)
    if (setting !== undefined) settings.set(`ssl.ca.${form}`, setting)
  }
  if (settings.size === 0) return undefined
  const stored = storedTlsOf(new NestedProperties(properties, settings), files)
  return { serverName: undefined, ca: undefined, client: undefined, insecureSkipVerify: false, ...stored }
}
