/** Generates the table from which the Helm chart renders its rules. */
import { stringify } from 'yaml'
import { replicaLabels } from '../../src/model/settings/alerts.ts'
import { allAlerts, canarySloGroups, chartGroups } from '../../src/outputs/rules/groups.ts'
import { extraAnnotations } from '../../src/outputs/rules/lookups.ts'
import { printOptions, templateOf } from '../../src/outputs/rules/rule-file.ts'
import { defaultSettings, labelsUsedByAlerts } from '../../src/outputs/rules/settings.ts'

export function chartRules(): string {
  const { clusterLabels, interval, canaryObjective } = defaultSettings
  const table = {
    defaults: { clusterLabels, interval, canaryObjective },
    reservedLabels: labelsUsedByAlerts,
    replicaLabels,
    extraAnnotations,
    alerts: allAlerts.map(({ alert }) => alert),
    groups: {
      'kafka-ha': templateOf(chartGroups),
      'canary-slo': templateOf(canarySloGroups),
    },
  }
  const header =
    '# Generated from src/outputs/rules by `npm run docs`. templates/_rules.tpl fills in the placeholders.\n'
  return header + stringify(table, printOptions)
}
