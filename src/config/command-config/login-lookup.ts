/** Looks up the parts of a login, each of which may be an option, a key of the file or a JAAS option. */
import { isInvalid, show } from '../values/invalid.ts'
import type { Files, Stored } from '../input/layer.ts'
import type { OptionName } from '../options.ts'
import { readSecretText } from '../input/read-file.ts'
import type { GivenValue, Settings } from '../input/settings.ts'
import type { ClientProperties, Setting } from './client-properties.ts'
import type { Key } from './keys.ts'

export type Mechanism = Settings['sasl.mechanism']
export type Options = Partial<Record<OptionName, GivenValue | undefined>>

/** The settings that take precedence over the file. */
export interface Above {
  readonly mechanism: Mechanism | undefined
  /** Whether a flag, a variable or the YAML file gives this option a value. */
  readonly has: (name: OptionName) => boolean
  readonly env: NodeJS.ProcessEnv
}

/** The file's login: its JAAS line, and the keys that stand in for that line. */
export interface Login {
  readonly properties: ClientProperties
  readonly above: Above
  readonly files: Files
  readonly jaas: ReadonlyMap<string, Setting>
}

export type TranslatedLogin = Options & { readonly oauth?: Stored['oauth'] }

export const ownLogin = 'give the credentials with --sasl.* options, which replace those of the file'

interface Lookup {
  readonly option: OptionName
  /** Keys have precedence over JAAS options, as in Kafka's OAuth client. */
  readonly keys: readonly Key[]
  readonly jaas: readonly string[]
}

/**
 * Looks up one part of the login in the file. If an option replaces the value, it is not read, so it causes no error
 * even if it refers to a config provider.
 */
export function lookUp({ properties, above, jaas }: Login, { option, keys, jaas: names }: Lookup): Setting | undefined {
  if (above.has(option)) return undefined
  const isSecret = option === 'sasl.password'
  const ofKey = isSecret ? properties.unresolved(...keys) : properties.setting(...keys)
  const setting = ofKey ?? names.map((name) => jaas.get(name)).find((found) => found?.value)
  return properties.resolved(setting, isSecret ? '--sasl.password-file' : `--${option}`)
}

/** Reports a missing part of the login, unless an earlier error explains it. */
export function requireAll(
  { properties, above }: Login,
  options: Options,
  names: readonly OptionName[],
  text: string,
): Options {
  const isComplete = names.every((name) => options[name] !== undefined || above.has(name))
  if (!isComplete && properties.findings.problems.length === 0)
    properties.problem({ origin: properties.originOf('sasl.jaas.config') }, text)
  return options
}

/** A JAAS option that has a value. */
export function jaasOption({ properties, jaas }: Login, name: string): Setting | undefined {
  const setting = jaas.get(name)
  return setting?.value ? properties.resolved(setting) : undefined
}

/** The text of the file that a setting names. A renewal notices when the file changes. */
export function fileAt(
  { properties, files }: Pick<Login, 'properties' | 'files'>,
  path: Setting | undefined,
): Setting | undefined {
  if (path === undefined) return undefined
  const read = readSecretText(path.value, files.readFile)
  if (!isInvalid(read) && read.text.trim() !== '') return { ...path, value: read.text.trim() }
  properties.problem(path, isInvalid(read) ? read.problem : `${show(path.value)} is empty`)
  return undefined
}

export function secondsIn({ properties }: Login, setting: Setting | undefined): number | undefined {
  if (setting === undefined) return undefined
  if (/^\d{1,10}$/.test(setting.value)) return Number(setting.value)
  properties.problem(setting, 'is not a number of seconds')
  return undefined
}
