/** Which brokers delay the exporter's requests, because its request quota is exhausted. */
import { respondingAddresses } from '../../model/facts/liveness.ts'
import type { Situation } from '../situation.ts'

export function throttlingBrokers({ view }: Pick<Situation, 'view'>): readonly number[] {
  const liveness = view.liveness?.value
  const throttled = liveness?.throttled
  if (throttled === undefined) return []
  return [...respondingAddresses(view.knownBrokers, liveness)].flatMap(([id, address]) =>
    throttled.includes(address) ? id : [],
  )
}
