/**
 * The source `sessions`: for each ZooKeeper session, its expiry time, its broker, and the server that it is connected
 * to. The source reads the leader's `dump` and every server's `cons`, or the equivalent AdminServer commands. Servers
 * log every command, so a poll sends only the commands that are due. Earlier results are kept with their timestamps.
 * A command outlives its poll, and a late response triggers the poll that reports it.
 */
import { addressText, parseAddressText } from '../../../model/helpers/address.ts'
import { configuredSessionTimeoutMs } from '../../../model/facts/configs.ts'
import type { Instant } from '../../../model/time/instant.ts'
import { canHoldSessions, leadingServer, type LeadingServer } from '../../../model/facts/zookeeper.ts'
import { type Result, failed } from '../../../model/helpers/result.ts'
import {
  connectionMaxAgeMs,
  maxDefaultTimeoutMs,
  sessionMaxAgeMs,
  type ConnectedSessions,
  type SessionDump,
  type Sessions,
  connectionOf,
  timeoutOf,
} from '../../../model/facts/sessions.ts'
import type { View } from '../../../model/view.ts'
import { maxResponseDeadlineMs, slowResponseMs } from '../../../model/facts/response-times.ts'
import { deadline } from '../../net/deadline.ts'
import { requestMarginMs, type EnsembleSetup, type Poll, type Pace, type Source } from '../source.ts'
import { adminServerOf } from '../../zookeeper/admin-server.ts'
import { type ElapsedClock, parseConnections, readAdminDump } from '../../zookeeper/admin-dump.ts'
import { parseCons, parseDump, readDump, type TimeoutOf } from '../../zookeeper/dump.ts'
import { replyKind, type FourLetterWord } from '../../zookeeper/four-letter-words.ts'
import { ServerClient, type ClientSetup } from '../../zookeeper/server-client.ts'
import { respondingAddresses } from '../../../model/facts/liveness.ts'
import { usualTimeouts } from './server.ts'

interface CommandOutput {
  readonly by: 'word' | 'admin'
  readonly text: string
}

interface SessionsSetup extends EnsembleSetup {
  /** Kafka's chroot in ZooKeeper. */
  readonly chroot: string
  readonly ask?: ClientSetup['ask']
  readonly askAdmin?: ClientSetup['askAdmin']
}

/**
 * How often `cons` is read while nothing is wrong. The interval is long because a server logs every four-letter
 * command.
 */
const calmConnectionsMs = 60_000
/** How often the leader's `dump` is read while nothing is wrong: often enough that the expiry times never go stale. */
const calmDumpMs = 10_000
/** How often `dump` is read while a broker that still has a session is down. */
const downBrokerPollMs = 5_000
/** How often `dump` is read while a session is about to expire. */
const expiringMs = 1_000
/**
 * A `dump` gives only approximate session expiry times. If their possible error exceeds this, the next `dump` is read
 * sooner, because combining two dumps gives more exact times.
 */
const inexactMs = 2_000
/** A read is done now if it would become due within this time, because a poll may begin slightly early. */
const slackMs = 100

const commands = { dump: 'dump', cons: 'connections' } as const
const neverRead: LastRead = { at: -Infinity, fingerprint: '', pauseMs: downBrokerPollMs }

export class SessionsSource implements Source<Sessions> {
  readonly apis: readonly string[]
  readonly pace: Pace
  readonly #options: SessionsSetup
  /** The servers to query. If the source `zookeeper` is enabled, these are the servers that it polls. */
  #servers: readonly string[]
  #known: Sessions = { dump: undefined, servers: new Map() }
  #dump = neverRead
  #connections = neverRead
  /** `host:port` -> the client for that server. */
  readonly #clients = new Map<string, ServerClient>()
  readonly #closed = new AbortController()
  /** `host:port` -> what earlier dumps from its AdminServer have revealed about the server's clock. */
  readonly #clocks = new Map<string, ElapsedClock>()
  /**
   * The commands that are under way, as `word host:port`. A command is not sent to a server again while it is under way
   * there.
   */
  readonly #underWay = new Set<string>()
  #timer: NodeJS.Timeout | undefined

  constructor(options: SessionsSetup) {
    this.#options = options
    this.pace = options.pace
    const { servers, adminServers } = options
    this.#servers = servers.map(addressText)
    this.apis = ['dump', 'cons', ...(adminServers.length === 0 ? [] : ['/commands/dump', '/commands/connections'])]
  }

  async observe({ view }: Pick<Poll, 'view'>): Promise<Sessions | undefined> {
    clearTimeout(this.#timer)
    const ensemble = view.zookeeper?.value
    // Skip a load-balanced address, where a different server would respond each time.
    if (ensemble !== undefined) this.#servers = ensemble.loadBalancedAddress === undefined ? ensemble.addresses : []
    for (const known of [this.#clients, this.#clocks])
      for (const server of known.keys()) if (!this.#servers.includes(server)) known.delete(server)
    // Report no sessions if the configured chroot belongs to another cluster, because they would be that cluster's
    // sessions.
    if (view.znodes?.value.wrongChroot?.holds === 'other_cluster')
      return (this.#known = { dump: undefined, servers: new Map() })
    this.#dropDeadServers(view)
    const now = this.#options.clock().mono
    const fingerprint = fingerprintOf(view)
    const answered = await Promise.all([
      ...this.#readDumpIfDue(view, fingerprint, now),
      ...this.#readConnectionsIfDue(view, fingerprint, now),
    ])
    this.#dropStaleResults()
    if (this.#known.dump !== undefined) {
      this.#timer = setTimeout(this.#options.trigger, nextDumpMs(view, this.#known)).unref()
    }
    // The poll fails only if every request failed and no earlier result is left.
    const isEmpty = this.#known.dump === undefined && this.#known.servers.size === 0
    if (isEmpty && answered.length > 0 && !answered.includes(true)) return undefined
    const missingWords = [...new Set([...this.#clients.values()].flatMap((client) => client.missingWords))]
    return missingWords.length === 0 ? this.#known : { ...this.#known, missingWords }
  }

  close(): void {
    clearTimeout(this.#timer)
    this.#closed.abort()
  }

  #readDumpIfDue(view: View, fingerprint: string, now: number): readonly Promise<boolean>[] {
    const leader = view.zookeeper && leadingServer(view.zookeeper.value)
    const isOld = now - this.#dump.at + slackMs >= nextDumpMs(view, this.#known)
    if (leader === undefined || (!isOld && fingerprint === this.#dump.fingerprint)) return []
    this.#dump = { ...this.#dump, at: now, fingerprint }
    return this.#servers.includes(leader.server)
      ? [this.#inPoll('dump', leader.server, () => this.#readLeaderDump(leader, view))]
      : []
  }

  #readConnectionsIfDue(view: View, fingerprint: string, now: number): readonly Promise<boolean>[] {
    const last = this.#connections
    if (!areConnectionsDue(this.#known, last, fingerprint, now)) return []
    const isRepeat = last.fingerprint === fingerprint
    // Treat a session as missing only if two reads of `cons` did not list it. A client that is merely changing servers
    // has reconnected by the second read.
    const missing = isRepeat && last.pauseMs > downBrokerPollMs ? sessionsWithoutServer(this.#known) : []
    const timeoutReads = missing.length > 0 ? this.#readMissingTimeouts(view) : []
    const serving = this.#servers.filter((server) => serves(view, server))
    // Mark the result as partial if a broker is running but no server's `cons` lists its session. That broker must be
    // connected to a client port that the exporter does not query.
    const haveAllListed = serving.every((server) => this.#known.servers.has(server))
    const isPartial = haveAllListed && !missing.every((session) => isOwnerDown(session, this.#known, view))
    this.#known = { ...this.#known, isPartial }
    const pauseMs = isRepeat ? Math.min(calmConnectionsMs, last.pauseMs * 2) : downBrokerPollMs
    this.#connections = { at: now, fingerprint, pauseMs }
    return [
      ...timeoutReads,
      ...serving.map((server) => this.#inPoll('cons', server, () => this.#readConnections(server))),
    ]
  }

  /** Starts a read unless one is under way. Resolves with whether it has succeeded in time for this poll. */
  async #inPoll(word: keyof typeof commands, server: string, read: () => Promise<boolean>): Promise<boolean> {
    const key = `${word} ${server}`
    if (this.#underWay.has(key)) return false
    this.#underWay.add(key)
    const reading = read().finally(() => this.#underWay.delete(key))
    const inTime = await deadline(reading, this.pace.deadlineMs - requestMarginMs)
    if (inTime === undefined)
      void reading.then(
        (isRead) => isRead && this.#options.trigger(),
        () => undefined,
      )
    return inTime ?? false
  }

  #slownessOf(server: string): Pick<SessionDump, 'slowMs'> {
    const { responseMs } = this.#clientOf(server)
    return responseMs > slowResponseMs ? { slowMs: responseMs } : {}
  }

  #clientOf(server: string): ServerClient {
    const known = this.#clients.get(server)
    if (known !== undefined) return known
    const address = parseAddressText(server)
    const client = new ServerClient({
      ...this.#options,
      address,
      adminServer: adminServerOf(address, this.#servers.map(parseAddressText), this.#options.adminServers),
      limits: () => ({
        repeatMs: usualTimeouts.hungMs,
        connectMs: this.pace.deadlineMs - 2 * requestMarginMs,
        adminMs: maxResponseDeadlineMs,
      }),
      signal: this.#closed.signal,
      perNamespace: false,
    })
    this.#clients.set(server, client)
    return client
  }

  /**
   * Runs a four-letter command, or its AdminServer equivalent. Resolves with `refused` if the command is disallowed and
   * the server has no AdminServer. After any other failure, counts the error and resolves with undefined.
   */
  async #runCommand(server: string, word: keyof typeof commands): Promise<CommandOutput | 'refused' | undefined> {
    const client = this.#clientOf(server)
    if (client.allows(word)) {
      const answer = await textOf(client, word)
      if (answer.ok) return { by: 'word', text: answer.value }
      // A disallowed command is no error, because ZooKeeper disallows these by default.
      if (answer.failure.reason !== 'auth') {
        client.failed(answer.failure)
        return undefined
      }
    }
    const answer = await client.admin(commands[word])
    if (answer === undefined) return 'refused'
    return answer.ok ? { by: 'admin', text: answer.value } : undefined
  }

  async #readLeaderDump({ server, epoch }: LeadingServer, view: View): Promise<boolean> {
    const at = this.#options.clock()
    const answer = await this.#runCommand(server, 'dump')
    if (answer === undefined || answer === 'refused') return answer !== undefined
    const read = this.#parseDump(answer, server, at, view)
    if (!read.ok) {
      this.#clientOf(server).failed(read.failure)
      return false
    }
    const { sessions, errorMs } = read.value
    const dump: SessionDump = { at, server, epoch, sessions, errorMs, ...this.#slownessOf(server) }
    // Keep the dump that was requested last, because a former leader may respond after its successor.
    if (at.mono >= (this.#known.dump?.at.mono ?? -Infinity)) this.#known = { ...this.#known, dump }
    return true
  }

  #parseDump(
    { by, text }: CommandOutput,
    server: string,
    sentAt: Instant,
    view: View,
  ): Result<Pick<SessionDump, 'sessions' | 'errorMs'>> {
    const { chroot, clock } = this.#options
    const receivedAt = clock()
    const ownSession = view.znodes?.value.session
    const knownTimeout: TimeoutOf = (session, broker) => {
      const configured = broker === undefined ? undefined : configuredSessionTimeoutMs(view.configs?.value, broker)
      return timeoutOf(session, this.#known) ?? (configured && Math.max(maxDefaultTimeoutMs, configured))
    }
    const assumedTimeout: TimeoutOf = (session, broker) =>
      knownTimeout(session, broker) ?? (broker === undefined ? undefined : maxDefaultTimeoutMs)
    const context = { chroot, sentAt, receivedAt, timeoutOf: assumedTimeout, ownSession }
    if (by === 'word') {
      // Assume a value for an unknown session timeout only if the dump cannot be read without one. If the real timeout
      // is longer than the assumed one, the difference looks like clock skew, and makes every expiry time too early.
      const withoutAssumption = readDump(text, { ...context, timeoutOf: knownTimeout })
      return withoutAssumption.ok ? withoutAssumption : readDump(text, context)
    }
    const read = readAdminDump(text, context, this.#clocks.get(server))
    if (read.ok && read.value.clock !== undefined) this.#clocks.set(server, read.value.clock)
    return read
  }

  async #readConnections(server: string): Promise<boolean> {
    const at = this.#options.clock()
    const answer = await this.#runCommand(server, 'cons')
    if (answer === undefined || answer === 'refused') return answer !== undefined
    const parsed = answer.by === 'word' ? parseCons(answer.text) : parseConnections(answer.text)
    if (!parsed.ok) {
      this.#clientOf(server).failed(parsed.failure)
      return false
    }
    const reported: ConnectedSessions = { at, timeouts: parsed.value, ...this.#slownessOf(server) }
    this.#known = { ...this.#known, servers: new Map([...this.#known.servers, [server, reported]]) }
    return true
  }

  /**
   * Reads session timeouts from a follower's `dump`, for brokers that `cons` does not list. ZooKeeper may have both a
   * plain and a TLS client port, and `cons` lists only the clients of the port that was queried.
   */
  #readMissingTimeouts(view: View): readonly Promise<boolean>[] {
    const { timeouts } = this.#known
    if (sessionsWithoutServer(this.#known).every((session) => timeouts?.has(session))) return []
    const follower = this.#servers.find((server) => {
      const state = view.zookeeper?.value.servers.get(server)?.state
      return state === 'follower' || state === 'observer'
    })
    return follower === undefined ? [] : [this.#inPoll('dump', follower, () => this.#readFollowerDump(follower))]
  }

  async #readFollowerDump(server: string): Promise<boolean> {
    const answer = await this.#runCommand(server, 'dump')
    if (answer === undefined || answer === 'refused' || answer.by !== 'word') return false
    const parsed = parseDump(answer.text, this.#options.chroot)
    if (!parsed.ok) return false
    this.#known = { ...this.#known, timeouts: parsed.value.timeouts }
    return true
  }

  /** Drops the connections of servers that have stopped serving, because their clients are moving to other servers. */
  #dropDeadServers(view: View): void {
    const servers = new Map([...this.#known.servers].filter(([server]) => serves(view, server)))
    this.#known = { ...this.#known, servers }
  }

  #dropStaleResults(): void {
    const now = this.#options.clock().mono
    const { dump, servers } = this.#known
    this.#known = {
      ...this.#known,
      dump: dump !== undefined && now - dump.at.mono <= sessionMaxAgeMs(dump) ? dump : undefined,
      servers: new Map([...servers].filter(([, listed]) => now - listed.at.mono <= connectionMaxAgeMs(listed))),
    }
  }
}

/** Sends a four-letter command. Fails with `auth` if the command is not in the server's whitelist. */
async function textOf(client: ServerClient, word: FourLetterWord): Promise<Result<string>> {
  const reply = await client.word(word)
  const kind = reply.ok ? replyKind(word, reply.value) : 'text'
  if (!reply.ok || kind === 'text') return reply
  return failed(kind === 'refused' ? 'auth' : 'protocol', `${word}: ${reply.value.trim()}`)
}

/** Whether the broker that owns the session fails its probes. */
function isOwnerDown(session: string, known: Sessions, { knownBrokers, liveness }: View): boolean {
  const broker = known.dump?.sessions.get(session)?.broker
  const address = broker === undefined ? undefined : knownBrokers.get(broker)?.address
  return address !== undefined && liveness?.value.targets.get(addressText(address))?.up === false
}

/** Whether the server may hold sessions. Returns true while its state is unknown. */
function serves({ zookeeper }: View, server: string): boolean {
  return canHoldSessions(zookeeper?.value.servers.get(server)?.state)
}

/** A string that changes whenever sessions may have moved. When it changes, `dump` and `cons` are read immediately. */
export function fingerprintOf(view: View): string {
  const leader = view.zookeeper && leadingServer(view.zookeeper.value)
  const servers = [...(view.zookeeper?.value.servers ?? [])].map(([server, { state }]) => `${server} ${state}`)
  const registered = [...(view.znodes?.value.brokers ?? [])].map(([id, { session }]) => `${id} ${session}`)
  const answering = respondingAddresses(view.knownBrokers, view.liveness?.value)
  const brokers = [...view.knownBrokers.keys()].map((id) => `${id} ${answering.has(id) ? 'up' : 'down'}`)
  return [leader?.server, leader?.epoch, ...servers, ...registered.sort(), ...brokers.sort()].join(';')
}

interface LastRead {
  /** When the last read began, in `mono` ms. -Infinity before the first read, which makes that read due. */
  readonly at: number
  readonly fingerprint: string
  /**
   * How long to wait before reading `cons` again while a session's server is unknown. It doubles after each attempt.
   */
  readonly pauseMs: number
}

/** The interval from the last `dump` to the next. */
function nextDumpMs(view: View, known: Sessions): number {
  const { dump } = known
  if (dump === undefined) return downBrokerPollMs
  const answering = respondingAddresses(view.knownBrokers, view.liveness?.value)
  let pauseMs = dump.errorMs > inexactMs ? downBrokerPollMs : calmDumpMs
  for (const [session, { broker, expiresAt }] of dump.sessions) {
    if (broker === undefined) continue
    const configured = configuredSessionTimeoutMs(view.configs?.value, broker)
    const timeoutMs = timeoutOf(session, known) ?? configured ?? Number.NaN
    // A live client pings often enough that at least two thirds of its session timeout always remain. So if less
    // remains, the pings have stopped and the session is about to expire.
    if (expiresAt - dump.at.wall < (timeoutMs * 2) / 3) return expiringMs
    if (view.knownBrokers.get(broker)?.address !== undefined && !answering.has(broker)) pauseMs = downBrokerPollMs
  }
  return pauseMs
}

/**
 * Whether to read `cons`. It is read:
 * - Immediately after a change that may move sessions.
 * - With backoff, while the server of a broker's session is unknown.
 * - Otherwise once a minute.
 */
function areConnectionsDue(known: Sessions, last: LastRead, fingerprint: string, now: number): boolean {
  if (last.fingerprint !== fingerprint) return true
  return now - last.at + slackMs >= (sessionsWithoutServer(known).length > 0 ? last.pauseMs : calmConnectionsMs)
}

/**
 * Broker sessions that no server lists, because they are moving to another server or use a port that is not queried.
 */
function sessionsWithoutServer(known: Sessions): readonly string[] {
  return [...(known.dump?.sessions ?? [])].flatMap(([session, { broker }]) =>
    broker !== undefined && connectionOf(session, known) === undefined ? [session] : [],
  )
}
