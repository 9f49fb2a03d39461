/** Selects the incidents that affected one topic. */
import type { Incident, TopicImpact } from '../../model/records/incident.ts'
import { isImpactUnknown } from './summary.ts'

export interface TopicIncident {
  readonly incident: Incident
  /** undefined if the report lists no time without writes for the topic. */
  readonly impact: TopicImpact | undefined
  readonly hasLostRecords: boolean
  /** False if the report does not name the topic, but cannot rule it out: its list is cut off, or its impact unknown. */
  readonly isCertain: boolean
}

export function incidentsOfTopic(incidents: readonly Incident[], name: string): readonly TopicIncident[] {
  return incidents.flatMap((incident) => {
    const impact = incident.topics.find(({ topic }) => topic === name) ?? incident.impactOn?.(name)
    const hasLostRecords = incident.dataLoss.topics.some(({ topic }) => topic === name)
    const isCertain = impact !== undefined || hasLostRecords
    const isPossible = (incident.moreTopics > 0 && incident.impactOn === undefined) || isImpactUnknown(incident)
    return isCertain || isPossible ? [{ incident, impact, hasLostRecords, isCertain }] : []
  })
}
