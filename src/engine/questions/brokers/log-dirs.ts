/** Lists the log directories that need an operator: those that brokers report, and those that only the metadata shows. */
import { hasLastedAMinute, type Situation } from '../../situation.ts'
import type { DiskProblem } from '../../subjects/brokers/disk-problem.ts'
import { lastLogDirs, hasCurrentReport } from '../../subjects/brokers/disks.ts'
import { isRemovedBroker } from './presence.ts'
import type { FaultSubject } from '../../records/faults.ts'

/**
 * How long the controller may take to react to a change. It is long enough for a new controller to load a large
 * cluster.
 */
export const maxControllerDelayMs = 60_000

/** Whether the controller has had time to bring a broker's replicas online, since the broker or the quorum returned. */
export function hasSettled({ at, history }: Situation, id: number): boolean {
  const returnedAt = history.sessions.responses.get(id)?.lastUnresponsive?.to ?? -Infinity
  return at.mono - Math.max(returnedAt, history.changedAt.quorum) >= maxControllerDelayMs
}

/** The paths in the broker's current report, whether online or not. */
export function reportedLogDirs({ view }: Situation, broker: number): readonly string[] {
  return (view.disks?.value.brokers.get(broker) ?? []).map(({ path }) => path)
}

/** Whether the broker has ever reported its free space to the exporter. */
export function isFreeSpaceKnown({ history }: Situation, broker: number): boolean {
  return lastLogDirs(history.disks, broker).some(({ usableBytes }) => usableBytes !== undefined)
}

/** An offline directory on a broker that is down is left out, because the steps that start the broker repair it. */
export function logDirProblems(situation: Situation): readonly DiskProblem[] {
  const { brokers, disks } = situation.judgement
  const relevant = disks.filter(({ broker, state }) => state === 'filling' || brokers.get(broker)?.state !== 'down')
  return [...relevant, ...unnamedOfflineDirs(situation)]
}

/**
 * Infers that a running broker has an offline log directory from the fact that it has offline replicas. Used for
 * brokers without a DescribeLogDirs response, so the directory's path is unknown. The replicas of a broker that was
 * down are offline too, until the controller has handled its return.
 */
export function unnamedOfflineDirs(situation: Situation): readonly DiskProblem[] {
  const { view, judgement } = situation
  const isLasting = hasLastedAMinute(situation, 'leaderless') || hasLastedAMinute(situation, 'under_min_isr')
  if (view.topology === undefined || !isLasting) return []
  const { brokers, partitions } = view.topology.value
  const isUndescribed = (id: number): boolean =>
    judgement.brokers.get(id)?.state === 'up' && view.disks?.value.brokers.has(id) !== true
  return brokers
    .filter(({ id }) => isUndescribed(id) && hasSettled(situation, id) && partitions.offline.values.includes(id))
    .map(({ id }) => ({ broker: id, path: '', state: 'failed', usableBytes: undefined, totalBytes: undefined }))
}

export function areDisksKnown(situation: Situation, subject: FaultSubject): boolean {
  const { view, history, judgement } = situation
  const broker = Number(subject['broker'])
  // Without the ACL, a broker responds with no directories.
  const isRead =
    (view.disks?.value.brokers.get(broker)?.length ?? 0) > 0 &&
    hasCurrentReport(history.disks, broker) &&
    judgement.brokers.get(broker)?.state !== 'down'
  return (judgement.reachable === true && isRead) || isRemovedBroker(situation, subject)
}
