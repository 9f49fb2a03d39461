/**
 * The source `znodes`: Kafka's znodes in ZooKeeper. Each znode is read once per connection, and again when its watch
 * fires. If nothing is due, one `exists` request checks that the server still responds. A server that is cut off from
 * its quorum keeps serving old data for `syncLimit` ticks, and so does this source.
 */
import type { KerberosAuthenticator } from '../../net/gssapi.ts'
import type { Reader } from '../../net/reader.ts'
import { exporterSessionTimeoutMs } from '../../../model/facts/sessions.ts'
import { probeResponsesOf, type Liveness } from '../../../model/facts/liveness.ts'
import { responseDeadlineMs, slowResponseMs } from '../../../model/facts/response-times.ts'
import { canHoldSessions, type Ensemble } from '../../../model/facts/zookeeper.ts'
import type { WrongChroot, Znodes } from '../../../model/facts/znodes.ts'
import {
  requestMarginMs,
  timed,
  type Counters,
  type EnsembleSetup,
  type Poll,
  type Pace,
  type Source,
} from '../source.ts'
import { TimeBudget } from '../time-budget.ts'
import { IsrReader } from '../../zookeeper/isr-reader.ts'
import { exists, getChildren } from '../../zookeeper/protocol.ts'
import { Session, type ConnectedServer } from '../../zookeeper/session.ts'
import {
  clusterIdPath,
  findChroot,
  readClusterId,
  readController,
  readControllerEpoch,
  readMembership,
  readMigration,
  readProducerIdCounter,
  readRegistrations,
  readWatched,
  WatchedNode,
  type SendQuery,
} from '../../zookeeper/znodes.ts'

export interface ZnodesSetup extends EnsembleSetup {
  /** Kafka's chroot: `/` or `/path`. */
  readonly chroot: string
  readonly kerberos?: KerberosAuthenticator | undefined
}

export class ZnodesSource implements Source<Znodes> {
  readonly apis = ['connect', 'ping', 'exists', 'getData', 'getChildren', 'closeSession']
  readonly pace: Pace
  readonly #options: ZnodesSetup
  readonly #session: Session
  /** The cluster id that the brokers last reported. */
  #brokersClusterId: string | undefined
  /** The last cluster id on which ZooKeeper and the brokers agreed. */
  #confirmedClusterId: string | undefined
  readonly #nodes: ReturnType<typeof kafkaNodes>
  /** Znodes are read one at a time, so that a dropped connection can be attributed to one read. */
  readonly #readOrder: readonly WatchedNode<unknown>[]
  readonly #isrs: IsrReader
  /** The connection that holds the watches. */
  #connected: ConnectedServer | undefined
  #connections = 0
  /** The servers' states at the last poll. */
  #ensemble: Ensemble | undefined

  constructor(options: ZnodesSetup) {
    this.#options = options
    this.pace = options.pace
    const { servers, tls, kerberos, clock, counters, alert } = options
    const fired = (path: string): void => this.#watchFired(path)
    // The session timeout to request. Servers usually grant between 2 and 20 ticks, and a tick is 2 or 3 s. With this
    // timeout, an unresponsive server is noticed after 6 s. That leaves 3 s to reach another server before the session
    // expires.
    const timeoutMs = exporterSessionTimeoutMs
    const isServing = (server: string): boolean => {
      const state = this.#ensemble?.servers.get(server)?.state
      return state !== undefined && canHoldSessions(state)
    }
    this.#session = new Session({
      servers,
      tls,
      kerberos,
      timeoutMs,
      clock,
      counters,
      fired,
      isServing,
      connected: alert,
    })
    this.#nodes = kafkaNodes(options.chroot, counters, () => this.#brokersClusterId ?? '')
    this.#readOrder = Object.values(this.#nodes)
    this.#isrs = new IsrReader(options.chroot, clock)
  }

  async observe({ view }: Pick<Poll, 'view'>): Promise<Znodes | undefined> {
    this.#brokersClusterId = view.topology?.value.clusterId ?? this.#brokersClusterId ?? view.lastTopology?.clusterId
    this.#ensemble = view.zookeeper?.value
    const budget = new TimeBudget(this.#options, 1, requestMarginMs)
    const connected = await this.#session.ready(budget.requestMs)
    if (connected === undefined) return undefined
    if (connected !== this.#connected) {
      for (const node of this.#readOrder) node.expire()
      this.#connections++
    }
    this.#connected = connected
    const { connection } = connected
    const ask: SendQuery = (query) => {
      this.#options.counters.waitsFor?.(connection.responseMs)
      return connection.request(query, budget.requestMs)
    }
    let reads = 0
    for (const node of this.#readOrder) {
      if (!node.isDue(this.#options.clock().mono) || !this.#isNeeded(node)) continue
      if (!(await this.#read(node, connected, ask))) return undefined
      reads++
    }
    if (reads === 0 && !(await this.#isAnswering(connected, ask))) return undefined
    const hasTime = (): boolean =>
      budget.leftMs > this.pace.deadlineMs / 2 + responseDeadlineMs(0, connection.responseMs)
    await this.#readIsrs(view.liveness?.value, ask, hasTime)
    // Poll again at once while the server is slow. After an overload, these extra polls quickly bring its measured
    // response time down.
    if (connection.responseMs > slowResponseMs) this.#options.trigger()
    return this.#session.connected === connected ? this.#fact(connected) : undefined
  }

  close(): void {
    void this.#session.close()
  }

  #fact({ server, timeoutMs, connection: { responseMs } }: ConnectedServer): Znodes {
    const wrongChroot = this.#checkChroot()
    const isChrootRight = wrongChroot === undefined
    return {
      server,
      connection: this.#connections,
      ...(responseMs > slowResponseMs && { slowMs: responseMs }),
      brokers: isChrootRight ? this.#nodes.brokers.value : undefined,
      controller: isChrootRight ? this.#nodes.controller.value : undefined,
      controllerEpoch: isChrootRight ? this.#nodes.controllerEpoch.value : undefined,
      migration: isChrootRight ? this.#nodes.migration.value : undefined,
      producerIdCounter: isChrootRight ? this.#nodes.producerIds.value : undefined,
      topics: isChrootRight ? this.#nodes.topics.value : undefined,
      deletions: isChrootRight ? this.#nodes.deletions.value : undefined,
      isrs: this.#isrs.value,
      membership: this.#nodes.membership.value,
      ...(!isChrootRight && { wrongChroot }),
      session: { id: this.#session.id, timeoutMs, touchedAt: this.#session.touchedAt },
    }
  }

  /**
   * Reads the ISRs from ZooKeeper, but only while all brokers are down. After a migration to KRaft they are never read,
   * because ZooKeeper's copy is outdated.
   */
  async #readIsrs(liveness: Liveness | undefined, ask: SendQuery, hasTime: () => boolean): Promise<void> {
    const { brokers, topics, controller } = this.#nodes
    const isNeeded = areAllBrokersDown(liveness) && controller.value?.kraft !== true && !this.#checkChroot()
    if (!isNeeded || brokers.value === undefined || topics.value === undefined) this.#isrs.forget()
    else await this.#isrs.read(ask, { registrations: brokers.value, topics: topics.value }, hasTime)
  }

  #checkChroot(): WrongChroot | undefined {
    const [found, wanted] = [this.#nodes.cluster.value, this.#brokersClusterId]
    if (found === wanted) this.#confirmedClusterId = wanted
    const isEmpty = found === '' && this.#nodes.brokers.value === undefined
    if (!isEmpty && (!found || wanted === undefined || found === wanted)) return undefined
    const holds = isEmpty ? 'no_kafka' : 'other_cluster'
    const actual = this.#nodes.actualChroot.value
    const hasLostData = wanted !== undefined && wanted === this.#confirmedClusterId && actual === undefined
    return { configured: this.#options.chroot, holds, actual, ...(hasLostData && { hasLostData }) }
  }

  #isNeeded(node: WatchedNode<unknown>): boolean {
    return (
      node !== this.#nodes.actualChroot || (this.#brokersClusterId !== undefined && this.#checkChroot() !== undefined)
    )
  }

  /** Resolves with whether the poll may continue. A znode that is denied or unreadable does not end the poll. */
  async #read(node: WatchedNode<unknown>, connected: ConnectedServer, ask: SendQuery): Promise<boolean> {
    const sentAt = performance.now()
    const failure = await node.read(ask)
    if (failure === undefined) return true
    const now = this.#options.clock().mono
    // Do not count an error for a closed connection, because `Session` has already counted it.
    const isClosed = connected.connection.closure !== undefined
    if (!isClosed) this.#options.counters.failed(connected.server, failure)
    if (!isClosed && failure.reason !== 'hung') {
      node.refused(now)
      return true
    }
    // Decide whether this particular znode caused the failure. That is assumed in two cases:
    // - The server closed the connection during this read.
    // - This read hung while the server answered other requests.
    const isCausedByNode = isClosed
      ? failure.reason !== 'hung' && failure.reason !== 'auth'
      : connected.connection.receivedSince(sentAt)
    if (isCausedByNode) node.endedConnection(now)
    return false
  }

  async #isAnswering(connected: ConnectedServer, ask: SendQuery): Promise<boolean> {
    const answer = await ask(exists(this.#options.chroot))
    if (!answer.ok && connected.connection.closure === undefined)
      this.#options.counters.failed(connected.server, answer.failure)
    return answer.ok
  }

  #watchFired(path: string): void {
    const node = this.#readOrder.find((candidate) => candidate.path === path)
    node?.expire()
    if (node?.isUrgent === true) this.#options.alert()
  }
}

/**
 * Whether all brokers are down. TLS and authentication failures alone are not enough, because a broker that rejects the
 * exporter is running.
 */
function areAllBrokersDown(liveness: Liveness | undefined): boolean {
  if (liveness === undefined || probeResponsesOf(liveness).size > 0) return false
  return [...liveness.targets.values()].some((state) => !state.up && !['tls', 'auth'].includes(state.failure.reason))
}

/** The znodes to read, with the largest responses last. `clusterId` returns the id that the brokers report. */
function kafkaNodes(chroot: string, counters: Counters, clusterId: () => string) {
  const prefix = chroot === '/' ? '' : chroot
  return {
    cluster: new WatchedNode({ path: clusterIdPath(prefix), isUrgent: true, read: readClusterId }),
    brokers: new WatchedNode({ path: `${prefix}/brokers/ids`, isUrgent: true, read: readRegistrations }),
    controller: new WatchedNode({ path: `${prefix}/controller`, isUrgent: true, read: readController }),
    controllerEpoch: new WatchedNode({
      path: `${prefix}/controller_epoch`,
      isUrgent: false,
      read: readControllerEpoch,
    }),
    // Not urgent, because it changes twice a second during a migration.
    migration: new WatchedNode({ path: `${prefix}/migration`, isUrgent: false, read: readMigration }),
    producerIds: new WatchedNode({
      path: `${prefix}/latest_producer_id_block`,
      isUrgent: false,
      read: readProducerIdCounter,
    }),
    // The ensemble's configuration is always outside Kafka's chroot.
    membership: new WatchedNode({ path: '/zookeeper/config', isUrgent: false, read: readMembership }),
    /** Read only if the configured chroot is wrong. */
    actualChroot: new WatchedNode({ path: '/', isUrgent: false, read: (ask) => findChroot(ask, clusterId()) }),
    deletions: childrenOf(`${prefix}/admin/delete_topics`, counters),
    topics: childrenOf(`${prefix}/brokers/topics`, counters),
  }
}

/**
 * Watches the children of a znode. The list may be very long and changes with every new topic, so a change does not
 * trigger an immediate poll.
 */
function childrenOf(path: string, counters: Counters): WatchedNode<ReadonlySet<string>> {
  const query = getChildren(path, true)
  const decode = (body: Reader): ReadonlySet<string> => timed(counters, () => new Set(query.decode(body)))
  return new WatchedNode({ path, isUrgent: false, read: (ask) => readWatched(ask, { ...query, decode }) })
}
