/** What a person needs to judge a night's words: the webhook's messages, and apart from them what really happened. */
import { eventsOf, streamsOf } from './history.ts'
import { failureRuns, playedPeriodOf, topicOutagesOf } from './outages.ts'
import { coveredMs, overlaps, type Period } from '../../judges/periods.ts'
import type { Event, NightRecord } from './record.ts'
import { clock, describeEvent, describeSetup } from './report.ts'

const DONE: readonly Event['kind'][] = [
  'episode',
  'act',
  'impairment',
  'operation',
  'min-isr',
  'proxy',
  'exporter',
  'election',
  'stall',
]

export function describeMessages(record: NightRecord): string {
  return eventsOf(record, 'message')
    .map(({ at, text }) => `## ${clock(at)} UTC\n\n${text}\n`)
    .join('\n')
}

export function describeTruth(record: NightRecord, period: Period = playedPeriodOf(record)): string {
  const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`
  const done = record.events
    .filter(({ kind, at }) => DONE.includes(kind) && at >= period.from && at <= period.until)
    .map((event) => `- ${clock(event.at)} ${describeEvent(event) ?? ''}`)
  const topics = topicOutagesOf(record).map(
    ({ topic, seen, certain }) =>
      `- ${topic}: ${seconds(coveredMs(seen, period))} (${seconds(coveredMs(certain, period))} without the producer's last timeouts)`,
  )
  const failures = streamsOf(record).flatMap((stream) =>
    failureRuns(record, stream)
      .filter((run) => overlaps(run, period))
      .map(({ from, until }) => `- ${clock(from)} to ${clock(until)} ${stream} (${seconds(until - from)})`),
  )
  const sections = [
    `Seed ${record.plan.seed}: ${describeSetup(record.plan.setup)}. Times are UTC.`,
    '## What was done',
    done.join('\n'),
    '## Time without writes at the producer',
    topics.join('\n'),
    '## Failed writes and commits',
    failures.sort().join('\n') || 'None.',
  ]
  return `${sections.join('\n\n')}\n`
}
