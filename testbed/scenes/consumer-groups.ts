/** Builds the fact of the source `groups` from a few words per group, for the tests of the status and its views. */
import type { Group, Groups } from '../../src/model/facts/groups.ts'
import { nextGroupUsages } from '../../src/engine/subjects/groups/history.ts'
import { readCommitHistory, writeCommitHistory } from '../../src/engine/subjects/groups/commit-history.ts'
import { pollMs } from '../../src/engine/subjects/groups/times.ts'
import type { GroupUsage } from '../../src/engine/subjects/groups/usage.ts'
import { layoutOf } from './facts.ts'
import type { TestStore } from './state.ts'

/** One partition of a group. The partitions of a topic are numbered in the order in which they are given. */
export interface OffsetSpec {
  /** Default: orders. */
  readonly topic?: string
  /** NaN: the leader did not respond. `none`: the group has committed no offset. */
  readonly lag: number | 'none'
  /** The age of the oldest unread record. Default: 1 s. Infinity: only transaction markers are left. */
  readonly ageMs?: number
  /** For how long the committed offset has not moved. Default: 0. */
  readonly unmovedMs?: number
  readonly lost?: number
  readonly leader?: number
}

export interface GroupSpec
  extends Partial<Group>, Partial<Pick<GroupUsage, 'advancedAt' | 'observedSince' | 'rebalances'>> {
  readonly id: string
  readonly offsets: readonly OffsetSpec[]
}

const endOffset = 10_000_000

/** By default a group has two members. */
export function groupsOf(specs: readonly GroupSpec[], nowMs: number, more: Partial<Groups> = {}): Groups {
  const sorted = specs.toSorted((a, b) => (a.id < b.id ? -1 : 1))
  const sizes = new Map<string, number>()
  const rows = sorted.flatMap(({ offsets }, group) => {
    const next = new Map<string, number>()
    return offsets.map(({ topic = 'orders', ...offset }) => {
      const partition = next.get(topic) ?? 0
      next.set(topic, partition + 1)
      sizes.set(topic, Math.max(sizes.get(topic) ?? 0, partition + 1))
      return { ...offset, topic, group, partition }
    })
  })
  const partitions = layoutOf(
    Object.fromEntries([...sizes].map(([topic, length]) => [topic, Array.from({ length }, () => ({}))])),
  )
  const firstRows = new Map(partitions.topics.map(({ name, first }) => [name, first]))
  const column = (value: (row: (typeof rows)[number]) => number): Float64Array => Float64Array.from(rows, value)
  const defaults = { type: 'classic', state: 'Stable', members: 2, coordinator: 1 } as const
  return {
    groups: sorted.map((group) => ({ ...defaults, ...group })),
    commits: {
      layout: {
        ids: sorted.map(({ id }) => id),
        partitions,
        groupOf: Int32Array.from(rows, ({ group }) => group),
        partitionOf: Int32Array.from(rows, ({ topic, partition }) => (firstRows.get(topic) ?? 0) + partition),
      },
      committed: column(({ lag }) => (lag === 'none' ? Number.NaN : endOffset - (lag || 0))),
      end: column(({ lag }) => (Number.isNaN(lag) ? Number.NaN : endOffset)),
      start: column(() => 0),
      lag: column(({ lag }) => (lag === 'none' ? Number.NaN : lag)),
      writtenAt: column(({ lag, ageMs = 1_000 }) => {
        if (lag === 'none' || Number.isNaN(lag)) return Number.NaN
        return lag <= 0 || ageMs === Infinity ? Infinity : nowMs - ageMs
      }),
      lost: column(({ lost = 0 }) => lost),
      answeredBy: Int32Array.from(rows, ({ leader = 1 }) => leader),
    },
    knownIds: sorted.map(({ id }) => id),
    deniedCount: 0,
    omitted: 0,
    ...more,
  }
}

/**
 * Gives the store a poll, and the commit history that the specs describe. By default a group has been watched for an
 * hour, commits in each poll, and has just done so.
 */
export function withGroups(store: TestStore, specs: readonly GroupSpec[], more: Partial<Groups> = {}): TestStore {
  const value = groupsOf(specs, store.now.mono, more)
  const { view, history } = store.state
  const fresh = nextGroupUsages(
    { ...history.groupUsages, byId: new Map() },
    { ...view, groups: { value, at: store.now } },
    true,
  ).byId
  const byId = new Map(history.groupUsages.byId)
  for (const spec of specs) {
    const use = fresh.get(spec.id)
    if (use !== undefined) byId.set(spec.id, withPast(use, byId.get(spec.id), spec))
  }
  store.store.restoreHistory({ groupUsages: { ...history.groupUsages, byId } })
  return store.receives('groups', value)
}

function withPast(fresh: GroupUsage, known: GroupUsage | undefined, spec: GroupSpec): GroupUsage {
  const { seenAt } = fresh
  const hourAgo = seenAt - 3_600_000
  const { advancedAt, observedSince = hourAgo, rebalances } = { advancedAt: seenAt, ...spec }
  const rhythm = advancedAt !== seenAt ? {} : { usualWaitMs: pollMs, intervalMs: pollMs }
  const topics = fresh.topics.map((use) => {
    const { pasts, firstRow, endRow, committed, partitions } = use
    const offsets = spec.offsets.filter(({ topic = 'orders' }) => topic === use.topic)
    for (const [i, { unmovedMs = 0, lost = 0 }] of offsets.entries()) {
      const past = Object.assign(readCommitHistory(pasts, firstRow + i), rhythm, {
        unmovedMs,
        isLost: lost > 1,
        mayLagBeProcessed: false,
      })
      writeCommitHistory(pasts, firstRow + i, past)
    }
    const earlier = known?.topics.find(({ topic }) => topic === use.topic)
    return { ...(earlier ?? use), pasts, firstRow, endRow, committed, partitions, observedSince }
  })
  const use = known ?? fresh
  return {
    ...use,
    seenAt,
    advancedAt,
    usedAt: use.usedAt ?? advancedAt,
    intervalMs: rhythm.intervalMs,
    observedSince,
    rebalances,
    topics,
  }
}
