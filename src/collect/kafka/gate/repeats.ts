/**
 * The repeats (further copies) of one unanswered request. Each repeat has its own connection, which stays open for a
 * late response.
 */
import { responseDeadlineMs } from '../../../model/facts/response-times.ts'
import type { Address } from '../../../model/helpers/address.ts'
import type { Clock } from '../../../model/time/instant.ts'
import type { Call } from '../api.ts'
import { Connection } from '../connection.ts'
import { outcomeOfClose, type Sender } from './lane-connection.ts'

const connectMs = 5_000
/**
 * The pause between attempts to send a repeat. It can be short, because an attempt that got no connection or was
 * refused has cost no thread.
 */
const attemptPauseMs = 5_000

export class RequestRepeats {
  readonly #address: Address
  readonly #clock: Clock
  readonly #sentAt = new Map<Connection, number>()
  #nextAttemptAt = -Infinity

  constructor(address: Address, clock: Clock) {
    this.#address = address
    this.#clock = clock
  }

  /** When each unanswered repeat was sent, in `mono` ms. */
  get times(): readonly number[] {
    return [...this.#sentAt.values()]
  }

  get hasResponseBegun(): boolean {
    return [...this.#sentAt.keys()].some(({ isReceiving }) => isReceiving)
  }

  /**
   * Sends one repeat on a new connection. `callIfDue` runs once the connection is open, because the broker may
   * meanwhile have responded or shown a symptom.
   */
  async send(
    { options, counters }: Sender,
    callIfDue: (connection: Connection) => Call<unknown> | undefined,
    probeMs: number,
  ): Promise<ReturnType<typeof outcomeOfClose> | undefined> {
    if (this.#clock().mono < this.#nextAttemptAt) return undefined
    this.#nextAttemptAt = Infinity
    const deadlineMs = responseDeadlineMs(connectMs, probeMs)
    const opened = await Connection.open(this.#address, options, { sent: (api) => counters.sent(api) }, deadlineMs)
    const sentAt = this.#clock().mono
    this.#nextAttemptAt = sentAt + attemptPauseMs
    if (!opened.ok) return undefined
    const connection = opened.value
    try {
      const call = callIfDue(connection)
      if (call === undefined) return undefined
      this.#sentAt.set(connection, sentAt)
      const response = await connection.send(call, Infinity)
      const outcome = response.ok ? 'answered' : outcomeOfClose(call.api, connection, this.#clock().mono - sentAt)
      if (outcome === 'refused') this.#sentAt.delete(connection)
      return outcome
    } finally {
      connection.destroy()
    }
  }

  forget(): void {
    for (const connection of this.#sentAt.keys()) connection.destroy()
    this.#sentAt.clear()
  }
}
