/** The view of topics: the list with the affected ones first, or the page of one topic. */
import type { Status } from '../../../../answers/status/status-json.ts'
import type { TopicLevel } from '../../../../answers/topics/topic-json.ts'
import {
  summarizeTopic,
  topicFiltersOf,
  topicLevels,
  topicListOf,
  type TopicFilters,
} from '../../../../answers/topics/topic-list.ts'
import { pageOf } from '../../../../model/helpers/paging.ts'
import { markup } from '../../../../model/text/html.ts'
import { truncate } from '../../../../model/text/text.ts'
import { sentence } from '../../../report/sentence.ts'
import type { WebDeps } from '../../contract.ts'
import { symbolOf, type Links, type PageContent } from '../layout.ts'
import { pager } from '../pager.ts'
import { withTerms } from '../prose.ts'
import { numberText } from '../view-table.ts'
import { topicCss, topicTable } from './cells.ts'
import { oneTopic } from './topic.ts'

const topicsPerPage = 50

const levelNames: Readonly<Record<TopicLevel, string>> = {
  critical: 'with failing writes or reads',
  warning: 'with a warning',
  unknown: 'in an unknown state',
  ok: 'healthy',
}

/** The query selects one topic (`topic=NAME`), or filters the list (`q=PART`, `broker=ID`, `risk=NAME`) and pages it. */
export function topicsView(deps: WebDeps, status: Status, links: Links, query: URLSearchParams): PageContent {
  if (query.get('topic')) return oneTopic(deps, status, links, query)
  const state = deps.state()
  const filters = topicFiltersOf(query)
  const { topics, gaps } = topicListOf(state, deps.wantsTopic, filters)
  const title = titleOf(filters)
  const isFiltered = title !== 'Topics'
  const tally = topicLevels.map((level) => {
    const number = topics?.filter((topic) => topic.level === level).length ?? 0
    return (
      number > 0 &&
      markup`<span>${symbolOf(level)} ${numberText(number)} ${number === 1 ? 'topic' : 'topics'} ${levelNames[level]}</span>`
    )
  })
  const page = pageOf(topics ?? [], topicsPerPage, query.get('page'))
  const rows = page.items.map(({ topic }) => summarizeTopic(state, topic))
  const list =
    rows.length === 0
      ? markup`<p>${isFiltered ? 'No topic matches.' : 'There is no topic to show.'}</p>`
      : markup`<p class="tally">${tally}</p>
<section class="card">${topicTable('Topics, the affected ones first', rows, links.root)}${pager(page, query)}</section>
<p class="quiet">${withTerms('Writes are those with acks=all, which fail while a partition is under min ISR.', links)} The rate is that of the last minute, and the size that of all replicas together.</p>`
  const body = markup`<h1 class="name">${title}</h1>
${isFiltered && markup`<p><a href="${links.root}topics">All topics</a></p>`}${gaps.map((gap) => markup`<p>${symbolOf('unknown')} ${sentence(gap)}</p>`)}${topics && list}`
  return { title, css: topicCss, body }
}

function titleOf({ text, broker, risk }: TopicFilters): string {
  const parts = [
    text !== null && `matching "${truncate(text)}"`,
    broker !== null && `with a replica on broker ${truncate(broker)}`,
    risk !== null && `with the risk ${truncate(risk)}`,
  ]
  return ['Topics', ...parts.filter((part) => part !== false)].join(' ')
}
