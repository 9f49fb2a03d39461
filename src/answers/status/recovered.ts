/** The sentences for faults that are not seen now, and may return. */
import type { FiringAlert } from '../../engine/records/faults.ts'
import type { Situation } from '../../engine/situation.ts'
import type { Recurrence } from '../../engine/subjects/episodes/recurrence.ts'
import { brokersBehind } from '../../engine/tracking/faults/unstable.ts'
import { brokers, capitalize } from '../../model/text/text.ts'
import { stillFiringClause } from '../advice/still-firing.ts'
import { recurringStallsClause } from '../incidents/episode-text.ts'
import type { Wording } from '../../wording/sentences.ts'

export function recoveredText(alerts: readonly FiringAlert[]): Wording {
  const clause = stillFiringClause(alerts)
  return {
    text: `${clause}, although the fault is no longer seen.`,
    whileServing: `Recovered, but ${clause}.`,
    advice: 'Wait for the alert to resolve. That takes up to 2 minutes, unless the fault returns.',
  }
}

export function recurringStallsText(stalls: Recurrence, situation: Situation): Wording {
  const suspects = brokersBehind(situation, stalls)
  const clause = recurringStallsClause(stalls)
  return {
    text: `${capitalize(clause)}.`,
    whileServing: `Serving now, but ${clause}.`,
    advice:
      suspects.length > 0
        ? `${capitalize(brokers(suspects))} responded late during these stalls. Check the GC log, the CPU limit and the network link there.`
        : 'Look for packet loss between the brokers (ip -s link, nstat TcpRetransSegs), and for ReplicaFetcher errors in their logs. The incident names the partitions.',
  }
}
