/**
 * The overview's figures: the eight that people look for first, and a table with all of them. An unknown value is never
 * shown as 0.
 */
import { markup, type Html, type HtmlValue } from '../../../../model/text/html.ts'
import { decidingQuorum, type BrokerTally } from '../../../../answers/status/key-figures.ts'
import type { AffectedPartitions, UnwritableCause } from '../../../../answers/status/overview-partitions.ts'
import type { QuorumStatus, Status } from '../../../../answers/status/status-json.ts'
import type { Level } from '../layout.ts'
import { foldOut, thousands } from './parts.ts'

export interface Tallies extends Pick<
  AffectedPartitions,
  'unwritable' | 'unwritableBy' | 'unwritableInternal' | 'whole' | 'isMetadataCurrent'
> {
  /** How many consumer groups are known. */
  readonly groups: number | undefined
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
  /** The number that `value` is a part of. */
  readonly whole?: number | undefined
  /** Replaces the word "unknown". */
  readonly whyUnknown?: string
  /** Absent for a figure that needs no attention. */
  readonly level?: Level | undefined
}

export function countsCard(status: Status, tallies: Tallies): Html {
  const counts = [
    ...partitionCounts(status, tallies),
    groupCount(status, tallies.groups),
    brokerCount(tallies.brokers, tallies.tolerated),
    quorumCount(decidingQuorum(status)),
    toleratedCount(tallies.tolerated),
  ]
  const sum = unwritableText(status, tallies)
  return markup`<section class="card" id="counts" aria-label="Counts"><dl>${counts.map(countHtml)}</dl>${sum !== '' && markup`<p class="quiet">${sum}</p>`}${foldOut('figures', 'All figures', figuresTable(status, tallies))}</section>\n`
}

/**
 * The counts of affected partitions. During an outage they show no total, because the headline has its own, without the
 * internal topics. `unwritableText` then says what is counted.
 */
function partitionCounts({ partitions }: Status, tallies: Tallies): readonly Count[] {
  const { unwritable } = tallies
  const { unavailable, underMinIsr, underReplicated } = partitions
  const isOnlyUnderReplicated = Boolean(underReplicated) && ![unwritable, unavailable, underMinIsr].some(Boolean)
  const ofIsrs = (label: string, number: number | undefined, level: Level, of?: number): Count =>
    isOutdatedZero(number, tallies)
      ? { label, value: undefined, whyUnknown: 'not current' }
      : faultCount(label, number, level, of)
  return [
    faultCount('unwritable (acks=all)', unwritable, 'critical'),
    faultCount('partitions unavailable', unavailable, 'critical'),
    ofIsrs('under min ISR', underMinIsr, 'critical'),
    ofIsrs('under-replicated', underReplicated, 'warning', isOnlyUnderReplicated ? partitions.total : undefined),
  ]
}

/** Whether a count of small ISRs may be 0 only because Kafka still lists a failed broker in its ISRs. */
function isOutdatedZero(number: number | undefined, { isMetadataCurrent }: Tallies): boolean {
  return number === 0 && isMetadataCurrent === false
}

const causeTexts: Readonly<Record<UnwritableCause, string>> = {
  leaderless: 'without a leader',
  unreachable_leader: 'with an unreachable leader',
  under_min_isr: 'under min ISR',
  stalled: 'with stalled writes',
  failed_replica: 'with a failed broker still in the ISR',
}

/**
 * Says what the counts include, and splits the unwritable partitions by cause and by topic, because a headline may leave
 * out the internal ones.
 */
function unwritableText({ partitions }: Status, tallies: Tallies): string {
  const { unwritable = 0, unwritableBy, unwritableInternal: internal, whole } = tallies
  if (unwritable === 0) return ''
  const causes = unwritableBy.map(({ cause, partitions: number }) => `${thousands(number)} ${causeTexts[cause]}`)
  const hasCanary = whole !== undefined && whole < (partitions.total ?? 0)
  const isMixed = internal > 0 && internal < unwritable
  return [
    isMixed &&
      `Not writable: ${thousands(unwritable - internal)} in your topics + ${thousands(internal)} in internal topics.`,
    `${isMixed ? 'By cause' : 'Not writable'}: ${causes.join(' + ')}${causes.length > 1 ? ` = ${thousands(unwritable)}` : ''}.`,
    whole !== undefined && `The counts overlap, and are out of ${thousands(whole)} partitions.`,
    hasCanary && `Only "under-replicated" adds the canary's.`,
  ]
    .filter((text) => text !== false)
    .join(' ')
}

/** A longer value, such as `100 of 100`, gets smaller type. */
const maxShortValue = 7

function countHtml({ label, value, whole, whyUnknown = 'unknown', level }: Count): Html {
  const ofWhole = whole !== undefined && markup` <small>of ${thousands(whole)}</small>`
  const shown =
    value === undefined
      ? markup`<dd class="unknown">${whyUnknown}</dd>`
      : markup`<dd class="${level}${value.length > maxShortValue && ' long'}">${value}${ofWhole}</dd>`
  return markup`<div><dt>${label}</dt>${shown}</div>`
}

function faultCount(label: string, number: number | undefined, level: Level, whole?: number): Count {
  if (number === undefined) return { label, value: undefined }
  // Omit a total that is below the count. The total can come from an older poll.
  const isPart = whole !== undefined && number <= whole
  return { label, value: thousands(number), whole: isPart ? whole : undefined, level: number > 0 ? level : undefined }
}

/**
 * The number of blocked groups or, if there are none, of alerting groups. "0 groups blocked" would reassure the reader
 * while a group alerts for another reason.
 */
function groupCount({ blockedGroups: blocked, groupAlerts }: Status, groups: number | undefined): Count {
  const { firing = 0, resolving = 0, worst = [] } = groupAlerts ?? {}
  const noun = (number: number | undefined): string => (number === 1 && (groups ?? 0) <= 1 ? 'group' : 'groups')
  if (blocked || firing === 0)
    return faultCount(`${noun(blocked)} blocked`, blocked, 'critical', blocked ? groups : undefined)
  if (resolving === firing)
    return faultCount(`recovered group${firing === 1 ? '' : 's'} still alerting`, firing, 'warning')
  return faultCount(`${noun(firing)} alerting`, firing, worst[0]?.severity ?? 'warning', groups)
}

/** The number of responding brokers. It is critical if most brokers have failed, or more than the cluster tolerates. */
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
  const isrCell = (number: number | undefined): HtmlValue =>
    isOutdatedZero(number, tallies) ? span('quiet', 'not current') : problemCell(number)
  const rows: readonly Row[] = [
    ['Cluster id', valueCell(cluster.id)],
    ['Partitions', valueCell(partitions.total)],
    ['Not writable with acks=all', problemCell(tallies.unwritable)],
    ['Unavailable', problemCell(partitions.unavailable)],
    ['Leaderless (offline)', problemCell(partitions.leaderless)],
    ['Leader unreachable', problemCell(partitions.unreachableLeader)],
    ['In-sync replica unreachable', problemCell(partitions.unreachableIsr)],
    ['acks=all writes seen stalled', problemCell(partitions.stalled)],
    ['Under min ISR', isrCell(partitions.underMinIsr)],
    ['Under-replicated', isrCell(partitions.underReplicated)],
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
