/**
 * Tracks partition leaders and ISRs through the logs, and finds the periods in which partitions were offline
 * (leaderless).
 */
import type { TimedEvent } from '../parsed-logs.ts'
import type { ProcessResolver } from './processes.ts'
import type { LeaderlessTime } from './types.ts'

/** A partition got a new leader. */
export interface LoggedLeaderChange {
  readonly at: number
  readonly partition: string
  /** The previous leader. Undefined if the logs do not go back that far. */
  readonly before: number | undefined
  readonly leader: number
  readonly event: TimedEvent
}

/** Brokers left or joined a partition's ISR. */
export interface LoggedIsrChange {
  readonly at: number
  readonly partition: string
  readonly left: readonly number[]
  readonly joined: readonly number[]
  /** When the first of the joining brokers had left the ISR. Undefined if no line shows that. */
  readonly outSince: number | undefined
  readonly event: TimedEvent
}

/**
 * A partition's leader and ISR, starting at one log line. Each of the two fields is undefined until a line has shown
 * it.
 */
export interface PartitionState {
  readonly at: number
  readonly leader: number | undefined
  readonly isr: readonly number[] | undefined
  readonly event: TimedEvent
}

export interface LoggedLeadership {
  readonly leaders: readonly LoggedLeaderChange[]
  readonly isrs: readonly LoggedIsrChange[]
  readonly leaderless: readonly LeaderlessTime[]
  /**
   * The states of each partition, in time order. A deleted partition ends with a state that has neither leader nor ISR.
   */
  readonly states: ReadonlyMap<string, readonly PartitionState[]>
}

export const topicOf = (partition: string): string => partition.replace(/-\d+$/, '')

const noLeader = -1
/** If a partition is deleted within this time of losing its leader, the deletion is taken to be the cause. */
const deletionMs = 60_000

/**
 * Collects the leader and ISR changes. The controller and the brokers all log the same change, so only the earliest
 * line about each change is used.
 */
export function leadershipIn(events: readonly TimedEvent[], processes: ProcessResolver): LoggedLeadership {
  const leaders = new LeaderTracker()
  const isrs = new IsrTracker()
  const states = new Map<string, PartitionState[]>()
  const unconfirmed = unconfirmedShrinksIn(events)
  for (const event of events) {
    if (unconfirmed.has(event)) continue
    const { partition, peer } = event.fields
    if (event.event === 'kafka_partition_deleted') leaders.deleted(event)
    if (dropEvents.has(event.event) && peer !== undefined) isrs.dropped(peer, event.at)
    if (partition === undefined || leaders.isOutdated(partition, event)) continue
    leaders.add(partition, event)
    isrs.add(partition, event)
    const ofPartition = states.get(partition) ?? []
    const state = stateAfter(event, ofPartition.at(-1), processes)
    if (state === undefined) continue
    ofPartition.push(state)
    states.set(partition, ofPartition)
  }
  return { leaders: leaders.changes, isrs: isrs.changes, leaderless: leaders.finish(), states }
}

/**
 * Finds the "Shrinking ISR" lines that are not known to have taken effect. A leader logs this line before it asks
 * ZooKeeper or the controller, and a leader that was replaced or is cut off asks in vain to remove its healthy
 * followers. So a shrink counts only if the leader's next line about that ISR no longer lists the removed followers.
 */
function unconfirmedShrinksIn(events: readonly TimedEvent[]): ReadonlySet<TimedEvent> {
  const unconfirmed = new Set<TimedEvent>()
  const nextIsrs = new Map<string, readonly number[]>()
  for (const event of events.toReversed()) {
    const { self, partition, isr, isrBefore } = event.fields
    if (isr === undefined) continue
    const key = `${self ?? event.file} ${partition ?? ''}`
    const isConfirmed = nextIsrs.get(key)?.every((id) => isr.includes(id)) === true
    if (event.event === 'kafka_isr_shrink' && !isConfirmed) unconfirmed.add(event)
    nextIsrs.set(key, isrBefore ?? isr)
  }
  return unconfirmed
}

/** The partition's state after this line. Undefined if the line says nothing about the leader or the ISR. */
function stateAfter(
  event: TimedEvent,
  before: PartitionState | undefined,
  processes: ProcessResolver,
): PartitionState | undefined {
  const { at, fields } = event
  if (event.event === 'kafka_partition_deleted') {
    // Treat the partition as deleted only if its leader logged the deletion, or if it had no leader. A reassignment
    // also deletes replicas, but never the leader's.
    const isGone = before !== undefined && (before.leader === undefined || processes.writerOf(event) === before.leader)
    return isGone ? { at, leader: undefined, isr: undefined, event } : undefined
  }
  const isr = isrEvents.has(event.event) ? fields.isr : undefined
  const leader = isIsrUpdate(event) ? fields.self : (announcedLeader(event) ?? leaderAfterRemoval(event))
  if (leader === undefined && isr === undefined && !isLeaderless(event)) return undefined
  // A follower's line has no ISR, so keep the previous ISR, but without the former leader. A replaced leader has
  // usually left the ISR, and nothing shows that this one has stayed.
  const formerLeader = leader === undefined || leader === before?.leader ? undefined : before?.leader
  const knownIsr = isr ?? before?.isr?.filter((id) => id !== formerLeader)
  return { at, leader: isLeaderless(event) ? undefined : (leader ?? before?.leader), isr: knownIsr, event }
}

const leaderAfterRemoval = ({ event, fields }: TimedEvent): number | undefined =>
  event === 'kafka_replica_removed_from_isr' ? fields.leader : undefined

/** Whether the line is a leader's report of its changed ISR. */
const isIsrUpdate = ({ event }: TimedEvent): boolean =>
  event === 'kafka_leader_continues' || (event.startsWith('kafka_isr_') && isrEvents.has(event))

/** The leader that a line announces, if any. */
function announcedLeader({ event, fields }: TimedEvent): number | undefined {
  const leader = event === 'kafka_leader_starts' ? (fields.leader ?? fields.self) : fields.leader
  return leaderEvents.has(event) && leader !== undefined && leader >= 0 ? leader : undefined
}

class LeaderTracker {
  readonly changes: LoggedLeaderChange[] = []
  readonly #current = new Map<string, { readonly leader: number; readonly epoch: number | undefined }>()
  /** For each partition that is offline, the line that first reported it. */
  readonly #offline = new Map<string, TimedEvent>()
  readonly #leaderless: LeaderlessTime[] = []

  /**
   * Whether the line has an older leader epoch than an earlier line. That happens when a slow broker logs a leader
   * change late.
   */
  isOutdated(partition: string, event: TimedEvent): boolean {
    const { epoch } = event.fields
    const knownEpoch = this.#current.get(partition)?.epoch
    return announcedLeader(event) !== undefined && knownEpoch !== undefined && epoch !== undefined && epoch < knownEpoch
  }

  add(partition: string, event: TimedEvent): void {
    if (isLeaderless(event) && !this.#offline.has(partition)) this.#offline.set(partition, event)
    const leader = announcedLeader(event)
    if (leader === undefined) return
    const before = this.#current.get(partition)?.leader
    this.#endOffline(partition, event)
    this.#current.set(partition, { leader, epoch: event.fields.epoch })
    if (before !== leader) this.changes.push({ at: event.at, partition, before, leader, event })
  }

  /** Handles the deletion of one partition or of a whole topic. */
  deleted(event: TimedEvent): void {
    for (const [partition, offline] of this.#offline) {
      if (partition !== event.fields.partition && topicOf(partition) !== event.fields.name) continue
      if (event.at - offline.at < deletionMs) this.#offline.delete(partition)
      else this.#endOffline(partition, event)
    }
  }

  /** Returns all offline periods in time order, including those still open when the logs end. */
  finish(): LeaderlessTime[] {
    for (const partition of this.#offline.keys()) this.#endOffline(partition)
    return this.#leaderless.sort((a, b) => a.from - b.from)
  }

  #endOffline(partition: string, end?: TimedEvent): void {
    const start = this.#offline.get(partition)
    if (start === undefined) return
    this.#offline.delete(partition)
    const proof = end === undefined ? [start] : [start, end]
    this.#leaderless.push({ partition, from: start.at, until: end?.at, proof })
  }
}

class IsrTracker {
  readonly changes: LoggedIsrChange[] = []
  readonly #current = new Map<string, { readonly isr: readonly number[]; readonly at: number }>()
  /** When a broker left an ISR, by `broker partition`. */
  readonly #leftAt = new Map<string, number>()
  readonly #droppedAt = new Map<number, number>()

  /**
   * Records when a broker was fenced or allowed to shut down. KRaft then removes it from all ISRs at once, but only the
   * partitions' leaders log those changes.
   */
  dropped(broker: number, at: number): void {
    this.#droppedAt.set(broker, at)
  }

  add(partition: string, event: TimedEvent): void {
    const { at, fields } = event
    const { isr, isrBefore } = fields
    if (isr === undefined || !isrEvents.has(event.event)) return
    const known = this.#current.get(partition)
    const before = isrBefore ?? known?.isr
    this.#current.set(partition, { isr, at })
    const droppedAt = (id: number): number | undefined => {
      const dropped = id === fields.self ? undefined : this.#droppedAt.get(id)
      return dropped !== undefined && (known === undefined || dropped > known.at) ? dropped : undefined
    }
    const left = before?.filter((id) => !isr.includes(id)) ?? []
    const joined = isr.filter(
      (id) =>
        before?.includes(id) === false || (isIsrUpdate(event) && left.length === 0 && droppedAt(id) !== undefined),
    )
    const leftTimes = joined.flatMap((id) => this.#leftAt.get(`${id} ${partition}`) ?? droppedAt(id) ?? [])
    for (const id of joined) this.#leftAt.delete(`${id} ${partition}`)
    for (const id of left) this.#leftAt.set(`${id} ${partition}`, droppedAt(id) ?? at)
    if (left.length + joined.length === 0) return
    const outSince = leftTimes.length === 0 ? undefined : Math.min(...leftTimes)
    this.changes.push({ at, partition, left, joined, outSince, event })
  }
}

const dropEvents = new Set(['kraft_broker_fenced', 'kraft_controlled_shutdown_granted'])
const leaderEvents = new Set([
  'kafka_partition_new',
  'kafka_partition_online',
  'kafka_leader_starts',
  'kafka_follower_starts',
])
const isrEvents = new Set([
  'kafka_partition_new',
  'kafka_replica_removed_from_isr',
  'kafka_isr_under_min',
  'kafka_partition_online',
  'kafka_leader_starts',
  'kafka_leader_continues',
  'kafka_isr_updated',
  'kafka_isr_expand',
  'kafka_isr_shrink',
])

/**
 * An election that fails during a controlled shutdown leaves the partition online, because the stopping broker still
 * leads it.
 */
function isLeaderless({ event, fields }: TimedEvent): boolean {
  if (event === 'kafka_leader_election_failed') return !/online/i.test(fields.state ?? 'offline')
  return event === 'kafka_partition_leaderless' || (event === 'kafka_partition_abandoned' && fields.leader === noLeader)
}
