/** Measures state files, and separately the histories in them that take hours or days to fill. */
import { readFileSync } from 'node:fs'

export interface HistorySize {
  readonly bytes: number
  readonly entries: number
  /** The number of entries in the longest list: of one cluster, or for segments of one timeline row. */
  readonly longest: number
}

export interface StateSizes {
  readonly bytes: number
  /** The incidents. Their bytes include the open ones, which come and go. */
  readonly incidents: HistorySize
  readonly failovers: HistorySize
  /** The segments of the last day's timeline. */
  readonly segments: HistorySize
  /** The topics with a figure for their availability, deleted ones included. */
  readonly topics: HistorySize
}

interface Saved {
  readonly incidents?: readonly unknown[]
  readonly failovers?: { readonly records: readonly unknown[] }
  readonly incidentProgress?: readonly {
    readonly draft?: unknown
    readonly lanes: readonly { readonly segments: readonly unknown[] }[]
  }[]
  readonly availability?: readonly { readonly names?: readonly string[] }[]
}

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0)

export function stateSizesOf(paths: readonly string[]): StateSizes {
  const contents = paths.map((path) => readFileSync(path))
  const files = contents.map((content) => JSON.parse(content.toString()) as Saved)
  const lanes = files.flatMap(({ incidentProgress }) => incidentProgress?.[0]?.lanes ?? [])
  const topicRows = files.map(({ availability = [] }) => availability.slice(1))
  const finished = sizeOf(files.map(({ incidents = [] }) => incidents))
  const open = sizeOf(files.map(({ incidentProgress = [] }) => incidentProgress.flatMap(({ draft }) => draft ?? [])))
  return {
    bytes: sum(contents.map(({ length }) => length)),
    incidents: { ...finished, bytes: finished.bytes + open.bytes },
    failovers: sizeOf(files.map(({ failovers }) => failovers?.records ?? [])),
    segments: sizeOf(lanes.map(({ segments }) => segments)),
    topics: sizeOf(topicRows, ({ names = [] }) => names.length),
  }
}

function sizeOf<Row>(lists: readonly (readonly Row[])[], entriesOf: (row: Row) => number = () => 1): HistorySize {
  const lengths = lists.map((rows) => sum(rows.map(entriesOf)))
  return { bytes: Buffer.byteLength(JSON.stringify(lists)), entries: sum(lengths), longest: Math.max(0, ...lengths) }
}
