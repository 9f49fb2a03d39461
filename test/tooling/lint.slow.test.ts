/** Runs the linter once, with the project's settings, on a temporary tree in which each case is one line of a file. */
import { spawnSync } from 'node:child_process'
import { appendFileSync, cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { beforeAll, expect, it } from 'vitest'

const imports = [
  ['src/answers/may-stop/may-stop.ts', "import '../../engine/subjects/quorum/quorum.ts'", true],
  ['src/engine/subjects/brokers/brokers.ts', "import '../../../model/view.ts'", true],
  ['src/engine/subjects/brokers/brokers.ts', "import '../quorum/zookeeper.ts'", true],
  ['src/server/create-sources.ts', "import '../config/config.ts'", true],
  ['src/collect/sources/topology.ts', "import '../../config/config.ts'", false],
  ['src/engine/subjects/brokers/brokers.ts', "import '../../../answers/advice/next-steps.ts'", false],
  ['src/engine/tracking/alert-lifecycle/alerts.ts', "export * from '../../store.ts'", false],
  ['src/engine/subjects/brokers/brokers.ts', "import '../../history.ts'", false],
  ['src/engine/subjects/brokers/brokers.ts', "import '../../judgement.ts'", false],
  ['src/engine/subjects/brokers/brokers.ts', "import '../../situation.ts'", false],
  ['src/engine/subjects/brokers/brokers.ts', "import '../../questions/freshness.ts'", false],
  ['src/engine/subjects/brokers/brokers.ts', "import '../../tracking/faults/kinds.ts'", false],
  ['src/engine/subjects/canary/canary.ts', "import './history.ts'", true],
  ['src/engine/update/steps.ts', "import '../history.ts'", true],
  ['src/engine/history.ts', "import './judgement.ts'", false],
  ['src/engine/judgement.ts', "import './questions/freshness.ts'", false],
  ['src/engine/situation.ts', "import './tracking/faults/kinds.ts'", false],
  ['src/engine/questions/readiness.ts', "import '../tracking/faults/fault.ts'", false],
  ['src/engine/tracking/faults/kinds.ts', "import '../../questions/freshness.ts'", true],
  ['src/engine/tracking/pods.ts', "import '../steady.ts'", false],
  ['src/checks/any/check.ts', "import './verdict.ts'", true],
  ['src/checks/any/check.ts', "import '../../engine/tracking/faults/fault.ts'", true],
  ['src/checks/any/check.ts', "import '../../wording/commands.ts'", true],
  ['src/checks/any/check.ts', "import '../compaction/verdict.ts'", false],
  ['src/checks/any/check.ts', "import '../all.ts'", false],
  ['src/checks/any/check.ts', "import '../../engine/tracking/faults/kinds.ts'", false],
  ['src/checks/any/check.ts', "import '../../answers/advice/next-steps.ts'", false],
  ['src/engine/tracking/faults/kinds.ts', "import '../../../checks/all.ts'", true],
  ['src/engine/tracking/faults/kinds.ts', "import '../../../checks/index.ts'", false],
  ['src/engine/questions/readiness.ts', "import '../../checks/all.ts'", false],
  ['src/answers/may-stop/may-stop.ts', "import '../../checks/compaction/verdict.ts'", false],
  ['src/wording/commands.ts', "import '../checks/all.ts'", false],
  ['src/engine/unlisted.ts', "import './history.ts'", false],
  ['src/outputs/web/pages/incidents.ts', "import '../../report/html.ts'", true],
  ['src/commands/analyze/analyze.ts', "import '../../outputs/report/html.ts'", true],
  ['src/outputs/report/html.ts', "import '../../engine/tracking/alert-lifecycle/alerts.ts'", false],
  ['src/server/running-sources.ts', "import './cluster.ts'", false],
  ['src/server/cluster.ts', "import './fleet.ts'", false],
  ['src/commands/analyze/analyze.ts', "import '../../answers/incidents/incident-log.ts'", false],
  ['src/server/cluster.ts', "import '../app.ts'", false],
  ['src/main.ts', "await import('../deploy/strimzi/kafka_exporter_run.js')", false],
  ['src/canary/write.ts', "import 'node:net'", false],
  ['test/outputs/page.test.ts', "import '../../testbed/helpers/wait.ts'", true],
  ['bench/page.ts', "import '../testbed/helpers/wait.ts'", true],
  ['testbed/demo/main.ts', "import '../../src/model/view.ts'", true],
  ['test/tooling/bench/trends.test.ts', "import '../../../bench/soak/trends.ts'", true],
  ['test/outputs/page.test.ts', "import '../../bench/page.ts'", false],
  ['bench/page.ts', "export * from '../test/support/views.ts'", false],
  ['testbed/demo/main.ts', "import '../../test/support/views.ts'", false],
  ['testbed/demo/main.ts', "await import('../../bench/page.ts')", false],
  ['src/engine/subjects/brokers/brokers.ts', "import type { History } from '../../history.ts'", false],
  ['src/engine/subjects/brokers/brokers.ts', "type Past = import('../../history.ts').History", false],
] as const

const violations = [
  ['src/answers/a.ts', 'export const read = (state: { view: number }) => state.view', 'layout(raw-facts)'],
  ['src/answers/b.ts', 'export const read = (n: number) => memoize(() => n)', 'layout(pure-memos)'],
  ['src/answers/c.ts', 'Promise.resolve()', 'typescript(no-floating-promises)'],
  ['test/a.test.ts', 'export const read = (text: string) => text ?? 1', 'typescript(no-unnecessary-condition)'],
] as const

let root: string
let findings: readonly string[]

beforeAll(() => {
  root = mkdtempSync(join(tmpdir(), 'lint-'))
  for (const path of ['.oxlintrc.json', 'package.json', 'tsconfig.json', 'scripts'])
    cpSync(path, join(root, path), { recursive: true })
  symlinkSync(resolve('node_modules'), join(root, 'node_modules'))
  for (const [file, code] of [...imports, ...violations]) {
    mkdirSync(dirname(join(root, file)), { recursive: true })
    appendFileSync(join(root, file), `${code}\n`)
  }
  const args = ['--format=unix', 'src', 'test', 'testbed', 'bench']
  findings = spawnSync(resolve('node_modules/.bin/oxlint'), args, {
    cwd: root,
    encoding: 'utf8',
    timeout: 100_000,
  }).stdout.split('\n')
  return () => rmSync(root, { recursive: true })
})

function violates(file: string, code: string, rule: string): boolean {
  const line = readFileSync(join(root, file), 'utf8').split('\n').indexOf(code) + 1
  return findings.some((finding) => finding.startsWith(`${file}:${line}:`) && finding.endsWith(`[Error/${rule}]`))
}

it.each(imports)('%s: %s is allowed: %s', (file, code, isAllowed) => {
  expect(violates(file, code, 'layout(layers)')).toBe(!isAllowed)
})

it.each(violations)('%s: %s violates %s', (file, code, rule) => {
  expect(violates(file, code, rule)).toBe(true)
})
