/** The value types of options: how to parse and validate addresses, durations, labels, paths and so on. */
import { parseDuration } from '../../model/time/instant.ts'
import { addressText, type Address } from '../../model/helpers/address.ts'
import type { Identity } from '../../model/settings/roles.ts'
import { parseGoRegex, type Pattern } from './go-regex.ts'
import type { ListenAddress } from '../config.ts'
import { Secret } from './secret.ts'
import { isInvalid, show, type Invalid } from './invalid.ts'
import { chooseTimeZone } from '../../model/time/time-zone.ts'
import { isIPv6 } from 'node:net'

/** The YAML values that a type may accept. config.schema.json is generated from these. */
export type Shape =
  | 'any'
  | 'text'
  | 'text_or_number'
  | 'switch'
  | 'duration'
  | 'list'
  /** A list of NAME=VALUE, or a mapping of texts. */
  | 'pairs'
  | 'waits'
  | 'limits'
  | 'topic_limits'
  | { readonly words: readonly string[]; readonly aliases: readonly string[] }

/** Parses an option's value, which is a string (flag, environment) or any YAML value. */
export interface ValueType<T> {
  /** Returns the parsed value or an error. A list returns one error per invalid item. */
  readonly parse: (given: unknown) => T | Invalid | readonly Invalid[]
  /** The value's placeholder in `--help`; empty for a switch. */
  readonly placeholder: string
  readonly shape: Shape
  readonly switch?: true
  /** Marks a switch that cannot be disabled, so `--help` shows no `--no-` form. */
  readonly alwaysOn?: true
  readonly repeatable?: true
  /** What the flag means without a value. */
  readonly ifBare?: string
  readonly secret?: true
  /** Removes input that kafka_exporter silently ignores, and returns the remaining value with a warning. */
  readonly dropIgnored?: (given: unknown) => { readonly value: unknown; readonly note: string } | undefined
}

type Parse<T> = ValueType<T>['parse']

function fromText<T>(parse: (text: string) => T | Invalid): Parse<T> {
  return (given) => {
    const text = asText(given)
    return isInvalid(text) ? text : parse(text)
  }
}

/** Reports every invalid item of a list. If all items are valid, `combine` builds the result. */
function fromList<Item, T, R>(
  itemsIn: (given: unknown) => readonly (Item | Invalid)[],
  parse: (item: Item) => T | Invalid,
  combine: (values: readonly T[]) => R | Invalid,
): Parse<R> {
  return (given) => {
    const parsed = itemsIn(given).map((item) => (isInvalid(item) ? item : parse(item)))
    const bad = parsed.filter(isInvalid)
    return bad.length > 0 ? bad : combine(parsed as T[])
  }
}

export function isMapping(value: unknown): value is object {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Rejects numbers instead of converting them, because YAML has already turned 0123 into 123. */
function asText(given: unknown): string | Invalid {
  if (typeof given === 'string') return given
  const quoted = typeof given === 'number' || typeof given === 'boolean' ? '; put it in quotes' : ''
  return { problem: `${show(given)} is not a string${quoted}` }
}

function wordsIn(given: unknown): (string | Invalid)[] {
  return (Array.isArray(given) ? (given as unknown[]) : [given]).flatMap((item): (string | Invalid)[] => {
    const list = asText(item)
    return isInvalid(list) ? [list] : list.split(',').flatMap((word) => word.trim() || [])
  })
}

export function text(placeholder: string, check?: (text: string) => Invalid | undefined): ValueType<string> {
  return { placeholder, shape: 'text', parse: fromText((given) => check?.(given) ?? given) }
}

/** Errors never include the value, even if it has the wrong type. */
export function secret(placeholder: string): ValueType<Secret> {
  const parse = (given: unknown): Secret | Invalid =>
    typeof given === 'string' ? new Secret(given) : { problem: 'is not a string; put it in quotes' }
  return { placeholder, shape: 'text', secret: true, parse }
}

/** URLs may contain a password or token, so they are secrets and never appear in errors. */
export function urls(): ValueType<readonly Secret[]> {
  const isUrl = (word: string): boolean => URL.canParse(word) && /^https?:$/.test(new URL(word).protocol)
  const parse = fromList(
    (given) => wordsIn(given).map((word) => (isInvalid(word) ? '' : word)),
    (word): string | Invalid =>
      isUrl(word) ? word : { problem: 'is not an http:// or https:// URL (write a comma inside a URL as %2C)' },
    (list): readonly Secret[] => unique(list).map((url) => new Secret(url)),
  )
  return { placeholder: 'URL', shape: 'list', repeatable: true, secret: true, parse }
}

/** YAML 1.1 read yes and on as true, and many users still write them. */
export const switchWords = { on: ['true', 'yes', 'on', '1'], off: ['false', 'no', 'off', '0'] }

export function toggle(): ValueType<boolean> {
  const parse = (given: unknown): boolean | Invalid => {
    const word = ['string', 'boolean', 'number'].includes(typeof given) ? String(given).trim().toLowerCase() : ''
    if (switchWords.on.includes(word)) return true
    if (switchWords.off.includes(word)) return false
    return { problem: `${show(given)} is neither true nor false` }
  }
  return { placeholder: '', shape: 'switch', switch: true, parse }
}

/** A switch that rejects `false` and explains why. */
export function alwaysOn(reason: string): ValueType<boolean> {
  const { parse } = toggle()
  const problem = `cannot be disabled: ${reason}`
  return {
    placeholder: '',
    shape: 'switch',
    switch: true,
    alwaysOn: true,
    parse: (given) => parse(given) || { problem },
  }
}

function durationAdvice(given: unknown): string {
  const text = typeof given === 'string' && given.length < 40 ? given.toLowerCase() : ''
  const meant = text
    .replaceAll(/\s|^pt/g, '')
    .replaceAll(/(?:sec(?:ond)?|min(?:ute)?|h(?:ou)?r|day|week)s?/g, (unit) => unit.charAt(0))
  if (parseDuration(meant) === undefined) return 'write a number and a unit, as in 30s, 5m or 24h'
  return `write ${meant}; the units are ms, s, m, h, d and w, without a space`
}

/** Milliseconds, at most a year. */
export function duration(): ValueType<number> {
  const parse = (given: unknown): number | Invalid => {
    const ms = typeof given === 'string' ? parseDuration(given.trim()) : given === 0 ? 0 : undefined
    if (ms === undefined) return { problem: `${show(given)} is not a duration: ${durationAdvice(given)}` }
    return ms <= 365 * 86_400_000 ? ms : { problem: `${show(given)} is too long: at most 365d` }
  }
  return { placeholder: 'DURATION', shape: 'duration', parse }
}

export function pattern(): ValueType<Pattern> {
  return { placeholder: 'REGEX', shape: 'text', parse: fromText(parseGoRegex) }
}

/** A case-insensitive enum. `spellings` maps aliases to the canonical words. */
export function oneOf<const W extends string>(
  words: readonly W[],
  spellings: Readonly<Record<string, W>> = {},
): ValueType<W> {
  const parse = fromText((given): W | Invalid => {
    const word = given.trim().toLowerCase()
    return (
      words.find((known) => known === word) ??
      new Map(Object.entries(spellings)).get(word) ?? { problem: `${show(given)} is not one of ${words.join(', ')}` }
    )
  })
  return { placeholder: 'WORD', shape: { words, aliases: Object.keys(spellings) }, parse }
}

/** A list from repeated flags or comma-separated values. Duplicates and empty items are dropped. */
export function words(
  placeholder: string,
  check?: (word: string) => Invalid | undefined,
): ValueType<readonly string[]> {
  return {
    placeholder,
    shape: 'list',
    repeatable: true,
    parse: fromList(wordsIn, (word) => check?.(word) ?? word, unique),
  }
}

/** Errors do not include the value, because `NAME:PASSWORD` is a likely mistake. */
export function identities(): ValueType<readonly Identity[]> {
  const isIdentity = (word: string): word is Identity => /^(?:user:[^:\s][^:]*|cert:\S.*)$/.test(word)
  const parseOne = (word: string): Identity | Invalid => {
    if (/^(?:cert:)?\/?[A-Z]{1,2} ?=|^cert:(?:DNS|URI|email):/.test(word))
      return { problem: 'write only the name of a certificate, as in cert:deployer for CN=deployer or DNS:deployer' }
    if (word.includes('*')) return { problem: 'wildcards are not supported: list each name' }
    return isIdentity(word)
      ? word
      : { problem: 'write each admin as user:NAME or cert:NAME, with no space after the colon' }
  }
  const itemsIn = (given: unknown) => wordsIn(given).map((word) => (isInvalid(word) ? '' : word))
  const parse = fromList(itemsIn, parseOne, (list: readonly Identity[]) => [...new Set(list)])
  return { placeholder: 'KIND:NAME', shape: 'list', repeatable: true, parse }
}

function unique(list: readonly string[]): readonly string[] {
  return [...new Set(list)]
}

/**
 * Labels of the exporter's own metrics that no other label may replace. Never add a name here, because that would break
 * existing configurations. If a new metric label collides with a constant label, the metric label is renamed to
 * exported_NAME instead.
 */
export const reservedLabels: ReadonlySet<string> = new Set(
  `address api basis broker cause cluster_id component consumergroup controller event family file group guarantee id key kind le level
  log_dir major member minor mode name node operation partition patch phase quantile reason resource revision risk scope server session source space state
  target topic type version zk_host`.split(/\s+/),
)

/**
 * The reserved labels that cannot be added even to kafka_exporter's families: the labels of those families, and those
 * of Prometheus.
 */
export const clashingLabels: ReadonlySet<string> = new Set(
  'address consumergroup id le partition quantile topic'.split(' '),
)

type Label = readonly [name: string, value: string]

/** Labels are given as `a=b,c=d`, as repeated flags, or as a YAML mapping of strings. */
export function labels(refused = reservedLabels): ValueType<readonly Label[]> {
  const parse = fromList(
    (given): readonly (string | Invalid | [string, unknown])[] =>
      isMapping(given) ? Object.entries(given) : wordsIn(given),
    (item) => (typeof item === 'string' ? parseLabel(item, refused) : checkLabel(item, refused)),
    (list): readonly Label[] | Invalid => {
      const names = list.map(([name]) => name)
      const duplicate = names.find((name, index) => names.indexOf(name) !== index)
      return duplicate === undefined ? list : { problem: `sets the label ${show(duplicate)} twice` }
    },
  )
  return { placeholder: 'NAME=VALUE', shape: 'pairs', repeatable: true, parse, dropIgnored: wordsWithoutName }
}

/**
 * Drops items without `=` from --kafka.labels, as kafka_exporter does. Many users pass a bare name, because
 * kafka_exporter describes the flag as "Kafka cluster name".
 */
function wordsWithoutName(given: unknown): { value: unknown; note: string } | undefined {
  if (typeof given !== 'string' && !Array.isArray(given)) return undefined
  const words = wordsIn(given)
  const plain = words.filter((word) => typeof word === 'string' && !word.includes('='))
  if (plain.length === 0) return undefined
  const note = `${plain.map(show).join(', ')} is not a label and is ignored: write NAME=VALUE`
  return { value: words.filter((word) => !plain.includes(word)), note }
}

/** One `name=value` of --kafka.labels. */
function parseLabel(text: string, refused: ReadonlySet<string>): Label | Invalid {
  const equals = text.indexOf('=')
  if (equals < 1) return { problem: `${show(text)} is not a label: write NAME=VALUE` }
  return checkLabel([text.slice(0, equals).trim(), text.slice(equals + 1)], refused)
}

export function checkLabel([name, given]: readonly [string, unknown], refused = reservedLabels): Label | Invalid {
  if (!/^[a-zA-Z_][a-zA-Z0-9_]*$/.test(name)) {
    return { problem: `${show(name)} is not a label name: letters, digits and underscores, not beginning with a digit` }
  }
  if (name.startsWith('__'))
    return { problem: `${show(name)} is reserved: Prometheus uses label names that start with __` }
  if (refused.has(name)) {
    return { problem: `${show(name)} is already a label of this exporter's metrics: choose another name` }
  }
  const value = asText(given)
  return isInvalid(value) ? { problem: `the value of ${name}: ${value.problem}` } : [name, value]
}

/** `KafkaBrokerDown=5m`, in milliseconds; `never` is Infinity. */
export function alertWaits(): ValueType<ReadonlyMap<string, number>> {
  const parse = fromList(
    (given): readonly (string | Invalid)[] =>
      isMapping(given) ? Object.entries(given).map(([name, wait]) => `${name}=${String(wait)}`) : wordsIn(given),
    (word): readonly [string, number] | Invalid => {
      const [name = '', wait = ''] = word.split('=', 2).map((part) => part.trim())
      const ms = wait === 'never' ? Infinity : parseDuration(wait)
      return ms === undefined ? { problem: `${show(word)}: write a duration as in ${name}=5m, or never` } : [name, ms]
    },
    (list) => new Map(list),
  )
  return { placeholder: 'ALERT=DURATION', shape: 'waits', repeatable: true, parse }
}

/** A list of distinct addresses. An empty list parses to `whenEmpty`, which is an error by default. */
export function addresses(
  defaultPort: number,
  whenEmpty: readonly Address[] | Invalid = { problem: 'is empty: at least one HOST:PORT is required' },
): ValueType<readonly Address[]> {
  const combine = (list: readonly Address[]) => (list.length === 0 ? whenEmpty : distinct(list))
  const parse = fromList(addressesIn, (word) => parseAddress(word, defaultPort), combine)
  return { placeholder: 'HOST:PORT', shape: 'list', repeatable: true, parse }
}

/** Host names are case-insensitive. */
function distinct(list: readonly Address[]): readonly Address[] {
  const keys = list.map((address) => addressText(address).toLowerCase())
  return list.filter((address, index) => keys.indexOf(addressText(address).toLowerCase()) === index)
}

/** Whitespace also separates addresses, because an address never contains any. */
function addressesIn(given: unknown): (string | Invalid)[] {
  // Look for credentials before the list is split, because a password may contain a separator.
  const whole = wordsIn(given)
    .filter((word) => typeof word === 'string')
    .join(' ')
  if (whole.includes('@')) return [{ problem: 'must not contain credentials or an id before an @' }]
  if (/password[\s=]/i.test(whole)) return [{ problem: `${show(whole)} is not a list of addresses` }]
  return wordsIn(given).flatMap((word): (string | Invalid)[] => (isInvalid(word) ? [word] : word.split(/\s+/)))
}

/** undefined if the value is empty. */
export function optionalAddress(defaultPort: number): ValueType<Address | undefined> {
  return {
    placeholder: 'HOST:PORT',
    shape: 'text',
    parse: fromText((given) => (given === '' ? undefined : parseAddress(given, defaultPort))),
  }
}

const dnsLabel = /^[a-z0-9](?:[a-z0-9-]*[a-z0-9])?$/

export function checkNamespace(name: string): Invalid | undefined {
  if (name.length <= 63 && dnsLabel.test(name)) return undefined
  return { problem: `${show(name)} is not a namespace: use at most 63 lower-case letters, digits and inner hyphens` }
}

/** Allows 240 characters, because Kubernetes allows 253 and a fleet adds a suffix. */
export function checkLeaseName(name: string): Invalid | undefined {
  if (name === '' || (name.length <= 240 && name.split('.').every((label) => dnsLabel.test(label)))) return undefined
  return {
    problem: `${show(name)} is not the name of a Lease: use at most 240 lower-case letters, digits, and inner hyphens and dots`,
  }
}

export function listenAddress(): ValueType<ListenAddress> {
  const parse = fromText(parseListenAddress)
  return {
    placeholder: 'HOST:PORT',
    shape: 'text_or_number',
    parse: (given) => parse(typeof given === 'number' ? String(given) : given),
  }
}

interface ZooKeeperServers {
  readonly servers: readonly Address[]
  readonly chroot: string
}

/** `zk1:2181,zk2:2181/kafka`, as in zookeeper.connect. If several servers have a chroot, the chroots must be equal. */
export function zookeeperServers(defaultPort: number): ValueType<ZooKeeperServers> {
  const parse = fromList(
    addressesIn,
    (word) => parseServerAndChroot(word, defaultPort),
    (list): ZooKeeperServers | Invalid => {
      const chroots = [...new Set(list.flatMap(({ chroot }) => (chroot === '/' ? [] : chroot)))]
      if (chroots.length > 1)
        return { problem: `has different chroots, ${chroots.map(show).join(' and ')}: a cluster has only one` }
      return { servers: distinct(list.map(({ address }) => address)), chroot: chroots[0] ?? '/' }
    },
  )
  return { placeholder: 'HOST:PORT', shape: 'list', repeatable: true, parse }
}

function parseServerAndChroot(word: string, defaultPort: number): { address: Address; chroot: string } | Invalid {
  const slash = hasScheme(word) ? -1 : word.indexOf('/')
  const address = parseAddress(slash < 0 ? word : word.slice(0, slash), defaultPort)
  if (isInvalid(address)) return address
  const chroot = slash < 0 ? '/' : word.slice(slash)
  const isPath = chroot === '/' || /^(\/(?!\.{1,2}(\/|$))[^/\s\0]+)+$/.test(chroot)
  return isPath ? { address, chroot } : { problem: `${show(chroot)} is not a valid chroot: use a path such as /kafka` }
}

/** `http://host:8080` or https, with nothing after the port. */
export function adminServers(): ValueType<readonly string[]> {
  return { placeholder: 'URL', shape: 'list', repeatable: true, parse: fromList(addressesIn, parseAdminServer, unique) }
}

function parseAdminServer(word: string): string | Invalid {
  const url = URL.canParse(word) ? new URL(word) : undefined
  if (url === undefined || !/^https?:$/.test(url.protocol)) {
    return { problem: `${show(word)} is not an http:// or https:// URL, as in http://zk1:8080` }
  }
  return url.pathname === '/' && url.search === '' && url.hash === ''
    ? url.origin
    : { problem: `${show(word)} has a path or query: write http://HOST:PORT only` }
}

function hasScheme(text: string): boolean {
  return /^[a-z0-9_+]+:\/\//i.test(text)
}

/** HOST, HOST:PORT or [IPV6]:PORT. */
export function parseAddress(text: string, defaultPort: number): Address | Invalid {
  if (hasScheme(text)) return { problem: `${show(text)} has a scheme: write HOST:PORT only` }
  // Count the colons first, because `isIPv6` compiles a large regex, which delays the start.
  if (text.split(':').length > 2 && isIPv6(text))
    return { problem: `${show(text)} is ambiguous: put IPv6 in brackets, as in [::1]:${defaultPort}` }
  const parts = splitHostAndPort(text)
  // Hide what follows the colon, because it may be a password, as in USER:PASSWORD.
  if (!parts)
    return {
      problem: `${show(text.replace(/^([\w.-]+:).*[a-z].*/is, '$1…'))} is not an address: write HOST:PORT or [IPV6]:PORT`,
    }
  const port = parts.port === undefined ? defaultPort : parsePort(parts.port, 1)
  if (port === undefined) return { problem: `${show(text)} has a port outside 1 to 65535` }
  return { host: parts.host, port }
}

/** PORT, :PORT, HOST:PORT or [IPV6]:PORT. */
function parseListenAddress(text: string): ListenAddress | Invalid {
  const anywhere = /^:?(\d+)$/.exec(text)
  const parts = anywhere ? { host: undefined, port: anywhere[1] } : splitHostAndPort(text)
  if (parts?.port === undefined)
    return { problem: `${show(text)} is not an address: write :PORT, HOST:PORT or [IPV6]:PORT` }
  const port = parsePort(parts.port, 0)
  return port === undefined ? { problem: `${show(text)} has a port outside 0 to 65535` } : { host: parts.host, port }
}

function splitHostAndPort(text: string): { host: string; port: string | undefined } | undefined {
  const bracketed = /^\[([^\]]+)\](?::(\d+))?$/.exec(text)
  if (bracketed?.[1] !== undefined) return isIPv6(bracketed[1]) ? { host: bracketed[1], port: bracketed[2] } : undefined
  // Underscores are invalid in DNS host names, but container networks use them.
  const named = /^([A-Za-z0-9_](?:[A-Za-z0-9._-]*[A-Za-z0-9_.])?)(?::(\d+))?$/.exec(text)
  return named?.[1] === undefined ? undefined : { host: named[1], port: named[2] }
}

function parsePort(text: string, minPort: number): number | undefined {
  const port = Number(text)
  return text.length <= 5 && port >= minPort && port <= 65_535 ? port : undefined
}

/** PATH_MAX on Linux. */
const maxPathLength = 4_096

/** A list of paths, globs, or `-` for standard input. A comma inside a glob's braces is not a separator. */
export function logPaths(): ValueType<readonly string[]> {
  return {
    placeholder: 'PATH',
    shape: 'list',
    repeatable: true,
    parse: fromList(pathsIn, (path) => checkPath(path) ?? path, unique),
  }
}

function pathsIn(given: unknown): readonly (string | Invalid)[] {
  return [given].flat().flatMap((item: unknown): readonly (string | Invalid)[] => {
    if (typeof item !== 'string') return [{ problem: `${show(item)} is not a string: write a path or a glob` }]
    return splitOutsideBraces(item)
  })
}

/** Splits `a,{b,c}` into `a` and `{b,c}`, and drops empty items. */
function splitOutsideBraces(list: string): string[] {
  const words: string[] = []
  let [word, depth] = ['', 0]
  for (const character of list) {
    if (character === '{') depth++
    if (character === '}' && depth > 0) depth--
    if (character === ',' && depth === 0) {
      words.push(word)
      word = ''
    } else word += character
  }
  return [...words, word].map((each) => each.trim()).filter((each) => each !== '')
}

function checkPath(path: string): Invalid | undefined {
  if (path.includes('\0') || path.length > maxPathLength) return { problem: `${show(path)} is not a valid path` }
  if (hasScheme(path)) return { problem: `${show(path)} is a URL: write the path of a file` }
  if (path.endsWith('/')) return { problem: directoryInsteadOfLog(path) }
  return undefined
}

export function directoryInsteadOfLog(path: string): string {
  const files = `${path.replace(/\/+$/, '')}/*.log`
  return `${show(path)} is a directory: specify the files, as in ${show(files)}`
}

/** Validates the path of a file that the exporter writes. `example` is the file name that errors suggest. */
export function checkOutputFile(example: string): (path: string) => Invalid | undefined {
  return (path) => {
    if (path === '') return undefined
    if (path === '-' || path.includes('\0') || path.length > maxPathLength)
      return { problem: `${show(path)} is not a valid path` }
    return path.endsWith('/') ? { problem: directoryInsteadOfFile(path, example) } : undefined
  }
}

/** The longest path of a Unix socket on macOS. Linux allows four more bytes. */
const maxSocketPathBytes = 103

export function checkSocketPath(path: string): Invalid | undefined {
  return Buffer.byteLength(path) > maxSocketPathBytes
    ? { problem: `${show(path)} is too long for a socket: at most ${maxSocketPathBytes} bytes` }
    : checkOutputFile('reload.sock')(path)
}

export function checkOutputDirectory(path: string): Invalid | undefined {
  const isValid = path !== '-' && !path.includes('\0') && path.length <= maxPathLength && !hasScheme(path)
  return isValid ? undefined : { problem: `${show(path)} is not a valid path` }
}

export function directoryInsteadOfFile(path: string, example: string): string {
  const file = `${path.replace(/\/+$/, '')}/${example}`
  return `${show(path)} is a directory: specify a file, as in ${show(file)}`
}

export function checkTimeZone(zone: string): Invalid | undefined {
  // The machine's zone needs no check, and looking it up loads 5 MiB of locale data.
  if (zone === '') return undefined
  const choice = chooseTimeZone(zone)
  return choice.ok ? undefined : { problem: choice.message }
}

/** Not allowed as the metrics path, because the metrics would replace a health or readiness endpoint. */
const probePaths = ['/-/healthy', '/-/ready', '/healthz'] as const

export function checkTelemetryPath(path: string): Invalid | undefined {
  if (!/^\/[A-Za-z0-9._~\-/]*$/.test(path)) {
    return {
      problem: `${show(path)} is not a valid path: it must start with / and contain only letters, digits and . _ ~ - /`,
    }
  }
  if (probePaths.some((probePath) => probePath === path))
    return { problem: `${show(path)} is reserved: the probes use ${probePaths.join(', ')}` }
  return undefined
}

/** Applies Kafka's rules for topic names. The canary's records would corrupt an internal topic. */
export function checkCanaryTopic(name: string): Invalid | undefined {
  if (name === '') return undefined
  if (!/^[A-Za-z0-9._-]{1,249}$/.test(name) || name === '.' || name === '..')
    return { problem: `${show(name)} is not a valid topic name: use up to 249 letters, digits and . _ -` }
  return reservedTopics.includes(name) ? { problem: `${show(name)} is an internal topic: use a new topic` } : undefined
}

const reservedTopics: readonly string[] = [
  '__consumer_offsets',
  '__transaction_state',
  '__share_group_state',
  '__cluster_metadata',
  '__remote_log_metadata',
  '_schemas',
]

export function checkClientId(id: string): Invalid | undefined {
  // eslint-disable-next-line no-control-regex -- the pattern rejects control characters
  return id !== '' && id.length <= 255 && !/[\u0000-\u001f\u007f]/.test(id)
    ? undefined
    : { problem: `${show(id)} is not a valid client id: use 1 to 255 characters and no control characters` }
}

/** Rejects a URL with credentials first, so that no error prints a password. */
export function checkUrl(url: string): Invalid | undefined {
  if (url === '') return undefined
  if (url.includes('@')) return { problem: 'must not contain credentials: use --sasl.username and --sasl.password' }
  const scheme = URL.canParse(url) ? new URL(url).protocol : ''
  return scheme === 'https:' || scheme === 'http:'
    ? undefined
    : { problem: `${show(url)} is not an http:// or https:// URL` }
}

/**
 * Validates the external URL. It must have no query or fragment, because paths are appended to it, and no credentials,
 * because every receiver of alerts sees it.
 */
export function checkExternalUrl(url: string): Invalid | undefined {
  return /[@?#\s]/.test(url)
    ? { problem: 'must not contain credentials, a query, a fragment or spaces' }
    : checkUrl(url)
}
