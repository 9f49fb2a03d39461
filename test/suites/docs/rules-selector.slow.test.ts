/** The selector that docs/topics/rules.md gives for an AlertmanagerConfig. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { printedRules } from '../../outputs/rules/rules.ts'
import { promtoolTest } from '../../support/promtool.ts'
import { textOfPage } from './saved-files.ts'

it("with an AlertmanagerConfig's selector, even the alert about no series at all has the namespace", () => {
  const directory = mkdtempSync(join(tmpdir(), 'selector-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const selector = /`rules.selector` to `(\S+)`/.exec(textOfPage('topics/rules.md'))?.[1]
  writeFileSync(join(directory, 'rules.yaml'), printedRules('--plain', `--selector=${selector}`))
  const samples = [{ labels: '{alertname="KafkaHaNeverScraped",namespace="monitoring"}', value: 1 }]
  const query = { expr: 'count by (alertname, namespace) (ALERTS)', eval_time: '1m', exp_samples: samples }
  const tests = [{ interval: '1m', input_series: [], promql_expr_test: [query] }]
  expect(promtoolTest({ rule_files: [join(directory, 'rules.yaml')], tests }).text).toContain('SUCCESS')
})
