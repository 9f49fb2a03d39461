/**
 * The overview. Its first screen answers what is broken, since when, who is affected and what to do first. Logs and
 * further figures follow below.
 */
import { markup, type Html, type HtmlValue } from '../../../../model/text/html.ts'
import { sentence } from '../../../report/sentence.ts'
import { lossDoubtsOf } from '../../../../answers/risks/report.ts'
import { brokerTally } from '../../../../answers/status/key-figures.ts'
import { overviewNodes } from '../../../../answers/status/overview-nodes.ts'
import { affectedPartitions } from '../../../../answers/status/overview-partitions.ts'
import {
  migrationSentences,
  sectionsOf,
  type Line,
  type Piece,
  type Section,
} from '../../../../answers/status/sections.ts'
import type { Status } from '../../../../answers/status/status-json.ts'
import { toleratedFailures } from '../../../../engine/questions/what-if/tolerance.ts'
import type { WebDeps } from '../../contract.ts'
import { groupLink } from '../groups/cells.ts'
import { runbookLink, type Links, type View } from '../layout.ts'
import { countsCard, figuresTable, type Tallies } from './counts.ts'
import { groupAlertsCard } from './group-alerts.ts'
import { historyCard, timelineCard } from './history.ts'
import { nodesCard } from './nodes.ts'
import { affectedCard } from './partitions.ts'
import { card, foldOut } from './parts.ts'
import { overviewCss } from './style.ts'
import { verdictCard } from './verdict.ts'

export function overviewView(deps: WebDeps, status: Status, links: Links, query: URLSearchParams): View {
  const state = deps.state()
  const nodes = overviewNodes(state)
  const partitions = affectedPartitions(state)
  const incidents = deps.incidents()
  const ongoing = incidents.find(({ until }) => until === undefined)
  const tallies: Tallies = {
    unwritable: partitions.unwritable,
    unwritableBy: partitions.unwritableBy,
    brokers: brokerTally(nodes),
    tolerated: toleratedFailures(state),
    doubts: status.margin === undefined ? [] : lossDoubtsOf(state),
  }
  const affected = affectedCard(partitions, status, links)
  const history = historyCard(deps, incidents, links)
  const groupAlerts = groupAlertsCard(status, links)
  // A fault of the cluster comes first, because it may be the cause of the groups' alerts.
  const isOk = status.level === 'ok'
  const body = markup`<div class="overview" id="overview">
${isOk && groupAlerts}${verdictCard(status, ongoing, links)}${countsCard(status, tallies)}${!isOk && groupAlerts}${migrationCard(status)}${nodesCard(nodes, status.nextSteps, state.judgement.service.isManaged)}${affected ?? history}${timelineCard(deps, incidents, links, query)}</div>
<div class="below" id="below">
${affected !== undefined && history}${lowerCards(status, tallies, links)}</div>`
  return { title: status.summary, body, css: overviewCss }
}

function migrationCard(status: Status): HtmlValue {
  const lines = migrationSentences(status).map((text) => markup`<p>${sentence(text)}</p>`)
  return lines.length > 0 && card('migration', 'Migration to KRaft', lines)
}

/** The sections of the status that the first screen does not show. */
const lowerSections = [
  { id: 'groups', isFolded: false },
  { id: 'lag', isFolded: false },
  { id: 'notes', isFolded: false },
  { id: 'changes', isFolded: false },
  { id: 'failovers', isFolded: true },
] as const

function lowerCards(status: Status, tallies: Tallies, links: Links): HtmlValue {
  const sections = sectionsOf(status, 0, [])
  const present = lowerSections.flatMap((lower) => {
    const section = sections.find(({ id }) => id === lower.id)
    return section === undefined ? [] : [{ ...lower, title: section.title, list: listOf(lower.id, section, links) }]
  })
  const folded = [
    present.map(({ id, title, list, isFolded }) => isFolded && foldOut(id, title, list)),
    foldOut('figures', 'All figures', figuresTable(status, tallies)),
  ]
  return [
    present.map(({ id, title, list, isFolded }) => !isFolded && card(id, title, list)),
    card('details', 'Details', folded),
  ]
}

/** Keeps the log of changes from being longer than the rest of the page. */
const maxOpenLines = 6

function listOf(id: string, { lines, more }: Section, links: Links): Html {
  const html = (piece: Piece): HtmlValue => pieceHtml(piece, links)
  const item = ({ pieces, runbook, steps = [] }: Line): Html => {
    const stepItems = steps.map((step) => markup`<li>${step.map(html)}</li>`)
    const stepList = steps.length > 0 && markup`<ul>${stepItems}</ul>`
    return markup`<li>${pieces.map(html)}${runbookLink(runbook, links)}${stepList}</li>\n`
  }
  const items = [...lines.map(item), ...(more === '' ? [] : [markup`<li>and ${more}</li>\n`])]
  const folded = items.slice(maxOpenLines)
  const rest = folded.length > 0 && foldOut(`more-${id}`, `${folded.length} more`, markup`<ul>${folded}</ul>`)
  return markup`<ul>\n${items.slice(0, maxOpenLines)}</ul>\n${rest}`
}

function pieceHtml(piece: Piece, { root }: Links): HtmlValue {
  if (typeof piece === 'string') return sentence(piece)
  const { text, look } = piece
  if (look === 'group') return markup`<strong>${groupLink(text, root)}</strong>`
  if (text === '') return undefined
  return look === 'strong' ? markup`<strong>${text}</strong>` : markup`<span class="${look}">${sentence(text)}</span>`
}
