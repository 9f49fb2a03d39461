/** Builds incident records from the failover records in the state file of a release that recorded no incidents. */
import { count, durationText } from '../../model/text/text.ts'
import {
  isPlanned,
  minImpactMs,
  noDataLossRecord,
  noImpactRecord,
  sumOfDataLoss,
  type IncidentRecord,
} from './record.ts'
import { newId } from '../../model/records/incident-ids.ts'
import { minOutageMs } from '../../engine/tracking/failovers/server-loss.ts'
import type { Failover } from '../../engine/records/failovers.ts'

/** Overlapping failovers become one incident. An open failover is left to the recorder, which takes it up. */
export function recordsOfFailovers(failovers: readonly Failover[]): readonly IncidentRecord[] {
  const groups: { from: number; until: number; failovers: Failover[] }[] = []
  for (const failover of failovers.toSorted((a, b) => a.from - b.from)) {
    const { from, until } = failover
    if (until === undefined) continue
    const last = groups.at(-1)
    if (last === undefined || from > last.until) groups.push({ from, until, failovers: [failover] })
    else Object.assign(last, { until: Math.max(last.until, until), failovers: [...last.failovers, failover] })
  }
  const records: IncidentRecord[] = []
  for (const group of groups)
    records.push(recordOf(newId(group.from, records), group.from, group.until, group.failovers))
  return records
}

function recordOf(id: string, from: number, until: number, failovers: readonly Failover[]): IncidentRecord {
  const failures = failovers.flatMap(({ members }) => members)
  const partitions = Math.max(...failovers.map(({ cost }) => cost.unwritable))
  const unwritableMs = failovers.reduce((sum, { cost }) => sum + cost.unwritableMs, 0)
  const impact = `Writes were affected for at least ${durationText(Math.round(unwritableMs / 1_000))} (${count(partitions, 'partition')} at the peak).`
  return {
    id,
    aliases: [],
    from,
    until,
    losses: failures,
    degraded: [],
    impact: noImpactRecord,
    dataLoss: failovers
      .flatMap(({ dataLoss }) => (dataLoss ? [{ ...noDataLossRecord, ...dataLoss }] : []))
      .reduce(sumOfDataLoss, noDataLossRecord),
    advice: [],
    alerts: [],
    gaps: [],
    unconfirmed: [],
    isStartSeen: !failures.some(({ isFoundLost }) => isFoundLost),
    isDisruptive: unwritableMs >= (failures.every(isPlanned) ? minOutageMs : minImpactMs),
    lanes: [],
    notes: [
      'An earlier release recorded this incident, without topics, advice and alerts.',
      ...(unwritableMs >= minImpactMs ? [impact] : []),
    ],
  }
}
