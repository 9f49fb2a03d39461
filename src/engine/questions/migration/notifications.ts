/**
 * Decides whether the active KRaft controller still notifies the brokers in ZooKeeper mode. Any election can finalize
 * the migration and so end the notifications, without any symptom on those brokers. The evidence is the leader's
 * migration flag (`isReady`), or else its writes to the znode `/migration`.
 */
import { freshSince } from '../../../model/refresh.ts'
import { descriptions, newestDescription } from '../../subjects/quorum/kraft.ts'
import type { Situation } from '../../situation.ts'
import { frozenAfterMs } from '../../subjects/migration/memory.ts'
import { isWriterLeading, migrationOf, type Migration } from './phase.ts'

/**
 * How long `/migration` may stay unchanged before the controller's writes count as paused. That is several missed
 * updates: too few for an alert, but too many for may-stop to answer yes.
 */
const pausedAfterMs = 4_000

/**
 * Whether the controller is known to notify the brokers. With `takenAt` (`mono` ms), a write counts only if it is
 * recent enough for a turn (a restart lock) that was requested at that time.
 */
export function notifiesBrokers(migration: Migration, situation: Situation, takenAt: number | undefined): boolean {
  const { view, history, judgement } = situation
  const { unchangedMs = 0, advancedAfter = -Infinity } = history.migration.written ?? {}
  const isCaughtUp = migration.zookeeperLag === 0
  if (unchangedMs >= pausedAfterMs && !isCaughtUp && judgement.failsOver) return false
  if (hasLeaderFlag(migration, situation)) return true
  if (migration.isWriting !== true || isWriterLeading(view, history.migration) === false) return false
  // With metadata.max.idle.interval.ms=0, a controller has nothing to write.
  const isIdle = isCaughtUp && unchangedMs >= frozenAfterMs
  return takenAt === undefined || isIdle || advancedAfter >= freshSince(takenAt)
}

/** Whether a request for a turn has to read `/migration` twice, to see it advance. */
export function needsFreshWrite(situation: Situation): boolean {
  const migration = migrationOf(situation)
  return migration?.phase === 'hybrid' && !hasLeaderFlag(migration, situation)
}

function hasLeaderFlag({ controllers }: Migration, { view }: Situation): boolean {
  if (controllers.some(({ isReady }) => isReady === false)) return false
  const flagged = controllers.filter(({ isReady }) => isReady)
  if (flagged.some(({ isLeader }) => isLeader)) return true
  // If ACLs hide which voter leads, the leader is known to have the migration flag only if every voter has the flag.
  // --kafka.controller may name only some of the voters.
  const described = view.quorum && newestDescription(descriptions(view.quorum.value))
  const listed = [...(view.configs?.value.brokers.values() ?? [])].map(
    ({ values }) => values.get('controller.quorum.voters')?.split(',').length ?? 0,
  )
  return flagged.length >= Math.max(1, controllers.length, described?.voters.length ?? 0, ...listed)
}
