/**
 * Looks up the settings of one client.properties as Kafka's clients do, and reports what is wrong with them. Only a
 * setting that is looked up can cause an error, so the user can replace a setting that the exporter cannot use with one
 * of the exporter's options.
 */
import { shellWord } from '../../model/text/shell.ts'
import type { ConfigFindings } from '../input/layer.ts'
import type { FileProperty } from './java-properties.ts'
import { librdkafkaKeys, type Key } from './keys.ts'

export interface Setting {
  readonly value: string
  /** The key and the file, with which messages begin. */
  readonly origin: string
}

/** `${provider:path:key}` or `${provider:key}`. */
const providerReference = /\$\{([\w.-]{1,100}):(?:([^{}:]{0,500}):)?([^{}]{0,500})\}/

/** Finds the next property in a value, after a stray backslash or a lost line break. A message would print its secret. */
const runOn =
  /(?:ssl|sasl)\.[a-z.]{1,60}\s{0,80}=|password["']?\s{0,80}[=:]|\.(?:password|secret|user\.info)[\s=:]|LoginModule|-----BEGIN/i

/** What a decoder puts in the place of bytes that are invalid in their encoding. */
const invalidByte = '\ufffd'

export class ClientProperties {
  readonly path: string
  readonly findings: ConfigFindings
  readonly all: readonly FileProperty[]

  constructor(path: string, all: readonly FileProperty[], findings: ConfigFindings = { problems: [], warnings: [] }) {
    this.findings = findings
    this.path = path
    this.all = all
  }

  /** Whether the key is in the file, even with an empty value. */
  has(key: Key): boolean {
    return this.all.some((property) => property.key === key)
  }

  originOf(key: string): string {
    return `${key} (in ${this.path})`
  }

  /** The setting for the first of these keys that has a value. Messages may show that value. */
  setting(...keys: readonly Key[]): Setting | undefined {
    const setting = this.secret(...keys)
    if (setting === undefined || !runOn.test(setting.value)) return setting
    this.problem(setting, 'runs into another setting: look for a stray \\ or a missing line break')
    return undefined
  }

  /** The setting for the first of these keys that has a value. Messages must not show that value. */
  secret(...keys: readonly Key[]): Setting | undefined {
    return this.resolved(this.unresolved(...keys))
  }

  /** As `secret`, but the value may still refer to a config provider. */
  unresolved(...keys: readonly Key[]): Setting | undefined {
    for (const key of keys) {
      const setting = this.#lookUp(key)
      if (setting !== undefined) return setting
    }
    return undefined
  }

  /** Reports a value that a config provider would fill in. `option` is the flag that can supply it. */
  resolved(setting: Setting | undefined, option?: string): Setting | undefined {
    const [reference, provider = '', path = '', key = ''] = providerReference.exec(setting?.value ?? '') ?? []
    // If the file configures no providers, text that looks like a reference inside a longer value, such as a password,
    // is there by chance.
    if (setting === undefined || reference === undefined) return setting
    if (reference !== setting.value && !this.has('config.providers')) return setting
    const command = this.#commandOf(provider, path, key)
    const remedy = `write the value into the file${option === undefined ? '' : `, or pass it with ${option}`}`
    const hint = command === undefined ? '' : `; this prints it: ${command}`
    this.problem(setting, `comes from a config provider, which the exporter does not run: ${remedy}${hint}`)
    return undefined
  }

  problem({ origin }: Pick<Setting, 'origin'>, text: string): void {
    this.findings.problems.push(`${origin}: ${text}`)
  }

  warn({ origin }: Pick<Setting, 'origin'>, text: string): void {
    const warning = `${origin}: ${text}`
    if (!this.findings.warnings.includes(warning)) this.findings.warnings.push(warning)
  }

  #lookUp(key: Key): Setting | undefined {
    const found = this.all.filter((property) => property.key === key)
    const last = found.at(-1)
    if (last === undefined) return undefined
    const origin = this.originOf(key)
    if (found.some(({ value }) => trim(value) !== trim(last.value)))
      this.warn({ origin }, `is set more than once: line ${last.line} is used`)
    // librdkafka knows no escapes, and passes the bytes on as they are.
    const isLiteral = librdkafkaKeys.some((known) => known === key)
    if (!isLiteral && last.utf8Literal !== last.literal && !last.utf8Literal.includes(invalidByte))
      this.warn({ origin }, "looks like UTF-8, but is read as ISO 8859-1, as in Kafka's tools: write \\u00e4 for ä")
    const value = trim(isLiteral ? last.utf8Literal : last.value)
    if (value.includes(invalidByte)) this.problem({ origin }, 'is not valid UTF-8: save the file as UTF-8')
    return value === '' ? undefined : { value, origin }
  }

  /** The shell command that prints the value which one of Kafka's own config providers would supply. */
  #commandOf(provider: string, path: string, key: string): string | undefined {
    const type = this.all.findLast((property) => property.key === `config.providers.${provider}.class`)?.value ?? ''
    if (!/^[\w.-]+$/.test(key) || !/^[ -~]*$/.test(path)) return undefined
    if (type.includes('.EnvVarConfigProvider')) return `printenv ${key}`
    if (type.includes('.DirectoryConfigProvider')) return `cat ${shellWord(`${path}/${key}`)}`
    return type.includes('.FileConfigProvider') ? `sed -n 's/^${key} *= *//p' ${shellWord(path)}` : undefined
  }
}

/** Settings of a file that belong to another connection, under the keys that they would have for the brokers. */
export class NestedProperties extends ClientProperties {
  readonly #settings: ReadonlyMap<string, Setting>

  constructor({ path, all, findings }: ClientProperties, settings: ReadonlyMap<string, Setting>) {
    super(path, all, findings)
    this.#settings = settings
  }

  override has(key: Key): boolean {
    return this.#settings.has(key)
  }

  override unresolved(...keys: readonly Key[]): Setting | undefined {
    return keys.map((key) => this.#settings.get(key)).find((setting) => setting?.value)
  }
}

/** Kafka trims every value as Java does: control characters and spaces, but no no-break space. */
function trim(value: string): string {
  let [start, end] = [0, value.length]
  while (start < end && value.charCodeAt(start) <= 0x20) start++
  while (end > start && value.charCodeAt(end - 1) <= 0x20) end--
  return value.slice(start, end)
}
