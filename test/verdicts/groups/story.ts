/** Plays polls of one consumer group through the source's memory and the store. A test changes the fields between polls. */
import { defaultLimits, type GroupLimit } from '../../../src/model/group-limits.ts'
import type { Commits, Group } from '../../../src/model/groups.ts'
import { mapCommitRows, nextMoves, nextProgress, type Progress } from '../../../src/sources/groups/progress.ts'
import { Skips } from '../../../src/sources/groups/skips.ts'
import { groupSection } from '../../../src/state/groups-section.ts'
import { isWithinLimits, lagBreaches, lossBreaches } from '../../../src/verdicts/groups/breaches.ts'
import { verdictOnGroup } from '../../../src/verdicts/groups/states.ts'
import { layoutOf } from '../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

/** Each partition gets one record a second. `reads` is in records a second too. */
export const partition = (topic = 'orders', committed = 10_000) => ({
  topic,
  start: 0,
  end: 10_000,
  committed,
  reads: Infinity,
})

export class Story {
  id = 'billing'
  exists = true
  group: Partial<Group> = {}
  /** Sorted by topic. */
  partitions = [partition(), partition()]
  #exporter
  readonly #entries: readonly GroupLimit[]

  constructor(...entries: Partial<GroupLimit>[]) {
    this.#entries = entries.map((entry, i) => ({ ...defaultLimits.byDefault, entry: i + 1, ...entry }))
    this.#exporter = this.#start()
  }

  #start() {
    const store = new TestStore()
    const groupLimits = { ...defaultLimits, entries: this.#entries }
    store.store.reconfigure({ bootstrapServers: [], brokerRetentionMs: 0, groupLimits })
    const progress: ReadonlyMap<string, Progress> = new Map()
    const section = groupSection(store.store, () => store.now)
    return { store, section, progress, skips: new Skips(), last: undefined as Commits | undefined }
  }

  restart(withStateFile: boolean): this {
    const { section, store } = this.#exporter
    const groups: unknown = JSON.parse(
      JSON.stringify([...(section.write()?.parts['groups'] as Iterable<unknown>), { id: 7 }]),
    )
    this.#exporter = this.#start()
    this.#exporter.store.setClock(store.now.wall - this.#exporter.store.now.wall)
    if (withStateFile) this.#exporter.section.read({ groups }, store.now.wall)
    return this
  }

  /** Changes the partitions with these indexes, or all of them. */
  set(change: Partial<ReturnType<typeof partition>>, ...indexes: readonly number[]): this {
    for (const [i, each] of this.partitions.entries())
      if (indexes.length === 0 || indexes.includes(i)) Object.assign(each, change)
    return this
  }

  with(fields: Partial<Pick<Story, 'id' | 'exists' | 'group' | 'partitions'>>): this {
    return Object.assign(this, fields)
  }

  stop(): this {
    return this.with({ group: { members: 0, state: 'Empty' } }).set({ reads: 0 })
  }

  resume(): this {
    return this.with({ group: {} }).set({ reads: Infinity })
  }

  run(seconds: number, interval = 15): this {
    for (let passed = 0; passed < seconds; passed += interval) {
      for (const each of this.partitions) {
        each.end += interval
        each.committed = Math.min(each.end, each.committed + Math.round(each.reads * interval))
      }
      this.#exporter.store.pass(1_000 * interval)
      this.#poll()
    }
    return this
  }

  #poll(): void {
    const { id, partitions } = this
    const exporter = this.#exporter
    const { store, last } = exporter
    const { mono } = store.now
    const layout = layoutOf(
      Object.fromEntries(
        partitions.map(({ topic }) => [topic, partitions.filter((each) => each.topic === topic).map(() => ({}))]),
      ),
    )
    const rows = partitions.filter(({ committed }) => this.exists && !Number.isNaN(committed))
    const column = (value: (row: (typeof rows)[number]) => number, of = rows) => Float64Array.from(of, value)
    const ids = this.exists ? [id] : []
    const polled = {
      layout: {
        ids,
        partitions: layout,
        groupOf: new Int32Array(rows.length),
        partitionOf: Int32Array.from(rows, (row) => partitions.indexOf(row)),
      },
      committed: column(({ committed }) => committed),
      end: column(({ end }) => end),
      start: column(({ start }) => start),
      lag: column(({ end, committed }) => end - committed),
      lost: column(({ start, committed }) => Math.max(0, start - committed)),
      writtenAt: column(({ start, end, committed }) =>
        end === committed ? NaN : mono - 1_000 * (end - Math.max(start, committed)),
      ),
      answeredBy: new Int32Array(rows.length),
    }
    const offsets = {
      layout,
      latest: column(({ end }) => end, partitions),
      earliest: column(({ start }) => start, partitions),
      observedAt: column(() => mono, partitions),
      answeredBy: new Int32Array(partitions.length),
    }
    const earlier = mapCommitRows(last?.layout, polled.layout)
    const commits = { ...polled, ...nextMoves(last, polled, earlier, mono) }
    const group: Group = { id, type: 'classic', state: 'Stable', members: 1, coordinator: 1, ...this.group }
    const sums = Float64Array.of(commits.committed.reduce((sum, offset) => sum + offset, 0))
    exporter.progress = nextProgress(
      exporter.progress,
      ids.map(() => ({ group, response: {} as never, index: 0 })),
      sums,
      mono,
    )
    exporter.last = commits
    const skips = exporter.skips.find(last, commits, earlier, offsets, mono)
    const groups = ids.map(() => ({ ...group, ...exporter.progress.get(id) }))
    store
      .receives('offsets', offsets)
      .receives('groups', { groups, commits, skips, knownIds: ids, deniedCount: 0, omitted: 0 })
  }

  get state() {
    return this.#exporter.store.state
  }

  get verdict() {
    return verdictOnGroup(this.state, this.id)
  }

  /** The diagnosis, and whether an alert for the lag begins, only lasts, or is over. */
  get outcome(): string {
    const [breach] = lagBreaches(this.state)
    const withoutBreach = isWithinLimits(this.state, this.id) ? 'silent' : 'not known'
    const alert = breach === undefined ? withoutBreach : breach.begins ? 'alerts' : 'lasts'
    return `${this.verdict?.diagnosis.kind ?? 'deleted'}, ${alert}`
  }

  get loss() {
    return lossBreaches(this.state).find(({ begins }) => begins)?.diagnosis
  }
}
