/** The content of the pages `/incidents` and `/incidents/ID`. Every link is relative to the page that it is on. */
import type { UnknownTopic } from '../../../answers/topics/topic-json.ts'
import type { Availability } from '../../../model/records/availability.ts'
import { pageOf } from '../../../model/helpers/paging.ts'
import { markup, type Html } from '../../../model/text/html.ts'
import type { Incident } from '../../../model/records/incident.ts'
import { count } from '../../../model/text/text.ts'
import { topicsHtml } from '../../report/availability.ts'
import { availabilityJson, type AvailabilityJson } from '../../report/availability-json.ts'
import { coverageNotes, definition, figuresLine } from '../../report/availability-text.ts'
import { incidentList, incidentStrip, stripDays } from '../../report/history.ts'
import { incidentHtml } from '../../report/html.ts'
import { dateText, utc } from '../../report/time.ts'
import { topicImpactText } from '../../report/topic-impact-text.ts'
import { incidentsOfTopic } from '../../report/topic-incidents.ts'
import { topicIn, topicIncidentJson } from '../api/topics.ts'
import { availabilityHref } from './availability.ts'
import { runbookLink, type Links } from './layout.ts'
import { copyButton } from './copy.ts'
import { didYouMean, groupHref, hrefTo, topicHref, topicLink } from './links.ts'
import { pager } from './pager.ts'

/** That keeps the page under 200 kB. The strip and the JSON cover all incidents. */
const incidentsPerPage = 200

/** The address of an incident's page, from a page at the root such as `/` or `/incidents`. */
export const incidentHref = ({ id }: Pick<Incident, 'id'>): string => `incidents/${encodeURIComponent(id)}`

/**
 * `all`: the newest first. `recordedSince`: since when the record of incidents is complete. `query` selects a page, and
 * the incidents of one topic. `missingTopic` describes a topic that the cluster does not have now.
 */
export function incidentListView(
  all: readonly Incident[],
  now: number,
  recordedSince?: number,
  availability?: Availability,
  query = new URLSearchParams(),
  missingTopic?: (topic: string) => UnknownTopic | undefined,
): Html {
  const topic = topicIn(query)
  const ofTopic = topic === undefined ? undefined : incidentsOfTopic(all, topic)
  const incidents = ofTopic?.map(({ incident }) => incident) ?? all
  const impacts = new Map(ofTopic?.map((each) => [each.incident, topicImpactText(topicIncidentJson(each))]))
  const page = pageOf(incidents, incidentsPerPage, query.get('page'))
  const none =
    topic === undefined
      ? 'No incident has been recorded. An outage, a loss of redundancy or a rolling restart appears here as soon as it begins.'
      : 'No incident that affected this topic has been recorded.'
  const options = { hrefOf: incidentHref, noteOf: (incident: Incident) => impacts.get(incident) }
  const list = incidents.length === 0 ? markup`<p>${none}</p>` : incidentList(page.items, now, options)
  const missing = topic === undefined ? undefined : missingTopic?.(topic)
  const nearest = (missing?.nearest ?? []).map(
    (name) => markup`<a href="${hrefTo('', 'incidents', { topic: name })}">${name}</a>`,
  )
  const filter =
    topic !== undefined &&
    markup`<p id="filter">Only those that affected, or may have affected, the topic ${topicLink(topic, './')}. ${missing?.summary}${didYouMean(nearest)} <a href="incidents">All incidents</a></p>`
  const byTopic = availability && availabilityCard(availabilityJson(availability))
  return markup`<div class="ir">
<section class="ir-card"><h1 class="ir-heading">Incidents of the last ${stripDays} days</h1>${filter}
${incidentStrip(incidents, now, { hrefOf: incidentHref, recordedSince })}${availability && markup`<p class="ir-links"><a href="#availability">Availability of each topic</a></p>`}</section>
<section class="ir-card"><h2 class="ir-heading">Newest first</h2>
${list}${pager(page, query)}
<p class="ir-quiet"><a href="api/v1/incidents">All incidents as JSON</a></p></section>
${byTopic}</div>`
}

function availabilityCard(availability: AvailabilityJson): Html {
  const { cluster, moreTopics } = availability
  const deleted = new Set(availability.topics.flatMap(({ topic, isDeleted }) => (isDeleted ? topic : [])))
  const hrefOf = (topic: string): string =>
    deleted.has(topic) ? availabilityHref({ topic }) : `${topicHref(topic, './')}#availability`
  const rest =
    moreTopics > 0 &&
    markup`<a href="${availabilityHref({ page: '2' })}#topics">${count(moreTopics, 'more topic')}</a> `
  return markup`<section class="ir-card ir-availability" id="availability"><h2 class="ir-heading">Availability for writes, last ${stripDays} days</h2>
<p><b>The cluster: ${figuresLine(cluster, availability)}.</b> ${coverageNotes(availability).join(' ')}</p>
${topicsHtml(availability, hrefOf)}<p class="ir-quiet">${definition}</p>
<p class="ir-links">${rest}<a href="${availabilityHref({ period: 'last-month' })}">Last month, and other dates</a></p></section>\n`
}

export function incidentView(incident: Incident, now: number, cluster?: string, links?: Links): Html {
  const markdown = `${encodeURIComponent(incident.id)}.md`
  const actions = [
    markup`<a href="${markdown}">Markdown for a postmortem</a>`,
    copyButton(markdown, 'Copy'),
    markup`<a href="${markdown}" download="incident-${incident.id}.md">Download</a>`,
    markup`<a href="../incidents">All incidents</a>`,
  ]
  const hrefs = { topic: (name: string) => topicHref(name, '../'), group: (id: string) => groupHref(id, '../') }
  const linkOf = links && ((alert: string) => runbookLink(alert, links))
  const days = { from: dateText(incident.from, utc), to: dateText(incident.until ?? now, utc) }
  const moreTopicsLink = markup`<p><a href="../${availabilityHref(days)}#topics">All topics, with their time without writes on these days</a></p>`
  return incidentHtml(incident, now, { actions, cluster, hrefs, moreTopicsLink, runbookLink: linkOf })
}
