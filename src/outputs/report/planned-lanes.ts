/** Gives the pauses of maintenance and of failover tests the colour that their incidents have. */
import type { Incident, Lane, Segment } from '../../model/records/incident.ts'

/** Lanes are recorded before the kind of their incident is known. Maintenance that does harm has another kind. */
export function withPlannedPauses(lanes: readonly Lane[], incidents: readonly Incident[]): readonly Lane[] {
  const planned = incidents.filter(({ kind }) => kind === 'maintenance')
  const shown = (segment: Segment): Segment => {
    if (segment.state !== 'critical' && segment.state !== 'warning') return segment
    const middle = (segment.from + (segment.until ?? Infinity)) / 2
    const isPlanned = planned.some(({ from, until = Infinity }) => from <= middle && middle <= until)
    return isPlanned ? { ...segment, state: 'maintenance' } : segment
  }
  return planned.length === 0 ? lanes : lanes.map((lane) => ({ ...lane, segments: lane.segments.map(shown) }))
}
