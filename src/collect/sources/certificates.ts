/**
 * The source `certificates`: reads the chain that each server presents to a new client. The other sources' connections
 * cannot show that, because they outlive both the expiry of a certificate and the reload of a key store.
 */
import type { ConnectionOptions } from '../kafka/connection.ts'
import { addressText, parseAddressText, type Address } from '../../model/helpers/address.ts'
import { endOf, type CertificateHolder, type Certificates, type ChainReading } from '../../model/facts/certificates.ts'
import type { Clock, Instant } from '../../model/time/instant.ts'
import { success, type FailureReason, type Result } from '../../model/helpers/result.ts'
import { maxResponseDeadlineMs } from '../../model/facts/response-times.ts'
import type { View } from '../../model/view.ts'
import { ownChain, presentedChain, type PresentedChain } from '../net/certificate-chain.ts'
import { deadline } from '../net/deadline.ts'
import type { Counters, Pace, Poll, Source } from './source.ts'

type TlsOptions = ConnectionOptions['tls']

interface CertificatesSetup {
  readonly connection: Pick<ConnectionOptions, 'tls' | 'limiter'>
  /** The TLS settings for the controllers. Absent if they are the same as for the brokers. */
  readonly controllerConnection?: Pick<ConnectionOptions, 'tls'> | undefined
  readonly zookeeperTls: TlsOptions
  readonly bootstrapServers: readonly Address[]
  readonly controllers: readonly Address[]
  readonly zookeeperServers: readonly Address[]
  readonly clock: Clock
  readonly counters: Counters
  readonly pace: Pace
  /** Replaces the handshake in tests. */
  readonly read?: typeof presentedChain
}

interface Target extends CertificateHolder {
  /** The server's address. Undefined for the exporter's own certificate. */
  readonly address?: string
  readonly tls: NonNullable<TlsOptions>
  /** Why the server fails the other sources' probes. */
  readonly failure?: FailureReason | undefined
  /** The server rejects the exporter's TLS settings, and would log each handshake. */
  readonly rejectsHandshakes?: boolean
  readonly isBootstrap?: true
}

interface HandshakeAttempt {
  readonly at: Instant
  /** See `circumstancesOf`. */
  readonly circumstances: readonly unknown[]
  readonly reading: ChainReading | undefined
  /** The server accepted the connection, and the handshake failed. */
  readonly hasFailed: boolean
}

const usualIntervalMs = 60_000
/** The interval while a chain is rejected or about to expire, and after a failed handshake. */
const shortIntervalMs = 5_000
/**
 * The interval for a controller that rejects the exporter's settings, or with which no handshake has ever succeeded. It
 * is long, because Kafka logs each failed handshake, on a plaintext listener with a stack trace.
 */
const longIntervalMs = 300_000
const maxConcurrent = 16

/**
 * No handshake is tried while a server's probes fail for one of these reasons. It would only wait, or fill the accept
 * backlog of a paused process.
 */
const unresponsiveReasons: ReadonlySet<FailureReason | undefined> = new Set(['refused', 'timeout', 'no_route', 'hung'])

const keyOf = ({ kind, member }: CertificateHolder): string => `${kind} ${member}`

/** The values whose change causes a target's chain to be read again at once. */
const circumstancesOf = ({ address, failure, rejectsHandshakes, tls }: Target): readonly unknown[] => [
  address,
  failure,
  rejectsHandshakes === true,
  tls.ca,
  tls.cert,
]

export class CertificatesSource implements Source<Certificates> {
  readonly apis = ['handshake']
  readonly pace: Pace
  readonly #setup: CertificatesSetup
  readonly #attempts = new Map<string, HandshakeAttempt>()
  /**
   * The targets with a handshake under way. A handshake may outlive its poll, so that a slow server is still read and
   * delays no other.
   */
  readonly #underWay = new Set<string>()
  #last: Certificates = []

  constructor(setup: CertificatesSetup) {
    this.#setup = setup
    this.pace = setup.pace
  }

  /** Returns the same object if nothing was due. */
  async observe({ view }: Poll): Promise<Certificates> {
    const { clock } = this.#setup
    const now = clock()
    const targets = this.#targets(view)
    const keys = new Set(targets.map(keyOf))
    for (const key of this.#attempts.keys()) if (!keys.has(key)) this.#attempts.delete(key)
    // Read the bootstrap servers whenever a broker is due. Their certificates are compared with the brokers', so their
    // readings must not be older.
    const isAnyBrokerDue = targets.some((target) => target.kind === 'broker' && this.#isDue(target, now))
    const queue = targets.filter((target) => (target.isBootstrap ? isAnyBrokerDue : this.#isDue(target, now)))
    const attemptedAt = (target: Target): number => this.#attempts.get(keyOf(target))?.at.mono ?? 0
    queue.sort((a, b) => attemptedAt(a) - attemptedAt(b))
    // Targets that do not fit into this poll come first in the next.
    const work = async (): Promise<void> => {
      for (let next = queue.shift(); next && clock().mono - now.mono < this.#stepMs; next = queue.shift())
        await deadline(this.#attempt(next), 2 * this.#stepMs)
    }
    await Promise.all(queue.slice(0, maxConcurrent).map(work))
    const readings = this.#readings(targets)
    const isSame = readings.length === this.#last.length && readings.every((each, i) => each === this.#last[i])
    return isSame ? this.#last : (this.#last = readings)
  }

  /** The time for each of three steps: a target's wait in the queue, its wait for a permit, and the poll's wait for its handshake. */
  get #stepMs(): number {
    return this.pace.deadlineMs * 0.3
  }

  #targets(view: View): readonly Target[] {
    const { connection, controllerConnection, zookeeperTls, bootstrapServers, controllers, zookeeperServers } =
      this.#setup
    const withTls = (tls: TlsOptions, member: string, servers: readonly Server[]): readonly Target[] => {
      const own: readonly Server[] = tls?.cert === undefined ? [] : [{ kind: 'client', member }]
      return tls === undefined ? [] : [...servers, ...own].map((server) => ({ ...server, tls }))
    }
    const voters = controllersIn(view, controllers)
    return [
      ...withTls(connection.tls, 'kafka', [
        ...brokersIn(view, bootstrapServers),
        ...(controllerConnection ? [] : voters),
      ]),
      ...withTls(controllerConnection?.tls, 'controller', voters),
      ...withTls(zookeeperTls, 'zookeeper', zookeepersIn(view, zookeeperServers)),
    ]
  }

  #isDue(target: Target, now: Instant): boolean {
    const last = this.#attempts.get(keyOf(target))
    if (last === undefined || circumstancesOf(target).some((each, i) => each !== last.circumstances[i])) return true
    const { at, reading, hasFailed } = last
    const mayBeLogged = target.rejectsHandshakes === true || (hasFailed && reading === undefined)
    if (target.kind === 'controller' && mayBeLogged) return now.mono - at.mono >= longIntervalMs
    if (reading?.isCurrent !== true)
      return now.mono - at.mono >= (target.failure === undefined ? shortIntervalMs : usualIntervalMs)
    const end = endOf(reading.chain)
    if (at.wall < end && now.wall >= end) return true
    const isUrgent = reading.isRejected || Math.abs(end - now.wall) < 5 * usualIntervalMs
    return now.mono - at.mono >= (isUrgent ? shortIntervalMs : usualIntervalMs)
  }

  async #attempt(target: Target): Promise<void> {
    const { clock, counters } = this.#setup
    const { kind, member, address = '' } = target
    const [at, circumstances] = [clock(), circumstancesOf(target)]
    const key = keyOf(target)
    let result: Result<PresentedChain> | undefined
    if (this.#mayShakeHands(target, at)) {
      if (this.#underWay.has(key)) return
      this.#underWay.add(key)
      result = await this.#read(target).finally(() => this.#underWay.delete(key))
    }
    if (result?.ok === false) counters.failed(address, result.failure)
    const last = this.#attempts.get(key)?.reading
    const reading = result?.ok
      ? { kind, member, ...result.value, readAt: clock().wall, isCurrent: true }
      : last && { ...last, isCurrent: false }
    const hasFailed = result?.ok === false && !unresponsiveReasons.has(result.failure.reason)
    this.#attempts.set(key, { at, circumstances, reading, hasFailed })
  }

  /**
   * Whether a handshake may be tried. A server that rejects the exporter's settings gets one only to update an earlier
   * reading, because an alert about that chain would otherwise outlast its renewal.
   */
  #mayShakeHands(target: Target, now: Instant): boolean {
    if (unresponsiveReasons.has(target.failure)) return false
    if (target.rejectsHandshakes !== true) return true
    const last = this.#attempts.get(keyOf(target))
    return last?.reading !== undefined && now.mono - last.at.mono >= longIntervalMs
  }

  async #read({ kind, address, tls }: Target): Promise<Result<PresentedChain>> {
    if (address === undefined) return success({ chain: ownChain(tls), isRejected: false })
    const { connection, counters, read = presentedChain } = this.#setup
    const server = parseAddressText(address)
    const permit = kind === 'broker' ? await connection.limiter?.acquire(server, this.#stepMs) : undefined
    if (permit?.ok === false) return permit
    counters.sent('handshake')
    return read(server, tls, maxResponseDeadlineMs).finally(() => permit?.value.used())
  }

  /** A bootstrap server is listed only while it presents a certificate of its own, as a load balancer may. */
  #readings(targets: readonly Target[]): Certificates {
    const readingsOf = (some: readonly Target[]): Certificates =>
      some.flatMap((target) => this.#attempts.get(keyOf(target))?.reading ?? [])
    const members = readingsOf(targets.filter(({ isBootstrap }) => !isBootstrap))
    const isOfBroker = ({ chain }: ChainReading): boolean =>
      members.some((other) => other.kind === 'broker' && other.chain[0]?.fingerprint === chain[0]?.fingerprint)
    const bootstrap = readingsOf(targets.filter(({ isBootstrap }) => isBootstrap))
    return [...members, ...bootstrap.filter((reading) => reading.isCurrent && !isOfBroker(reading))]
  }
}

type Server = Omit<Target, 'tls'>

function brokersIn({ knownBrokers, liveness }: View, bootstrapServers: readonly Address[]): readonly Server[] {
  const serverAt = (address: string, member: string): Server => {
    const state = liveness?.value.targets.get(address)
    return { kind: 'broker', member, address, failure: state?.up === false ? state.failure.reason : undefined }
  }
  const brokers = [...knownBrokers].flatMap(([id, { address }]) =>
    address ? serverAt(liveness?.value.lastAddresses?.get(id) ?? addressText(address), String(id)) : [],
  )
  const others = new Set(bootstrapServers.map(addressText))
  for (const { address = '' } of brokers) others.delete(address)
  return [...brokers, ...[...others].map((address): Server => ({ ...serverAt(address, address), isBootstrap: true }))]
}

function controllersIn({ quorum }: View, configured: readonly Address[]): readonly Server[] {
  const answers = quorum?.value.controllers
  return (answers?.size ? [...answers.keys()] : configured.map(addressText)).map((address) => {
    const answer = answers?.get(address)
    return {
      kind: 'controller',
      member: address,
      address,
      failure: answer?.kind === 'silent' ? answer.reason : undefined,
      rejectsHandshakes: answer?.kind === 'refused' && answer.rejectsHandshakes === true,
    }
  })
}

function zookeepersIn({ zookeeper }: View, configured: readonly Address[]): readonly Server[] {
  return (zookeeper?.value.addresses ?? configured.map(addressText)).map((address) => ({
    kind: 'zookeeper',
    member: address,
    address,
    failure: zookeeper?.value.servers.get(address)?.failure?.reason,
  }))
}
