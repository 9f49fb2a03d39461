/** The files and commands of docs/getting-started.md. test/suites/deploy/chart.test.ts renders the Helm values. */
import { execSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { loadConfig } from '../../../src/config/load.ts'
import { printedRules } from '../../outputs/rules/rules.ts'
import { promtool, promtoolTest } from '../../support/promtool.ts'
import { saveFilesOf, textOfPage } from './saved-files.ts'

const gettingStarted = textOfPage('getting-started.md')
const clone = mkdtempSync(join(tmpdir(), 'getting-started-'))
saveFilesOf('getting-started.md', clone)
symlinkSync(resolve('alerts'), join(clone, 'alerts'))
writeFileSync(join(clone, 'webhook.txt'), 'https://chat.example.com/slack\n')
afterAll(() => rmSync(clone, { recursive: true }))

it("the exporter accepts every command's flags and files without a warning", () => {
  const commands = [...gettingStarted.matchAll(/^node dist\/main\.js (?:check |test-alert )?([^#\n]+)/gm)]
  expect(commands).toHaveLength(3)
  for (const [, flags = ''] of commands) {
    const loaded = loadConfig(flags.trim().split(' '), {}, (path) => readFileSync(join(clone, path)))
    expect(loaded, flags).toMatchObject({ ok: true, warnings: [], config: { labels: { kafka_cluster: 'shop' } } })
  }
})

describe('prometheus.yml', () => {
  it('is valid, and loads the rules', () => {
    const { isOk, text } = promtool(['check', 'config', join(clone, 'prometheus.yml')])
    expect(isOk, text).toBe(true)
    expect(text).toContain('1 rule files found')
  })

  it("with an AlertmanagerConfig's selector, even the alert about no series at all has the namespace", () => {
    const selector = /`rules.selector` to `(\S+)`/.exec(textOfPage('topics/rules.md'))?.[1]
    const flags = ['--plain', `--selector=${selector}`]
    writeFileSync(join(clone, 'rules.yaml'), printedRules(...flags))
    const samples = [{ labels: '{alertname="KafkaHaNeverScraped",namespace="monitoring"}', value: 1 }]
    const query = { expr: 'count by (alertname, namespace) (ALERTS)', eval_time: '1m', exp_samples: samples }
    const tests = [{ interval: '1m', input_series: [], promql_expr_test: [query] }]
    expect(promtoolTest({ rule_files: [join(clone, 'rules.yaml')], tests }).text).toContain('SUCCESS')
  })
})

it('the copy of alertmanager.yaml sends everything to the chat', () => {
  execSync(/^sed .*/m.exec(gettingStarted)?.[0] ?? 'false', { cwd: clone })
  const copy = readFileSync(join(clone, 'alertmanager.yml'), 'utf8')
  expect(copy).not.toMatch(/receiver: page|api_url:/)
  const { stdout } = spawnSync('amtool', ['check-config', join(clone, 'alertmanager.yml')], { encoding: 'utf8' })
  expect(stdout).toContain('SUCCESS')
})
