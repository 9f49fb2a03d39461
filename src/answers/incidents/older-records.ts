/** Completes a record from a release that saved neither the periods of the impact nor which servers were tested. */
import { lengthOf, ofClients, type IncidentRecord, type Period, type TestPeriod } from './record.ts'
import { unionOf } from './story.ts'

export const testNote = /^A failover test of (.+) was running\.$/

export function completed(record: IncidentRecord): IncidentRecord {
  if (record.impact.periods !== undefined) return record
  return { ...record, impact: { ...record.impact, periods: periodsOf(record) }, test: testOf(record) }
}

/**
 * Rebuilds the periods of the impact. The runs are exact, but only the longest were kept, so the others come from the
 * timeline rows.
 */
function periodsOf({ impact: { span, runs }, lanes }: IncidentRecord): readonly Period[] {
  if (span === undefined) return []
  const exact = runs.filter(({ severity }) => ofClients.has(severity))
  const drawn = lanes
    .flatMap(({ kind, segments }) => (kind === 'writes' ? segments : []))
    .filter(({ state }) => state === 'critical')
    .map(({ from, until = span.until }) => ({ from: Math.max(from, span.from), until: Math.min(until, span.until) }))
    .filter(
      ({ from, until }) => !exact.some((run) => run.severity === 'unwritable' && run.from < until && run.until > from),
    )
  return unionOf([...exact, ...drawn].filter((period) => lengthOf(period) > 0))
}

/**
 * Reads the failover test from the note in which earlier releases kept it. The note's wording must therefore not
 * change.
 */
function testOf({ notes, from, until = from }: IncidentRecord): TestPeriod | undefined {
  const names = notes.map((note) => testNote.exec(note)?.[1]).find(Boolean)
  const servers = names?.split(/, | and /).map((name) => name.replace('ZooKeeper server', 'zookeeper'))
  return servers && { from, until, servers }
}
