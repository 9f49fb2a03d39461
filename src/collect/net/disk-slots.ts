/**
 * Limits concurrent file operations. An operation on a hung disk occupies one of libuv's threads until the disk
 * responds, and DNS lookups and SCRAM need the same threads.
 */
export class DiskSlots {
  #free: number
  readonly #waiting: (() => void)[] = []
  readonly #within: DiskSlots | undefined

  /** If `within` is given, an operation needs a slot there too. */
  constructor(slots: number, within?: DiskSlots) {
    this.#free = slots
    this.#within = within
  }

  /**
   * The slot stays taken until `work` has settled. After a timeout, the caller must not queue the same work again.
   * `first` skips the queue, so that a short operation can meet its deadline on a slow disk.
   */
  async run<Result>(work: () => Promise<Result>, place: 'first' | 'last' = 'last'): Promise<Result> {
    if (this.#free > 0) this.#free--
    else await new Promise<void>((resolve) => this.#waiting[place === 'first' ? 'unshift' : 'push'](resolve))
    try {
      return await (this.#within === undefined ? work() : this.#within.run(work, place))
    } finally {
      this.#release()
    }
  }

  #release(): void {
    const next = this.#waiting.shift()
    if (next === undefined) this.#free++
    else next()
  }
}
