/**
 * A layer is a set of parsed options: the top level (flags, environment and file together), or one cluster's entry.
 * This file parses a layer, reads its secrets from their files, and says what a higher layer replaces.
 */
import type { Credential, KeyPair, PemFile, TlsPolicy, TokenRequest } from '../config.ts'
import { isInvalid, show } from '../values/invalid.ts'
import { optionNamed, type OptionName } from '../options.ts'
import { readSecretText, type IsDirectory, type ReadFile } from './read-file.ts'
import { normalize, parseSettings, type GivenValues, type Settings } from './settings.ts'
import { isMapping } from '../values/values.ts'

type Given = GivenValues['given']

export interface Layer {
  readonly given: Given
  /** A secret from a file is the value of the secret's own option: `sasl.password` for `sasl.password-file`. */
  readonly settings: Settings
  /** The options whose value was rejected. */
  readonly bad: ReadonlySet<OptionName>
  readonly stored?: Stored | undefined
  /** The file of `--controller-command-config`, as `--tls.*` and `--sasl.*` options. */
  readonly ofControllers?: Layer | undefined
}

/** The settings in the file of `--command-config` that no option can express. */
export interface Stored {
  readonly tls: StoredTls | undefined
  readonly oauth: { readonly token: Credential } | TokenRequest | undefined
  readonly toolsNeedOwnConfig: true | undefined
}

export interface StoredTls extends TlsPolicy {
  readonly ca?: PemFile
  readonly client?: KeyPair
}

/**
 * Computes each key's value once per load. Clusters share files: parsing a CA bundle again for each of them would block
 * a reload for seconds.
 */
export type Once = <Value>(key: string, compute: () => Value) => Value

export interface Files {
  readonly readFile: ReadFile
  readonly isDirectory: IsDirectory
  readonly once: Once
}

export interface ConfigFindings {
  readonly problems: string[]
  readonly warnings: string[]
  /** If present, a validator adds those of its warnings that are about an option without effect. */
  readonly aboutUnused?: Set<string>
}

export interface Context {
  readonly files: Files
  readonly findings: ConfigFindings
  /** Origins whose value is followed by ` #word`. YAML drops that as a comment, but it may be part of a password. */
  readonly cutOrigins: readonly string[]
}

/** Each of these options has a second form, NAME-file. */
export const secretOptions = [
  'sasl.password',
  'alertmanager.url',
  'alert.webhook',
  'alert.peer',
  'logs.sidecar',
] as const
type SecretOption = (typeof secretOptions)[number]

/**
 * Pairs of options that exclude each other. An option that has a value also replaces its rival from a lower layer,
 * which would otherwise win or conflict.
 */
const rivals: readonly (readonly [option: OptionName, rival: OptionName])[] = [
  ...secretOptions.flatMap((name) => [[name, `${name}-file`] as const, [`${name}-file`, name] as const]),
  ['state.directory', 'state.file'],
]

let builtIn: Settings | undefined

/** The settings if no option is given. */
export function builtInSettings(): Settings {
  return (builtIn ??= parseSettings(new Map()).settings)
}

/** Whether a raw value is empty text, an empty list or an empty mapping. */
export function isEmpty(value: unknown): boolean {
  if (Array.isArray(value)) return value.every((item) => item === '')
  return value === '' || (isMapping(value) && Object.keys(value).length === 0)
}

/** The options of lower layers that this one replaces: those that it sets, and their rivals. */
export function replacedBy(given: Given): ReadonlySet<OptionName> {
  // An empty file name only switches off the file, but an empty secret switches off both forms.
  const hasValue = (name: OptionName): boolean =>
    given.has(name) && (optionNamed(name).type.secret === true || !isEmpty(given.get(name)?.value))
  return new Set([...given.keys(), ...rivals.filter(([name]) => hasValue(name)).map(([, rival]) => rival)])
}

/** Merges the options of several origins. A later one has precedence. */
export function overlay(origins: readonly Given[]): Given {
  return origins.reduce((below, above) => {
    const replaced = replacedBy(above)
    return new Map([...[...below].filter(([name]) => above.has(name) || !replaced.has(name)), ...above])
  })
}

export function readLayer(raw: Given, context: Context): Layer {
  const { problems, warnings } = context.findings
  const normalized = [...raw].map(([name, value]) => [name, normalize(value, optionNamed(name).type)] as const)
  const given = new Map(normalized.map(([name, { given }]) => [name, given]))
  const { settings, bad, problems: badValues } = parseSettings(given, builtInSettings())
  problems.push(...badValues)
  for (const [name, { origin }] of given) {
    const { noEffect } = optionNamed(name)
    if (noEffect !== undefined) warnings.push(`${origin} has no effect: ${noEffect}`)
  }
  // Notes about a value (stray quotes, for example) are normally warnings. If the value was rejected, list them with
  // the errors, because they probably explain the rejection.
  for (const [name, { notes }] of normalized) (bad.has(name) ? problems : warnings).push(...notes)
  for (const { origin } of given.values()) {
    if (context.cutOrigins.includes(origin)) warnings.push(cutWarning(origin))
  }
  return secretOptions.reduce<Layer>((layer, name) => withSecretFromFile(layer, name, context), {
    given,
    settings,
    bad,
  })
}

export function cutWarning(origin: string): string {
  return `${origin}: ends before the #, where YAML begins a comment; put the value in quotes if it goes on`
}

/** Errors never include the content of the file. */
function withSecretFromFile(layer: Layer, name: SecretOption, { files, findings }: Context): Layer {
  const path = layer.settings[`${name}-file`]
  const origin = layer.given.get(`${name}-file`)?.origin
  if (path === '' || origin === undefined) return layer
  const refused = (problem: string): Layer => {
    findings.problems.push(`${origin}: ${problem}`)
    return { ...layer, bad: new Set([...layer.bad, name]) }
  }
  const direct = layer.given.get(name)
  if (direct && !isEmpty(direct.value)) return refused(`cannot be used with ${direct.origin}: remove one of the two`)
  const read = readSecretText(path, files.readFile)
  if (isInvalid(read)) return refused(read.problem)
  const { type } = optionNamed(name)
  const lines = read.text.split(/\r?\n/).filter((line) => line.trim() !== '')
  if (read.text.trim() === '') return refused(`${show(path)} is empty`)
  if (lines.length > 1 && type.repeatable !== true) return refused(`${show(path)} has more than one line`)
  const { given, notes } = normalize({ value: type.repeatable ? lines : lines[0], origin }, type)
  const value = type.parse(given.value)
  const error = [value].flat().find(isInvalid)
  if (error !== undefined) return refused(`a line of ${show(path)} ${error.problem}`)
  findings.warnings.push(...notes)
  return { ...layer, settings: { ...layer.settings, [name]: value } }
}
