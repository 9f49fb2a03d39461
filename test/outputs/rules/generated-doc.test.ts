/** Generates the shipped rule files from the table in src/outputs/rules. `npm run docs` rewrites them. */
import { expect, it } from 'vitest'
import { stringify } from 'yaml'
import { replicaLabels } from '../../../src/model/settings/alerts.ts'
import { allAlerts, canarySloGroups, mainGroups } from '../../../src/outputs/rules/groups.ts'
import { extraAnnotations } from '../../../src/outputs/rules/lookups.ts'
import { plainGroups } from '../../../src/outputs/rules/plain.ts'
import { printOptions, templateOf } from '../../../src/outputs/rules/rule-file.ts'
import { defaultSettings, labelsUsedByAlerts } from '../../../src/outputs/rules/settings.ts'
import { printedRules } from './rules.ts'

it.each([
  ['kafka-ha.rules.yaml', []],
  ['plain/kafka-ha.rules.yaml', ['--plain']],
  ['canary-slo.rules.yaml', ['--canary-slo']],
  ['alertmanager.yaml', ['--format=alertmanager']],
])('alerts/%s is what the rules command prints', async (file, flags) => {
  await expect(printedRules(...flags)).toMatchFileSnapshot(`../../../alerts/${file}`)
})

it("the chart's table of rules is current", async () => {
  const { runbookUrl, clusterLabels, interval, canaryObjective } = defaultSettings
  const table = {
    defaults: { runbookUrl, clusterLabels, interval, canaryObjective },
    reservedLabels: labelsUsedByAlerts,
    replicaLabels,
    extraAnnotations,
    alerts: allAlerts.map(({ alert }) => alert),
    groups: {
      'kafka-ha': templateOf(mainGroups),
      plain: templateOf(plainGroups),
      'canary-slo': templateOf(canarySloGroups),
    },
  }
  const header =
    '# Generated from src/outputs/rules by `npm run docs`. templates/_rules.tpl fills in the placeholders.\n'
  await expect(header + stringify(table, printOptions)).toMatchFileSnapshot(
    '../../../deploy/helm/kafka-ha-exporter/files/rules.yaml',
  )
})
