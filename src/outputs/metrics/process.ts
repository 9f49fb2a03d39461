/** The families of the process, such as process_* and nodejs_*. This is the only file that uses prom-client. */
import { collectDefaultMetrics, Registry } from 'prom-client'
import { withConstantLabels, type Labels } from './constant-labels.ts'
import type { ProcessFamily } from './exporter.ts'

/**
 * The sampling interval for event loop lag, in ms. With prom-client's default of 10 ms, the sampling would use more CPU
 * than all the rest of the exporter does at its normal poll intervals.
 */
const eventLoopMonitoringPrecision = 200

/** Returns a function that renders `families` and prom-client's as text. The labels are a function if they can change. */
export function processMetrics(
  labels: Labels | (() => Labels),
  families: readonly ProcessFamily[] = [],
): () => Promise<string> {
  const registry = new Registry()
  collectDefaultMetrics({ register: registry, eventLoopMonitoringPrecision })
  return async () => {
    // prom-client's default labels are not used, because a series' own label of the same name would override them.
    const constantLabels = typeof labels === 'function' ? labels() : labels
    const lines = [...families.flatMap(linesOf), ...measuredLines(await registry.metrics())]
    return `${lines.map((line) => withConstantLabels(line, constantLabels)).join('\n')}\n`
  }
}

function linesOf(family: ProcessFamily): readonly string[] {
  const { name, help, type } = family
  const samples = [...family.rows()].map(({ labels, value }) => `${name}${labels && `{${labels}}`} ${value}`)
  return [`# HELP ${name} ${help}`, `# TYPE ${name} ${type}`, ...samples]
}

/**
 * Drops the lines whose value prom-client has not measured since the last scrape. prom-client fills those with `Nan`,
 * or with the largest int64 in nanoseconds.
 */
function measuredLines(text: string): readonly string[] {
  return text.split('\n').filter((line) => line !== '' && !/ (?:Nan|9223372036\.85\d*)$/.test(line))
}
