/** Builds offsets in which high watermarks are behind the leaders' log end offsets. */
import type { Offsets, Topology } from '../../src/model/facts/topology.ts'
import { offsets } from '../../testbed/scenes/facts.ts'
import type { TestStore } from '../../testbed/scenes/state.ts'

/** What a leader reported in one poll. */
export interface Look {
  readonly logEnd: number
  readonly highWatermark: number
  /** The high watermark at the second look. Default: unchanged. */
  readonly then?: number
}

/** The offsets of a poll that begins at `mono` and takes a second. Rows without a look are healthy. */
export function offsetsWith(topology: Topology, mono: number, looks: Readonly<Record<number, Look>>): Offsets {
  const fact = offsets(topology, mono)
  const { commits } = fact
  if (commits === undefined) throw new Error('offsets without commits')
  for (const [key, { logEnd, highWatermark, then = highWatermark }] of Object.entries(looks)) {
    const row = Number(key)
    fact.latest[row] = highWatermark
    commits.logEnd[row] = logEnd
    commits.highWatermark[row] = then
    commits.requestedAt[row] = mono + 1_000
  }
  return fact
}

/** Plays three polls of a second each, after which `rows` are stalled with 50 uncommitted records each. */
export function stallOffsets(store: TestStore, topology: Topology, rows: readonly number[]): TestStore {
  const looks = Object.fromEntries(rows.map((row) => [row, { logEnd: 150 + row, highWatermark: 100 + row }]))
  const known = store.state.history.topology ?? topology
  for (let poll = 0; poll < 3; poll++) store.receives('offsets', offsetsWith(known, store.now.mono, looks), 1_000)
  return store
}
