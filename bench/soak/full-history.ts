/**
 * A state file whose list of incidents is full. At a soak's rate of faults the list would take five hours to fill, and
 * its growth could not be told from a leak. The records are copies of one cycle of the soak's own faults.
 */
import { readFileSync } from 'node:fs'
import { incidentKindOf } from '../../src/answers/incidents/describe.ts'
import { type IncidentRecord } from '../../src/answers/incidents/record.ts'
import { newId } from '../../src/model/records/incident-ids.ts'
import { maxIncidentRecords } from '../../src/model/records/incident-ids.ts'

const recording = new URL('./incidents.json', import.meta.url)
const intervalMs = 3_600_000
/** A number in a record from this value up is a Unix time in ms, because no duration or count comes near it. */
const minUnixMs = 1e12

export function fullHistory(now: number): { version: 1; writtenAt: number; incidents: readonly IncidentRecord[] } {
  const cycle = JSON.parse(readFileSync(recording, 'utf8')) as IncidentRecord[]
  // The recorder drops minor incidents from the older half first, so in the long run that half has only outages.
  const outages = cycle.filter((record) => incidentKindOf(record, now) === 'outage')
  const records = [...repeated(outages, maxIncidentRecords / 2), ...repeated(cycle, maxIncidentRecords / 2)]
  const incidents = records.map((record, index) => movedTo(now - (records.length - index) * intervalMs, record))
  return { version: 1, writtenAt: now, incidents }
}

function repeated(records: readonly IncidentRecord[], length: number): readonly IncidentRecord[] {
  return Array.from({ length: Math.ceil(length / records.length) }, () => records)
    .flat()
    .slice(0, length)
}

function movedTo(from: number, record: IncidentRecord): IncidentRecord {
  const byMs = Math.round(from - record.from)
  const move = (_key: string, value: unknown): unknown =>
    typeof value === 'number' && value >= minUnixMs ? value + byMs : value
  return { ...(JSON.parse(JSON.stringify(record, move)) as IncidentRecord), id: newId(from, []) }
}
