/** The results of the search field, for one cluster and for a fleet. */
import { diagnosisLabels } from '../../../wording/group-diagnosis.ts'
import type { GroupVerdict } from '../../../answers/status/groups.ts'
import type { NodeOverview } from '../../../answers/status/overview-nodes.ts'
import { search, type SearchKind, type SearchResult } from '../../../answers/topics/search.ts'
import { pageOf, type Paged } from '../../../model/helpers/paging.ts'
import { markup, type Html, type HtmlValue } from '../../../model/text/html.ts'
import { clusterPath } from '../../../model/settings/fleet.ts'
import { count, list, thousands, truncate } from '../../../model/text/text.ts'
import { sentence } from '../../report/sentence.ts'
import type { WebDeps } from '../contract.ts'
import { lagColumns, stateLabel } from './groups/cells.ts'
import { searchTextOf, symbolOf, type Links, type PageContent } from './layout.ts'
import { groupLink, hrefTo, topicLink } from './links.ts'
import { card } from './overview/parts.ts'
import { pager } from './pager.ts'
import { topicCss, topicTable } from './topics/cells.ts'
import { dataTable, numberText, unknownCell } from './view-table.ts'

const resultsPerPage = 20
/** In a fleet, each cluster shows only its first results, and links to its own search for the rest. */
const resultsPerCluster = 5
const clustersPerPage = 10

/** It is not refreshed, so that a browser without JavaScript keeps what is being typed. */
export const emptySearch: PageContent = {
  title: 'Search',
  isFinal: true,
  body: markup`<h1>Search</h1><p>Type a part of the name of a topic or a consumer group, or a broker's id, host or rack.</p>`,
}

const titleOf = (query: URLSearchParams): string => `Search for "${truncate(searchTextOf(query), 249)}"`

const gapList = (gaps: readonly string[]): HtmlValue =>
  gaps.map((gap) => markup`<p class="name">${symbolOf('unknown')} ${sentence(gap)}</p>`)

const nothingFound = 'No topic, consumer group or broker was found.'

export function searchView(deps: WebDeps, { root }: Links, query: URLSearchParams): PageContent {
  const text = searchTextOf(query)
  if (text === '') return emptySearch
  const keyOf = (kind: SearchKind): string => `${kind}-page`
  const pageOfKind = (kind: SearchKind): string | null => query.get(keyOf(kind))
  const found = search(deps.state(), { text, wantsTopic: deps.wantsTopic, perPage: resultsPerPage, pageOfKind })
  const cards = sectionsOf(found, root).map(({ kind, title, paging, table }) =>
    card(
      kind,
      title,
      [table, pager(paging, query, { key: keyOf(kind), anchor: kind })],
      `${thousands(paging.total)} found`,
    ),
  )
  const nearest = found.nearest.map((name) => markup`<li>${topicLink(name, root)}</li>`)
  const none = markup`<section class="card"><p>${nothingFound}</p>${nearest.length > 0 && markup`<p>The topics with the nearest names:</p><ul class="name" id="nearest">${nearest}</ul>`}</section>`
  const title = titleOf(query)
  const body = markup`<h1 class="name">${title}</h1>\n${found.total === 0 ? none : cards}${gapList(found.gaps)}`
  return { title, css: topicCss, body }
}

/** One cluster's part of the search in a fleet. */
export function searchMember(deps: Pick<WebDeps, 'state' | 'wantsTopic'>, query: URLSearchParams): SearchResult {
  const request = { text: searchTextOf(query), perPage: resultsPerCluster, pageOfKind: () => null }
  return search(deps.state(), { ...request, wantsTopic: deps.wantsTopic })
}

/** `results` lacks a cluster that could not be searched. */
export function fleetSearchView(
  names: readonly string[],
  results: ReadonlyMap<string, SearchResult>,
  links: Links,
  query: URLSearchParams,
): PageContent {
  const withResults = [...results].filter(([, { total }]) => total > 0)
  const page = pageOf(withResults, clustersPerPage, query.get('page'))
  const cards = page.items.map(([name, found]) => {
    const root = `${links.root}${clusterPath(name).slice(1)}/`
    const all = markup`<a href="${hrefTo(root, 'search', { q: searchTextOf(query) })}">${count(found.total, 'result')}</a>`
    const tables = sectionsOf(found, root).map(({ table, paging }) => [
      table,
      paging.pages > 1 &&
        markup`<p class="quiet">Only the first ${paging.end} of ${thousands(paging.total)}. See all ${all}.</p>`,
    ])
    return card(`cluster-${name}`, `Cluster ${name}`, tables, all, 'name')
  })
  const incomplete = names.filter((name) => results.get(name)?.gaps.length !== 0)
  const gaps =
    incomplete.length === 0
      ? []
      : [`The search may be incomplete in ${list(incomplete)}. Search in a cluster to see why.`]
  const title = titleOf(query)
  const content = cards.length === 0 ? markup`<section class="card"><p>${nothingFound}</p></section>` : cards
  const body = markup`<h1 class="name">${title}</h1>\n${content}${pager(page, query)}${gapList(gaps)}`
  return { title, css: topicCss, body }
}

interface Section {
  readonly kind: SearchKind
  readonly title: string
  readonly paging: Paged<unknown>
  readonly table: Html
}

/** The kinds with a result. */
function sectionsOf({ topics, groups, brokers }: SearchResult, root: string): readonly Section[] {
  const sections: readonly Section[] = [
    { kind: 'topics', title: 'Topics', paging: topics, table: topicTable('Topics', topics.items, root) },
    { kind: 'groups', title: 'Consumer groups', paging: groups, table: groupTable(groups.items, root) },
    { kind: 'brokers', title: 'Brokers', paging: brokers, table: brokerTable(brokers.items, root) },
  ]
  return sections.filter(({ paging }) => paging.total > 0)
}

function groupTable(groups: readonly GroupVerdict[], root: string): Html {
  return dataTable<GroupVerdict>(
    'Consumer groups',
    [
      { title: 'Group', cell: ({ id }) => groupLink(id, root) },
      {
        title: 'State',
        cell: ({ level, diagnosis }) => stateLabel(level, diagnosisLabels[diagnosis.kind]),
        isWide: true,
      },
      ...lagColumns,
    ],
    groups,
  )
}

/** A broker has no page of its own. Its name leads to the topics that have a replica on it. */
function brokerTable(brokers: readonly NodeOverview[], root: string): Html {
  return dataTable<NodeOverview>(
    'Brokers',
    [
      {
        title: 'Broker',
        cell: ({ id, name }) => markup`<a href="${hrefTo(root, 'topics', { broker: id })}">${name}</a>`,
      },
      {
        title: 'State',
        cell: ({ level, state, details }) =>
          markup`${symbolOf(level)} <strong class="${level}">${state}</strong> <span class="quiet">${sentence(details.join('. '))}</span>`,
        isWide: true,
      },
      { title: 'Address', cell: ({ address }) => address ?? unknownCell },
      { title: 'Rack', cell: ({ rack }) => rack },
      {
        title: 'Partitions led',
        cell: ({ leaders }) => (leaders === undefined ? unknownCell : numberText(leaders)),
        isNumber: true,
      },
    ],
    brokers,
  )
}
