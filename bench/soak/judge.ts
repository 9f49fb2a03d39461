/** Judges the records of a soak: its findings, and whether heap, handles and state files are flat. */
import { maxTopics } from '../../src/answers/incidents/availability.ts'
import { maxIncidentRecords } from '../../src/model/records/incident-ids.ts'
import { maxSegments } from '../../src/answers/incidents/timeline.ts'
import { maxFailoverRecords as maxFailovers } from '../../src/engine/tracking/failovers/failovers.ts'
import { hasExited, type Sample, type SoakRecord } from './records.ts'
import { judgeTrends, resourceMeasures, type Measure, type Outcome } from './trends.ts'
import { mebibyte } from '../usage.ts'

type TimedSample = Sample & { readonly seconds: number }

/**
 * The histories in a state file that may grow for the whole run, each with its bound. The failovers fill in about 40
 * minutes, a timeline in 100, and deleted topics stay for 66 days. A history leaks if it passes its bound, or if its
 * entries grow. Whatever is not listed here must be flat.
 */
const histories = [
  ['incidents', maxIncidentRecords],
  ['failovers', maxFailovers],
  ['segments', maxSegments],
  ['topics', maxTopics],
] as const

const otherStateBytes = ({ state }: Sample): number =>
  histories.reduce((bytes, [name]) => bytes - state[name].bytes, state.bytes)

const measures: readonly Measure<Sample>[] = [
  ...resourceMeasures,
  { name: 'open files', of: ({ openFiles }) => openFiles, tolerance: 0.05 },
  // The allocator decides when it returns memory.
  { name: 'RSS, MiB', of: ({ rssBytes }) => rssBytes / mebibyte },
  { name: 'state files, KiB', of: ({ state }) => state.bytes / 1_024 },
  ...histories.flatMap(([name, limit]): Measure<Sample>[] => [
    { name: `  ${name}, longest list`, of: ({ state }) => state[name].longest, limit },
    { name: `  ${name}, bytes each`, of: ({ state }) => state[name].bytes / state[name].entries, tolerance: 0.05 },
  ]),
  { name: '  all else, KiB', of: (sample) => otherStateBytes(sample) / 1_024, tolerance: 0.05 },
]

/** A stall is recorded up to 5 s after it ended, and a verdict takes a few polls to recover from it. */
const aroundStallSeconds = 15
const maxFindingsShown = 20

export function judge(records: readonly SoakRecord[]): Outcome {
  const samples = records.filter((record): record is TimedSample => record.kind === 'sample')
  const renewed = records.find((record): record is TimedSample => record.kind === 'renewed')
  const findings = records.filter((record) => record.kind === 'finding')
  const unexplained = findings.filter(
    ({ seconds, text }) => text === hasExited || !records.some((record) => explains(record, seconds)),
  )
  const trends = judgeTrends(measures, samples)
  return {
    passed: trends.passed && unexplained.length === 0,
    lines: [
      ...overview(samples),
      ...trends.lines,
      ...(renewed === undefined ? [] : [renewalLine(renewed)]),
      `${unexplained.length} findings, and ${findings.length - unexplained.length} while the bench itself stalled`,
      ...unexplained.slice(0, maxFindingsShown).map(({ seconds, text }) => `  at ${seconds} s: ${text}`),
    ],
  }
}

function explains(record: SoakRecord, seconds: number): boolean {
  if (record.kind !== 'stall') return false
  return Math.abs(record.seconds - seconds) <= aroundStallSeconds + record.ms / 1_000
}

function overview(samples: readonly TimedSample[]): readonly string[] {
  const last = samples.at(-1)
  if (last === undefined) return []
  const counts = Object.entries(last.counts).map(([what, count]) => `${count} ${what}`)
  const cpu = ((last.cpuSeconds / last.seconds) * 100).toFixed(0)
  const gap = Math.max(...samples.map(({ longestGapMs }) => longestGapMs))
  const load = Math.max(...samples.map((sample) => sample.load)).toFixed(1)
  return [
    `${(last.seconds / 60).toFixed(0)} minutes: ${counts.join(', ')}`,
    `${cpu} % of a core; longest event-loop gap ${gap} ms; highest load of the machine ${load}`,
  ]
}

function renewalLine({ heapBytes, handles, openFiles }: Sample): string {
  return `with new clusters: heap ${(heapBytes / mebibyte).toFixed(1)} MiB, ${handles} handles, ${openFiles} open files`
}
