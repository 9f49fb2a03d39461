/** The flags of `rules`, and its help. */
import { parseArgs } from 'node:util'
import { parseGoRegex } from '../../config/values/go-regex.ts'
import { nearest } from '../../config/input/nearest.ts'
import { parseDuration } from '../../model/time/instant.ts'
import { fullList } from '../../model/text/text.ts'
import { allAlerts } from '../../outputs/rules/groups.ts'
import type { Resource } from '../../outputs/rules/rule-file.ts'
import {
  defaultSettings,
  labelsUsedByAlerts,
  type LabelMatcher,
  type RuleSettings,
} from '../../outputs/rules/settings.ts'

export const rulesHelp = `usage: kafka-ha-exporter rules [<flags>]

Prints Prometheus alert rules for your settings. It needs no cluster and no running exporter.

  --no-extra-annotations    Keep only the summary, the description and the links, which halves an alert's queries.
  --runbook-url=URL         Your copy of docs/runbooks.md, or an exporter's /runbook. Each alert links to it.
                            Without it, the alerts about Kafka link to the exporter.
  --selector=MATCHERS       Only the exporters with these target labels, such as 'env="prod",job=~"kafka.*"'.
  --cluster-labels=NAMES  + The labels that distinguish clusters. kafka_cluster is always one of them.
                            Default: ${defaultSettings.clusterLabels.join(',')}.
  --labels=NAME=VALUE     + Add this label to every alert.
  --severity=ALERT=VALUE  + Change an alert's severity. The value off leaves the alert out.
  --interval=TIME           How often the rules about Kafka run: from 5s (default) to 60s.
  --plain                   Leave out the two lines of each rule by which a second exporter can veto an alert.
  --canary-slo              Print the optional rules for the canary's error budget instead.
  --canary-objective=RATIO  Their objective. Default: ${defaultSettings.canaryObjective}.
  --format=FORMAT           rules (default), prometheusrule, or alertmanager for an example configuration.
  --name=NAME               The name of the PrometheusRule. Default: kafka-ha-exporter.
  --namespace=NAME          Its namespace.
  --metadata-labels=NAME=VALUE  + Its labels, by which Prometheus selects it.
  -h, --help                Show this help.

Flags marked + can be repeated or take a comma-separated list. The exporter decides how long an alert about Kafka
waits: see its --alert.wait and --alert.wait-in-rules.

Exit code: 0, or 2 for a wrong setting. Nothing is printed then.

Examples:
  kafka-ha-exporter rules > kafka-ha.rules.yaml
  kafka-ha-exporter rules --runbook-url=https://ops.example.com/kafka/runbook > kafka-ha.rules.yaml
  kafka-ha-exporter rules --labels=team=streaming --severity=KafkaBrokerDown=critical,KafkaHaLogsBehind=off
  kafka-ha-exporter rules --format=prometheusrule --metadata-labels=release=kube-prometheus-stack --interval=30s
  kafka-ha-exporter rules --format=alertmanager > alertmanager.yaml
`

const formats = ['rules', 'prometheusrule', 'alertmanager'] as const

export interface RulesOptions {
  readonly format: (typeof formats)[number]
  readonly isCanarySlo: boolean
  readonly settings: RuleSettings
  readonly resource: Resource
}

const singleFlags = ['runbook-url', 'selector', 'interval', 'canary-objective', 'format', 'name', 'namespace']
const listFlags = ['cluster-labels', 'labels', 'severity', 'metadata-labels']
const switches = ['canary-slo', 'plain', 'no-extra-annotations']
const flags = [...singleFlags, ...listFlags, ...switches]

export const knownSeverities = ['critical', 'warning', 'off']

const labelName = /^(?!__)[a-zA-Z_]\w*$/

class RulesUsageError extends Error {}

function refuse(message: string): never {
  throw new RulesUsageError(message)
}

export function parseRulesOptions(argv: readonly string[]): {
  readonly options: RulesOptions
  readonly problems: readonly string[]
} {
  const problems: string[] = []
  const given = valuesOf(argv, problems)
  function read<Value>(flag: string, otherwise: Value, parse: (text: string) => Value): Value {
    const text = given.get(flag)?.join(',')
    try {
      return text === undefined ? otherwise : parse(text)
    } catch (error) {
      if (!(error instanceof RulesUsageError)) throw error
      problems.push(`--${flag}: ${error.message}`)
      return otherwise
    }
  }
  const clusterLabels = read('cluster-labels', defaultSettings.clusterLabels, clusterLabelsOf)
  const settings = {
    isPlain: given.has('plain'),
    runbookUrl: read('runbook-url', defaultSettings.runbookUrl, urlOf),
    selector: read('selector', [], matchersOf),
    clusterLabels,
    labels: read('labels', {}, (text) => alertLabelsOf(text, clusterLabels)),
    interval: read('interval', defaultSettings.interval, intervalOf),
    severities: read('severity', defaultSettings.severities, severitiesOf),
    canaryObjective: read('canary-objective', defaultSettings.canaryObjective, objectiveOf),
    hasExtraAnnotations: !given.has('no-extra-annotations'),
  }
  const format = read('format', 'rules', formatOf)
  const isCanarySlo = given.has('canary-slo')
  const resource = {
    name: read('name', `kafka-ha-exporter${isCanarySlo ? '-canary-slo' : ''}`, resourceNameOf),
    namespace: read<string | undefined>('namespace', undefined, resourceNameOf),
    labels: read('metadata-labels', {}, metadataLabelsOf),
  }
  for (const flag of ['name', 'namespace', 'metadata-labels'])
    if (given.has(flag) && format !== 'prometheusrule') problems.push(`--${flag}: needs --format=prometheusrule`)
  if (given.has('canary-objective') && !isCanarySlo) problems.push('--canary-objective: needs --canary-slo')
  if (settings.isPlain && isCanarySlo) problems.push('--canary-slo: needs recording rules, so it has no --plain form')
  return { options: { format, isCanarySlo, settings, resource }, problems }
}

function valuesOf(argv: readonly string[], problems: string[]): ReadonlyMap<string, readonly string[]> {
  const options = Object.fromEntries([...singleFlags, ...listFlags].map((name) => [name, { type: 'string' } as const]))
  const values = new Map<string, string[]>()
  for (const token of parseArgs({ args: [...argv], options, strict: false, tokens: true }).tokens) {
    if (token.kind === 'positional') problems.push(`${JSON.stringify(token.value)}: unexpected argument`)
    if (token.kind !== 'option') continue
    const { name, rawName, value = '' } = token
    if (!flags.includes(name)) problems.push(`${rawName}: unknown flag${didYouMean(name, flags)}`)
    else if (switches.includes(name) !== (value === ''))
      problems.push(`${rawName}: ${value === '' ? 'needs a value' : 'takes no value'}`)
    else if (values.has(name) && !listFlags.includes(name)) problems.push(`${rawName}: given more than once`)
    else values.getOrInsert(name, []).push(value)
  }
  return values
}

function formatOf(text: string): RulesOptions['format'] {
  return formats.find((format) => format === text) ?? refuse(`must be ${fullList(formats, 'or')}`)
}

function urlOf(text: string): string {
  if (!/^https?:\/\/[^\s#{}]+$/.test(text) || !URL.canParse(text))
    refuse('must be an http or https URL without spaces, braces or #, because each alert adds its section')
  if (new URL(text).password !== '') refuse('must not contain a password, because every notification shows it')
  return text
}

function matchersOf(text: string): readonly LabelMatcher[] {
  const pattern = /\s*([a-zA-Z_]\w*)\s*(=~|!~|!=|=)\s*"((?:[^"\\\n]|\\[\\"])*)"\s*(?:,|$)/gy
  const inner = text.trim().replace(/^\{(.*)\}$/s, '$1')
  const found = [...inner.matchAll(pattern)]
  if (found.length === 0 || found.map(([all]) => all).join('') !== inner)
    refuse('must be PromQL label matchers with double quotes, such as env="prod",job=~"kafka.*"')
  return found.map(([, label = '', operator = '', value = '']) => {
    if (label !== 'instance') checkLabel(label)
    if (label === 'kafka_cluster')
      refuse("a fleet's process and up lack the label kafka_cluster. Route by it in Alertmanager instead.")
    if (operator.endsWith('~')) checkRegex(value.replaceAll(/\\(.)/g, '$1'))
    return { label, text: `${label}${operator}"${value}"` }
  })
}

function checkRegex(source: string): void {
  const parsed = parseGoRegex(source)
  if ('problem' in parsed) refuse(parsed.problem.replace('--topic.exclude or --group.exclude', 'the operator !~'))
}

function didYouMean(word: string, known: readonly string[]): string {
  const meant = nearest(word, known)
  return meant === undefined ? '' : `; did you mean ${meant}?`
}

function checkLabel(name: string): string {
  if (!labelName.test(name)) refuse(`${JSON.stringify(name)} is not a label name`)
  if (labelsUsedByAlerts.includes(name)) refuse(`the rules use the label ${name} themselves`)
  return name
}

function clusterLabelsOf(text: string): readonly string[] {
  return [...new Set([...text.split(',').map((name) => checkLabel(name.trim())), 'kafka_cluster'])]
}

function pairsOf(text: string, example: string): readonly (readonly [string, string])[] {
  const pairs = text.split(',').map((pair) => {
    const [, name, value] = /^\s*([^=\s]+)=(.+)$/.exec(pair) ?? []
    return name === undefined || value === undefined
      ? refuse(`${JSON.stringify(pair)} must look like ${example}`)
      : ([name, value] as const)
  })
  const repeated = pairs.find(([name], i) => pairs.findIndex(([other]) => other === name) < i)
  return repeated === undefined ? pairs : refuse(`${repeated[0]} is given more than once`)
}

function alertLabelsOf(text: string, clusterLabels: readonly string[]): RuleSettings['labels'] {
  const pairs = pairsOf(text, 'team=streaming')
  for (const [name, value] of pairs) {
    if (clusterLabels.includes(checkLabel(name)))
      refuse(`${name} distinguishes clusters, so a fixed value would merge their alerts. See --cluster-labels.`)
    if (value.includes('{{')) refuse(`the value of ${name} must not be a template`)
  }
  return Object.fromEntries(pairs)
}

function severitiesOf(text: string): RuleSettings['severities'] {
  const names = allAlerts.map(({ alert }) => alert)
  const pairs = pairsOf(text, 'KafkaBrokerDown=critical')
  for (const [name, value] of pairs) {
    if (!names.includes(name)) refuse(`there is no alert ${name}${didYouMean(name, names)}`)
    if (!/^[\w-]+$/.test(value)) refuse(`the severity of ${name} must be one word, such as critical, warning or off`)
    const meant = value === 'false' ? 'off' : nearest(value, knownSeverities)
    // Reject a near miss of a known severity: it would match no Alertmanager route, and its page would be lost. Capital
    // letters are accepted, except in `off`, because some routes use them.
    if (meant !== undefined && meant !== (meant === 'off' ? value : value.toLowerCase()))
      refuse(`${name} has the unknown severity ${value}; did you mean ${meant}?`)
  }
  return new Map(pairs)
}

function intervalOf(text: string): string {
  const seconds = (parseDuration(text) ?? 0) / 1_000
  return Number.isInteger(seconds) && seconds >= 5 && seconds <= 60
    ? `${seconds}s`
    : refuse('must be a time with its unit, in whole seconds from 5s to 60s')
}

function objectiveOf(text: string): number {
  return /^0\.\d{1,6}$/.test(text) && Number(text) > 0 ? Number(text) : refuse('must be a ratio below 1, such as 0.999')
}

function resourceNameOf(text: string): string {
  return /^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/.test(text)
    ? text
    : refuse('must be a Kubernetes name: lower-case letters, digits, dots and dashes')
}

function metadataLabelsOf(text: string): Resource['labels'] {
  const pairs = pairsOf(text, 'release=kube-prometheus-stack')
  const wrong = pairs.find(
    ([name, value]) => !/^([a-z0-9.-]+\/)?[\w.-]{1,63}$/.test(name) || !/^[\w.-]{1,63}$/.test(value),
  )
  return wrong === undefined ? Object.fromEntries(pairs) : refuse(`${wrong.join('=')} is not a Kubernetes label`)
}
