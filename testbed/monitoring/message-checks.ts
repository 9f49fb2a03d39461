/** What must hold for the messages themselves. It needs no facts, so the recordings' messages are checked with it too. */
import { nameOf } from './alerts.ts'
import { DIRECT, isShown, linksOf, proseOf, type Labels, type Message } from './message.ts'

export interface Finding {
  readonly check:
    | 'first line'
    | 'link'
    | 'done'
    | 'steps'
    | 'news'
    | 'untrue'
    | 'pager'
    | 'recovery'
    | 'resolves'
    | 'team'
    | 'unannounced'
  readonly text: string
  /** Undefined if the fault is that a message is missing. */
  readonly message?: Message
}

const BROKERS = String.raw`brokers? (\d+(?:(?:, | and | or )\d+)*)`

/** The label of the steps, and all that follows it. */
export const STEPS = /\b(?:To do|New next step)\b.*/s

/** The ids in "start brokers 1 and 2", if `before` is "start ". */
function brokersAfter(before: string, text: string): readonly string[] {
  return [...text.matchAll(new RegExp(`${before}${BROKERS}`, 'gi'))].flatMap(([, ids = '']) => ids.split(/\D+/))
}

const brokersToStart = ({ text }: Message): readonly string[] => brokersAfter(String.raw`(?<!not )\bstart `, text)

/** The time of day in "As of 2026-12-31 02:14:07 UTC" or "as of 02:14:07 UTC". */
export const statedTimeIn = (text: string): string | undefined =>
  /\bas of (?:[\d-]+ )?(\d\d:\d\d:\d\d) UTC/i.exec(text)?.[1]

function linksToGroup(message: Message, group: string): boolean {
  return linksOf(message).some(
    ({ pathname, searchParams }) => pathname.endsWith('/groups') && searchParams.get('group') === group,
  )
}

/** Whether the line names the alert's subject and its extent. */
function describes(line: string, { alertname = '', consumergroup, topic, broker }: Labels): boolean {
  const hasFigure = /\d|\b(?:one|all|none|only|no controller)\b/i.test(line)
  const name = consumergroup ?? topic
  if (name !== undefined) return line.includes(name) && hasFigure
  if (line.includes('No broker answers')) return true
  if (broker !== undefined) return brokersAfter('', line).includes(broker)
  if (alertname.includes('Partition')) return /\d partitions?\b|\bpartition \S+-\d/i.test(line)
  if (alertname.includes('Quorum')) return /quorum|ZooKeeper|controller/i.test(line) && hasFigure
  return hasFigure
}

/**
 * Whether a message reports no fault. Alertmanager also sends one for a group whose alerts are only still firing after
 * their faults have ended.
 */
const isRecovering = ({ receiver, text, firing }: Message): boolean =>
  receiver !== DIRECT && (text.match(/(?<!\[resolved\].*)No longer seen/g) ?? []).length >= firing.length

/**
 * Every message names the cluster. A firing message from Alertmanager begins with an alert's subject and extent. A direct
 * message begins with what changed, which only `checkNews` knows.
 */
function* firstLineFaults(message: Message, cluster: string): Iterable<string> {
  const { receiver, firstLine, text, firing } = message
  const [title = ''] = text.split('\n')
  if (!firstLine.includes(cluster) || !title.includes(cluster)) yield 'it does not name the cluster'
  if (
    receiver !== DIRECT &&
    firing.length > 0 &&
    !isRecovering(message) &&
    !firing.some((labels) => describes(firstLine, labels))
  )
    yield `it gives the subject and extent of no firing alert: "${firstLine}"`
}

function* contradictions(message: Message): Iterable<string> {
  const { receiver, text, firing } = message
  // From Alertmanager, an alert's steps can be older than another alert's resolution. They give their time.
  const resolved = receiver === DIRECT ? message.resolved : []
  const down = (alerts: readonly Labels[]) =>
    alerts.flatMap(({ alertname, broker }) => (alertname === 'KafkaBrokerDown' ? [broker] : []))
  for (const broker of new Set(brokersToStart(message)))
    if (down(resolved).includes(broker) && !down(firing).includes(broker))
      yield `it says to start broker ${broker}, whose alert it resolves`
  const hasLostQuorum = (alerts: readonly Labels[]) => alerts.some(({ alertname }) => alertname === 'KafkaQuorumLost')
  if (
    hasLostQuorum(resolved) &&
    !hasLostQuorum(firing) &&
    /without a quorum|start (?:ZooKeeper|controller).{1,100} first/i.test(text)
  )
    yield 'it says to restore the quorum, whose alert it resolves'
  if (/no partition is unavailable/i.test(text) && /accepts? no writes|ha(?:s|ve) no leader/.test(text))
    yield 'it says that no partition is unavailable, and names one that is'
  const forbidden = brokersAfter('not restart ', text)
  for (const broker of brokersAfter(String.raw`(?<!not )\brestart `, text))
    if (forbidden.includes(broker)) yield `it orders and forbids a restart of broker ${broker}`
}

/** Steps become outdated, so they must give their time and a link to the current ones. */
function* stepFaults(message: Message): Iterable<string> {
  if (!STEPS.test(message.text) && brokersToStart(message).length === 0) return
  if (statedTimeIn(message.text) === undefined) yield 'they do not say when they were true'
  // A runbook is static, and an incident's report is about the past.
  const isLive = ({ pathname }: URL): boolean => pathname === '/' || pathname.endsWith('/groups')
  if (!linksOf(message).some(isLive)) yield 'no link leads to the current ones'
}

function* groupLinkFaults(message: Message): Iterable<string> {
  const groups = message.firing.map(({ consumergroup }) => consumergroup)
  if (groups.length > 0 && groups.every((group) => group !== undefined && !linksToGroup(message, group)))
    yield `no link leads to the page of ${groups.join(' or ')}`
}

export function checkMessage(message: Message, cluster: string): readonly Finding[] {
  if (!isShown(message)) return []
  const found = (check: Finding['check'], texts: Iterable<string>) =>
    [...texts].map((text) => ({ check, text, message }))
  return [
    ...found('first line', firstLineFaults(message, cluster)),
    ...found('link', linksOf(message).length === 0 ? ['it has no link'] : []),
    ...found('done', contradictions(message)),
    ...found('steps', stepFaults(message)),
    ...found('team', groupLinkFaults(message)),
  ]
}

/** Takes out times and figures, but keeps the ids of servers: another broker is news. */
function withoutFigures(text: string): string {
  const serversOrFigure =
    /((?:broker|controller)s? \d+(?:(?:, | and | or )\d+)*)|\d+(?:[,:.-]\d+)*(?: (?:s|min|h)\b)?/gi
  return text.replaceAll(serversOrFigure, (_, servers?: string) => servers ?? '#')
}

/** The first sentence of a message, without the cluster's name and the level that precede it. */
const firstSentenceOf = ({ firstLine }: Message): string =>
  firstLine.replace(/^\S+: (?:[A-Z]+: )?/, '').split(/(?<=\.) /)[0] ?? ''

function newsFaultOf(message: Message, previous: Message | undefined): string | undefined {
  const known = new Set(previous?.firing.map((labels) => nameOf({ labels })))
  const begun = message.firing.filter((labels) => !known.has(nameOf({ labels })))
  const before = previous === undefined ? '' : withoutFigures(proseOf(previous))
  if (withoutFigures(proseOf(message)) === before) return 'it repeats the previous message'
  const first = firstSentenceOf(message)
  if (previous !== undefined && withoutFigures(first) === withoutFigures(firstSentenceOf(previous)))
    return `it begins like the previous message: "${first}"`
  const hasOnlyBegun = begun.length > 0 && message.resolved.length === 0 && !STEPS.test(first)
  if (hasOnlyBegun && !begun.some((labels) => describes(message.firstLine, labels)))
    return `its first line does not describe ${begun.map((labels) => nameOf({ labels })).join(' or ')}`
  if (!hasOnlyBegun && before.includes(withoutFigures(first))) return `it begins with what was known: "${first}"`
  return undefined
}

/** The direct webhook's messages, in order. Each must have news, and begin with it. */
export function checkNews(messages: readonly Message[]): readonly Finding[] {
  return messages.flatMap((message, index): readonly Finding[] => {
    const text = newsFaultOf(message, messages[index - 1])
    return text === undefined ? [] : [{ check: 'news', text, message }]
  })
}
