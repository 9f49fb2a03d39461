/** Builds the text of a failover: its title, and whether ZooKeeper or Kafka failed over first. */
import type { ProcessOutage } from './process-outages.ts'
import { hostOf, type ProcessResolver } from './processes.ts'
import { exitLinesOf, type ExplainedOutage } from './causes.ts'
import { describeExitCause } from './error-text.ts'
import { recordedExitCause } from './exporter.ts'
import type { OutageGroup } from './groups.ts'
import type { How, LoggedFailover, ProcessFailure, Order, FailoverPhase, PhaseName } from './types.ts'
import { fullList } from '../../../model/text/text.ts'
import { duration, named } from '../wording.ts'
import { exitCauseIn, isFailedStart, startupCauses } from '../../../engine/subjects/brokers/exit-causes.ts'
import { messageOf } from '../../../engine/subjects/brokers/exit-quotes.ts'
import type { TimedEvent, ParsedLogs } from '../parsed-logs.ts'
import { clockSkewMs, openEnd, sameEventMs } from './timing.ts'
import { between } from './by-time.ts'

export function howOf({ outages }: OutageGroup): How {
  const causes = outages.filter(({ process }) => process.role !== 'client').map(({ cause }) => cause.how)
  const order: readonly How[] = ['stop', 'crash', 'frozen', 'cut', 'silent', 'ended', 'unknown']
  return order.find((how) => causes.includes(how)) ?? outages[0]?.cause.how ?? 'unknown'
}

export function scopeOf({ outages }: OutageGroup): LoggedFailover['scope'] {
  const roles = new Set(outages.map(({ process }) => process.role))
  if (roles.has('node') || (roles.has('broker') && roles.has('zookeeper'))) return 'node'
  if (roles.has('broker')) return 'broker'
  return roles.has('zookeeper') ? 'zookeeper' : 'client'
}

const causeTitles: Readonly<Record<How, (many: boolean) => string>> = {
  stop: (many) => `${were(many)} stopped cleanly`,
  crash: () => 'crashed (unclean shutdown)',
  ended: () => 'exited (stopped or killed: ZooKeeper logs neither)',
  frozen: (many) => `${were(many)} paused`,
  cut: (many) => `${were(many)} cut off from the network but kept running`,
  silent: () => 'became unreachable',
  unknown: (many) => `${were(many)} lost (cause unknown)`,
}

const were = (many: boolean): string => (many ? 'were' : 'was')

/** A process may log the cause of its exit up to this long before it exits. */
const exitCauseWindowMs = 60_000

/**
 * Describes the exit cause, as in `exited: disk full (/data)`. Undefined if there is no more to say than `how`
 * does.
 */
export function exitTextOf(outage: ExplainedOutage, logs: ParsedLogs, processes: ProcessResolver): string | undefined {
  const { cause, downtime } = outage
  const fatalErrors = exitLinesOf(outage, 'fatal').map(({ event }) => event)
  const first = cause.how === 'crash' ? fatalTextOf(outage, fatalErrors, logs, processes) : cause.detail
  // After a stop, take a fatal error as a failed start, because a start with an invalid configuration may log nothing
  // but the error.
  const failedStart = downtime?.failedStart ?? (cause.how === 'stop' ? fatalErrors.at(-1) : undefined)
  const later = failedStart && fatalTextOf(outage, [failedStart], logs, processes)
  if (later === undefined || later === first) return first
  const verb = cause.how === 'stop' ? 'stopped cleanly' : cause.how === 'crash' ? 'crashed' : 'went down'
  return `${first ?? verb}, then ${later}`
}

function fatalTextOf(
  outage: ProcessOutage,
  fatalErrors: readonly TimedEvent[],
  { events }: ParsedLogs,
  processes: ProcessResolver,
): string | undefined {
  const { process, from, ownLog } = outage
  const last = fatalErrors.at(-1)
  const known = outage.exporterOutage && recordedExitCause(outage.exporterOutage)
  const isOfLaterStart = startupCauses.some((cause) => cause === outage.exporterOutage?.record['reason'])
  if (last === undefined) return known && `${isOfLaterStart ? 'went down, then failed to start' : 'exited'}: ${known}`
  const isFromProcess = (event: TimedEvent): boolean =>
    (event.component === 'zookeeper') === (process.role === 'zookeeper') &&
    (process.id === undefined ? event.file === process.name : processes.writerOf(event) === process.id)
  const lines = between(events, from - exitCauseWindowMs, last.at).filter(isFromProcess)
  const exit = exitCauseIn(lines)
  const hasName = exit !== undefined && exit.cause !== 'start_failed' && exit.cause !== 'fatal_error'
  if (process.role === 'zookeeper' && exit?.cause === 'start_failed')
    return `failed to start: ${messageOf(fatalErrors[0] ?? last)}`
  const explained = fatalErrors.find(({ fields }) => fields.reason !== undefined)
  const message = explained && messageOf(explained)
  const isDisk = fatalErrors.some(({ event }) => event === 'kafka_logdirs_all_failed')
  // A `start_failed` line counts as an explanation only with its exception. Without the stack trace, it says no more
  // than that the start failed.
  const isExplained = hasName || (exit?.cause === 'start_failed' && message !== undefined)
  const why = isExplained ? describeExitCause(exit, lines) : isDisk ? 'all log directories are offline' : message
  const isStart =
    (exit !== undefined && isFailedStart(exit.cause, exit)) || (ownLog === undefined && last.text.startsWith('# '))
  if (why === undefined) return isStart ? 'failed to start' : 'exited with a fatal error (see its log)'
  return `${isStart ? 'failed to start' : 'exited'}: ${why}`
}

/** The cause of one process failure, as the rest of a sentence that begins with the server's name. */
export function causeTextOf(
  outage: ExplainedOutage,
  describeExit: (outage: ExplainedOutage) => string | undefined,
): Pick<ProcessFailure, 'causeText' | 'detail'> {
  const { how } = outage.cause
  const exit = describeExit(outage)
  const detail = how === 'unknown' && !outage.isConfirmed ? unconfirmedTitle(outage) : exit
  return { causeText: detail ?? causeTitles[how](false), detail }
}

export function titleOf(
  group: OutageGroup,
  nodes: readonly number[],
  alone: readonly number[],
  kraft: boolean,
  describeExit: (outage: ExplainedOutage) => string | undefined,
): string {
  const scope = scopeOf(group)
  const how = howOf(group)
  if (alone.length > 1) return `Nodes ${fullList(alone)} could not reach each other: no side had a majority`
  if (scope === 'client') return sessionTitle(group, how)
  const exits = new Set(group.outages.filter(({ cause }) => cause.how === how).map(describeExit))
  const exitText = exits.size > 0 && !exits.has(undefined) ? [...exits].join('; ') : undefined
  const [first] = group.outages
  if (nodes.length === 0 && (scope !== 'zookeeper' || first?.process.isNamedByFile === true))
    return `An unidentified ${scope === 'zookeeper' ? 'ZooKeeper server' : scope} ${exitText ?? causeTitles[how](false)}`
  const subject = subjectOf(group, scope, nodes, kraft)
  if (how === 'unknown' && first !== undefined && !first.isConfirmed) return `${subject} ${unconfirmedTitle(first)}`
  const isOnlyInOwnLog = group.outages.every(({ observations }) => observations.every(({ isOwn }) => isOwn))
  if (how === 'cut' && isOnlyInOwnLog)
    return `${subject} kept running but could not reach the other nodes (it was cut off, or they were down)`
  return `${subject} ${exitText ?? causeTitles[how](nodes.length > 1)}`
}

/** `Broker 1`, `Nodes 1 and 2 (broker and ZooKeeper server)`. */
function subjectOf(
  { outages }: OutageGroup,
  scope: Exclude<LoggedFailover['scope'], 'client'>,
  nodes: readonly number[],
  kraft: boolean,
): string {
  const ids = nodes.length === 0 ? `at ${outages[0]?.process.name ?? 'an unknown address'}` : fullList(nodes)
  const kind = { broker: 'Broker', zookeeper: 'ZooKeeper server', node: 'Node' }[scope]
  const both = scope === 'node' && !kraft ? ' (broker and ZooKeeper server)' : ''
  return `${kind}${nodes.length > 1 ? 's' : ''} ${ids}${both}`
}

function sessionTitle({ outages: [first] }: OutageGroup, how: How): string {
  const address = first?.observations.flatMap(({ event }) =>
    event.component === 'zookeeper' ? (event.fields.address ?? []) : [],
  )[0]
  const session = `${first?.process.name ?? ''}${address === undefined ? '' : ` of a client at ${hostOf(address)}`}`
  return how === 'stop' ? `Session ${session} was closed by its owner` : `Session ${session} expired (owner unknown)`
}

function unconfirmedTitle({ process, observations, exporterOutage, backAt = openEnd }: ProcessOutage): string {
  const missed = observations.filter(({ kind, at }) => kind === 'unreachable' && at <= backAt)
  const by = [...new Set(missed.flatMap((observation) => observation.by ?? []))]
  if (by.length > 0)
    return `was unreachable from ${named(process.role === 'node' ? 'node' : 'broker', by)} (cause unknown)`
  if (exporterOutage !== undefined) return 'did not respond to the exporter (no other log confirms a loss)'
  const controller = observations.find(({ kind }) => kind === 'offline')?.by
  return `was already down when ${controller === undefined ? 'another broker' : `broker ${controller}`} became the controller`
}

/** Kafka's reaction to a failure is the earliest of these steps. */
const kafkaReactions: ReadonlySet<PhaseName> = new Set([
  'leaders elected',
  'leaderless',
  'removed by the controller',
  'ISR shrunk',
])

/**
 * Decides which system failed over first: ZooKeeper (dropping the server or the session) or Kafka (electing leaders).
 */
export function orderOf(
  scope: LoggedFailover['scope'],
  phases: readonly FailoverPhase[],
  kraft: boolean,
): Order | undefined {
  if (kraft || (scope !== 'node' && scope !== 'broker')) return undefined
  const first = (...names: PhaseName[]): FailoverPhase | undefined =>
    names.map((name) => phases.find((phase) => phase.name === name)).find((phase) => phase !== undefined)
  const inZookeeper =
    scope === 'node'
      ? first('ZooKeeper leader elected', 'noticed by ZooKeeper')
      : first('session closed', 'session expired')
  // Partitions that are offline from the start, because no controller is left, are not a reaction of Kafka. In that
  // case the election of a new controller counts as Kafka's reaction.
  const reaction = phases.find(
    ({ name, afterMs }) => kafkaReactions.has(name) && (name !== 'leaderless' || afterMs > sameEventMs),
  )
  const inKafka = reaction ?? (first('leaderless') && first('controller elected'))
  if (inZookeeper === undefined || inKafka === undefined) return undefined
  const gapMs = inKafka.at - inZookeeper.at
  const what = scope === 'node' ? "ZooKeeper's ensemble continued without this node" : 'ZooKeeper ended the session'
  const files = new Set([...inZookeeper.proof, ...inKafka.proof].map(({ file }) => file))
  const caveat =
    Math.abs(gapMs) < clockSkewMs && files.size > 1
      ? ' (measured across two machines, whose clocks may differ by more)'
      : ''
  return {
    first: gapMs >= 0 ? 'zookeeper' : 'kafka',
    zookeeperAt: inZookeeper.at,
    kafkaAt: inKafka.at,
    text:
      gapMs >= 0
        ? `ZooKeeper reacted first: ${what}, and Kafka reacted ${duration(gapMs)} later${caveat}`
        : `Kafka reacted first, ${duration(gapMs)} before ${what}${caveat}`,
    proof: [...inZookeeper.proof.slice(0, 1), ...inKafka.proof.slice(0, 1)],
  }
}
