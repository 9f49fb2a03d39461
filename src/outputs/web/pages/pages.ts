/** The routes that people open in a browser. Each one renders a view inside the layout. */
import type { Request, RequestHandler, Response } from 'express'
import { markup } from '../../../model/text/html.ts'
import { usualListedTopics } from '../../../model/records/availability-query.ts'
import { incidentMarkdown } from '../../report/markdown.ts'
import type { Status } from '../../../answers/status/status-json.ts'
import { knownNames } from '../../../answers/topics/search.ts'
import { missingTopic } from '../../../answers/topics/topic-status.ts'
import { topicIn } from '../api/topics.ts'
import type { WebDeps } from '../contract.ts'
import { availabilityView } from './availability.ts'
import { exporterView } from './exporter-view.ts'
import { groupsView } from './groups/view.ts'
import { incidentListView, incidentView } from './incidents.ts'
import { clusterNameOf, layout, type Frame, type Links, type SectionName, type PageContent } from './layout.ts'
import { overviewView } from './overview/view.ts'
import { risksView } from './risks-view.ts'
import { queryOf, type Page } from '../http/page-table.ts'
import { sendBody } from '../http/send-body.ts'
import { manualRedirects, manualViews } from './runbook.ts'
import { whyUnknown } from './unknown-incident.ts'
import { searchView } from './search.ts'
import { topicsView } from './topics/view.ts'

export function browserPages(deps: WebDeps): readonly Page[] {
  const page = (path: string, section: SectionName, render: Render): Page => ({
    path,
    handler: handlerOf(deps, section, render),
  })
  return [
    page('/', 'overview', ({ status, links, query }) => overviewView(deps, status, links, query)),
    page('/incidents', 'incidents', ({ query }) => ({
      title: 'Incidents',
      body: incidentListView(
        deps.incidents(),
        deps.now(),
        deps.recordedSince(),
        deps.availability(topicIn(query), { limit: usualListedTopics }),
        query,
        (topic) => missingTopic(deps.state(), topic, deps.wantsTopic),
      ),
    })),
    { path: '/incidents/ID.md', pattern: /^\/incidents\/[^/]+\.md$/, handler: markdownOfIncident(deps) },
    { ...page('/incidents/ID', 'incidents', (request) => oneIncident(deps, request)), pattern: /^\/incidents\/[^/]+$/ },
    page('/topics', 'topics', ({ status, links, query }) => topicsView(deps, status, links, query)),
    page('/availability', 'availability', ({ query }) => availabilityView(deps, query)),
    page('/groups', 'groups', ({ links, query }) => groupsView(deps, links, query)),
    page('/search', 'search', ({ links, query }) => searchView(deps, links, query)),
    page('/risks', 'risks', ({ links }) => risksView(deps, links)),
    page('/exporter', 'exporter', ({ links }) => exporterView(deps, links)),
    ...manualViews(deps).map(({ path, content }) => page(path, 'runbook', ({ links }) => content(links))),
    ...manualRedirects(deps),
  ]
}

interface ViewRequest {
  readonly path: string
  readonly status: Status
  readonly links: Links
  readonly query: URLSearchParams
}

type Render = (request: ViewRequest) => PageContent

function incidentIdIn(path: string): string {
  return decodeURIComponent(path.slice('/incidents/'.length).replace(/\.md$/, ''))
}

function oneIncident(deps: WebDeps, { path, status, links }: ViewRequest): ReturnType<Render> {
  const incident = deps.incident(incidentIdIn(path))
  if (incident !== undefined) {
    // A closed incident is refreshed too, because it can reopen, and lost records can be detected later.
    return { title: incident.title, body: incidentView(incident, deps.now(), clusterNameOf(status), links) }
  }
  const { reason, sameTime } = whyUnknown(incidentIdIn(path), deps)
  const other =
    sameTime &&
    markup`<p>At that time, this exporter recorded: <a href="${encodeURIComponent(sameTime.id)}">${sameTime.title}</a></p>`
  const body = markup`<section class="card"><h1>No such incident</h1><p>${reason}</p>${other}<p><a href="${links.root}incidents">All incidents</a></p></section>`
  return { title: 'No such incident', body, isFinal: true, httpStatus: 404 }
}

function markdownOfIncident(deps: WebDeps): RequestHandler {
  return (request, response) => {
    const id = incidentIdIn(request.path)
    const incident = deps.incident(id)
    // In a fleet, take the name without building the status. The status of a fleet's cluster can throw, and its
    // incidents must then stay readable.
    const cluster = deps.fleetMember ?? clusterNameOf(deps.status())
    // Browsers download text/markdown instead of showing it.
    response.type('text/plain')
    if (incident === undefined) response.status(404).send(`No such incident. ${whyUnknown(id, deps).reason}\n`)
    else response.send(incidentMarkdown(incident, deps.now(), { cluster }))
  }
}

function handlerOf(deps: WebDeps, section: SectionName, render: Render): RequestHandler {
  return (request, response) => {
    const query = queryOf(request)
    const links = linksOf(request, deps)
    // Read everything from one state, so that the parts of a page cannot contradict each other.
    const { status, content } = deps.atOneInstant(() => {
      const current = deps.status()
      const named = { ...links, names: knownNames(deps.state()) }
      return { status: current, content: render({ path: request.path, status: current, links: named, query }) }
    })
    const scope = deps.fleetMember === undefined ? 'single' : 'member'
    const ofProcess = { telemetryPath: deps.telemetryPath, reloadFailedAt: deps.reloadFailedAt?.() }
    response.status(content.httpStatus ?? 200)
    sendPage(response, content, { ...links, ...ofProcess, scope, section, status, query })
  }
}

export function sendPage(response: Response, view: PageContent, frame: Frame): void {
  const { html, contentSecurityPolicy } = layout(view, frame)
  sendBody(response.set('Content-Security-Policy', contentSecurityPolicy).type('html'), html)
}

export function linksOf(request: Request, { runbook }: Pick<WebDeps, 'runbook'>): Links {
  return { root: rootOf(request), hasRunbook: runbook !== undefined }
}

/** A path without a host, a scheme or dot segments, so that the header cannot point links at another site. */
const safePrefix = /^(?:\/[\w~-][\w.~-]*)+$/

/** The sub-path at which a proxy serves the exporter, without a trailing slash. */
export function forwardedPrefix(request: Request): string | undefined {
  const prefix = request.get('X-Forwarded-Prefix')?.replace(/\/$/, '')
  return prefix !== undefined && safePrefix.test(prefix) ? prefix : undefined
}

/**
 * The path from the requested page to the overview. A proxy may serve the overview at `/kafka`, where the relative path
 * `./` would lead out of the proxy's sub-path. The page's script corrects such links. Without JavaScript, they are
 * right only if the proxy sends X-Forwarded-Prefix.
 */
function rootOf(request: Request): string {
  const prefix = forwardedPrefix(request)
  // Do not use the prefix for a cluster in a fleet. Its overview always has a trailing slash, and the prefix leads to
  // the fleet's page.
  const isAtRoot = request.path === '/' && request.url === request.originalUrl
  if (isAtRoot && prefix !== undefined) return `${prefix}/`
  const depth = request.path.split('/').length - 2
  return depth === 0 ? './' : '../'.repeat(depth)
}
