/** The overview's figures: the eight that people look for first, and the table of all. Unknown is never shown as 0. */
import { markup, type Html, type HtmlValue } from '../../../../model/text/html.ts'
import { decidingQuorum, type BrokerTally } from '../../../../answers/status/key-figures.ts'
import type { AffectedPartitions, UnwritableCause } from '../../../../answers/status/overview-partitions.ts'
import type { QuorumStatus, Status } from '../../../../answers/status/status-json.ts'
import type { Level } from '../layout.ts'
import { foldOut, thousands } from './parts.ts'

export interface Tallies extends Pick<
  AffectedPartitions,
  'listed' | 'unwritable' | 'unwritableBy' | 'availableUnderMinIsr'
> {
  readonly brokers: BrokerTally
  /** How many more brokers may fail. */
  readonly tolerated: number | undefined
  /** Why a broker failure may cost more than the ISRs suggest, as sentences. */
  readonly doubts: readonly string[]
}

export interface Count {
  readonly label: string
  /** undefined: unknown. */
  readonly value: string | undefined
  /** Absent for a figure that needs no attention. */
  readonly level?: Level | undefined
}

export function countsCard(status: Status, tallies: Tallies): Html {
  const { unwritable, unwritableBy, availableUnderMinIsr, brokers, tolerated } = tallies
  const { partitions } = status
  const counts = [
    faultCount(`partition${partitions.unavailable === 1 ? '' : 's'} unavailable`, partitions.unavailable, 'critical'),
    faultCount(`${partitions.unavailable ? 'more ' : ''}under min ISR`, availableUnderMinIsr, 'critical'),
    faultCount('unwritable (acks=all)', unwritable, 'critical'),
    faultCount('under-replicated', partitions.underReplicated, 'warning'),
    groupCount(status),
    brokerCount(brokers, tolerated),
    quorumCount(decidingQuorum(status)),
    toleratedCount(tolerated),
  ]
  const lacksTile = unwritableBy.some(({ cause }) => cause === 'stalled' || cause === 'failed_replica')
  const causes = lacksTile && markup`<p class="quiet">Not writable: ${causesText(unwritableBy)}.</p>`
  // The headline counts only users' topics if any is affected.
  const outages = tallies.listed.filter(({ fault }) => fault !== 'under_replicated')
  const isMixed = new Set(outages.map(({ isInternal }) => isInternal)).size > 1
  const scope = isMixed && markup`<p class="quiet">These counts include internal topics.</p>`
  return markup`<section class="card" id="counts" aria-label="Counts"><dl>${counts.map(countHtml)}</dl>${scope}${causes}${foldOut('figures', 'All figures', figuresTable(status, tallies))}</section>\n`
}

const causeTexts: Readonly<Record<UnwritableCause, string>> = {
  leaderless: 'without a leader',
  unreachable_leader: 'with an unreachable leader',
  under_min_isr: 'under min ISR',
  stalled: 'with stalled writes',
  failed_replica: 'with a failed broker still in the ISR',
}

/** Shows how the unwritable partitions add up, if the tiles do not. */
function causesText(causes: Tallies['unwritableBy']): string {
  return causes
    .map(({ cause, partitions }, index) => `${thousands(partitions)}${index > 0 ? ' more' : ''} ${causeTexts[cause]}`)
    .join(', ')
}

/** A longer value, such as `100 of 100`, gets smaller type. */
const maxShortValue = 7

function countHtml({ label, value, level }: Count): Html {
  const shown =
    value === undefined
      ? markup`<dd class="unknown">unknown</dd>`
      : markup`<dd class="${level}${value.length > maxShortValue && ' long'}">${value}</dd>`
  return markup`<div><dt>${label}</dt>${shown}</div>`
}

function faultCount(label: string, number: number | undefined, level: Level): Count {
  if (number === undefined) return { label, value: undefined }
  return { label, value: thousands(number), level: number > 0 ? level : undefined }
}

/** "0 groups blocked" would reassure the reader while a group alerts for another reason. */
function groupCount({ blockedGroups: blocked, groupAlerts }: Status): Count {
  const { firing = 0, worst = [] } = groupAlerts ?? {}
  if (blocked || firing === 0) return faultCount(`group${blocked === 1 ? '' : 's'} blocked`, blocked, 'critical')
  return faultCount(`group${firing === 1 ? '' : 's'} alerting`, firing, worst[0]?.severity ?? 'warning')
}

/** Critical if most brokers have failed, or more than the cluster tolerates. */
export function brokerCount({ up, total, planned, unknown }: BrokerTally, tolerated = 0): Count {
  const label = 'brokers answer'
  if (unknown === total) return { label, value: undefined }
  const value = `${up} of ${total}`
  if (up === total) return { label, value }
  const failed = total - up - planned - unknown
  if (up === 0 || 2 * failed > total || (failed > 0 && tolerated < 0)) return { label, value, level: 'critical' }
  return { label, value, level: up + planned === total ? 'maintenance' : 'warning' }
}

const quorumNames = { zookeeper: 'ZooKeeper', kraft: 'KRaft' } as const

export function quorumCount(quorum: QuorumStatus | undefined): Count {
  if (quorum === undefined) return { label: 'quorum', value: undefined }
  const { kind, available, serving, voters } = quorum
  const label = `${quorumNames[kind]} quorum`
  if (available === undefined) return { label, value: undefined }
  if (!available) return { label, value: 'lost', level: 'critical' }
  if (serving === undefined || voters === undefined) return { label, value: 'up' }
  return { label, value: `${serving} of ${voters}`, level: serving < voters ? 'warning' : undefined }
}

export function toleratedCount(tolerated: number | undefined): Count {
  const label = `broker failure${tolerated === 1 ? '' : 's'} tolerated`
  if (tolerated === undefined) return { label, value: undefined }
  if (tolerated > 0) return { label, value: String(tolerated) }
  return { label, value: '0', level: tolerated < 0 ? 'critical' : 'warning' }
}

type Row = readonly [heading: string, cell: HtmlValue]

function figuresTable({ partitions, quorums, margin, cluster }: Status, tallies: Tallies): Html {
  const { tolerated, doubts } = tallies
  const lowest = Math.min(margin?.leader ?? Infinity, margin?.acksAll ?? Infinity)
  const isOverstated = doubts.length > 0 || tolerated === undefined || tolerated < lowest
  const rows: readonly Row[] = [
    ['Cluster id', valueCell(cluster.id)],
    ['Partitions', valueCell(partitions.total)],
    ['Not writable with acks=all', problemCell(tallies.unwritable)],
    ['Unavailable', problemCell(partitions.unavailable)],
    ['Leaderless (offline)', problemCell(partitions.leaderless)],
    ['Leader unreachable', problemCell(partitions.unreachableLeader)],
    ['In-sync replica unreachable', problemCell(partitions.unreachableIsr)],
    ['acks=all writes seen stalled', problemCell(partitions.stalled)],
    ['Under min ISR, unavailable ones included', problemCell(partitions.underMinIsr)],
    ['Under-replicated', problemCell(partitions.underReplicated)],
    ['Broker failures tolerated by reads', marginCell(margin?.leader, isOverstated, 'reads already fail')],
    ['... by acks=all writes', marginCell(margin?.acksAll, isOverstated, 'writes already fail')],
    ...quorums.map(quorumRow),
  ]
  const body = rows.map(([heading, cell]) => markup`<tr><th scope="row">${heading}</th><td>${cell}</td></tr>\n`)
  return markup`<table><tbody>\n${body}</tbody></table>${doubts.map((doubt) => markup`<p class="quiet">${doubt}</p>`)}`
}

function span(className: string, content: HtmlValue): Html {
  return markup`<span class="${className}">${content}</span>`
}

function quorumRow({ kind, available, serving, voters }: QuorumStatus): Row {
  const counts =
    serving !== undefined &&
    voters !== undefined &&
    (serving === 0 ? ', no leader' : `, ${serving} of ${voters} serving`)
  const state = available === undefined ? valueCell(undefined) : available ? 'available' : span('critical', 'lost')
  return [`${quorumNames[kind]} quorum`, [state, counts]]
}

function valueCell(value: number | string | undefined): HtmlValue {
  return value === undefined || value === '' ? span('quiet', 'unknown') : value
}

function problemCell(partitions: number | undefined): HtmlValue {
  return partitions === undefined || partitions === 0 ? valueCell(partitions) : span('critical', partitions)
}

function marginCell(margin: number | undefined, isOverstated: boolean, failure: string): HtmlValue {
  if (margin === undefined) return valueCell(margin)
  if (margin < 0) return span('critical', `0: some ${failure}`)
  return margin > 0 && isOverstated ? `at most ${margin}` : margin
}
