import { resolve } from 'node:path'
import { Linter } from 'eslint'
import { expect, it } from 'vitest'
import { layers } from '../../scripts/layers.mjs'

const config = { files: ['**/*.ts'], plugins: { layout: { rules: { layers } } }, rules: { 'layout/layers': 'error' } }

it.each([
  ['may-stop/may-stop.ts', "import '../verdicts/quorum/quorum.ts'", true],
  ['verdicts/brokers/brokers.ts', "import '../../model/view.ts'", true],
  ['verdicts/brokers/brokers.ts', "import '../quorum/zookeeper.ts'", true],
  ['sources/create.ts', "import '../config/config.ts'", true],
  ['sources/topology.ts', "import '../config/config.ts'", false],
  ['verdicts/brokers/brokers.ts', "import '../../advice/next-steps.ts'", false],
  ['alert-lifecycle/alerts.ts', "export * from '../state/store.ts'", false],
  ['web/incidents.ts', "import '../report/html.ts'", true],
  ['analyze/analyze.ts', "import '../report/html.ts'", true],
  ['report/html.ts', "import '../alert-lifecycle/alerts.ts'", false],
  ['cluster.ts', "import './app.ts'", false],
  ['main.ts', "await import('../deploy/strimzi/kafka_exporter_run.js')", false],
  ['canary/write.ts', "import 'node:net'", false],
])('src/%s: %s is allowed: %s', (file, code, isAllowed) => {
  const found = new Linter().verify(code, config, resolve('src', file))
  expect(found.map(({ ruleId }) => ruleId)).toEqual(isAllowed ? [] : ['layout/layers'])
})

it.each([
  ['test/web/page.test.ts', "import '../../testbed/wait.ts'", true],
  ['bench/page.ts', "import '../testbed/wait.ts'", true],
  ['testbed/demo/main.ts', "import '../../src/model/view.ts'", true],
  ['test/bench/trends.test.ts', "import '../../bench/soak/trends.ts'", true],
  ['test/web/page.test.ts', "import '../../bench/page.ts'", false],
  ['bench/page.ts', "export * from '../test/support/views.ts'", false],
  ['testbed/demo/main.ts', "import '../../test/support/views.ts'", false],
  ['testbed/demo/main.ts', "await import('../../bench/page.ts')", false],
])('%s: %s is allowed: %s', (file, code, isAllowed) => {
  const found = new Linter().verify(code, config, resolve(file))
  expect(found.map(({ ruleId }) => ruleId)).toEqual(isAllowed ? [] : ['layout/layers'])
})
