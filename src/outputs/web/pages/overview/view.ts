/**
 * The overview. Its first screen answers what is broken, since when, who is affected and what to do first. Notes and
 * the log of changes follow below.
 */
import { markup, type Html, type HtmlValue } from '../../../../model/text/html.ts'
import { sentence } from '../../../report/sentence.ts'
import { failureCaveatsOf } from '../../../../answers/risks/report.ts'
import { brokerTally, countGroups } from '../../../../answers/status/key-figures.ts'
import { overviewNodes } from '../../../../answers/status/overview-nodes.ts'
import { affectedPartitions } from '../../../../answers/status/overview-partitions.ts'
import {
  migrationSentences,
  sectionsOf,
  type SectionLine,
  type Piece,
  type StatusSection,
} from '../../../../answers/status/sections.ts'
import type { Status } from '../../../../answers/status/status-json.ts'
import { toleratedFailures } from '../../../../engine/questions/what-if/tolerance.ts'
import type { WebDeps } from '../../contract.ts'
import { runbookLink, type Links, type PageContent } from '../layout.ts'
import { prose } from '../prose.ts'
import { countsCard, type Tallies } from './counts.ts'
import { groupsCard } from './groups.ts'
import { historyCard, timelineCard } from './history.ts'
import { nodesCard } from './nodes.ts'
import { affectedCard } from './partitions.ts'
import { card, foldOut } from './parts.ts'
import { overviewCss } from './style.ts'
import { verdictCard } from './verdict.ts'

export function overviewView(deps: WebDeps, status: Status, links: Links, query: URLSearchParams): PageContent {
  const state = deps.state()
  const nodes = overviewNodes(state)
  const partitions = affectedPartitions(state)
  const incidents = deps.incidents()
  const ongoing = incidents.find(({ until }) => until === undefined)
  const tallies: Tallies = {
    unwritable: partitions.unwritable,
    unwritableBy: partitions.unwritableBy,
    unwritableInternal: partitions.unwritableInternal,
    whole: partitions.whole,
    isMetadataCurrent: partitions.isMetadataCurrent,
    groups: countGroups(state),
    brokers: brokerTally(nodes),
    tolerated: toleratedFailures(state),
    doubts: status.margin === undefined ? [] : failureCaveatsOf(state),
  }
  const sections = sectionsOf(status, 0, [])
  const section = (id: StatusSection['id'], frame: (id: string, title: string, body: Html) => Html): HtmlValue => {
    const found = sections.find((candidate) => candidate.id === id)
    return found && frame(id, found.title, listOf(found, links))
  }
  const affected = affectedCard(partitions, status, links)
  const history = historyCard(deps, incidents, links, section('failovers', foldOut))
  const groups = groupsCard(status, links)
  // If the cluster is healthy but groups alert, show the groups first, so that the page does not look as if nothing
  // were wrong. Otherwise the verdict comes first, because the cluster's fault may be the cause of the alerts.
  const areGroupsFirst = status.level === 'ok' && status.groupAlerts !== undefined
  const cards = [
    areGroupsFirst && groups,
    verdictCard(status, ongoing, links),
    countsCard(status, tallies),
    migrationCard(status),
    markup`<div class="pair" id="servers">${nodesCard(nodes, status.nextSteps, state.judgement.service.isManaged)}${affected}</div>`,
    !areGroupsFirst && groups,
    // If no partition is affected, show the history early, because the reader then looks for the last incident.
    affected === undefined && history,
    timelineCard(deps, incidents, links, query),
  ]
  const below = [section('notes', card), section('changes', card), affected !== undefined && history]
  const body = markup`<div class="overview" id="overview">\n${cards}</div>
<div class="overview" id="below">\n${below}</div>`
  return { title: status.summary, body, css: overviewCss }
}

function migrationCard(status: Status): HtmlValue {
  const lines = migrationSentences(status).map((text) => markup`<p>${sentence(text)}</p>`)
  return lines.length > 0 && card('migration', 'Migration to KRaft', lines)
}

/** The most lines outside the fold-out, so that the log of changes is not longer than the rest of the page. */
const maxOpenLines = 6

function listOf({ id, lines, more }: StatusSection, links: Links): Html {
  const item = ({ pieces, runbook, steps = [] }: SectionLine): Html => {
    const stepItems = steps.map((step) => markup`<li>${step.map((piece) => pieceHtml(piece, links))}</li>`)
    const stepList = steps.length > 0 && markup`<ul>${stepItems}</ul>`
    return markup`<li>${pieces.map((piece) => pieceHtml(piece, links))}${runbookLink(runbook, links)}${stepList}</li>\n`
  }
  const items = [...lines.map(item), ...(more === '' ? [] : [markup`<li>and ${more}</li>\n`])]
  const folded = items.slice(maxOpenLines)
  const rest = folded.length > 0 && foldOut(`more-${id}`, `${folded.length} more`, markup`<ul>${folded}</ul>`)
  return markup`<ul>\n${items.slice(0, maxOpenLines)}</ul>\n${rest}`
}

function pieceHtml(piece: Piece, links: Links): HtmlValue {
  if (typeof piece === 'string') return prose(piece, links)
  const { text, look } = piece
  if (text === '') return undefined
  return look === 'strong'
    ? markup`<strong>${text}</strong>`
    : markup`<span class="${look}">${prose(text, links)}</span>`
}
