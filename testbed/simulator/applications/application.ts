/**
 * A consuming application: one member that reads the simulated cluster, and commits to it. It knows what it has really
 * read. It is no part of the cluster, so a fork has none.
 */
import { createHash } from 'node:crypto'
import { addPartition, leaderState, stepMs, type Cluster, type Partition } from '../kafka/cluster.ts'
import { commit, exists, groupOf, isCoordinated, type Group } from '../kafka/groups.ts'
import { offsetAt } from '../kafka/records.ts'
import type { ApplicationSetup, ConsumerAction, ConsumerFault } from './story.ts'

export type Condition = ConsumerFault | 'working' | 'stopped' | 'crashed' | 'retired'

/** How fast the application reads, as a multiple of its traffic. Without traffic of its own, it reads at once. */
const speeds = { working: 20, slow: 0.3 }

/** Starts the applications of the story's setup. Each has been running before, so it has commits. */
export function applicationsOf(cluster: Cluster): readonly Application[] {
  return cluster.setup.applications?.map((setup) => new Application(cluster, setup)) ?? []
}

export class Application {
  readonly setup: ApplicationSetup
  /** All groups that it has had, the current one last. */
  readonly groups: Group[] = []
  group: Group
  condition: Condition = 'working'
  /** It has had no fault and no rewind so far. */
  isHealthy = true
  /** The partition that a fault keeps it from reading. */
  blocked: Partition | undefined
  unassignedTopic: string | undefined
  /** The records that were deleted before it had read them, and that it has passed by now. */
  skipped = 0
  /** How many records it skipped by starting after its offsets had expired. Undefined without such a start. */
  skippedAtStart: number | undefined
  /** When an operator set offsets that had expired to the log end. */
  resetAfterExpiryAt: number | undefined
  isTrafficPaused = false
  actedAt = 0
  readonly #cluster: Cluster
  /** The next offset to read. It has a fraction while a slow consumer works on a record. */
  readonly #positions = new Map<Partition, number>()
  /** It has started, but its coordinator has not returned the committed offsets yet. */
  #isStarting = false
  #known: { readonly all: readonly Partition[]; readonly own: readonly Partition[] } | undefined

  constructor(cluster: Cluster, setup: ApplicationSetup) {
    this.#cluster = cluster
    this.setup = setup
    this.group = this.#newGroup()
    for (const partition of this.partitions) {
      this.#positions.set(partition, Math.min(partition.highWatermark, this.#firstUndue(partition)))
      this.#commit(partition)
    }
    this.#join(this.partitions)
  }

  get partitions(): readonly Partition[] {
    const { partitions: all, now } = this.#cluster
    if (this.#known?.all === all) return this.#known.own
    const own = this.setup.topics.flatMap((name) => all.filter(({ topic }) => topic === name))
    // Date the records from before the story as if they had been written at 10 a second.
    for (const { log, highWatermark: end } of own) log.appends ??= [{ first: 0, end, from: now - 100 * end, to: now }]
    this.#known = { all, own }
    return own
  }

  get isRunning(): boolean {
    return !['stopped', 'crashed', 'retired'].includes(this.condition)
  }

  positionIn(partition: Partition): number {
    return Math.floor(this.#positions.get(partition) ?? 0)
  }

  /** Call after the cluster has passed `ms`. */
  step(ms = stepMs): void {
    this.#produce(ms)
    if (!this.isRunning) return
    const hasCoordinator = isCoordinated(this.#cluster, this.group.id)
    const assigned = this.partitions.filter(({ topic }) => topic !== this.unassignedTopic)
    if (hasCoordinator) this.#join(assigned)
    if (this.#isStarting || this.condition === 'hang-consumers' || this.condition === 'rebalance-endlessly') return
    const { commits, commitEvery, name } = this.setup
    for (const [index, partition] of assigned.entries()) {
      if (partition === this.blocked) continue
      if (leaderState(this.#cluster, partition) === 'working') this.#read(partition, ms)
      const phase = name.length + this.groups.length + (commits === 'each-partition' ? 47 * index : 0)
      if (!hasCoordinator || this.#timesDue(commitEvery, phase, ms) === 0) continue
      if (commits === undefined || this.positionIn(partition) !== this.group.commits.get(partition)?.offset)
        this.#commit(partition)
    }
  }

  perform(action: ConsumerAction): void {
    const { topics } = this.setup
    const first = this.partitions.filter(({ topic }) => topic === topics[0])
    const actions: Readonly<Record<ConsumerAction, () => unknown>> = {
      'hang-consumers': () => this.#break('hang-consumers'),
      'slow-consumers': () => this.#break('slow-consumers'),
      'rebalance-endlessly': () => this.#break('rebalance-endlessly'),
      'poison-record': () => this.#break('poison-record', first[0]),
      'add-partition': () => this.#break('add-partition', first[0] && addPartition(this.#cluster, first[0])),
      'crash-consumers': () => this.#exit('crashed'),
      'stop-consumers': () => this.#exit(this.setup.naming === 'tool' ? 'retired' : 'stopped'),
      'start-consumers': () => this.#start(),
      'repair-consumers': () => this.#repair(),
      'drop-topic': () => (this.unassignedTopic = topics[1]),
      'lose-topic': () => ([this.unassignedTopic, this.isHealthy] = [topics[0], false]),
      purge: () => first.forEach(({ log, highWatermark }) => (log.start = highWatermark)),
      'reset-to-earliest': () => this.#resetOffsets(true),
      'reset-to-latest': () => this.#resetOffsets(false),
      'delete-group': () => this.#deleteGroup(),
      'pause-traffic': () => (this.isTrafficPaused = true),
      'resume-traffic': () => (this.isTrafficPaused = false),
    }
    this.actedAt = this.#cluster.now
    actions[action]()
  }

  #exit(condition: 'crashed' | 'stopped' | 'retired'): void {
    const { group } = this
    if (condition === 'crashed') this.isHealthy = false
    else if (isCoordinated(this.#cluster, group.id)) for (const partition of this.partitions) this.#commit(partition)
    this.condition = condition
    group.state = 'Empty'
    group.assigned = []
    group.emptySince = this.#cluster.now
  }

  #start(): void {
    if (this.setup.naming !== undefined) this.group = this.#newGroup()
    this.#isStarting = true
    this.#repair()
  }

  #repair(): void {
    this.condition = 'working'
    this.blocked = undefined
  }

  /** Kafka refuses to delete a group whose consumers run, or that has expired. */
  #deleteGroup(): void {
    if (!exists(this.group) || this.isRunning) return
    this.condition = 'retired'
    this.group.commits.clear()
  }

  #break(condition: Condition, blocked?: Partition): void {
    this.condition = condition
    this.blocked = blocked
    this.isHealthy = false
  }

  #resetOffsets(toEarliest: boolean): void {
    this.isHealthy &&= !toEarliest
    if (!toEarliest && this.group.commits.size === 0) this.resetAfterExpiryAt = this.#cluster.now
    for (const partition of this.partitions) {
      const offset = toEarliest ? partition.log.start : partition.highWatermark
      this.group.commits.set(partition, { offset, stored: offset, at: this.#cluster.now })
      this.#positions.set(partition, offset)
    }
  }

  #newGroup(): Group {
    const { name, naming, type } = this.setup
    const hex = createHash('sha256').update(`${name} ${this.groups.length}`).digest('hex')
    const ids = {
      fixed: name,
      generated: hex.replace(/^(.{8})(.{4})(.{3})(.{3})(.{12}).*/, 'anonymous.$1-$2-4$3-a$4-$5'),
      tool: type === 'share' ? 'console-share-consumer' : `console-consumer-${parseInt(hex.slice(0, 4), 16)}`,
    }
    const group = groupOf(this.#cluster, ids[naming ?? 'fixed'], type)
    this.groups.push(group)
    return group
  }

  /** How often something that happens every `seconds` was due in the last `ms`. */
  #timesDue(seconds: number, phase: number, ms: number): number {
    const countAt = (time: number): number => Math.floor((time / 1_000 + phase) / seconds)
    return countAt(this.#cluster.now) - countAt(this.#cluster.now - ms)
  }

  #produce(ms: number): void {
    const { traffic } = this.setup
    if (traffic === undefined || this.isTrafficPaused) return
    for (const [index, partition] of this.partitions.entries())
      partition.unwritten += traffic.records * this.#timesDue(traffic.every, 17 * index, ms)
  }

  #join(assigned: readonly Partition[]): void {
    if (this.#isStarting) for (const partition of this.partitions) this.#resume(partition)
    this.#isStarting = false
    if (this.setup.type === 'assign') return
    // Between the rounds of an endless rebalance, the group is stable for a moment.
    const isRebalancing = this.condition === 'rebalance-endlessly' && this.#cluster.now % 23_000 > 2_000
    this.group.state = isRebalancing ? 'PreparingRebalance' : 'Stable'
    this.group.assigned = assigned
  }

  #resume(partition: Partition): void {
    const unreadFrom = Math.max(partition.log.start, this.positionIn(partition))
    const committed = this.group.commits.get(partition)
    this.#seek(partition, committed?.offset ?? -1)
    if (committed !== undefined || this.setup.naming !== undefined) return
    this.skippedAtStart = (this.skippedAtStart ?? 0) + Math.max(0, this.positionIn(partition) - unreadFrom)
  }

  /** An offset that is out of range falls back to auto.offset.reset. A share group goes on at the log's start. */
  #seek(partition: Partition, offset: number): number {
    const { log, highWatermark } = partition
    const fallback = this.setup.resetsToLatest === true && this.setup.type !== 'share' ? highWatermark : log.start
    const position = offset < log.start ? fallback : offset
    this.skipped += Math.max(0, log.start - this.positionIn(partition))
    this.#positions.set(partition, position)
    return position
  }

  #read(partition: Partition, ms: number): void {
    const { records = Infinity, every = 1 } = this.setup.traffic ?? {}
    const perSecond = records * (this.condition === 'slow-consumers' ? speeds.slow / every : speeds.working)
    const from = this.#seek(partition, this.#positions.get(partition) ?? 0)
    const readable = Math.max(from, Math.min(partition.highWatermark, this.#firstUndue(partition)))
    this.#positions.set(partition, Math.min(readable, from + (perSecond * ms) / 1_000))
  }

  /** The first offset whose record is still too young for this application. */
  #firstUndue({ log }: Partition): number {
    const { delay } = this.setup
    return delay === undefined ? Infinity : offsetAt(log, this.#cluster.now - 1_000 * delay + 1)
  }

  #commit(partition: Partition): void {
    commit(this.group, partition, this.positionIn(partition), this.#cluster.now)
  }
}
