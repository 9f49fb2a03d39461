/** The faults of volumes that are filling up, and which volumes their forecasts cover. */
import type { DiskProblem } from '../../engine/subjects/brokers/disk-problem.ts'
import { isAboutToFail } from '../../engine/subjects/brokers/disks.ts'
import type { Situation } from '../../engine/situation.ts'
import { isDayCovered, watchedFor } from './free-space.ts'
import { reportedLogDirs, areDisksKnown } from '../../engine/questions/brokers/log-dirs.ts'
import { type Detection, ofDisk } from '../../engine/tracking/faults/fault.ts'
import { isRemovedBroker } from '../../engine/questions/brokers/presence.ts'
import type { FaultSubject } from '../../engine/records/faults.ts'

const pages = (disk: DiskProblem): boolean => isAboutToFail(disk) && disk.forecast?.pages === true

function detectionOf({ judgement }: Situation, disk: DiskProblem): Detection<DiskProblem> {
  const { broker, fullAt, forecast } = disk
  return {
    ...ofDisk(disk),
    holds: judgement.brokers.get(broker)?.state !== 'down' || undefined,
    forecast: { runsOutAt: fullAt, perSecond: fullAt === undefined ? undefined : forecast?.bytesPerSecond },
  }
}

/**
 * The disk of a broker that is down is shown as it was last seen, because it may be why the broker is down. The fault
 * still holds beside `diskAlmostFull`, so that its alert does not resolve when things get worse.
 */
export function diskFilling(situation: Situation): readonly Detection<DiskProblem>[] {
  return situation.judgement.disks
    .filter(({ state }) => state === 'filling')
    .map((disk) => ({
      ...detectionOf(situation, disk),
      isShown: !pages(disk),
      allowsStops: disk.isNearlyFull !== true,
    }))
}

/** Once the directory or its broker has gone offline, the fault is unknown, so that its alert keeps firing. */
export function diskAlmostFull(situation: Situation): readonly Detection<DiskProblem>[] {
  return situation.judgement.disks
    .filter(({ forecast }) => forecast?.pages === true)
    .map((disk) => ({ ...detectionOf(situation, disk), holds: pages(disk) || undefined }))
}

/**
 * Whether the absence of a forecast shows that a disk is not filling up. After the exporter's start it does not, and an
 * alert from before must keep firing.
 */
export function isTrendKnown(situation: Situation, subject: FaultSubject, isInherited: boolean): boolean {
  if (isRemovedBroker(situation, subject)) return true
  const isWatched = (broker: number, path: string): boolean => watchedFor(situation, broker, path)?.coversAnHour ?? true
  return areDisksKnown(situation, subject) && (!isInherited || holdsForEachDir(situation, subject, isWatched))
}

function holdsForEachDir(
  situation: Situation,
  subject: FaultSubject,
  test: (broker: number, path: string) => boolean,
): boolean {
  const [broker, path] = [Number(subject['broker']), subject['log_dir']]
  return reportedLogDirs(situation, broker).every((each) => (path !== undefined && each !== path) || test(broker, each))
}

/**
 * Whether the disk is known to have no problem at all. It is not enough that it has stopped filling, because that also
 * happens when Kafka takes it offline.
 */
export function isDiskHealthy(situation: Situation, subject: FaultSubject, isInherited: boolean): boolean {
  const isSubject = ({ broker, path }: DiskProblem): boolean =>
    String(broker) === subject['broker'] && path === subject['log_dir']
  if (!isTrendKnown(situation, subject, isInherited) || situation.judgement.disks.some(isSubject)) return false
  return !isInherited || holdsForEachDir(situation, subject, (broker, path) => isDayCovered(situation, broker, path))
}

export interface DiskCoverage {
  /** The number of log directories whose free space is known. */
  readonly measured: number
  /** The least time for which one of them has been watched. */
  readonly watchedMs: number
  readonly coversAnHour: boolean
  /** The brokers that report their directories, but not the free space. */
  readonly withoutFreeSpace: readonly number[]
  /** The brokers that respond without any directory, for lack of an ACL or of the API. */
  readonly withoutDirectories: readonly number[]
  readonly unread: readonly number[]
}

/** Undefined on a service that has no disks to watch. */
export function diskCoverage(situation: Situation): DiskCoverage | undefined {
  const { view, judgement } = situation
  if (!judgement.service.hasDisks) return undefined
  const ids = [...judgement.brokers.keys()]
  const reportOf = (id: number) =>
    judgement.brokers.get(id)?.state === 'down' ? undefined : view.disks?.value.brokers.get(id)
  const watched = ids.flatMap((id) =>
    (reportOf(id) ?? []).flatMap(({ path, isOnline }) => (isOnline ? (watchedFor(situation, id, path) ?? []) : [])),
  )
  return {
    measured: watched.length,
    watchedMs: watched.reduce((least, { ms }) => Math.min(least, ms), Infinity),
    coversAnHour: watched.every(({ coversAnHour }) => coversAnHour),
    withoutFreeSpace: ids.filter((id) => reportOf(id)?.some((each) => each.isOnline && each.usableBytes === undefined)),
    withoutDirectories: ids.filter((id) => reportOf(id)?.length === 0),
    unread: ids.filter((id) => reportOf(id) === undefined),
  }
}
