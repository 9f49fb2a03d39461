/** The table of the files that `npm run docs` generates. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { alertsPage } from './alerts.ts'
import { chartRules } from './chart-rules.ts'
import { logEventsPage } from './log-events.ts'
import { metricsPage } from './metrics.ts'
import { optionsPage } from './options.ts'
import { printedRules } from './printed-rules.ts'
import { ruleTests } from './rule-tests.ts'
import { chartSchema, exporterSchema } from './schema-files.ts'
import { seriesPage } from './series.ts'

/**
 * The generator of each file, by its path in the repository. A generator that takes the current text replaces only
 * parts of it.
 */
export const outputs: Readonly<Record<string, (current: string) => string>> = {
  'alerts/kafka-ha.rules.yaml': () => printedRules(),
  'alerts/plain/kafka-ha.rules.yaml': () => printedRules('--plain'),
  'alerts/canary-slo.rules.yaml': () => printedRules('--canary-slo'),
  'alerts/alertmanager.yaml': () => printedRules('--format=alertmanager'),
  ...ruleTests,
  'config.schema.json': exporterSchema,
  'deploy/helm/kafka-ha-exporter/files/rules.yaml': chartRules,
  'deploy/helm/kafka-ha-exporter/values.schema.json': chartSchema,
  'docs/reference/alerts.md': alertsPage,
  'docs/reference/log-events.md': logEventsPage,
  'docs/reference/metrics.md': metricsPage,
  'docs/reference/options.md': optionsPage,
  'docs/reference/series.md': seriesPage,
}

export const fileOf = (path: string): string => join(import.meta.dirname, '..', '..', path)

/** The current text of a generated file. A missing file counts as empty, and therefore as stale. */
export const currentText = (path: string): string =>
  existsSync(fileOf(path)) ? readFileSync(fileOf(path), 'utf8') : ''
