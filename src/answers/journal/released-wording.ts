/**
 * Keeps log messages stable between releases.
 *
 * Configuration warnings and errors from opening a listening port are shown in the terminal. Their text is also the
 * `msg` of a log line. The terminal text may be reworded, but a released `msg` must never change. So the table in this
 * file maps each reworded text back to its released wording. New messages need no row.
 */
import type { Logger } from './logger.ts'

/**
 * Each row is a pair: how a message ends now, and how it ended when it was released. The start of the message, such as
 * an option name, has not changed and is left out.
 */
const endings: readonly (readonly [current: string | RegExp, released: string])[] = [
  // Flags of kafka_exporter that have no effect.
  ['API versions are negotiated with each broker', 'each broker is asked which versions it speaks'],
  [
    'metadata is polled every 5 s, and twice a second while it changes',
    'brokers, topics and partitions are read every 5 s, and twice a second while they change',
  ],
  [
    'it names no topic config, such as retention.ms',
    "topics' settings are no series of their own; those that decide a failover are judged (kafka_ha_config_risk)",
  ],
  ['the exporter never creates topics automatically', 'the exporter never creates topics'],
  ['requests are batched per group coordinator', 'each broker is asked for all groups that it coordinates at once'],
  [
    'groups are polled every 15 s, and a slow coordinator affects only its own groups',
    'groups are read every 15 s, and a broker that does not answer costs only its own',
  ],
  ["use --log.level to configure the exporter's log", "the exporter's own log is set by --log.level"],
  [
    'groups without members are always exported; filter on kafka_consumergroup_members',
    'groups without members are always shown; kafka_consumergroup_members tells them apart',
  ],
  ['scrapes never send requests to Kafka', 'scrapes show what is known already and ask Kafka nothing'],
  ['the SASL handshake is always sent', 'the SASL handshake is always made'],
  ['MIT Kerberos negotiates this with the KDC', 'MIT Kerberos finds out what the KDC speaks'],

  // Options that depend on other options.
  ['--evictions.cert-file is not set', 'no --evictions.cert-file is given'],
  ['neither --alertmanager.url nor --alert.webhook is set', 'no --alertmanager.url and no --alert.webhook is given'],
  ['--zookeeper.server is not set', 'no --zookeeper.server is given'],
  ['neither --logs.kafka nor --logs.zookeeper is set', 'no --logs.kafka and no --logs.zookeeper is given'],
  ['standard input has no read position', 'standard input is read from where it is, and only once'],
  ['awsiam uses the default AWS credential chain', 'awsiam takes the credentials of AWS tools'],
  ['Amazon MSK requires --tls.enabled with awsiam', 'Amazon MSK takes awsiam only with --tls.enabled'],
  ['it requires --sasl.kerberos-auth-type=keytabAuth', 'it is for gssapi with keytabAuth'],
  [/(?<=^\S*keytab.path\b.* has no effect: )the SASL mechanism is \S+$/i, 'it is for gssapi with keytabAuth'],
  [
    'client certificates are not required (--server.tls.mutual-auth-enabled)',
    'clients are not asked for certificates (--server.tls.mutual-auth-enabled)',
  ],

  // Values and files that are probably mistakes.
  ['the trailing newline was removed', 'the line end after the value is left out'],
  [
    `the value includes typographic quotes; use ' or " instead`,
    `typographic quotes are a part of the value; write ' or " around it`,
  ],
  [
    'the value is a JAAS line; pass only the text inside its quotes',
    'this is a line for Java (JAAS); give only what stands in its quotes',
  ],
  [
    'the value contains an unexpanded variable; the exporter does not expand variables',
    'a variable is a part of the value; nothing has replaced it, and the exporter does not',
  ],
  [
    'the value includes its quotes; remove them, because only a shell or YAML strips quotes',
    'the quotes are a part of the value; only a shell and YAML take them off, so leave them out',
  ],
  ['the value has leading or trailing whitespace', 'the blank before or after the value is a part of it'],
  ['is not a label and is ignored: write NAME=VALUE', 'is no label and is left out: write NAME=VALUE'],
  [
    'is mounted as a single file: new lines are missed after log rotation; mount its directory instead',
    'is mounted alone: once it is rotated by renaming, nothing new is seen; mount its directory',
  ],
  ['the exporter serves HTTP/1.1 with fixed headers', 'HTTP/1.1 is served, with headers of its own'],
  [
    'basic_auth_users is empty: pages are served without authentication',
    'basic_auth_users names nobody: the pages are open to everybody',
  ],

  // Errors from opening a listening port.
  ['address already in use', 'something else listens there already'],
  [
    'permission denied (ports below 1024 are privileged)',
    'this user may not listen there (ports below 1024 are special)',
  ],
  ['host not found', 'there is no such host'],
]

/**
 * Logs a startup message with its released wording as `msg`. If the current wording differs, it is added in the field
 * `detail`.
 */
export function logStartupMessage(logger: Pick<Logger, 'warn' | 'error'>, level: 'warn' | 'error', text: string): void {
  const message = releasedWording(text)
  logger[level](message === text ? {} : { detail: text }, message)
}

function releasedWording(text: string): string {
  for (const [current, released] of endings) {
    const ending = typeof current === 'string' ? current : current.exec(text)?.[0]
    if (ending !== undefined && text.endsWith(ending)) return text.slice(0, -ending.length) + released
  }
  return text
}
