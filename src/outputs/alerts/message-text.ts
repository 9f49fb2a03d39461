/**
 * The text of a webhook message. Its first line says what has changed since the last message. Alerts that the receiver
 * already knows are only named. If the message is too long, more alerts are named instead of described. A step or a
 * link is never cut.
 */
import { truncateQuoting } from '../../model/text/quote.ts'
import { brokers, capitalize, durationText, fullList, timeOfDay, truncate } from '../../model/text/text.ts'
import { clusterNameIn, type OutgoingAlert, type StatusSummary } from './outgoing-alerts.ts'
import { withoutRepeatedQuotes } from './repeated-quotes.ts'

export interface Content {
  /** The alerts that fire, without those whose fault is over. */
  readonly open: readonly OutgoingAlert[]
  readonly resolved: readonly OutgoingAlert[]
  readonly page: StatusSummary
  readonly statusUrl?: string | undefined
  /** By default, every open alert is new. */
  readonly news?: News
  /** Absent if the receiver has to get everything in full. */
  readonly known?: Announced | undefined
}

export interface News {
  readonly kind: 'alert' | 'relapse' | 'step' | 'resolution' | 'reminder'
  /** The open alerts that the message describes. */
  readonly alerts: readonly OutgoingAlert[]
}

/** What earlier messages have said, and is still the receiver's latest information. */
export interface Announced {
  readonly affected: string
  /** The problems that were reported although no alert covered them. */
  readonly unalerted: string
  readonly steps: string
  /** The time of the message that had the steps (Unix ms). */
  readonly stepsAt: number | undefined
}

interface Room {
  /** How many alerts are described in full, and how many groups get a link. */
  readonly alerts: number
  /** The most characters in each list of titles. */
  readonly titles: number
}

/** The longest message. Discord rejects a longer one, and the other services allow more. */
const maxLength = 2_000
const maxPart = 600
const ample: Room = { alerts: 3, titles: 250 }
const tight: Room = { alerts: 1, titles: 0 }
/**
 * An alert older than this is shown with its age, so that it does not read as if it had just begun. The limit allows
 * for the 80 s that a message may wait after the previous one.
 */
const maxFreshMs = 90_000

/**
 * Builds the text of a message. `encode` escapes the text for the service, whose length limit applies to the escaped
 * text.
 */
export function messageText(content: Content, encode = (text: string): string => text): string {
  const textOf = (room: Room, todo: string): string => encode(linesOf(content, room, todo).join('\n'))
  // Use the longest version that fits, because the service rejects a message that is too long. Drop the steps as a
  // whole, because some steps without the rest may do harm.
  const texts = [
    textOf(ample, todoOf(content, ample)),
    textOf(tight, todoOf(content, tight)),
    textOf(tight, ['Follow the steps on the status page.', ...content.page.cautions].join(' ')),
  ]
  return (
    texts.find(({ length }) => length <= maxLength) ??
    textOf(tight, 'Do not start, stop or change anything before you have read the steps on the status page.')
  )
}

/** What the receiver knows once it has this message. */
export function knownAfter(content: Content): Announced | undefined {
  const { open, page, known } = content
  if (open.length === 0) return undefined
  const steps = stepsOf(content)
  return {
    affected: affectedOf(content),
    unalerted: unalertedText(content),
    steps,
    stepsAt: steps === known?.steps ? known.stepsAt : page.at,
  }
}

export function isCritical({ labels }: OutgoingAlert): boolean {
  return labels['severity'] === 'critical'
}

/**
 * Whether the alert is critical by its own rule. An entry of `group.limits` or `topic.limits` can make an alert critical
 * too, but such an alert must not hide an outage.
 */
export function isCriticalForCluster(alert: OutgoingAlert): boolean {
  return isCritical(alert) && alert.rule.isRouted !== true
}

function linesOf(content: Content, room: Room, todo: string): readonly string[] {
  const { open, resolved, page } = content
  const where = truncate(clusterNameIn((open[0] ?? resolved[0])?.labels ?? {}) || 'Kafka', 80)
  if (open.length === 0 && page.level === 'ok') {
    const allClear = `${where}: RESOLVED (${titlesOf(resolved, room)}). ${truncateQuoting(page.summary, maxPart)}`
    return [allClear, ...linksOf(content, room, '')]
  }
  const [first = '', ...rest] = storyOf(content, room, todo)
  const reminder = newsOf(content).kind === 'reminder' ? 'Reminder: ' : ''
  return [`${where}: ${levelOf(content)}: ${reminder}${first}`, ...rest, ...linksOf(content, room, todo)]
}

/**
 * The level at the start of the message. It is the level of the whole cluster, so that minor news during an outage does
 * not read as an improvement.
 */
function levelOf({ open, page }: Content): string {
  if (open.length === 0 || page.level === 'critical') return page.level.toUpperCase()
  return unplanned(open).some(isCritical) ? 'CRITICAL' : 'WARNING'
}

/** The lines of the message without its links: first what has changed, then the rest. */
function storyOf(content: Content, room: Room, todo: string): readonly string[] {
  const { open, resolved, page, known } = content
  const { kind, alerts } = newsOf(content)
  const described = describedOf(content, room)
  const others = unplanned(open).filter((alert) => !described.includes(alert))
  const holding = others.filter(({ holds }) => holds === true)
  const isNew = (alert: OutgoingAlert): boolean => kind !== 'reminder' && alerts.includes(alert)
  const list = (label: string, some: readonly OutgoingAlert[]): readonly string[] =>
    some.length === 0 ? [] : [`${label}: ${titlesOf(some, room)}.`]

  const unalerted = unalertedText(content)
  const now = line('Now', unalerted)
  const wrong = [
    ...list('Also new', holding.filter(isNew)),
    ...now,
    ...list(
      'Still firing',
      holding.filter((alert) => !isNew(alert)),
    ),
    ...list(
      'Still firing, but cannot be checked now',
      others.filter(({ holds }) => holds === undefined),
    ),
  ]
  const linked = linkedIncident(content)
  const isEarlier = (alert: OutgoingAlert): boolean =>
    open.length > 0 && linked !== undefined && (incidentOf(alert) ?? linked) !== linked
  const over = [
    ...list(
      'Resolved',
      resolved.filter((alert) => !isEarlier(alert)),
    ),
    ...list('Resolved in an earlier incident', resolved.filter(isEarlier)),
  ]
  const affected = affectedOf(content)
  const impact = room === tight || affected === known?.affected ? [] : line('Affected', affected)
  const asOf = page.at === undefined ? '' : ` (as of ${clockText(page.at)})`
  const problem = described.length > 0 ? problemText(content, described) : ''
  const unsaid = withoutRepeatedQuotes(todo, problem, page.quotes)
  const steps = line(`${kind === 'step' ? 'New next step' : 'To do'}${asOf}`, unsaid)

  if (described.length > 0) return [problem, ...wrong, ...over, ...impact, ...steps]
  if (kind === 'step') {
    // A new fault can change the steps before its alert fires. Put such a fault first, because it is the real news.
    const cause = unalerted === known?.unalerted || page.level === 'unknown' ? [] : now
    return [...cause, ...steps, ...wrong.filter((each) => !cause.includes(each)), ...over, ...impact]
  }
  // Put what has resolved and what is still wrong on one line. A locked phone shows only the first line, which must not
  // read as an all-clear.
  return [[...over, ...wrong].join(' '), ...impact, ...steps]
}

function newsOf({ news, open }: Content): News {
  return news ?? { kind: 'alert', alerts: open }
}

/** The alerts that get their own sentences. */
function describedOf(content: Content, room: Room): readonly OutgoingAlert[] {
  const holding = unplanned(newsOf(content).alerts).filter(({ holds }) => holds === true)
  return worstFirst(holding).slice(0, room.alerts)
}

function problemText(content: Content, described: readonly OutgoingAlert[]): string {
  const { kind } = newsOf(content)
  const text = distinct(described.map(({ words }) => truncateQuoting(words().problem, maxPart)))
  if (kind === 'relapse') return `The problem has returned. ${text}`
  // Give the age of the alert, not a duration of the problem, because an alert keeps firing through a short recovery.
  const ageMs = (content.page.at ?? 0) - Math.min(...described.map(({ startsAt }) => startsAt))
  const age = ageMs > maxFreshMs ? ` The first alert fired ${durationText(Math.round(ageMs / 1_000))} ago.` : ''
  return `${text}${age}`
}

/**
 * Describes the problems that no alert covers. An outage whose alert is still pending must not be hidden behind a
 * warning.
 */
function unalertedText({ open, page }: Content): string {
  const holding = unplanned(open).filter(({ holds }) => holds === true)
  const isAlerted = page.isUnreachable
    ? holding.some(({ labels }) => labels['alertname'] === page.runbook)
    : holding.some(isCriticalForCluster)
  const isServing = page.level === 'ok' || page.level === 'warning'
  const needsSummary = holding.length === 0 || (!isServing && !isAlerted)
  const summary = needsSummary ? truncateQuoting(page.summary, maxPart) : ''
  const alerted = holding.filter(isBrokerDown).map(brokerOf)
  const down = page.downBrokers
  const isInSummary = page.isUnreachable || (needsSummary && page.runbook === 'KafkaBrokerDown')
  if (isInSummary || down.every((id) => alerted.includes(id))) return summary
  return `${summary} ${capitalize(brokers(down))} ${down.length === 1 ? 'does' : 'do'} not answer.`.trim()
}

/** The affected clients. Empty if the open alerts already say who is affected, as a group's alert does. */
function affectedOf({ open, page }: Content): string {
  const isAboutServers = open.some(({ words, rule }) => words().isFixedByNextSteps || rule.isAboutDataLoss === true)
  if (page.level !== 'critical' && !isAboutServers) return ''
  // Do not say that no client is affected while a critical alert of the cluster is open. Such an alert can hold for
  // longer than the status shows its fault, as between two stalls.
  const isHarmless = page.unaffected !== '' && !unplanned(open).some(isCriticalForCluster)
  return isHarmless ? page.unaffected : page.affected
}

/**
 * The cluster's next steps, followed by the advice of the open alerts about servers. The steps come first, because
 * their order protects records. The advice of older alerts is included, because it may be a caution against a step.
 */
function stepsOf({ open, page }: Content): string {
  const ofServers = worstFirst(open).filter((alert) => !isOfGroup(alert))
  const steps = distinct([page.todo, ...ofServers.map(({ words }) => words().advice)])
  return steps || (open.length > 0 && ofServers.length === 0 ? '' : page.advice)
}

function todoOf(content: Content, room: Room): string {
  const { known } = content
  const steps = stepsOf(content)
  const isKnown = steps !== '' && steps === known?.steps
  const ofCluster =
    isKnown && known.stepsAt !== undefined ? `The steps of ${clockText(known.stepsAt)} still apply.` : steps
  const groups = describedOf(content, room).filter(isOfGroup)
  return distinct([ofCluster, ...groups.map(({ words }) => words().advice)])
}

function linksOf(content: Content, room: Room, todo: string): readonly string[] {
  const { open, resolved, page, statusUrl } = content
  const described = describedOf(content, room)
  const alerts = [...described, ...open, ...resolved]
  const groups = groupLinks(alerts, statusUrl, room)
  const incident = linkedIncident(content)
  const isOver = open.length === 0 && page.level === 'ok'
  const isOnlyAboutGroups = page.todo === '' && page.level !== 'critical' && alerts.every(isOfGroup)
  const hasBetterLink = (isOver && incident !== undefined) || (isOnlyAboutGroups && groups.length > 0)
  return [
    ...(hasBetterLink ? [] : line(todo === '' ? 'Status page' : 'Current steps', statusUrl)),
    ...groups,
    ...line(open.length > 0 || isOver ? 'This incident' : 'Incident of the resolved alerts', incident),
    ...line('Runbook', described[0]?.words().annotations.runbook_url),
  ]
}

function groupLinks(alerts: readonly OutgoingAlert[], statusUrl: string | undefined, room: Room): readonly string[] {
  const all = [...new Set(alerts.flatMap(({ words }) => words().annotations.group_url ?? []))]
  const shown = all.filter(({ length }) => length <= maxPart / 2).slice(0, room.alerts)
  return [
    ...line(shown.length === 1 ? 'This group' : 'These groups', shown.join(' ')),
    ...(shown.length < all.length ? line('All groups', statusUrl && `${statusUrl}/groups`) : []),
  ]
}

/**
 * The incident to which the message links. The incident of a fault that holds now is preferred, because an alert about
 * lost records outlasts its incident.
 */
function linkedIncident({ open, resolved }: Content): string | undefined {
  if (open.length === 0) return newestIncident(resolved)
  const current = open.filter(({ holds, rule }) => holds === true && rule.isAboutDataLoss !== true)
  return newestIncident(current) ?? newestIncident(open)
}

/**
 * The URL of the newest incident of these alerts. An incident's id is its start time, so the URLs sort by time. The
 * alerts' own age would mislead, because an older alert can be part of a newer incident.
 */
function newestIncident(alerts: readonly OutgoingAlert[]): string | undefined {
  return alerts
    .flatMap((alert) => incidentOf(alert) ?? [])
    .sort()
    .at(-1)
}

/** The first title, and as many of the following ones as fit. */
function titlesOf(alerts: readonly OutgoingAlert[], room: Room): string {
  const ids = alerts.filter(isBrokerDown).map(brokerOf)
  const down = `${brokers(ids.sort((a, b) => a - b))} down`
  const all = [...new Set(worstFirst(alerts).map((alert) => (isBrokerDown(alert) ? down : alert.name)))]
  let length = 0
  const shown = all.filter((title, i) => (length += title.length + 2) <= room.titles || i === 0)
  return shown.length < all.length ? fullList([...shown, `${all.length - shown.length} more`]) : shown.join(', ')
}

/** The cluster's critical alerts, then those of groups, then the warnings. An urgent alert leads its kind. */
function worstFirst(alerts: readonly OutgoingAlert[]): readonly OutgoingAlert[] {
  const rank = (alert: OutgoingAlert): number =>
    4 * Number(isCritical(alert)) + 2 * Number(alert.rule.isRouted !== true) + Number(alert.rule.isUrgent === true)
  return alerts.toSorted((a, b) => rank(b) - rank(a))
}

/**
 * Leaves out the alerts that maintenance causes. Such an alert may have outlasted its original fault, and have its
 * condition met again during maintenance. The status then says what is wrong.
 */
function unplanned(alerts: readonly OutgoingAlert[]): readonly OutgoingAlert[] {
  return alerts.filter(({ isPlanned }) => !isPlanned)
}

function line(label: string, text = ''): readonly string[] {
  return text === '' ? [] : [`${label}: ${text}`]
}

/** Joins the texts without duplicates, because several alerts can have the same advice. */
function distinct(texts: readonly string[]): string {
  return [...new Set(texts.filter((text) => text !== ''))].join(' ')
}

const clockText = (at: number): string => `${timeOfDay(new Date(at).toISOString())} UTC`
const incidentOf = ({ words }: OutgoingAlert): string | undefined => words().annotations.incident_url
const isOfGroup = ({ labels }: OutgoingAlert): boolean => labels['consumergroup'] !== undefined
const isBrokerDown = ({ labels }: OutgoingAlert): boolean => labels['alertname'] === 'KafkaBrokerDown'
const brokerOf = ({ labels }: OutgoingAlert): number => Number(labels['broker'])
