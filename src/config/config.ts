/**
 * The validated configuration, as the rest of the program sees it. Certificates and keys are already read from their
 * files.
 */
import type { Address } from '../model/helpers/address.ts'
import type { GroupLimits } from '../model/settings/group-limits.ts'
import type { TopicLimit } from '../model/settings/topic-limits.ts'
import type { JwtTemplate } from '../model/settings/jwt-template.ts'
import type { KerberosUser } from '../model/settings/kerberos-user.ts'
import type { Roles } from '../model/settings/roles.ts'
import type { FactName } from '../model/sources.ts'
import type { ServiceName } from '../model/facts/service.ts'
import type { Pattern } from './values/go-regex.ts'
import type { Secret } from './values/secret.ts'

export interface Config {
  /** The cluster's key under `clusters:`; undefined without `clusters:`, and in the configuration of the process. */
  readonly name: string | undefined
  readonly kafka: KafkaConfig
  readonly zookeeper: ZooKeeperConfig
  readonly logs: LogsConfig
  /** Absent if only local files are followed. */
  readonly remoteLogs?: RemoteLogsConfig | undefined
  readonly canary: CanaryConfig
  /** Path of the state file; undefined if no state is kept across restarts. */
  readonly stateFile: string | undefined
  /** Constant labels, added to every series. */
  readonly labels: Readonly<Record<string, string>>
  /** Constant labels with a reserved name, which only kafka_exporter's families get. */
  readonly kafkaExporterLabels?: Readonly<Record<string, string>>
  readonly topics: NameFilter
  /** The configs of each topic that are exported. */
  readonly exportedTopicKeys: readonly string[]
  readonly topicLimits: readonly TopicLimit[]
  readonly groups: GroupsConfig
  /**
   * Which sources are enabled. ZooKeeper sources also require `--zookeeper.server`, the log source a log path, and the
   * canary a topic.
   */
  readonly sources: Readonly<Record<FactName, boolean>>
  readonly web: WebConfig
  readonly kubernetes: KubernetesConfig
  /** undefined if the Kubernetes eviction webhook is disabled. */
  readonly evictions: EvictionsConfig | undefined
  /** undefined if the exporter does not send alerts itself. */
  readonly alerts: AlertsConfig | undefined
  /** The waits of the alerts that Prometheus' rules read, as in `AlertsConfig.waits`. */
  readonly ruleWaits: ReadonlyMap<string, number>
  /** The exporter's own log. */
  readonly log: { readonly level: 'debug' | 'info' | 'warn' | 'error'; readonly format: 'logfmt' | 'json' }
  readonly reload: ReloadConfig
}

/** What triggers a reload, besides SIGHUP. */
export interface ReloadConfig {
  /** Path of the YAML file; undefined if there is none. */
  readonly file: string | undefined
  /** Whether a change of the configuration's files triggers a reload. */
  readonly watch: boolean
  /** Whether `POST /-/reload` triggers a reload. */
  readonly lifecycle: boolean
  /** Path of the Unix socket for the `reload` command; undefined if there is none. */
  readonly socket: string | undefined
}

export interface KafkaConfig {
  /** The bootstrap servers. */
  readonly servers: readonly Address[]
  /** The path of `--command-config` as the user wrote it, for the commands that we print; absent if there is none. */
  readonly commandConfig?: string | undefined
  /** Kafka's tools cannot connect with that file: it is librdkafka's, or only options switch on TLS or SASL. */
  readonly toolsNeedOwnConfig?: true | undefined
  readonly clientId: string
  /**
   * How long a broker that has left the metadata is reported as down before the exporter forgets it. Applies if some
   * topics may be hidden from the exporter, because the broker may still hold replicas of those topics.
   */
  readonly brokerRetentionMs: number
  /** Absent if the exporter recognizes the service by itself. */
  readonly service?: ServiceName
  /** undefined for plaintext connections. */
  readonly tls: ClientTls | undefined
  /** undefined if SASL authentication is disabled. */
  readonly sasl: Sasl | undefined
  /** KRaft controllers to query directly. If the list is empty, the quorum is queried through the brokers. */
  readonly controllers: readonly Address[]
  /** From `--controller-command-config`. Absent if the controllers get the brokers' settings. */
  readonly controllerSecurity?: ListenerSecurity
}

/** How to connect to one of Kafka's listeners, and the client.properties that says so. */
export type ListenerSecurity = Pick<KafkaConfig, 'commandConfig' | 'tls' | 'sasl'>

export interface ZooKeeperConfig {
  /** Empty if ZooKeeper is not monitored. */
  readonly servers: readonly Address[]
  /** `/`, or a path without a trailing slash. */
  readonly chroot: string
  /** Base URLs (`http://host:8080`), without a trailing slash. */
  readonly adminServers: readonly string[]
  /** Whether to export `zk_*_per_namespace`. */
  readonly perNamespace: boolean
  /** Leaves the values of `mntr` out of the exposition. They are still read, because the quorum's verdict needs some. */
  readonly omitsMetrics?: boolean
  /** undefined if the ZooKeeper session does not authenticate. */
  readonly kerberosService: string | undefined
  readonly tls: ClientTls | undefined
}

/** The server logs to follow. Each list holds paths, globs, or `-` for standard input. */
export interface LogsConfig {
  readonly kafka: readonly string[]
  readonly zookeeper: readonly string[]
  /** Path of the positions file; undefined if read positions are not kept across restarts. */
  readonly positions: string | undefined
  readonly fromStart: boolean
  /** An IANA name or an offset (`+02:00`); undefined for the local time zone. */
  readonly timeZone: string | undefined
  readonly ignoredErrors: readonly string[]
}

export interface RemoteLogsConfig {
  /** URLs, which may contain `{host}`. */
  readonly sidecars: readonly Secret[]
  readonly podNamespaces: readonly string[]
  readonly ca: PemFile | undefined
  readonly client: KeyPair | undefined
}

export interface CanaryConfig {
  /** Empty if the canary is off. */
  readonly topic: string
  /** Whether to create the topic, and to add partitions for new brokers. */
  readonly createsTopic: boolean
  /** The time between two writes through one broker. */
  readonly intervalMs: number
}

/** A name is included if `filter` matches anywhere in it and `exclude` does not match. */
export interface NameFilter {
  readonly filter: Pattern
  readonly exclude: Pattern
}

export interface GroupsConfig extends NameFilter {
  /** One lag series per partition, or only the worst partition of each topic or of each group. */
  readonly granularity: 'partition' | 'topic' | 'group'
  /** Whether to export which member consumes each partition. */
  readonly members: boolean
  readonly limits: GroupLimits
}

export interface WebConfig extends WebAccess {
  readonly listen: ListenAddress
  readonly telemetryPath: string
  /** Without a trailing slash. */
  readonly externalUrl: string | undefined
  readonly roles: Roles
  /** A client that sends this bearer token is an admin. */
  readonly token: Secret | undefined
}

export interface KubernetesConfig {
  /** The name of the Lease; undefined if turns (restart locks) are not shared. */
  readonly lease: string | undefined
  /** Empty if no pods are watched. */
  readonly podNamespaces: readonly string[]
}

export interface EvictionsConfig {
  /** The Service in front of the webhook. */
  readonly service: Address | undefined
  readonly listen: ListenAddress
  readonly tls: WebTls
  /** The token with which the path of each call must end. */
  readonly token: Secret | undefined
}

export interface AlertsConfig {
  /** Alertmanager URLs. All URLs here are secrets, because they may contain a password or a token. */
  readonly alertmanagers: readonly Secret[]
  readonly access: AlertmanagerAccess
  /** Whether to create Alertmanager silences during maintenance. */
  readonly silences: boolean
  readonly webhooks: readonly Secret[]
  /**
   * The URLs of other exporters that monitor this cluster. If a broker is shut down during a turn that one of those
   * exporters granted, this exporter also treats the shutdown as maintenance and sends no alert.
   */
  readonly peers: readonly Secret[]
  /** The minimum severity to send. */
  readonly severity: 'warning' | 'critical'
  /** Overrides of the alerts' waits, in ms by alert name. Infinity disables the alert. */
  readonly waits: ReadonlyMap<string, number>
  /** Labels added to every alert. */
  readonly labels: Readonly<Record<string, string>>
  readonly runbookUrl: string | undefined
}

/** A missing host means all interfaces, and port 0 means any free port. */
export interface ListenAddress {
  readonly host: string | undefined
  readonly port: number
}

/** The TLS settings that can be set only in the file of `--command-config`. An absent field means Node's default. */
export interface TlsPolicy {
  /** Verify the certificate chain, but not the host name. */
  readonly skipsHostName?: true
  readonly minVersion?: 'TLSv1.3'
  /** OpenSSL's names, separated by colons. */
  readonly ciphers?: string
}

export interface ClientTls extends TlsPolicy {
  readonly serverName: string | undefined
  readonly ca: PemFile | undefined
  readonly client: KeyPair | undefined
  readonly insecureSkipVerify: boolean
}

/** How the exporter authenticates to Alertmanagers, and verifies them. */
export interface AlertmanagerAccess {
  readonly token: { readonly file: string; readonly value: Secret } | undefined
  readonly ca: PemFile | undefined
  readonly client: KeyPair | undefined
}

export interface KeyPair {
  readonly cert: PemFile
  readonly keyPath: string
  readonly key: Secret
}

export interface PemFile {
  readonly path: string
  readonly pem: string
}

export type Sasl =
  | {
      readonly mechanism: 'plain' | 'scram-sha-256' | 'scram-sha-512'
      readonly username: string
      readonly password: Secret
    }
  | (KerberosUser & { readonly mechanism: 'gssapi' })
  | ({ readonly mechanism: 'oauthbearer'; readonly extensions: Readonly<Record<string, string>> } & TokenSource)
  | { readonly mechanism: 'awsiam'; readonly region: string }

export type TokenSource =
  /** The file is read again for each authentication. */
  | { readonly tokenFile: string }
  | { readonly token: Credential }
  | (TokenRequest & {
      readonly tokenUrl: string
      readonly clientId: string
      readonly clientSecret: Secret
      readonly scopes: readonly string[]
    })

/** A fixed text, or a JWT that is issued anew for each use. */
export type Credential = Secret | JwtTemplate

/** The parts of a token request that can be set only in the file of `--command-config`. */
export interface TokenRequest {
  /** The fields of a grant that needs no client secret. */
  readonly grant?: Readonly<Record<string, string | Credential>> | undefined
  /** Further fields, such as `audience`. */
  readonly parameters?: Readonly<Record<string, Secret>> | undefined
  readonly endpointTls?: ClientTls | undefined
}

export interface WebAccess {
  readonly tls: WebTls | undefined
  /** bcrypt hashes by user name; undefined if basic authentication is disabled. */
  readonly users: Readonly<Record<string, Secret>> | undefined
}

export interface WebTls {
  readonly pair: KeyPair
  /** The CA certificates that verify client certificates. */
  readonly ca: PemFile | undefined
  readonly clientAuth: ClientAuth
  readonly minVersion: 'TLSv1.2' | 'TLSv1.3'
}

/** The policies of Go's crypto/tls for client certificates. */
export type ClientAuth = 'none' | 'request' | 'require_any' | 'verify_if_given' | 'require_and_verify'
