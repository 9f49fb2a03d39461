/**
 * Decides which findings of the timeline form one incident: everything that overlaps, from the first symptom until
 * clients are served and redundancy is back. The stops of a rolling restart are joined too.
 */
import { maxRestartMs } from '../../../answers/incidents/rolling-restart.ts'
import type {
  DirectoryFailure,
  LoggedFailover,
  FetchStall,
  QuorumLoss,
  Timeline,
  TotalOutage,
  Unavailability,
  ZookeeperLoss,
} from '../timeline/types.ts'

/** The findings that belong to one incident. Each list is in the order of start. */
export interface IncidentFindings {
  readonly failovers: LoggedFailover[]
  readonly directoryFailures: DirectoryFailure[]
  readonly quorumGaps: QuorumLoss[]
  readonly zookeeperGaps: ZookeeperLoss[]
  readonly totalOutages: TotalOutage[]
  readonly fetchStalls: FetchStall[]
  readonly unavailable: Unavailability[]
}

export interface IncidentParts extends IncidentFindings {
  readonly from: number
  /** When the incident ended. Undefined if no line shows the end of one of the findings. */
  until: number | undefined
  /** A finding that begins by this time belongs to the incident. */
  reach: number
}

/** A new symptom this soon after the end continues the incident, as in the running exporter. */
const reopenMs = 15_000
/** Clean stops at most this far apart are one rolling restart, as in the running exporter. */
const rollingRestartGapMs = 10 * 60_000
/**
 * A finding without an end draws later findings into its incident only for this long. A server that never returns may
 * have been decommissioned, and must not join all later failures into one incident.
 */
const maxOpenReachMs = 3_600_000

interface Symptom {
  readonly from: number
  readonly until: number | undefined
  readonly addTo: (findings: IncidentFindings) => void
}

const symptomsOf = <T extends { readonly from: number; readonly until: number | undefined }>(
  items: readonly T[],
  listIn: (findings: IncidentFindings) => T[],
  endOf = (item: T): number | undefined => item.until,
): Symptom[] =>
  items.map((item) => ({ from: item.from, until: endOf(item), addTo: (into) => void listIn(into).push(item) }))

/**
 * When redundancy was restored after a failover: the server was back and, if a line shows that, had rejoined the ISRs.
 */
export function recoveryOf({ from, until, phases, isDurationUnknown }: LoggedFailover): number | undefined {
  if (until === undefined) return isDurationUnknown ? from : undefined
  return Math.max(until, phases.find(({ name }) => name === 'back in ISR')?.until ?? until)
}

/**
 * Whether the failover is about a server. A ZooKeeper session with an unknown owner may be any client's, so its end is
 * not an incident.
 */
export const isOfServer = ({ scope }: LoggedFailover): boolean => scope !== 'client'

/** Returns the incidents in time order. */
export function partsOfIncidents(timeline: Timeline): IncidentParts[] {
  const lostQuorums = timeline.quorumGaps.filter(({ kind }) => kind === 'lost')
  const symptoms = [
    ...symptomsOf(timeline.failovers.filter(isOfServer), ({ failovers }) => failovers, recoveryOf),
    ...symptomsOf(timeline.directoryFailures, ({ directoryFailures }) => directoryFailures),
    ...symptomsOf(lostQuorums, ({ quorumGaps }) => quorumGaps),
    ...symptomsOf(timeline.zookeeperGaps, ({ zookeeperGaps }) => zookeeperGaps),
    ...symptomsOf(timeline.totalOutages, ({ totalOutages }) => totalOutages),
    ...symptomsOf(timeline.fetchStalls, ({ fetchStalls }) => fetchStalls),
    ...symptomsOf(timeline.unavailable, ({ unavailable }) => unavailable),
  ].sort((a, b) => a.from - b.from)
  const incidents: IncidentParts[] = []
  for (const { from, until, addTo } of symptoms) {
    let incident = incidents.at(-1)
    if (incident === undefined || from > incident.reach) {
      const findings = {
        failovers: [],
        directoryFailures: [],
        quorumGaps: [],
        zookeeperGaps: [],
        totalOutages: [],
        fetchStalls: [],
        unavailable: [],
      }
      incident = { from, until, reach: from, ...findings }
      incidents.push(incident)
    }
    incident.until = until === undefined || incident.until === undefined ? undefined : Math.max(incident.until, until)
    incident.reach = Math.max(incident.reach, until === undefined ? from + maxOpenReachMs : until + reopenMs)
    addTo(incident)
  }
  return withRollingRestartsJoined(incidents)
}

/**
 * Whether the findings are planned maintenance: only clean stops, with no failed start, no late recovery and no effect
 * on clients, replication or the quorum.
 */
export const isMaintenance = ({ failovers, ...others }: IncidentFindings): boolean =>
  failovers.every(({ how, losses }) => how === 'stop' && losses.every(({ detail }) => detail === undefined)) &&
  failovers.every((failover) => (recoveryOf(failover) ?? failover.from) - failover.from <= maxRestartMs) &&
  [
    others.directoryFailures,
    others.quorumGaps,
    others.zookeeperGaps,
    others.totalOutages,
    others.fetchStalls,
    others.unavailable,
  ].every(({ length }) => length === 0)

function withRollingRestartsJoined(incidents: readonly IncidentParts[]): IncidentParts[] {
  const joined: IncidentParts[] = []
  for (const incident of incidents) {
    const last = joined.at(-1)
    if (last === undefined || !continuesRollingRestart(last, incident)) joined.push(incident)
    else {
      last.failovers.push(...incident.failovers)
      last.until = incident.until
      last.reach = incident.reach
    }
  }
  return joined
}

function continuesRollingRestart(last: IncidentParts, next: IncidentParts): boolean {
  if (last.until === undefined || next.from - last.until > rollingRestartGapMs) return false
  const stopped = new Set(last.failovers.flatMap(({ nodes }) => nodes))
  const isOfOthers = next.failovers.every(({ nodes }) => nodes.every((id) => !stopped.has(id)))
  return isOfOthers && isMaintenance(last) && isMaintenance(next)
}
