/** Validates the `--sasl.*` options. Each mechanism requires some of them, and warns about those that it ignores. */
import { unknownProfileWarning } from './aws-profile.ts'
import type { Sasl, TokenSource } from '../config.ts'
import { optionsWithPrefix, type OptionName } from '../options.ts'
import type { Validator } from '../validator.ts'
import { show } from '../values/invalid.ts'

const kerberosOptions = [
  'sasl.kerberos-auth-type',
  'sasl.keytab-path',
  'sasl.realm',
  'sasl.service-name',
  'sasl.kerberos-config-path',
] as const
const oauthOptions = [
  'sasl.oauthbearer-token-url',
  'sasl.oauthbearer-scopes',
  'sasl.oauthbearer-token-file',
  'sasl.oauthbearer-extensions',
] as const

interface Surroundings {
  readonly env: NodeJS.ProcessEnv
  readonly isInFleet: boolean
}

/** How to authenticate to the brokers; undefined if SASL is disabled. */
export function saslConfig(validator: Validator, surroundings: Surroundings): Sasl | undefined {
  const { settings } = validator
  if (!settings['sasl.enabled']) {
    const mechanismSpecific: readonly OptionName[] = ['sasl.aws-region', ...kerberosOptions]
    const general = optionsWithPrefix('sasl.').filter((name) => !mechanismSpecific.includes(name))
    const reason = 'SASL is off (--sasl.enabled)'
    validator.warnIfNotDefault(general, reason)
    validator.warnIfSet(mechanismSpecific, reason)
    return undefined
  }
  const mechanism = settings['sasl.mechanism']
  const reason = `the SASL mechanism is ${mechanism}`
  if (mechanism !== 'gssapi') validator.warnIfSet(kerberosOptions, reason)
  if (mechanism === 'awsiam') return awsIamConfig(validator, surroundings)
  validator.warnIfSet(['sasl.aws-region'], reason)
  if (mechanism === 'oauthbearer')
    return { mechanism, ...tokenSource(validator, surroundings), extensions: settings['sasl.oauthbearer-extensions'] }
  validator.warnIfNotDefault(oauthOptions, reason)
  if (mechanism === 'gssapi') return kerberosConfig(validator)
  requireCredentials(validator, 'sasl.password')
  return { mechanism, username: settings['sasl.username'], password: settings['sasl.password'] }
}

function requireCredentials({ settings, problem }: Validator, secret: 'sasl.password' | 'sasl.keytab-path'): void {
  const required = (name: OptionName): void =>
    problem([name, 'sasl.enabled', 'sasl.mechanism'], 'is required with --sasl.enabled')
  if (settings['sasl.username'] === '') required('sasl.username')
  const value = secret === 'sasl.password' ? settings[secret].reveal() : settings[secret]
  if (value === '') required(secret)
}

/**
 * The token file from kafka_exporter's variable. It is ignored if there is another source of tokens, and in a fleet,
 * where its token would reach several clusters.
 */
function defaultTokenFile({ settings, stored }: Validator, { env, isInFleet }: Surroundings): string {
  const hasOtherSource = settings['sasl.oauthbearer-token-url'] !== '' || stored?.oauth !== undefined
  return hasOtherSource || isInFleet ? '' : (env['SASL_OAUTHBEARER_TOKEN_FILE'] ?? '')
}

function tokenSource(validator: Validator, surroundings: Surroundings): TokenSource {
  const { settings } = validator
  const tokenFile = settings['sasl.oauthbearer-token-file'] || defaultTokenFile(validator, surroundings)
  if (tokenFile !== '') {
    validator.textOfFile('sasl.oauthbearer-token-file', tokenFile)
    validator.warnIfNotDefault(
      ['sasl.username', 'sasl.password', 'sasl.oauthbearer-token-url', 'sasl.oauthbearer-scopes'],
      'the token comes from --sasl.oauthbearer-token-file',
    )
    return { tokenFile }
  }
  const stored = validator.stored?.oauth
  if (stored && 'token' in stored) return stored
  if (stored?.grant === undefined) {
    if (settings['sasl.username'] === '') requireCredentials(validator, 'sasl.password')
    // A missing secret is only a warning. kafka_exporter accepts it too, because a token endpoint on the same host may
    // need no secret.
    else if (settings['sasl.password'].reveal() === '')
      validator.warn('sasl.password', 'is not set, so the token is requested without a client secret')
  }
  const tokenUrl = settings['sasl.oauthbearer-token-url']
  if (tokenUrl === '') {
    validator.problem(
      ['sasl.oauthbearer-token-url', 'sasl.mechanism'],
      'is required with the mechanism oauthbearer, unless --sasl.oauthbearer-token-file is set',
    )
  }
  if (tokenUrl.startsWith('http:')) {
    validator.warn('sasl.oauthbearer-token-url', 'the client secret is sent without encryption')
  }
  return {
    tokenUrl,
    clientId: settings['sasl.username'],
    clientSecret: settings['sasl.password'],
    scopes: settings['sasl.oauthbearer-scopes'],
    ...stored,
  }
}

function kerberosConfig(validator: Validator): Sasl {
  const { settings } = validator
  const hasKeytab = usesKeytab(validator)
  if (!hasKeytab) validator.warnIfNotDefault(['sasl.keytab-path'], 'it requires --sasl.kerberos-auth-type=keytabAuth')
  requireCredentials(validator, hasKeytab ? 'sasl.keytab-path' : 'sasl.password')
  const username = settings['sasl.username']
  const realm = settings['sasl.realm']
  const keytab = settings['sasl.keytab-path']
  const configPath = settings['sasl.kerberos-config-path']
  if (hasKeytab) validator.warnIfUnreadable('sasl.keytab-path', keytab)
  validator.warnIfUnreadable('sasl.kerberos-config-path', configPath)
  return {
    mechanism: 'gssapi',
    principal: realm === '' || username.includes('@') ? username : `${username}@${realm}`,
    password: hasKeytab ? undefined : settings['sasl.password'],
    keytab,
    service: settings['sasl.service-name'] || 'kafka',
    configPath,
  }
}

function usesKeytab({ settings, problem, warn }: Validator): boolean {
  const given = settings['sasl.kerberos-auth-type']
  const authType = given.trim().toLowerCase()
  if (['', 'userauth', 'keytabauth'].includes(authType)) return authType === 'keytabauth'
  const unknown = `${show(given)} is not one of userauth, keytabauth`
  // If a password is set, an unknown type is only a warning, because kafka_exporter takes every unknown type to mean a
  // password.
  if (settings['sasl.password'].reveal() !== '') {
    warn('sasl.kerberos-auth-type', `${unknown}, so the exporter uses the password`)
    return false
  }
  problem(['sasl.kerberos-auth-type'], unknown)
  // Guess the intended type, so that a typo does not also cause an error about a missing password.
  return settings['sasl.keytab-path'] !== ''
}

function awsIamConfig(validator: Validator, surroundings: Surroundings): Sasl {
  const unused = ['sasl.username', 'sasl.password', ...oauthOptions] as const
  validator.warnIfNotDefault(unused, 'awsiam uses the default AWS credential chain')
  if (!validator.settings['tls.enabled']) {
    validator.warn('sasl.mechanism', 'Amazon MSK requires --tls.enabled with awsiam')
  }
  const warning = unknownProfileWarning(surroundings.env)
  if (warning !== undefined) validator.warn('sasl.mechanism', warning)
  return { mechanism: 'awsiam', region: awsRegion(validator, surroundings) }
}

/** The brokers' AWS region. MSK rejects a token that was signed for another region. */
function awsRegion({ settings, problem }: Validator, { env, isInFleet }: Surroundings): string {
  // Match the region only at the end of the host name, because the cluster's name may contain another region's name.
  const mskHost = /\.kafka(?:-serverless)?\.([a-z0-9-]+)\.amazonaws\.[a-z.]+$/
  const hostRegions = settings['kafka.server'].flatMap(({ host }) => mskHost.exec(host.toLowerCase())?.[1] ?? [])
  // AWS_REGION is the region of the process, and a fleet may span several.
  const ofProcess = isInFleet && hostRegions.length > 0 ? [] : [env['AWS_REGION'], env['AWS_DEFAULT_REGION']]
  const candidates = [settings['sasl.aws-region'], ...ofProcess, hostRegions[0]]
  const region = candidates.find((candidate) => candidate) ?? ''
  const isValid = hostRegions.length > 0 ? hostRegions.includes(region) : /^[a-z]+(-[a-z]+)+-\d+$/.test(region)
  const advice = `use ${hostRegions[0] ?? 'a name such as eu-central-1'} (the default is AWS_REGION)`
  if (!isValid) problem(['sasl.aws-region'], `${show(region)} is not the brokers' region: ${advice}`)
  return region
}
