/**
 * Decides which log directories have failed, are full, or will be full soon, from the free space that DescribeLogDirs
 * reports over time. The last report of a dead broker is kept, because it may show why the broker exited.
 */
import type { Disks, LogDir } from '../../../model/facts/disks.ts'
import type { Instant } from '../../../model/time/instant.ts'
import { respondingAddresses } from '../../../model/facts/liveness.ts'
import type { View } from '../../../model/view.ts'
import { forecastOf, type DiskForecast } from '../disks/forecast.ts'
import {
  nextSpace,
  noSpaceHistory,
  resized,
  type SpaceHistory,
  type SpaceReading,
  type SpaceSample,
} from '../disks/space-history.ts'
import type { BrokerVerdicts } from './brokers.ts'
import { lifecycleKey, type ServerLifecycles } from '../server-lifecycle/lifecycle.ts'
import type { DiskProblem } from './disk-problem.ts'

interface Directory {
  readonly newest: LogDir
  /** Covers the polls in which the directory was online. Empty before Kafka 3.3. */
  readonly space: SpaceHistory
  readonly totalBytes: number | undefined
  readonly forecast: DiskForecast | undefined
  /** The volume's size has fallen, so it shares its space with others, as a ZFS dataset does. */
  readonly hasShrunk?: boolean
}

export interface RestoredSpace extends Pick<SpaceHistory, 'lows' | 'recent'> {
  readonly broker: number
  readonly path: string
  readonly totalBytes: number
}

export interface DiskHistory {
  readonly newest: Disks | undefined
  /** Each broker's last report, kept so that the disks of a broker are still known after it has exited. */
  readonly brokers: ReadonlyMap<number, { readonly at: Instant; readonly directories: readonly Directory[] }>
  /** The brokers that have come back since they reported an offline directory. A restart may have repaired it. */
  readonly outdated?: readonly number[]
  /** The samples from the state file. A directory starts from them at its first report. */
  readonly restored?: readonly RestoredSpace[]
}

export const noDisks: DiskHistory = { newest: undefined, brokers: new Map() }

/** A broker whose volume will be full within this time counts as down for every stop, because a stop can last as long. */
const failsWithinMs = 3_600_000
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
  const restoredOf = Map.groupBy(before.restored ?? [], ({ broker }) => broker)
  const contentsOf = Map.groupBy(value.contents ?? [], ({ broker }) => broker)
  for (const [id, directories] of value.brokers) {
    const known = new Map(before.brokers.get(id)?.directories.map((directory) => [directory.newest.path, directory]))
    const next = directories.slice(0, maxDirectories).map((directory) => {
      const contents = contentsOf.get(id)?.find(({ path }) => path === directory.path)
      const logBytes = logBytesOnVolume(directories, directory)
      const earlier = withRestoredSpace(known.get(directory.path), directory, restoredOf.get(id))
      return nextDirectory(earlier, directory, { at: at.mono, logBytes, directoryBytes: directory.sizeBytes, contents })
    })
    brokers.set(id, { at, directories: next })
  }
  const restored = before.restored?.filter(({ broker }) => knownBrokers.has(broker) && !value.brokers.has(broker))
  return { newest: value, brokers, ...(restored && { restored }) }
}

function withRestoredSpace(
  before: Directory | undefined,
  newest: LogDir,
  restored: readonly RestoredSpace[] = [],
): Directory | undefined {
  const saved = restored.find(({ path }) => path === newest.path)
  if (saved === undefined) return before
  const space = { ...noSpaceHistory, lows: saved.lows, recent: saved.recent }
  return { newest, space, totalBytes: saved.totalBytes, forecast: undefined }
}

/** The size of a broker's partitions on a directory's volume. Directories with the same volume size may share one. */
export function logBytesOnVolume(
  directories: readonly LogDir[],
  { sizeBytes, totalBytes }: LogDir,
): number | undefined {
  if (sizeBytes === undefined) return undefined
  return directories.reduce((sum, each) => sum + (each.totalBytes === totalBytes ? (each.sizeBytes ?? 0) : 0), 0)
}

function nextDirectory(before: Directory | undefined, newest: LogDir, reading: Omit<SpaceReading, 'free'>): Directory {
  const { usableBytes: free, totalBytes = before?.totalBytes } = newest
  const known = spaceAtSize(before, totalBytes)
  const hasShrunk = before?.hasShrunk === true || (totalBytes ?? 0) < (before?.totalBytes ?? 0)
  const same = { newest, totalBytes, hasShrunk }
  if (!newest.isOnline) return { ...same, space: known, forecast: before?.forecast }
  if (free === undefined) return { ...same, space: known, forecast: undefined }
  const space = nextSpace(known, { ...reading, free })
  return { ...same, space, forecast: forecastOf(space, totalBytes, before?.forecast) }
}

/**
 * The earlier samples, for a volume that now has this size. If the size has more than halved, the directory has moved,
 * and they say nothing about it. The size of a ZFS dataset falls and rises with the other datasets of its pool, and that
 * is no resize.
 */
function spaceAtSize(before: Directory | undefined, totalBytes: number | undefined): SpaceHistory {
  if (before?.totalBytes === undefined || totalBytes === undefined) return before?.space ?? noSpaceHistory
  if (totalBytes < before.totalBytes / 2) return noSpaceHistory
  const isResized = before.hasShrunk !== true && totalBytes > 1.02 * before.totalBytes
  return isResized ? resized(before.space, totalBytes - before.totalBytes) : before.space
}

/** A broker's log directories as last reported, each with its last known free space. Written to the state file. */
export function lastLogDirs({ brokers }: DiskHistory, broker: number): readonly LogDir[] {
  return (brokers.get(broker)?.directories ?? []).map(({ newest, space, totalBytes }) => ({
    ...newest,
    totalBytes,
    usableBytes: space.recent.at(-1)?.free,
  }))
}

/** Adds log directories from the state file. Reports that this process has already received take precedence. */
export function withRestoredLogDirs(
  history: DiskHistory,
  restored: ReadonlyMap<number, readonly LogDir[]>,
  at: Instant,
): DiskHistory {
  const directoryOf = (newest: LogDir): Directory => {
    const recent = newest.usableBytes === undefined ? [] : [{ at: at.mono, free: newest.usableBytes, copied: 0 }]
    return { newest, space: { ...noSpaceHistory, recent }, totalBytes: newest.totalBytes, forecast: undefined }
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
    if (state === undefined) continue
    // A missing report does not end a forecast for the next hour. It stays until its time is well past.
    const staysFailing = ({ newest, forecast }: Directory): boolean =>
      newest.isOnline &&
      forecast !== undefined &&
      isWithinTheHour(forecast) &&
      now.mono - at.mono <= forecast.fullInMs + maxReportAgeMs
    const current = state === 'down' || isFresh ? directories : directories.filter(staysFailing)
    const { dirErrors = [] } = lifecycles?.get(lifecycleKey({ kind: 'broker', id: String(broker) })) ?? {}
    const problems = current.flatMap((directory): readonly DiskProblem[] => {
      const { newest, space, totalBytes, forecast } = directory
      const errors = dirErrors.filter(({ detail }) => `${detail}/`.startsWith(`${newest.path}/`))
      const isFullByLog = errors.some(({ cause }) => cause === 'disk_full')
      const judged = judgeDirectory(directory, state === 'down', isFullByLog)
      if (judged === undefined) return []
      const isFilling = judged === 'filling' && state !== 'down'
      return [
        {
          broker,
          path: newest.path,
          state: judged,
          error: errors[0]?.error,
          usableBytes: space.recent.at(-1)?.free,
          totalBytes,
          isNearlyFull: isBelow(directory, nearlyFull),
          forecast,
          fullAt: isFilling && forecast !== undefined ? at.wall + Math.round(forecast.fullInMs) : undefined,
        },
      ]
    })
    const lost = problems.filter((problem) => problem.state !== 'filling')
    const hasNoDirectoryLeft = state === 'down' && lost.length === directories.length
    found.push(...(hasNoDirectoryLeft ? problems.map((problem) => ({ ...problem, brokerExitAt: at.wall })) : problems))
  }
  // A volume that is nearly full and steady comes after those that are filling up.
  const timeOf = ({ fullAt }: DiskProblem): number => fullAt ?? Number.MAX_SAFE_INTEGER
  return found.sort((a, b) => urgency[a.state] - urgency[b.state] || timeOf(a) - timeOf(b))
}

/** Whether the directory of a running broker will be full so soon that no stop may rely on the broker. */
export function isAboutToFail({ fullAt, forecast }: DiskProblem): boolean {
  return fullAt !== undefined && forecast !== undefined && isWithinTheHour(forecast)
}

const isWithinTheHour = ({ pages, fullInMs }: DiskForecast): boolean => pages || fullInMs < failsWithinMs

/**
 * Whether the free space is below both limits. False if the free space is unknown. If the size of the volume is
 * unknown, only the limit in bytes is checked.
 */
function isBelow({ space, totalBytes }: Directory, { bytes, share }: typeof nearlyFull): boolean {
  const free = space.recent.at(-1)?.free
  return free !== undefined && free <= bytes && (totalBytes === undefined || free <= share * totalBytes)
}

function judgeDirectory(directory: Directory, isDown: boolean, isFullByLog: boolean): DiskProblem['state'] | undefined {
  const { newest, space, forecast } = directory
  const isNearlyFull = isBelow(directory, nearlyFull)
  const isFilledUp = timeLeft(space.recent.at(-2), space.recent.at(-1)) <= pollGapMs || isFullByLog
  if (!newest.isOnline) return isNearlyFull || isFilledUp ? 'full' : 'failed'
  if (isDown && (isBelow(directory, nothingLeft) || isFilledUp)) return 'full'
  // Warn about a dead broker's nearly full volume, because a burst of writes may have filled it since the last poll.
  // That may not be why the broker exited, but the broker needs free space before it starts.
  if (isDown) return isNearlyFull || forecast?.pages === true ? 'filling' : undefined
  return isNearlyFull || forecast !== undefined ? 'filling' : undefined
}

/** Milliseconds until the volume is full, at the rate between two samples. Infinity if it is not filling up. */
function timeLeft(from: SpaceSample | undefined, to: SpaceSample | undefined): number {
  if (from === undefined || to === undefined || from.free <= to.free) return Infinity
  return (to.free / (from.free - to.free)) * (to.at - from.at)
}
