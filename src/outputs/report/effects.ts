/** Describes an incident's impact on clients. The text has amounts only where the figures beside it would mislead. */
import type { Incident } from '../../model/records/incident.ts'
import { count, fullList, truncate } from '../../model/text/text.ts'

/** Describes the impact. Call this only for an incident that affected clients. */
export function effectText(incident: Incident): string {
  const { topics, groups = [], outcome } = incident
  if (outcome !== undefined) return outcome
  const isOngoing = incident.origin === 'exporter' && incident.impactPeriods.some(({ until }) => until === undefined)
  const [were, had, stopped] = isOngoing ? ['have been', 'have had', 'stops'] : ['were', 'had', 'stopped']
  if (topics.length === 0) return groups.length > 0 ? `Consumer groups ${were} blocked.` : `Clients ${were} affected.`
  const counted = countedTopics(incident)
  const offline = counted.filter(({ unreadableMs }) => unreadableMs > 0)
  const all = topicsText(counted, incident.moreTopics)
  if (offline.length === 0) return `Writes with acks=all to ${all} ${were} interrupted.`
  if (offline.length === counted.length + incident.moreTopics)
    return `Partitions of ${all} ${had} no working leader, which ${stopped} their reads and writes.`
  return `Some partitions ${had} no working leader, and writes with acks=all to ${all} ${were} interrupted.`
}

/** An internal topic counts only if no user topic was affected. */
export function countedTopics({ topics }: Incident): Incident['topics'] {
  const ofUsers = topics.filter(({ isInternal }) => !isInternal)
  return ofUsers.length > 0 ? ofUsers : topics
}

const maxNameLength = 80
const maxNames = 3

/**
 * Names all topics, or only counts them. Naming only the first few would mislead, because the topic that was affected
 * for longest may be idle, and matter least.
 */
function topicsText(topics: Incident['topics'], more: number): string {
  if (more > 0 || topics.length > maxNames) return count(topics.length + more, 'topic')
  return fullList(topics.map(({ topic }) => truncate(topic, maxNameLength)))
}
