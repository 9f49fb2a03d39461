/** Whether the exporter's own host keeps it from connecting. Such a failure is no observation of Kafka. */
import type { Situation } from '../situation.ts'

/** How long after the last failed connection the limit is still reported. Most sources poll again within this time. */
const reportedForMs = 30_000

/** What the exporter has run out of, as a clause. undefined if no connection has failed for such a reason lately. */
export function localLimitOf({ sources, at }: Pick<Situation, 'sources' | 'at'>): string | undefined {
  const limits = [...(sources?.values() ?? [])].flatMap(({ localLimit }) => localLimit ?? [])
  return limits.find((limit) => at.mono - limit.at < reportedForMs)?.detail
}
