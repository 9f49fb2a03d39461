/**
 * The text of a webhook message: what is broken, who is affected, what to do, what has resolved, and the links. To fit,
 * it drops whole sentences about lesser problems. It never cuts a step or a link.
 */
import { brokers, capitalize, durationText, fullList, truncate } from '../model/text.ts'
import type { OutgoingAlert, StatusSummary } from './outgoing-alerts.ts'

export interface Content {
  readonly open: readonly OutgoingAlert[]
  readonly resolved: readonly OutgoingAlert[]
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
  const [open, resolved] = [worstFirst(withoutImplied(content.open)), worstFirst(content.resolved)]
  const [worst] = open
  const { kafka_cluster: name, cluster, job } = (worst ?? resolved[0])?.labels ?? {}
  const where = truncate(name ?? cluster ?? job ?? 'Kafka', 80)
  const affected = budget === 0 ? [] : line('Affected', page.affected)
  if (worst === undefined) {
    const summary = truncate(page.summary, maxPart)
    const [titles, url] = [titlesOf(resolved, budget), newestIncident(resolved)]
    if (page.level === 'ok') return [`${where}: RESOLVED (${titles}). ${summary}`, ...line('This incident', url)]
    return [
      `${where}: ${page.level.toUpperCase()}: ${summary}`,
      ...(page.level === 'critical' ? affected : []),
      ...line('To do', page.todo || page.advice),
      `Resolved: ${titles}.`,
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
  return [
    `${where}: ${isCritical(worst) || page.level === 'critical' ? 'CRITICAL' : 'WARNING'}: ${problemText({ ...content, open }, budget)}`,
    ...(isAboutServers ? affected : []),
    ...line('To do', todoText(open, page, budget)),
    ...listed(
      'Resolved',
      resolved.filter((alert) => !isEarlier(alert)),
    ),
    ...listed('Resolved in an earlier incident', resolved.filter(isEarlier)),
    // An incident has no report in its first seconds, and a filling disk is no incident.
    ...(url === undefined && isAboutServers ? line('Status page', content.statusUrl) : line('This incident', url)),
    ...line('Runbook', worst.words().annotations.runbook_url),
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

function problemText({ open: firing, page, repeatedAt, isRelapse }: Content, budget: number): string {
  // An alert can outlast its fault and hold again during maintenance. The status then says what is wrong.
  const open = firing.filter(({ isPlanned }) => !isPlanned)
  if (open.length === 0) return truncate(page.summary, maxPart)
  // An outage whose own alert is still waiting must not hide behind a warning.
  const isUnderstated = !open.some((alert) => isCriticalForCluster(alert) && alert.holds === true) || page.isUnreachable
  const texts = [...(isUnderstated ? page.outage : []), ...open.flatMap(({ words }) => words().texts)]
  const all = distinct(texts)
  const shown = within(all, budget)
  const alerted = open.filter((alert) => isBrokerDown(alert) && alert.holds === true).map(brokerOf)
  const down = page.isUnreachable ? [] : [...new Set([...page.downBrokers, ...alerted])].sort((a, b) => a - b)
  const unknown = open.filter(({ holds }) => holds === undefined)
  const silent =
    down.length === 0 ? [] : [`${capitalize(brokers(down))} ${down.length === 1 ? 'does' : 'do'} not answer.`]
  const sentences = [
    ...silent,
    ...shown,
    ...(unknown.length === 0 || page.isUnreachable
      ? []
      : [`Seen earlier, and cannot be checked now: ${titlesOf(unknown, budget)}.`]),
    ...(shown.length < all.length ? ['The status page lists more.'] : []),
  ]
  const text = sentences.join(' ') || `${capitalize(titlesOf(open, budget))}.`
  if (repeatedAt === undefined) return text
  if (isRelapse === true) return `${text} The problem has returned.`
  const seconds = Math.round((repeatedAt - Math.min(...open.map(({ startsAt }) => startsAt))) / 1_000)
  // An alert outlasts a short recovery, so its age is not the duration of the problem.
  return seconds > 0 ? `${text} The first alert fired ${durationText(seconds)} ago.` : text
}

/** The cluster's next steps come first, because their order protects records. */
function todoText(open: readonly OutgoingAlert[], page: StatusSummary, budget: number): string {
  const all = [page.todo, ...open.map(({ words }) => words().advice)].filter((advice) => advice !== '')
  return within([...new Set(all)], 2 * budget).join(' ') || page.advice
}

/** Several alerts can name the same cause. */
function distinct(texts: readonly string[]): readonly string[] {
  return [...new Set(texts.filter((text) => text !== '').map((text) => truncate(text, maxPart)))]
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

/** Sorts critical alerts before warnings, and within a severity, confirmed conditions before unknown ones. */
function worstFirst(alerts: readonly OutgoingAlert[]): readonly OutgoingAlert[] {
  const rank = (alert: OutgoingAlert): number =>
    4 * Number(isCritical(alert)) + 2 * Number(alert.holds === true) + Number(isCriticalForCluster(alert))
  return alerts.toSorted((a, b) => rank(b) - rank(a))
}
