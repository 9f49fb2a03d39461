/**
 * The entry point of config/: merges flags, environment and YAML file into a validated `Config`, or into a list of
 * errors.
 */
import type { Config } from './config.ts'
import { createValidator } from './validator.ts'
import { fillEmptyFlags, parseEnvironment } from './input/environment.ts'
import { extensionPrefix, isClientProperties, parseConfigFile, type FileValues } from './input/config-file.ts'
import { readLayerWithCommandConfig } from './command-config/read.ts'
import { parseFlags, type Flags } from './input/flags.ts'
import { assembleFleet } from './fleet/fleet.ts'
import { cutWarning, overlay, readLayer, type Files, type Once } from './input/layer.ts'
import type { GivenValue, GivenValues } from './input/settings.ts'
import { assemble } from './assemble.ts'
import type { OptionName } from './options.ts'
import { directoryAt, readSmallFile, readText, type IsDirectory, type ReadFile } from './input/read-file.ts'
import { asConfigFile } from './redacted.ts'
import { kerberosConflicts } from './security/kerberos-conflicts.ts'
import { isInvalid, show, type Invalid } from './values/invalid.ts'
import { invisibleSyntax, parseYaml, type Yaml } from './input/yaml.ts'

export type Loaded =
  | {
      readonly ok: true
      /** `check`: print the configuration and exit. */
      readonly action: 'run' | 'check'
      /** The process: `ProcessConfig` and `labels`. Without `clusters:`, also the only cluster. */
      readonly config: Config
      /** The complete configuration of each cluster, by name; undefined without `clusters:`. Never empty. */
      readonly clusters: ReadonlyMap<string, Config> | undefined
      /** An equivalent configuration file, with all defaults and without secrets. */
      readonly file: string
      /** One sentence for each setting that has no effect, and for each value that is probably a mistake. */
      readonly warnings: readonly string[]
    }
  /** `message` has one line per error. */
  | { readonly ok: false; readonly message: string }

/**
 * Precedence is a cluster's entry, flag, environment, file, client.properties, default. `argv` excludes the program name. Never throws,
 * and never puts a secret into a message.
 */
export function loadConfig(
  argv: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
  readFile: ReadFile = readSmallFile,
  isDirectory: IsDirectory = directoryAt,
): Loaded {
  const flags = parseFlags(argv)
  const environment = parseEnvironment(env)
  const file = readConfigFile(flags, environment, readFile)
  const files = filesOf(readFile, isDirectory)
  const problems = [...flags.problems, ...environment.problems, ...file.problems]
  const findings = { problems, warnings: [...file.warnings] }
  const context = { files, findings, cutOrigins: file.cutOrigins }
  // A fleet ignores KAFKA_OPTS, so that the one login in its JAAS file does not reach the brokers of several clusters.
  const clientEnv = file.clusters ? { ...env, KAFKA_OPTS: undefined } : env
  const readCluster = (given: GivenValues['given']) => readLayerWithCommandConfig(given, context, clientEnv)
  // A fleet does not fill empty flags from variables, so that one cluster's password does not reach the others.
  const ofFlags = file.clusters ? flags.given : fillEmptyFlags(flags.given, env)
  const atTop = overlay([file.given, environment.given, ofFlags])
  const top = file.clusters ? readLayer(atTop, context) : readCluster(atTop)
  const entries = file.clusters && new Map([...file.clusters].map(([name, given]) => [name, readCluster(given)]))
  const { config, clusters } = entries
    ? assembleFleet(top, entries, env, files, findings)
    : { config: assemble(createValidator(top, files, findings), env), clusters: undefined }
  problems.push(...kerberosConflicts(clusters?.values() ?? [config]))
  for (const name of ['group.limits', 'topic.limits'] as const) {
    const lists = [flags, environment, file].flatMap(({ given }) => given.get(name)?.origin ?? [])
    for (const origin of lists.slice(1))
      findings.warnings.push(`${origin} has no effect: ${lists[0]} replaces the whole list`)
  }
  if (problems.length > 0 && file.likelyCause !== undefined) problems.unshift(file.likelyCause)
  if (problems.length > 0) return { ok: false, message: [...new Set(problems)].join('\n') }
  return {
    ok: true,
    action: top.settings['config.check'] ? 'check' : 'run',
    config,
    clusters,
    // A getter, because only `--config.check` prints the file, and rendering it would delay every start.
    get file() {
      return asConfigFile(top, entries)
    },
    warnings: findings.warnings,
  }
}

/** Each file is read once, so that all clusters see the same content even while it is being replaced. */
function filesOf(readFile: ReadFile, isDirectory: IsDirectory): Files {
  const values = new Map<string, unknown>()
  const once: Once = <Value>(key: string, compute: () => Value): Value => {
    if (!values.has(key)) values.set(key, compute())
    return values.get(key) as Value
  }
  return { readFile: (path) => once(`bytes ${path}`, () => readFile(path)), isDirectory, once }
}

interface ConfigFile extends FileValues {
  /** A probable cause of the errors. It is listed first if the configuration is refused. */
  readonly likelyCause?: string | undefined
  readonly cutOrigins: readonly string[]
  readonly warnings: readonly string[]
}

function readConfigFile(flags: Flags, environment: GivenValues, readFile: ReadFile): ConfigFile {
  const pathOption: GivenValue | undefined = flags.given.get('config.file') ?? environment.given.get('config.file')
  const nothing = {
    given: new Map<OptionName, GivenValue>(),
    clusters: undefined,
    problems: [],
    cutOrigins: [],
    warnings: [],
  }
  if (typeof pathOption?.value !== 'string') return nothing
  // An empty path usually comes from an unset shell variable.
  if (pathOption.value === '')
    return { ...nothing, warnings: [`${pathOption.origin} has no effect: the value is empty`] }
  const read = readText(pathOption.value, readFile)
  if (isInvalid(read)) return { ...nothing, problems: [`${pathOption.origin}: ${read.problem}`] }
  const yaml: Yaml | Invalid = isClientProperties(read.text)
    ? { problem: 'is a Java properties file, not YAML: pass it with --command-config' }
    : parseYaml(read.text)
  if (isInvalid(yaml))
    return { ...nothing, problems: [`${pathOption.origin}: ${show(pathOption.value)} ${yaml.problem}`] }
  const values = parseConfigFile(yaml.value, pathOption.value)
  // Warn about an empty file, which usually means a wrong ConfigMap key or a failed template. A file that contains `{}`
  // is intentional, and gets no warning.
  const isEmpty = yaml.value === null || yaml.value === undefined
  const warnings = isEmpty ? [`${pathOption.origin}: ${show(pathOption.value)} sets no option`] : []
  const path = pathOption.value
  const cutOrigins = yaml.cutAtHash.map((key) => `${key} (in ${path})`)
  // A value in an anchor has another origin where it is used.
  warnings.push(...cutOrigins.filter((origin) => origin.startsWith(extensionPrefix)).map(cutWarning))
  const invisible = invisibleSyntax(read.text)
  const likelyCause = invisible && `${pathOption.origin}: ${show(path)}: ${invisible}`
  return { ...values, likelyCause, cutOrigins, warnings }
}
