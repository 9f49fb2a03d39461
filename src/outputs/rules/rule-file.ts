/** Turns the table of rules into a rule file or a PrometheusRule. */
import { Document, Scalar, visit, type Node, type YAMLMap } from 'yaml'
import { extraAnnotations } from './lookups.ts'
import { filled, filledDefaults, hasDefaultLabels, withSelectors } from './placeholders.ts'
import type { RuleGroup, PrometheusRule } from './rule.ts'
import type { RuleSettings } from './settings.ts'

/** A rule as Prometheus reads it. */
interface Entry {
  readonly alert?: string
  readonly record?: string
  readonly expr: string
  readonly labels?: Texts
  readonly annotations?: Texts
}

type Texts = Readonly<Record<string, string>>

export interface Resource {
  readonly name: string
  readonly namespace?: string | undefined
  readonly labels: Texts
}

export const printOptions = { lineWidth: 0, singleQuote: true } as const

/** Removes the indentation of a text that begins with a line break. */
function unindented(text: string): string {
  const indent = /^\n( *)/.exec(text)?.[1]
  return indent === undefined ? text : text.replaceAll(`\n${indent}`, '\n').slice(1)
}

const promQlOf = (expr: string): string => withSelectors(unindented(expr))

function entryOf(rule: PrometheusRule, settings: Pick<RuleSettings, 'isPlain' | 'runbookUrl'>): Entry {
  if ('record' in rule) return { record: rule.record, expr: promQlOf(rule.expr) }
  const { alert, expr, plainExpr = expr, severity, component, summary, description, moreAnnotations } = rule
  const link =
    settings.runbookUrl === undefined ? rule.defaultRunbookUrl : `${settings.runbookUrl}#${alert.toLowerCase()}`
  return {
    alert,
    expr: promQlOf(settings.isPlain ? plainExpr : expr),
    ...(rule.for !== undefined && { for: rule.for }),
    labels: { severity, component },
    annotations: {
      summary,
      description: unindented(description).replaceAll('\n', ' '),
      ...moreAnnotations,
      ...(link !== undefined && { runbook_url: link }),
    },
  }
}

/** The groups with their placeholders, for the Helm chart. */
export function templateOf(groups: readonly RuleGroup[]): readonly object[] {
  const entry = (rule: PrometheusRule): object => ({
    ...entryOf(rule, { isPlain: false, runbookUrl: undefined }),
    ...('plainExpr' in rule && { plainExpr: promQlOf(rule.plainExpr) }),
  })
  return groups.map(({ name, interval, rules }) => ({ name, interval, rules: rules.map(entry) }))
}

interface Layout {
  /** The comment at the top of the file. */
  readonly header: string
  /** Makes the result a PrometheusRule. */
  readonly resource?: Resource | undefined
}

/** Equal labels and equal lookups are written once, and then referred to by a YAML alias. */
export function ruleFileOf(groups: readonly RuleGroup[], settings: RuleSettings, { header, resource }: Layout): string {
  const document = new Document()
  const commented = (value: object, comment: string | undefined, spaceBefore: boolean): Node =>
    Object.assign(document.createNode(value), {
      commentBefore: comment === undefined ? null : commentOf(comment),
      spaceBefore,
    })
  const written = new Map<string, YAMLMap>()
  const sharedNode = (texts: Texts, anchor: string, flow: boolean): Node => {
    const key = JSON.stringify(texts)
    const earlier = written.get(key)
    if (earlier !== undefined) return document.createAlias(earlier, anchor)
    const node = document.createNode(texts, { flow })
    written.set(key, node)
    return node
  }
  const labelsNode = (labels: Texts): Node => sharedNode(labels, anchorOf(labels), true)
  const annotationsNode = (annotations: Texts): object => {
    const isShared = ([name, text]: [string, string]): boolean => name !== 'description' && text.includes('$value')
    const [shared, own] = [
      Object.entries(annotations).filter(isShared),
      Object.entries(annotations).filter((each) => !isShared(each)),
    ]
    if (shared.length === 0) return annotations
    const anchor = 'group_url' in annotations ? 'texts-of-group' : 'texts'
    return { ...Object.fromEntries(own), '<<': sharedNode(Object.fromEntries(shared), anchor, false) }
  }
  const ruleNode = (rule: PrometheusRule, i: number): Node => {
    const entry = withSettings(entryOf(rule, settings), settings)
    const labels = entry.labels && labelsNode(entry.labels)
    const annotations = entry.annotations && annotationsNode(entry.annotations)
    return commented({ ...entry, ...(labels && { labels }), ...(annotations && { annotations }) }, rule.comment, i > 0)
  }
  const nodes = groups
    .map((group) => ({ ...group, rules: group.rules.filter((rule) => !isOff(rule, settings)) }))
    .filter(({ rules }) => rules.length > 0)
    .map(({ name, comment, interval, rules }, i) =>
      commented({ name, interval: interval && filled(interval, settings), rules: rules.map(ruleNode) }, comment, i > 0),
    )
  document.contents = document.createNode(
    resource === undefined
      ? { groups: nodes }
      : { apiVersion: 'monitoring.coreos.com/v1', kind: 'PrometheusRule', metadata: resource, spec: { groups: nodes } },
  )
  document.commentBefore = commentOf(header)
  writeLookupsAsBlocks(document)
  // Kubernetes reads YAML 1.1, in which a label value such as `yes` or `off` must be quoted.
  document.setSchema('1.1')
  return document.toString({ ...printOptions, directives: false, indentSeq: false })
}

/**
 * The name of the YAML anchor for a set of labels. It shows the severity at each use, such as `*critical` or
 * `*warning-quorum`.
 */
function anchorOf({ severity = '', component }: Texts): string {
  if (severity.includes('{{')) return 'from-group-limits'
  return component === 'kafka' ? severity : `${severity}-${component}`
}

const commentOf = (text: string): string => unindented(text).replaceAll(/^(?=.)/gm, ' ')

const isOff = (rule: PrometheusRule, { severities }: RuleSettings): boolean =>
  'alert' in rule && severities.get(rule.alert) === 'off'

const withoutExtras = (annotations: Texts): Texts =>
  Object.fromEntries(Object.entries(annotations).filter(([name]) => !extraAnnotations.includes(name)))

function withSettings(entry: Entry, settings: RuleSettings): Entry {
  const fill = (texts: Texts): Texts =>
    Object.fromEntries(Object.entries(texts).map(([name, text]) => [name, filled(text, settings)]))
  const { alert, expr, labels, annotations } = entry
  const severity = settings.severities.get(alert ?? '')
  const added = alert === undefined ? {} : { ...(severity !== undefined && { severity }), ...settings.labels }
  const defaults = hasDefaultLabels(expr) ? { ...settings.labels, severity: severity ?? 'warning' } : {}
  const ofSeries = Object.fromEntries(Object.keys(defaults).map((name) => [name, `{{ $labels.${name} }}`]))
  return {
    ...entry,
    expr: filledDefaults(filled(expr, settings), defaults),
    ...(labels && { labels: { ...fill(labels), ...added, ...ofSeries } }),
    ...(annotations && { annotations: fill(settings.hasExtraAnnotations ? annotations : withoutExtras(annotations)) }),
  }
}

const isLookup = (text: string): boolean => text.includes('| query')

/** Writes the templates with queries as blocks, which need no escaping. */
function writeLookupsAsBlocks(document: Document): void {
  visit(document, {
    Scalar(_, scalar) {
      if (typeof scalar.value === 'string' && isLookup(scalar.value)) scalar.type = Scalar.BLOCK_LITERAL
    },
  })
}
