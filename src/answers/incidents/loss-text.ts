/** The wording of a server's loss and of its phases, shared by failover records, incidents and lanes. */
import { count } from '../../model/text/text.ts'
import type { DegradedReason } from '../../engine/subjects/brokers/degraded.ts'
import { isFailedStart } from '../../engine/subjects/brokers/exit-causes.ts'
import type { LossCause, LostMember } from '../../engine/records/failovers.ts'
import { exitCauseText } from './exit-cause-text.ts'
import type { Loss } from './record.ts'

export const lossVerbs: Readonly<Record<LossCause, string>> = {
  clean_stop: 'stopped cleanly',
  crash: 'crashed',
  unreachable: 'became unreachable',
  hung: 'hung',
  unknown: 'went down',
}

/** Kafka cannot reach an unregistered broker, but the exporter and clients still can. */
export const lossVerbOf = ({ cause, isUnregistered }: Pick<LostMember, 'cause' | 'isUnregistered'>): string =>
  cause === 'unreachable' && isUnregistered === true ? 'dropped out of the cluster' : lossVerbs[cause]

/** Follows the verb of a loss. Empty if no exit cause is known. */
export function exitClauseOf(member: LostMember): string {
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

export type NamedServer = Pick<Loss, 'kind' | 'id' | 'nodeId'>

export const serverName = ({ kind, id, nodeId = id }: NamedServer): string => `${kinds[kind]} ${nodeId}`

/** Names the session timeout where it applies, because that setting decides how long a failover takes. */
function sessionEndText(member: LostMember): string {
  const { cause, sessionMs } = member
  const name = serverName(member)
  if (cause === 'clean_stop' || sessionMs === undefined) return `${name} left the cluster`
  return `${name}'s session ${cause === 'unknown' ? 'ended' : 'expired'} (timeout ${sessionMs / 1_000} s)`
}

export function electedText({ led = 0, leaderless = 0 }: LostMember): string {
  return leaderless > 0
    ? `${count(leaderless, 'partition')} ${leaderless === 1 ? 'stays' : 'stay'} offline: no leader can be elected yet`
    : `${count(led, 'partition')} ${led === 1 ? 'has' : 'have'} a leader again`
}

/** A point on the timeline of a failover. It is left out if its time is undefined. */
export type TimelineEvent = readonly [at: number | undefined, text: string]

export function memberEvents(member: LostMember): readonly TimelineEvent[] {
  const name = serverName(member)
  const symptom = member.isUnregistered === true ? 'is not registered' : 'does not answer'
  return [
    [member.lostAt, `${name} ${member.isFoundLost ? 'was found down (start time not known)' : symptom}`],
    [member.givenUpAt, sessionEndText(member)],
    [member.electedAt, electedText(member)],
    [
      member.failedStartSeenAt,
      `${name} failed to start: ${exitCauseText[member.reason ?? 'start_failed'](member.startError)}`,
    ],
    [member.backAt, `${name} is back`],
    [
      member.kind === 'broker' && (member.isOnlyBroker !== true || member.isRemoved === true)
        ? member.overAt
        : undefined,
      `${name} ${member.isRemoved ? 'is taken as removed from the cluster' : 'is in sync'}`,
    ],
  ]
}
