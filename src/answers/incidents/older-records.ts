/** Completes a record from a release that saved neither the periods of the impact nor which servers were tested. */
import { lengthOf, ofClients, type IncidentRecord, type Period, type TestPeriod } from './record.ts'
import { unionOf } from './story.ts'

export const testNote = /^A failover test of (.+) was running\.$/

export function completed(record: IncidentRecord): IncidentRecord {
  if (record.impact.periods !== undefined) return record
  return { ...record, impact: { ...record.impact, periods: periodsOf(record) }, test: testOf(record) }
}

/** The runs are exact, but only the longest were kept. The lanes have the others. */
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

/** Such a release kept a test only as a note, whose wording can no longer change. */
function testOf({ notes, from, until = from }: IncidentRecord): TestPeriod | undefined {
  const names = notes.map((note) => testNote.exec(note)?.[1]).find(Boolean)
  const servers = names?.split(/, | and /).map((name) => name.replace('ZooKeeper server', 'zookeeper'))
  return servers && { from, until, servers }
}
