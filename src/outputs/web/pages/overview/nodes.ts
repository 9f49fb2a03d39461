/**
 * The overview's card of nodes: a tile for each one, by rack. In a large cluster only the nodes with a problem get a
 * tile, and the others shrink to their ids.
 */
import { naturalOrder } from '../../../../model/text/natural-order.ts'
import { joinHtml, markup, type Html, type HtmlValue } from '../../../../model/text/html.ts'
import { count } from '../../../../model/text/text.ts'
import { sentence } from '../../../report/sentence.ts'
import type { FullestLogDir, NodeLevel, NodeOverview, StopOverview } from '../../../../answers/status/overview-nodes.ts'
import type { StepStatus } from '../../../../answers/status/status-json.ts'
import { symbolOf } from '../layout.ts'
import { card, foldOut, scrollable, thousands } from './parts.ts'

/**
 * The most brokers for which every broker gets a tile. Three racks of three tiles still fit on the first screen of a
 * laptop.
 */
const maxBrokerTiles = 9
/**
 * The most tiles for brokers with a problem in a larger cluster, where the tiles share the card with the ids of all
 * brokers.
 */
const maxProblemTiles = 3
/** The most nodes that are shown, which bounds the page's size. It is twice the largest supported cluster. */
const maxNodes = 200

const worstFirst: readonly NodeLevel[] = ['critical', 'warning', 'unknown', 'maintenance', 'ok']

export function nodesCard(nodes: readonly NodeOverview[], steps: readonly StepStatus[], isManaged = false): Html {
  if (nodes.length === 0) return card('nodes', 'Nodes', markup`<p class="quiet">No broker is known yet.</p>`)
  const ofKind = (kind: NodeOverview['kind']) => nodes.filter((node) => node.kind === kind).slice(0, maxNodes)
  const brokers = ofKind('broker')
  const body = [
    brokers.length > maxBrokerTiles ? manyBrokers(brokers, steps) : racksOfTiles(brokers),
    quorumMembers('Controllers', ofKind('controller')),
    quorumMembers('ZooKeeper', ofKind('zookeeper')),
    foldOut(
      'node-table',
      isManaged ? 'Addresses' : 'Addresses, and why a node must not stop',
      nodeTable(nodes.slice(0, maxNodes), !isManaged),
    ),
  ]
  const mayAnyStop = nodes.some(({ stop }) => stop?.answer === 'yes')
  return card('nodes', 'Nodes', body, mayAnyStop && '"may stop" applies to one node at a time')
}

function byRack(brokers: readonly NodeOverview[]): readonly (readonly [string | undefined, readonly NodeOverview[]])[] {
  return [...Map.groupBy(brokers, ({ rack }) => rack)].sort(([a = ''], [b = '']) => naturalOrder(a, b))
}

function rackName(rack: string | undefined): string {
  return rack === undefined ? 'no rack' : `rack ${rack}`
}

function racksOfTiles(brokers: readonly NodeOverview[]): Html {
  if (brokers.every(({ rack }) => rack === undefined)) return tiles(brokers)
  const racks = byRack(brokers).map(([rack, onRack]) => markup`<div><h3>${rackName(rack)}</h3>${tiles(onRack)}</div>`)
  return markup`<div class="racks">${racks}</div>`
}

function manyBrokers(brokers: readonly NodeOverview[], steps: readonly StepStatus[]): HtmlValue {
  // Order the tiles like the next steps, so that they do not point at a broker that must not start first.
  const targets = steps.flatMap((step) => (step.kind === 'broker' ? step.targets : []))
  const stepOrder = ({ id }: NodeOverview): number => (targets.includes(id) ? targets.indexOf(id) : targets.length)
  const troubled = brokers
    .filter(({ level }) => level !== 'ok')
    .toSorted(
      (a, b) =>
        worstFirst.indexOf(a.level) - worstFirst.indexOf(b.level) ||
        stepOrder(a) - stepOrder(b) ||
        b.awaited - a.awaited,
    )
  const hasRacks = brokers.some(({ rack }) => rack !== undefined)
  const rows = byRack(brokers).map(([rack, onRack]) => {
    const healthy = onRack.filter(({ level }) => level === 'ok').length
    return markup`<div class="rack-row"><h3>${hasRacks ? rackName(rack) : 'brokers'} <span>${healthy} of ${onRack.length} healthy</span></h3><ul class="cells">${onRack.map(cell)}</ul></div>`
  })
  return [troubled.length > 0 && tiles(troubled.slice(0, maxProblemTiles)), rows, stopLegend(brokers)]
}

function cell({ id, level, state, stop }: NodeOverview): Html {
  const text = stop === undefined ? state : `${state}, ${stopWords[stop.answer]}`
  const mark = stop !== undefined && ` stop-${stop.answer}`
  return markup`<li class="${level}${mark}" title="Broker ${id}: ${text}">${level !== 'ok' && symbolOf(level)}${id}<span class="unseen"> ${text}</span></li>`
}

/** Explains the marks of the cells, and counts the brokers that have each. */
function stopLegend(brokers: readonly NodeOverview[]): HtmlValue {
  const entries = (['no', 'unknown', 'yes'] as const).flatMap((answer) => {
    const number = brokers.filter(({ stop }) => stop?.answer === answer).length
    return number === 0
      ? []
      : [markup`<span><span class="stop-${answer}">${stopWords[answer]}</span>: ${count(number, 'broker')}</span>`]
  })
  return entries.length > 0 && markup`<p class="stop-legend">${entries}</p>`
}

function tiles(nodes: readonly NodeOverview[]): Html {
  return markup`<ul class="tiles">${nodes.map(tile)}</ul>`
}

function tile(node: NodeOverview): Html {
  const { kind, id, name, address, answers, level, state, details, disk, stop } = node
  // Show the address of a broker that does not answer, because the reader is about to log in to its host.
  const facts = [...(answers || address === undefined ? [] : [address]), ...factsOf(node)]
  return markup`<li class="tile ${level}" id="${kind}-${id}">
<p class="tile-head"><strong>${symbolOf(level)} ${name}</strong> <span class="${level}">${state}</span></p>
${details.map((detail) => markup`<p class="tile-detail">${sentence(detail)}</p>`)}
${facts.length > 0 && markup`<p class="quiet">${facts.join(' · ')}</p>`}
${(disk !== undefined || stop !== undefined) && markup`<p class="tile-foot">${diskGauge(disk)}${stopLabel(stop)}</p>`}
</li>`
}

function factsOf({ role, version, leaders, writeMs, doWritesFail, answers }: NodeOverview): readonly string[] {
  // For a broker that is down, show the leader count only while Kafka still lists it as a leader.
  const showsLeaders = leaders !== undefined && (answers || leaders > 0)
  return [
    ...(role === undefined ? [] : [role]),
    ...(showsLeaders ? [`leads ${thousands(leaders)}`] : []),
    ...(writeMs === undefined ? [] : [`write ${Math.ceil(writeMs)} ms`]),
    ...(answers && doWritesFail === true ? ['writes fail'] : []),
    ...(version === undefined ? [] : [`Kafka ${version}`]),
  ]
}

function diskGauge(disk: FullestLogDir | undefined): HtmlValue {
  if (disk === undefined) return undefined
  const { usedShare, text, hasProblem } = disk
  const bar =
    usedShare !== undefined &&
    markup`<svg aria-hidden="true"><rect class="track" width="100%" height="100%"/><rect width="${Math.round(usedShare * 100)}%" height="100%"/></svg>`
  return markup`<span class="disk ${hasProblem ? 'critical' : 'quiet'}">${text}${bar}</span>`
}

const stopWords = { yes: 'may stop', no: 'do not stop', unknown: 'stop not proven safe' } as const

function stopLabel(stop: StopOverview | undefined): HtmlValue {
  return stop && markup`<span class="stop ${stop.answer}" title="${stop.objection}">${stopWords[stop.answer]}</span>`
}

function quorumMembers(title: string, members: readonly NodeOverview[]): HtmlValue {
  if (members.length === 0) return undefined
  const items = members.map(
    ({ kind, id, name, level, state, role, details, stop }) =>
      markup`<li class="member ${level}" id="${kind}-${id}" title="${details.join('. ')}"><strong>${symbolOf(level)} ${name}</strong> <span class="${level}">${role ?? state}</span> ${stopLabel(stop)}</li>`,
  )
  return markup`<h3>${title}</h3><ul class="tiles">${items}</ul>`
}

const kindNames = { broker: '', controller: 'Controller ', zookeeper: 'ZooKeeper ' } as const

function nodeTable(nodes: readonly NodeOverview[], showsStops: boolean): Html {
  const rows = nodes.map((node) => {
    const { kind, name, address, level, state, details, disk, stop } = node
    const facts = [...factsOf(node), ...(disk === undefined ? [] : [disk.text])]
    const about = joinHtml([markup`<span class="${level}">${state}</span>`, ...details, ...facts], ' · ')
    const at = name !== address && address !== undefined && markup`<br><span class="quiet">${address}</span>`
    const answer = stop && sentence(stop.objection ?? 'Yes')
    return markup`<tr><th scope="row">${name === address && kindNames[kind]}${name}${at}</th><td>${about}</td>${showsStops && markup`<td>${answer}</td>`}</tr>\n`
  })
  return scrollable(
    `Table of ${count(nodes.length, 'node')}`,
    markup`<table><thead><tr><th>Node</th><th>State</th>${showsStops && markup`<th>May it stop?</th>`}</tr></thead><tbody>${rows}</tbody></table>`,
  )
}
