import { fleetFamilies, reloadFamilies } from '../../src/outputs/metrics/exporter.ts'
import { labelsOf, typeOf } from './families.ts'
import { namesUsedBy } from './promql.ts'

/** The labels that a scrape configuration adds, and the constant label that the README recommends (--kafka.labels). */
export const targetLabels: ReadonlySet<string> = new Set(['job', 'namespace', 'instance', 'cluster', 'kafka_cluster'])

/** The series that Prometheus generates itself or from the shipped recording rules, with their labels. */
const ofPrometheus: ReadonlyMap<string, ReadonlySet<string>> = new Map([
  ['up', new Set<string>()],
  [
    'ALERTS',
    new Set(['alertname', 'alertstate', 'severity', 'component', 'source', 'broker', 'kind', 'consumergroup']),
  ],
  ['kafka_ha:canary_objective:ratio', new Set<string>()],
  ['kafka_ha:canary_burn_rate:5m', new Set<string>()],
])

/** The families of the process, which are not in a cluster's catalogue. */
const ofProcess: ReadonlyMap<string, ReadonlySet<string>> = new Map(
  [...reloadFamilies({ isSuccessful: true, succeededAt: 0 }), ...fleetFamilies(() => [])].map(({ name, labels }) => [
    name,
    new Set(labels),
  ]),
)

/** The labels of a histogram's `_bucket` series. undefined for any other metric. */
export function bucketLabelsOf(metric: string): ReadonlySet<string> | undefined {
  const family = /^(\w+)_bucket$/.exec(metric)?.[1]
  if (family === undefined || typeOf(family) !== 'histogram') return undefined
  return new Set([...(labelsOf(family) ?? []), 'le'])
}

/** Returns one line for each metric or label that a query uses and that does not exist. Throws on invalid PromQL. */
export function unknownNames(expression: string): readonly string[] {
  const { metrics, grouping } = namesUsedBy(expression)
  const known = new Set(targetLabels)
  const wrong: string[] = []
  for (const [metric, matched] of metrics) {
    const labels = labelsOf(metric) ?? bucketLabelsOf(metric) ?? ofProcess.get(metric) ?? ofPrometheus.get(metric)
    if (labels === undefined) wrong.push(`no metric ${metric}`)
    for (const label of labels ?? []) known.add(label)
    for (const label of matched) {
      if (labels?.has(label) === false && !targetLabels.has(label)) wrong.push(`${metric} has no label ${label}`)
    }
  }
  for (const label of grouping) if (!known.has(label)) wrong.push(`nothing here has a label ${label}`)
  return wrong
}
