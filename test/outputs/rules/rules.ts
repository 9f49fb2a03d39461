/** Reads the shipped rule files and their promtool tests. */
import { readdirSync, readFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parse } from 'yaml'
import { chartRule, printedRules, withDefaultSeverity, type Rule } from '../../../scripts/docs/printed-rules.ts'

export { printedRules, withDefaultSeverity, type Rule }

/** One test of a promtool test file. */
export interface RuleTest {
  readonly name?: string
  readonly promql_expr_test?: readonly { readonly expr: string }[]
}

const alerts = new URL('../../../alerts/', import.meta.url)
export const ruleFile = fileURLToPath(new URL('kafka-ha.rules.yaml', alerts))
export const plainRuleFile = fileURLToPath(new URL('plain/kafka-ha.rules.yaml', alerts))
export const lagExportersFile = fileURLToPath(new URL('lag-exporters.rules.yaml', alerts))
export const canarySloFile = fileURLToPath(new URL('canary-slo.rules.yaml', alerts))

export interface Recording {
  readonly record: string
  readonly expr: string
}

interface Group {
  readonly name: string
  readonly rules: readonly (Rule | Recording)[]
}

export function groupsIn(file: string): readonly Group[] {
  return (parse(readFileSync(file, 'utf8'), { merge: true, maxAliasCount: -1 }) as { groups: readonly Group[] }).groups
}

/** The rules of the named group, or of all groups. */
export function rulesIn(file: string, name?: string): readonly (Rule | Recording)[] {
  return groupsIn(file)
    .filter((group) => name === undefined || group.name === name)
    .flatMap((group) => group.rules)
}

export const rules = rulesIn(ruleFile)
  .filter((rule) => 'alert' in rule)
  .map(withDefaultSeverity)
/** The alerting rules that users install only if they want them, or with the Helm chart. */
export const optionalRules = [...rulesIn(canarySloFile).filter((rule) => 'alert' in rule), chartRule]
export const plainRules = rulesIn(plainRuleFile).filter((rule) => 'alert' in rule)

interface TestFile {
  readonly rule_files: readonly string[]
  readonly group_eval_order?: readonly string[]
  readonly tests: readonly RuleTest[]
}

/** The promtool test files that `alerts/tests/*.yaml` matches. */
export const testFiles = readdirSync(new URL('tests/', alerts))
  .filter((name) => name.endsWith('.yaml'))
  .map((name) => {
    const path = fileURLToPath(new URL(`tests/${name}`, alerts))
    const content = parse(readFileSync(path, 'utf8')) as TestFile
    const ruleFiles = content.rule_files.map((file) => resolve(dirname(path), file))
    return { name, path, ruleFiles, groupOrder: content.group_eval_order, tests: content.tests }
  })

/** Each test of alerts/tests. */
export const ruleTests = testFiles.flatMap(({ tests }) => tests.map((test) => ({ test })))

/**
 * The rules that decide the result of a generated test. Promtool evaluates every rule and expands every annotation at each step of
 * simulated hours, which takes minutes for the whole file.
 */
export function rulesFor(test: RuleTest, all: readonly (Rule | Recording)[]): readonly object[] {
  const text = JSON.stringify(test)
  const candidates = text.includes('exp_annotations') ? all : all.map((rule) => ({ ...rule, annotations: undefined }))
  const readsAnyAlert = test.promql_expr_test?.some(({ expr }) => /ALERTS(?!\{alertname=")/.test(expr)) === true
  const namedIn = (texts: string) =>
    candidates.filter((rule) =>
      'alert' in rule ? readsAnyAlert || texts.includes(rule.alert) : texts.includes(rule.record),
    )
  const needed = new Set(namedIn(text))
  // The loop also visits the rules that it adds.
  for (const rule of needed) for (const named of namedIn(JSON.stringify(rule))) needed.add(named)
  return candidates.filter((rule) => needed.has(rule))
}

/** Extracts the PromQL queries from an annotation's template, with dummy values for the placeholders %q and %s. */
export function queriesIn(template: string): readonly string[] {
  return [...template.matchAll(/(?:printf|query) ("(?:[^"\\]|\\.)*")/g)]
    .map(([, quoted = '""']) => (JSON.parse(quoted) as string).replaceAll('%q', '"x"'))
    .filter((query) => /[{:]/.test(query) && !query.startsWith('job='))
    .map((query) => query.replaceAll('%s', 'job="x"'))
}

/** Labels of the alert that a template shows. */
export function labelsIn(template: string): readonly string[] {
  return [...template.matchAll(/\$labels\.(\w+)/g)].map(([, label = '']) => label)
}

/** Thanos Ruler sets its own labels on every result, as a rule's `labels` do. */
export function withRulerLabel(all: readonly Rule[]): readonly Rule[] {
  return all.map((rule) => ({ ...rule, labels: { ...rule.labels, cluster: 'ruler' } }))
}
