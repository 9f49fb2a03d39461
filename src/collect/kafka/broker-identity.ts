/**
 * Finds out which broker id is at the other end of a connection. No Kafka response identifies its sender, but a broker
 * answers DescribeConfigs only for its own id. That request needs neither ZooKeeper nor a controller, but it can wait
 * for a lock, so it goes through the broker's gate, which limits the requests that could block a thread.
 */
import { parseAddressText } from '../../model/helpers/address.ts'
import type { Result } from '../../model/helpers/result.ts'
import { unauthenticatedFrameLimit } from '../net/framer.ts'
import { errorCodes, type Call } from './api.ts'
import type { Connection } from './connection.ts'
import { describeConfigsCall, type DescribedResource } from './describe-configs.ts'
import { Gates } from './gate/gates.ts'
import type { Sender } from './gate/lane-connection.ts'
import type { PoolSetup } from './pool.ts'

/** Limits how many broker ids are tried, because a broker logs an error for every requested id other than its own. */
const maxIds = 50
/**
 * After a timeout, the address is not queried again for this long, because each timeout makes a connection unusable.
 */
const skipAfterTimeoutMs = 600_000

/** The search for the broker's id on one connection: the ids tried so far, and the result. */
interface Identification {
  readonly triedIds: Set<number>
  brokerId: number | undefined
  /**
   * True if further requests cannot reveal the broker's id, for example because the broker denies DescribeConfigs or
   * answers it for every id.
   */
  isHopeless: boolean
}

export class BrokerIdentity {
  readonly #identifications = new WeakMap<Connection, Identification>()
  /** Address -> the time (`performance.now`) until which the address is skipped after a timeout. */
  readonly #skippedUntil = new Map<string, number>()
  readonly #gates: Gates
  readonly #sender: Sender

  constructor({ connection, counters, gates = new Gates() }: PoolSetup) {
    this.#gates = gates
    this.#sender = { options: { ...connection, maxFrameBytes: unauthenticatedFrameLimit }, counters, isClosed: false }
  }

  /**
   * Returns the broker's id, or undefined if it is not among the candidates or cannot be determined.
   * `candidates` are groups of broker ids, the most likely group first. Each group costs one request.
   */
  async identify(
    connection: Connection,
    address: string,
    candidates: readonly (readonly number[])[],
    deadlineMs: number,
  ): Promise<number | undefined> {
    const now = performance.now()
    for (const [skipped, end] of this.#skippedUntil) if (end <= now) this.#skippedUntil.delete(skipped)
    const state = this.#identificationOf(connection)
    for (const group of candidates) {
      if (state.brokerId !== undefined || state.isHopeless || this.#skippedUntil.has(address)) break
      const ids = group.filter((id) => !state.triedIds.has(id)).slice(0, maxIds - state.triedIds.size)
      if (ids.length === 0) continue
      const call = describeConfigsCall(connection.versions, 'broker', ids.map(String), ['broker.id'])
      const response = call && (await this.#request(connection, address, call, deadlineMs))
      if (response?.ok === false && response.failure.isUnsent === true) break
      for (const id of ids) state.triedIds.add(id)
      if (response?.ok !== true) {
        state.isHopeless = true
        if (response?.failure.reason === 'hung') this.#skippedUntil.set(address, performance.now() + skipAfterTimeoutMs)
        break
      }
      identifyFrom(response.value, state)
    }
    return state.brokerId
  }

  async #request<T>(connection: Connection, address: string, call: Call<T>, deadlineMs: number): Promise<Result<T>> {
    const request = { sender: this.#sender, api: call.api, call: () => call, deadlineMs, connection }
    const gate = this.#gates.of(parseAddressText(address))
    const response = await gate.request({ lane: 'identity', subject: 'configs' }, request)
    // Close the connection after a failure, because the next probe would wait behind the unanswered request.
    if (!response.ok && response.failure.isUnsent !== true) connection.destroy()
    return response
  }

  #identificationOf(connection: Connection): Identification {
    return this.#identifications.getOrInsertComputed(connection, () => ({
      triedIds: new Set(),
      brokerId: undefined,
      isHopeless: false,
    }))
  }
}

function identifyFrom(resources: readonly DescribedResource[], state: Identification): void {
  const accepted = resources.filter((resource) => resource.errorCode === 0)
  if (accepted.length === 1) state.brokerId = Number(accepted[0]?.name)
  const isDenied = resources.some((resource) => resource.errorCode === errorCodes.clusterAuthorizationFailed)
  state.isHopeless = accepted.length > 1 || isDenied
}
