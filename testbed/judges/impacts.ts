/** The impacts that an exporter has recorded. A cluster that served every client must leave none. */
import type { FailoverStatus } from '../../src/answers/status/failovers.ts'
import type { IncidentJson } from '../../src/outputs/report/json.ts'

export interface History {
  readonly failovers: readonly FailoverStatus[]
  readonly incidents: readonly IncidentJson[]
}

export function impactsIn({ failovers, incidents }: History): readonly string[] {
  return [
    ...failovers
      .filter(({ cost, dataLoss }) => cost.unwritableMs > 0 || cost.groups.length > 0 || dataLoss !== undefined)
      .map(
        ({ from, text, costText, cost }) =>
          `the failover of ${from} keeps an impact of ${cost.unwritableMs} ms: ${text}. ${costText}`,
      ),
    ...incidents
      .filter(hasImpact)
      .map(({ id, kind, title, summary }) => `the report ${id} (${kind}) keeps an impact: ${title}. ${summary.impact}`),
  ]
}

function hasImpact({ kind, impact, impactSeconds, topics, groups, dataLoss }: IncidentJson): boolean {
  return (
    kind === 'outage' ||
    impact !== null ||
    (impactSeconds ?? 0) > 0 ||
    dataLoss.state === 'lost' ||
    topics.some(({ unwritableSeconds, unreadableSeconds }) => unwritableSeconds + unreadableSeconds > 0) ||
    (groups ?? []).some(({ stalledSeconds }) => stalledSeconds > 0)
  )
}
