/** Finds the servers whose last start did not last. Another start would probably end in the same way. */
import type { Situation } from '../../situation.ts'
import { repeatWithinMs } from '../../subjects/episodes/recurrence.ts'
import type { ServerLifecycle } from '../../subjects/server-lifecycle/lifecycle.ts'
import { maintainedServers } from '../turn-phases.ts'
import { lifecycleOf, mayBeCleanStop, outageOf } from '../../questions/servers/exits.ts'

/** Whether the server has exited soon after a start that the exporter saw, and nothing shows that it was asked to stop. */
export function wasShortLived(situation: Situation, kind: ServerLifecycle['kind'], id: string | number): boolean {
  const [lifecycle, outage] = [lifecycleOf(situation, kind, id), outageOf(situation, kind, id)]
  if (outage?.hasExited !== true || outage.since - (lifecycle?.returnedAt ?? -Infinity) >= repeatWithinMs) return false
  if (outage.ownCause !== undefined) return true
  // A voter or a single broker hands over no partitions, so any exit of theirs is presumed to be clean.
  const handsOver = kind === 'broker' && situation.judgement.brokers.size > 1
  const wasStopped = outage.wasSignalled === true || (handsOver ? mayBeCleanStop(outage) : outage.stop === 'clean')
  const isPlanned = maintainedServers(situation).some(
    (each) => lifecycleOf(situation, each.kind, each.id) === lifecycle,
  )
  return !wasStopped && !isPlanned
}
