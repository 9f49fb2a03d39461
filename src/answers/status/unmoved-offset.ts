/** Dates the offset at which a consumer group has stopped, so that the reader can find that moment in the consumer's log. */
import { pollFactsOf } from '../../engine/questions/groups/states.ts'
import type { Situation } from '../../engine/situation.ts'
import { pausedMs } from '../../engine/subjects/groups/times.ts'
import type { GroupVerdict } from '../../engine/subjects/groups/verdict.ts'

export interface UnmovedOffset {
  readonly topic: string
  readonly partition: number
  /** Unix ms. The offset may have stopped earlier. */
  readonly since: number
}

/** The partition that the group's diagnosis names. undefined if records have not waited long for a commit there. */
export function unmovedOffsetOf({ diagnosis }: GroupVerdict, situation: Situation): UnmovedOffset | undefined {
  const poll = pollFactsOf(situation)
  if (poll === undefined || !('worst' in diagnosis)) return undefined
  const { partition, waitedMs } = diagnosis.worst.commitHistory
  const polledAt = situation.at.wall - (situation.at.mono - poll.nowMs)
  return waitedMs >= pausedMs ? { topic: diagnosis.topic, partition, since: polledAt - waitedMs } : undefined
}
