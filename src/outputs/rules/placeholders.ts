/**
 * The placeholders in the rules for a user's settings. The `rules` command fills them in with this file, and the Helm
 * chart fills them in with templates/_rules.tpl. A test compares both results.
 */
import { replicaLabels } from '../../model/settings/alerts.ts'
import type { RuleSettings } from './settings.ts'

/** The labels that identify a cluster. */
export const cluster = '@cluster@'
/** The cluster labels that `up` has too. The label `cluster` may come from --kafka.labels, which `up` lacks. */
export const target = '@target@'
/** The labels that, with `instance`, identify a process. A fleet's process has no cluster. */
export const exporter = '@exporter@'
/** The usual target labels that do not identify a cluster. */
export const replica = '@replica@'
/** A template for the cluster's name. */
export const clusterName = '{{ or @names@ }}'
/** A template stage that collapses `{{` in a name or a path. `templateSafe` explains why. */
export const singleBraces = 'reReplaceAll "[{]+" "{"'
export const logDir = `{{ print $labels.log_dir | ${singleBraces} }}`
/** A template for a group's name. Any client can choose that name, so it is quoted, with its line breaks escaped. */
export const group = `{{ printf "%.80q" $labels.consumergroup | ${singleBraces} }}`
export const interval = '@interval@'
export const canaryObjective = '@canaryObjective@'
/** The expression for the replicas that have no target. Only the chart fills it in. */
export const missingReplicas = '@missingReplicas@'

/**
 * Marks the part of an alert's expression whose series keep their own labels. The user's labels are added only where a
 * series lacks them. A template in `labels` would not work: if it made two series equal, the whole rule would fail.
 */
export const withDefaultLabels = (expr: string): string => `@defaults@${expr}@endDefaults@`

export const hasDefaultLabels = (expr: string): boolean => expr.includes('@defaults@')

export function filledDefaults(expr: string, defaults: Readonly<Record<string, string>>): string {
  const ends = Object.entries(defaults)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, value]) => `, "${name}", ${JSON.stringify(value.split('$').join('$$'))}, "${name}", "")`)
  return expr.replace('@defaults@', 'label_replace('.repeat(ends.length)).replace('@endDefaults@', () => ends.join(''))
}

/** Matches the series that have all labels of their target. */
const ofTarget = /\b(kafka_(?:ha|topic|consumergroup)_\w+|up)\b(\{?)/g
/** Matches the recorded series, which have only the labels of their cluster. */
const ofCluster = /\b(kafka_ha:canary_burn_rate:\w+)\b(\{?)/g

/** Adds a placeholder for the selector to each series. */
export function withSelectors(expr: string): string {
  const marking = (name: string) => (_: string, metric: string, brace: string) =>
    brace === '' ? `${metric}@{${name}}@` : `${metric}{@${name},@`
  return expr.replaceAll(ofTarget, marking('selector')).replaceAll(ofCluster, marking('clusterSelector'))
}

export function filled(text: string, settings: RuleSettings): string {
  const values = valuesOf(settings)
  return text.replaceAll(/@[\w{},]+@/g, (placeholder) => values.get(placeholder) ?? placeholder)
}

const ownLabels = ({ clusterLabels }: RuleSettings): readonly string[] =>
  clusterLabels.filter((label) => !['job', 'namespace', 'cluster', 'kafka_cluster'].includes(label))

/** The first of these labels that has a value is the cluster's name. */
export function namingLabels(settings: RuleSettings): readonly string[] {
  return ['kafka_cluster', 'cluster', ...ownLabels(settings), 'job'].filter((label) =>
    settings.clusterLabels.includes(label),
  )
}

function valuesOf(settings: RuleSettings): ReadonlyMap<string, string> {
  const { clusterLabels: labels, selector } = settings
  const selecting = (name: string, matchers: RuleSettings['selector']): readonly (readonly [string, string])[] => {
    const text = matchers.map((matcher) => matcher.text).join(',')
    return [
      [`@{${name}}@`, text && `{${text}}`],
      [`@${name},@`, text && `${text},`],
    ]
  }
  return new Map([
    [cluster, labels.join(', ')],
    [target, labels.filter((label) => label !== 'cluster').join(', ')],
    [replica, replicaLabels.filter((label) => !labels.includes(label)).join(', ')],
    [exporter, ['job', 'namespace', ...ownLabels(settings)].join(', ')],
    [
      '@names@',
      namingLabels(settings)
        .map((label) => `$labels.${label}`)
        .join(' '),
    ],
    [interval, settings.interval],
    [canaryObjective, String(settings.canaryObjective)],
    ...selecting('selector', selector),
    ...selecting(
      'clusterSelector',
      selector.filter(({ label }) => labels.includes(label)),
    ),
  ])
}
