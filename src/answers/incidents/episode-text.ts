/** How often a server has paused or restarted, or writes have stalled, in words. Incidents, steps and the status share it. */
import { episodesOf } from '../../engine/questions/servers/unstable.ts'
import type { Situation } from '../../engine/situation.ts'
import type { Recurrence } from '../../engine/subjects/episodes/recurrence.ts'
import type { UnstableServer } from '../../engine/tracking/faults/unstable.ts'
import { durationText } from '../../model/text/text.ts'

const secondsText = (ms: number): string => durationText(Math.round(ms / 1_000))

/** `was unresponsive 7 times in 3 min, for 41 s in all` */
export function episodesClause(situation: Situation, server: UnstableServer): string {
  const { pattern, count, from, until, totalMs } = server
  const often = `${count} times in ${secondsText(until - from)}`
  if (pattern === 'restarts') return `has stopped ${often} without a turn`
  const hasStalled = episodesOf(situation, server).episodes.some(({ symptom }) => symptom === 'stalled')
  return `was ${hasStalled ? 'stalled or ' : ''}unresponsive ${often}, for ${secondsText(totalMs)} in all`
}

/** `writes with acks=all have stalled 4 times in 2 min, for 47 s in all` */
export function recurringStallsClause(stalls: Recurrence | undefined): string {
  if (stalls === undefined) return 'writes with acks=all keep stalling'
  const { count, from, until, totalMs } = stalls
  return `writes with acks=all have stalled ${count} times in ${secondsText(until - from)}, for ${secondsText(totalMs)} in all`
}
