/** The model's ZooKeeper servers on their client ports: connections, and the sessions of brokers and exporters. */
import { Framer } from '../../../../src/collect/net/framer.ts'
import { exporterSessionTimeoutMs } from '../../../../src/model/facts/sessions.ts'
import { ClientConnection, parseConnect, parseRequest } from '../../../fake-zookeeper/connection.ts'
import { FakeEnsemble } from '../../../fake-zookeeper/ensemble.ts'
import { isAlive, type Cluster } from '../../kafka/cluster.ts'
import type { Accept, Peer } from '../network.ts'
import { isWord, tickMs, wordResponse, type ListedSession } from './words.ts'
import { sessionIdOf, Znodes } from './znodes.ts'

/** A server closes a connection without a session after one to two of these intervals. */
const sessionlessMs = 10_000

interface Client {
  readonly voterId: number
  readonly peer: Peer
  readonly connection: ClientConnection
  /** When the server closes the connection, unless it has a session by then. */
  readonly idleUntil: number
}

/** ZooKeeper expires sessions and connections in batches, at the next multiple of an interval. */
function roundedUp(ms: number, intervalMs: number): number {
  return (Math.floor(ms / intervalMs) + 1) * intervalMs
}

export class ZookeeperServers {
  readonly #cluster: Cluster
  readonly #ensemble = new FakeEnsemble()
  readonly #znodes: Znodes
  readonly #clients = new Set<Client>()
  /** The id of an exporter's session -> when it expires. The brokers' sessions are in the model. */
  readonly #expiries = new Map<bigint, number>()
  /** Broker id -> the server to which the broker is connected. */
  readonly #serverOfBroker = new Map<number, number>()
  /** Voter id -> the packets that the server has received since its start. */
  readonly #packets = new Map<number, number>()
  /** The epoch in which the servers serve. Undefined while they have no leader. */
  #epoch: number | undefined

  constructor(cluster: Cluster) {
    this.#cluster = cluster
    this.#ensemble.timeoutMs = exporterSessionTimeoutMs
    this.#ensemble.zxid = 0n
    this.#znodes = new Znodes(cluster, this.#ensemble)
    this.update()
  }

  accept(voterId: number): Accept {
    return (peer) => {
      const connection = new ClientConnection(this.#ensemble, peer)
      const idleUntil = roundedUp(this.#cluster.now + sessionlessMs, sessionlessMs)
      const client = { voterId, peer, connection, idleUntil }
      const framer = new Framer('a client')
      let isFirst = true
      this.#clients.add(client)
      return {
        onData: (bytes) => {
          this.#packets.set(voterId, (this.#packets.get(voterId) ?? 0) + 1)
          const word = isFirst ? bytes.toString('latin1', 0, 4) : ''
          isFirst = false
          const frames = isWord(word) ? undefined : framer.push(bytes)
          if (frames === undefined) this.#answerWord(client, word)
          else if (!frames.ok || this.#epoch === undefined) this.#close(client)
          else for (const frame of frames.value) this.#answerFrame(client, frame)
        },
        onClose: () => this.#forget(client),
      }
    }
  }

  /** Call after each step of the model. */
  update(): void {
    const { quorumLeader, quorumEpoch, voters, now } = this.#cluster
    const epoch = quorumLeader === undefined ? undefined : quorumEpoch
    if (epoch !== this.#epoch) this.#changeEpoch(epoch)
    for (const { id, isUp } of voters) if (!isUp) this.#packets.delete(id)
    if (epoch !== undefined) {
      this.#expireSessions()
      this.#connectBrokers()
      this.#znodes.update()
    }
    for (const client of this.#clients) {
      const { session } = client.connection
      if (session === 0n ? now >= client.idleUntil : !this.#expiries.has(session)) this.#close(client)
    }
  }

  /** Servers that lose their leader close all connections. A new leader gives every session a full timeout. */
  #changeEpoch(epoch: number | undefined): void {
    if (this.#epoch !== undefined) for (const client of this.#clients) this.#close(client)
    this.#serverOfBroker.clear()
    this.#epoch = epoch
    if (epoch === undefined) return
    if (this.#cluster.voters.length > 1) this.#ensemble.zxid = BigInt(epoch) << 32n
    for (const session of this.#expiries.keys()) this.#touch(session)
  }

  #expireSessions(): void {
    const { sessions } = this.#ensemble
    for (const [session, expiresAt] of this.#expiries) {
      if (this.#cluster.now < expiresAt && sessions.has(session)) continue
      sessions.delete(session)
      this.#expiries.delete(session)
    }
  }

  /** A broker stays with its server while both run. A paused broker keeps its connection, but opens no new one. */
  #connectBrokers(): void {
    const serving = this.#cluster.voters.filter(({ isUp }) => isUp).map(({ id }) => id)
    for (const broker of this.#cluster.brokers) {
      const current = serving.find((id) => id === this.#serverOfBroker.get(broker.id))
      const kept = broker.process === 'paused' ? current : undefined
      const server = isAlive(broker) ? (current ?? serving[broker.id % serving.length]) : kept
      if (server === undefined || broker.session === undefined) this.#serverOfBroker.delete(broker.id)
      else this.#serverOfBroker.set(broker.id, server)
    }
  }

  #answerWord(client: Client, word: string): void {
    const { voterId, peer } = client
    const packetsReceived = this.#packets.get(voterId) ?? 0
    const server = { cluster: this.#cluster, ensemble: this.#ensemble, voterId, packetsReceived }
    peer.write(Buffer.from(wordResponse(word, { ...server, sessions: this.#sessions() })))
    this.#close(client)
  }

  #answerFrame(client: Client, frame: Buffer): void {
    const { connection } = client
    if (!this.#clients.has(client)) return
    if (connection.session === 0n) connection.connect(parseConnect(frame))
    else connection.answer(parseRequest(frame))
    if (!this.#ensemble.sessions.has(connection.session)) return
    this.#touch(connection.session)
    // A session that moves to another connection loses its old one.
    for (const other of this.#clients)
      if (other !== client && other.connection.session === connection.session) this.#close(other)
  }

  #touch(session: bigint): void {
    this.#expiries.set(session, roundedUp(this.#cluster.now + this.#ensemble.timeoutMs, tickMs))
  }

  #sessions(): readonly ListedSession[] {
    const { brokers, timeouts } = this.#cluster
    const ofBrokers = brokers.flatMap(({ id, session }) => {
      if (session === undefined) return []
      const { number, expiresAt } = session
      return {
        id: sessionIdOf(number),
        timeoutMs: timeouts.sessionMs,
        expiresAt,
        voterId: this.#serverOfBroker.get(id),
      }
    })
    const ofExporters = [...this.#expiries].map(([id, expiresAt]) => {
      const client = this.#clients.values().find(({ connection }) => connection.session === id)
      return { id, timeoutMs: this.#ensemble.timeoutMs, expiresAt, voterId: client?.voterId }
    })
    return [...ofBrokers, ...ofExporters]
  }

  #close(client: Client): void {
    this.#forget(client)
    if (client.peer.isOpen) client.peer.end()
  }

  #forget(client: Client): void {
    this.#clients.delete(client)
    client.connection.dropWatches()
  }
}
