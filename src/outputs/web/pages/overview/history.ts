/** The overview's look back: the timeline, and the last incident with a strip of 30 days. */
import { elapsedText } from '../../../../model/text/elapsed.ts'
import { joinHtml, markup, type Html, type HtmlValue } from '../../../../model/text/html.ts'
import type { Incident } from '../../../../model/records/incident.ts'
import { incidentStrip, outcomeOf, stripDays } from '../../../report/history.ts'
import { badgesOf } from '../../../report/html.ts'
import { withPlannedPauses } from '../../../report/planned-rows.ts'
import { sentence } from '../../../report/sentence.ts'
import { measuredText } from '../../../report/summary.ts'
import { dayMs, momentText, utc } from '../../../report/time.ts'
import { timelineSvg } from '../../../report/timeline.ts'
import type { WebDeps } from '../../contract.ts'
import { incidentHref } from '../incidents.ts'
import type { Links } from '../layout.ts'
import { card } from './parts.ts'

/** `key` is the value of the query parameter `window`. */
const windows = [
  { key: '10m', label: '10 min', title: 'Last 10 minutes', ms: 600_000 },
  { key: '1h', label: '1 h', title: 'Last hour', ms: 3_600_000 },
  { key: '24h', label: '24 h', title: 'Last 24 hours', ms: dayMs },
] as const

export function timelineCard(
  deps: WebDeps,
  incidents: readonly Incident[],
  links: Links,
  query: URLSearchParams,
): Html {
  const ongoing = incidents.find(({ until }) => until === undefined)
  const now = deps.now()
  // Unless the reader chooses, the window is the shortest that shows how the ongoing incident began.
  const fitting = windows.find(({ ms }) => now - ms < (ongoing?.from ?? now)) ?? windows[2]
  const shown = windows.find(({ key }) => key === query.get('window')) ?? fitting
  const queryWith = (window: string): string => new URLSearchParams({ ...Object.fromEntries(query), window }).toString()
  const choices = windows.map(
    ({ key, label }) =>
      markup`<a href="?${queryWith(key)}#timeline"${key === shown.key && markup` aria-current="true"`}>${label}</a>`,
  )
  const report =
    ongoing === undefined ? [] : [markup`<a href="${links.root}${incidentHref(ongoing)}">report of this incident</a>`]
  const rows = withPlannedPauses(deps.lanes(shown.ms), incidents)
  const chart = timelineSvg(rows, { from: now - shown.ms, until: now }, { id: 'timeline-text' })
  return card('timeline', shown.title, chart, joinHtml([...choices, ...report], ' · '))
}

export function historyCard(
  deps: WebDeps,
  incidents: readonly Incident[],
  { root }: Links,
  failovers: HtmlValue,
): Html {
  const now = deps.now()
  const hrefOf = (incident: Incident): string => `${root}${incidentHref(incident)}`
  const last = incidents.find(({ until }) => until !== undefined)
  const lastLine =
    last?.until !== undefined &&
    markup`<p>Last incident: <a href="${hrefOf(last)}"><strong>${last.title}</strong></a> ${badgesOf(last)}</p>
<p>${last.impactMs > 0 && sentence(`Impact: ${measuredText(last.impactMs, last)}. `)}${sentence(outcomeOf(last))}</p>
<p class="quiet">It began ${momentText(last.from, utc)}, and ended ${sentence(elapsedText(now - last.until))} ago.</p>`
  const strip = incidentStrip(incidents, now, { hrefOf, recordedSince: deps.recordedSince() })
  return card(
    'history',
    `Last ${stripDays} days`,
    [strip, lastLine, failovers],
    markup`<a href="${root}incidents">all incidents</a>`,
  )
}
