/** Answers whether the metadata shows every partition as available. */
import type { Situation } from '../../situation.ts'

export function areAllPartitionsAvailable({ view, history, judgement: { health } }: Situation): boolean {
  if (history.undecidedBrokers.size > 0) return false
  return view.topology !== undefined && health?.leaderless === 0 && health.unreachableLeader === 0
}
