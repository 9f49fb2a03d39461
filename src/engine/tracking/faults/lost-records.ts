/** Lost records and unclean leader elections. Each event is a warning for an hour, then a note for a day. */
import {
  dataLossNoteMs,
  dataLossWarningMs,
  eventsWithin,
  type IncompleteCheck,
  type Truncation,
  type UncleanElection,
} from '../../../model/records/data-loss.ts'
import type { Situation } from '../../situation.ts'
import type { Detection } from './fault.ts'

function byAge<Event extends { readonly at: number }>(events: readonly Event[], nowWall: number): Detection<Event>[] {
  return eventsWithin(events, dataLossNoteMs, nowWall).map((event) => ({
    holds: true,
    severity: nowWall - event.at < dataLossWarningMs ? 'warning' : 'note',
    detail: event,
  }))
}

function ofTopic<Event extends { readonly topic: string }>(found: Detection<Event>): Detection<Event> {
  return { ...found, subject: { topic: found.detail.topic } }
}

export function recordsTruncated({ history, at }: Situation): readonly Detection<Truncation>[] {
  return byAge(history.dataLoss.truncations, at.wall).map(ofTopic)
}

export function uncleanElection({ history, at }: Situation): readonly Detection<UncleanElection>[] {
  return byAge(history.dataLoss.uncleanElections, at.wall).map(ofTopic)
}

export function dataLossUnchecked({ history, at }: Situation): readonly Detection<IncompleteCheck>[] {
  const { incompleteCheck } = history.dataLoss
  const checks = eventsWithin(incompleteCheck ? [incompleteCheck] : [], dataLossNoteMs, at.wall)
  return checks.map((detail) => ({ holds: true, detail }))
}

/** `at` is the time of the last loss (Unix ms). `records` counts all losses since the exporter started. */
export function canaryRecordsLost({
  history,
  at,
}: Situation): readonly Detection<{ readonly at: number; readonly records: number }>[] {
  const { lostAt, lostRecords: records = 0 } = history.canary
  return byAge(lostAt === undefined ? [] : [{ at: lostAt, records }], at.wall)
}
