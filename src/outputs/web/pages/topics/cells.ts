/** The cells and the style that the list of topics, the page of one topic and the search share. */
import { answerLabels, rateText, stateLabels } from '../../../../answers/topics/labels.ts'
import type { Answer, PartitionState, TopicLevel, TopicSummary } from '../../../../answers/topics/topic-json.ts'
import { markup, type Html, type HtmlValue } from '../../../../model/text/html.ts'
import { bytesText, count } from '../../../../model/text/text.ts'
import { stateLabel } from '../groups/cells.ts'
import { topicLink } from '../links.ts'
import { replicaCss } from '../replicas.ts'
import { dataTable, numberText, tableCss, unknownCell } from '../view-table.ts'

export const topicCss = `${tableCss}${replicaCss}
.term { color: inherit; text-decoration: underline dotted; text-underline-offset: .15em }
.topic { max-width: 80rem }
.lasted { display: inline-block; font-size: .85rem }
.data strong + .quiet { margin-left: .3rem }
.data + .data { margin-top: .8rem }
.data th .quiet { font-weight: 400 }
.answer { border-left: 7px solid var(--state) }
.answer.critical { background: var(--critical-soft) }
.answer .headline { font-size: 1.2rem; font-weight: 700; line-height: 1.3 }
.answer .badge { margin-right: .3rem; vertical-align: .15em }
.answer dl { display: grid; grid-template-columns: repeat(3, minmax(0, 13rem)); gap: .6rem; margin: .7rem 0 }
.answer dl > div { display: flex; flex-direction: column-reverse; justify-content: flex-end }
.answer dt { font-size: .8rem; line-height: 1.2; color: var(--quiet) }
.answer dd { margin: 0; font-size: 1.4rem; font-weight: 700 }
.answer .of-cluster { margin-top: .6rem; padding-top: .5rem; border-top: 1px solid var(--line) }
.plain { margin: 0; padding: 0; list-style: none }
.plain li + li { margin-top: .5rem }
#partitions tbody th { min-width: 0 }
@media (max-width: 60rem) {
  #partitions tbody th { flex-basis: auto }
  #partitions tbody th::before { content: "Partition " }
  #partitions .line { flex-basis: 60%; flex-grow: 1 }
  #partitions .lasted { margin-left: 0 }
}
@media (max-width: 46rem) { .answer .headline { font-size: 1.05rem } .answer dd { font-size: 1rem } }
`

const stateLevels: Readonly<Record<PartitionState, TopicLevel>> = {
  leaderless: 'critical',
  unreachable_leader: 'critical',
  under_min_isr: 'critical',
  stalled: 'critical',
  never_writable: 'warning',
  unknown: 'unknown',
  under_replicated: 'warning',
  ok: 'ok',
}

export const partitionLabel = (state: PartitionState): Html => stateLabel(stateLevels[state], stateLabels[state])

export const answerLevels: Readonly<Record<Answer, TopicLevel>> = {
  yes: 'ok',
  partly: 'critical',
  no: 'critical',
  unknown: 'unknown',
}

const answerCell = (answer: Answer): Html =>
  answer === 'yes' ? markup`yes` : markup`<strong class="${answerLevels[answer]}">${answerLabels[answer]}</strong>`

export function topicTable(name: string, topics: readonly TopicSummary[], root: string): Html {
  const internal = markup` <span class="quiet">(internal)</span>`
  const ifKnown = (value: number | undefined, format: (value: number) => string): HtmlValue =>
    value === undefined ? unknownCell : format(value)
  return dataTable<TopicSummary>(
    name,
    [
      { title: 'Topic', cell: ({ topic, isInternal }) => [topicLink(topic, root), isInternal && internal] },
      { title: 'State', cell: stateCell, isWide: true },
      { title: 'Writes', cell: ({ writes }) => answerCell(writes) },
      { title: 'Reads', cell: ({ reads }) => answerCell(reads) },
      {
        title: 'Failures tolerated',
        cell: ({ toleratedFailures }) => ifKnown(toleratedFailures, (number) => String(Math.max(0, number))),
        isNumber: true,
      },
      { title: 'Partitions', cell: ({ partitionCount }) => numberText(partitionCount), isNumber: true },
      { title: 'Records/s', cell: ({ recordsPerSecond }) => ifKnown(recordsPerSecond, rateText), isNumber: true },
      { title: 'Size', cell: ({ sizeBytes }) => ifKnown(sizeBytes, bytesText), isNumber: true },
    ],
    topics,
  )
}

/** Each state with its partitions. A topic that has a warning for another reason gets its sentences. */
function stateCell({ level, summary, affected, partitionCount }: TopicSummary): HtmlValue {
  if (level === 'ok') return partitionLabel('ok')
  if (affected.length === 0) return markup`${stateLabel(level, level)} <span class="quiet">${summary}</span>`
  return affected.map(({ state, count: number, partitions }) => {
    const numbered = `${number === 1 ? 'partition' : 'partitions'} ${partitions}`
    const which = partitions.endsWith('...') ? count(number, 'partition') : numbered
    return markup`<div>${partitionLabel(state)} <span class="quiet">${number === partitionCount && number > 1 ? 'all partitions' : which}</span></div>`
  })
}
