/** The wording of a server failure and of its phases, shared by failover records, incidents and timeline rows. */
import { brokers, count, list } from '../../model/text/text.ts'
import type { DegradedReason } from '../../engine/subjects/brokers/degraded.ts'
import { isFailedStart } from '../../engine/subjects/brokers/exit-causes.ts'
import type { ServerFailureCause, FailedServer } from '../../engine/records/failovers.ts'
import { serverKey } from '../../engine/tracking/failovers/server-loss.ts'
import { wasStillNeeded } from '../../engine/tracking/failovers/departure.ts'
import { isOnlySeenByExporter } from '../../engine/tracking/failovers/confirmation.ts'
import { exitCauseText } from './exit-cause-text.ts'
import { hasExplanation, isPlanned, type ServerFailure } from './record.ts'

export const failureVerbs: Readonly<Record<ServerFailureCause, string>> = {
  clean_stop: 'stopped cleanly',
  crash: 'crashed',
  unreachable: 'became unreachable',
  hung: 'hung',
  unknown: 'went down',
}

/** The verb for a server that may still be running. */
export const unresponsiveVerb = 'stopped responding'

export const unconfirmedVerb = 'did not respond to the exporter'

/**
 * Whether the server can be said to have been found down. A broker that Kafka still treats as alive, and whose port is
 * not closed, may only be unreachable.
 */
const isFoundDown = (failure: ServerFailure): boolean =>
  failure.isFoundLost && (hasExplanation(failure) || failure.neededAt === undefined)

/** Whether the broker was unreachable while it still served, so that its failure is older than its shutdown. */
const wasUnresponsiveBeforeStop = (failure: ServerFailure): boolean =>
  failure.cause === 'clean_stop' && !failure.hasEnded && failure.isInTurn !== true && wasStillNeeded(failure)

export function failureVerbOf(failure: ServerFailure): string {
  const { cause, lastReason, isUnregistered } = failure
  if (wasUnresponsiveBeforeStop(failure)) return `${unresponsiveVerb} and later ${failureVerbs.clean_stop}`
  if (isPlanned(failure)) return failureVerbs.clean_stop
  if (isOnlySeenByExporter(failure)) return unconfirmedVerb
  if (!hasExplanation(failure) && !isFoundDown(failure)) return unresponsiveVerb
  // A closed connection does not prove an exit: a server at its connection limit closes connections too.
  if (cause === 'unknown' && lastReason === 'closed') return unresponsiveVerb
  // Do not call an unregistered broker unreachable: Kafka cannot reach it, but the exporter and clients still can.
  return cause === 'unreachable' && isUnregistered === true ? 'dropped out of the cluster' : failureVerbs[cause]
}

/**
 * The title of a failure in failovers and incidents, such as `brokers 1 and 2 crashed 3 times`. Servers may share a
 * title only if it is the same for each of them. An incident passes `verb`, because it knows what else happened.
 */
export function failureTitle(
  failure: ServerFailure,
  servers: readonly ServerIdentity[],
  times = 1,
  verb = failureVerbOf(failure),
): string {
  const { reason, startError, isInTurn, hasNeverServed } = failure
  const names = serversByKindText(servers)
  const often = times > 1 ? ` ${times} times` : ''
  const isFound = isFoundDown(failure) && [failureVerbs.unknown, failureVerbs.crash].includes(verb)
  const how = `${isFound ? `${serversWere(servers)} found down` : `${names} ${verb}`}${often}`
  if (reason === undefined) return isInTurn === true ? `${serversWere(servers)} stopped for maintenance${often}` : how
  const why = exitCauseText[reason](startError)
  if (!isFailedStart(reason, failure)) return `${names} exited${often} (${why})`
  return `${how} and${isFound || hasNeverServed === true ? '' : ' later'} could not start (${why})`
}

/** The title of a restart that took longer than its turn (restart lock) allowed. */
export function overdueTitle(servers: readonly ServerIdentity[], times = 1): string {
  return `${serversWere(servers)} stopped${times > 1 ? ` ${times} times` : ''} and did not recover in time`
}

/** The exit cause, as a clause that follows the verb of a failure. Empty if no exit cause is known. */
export function exitClauseOf(member: FailedServer): string {
  const { reason, startError } = member
  if (reason === undefined) return ''
  return `${isFailedStart(reason, member) ? ' and could not start' : ''}: ${exitCauseText[reason](startError)}`
}

/** Each label can follow "was". */
export const degradedLabels: Readonly<Record<DegradedReason, string>> = {
  not_replicating: 'not replicating',
  not_fetched_from: 'not serving followers',
  isolated: 'cut off from other brokers',
  not_writing: 'not writing',
  slow: 'slow',
  isr_flapping: 'flapping in the ISR',
}

const kinds = { broker: 'broker', zookeeper: 'ZooKeeper', controller: 'controller' } as const

export type ServerIdentity = Pick<ServerFailure, 'kind' | 'id' | 'nodeId'>

export const serverName = ({ kind, id, nodeId = id }: ServerIdentity): string => `${kinds[kind]} ${nodeId}`

export function distinct(servers: readonly ServerIdentity[]): readonly ServerIdentity[] {
  return [...new Map(servers.map((server) => [serverKey(server), server])).values()]
}

/** `brokers 1 and 2`, or `broker 1 and ZooKeeper zk1:2181`. */
export function serversByKindText(servers: readonly ServerIdentity[]): string {
  const all = distinct(servers)
  const ids = all.flatMap(({ kind, id }) => (kind === 'broker' ? [Number(id)] : [])).sort((a, b) => a - b)
  const others = (['zookeeper', 'controller'] as const).flatMap((kind) => {
    const same = all.filter((server) => server.kind === kind)
    const names = list(same.map(({ id, nodeId = id }) => nodeId).sort())
    return same.length > 1
      ? [`${kind === 'zookeeper' ? 'ZooKeeper servers' : 'controllers'} ${names}`]
      : same.map(serverName)
  })
  return list([...(ids.length > 0 ? [brokers(ids)] : []), ...others])
}

export const were = (servers: readonly ServerIdentity[]) => (distinct(servers).length > 1 ? 'were' : 'was')

/** `broker 1 was`, `brokers 1 and 2 were`. */
export const serversWere = (servers: readonly ServerIdentity[]): string =>
  `${serversByKindText(servers)} ${were(servers)}`

/** Names the session timeout where it applies, because that setting decides how long a failover takes. */
function sessionEndText(member: FailedServer): string {
  const { cause, sessionMs } = member
  const name = serverName(member)
  if (cause === 'clean_stop' || sessionMs === undefined) return `${name} left the cluster`
  return `${name}'s session ${cause === 'unknown' ? 'ended' : 'expired'} (timeout ${sessionMs / 1_000} s)`
}

export function electedText({ led = 0, leaderless = 0 }: FailedServer): string {
  const elected = led - leaderless
  const again = `${count(elected, 'partition')} ${elected === 1 ? 'has' : 'have'} a leader again`
  if (leaderless === 0) return again
  const offline = `${count(leaderless, 'partition')} ${leaderless === 1 ? 'stays' : 'stay'} offline: no leader can be elected yet`
  return elected > 0 ? `${again}, and ${offline}` : offline
}

/** A point on the timeline of a failover. It is left out if its time is undefined. */
export type TimelineEvent = readonly [at: number | undefined, text: string]

export function memberEvents(member: FailedServer): readonly TimelineEvent[] {
  const name = serverName(member)
  const symptom = member.isUnregistered === true ? 'is not registered' : 'does not answer'
  return [
    [member.lostAt, `${name} ${member.isFoundLost ? 'was found down (start time not known)' : symptom}`],
    [member.givenUpAt, sessionEndText(member)],
    [isOnlySeenByExporter(member) ? undefined : member.electedAt, electedText(member)],
    [
      member.failedStartSeenAt,
      `${name} failed to start: ${exitCauseText[member.reason ?? 'start_failed'](member.startError)}`,
    ],
    // The failure also ends when the other servers contradict it, although the exporter may still not reach the broker.
    [
      member.backAt,
      `${name} ${isOnlySeenByExporter(member) && member.wasAlive === true ? 'is known to run' : 'is back'}`,
    ],
    [
      member.kind === 'broker' && (member.isOnlyBroker !== true || member.isRemoved === true)
        ? member.overAt
        : undefined,
      `${name} ${member.isRemoved ? 'is taken as removed from the cluster' : 'is in sync'}`,
    ],
  ]
}
