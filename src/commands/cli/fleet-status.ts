/** The `status` command for several clusters: combines the answers of several exporters, and prints the list. */
import { count, withoutControlCharacters } from '../../model/text/text.ts'
import type { ClusterSummary, FleetStatus } from '../../answers/status/fleet.ts'
import type { Status } from '../../answers/status/status-json.ts'
import { reloadLines, verdictLine, verdictLines } from '../../answers/status/text.ts'
import { buildInfo } from './build-info.ts'
import { messageOf } from './client.ts'
import { namesOf, OtherCluster, type ExporterClient } from './target.ts'

interface Row extends ClusterSummary, Pick<Status, 'reloadFailedAt'> {
  /** The URL of the exporter, if several were asked. `path` is relative to it. */
  readonly exporter?: string
}

interface Listing extends FleetStatus {
  readonly clusters: readonly Row[]
}

type Answer = { readonly target: ExporterClient } & (
  { readonly status: Status | FleetStatus } | { readonly status?: undefined; readonly error: unknown }
)

/**
 * An exporter that does not respond is listed as unknown, because its clusters may be down. With `--cluster`, the
 * exporters that watch other clusters are left out, and a single remaining answer is returned in full. The summary
 * counts a cluster with several exporters once, at its worst level.
 */
export async function combinedStatus(targets: readonly ExporterClient[]): Promise<Status | Listing> {
  const all = await Promise.all(targets.map(ask))
  const answers = all.filter((answer) => !('error' in answer && answer.error instanceof OtherCluster))
  const [first, ...others] = answers
  if (first === undefined)
    throw new Error(all.flatMap((answer) => ('error' in answer ? messageOf(answer.error) : [])).join('; '))
  if (first.status !== undefined && others.length === 0) return first.status
  // Loaded only here, because it brings the code that evaluates a cluster, and `status` must start quickly.
  const { fleetStatusOf, fleetHeadlineOf, levelOrder } = await import('../../answers/status/fleet.ts')
  const worstFirst = answers
    .flatMap(reportsOf)
    .sort((a, b) => levelOrder.indexOf(a.level) - levelOrder.indexOf(b.level))
  const clusters: Report[] = []
  for (const report of worstFirst) if (!clusters.some((other) => isSameCluster(report, other))) clusters.push(report)
  const failed = answers.filter(({ status }) => status === undefined).length
  const summary = [
    ...(failed > 0 ? [`No status from ${failed} of ${count(answers.length, 'exporter')}.`] : []),
    ...(clusters.length > 0 ? [fleetHeadlineOf(clusters)] : []),
  ].join(' ')
  return { ...fleetStatusOf(answers.flatMap(rowsOf), buildInfo.version, Date.now()), summary }
}

/** What one exporter says about one cluster. */
type Report = Pick<Status, 'level'> & Pick<Status['cluster'], 'name' | 'id'>

function reportsOf({ status }: Answer): readonly Report[] {
  if (status === undefined) return []
  return 'clusters' in status ? status.clusters : [{ ...status.cluster, level: status.level }]
}

/**
 * Two reports are about the same cluster if the name and the ID agree, as far as both reports have them. Neither is
 * reliable alone: regions reuse names, and many KRaft clusters have an ID that was copied from a tutorial.
 */
function isSameCluster(a: Report, b: Report): boolean {
  const known = (['name', 'id'] as const).filter((key) => a[key] !== undefined && b[key] !== undefined)
  return known.length > 0 && known.every((key) => a[key] === b[key])
}

function ask(target: ExporterClient): Promise<Answer> {
  return target.status().then(
    (status) => ({ target, status }),
    (error: unknown) => ({ target, error }),
  )
}

function rowsOf(answer: Answer): readonly Row[] {
  const { base: exporter, path } = answer.target
  const unnamed = exporter.replace(/^https?:\/\//, '')
  if (answer.status === undefined)
    return [{ name: unnamed, exporter, path: '', level: 'unknown', summary: messageOf(answer.error), advice: '' }]
  const ofProcess = { exporter, reloadFailedAt: answer.status.reloadFailedAt }
  if ('clusters' in answer.status) return answer.status.clusters.map((row) => ({ ...row, ...ofProcess }))
  const { level, summary, advice, highRisk } = answer.status
  return [
    {
      name: namesOf(answer.status)[0] ?? unnamed,
      id: reportsOf(answer)[0]?.id,
      ...ofProcess,
      path,
      level,
      summary,
      advice,
      highRisk,
    },
  ]
}

/** Nagios shows only the first line, so it also names the worst cluster. */
export function fleetText(listing: Listing): string {
  const { level, summary, clusters } = listing
  const isRepeated = (name: string): boolean => clusters.filter((row) => row.name === name).length > 1
  const labels = clusters.map(({ name, exporter }) =>
    withoutControlCharacters(exporter !== undefined && isRepeated(name) ? `${name} at ${exporter}` : name).replaceAll(
      '|',
      '/',
    ),
  )
  const width = Math.max(...labels.map((label) => label.length))
  const lines = clusters.flatMap((row, i) =>
    verdictLines(row).map((line, n) => `  ${(n === 0 ? (labels[i] ?? '') : '').padEnd(width)}  ${line}`),
  )
  const worst = level === 'ok' ? '' : `${labels[0] ?? ''}: ${clusters[0]?.summary ?? ''}`
  const byExporter = new Map(clusters.map((row) => [row.exporter, row]))
  const reloads = [...reloadLines(listing), ...[...byExporter].flatMap(([exporter, row]) => reloadLines(row, exporter))]
  return [verdictLine({ level, summary, advice: worst }), ...reloads, '', ...lines, ''].join('\n')
}
