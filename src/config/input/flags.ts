/** Parses the exporter's command line with the syntax of kingpin, the flag library of kafka_exporter. */
import { type GivenValue, type GivenValues } from './settings.ts'
import { nearest } from './nearest.ts'
import { optionMeantBy, resemblesOption, subcommandMeantBy } from './suggestions.ts'
import { isOptionName, OPTION_NAMES, optionNamed, type OptionName } from '../options.ts'
import { show, showName } from '../values/invalid.ts'

export interface Flags extends GivenValues {
  /** Set by `--help`, `--help-all` or `--version`, which print a text and exit. */
  readonly info: 'help' | 'help-all' | 'version' | undefined
}

const fullHelpFlags = ['--help-all', '--help-long', '--help-man']
const helpFlags = ['-h', '--help', ...fullHelpFlags]

/**
 * Accepts `--name=value`, `--name value`, `--switch`, `--no-switch` and `--switch=false`. Only list flags may be
 * repeated. Errors never include the value of an unknown flag, which may be a misspelled password flag.
 */
export function parseFlags(argv: readonly string[]): Flags {
  const state = { given: new Map<OptionName, GivenValue>(), problems: [] as string[], mayHideSecret: false }
  let info: Flags['info']
  for (let at = 0; at < argv.length; at++) {
    const word = argv[at] ?? ''
    if (helpFlags.includes(word)) info = info === 'help-all' || fullHelpFlags.includes(word) ? 'help-all' : 'help'
    else if (word === '--version') info ??= 'version'
    else if (!isFlag(word)) rejectArgument(state, word, at === 0)
    else if (readFlag(state, word, argv[at + 1]) === 'with next') at++
  }
  return { given: state.given, problems: state.problems, info }
}

interface State {
  readonly given: Map<OptionName, GivenValue>
  readonly problems: string[]
  /**
   * Becomes true once the parser has seen a secret, an unknown flag or an argument that belongs to no flag. Later
   * arguments that belong to no flag may be part of a password, so errors must not print them.
   */
  mayHideSecret: boolean
}

/** Whether a flag consumed the following argument as its value. */
type Consumed = 'alone' | 'with next'

interface Argument {
  /** The flag as typed, without `=value`. */
  readonly spelled: string
  /** The text after `=`. */
  readonly value: string | undefined
  readonly next: string | undefined
}

function readFlag(state: State, word: string, next: string | undefined): Consumed {
  const equals = word.indexOf('=')
  const spelled = equals < 0 ? word : word.slice(0, equals)
  const argument = { spelled, value: equals < 0 ? undefined : word.slice(equals + 1), next }
  const flag = flagNamed(spelled)
  if (!flag) return rejectUnknownFlag(state, argument)
  const { type } = optionNamed(flag.name)
  if (type.secret) state.mayHideSecret = true
  return type.switch ? readSwitch(state, flag, argument) : readValue(state, flag.name, argument)
}

function rejectUnknownFlag(state: State, { spelled, value, next }: Argument): Consumed {
  // Do not print an unknown flag that may be a secret: the rest of a password with a space in it can look like a flag.
  const mayBeSecret = state.mayHideSecret && !resemblesOption(spelled) && !/^--[a-z.-]+$/.test(spelled)
  state.mayHideSecret = true
  if (value !== undefined && [...helpFlags, '--version'].includes(spelled)) {
    state.problems.push(`${spelled}: takes no value`)
    return 'alone'
  }
  const name = resemblesOption(spelled) ? spelled : showName(spelled)
  if (mayBeSecret) state.problems.push('an argument that starts with a dash: unknown flag; quote values with spaces')
  else state.problems.push(`${name}: unknown flag; ${name === spelled ? suggestion(spelled) : 'write --FLAG=VALUE'}`)
  return value === undefined && next !== undefined && !isFlag(next) ? 'with next' : 'alone'
}

function readSwitch(
  state: State,
  flag: { name: OptionName; negated: boolean },
  { spelled, value, next }: Argument,
): Consumed {
  // Accept `--tls.enabled true` as well. The exporter has no positional arguments, so `true` must be the flag's value.
  if (value === undefined && !flag.negated && (next === 'true' || next === 'false')) {
    state.given.set(flag.name, { value: next, origin: spelled })
    return 'with next'
  }
  if (flag.negated && value !== undefined) state.problems.push(`${spelled}: takes no value`)
  else state.given.set(flag.name, { value: value ?? !flag.negated, origin: spelled })
  return 'alone'
}

function readValue(state: State, name: OptionName, { spelled, value, next }: Argument): Consumed {
  if (value !== undefined || (next !== undefined && !isFlag(next))) {
    storeValue(state, name, spelled, value ?? next ?? '')
    return value === undefined ? 'with next' : 'alone'
  }
  const { ifBare } = optionNamed(name).type
  if (ifBare !== undefined) {
    storeValue(state, name, spelled, ifBare)
    return 'alone'
  }
  const hint = next === undefined ? '' : `; if the value starts with a dash, write ${spelled}=...`
  state.problems.push(`${spelled}: needs a value (${optionNamed(name).type.placeholder})${hint}`)
  const isSecretNext = optionNamed(name).type.secret === true && !flagNamed(next?.split('=', 1)[0] ?? '')
  return isSecretNext && !helpFlags.includes(next ?? '') ? 'with next' : 'alone'
}

function storeValue(state: State, name: OptionName, origin: string, value: string): void {
  const before = state.given.get(name)
  if (!optionNamed(name).type.repeatable) {
    if (before) state.problems.push(`${origin}: given more than once`)
    state.given.set(name, { value, origin })
  } else {
    const values = Array.isArray(before?.value) ? (before.value as unknown[]) : []
    state.given.set(name, { value: [...values, value], origin })
  }
}

/** Word processors and web pages turn `--` into a typographic dash. */
const longDash = /^-?[\u2010-\u2015\u2212]+-?/

/** The error quotes only the text before `=`, because the rest may be a secret. */
function rejectArgument(state: State, word: string, isFirst: boolean): void {
  const [name = ''] = word.split('=', 1)
  const isNamed = name !== word || longDash.test(word) || isOptionName(word)
  const meant = isNamed ? optionMeantBy(name.replace(longDash, '')) : undefined
  if (meant !== undefined) {
    const mistake = longDash.test(word) ? 'begins with a typographic dash' : 'lacks the leading dashes'
    state.mayHideSecret = true
    state.problems.push(`${show(name)}: ${mistake}; write --${meant}`)
    return
  }
  // Do not print a URL or USER:PASSWORD either. A webhook URL contains a secret token.
  const isSecret = state.mayHideSecret || name !== word || /:\D/.test(word)
  const shown = isSecret ? 'an argument that belongs to no flag' : show(word)
  state.problems.push(`${shown}: unexpected; ${hintFor(isSecret ? '' : word, isFirst)}`)
  state.mayHideSecret = true
}

function hintFor(word: string, isFirst: boolean): string {
  if (word === 'help' || word === 'help-all' || word === 'version') return `write --${word}`
  const subcommand = subcommandMeantBy(word)
  if (subcommand !== undefined && isFirst) return `did you mean kafka-ha-exporter ${subcommand}?`
  return subcommand === undefined
    ? 'options must be flags (quote values with spaces, separate list items with commas), and a subcommand must come first'
    : `the subcommand must come first: kafka-ha-exporter ${subcommand}`
}

function suggestion(spelled: string): string {
  const [, no = '', name = ''] = /^-*(no-)?(.*)$/s.exec(spelled) ?? []
  const meant = optionMeantBy(name)
  const negated = no !== '' && meant !== undefined && optionNamed(meant).type.switch
  const near = meant === undefined ? nearest(spelled, allFlags()) : `--${negated ? 'no-' : ''}${meant}`
  return near === undefined ? 'see --help-all' : `did you mean ${near}?`
}

/** Whether the word is one of the exporter's flags, with or without `=value`. */
export function isKnownFlag(word: string): boolean {
  return [...helpFlags, '--version'].includes(word) || flagNamed(word.split('=', 1)[0] ?? '') !== undefined
}

/** Whether `word` is the value of the argument before it, as in `--name value`. */
export function isValueOf(before: string, word: string): boolean {
  const flag = flagNamed(before)
  if (flag === undefined || flag.negated || isFlag(word)) return false
  return optionNamed(flag.name).type.switch !== true || word === 'true' || word === 'false'
}

function isFlag(word: string): boolean {
  return word.length > 1 && word.startsWith('-')
}

function flagNamed(spelled: string): { name: OptionName; negated: boolean } | undefined {
  const name = spelled.replace(/^--/, '')
  if (name === spelled) return undefined
  if (isOptionName(name)) return { name, negated: false }
  const positive = name.replace(/^no-/, '')
  const negated = positive !== name && isOptionName(positive) && optionNamed(positive).type.switch
  return negated ? { name: positive, negated: true } : undefined
}

function allFlags(): string[] {
  const negations = OPTION_NAMES.filter((name) => optionNamed(name).type.switch).map((name) => `--no-${name}`)
  return [...OPTION_NAMES.map((name) => `--${name}`), ...negations, '--help', '--help-all', '--version']
}
