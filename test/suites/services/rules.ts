/** Evaluates the shipped Prometheus rules on a series of scrapes. */
import { parseExposition, seriesKey } from '../../../testbed/drills/exposition.ts'
import { ruleFile, rulesIn } from '../../outputs/rules/rules.ts'
import { promtoolTest } from '../../support/promtool.ts'
import { scrapeSeconds } from './watch.ts'

const rules = rulesIn(ruleFile).map((rule) => ({ ...rule, annotations: undefined }))
const expressions = rules.map(({ expr }) => expr).join('\n')
const target = { job: 'kafka-ha-exporter', instance: 'exporter' }

/**
 * Returns promtool's complaints. No alert may be firing or pending during the first `calmCount` scrapes, and `alert` must
 * be firing at the last one.
 */
export function ruleFailures(scrapes: readonly string[], calmCount: number, alert: string): string {
  const columns = new Map([[seriesKey('up', target), scrapes.map(() => '1')]])
  for (const [index, scrape] of scrapes.entries()) {
    for (const { name, labels, value } of parseExposition(scrape).series.values()) {
      if (!expressions.includes(name)) continue
      const key = seriesKey(name, { ...labels, ...target })
      const column = columns.get(key) ?? scrapes.map(() => 'stale')
      column[index] = String(value)
      columns.set(key, column)
    }
  }
  const after = (count: number): string => `${(count - 1) * scrapeSeconds}s`
  const test = {
    interval: `${scrapeSeconds}s`,
    input_series: [...columns].map(([series, values]) => ({ series, values: values.join(' ') })),
    promql_expr_test: [
      { expr: 'count_over_time(ALERTS[1h])', eval_time: after(calmCount), exp_samples: [] },
      {
        expr: `group(ALERTS{alertname="${alert}", alertstate="firing"})`,
        eval_time: after(scrapes.length),
        exp_samples: [{ labels: '{}', value: 1 }],
      },
    ],
  }
  const { isOk, text } = promtoolTest({ evaluation_interval: test.interval, tests: [test] }, rules)
  return isOk ? '' : text
}
