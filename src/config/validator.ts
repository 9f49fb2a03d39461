/**
 * Collects errors and warnings about options that are valid individually but conflict. Messages spell each option as
 * the user did: as a flag, a variable or a YAML key.
 */
import type { Files, ConfigFindings, Layer, Once, Stored } from './input/layer.ts'
import type { Settings } from './input/settings.ts'
import { optionNamed, type OptionName } from './options.ts'
import { isAbsent, readBytes, readSecretText, readText, type IsDirectory } from './input/read-file.ts'
import { isInvalid } from './values/invalid.ts'

export interface Validator {
  readonly settings: Settings
  readonly stored: Stored | undefined
  /** The validator for the settings in the file of `--controller-command-config`. */
  readonly ofControllers: Validator | undefined
  readonly isDirectory: IsDirectory
  readonly once: Once
  readonly isGiven: (name: OptionName) => boolean
  readonly isFlag: (name: OptionName) => boolean
  readonly isAbsent: (path: string) => boolean
  readonly isMounted: (path: string) => boolean
  readonly textOfFile: (name: OptionName, path: string) => string | undefined
  readonly problem: (options: readonly [OptionName, ...OptionName[]], text: string) => void
  readonly warn: (name: OptionName, text: string) => void
  readonly warnIfBlank: (name: OptionName, reason: string) => void
  readonly warnIfSet: (names: readonly OptionName[], reason: string) => void
  readonly warnIfNotDefault: (names: readonly OptionName[], reason: string) => void
  readonly warnIfUnreadable: (name: OptionName, path: string) => void
}

/** Linux lists the mount points here. */
export const mountsPath = '/proc/self/mountinfo'

export function createValidator(
  { settings, given, bad, stored, ofControllers }: Layer,
  files: Files,
  findings: ConfigFindings,
): Validator {
  const { readFile, isDirectory, once } = files
  const { problems, warnings, aboutUnused } = findings
  const origin = (name: OptionName): string => given.get(name)?.origin ?? `--${name}`

  /**
   * Reports a conflict between these options, under the name of the first option. Reports nothing if one of the options
   * is already invalid, because the conflict would only be a follow-up error.
   */
  function problem(options: readonly [OptionName, ...OptionName[]], text: string): void {
    if (!options.some((name) => bad.has(name))) problems.push(`${origin(options[0])}: ${text}`)
  }

  function warn(name: OptionName, text: string): void {
    warnings.push(`${origin(name)}: ${text}`)
  }

  function warnUnused(name: OptionName, reason: string): void {
    const warning = `${origin(name)} has no effect: ${reason}`
    warnings.push(warning)
    aboutUnused?.add(warning)
  }

  /** Reads the option's file. If that fails, reports an error and returns undefined. */
  function textOfFile(name: OptionName, path: string): string | undefined {
    const read = once(`text ${path}`, () => (name.endsWith('token-file') ? readSecretText : readText)(path, readFile))
    if (!isInvalid(read)) return read.text
    problem([name], read.problem)
    return undefined
  }

  /**
   * Only warns if the file cannot be read. This is for files that Kerberos reads later, which may not exist yet at
   * startup.
   */
  function warnIfUnreadable(name: OptionName, path: string): void {
    const read = path === '' ? undefined : readBytes(path, readFile)
    if (read !== undefined && isInvalid(read)) warn(name, read.problem)
  }

  /** Whether the file itself, and not its directory, is a bind mount. */
  function isMounted(path: string): boolean {
    const mounts = readText(mountsPath, readFile)
    return !isInvalid(mounts) && mounts.text.split('\n').some((line) => line.split(' ')[4] === path)
  }

  /**
   * Call this when a list option is empty. Warns if the user passed blank text, which usually comes from an unset shell
   * variable. Does not warn about an empty YAML list, which is intentional.
   */
  function warnIfBlank(name: OptionName, reason: string): void {
    const set = given.get(name)
    const isEmptyList = Array.isArray(set?.value) && set.value.length === 0
    if (set && !isEmptyList) warnUnused(name, reason)
  }

  /** Warns that each of these options has no effect, unless the option has its default value. */
  function warnIfNotDefault(names: readonly OptionName[], reason: string): void {
    for (const name of names) {
      const set = given.get(name)
      if (set && String(set.value) !== optionNamed(name).default) warnUnused(name, reason)
    }
  }

  /** Warns that each of these options has no effect, even if the user set it to its default value. */
  function warnIfSet(names: readonly OptionName[], reason: string): void {
    for (const name of names) if (given.has(name)) warnUnused(name, reason)
  }

  return {
    settings,
    stored,
    ofControllers: ofControllers && createValidator(ofControllers, files, findings),
    isDirectory,
    once,
    isGiven: (name) => given.has(name),
    warnIfSet,
    problem,
    warn,
    textOfFile,
    isFlag: (name) => given.get(name)?.origin.startsWith('--') === true,
    isAbsent: (path) => isAbsent(path, readFile),
    isMounted,
    warnIfBlank,
    warnIfUnreadable,
    warnIfNotDefault,
  }
}
