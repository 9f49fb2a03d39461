/** Translates the SASL settings of client.properties into `--sasl.*` options. */
import { isInvalid, show } from '../values/invalid.ts'
import type { Files } from '../input/layer.ts'
import { saslExtensions } from '../values/sasl-extensions.ts'
import type { GivenValue } from '../input/settings.ts'
import { ClientProperties, type Setting } from './client-properties.ts'
import { parseJaas, parseJaasFile } from './jaas.ts'
import type { Key } from './keys.ts'
import {
  fileAt,
  lookUp,
  ownLogin,
  requireAll,
  type Above,
  type Login,
  type Mechanism,
  type Options,
  type TranslatedLogin,
} from './login-lookup.ts'
import { extensionsOf, oauthJaasOptions, oauthOptions } from './oauth.ts'

interface Kind {
  readonly modules: readonly string[]
  /** The JAAS options that are translated or harmless. Any other would change the login, and is refused. */
  readonly jaasOptions: RegExp
  readonly translate: (login: Login) => TranslatedLogin
}

const withPassword: Kind = {
  modules: ['PlainLoginModule', 'ScramLoginModule'],
  // Files that were copied from a broker also list its users.
  jaasOptions: /^(username|password|serviceName|debug|user_.*)$/,
  translate: passwordOptions,
}

const kinds: Readonly<Record<Mechanism, Kind>> = {
  plain: withPassword,
  'scram-sha-256': withPassword,
  'scram-sha-512': withPassword,
  gssapi: { modules: ['Krb5LoginModule'], jaasOptions: /^/, translate: kerberosOptions },
  oauthbearer: {
    modules: ['OAuthBearerLoginModule'],
    jaasOptions: oauthJaasOptions,
    translate: oauthOptions,
  },
  awsiam: {
    modules: ['IAMLoginModule', 'OAuthBearerLoginModule'],
    jaasOptions: /^aws/,
    translate: awsOptions,
  },
}

const mechanisms: ReadonlyMap<string, Mechanism> = new Map([
  ['PLAIN', 'plain'],
  ['SCRAM-SHA-256', 'scram-sha-256'],
  ['SCRAM-SHA-512', 'scram-sha-512'],
  ['GSSAPI', 'gssapi'],
  ['OAUTHBEARER', 'oauthbearer'],
  ['AWS_MSK_IAM', 'awsiam'],
])

const classKeys = [
  'sasl.login.class',
  'sasl.login.callback.handler.class',
  'sasl.client.callback.handler.class',
  'sasl.oauthbearer.jwt.retriever.class',
] as const

/** The Java classes whose work the exporter does itself. */
const knownClasses = [
  /^org\.apache\.kafka\.common\.security\.oauthbearer\.internals\.(unsecured\.OAuthBearerUnsecuredLoginCallbackHandler|OAuthBearer(RefreshingLogin|SaslClientCallbackHandler))$/,
  /^org\.apache\.kafka\.common\.security\.oauthbearer\.(secured\.)?OAuthBearerLoginCallbackHandler$/,
  /^org\.apache\.kafka\.common\.security\.oauthbearer\.(Default|ClientCredentials|File|JwtBearer)JwtRetriever$/,
  /^io\.strimzi\.kafka\.oauth\.client\.JaasClientOauthLoginCallbackHandler$/,
  /^software\.amazon\.msk\.auth\.iam\.IAM(Client|OAuthBearerLogin)CallbackHandler$/,
]

export function loginOptions(properties: ClientProperties, above: Above, files: Files): TranslatedLogin {
  const named = mechanismOf(properties, above)
  const mechanism = above.mechanism ?? named?.value
  if (mechanism === undefined) return {}
  const kind = kinds[mechanism]
  const options: Options = { 'sasl.mechanism': named }
  // Ignore the file's login if it is for another kind of mechanism, so that its secret does not reach the brokers as a
  // password.
  const isForOtherKind = named !== undefined && kinds[named.value] !== kind
  if (isForOtherKind) return options
  if (hasWholeLogin(above, mechanism))
    return { ...options, ...(mechanism === 'oauthbearer' && keptExtensions(properties, above, files)) }
  const errorsBefore = properties.findings.problems.length
  checkClasses(properties)
  const jaas = jaasOptionsOf({ properties, above, files }, kind, named)
  if (properties.findings.problems.length > errorsBefore) return options
  return { ...options, ...kind.translate({ properties, above, files, jaas }) }
}

/**
 * The file's SASL extensions, for when options replace its login. The brokers need the extensions wherever the token
 * comes from. Errors in the replaced login are ignored.
 */
function keptExtensions({ path, all }: ClientProperties, above: Above, files: Files): Options {
  const login = { properties: new ClientProperties(path, all), above: { ...above, env: {} }, files }
  const extensions = extensionsOf({ ...login, jaas: jaasOptionsOf(login, kinds.oauthbearer, undefined) })
  return isInvalid(saslExtensions().parse(extensions?.value)) ? {} : { 'sasl.oauthbearer-extensions': extensions }
}

function hasWholeLogin({ has, mechanism: chosen }: Above, mechanism: Mechanism): boolean {
  const hasUser = has('sasl.username') && (has('sasl.password') || has('sasl.keytab-path'))
  if (mechanism === 'awsiam') return chosen === 'awsiam'
  if (mechanism !== 'oauthbearer') return hasUser && mechanism !== 'gssapi'
  return has('sasl.oauthbearer-token-file') || (hasUser && has('sasl.oauthbearer-token-url'))
}

function mechanismOf(properties: ClientProperties, above: Above): (GivenValue & { value: Mechanism }) | undefined {
  const setting = properties.setting('sasl.mechanism', 'sasl.mechanisms')
  if (setting === undefined) {
    // GSSAPI is the default of Kafka's clients.
    const isDefault = above.mechanism === undefined && !properties.has('sasl.password')
    if (isDefault) return { value: 'gssapi', origin: properties.originOf('sasl.mechanism') }
    if (above.mechanism === undefined)
      properties.problem({ origin: properties.originOf('sasl.mechanism') }, 'is missing')
    return undefined
  }
  const value = mechanisms.get(setting.value.toUpperCase())
  if (value === undefined) {
    if (above.mechanism === undefined)
      properties.problem(setting, `${show(setting.value)} is not one of ${[...mechanisms.keys()].join(', ')}`)
    return undefined
  }
  const isIam = classKeys.some((key) =>
    properties.unresolved(key)?.value.endsWith('.IAMOAuthBearerLoginCallbackHandler'),
  )
  return { value: value === 'oauthbearer' && isIam ? 'awsiam' : value, origin: setting.origin }
}

function checkClasses(properties: ClientProperties): void {
  for (const key of classKeys) {
    const setting = properties.setting(key)
    if (setting === undefined || knownClasses.some((known) => known.test(setting.value))) continue
    const remedy = `${ownLogin}; for a token from another program, use --sasl.oauthbearer-token-file`
    properties.problem(setting, `names a Java class, which the exporter cannot run: ${remedy}`)
  }
}

/** Like Kafka's tools, falls back to the JAAS file that KAFKA_OPTS names, unless the login is given in another way. */
function jaasFileOf(login: Omit<Login, 'jaas'>, kind: Kind): Setting | undefined {
  const { properties, above } = login
  const hasLogin =
    kind === kinds.awsiam ||
    (['sasl.password', 'sasl.keytab-path'] as const).some(above.has) ||
    properties.all.some(({ key, value }) => credentialKey.test(key) || value.startsWith('file:'))
  const path = /-Djava\.security\.auth\.login\.config==?(?:file:)?(\S+)/.exec(above.env['KAFKA_OPTS'] ?? '')?.[1]
  return hasLogin || path === undefined
    ? undefined
    : fileAt(login, { value: path, origin: 'the JAAS file of KAFKA_OPTS' })
}

const credentialKey =
  /^sasl\.(password|kerberos\.keytab|oauthbearer\.(client\.(credentials\.client\.)?secret|assertion\..+|config))$/

function jaasOptionsOf(login: Omit<Login, 'jaas'>, kind: Kind, mechanism: GivenValue | undefined): Login['jaas'] {
  const { properties } = login
  const line = properties.unresolved('sasl.jaas.config')
  const config = line ?? jaasFileOf(login, kind)
  if (config === undefined) return new Map()
  const jaas = line ? parseJaas(config.value) : parseJaasFile(config.value)
  if (isInvalid(jaas)) {
    // A reference to a config provider needs no quotes, and may be the whole line.
    if (properties.resolved(config) !== undefined) properties.problem(config, jaas.problem)
    return new Map()
  }
  if (!kind.modules.includes(jaas.module)) {
    const isKnown = Object.values(kinds).some(({ modules }) => modules.includes(jaas.module))
    const isDefault =
      mechanism?.value === 'gssapi' && properties.unresolved('sasl.mechanism', 'sasl.mechanisms') === undefined
    const mismatch = `${jaas.module} does not fit sasl.mechanism${isDefault ? ', which is GSSAPI if it is not set' : ''}`
    properties.problem(config, isKnown ? mismatch : `names a login module that the exporter cannot run: ${ownLogin}`)
    return new Map()
  }
  const unknown = [...jaas.options].find(([name, value]) => !kind.jaasOptions.test(name) && value !== 'false')?.[0]
  if (unknown !== undefined) properties.problem(config, `${whyUnusable(unknown)}: ${ownLogin}`)
  return new Map([...jaas.options].map(([name, value]) => [name, { value, origin: `${name} in ${config.origin}` }]))
}

/**
 * Says why a JAAS option cannot be used. The option's name is shown only if it has a known form, because after a stray
 * quote the "name" is a piece of the password.
 */
function whyUnusable(name: string): string {
  if (name === 'tokenauth') return 'the exporter does not support delegation tokens (tokenauth)'
  return `the exporter has no equivalent of ${/^(oauth|ssl)\.[a-z.]{1,50}$/.test(name) ? name : 'one of its options'}`
}

const inKafkaOpts = 'a JAAS file is read only if KAFKA_OPTS names it, and not in a fleet'

function passwordOptions(login: Login): Options {
  // Ignore librdkafka's keys if the file also has a JAAS line. Java ignores them too, and the exporter must log in as
  // Kafka's tools do.
  const keys = (key: Key): readonly Key[] => (login.jaas.size > 0 ? [] : [key])
  const options = {
    'sasl.username': lookUp(login, { option: 'sasl.username', keys: keys('sasl.username'), jaas: ['username'] }),
    'sasl.password': lookUp(login, { option: 'sasl.password', keys: keys('sasl.password'), jaas: ['password'] }),
  }
  const text = `needs username="..." and password="...", or else --sasl.username and --sasl.password-file; ${inKafkaOpts}`
  return requireAll(login, options, ['sasl.username', 'sasl.password'], text)
}

function kerberosOptions(login: Login): Options {
  const { above, jaas } = login
  const usesKeytab = jaas.get('useKeyTab')?.value.toLowerCase() === 'true'
  const keytab = above.has('sasl.password')
    ? undefined
    : lookUp(login, { option: 'sasl.keytab-path', keys: ['sasl.kerberos.keytab'], jaas: usesKeytab ? ['keyTab'] : [] })
  const hasKeytab = keytab !== undefined || (above.has('sasl.keytab-path') && !above.has('sasl.password'))
  const options = {
    'sasl.username': lookUp(login, { option: 'sasl.username', keys: ['sasl.kerberos.principal'], jaas: ['principal'] }),
    'sasl.keytab-path': keytab && { ...keytab, value: keytab.value.replace(/^file:(\/\/)?/, '') },
    'sasl.kerberos-auth-type': hasKeytab
      ? { value: 'keytabAuth', origin: login.properties.originOf('sasl.jaas.config') }
      : undefined,
    'sasl.service-name': lookUp(login, {
      option: 'sasl.service-name',
      keys: ['sasl.kerberos.service.name'],
      jaas: ['serviceName'],
    }),
  }
  const credential = above.has('sasl.password') ? 'sasl.password' : 'sasl.keytab-path'
  const text = `GSSAPI needs useKeyTab=true, keyTab and principal, or else --sasl.username and --sasl.keytab-path; the ticket of kinit is not used, and ${inKafkaOpts}`
  return requireAll(login, options, ['sasl.username', credential], text)
}

/**
 * Refuses an AWS role or profile in the JAAS line that the exporter would not use. The exporter would otherwise log in
 * as another identity than Kafka's tools do.
 */
function awsOptions({ properties, above, jaas }: Login): Options {
  const [profile, role] = [jaas.get('awsProfileName'), jaas.get('awsRoleArn')]
  const why = 'the exporter takes its AWS identity from the environment'
  if (role !== undefined) {
    const remedy = 'set AWS_PROFILE to a profile with this role_arn, and add --sasl.mechanism=awsiam to skip this line'
    properties.problem(role, `${why}: ${remedy}`)
  } else if (profile !== undefined && profile.value !== awsProfileOf(above.env)) {
    properties.problem(profile, `${why}: set AWS_PROFILE to this profile`)
  }
  return {}
}

/** The AWS SDK treats an empty AWS_PROFILE as unset. */
function awsProfileOf(env: Readonly<Record<string, string | undefined>>): string {
  const profile = env['AWS_PROFILE'] ?? ''
  return profile === '' ? 'default' : profile
}
