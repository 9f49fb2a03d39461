/**
 * Checks the exporter's data loss reports. The exporter must report a loss if records are missing below a high
 * watermark that it had seen. It must not report a loss otherwise.
 */
import { eventsOf, latest } from '../history.ts'
import { gapsOf, lossesOf, seenByExporter, type Gap } from '../losses.ts'
import type { NightRecord } from '../record.ts'
import { about, type Finding } from '../../../judges/finding.ts'

/** A data loss report: an increase of `kafka_ha_truncated_records_total` for one topic. */
interface Report {
  readonly topic: string
  readonly records: number
  readonly at: number
}

/** The deadline for the exporter to report lost records. It starts at the first write after the log was truncated. */
export const REPORT_DEADLINE_MS = 15_000

function reportsOf({ events }: NightRecord): Report[] {
  const counts = new Map<string, number>()
  return events.flatMap((event) => {
    // The counter restarts at 0 when the exporter restarts.
    if (event.kind === 'exporter' && event.verb === 'start') counts.clear()
    if (event.kind !== 'scrape') return []
    return Object.entries(event.truncated).flatMap(([topic, count]) => {
      const records = count - (counts.get(topic) ?? 0)
      counts.set(topic, count)
      return records > 0 ? [{ topic, records, at: event.at }] : []
    })
  })
}

/**
 * How many of the lost records the exporter must have known about. High watermarks that it saw before a SIGKILL are
 * ignored, because they may not have reached its state file.
 */
function knownToExporter(record: NightRecord, loss: Gap): number {
  const killedAt = eventsOf(record, 'exporter', 0, loss.foundAt).findLast(({ verb }) => verb === 'kill')?.at
  return seenByExporter(record, loss, killedAt).length
}

function isReported(record: NightRecord, loss: Gap): boolean {
  const nextEpisode = eventsOf(record, 'episode', loss.foundAt)[0]
  return reportsOf(record).some(
    ({ topic, at }) =>
      topic === loss.partition.topic.name && at >= loss.from && (nextEpisode === undefined || at <= nextEpisode.at),
  )
}

/** The losses that the exporter has to report and has not reported yet. */
export function unreportedLosses(record: NightRecord): Gap[] {
  return lossesOf(record).filter((loss) => knownToExporter(record, loss) > 0 && !isReported(record, loss))
}

export function judgeDataLoss(record: NightRecord): Finding[] {
  return [
    ...lossesOf(record).flatMap((loss) => judgeLoss(record, loss)),
    ...reportsOf(record).flatMap((report) => judgeReport(record, report)),
  ]
}

function judgeLoss(record: NightRecord, loss: Gap): Finding[] {
  const { held, violated, undecided } = about('data loss', loss.next.doneAt)
  const known = knownToExporter(record, loss)
  const text = `${loss.partition.name} lost ${loss.acknowledged.length} acknowledged records, ${known} of them below a high watermark that the exporter had seen`
  if (isReported(record, loss)) return [held(`${text}; it was reported`)]
  if (known === 0) return [held(text)]
  const endedAt = record.events.at(-1)?.at ?? 0
  const isOverdue = endedAt >= loss.next.doneAt + REPORT_DEADLINE_MS
  return [isOverdue ? violated(`${text}; no loss was reported`) : undecided(`${text}; the night ended too soon`)]
}

/**
 * Checks for over-reporting within one episode. The exporter must not report more lost records for a topic than can
 * really be missing.
 */
function judgeReport(record: NightRecord, { topic, at }: Report): Finding[] {
  const { violated, undecided } = about('data loss', at)
  const from = latest(record, 'episode', at)?.at ?? 0
  const reported = reportsOf(record)
    .filter((report) => report.topic === topic && report.at >= from && report.at <= at)
    .reduce((sum, { records }) => sum + records, 0)
  const consumed = new Set(record.consumed)
  // Include records lost in the previous episode, because the exporter may report a loss late.
  const since = latest(record, 'episode', from - 1)?.at ?? 0
  const gaps = gapsOf(record).filter(
    (gap) => gap.partition.topic.name === topic && gap.foundAt >= since && gap.from <= at,
  )
  const missing = gaps.flatMap((gap) => [...gap.acknowledged, ...gap.uncertain])
  const isProven =
    missing.some((write) => consumed.has(write.number ?? -1)) || gaps.some((gap) => gap.acknowledged.length > 0)
  if (isProven && reported <= missing.length) return judgeTotal(record, topic, at)
  const text = `${reported} records of ${topic} were reported as lost`
  if (eventsOf(record, 'read', from).length === 0) return [undecided(`${text}; the log was not read afterwards`)]
  if (reported > missing.length) return [violated(`${text}; at most ${missing.length} are missing`)]
  // A failed write may still have been committed, and then lost in the election that ended the outage.
  return gaps.some((gap) => wasLeaderless(record, gap))
    ? [undecided(`${text}; only writes that had failed are missing`)]
    : [violated(`${text}; no record that was acknowledged or consumed is missing`)]
}

/**
 * Compares the reported and the missing records over the whole night. The check per episode allows late reports, so by
 * itself it would miss a loss that is reported twice.
 */
function judgeTotal(record: NightRecord, topic: string, at: number): Finding[] {
  const reported = reportsOf(record)
    .filter((report) => report.topic === topic && report.at <= at)
    .reduce((sum, { records }) => sum + records, 0)
  const missing = gapsOf(record)
    .filter((gap) => gap.partition.topic.name === topic && gap.from <= at)
    .reduce((sum, gap) => sum + gap.acknowledged.length + gap.uncertain.length, 0)
  if (reported <= missing) return []
  const { violated, undecided } = about('data loss', at)
  const text = `${reported} records of ${topic} were reported as lost since the night began`
  const wasRead = eventsOf(record, 'read', latest(record, 'episode', at)?.at ?? 0).length > 0
  return [
    wasRead
      ? violated(`${text}; at most ${missing} are missing`)
      : undecided(`${text}; the log was not read afterwards`),
  ]
}

function wasLeaderless(record: NightRecord, { partition, from, next }: Gap): boolean {
  const views = [latest(record, 'view', from), ...eventsOf(record, 'view', from, next.doneAt)]
  return views.some((view) => (view?.partitions[partition.name]?.leader ?? 0) < 0)
}
