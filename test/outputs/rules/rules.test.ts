/** Static checks of the shipped rules and their runbook. */
import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { parse } from 'yaml'
import { alertNames } from '../../../src/engine/tracking/faults/alerts.ts'
import { targetLabels, unknownNames } from '../../support/names.ts'
import { namesUsedBy } from '../../support/promql.ts'
import { labelsOf } from '../../support/families.ts'
import {
  canarySloFile,
  labelsIn,
  lagExportersFile,
  optionalRules,
  queriesIn,
  plainRules,
  printedRules,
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
const perRule = [...rules, ...optionalRules].map((rule) => [rule.alert, rule] as const)
/** The chart fills in the expression of its own rule. */
const perPrintedRule = perRule.filter(([alert]) => alert !== 'KafkaHaReplicaMissing')

describe('the rules', () => {
  it('exist, and have unique names', () => {
    expect(rules.length).toBeGreaterThanOrEqual(10)
    expect(new Set(rules.map(({ alert }) => alert)).size).toBe(rules.length)
  })

  it.each(perRule)('%s has labels, texts and a section in the runbook', (alert, { labels, annotations, ...rule }) => {
    expect(labels['severity']).toMatch(/^(critical|warning)$/)
    expect(labels['component']).toMatch(/^(kafka|quorum|exporter)$/)
    // A rule may omit `for` only if the exporter has already waited.
    expect(rule.for ?? rule.expr).toMatch(/^\d+[smh]$|kafka_ha_alert_firing\{alertname=/)
    // The summary has no template, so that a notification can show it once for a whole group.
    expect(annotations['summary']).toMatch(/^[A-Z][^{}]+\.$/)
    expect(headings).toContain(alert)
  })

  it.each(perRule)('%s has a description that is useful without its queries', (_, { annotations }) => {
    expect(queriesIn(annotations['description'] ?? '').length).toBeLessThanOrEqual(3)
    expect(annotations['description']?.replaceAll(/\{\{.*?\}\}/g, '').length).toBeGreaterThan(60)
  })

  it('have nothing in which rulers differ', () => {
    expect(printedRules()).not.toMatch(/record:|kafka_ha:|keep_firing_for|@/)
  })

  it('read ALERTS only to keep firing an alert that began because series were gone', () => {
    const readers = rules.filter(({ expr }) => expr.includes('ALERTS')).map(({ alert }) => alert)
    expect(readers.toSorted()).toEqual(['KafkaHaExporterDown', 'KafkaHaGroupHistoryLost'])
  })

  it('keep KafkaHaNoExporter short enough to review, and without a subquery', () => {
    const expr = rules.find(({ alert }) => alert === 'KafkaHaNoExporter')?.expr
    expect(expr?.split('\n').length).toBeLessThanOrEqual(15)
    expect(expr).not.toMatch(/\[\w+:\w*\]/)
  })

  it('are the plain rules with two more lines for each alert that the exporter decides', () => {
    const isVeto = (line: string): boolean => /^unless on .*kafka_ha_alert_(state|planned)\{/.test(line)
    const vetoes = rules.map(({ alert, expr }) => [alert, expr.split('\n').filter(isVeto).length] as const)
    expect(new Map(vetoes.filter(([, count]) => count > 0))).toEqual(new Map(alertNames.map((name) => [name, 2])))
    const without = (expr: string): string =>
      expr
        .split('\n')
        .filter((line) => !isVeto(line))
        .join('\n')
    expect(rules.map((rule) => ({ ...rule, expr: without(rule.expr) }))).toEqual(plainRules.map(withDefaultSeverity))
  })

  it('say when each of them fires', () => {
    expect(printedRules().match(/^ *[^#\s].*\n+ *- alert: .*/gm)).toBeNull()
  })

  it("link to the user's runbook if there is one, and never to a placeholder", () => {
    expect(printedRules() + printedRules('--canary-slo')).not.toContain('example.com')
    const expected = rules.map(({ alert }) => `https://ops.test/r#${alert.toLowerCase()}`)
    expect(printedRules('--runbook-url=https://ops.test/r').match(/(?<=runbook_url: ).*/g)).toEqual(expected)
  })

  it('can keep only the summary, the description and the links', () => {
    const file = parse(printedRules('--no-extra-annotations'), { merge: true, maxAliasCount: -1 }) as {
      groups: { rules: { annotations: object }[] }[]
    }
    const names = file.groups.flatMap((group) => group.rules.flatMap(({ annotations }) => Object.keys(annotations)))
    expect(new Set(names)).toEqual(
      new Set(['summary', 'description', 'status_url', 'group_url', 'incident_url', 'runbook_url']),
    )
  })

  it("have a promtool test, unless they pass on the exporter's decision", () => {
    const tests = JSON.stringify(ruleTests)
    const handWritten = rules.map(({ alert }) => alert).filter((alert) => !alertNames.some((name) => name === alert))
    expect(handWritten.filter((alert) => !tests.includes(alert))).toEqual([])
  })

  it('have at most 20 rules in a group', () => {
    const { groups } = parse(readFileSync(ruleFile, 'utf8'), { maxAliasCount: -1 }) as {
      groups: readonly { rules: readonly object[] }[]
    }
    expect(Math.max(...groups.map((group) => group.rules.length))).toBeLessThanOrEqual(20)
  })

  it.each(perPrintedRule)('%s uses only metrics and labels that exist', (_, { expr, annotations }) => {
    const queries = [expr, ...Object.values(annotations).flatMap(queriesIn)]
    // The labels of a replica are only dropped, if a target has them.
    expect(queries.flatMap((query) => unknownNames(query.replace(/without \(alertname.*?\)/, '')))).toEqual([])
  })

  it.each(perPrintedRule)('%s shows labels that its result has', (_, { expr, annotations }) => {
    const { metrics, grouping } = namesUsedBy(expr)
    const kept = grouping.size > 0 && !expr.includes('time()') ? [...grouping] : [...metrics.keys()].flatMap(all)
    const shown = Object.values(annotations).flatMap(labelsIn)
    expect(shown.filter((label) => !kept.includes(label) && !targetLabels.has(label))).toEqual([])
  })

  it.each(perPrintedRule)('%s never aggregates across clusters', (_, { expr }) => {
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
    const ofProcess = /^ \(?(\n *)?(present_over_time\()?(up\b|kafka_ha_clusters\b)/
    const lines = [...text.matchAll(/\b(?:on|by) \(([^)]*\binstance\b[^)]*)\)(?=([^]{0,70}))/g)]
      .filter(([, labels = '', rest = '']) => !labels.includes('kafka_cluster') && !ofProcess.test(rest))
      .map(({ index }) => /.*- (?:alert|record): ([\w:]+)/s.exec(text.slice(0, index))?.[1])
    // These rules are the only exceptions, because they recognize a process by the series of any of its clusters.
    expect(new Set(lines)).toEqual(new Set(['KafkaHaExporterDown', 'KafkaHaNoExporter']))
  })

  it.each(perRule)('%s quotes only its own cluster', (_, { annotations }) => {
    const selectors = queriesIn(annotations['description'] ?? '').filter((query) => query.includes('instance='))
    const ofCluster = selectors.filter((query) => !/kafka_ha_clusters\{|by \(kafka_cluster\)/.test(query))
    // `job="x"` at the end stands for all labels of the cluster.
    expect(ofCluster.filter((query) => !query.includes(',job="x"}'))).toEqual([])
  })

  it('use only the fields that a PrometheusRule allows', () => {
    const { groups, ...rest } = parse(readFileSync(ruleFile, 'utf8'), { maxAliasCount: -1 }) as {
      groups: readonly { rules: readonly object[] }[]
    }
    expect(rest).toEqual({})
    const fields = (objects: readonly object[]): readonly string[] => [...new Set(objects.flatMap(Object.keys))]
    expect(['name', 'interval', 'rules']).toEqual(expect.arrayContaining([...fields(groups)]))
    const known = ['alert', 'expr', 'for', 'labels', 'annotations']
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
