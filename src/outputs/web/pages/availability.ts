/** The page `/availability`: the figures of the cluster or of one topic for a period, and a form to choose another. */
import { namedPeriods, usualListedTopics } from '../../../model/records/availability-query.ts'
import { pagingOf } from '../../../model/helpers/paging.ts'
import { markup, type Html } from '../../../model/text/html.ts'
import { figuresHtml, topicsHtml } from '../../report/availability.ts'
import type { AvailabilityJson } from '../../report/availability-json.ts'
import { definition, maintenanceText, periodName, periodText, tagOf } from '../../report/availability-text.ts'
import { availabilityReply, type AvailabilityReply } from '../api/availability.ts'
import type { WebDeps } from '../contract.ts'
import type { PageContent } from './layout.ts'
import { didYouMean, topicLink } from './links.ts'
import { pager } from './pager.ts'

const css = `
.period { display: flex; flex-wrap: wrap; align-items: end; gap: 8px 14px; margin: 10px 0 0 }
.period label { display: grid; gap: 2px; min-width: 0; color: var(--quiet); font-size: 13px }
.period :is(input, select, button) { height: 36px; max-width: 100%; padding: 0 8px; border: 1px solid var(--quiet); border-radius: 6px; background: var(--card); color: var(--text); font: 15px system-ui, sans-serif }
.period button { padding: 0 16px; border-color: var(--link); background: var(--link); color: var(--card); font-weight: 600; cursor: pointer }
.period .named { display: flex; flex-wrap: wrap; flex-basis: 100%; gap: 8px; margin: 0 }
.period .named button { padding: 0 10px; background: none; color: var(--link); font-weight: 400 }
.period .named [aria-current] { border-color: var(--text); color: var(--text); font-weight: 700 }
`

type Changes = Readonly<Record<string, string | undefined>>

/** The query with these parameters changed or removed. A changed query begins on the first page again. */
function queryWith(query: URLSearchParams, changes: Changes): string {
  const entries = Object.entries({ ...Object.fromEntries(query), page: undefined, ...changes })
  const kept = entries.flatMap(([key, value = '']): [string, string][] => (value === '' ? [] : [[key, value]]))
  return new URLSearchParams(kept).toString()
}

/** The address of this page, from a page at the root. */
export const availabilityHref = (changes: Changes, query = new URLSearchParams()): string =>
  `availability?${queryWith(query, changes)}`

/** The page is not refreshed, because a reload without JavaScript would empty the form while it is being filled in. */
export function availabilityView(deps: WebDeps, sent: URLSearchParams): PageContent & { readonly httpStatus: number } {
  // The button of a named period also sends the form's dates.
  const query = new URLSearchParams([...sent].filter(([key]) => !sent.get('period') || !['from', 'to'].includes(key)))
  const page = Math.max(1, Number.parseInt(query.get('page') ?? '', 10) || 1)
  const rows = { offset: String((page - 1) * usualListedTopics), limit: undefined }
  const reply = availabilityReply(deps, new URLSearchParams(queryWith(query, rows)))
  const body = markup`<div class="ir">
<section class="ir-card"><h1 class="ir-heading">Availability for writes</h1>
${form(query, reply.status === 200 ? reply.body : undefined)}</section>
${reply.status === 200 ? resultsHtml(reply.body, query) : errorHtml(reply, query)}</div>`
  return { title: 'Availability', body, css, isFinal: true, httpStatus: reply.status }
}

function errorHtml(reply: Exclude<AvailabilityReply, { status: 200 }>, query: URLSearchParams): Html {
  const link = (topic: string): Html => markup`<a href="${availabilityHref({ topic }, query)}">${topic}</a>`
  const text = reply.status === 404 ? [reply.reason, didYouMean(reply.nearest.map(link))] : reply.body.error
  return markup`<section class="ir-card" id="error"><h2 class="ir-title">No figures</h2><p>${text}</p></section>`
}

/**
 * The named periods are buttons of the form, so that they keep what has been entered. They follow "Show", because Enter
 * presses a form's first button.
 */
function periodButtons(query: URLSearchParams): Html {
  const chosen = query.get('period') ?? ((query.get('from') ?? '') === '' ? 'last-30-days' : undefined)
  const buttons = [...namedPeriods.keys()].map(
    (period) =>
      markup`<button name="period" value="${period}" formnovalidate${period === chosen && markup` aria-current="true"`}>${periodName(period)}</button>`,
  )
  return markup`<p class="named">${buttons}</p>`
}

function form(query: URLSearchParams, shown: AvailabilityJson | undefined): Html {
  const from = shown?.from.slice(0, 10) ?? query.get('from') ?? ''
  const lastMoment = shown && Math.max(Date.parse(shown.from), Date.parse(shown.until) - 1)
  const to = lastMoment === undefined ? (query.get('to') ?? '') : new Date(lastMoment).toISOString().slice(0, 10)
  const isExcluded = query.get('maintenance') === 'excluded'
  return markup`<form class="period" action="availability">
<label>First day (UTC) <input type="date" name="from" value="${from}" required></label>
<label>Last day <input type="date" name="to" value="${to}"></label>
<label>Topic <input name="topic" value="${query.get('topic') ?? ''}" placeholder="all topics" autocapitalize="off" spellcheck="false"></label>
<label>Maintenance <select name="maintenance"><option value="included">counts as downtime</option><option value="excluded"${isExcluded && markup` selected`}>is left out</option></select></label>
<button>Show</button>
${periodButtons(query)}</form>\n`
}

function resultsHtml(availability: AvailabilityJson, query: URLSearchParams): Html {
  const topic = (query.get('topic') ?? '').trim() === '' ? undefined : availability.topics[0]
  const tag = topic && tagOf(topic)
  const all =
    topic &&
    markup`${!topic.isDeleted && topicLink(topic.topic, '', 'The topic now')} <a href="${availabilityHref({ topic: undefined }, query)}">The cluster and all topics</a> `
  const json = markup`<a href="api/v1/availability?${queryWith(query, {})}">JSON</a>`
  const head = markup`<section class="ir-card ir-availability" id="figures">
<h2 class="ir-title">${topic === undefined ? 'The cluster' : `Topic ${topic.topic}`}${tag !== undefined && markup` <span class="ir-quiet">${tag}</span>`}</h2>
<p>${periodText(availability)}, ${maintenanceText(availability)}</p>
${figuresHtml(topic ?? availability.cluster, availability)}<p class="ir-quiet">${definition} Maintenance is time without writes in a planned restart or a failover test.</p>
<p class="ir-links">${all}<a href="incidents">Incidents</a> ${json}</p></section>\n`
  if (topic !== undefined) return head
  const { offset, topics, moreTopics } = availability
  const paging = pagingOf(offset + topics.length + moreTopics, usualListedTopics, query.get('page'))
  return markup`${head}<section class="ir-card ir-availability" id="topics"><h2 class="ir-heading">Topics, the least available first</h2>
${topicsHtml(availability, (name) => availabilityHref({ topic: name }, query))}${pager(paging, query, { anchor: 'topics' })}</section>\n`
}
