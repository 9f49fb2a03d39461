/** Reads that go on between polls, so that one slow broker does not delay what the other brokers report. */

interface Read<Result> {
  readonly result: Promise<Result>
  isFinished: boolean
}

export class BackgroundReads<Result> {
  #reads = new Map<number, Read<Result>>()

  /**
   * Resolves with the results that have arrived since the last call, and starts a read for each broker in `reads` that
   * has none under way. The reads of other brokers are dropped, because the poll itself reads newer values from those
   * brokers.
   */
  next(reads: ReadonlyMap<number, () => Promise<Result>>): Promise<readonly Result[]> {
    const finished: Promise<Result>[] = []
    const next = new Map<number, Read<Result>>()
    for (const [broker, start] of reads) {
      const last = this.#reads.get(broker)
      if (last?.isFinished === true) finished.push(last.result)
      next.set(broker, last?.isFinished === false ? last : begin(start))
    }
    this.#reads = next
    return Promise.all(finished)
  }
}

function begin<Result>(start: () => Promise<Result>): Read<Result> {
  const read = { result: start(), isFinished: false }
  void Promise.allSettled([read.result]).then(() => (read.isFinished = true))
  return read
}
