/** Summarizes the drills of degraded brokers as a Markdown table. */
import type { Check } from '../scenario.ts'
import { failureName, type Report } from '../timeline.ts'
import { CHECKS } from './judge.ts'

const COLUMNS = ['drill', 'Kafka', 'canary', 'seen', 'named', 'as', 'steps', 'healthy after', 'lost', 'result']

/** Empty if no report is of such a drill. */
export function tableOf(reports: readonly Report[]): readonly string[] {
  const rows = reports.filter(({ checks }) => checks.some(({ name }) => name === CHECKS.named)).map(rowOf)
  if (rows.length === 0) return []
  return [COLUMNS, COLUMNS.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`)
}

function rowOf({ scenario, kafka, hasCanary, checks, ok }: Report): readonly string[] {
  const check = (key: keyof typeof CHECKS): Check | undefined => checks.find(({ name }) => name === CHECKS[key])
  const seconds = (key: keyof typeof CHECKS): string => {
    const measured = check(key)?.seconds
    return measured === undefined ? 'never' : `${measured.toFixed(1)} s`
  }
  const detail = (key: keyof typeof CHECKS): string => check(key)?.detail?.split('\n')[0] ?? 'not checked'
  const failures = checks.filter((one) => !one.ok).map(failureName)
  return [
    scenario,
    kafka,
    hasCanary === true ? 'on' : 'off',
    check('seen') === undefined ? 'no write fails' : seconds('seen'),
    seconds('named'),
    detail('named'),
    detail('followed'),
    check('followed')?.ok === true ? seconds('followed') : 'never',
    detail('lost'),
    ok ? 'passed' : `FAILED: ${[...new Set(failures)].join(', ')}`,
  ]
}
