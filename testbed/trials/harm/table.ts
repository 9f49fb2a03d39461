/** The harm trial's results as a Markdown table. */
import type { Outcome } from './judge.ts'
import type { Run } from './play.ts'
import type { HeldThreads } from './threads.ts'

const COLUMNS = [
  'case',
  'Kafka',
  'arm',
  'hold',
  'acknowledged',
  'held handlers',
  'held network threads',
  'fresh after',
  'result',
]

const lineOf = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`

export const HEADER = [COLUMNS, COLUMNS.map(() => '---')].map(lineOf)

export function rowOf(run: Run, outcome: Outcome | undefined, result: string): string {
  const figures = outcome === undefined ? ['-', '-', '-', '-'] : figuresOf(outcome)
  return lineOf([`${run.case.id} ${run.case.name}`, run.kafka, run.arm, `${run.holdSeconds} s`, ...figures, result])
}

function figuresOf({ writes, held, freshAfterSeconds }: Outcome): string[] {
  const threads = (pool: keyof HeldThreads): string =>
    held
      .filter((one) => one[pool].length > 0)
      .map((one) => `broker ${one.broker}: ${tally(one[pool])}`)
      .join('; ') || '0'
  return [`${writes.acknowledged} of ${writes.due}`, threads('handlers'), threads('network'), delay(freshAfterSeconds)]
}

function tally(names: readonly string[]): string {
  const distinct = [...new Set(names)].sort()
  return distinct.map((name) => `${names.filter((one) => one === name).length} ${name}`).join(', ')
}

function delay(seconds: number | undefined): string {
  if (seconds === undefined) return '-'
  return seconds === Infinity ? 'never' : `${seconds.toFixed(1)} s`
}
