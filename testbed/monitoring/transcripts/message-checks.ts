/** What must hold for every single message. It needs no clock, so the recordings' messages are checked with it too. */
import type { Labels, Message } from './message.ts'

export interface Finding {
  readonly check: 'first line' | 'twice' | 'done' | 'steps' | 'pager' | 'recovery' | 'resolves' | 'team'
  readonly text: string
  /** Undefined if the fault is that a message is missing. */
  readonly message?: Message
}

const LINK = /https?:\/\/[^\s|>]+/g
const BROKERS = String.raw`brokers? (\d+(?:(?:, | and | or )\d+)*)`
/** Different wordings of one caution. */
const CAUTIONS = [
  /not restart (?:the |any )?running brokers/gi,
  /\bkeep [^.]*\bdisks?\b/gi,
  /\bdo not \w+ (?:an )?unclean\b/gi,
]

/** The ids in "start brokers 1 and 2", if `before` is "start ". */
function brokersAfter(before: string, text: string): readonly string[] {
  return [...text.matchAll(new RegExp(`${before}${BROKERS}`, 'gi'))].flatMap(([, ids = '']) => ids.split(/\D+/))
}

export const brokersToStart = ({ text }: Message): readonly string[] =>
  brokersAfter(String.raw`(?<!not )\bstart `, text)

/** The time of day that the message gives for its steps, such as "02:14" or "02:14:07". */
export const stepsTimeOf = ({ text }: Message): string | undefined => /\b(\d\d:\d\d(?::\d\d)?) UTC/.exec(text)?.[1]

const linksOf = ({ text }: Message): readonly URL[] => (text.match(LINK) ?? []).map((link) => new URL(link))

export function linksToGroup(message: Message, group: string): boolean {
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

function* firstLineFaults({ firstLine, firing }: Message, cluster: string): Iterable<string> {
  if (!firstLine.includes(cluster)) yield 'it does not name the cluster'
  if (firing.length > 0 && !firing.some((labels) => describes(firstLine, labels)))
    yield `it gives the subject and extent of no firing alert: "${firstLine}"`
}

function* repetitions({ text }: Message): Iterable<string> {
  const prose = text.replaceAll(/<http[^>]*>/g, '').replaceAll(LINK, '')
  const sentences = prose
    .split(/(?<=\.)\s+|\n/)
    .map((sentence) => sentence.replace(/^(?:\S+: |To do.*?: )+/, '').trim())
    .filter((sentence) => sentence.endsWith('.'))
  const repeated = new Set(sentences.filter((sentence, index) => sentences.indexOf(sentence) < index))
  for (const sentence of repeated) yield `"${sentence}"`
  for (const caution of CAUTIONS) {
    const wordings = [...new Set(sentences)].flatMap((sentence) => sentence.match(caution) ?? [])
    if (wordings.length > 1) yield `one caution as "${wordings.join('" and "')}"`
  }
}

function* contradictions(message: Message): Iterable<string> {
  const { text, firing, resolved } = message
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
  const forbidden = brokersAfter('not restart ', text)
  for (const broker of brokersAfter(String.raw`(?<!not )\brestart `, text))
    if (forbidden.includes(broker)) yield `it orders and forbids a restart of broker ${broker}`
}

function* stepFaults(message: Message): Iterable<string> {
  if (!message.text.includes('To do') && brokersToStart(message).length === 0) return
  if (stepsTimeOf(message) === undefined) yield 'they do not say when they were true'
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
  const found = (check: Finding['check'], texts: Iterable<string>) =>
    [...texts].map((text) => ({ check, text, message }))
  return [
    ...found('first line', firstLineFaults(message, cluster)),
    ...found('twice', repetitions(message)),
    ...found('done', contradictions(message)),
    ...found('steps', stepFaults(message)),
    ...found('team', groupLinkFaults(message)),
  ]
}
