/**
 * Plays a story's producers, consumers and operator second by second, and knows what has really been read.
 *
 * The model is simpler than Kafka: polls are always 15 s apart, a failover hides the groups without delaying their
 * commits, and retention overtakes only consumers that have stopped.
 */
import { createHash } from 'node:crypto'
import { Group, Log } from './kafka.ts'
import { pollSeconds, topicOf, type Act, type Fault, type Story } from './story.ts'

/** Ages are in seconds, of the oldest record that the application has to read. They are 0 without such a record. */
export interface Truth {
  readonly groupId: string
  readonly condition: Fault | 'working' | 'stopped' | 'crashed' | 'retired'
  /** The application has had no fault and no rewind so far. */
  readonly isHealthy: boolean
  readonly unreadAge: number
  readonly uncommittedAge: number
  readonly unreadRecords: number
  readonly uncommittedRecords: number
  /** Kafka has removed the group, although no operator has deleted it. */
  readonly isExpired: boolean
  /** All records so far that were deleted before the application had read them. */
  readonly lost: number
  /** The records that are deleted ahead of the commits now, read or not. */
  readonly deletedAhead: number
  /**
   * The age of the unread records among `deletedAhead`. A single record does not count, because it looks like a
   * transaction marker.
   */
  readonly lostAge: number
  readonly unassignedTopic: string | undefined
  readonly hasCommits: boolean
  /** Whether a committed offset is before a record that is older than one minute plus one poll. */
  readonly hasOldCommit: boolean
  /** The application has started again after its offsets had expired. */
  readonly hasOutlivedOffsets: boolean
  /**
   * The records that the application skipped when it started after its offsets had expired, although they were still in
   * the log.
   */
  readonly skippedAtStart: number
}

/** The application has run for this long when the exporter starts. */
const pastSeconds = 400
/** Stands for log.retention.check.interval.ms and offsets.retention.check.interval.ms. */
const cleanupEvery = 37
/** How fast the application reads, as a multiple of the traffic. */
const speeds = { working: 20, slow: 0.3 }

export class World {
  now = -pastSeconds
  readonly logs: Log[]
  readonly groups: Group[] = []
  retentionSeconds = 7 * 86_400
  readonly story: Story
  #group: Group
  #condition: Truth['condition'] = 'working'
  #isHealthy = true
  /** The next offset to read. It has a fraction while a slow consumer works on a record. */
  readonly #positions = new Map<Log, number>()
  #skipped = 0
  #hasOutlivedOffsets = false
  #skippedAtStart = 0
  #blocked: Log | undefined
  #unassignedTopic: string | undefined
  #quietUntil = -Infinity

  constructor(story: Story) {
    this.story = story
    this.logs = story.partitions.flatMap((length, index) =>
      Array.from({ length }, (_, partition) => new Log(topicOf(story, index), partition)),
    )
    this.#group = this.#newGroup()
  }

  advanceTo(second: number): void {
    while (this.now < second) {
      this.now++
      for (const act of this.story.acts) if (act.at === this.now) this.#act(act)
      this.#produce()
      this.#consume()
      if (this.now % cleanupEvery === 0) this.#cleanUp()
    }
  }

  get truth(): Truth {
    const isDropped = ({ topic }: Log): boolean => topic === topicOf(this.story, 1) && topic === this.#unassignedTopic
    const owed = this.#condition === 'retired' ? [] : this.logs.filter((log) => !isDropped(log))
    const committed = (log: Log): number => this.#group.commits.get(log)?.offset ?? 0
    const read = (log: Log): number => this.#positionIn(log)
    const ageOf = (logs: readonly Log[], offset: (log: Log) => number): number =>
      Math.max(0, ...logs.map((log) => this.now - log.writtenAt(offset(log))))
    const deletedAfter = (offset: (log: Log) => number): number =>
      owed.reduce((sum, log) => sum + Math.max(0, log.start - offset(log)), 0)
    const overtaken = owed.filter((log) => log.start > read(log) + 1)
    return {
      groupId: this.#group.id,
      condition: this.#condition,
      isHealthy: this.#isHealthy,
      unreadAge: ageOf(owed, (log) => Math.max(log.start, read(log))),
      uncommittedAge: ageOf(owed, (log) => Math.max(log.start, committed(log))),
      unreadRecords: owed.reduce((sum, log) => sum + log.end - read(log), 0),
      uncommittedRecords: owed.reduce((sum, log) => sum + log.end - committed(log), 0),
      isExpired: this.#condition === 'crashed' && !this.#group.exists,
      lost: this.#skipped + deletedAfter(read),
      deletedAhead: deletedAfter(committed),
      lostAge: ageOf(overtaken, read),
      unassignedTopic: this.#unassignedTopic,
      hasOutlivedOffsets: this.#hasOutlivedOffsets,
      skippedAtStart: this.#skippedAtStart,
      hasCommits: this.#group.commits.size > 0,
      hasOldCommit: ageOf([...this.#group.commits.keys()], committed) > 60 + pollSeconds,
    }
  }

  #act(act: Act): void {
    switch (act.do) {
      case 'hang':
      case 'slow':
      case 'rebalance_loop':
        this.#break(act.do)
        return
      case 'poison':
        this.#break(act.do, this.logs[0])
        return
      case 'new_partition':
        this.logs.push(new Log(topicOf(this.story, 0), this.story.partitions[0] ?? 0))
        this.#break(act.do, this.logs.at(-1))
        return
      case 'crash':
        this.#group.leave(this.now)
        this.#break('crashed')
        return
      case 'stop':
        this.#stop()
        return
      case 'start':
        this.#start()
        return
      case 'repair':
        this.#repair()
        return
      case 'drop_topic':
      case 'lose_topic':
        this.#unassignedTopic = topicOf(this.story, act.do === 'drop_topic' ? 1 : 0)
        return
      case 'purge':
        for (const log of this.logs) if (log.topic === topicOf(this.story, 0)) log.start = log.end
        return
      case 'reset_to_earliest':
        this.#isHealthy = false
        this.#resetOffsets('start')
        return
      case 'reset_to_latest':
        this.#resetOffsets('end')
        return
      case 'delete_group':
        // Kafka refuses to delete a group that has expired.
        if (!this.#group.exists) return
        this.#condition = 'retired'
        this.#group.commits.clear()
        return
      case 'set_retention':
        this.retentionSeconds = act.seconds
        return
      case 'pause_traffic':
        this.#quietUntil = this.now + act.seconds
    }
  }

  #break(condition: Truth['condition'], blocked?: Log): void {
    this.#condition = condition
    this.#blocked = blocked
    this.#isHealthy = false
  }

  #repair(): void {
    this.#condition = 'working'
    this.#blocked = undefined
  }

  #stop(): void {
    for (const log of this.logs) this.#commit(log)
    this.#group.leave(this.now)
    this.#condition = this.story.application.naming === 'tool' ? 'retired' : 'stopped'
  }

  #start(): void {
    if (this.story.application.naming !== 'fixed') this.#group = this.#newGroup()
    for (const log of this.logs) {
      const unreadFrom = Math.max(log.start, this.#positionIn(log))
      const commit = this.#group.commits.get(log)
      this.#seek(log, commit?.offset ?? -1)
      if (commit !== undefined || this.story.application.naming !== 'fixed') continue
      this.#hasOutlivedOffsets = true
      this.#skippedAtStart += Math.max(0, this.#positionIn(log) - unreadFrom)
    }
    this.#repair()
  }

  /** An offset that is out of range falls back to auto.offset.reset. A share group goes on at the log's start. */
  #seek(log: Log, offset: number): void {
    const { type, autoOffsetReset } = this.story.application
    const fallback = type === 'share' || autoOffsetReset === 'earliest' ? log.start : log.end
    this.#skipped += Math.max(0, log.start - this.#positionIn(log))
    this.#positions.set(log, offset < log.start ? fallback : offset)
  }

  #resetOffsets(to: 'start' | 'end'): void {
    for (const log of this.logs) {
      this.#group.commits.set(log, { offset: log[to], stored: log[to], at: this.now })
      this.#positions.set(log, log[to])
    }
  }

  #newGroup(): Group {
    const { name, seed, application } = this.story
    const { naming, type } = application
    const hex = createHash('sha256').update(`${seed} ${this.now}`).digest('hex')
    const ids = {
      fixed: name,
      generated: hex.replace(/^(.{8})(.{4})(.{3})(.{3})(.{12}).*/, 'anonymous.$1-$2-4$3-a$4-$5'),
      tool: type === 'share' ? 'console-share-consumer' : `console-consumer-${Math.abs(seed)}`,
    }
    const group = new Group(ids[naming], type)
    this.groups.push(group)
    return group
  }

  #produce(): void {
    const { records, every } = this.story.traffic
    if (this.now < this.#quietUntil) return
    for (const [i, log] of this.logs.entries()) if ((this.now + 17 * i) % every === 0) log.append(records, this.now)
  }

  #consume(): void {
    const { application, traffic } = this.story
    const condition = this.#condition
    if (condition === 'stopped' || condition === 'crashed' || condition === 'retired') return
    const assigned = this.logs.filter(({ topic }) => topic !== this.#unassignedTopic)
    // Between the rounds of an endless rebalance, the group is stable for a moment.
    if (application.type !== 'assign') this.#group.join(assigned, condition === 'rebalance_loop' && this.now % 23 > 2)
    if (condition === 'hang' || condition === 'rebalance_loop') return
    const step = traffic.records * (condition === 'slow' ? speeds.slow / traffic.every : speeds.working)
    for (const log of assigned) {
      if (log === this.#blocked) continue
      this.#seek(log, this.#positions.get(log) ?? 0)
      this.#positions.set(log, Math.min(log.end, (this.#positions.get(log) ?? 0) + step))
      const shift = application.commits === 'each_partition' ? 47 * this.logs.indexOf(log) : 0
      if ((this.now + application.commitPhase + shift) % application.commitEvery === 0) this.#commit(log)
    }
  }

  #commit(log: Log): void {
    const { commits } = this.story.application
    const offset = this.#positionIn(log)
    const repeatsOffsets = commits === 'often' || commits === 'checkpoints'
    if (repeatsOffsets || offset !== this.#group.commits.get(log)?.offset) this.#group.commit(log, offset, this.now)
  }

  #positionIn(log: Log): number {
    return Math.floor(this.#positions.get(log) ?? 0)
  }

  #cleanUp(): void {
    for (const log of this.logs) log.deleteOlderThan(this.now - this.retentionSeconds)
    for (const group of this.groups) group.expireOffsets(this.now, 60 * this.story.offsetsRetentionMinutes)
  }
}
