/** Formats a night's events, its violations with the surrounding timeline, and the totals of all nights. */
import { eventsOf } from './history.ts'
import { latencyOf, writesUnderLoad } from './judges/false-alarms.ts'
import {
  INCIDENT_STATEMENTS,
  STATEMENTS,
  STORY_STATEMENTS,
  type Finding,
  type Statement,
} from '../../judges/finding.ts'
import type { Judgement } from './judges/judge.ts'
import { describeImpairment, type Setup } from './plan.ts'
import type { Attempt, Event, EventOf, NightRecord } from './record.ts'

const BEFORE_MS = 15_000
const AFTER_MS = 15_000
const MAX_STATUS_LENGTH = 200

export function describeSetup(setup: Setup): string {
  const { kafka, coordination, brokers, topics, watchesQuorum, proxied, hasCanary, impairable, load } = setup
  const racks = brokers.flatMap(({ rack }) => rack ?? []).join('')
  const ofTopics = topics.map(({ name, assignment, minIsr, allowsUncleanElection }) => {
    const minIsrText = minIsr === undefined ? '' : ` min ISR ${minIsr}`
    return `${name} ${assignment.map((replicas) => replicas.join(':')).join(',')}${minIsrText}${allowsUncleanElection ? ' unclean' : ''}`
  })
  return [
    `Kafka ${kafka}, ${coordination}${watchesQuorum ? '' : ' (not watched)'}`,
    `${brokers.length} brokers with min ISR ${brokers.map(({ minIsr }) => minIsr).join(',')}`,
    ...(racks === '' ? [] : [`racks ${racks}`]),
    ...(proxied === undefined ? [] : [`a proxy in front of broker ${proxied}`]),
    ...(hasCanary === true ? ['with the canary'] : []),
    ...(impairable === undefined ? [] : [`${impairable.requestThreads} request threads`]),
    ...(load === undefined ? [] : [`${load.workloads.join(' + ')} for ${load.minutes} min`]),
    ...ofTopics,
  ].join('; ')
}

/** One line of text for an event. Undefined for events that are too frequent or too long to print. */
export function describeEvent(event: Event): string | undefined {
  switch (event.kind) {
    case 'episode':
      return `== ${event.name}`
    case 'act':
      return `${event.verb} ${event.process} (${event.cause})`
    case 'impairment':
      return `${event.isActive ? 'impair' : 'repair'}: ${describeImpairment(event.impairment)} (${event.cause})`
    case 'exporter':
      return event.verb === 'up' ? 'the exporter responds' : `${event.verb} the exporter`
    case 'incidents':
      return `incidents: ${event.incidents.map(({ id, kind, title }) => `${id} ${kind}, ${title}`).join('; ') || 'none'}`
    case 'operation':
      return `operation: ${Object.values(event.operation).join(' ')}`
    case 'restart':
      return `broker ${event.broker} is in sync again`
    case 'leftover':
      return `the ${event.leftover} is ${event.isNamed ? 'named' : 'not named'}`
    case 'leaders':
      return `the metadata is led by ${event.processes.join(' and ') || 'no server'}`
    case 'proxy':
      return `the proxy is ${event.isUp ? 'up' : 'down'}`
    case 'min-isr':
      return `min ISR of ${event.scope} ${event.name} is ${event.value}`
    case 'question':
      return `may-stop ${event.query}${event.purpose === 'recheck' ? ' (again)' : ''}: ${event.text}`
    case 'allowed-stop':
      return `watched the clients after the stop of ${event.processes.join(', ')}`
    case 'election':
      return `forced election of broker ${event.elected} for ${event.partition}; stated loss ${JSON.stringify(event.stated)}`
    case 'recovery':
      return `recovery: ${event.outcome}`
    case 'read':
      return `read ${event.numbers.length} records from the beginning`
    case 'alert':
      return `${event.receiver}: ${event.status} ${event.labels['alertname'] ?? ''} ${event.labels['broker'] ?? ''}`
    case 'stall':
      return `the machine stalled for ${event.ms} ms`
    case 'note':
      return event.text
    case 'status':
      return describeStatus(event)
    case 'view':
      return describeView(event)
    case 'message':
    case 'scrape':
    case 'snapshot':
    case 'serving':
    case 'critical':
    case 'appended':
    case 'signals':
    case 'progress':
      return undefined
  }
}

function describeStatus({ level, text, steps }: EventOf<'status'>): string {
  const next = steps.map(({ action, kind, targets, reason }) => `${action} ${kind} ${targets.join(',')} (${reason})`)
  return `status ${level} [${next.join('; ')}] ${text.slice(0, MAX_STATUS_LENGTH)}`
}

function describeView({ brokers, partitions }: EventOf<'view'>): string {
  const degraded = Object.entries(partitions)
    .filter(([, { leader, isr, replicas }]) => leader < 0 || isr.length < replicas.length)
    .map(([name, { leader, isr }]) => `${name} leader ${leader} ISR ${isr.join(',')}`)
  return `Kafka lists brokers ${brokers.join(',')}; ${degraded.join('; ') || 'all in sync'}`
}

/**
 * One timeline line each time a partition's writes, or the group's commits, start failing, fail with a different error,
 * or work again.
 */
function changesOf(attempts: readonly Attempt[]): { at: number; text: string }[] {
  const errors = new Map<string, string | undefined>()
  return attempts.flatMap(({ stream, error, doneAt, isBurst }) => {
    if (isBurst === true || errors.get(stream) === error) return []
    errors.set(stream, error)
    return [{ at: doneAt, text: `client: ${stream} ${error ?? 'works again'}` }]
  })
}

/** Times are relative to `zero`. A status is printed only if its level or its steps have changed. */
export function timeline(record: NightRecord, zero: number, from: number, until: number): string[] {
  let lastSteps = ''
  const events = record.events.flatMap((event) => {
    const text = describeEvent(event)
    if (event.kind === 'status') {
      const steps = JSON.stringify([event.level, event.steps.map(({ action, targets }) => [action, targets])])
      if (steps === lastSteps) return []
      lastSteps = steps
    }
    return text === undefined ? [] : [{ at: event.at, text }]
  })
  return [...events, ...changesOf(record.attempts)]
    .filter(({ at }) => at >= from && at <= until)
    .sort((a, b) => a.at - b.at)
    .map(({ at, text }) => `${((at - zero) / 1_000).toFixed(1).padStart(7)} s  ${text}`)
}

export const clock = (at: number): string => new Date(at).toISOString().slice(11, 21)

export function reportNight(record: NightRecord, judgement: Judgement, isQuiet = false): string[] {
  const { seed, setup } = record.plan
  const { result, findings, allowed, refused, needless } = judgement
  let shownUntil = 0
  const describe = ({ outcome, statement, kind = statement, at, text }: Finding): string[] => {
    const line = `  ${outcome === 'violated' ? 'VIOLATION' : outcome}, seed ${seed}, ${clock(at)}, ${kind}: ${text}`
    // One fault often violates several statements at once.
    if (outcome !== 'violated' || isQuiet || at <= shownUntil) return [line]
    shownUntil = at + AFTER_MS
    return [line, ...timeline(record, at, at - BEFORE_MS, shownUntil)]
  }
  return [
    `seed ${seed}: ${result}; ${allowed} stops allowed, ${refused} refused, ${needless.length} of them needlessly`,
    `  ${describeSetup(setup)}`,
    ...(record.failure === undefined ? [] : [`  aborted: ${record.failure}`]),
    ...(setup.load === undefined ? [] : describeLoad(record)),
    ...findings
      .filter(({ outcome, statement }) => outcome !== 'held' || statement === 'alarm under load')
      .flatMap(describe),
    ...needless.map(({ at, query, text }) => `  needless, ${clock(at)}, ${query}: ${text}`),
  ]
}

/** Summarizes the workloads. This shows that they ran, since a night without any alarm has no finding about them. */
function describeLoad(record: NightRecord): string[] {
  const sums = new Map([['polls', eventsOf(record, 'signals').length]])
  for (const { what, count } of eventsOf(record, 'progress')) sums.set(what, (sums.get(what) ?? 0) + count)
  const writes = writesUnderLoad(record)
  const latencies = writes.map(latencyOf).sort((a, b) => a - b)
  const at = (share: number): number => latencies[Math.floor(share * (latencies.length - 1))] ?? 0
  const failed = writes.filter(({ error }) => error !== undefined).length
  return [
    ...[...sums].map(([what, count]) => `  ${what}: ${count}`),
    `  ${writes.length} writes, ${failed} failed; median ${at(0.5)} ms, 99th percentile ${at(0.99)} ms, slowest ${at(1)} ms`,
  ]
}

/** How often each statement held, was violated, or could not be checked. */
export function reportStatements(statements: readonly Statement[], findings: readonly Finding[]): string[] {
  const outcomes = ['held', 'violated', 'undecided'] as const
  const row = (name: string, cells: readonly (string | number)[]): string =>
    `${name.padEnd(16)}${cells.map((cell) => String(cell).padStart(11)).join('')}`
  const counts = (statement: Statement): number[] =>
    outcomes.map(
      (outcome) => findings.filter((finding) => finding.statement === statement && finding.outcome === outcome).length,
    )
  return [row('statement', outcomes), ...statements.map((statement) => row(statement, counts(statement)))]
}

/** One line for each finding about incidents, including those that held, because they carry the figures. */
export function reportIncidents(findings: readonly Finding[]): string[] {
  return findings
    .filter(({ statement }) => [...INCIDENT_STATEMENTS, ...STORY_STATEMENTS].some((other) => other === statement))
    .map(({ outcome, statement, at, text }) => `  ${outcome}, ${clock(at)}, ${statement}: ${text}`)
}

export function reportSums(judgements: readonly Judgement[]): string[] {
  const sum = (count: (judgement: Judgement) => number): number =>
    judgements.reduce((all, night) => all + count(night), 0)
  const nights = (result: Judgement['result']): number => sum((night) => Number(night.result === result))
  const findings = judgements.flatMap((judgement) => judgement.findings)
  return [
    ...reportStatements(STATEMENTS, findings),
    `nights: ${nights('passed')} passed, ${nights('violated')} with violations, ${nights('not played')} not played`,
    `stops: ${sum((night) => night.allowed)} allowed (${sum((night) => night.allowedWhileDegraded)} in a degraded cluster, ` +
      `${sum((night) => night.allowedWhileDown)} of them of servers that were down), ` +
      `${sum((night) => night.refused)} refused (${sum((night) => night.needless.length)} needlessly)`,
  ]
}
