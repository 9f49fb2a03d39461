/**
 * Decides whether a `dump` response is the current ZooKeeper leader's list of sessions. A leader that was paused still
 * claims to lead when it resumes, and lists no sessions. Its response must be ignored, or all sessions would seem to
 * have ended.
 */
import type { SessionDump } from '../../../model/facts/sessions.ts'
import { epochOf, leadingServer, type Ensemble } from '../../../model/facts/zookeeper.ts'

/** The newest `dump` that was accepted. */
export interface AcceptedDump {
  readonly epoch: number | undefined
  /** `mono` ms at which the dump was requested. */
  readonly at: number
}

/**
 * For this long after a `dump` was accepted, dumps with a lower epoch are rejected. The time is limited because a
 * rebuilt ensemble starts again at a low epoch.
 */
const epochMemoryMs = 60_000

/** Whether a `dump` came from the current leader. False if a server or an earlier dump has shown a newer epoch. */
export function isLeaderDump(
  { server, epoch, at }: SessionDump,
  ensemble: Ensemble | undefined,
  last: AcceptedDump | undefined,
): boolean {
  if (ensemble === undefined || leadingServer(ensemble)?.server !== server) return false
  if (epoch === undefined) return true
  const epochs = [...ensemble.servers.values()].flatMap(({ zxid }) => (zxid === undefined ? [] : [epochOf(zxid)]))
  if (last?.epoch !== undefined && at.mono - last.at < epochMemoryMs) epochs.push(last.epoch)
  return epochs.every((known) => known <= epoch)
}
