/**
 * The canary's connection to one broker, which is a lane of the broker's gate. The gate limits the requests that could
 * block the broker's threads. Each record is sent once.
 */
import type { ApiVersions, Call } from '../../kafka/api.ts'
import type { ConnectionOptions } from '../../kafka/connection.ts'
import type { Gate } from '../../kafka/gate/gate.ts'
import { withheld, type Lane, type LaneRequest } from '../../kafka/gate/lane.ts'
import type { Gates } from '../../kafka/gate/gates.ts'
import type { Sender } from '../../kafka/gate/lane-connection.ts'
import { wallOf, type Clock, type Instant } from '../../../model/time/instant.ts'
import { failed, success, type Result } from '../../../model/helpers/result.ts'
import type { RequestCounters } from '../../net/network-failure.ts'
import type { AnsweringBroker } from '../answering-brokers.ts'
import { produceCall, type Produced, type ProduceRequest } from '../../kafka/produce.ts'

export interface CanaryConnectionSetup {
  readonly connection: ConnectionOptions
  readonly gates: Gates
  readonly counters: RequestCounters
  readonly clock: Clock
}

/**
 * The failure for a broker that keeps closing new connections. The canary connects only to brokers that respond to
 * probes. If such a broker closes one new connection, it may be shutting down. If it closes the next one too, it is
 * limiting the exporter's connections, which is no outage.
 */
const connectionLimit = failed('protocol', 'the broker closes new connections: check max.connections.per.ip')

export function canaryRecord({ wall }: Instant): ProduceRequest['record'] {
  const timestamp = Math.floor(wall)
  return { key: 'kafka-ha-exporter', value: new Date(timestamp).toISOString(), timestamp }
}

export class CanaryConnection {
  readonly #setup: CanaryConnectionSetup
  readonly #broker: AnsweringBroker
  readonly #sender: Sender
  #closedHandshakes = 0

  constructor(setup: CanaryConnectionSetup, broker: AnsweringBroker) {
    this.#setup = setup
    this.#broker = broker
    this.#sender = { options: setup.connection, counters: setup.counters, isClosed: false }
  }

  /** Whether an earlier request is unanswered, including one that was sent before a reload. */
  get isBusy(): boolean {
    return this.#lane.unanswered !== undefined
  }

  /** When the unanswered write was sent. Set only after its deadline. */
  get unansweredSince(): Instant | undefined {
    const request = this.#lane.overdue
    if (request?.api !== 'Produce') return undefined
    return { mono: request.since, wall: wallOf(request.since, this.#setup.clock()) }
  }

  get isReadOverdue(): boolean {
    return this.#lane.overdue?.api === 'Fetch'
  }

  /** See `UnansweredRequest.isConfirmed`. */
  get isConfirmed(): boolean {
    return this.#gate.isConfirmed(this.#lane)
  }

  /** Whether other requests to the broker are unanswered, so that the gate allows no write. */
  get isWithheld(): boolean {
    return this.#gate.refusal({ lane: 'canary', broker: this.#broker.id }) === withheld
  }

  get #gate(): Gate {
    return this.#setup.gates.of(this.#broker.address)
  }

  get #lane(): Lane {
    return this.#gate.lane('canary', this.#broker.id)
  }

  /**
   * Connects if necessary, so that the duration of a write never includes a handshake. Resolves with
   * `CanaryAttempt.pingMs`. Call this before each write, and not while `isBusy`.
   */
  async prepare(connectMs: number, pingMs: number): Promise<Result<number>> {
    const { connection } = this.#lane
    const opened = await connection.connect(this.#sender, connectMs)
    this.#closedHandshakes = !opened.ok && opened.failure.reason === 'closed' ? this.#closedHandshakes + 1 : 0
    if (!opened.ok) return this.#counted(this.#closedHandshakes > 1 ? connectionLimit : opened)
    const sentAt = this.#setup.clock().mono
    const pinged = await connection.ping(this.#sender, pingMs)
    return pinged.ok ? success(this.#setup.clock().mono - sentAt) : this.#counted(pinged)
  }

  write(request: ProduceRequest, deadlineMs: number): Promise<Result<Produced>> {
    return this.#request({
      api: 'Produce',
      call: (versions) => produceCall(versions, request),
      // If an unanswered write is repeated, send a new record. The first record may have been appended, and the check
      // for lost records (ledger.ts) identifies a record by its timestamp, so the two must differ.
      repeatCall: (versions) => produceCall(versions, { ...request, record: canaryRecord(this.#setup.clock()) }),
      deadlineMs,
    })
  }

  fetch<T>(call: (versions: ApiVersions) => Call<T> | undefined, deadlineMs: number): Promise<Result<T>> {
    return this.#request({ api: 'Fetch', call, deadlineMs })
  }

  async #request<T>(request: Omit<LaneRequest<T>, 'sender'>): Promise<Result<T>> {
    const route = { lane: 'canary', broker: this.#broker.id } as const
    return this.#counted(await this.#gate.request(route, { ...request, sender: this.#sender }))
  }

  /** Frees the lane of its unanswered write. Call this only with proof that the write has been appended. */
  release(): void {
    this.#lane.release()
  }

  close(): void {
    this.#sender.isClosed = true
  }

  #counted<T>(result: Result<T>): Result<T> {
    if (!result.ok && !this.#sender.isClosed) this.#setup.counters.failed(this.#broker.text, result.failure)
    return result
  }
}
