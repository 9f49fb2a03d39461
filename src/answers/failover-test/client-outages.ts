/**
 * Finds for how long the users' topics took no writes during a failover test, in the record of downtime. The canary
 * cannot measure this, because its topic may have more or fewer replicas to spare than the users' topics.
 */
import type { State } from '../../engine/store.ts'
import { subjectOf } from '../../engine/records/downtime.ts'
import { periodsIn, totalsOf } from '../../engine/tracking/downtime/queries.ts'

export interface ClientOutages {
  /** The topics that take no writes now. */
  readonly open: readonly string[]
  /** Topic -> its longest period so far. */
  readonly lengthsMs: ReadonlyMap<string, number>
}

/** A topic counts only while more of its partitions are unwritable than at the `start` of the test. */
export function clientOutagesOf(start: State, { at, downtime }: State): ClientOutages {
  const periods = periodsIn(downtime, 'unwritable', { from: at.wall - (at.mono - start.at.mono), until: Infinity })
  const nameOf = (subject: number): string => downtime.subjects[subject]?.name ?? ''
  const tolerated = (subject: number): number =>
    nameOf(subject) === start.judgement.canary?.topic
      ? Infinity
      : (start.ledger.unwritable.open.get(nameOf(subject))?.partitions ?? 0)
  const counts = new Map<number, number>()
  for (const { keys } of periods.filter(({ isOpen }) => isOpen))
    for (const key of keys) counts.set(subjectOf(key), (counts.get(subjectOf(key)) ?? 0) + 1)
  const { longestMs } = totalsOf(downtime, periods, tolerated)
  return {
    open: [...counts].flatMap(([subject, count]) => (count > tolerated(subject) ? nameOf(subject) : [])).sort(),
    lengthsMs: new Map([...longestMs].flatMap((ms, subject) => (ms > 0 ? [[nameOf(subject), ms] as const] : []))),
  }
}
