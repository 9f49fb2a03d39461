/** Lists the consumer groups whose oldest unread record is at least a minute old. */
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Situation } from '../../situation.ts'
import { settledMs } from '../../subjects/groups/times.ts'
import { suspectGroups } from './states.ts'
import type { GroupVerdict, TopicVerdict } from '../../subjects/groups/verdict.ts'

export interface LaggingGroup {
  readonly verdict: GroupVerdict
  /** The topic with the oldest unread record. A group can be listed again, for a topic that it no longer consumes. */
  readonly topic: TopicVerdict
}

/** Largest lag first. Groups without consumers and abandoned topics come last. undefined without current data. */
export function groupsBehind(situation: Situation): readonly LaggingGroup[] | undefined {
  return situation.view.groups && behindIn(suspectGroups(situation))
}

const behindIn = memoize((verdicts: readonly GroupVerdict[]): readonly LaggingGroup[] => {
  const behind = verdicts.flatMap((verdict) => {
    const old = verdict.topics.filter(({ ageMs }) => ageMs >= settledMs).sort((a, b) => b.ageMs - a.ageMs)
    const oldest = [old.find(({ isAbandoned }) => !isAbandoned), old.find(({ isAbandoned }) => isAbandoned)]
    return oldest.flatMap((topic) => (topic === undefined ? [] : [{ verdict, topic }]))
  })
  const isUnused = ({ verdict, topic }: LaggingGroup): boolean => topic.isAbandoned || verdict.level === 'idle'
  return behind.sort((a, b) => Number(isUnused(a)) - Number(isUnused(b)) || b.topic.ageMs - a.topic.ageMs)
})
