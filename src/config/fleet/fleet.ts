/** Builds the configuration of each cluster under `clusters:` from its entry and the defaults at the top level. */
import { clusterPath } from '../../model/settings/fleet.ts'
import { assemble } from '../assemble.ts'
import { standardInput } from '../logs.ts'
import { oneAwsIdentity } from '../input/config-file.ts'
import type { Config } from '../config.ts'
import { checkBetweenClusters } from './fleet-conflicts.ts'
import { inheritedSecretsCheck } from './inherited-secrets.ts'
import { show } from '../values/invalid.ts'
import {
  builtInSettings,
  isEmpty,
  replacedBy,
  secretOptions,
  type Files,
  type ConfigFindings,
  type Layer,
} from '../input/layer.ts'
import { OPTION_NAMES, optionsWithPrefix, type OptionName } from '../options.ts'
import { Secret } from '../values/secret.ts'
import type { Settings } from '../input/settings.ts'
import { createValidator, type Validator } from '../validator.ts'

const nameLabel = 'kafka_cluster'

/**
 * The options that say which cluster is meant. They cannot be defaults, because data from one cluster would then enter
 * the evaluation of another.
 */
export const identifyingOptions: readonly OptionName[] = [
  'kafka.server',
  'kafka.controller',
  'command-config',
  'controller-command-config',
  'zookeeper.server',
  'zookeeper.admin-server',
  'logs.kafka',
  'logs.zookeeper',
]

/**
 * The options that a cluster does not inherit if it has its own client.properties. The path of krb5.conf is still
 * inherited, because it belongs to the process.
 */
const securityOptions = [...optionsWithPrefix('tls.'), ...optionsWithPrefix('sasl.')].filter(
  (name) => name !== 'sasl.kerberos-config-path',
)

/** The sections that belong to the process, each with the reason. */
const processSections: Readonly<Record<string, string>> = {
  web: 'one web server serves all clusters',
  server: 'one web server serves all clusters',
  kubernetes: 'the process runs in one pod',
  evictions: 'one webhook serves all clusters',
  log: 'the process has one log',
  config: 'the process has one configuration file',
}

function whyOfProcess(name: OptionName): string | undefined {
  return processSections[name.slice(0, name.indexOf('.'))]
}

export function assembleFleet(
  top: Layer,
  entries: ReadonlyMap<string, Layer>,
  env: NodeJS.ProcessEnv,
  files: Files,
  findings: ConfigFindings,
): { readonly config: Config; readonly clusters: ReadonlyMap<string, Config> } {
  checkDefaults(top, createValidator(top, files, findings))
  const ofProcess = only(top, (name) => whyOfProcess(name) !== undefined || name === 'kafka.labels')
  const config = assemble(createValidator(ofProcess, files, findings), env)
  const shared = {
    web: config.web,
    kubernetes: config.kubernetes,
    evictions: config.evictions,
    log: config.log,
    reload: config.reload,
  }
  const defaults = only(top, (name) => !identifyingOptions.includes(name))
  const clusters = new Map<string, Config>()
  const found = new Map<string, ConfigFindings>()
  const checkInheritedSecrets = inheritedSecretsCheck(defaults)
  for (const [name, entry] of entries) {
    const own: ConfigFindings = { problems: [], warnings: [], aboutUnused: new Set() }
    const validator = createValidator(inherit(name, entry, defaults), files, own)
    checkEntry(name, entry, validator, own)
    checkAwsIdentity(entry, validator)
    checkInheritedSecrets(name, replacedDefaults(entry, defaults), validator)
    clusters.set(name, assemble(validator, env, { name, shared }))
    found.set(name, own)
  }
  findings.problems.push(...attributed(found, 'problems'))
  findings.warnings.push(...attributed(found, 'warnings'))
  checkBetweenClusters(clusters, findings)
  return { config, clusters }
}

/** The layer with all other options back at their built-in defaults. */
function only({ given, settings, bad }: Layer, isKept: (name: OptionName) => boolean): Layer {
  return {
    given: new Map([...given].filter(([name]) => isKept(name))),
    settings: Object.fromEntries(
      OPTION_NAMES.map((name) => [name, (isKept(name) ? settings : builtInSettings())[name]]),
    ) as Settings,
    bad: new Set([...bad].filter(isKept)),
  }
}

function replacedDefaults(entry: Layer, defaults: Layer): ReadonlySet<OptionName> {
  const replaced = new Set(replacedBy(entry.given))
  if (entry.settings['command-config'] !== '') for (const name of securityOptions) replaced.add(name)
  // A token file has precedence over a token URL, but an inherited file must not beat the cluster's own URL.
  if (entry.settings['sasl.oauthbearer-token-url'] !== '') replaced.add('sasl.oauthbearer-token-file')
  // Switching off a default file also drops the secret that was read from it.
  for (const name of secretOptions)
    if (replaced.has(`${name}-file`) && defaults.settings[`${name}-file`] !== '') replaced.add(name)
  return replaced
}

/** An entry's value replaces the default, except that labels and waits are merged by name. */
function inherit(cluster: string, entry: Layer, defaults: Layer): Layer {
  const replaced = replacedDefaults(entry, defaults)
  const inherited = only(defaults, (name) => !replaced.has(name))
  const own = Object.fromEntries([...replaced].map((name) => [name, entry.settings[name]]))
  const below = <Name extends OptionName>(name: Name): Settings[Name] =>
    (isEmpty(entry.given.get(name)?.value) ? builtInSettings() : defaults.settings)[name]
  const labels = (name: 'kafka.labels' | 'alert.labels') =>
    [...new Map([...below(name), ...entry.settings[name]])].filter(
      ([label, value]) => label !== nameLabel && value !== '',
    )
  // Do not count an empty value as given if it switches off a default. It would otherwise get a warning that it has no
  // effect.
  const ownGiven = [...entry.given].filter(([name, { value }]) => !(isEmpty(value) && defaults.given.has(name)))
  const settings: Settings = {
    ...inherited.settings,
    ...own,
    'kafka.labels': [...labels('kafka.labels'), [nameLabel, cluster]],
    'alert.labels': labels('alert.labels'),
    'alert.wait': new Map([...below('alert.wait'), ...entry.settings['alert.wait']]),
    ...(!replaced.has('alert.peer') && {
      'alert.peer': defaults.settings['alert.peer'].map((peer) => sameClusterAt(peer, cluster)),
    }),
  }
  return {
    given: new Map([...inherited.given, ...ownGiven]),
    settings,
    bad: inherited.bad.union(entry.bad),
    stored: entry.stored,
    ofControllers: entry.ofControllers,
  }
}

/**
 * The URL of this cluster at a peer exporter. A peer at the top level is another process that watches the same
 * clusters.
 */
function sameClusterAt(peer: Secret, cluster: string): Secret {
  const url = new URL(peer.reveal())
  url.pathname = `${url.pathname.replace(/\/+$/, '')}${clusterPath(cluster)}`
  return new Secret(url.href)
}

function checkDefaults({ given, settings }: Layer, { problem }: Validator): void {
  for (const name of identifyingOptions) {
    if (given.has(name) && !isEmpty(given.get(name)?.value))
      problem([name], 'belongs to one cluster and cannot be a default: move it into an entry under clusters')
  }
  for (const name of ['kafka.labels', 'alert.labels'] as const) {
    if (settings[name].some(([label]) => label === nameLabel))
      problem([name], `${nameLabel} is the name of each cluster and cannot be a default: remove the label`)
  }
  if (/^\/(sd|clusters(\/.*)?)\/?$/.test(settings['web.telemetry-path']))
    problem(['web.telemetry-path'], 'is reserved: with clusters, the exporter serves /sd and /clusters')
  if (settings['alert.peer'].some((peer) => /\/clusters\/[^/]+\/*$/.test(new URL(peer.reveal()).pathname))) {
    const option = settings['alert.peer-file'] === '' ? 'alert.peer' : 'alert.peer-file'
    problem([option], 'names one cluster: remove /clusters/NAME, which each cluster adds to a default peer')
  }
}

function checkEntry(
  cluster: string,
  entry: Layer,
  { settings, problem }: Validator,
  { problems }: ConfigFindings,
): void {
  if (!entry.given.has('kafka.server') && !entry.bad.has('command-config'))
    problems.push(`clusters.${cluster}: has no bootstrap server: write kafka: {server: HOST:PORT}`)
  for (const name of entry.given.keys()) {
    const why = whyOfProcess(name)
    if (why !== undefined) problem([name], `cannot differ between clusters, because ${why}: move it to the top level`)
  }
  for (const name of ['kafka.labels', 'alert.labels'] as const) {
    const value = new Map(entry.settings[name]).get(nameLabel) ?? cluster
    if (value !== cluster)
      problem(
        [name],
        `${nameLabel}=${show(value)} contradicts the cluster's name: remove the label, or rename the cluster`,
      )
  }
  for (const name of ['logs.kafka', 'logs.zookeeper'] as const) {
    if (settings[name].includes(standardInput))
      problem(
        [name],
        'standard input (-) cannot be used with clusters, because the process has only one: follow a file',
      )
  }
}

function checkAwsIdentity(entry: Layer, { settings, problem }: Validator): void {
  if (!settings['sasl.enabled'] || settings['sasl.mechanism'] !== 'awsiam') return
  for (const name of ['sasl.username', 'sasl.password', 'sasl.password-file'] as const) {
    if (entry.given.has(name) && !isEmpty(entry.given.get(name)?.value)) problem([name], oneAwsIdentity)
  }
}

/**
 * Makes each message name its cluster. A message that every cluster has is about a default, and is listed once. A
 * warning that a default has no effect is dropped if it concerns only some clusters, because that is intended.
 */
function attributed(found: ReadonlyMap<string, ConfigFindings>, kind: 'problems' | 'warnings'): readonly string[] {
  const all = [...found.values()]
  const isCommon = (message: string): boolean => all.length > 1 && all.every((other) => other[kind].includes(message))
  const messages = [...found].flatMap(([cluster, findings]) =>
    findings[kind].flatMap((message) => {
      if (message.startsWith(`clusters.${cluster}`) || isCommon(message)) return message
      const isUnusedDefault = all.length > 1 && findings.aboutUnused?.has(message) === true
      return isUnusedDefault ? [] : `clusters.${cluster}: ${message}`
    }),
  )
  return [...new Set(messages)]
}
