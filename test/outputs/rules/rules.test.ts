/** Static checks of the shipped rules and their runbook. */
import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { parseDuration } from '../../../src/model/time/instant.ts'
import { defaultSettings } from '../../../src/outputs/rules/settings.ts'
import { alertRules, type AlertName } from '../../../src/engine/tracking/faults/alerts.ts'
import { targetLabels, unknownNames as unknown } from '../../support/names.ts'
import { namesUsedBy } from '../../support/promql.ts'
import { labelsOf } from '../../support/families.ts'
import {
  canarySloFile,
  labelsIn,
  lagExportersFile,
  optionalRules,
  queriesIn,
  recordings,
  releasedRuleFiles,
  ruleFile,
  rules,
  rulesIn,
  ruleTests,
  withDefaultSeverity,
} from './rules.ts'

const runbook = readFileSync(new URL('../../../docs/runbooks.md', import.meta.url), 'utf8')
const headings = new Set([...runbook.matchAll(/^## (\w+)$/gm)].map(([, title = '']) => title))
const runbookQueries = [...runbook.matchAll(/^```promql\n(.+?)^```/gms)].flatMap(([, block = '']) =>
  block.split('\n').filter((line) => line !== '' && !line.startsWith('#')),
)
/** Replaces each recorded series by a metric with the same labels, because only metrics are in the catalogue. */
const unknownNames = (query: string): readonly string[] =>
  unknown(
    query
      .replaceAll(/kafka_ha:(exporter_)?trouble:overdue/g, 'kafka_ha_trouble_overdue')
      .replaceAll(/kafka_ha:cluster:healthy/g, 'kafka_ha_cluster_reachable')
      .replaceAll('kafka_ha:topic:truncated', 'kafka_ha_truncated_records_total')
      .replaceAll('kafka_ha:source:blind', 'kafka_ha_source_up')
      .replaceAll('kafka_ha:advice:info', 'kafka_ha_advice_info')
      .replaceAll('kafka_ha:next_step:info', 'kafka_ha_next_step'),
  )
const perRule = [...rules, ...optionalRules].map((rule) => [rule.alert, rule] as const)

describe('the rules', () => {
  it('exist, and have unique names', () => {
    expect(rules.length).toBeGreaterThanOrEqual(10)
    expect(new Set(rules.map(({ alert }) => alert)).size).toBe(rules.length)
  })

  it.each(perRule)('%s has labels, texts and a runbook link', (alert, { labels, annotations, ...rule }) => {
    expect(labels['severity']).toMatch(/^(critical|warning)$/)
    expect(labels['component']).toMatch(/^(kafka|quorum|exporter)$/)
    // A rule may omit `for` only if the exporter has already waited.
    expect(rule.for ?? rule.expr).toMatch(/^\d+[smh]$|kafka_ha:alert:firing\{alertname=|kafka_ha_alert_new_steps_id/)
    // The summary has no template, so that a notification can show it once for a whole group.
    expect(annotations['summary']).toMatch(/^[A-Z][^{}]+\.$/)
    expect(annotations['description']?.length).toBeGreaterThan(80)
    expect(annotations['runbook_url']).toBe(`${defaultSettings.runbookUrl}#${alert.toLowerCase()}`)
    expect(headings).toContain(alert)
  })

  it.each(perRule)('%s has a description that is useful without its queries', (_, { annotations }) => {
    expect(queriesIn(annotations['description'] ?? '').length).toBeLessThanOrEqual(3)
    expect(annotations['description']).toContain(annotations['caution']?.replaceAll(/\{\{.*?\}\}/g, '') ?? '')
    expect(annotations['description']?.replaceAll(/\{\{.*?\}\}/g, '').length).toBeGreaterThan(60)
  })

  it('read no deprecated series outside their group', () => {
    const deprecated = rulesIn(ruleFile, 'kafka-ha-deprecated').flatMap((rule) =>
      'record' in rule ? [rule.record] : [],
    )
    const others = JSON.stringify([...rules, ...recordings.filter(({ record }) => !deprecated.includes(record))])
    expect(deprecated).toContain('kafka_ha:consumergroup_last_use:timestamp_seconds')
    expect(deprecated.filter((name) => others.includes(name))).toEqual([])
  })

  it('have at most 20 rules in a group', () => {
    const { groups } = parse(readFileSync(ruleFile, 'utf8')) as { groups: readonly { rules: readonly object[] }[] }
    expect(Math.max(...groups.map((group) => group.rules.length))).toBeLessThanOrEqual(20)
  })

  it.each(Object.entries(releasedRuleFiles))('keep the alerts, labels, waits and recorded series of %s', (_, file) => {
    const waitOf = (name: string, pending = '0s'): number =>
      (parseDuration(pending) ?? Number.NaN) +
      (name in alertRules && rules.some(({ alert, expr }) => alert === name && expr.includes('kafka_ha:alert:firing'))
        ? alertRules[name as AlertName].forMs
        : 0)
    for (const released of rulesIn(file)) {
      if ('record' in released) expect(recordings.map(({ record }) => record)).toContain(released.record)
      else {
        const rule = rules.find(({ alert }) => alert === released.alert)
        const isDecided = released.expr.includes('kafka_ha:alert:firing{')
        expect([rule?.labels, waitOf(released.alert, rule?.for)], released.alert).toEqual([
          withDefaultSeverity(released).labels,
          isDecided ? waitOf(released.alert, released.for) : parseDuration(released.for ?? '0s'),
        ])
      }
    }
  })

  it.each(perRule)('%s uses only metrics and labels that exist', (_, { expr, annotations }) => {
    const queries = [expr, ...Object.values(annotations).flatMap(queriesIn)]
    expect(queries.flatMap(unknownNames)).toEqual([])
  })

  it.each(perRule)('%s shows labels that its result has', (_, { expr, annotations }) => {
    const { metrics, grouping } = namesUsedBy(expr)
    const kept = grouping.size > 0 && !expr.includes('time()') ? [...grouping] : [...metrics.keys()].flatMap(all)
    const shown = Object.values(annotations).flatMap(labelsIn)
    expect(shown.filter((label) => !kept.includes(label) && !targetLabels.has(label))).toEqual([])
  })

  it.each(perRule)('%s never aggregates across clusters', (_, { expr }) => {
    const { grouping } = namesUsedBy(expr)
    const ofProcess = [
      ['instance', 'job'],
      ['service', 'namespace'],
    ].find(([label = '']) => grouping.has(label))
    const clusterLabels = ofProcess ?? ['job', 'namespace', 'cluster', 'kafka_cluster']
    if (grouping.size > 0) expect([...grouping]).toEqual(expect.arrayContaining(clusterLabels))
  })

  // A fleet's clusters share job and instance. Only the series of a process, such as its `up`, may be joined without kafka_cluster.
  it('match on kafka_cluster wherever they match on instance', () => {
    const text = [ruleFile, canarySloFile, lagExportersFile].map((file) => readFileSync(file, 'utf8')).join('')
    const ofProcess = /^ \(?(\n *)?(present_over_time\()?(up\b|kafka_ha_clusters\b|kafka_ha:fleet:down)/
    const lines = [...text.matchAll(/\b(?:on|by) \(([^)]*\binstance\b[^)]*)\)(?=([^]{0,70}))/g)]
      .filter(([, labels = '', rest = '']) => !labels.includes('kafka_cluster') && !ofProcess.test(rest))
      .map(({ index }) => /.*- (?:alert|record): ([\w:]+)/s.exec(text.slice(0, index))?.[1])
    // This rule is the only exception, because it recognizes a process by the series of any of its clusters.
    expect(new Set(lines)).toEqual(new Set(['kafka_ha:exporter:down']))
  })

  it.each(perRule)('%s quotes only its own cluster', (_, { annotations }) => {
    const selectors = queriesIn(annotations['description'] ?? '').filter((query) => query.includes('instance='))
    const ofCluster = selectors.filter((query) => !/kafka_ha_clusters\{|by \(kafka_cluster\)/.test(query))
    // `job="x"` at the end stands for all labels of the cluster.
    expect(ofCluster.filter((query) => !query.includes(',job="x"}'))).toEqual([])
  })

  it.each(recordings.map((rule) => [rule.record, rule] as const))(
    '%s uses only metrics and labels that exist',
    (_, { expr }) => {
      expect(unknownNames(expr)).toEqual([])
    },
  )

  it.each(perRule)('%s does not depend on which other alerts fire', (alert, { expr }) => {
    const named = [...expr.matchAll(/ALERTS\{alertname=~?"([^"]+)"/g)].map(([, name]) => name)
    const allowed = alert === 'KafkaHaNoExporter' ? 'KafkaHaExporterDown' : alert
    expect(named.filter((name) => name !== allowed)).toEqual([])
  })

  it('use only the fields that a PrometheusRule allows', () => {
    const { groups, ...rest } = parse(readFileSync(ruleFile, 'utf8')) as {
      groups: readonly { rules: readonly object[] }[]
    }
    expect(rest).toEqual({})
    const fields = (objects: readonly object[]): readonly string[] => [...new Set(objects.flatMap(Object.keys))]
    expect(['name', 'interval', 'rules']).toEqual(expect.arrayContaining([...fields(groups)]))
    const known = ['alert', 'record', 'expr', 'for', 'keep_firing_for', 'labels', 'annotations']
    expect(known).toEqual(expect.arrayContaining([...fields(groups.flatMap((group) => group.rules))]))
  })

  it('have runbook queries that use only existing metrics and labels', () => {
    expect(runbookQueries.length).toBeGreaterThan(rules.length)
    expect(runbookQueries.flatMap(unknownNames)).toEqual([])
  })

  it('each have exactly one runbook section', () => {
    expect([...headings].sort()).toEqual(perRule.map(([alert]) => alert).sort())
  })

  it.each(perRule)('%s has its impact and an action in the runbook', (alert) => {
    const section = runbook.split(/^## /m).find((text) => text.startsWith(`${alert}\n`))
    expect(section).toMatch(/\*\*Impact:\*\*.+\*\*Action:\*\*/s)
  })

  it('link to the runbook by default', () => {
    expect(readFileSync(ruleFile, 'utf8')).toMatch(/ url: https:.*\/docs\/runbooks\.md /)
  })
})

describe('the recording rules with the lag exporters’ names', () => {
  const renamed = rulesIn(lagExportersFile).filter((rule) => 'record' in rule)

  it('use only existing metrics and each other', () => {
    const recorded = renamed.map(({ record }) => record)
    const used = new Set(renamed.flatMap(({ expr }) => [...namesUsedBy(expr).metrics.keys()]))
    expect([...used].filter((metric) => labelsOf(metric) === undefined && !recorded.includes(metric))).toEqual([])
  })

  it('each have a test', () => {
    const tested = new Set(ruleTests.flatMap(({ test }) => test.promql_expr_test?.map(({ expr }) => expr) ?? []))
    expect(renamed.map(({ record }) => record).filter((record) => !tested.has(record))).toEqual([])
  })
})

function all(metric: string): readonly string[] {
  return [...(labelsOf(metric) ?? [])]
}

it('the burn-rate rules use only metrics and labels that exist', () => {
  expect(rulesIn(canarySloFile).flatMap(({ expr }) => unknownNames(expr))).toEqual([])
})
