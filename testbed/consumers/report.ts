/** The trial's table, and a timeline for each case that was not right. */
import { LOST, type Case } from './case.ts'
import { dueAtOf, judgeCase } from './judge.ts'
import { diagnosisOf, PATHS, type Sample, type TrialRecord } from './record.ts'

const HEAD = ['group', 'client', 'truth', 'diagnosis', 'alert', 'due', ...PATHS, 'result']
const TIMELINE_STEP_SECONDS = 45

export function reportTrial(cases: readonly Case[], record: TrialRecord): string {
  const rows = [HEAD, ...cases.map((played) => rowOf(played, record))]
  const widths = HEAD.map((_, column) => Math.max(...rows.map((row) => row[column]?.length ?? 0)))
  const right = cases.filter((played) => judgeCase(played, record).result === 'right')
  return [
    ...rows.map((row) =>
      row
        .map((cell, column) => cell.padEnd(widths[column] ?? 0))
        .join('  ')
        .trimEnd(),
    ),
    '',
    `${right.length} of ${cases.length} cases are right. Delays count from the start of the fault.`,
    ...(record.restartedAt === undefined ? [] : [`The exporter restarted at ${record.restartedAt} s.`]),
    ...(record.killedAt === undefined ? [] : [`Broker 2 was killed at ${record.killedAt} s.`]),
    ...cases.filter((played) => !right.includes(played)).flatMap((played) => ['', ...explainCase(played, record)]),
  ].join('\n')
}

function rowOf(played: Case, record: TrialRecord): string[] {
  const { group, client, truth, phases = [], alert } = played
  const samples = record.samples[group] ?? []
  const delay = (at: number | undefined, from = phases[0]?.[0] ?? 0): string =>
    at === undefined ? '-' : `${at - from} s`
  const reached = phases.map(([from, ...expected]) => {
    const first = samples.find((sample) => sample.at >= from && expected.includes(diagnosisOf(sample)))
    return first === undefined ? `never ${expected[0]}` : `${diagnosisOf(first)} ${delay(first.at, from)}`
  })
  const alerts = samples.flatMap((sample) => PATHS.flatMap((path) => sample[path].map(({ alertname }) => alertname)))
  const last = samples.at(-1)
  const skipped = (count: number | undefined): string => (alert?.name === LOST ? ` (${count ?? 0} records)` : '')
  return [
    group,
    client,
    truth + skipped(last?.truth.skipped),
    (phases.length > 0 ? reached : [...new Set(samples.map(diagnosisOf))]).join(', ') +
      skipped(last?.answer?.skippedRecords),
    [...new Set(alerts)].join(', ') || '-',
    delay(dueAtOf(played, samples)),
    ...PATHS.map((path) => delay(samples.find((sample) => sample[path].length > 0)?.at)),
    judgeCase(played, record).result,
  ]
}

export function explainCase(played: Case, record: TrialRecord): string[] {
  const { group, truth, report } = played
  const lines = [`${group}: ${truth}${report === undefined ? '' : ` (${report})`}`]
  lines.push(...judgeCase(played, record).findings.map(([kind, text]) => `  ${kind}: ${text}`))
  let shown: Sample | undefined
  for (const sample of record.samples[group] ?? []) {
    if (shown && stateOf(shown) === stateOf(sample) && sample.at < shown.at + TIMELINE_STEP_SECONDS) continue
    const offsets = Object.entries(sample.truth.offsets)
      .sort(([a], [b]) => a.localeCompare(b))
      .map(([, { committed, end }]) => `${committed ?? '-'}/${end}`)
    const text = shown?.answer?.diagnosis === sample.answer?.diagnosis ? '' : `  ${sample.answer?.text ?? ''}`
    const facts = `committed/end ${offsets.join(' ')}, lag ${Math.round(sample.truth.lagSeconds)} s`
    lines.push(`${`${sample.at}`.padStart(7)} s  ${facts}: ${stateOf(sample)}${text}`)
    shown = sample
  }
  return lines
}

function stateOf(sample: Sample): string {
  const firing = PATHS.filter((path) => sample[path].length > 0)
  return `${diagnosisOf(sample)} [${[sample.answer?.level ?? '-', ...firing].join(', ')}]`
}
