/** The content of the pages `/incidents` and `/incidents/ID`. Every link is relative to the page that it is on. */
import type { Availability } from '../../../model/records/availability.ts'
import { markup, type Html } from '../../../model/text/html.ts'
import type { Incident } from '../../../model/records/incident.ts'
import { count } from '../../../model/text/text.ts'
import { topicsHtml } from '../../report/availability.ts'
import { availabilityJson, type AvailabilityJson } from '../../report/availability-json.ts'
import { coverageNotes, definition, figuresLine } from '../../report/availability-text.ts'
import { incidentList, incidentStrip, stripDays } from '../../report/history.ts'
import { incidentHtml } from '../../report/html.ts'
import { availabilityHref } from './availability.ts'
import { copyButton } from './copy.ts'

/** The most incidents in the list, which keeps the page under 200 kB. The strip and the JSON cover all incidents. */
const maxListed = 200

/** The address of an incident's page, from a page at the root such as `/` or `/incidents`. */
export const incidentHref = ({ id }: Pick<Incident, 'id'>): string => `incidents/${encodeURIComponent(id)}`

/** `incidents`: the newest first. `recordedSince`: since when the record of incidents is complete. */
export function incidentListView(
  incidents: readonly Incident[],
  now: number,
  recordedSince?: number,
  availability?: Availability,
): Html {
  const listed = incidents.slice(0, maxListed)
  const older = incidents.length - listed.length
  const list =
    listed.length === 0
      ? markup`<p>No incident has been recorded. An outage, a loss of redundancy or a rolling restart appears here as soon as it begins.</p>`
      : incidentList(listed, now, { hrefOf: incidentHref })
  const byTopic = availability && availabilityCard(availabilityJson(availability))
  return markup`<div class="ir">
<section class="ir-card"><h1 class="ir-heading">Incidents of the last ${stripDays} days</h1>
${incidentStrip(incidents, now, { hrefOf: incidentHref, recordedSince })}${availability && markup`<p class="ir-links"><a href="#availability">Availability of each topic</a></p>`}</section>
<section class="ir-card"><h2 class="ir-heading">Newest first</h2>
${list}
<p class="ir-quiet">${older > 0 && `Not listed: ${count(older, 'older incident')}. `}<a href="api/v1/incidents">All incidents as JSON</a></p></section>
${byTopic}</div>`
}

function availabilityCard(availability: AvailabilityJson): Html {
  const { cluster, moreTopics } = availability
  const rest =
    moreTopics > 0 &&
    markup`<a href="${availabilityHref({ page: '2' })}#topics">${count(moreTopics, 'more topic')}</a> `
  return markup`<section class="ir-card ir-availability" id="availability"><h2 class="ir-heading">Availability for writes, last ${stripDays} days</h2>
<p><b>The cluster: ${figuresLine(cluster, availability)}.</b> ${coverageNotes(availability).join(' ')}</p>
${topicsHtml(availability, (topic) => availabilityHref({ topic }))}<p class="ir-quiet">${definition}</p>
<p class="ir-links">${rest}<a href="${availabilityHref({ period: 'last-month' })}">Last month, and other dates</a></p></section>\n`
}

export function incidentView(incident: Incident, now: number, cluster?: string): Html {
  const markdown = `${encodeURIComponent(incident.id)}.md`
  const actions = [
    markup`<a href="${markdown}">Markdown for a postmortem</a>`,
    copyButton(markdown, 'Copy'),
    markup`<a href="${markdown}" download="incident-${incident.id}.md">Download</a>`,
    markup`<a href="../incidents">All incidents</a>`,
  ]
  return incidentHtml(incident, now, { actions, cluster })
}
