/** The view of consumer groups: the list with each group's diagnosis and lag, and the configured limits. */
import type { GroupLimit } from '../../../../model/settings/group-limits.ts'
import { pageOf } from '../../../../model/helpers/paging.ts'
import { markup, type Html, type HtmlValue } from '../../../../model/text/html.ts'
import { count, list, truncate } from '../../../../model/text/text.ts'
import { limitText } from '../../../../wording/group-diagnosis.ts'
import {
  entriesInUse,
  exceeds,
  groupLevels,
  groupListOf,
  lagOverTime,
  withLabel,
  wordingOf,
  type GroupLevel,
  type GroupVerdict,
  type LagOverTime,
} from '../../../../answers/status/groups.ts'
import { nearestNames } from '../../../../answers/topics/names.ts'
import type { WebDeps } from '../../contract.ts'
import { symbolOf, type Links, type PageContent } from '../layout.ts'
import { didYouMean, groupLink } from '../links.ts'
import { pager } from '../pager.ts'
import { prose } from '../prose.ts'
import { dataTable, numberText, tableCss, unknownCell, type Column } from '../view-table.ts'
import { alertingNote, alertLines } from './alerts.ts'
import { labelLinks, lagColumns, levelSymbol, limitCell, stateLabel } from './cells.ts'
import { chartCss, historyText, trendCell } from './chart.ts'
import { oneGroup } from './group.ts'

const groupsPerPage = 50
/** The most "Show only" links above the table of groups. The remaining filters are linked from the table of limits. */
const maxFilters = 30

const css = `${tableCss}${chartCss}
.ends { display: flex; justify-content: space-between; gap: 1rem }
.whole { white-space: nowrap }
.command { white-space: pre-wrap; overflow-wrap: anywhere }
`

type Deps = Pick<WebDeps, 'state' | 'lagSamples' | 'groupAlerts'>
type History = (group: GroupVerdict) => LagOverTime

/** The query selects one group (`group=ID`), the groups with a label (`label=team=payments`), or a page (`page=2`). */
export function groupsView(deps: Deps, links: Links, query: URLSearchParams): PageContent {
  const { root } = links
  const alerts = deps.groupAlerts()
  const state = deps.state()
  const { groups, gaps } = groupListOf(state)
  const notes = gaps.map((gap) => markup`<p>${symbolOf('unknown')} ${gap}</p>`)
  const back = markup`<p><a href="${root}groups">All consumer groups</a></p>`
  const id = query.get('group')
  if (id !== null) {
    const group = groups?.find((candidate) => candidate.id === id)
    const title = `Consumer group ${truncate(id)}`
    const content = group === undefined ? unknownGroup(id, groups ?? [], root) : oneGroup(group, deps, links, query)
    return {
      title,
      css,
      httpStatus: group === undefined ? 404 : 200,
      body: markup`<h1 class="name">${title}</h1>\n${back}${notes}${alertLines(alerts.get(id), links)}${content}`,
    }
  }
  const label = query.get('label')
  const title = label === null ? 'Consumer groups' : `Consumer groups with ${truncate(label)}`
  const entries = entriesInUse(state)
  const filters = labelLinks([...entries.keys()], root).slice(0, maxFilters)
  const filter =
    label === null ? filters.length > 0 && markup`<p class="tally name"><span>Show only:</span>${filters}</p>` : back
  const history: History = (group) => lagOverTime(group, deps.lagSamples(), state)
  const content = groups && [
    groupList(withLabel(groups, label), query, history, alerts, links),
    label === null && limitTable(entries, root),
  ]
  return { title, css, body: markup`<h1 class="name">${title}</h1>\n${filter}${notes}${content}` }
}

function unknownGroup(id: string, groups: readonly GroupVerdict[], root: string): Html {
  const ids = groups.map((group) => group.id)
  const nearest = nearestNames(ids, id).map((name) => groupLink(name, root))
  return markup`<p class="name">The exporter does not know this group.${didYouMean(nearest)}</p>`
}

const levelNames: Readonly<Record<GroupLevel, string>> = {
  critical: 'in a critical state',
  warning: 'behind',
  unknown: 'in an unknown state',
  ok: 'keeping up',
  idle: 'idle or ignored',
}

function groupList(
  groups: readonly GroupVerdict[],
  query: URLSearchParams,
  history: History,
  alerts: ReturnType<Deps['groupAlerts']>,
  links: Links,
): Html {
  const label = query.get('label')
  if (groups.length === 0 && label !== null) return markup`<p>No group has this label.</p>`
  if (groups.length === 0) return markup`<p>Kafka reports no consumer groups to this exporter.</p>`
  const tally = groupLevels.map((level) => {
    const number = groups.filter((group) => group.level === level).length
    return (
      number > 0 &&
      markup`<span>${levelSymbol(level)} ${numberText(number)} ${number === 1 ? 'group' : 'groups'} ${levelNames[level]}</span>`
    )
  })
  const page = pageOf(groups, groupsPerPage, query.get('page'))
  const columns: readonly Column<GroupVerdict>[] = [
    { title: 'Group', cell: ({ id }) => groupLink(id, links.root) },
    {
      title: 'State',
      cell: (group) => [stateCell(group, links), alertLines(alerts.get(group.id), links)],
      isWide: true,
    },
    ...lagColumns,
    {
      title: 'Limit',
      cell: (group) => limitCell(group.limits, group.level !== 'idle' && !group.isMissing && exceeds(group) === true),
    },
    {
      title: 'Members',
      cell: ({ group, isReported }) => (group === undefined && isReported ? 0 : (group?.members ?? unknownCell)),
      isNumber: true,
    },
    { title: `Lag in the last ${historyText}`, cell: (group) => trendCell(history(group)), isWide: true },
  ]
  return markup`<p class="tally">${tally}</p>${alertingNote(groups.flatMap(({ id }) => alerts.get(id)?.[0] ?? []))}
<section class="card">${dataTable('Consumer groups, worst first', columns, page.items)}${pager(page, query)}</section>
<p class="quiet">The age is that of the oldest unread record. A group is behind from an age of one minute, and alerts above its limit. Topics that a group no longer consumes are not counted.</p>`
}

function stateCell(group: GroupVerdict, links: Links): Html {
  const { label, text } = wordingOf(group)
  return markup`${stateLabel(group.level, label)}${text !== '' && markup` <span class="quiet">${prose(text, links)}</span>`}`
}

function limitTable(entries: ReadonlyMap<GroupLimit, number>, root: string): HtmlValue {
  if (entries.size === 0) return undefined
  const names = (patterns: readonly string[]): string => (patterns.length === 0 ? 'all' : truncate(list(patterns)))
  const unused = markup`${stateLabel('warning', 'matches nothing')} <span class="quiet">Check its names, and the entries above it.</span>`
  const columns: readonly Column<GroupLimit>[] = [
    { title: 'Entry', cell: ({ entry }) => entry },
    { title: 'Groups', cell: ({ groups }) => names(groups) },
    { title: 'Topics', cell: ({ topics }) => names(topics) },
    {
      title: 'Limit',
      cell: (entry) => [
        markup`<span class="whole">${limitText(entry)}</span>`,
        entry.severity && `, ${entry.severity}`,
        entry.waitMs !== undefined && `, wait ${entry.waitMs / 1_000} s`,
      ],
    },
    { title: 'Labels', cell: (entry) => labelLinks([entry], root) },
    { title: 'Applies to', cell: (entry) => (entries.get(entry) ? count(entries.get(entry) ?? 0, 'group') : unused) },
  ]
  return markup`<section class="card"><h2>Limits</h2>${dataTable('The entries of group.limits', columns, [...entries.keys()])}</section>`
}
