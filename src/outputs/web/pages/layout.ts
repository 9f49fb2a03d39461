/**
 * The frame of every page: navigation, footer, the warning for a page that is out of date, and the
 * Content-Security-Policy. Every link is relative, so that the pages work under a reverse proxy's sub-path.
 */
import { createHash } from 'node:crypto'
import { markup, trustedHtml, type Html, type HtmlValue } from '../../../model/text/html.ts'
import { runbookPathOf } from '../../../model/text/runbook-link.ts'
import { timeOfDay } from '../../../model/text/text.ts'
import { momentText, utc } from '../../report/time.ts'
import type { Status } from '../../../answers/status/status-json.ts'
import type { KnownNames } from '../../../answers/topics/search.ts'
import { refreshScript, refreshSeconds } from './refresh.ts'
import { baseCss } from './style.ts'

/** The content of one page. */
export interface PageContent {
  readonly title: string
  /** The content of `<main>`, with exactly one `<h1>`. A refresh matches elements by `id`, so give fold-outs one. */
  readonly body: Html
  /** A constant. The Content-Security-Policy forbids `style` attributes. */
  readonly css?: string | undefined
  /** The content does not change any more, so the page is not refreshed and cannot be out of date. */
  readonly isFinal?: boolean | undefined
  /** Default: 200. */
  readonly httpStatus?: number | undefined
}

/** The entries of the navigation. A path is relative to the overview. */
const sections = {
  overview: { label: 'Overview', path: '' },
  incidents: { label: 'Incidents', path: 'incidents' },
  topics: { label: 'Topics', path: 'topics' },
  availability: { label: 'Availability', path: 'availability' },
  groups: { label: 'Groups', path: 'groups' },
  risks: { label: 'Risks', path: 'risks' },
  exporter: { label: 'Exporter', path: 'exporter' },
  runbook: { label: 'Runbook', path: 'runbook' },
} as const

/** The search has no entry, because its field is on every page. */
export type SectionName = keyof typeof sections | 'search'

/** The manual's table of contents, relative to the overview. */
export const manualIndexPath = 'docs/README.md'

const fleetSections = { overview: { label: 'All clusters', path: '' }, runbook: sections.runbook } as const

/** What a view needs to link to other pages. */
export interface Links {
  /** The relative path from this page to the overview, ending in a slash: `./` or `../`. */
  readonly root: string
  readonly hasRunbook: boolean
  /** Absent on a page about several clusters. */
  readonly names?: KnownNames | undefined
}

export interface Frame extends Links {
  /** What the page is about: the only cluster, one cluster of a fleet, or the whole fleet. */
  readonly scope: 'single' | 'member' | 'fleet'
  readonly section: SectionName
  readonly status: Pick<Status, 'level' | 'highRisk' | 'time' | 'version' | 'cluster'>
  readonly telemetryPath: string
  /** Unix ms. */
  readonly reloadFailedAt?: number | undefined
  readonly query: URLSearchParams
}

/**
 * Whether the reader has turned off the refresh. That must be possible because, without JavaScript, every refresh
 * closes the fold-outs.
 */
function isPaused({ query }: Frame): boolean {
  return query.get('refresh') === 'off'
}

export interface RenderedPage {
  readonly html: string
  readonly contentSecurityPolicy: string
}

export type Level = Status['level'] | 'maintenance'

/** Each level has its own shape, so that no state is shown by colour alone. */
const symbols: Readonly<Record<Level, string>> = {
  ok: '●',
  warning: '▲',
  critical: '✕',
  maintenance: '◆',
  unknown: '?',
}

/** The symbol of a level. Screen readers skip it, so the text beside it has to name the state. */
export function symbolOf(level: Level): Html {
  return markup`<span class="symbol ${level}" aria-hidden="true">${symbols[level]}</span>`
}

export function badge(level: Level): Html {
  return markup`<span class="badge ${level}"><span aria-hidden="true">${symbols[level]}</span> ${level}</span>`
}

/** Stands beside the level, so that a green OK alone does not suggest that the cluster would survive a failure. */
export function highRiskBadge({ root }: Pick<Links, 'root'>): Html {
  return markup`<a class="badge warning" href="${root}risks"><span aria-hidden="true">${symbols.warning}</span> high risk</a>`
}

/** The name of an alert or a step, as a link to its section of the runbook if the installation has one. */
export function sectionLink(heading: string, { root, hasRunbook }: Links, label = heading): HtmlValue {
  return hasRunbook ? markup`<a href="${root}${runbookPathOf(heading).slice(1)}">${label}</a>` : label
}

/** The link that follows a sentence. */
export function runbookLink(heading: string | undefined, links: Links): HtmlValue {
  if (heading === undefined || !links.hasRunbook) return undefined
  return markup` <span class="to-runbook">${sectionLink(heading, links, `Runbook: ${heading}`)}</span>`
}

export function clusterNameOf({ cluster }: Pick<Status, 'cluster'>): string | undefined {
  return cluster.name ?? (cluster.id === undefined ? undefined : `unnamed, id ${cluster.id}`)
}

const scriptHash = hashOf(refreshScript)

export function layout(view: PageContent, frame: Frame): RenderedPage {
  const css = baseCss + (view.css ?? '')
  const styleHash = hashOf(css)
  const isLive = view.isFinal !== true
  const refresh = isLive && !isPaused(frame) ? 'on' : 'off'
  const { name } = frame.status.cluster
  // A hash of the style sheet, the script and the refresh mode. The script reloads the whole page if the hash changes,
  // because it can patch neither the style sheet nor itself.
  const build = hashOf(`${styleHash} ${scriptHash} ${refresh}`).slice(0, 12)
  const html = markup`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
${refresh === 'on' && markup`<noscript><meta http-equiv="refresh" content="${refreshSeconds}"></noscript>`}
<title>${view.title} - ${name ?? 'Kafka'}</title>
<style>${trustedHtml(css)}</style>
</head>
<body class="${isLive ? 'live' : 'final'}" data-view="${frame.section}" data-build="${build}" data-refresh="${refresh}">
<div id="page">
${header(frame, name, isLive)}
<main id="main" tabindex="-1">
${isLive && reloadNotice(frame)}${view.body}
</main>
${footer(frame, isLive)}
</div>
${isLive && markup`<script type="module">${trustedHtml(refreshScript)}</script>`}
</body>
</html>
`
  return { html: html.toString(), contentSecurityPolicy: policyOf(styleHash) }
}

function header(frame: Frame, name: string | undefined, isLive: boolean): Html {
  const { root, scope, section, status, hasRunbook } = frame
  // The routes of a fleet's cluster are two levels below the fleet page, at /clusters/NAME/.
  const wayBack =
    scope === 'member' &&
    markup`<a href="${root}../../">${fleetSections.overview.label}</a> <span aria-hidden="true">›</span> `
  const links = Object.entries<{ readonly label: string; readonly path: string }>(
    scope === 'fleet' ? fleetSections : sections,
  )
    .filter(([key]) => key !== 'runbook' || hasRunbook)
    .map(
      ([key, { label, path }]) =>
        markup`<a href="${root}${path}"${key === section && markup` aria-current="page"`}>${label}</a>`,
    )
  const verdict = markup`${badge(status.level)}${status.highRisk !== undefined && markup` ${highRiskBadge({ root })}`}`
  // A final page is never refreshed, so it must not show a level that would stay green.
  const now = markup`<p class="now">${section !== 'overview' && verdict} ${timeOfDay(status.time)} UTC</p>`
  return markup`<header id="header">
<a class="skip" href="#main">Skip to content</a>
<div class="bar"><span class="cluster">${wayBack}<strong>${name ?? 'Kafka'}</strong>${isUnnamed(frame) && markup` <a href="#unnamed">name this cluster</a>`}</span>
<nav aria-label="Views">${links}</nav>
${searchForm(frame)}
${isLive && now}</div>
${isLive && staleWarning(frame)}
</header>`
}

export const searchTextOf = (query: URLSearchParams): string => (query.get('q') ?? '').trim()

/** A plain form, so that it needs no script. Its ids let a refresh keep the focus, and what has been typed. */
function searchForm({ root, section, query }: Frame): Html {
  const text = section === 'search' ? searchTextOf(query) : undefined
  return markup`<form id="search" role="search" action="${root}search"><input id="q" name="q" type="search" value="${text}" placeholder="Topic, group or broker" aria-label="Search for a topic, a consumer group or a broker" autocapitalize="off" autocomplete="off" spellcheck="false"${text === '' && markup` autofocus`}><button>Search</button></form>`
}

function staleWarning(frame: Frame): Html {
  const { status } = frame
  const cause = isPaused(frame) ? 'The refresh is paused.' : 'The exporter does not answer.'
  return markup`<p id="stale" role="alert"><strong>Out of date. ${cause}</strong> This page is from ${timeOfDay(status.time)} UTC. The current state of Kafka is unknown.</p>`
}

/**
 * The notice about a failed reload. The reason is only in the log, because it can quote the configuration, which a
 * page's reader may not be allowed to see.
 */
function reloadNotice({ reloadFailedAt }: Frame): HtmlValue {
  if (reloadFailedAt === undefined) return false
  return markup`<div id="reload-failed" class="card">${symbolOf('warning')} <strong>The reload of the configuration failed at ${momentText(reloadFailedAt, utc)}.</strong> The old configuration stays in use. For the reason, search the exporter's log for "was not reloaded".</div>\n`
}

const isUnnamed = ({ scope, status }: Frame): boolean => scope === 'single' && status.cluster.name === undefined

function namingHint({ cluster: { id } }: Frame['status']): Html {
  return markup`<p id="unnamed">${id !== undefined && `Cluster id: ${id}. `}To name the cluster in pages, reports and alerts, set <code>--kafka.labels=kafka_cluster=NAME</code>. This also adds the label to every series.</p>\n`
}

function footer(frame: Frame, isLive: boolean): Html {
  const { root, hasRunbook, telemetryPath, status, query } = frame
  const kept = [...query].filter(([key]) => key !== 'refresh')
  const queryWith = (refresh: string): string => new URLSearchParams([...kept, ['refresh', refresh]]).toString()
  const refresh = isPaused(frame)
    ? markup`<a href="?${queryWith('on')}">Resume the refresh</a>`
    : markup`This page refreshes every ${refreshSeconds} s. <a href="?${queryWith('off')}">Pause</a>`
  return markup`<footer id="footer">
<nav aria-label="Manual and endpoints">${hasRunbook && markup`<a href="${root}${manualIndexPath}">Manual</a>`}<a href="${root}${telemetryPath.slice(1)}">Metrics</a><a href="${root}api/v1/status">JSON</a><a href="${root}-/healthy">Health</a><a href="${root}-/ready">Readiness</a></nav>
<p>kafka-ha-exporter ${status.version}. Times are UTC. ${isLive && refresh}</p>
${isUnnamed(frame) && namingHint(status)}</footer>`
}

/** Allows the page's own style sheet and script, and the script's requests to the exporter. Nothing else. */
function policyOf(styleHash: string): string {
  return [
    "default-src 'none'",
    `style-src 'sha256-${styleHash}'`,
    `script-src 'sha256-${scriptHash}'`,
    "connect-src 'self'",
    "base-uri 'none'",
    "form-action 'self'",
    "frame-ancestors 'none'",
  ].join('; ')
}

function hashOf(text: string): string {
  return createHash('sha256').update(text).digest('base64')
}
