/** Generates the table from which the Helm chart renders its rules. */
import { stringify } from 'yaml'
import { replicaLabels } from '../../src/model/settings/alerts.ts'
import { allAlerts, canarySloGroups, mainGroups } from '../../src/outputs/rules/groups.ts'
import { extraAnnotations } from '../../src/outputs/rules/lookups.ts'
import { plainGroups } from '../../src/outputs/rules/plain.ts'
import { printOptions, templateOf } from '../../src/outputs/rules/rule-file.ts'
import { defaultSettings, labelsUsedByAlerts } from '../../src/outputs/rules/settings.ts'

export function chartRules(): string {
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
  return header + stringify(table, printOptions)
}
