/** Turns individually valid settings into `Config`, and validates the options that depend on each other. */
import { factNames, sources, type FactName } from '../model/sources.ts'
import { clusterLabels } from '../model/settings/alerts.ts'
import { alertNames, alertRules, isRouted, type AlertName } from '../engine/tracking/faults/alerts.ts'
import { maxCanaryIntervalMs, minCanaryIntervalMs } from '../model/facts/canary.ts'
import { groupLimitsConfig, topicLimitsConfig } from './limits.ts'
import { logsConfig } from './logs.ts'
import { stateFile } from './state-files.ts'
import type {
  AlertmanagerAccess,
  AlertsConfig,
  CanaryConfig,
  Config,
  EvictionsConfig,
  ClientTls,
  KeyPair,
  ListenerSecurity,
  RemoteLogsConfig,
  PemFile,
  ZooKeeperConfig,
} from './config.ts'
import type { Validator } from './validator.ts'
import { optionsWithPrefix } from './options.ts'
import { rolesConfig } from './security/roles.ts'
import { readToken } from './security/token.ts'
import { saslConfig } from './security/sasl.ts'
import { readCaCertificates, readPair } from './security/certificates.ts'
import { reservedLabels } from './values/values.ts'
import { Secret } from './values/secret.ts'
import { show } from './values/invalid.ts'
import { webAccess } from './security/web-server.ts'

/** The part of `Config` that all clusters of a process share. */
export type ProcessConfig = Pick<Config, 'web' | 'kubernetes' | 'evictions' | 'log' | 'reload'>

/** `name` is the cluster's key under `clusters:`. A named cluster takes `shared` from the process. */
export function assemble(
  validator: Validator,
  env: NodeJS.ProcessEnv,
  { name, shared }: { readonly name?: string; readonly shared?: ProcessConfig } = {},
): Config {
  const { settings } = validator
  const logs = logsConfig(validator, name)
  const remoteLogs = remoteLogsConfig(validator)
  const canary = canaryConfig(validator)
  checkAlertNames(validator)
  const isConfigured = {
    Kafka: true,
    ZooKeeper: settings['zookeeper.server'].servers.length > 0,
    Logs: logs.kafka.length + logs.zookeeper.length > 0 || remoteLogs !== undefined,
    Canary: canary.topic !== '',
  }
  const controllerSecurity = controllerSecurityOf(validator, env)
  const usesTls = settings['tls.enabled'] || settings['zookeeper.tls.enabled'] || controllerSecurity?.tls !== undefined
  const isWanted: Partial<Record<FactName, boolean>> = {
    certificates: usesTls,
    timestamps: settings['topic.record-times'],
  }
  if (!settings['source.offsets']) validator.warnIfNotDefault(['topic.record-times'], 'the source offsets is disabled')
  const isEnabled = (name: FactName): boolean =>
    settings[`source.${name}`] && (isWanted[name] ?? isConfigured[sources[name].readsFrom])
  return {
    name,
    kafka: {
      servers: settings['kafka.server'],
      commandConfig: settings['command-config'] || undefined,
      toolsNeedOwnConfig: validator.stored?.toolsNeedOwnConfig,
      clientId: settings['kafka.client-id'],
      ...(settings['kafka.service'] !== 'auto' && { service: settings['kafka.service'] }),
      brokerRetentionMs: settings['kafka.broker-retention'],
      tls: clientTls(validator, 'tls.'),
      sasl: saslConfig(validator, { env, isInFleet: name !== undefined }),
      controllers: settings['kafka.controller'],
      ...(controllerSecurity && { controllerSecurity }),
    },
    zookeeper: zookeeperConfig(validator),
    logs,
    ...(remoteLogs && { remoteLogs }),
    canary,
    stateFile: stateFile(validator, name),
    ...constantLabels(validator),
    topics: { filter: settings['topic.filter'], exclude: settings['topic.exclude'] },
    exportedTopicKeys: exportedTopicKeys(validator),
    topicLimits: topicLimitsConfig(validator),
    groups: {
      filter: settings['group.filter'],
      exclude: settings['group.exclude'],
      granularity: settings['group.granularity'],
      members: settings['group.members'],
      limits: groupLimitsConfig(validator),
    },
    sources: Object.fromEntries(factNames.map((name) => [name, isEnabled(name)])) as Readonly<
      Record<FactName, boolean>
    >,
    ...(shared ?? processConfig(validator)),
    alerts: alertsConfig(validator),
    ruleWaits: validator.settings['alert.wait-in-rules'] ? validator.settings['alert.wait'] : new Map(),
  }
}

function controllerSecurityOf(
  { settings, ofControllers }: Validator,
  env: NodeJS.ProcessEnv,
): ListenerSecurity | undefined {
  if (ofControllers === undefined) return undefined
  // Hide SASL_OAUTHBEARER_TOKEN_FILE (kafka_exporter's variable) from the controllers' settings, because it names the
  // token for the brokers.
  const surroundings = { env: { ...env, SASL_OAUTHBEARER_TOKEN_FILE: undefined }, isInFleet: false }
  return {
    commandConfig: settings['controller-command-config'],
    tls: clientTls(ofControllers, 'tls.'),
    sasl: saslConfig(ofControllers, surroundings),
  }
}

function exportedTopicKeys({ settings, warnIfSet }: Validator): readonly string[] {
  const keys = settings['topic.config']
  if (keys.length > 0 && !settings['source.configs']) warnIfSet(['topic.config'], 'the source configs is disabled')
  return keys
}

/**
 * Splits --kafka.labels. A label with a reserved name goes only on kafka_exporter's families, where the user's queries
 * need it. On the other families, the exporter's rules need their own label of that name.
 */
function constantLabels({ settings, warn }: Validator): Pick<Config, 'labels' | 'kafkaExporterLabels'> {
  const all = settings['kafka.labels']
  const reserved = all.filter(([name]) => reservedLabels.has(name))
  for (const [name] of reserved)
    warn(
      'kafka.labels',
      `${show(name)} is added only to kafka_exporter's metrics, because other metrics use that label. Alerts and dashboards cannot use it: name the cluster with kafka_cluster=NAME`,
    )
  return {
    labels: Object.fromEntries(all.filter((label) => !reserved.includes(label))),
    ...(reserved.length > 0 && { kafkaExporterLabels: Object.fromEntries(reserved) }),
  }
}

function processConfig(validator: Validator): ProcessConfig {
  const { settings } = validator
  const access = webAccess(validator)
  return {
    web: {
      listen: settings['web.listen-address'],
      telemetryPath: settings['web.telemetry-path'],
      externalUrl: settings['web.external-url'].replace(/\/+$/, '') || undefined,
      ...access,
      roles: rolesConfig(validator, access),
      token: readToken(validator, 'web.token-file'),
    },
    kubernetes: {
      lease: settings['kubernetes.lease'] || undefined,
      podNamespaces: settings['kubernetes.pod-namespace'],
    },
    evictions: evictionsConfig(validator),
    log: { level: settings['log.level'], format: settings['log.format'] },
    reload: {
      file: settings['config.file'] || undefined,
      watch: settings['config.watch'],
      lifecycle: settings['web.enable-lifecycle'],
      socket: settings['config.reload-socket'] || undefined,
    },
  }
}

type TlsPrefix = 'tls.' | 'zookeeper.tls.'

const serverNames = { 'tls.': 'Kafka', 'zookeeper.tls.': 'ZooKeeper' } as const satisfies Record<TlsPrefix, string>

/** TLS to the brokers or to ZooKeeper; undefined if it is disabled. */
function clientTls(validator: Validator, prefix: TlsPrefix): ClientTls | undefined {
  const { settings } = validator
  if (!settings[`${prefix}enabled`]) {
    validator.warnIfNotDefault(optionsWithPrefix(prefix), `TLS to ${serverNames[prefix]} is off (--${prefix}enabled)`)
    return undefined
  }
  return {
    serverName: settings[`${prefix}server-name`] || undefined,
    ca: trustedCa(validator, prefix),
    client: prefix === 'tls.' ? kafkaKeyPair(validator) : keyPairOf(validator, prefix),
    insecureSkipVerify: settings[`${prefix}insecure-skip-tls-verify`],
    ...(prefix === 'tls.' && validator.stored?.tls),
  }
}

/**
 * Reads the CA certificates. If verification is off, a file without certificates is ignored, because it may be a
 * placeholder: kafka_exporter's Helm chart requires a CA file beside a client certificate.
 */
function trustedCa(validator: Validator, prefix: TlsPrefix): PemFile | undefined {
  const option = `${prefix}ca-file` as const
  const path = validator.settings[option]
  const isUnused = path !== '' && validator.settings[`${prefix}insecure-skip-tls-verify`]
  if (isUnused && validator.textOfFile(option, path)?.includes('CERTIFICATE-----') === false) return undefined
  return readCaCertificates(validator, option, path)
}

/**
 * Reads the client certificate and key for Kafka. Files that flags name may be absent, as with kafka_exporter, whose
 * Helm chart passes both flags even if the Secret has only a CA. Paths in a configuration file must exist, so that a
 * typo cannot drop a working pair at a reload.
 */
function kafkaKeyPair(validator: Validator): KeyPair | undefined {
  const given = (['tls.cert-file', 'tls.key-file'] as const).filter((name) => validator.settings[name] !== '')
  const isOptional = (name: (typeof given)[number]): boolean =>
    validator.isFlag(name) && validator.isAbsent(validator.settings[name])
  if (!given.every(isOptional)) return keyPairOf(validator, 'tls.')
  for (const name of given)
    validator.warn(
      name,
      'no such file, so the exporter connects without a client certificate until a restart finds one',
    )
  return undefined
}

function keyPairOf(
  validator: Validator,
  prefix: TlsPrefix | 'evictions.' | 'alertmanager.tls.' | 'logs.tls.',
): KeyPair | undefined {
  const [certFile, keyFile] = [`${prefix}cert-file`, `${prefix}key-file`] as const
  const [certPath, keyPath] = [validator.settings[certFile], validator.settings[keyFile]]
  const pair = readPair(validator, [certFile, keyFile], certPath, keyPath)
  if (certPath !== '' && keyPath === '') validator.problem([certFile, keyFile], `requires --${keyFile}`)
  if (keyPath !== '' && certPath === '') validator.problem([keyFile, certFile], `requires --${certFile}`)
  return pair
}

function evictionsConfig(validator: Validator): EvictionsConfig | undefined {
  const pair = keyPairOf(validator, 'evictions.')
  if (pair === undefined)
    validator.warnIfNotDefault(
      ['evictions.listen-address', 'evictions.client-ca-file', 'evictions.token-file', 'evictions.service'],
      '--evictions.cert-file is not set',
    )
  const { 'evictions.listen-address': listen, 'evictions.service': service } = validator.settings
  const ca =
    pair && readCaCertificates(validator, 'evictions.client-ca-file', validator.settings['evictions.client-ca-file'])
  const token = pair && readToken(validator, 'evictions.token-file')
  // The handshake must succeed without a certificate too: see outputs/web/evictions/eviction-callers.ts.
  return (
    pair && { listen, service, token, tls: { pair, ca, clientAuth: ca ? 'request' : 'none', minVersion: 'TLSv1.2' } }
  )
}

function alertsConfig(validator: Validator): AlertsConfig | undefined {
  const { settings } = validator
  const [alertmanagers, webhooks] = [settings['alertmanager.url'], settings['alert.webhook']]
  const access = alertmanagerAccess(validator)
  if (alertmanagers.length + webhooks.length === 0) {
    const used = ['alert.webhook', ...(settings['alert.wait-in-rules'] ? ['alert.wait', 'alert.wait-in-rules'] : [])]
    const rest = optionsWithPrefix('alert.').filter((name) => !used.includes(name))
    validator.warnIfNotDefault(rest, 'neither --alertmanager.url nor --alert.webhook is set')
    return undefined
  }
  const reserved = settings['alert.labels'].find(([name]) => ['alertname', 'severity'].includes(name))
  if (reserved !== undefined)
    validator.problem(['alert.labels'], `${reserved[0]} is set by each alert and cannot be overridden`)
  // Routed alerts are never disabled by severity here, because an entry of the limits can make them critical.
  const isBelowSeverity = (name: AlertName): boolean =>
    settings['alert.severity'] === 'critical' && alertRules[name].severity !== 'critical' && !isRouted(name)
  const disabled = alertNames.filter(isBelowSeverity).map((name) => [name, Infinity] as const)
  return {
    alertmanagers,
    access,
    silences: settings['alertmanager.silences'],
    webhooks,
    peers: settings['alert.peer'],
    severity: settings['alert.severity'],
    waits: new Map([...settings['alert.wait'], ...disabled]),
    // From --kafka.labels, take only the labels that identify the cluster. The Prometheus alert rules drop the other
    // labels, and the exporter's own alerts must have the same labels as the alerts from Prometheus.
    labels: Object.fromEntries([
      ...settings['kafka.labels'].filter(([name]) => clusterLabels.includes(name)),
      ...settings['alert.labels'],
    ]),
    runbookUrl: settings['alert.runbook-url'] || undefined,
  }
}

function alertmanagerAccess(validator: Validator): AlertmanagerAccess {
  const { settings } = validator
  const urls = settings['alertmanager.url'].map((url) => new URL(url.reveal()))
  const options = optionsWithPrefix('alertmanager.').filter((name) => name !== 'alertmanager.url')
  if (urls.length === 0) {
    validator.warnIfNotDefault(options, '--alertmanager.url is not set')
    return { token: undefined, ca: undefined, client: undefined }
  }
  const tlsOptions = options.filter((name) => name.startsWith('alertmanager.tls.'))
  if (!urls.some(({ protocol }) => protocol === 'https:'))
    validator.warnIfNotDefault(tlsOptions, 'no --alertmanager.url begins with https://')
  return {
    token: bearerToken(validator, urls),
    ca: readCaCertificates(validator, 'alertmanager.tls.ca-file', settings['alertmanager.tls.ca-file']),
    client: keyPairOf(validator, 'alertmanager.tls.'),
  }
}

function bearerToken(validator: Validator, urls: readonly URL[]): AlertmanagerAccess['token'] {
  const option = 'alertmanager.bearer-token-file'
  const file = validator.settings[option]
  const token = file === '' ? undefined : validator.textOfFile(option, file)?.trim()
  if (token === undefined) return undefined
  if (!/^[\x21-\x7e]+$/.test(token))
    validator.problem([option], `${show(file)} must contain only the token: one line of ASCII without spaces`)
  if (urls.some(({ username }) => username !== ''))
    validator.problem([option], 'cannot be used with a user name in --alertmanager.url: remove one of the two')
  if (urls.some(({ protocol }) => protocol === 'http:')) validator.warn(option, 'the token is sent without encryption')
  return { file, value: new Secret(token) }
}

function zookeeperConfig(validator: Validator): ZooKeeperConfig {
  const { settings } = validator
  const { servers, chroot } = settings['zookeeper.server']
  if (servers.length === 0) {
    validator.warnIfBlank('zookeeper.server', 'it names no server')
    const rest = optionsWithPrefix('zookeeper.').filter((name) => name !== 'zookeeper.server')
    validator.warnIfNotDefault(rest, '--zookeeper.server is not set')
  }
  const kerberosService = settings['zookeeper.kerberos-service'] || undefined
  if (kerberosService && !(settings['sasl.enabled'] && settings['sasl.mechanism'] === 'gssapi'))
    validator.problem(
      ['zookeeper.kerberos-service', 'sasl.mechanism'],
      'requires --sasl.enabled and --sasl.mechanism=gssapi',
    )
  return {
    servers,
    chroot,
    adminServers: settings['zookeeper.admin-server'],
    perNamespace: settings['zookeeper.per-namespace'],
    ...(!settings['zookeeper.all-metrics'] && { omitsMetrics: true }),
    kerberosService,
    tls: servers.length === 0 ? undefined : clientTls(validator, 'zookeeper.tls.'),
  }
}

function canaryConfig(validator: Validator): CanaryConfig {
  const { settings } = validator
  const [topic, intervalMs] = [settings['canary.topic'], settings['canary.interval']]
  if (topic === '') {
    validator.warnIfBlank('canary.topic', 'it names no topic')
    validator.warnIfNotDefault(['canary.create-topic', 'canary.interval'], '--canary.topic is not set')
  }
  if (intervalMs < minCanaryIntervalMs || intervalMs > maxCanaryIntervalMs)
    validator.problem(
      ['canary.interval'],
      `must be between ${minCanaryIntervalMs}ms and ${maxCanaryIntervalMs / 1_000}s`,
    )
  return { topic, createsTopic: settings['canary.create-topic'], intervalMs }
}

function remoteLogsConfig(validator: Validator): RemoteLogsConfig | undefined {
  const {
    'logs.sidecar': sidecars,
    'logs.pod-namespace': podNamespaces,
    'logs.tls.ca-file': caFile,
  } = validator.settings
  if (!sidecars.some((url) => /^https:/i.test(url.reveal())))
    validator.warnIfNotDefault(optionsWithPrefix('logs.tls.'), 'no --logs.sidecar begins with https://')
  if (sidecars.some((url) => /[{}]/.test(new URL(url.reveal()).host.replaceAll('{host}', ''))))
    validator.problem(['logs.sidecar'], 'the only placeholder is {host}')
  // Reject a password with an unescaped /, \, ? or #. Part of it would be read as the URL's path, which names the
  // sidecar in labels and messages.
  if (sidecars.some((url) => /^\w+:\/\/[^/\\?#]*[/\\?#].*@/.test(url.reveal())))
    validator.problem(['logs.sidecar'], 'has an @ after its host: percent-encode any /, \\, ? or # in the password')
  if (sidecars.length + podNamespaces.length === 0) return undefined
  return {
    sidecars,
    podNamespaces,
    ca: readCaCertificates(validator, 'logs.tls.ca-file', caFile),
    client: keyPairOf(validator, 'logs.tls.'),
  }
}

/**
 * Checks the alert names in --alert.wait. The option's type cannot do this, because the sidecar loads the options
 * without the engine, which has the names.
 */
function checkAlertNames({ settings, problem }: Validator): void {
  for (const name of settings['alert.wait'].keys())
    if (!alertNames.some((known) => known === name))
      problem(
        ['alert.wait'],
        `${show(name)} is not an alert that the exporter sends; use one of ${alertNames.join(', ')}`,
      )
}
