/**
 * Checks the exporter's prediction of how many records a forced unclean election loses. The real loss must be at least
 * the prediction. It may exceed the prediction only by the records written after the exporter's last poll.
 */
import { eventsOf, holdsThroughout, isBrokerUp, latest, wasStarved } from '../history.ts'
import { gapsOf, seenByExporter } from '../losses.ts'
import type { EventOf, NightRecord } from '../record.ts'
import { about, type Finding } from '../../../judges/finding.ts'

export function judgeElectionLoss(record: NightRecord): Finding[] {
  return eventsOf(record, 'election').map((election) => judgeElection(record, election))
}

/** Time enough to find a broker that has started, and to read its log end offsets. */
const READ_MS = 10_000

/**
 * Whether the exporter could know an election's data loss: it has watched the whole episode, and the elected broker has
 * run for `READ_MS`.
 */
function couldBeKnown(record: NightRecord, { elected, requestedAt }: EventOf<'election'>): boolean {
  const from = latest(record, 'episode', requestedAt)?.at ?? 0
  return (
    (['exporter', 'proxy'] as const).every((kind) => eventsOf(record, kind, from, requestedAt).length === 0) &&
    !wasStarved(record, from, requestedAt) &&
    holdsThroughout(record, requestedAt - READ_MS, requestedAt, (at) => isBrokerUp(record, elected, at))
  )
}

function judgeElection(record: NightRecord, election: EventOf<'election'>): Finding {
  const { partition, elected, requestedAt } = election
  const { held, violated, undecided } = about('election loss', requestedAt)
  const stated = election.stated[elected]
  const subject = `the election of broker ${elected} for ${partition}`
  if (stated === undefined)
    return (couldBeKnown(record, election) ? violated : undecided)(`the exporter gave no figure for ${subject}`)
  if (eventsOf(record, 'read', election.at).length === 0) return undecided(`the log was not read after ${subject}`)

  const gaps = gapsOf(record).filter(
    (gap) => gap.partition.name === partition && gap.from <= requestedAt && requestedAt <= gap.next.doneAt,
  )
  const acknowledged = gaps.flatMap((gap) => gap.acknowledged).length
  // The prediction may include records whose writes failed, because the exporter compares log end offsets.
  const uncertain = gaps.flatMap((gap) => gap.uncertain).filter(({ sentAt }) => sentAt <= requestedAt).length
  const polled = gaps.flatMap((gap) => seenByExporter(record, gap)).length
  const text = `${subject} was to lose ${stated} records; it lost ${acknowledged} acknowledged ones, ${polled} of them written before the last poll, and at most ${uncertain} others`
  return stated < polled || stated > acknowledged + uncertain ? violated(text) : held(text)
}
