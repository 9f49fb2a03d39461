/** The fleet page: a row for each cluster, the worst first, with what is wrong and the first step. */
import { elapsedText } from '../../../../model/text/elapsed.ts'
import { markup, type Html, type HtmlValue } from '../../../../model/text/html.ts'
import type { Incident } from '../../../../model/records/incident.ts'
import { durationText } from '../../../../model/text/text.ts'
import { sentence } from '../../../report/sentence.ts'
import { categoryNameOf } from '../../../report/summary.ts'
import { legendOf, stateNames, stripSvg } from '../../../report/timeline.ts'
import { statesByRank } from '../../../report/timeline-rows.ts'
import type { ClusterSummary, FleetStatus } from '../../../../answers/status/fleet.ts'
import type { KnownNames } from '../../../../answers/topics/search.ts'
import { prose } from '../prose.ts'
import { incidentHref } from '../incidents.ts'
import { badge, highRiskBadge, runbookLink, type Level, type Links, type PageContent } from '../layout.ts'
import { brokerCount, quorumCount, toleratedCount, type Count } from '../overview/counts.ts'
import { incidentLine } from '../overview/verdict.ts'
import { lastDay, type LastDay } from './last-day.ts'
import { fleetCss } from './style.ts'

/** What a row shows besides the cluster's summary. */
export interface RowDetails {
  readonly level: Level
  /** The reason for the first step, and its cautions. */
  readonly why?: string | undefined
  /** The runbook's section for the first step or, without a step, for the worst problem. */
  readonly runbook?: string | undefined
  readonly ongoing?: Incident | undefined
  /** The newest incident that ended in the last 24 hours. */
  readonly recent?: Incident | undefined
  /** Unix ms at which the cluster was read. */
  readonly now: number
  readonly names?: KnownNames
  readonly lastDay: LastDay
}

export function fleetView(status: FleetStatus, details: ReadonlyMap<string, RowDetails>, links: Links): PageContent {
  const now = Date.parse(status.time)
  const rows = status.clusters.map((cluster) => {
    const unread = { level: cluster.level, now, lastDay: lastDay([], now) }
    return row(cluster, details.get(cluster.name) ?? unread, links)
  })
  const body = markup`<section class="card fleet" id="fleet">
<div class="card-head"><div role="status"><h1>${status.summary}</h1></div><p class="tl legend" aria-hidden="true">${legendOf(statesByRank)}</p></div>
<table aria-label="Clusters, the worst first">
<thead><tr><th scope="col">Level</th><th scope="col">Cluster</th><th scope="col">What is wrong, and the first step</th><th scope="col">Brokers</th><th scope="col">Quorum</th><th scope="col">Failures tolerated</th><th scope="col"><span class="axis"><span>Last 24 h</span> <span>now</span></span></th></tr></thead>
<tbody id="clusters">${rows}</tbody>
</table>
</section>`
  return { title: status.summary, body, css: fleetCss }
}

function row(cluster: ClusterSummary, details: RowDetails, links: Links): Html {
  const { level, why, runbook, ongoing, recent, now, lastDay: day } = details
  const { name, path, summary, brokers, quorum, toleratedFailures, highRisk } = cluster
  const root = `${links.root}${path.slice(1)}/`
  const incident = ongoing ? incidentLine(ongoing, now, { ...links, root }) : recent && recentLine(recent, now, root)
  const since = incident && markup` <span class="since">${incident}</span>`
  return markup`<tr id="cluster-${name}" class="${level}">
<td class="level">${badge(level)}</td><th scope="row"><a id="link-${name}" href="${root}">${name}</a></th>
<td class="what">${highRisk !== undefined && markup`${highRiskBadge({ root })} `}${prose(summary, { ...links, root, names: details.names })}${firstStep(cluster, why)}${runbookLink(runbook, links)}${since}</td>
${figure('brokers', brokers && brokerCount(brokers, toleratedFailures))}${figure('quorum', quorumCount(quorum))}${figure('failures tolerated', toleratedCount(toleratedFailures))}
<td class="day tl">${stripSvg(day.columns, dayText(day))}</td></tr>`
}

function recentLine(incident: Incident, now: number, root: string): Html {
  const ago = durationText(Math.max(1, Math.round((now - (incident.until ?? now)) / 1_000)))
  return markup`<a href="${root}${incidentHref(incident)}">${categoryNameOf(incident)}</a> ${sentence(ago)} ago`
}

/** Shows the cluster's first step. If its problem has no step, shows the advice instead. */
function firstStep({ firstStep: step, advice }: ClusterSummary, why = ''): HtmlValue {
  if (step !== undefined) return markup` <strong>${sentence(step)}</strong> <span class="quiet">${sentence(why)}</span>`
  return advice !== '' && markup` <span class="quiet">${sentence(advice)}</span>`
}

/** On a phone, the style sheet shows `label` in place of the column's heading. */
function figure(label: string, count: Count | undefined): Html {
  const shown =
    count?.value === undefined
      ? markup`<span class="quiet">unknown</span>`
      : markup`<span class="${count.level ?? 'plain'}">${count.value}</span>`
  return markup`<td class="figure" data-label="${label}">${shown}</td>`
}

function dayText({ durationsMs }: LastDay): string {
  const parts = statesByRank
    .filter((state) => durationsMs[state] > 0)
    .map((state) => `${stateNames[state]} for ${elapsedText(durationsMs[state])}`)
  return `Last 24 hours: ${parts.reverse().join(', ')}`
}
