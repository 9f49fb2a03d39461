/** Says why the exporter may have no incident with an id. An id is the incident's start, which narrows the reasons down. */
import { maxIncidentRecords, startOfId } from '../../../model/records/incident-ids.ts'
import type { Incident } from '../../../model/records/incident.ts'
import { stripDays } from '../../report/history.ts'
import { momentText, utc } from '../../report/time.ts'
import type { WebDeps } from '../contract.ts'

/** Two exporters date the same fault this far apart at most, because each backdates a start by up to 30 s. */
const nearMs = 60_000

export interface UnknownIncident {
  readonly reason: string
  /** This exporter's incident at the time that the id names. */
  readonly sameTime?: Incident | undefined
}

export function whyUnknown(
  id: string,
  deps: Pick<WebDeps, 'incidents' | 'now' | 'outputs' | 'recordedSince'>,
): UnknownIncident {
  const start = startOfId(id)
  if (start === undefined)
    return { reason: "This is not an incident's id. An id is the start in UTC, such as 20261226-031204." }
  const now = deps.now()
  const sameTime = deps.incidents().find(({ from, until = now }) => from - nearMs <= start && start <= until + nearMs)
  return { reason: `The id names ${momentText(start, utc)}. ${reasonAt(start, deps)}`, sameTime }
}

function reasonAt(start: number, deps: Pick<WebDeps, 'outputs' | 'recordedSince'>): string {
  const recordedSince = deps.recordedSince()
  if (start >= recordedSince)
    return 'The link may be from another exporter or cluster: each exporter gives its incidents its own ids.'
  const begins = `This exporter's record is complete only since ${momentText(recordedSince, utc)}.`
  const { isStateKept, stateFileProblem } = deps.outputs()
  if (isStateKept === undefined)
    return `${begins} The exporter runs without --state.file, so it forgets all incidents when it restarts.`
  if (stateFileProblem !== undefined)
    return `${begins} Its state file has a problem, so a restart may have lost earlier incidents: ${stateFileProblem.cause}.`
  return `${begins} It keeps the last ${maxIncidentRecords} incidents for ${stripDays} days, and loses them with its state file.`
}
