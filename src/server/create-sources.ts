/** Creates each source (a poller for one kind of data) from the configuration, including its TLS and SASL options. */
import { isSame, isSameExceptCredentials } from '../config/comparison.ts'
import type { Config, ClientTls, Credential, TokenSource } from '../config/config.ts'
import { readSmallFile, readText } from '../config/input/read-file.ts'
import { isInvalid } from '../config/values/invalid.ts'
import { awsTokenProvider } from '../collect/kafka/aws-iam.ts'
import { SlowSteps } from '../collect/kafka/slow-steps.ts'
import { ConnectionLimiter } from '../collect/kafka/connection-limiter.ts'
import type { ConnectionOptions, Authenticator } from '../collect/kafka/connection.ts'
import { kerberosAuthenticator, type KerberosAuthenticator } from '../collect/net/gssapi.ts'
import type { FrameBudget } from '../collect/net/framer.ts'
import { unblockedNow } from '../collect/net/deadline.ts'
import { Gates } from '../collect/kafka/gate/gates.ts'
import { CatchUp } from '../collect/kafka/gate/catch-up.ts'
import { isUnlisted, symptomsOf } from '../collect/kafka/gate/symptoms.ts'
import { optionNamesIn } from '../model/text/option-names.ts'
import type { View } from '../model/view.ts'
import { issueJwt } from '../collect/kafka/jwt.ts'
import { Logins } from '../collect/kafka/logins.ts'
import { advertisersOf } from '../model/facts/liveness.ts'
import { addressText } from '../model/helpers/address.ts'
import { tokenProvider } from '../collect/kafka/oauth-token.ts'
import { saslAuthenticator } from '../collect/kafka/sasl.ts'
import type { Clock } from '../model/time/instant.ts'
import type { KerberosUser } from '../model/settings/kerberos-user.ts'
import { selectorOf } from '../model/settings/name-filter.ts'
import { sources, type FactName, type Facts, type Pace } from '../model/sources.ts'
import { CanarySource } from '../collect/sources/canary/canary.ts'
import { fleetCapacity, type CapacityShare } from '../collect/sources/capacity.ts'
import { CertificatesSource } from '../collect/sources/certificates.ts'
import { ConfigsSource } from '../collect/sources/configs/configs.ts'
import { CoordinatorLoadsSource } from '../collect/sources/groups/coordinator-loads.ts'
import { ElrSource } from '../collect/sources/elr.ts'
import { EpochsSource } from '../collect/sources/epochs.ts'
import { GroupsSource } from '../collect/sources/groups/groups.ts'
import { LivenessSource } from '../collect/sources/liveness.ts'
import { DisksSource } from '../collect/sources/disks.ts'
import { AllLogsSource, type RemoteLogsSettings } from '../collect/sources/all-logs.ts'
import { followLogFiles } from './log-files.ts'
import { OffsetsSource } from '../collect/sources/offsets.ts'
import { KraftSource } from '../collect/sources/kraft.ts'
import { ReassignmentsSource } from '../collect/sources/reassignments.ts'
import { ReplicasSource } from '../collect/sources/replicas.ts'
import { usualTimeouts, type Timeouts } from '../collect/sources/zookeeper/server.ts'
import { SessionsSource } from '../collect/sources/zookeeper/sessions.ts'
import type { Counters, Source } from '../collect/sources/source.ts'
import { TopologySource } from '../collect/sources/topology.ts'
import { TimestampsSource } from '../collect/sources/timestamps.ts'
import { TransactionsSource } from '../collect/sources/transactions.ts'
import { ZnodesSource } from '../collect/sources/zookeeper/znodes.ts'
import { ZooKeeperSource } from '../collect/sources/zookeeper/zookeeper.ts'
import { serverNameOptions } from '../collect/net/trust.ts'

/** What the sources need from the rest of the program. */
export interface SourceDeps {
  readonly clock: Clock
  /** Overrides a source's pace (its poll intervals and deadline) from the table of sources. */
  readonly paceOf?: ((name: FactName) => Pace) | undefined
  /** Requests an immediate poll of a source. */
  readonly trigger: (name: FactName) => void
  /** Requests an immediate poll of a source, and switches all sources to alert pace, their short poll interval. */
  readonly alert: (name: FactName) => void
  readonly gates: Gates
  readonly logins: Logins
  /** Set for `check`, which may be run again and again, and finds ZooKeeper by itself. */
  readonly isOneShot?: boolean | undefined
  readonly isZooKeeperLost: () => boolean
  /** When the newest incident was noticed, in `mono` ms. Absent for `check`. */
  readonly incidentBeganAt?: (() => number | undefined) | undefined
  /** Writes a warning to the exporter's log. */
  readonly warn: (message: string, fields: Readonly<Record<string, string | number>>) => void
}

export type Creators = { readonly [Name in FactName]: (counters: Counters) => Source<Facts[Name]> }

/** The settings that a source uses besides those for connecting. */
const ownSettings: Readonly<Partial<Record<FactName, (config: Config) => unknown>>> = {
  liveness: ({ kafka }) => kafka.servers,
  topology: ({ kafka }) => kafka.servers,
  quorum: (config) => [config.kafka.controllers, controllerSettings(config)],
  certificates: ({ kafka, zookeeper: { tls, servers } }) => [
    kafka.tls && [kafka.servers, kafka.controllers],
    kafka.controllerSecurity && [kafka.controllerSecurity.tls, kafka.controllers],
    tls && { tls, servers },
  ],
  groups: ({ groups, topics }) => [groups.filter, groups.exclude, groups.members, topics],
  timestamps: ({ topics }) => topics,
  configs: ({ exportedTopicKeys }) => exportedTopicKeys,
  znodes: ({ kafka, zookeeper }) => zookeeper.kerberosService && kafka.sasl,
  canary: ({ canary }) => canary,
  // Only enabling or disabling remote logs restarts the source. `ClusterAccess` passes on their other changes, so that
  // a reload forgets nothing that was read.
  logs: ({ logs, remoteLogs }) => [logs, remoteLogs !== undefined],
}

/** The settings from which `creators` builds a source. A reload restarts the source if they have changed. */
export function settingsOf(name: FactName, config: Config): unknown {
  const access = {
    Kafka: accessSettings(config),
    Canary: accessSettings(config),
    ZooKeeper: config.zookeeper,
    Logs: {},
  }
  return [access[sources[name].readsFrom], ownSettings[name]?.(config)]
}

type AccessSettings = Pick<Config['kafka'], 'clientId' | 'tls' | 'sasl'>

function accessSettings({ kafka: { clientId, tls, sasl } }: Config): AccessSettings {
  return { clientId, tls, sasl }
}

/** Undefined if the controllers get the brokers' settings. */
function controllerSettings({ kafka: { clientId, controllerSecurity: own } }: Config): AccessSettings | undefined {
  return own && { clientId, tls: own.tls, sasl: own.sasl }
}

/** A process has only one Kerberos ticket cache, so Kafka and ZooKeeper of all clusters share one authenticator. */
let kerberosOfProcess: { readonly user: unknown; readonly authenticate: KerberosAuthenticator } | undefined

function sharedKerberos(sasl: KerberosUser, warn: SourceDeps['warn']): KerberosAuthenticator {
  const user = [sasl.principal, sasl.password, sasl.keytab, sasl.configPath]
  if (kerberosOfProcess === undefined || !isSame(kerberosOfProcess.user, user)) {
    const warnNotRenewed = (detail: string): void => warn('cannot renew Kerberos tickets', { detail })
    kerberosOfProcess = { user, authenticate: kerberosAuthenticator(sasl, undefined, warnNotRenewed) }
  }
  const first = kerberosOfProcess
  return (host, service = sasl.service) => (kerberosOfProcess ?? first).authenticate(host, service)
}

/**
 * How the sources of one cluster connect. Every new connection reads these objects, so renewed certificates and
 * passwords apply without a restart of any source.
 */
export class ClusterAccess {
  readonly brokers: ListenerAccess
  zookeeperTls: ConnectionOptions['tls']
  remoteLogs: RemoteLogsSettings
  /**
   * The cluster's limits within a fleet, and undefined otherwise. They outlive a restart of a source, so that a reload
   * neither shrinks nor multiplies them.
   */
  readonly capacityShare: CapacityShare | undefined
  readonly frameBudget: FrameBudget | undefined
  readonly #warn: SourceDeps['warn']
  #config: Config
  /** Undefined if the controllers get the brokers' settings. */
  #controllers: ListenerAccess | undefined

  constructor(config: Config, warn: SourceDeps['warn']) {
    this.#config = config
    this.#warn = warn
    this.remoteLogs = remoteLogsOf(config)
    this.brokers = new ListenerAccess(accessSettings(config), warn)
    const own = controllerSettings(config)
    this.#controllers = own && new ListenerAccess(own, warn)
    this.zookeeperTls = zookeeperTls(config.zookeeper)
    const capacity = config.name === undefined ? undefined : fleetCapacity
    this.capacityShare = capacity?.join()
    this.frameBudget = capacity?.frameBudget()
  }

  get kafka(): ConnectionOptions {
    return this.brokers.options
  }

  get controllers(): ListenerAccess {
    return this.#controllers ?? this.brokers
  }

  /**
   * Applies reloaded settings. An object with connection options is replaced if its sources are restarted anyway.
   * Otherwise it is updated in place.
   */
  update(config: Config): void {
    const before = this.#config
    this.#config = config
    this.remoteLogs = remoteLogsOf(config)
    this.brokers.update(accessSettings(config))
    const own = controllerSettings(config)
    if (own !== undefined) this.#controllers?.update(own)
    this.#controllers = own && (this.#controllers ?? new ListenerAccess(own, this.#warn))
    if (isSameExceptCredentials(before.zookeeper.tls, config.zookeeper.tls))
      Object.assign(this.zookeeperTls ?? {}, zookeeperTls(config.zookeeper))
    else this.zookeeperTls = zookeeperTls(config.zookeeper)
  }
}

/** The connection options for one of Kafka's listeners. */
class ListenerAccess {
  options: ConnectionOptions
  tickets: KerberosAuthenticator | undefined
  /** How often the credentials have been replaced in place. */
  renewals = 0
  readonly #warn: SourceDeps['warn']
  #settings: AccessSettings
  #authenticator: Authenticator | undefined

  constructor(settings: AccessSettings, warn: SourceDeps['warn']) {
    this.#settings = settings
    this.#warn = warn
    this.options = this.#connectionOptions()
  }

  /** See `ClusterAccess.update`. */
  update(settings: AccessSettings): void {
    const before = this.#settings
    this.#settings = settings
    if (!isSameExceptCredentials(before, settings)) {
      this.options = this.#connectionOptions()
      return
    }
    const { tls, sasl } = settings
    Object.assign(this.options.tls ?? {}, tls && tlsOptions(tls))
    if (sasl && !isSame(before.sasl, sasl))
      this.#authenticator = authenticatorOf(sasl, this.options.tls, this.#renewTickets())
    if (!isSame(before, settings)) this.renewals++
  }

  #renewTickets(): KerberosAuthenticator | undefined {
    const { sasl } = this.#settings
    this.tickets = sasl?.mechanism === 'gssapi' ? sharedKerberos(sasl, this.#warn) : undefined
    return this.tickets
  }

  #connectionOptions(): ConnectionOptions {
    const options = kafkaAccess(this.#settings, this.#renewTickets())
    const first = (this.#authenticator = options.authenticator)
    return { ...options, authenticator: first && ((...request) => (this.#authenticator ?? first)(...request)) }
  }
}

export const createCatchUp = (): CatchUp => new CatchUp()

export function createGates(
  { clock, isOneShot }: Pick<SourceDeps, 'clock' | 'isOneShot'>,
  view: () => View,
  isQuorumLost: () => boolean,
  mayLackHeap: (broker: number) => boolean,
  catchUp: CatchUp,
): Gates {
  return new Gates({
    clock,
    isOneShot,
    stalledMs: () => performance.now() - unblockedNow(),
    isUnlisted: (address) => isUnlisted(address, view()),
    mayLackHeap: (address) => advertisersOf(view().knownBrokers).get(address)?.some(mayLackHeap) === true,
    symptomsOf: (address) => symptomsOf(address, view(), isQuorumLost(), catchUp),
  })
}

/**
 * Creates the cluster's `Logins`. The callback identifies the bootstrap servers that no broker advertises, because such
 * an address may lead to any broker.
 */
export function createLogins(config: () => Config, view: () => View): Logins {
  return new Logins((address) => {
    const advertised = advertisersOf(view().knownBrokers)
    return advertised.size > 0 && !advertised.has(address) && config().kafka.servers.map(addressText).includes(address)
  })
}

/** Returns a factory for each source. Keep `settingsOf` in agreement with it. */
export function creators(config: Config, access: ClusterAccess, deps: SourceDeps): Creators {
  const { kafka, zookeeper, logs, canary, topics, groups } = config
  const { clock, trigger, alert, isOneShot, isZooKeeperLost, warn } = deps
  const { servers: bootstrapServers, controllers } = kafka
  const { capacityShare, frameBudget } = access
  const { tickets } = access.brokers
  const { kerberosService } = zookeeper
  const kerberos = tickets && kerberosService ? (host: string) => tickets(host, kerberosService) : undefined
  const connectionTo = ({ options }: ListenerAccess): ConnectionOptions => ({
    ...options,
    frameBudget,
    logins: options.authenticator && deps.logins,
  })
  const brokerSetup = { connection: connectionTo(access.brokers), gates: deps.gates, clock, isOneShot }
  const controllerConnection = kafka.controllerSecurity && connectionTo(access.controllers)
  const ensembleSetup = { ...zookeeper, tls: access.zookeeperTls, clock }
  const scheduling = (name: FactName) => ({
    pace: deps.paceOf?.(name) ?? sources[name].pace,
    trigger: () => trigger(name),
    pollAgain: () => trigger(name),
    alert: () => alert(name),
  })
  return {
    liveness: (counters) =>
      new LivenessSource({ ...brokerSetup, ...scheduling('liveness'), bootstrapServers, counters }),
    topology: (counters) =>
      new TopologySource({
        ...brokerSetup,
        ...scheduling('topology'),
        bootstrapServers,
        counters,
        warn,
        capacityShare,
      }),
    // When the topology is outdated, request one poll (`trigger`) without switching to alert pace. Otherwise a broker
    // that keeps returning NOT_LEADER_OR_FOLLOWER would keep every source at alert pace.
    offsets: (counters) =>
      new OffsetsSource({
        ...brokerSetup,
        ...scheduling('offsets'),
        topologyIsStale: () => trigger('topology'),
        counters,
      }),
    groups: (counters) =>
      new GroupsSource({
        ...brokerSetup,
        ...scheduling('groups'),
        wantsGroup: selectorOf(groups),
        wantsTopic: selectorOf(topics),
        keepsMembers: groups.members,
        counters,
      }),
    coordinators: (counters) => new CoordinatorLoadsSource({ ...brokerSetup, ...scheduling('coordinators'), counters }),
    transactions: (counters) => new TransactionsSource({ ...brokerSetup, ...scheduling('transactions'), counters }),
    timestamps: (counters) =>
      new TimestampsSource({ ...brokerSetup, ...scheduling('timestamps'), wantsTopic: selectorOf(topics), counters }),
    disks: (counters) => new DisksSource({ ...brokerSetup, ...scheduling('disks'), counters }),
    reassignments: (counters) => new ReassignmentsSource({ ...brokerSetup, ...scheduling('reassignments'), counters }),
    replicas: (counters) => new ReplicasSource({ ...brokerSetup, ...scheduling('replicas'), counters }),
    epochs: (counters) => new EpochsSource({ ...brokerSetup, ...scheduling('epochs'), counters }),
    configs: (counters) =>
      new ConfigsSource({
        ...brokerSetup,
        ...scheduling('configs'),
        isQuorumLost: isZooKeeperLost,
        ensemble: isOneShot === true ? undefined : { servers: zookeeper.servers, tls: access.zookeeperTls },
        incidentBeganAt: deps.incidentBeganAt,
        exportedKeys: config.exportedTopicKeys,
        counters,
      }),
    quorum: (counters) =>
      new KraftSource({
        ...brokerSetup,
        ...scheduling('quorum'),
        controllers,
        controllerConnection,
        renewals: () => access.controllers.renewals,
        option: optionNamesIn(config.name),
        counters,
      }),
    elr: (counters) => new ElrSource({ ...brokerSetup, ...scheduling('elr'), counters }),
    certificates: (counters) =>
      new CertificatesSource({
        ...brokerSetup,
        ...scheduling('certificates'),
        bootstrapServers,
        controllers,
        controllerConnection,
        zookeeperServers: zookeeper.servers,
        zookeeperTls: access.zookeeperTls,
        counters,
      }),
    zookeeper: (counters) =>
      new ZooKeeperSource({
        ...ensembleSetup,
        ...scheduling('zookeeper'),
        timeouts: zookeeperTimeouts(scheduling('zookeeper').pace),
        counters,
      }),
    sessions: (counters) => new SessionsSource({ ...ensembleSetup, ...scheduling('sessions'), counters }),
    znodes: (counters) => new ZnodesSource({ ...ensembleSetup, ...scheduling('znodes'), kerberos, counters }),
    canary: (counters) =>
      new CanarySource({
        ...brokerSetup,
        ...scheduling('canary'),
        ...canary,
        topologyIsStale: () => trigger('topology'),
        counters,
      }),
    logs: (counters) => {
      const setup = { ...scheduling('logs'), clock, alert, warn, counters }
      if (config.remoteLogs === undefined) return followLogFiles(logs, setup)
      const local = logs.kafka.length + logs.zookeeper.length > 0 ? followLogFiles(logs, setup) : undefined
      return new AllLogsSource({ ...setup, local, settings: () => access.remoteLogs })
    },
  }
}

function remoteLogsOf({ remoteLogs, logs, kafka, zookeeper }: Config): RemoteLogsSettings {
  const { sidecars = [], podNamespaces = [], ca, client } = remoteLogs ?? {}
  return {
    sidecars: sidecars.map((url) => url.reveal()),
    tls: { ...(ca && { ca: ca.pem }), ...(client && { cert: client.cert.pem, key: client.key.reveal() }) },
    ignoredErrors: logs.ignoredErrors,
    bootstrapServers: kafka.servers,
    controllers: kafka.controllers,
    zookeeperServers: zookeeper.servers,
    podNamespaces,
  }
}

/** The timeouts within a ZooKeeper poll, scaled in proportion to the poll's deadline. */
function zookeeperTimeouts({ deadlineMs }: Pace): Timeouts {
  const factor = deadlineMs / sources.zookeeper.pace.deadlineMs
  return { ...usualTimeouts, pollMs: usualTimeouts.pollMs * factor, connectMs: usualTimeouts.connectMs * factor }
}

/**
 * The options for connecting to Kafka. Secrets are wrapped in the configuration, and are unwrapped in this file for the
 * connections to Kafka and ZooKeeper.
 */
export function kafkaAccess(
  { clientId, tls, sasl }: AccessSettings,
  tickets?: KerberosAuthenticator,
): ConnectionOptions {
  const options = tls && tlsOptions(tls)
  // With AWS IAM, brokers limit the rate of new connections. With the mechanism `awsiam`, the limiter applies that
  // limit from the start. With generic OAUTHBEARER, it applies the limit only after a broker rejects a connection.
  const limiter = sasl && new ConnectionLimiter({ isLimitKnown: sasl.mechanism === 'awsiam' })
  return {
    clientId,
    tls: options,
    authenticator: sasl && authenticatorOf(sasl, options, tickets),
    slowTls: options && new SlowSteps(),
    limiter,
  }
}

/** The TLS options for ZooKeeper, or undefined for plain TCP. */
export function zookeeperTls({ tls }: Config['zookeeper']): ConnectionOptions['tls'] {
  return tls && tlsOptions(tls)
}

function tlsOptions(tls: ClientTls): ConnectionOptions['tls'] {
  return {
    rejectUnauthorized: !tls.insecureSkipVerify,
    ...(tls.serverName !== undefined && serverNameOptions(tls.serverName)),
    ...(tls.ca && { ca: tls.ca.pem }),
    ...(tls.skipsHostName && { checkServerIdentity: () => undefined }),
    ...(tls.minVersion && { minVersion: tls.minVersion }),
    ...(tls.ciphers !== undefined && { ciphers: tls.ciphers }),
    ...(tls.client && { cert: tls.client.cert.pem, key: tls.client.key.reveal() }),
  }
}

function authenticatorOf(
  sasl: NonNullable<Config['kafka']['sasl']>,
  tls: ConnectionOptions['tls'],
  tickets?: KerberosAuthenticator,
): Authenticator {
  if (sasl.mechanism === 'gssapi') return saslAuthenticator({ mechanism: 'GSSAPI', kerberos: tickets })
  if (sasl.mechanism === 'oauthbearer')
    return saslAuthenticator({ mechanism: 'OAUTHBEARER', token: tokensFrom(sasl, tls), extensions: sasl.extensions })
  if (sasl.mechanism === 'awsiam')
    return saslAuthenticator({ mechanism: 'OAUTHBEARER', token: awsTokenProvider(sasl.region) })
  const mechanisms = { plain: 'PLAIN', 'scram-sha-256': 'SCRAM-SHA-256', 'scram-sha-512': 'SCRAM-SHA-512' } as const
  const { username, password } = sasl
  return saslAuthenticator({ mechanism: mechanisms[sasl.mechanism], username, password: password.reveal() })
}

export function tokensFrom(source: TokenSource, brokerTls?: ConnectionOptions['tls']): () => Promise<string> {
  if ('tokenFile' in source) return () => Promise.resolve(tokenIn(source.tokenFile))
  if ('token' in source) return () => Promise.resolve(textOf(source.token))
  const fields = Object.entries({ ...source.parameters, ...source.grant })
  return tokenProvider({
    url: source.tokenUrl,
    // Read the CA certificates again for each token request, because they are replaced when their file changes.
    ca: () => (typeof brokerTls?.ca === 'string' ? brokerTls.ca : undefined),
    tls: source.endpointTls && tlsOptions(source.endpointTls),
    clientId: source.clientId,
    clientSecret: source.clientSecret.reveal(),
    scopes: source.scopes,
    parameters: () => Object.fromEntries(fields.map(([name, value]) => [name, textOf(value)])),
  })
}

function textOf(value: string | Credential): string {
  if (typeof value === 'string') return value
  return 'claims' in value ? issueJwt(value, Date.now()) : value.reveal()
}

/** The token file is read for each authentication, because it is replaced when the token is renewed. */
function tokenIn(path: string): string {
  const read = readText(path, readSmallFile)
  if (isInvalid(read)) throw new Error(`--sasl.oauthbearer-token-file: ${read.problem}`)
  const token = read.text.trim()
  if (token === '') throw new Error('--sasl.oauthbearer-token-file: the file is empty')
  return token
}
