/**
 * Detects logs that were written in a different time zone, using events that several logs share, and shifts their
 * timestamps.
 */
import { byTime, type TimedEvent, type LogFileFacts, type ParsedLogs } from '../parsed-logs.ts'

const halfHourMs = 30 * 60_000
/** The largest difference between any two time zones. */
const maxShiftMs = 26 * 60 * 60_000
/** When two logs record the same event, their timestamps differ by at most this much, including clock skew. */
const toleranceMs = 60_000
/** Shift a file to another time zone only if at least this many events shared with other logs show the same offset. */
const minVotes = 2
const maxRemovals = 100

/** Shifts all files into one time zone. Each file's `shiftMs` records the offset that was added. */
export function inOneTimeZone(record: ParsedLogs): ParsedLogs {
  const shifts = timeShiftsOf(record)
  if ([...shifts.values()].every((shift) => shift === 0)) return record
  const events = record.events.map((event) => {
    const shift = shifts.get(event.file) ?? 0
    return shift === 0 ? event : { ...event, at: event.at + shift, lastAt: event.lastAt + shift }
  })
  return { files: record.files.map((file) => shifted(file, shifts.get(file.file) ?? 0)), events: events.sort(byTime) }
}

function shifted(facts: LogFileFacts, shiftMs: number): LogFileFacts {
  if (shiftMs === 0) return facts
  const { firstAt, lastAt, begins, silences } = facts
  const moved = (at: number | undefined): number | undefined => (at === undefined ? undefined : at + shiftMs)
  return {
    ...facts,
    shiftMs,
    firstAt: moved(firstAt),
    lastAt: moved(lastAt),
    ...(begins && { begins: { kafka: moved(begins.kafka), zookeeper: moved(begins.zookeeper) } }),
    silences: silences.map((gap) => ({ ...gap, from: gap.from + shiftMs, to: gap.to + shiftMs })),
  }
}

/** A key for an event that several logs record, such as the end of a session or a new leader. */
function commonNameOf({ event, fields }: TimedEvent): string | undefined {
  const { session, partition, epoch } = fields
  switch (event) {
    case 'zk_session_close_submitted':
    case 'zkc_session_closed':
      return session && `closed ${session}`
    case 'zk_session_created':
    case 'zkc_session_established':
      return session && `opened ${session}`
    case 'kafka_partition_new':
    case 'kafka_partition_online':
    case 'kafka_leader_starts':
    case 'kafka_follower_starts':
      return partition && epoch !== undefined ? `leader ${partition} ${epoch}` : undefined
    case 'kraft_raft_leader':
    case 'kraft_raft_follower':
      return epoch === undefined ? undefined : `raft ${epoch}`
    default:
      return undefined
  }
}

/**
 * The controller removes a broker within this time of its session expiry. Kept short, so that an unrelated expiry and
 * removal are not paired.
 */
const removedWithinMs = 500

/** Files that are in the same time zone once their shifts are applied. */
interface ZoneGroup {
  readonly shifts: Map<string, number>
  /** For each event that other logs may also record: its key and its time. */
  readonly common: Map<string, number>
  readonly expired: number[]
  readonly removed: number[]
  /** The cluster ids in its files. */
  readonly clusters: Set<string>
  readonly isZooKeeper: boolean
  from: number
  until: number
}

/**
 * Returns the offset to add to each file's times, a multiple of half an hour. Files are moved to the zone that most
 * files use. On a tie, the first file's zone wins. A file that shares no event with the others is not shifted.
 */
function timeShiftsOf({ files, events }: ParsedLogs): Map<string, number> {
  const clustersOf = new Map(files.map(({ file, clusters }) => [file, clusters]))
  const byFile = new Map<string, ZoneGroup>()
  for (const event of events) {
    const { at, file } = event
    const group = byFile.getOrInsertComputed(file, () => ({
      shifts: new Map([[file, 0]]),
      common: new Map<string, number>(),
      expired: [],
      removed: [],
      clusters: new Set(clustersOf.get(file)),
      isZooKeeper: event.component === 'zookeeper',
      from: at,
      until: at,
    }))
    group.from = Math.min(group.from, at)
    group.until = Math.max(group.until, at)
    const name = commonNameOf(event)
    if (name !== undefined && !group.common.has(name)) group.common.set(name, at)
    if (event.event === 'zk_session_expired') group.expired.push(at)
    if (event.event === 'kafka_broker_failed') group.removed.push(at)
  }
  // Match by shared events twice: a file may share too few events with any single file, but enough with a group that
  // the first pass has formed. ZooKeeper logs share few events, so also match them by overlap in time.
  let groups = files.flatMap(({ file }) => byFile.get(file) ?? [])
  for (const evidence of [commonEvents, commonEvents, commonTimes, removals]) groups = joined(groups, evidence)
  return new Map(
    groups.flatMap(({ shifts }) => {
      const usual = mostFrequent([...shifts.values()])
      return [...shifts].map(([file, shift]) => [file, shift - usual] as const)
    }),
  )
}

/** Returns the offset to add to the second group's times, or undefined if there is no evidence. */
type ShiftFinder = (first: ZoneGroup, second: ZoneGroup) => number | undefined

/**
 * A way to compare two groups of files. There may be thousands of files, so the groups are indexed by keys, and only
 * groups that share a key are compared.
 */
interface ZoneEvidence {
  readonly findShift: ShiftFinder
  /** The keys under which a group is indexed, after `shift` is added to its times. */
  readonly keysOf: (group: ZoneGroup, shift: number) => Iterable<string>
  /** The keys to look up in order to find candidate matches for a group. */
  readonly soughtBy: (group: ZoneGroup) => Iterable<string>
}

const dayMs = 24 * 60 * 60_000
/** Limits the days that are indexed per log, because a wrong date may make a log span thousands of years. */
const maxDays = 400
const maxGroupsPerKey = 256

function dayKeys(name: string, from: number, until: number): string[] {
  const first = Math.floor(from / dayMs)
  const length = Math.min(maxDays, Math.floor(until / dayMs) - first + 1)
  return Array.from({ length }, (_, day) => `${name} ${first + day}`)
}

const commonEvents: ZoneEvidence = {
  findShift: shiftByEvents,
  keysOf: ({ common }) => common.keys(),
  soughtBy: ({ common }) => common.keys(),
}

const zookeeperDays = ({ isZooKeeper, from, until }: ZoneGroup): string[] =>
  isZooKeeper ? dayKeys('zookeeper', from, until) : []

const commonTimes: ZoneEvidence = { findShift: sameTimes, keysOf: zookeeperDays, soughtBy: zookeeperDays }

const daysAround = (name: string, times: readonly number[], shift: number, marginMs: number): string[] =>
  times.slice(0, maxRemovals).flatMap((at) => dayKeys(name, at + shift - marginMs, at + shift + marginMs))

const removals: ZoneEvidence = {
  findShift: shiftByRemovals,
  keysOf: ({ expired, removed }, shift) => [
    ...daysAround('expired', expired, shift, 0),
    ...daysAround('removed', removed, shift, 0),
  ],
  soughtBy: ({ expired, removed }) => [
    ...daysAround('removed', expired, 0, maxShiftMs + removedWithinMs),
    ...daysAround('expired', removed, 0, maxShiftMs + removedWithinMs),
  ],
}

function joined(groups: readonly ZoneGroup[], { findShift, keysOf, soughtBy }: ZoneEvidence): ZoneGroup[] {
  /**
   * Each merged group of files, with its position in creation order. A group that matches several of them joins the
   * earliest.
   */
  const result = new Map<ZoneGroup, number>()
  const byKey = new Map<string, Set<ZoneGroup>>()
  for (const group of groups) {
    const candidates = new Set<ZoneGroup>()
    for (const key of soughtBy(group)) for (const candidate of byKey.get(key) ?? []) candidates.add(candidate)
    const inOrder = [...candidates].sort((a, b) => (result.get(a) ?? 0) - (result.get(b) ?? 0))
    const match = firstMatch(inOrder, group, findShift)
    for (const key of keysOf(group, match?.shift ?? 0)) {
      const known = byKey.get(key) ?? new Set<ZoneGroup>()
      if (known.size < maxGroupsPerKey) byKey.set(key, known.add(match?.first ?? group))
    }
    if (match === undefined) {
      result.set(group, result.size)
      continue
    }
    const { first, shift } = match
    for (const [file, fileShift] of group.shifts) first.shifts.set(file, fileShift + shift)
    for (const [name, at] of group.common) if (!first.common.has(name)) first.common.set(name, at + shift)
    for (const at of group.expired) first.expired.push(at + shift)
    for (const at of group.removed) first.removed.push(at + shift)
    for (const id of group.clusters) first.clusters.add(id)
    first.from = Math.min(first.from, group.from + shift)
    first.until = Math.max(first.until, group.until + shift)
  }
  return [...result.keys()]
}

function firstMatch(
  groups: readonly ZoneGroup[],
  group: ZoneGroup,
  findShift: ShiftFinder,
): { readonly first: ZoneGroup; readonly shift: number } | undefined {
  for (const first of groups) {
    const shift = areOfTwoClusters(first, group) ? undefined : findShift(first, group)
    if (shift !== undefined) return { first, shift }
  }
  return undefined
}

/**
 * Logs with different cluster ids must not be compared. A re-created cluster repeats the old partition names and
 * epochs, which would look like the same events in another time zone.
 */
const areOfTwoClusters = (first: ZoneGroup, second: ZoneGroup): boolean =>
  first.clusters.size > 0 && second.clusters.size > 0 && first.clusters.isDisjointFrom(second.clusters)

function sameTimes(first: ZoneGroup, second: ZoneGroup): number | undefined {
  const isOverlapping = first.from <= second.until && second.from <= first.until
  return first.isZooKeeper && second.isZooKeeper && isOverlapping ? 0 : undefined
}

function shiftByEvents(first: ZoneGroup, second: ZoneGroup): number | undefined {
  const votes: number[] = []
  for (const [name, at] of second.common) {
    const other = first.common.get(name)
    if (other === undefined) continue
    const shift = wholeShift(other - at)
    if (Math.abs(shift) <= maxShiftMs && Math.abs(other - at - shift) <= toleranceMs) votes.push(shift)
  }
  const shift = mostFrequent(votes)
  // One shared event is enough to show that the zones are equal. Shifting a file requires several.
  const agreeing = votes.filter((vote) => vote === shift).length
  return agreeing === 0 || (shift !== 0 && (agreeing < minVotes || agreeing * 2 <= votes.length)) ? undefined : shift
}

const wholeShift = (ms: number): number => Math.round(ms / halfHourMs) * halfHourMs

/**
 * Pairs session expiries in ZooKeeper's log with broker removals in the controller's log. The two logs may have no
 * other event in common.
 */
function shiftByRemovals(first: ZoneGroup, second: ZoneGroup): number | undefined {
  const isFirstZooKeeper = first.expired.length > 0 && second.removed.length > 0
  const expired = (isFirstZooKeeper ? first : second).expired.slice(0, maxRemovals)
  const removed = (isFirstZooKeeper ? second : first).removed.slice(0, maxRemovals)
  const votes = removed.flatMap((at) => {
    const near = new Set<number>()
    for (const end of expired) {
      const shift = wholeShift(end - at)
      const after = at + shift - end
      if (after >= 0 && after <= removedWithinMs && Math.abs(shift) <= maxShiftMs) near.add(shift)
    }
    return near.has(0) ? [0] : [...near]
  })
  const shift = mostFrequent(votes)
  if (votes.filter((vote) => vote === shift).length * 2 <= removed.length) return undefined
  return isFirstZooKeeper || shift === 0 ? shift : -shift
}

/**
 * The most frequent value. A tie goes to 0 if 0 is among the tied values, and otherwise to the value that came first.
 */
function mostFrequent(values: readonly number[]): number {
  const counts = new Map<number, number>()
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1)
  let best = 0
  let bestCount = counts.get(0) ?? 0
  for (const [value, count] of counts) {
    if (count > bestCount) {
      best = value
      bestCount = count
    }
  }
  return best
}
