/** Parses each option's raw value by its type, and warns about common copy-and-paste mistakes in values. */
import { isMapping, type ValueType } from '../values/values.ts'
import { type OptionName, type Option, OPTION_NAMES, optionNamed, type OPTIONS } from '../options.ts'
import { isInvalid } from '../values/invalid.ts'

/**
 * An option's unparsed value. Messages about the value begin with `origin`, which is the option's name as the user
 * spelled it. For a value from YAML, `origin` also includes the file's path.
 */
export interface GivenValue {
  readonly value: unknown
  readonly origin: string
}

/** The options set by the command line, the environment or the file, and the errors found there. */
export interface GivenValues {
  readonly given: ReadonlyMap<OptionName, GivenValue>
  readonly problems: readonly string[]
}

/** Every option's parsed value. `assemble` validates the combinations. */
export type Settings = {
  readonly [Name in OptionName]: (typeof OPTIONS)[Name] extends Option<infer Value> ? Value : never
}

/**
 * An invalid value is replaced by its default so that validation can continue. `bad` lists those options. `builtIn` has
 * the defaults already parsed, for a caller with many clusters.
 */
export function parseSettings(
  given: ReadonlyMap<OptionName, GivenValue>,
  builtIn?: Settings,
): {
  readonly settings: Settings
  readonly bad: ReadonlySet<OptionName>
  readonly problems: readonly string[]
} {
  const problems: string[] = []
  const bad = new Set<OptionName>()
  const valueOf = (name: OptionName): unknown => {
    const { type, default: byDefault } = optionNamed(name)
    const raw = given.get(name)
    if (raw === undefined && builtIn !== undefined) return builtIn[name]
    const parsed = type.parse(raw ? raw.value : byDefault)
    const errors = [parsed].flat().filter(isInvalid)
    if (raw === undefined || errors.length === 0) return parsed
    bad.add(name)
    problems.push(...errors.map(({ problem }) => `${raw.origin}: ${problem}`))
    return type.parse(byDefault)
  }
  const settings = Object.fromEntries(OPTION_NAMES.map((name) => [name, valueOf(name)])) as Settings
  return { settings, bad, problems }
}

const trailingNewline = /[\r\n]+$/
const typographic = /^[\u2018-\u201f\u2039\u203a\u00ab\u00bb]|[\u2018-\u201f\u2039\u203a\u00ab\u00bb]$/
const quoted = /^(["'])[^]*\1$/
/** Matches a quoted list item or label value, as in `dc="fra"`. */
const quotedInList = /(?:^|[=,])\s*(["'])[^"']*\1\s*(?:,|$)/
const jaas = /LoginModule\s+\w|^(?:username|password)="/
/**
 * Matches an unexpanded `${NAME}`, `$(NAME)` or `{{ name }}`. A password may contain such text by chance, so a password
 * gets a warning only if the whole value matches.
 */
const variable = /\$\{\w[^{}]*\}|\$\(\w+\)|\{\{[^{}]*\}\}/
const onlyVariable = new RegExp(`^(?:${variable.source})$`)

/**
 * Strips the trailing newline that `echo` and YAML's `|` leave. `notes` warn about text that was probably pasted by
 * mistake, such as quotes. Notes never include the value, which may be a password.
 */
export function normalize(
  { value, origin }: GivenValue,
  { repeatable, secret, dropIgnored }: ValueType<unknown>,
): { given: GivenValue; notes: readonly string[] } {
  const notes: string[] = []
  const plain = typeof value === 'string' ? value.replace(trailingNewline, '') : value
  if (plain !== value && repeatable !== true) notes.push(`${origin}: the trailing newline was removed`)
  const texts = [plain].flat().flatMap((item: unknown): unknown[] => (isMapping(item) ? Object.values(item) : [item]))
  const hasSome = (found: RegExp) => texts.some((text) => typeof text === 'string' && found.test(text))
  if (hasSome(typographic)) notes.push(`${origin}: the value includes typographic quotes; use ' or " instead`)
  else if (hasSome(jaas)) notes.push(`${origin}: the value is a JAAS line; pass only the text inside its quotes`)
  else if (hasSome(secret ? onlyVariable : variable)) {
    notes.push(`${origin}: the value contains an unexpanded variable; the exporter does not expand variables`)
  } else if (hasSome(quoted) || (repeatable === true && hasSome(quotedInList))) {
    notes.push(`${origin}: the value includes its quotes; remove them, because only a shell or YAML strips quotes`)
  } else if (secret === true && hasSome(/^\s|\s$/))
    notes.push(`${origin}: the value has leading or trailing whitespace`)
  const dropped = dropIgnored?.(plain)
  if (dropped) notes.push(`${origin}: ${dropped.note}`)
  return { given: { value: dropped ? dropped.value : plain, origin }, notes }
}
