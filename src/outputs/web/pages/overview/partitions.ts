/** The overview's card of the affected partitions, with their replicas. */
import { joinHtml, markup, type Html, type HtmlValue } from '../../../../model/text/html.ts'
import { capitalize, count, timeOfDay, truncate } from '../../../../model/text/text.ts'
import { sentence } from '../../../report/sentence.ts'
import type {
  AffectedPartitions,
  AffectedTopic,
  PartitionFault,
  ReplicaLayout,
} from '../../../../answers/status/overview-partitions.ts'
import { ageText } from '../../../../answers/status/sections.ts'
import type { Status } from '../../../../answers/status/status-json.ts'
import type { Links } from '../layout.ts'
import { topicLink } from '../links.ts'
import { chip, replicaLegend } from '../replicas.ts'
import { card, foldOut, thousands } from './parts.ts'

/** The most rows outside the fold-out. More would push the timeline off the first screen of a laptop. */
const maxOpenRows = 4

const faultTexts: Readonly<Record<PartitionFault, string>> = {
  leaderless: 'no leader',
  unreachable_leader: 'leader unreachable',
  under_min_isr: 'under min ISR',
  stalled: 'writes stalled',
  under_replicated: 'under-replicated',
}

const effects: Readonly<Record<PartitionFault, string>> = {
  leaderless: 'no reads or writes',
  unreachable_leader: 'no reads or writes from here',
  under_min_isr: 'writes with acks=all are rejected',
  stalled: 'writes with acks=all do not complete',
  under_replicated: 'less redundancy',
}

/** undefined if no partition is known to be affected. */
export function affectedCard(
  { listed, omitted }: AffectedPartitions,
  status: Status,
  { root }: Links,
): Html | undefined {
  if (listed.length === 0) return undefined
  const folded = listed.slice(maxOpenRows)
  const unlisted = omitted.map(
    ({ fault, partitions, topics }) => `${thousands(partitions)} in ${count(topics, 'topic')}: ${faultTexts[fault]}`,
  )
  const body = [
    table(listed.slice(0, maxOpenRows), status, root),
    folded.length > 0 &&
      foldOut('more-partitions', moreText(folded, omitted), [
        table(folded, status, root),
        unlisted.length > 0 &&
          markup`<p class="quiet">Not listed: ${unlisted.join('; ')}. <a href="${root}topics">All affected topics</a></p>`,
      ]),
  ]
  const replicas = listed.flatMap(({ placements: all }) => all.flatMap((placement) => placement.replicas))
  const aside = markup`${replicaLegend(replicas)} <a href="${root}topics">all topics</a>`
  return card('affected', 'Affected partitions', body, aside)
}

function moreText(folded: readonly AffectedTopic[], omitted: AffectedPartitions['omitted']): string {
  const sizes = [...folded.map((entry) => entry.count), ...omitted.map(({ partitions }) => partitions)]
  const more = sizes.reduce((sum, size) => sum + size, 0)
  const topic = folded[0]?.topic ?? ''
  const isOneTopic = omitted.length === 0 && folded.every((entry) => entry.topic === topic)
  return `${thousands(more)} more ${partitionNoun(more)} of ${truncate(topic, 40)}${isOneTopic ? '' : ' and other topics'}`
}

const partitionNoun = (number: number): string => (number === 1 ? 'partition' : 'partitions')

/** `partitions 0-3, 7`, or undefined if the list of numbers is cut off. */
function numbered({ partitions, count: number }: Pick<ReplicaLayout, 'partitions' | 'count'>): string | undefined {
  return partitions.endsWith('...') ? undefined : `${partitionNoun(number)} ${partitions}`
}

/** A heading for each fault, with its effect on clients, and below it one row for each topic. */
function table(entries: readonly AffectedTopic[], status: Status, root: string): Html {
  const groups = [...Map.groupBy(entries, ({ fault }) => fault)].map(([fault, same]) => {
    const level = fault === 'under_replicated' ? 'warning' : 'critical'
    const heading = markup`<span class="fault ${level}">${capitalize(faultTexts[fault])}</span> <span class="quiet">${effects[fault]}</span>`
    return markup`<tbody><tr class="heading"><th colspan="3" scope="rowgroup">${heading}</th></tr>\n${same.map((entry) => rows(entry, status, root))}</tbody>`
  })
  return markup`<table class="partitions"><colgroup><col><col><col></colgroup>${groups}</table>`
}

function rows(entry: AffectedTopic, status: Status, root: string): Html {
  const { topic, fault, partitions, count: affected, of, effect, electionLoss } = entry
  const id = `${fault}-${encodeURIComponent(topic)}`
  const listed = numbered(entry) ?? `${thousands(affected)} of ${thousands(of)} partitions`
  const which = affected === of && of > 1 ? `all ${thousands(of)} partitions` : listed
  // The headline counts neither internal topics nor the canary's among its topics.
  const owner = entry.isInternal ? 'internal, ' : topic === status.canary?.topic ? 'canary, ' : ''
  const loss =
    electionLoss !== undefined &&
    markup`<tr class="loss" id="row-loss-${id}"><td colspan="3">${foldOut(`loss-${id}`, 'What an unclean election would lose', markup`<p>${sentence(electionLoss)}</p>`)}</td></tr>`
  return markup`<tr id="${id}">
<th scope="row"><strong>${topicLink(topic, root)}</strong> <span class="quiet which" title="Partitions ${partitions}">${owner}${which}</span>${effect !== undefined && markup` <span class="quiet effect">${effect}</span>`}</th>
<td>${placements(entry)}</td>
<td class="number">${age(entry, status)}</td>
</tr>${loss}\n`
}

function age({ since, mayBeOlder }: AffectedTopic, { time }: Status): HtmlValue {
  if (since === undefined) return undefined
  const at = new Date(since).toISOString()
  return markup`<span class="quiet flag" title="since ${timeOfDay(at)} UTC${mayBeOlder && ' or earlier'}">${mayBeOlder && '≥ '}${ageText(at, time)}</span>`
}

function placements({ placements: all, hasMorePlacements }: AffectedTopic): HtmlValue {
  const labelled = ({ replicas }: ReplicaLayout, label?: string): Html =>
    markup`<span class="placement">${replicas.map(chip)}${label !== undefined && markup` <small>${label}</small>`}</span>`
  const [first] = all
  if (first === undefined) return undefined
  if (hasMorePlacements) return labelled(first, `e.g. partition ${first.first}`)
  if (all.length === 1) return labelled(first)
  return joinHtml(
    all.map((placement) => labelled(placement, numbered(placement) ?? count(placement.count, 'partition'))),
    ' ',
  )
}
