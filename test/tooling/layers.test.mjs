import { resolve } from 'node:path'
import { Linter } from 'eslint'
import tseslint from 'typescript-eslint'
import { expect, it } from 'vitest'
import { layers } from '../../scripts/layers.mjs'

const config = { files: ['**/*.ts'], plugins: { layout: { rules: { layers } } }, rules: { 'layout/layers': 'error' } }

it.each([
  ['answers/may-stop/may-stop.ts', "import '../../engine/subjects/quorum/quorum.ts'", true],
  ['engine/subjects/brokers/brokers.ts', "import '../../../model/view.ts'", true],
  ['engine/subjects/brokers/brokers.ts', "import '../quorum/zookeeper.ts'", true],
  ['server/create-sources.ts', "import '../config/config.ts'", true],
  ['collect/sources/topology.ts', "import '../../config/config.ts'", false],
  ['engine/subjects/brokers/brokers.ts', "import '../../../answers/advice/next-steps.ts'", false],
  ['engine/tracking/alert-lifecycle/alerts.ts', "export * from '../../store.ts'", false],
  ['engine/subjects/brokers/brokers.ts', "import '../../history.ts'", false],
  ['engine/subjects/brokers/brokers.ts', "import '../../judgement.ts'", false],
  ['engine/subjects/brokers/brokers.ts', "import '../../situation.ts'", false],
  ['engine/subjects/brokers/brokers.ts', "import '../../questions/freshness.ts'", false],
  ['engine/subjects/brokers/brokers.ts', "import '../../tracking/faults/kinds.ts'", false],
  ['engine/subjects/canary/canary.ts', "import './history.ts'", true],
  ['engine/update/steps.ts', "import '../history.ts'", true],
  ['engine/history.ts', "import './judgement.ts'", false],
  ['engine/judgement.ts', "import './questions/freshness.ts'", false],
  ['engine/situation.ts', "import './tracking/faults/kinds.ts'", false],
  ['engine/questions/readiness.ts', "import '../tracking/faults/fault.ts'", false],
  ['engine/tracking/faults/kinds.ts', "import '../../questions/freshness.ts'", true],
  ['engine/tracking/pods.ts', "import '../steady.ts'", false],
  ['engine/unlisted.ts', "import './history.ts'", false],
  ['outputs/web/pages/incidents.ts', "import '../../report/html.ts'", true],
  ['commands/analyze/analyze.ts', "import '../../outputs/report/html.ts'", true],
  ['outputs/report/html.ts', "import '../../engine/tracking/alert-lifecycle/alerts.ts'", false],
  ['server/running-sources.ts', "import './cluster.ts'", false],
  ['server/cluster.ts', "import './fleet.ts'", false],
  ['commands/analyze/analyze.ts', "import '../../answers/incidents/incident-log.ts'", false],
  ['server/cluster.ts', "import '../app.ts'", false],
  ['main.ts', "await import('../deploy/strimzi/kafka_exporter_run.js')", false],
  ['canary/write.ts', "import 'node:net'", false],
])('src/%s: %s is allowed: %s', (file, code, isAllowed) => {
  const found = new Linter().verify(code, config, resolve('src', file))
  expect(found.map(({ ruleId }) => ruleId)).toEqual(isAllowed ? [] : ['layout/layers'])
})

it.each(["import type { History } from '../../history.ts'", "type Past = import('../../history.ts').History"])(
  'a subject must not name the history as a type: %s',
  (code) => {
    const typed = { ...config, languageOptions: { parser: tseslint.parser } }
    const found = new Linter().verify(code, typed, resolve('src/engine/subjects/brokers/brokers.ts'))
    expect(found.map(({ ruleId }) => ruleId)).toEqual(['layout/layers'])
  },
)

it.each([
  ['test/outputs/page.test.ts', "import '../../testbed/helpers/wait.ts'", true],
  ['bench/page.ts', "import '../testbed/helpers/wait.ts'", true],
  ['testbed/demo/main.ts', "import '../../src/model/view.ts'", true],
  ['test/tooling/bench/trends.test.ts', "import '../../../bench/soak/trends.ts'", true],
  ['test/outputs/page.test.ts', "import '../../bench/page.ts'", false],
  ['bench/page.ts', "export * from '../test/support/views.ts'", false],
  ['testbed/demo/main.ts', "import '../../test/support/views.ts'", false],
  ['testbed/demo/main.ts', "await import('../../bench/page.ts')", false],
])('%s: %s is allowed: %s', (file, code, isAllowed) => {
  const found = new Linter().verify(code, config, resolve(file))
  expect(found.map(({ ruleId }) => ruleId)).toEqual(isAllowed ? [] : ['layout/layers'])
})
