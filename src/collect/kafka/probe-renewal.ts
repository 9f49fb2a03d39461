/** Replaces a probe's connection before its SASL session expires. It works in the background, so it delays no probe. */
import type { Failure, Result } from '../../model/helpers/result.ts'
import type { Clock } from '../../model/time/instant.ts'
import type { Backoff } from '../net/backoff.ts'
import type { Connection } from './connection.ts'

interface RenewalSetup {
  readonly clock: Clock
  readonly open: () => Promise<Result<Connection>>
  /** Shared with the prober's other authentications, because a broker's rate limit counts them all. */
  readonly backoff: Backoff
  readonly failed: (failure: Failure) => void
}

export class ProbeRenewal {
  readonly #setup: RenewalSetup
  #replacement: Connection | undefined
  #isOpening = false
  #isClosed = false

  constructor(setup: RenewalSetup) {
    this.#setup = setup
  }

  /** Opens a replacement, unless one is under way. A failure says nothing about the broker's state. */
  async start(): Promise<void> {
    const { clock, open, backoff, failed } = this.#setup
    if (this.#isOpening || this.#replacement !== undefined || backoff.isWaiting(clock().mono)) return
    this.#isOpening = true
    const opened = await open()
    this.#isOpening = false
    if (!opened.ok) {
      backoff.failed(clock().mono)
      if (!this.#isClosed) failed(opened.failure)
    } else if (this.#isClosed) {
      opened.value.destroy()
    } else {
      backoff.reset()
      this.#replacement = opened.value
    }
  }

  /** Hands over the replacement, if it has authenticated and still works. */
  take(): Connection | undefined {
    const replacement = this.#replacement
    this.#replacement = undefined
    if (replacement?.working === true) return replacement
    replacement?.destroy()
    return undefined
  }

  close(): void {
    this.#isClosed = true
    this.#replacement?.destroy()
  }
}
