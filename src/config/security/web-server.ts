/**
 * The web server's TLS and basic authentication, from `--server.tls.*` or from exporter-toolkit's web configuration
 * file.
 */
import type { ClientAuth, WebAccess, WebTls } from '../config.ts'
import type { Validator } from '../validator.ts'
import { readCaCertificates, readPair } from './certificates.ts'
import { dirname, resolve } from 'node:path'
import * as z from 'zod'
import { isMapping } from '../values/values.ts'
import { Secret } from '../values/secret.ts'
import { isInvalid, show, showName } from '../values/invalid.ts'
import { parseYaml } from '../input/yaml.ts'

const option = 'web.config.file'

/** Configuring TLS both with flags and in `--web.config.file` is an error. */
export function webAccess(validator: Validator): WebAccess {
  const fromFile = readWebConfigFile(validator, validator.settings[option])
  const fromFlags = tlsFromFlags(validator)
  if (fromFile.tls && fromFlags) {
    validator.problem(
      [option, 'server.tls.enabled'],
      'sets tls_server_config, and --server.tls.enabled is also set: choose one',
    )
  }
  return { tls: fromFile.tls ?? fromFlags, users: fromFile.users }
}

function tlsFromFlags(validator: Validator): WebTls | undefined {
  const { settings } = validator
  const files = ['server.tls.cert-file', 'server.tls.key-file', 'server.tls.ca-file'] as const
  if (!settings['server.tls.enabled']) {
    validator.warnIfNotDefault(
      [...files, 'server.tls.mutual-auth-enabled'],
      'TLS of the web server is off (--server.tls.enabled)',
    )
    return undefined
  }
  const mutual = settings['server.tls.mutual-auth-enabled']
  const [cert, key, ca] = files
  if (!mutual)
    validator.warnIfNotDefault([ca], 'client certificates are not required (--server.tls.mutual-auth-enabled)')
  for (const name of mutual ? files : [cert, key]) {
    if (settings[name] !== '') continue
    const why = name === ca ? '--server.tls.mutual-auth-enabled' : '--server.tls.enabled'
    validator.problem([name, 'server.tls.enabled', 'server.tls.mutual-auth-enabled'], `is required with ${why}`)
  }
  const pair = readPair(validator, [cert, key], settings[cert], settings[key])
  return (
    pair && {
      pair,
      ca: mutual ? readCaCertificates(validator, ca, settings[ca]) : undefined,
      clientAuth: mutual ? 'require_and_verify' : 'none',
      minVersion: 'TLSv1.2',
    }
  )
}

const clientAuthByName: Readonly<Record<string, ClientAuth>> = {
  NoClientCert: 'none',
  RequestClientCert: 'request',
  RequireAnyClientCert: 'require_any',
  RequireClientCert: 'require_any',
  VerifyClientCertIfGiven: 'verify_if_given',
  RequireAndVerifyClientCert: 'require_and_verify',
}
const minVersionByName = { TLS12: 'TLSv1.2', TLS13: 'TLSv1.3' } as const

/** Lazy, because building a schema delays the start, and most exporters have no such file. */
const fileSchema = z.lazy(() =>
  z.strictObject({
    tls_server_config: z
      .strictObject({
        cert_file: z.string().min(1),
        key_file: z.string().min(1),
        client_auth_type: z.enum(Object.keys(clientAuthByName)).default('NoClientCert'),
        client_ca_file: z.string().default(''),
        min_version: z.enum(['TLS12', 'TLS13']).default('TLS12'),
      })
      .optional(),
    basic_auth_users: z.record(z.string(), z.string()).default({}),
  }),
)
/** Keys that exporter-toolkit knows and this exporter does not support. */
const notSupported =
  /^(cert|key|client_ca|client_allowed_sans|max_version|cipher_suites|prefer_server_cipher_suites|curve_preferences|http_server_config|rate_limit)$/

/**
 * Limits the bcrypt cost, because any client can trigger a password check. Each increment doubles the time, and at cost
 * 15 one check takes seconds.
 */
const maxBcryptCost = 14

/** Paths in the file are relative to the file's directory. Errors never include a password hash. */
function readWebConfigFile(validator: Validator, path: string): WebAccess {
  const nothing = { tls: undefined, users: undefined }
  const text = path === '' ? undefined : validator.textOfFile(option, path)
  if (text === undefined) return nothing
  const yaml = parseYaml(text)
  if (isInvalid(yaml)) {
    validator.problem([option], `${show(path)} ${yaml.problem}`)
    return nothing
  }
  const { content, warnings } = withoutIrrelevant(yaml.value ?? {})
  const parsed = fileSchema.safeParse(content, { reportInput: true })
  const { tls_server_config: tls, basic_auth_users: users = {} } = parsed.data ?? {}
  const hashes = Object.entries(users)
  const problems =
    parsed.error?.issues.flatMap(describe) ?? hashes.flatMap(([user, hash]) => checkHash(user, hash) ?? [])
  for (const reason of problems) validator.problem([option], `${show(path)}: ${reason}`)
  if (problems.length > 0) return nothing
  if (tls === undefined && hashes.length === 0) {
    const open = validator.settings['server.tls.enabled'] ? 'without a password' : 'without TLS and without a password'
    validator.warn(
      option,
      `${show(path)} sets neither tls_server_config nor basic_auth_users: pages are served ${open}`,
    )
  }
  for (const warning of warnings) validator.warn(option, `${show(path)}: ${warning}`)
  return {
    tls: tls && tlsFromFile(validator, tls, dirname(path)),
    users: hashes.length === 0 ? undefined : Object.fromEntries(hashes.map(([user, hash]) => [user, new Secret(hash)])),
  }
}

function tlsFromFile(
  validator: Validator,
  section: NonNullable<z.infer<typeof fileSchema>['tls_server_config']>,
  directory: string,
): WebTls | undefined {
  const clientAuth = clientAuthByName[section.client_auth_type] ?? 'require_and_verify'
  const hasCa = section.client_ca_file !== ''
  const verifies = clientAuth === 'require_and_verify' || clientAuth === 'verify_if_given'
  // Require client_ca_file, because without it Node would accept a client certificate from any public CA.
  if (verifies && !hasCa) validator.problem([option], 'this client_auth_type requires client_ca_file')
  if (!verifies && hasCa) {
    validator.problem(
      [option],
      'client_ca_file has no effect unless client_auth_type is RequireAndVerifyClientCert or VerifyClientCertIfGiven',
    )
  }
  const [certPath, keyPath] = [resolve(directory, section.cert_file), resolve(directory, section.key_file)]
  const pair = readPair(validator, [option, option], certPath, keyPath)
  const ca = readCaCertificates(validator, option, hasCa ? resolve(directory, section.client_ca_file) : '')
  return pair && { pair, ca, clientAuth, minVersion: minVersionByName[section.min_version] }
}

/**
 * Drops the keys of the web configuration file that would change nothing here, because many users share one file among
 * all their exporters. These are empty sections, HTTP tuning, and settings that this server already follows.
 *
 * A key that demands stricter security than this server offers is kept, so that validation rejects the file.
 */
function withoutIrrelevant(content: unknown): { readonly content: unknown; readonly warnings: readonly string[] } {
  if (!isMapping(content)) return { content, warnings: [] }
  const { http_server_config: http, ...rest } = withoutEmpty(content)
  const { tls_server_config: tls } = rest
  if (isMapping(tls)) {
    const given = withoutEmpty(tls)
    delete given['prefer_server_cipher_suites']
    if (given['max_version'] === 'TLS13') delete given['max_version']
    rest['tls_server_config'] = given
  }
  const warnings =
    http === undefined ? [] : ['http_server_config has no effect: the exporter serves HTTP/1.1 with fixed headers']
  // A template that renders no users leaves an empty basic_auth_users key.
  if ('basic_auth_users' in content && !('basic_auth_users' in rest)) {
    warnings.push('basic_auth_users is empty: pages are served without authentication')
  }
  return { content: rest, warnings }
}

function withoutEmpty(mapping: object): Record<string, unknown> {
  const isEmpty = (value: unknown) => value === null || (Array.isArray(value) && value.length === 0)
  return Object.fromEntries(Object.entries(mapping).filter(([, value]) => !isEmpty(value)))
}

function describe(issue: z.core.$ZodIssue): readonly string[] {
  // Do not print this key, because it may contain a password. YAML reads `{user:password}`, and what follows a comma in
  // a password, as a key without a value.
  if (issue.path[0] === 'basic_auth_users' && issue.input === null)
    return ['basic_auth_users has a user without a hash: write USER: HASH, with a space after the colon']
  const at = issue.path.map((key) => showName(String(key))).join('.')
  if (issue.code === 'unrecognized_keys') {
    const { shape } = fileSchema.unwrap()
    const validKeys = Object.keys(at === '' ? shape : shape.tls_server_config.def.innerType.shape)
    return issue.keys.map((key) => {
      const name = at === '' ? showName(key) : `${at}.${showName(key)}`
      return notSupported.test(key)
        ? `${name} is not supported here`
        : `${name} is unknown; valid keys are ${validKeys.join(', ')}`
    })
  }
  if (issue.code === 'invalid_value') return [`${at} is not one of ${issue.values.join(', ')}`]
  if (issue.code === 'too_small') return [`${at} is empty`]
  if (issue.code !== 'invalid_type') return [`${at} is invalid`]
  if (issue.input === undefined && issue.expected === 'string') return [`${at} is required`]
  return [
    `${at === '' ? 'the file' : at} must be ${issue.expected === 'string' ? 'a string' : 'a mapping of keys to values'}`,
  ]
}

function checkHash(user: string, hash: string): string | undefined {
  const cost = /^\$2[abxy]\$(\d\d)\$[./A-Za-z0-9]{53}$/.exec(hash)?.[1]
  if (user === '' || user.includes(':'))
    return `basic_auth_users: ${show(showName(user))} is not a valid user name: it must not be empty or contain a colon`
  if (cost === undefined) return `basic_auth_users.${user} is not a bcrypt hash; create one with htpasswd -nBC 10`
  return Number(cost) >= 4 && Number(cost) <= maxBcryptCost
    ? undefined
    : `basic_auth_users.${user} has the bcrypt cost ${Number(cost)}; use 4 to ${maxBcryptCost}`
}
