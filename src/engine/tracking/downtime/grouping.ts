/**
 * Turns what is affected now into periods. Partitions that begin together and rest on the same failures share one
 * period, so an outage of 300,000 partitions has only a few. A period is split when some of its partitions recover, or
 * come to rest on other failures.
 */
import { listOf, type IntLists } from '../../../model/helpers/int-lists.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import { findRow, topicsByName, type Layout, type Topic } from '../../../model/facts/topology.ts'
import {
  keysPerSubject,
  subjectOf,
  type DowntimeKind,
  type DowntimePeriod,
  type Subject,
} from '../../records/downtime.ts'
import { indexesOf } from './queries.ts'

type Grounds = DowntimePeriod['restsOn']

/** The present state of each row of `layout`. Times are Unix ms. */
export interface Affected {
  readonly kind: DowntimeKind
  readonly layout: Layout
  readonly replicas?: IntLists | undefined
  readonly canaryTopic?: string | undefined
  /** When the row's fault began. NaN if it has none. */
  readonly since: (row: number) => number
  /** When the fault of a row that has just recovered ended. */
  readonly endedAt: (row: number) => number
  /** What the row's fault rests on. Returns `before` itself if that still holds, and one array for equal lists. */
  readonly restsOn: (row: number, before?: Grounds) => Grounds
  /** When the row's fault came to rest on something else. */
  readonly changedAt: (row: number, before: Grounds) => number
}

/** The record's subjects, and those that are added to them. */
export class Subjects {
  readonly #known: readonly Subject[]
  readonly #added: Subject[] = []
  readonly #addedIndexes = new Map<string, number>()

  constructor(known: readonly Subject[]) {
    this.#known = known
  }

  get all(): readonly Subject[] {
    return this.#added.length === 0 ? this.#known : this.#known.concat(this.#added)
  }

  at(index: number): Subject | undefined {
    return this.#known[index] ?? this.#added[index - this.#known.length]
  }

  indexOf(name: string, isInternal: boolean): number {
    const known = indexesOf(this.#known).get(name) ?? this.#addedIndexes.get(name)
    if (known !== undefined) return known
    const index = this.#known.length + this.#added.push({ name, isInternal }) - 1
    this.#addedIndexes.set(name, index)
    return index
  }
}

/** Calls `visit` with each key of the period and its row in `layout`. The row is -1 if the partition is gone. */
function forEachRow(
  { keys }: DowntimePeriod,
  layout: Layout,
  subjects: Subjects,
  visit: (key: number, row: number) => void,
): void {
  let [index, topic]: [number, Topic | undefined] = [-1, undefined]
  for (const key of keys) {
    if (subjectOf(key) !== index) {
      index = subjectOf(key)
      topic = topicsByName(layout).get(subjects.at(index)?.name ?? '')
    }
    visit(key, topic === undefined ? -1 : findRow(layout, topic, key - index * keysPerSubject))
  }
}

const userPartitionsOf = memoize(({ topics }: Layout, canaryTopic: string | undefined): number =>
  topics.reduce((sum, { name, internal, count }) => sum + (internal || name === canaryTopic ? 0 : count), 0),
)

interface Members {
  readonly keys: number[]
  readonly rows: number[]
}

const noMembers = (): Members => ({ keys: [], rows: [] })

function addTo(groups: Map<number, Members>, time: number, key: number, row: number): void {
  const members = groups.getOrInsertComputed(time, noMembers)
  members.keys.push(key)
  members.rows.push(row)
}

export interface Regrouping {
  readonly affected: Affected
  readonly subjects: Subjects
  /** The periods that lasted until the last gap in observation. */
  readonly beforeGap: readonly DowntimePeriod[]
  /** The start of a fault that is among those periods, and is seen again from `since` on. */
  readonly startAcrossGap: (since: number) => number
}

/**
 * Compares the `open` periods of one kind with what is affected now. Returns what replaces them: the periods that have
 * just ended, those that go on, and the new ones.
 */
export function regroup(
  open: readonly DowntimePeriod[],
  { affected, subjects, beforeGap, startAcrossGap }: Regrouping,
): readonly DowntimePeriod[] {
  const { kind, layout, replicas, canaryTopic, since } = affected
  const periodOf = ({ keys, rows }: Members, restsOn: Grounds, from: number, until: number): DowntimePeriod => {
    const brokers = new Set<number>()
    if (replicas !== undefined)
      for (const row of rows) if (row >= 0) for (const id of listOf(replicas, row)) brokers.add(id)
    return {
      kind,
      from,
      ...(until < Infinity && { until }),
      keys: Float64Array.from(keys).sort(),
      brokers: [...brokers],
      restsOn,
      ofUsers: keys.reduce((sum, key) => sum + Number(subjects.at(subjectOf(key))?.isInternal === false), 0),
      allOfUsers: userPartitionsOf(layout, canaryTopic),
    }
  }

  const periods: DowntimePeriod[] = []
  // For each row, the end of its last period. Infinity if that period goes on, and 0 if it had none.
  const recordedUntil = new Float64Array(layout.partition.length)
  for (const period of open) {
    const byEnd = new Map<number, Members>()
    forEachRow(period, layout, subjects, (key, row) => {
      const lasts = row >= 0 && !Number.isNaN(since(row))
      const isSame = lasts && affected.restsOn(row, period.restsOn) === period.restsOn
      const end = isSame
        ? Infinity
        : Math.max(period.from, lasts ? affected.changedAt(row, period.restsOn) : affected.endedAt(row))
      if (row >= 0) recordedUntil[row] = end
      addTo(byEnd, end, key, row)
    })
    for (const [end, members] of byEnd) {
      if (end === period.from) continue
      if (byEnd.size > 1) periods.push(periodOf(members, period.restsOn, period.from, end))
      else periods.push(end < Infinity ? { ...period, until: end } : period)
    }
  }

  const wasCut = new Uint8Array(beforeGap.length === 0 ? 0 : layout.partition.length)
  for (const period of beforeGap) forEachRow(period, layout, subjects, (_, row) => (wasCut[row] = 1))
  const begun = new Map<Grounds, Map<number, Members>>()
  for (const { name, internal, first, count } of layout.topics) {
    let index: number | undefined
    for (let row = first; row < first + count; row++) {
      const until = recordedUntil[row] ?? 0
      if (until === Infinity || Number.isNaN(since(row))) continue
      index ??= subjects.indexOf(name, internal || name === canaryTopic)
      const from = until > 0 ? until : wasCut[row] === 1 ? startAcrossGap(since(row)) : since(row)
      const byStart = begun.getOrInsertComputed(affected.restsOn(row), () => new Map())
      addTo(byStart, from, index * keysPerSubject + (layout.partition[row] ?? 0), row)
    }
  }
  for (const [restsOn, byStart] of begun)
    for (const [from, members] of byStart) periods.push(periodOf(members, restsOn, from, Infinity))
  return periods
}
