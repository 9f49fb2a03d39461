/** The table of all options, with their types, help texts and defaults. */
import { factNames, sources, type FactName } from '../model/sources.ts'
import { startedAs } from '../model/helpers/program.ts'
import { serviceNames } from '../model/facts/service.ts'
import {
  type ValueType,
  checkClientId,
  checkTelemetryPath,
  checkExternalUrl,
  checkUrl,
  logPaths,
  checkOutputDirectory,
  checkOutputFile,
  checkLeaseName,
  checkNamespace,
  checkSocketPath,
  checkTimeZone,
  checkCanaryTopic,
  adminServers,
  zookeeperServers,
  addresses,
  alertWaits,
  alwaysOn,
  clashingLabels,
  duration,
  identities,
  labels,
  listenAddress,
  oneOf,
  optionalAddress,
  pattern,
  secret,
  text,
  toggle,
  urls,
  words,
} from './values/values.ts'
import { lagLimit, limitEntries } from './values/group-limits.ts'
import { topicLimitEntries } from './values/topic-limits.ts'
import { saslExtensions } from './values/sasl-extensions.ts'
import { topicConfigKeys } from './values/topic-config.ts'

/** The same as kafka_exporter's. */
export const defaultBootstrapServer = 'kafka:9092'

const program = startedAs()

const kafka = inGroup('Kafka')
const zookeeper = inGroup('ZooKeeper')
const logs = inGroup('Logs')
const canary = inGroup('Canary')
const state = inGroup('State')
const tls = inGroup('TLS to Kafka')
const sasl = inGroup('SASL')
const names = inGroup('Topics and groups')
const web = inGroup('Web')
const kubernetes = inGroup('Kubernetes')
const evictions = inGroup('Evictions in Kubernetes')
const alerts = inGroup('Alerts without Prometheus')
const log = inGroup('Logging')
const config = inGroup('Configuration')

const anyValue: ValueType<unknown> = { placeholder: 'VALUE', shape: 'any', parse: (given) => given }

const USE_LOG_LEVEL = "use --log.level to configure the exporter's log"

/**
 * This table generates the flags, the environment variables, the YAML keys, `--help-all` (in this order),
 * docs/reference/options.md and config.schema.json (update both with `npm run docs`). Each entry has a value type, a help
 * text and a default. An omitted default is false for a switch and empty otherwise.
 */
export const OPTIONS = {
  'kafka.server': kafka(addresses(9092), 'Bootstrap server.', defaultBootstrapServer),
  'kafka.controller': kafka(
    addresses(9093, []),
    'KRaft controller to query directly. Otherwise the quorum is queried through brokers, which fails while it is lost.',
  ),
  'command-config': kafka(
    text('FILE'),
    "client.properties as for Kafka's own tools: bootstrap servers, TLS and SASL. Other options override it.",
  ),
  'controller-command-config': kafka(
    text('FILE'),
    "client.properties for the KRaft controllers' listener: TLS and SASL. An empty file means PLAINTEXT, and --tls.* and --sasl.* do not apply. Without it, the controllers get the brokers' settings.",
  ),
  'kafka.service': kafka(
    oneOf(['auto', ...serviceNames]),
    `The kind of Kafka service, if the exporter does not recognize it: ${serviceNames.join(', ')}.`,
    'auto',
  ),
  'kafka.labels': kafka(
    labels(clashingLabels),
    'Constant labels for every series. For names that a metric already uses, see docs/reference/metrics.md.',
  ),
  'kafka.client-id': kafka(text('ID', checkClientId), "Client id for the brokers' logs and quotas.", program.name),
  'kafka.broker-retention': kafka(
    duration(),
    'If ACLs may hide topics: how long an unregistered broker counts as down before it is forgotten.',
    '24h',
  ),

  'zookeeper.server': zookeeper(
    zookeeperServers(2181),
    'Every server of the ensemble, with the chroot last as in zookeeper.connect: zk3:2181/kafka.',
  ),
  'zookeeper.admin-server': zookeeper(
    adminServers(),
    'AdminServer (http://HOST:8080), for four-letter words that are not whitelisted.',
  ),
  'zookeeper.all-metrics': zookeeper(
    toggle(),
    'Export every value of mntr as zk_*: about 500 series for each server. No shipped rule or dashboard needs them.',
    'true',
  ),
  'zookeeper.per-namespace': zookeeper(toggle(), 'Export zk_*_per_namespace.'),
  'zookeeper.kerberos-service': zookeeper(
    text('NAME'),
    "Service name of ZooKeeper's principals, usually zookeeper. Enables Kerberos authentication with the user of --sasl.*.",
  ),
  'zookeeper.tls.enabled': zookeeper(toggle(), 'Connect to the ensemble with TLS.'),
  'zookeeper.tls.server-name': zookeeper(
    text('NAME'),
    "Name to verify in the servers' certificates. Default: the host name.",
  ),
  'zookeeper.tls.ca-file': zookeeper(text('FILE'), "CA certificates (PEM), replacing Node's defaults."),
  'zookeeper.tls.cert-file': zookeeper(text('FILE'), 'Client certificate (PEM).'),
  'zookeeper.tls.key-file': zookeeper(text('FILE'), 'Private key (PEM, unencrypted).'),
  'zookeeper.tls.insecure-skip-tls-verify': zookeeper(toggle(), "Do not verify the servers' certificates."),

  'logs.kafka': logs(
    logPaths(),
    "Broker or KRaft controller log to follow: a path, a glob such as '/var/log/kafka/*.log', or - for standard input.",
  ),
  'logs.zookeeper': logs(logPaths(), 'ZooKeeper log to follow; same syntax.'),
  'logs.positions': logs(
    text('PATH', checkOutputFile('positions.json')),
    'File that keeps the read positions across restarts.',
  ),
  'logs.from-start': logs(toggle(), 'At the first start, read existing logs from the beginning instead of the end.'),
  'logs.time-zone': logs(
    text('ZONE', checkTimeZone),
    'Time zone of log timestamps that have none, such as Europe/Berlin or +02:00. Default: local time.',
  ),
  'logs.ignore-error': logs(words('TEXT'), 'Do not quote the errors that contain this text, unless they are fatal.'),
  'logs.sidecar': logs(
    urls(),
    "Sidecar that serves a host's logs. In 'http://{host}:10310', {host} stands for the host of each server. USER:PASSWORD@ may precede it.",
  ),
  'logs.sidecar-file': logs(text('FILE'), 'File with these URLs, one per line.'),
  'logs.tls.ca-file': logs(text('FILE'), "CA certificates (PEM) for the sidecars, replacing Node's defaults."),
  'logs.tls.cert-file': logs(text('FILE'), 'Client certificate for the sidecars (PEM).'),
  'logs.tls.key-file': logs(text('FILE'), 'Private key (PEM, unencrypted).'),
  'logs.pod-namespace': logs(
    words('NAME', checkNamespace),
    "Kubernetes namespace in which to read the logs and the states of the servers' pods.",
  ),

  'canary.topic': canary(
    text('NAME', checkCanaryTopic),
    'Write to this topic through every broker, and read the records back. Use a topic that nothing else consumes.',
  ),
  'canary.create-topic': canary(toggle(), 'Create the topic, and add partitions for new brokers.'),
  'canary.interval': canary(duration(), 'Time between two writes through a broker.', '1s'),
  ...sourceOptions(),

  'state.file': state(
    text('PATH', checkOutputFile('state.json')),
    'File that preserves the outage state and the turns of may-stop across restarts.',
  ),
  'state.directory': state(
    text('PATH', checkOutputDirectory),
    'Existing directory for the state file and the positions file of each cluster.',
  ),

  'tls.enabled': tls(toggle(), 'Connect to the brokers with TLS.'),
  'tls.server-name': tls(text('NAME'), "Name to verify in the brokers' certificates. Default: the host name."),
  'tls.ca-file': tls(
    text('FILE'),
    "CA certificates (PEM), replacing Node's defaults. For the OAuth token URL, they add to the defaults.",
  ),
  'tls.cert-file': tls(text('FILE'), 'Client certificate (PEM).'),
  'tls.key-file': tls(text('FILE'), 'Private key (PEM, unencrypted).'),
  'tls.insecure-skip-tls-verify': tls(toggle(), "Do not verify the brokers' certificates."),

  'sasl.enabled': sasl(toggle(), 'Authenticate to the brokers with SASL.'),
  'sasl.mechanism': sasl(
    oneOf(['plain', 'scram-sha-256', 'scram-sha-512', 'oauthbearer', 'gssapi', 'awsiam'], {
      '': 'plain',
      'scram-sha256': 'scram-sha-256',
      'scram-sha512': 'scram-sha-512',
      sha256: 'scram-sha-256',
      sha512: 'scram-sha-512',
      aws_msk_iam: 'awsiam',
    }),
    'plain (default), scram-sha256, scram-sha512, oauthbearer, gssapi (Kerberos) or awsiam (Amazon MSK).',
  ),
  'sasl.username': sasl(text('NAME'), 'User name, or OAuth client id.'),
  'sasl.password': sasl(secret('SECRET'), 'Password, or OAuth client secret.', '', {
    alias: 'SASL_USER_PASSWORD',
  }),
  'sasl.password-file': sasl(text('FILE'), 'File with the password.'),
  'sasl.oauthbearer-token-url': sasl(text('URL', checkUrl), 'OAuth token endpoint (client credentials grant).', '', {
    alias: 'SASL_OAUTHBEARER_TOKEN_URL',
  }),
  'sasl.oauthbearer-token-file': sasl(
    text('FILE'),
    'File with an OAuth token, re-read for each authentication. Replaces the token URL. Without either: SASL_OAUTHBEARER_TOKEN_FILE.',
  ),
  'sasl.oauthbearer-scopes': sasl(words('SCOPE'), 'OAuth scopes to request.'),
  'sasl.oauthbearer-extensions': sasl(saslExtensions(), "SASL extensions, such as Confluent Cloud's logicalCluster."),
  'sasl.aws-region': sasl(text('REGION'), "AWS region. Default: AWS_REGION, or the region in the brokers' host names."),
  'sasl.kerberos-auth-type': sasl(
    // This value is validated only if the mechanism is gssapi, because existing kafka_exporter command lines pass
    // arbitrary values when Kerberos is off.
    text('WORD'),
    'gssapi: userAuth (default) for a password, keytabAuth for a keytab.',
  ),
  'sasl.keytab-path': sasl(text('FILE'), 'gssapi: the keytab for keytabAuth.'),
  'sasl.realm': sasl(text('REALM'), "gssapi: the user's realm. Default: from krb5.conf."),
  'sasl.service-name': sasl(text('NAME'), "gssapi: service name of the brokers' principals. Default: kafka."),
  'sasl.kerberos-config-path': sasl(text('FILE'), "gssapi: path of krb5.conf. Default: the system's file."),

  'topic.filter': names(pattern(), 'Topics to export (Go regex, unanchored).', '.*'),
  'topic.exclude': names(pattern(), 'Topics to exclude. Unhealthy topics are still reported.', '^$'),
  'topic.config': names(
    topicConfigKeys,
    'Configs of each topic to export, such as retention.ms or cleanup.policy. Without a value, or with all: the twelve numeric ones in docs/reference/metrics.md.',
  ),
  'topic.record-times': names(toggle(), "Export the time of each topic's oldest and newest record."),
  'topic.limits': names(
    topicLimitEntries(),
    'List of topics that must keep receiving records; the first entry that matches applies. Keys: topic, max-silence, severity, labels, ignore. See docs/topics/silent-topics.md.',
  ),
  'group.filter': names(pattern(), 'Consumer groups to export; same syntax.', '.*'),
  'group.exclude': names(pattern(), 'Consumer groups to exclude.', '^$'),
  'group.granularity': names(
    oneOf(['partition', 'topic', 'group']),
    'Export consumer lag per partition, or only the worst partition per topic or group.',
    'partition',
  ),
  'group.members': names(toggle(), 'Export the client id and host that consume each partition.'),
  'group.max-lag': names(lagLimit(), "Alert if a group's oldest unread record is older than this. At least 30s.", '2h'),
  'group.limits': names(
    limitEntries(),
    'List of limits; the first entry that matches applies. Keys: group, topic, max-lag, max-records, wait, severity, labels, ignore. See docs/consumers.md.',
  ),

  'web.listen-address': web(
    listenAddress(),
    'Address to listen on. An empty host means all interfaces.',
    `:${program.port}`,
  ),
  'web.telemetry-path': web(text('PATH', checkTelemetryPath), 'Path of the metrics.', '/metrics'),
  'web.external-url': web(
    text('URL', checkExternalUrl),
    'URL of the exporter in the links of alerts. With another scheme or port than the listener, local clients need credentials to take turns. Default: its host name and port.',
  ),
  'web.config.file': web(text('FILE'), "TLS and basic auth in exporter-toolkit's format."),
  'web.token-file': web(
    text('FILE'),
    'File with a token that lets a client take and release turns, run failover tests and reload. Local clients then need it too.',
  ),
  'web.allow-remote-changes': web(
    toggle(),
    'Let clients on other hosts make these changes without credentials, also through the eviction webhook.',
  ),
  'web.admin': web(
    identities(),
    'user:NAME or cert:NAME that may take and release turns, run failover tests and reload. All other clients only read.',
  ),
  'web.read-only': web(toggle(), 'Let no client take or release turns, run failover tests or reload.'),
  'web.enable-lifecycle': web(toggle(), 'Reload the configuration on POST /-/reload.'),
  'server.tls.enabled': web(toggle(), 'Serve with TLS.'),
  'server.tls.mutual-auth-enabled': web(toggle(), 'Require client certificates.'),
  'server.tls.ca-file': web(text('FILE'), 'CA certificates that verify clients (PEM).'),
  'server.tls.cert-file': web(text('FILE'), 'Server certificate (PEM).'),
  'server.tls.key-file': web(text('FILE'), 'Private key (PEM, unencrypted).'),

  'kubernetes.lease': kubernetes(
    text('NAME', checkLeaseName),
    "Name of the Lease, in the pod's namespace, through which replicas share their turns. A fleet adds a suffix for each cluster.",
  ),
  'kubernetes.pod-namespace': kubernetes(
    words('NAME', checkNamespace),
    'Namespace whose pods run Kafka or ZooKeeper servers. A server in a terminating pod counts as down for may-stop.',
  ),

  'evictions.cert-file': evictions(
    text('FILE'),
    'Server certificate (PEM). Enables the admission webhook for evictions of Kafka pods.',
  ),
  'evictions.key-file': evictions(text('FILE'), 'Private key (PEM, unencrypted).'),
  'evictions.token-file': evictions(
    text('FILE'),
    "File with a token. Refuse all evictions unless the webhook's path ends with it.",
  ),
  'evictions.client-ca-file': evictions(
    text('FILE'),
    'CA certificates (PEM). Refuse all evictions unless the API server sends a client certificate that one of them has signed.',
  ),
  'evictions.listen-address': evictions(listenAddress(), 'Address of the webhook.', ':10309'),
  'evictions.service': evictions(
    optionalAddress(443),
    "The webhook's Service. After its own eviction, the exporter keeps running until a successor answers there.",
  ),

  'alertmanager.url': alerts(urls(), 'Alertmanager to send alerts to. List every instance, not a load balancer.'),
  'alertmanager.url-file': alerts(text('FILE'), 'File with these URLs, one per line.'),
  'alertmanager.bearer-token-file': alerts(text('FILE'), 'File with a bearer token for the Alertmanagers.'),
  'alertmanager.tls.ca-file': alerts(text('FILE'), "CA certificates (PEM), replacing Node's defaults."),
  'alertmanager.tls.cert-file': alerts(text('FILE'), 'Client certificate for the Alertmanagers (PEM).'),
  'alertmanager.tls.key-file': alerts(text('FILE'), 'Private key (PEM, unencrypted).'),
  'alertmanager.silences': alerts(
    toggle(),
    "Create silences during maintenance, which also mute other exporters' alerts.",
    'true',
  ),
  'alert.webhook': alerts(urls(), 'Slack incoming webhook, or any URL that accepts JSON.'),
  'alert.webhook-file': alerts(text('FILE'), 'File with these URLs, one per line.'),
  'alert.severity': alerts(oneOf(['warning', 'critical']), 'Minimum severity to send: warning or critical.', 'warning'),
  'alert.wait': alerts(
    alertWaits(),
    'Override how long an alert is pending: KafkaBrokerDown=5m, or =never to disable it.',
  ),
  'alert.wait-in-rules': alerts(toggle(), "Apply --alert.wait to Prometheus' rules too."),
  'alert.labels': alerts(
    labels(),
    'Labels that Prometheus adds to its alerts: job and external_labels. kafka_cluster comes from --kafka.labels.',
  ),
  'alert.peer': alerts(
    urls(),
    'Another exporter of this cluster, http://HOST:10308. Restarts that it has allowed raise no alert here.',
  ),
  'alert.peer-file': alerts(text('FILE'), 'File with these URLs, one per line.'),
  'alert.runbook-url': alerts(
    text('URL', checkUrl),
    "URL of your copy of docs/runbooks.md, for direct alerts. Default: this exporter's /runbook.",
  ),

  'log.level': log(oneOf(['debug', 'info', 'warn', 'error']), 'debug, info, warn or error.', 'info'),
  'log.format': log(oneOf(['logfmt', 'json']), 'logfmt or json.', 'logfmt'),

  'config.file': config(text('FILE'), 'YAML file; environment and flags override it.', '', { notInFile: true }),
  'config.watch': config(toggle(), 'Reload the configuration when its files change.'),
  'config.reload-socket': config(text('PATH', checkSocketPath), 'Unix socket to create for the reload command.'),
  'config.check': config(toggle(), 'Check the configuration, print it and exit.', 'false', { notInFile: true }),

  ...withoutEffect({
    'kafka.version': 'API versions are negotiated with each broker',
    'refresh.metadata': 'metadata is polled every 5 s, and twice a second while it changes',
    'topic.workers': 'one request to each broker covers all its partitions',
    'group.workers': 'requests are batched per group coordinator',
    'group.metrics.timeout': 'groups are polled every 15 s, and the deadlines follow the brokers',
    verbosity: USE_LOG_LEVEL,
  }),
  ...withoutEffect(
    {
      'kafka.allow-auto-topic-creation': 'the exporter never creates topics automatically',
      'offset.show-all': 'groups without members are always exported; filter on kafka_consumergroup_members',
      'concurrent.enable': 'scrapes never send requests to Kafka',
      'log.enable-sarama': USE_LOG_LEVEL,
      'use.consumelag.zookeeper': 'groups that keep their offsets in ZooKeeper (before Kafka 0.9) are not read',
      'sasl.handshake': 'the SASL handshake is always sent',
      'sasl.disable-PA-FX-FAST': 'MIT Kerberos negotiates this with the KDC',
    },
    toggle(),
  ),
} as const satisfies Record<string, Option>

/**
 * An option has three spellings: `--kafka.client-id`, KAFKA_HA_KAFKA_CLIENT_ID and `kafka: {client-id: ...}`. The
 * default is written like a flag's value and goes through the same parser.
 */
export interface Option<T = unknown> {
  readonly type: ValueType<T>
  readonly default: string
  /** The option's heading in `--help-all`. */
  readonly group: string
  readonly help: string
  /** A second environment variable, with lower precedence than the KAFKA_HA_ variable. */
  readonly alias?: string
  /** Settable on the command line and in the environment only. */
  readonly notInFile?: true
  /** If set, the option is accepted but ignored. The text explains why, and is shown to the user as a warning. */
  readonly noEffect?: string
}

function inGroup(group: string) {
  return function option<T>(
    type: ValueType<T>,
    help: string,
    byDefault = type.switch === true ? 'false' : '',
    extra: Pick<Option, 'alias' | 'notInFile' | 'noEffect'> = {},
  ): Option<T> {
    return { type, default: byDefault, group, help, ...extra }
  }
}

/** kafka_exporter flags that are accepted but ignored, so that existing command lines keep working. */
function withoutEffect<Name extends string>(
  reasons: Readonly<Record<Name, string>>,
  type: ValueType<unknown> = anyValue,
): Readonly<Record<Name, Option>> {
  const legacy = inGroup("Accepted for kafka_exporter's sake")
  const options = Object.entries<string>(reasons).map(([name, noEffect]) => [
    name,
    legacy(type, `No effect: ${noEffect}.`, undefined, { noEffect }),
  ])
  return Object.fromEntries(options) as Readonly<Record<Name, Option>>
}

/** `--source.NAME` for each source. */
function sourceOptions() {
  const options = factNames.map((name) => {
    const { readsFrom, help, neededBecause } = sources[name]
    const type = neededBecause === undefined ? toggle() : alwaysOn(neededBecause)
    return [`source.${name}`, inGroup(readsFrom)(type, help, 'true')]
  })
  return Object.fromEntries(options) as { readonly [Name in FactName as `source.${Name}`]: Option<boolean> }
}

export type OptionName = keyof typeof OPTIONS

export const OPTION_NAMES = Object.keys(OPTIONS) as OptionName[]

/** The headings of `--help-all`. */
export const GROUPS: readonly string[] = [...new Set(OPTION_NAMES.map((name) => optionNamed(name).group))]

export function isOptionName(name: string): name is OptionName {
  return Object.hasOwn(OPTIONS, name)
}

/** Widens the option's type, for code that iterates over all options. */
export function optionNamed(name: OptionName): Option {
  return OPTIONS[name]
}

/**
 * The options whose names start with `prefix`. Options that never have an effect are left out, because they already
 * produce their own warning.
 */
export function optionsWithPrefix(prefix: string): OptionName[] {
  return OPTION_NAMES.filter((name) => name.startsWith(prefix) && optionNamed(name).noEffect === undefined)
}

/** `KAFKA_HA_KAFKA_CLIENT_ID` for `kafka.client-id`. */
export function environmentName(name: OptionName): string {
  return `KAFKA_HA_${name.replaceAll(/[.-]/g, '_').toUpperCase()}`
}
