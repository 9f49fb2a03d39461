/**
 * Colours the timeline: pauses during maintenance and failover tests get the colour of maintenance, and nothing during
 * an outage does.
 */
import type { Incident, TimelineRow, Segment, Span } from '../../model/records/incident.ts'

/**
 * Corrects the states of segments by the kind of their incident, which is not known yet when timeline rows are
 * recorded. This hides no impact, because maintenance that harms clients is not of kind `maintenance`.
 */
export function withPlannedPauses(
  rows: readonly TimelineRow[],
  incidents: readonly Pick<Incident, 'kind' | 'from' | 'until'>[],
): readonly TimelineRow[] {
  const planned = incidents.filter(({ kind }) => kind === 'maintenance')
  const outages = incidents.filter(({ kind }) => kind === 'outage')
  const shown = (segment: Segment): Segment => {
    const isFault = segment.state === 'critical' || segment.state === 'warning'
    if (isFault && isDuring(segment, planned)) return { ...segment, state: 'maintenance' }
    // Use `warning` and not `critical`, because a harmless stop or a catch-up can be part of an outage too. The rows of
    // the clients show the impact.
    if (segment.state === 'maintenance' && isDuring(segment, outages)) return { ...segment, state: 'warning' }
    return segment
  }
  return rows.map((row) => ({ ...row, segments: row.segments.map(shown) }))
}

function isDuring(segment: Segment, spans: readonly Span[]): boolean {
  const middle = (segment.from + (segment.until ?? Infinity)) / 2
  return spans.some(({ from, until = Infinity }) => from <= middle && middle <= until)
}
