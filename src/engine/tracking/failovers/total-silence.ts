/**
 * Follows a time in which no server at all responds. A cut of the exporter's own network then looks the same as a failed
 * switch between the servers, and no server can be asked. Afterwards the quorum's epoch distinguishes the two, because
 * voters that lose each other have to elect a leader again. The order in which the servers return does not matter.
 */
import { wallOf } from '../../../model/time/instant.ts'
import type { Failover, AllUnresponsivePeriod } from '../../records/failovers.ts'
import type { Situation } from '../../situation.ts'
import { serversOf } from '../../subjects/quorum/metadata-mode.ts'
import { isFinal, isStillDown, isWithinQuorumWait } from './confirmation.ts'
import { isQuorumStillLost } from './recovery-proofs.ts'

export function nextAllUnresponsivePeriod(
  { members, totalSilence }: Failover,
  situation: Situation,
): AllUnresponsivePeriod | undefined {
  const { view, history, judgement, at } = situation
  const kind = history.coordinator ?? 'zookeeper'
  const voters = serversOf(view, kind)
  const pending = totalSilence?.outcome === undefined ? totalSilence : undefined
  if (judgement.reachable === false && !voters.some(({ state }) => state === 'up')) {
    const epoch = pending === undefined ? history.quorums[kind]?.newest?.epoch : pending.epoch
    const isWatched = epoch !== undefined || voters.length > 0
    const isUndecided = pending !== undefined || members.some((member) => !member.hasEnded && !isFinal(member))
    return isWatched && isUndecided ? { epoch, until: at.wall } : totalSilence
  }
  if (pending === undefined) return totalSilence
  const mayStillRespond =
    isWithinQuorumWait(pending, situation) || members.some(isStillDown) || isQuorumStillLost(situation, kind)
  return { ...pending, outcome: outcomeOf(pending, situation) ?? (mayStillRespond ? undefined : 'unknown') }
}

/** undefined until the quorum's leader has responded after the silence. */
function outcomeOf(
  { epoch, until }: AllUnresponsivePeriod,
  { history, judgement, at }: Situation,
): AllUnresponsivePeriod['outcome'] {
  const kind = history.coordinator ?? 'zookeeper'
  const leadership = history.quorums[kind]?.newest
  if (leadership?.epoch === undefined || wallOf(leadership.at, at) <= until) return undefined
  if (epoch === undefined) return 'unknown'
  if (leadership.epoch !== epoch) return 'new_epoch'
  // A leader that was cut off can claim its old epoch for a moment, so the same epoch counts only with a majority.
  return judgement.quorums.get(kind)?.available === true ? 'same_epoch' : undefined
}
