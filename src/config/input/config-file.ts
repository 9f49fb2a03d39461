/** Maps the YAML configuration file to options, and suggests the right key for a wrong one. */
import { clusterNameRule, isClusterName, maxClusters } from '../../model/settings/fleet.ts'
import { show, showName } from '../values/invalid.ts'
import type { GivenValue, GivenValues } from './settings.ts'
import { isMapping } from '../values/values.ts'
import { nearest } from './nearest.ts'
import { optionMeantBy, resemblesOption } from './suggestions.ts'
import { isOptionName, OPTION_NAMES, optionNamed, type OptionName } from '../options.ts'

const fileOptions = OPTION_NAMES.filter((name) => !optionNamed(name).notInFile)
const sections: ReadonlySet<string> = new Set(fileOptions.map((name) => name.split('.', 1)[0] ?? ''))

export interface FileValues extends GivenValues {
  /** The entries of `clusters:` by name; undefined if the file has no such key. */
  readonly clusters: ReadonlyMap<string, GivenValues['given']> | undefined
}

/** As in Docker Compose, top-level keys with this prefix are ignored. They hold YAML anchors. */
export const extensionPrefix = 'x-'

const clustersExample = 'clusters: {NAME: {kafka: {server: ...}}}'
const meantAsClusters = /^(kafka[._-]?)?clusters?$/i

/**
 * The file consists of nested mappings. Joining the nested keys with dots gives an option's name. Errors never include
 * a value, because a value under a wrong key may be a password.
 */
export function parseConfigFile(content: unknown, path: string): FileValues {
  if (!isMapping(content)) return { ...readOptions(content, path), clusters: undefined }
  const entries = Object.entries(content).filter(([key]) => key !== 'clusters' && !key.startsWith(extensionPrefix))
  if (!('clusters' in content)) return { ...readOptions(Object.fromEntries(entries), path), clusters: undefined }
  const strays = entries.filter(([key, value]) => key !== 'config' && !meantAsClusters.test(key) && hasServer(value))
  const top = readOptions(Object.fromEntries(entries.filter((entry) => !strays.includes(entry))), path)
  const misplaced = strays.map(([key]) => `${key} (in ${path}): looks like a cluster: indent it under clusters`)
  const { clusters, problems } = readClusters(content.clusters, path)
  return { given: top.given, problems: [...misplaced, ...top.problems, ...problems], clusters }
}

/** Whether the value has `kafka: {server: ...}`, as every cluster's entry does. */
function hasServer(value: unknown): boolean {
  return isMapping(value) && 'kafka' in value && isMapping(value.kafka) && 'server' in value.kafka
}

/** Whether an entry of `clusters:` is a section of settings. A cluster may also have the name of a section. */
function isSection(name: string, entry: unknown): boolean {
  return (
    isMapping(entry) &&
    !hasServer(entry) &&
    Object.entries(entry).some(([key, value]) => isOptionName(`${name}.${key}`) && !isMapping(value))
  )
}

function readClusters(content: unknown, path: string): Pick<FileValues, 'clusters' | 'problems'> {
  const clusters = new Map<string, GivenValues['given']>()
  const refused = (problem: string) => ({ clusters, problems: [`clusters (in ${path}): ${problem}`] })
  if (content !== null && !isMapping(content))
    return refused(`must be a mapping of names to settings: write ${clustersExample}`)
  const entries = Object.entries(content ?? {})
  // Refuse an empty `clusters:`, so that a failed template or a half-written file does not end the monitoring of all
  // clusters.
  if (entries.length === 0) return refused(`names no cluster: write ${clustersExample}, or remove the key`)
  if (entries.length > maxClusters) {
    return refused(`has ${entries.length} clusters, and one process watches at most ${maxClusters}: run more processes`)
  }
  const problems: string[] = []
  for (const [name, entry] of entries) {
    const problem = checkClusterName(name, [...clusters.keys()])
    if (problem !== undefined) {
      problems.push(...refused(problem).problems)
      continue
    }
    if (isSection(name, entry)) {
      problems.push(
        `clusters.${name} (in ${path}): has settings, not a cluster: indent it under the name of its cluster`,
      )
      continue
    }
    const values = readOptions(entry, path, `clusters.${name}`)
    clusters.set(name, values.given)
    problems.push(...values.problems)
  }
  return { clusters, problems }
}

function checkClusterName(name: string, earlier: readonly string[]): string | undefined {
  if (!isClusterName(name)) return `${show(name)} is not a valid cluster name: use ${clusterNameRule}`
  const twin = earlier.find((other) => other.toLowerCase() === name.toLowerCase())
  if (twin === undefined) return undefined
  return `${show(twin)} and ${show(name)} differ only in case, which some file systems ignore: rename one`
}

/** Keys with which other programs choose an AWS identity. */
const awsIdentityKey = /aws.?(profile|role|access|secret|session)|role.?arn|^aws$/i

export const oneAwsIdentity =
  'the AWS identity cannot differ between clusters, because it comes from the environment of the process: run one process for each identity'

const unshownKey =
  'has an unknown key, which is not shown because it may be part of a secret: put a space after each colon, and quote values with a comma'

/** Reads the top level of the file, or the entry of one cluster, whose dotted key is `entry`. */
function readOptions(content: unknown, path: string, entry?: string): GivenValues {
  const originOf = (name: string): string =>
    `${[entry ?? '', name].filter((part) => part !== '').join('.') || 'the file'} (in ${path})`
  const given = new Map<OptionName, GivenValue>()
  const problems: string[] = []
  readMapping(content ?? {}, '')
  return { given, problems }

  function readMapping(value: unknown, prefix: string): void {
    if (!isMapping(value)) {
      // `zookeeper: zk1:2181` is most likely meant as `zookeeper: {server: zk1:2181}`.
      const meant = prefix === '' ? undefined : (limitsIn(value) ?? optionMeantBy(prefix))
      const advice = meant === undefined || optionNamed(meant).notInFile ? '' : `: write ${asYaml(meant)}`
      problems.push(`${originOf(prefix)}: must be a mapping of keys to values${advice}`)
      return
    }
    const nameOf = (key: string): string => (prefix === '' ? key : `${prefix}.${key}`)
    const hasSecret = Object.keys(value)
      .map(nameOf)
      .some((name) => isOptionName(name) && optionNamed(name).type.secret)
    for (const [key, child] of Object.entries(value)) {
      // Do not print a key that may be part of a password. YAML reads `{password:abc}` as one key, and what follows the
      // comma in `{password: a,bc}` as another.
      const isSuspect = showName(key) !== key || child === null || (hasSecret && !isMapping(child))
      const isHarmless = resemblesOption(nameOf(key)) || (!hasSecret && /^[a-z_-]+$/.test(key) && child !== null)
      if (isSuspect && !isHarmless) problems.push(`${originOf(prefix)}: ${unshownKey}`)
      else readEntry(nameOf(key), key, child)
    }
  }

  function readEntry(name: string, key: string, value: unknown): void {
    const origin = originOf(name)
    const above = name.slice(0, -key.length - 1)
    const top = entry === undefined ? 'the top level' : `the level below ${entry}`
    if (entry !== undefined && awsIdentityKey.test(key)) {
      problems.push(`${origin}: ${oneAwsIdentity}`)
    } else if (entry !== undefined && name === 'name') {
      problems.push(`${origin}: remove this key; the key under clusters is the name`)
    } else if (entry === undefined && meantAsClusters.test(name)) {
      problems.push(`${origin}: unknown key: for several clusters write ${clustersExample}`)
    } else if (above === '' && isWrapper(key, value)) {
      problems.push(`${origin}: remove this key and move its contents to ${top}`)
    } else if (isOptionName(name) && !key.includes('.')) {
      if (optionNamed(name).notInFile) problems.push(`${origin}: cannot be set in the file itself`)
      else if (value === null) {
        problems.push(`${origin}: has no value: set one (quoted if it starts with #) or remove the key`)
      } else given.set(name, { value, origin })
    } else if (OPTION_NAMES.some((known) => known.startsWith(`${name}.`)) && !key.includes('.')) {
      // A section is null if all its keys are commented out.
      readMapping(value ?? {}, name)
    } else if (isMapping(value) && sections.has(key.replace(/^no-/, '')) && above === '') {
      // The user put a flag's `no-` prefix on a YAML section, as in `no-source:`. Read the section anyway, so that each
      // key in it gets an error that suggests the right option.
      readMapping(value, name)
    } else if (sections.has(key) && isMapping(value)) {
      problems.push(`${origin}: belongs at ${top}, not under ${above}`)
    } else problems.push(`${origin}: ${suggestion(name, key, value)}`)
  }
}

function suggestion(name: string, key: string, value: unknown): string {
  const positive = name.replace(/(^|\.)no-/, '$1')
  const off = positive === name ? undefined : optionMeantBy(positive)
  if (off !== undefined && optionNamed(off).type.switch) return `unknown key: write ${asYaml(off, 'false')}`
  const meant = limitsIn(value) ?? optionInSingular(name, value) ?? optionMeantBy(name)
  if (meant === undefined || optionNamed(meant).notInFile) {
    const near = nearestKey(name, value)
    return `unknown key; ${near === undefined ? 'see --help-all' : `did you mean ${near}?`}`
  }
  return `${key.includes('.') ? 'keys are nested' : 'unknown key'}: write ${asYaml(meant)}`
}

/** The option that is meant if the value is a list of limits, or has one under `limits`. */
function limitsIn(value: unknown): 'group.limits' | 'topic.limits' | undefined {
  const list = isMapping(value) && 'limits' in value ? value.limits : value
  const has = (key: string): boolean => Array.isArray(list) && list.some((item) => isMapping(item) && key in item)
  if (has('max-silence')) return 'topic.limits'
  return has('group') || has('max-lag') ? 'group.limits' : undefined
}

/**
 * The option that a plural section name and one of its keys stand for: `groups: {max-lag: ...}` means `group.max-lag`.
 * The name `groups` alone would suggest `group.filter`.
 */
function optionInSingular(name: string, value: unknown): OptionName | undefined {
  const keys = isMapping(value) ? Object.keys(value) : []
  return keys.map((key) => `${name.replace(/s$/, '')}.${key}`).find(isOptionName)
}

/** Writes an option's name as nested YAML: `kafka.server` becomes `kafka: {server: ...}`. */
function asYaml(name: OptionName, value = '...'): string {
  return `${name.replaceAll('.', ': {')}: ${value}${'}'.repeat(name.split('.').length - 1)}`
}

/** Whether this key wraps the whole configuration, as `config:` does in Helm values. */
function isWrapper(key: string, value: unknown): boolean {
  // `config` is a section too, but no section belongs inside it.
  if ((sections.has(key) && key !== 'config') || !isMapping(value)) return false
  return Object.entries(value).some(
    ([inner, below]) => (sections.has(inner) && isMapping(below)) || isWrapper(inner, below),
  )
}

/**
 * Suggests an option for a misspelled YAML key, in two steps:
 * 1. Find the most similar key at the same nesting depth. So a top-level `kafak` matches `kafka`, not `logs.kafka`.
 * 2. If that key is a section, prefer an option that the user wrote under the misspelled key.
 */
function nearestKey(name: string, value: unknown): string | undefined {
  const depth = name.split('.').length
  const cut = (known: string): string => known.split('.').slice(0, depth).join('.')
  const section = nearest(name, fileOptions.map(cut))
  if (section === undefined) return undefined
  const below = isMapping(value) ? Object.keys(value).map((key) => `${section}.${key}`) : []
  return fileOptions.find((known) => below.includes(known)) ?? fileOptions.find((known) => cut(known) === section)
}

/** Whether the text is a client.properties of Kafka, given in place of the YAML file. */
export function isClientProperties(text: string): boolean {
  return /^(bootstrap\.servers|security\.protocol|(ssl|sasl)\.[\w.]+)[ \t]*=/m.test(text)
}
