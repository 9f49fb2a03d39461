/** Real acks=all writes while a drill goes on: one record at a time to each partition, and how long each took. */
import { Witness, type Write } from '../clients/witness/witness.ts'
import type { Moment } from './scenario.ts'

const EVERY_MS = 100
/** Longer than any session timeout or ISR shrink, so that a stalled write is measured to its end. */
const WRITE_DEADLINE_MS = 60_000
/** A write that takes longer counts as stalled. A healthy acks=all write takes about 10 ms. */
export const STALLED_MS = 1000

/** Every write to one partition, oldest first; all times in ms of the drill's clock. */
export type Writes = readonly Write[]

function lasted({ from, to }: Write, now: number): number {
  return (to ?? now) - from
}

/** Partitions with a write that has been under way for longer than a second. */
export function stalledNow({ writes, at }: Moment): readonly string[] {
  return [...writes]
    .filter(([, all]) => all.some((write) => write.to === undefined && lasted(write, at) > STALLED_MS))
    .map(([key]) => key)
}

/** The periods in which a client could not write: the gaps of more than a second between two acknowledgements. */
export function stallsOf(writes: Writes, since: number, until: number): readonly { from: number; to: number }[] {
  const acknowledged = writes.flatMap(({ to, error }) => (to === undefined || error !== undefined ? [] : [to]))
  const times = [since, ...acknowledged.filter((to) => to > since && to < until), until]
  return times.map((to, i) => ({ from: times[i - 1] ?? to, to })).filter(({ from, to }) => to - from > STALLED_MS)
}

/**
 * How many acknowledged records are missing from a log that ends at `endOffset`. Each partition has only one producer.
 * So a record was truncated if a later write got the same or a lower offset, or if its offset is beyond the log's end.
 */
export function lostRecords(writes: Writes, endOffset: number): number {
  let lost = 0
  let next = endOffset
  for (const { offset } of writes.toReversed()) {
    if (offset === undefined) continue
    if (offset >= next) lost++
    else next = offset
  }
  return lost
}

/** The longest write to each partition, for the report. */
export function longest(writes: Moment['writes'], now: number): string {
  const each = [...writes].map(([partition, all]) => {
    const worst = Math.max(0, ...all.map((write) => lasted(write, now)))
    const failed = all.filter(({ error }) => error !== undefined).length
    return `${partition} ${all.length} writes, longest ${(worst / 1000).toFixed(2)} s${failed === 0 ? '' : `, ${failed} failed`}`
  })
  return each.join('; ')
}

/** `name` is `topic/partition`. */
function witnessOf(bootstrap: readonly string[], name: string, now: () => number): Witness {
  const slash = name.lastIndexOf('/')
  return new Witness({
    bootstrap: () => bootstrap,
    topic: name.slice(0, slash),
    partition: Number(name.slice(slash + 1)),
    everyMs: EVERY_MS,
    connectionTimeout: 1500,
    requestTimeout: WRITE_DEADLINE_MS,
    ackTimeoutMs: WRITE_DEADLINE_MS,
    retry: { initialRetryTime: 50, maxRetryTime: 300, retries: 100 },
    now,
    recordOf: () => 'drill',
  })
}

export class Writers {
  readonly #writers = new Map<string, Witness>()

  /** `topic/partition` -> its writes, kept after the writers have stopped. */
  get writes(): ReadonlyMap<string, Writes> {
    return new Map([...this.#writers].map(([partition, { writes }]) => [partition, writes]))
  }

  /** Resolves after the first write to each partition. */
  async start(bootstrap: readonly string[], partitions: readonly string[], now: () => number): Promise<void> {
    for (const partition of partitions) this.#writers.set(partition, witnessOf(bootstrap, partition, now))
    await Promise.all(
      [...this.#writers.values()].map(async (writer) => {
        await writer.connect()
        await writer.write()
        writer.start()
      }),
    )
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#writers.values()].map((writer) => writer.stop()))
  }
}
