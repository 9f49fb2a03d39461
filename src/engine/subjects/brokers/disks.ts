/**
 * Decides which log directories have failed, are full, or will be full soon, from the free space that DescribeLogDirs
 * reports over time. The last report of a dead broker is kept, because it may show why the broker exited.
 */
import type { Disks, LogDir } from '../../../model/facts/disks.ts'
import type { Instant } from '../../../model/time/instant.ts'
import { respondingAddresses } from '../../../model/facts/liveness.ts'
import type { View } from '../../../model/view.ts'
import type { BrokerVerdicts } from './brokers.ts'
import { lifecycleKey, type ServerLifecycles } from '../server-lifecycle/lifecycle.ts'

/** A log directory that is offline, full or filling up. For a broker that is down, this is the last known state. */
export interface DiskProblem {
  readonly broker: number
  readonly path: string
  /**
   * `failed`: Kafka took the directory offline although it was not full. `full`: almost no space was left when the
   * directory went offline or its broker exited.
   */
  readonly state: 'failed' | 'full' | 'filling'
  /** The first exception that the broker logged for the directory, fit for display. */
  readonly error?: string | undefined
  readonly usableBytes: number | undefined
  readonly totalBytes: number | undefined
  /** The time until the volume is full, at the rate of the last few minutes. */
  readonly fullInMs?: number | undefined
  /**
   * The time (Unix ms) at which the broker's log directories were last polled. Set only if the broker is down and all
   * its log directories are full or failed.
   */
  readonly brokerExitAt?: number | undefined
}

/** The free bytes of a volume at one time (`mono` ms). */
interface FreeSpaceSample {
  readonly at: number
  readonly free: number
}

interface Directory {
  readonly newest: LogDir
  /** Samples from the last minutes in which the directory was online, newest last. Empty before Kafka 3.3. */
  readonly levels: readonly FreeSpaceSample[]
  readonly totalBytes: number | undefined
  readonly fullInMs: number | undefined
}

export interface DiskHistory {
  readonly newest: Disks | undefined
  /** Each broker's last report, kept so that the disks of a broker are still known after it has exited. */
  readonly brokers: ReadonlyMap<number, { readonly at: Instant; readonly directories: readonly Directory[] }>
  /** The brokers that have come back since they reported an offline directory. A restart may have repaired it. */
  readonly outdated?: readonly number[]
}

export const noDisks: DiskHistory = { newest: undefined, brokers: new Map() }

/**
 * Kafka deletes old segments every 5 minutes (`log.retention.check.interval.ms`), and their files a minute later
 * (`file.delete.delay.ms`). Only a decline in free space over a longer period shows that a volume is filling up.
 */
const retentionCycleMs = 360_000
/** Samples that are closer together than this are thinned out. */
const minSampleGapMs = 15_000
/** A volume that will be full within this time is reported. That leaves an on-call engineer time to free up space. */
const soonMs = 45 * 60_000
/** The normal interval at which log directories are polled. */
const pollGapMs = 60_000
/** How long a running broker's disk report stays valid. The metrics show the report for the same time. */
const maxReportAgeMs = 180_000
/** The most log directories that are kept for one broker. The limit bounds memory if a response is malicious. */
const maxDirectories = 1_000

/**
 * The limits below which a volume is nearly full. `bytes` is the default `log.segment.bytes`, because Kafka needs room
 * for a whole segment however small the volume is.
 */
const nearlyFull = { bytes: 1024 ** 3, share: 0.05 }
const nothingLeft = { bytes: 100 * 1024 ** 2, share: 0.01 }

export function nextDisks(before: DiskHistory, view: View): DiskHistory {
  const history = withReports(before, view)
  const outdated = [...history.brokers]
    .filter(
      ([id, { at, directories }]) => directories.some(({ newest }) => !newest.isOnline) && hasReturned(view, id, at),
    )
    .map(([id]) => id)
  return outdated.join() === (history.outdated ?? []).join() ? history : { ...history, outdated }
}

function hasReturned({ knownBrokers, liveness }: View, id: number, since: Instant): boolean {
  const target = liveness?.value.targets.get(respondingAddresses(knownBrokers, liveness.value).get(id) ?? '')
  return target?.up === true && (target.returnedAt ?? -Infinity) > since.mono
}

/** Whether the last poll has a report of this broker that still applies. */
export function hasCurrentReport({ newest, outdated = [] }: DiskHistory, broker: number): boolean {
  return newest?.brokers.has(broker) === true && !outdated.includes(broker)
}

function withReports(before: DiskHistory, { disks, knownBrokers }: View): DiskHistory {
  if (disks === undefined || disks.value === before.newest) {
    return before
  }
  const { value, at } = disks
  const brokers = new Map([...before.brokers].filter(([id]) => knownBrokers.has(id)))
  for (const [id, directories] of value.brokers) {
    const known = new Map(before.brokers.get(id)?.directories.map((directory) => [directory.newest.path, directory]))
    const next = directories
      .slice(0, maxDirectories)
      .map((directory) => nextDirectory(known.get(directory.path), directory, at.mono))
    brokers.set(id, { at, directories: next })
  }
  return { newest: value, brokers }
}

function nextDirectory(before: Directory | undefined, newest: LogDir, at: number): Directory {
  const { usableBytes: free, totalBytes = before?.totalBytes } = newest
  // If the volume's size has more than halved, the directory has moved. Discard its samples, because the drop in free
  // space is not data growth. The size of a ZFS dataset changes too, but gradually.
  const hasMoved = totalBytes !== undefined && totalBytes < (before?.totalBytes ?? 0) / 2
  const known = hasMoved ? [] : (before?.levels ?? [])
  if (!newest.isOnline || free === undefined) return { newest, levels: known, totalBytes, fullInMs: undefined }
  const [secondLast, last] = [known.at(-2), known.at(-1)]
  const isClose = last !== undefined && secondLast !== undefined && last.at - secondLast.at < minSampleGapMs
  const kept = (isClose ? known.slice(0, -1) : known).filter((sample) => at - sample.at <= 2 * retentionCycleMs)
  const levels = [...kept, { at, free }]
  return { newest, levels, totalBytes, fullInMs: soonFullIn(levels) }
}

/** A broker's log directories as last reported, each with its last known free space. Written to the state file. */
export function lastLogDirs({ brokers }: DiskHistory, broker: number): readonly LogDir[] {
  return (brokers.get(broker)?.directories ?? []).map(({ newest, levels, totalBytes }) => ({
    ...newest,
    totalBytes,
    usableBytes: levels.at(-1)?.free,
  }))
}

/** Adds log directories from the state file. Reports that this process has already received take precedence. */
export function withRestoredLogDirs(
  history: DiskHistory,
  restored: ReadonlyMap<number, readonly LogDir[]>,
  at: Instant,
): DiskHistory {
  const directoryOf = (newest: LogDir): Directory => {
    const levels = newest.usableBytes === undefined ? [] : [{ at: at.mono, free: newest.usableBytes }]
    return { newest, levels, totalBytes: newest.totalBytes, fullInMs: undefined }
  }
  const brokers = [...restored].map(([id, dirs]) => [id, { at, directories: dirs.map(directoryOf) }] as const)
  return { ...history, brokers: new Map([...brokers, ...history.brokers]) }
}

const urgency = { full: 0, failed: 1, filling: 2 } as const

/** Lists the problems of the log directories, the most urgent first. */
export function judgeDisks(
  history: DiskHistory,
  brokers: BrokerVerdicts,
  now: Instant,
  lifecycles?: ServerLifecycles,
): readonly DiskProblem[] {
  const found: DiskProblem[] = []
  for (const [broker, { at, directories }] of history.brokers) {
    const state = brokers.get(broker)?.state
    const isFresh = hasCurrentReport(history, broker) && now.mono - at.mono <= maxReportAgeMs
    if (state === undefined || (state !== 'down' && !isFresh)) continue
    const { dirErrors = [] } = lifecycles?.get(lifecycleKey({ kind: 'broker', id: String(broker) })) ?? {}
    const problems = directories.flatMap((directory): readonly DiskProblem[] => {
      const { newest, levels, totalBytes, fullInMs } = directory
      const errors = dirErrors.filter(({ detail }) => `${detail}/`.startsWith(`${newest.path}/`))
      const isFullByLog = errors.some(({ cause }) => cause === 'disk_full')
      const judged = judgeDirectory(directory, state === 'down', isFullByLog)
      if (judged === undefined) return []
      const known = { broker, path: newest.path, state: judged, usableBytes: levels.at(-1)?.free, totalBytes }
      return [{ ...known, error: errors[0]?.error, ...(judged === 'filling' && state !== 'down' && { fullInMs }) }]
    })
    const lost = problems.filter((problem) => problem.state !== 'filling')
    const hasNoDirectoryLeft = state === 'down' && lost.length === directories.length
    found.push(...(hasNoDirectoryLeft ? problems.map((problem) => ({ ...problem, brokerExitAt: at.wall })) : problems))
  }
  return found.sort((a, b) => urgency[a.state] - urgency[b.state] || (a.fullInMs ?? 0) - (b.fullInMs ?? 0))
}

function judgeDirectory(
  { newest, levels, totalBytes, fullInMs }: Directory,
  isDown: boolean,
  isFullByLog: boolean,
): DiskProblem['state'] | undefined {
  const free = levels.at(-1)?.free
  // Whether the free space is below both limits. False if the free space is unknown. If the size of the volume is
  // unknown, only the limit in bytes is checked.
  const isBelow = ({ bytes, share }: typeof nearlyFull): boolean =>
    free !== undefined && free <= bytes && (totalBytes === undefined || free <= share * totalBytes)
  const isFilledUp = (): boolean => timeLeft(levels.at(-2), levels.at(-1)) <= pollGapMs || isFullByLog
  if (!newest.isOnline) return isBelow(nearlyFull) || isFilledUp() ? 'full' : 'failed'
  if (isDown && (isBelow(nothingLeft) || isFilledUp())) return 'full'
  // Warn about a dead broker's nearly full volume, because a burst of writes may have filled it since the last poll.
  // That may not be why the broker exited, but the broker needs free space before it starts.
  if (isDown) return isBelow(nearlyFull) ? 'filling' : undefined
  return fullInMs !== undefined || isBelow(nearlyFull) ? 'filling' : undefined
}

/** Milliseconds until the volume is full, at the rate between two samples. Infinity if it is not filling up. */
function timeLeft(from: FreeSpaceSample | undefined, to: FreeSpaceSample | undefined): number {
  if (from === undefined || to === undefined || from.free <= to.free) return Infinity
  return (to.free / (from.free - to.free)) * (to.at - from.at)
}

/** Milliseconds until the volume is full. undefined: not soon, or the trend is too short to be trusted. */
function soonFullIn(levels: readonly FreeSpaceSample[]): number | undefined {
  const [first] = levels
  const last = levels.at(-1)
  if (first === undefined || last === undefined) return undefined
  const before = (ms: number): readonly FreeSpaceSample[] => levels.filter(({ at }) => last.at - at >= ms)
  const fullInMs = timeLeft(before(pollGapMs).at(-1) ?? first, last)
  const [lowest] = before(retentionCycleMs).toSorted((a, b) => a.free - b.free || b.at - a.at)
  // The samples may cover less than one cycle of Kafka's log cleanup. In that case, trust the trend only if the free
  // space has at least halved since the first sample.
  const isSustained = lowest ? timeLeft(lowest, last) <= soonMs : timeLeft(first, last) <= last.at - first.at
  return isSustained && fullInMs <= soonMs ? fullInMs : undefined
}
