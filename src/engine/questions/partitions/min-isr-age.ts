/**
 * Says how old the min.insync.replicas values are that failure margins and plans use, and whether outputs must state
 * that age.
 */
import { currentConfigsMs, type Configs } from '../../../model/facts/configs.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Situation } from '../../situation.ts'

export interface MinIsrAge {
  /** The age of the oldest value. */
  readonly ms: number
  /**
   * Whether a config change from more than about a minute ago may be missing. If so, a statement that depends on min
   * ISR must give the age.
   */
  readonly isOld: boolean
}

/**
 * The age from which the values count as old. The margin leaves time for a read that starts one poll late, or is slow.
 */
const oldAfterMs = 1.5 * currentConfigsMs

/**
 * When the oldest min.insync.replicas of a topic was read. The brokers' defaults are read together with the topics, so
 * they need no age of their own.
 */
const oldestRead = memoize(({ topics }: Configs) => {
  let at = Infinity
  for (const { minInsyncReplicas, observedAt } of topics.values()) {
    if (minInsyncReplicas !== undefined) at = Math.min(at, observedAt)
  }
  return { at }
})

/** undefined if no value has been read from Kafka. */
export function minIsrAge({ at, view }: Pick<Situation, 'at' | 'view'>): MinIsrAge | undefined {
  const readAt = view.configs === undefined ? Infinity : oldestRead(view.configs.value).at
  if (readAt === Infinity) return undefined
  const ms = at.mono - readAt
  return { ms, isOld: ms >= oldAfterMs }
}
