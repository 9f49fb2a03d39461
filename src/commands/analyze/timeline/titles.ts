/** Builds the text of a failover: its title, and whether ZooKeeper or Kafka failed over first. */
import type { Absence } from './absences.ts'
import { hostOf, type Actors } from './actors.ts'
import { exitLinesOf, type ExplainedAbsence } from './causes.ts'
import { describeExitCause, errorTextOf } from './error-text.ts'
import { recordedExitCause } from './exporter.ts'
import type { Group } from './groups.ts'
import type { How, Failover, Loss, Order, Phase, PhaseName } from './types.ts'
import { fullList } from '../../../model/text/text.ts'
import { duration, named } from '../wording.ts'
import { exitCauseIn, isFailedStart, startupCauses } from '../../../engine/subjects/brokers/exit-causes.ts'
import { messageOf } from '../../../engine/subjects/brokers/exit-quotes.ts'
import type { TimedEvent, ParsedLogs } from '../parsed-logs.ts'
import { clockSkewMs, openEnd, sameEventMs } from './timing.ts'
import { between } from './by-time.ts'

export function howOf({ absences }: Group): How {
  const causes = absences.filter(({ actor }) => actor.role !== 'client').map(({ cause }) => cause.how)
  const order: readonly How[] = ['stop', 'crash', 'frozen', 'cut', 'silent', 'ended', 'unknown']
  return order.find((how) => causes.includes(how)) ?? absences[0]?.cause.how ?? 'unknown'
}

export function scopeOf({ absences }: Group): Failover['scope'] {
  const roles = new Set(absences.map(({ actor }) => actor.role))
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
export function exitTextOf(absence: ExplainedAbsence, logs: ParsedLogs, actors: Actors): string | undefined {
  const { cause, downtime } = absence
  const fatalErrors = exitLinesOf(absence, 'fatal').map(({ event }) => event)
  const first = cause.how === 'crash' ? fatalTextOf(absence, fatalErrors, logs, actors) : cause.detail
  // A start that fails on its configuration may log nothing but the error.
  const failedStart = downtime?.failedStart ?? (cause.how === 'stop' ? fatalErrors.at(-1) : undefined)
  const later = failedStart && fatalTextOf(absence, [failedStart], logs, actors)
  if (later === undefined || later === first) return first
  const verb = cause.how === 'stop' ? 'stopped cleanly' : cause.how === 'crash' ? 'crashed' : 'went down'
  return `${first ?? verb}, then ${later}`
}

function fatalTextOf(
  absence: Absence,
  fatalErrors: readonly TimedEvent[],
  { events }: ParsedLogs,
  actors: Actors,
): string | undefined {
  const { actor, from, ownLog } = absence
  const last = fatalErrors.at(-1)
  const known = absence.outage && recordedExitCause(absence.outage)
  const isOfLaterStart = startupCauses.some((cause) => cause === absence.outage?.record['reason'])
  if (last === undefined) return known && `${isOfLaterStart ? 'went down, then failed to start' : 'exited'}: ${known}`
  const isFromActor = (event: TimedEvent): boolean =>
    (event.component === 'zookeeper') === (actor.role === 'zookeeper') &&
    (actor.id === undefined ? event.file === actor.name : actors.writerOf(event) === actor.id)
  const lines = between(events, from - exitCauseWindowMs, last.at).filter(isFromActor)
  const exit = exitCauseIn(lines)
  const hasName = exit !== undefined && exit.cause !== 'start_failed' && exit.cause !== 'fatal_error'
  if (actor.role === 'zookeeper' && exit?.cause === 'start_failed')
    return `failed to start: ${errorTextOf(fatalErrors[0] ?? last)}`
  const explained = fatalErrors.find(({ fields }) => fields.reason !== undefined)
  const message = explained && messageOf(explained)
  const isDisk = fatalErrors.some(({ event }) => event === 'kafka_logdirs_all_failed')
  // Without its stack trace, the line says no more than that the start failed.
  const isExplained = hasName || (exit?.cause === 'start_failed' && message !== undefined)
  const why = isExplained ? describeExitCause(exit, lines) : isDisk ? 'all log directories are offline' : message
  const isStart =
    (exit !== undefined && isFailedStart(exit.cause, exit)) || (ownLog === undefined && last.text.startsWith('# '))
  if (why === undefined) return isStart ? 'failed to start' : 'exited with a fatal error (see its log)'
  return `${isStart ? 'failed to start' : 'exited'}: ${why}`
}

/** The cause of one loss, as the rest of a sentence that begins with the server's name. */
export function causeTextOf(
  absence: ExplainedAbsence,
  describeExit: (absence: ExplainedAbsence) => string | undefined,
): Pick<Loss, 'causeText' | 'detail'> {
  const { how } = absence.cause
  const exit = describeExit(absence)
  const detail = how === 'unknown' && !absence.isConfirmed ? unconfirmedTitle(absence) : exit
  return { causeText: detail ?? causeTitles[how](false), detail }
}

export function titleOf(
  group: Group,
  nodes: readonly number[],
  alone: readonly number[],
  kraft: boolean,
  describeExit: (absence: ExplainedAbsence) => string | undefined,
): string {
  const scope = scopeOf(group)
  const how = howOf(group)
  if (alone.length > 1) return `Nodes ${fullList(alone)} could not reach each other: no side had a majority`
  if (scope === 'client') return sessionTitle(group, how)
  const exits = new Set(group.absences.filter(({ cause }) => cause.how === how).map(describeExit))
  const exitText = exits.size > 0 && !exits.has(undefined) ? [...exits].join('; ') : undefined
  const [first] = group.absences
  if (nodes.length === 0 && (scope !== 'zookeeper' || first?.actor.isNamedByFile === true))
    return `An unidentified ${scope === 'zookeeper' ? 'ZooKeeper server' : scope} ${exitText ?? causeTitles[how](false)}`
  const subject = subjectOf(group, scope, nodes, kraft)
  if (how === 'unknown' && first !== undefined && !first.isConfirmed) return `${subject} ${unconfirmedTitle(first)}`
  const isOnlyInOwnLog = group.absences.every(({ observations }) => observations.every(({ isOwn }) => isOwn))
  if (how === 'cut' && isOnlyInOwnLog)
    return `${subject} kept running but could not reach the other nodes (it was cut off, or they were down)`
  return `${subject} ${exitText ?? causeTitles[how](nodes.length > 1)}`
}

/** `Broker 1`, `Nodes 1 and 2 (broker and ZooKeeper server)`. */
function subjectOf(
  { absences }: Group,
  scope: Exclude<Failover['scope'], 'client'>,
  nodes: readonly number[],
  kraft: boolean,
): string {
  const ids = nodes.length === 0 ? `at ${absences[0]?.actor.name ?? 'an unknown address'}` : fullList(nodes)
  const kind = { broker: 'Broker', zookeeper: 'ZooKeeper server', node: 'Node' }[scope]
  const both = scope === 'node' && !kraft ? ' (broker and ZooKeeper server)' : ''
  return `${kind}${nodes.length > 1 ? 's' : ''} ${ids}${both}`
}

function sessionTitle({ absences: [first] }: Group, how: How): string {
  const address = first?.observations.flatMap(({ event }) =>
    event.component === 'zookeeper' ? (event.fields.address ?? []) : [],
  )[0]
  const session = `${first?.actor.name ?? ''}${address === undefined ? '' : ` of a client at ${hostOf(address)}`}`
  return how === 'stop' ? `Session ${session} was closed by its owner` : `Session ${session} expired (owner unknown)`
}

function unconfirmedTitle({ actor, observations, outage, backAt = openEnd }: Absence): string {
  const missed = observations.filter(({ kind, at }) => kind === 'unreachable' && at <= backAt)
  const by = [...new Set(missed.flatMap((observation) => observation.by ?? []))]
  if (by.length > 0)
    return `was unreachable from ${named(actor.role === 'node' ? 'node' : 'broker', by)} (cause unknown)`
  if (outage !== undefined) return 'did not respond to the exporter (no other log confirms a loss)'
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
export function orderOf(scope: Failover['scope'], phases: readonly Phase[], kraft: boolean): Order | undefined {
  if (kraft || (scope !== 'node' && scope !== 'broker')) return undefined
  const first = (...names: PhaseName[]): Phase | undefined =>
    names.map((name) => phases.find((phase) => phase.name === name)).find((phase) => phase !== undefined)
  const inZookeeper =
    scope === 'node'
      ? first('ZooKeeper leader elected', 'noticed by ZooKeeper')
      : first('session closed', 'session expired')
  // Partitions that are offline from the start, because no controller is left, are not a reaction of Kafka. Its
  // reaction is then the new controller.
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
