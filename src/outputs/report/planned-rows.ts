/** Gives the colour of maintenance to the pauses of maintenance and of failover tests, and to nothing in an outage. */
import type { Incident, TimelineRow, Segment, Span } from '../../model/records/incident.ts'

/** Lanes are recorded before the kind of their incident is known. Maintenance that does harm has another kind. */
export function withPlannedPauses(
  rows: readonly TimelineRow[],
  incidents: readonly Pick<Incident, 'kind' | 'from' | 'until'>[],
): readonly TimelineRow[] {
  const planned = incidents.filter(({ kind }) => kind === 'maintenance')
  const outages = incidents.filter(({ kind }) => kind === 'outage')
  const shown = (segment: Segment): Segment => {
    const isFault = segment.state === 'critical' || segment.state === 'warning'
    if (isFault && isDuring(segment, planned)) return { ...segment, state: 'maintenance' }
    // Not critical, because a harmless stop or a catch-up can be part of an outage too. The clients' lanes show the harm.
    if (segment.state === 'maintenance' && isDuring(segment, outages)) return { ...segment, state: 'warning' }
    return segment
  }
  return rows.map((row) => ({ ...row, segments: row.segments.map(shown) }))
}

function isDuring(segment: Segment, spans: readonly Span[]): boolean {
  const middle = (segment.from + (segment.until ?? Infinity)) / 2
  return spans.some(({ from, until = Infinity }) => from <= middle && middle <= until)
}
