/**
 * Says where a fault is and how large it is, for the alerts whose first sentence would not say so. A pager may show
 * nothing but that sentence.
 */
import { downBrokerIds } from '../../answers/advice/recovery.ts'
import type { Labels } from '../../engine/tracking/alert-lifecycle/conditions.ts'
import { exitCauseText } from '../../answers/incidents/exit-cause-text.ts'
import { isPodCause } from '../../model/facts/pod-state.ts'
import type { FailureReason } from '../../model/helpers/result.ts'
import { brokers, count, fullList } from '../../model/text/text.ts'
import { partitionsIn } from '../../answers/status/problem-text.ts'
import type { AlertName, AlertSubject } from '../../engine/tracking/faults/alerts.ts'
import { health } from '../../engine/subjects/partitions/health.ts'
import { downReasonOf } from '../../engine/subjects/brokers/brokers.ts'
import { cannotStart, isStarting, exitOfBroker } from '../../engine/questions/servers/exits.ts'
import { unreachableHostOf } from '../../engine/questions/servers/hosts.ts'
import { quorumServers } from '../../engine/questions/servers/quorum-servers.ts'
import type { Situation } from '../../engine/situation.ts'
import { failureCause, failureClause } from '../../answers/advice/lifecycle-text.ts'

/** Describes the extent of an alert's fault. Returns undefined if the extent is not known. */
type Extent = (situation: Situation, labels: Labels) => string | undefined

const symptoms: Readonly<Record<FailureReason, string>> = {
  refused: 'connection refused',
  closed: 'connection closed',
  timeout: 'connection timed out',
  no_route: 'host unreachable',
  hung: 'no response after the TCP handshake',
  tls: 'TLS fails',
  auth: 'authentication failed',
  protocol: 'protocol error',
}

/**
 * Why a broker is down, in a few words. Set `isStateSaid` if the sentence already says that the broker cannot start.
 */
function whyDown(situation: Situation, id: number, isStateSaid = false): string | undefined {
  const { judgement } = situation
  if (isStarting(situation, id)) return 'starting'
  if (cannotStart(situation, id))
    return (isStateSaid ? failureCause : failureClause)(situation, { kind: 'broker', id: String(id) })
  const exit = exitOfBroker(situation, id)
  if (exit !== undefined) return exitCauseText[exit.cause](isPodCause(exit.cause) ? exit.detail : undefined)
  const reason = downReasonOf(judgement, id)
  return reason && symptoms[reason]
}

const extents: Readonly<Partial<Record<AlertName, Extent>>> = {
  KafkaBrokerDown: (situation, { broker = '' }) => {
    const host = unreachableHostOf(situation, { kind: 'broker', id: broker })
    return host === undefined ? whyDown(situation, Number(broker), true) : `host ${host} is unreachable`
  },
  KafkaHaClusterUnreachable: (situation) => {
    const ids = downBrokerIds(situation)
    if (ids.length === 0) return undefined
    const [why, ...others] = new Set(ids.map((id) => whyDown(situation, id)))
    return why === undefined || others.length > 0 ? brokers(ids) : `${brokers(ids)}: ${why}`
  },
  KafkaQuorumLost: (situation, { kind }) => {
    const servers = quorumServers(situation, kind === 'kraft' ? 'kraft' : 'zookeeper')
    const down = servers.filter(({ state }) => state === 'down').length
    return down === 0
      ? undefined
      : `no response from ${down} of ${count(servers.length, kind === 'kraft' ? 'controller' : 'ZooKeeper server')}`
  },
  KafkaQuorumNoFailureMargin: (situation, { kind }) => {
    const quorum = kind === 'kraft' ? 'kraft' : 'zookeeper'
    // Give no extent if the voters could not be counted, because the finding then names the servers itself.
    if (situation.judgement.quorums.get(quorum)?.uncounted !== undefined) return undefined
    const down = quorumServers(situation, quorum)
      .filter(({ state }) => state === 'down')
      .map(({ id }) => id)
    return down.length === 0 ? undefined : `no response from ${fullList(down)}`
  },
  KafkaPartitionsUnderReplicated: ({ judgement }, { broker }) => {
    const dropped = judgement.outOfSync?.get(Number(broker))?.dropped ?? 0
    return dropped === 0 ? undefined : `${count(dropped, 'replica')} out of sync on broker ${Number(broker)}`
  },
}

const ofPartitions =
  (state: number): Extent =>
  (situation) => {
    const partitions = partitionsIn(situation, state)
    return partitions.count === 0 ? undefined : partitions.text
  }

/**
 * The extents for an alert that has no finding. A finding would normally give these figures, but the status has none
 * for a fault that another fault explains.
 */
const extentsWithoutFinding: typeof extents = {
  ...extents,
  KafkaPartitionsUnderReplicated: ({ judgement }, { broker }) => {
    const dropped = judgement.outOfSync?.get(Number(broker))?.dropped ?? 0
    return dropped === 0 ? undefined : count(dropped, 'partition')
  },
  KafkaPartitionsLeaderless: ofPartitions(health.leaderless),
  KafkaPartitionLeadersUnreachable: ofPartitions(health.unreachableLeader),
  KafkaPartitionsUnderMinIsr: ofPartitions(health.underMinIsr),
  KafkaAcksAllWritesStalled: ({ judgement }) => {
    // Take the larger count and not the sum, because the two sets of partitions can overlap.
    const stalled = Math.max(judgement.health?.unreachableIsr ?? 0, judgement.stalls?.rows.length ?? 0)
    return stalled === 0 ? undefined : `at least ${count(stalled, 'partition')}`
  },
  KafkaControllerUnableToAct: ({ judgement: { lostQuorums, coordinator, controller, brokers: all } }) => {
    if (coordinator !== undefined && lostQuorums.has(coordinator))
      return `the ${coordinator === 'kraft' ? 'KRaft' : 'ZooKeeper'} quorum is lost`
    const id = controller?.id ?? -1
    return all.get(id)?.state === 'down' ? `the last controller was broker ${id}` : undefined
  },
  KafkaNoBrokerFailureMargin: ({ judgement: { underReplicated = 0, outOfSync } }) => {
    const ids = [...(outOfSync ?? [])].flatMap(([id, { dropped }]) => (dropped > 0 ? [id] : [])).sort((a, b) => a - b)
    if (underReplicated === 0 || ids.length === 0) return undefined
    return `${count(underReplicated, 'partition')} out of sync on ${brokers(ids)}`
  },
}

/** Ends the first sentence of `text` with the extent, in parentheses. */
export function withExtent(
  text: string,
  { name, labels }: AlertSubject,
  situation: Situation,
  isFinding: boolean,
): string {
  const extent = (isFinding ? extents : extentsWithoutFinding)[name]?.(situation, labels)
  return extent === undefined ? text : text.replace(/\.(?= |$)/, () => ` (${extent}).`)
}
