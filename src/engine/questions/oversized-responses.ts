/** Which brokers are no longer asked for something, because their response was too large for their heap's safety. */
import { respondingAddresses } from '../../model/facts/liveness.ts'
import type { OversizedResponse } from '../../model/facts/oversized.ts'
import type { Situation } from '../situation.ts'

export interface OversizedBrokers {
  readonly lists: OversizedResponse['lists']
  readonly brokers: readonly number[]
  /** The size of the largest of their responses. */
  readonly bytes: number
}

/** One entry for each kind of response. Leaves out brokers that do not respond. */
export function oversizedResponses({ view }: Pick<Situation, 'view'>): readonly OversizedBrokers[] {
  const liveness = view.liveness?.value
  if (liveness?.oversized === undefined) return []
  const found = new Map<OversizedResponse['lists'], OversizedBrokers>()
  for (const [id, responding] of respondingAddresses(view.knownBrokers, liveness)) {
    for (const { address, lists, bytes } of liveness.oversized) {
      if (address !== responding) continue
      const before = found.get(lists) ?? { brokers: [], bytes: 0 }
      found.set(lists, { lists, brokers: [...before.brokers, id], bytes: Math.max(before.bytes, bytes) })
    }
  }
  return [...found.values()]
}
