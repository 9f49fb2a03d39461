/** Detects what planned work leaves behind: a throttle, and a broker's registration. */
import type { ThrottleKeys } from '../../engine/subjects/partitions/throttles.ts'
import type { Situation } from '../../engine/situation.ts'
import type { Affected } from '../../engine/questions/risks/affected.ts'

export interface LeftOverThrottle extends Affected {
  readonly keys: ThrottleKeys
}

/**
 * Finds a replication throttle that remains although no reassignment runs. A throttle needs both the topics' replica
 * lists and a rate. One that already slows replicas down is reported as the fault `throttled` instead.
 */
export function leftOverThrottle({ history, judgement }: Situation): LeftOverThrottle | undefined {
  const throttles = history.degradation.throttles?.value
  if (throttles === undefined || judgement.moves?.partitions !== 0 || judgement.degradation?.throttle !== undefined)
    return undefined
  // Consider only running brokers. The configs of a removed broker are kept until they go stale, and kafka-configs.sh
  // cannot change them.
  const isUp = (id: number): boolean => judgement.brokers.get(id)?.state === 'up'
  if (![...throttles.rates.keys()].some(isUp)) return undefined
  const brokers = new Map([...throttles.keys.brokers].filter(([id]) => isUp(id)))
  return { names: throttles.topics, keys: { ...throttles.keys, brokers } }
}

/** Fenced brokers that are no longer expected. Kafka lists fenced brokers from 4.0 on. */
export function removedButRegistered({ view, judgement }: Situation): Affected | undefined {
  if (!judgement.hasMetadata || judgement.hidesTopics) return undefined
  const ids = [...(view.quorum?.value.fenced ?? [])].filter((id) => !judgement.brokers.has(id))
  return ids.length === 0 ? undefined : { names: ids.sort((a, b) => a - b).map(String) }
}
