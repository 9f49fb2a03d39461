/**
 * `--command-config`: reads the client.properties of Kafka's own tools as the lowest layer of the configuration. What
 * the file demands and the exporter cannot do is an error, so that it never connects with less security.
 * The file of `--controller-command-config` is read in the same way, into a layer of its own.
 */
import { isInvalid, show, type Invalid } from '../values/invalid.ts'
import { isEmpty, overlay, readLayer, type Context, type Files, type Layer, type Stored } from '../input/layer.ts'
import { OPTIONS, type OptionName } from '../options.ts'
import { maxFileBytes, readBytes } from '../input/read-file.ts'
import { normalize, type GivenValue, type GivenValues } from '../input/settings.ts'
import { nearest } from '../input/nearest.ts'
import { ClientProperties, type Setting } from './client-properties.ts'
import { parsePropertiesFile, type FileProperty } from './java-properties.ts'
import { isForLibrdkafka } from './java-tools.ts'
import { isSecurityKey, isUnknownSecurityKey, knownKeys } from './keys.ts'
import type { Above, Options, TranslatedLogin } from './login-lookup.ts'
import { loginOptions } from './login.ts'
import { storedTlsOf } from './stores.ts'

type Given = GivenValues['given']

/**
 * The options that get no further errors once the file has an error, because those errors would only be its
 * consequences.
 */
const dependentOptions: readonly OptionName[] = ['command-config', 'sasl.enabled', 'sasl.mechanism']

interface NamedFile {
  readonly option: GivenValue
  readonly path: string
  readonly isForControllers: boolean
}

/** As `readLayer`, with the files that `given` names below the options of `given`. */
export function readLayerWithCommandConfig(given: Given, context: Context, env: NodeJS.ProcessEnv): Layer {
  const forControllers = fileOf('controller-command-config', given, context)
  const ofControllers = forControllers && readControllersLayer(forControllers, context, env)
  const listed = ofControllers?.given.get('kafka.controller')
  const all = listed === undefined ? given : overlay([new Map([['kafka.controller', listed]]), given])
  const file = fileOf('command-config', given, context)
  const layer = file === undefined ? readLayer(all, context) : readFileBelow(file, all, context, env)
  if (ofControllers === undefined) return layer
  // The controllers use the same krb5.conf as the brokers, because a process has only one.
  const krb5 = { 'sasl.kerberos-config-path': layer.settings['sasl.kerberos-config-path'] }
  return { ...layer, ofControllers: { ...ofControllers, settings: { ...ofControllers.settings, ...krb5 } } }
}

function fileOf(
  name: 'command-config' | 'controller-command-config',
  given: Given,
  { findings }: Context,
): NamedFile | undefined {
  const option = given.get(name)
  const path = option && normalize(option, OPTIONS[name].type).given.value
  if (option === undefined || typeof path !== 'string') return undefined
  if (path !== '') return { option, path, isForControllers: name === 'controller-command-config' }
  // An empty path usually comes from an unset shell variable.
  findings.warnings.push(`${option.origin} has no effect: the value is empty`)
  return undefined
}

/**
 * Reads the controllers' properties file. Neither the options nor the JAAS file of KAFKA_OPTS apply to it, because they
 * hold the brokers' credentials.
 */
function readControllersLayer(file: NamedFile, context: Context, env: NodeJS.ProcessEnv): Layer {
  const { problems } = context.findings
  const errorsBefore = problems.length
  const layer = readFileBelow(file, new Map(), context, { ...env, KAFKA_OPTS: undefined })
  if (problems.slice(errorsBefore).some((problem) => /--(tls|sasl)\./.test(problem)))
    problems.push(`${file.option.origin}: correct the file itself: --tls.*, --sasl.* and KAFKA_OPTS do not apply to it`)
  return layer
}

function readFileBelow(file: NamedFile, given: Given, context: Context, env: NodeJS.ProcessEnv): Layer {
  const { option, path, isForControllers } = file
  const { problems, warnings } = context.findings
  const all = readProperties(path, context.files)
  const properties = new ClientProperties(path, isInvalid(all) ? [] : all)
  if (isInvalid(all)) properties.problem(option, all.problem)
  else if (all.length === 0 && !isForControllers) properties.warn(option, `${show(path)} sets no property`)
  // Do not report a missing address after an earlier problem. That problem, such as a misspelled --kafka.server, may be
  // why no address is given.
  const mayBeMisspelled = problems.length > 0 && !properties.has('bootstrap.servers')
  const needsServers = !isForControllers && !given.has('kafka.server') && !mayBeMisspelled
  const { options, stored } = isInvalid(all)
    ? noTranslation
    : translate(properties, given, context.files, env, needsServers)
  problems.push(...properties.findings.problems)
  warnings.push(...properties.findings.warnings)
  const below = Object.entries(options).filter(([, value]) => value !== undefined)
  const layer = readLayer(overlay([new Map(below as [OptionName, GivenValue][]), given]), context)
  const hasFailed = properties.findings.problems.length > 0
  return { ...layer, stored, bad: new Set([...layer.bad, ...(hasFailed ? dependentOptions : [])]) }
}

function readProperties(path: string, { readFile }: Files): readonly FileProperty[] | Invalid {
  const read = readBytes(path, readFile)
  if (isInvalid(read)) return read
  if (read.bytes.length > maxFileBytes) return { problem: `${show(path)} is larger than 1 MiB` }
  const parsed = parsePropertiesFile(read.bytes)
  return isInvalid(parsed) ? { problem: `${show(path)} ${parsed.problem}` } : parsed
}

interface Translation {
  readonly options: Options
  readonly stored: Stored | undefined
}

const noTranslation: Translation = { options: {}, stored: undefined }

function translate(
  properties: ClientProperties,
  given: Given,
  files: Files,
  env: NodeJS.ProcessEnv,
  needsServers: boolean,
): Translation {
  const above = aboveOf(given, env)
  warnAboutUnknownKeys(properties)
  const protocol = protocolOf(properties)
  const [tls, sasl] = [
    switchOf('tls.enabled', protocol, given, properties),
    switchOf('sasl.enabled', protocol, given, properties),
  ]
  const verification = tls ? properties.setting('enable.ssl.certificate.verification') : undefined
  const controllers = given.has('kafka.controller') ? undefined : properties.setting('bootstrap.controllers')
  const options: Options = {
    'kafka.server': needsServers ? bootstrapServers(properties, tls !== undefined) : undefined,
    'kafka.controller': controllers && withoutListenerNames(controllers),
    'tls.enabled': tls,
    'tls.insecure-skip-tls-verify':
      verification?.value.toLowerCase() === 'false' ? { ...verification, value: true } : undefined,
    'sasl.enabled': sasl,
  }
  const { oauth, ...login }: TranslatedLogin = sasl ? loginOptions(properties, above, files) : {}
  const replaced = { ca: above.has('tls.ca-file'), client: above.has('tls.cert-file') || above.has('tls.key-file') }
  const isSecuredByOptions = [tls, sasl].some((on) => on !== undefined && on.origin !== protocol?.origin)
  const toolsNeedOwnConfig = isSecuredByOptions || isForLibrdkafka(properties) || undefined
  return {
    options: { ...options, ...login },
    stored: { tls: tls && storedTlsOf(properties, files, replaced), oauth, toolsNeedOwnConfig },
  }
}

function aboveOf(given: Given, env: NodeJS.ProcessEnv): Above {
  const hasValue = (name: OptionName): boolean => given.has(name) && !isEmpty(given.get(name)?.value)
  const mechanism = OPTIONS['sasl.mechanism'].type.parse(given.get('sasl.mechanism')?.value)
  return {
    mechanism: typeof mechanism === 'string' ? mechanism : undefined,
    has: (name) => hasValue(name) || (name === 'sasl.password' && hasValue('sasl.password-file')),
    env,
  }
}

/** The most unknown keys that are reported. A longer list would only mean that this is another kind of file. */
const maxUnknownKeys = 10

function warnAboutUnknownKeys(properties: ClientProperties): void {
  const unknown = new Set(properties.all.map(({ key }) => key).filter(isUnknownSecurityKey))
  for (const key of [...unknown].slice(0, maxUnknownKeys)) {
    const near = nearest(key, knownKeys)
    const hint = near === undefined ? '' : `; did you mean ${near}?`
    properties.warn({ origin: properties.originOf(key) }, `is unknown and ignored${hint}`)
  }
}

const protocols = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL']

/** Finds a protocol or a login under a key that Kafka does not read: one with a prefix, in quotes, or in a JAAS file. */
const strayProtocol = /security.?protocol|LoginModule|SASL_(SSL|PLAINTEXT)/i

function protocolOf(properties: ClientProperties): Setting | undefined {
  const errorsBefore = properties.findings.problems.length
  const protocol = properties.setting('security.protocol')
  if (protocol !== undefined) {
    const value = protocol.value.toUpperCase()
    if (protocols.includes(value)) return { ...protocol, value }
    properties.problem(protocol, `${show(protocol.value)} is not one of ${protocols.join(', ')}`)
    return undefined
  }
  if (properties.findings.problems.length > errorsBefore) return undefined
  // Report a missing security.protocol if the file has security settings. Kafka's tools would fall back to PLAINTEXT,
  // which such a file cannot have meant.
  const stray = properties.all.find(({ key, value }) => isSecurityKey(key) || strayProtocol.test(`${key} ${value}`))
  if (stray !== undefined) {
    const text = `is missing, although line ${stray.line} has a security setting: set it to one of ${protocols.join(', ')}, and remove any prefix or quotes from the keys`
    properties.problem({ origin: properties.originOf('security.protocol') }, text)
  }
  return undefined
}

/**
 * Returns the value `true` if TLS or SASL is on. An option may switch on what security.protocol does not ask for, but
 * may not switch off what it asks for.
 */
function switchOf(
  name: 'tls.enabled' | 'sasl.enabled',
  protocol: Setting | undefined,
  given: Given,
  properties: ClientProperties,
): GivenValue | undefined {
  const option = given.get(name)
  const chosen = option && OPTIONS[name].type.parse(option.value)
  if (!protocol?.value.includes(name === 'tls.enabled' ? 'SSL' : 'SASL')) return chosen === true ? option : undefined
  if (option !== undefined && chosen === false)
    properties.problem(option, `is off, but ${protocol.origin} is ${protocol.value}: change one of the two`)
  return { value: true, origin: protocol.origin }
}

/** Kafka ignores a listener's name before an address, as in SASL_SSL://host:9092. */
const listenerName = /^[\w-]+:\/\//

function bootstrapServers(properties: ClientProperties, hasTls: boolean): GivenValue | undefined {
  const errorsBefore = properties.findings.problems.length
  const setting = properties.setting('bootstrap.servers', 'metadata.broker.list')
  if (setting === undefined) {
    // Do not fall back to the default address, because this file's credentials are not meant for it.
    if (properties.findings.problems.length === errorsBefore)
      properties.problem(
        { origin: properties.originOf('bootstrap.servers') },
        'is missing: add it, or set --kafka.server',
      )
    return undefined
  }
  if (/[=@]/.test(setting.value)) {
    properties.problem(setting, 'is not a list of addresses: write HOST:PORT,HOST:PORT')
    return undefined
  }
  if (!hasTls && /SSL:\/\//i.test(setting.value) && properties.findings.problems.length === 0)
    properties.problem(setting, 'names a listener with TLS, but security.protocol is neither SSL nor SASL_SSL')
  return withoutListenerNames(setting)
}

/** Kafka's clients accept `NAME://HOST:PORT` in a list of addresses, and ignore the name. */
function withoutListenerNames(setting: GivenValue & { readonly value: string }): GivenValue {
  const servers = setting.value.split(',').map((server) => server.trim().replace(listenerName, ''))
  return { ...setting, value: servers.join(',') }
}
