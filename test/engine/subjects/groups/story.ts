/** Plays polls of one consumer group through the store. A test changes the fields between polls. */
import { defaultGroupLimits, type GroupLimit } from '../../../../src/model/settings/group-limits.ts'
import type { Group } from '../../../../src/model/facts/groups.ts'
import { groupSection } from '../../../../src/outputs/state-file/groups-section.ts'
import { isWithinLimits, lagBreaches, dataLossBreaches } from '../../../../src/engine/questions/groups/breaches.ts'
import { verdictOnGroup } from '../../../../src/engine/questions/groups/states.ts'
import { configs, layoutOf, topology } from '../../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'

/** Each partition gets one record a second. `reads` is in records a second too. */
export const partition = (topic = 'orders', committed = 10_000) => ({
  topic,
  start: 0,
  end: 10_000,
  committed,
  reads: Infinity,
  /** No leader reports the partition's offsets. */
  isOffline: false,
})

export class Story {
  id = 'billing'
  exists = true
  /** The group's coordinator does not respond. */
  hidden = false
  group: Partial<Group> = {}
  /** Sorted by topic. */
  partitions = [partition(), partition()]
  /** The age of a record in seconds, by the partition's index. */
  ageOf = (index: number, offset: number): number => (this.partitions[index]?.end ?? 0) - offset
  /** The exporter's Fetch is withheld. */
  awaitsFetch = false
  /** The retention time of the topic `orders`. */
  retentionSeconds: number | undefined = undefined
  /** The topics that an ACL hides from the exporter. */
  #deniedTopics: readonly string[] | undefined
  #exporter
  readonly #entries: readonly GroupLimit[]

  constructor(...entries: Partial<GroupLimit>[]) {
    this.#entries = entries.map((entry, i) => ({ ...defaultGroupLimits.byDefault, entry: i + 1, ...entry }))
    this.#exporter = this.#start()
  }

  #start() {
    const store = new TestStore()
    const groupLimits = { ...defaultGroupLimits, entries: this.#entries }
    store.store.reconfigure({ bootstrapServers: [], brokerRetentionMs: 0, groupLimits })
    const section = groupSection(store.store, () => store.now)
    return { store, section }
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

  with(
    fields: Partial<
      Pick<Story, 'id' | 'exists' | 'hidden' | 'group' | 'partitions' | 'ageOf' | 'awaitsFetch' | 'retentionSeconds'>
    >,
  ): this {
    return Object.assign(this, fields)
  }

  deny(...topics: readonly string[]): this {
    this.#deniedTopics = topics
    return this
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

  /** Polls while no records arrive. */
  runQuietly(seconds: number, interval = 15): this {
    for (let passed = 0; passed < seconds; passed += interval) {
      this.#exporter.store.pass(1_000 * interval)
      this.#poll()
    }
    return this
  }

  #poll(): void {
    const { id } = this
    const { store } = this.#exporter
    const deniedTopics = this.#deniedTopics
    if (deniedTopics !== undefined) store.receives('topology', topology({ deniedTopics }))
    const partitions = this.partitions.filter(({ topic }) => !deniedTopics?.includes(topic))
    const { mono } = store.now
    const layout = layoutOf(
      Object.fromEntries(
        partitions.map(({ topic }) => [topic, partitions.filter((each) => each.topic === topic).map(() => ({}))]),
      ),
    )
    const isAssigned = (row: (typeof partitions)[number]): boolean =>
      this.group.assignment
        ?.get(row.topic)
        ?.includes(partitions.filter(({ topic }) => topic === row.topic).indexOf(row)) === true
    const rows = partitions.filter(
      (row) => this.exists && !this.hidden && (!Number.isNaN(row.committed) || isAssigned(row)),
    )
    const column = (value: (row: (typeof rows)[number]) => number, of = rows) => Float64Array.from(of, value)
    const fromLeader = (value: Parameters<typeof column>[0]) => column((row) => (row.isOffline ? NaN : value(row)))
    const knownIds = this.exists ? [id] : []
    const ids = this.hidden ? [] : knownIds
    const commits = {
      layout: {
        ids,
        partitions: layout,
        groupOf: new Int32Array(rows.length),
        partitionOf: Int32Array.from(rows, (row) => partitions.indexOf(row)),
      },
      committed: column(({ committed }) => committed),
      end: fromLeader(({ end }) => end),
      start: column(({ start }) => start),
      lag: fromLeader(({ end, committed }) => end - committed),
      lost: fromLeader(({ start, committed }) => Math.max(0, start - committed)),
      writtenAt: fromLeader((row) =>
        row.end === row.committed
          ? NaN
          : mono - 1_000 * this.ageOf(partitions.indexOf(row), Math.max(row.start, row.committed)),
      ),
      awaitsFetch: new Set(this.awaitsFetch ? rows.keys() : []),
      answeredBy: Int32Array.from(rows, ({ isOffline }) => (isOffline ? -1 : 0)),
    }
    const offsets = {
      layout,
      latest: column(({ end }) => end, partitions),
      earliest: column(({ start }) => start, partitions),
      observedAt: column(() => mono, partitions),
      answeredBy: new Int32Array(partitions.length),
    }
    const group: Group = { id, type: 'classic', state: 'Stable', members: 1, coordinator: 1, ...this.group }
    const groups = ids.map(() => group)
    if (this.retentionSeconds !== undefined) {
      const orders = {
        minInsyncReplicas: 1,
        uncleanElection: false,
        observedAt: Infinity,
        retentionMs: 1_000 * this.retentionSeconds,
      }
      store.receives('configs', configs({}, { topics: new Map([['orders', orders]]) }))
    }
    store.receives('offsets', offsets).receives('groups', { groups, commits, knownIds, deniedCount: 0, omitted: 0 })
  }

  /** The current time in `mono` ms. Use it during a poll, when `state` still has the time of the previous poll. */
  get nowMs(): number {
    return this.#exporter.store.now.mono
  }

  get state() {
    return this.#exporter.store.state
  }

  get verdict() {
    return verdictOnGroup(this.state, this.id)
  }

  /** The diagnosis, and whether a lag alert would start, would only keep firing, or would resolve. */
  get outcome(): string {
    const [breach] = lagBreaches(this.state)
    const withoutBreach = isWithinLimits(this.state, this.id) ? 'silent' : 'not known'
    const alert = breach === undefined ? withoutBreach : breach.begins ? 'alerts' : 'lasts'
    return `${this.verdict?.diagnosis.kind ?? 'deleted'}, ${alert}`
  }

  get loss() {
    return dataLossBreaches(this.state).find(({ begins }) => begins)?.diagnosis
  }
}

/** The diagnoses after each of these polls, without repetitions. */
export function changesOf(story: Story, polls: number, poll: () => unknown): readonly string[] {
  const kinds = Array.from({ length: polls }, () => {
    poll()
    return story.verdict?.diagnosis.kind ?? 'deleted'
  })
  return kinds.filter((kind, i) => kind !== kinds[i - 1])
}

/** A group that appears at the start of three partitions, each with 9,000 records of the last 2.5 hours. */
export function backfill(committed: number, story = new Story()): Story {
  const partitions = [1_000, committed, committed].map((offset) => ({
    ...partition('orders', offset),
    start: 1_000,
    reads: 0,
  }))
  const group = { assignment: new Map([['orders', [0, 1, 2]]]) }
  return story.with({ exists: false }).run(15).with({ exists: true, partitions, group })
}

/** One poll in which the consumer reads 20 records a second, from the first partition that has a backlog. */
export function readInTurn(story: Story): Story {
  const index = story.partitions.findIndex(({ end, committed }) => !(end - committed < 2_000 && committed > 10_000))
  const { committed = Number.NaN, start = 0 } = story.partitions[index] ?? {}
  return story
    .set({ reads: 0 })
    .set({ committed: committed || start, reads: 20 }, index)
    .run(15)
}

/** A group whose offsets have expired: its consumers stopped a week ago, at offset 10,060. */
export function expiredGroup(story = new Story()): Story {
  return story
    .run(60)
    .stop()
    .run(7 * 86_400, 86_400)
    .with({ exists: false })
    .run(15)
}
