/**
 * The text of a webhook message: what is broken, who is affected, what to do, what has resolved, and the links. To fit,
 * it drops whole sentences about lesser problems. It never cuts a step or a link.
 */
import { brokers, capitalize, durationText, fullList, timeOfDay, truncate } from '../model/text.ts'
import type { OutgoingAlert, StatusSummary } from './outgoing-alerts.ts'

export interface Content {
  readonly open: readonly OutgoingAlert[]
  readonly resolved: readonly OutgoingAlert[]
  /** The open alerts that the receiver has not heard of. Older ones must not crowd them out. */
  readonly unannounced?: readonly OutgoingAlert[]
  readonly page: StatusSummary
  readonly statusUrl?: string | undefined
  /** The time of the message (Unix ms), if none of the open alerts is new. */
  readonly repeatedAt?: number | undefined
  /** An alert that has kept firing now holds in a new incident. */
  readonly isRelapse?: boolean
}

/** Discord rejects a longer message. The other services allow more. */
const maxLength = 2_000
/** The characters for each part that can be shortened. The first is about a phone's screen. */
const budgets = [450, 200, 0]
const maxPart = 600
const maxGroupLinks = 3

/** `encode` escapes the text for the service, which counts the escaped length. */
export function messageText(content: Content, encode = (text: string): string => text): string {
  for (const budget of budgets) {
    const text = encode(linesOf(content, budget).join('\n'))
    if (text.length <= maxLength) return text
  }
  // A rejected message would tell the operator nothing, and some of the steps without the rest may do harm.
  const withTodo = (todo: string): string =>
    encode(linesOf({ ...content, page: { ...content.page, todo } }, 0).join('\n'))
  const text = withTodo(['Follow the steps on the status page.', ...content.page.cautions].join(' '))
  return text.length <= maxLength
    ? text
    : withTodo('Do not start, stop or change anything before you have read the steps on the status page.')
}

export function isCritical({ labels }: OutgoingAlert): boolean {
  return labels['severity'] === 'critical'
}

/** `group.limits` can make a consumer group's alert critical too, but that must not hide an outage. */
export function isCriticalForCluster(alert: OutgoingAlert): boolean {
  return isCritical(alert) && alert.labels['consumergroup'] === undefined
}

function linesOf(content: Content, budget: number): readonly string[] {
  const { page } = content
  const open = inOrder(withoutImplied(content.open), new Set(content.unannounced))
  const resolved = worstFirst(content.resolved)
  const [worst] = open
  const { kafka_cluster: name, cluster, job } = (worst ?? resolved[0])?.labels ?? {}
  const where = truncate(name ?? cluster ?? job ?? 'Kafka', 80)
  const affectedAfter = (problem: string): readonly string[] =>
    budget === 0 ? [] : line('Affected', withoutRepeats([problem, page.affected])[1])
  const todoLabel = page.at === undefined ? 'To do' : `To do (as of ${timeOfDay(new Date(page.at).toISOString())} UTC)`
  const groups = groupLinks([...open, ...resolved], content.statusUrl, budget)
  if (worst === undefined) {
    const summary = truncate(page.summary, maxPart)
    const [titles, url] = [titlesOf(resolved, budget), newestIncident(resolved)]
    if (page.level === 'ok')
      return [`${where}: RESOLVED (${titles}). ${summary}`, ...groups, ...line('This incident', url)]
    const todo = page.todo || page.advice
    return [
      `${where}: ${page.level.toUpperCase()}: ${summary}`,
      ...(page.level === 'critical' ? affectedAfter(summary) : []),
      ...line(todoLabel, todo),
      `Resolved: ${titles}.`,
      ...line('Current steps', todo && content.statusUrl),
      ...groups,
      ...line('Incident of the resolved alerts', url),
    ]
  }
  const url =
    newestIncident(open.filter(({ holds, rule }) => holds === true && rule.isAboutDataLoss !== true)) ??
    newestIncident(open)
  const isEarlier = (alert: OutgoingAlert): boolean => url !== undefined && (incidentOf(alert) ?? url) !== url
  const listed = (label: string, alerts: readonly OutgoingAlert[]): readonly string[] =>
    alerts.length === 0 ? [] : [`${label}: ${titlesOf(alerts, budget)}.`]
  const isAboutServers =
    page.level === 'critical' ||
    open.some(({ words, rule }) => words().isFixedByNextSteps || rule.isAboutDataLoss === true)
  const lead = leadOf(worst, page)
  const problem = problemText({ ...content, open }, lead, budget)
  const todo = todoText(open, page, budget)
  const isOnlyAboutGroups =
    page.todo === '' && !isAboutServers && open.every((alert) => groupUrlOf(alert) !== undefined)
  return [
    `${where}: ${lead.isCritical ? 'CRITICAL' : 'WARNING'}: ${problem}`,
    ...(isAboutServers ? affectedAfter(problem) : []),
    ...line(todoLabel, todo),
    ...listed(
      'Resolved',
      resolved.filter((alert) => !isEarlier(alert)),
    ),
    ...listed('Resolved in an earlier incident', resolved.filter(isEarlier)),
    ...(isOnlyAboutGroups ? [] : line(todo === '' ? 'Status page' : 'Current steps', content.statusUrl)),
    ...groups,
    ...line('This incident', url),
    ...line('Runbook', lead.runbookUrl),
  ]
}

/** The one problem that gives a message its first sentence, its severity and its runbook. */
interface Lead {
  /** Absent for an outage that no alert reports yet. */
  readonly alert?: OutgoingAlert
  readonly isCritical: boolean
  readonly runbookUrl: string
}

function leadOf(worst: OutgoingAlert, page: StatusSummary): Lead {
  const runbookUrl = worst.words().annotations.runbook_url
  const isOutage = page.level === 'critical' || page.isUnreachable
  if (!isOutage || reportsOutage(worst, page)) return { alert: worst, isCritical: isCritical(worst), runbookUrl }
  // An outage whose own alert is still waiting must not hide behind a warning.
  return {
    isCritical: page.level === 'critical' || isCritical(worst),
    runbookUrl: page.runbook === undefined ? runbookUrl : runbookUrl.replace(/#\w+$/, `#${page.runbook.toLowerCase()}`),
  }
}

function reportsOutage(alert: OutgoingAlert, page: StatusSummary): boolean {
  return isCriticalForCluster(alert) && alert.holds === true && !page.isUnreachable
}

const groupUrlOf = ({ words }: OutgoingAlert): string | undefined => words().annotations.group_url

function groupLinks(
  alerts: readonly OutgoingAlert[],
  statusUrl: string | undefined,
  budget: number,
): readonly string[] {
  const all = [...new Set(alerts.flatMap((alert) => groupUrlOf(alert) ?? []))]
  const shown = within(
    all.filter(({ length }) => length <= maxPart / 2),
    budget,
  ).slice(0, maxGroupLinks)
  return [
    ...line(shown.length === 1 ? 'This group' : 'These groups', shown.join(' ')),
    ...(shown.length < all.length ? line('All groups', statusUrl && `${statusUrl}/groups`) : []),
  ]
}

/** "Records may be lost" adds nothing where they are known to be lost. */
function withoutImplied(open: readonly OutgoingAlert[]): readonly OutgoingAlert[] {
  const truncated = new Set(
    open.flatMap(({ labels }) => (labels['alertname'] === 'KafkaRecordsTruncated' ? [labels['topic']] : [])),
  )
  return open.filter(
    ({ labels }) => labels['alertname'] !== 'KafkaUncleanLeaderElection' || !truncated.has(labels['topic']),
  )
}

function line(label: string, text = ''): readonly string[] {
  return text === '' ? [] : [`${label}: ${text}`]
}

function problemText({ open: firing, page, repeatedAt, isRelapse }: Content, lead: Lead, budget: number): string {
  // An alert can outlast its fault and hold again during maintenance. The status then says what is wrong.
  const open = firing.filter(({ isPlanned }) => !isPlanned)
  if (open.length === 0) return truncate(page.summary, maxPart)
  const silent = page.isUnreachable ? [] : downBrokersText(open, page)
  const unknown = open.filter(({ holds }) => holds === undefined)
  const unchecked =
    unknown.length === 0 || page.isUnreachable
      ? []
      : [`Seen earlier, and cannot be checked now: ${titlesOf(unknown, budget)}.`]
  const textsOf = (alert: OutgoingAlert): readonly string[] => {
    if (alert.holds === undefined) return unchecked
    return isBrokerDown(alert) ? silent : alert.words().texts
  }
  const ofLead = lead.alert === undefined ? page.outage : textsOf(lead.alert)
  const outage = open.some((alert) => reportsOutage(alert, page)) ? [] : page.outage
  const headline = within(distinct(ofLead), budget)
  const others = distinct([...ofLead, ...outage, ...open.flatMap(({ words }) => words().texts)]).slice(headline.length)
  const shown = budget === 0 && headline.length > 0 ? [] : within(others, budget - headline.join(' ').length)
  const more = shown.length < others.length ? ['The status page lists more.'] : []
  // Figures come last, because the status and other alerts may have the same text without them.
  const withExtent = (text: string): string =>
    open.find(({ words }) => words().texts[0] === text)?.words().withExtent ?? text
  const sentences = withoutRepeats([...headline, ...silent, ...shown, ...unchecked, ...more].map(withExtent))
  const text = sentences.join(' ') || `${capitalize(titlesOf(open, budget))}.`
  if (repeatedAt === undefined) return text
  if (isRelapse === true) return `${text} The problem has returned.`
  const seconds = Math.round((repeatedAt - Math.min(...open.map(({ startsAt }) => startsAt))) / 1_000)
  // An alert outlasts a short recovery, so its age is not the duration of the problem.
  return seconds > 0 ? `${text} The first alert fired ${durationText(seconds)} ago.` : text
}

/** Several brokers share a sentence. A single one has its alert's, which says why it is down. */
function downBrokersText(open: readonly OutgoingAlert[], page: StatusSummary): readonly string[] {
  const alerts = open.filter((alert) => isBrokerDown(alert) && alert.holds === true)
  const down = [...new Set([...page.downBrokers, ...alerts.map(brokerOf)])].sort((a, b) => a - b)
  if (down.length === 0) return []
  const names = capitalize(brokers(down))
  return [down.length > 1 ? `${names} do not answer.` : (alerts[0]?.words().problem ?? `${names} does not answer.`)]
}

/** The cluster's next steps come first, because their order protects records. */
function todoText(open: readonly OutgoingAlert[], page: StatusSummary, budget: number): string {
  const all = [page.todo, ...open.map(({ words }) => words().advice)].filter((advice) => advice !== '')
  return within(withoutRepeats(all), 2 * budget).join(' ') || page.advice
}

/** Several alerts can name the same cause. */
function distinct(texts: readonly string[]): readonly string[] {
  return [...new Set(texts.filter((text) => text !== '').map((text) => truncate(text, maxPart)))]
}

/** Drops the sentences that an earlier text has, as when two groups wait for the same partition. */
function withoutRepeats(texts: readonly string[]): readonly string[] {
  const said = new Set<string>()
  return texts.flatMap((text) => {
    const sentences = text.split(/(?<=\.) /).filter((sentence) => !said.has(sentence))
    for (const sentence of sentences) said.add(sentence)
    return sentences.join(' ') || []
  })
}

/** The first text, and as many of the following ones as fit. */
function within(texts: readonly string[], budget: number): readonly string[] {
  let length = 0
  return texts.filter((text, i) => (length += text.length + 1) <= budget || i === 0)
}

const isBrokerDown = ({ labels }: OutgoingAlert): boolean => labels['alertname'] === 'KafkaBrokerDown'
const brokerOf = ({ labels }: OutgoingAlert): number => Number(labels['broker'])

function titlesOf(alerts: readonly OutgoingAlert[], budget: number): string {
  const down = alerts.filter(isBrokerDown)
  const ids = down.map(brokerOf).sort((a, b) => a - b)
  const all = [...new Set(alerts.map((alert) => (down.includes(alert) ? `${brokers(ids)} down` : alert.name)))]
  const shown = within(all, budget / 2)
  return shown.length < all.length ? fullList([...shown, `${all.length - shown.length} more`]) : shown.join(', ')
}

function incidentOf({ words }: OutgoingAlert): string | undefined {
  return words().annotations.incident_url
}

/** An incident's id is its start, so the URLs sort by time. An older alert can be part of a newer incident. */
function newestIncident(alerts: readonly OutgoingAlert[]): string | undefined {
  return alerts
    .flatMap((alert) => incidentOf(alert) ?? [])
    .sort()
    .at(-1)
}

/** The worst alert, then the new ones, then the rest. */
function inOrder(alerts: readonly OutgoingAlert[], unannounced: ReadonlySet<OutgoingAlert>): readonly OutgoingAlert[] {
  const sorted = worstFirst(alerts)
  const others = sorted.slice(1).sort((a, b) => Number(unannounced.has(b)) - Number(unannounced.has(a)))
  return [...sorted.slice(0, 1), ...others]
}

/** Sorts maintenance last, critical alerts before warnings, and within a severity, confirmed conditions before unknown ones. */
function worstFirst(alerts: readonly OutgoingAlert[]): readonly OutgoingAlert[] {
  const rank = (alert: OutgoingAlert): number =>
    8 * Number(!alert.isPlanned) +
    4 * Number(isCritical(alert)) +
    2 * Number(alert.holds === true) +
    Number(isCriticalForCluster(alert))
  return alerts.toSorted((a, b) => rank(b) - rank(a))
}
