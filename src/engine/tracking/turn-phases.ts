/**
 * Tracks the phase of each server in a turn (restart lock): running, down, catching up or back.
 *
 * A server is in maintenance if it stopped cleanly during a turn. The turn must be neither forced nor expired.
 * Maintenance lasts while the server is down, starts and catches up. A crash is never maintenance.
 * pod-restarts.ts applies the same phases to a pod that is deleted without a turn.
 */
import { addressText } from '../../model/helpers/address.ts'
import { listOf } from '../../model/helpers/int-lists.ts'
import { probeResponsesOf } from '../../model/facts/liveness.ts'
import type { PodRestart } from '../../model/facts/pods.ts'
import type { FailureReason } from '../../model/helpers/result.ts'
import { topicsByName, type Partitions } from '../../model/facts/topology.ts'
import {
  isComplete,
  isPartOfBroker,
  isSameServer,
  stopOf,
  type LedPartition,
  type ServerName,
  type Stop,
  type StopEvidence,
  type Turn,
  type TurnServer,
} from '../../model/records/turns.ts'
import { exitEvidenceByBroker } from '../subjects/brokers/exit-causes.ts'
import { mayBeFatalEvent } from '../../model/facts/exit-lines.ts'
import { sharingAnIsr } from '../subjects/brokers/handovers.ts'
import { lastResponseAt } from '../subjects/brokers/responses.ts'
import { kraftTimeoutMs, zookeeperTimeoutMs } from '../subjects/brokers/session-timeout.ts'
import { isPortClosed, downReasonOf } from '../subjects/brokers/brokers.ts'
import { hasFailedAgain, relistedAtOf } from './failovers/failed-restart.ts'
import { isPreferred } from '../subjects/partitions/replication.ts'
import { serversOf, type Server } from '../subjects/quorum/metadata-mode.ts'
import { seemsAvailable } from '../subjects/quorum/quorum.ts'
import type { Situation } from '../situation.ts'
import { processesOn } from '../questions/servers/processes.ts'
import { isQuorumNeeded } from '../questions/migration/phase.ts'

type Moment = Pick<Situation, 'at' | 'view' | 'history' | 'judgement'>

/** The servers that are in maintenance now. Pass only unexpired turns, such as `Situation.turns`. */
export function serversInMaintenance(situation: Pick<Situation, 'turns' | 'podRestarts'>): Stop {
  return stopOf(maintainedServers(situation))
}

export function maintainedServers({
  turns,
  podRestarts = [],
}: Pick<Situation, 'turns' | 'podRestarts'>): readonly TurnServer[] {
  const inTurns = turns.flatMap((turn) => turn.servers.filter((server) => isInMaintenance(turn, server)))
  return [...inTurns, ...podRestarts.flatMap(maintainedIn)]
}

export function maintainedIn({ servers, isHarmless }: PodRestart): readonly TurnServer[] {
  return isHarmless ? servers.filter(isRestartingCleanly) : []
}

export function isInMaintenance({ isForced }: Turn, server: TurnServer): boolean {
  return !isForced && isRestartingCleanly(server)
}

function isRestartingCleanly({ phase, exit }: TurnServer): boolean {
  return exit === 'clean' && (phase === 'down' || phase === 'catching_up')
}

/**
 * The initial phase of a server in a new turn. If the server is already down for maintenance under an earlier turn,
 * that maintenance continues. If it is down for any other reason, it is treated as failed: taking a turn afterwards
 * does not make the stop planned.
 *
 * A broker that Kafka lists again already runs, although it does not respond yet. A new holder's stop is then still to
 * come, so the evidence of the earlier stop must not end the new turn. The same holds for a voter that fetches again.
 */
export function enterTurn(name: ServerName, turns: readonly Turn[], moment: Moment, isRenewal = false): TurnServer {
  const earlier = turns.flatMap((turn) => (turn.isForced ? [] : turn.servers))
  const stopped = earlier.findLast((server) => isSameServer(server, name) && server.phase === 'down')
  if (stopped !== undefined && !isReturningVoter(stopped, earlier)) {
    if (isRenewal || !isRelisted(name, moment)) return stopped
    return { ...stopped, seen: { ...stopped.seen, wasInSync: false, hasLeft: false, wasListed: true } }
  }
  const since = moment.at.mono
  return isDown(name, moment)
    ? { ...name, phase: 'down', since, exit: 'unclean' }
    : { ...name, phase: 'running', since }
}

/**
 * Advances each server's phase and drops expired turns. A completed turn stays for one more update, so that its
 * completion can be logged.
 */
export function nextTurns(turns: readonly Turn[], moment: Moment): readonly Turn[] {
  if (turns.length === 0) return turns
  const open = turns.filter((turn) => turn.until.mono > moment.at.mono && !isComplete(turn))
  return open.map((turn) => ({ ...turn, servers: followServers(turn.servers, moment) }))
}

export function followServers(servers: readonly TurnServer[], moment: Moment): readonly TurnServer[] {
  const brokers = new Map(
    servers.filter(({ kind }) => kind === 'broker').map((broker) => [broker.id, followBroker(broker, moment)]),
  )
  return servers.map((server) => {
    // The controller of a combined KRaft node takes the phase of the node's broker. Both are one process, and the
    // broker gives better evidence of its state.
    const broker = server.kind === 'broker' || isPartOfBroker(server, servers) ? brokers.get(server.id) : undefined
    return broker === undefined ? followVoter(server, moment) : { ...broker, kind: server.kind }
  })
}

type Reach = Pick<Server, 'state' | 'reason'>

const unknown: Reach = { state: 'unknown' }

function reachOf({ kind, id }: ServerName, moment: Moment): Reach {
  if (kind === 'broker') return moment.judgement.brokers.get(Number(id)) ?? unknown
  if (kind === 'controller') return controllerReach(id, moment)
  return serversOf(moment.view, 'zookeeper').find((server) => server.id === id) ?? unknown
}

/** Whether an unresponsive server really stopped. If false, it may only have been unreachable for the exporter. */
export function hasStopped(seen: StopEvidence = {}): boolean {
  return seen.hasLeft === true || (seen.isPortClosed === true && seen.wasListed !== true)
}

function enterPhase(server: TurnServer, phase: TurnServer['phase'], { at }: Moment): TurnServer {
  const { kind, id, exit } = server
  return { kind, id, phase, since: at.mono, exit: phase === 'running' || phase === 'down' ? undefined : exit }
}

// Brokers

/** Advances the phase of a broker. Each rule below handles one transition. */
function followBroker(broker: TurnServer, moment: Moment): TurnServer {
  if (broker.phase === 'down') return followStoppedBroker(broker, moment)
  const id = Number(broker.id)
  const { wasInSync = false, ledBefore } = broker.seen ?? {}
  if (isDown(broker, moment)) {
    return followStoppedBroker({ ...enterPhase(broker, 'down', moment), seen: { wasInSync } }, moment)
  }
  const partitions = moment.view.topology?.value.partitions
  if (partitions === undefined) return broker
  const hasRestartedUnobserved = ledBefore !== undefined && hasLostLeaders(id, ledBefore, partitions)
  if (hasRestartedUnobserved) return enterPhase(broker, 'catching_up', moment)
  const seen = { wasInSync: wasInSync || sharingAnIsr(partitions).has(id) }
  const hasCaughtUp = broker.phase === 'catching_up' && areAllReplicasInSync(id, moment)
  return { ...(hasCaughtUp ? enterPhase(broker, 'back', moment) : broker), seen }
}

function followStoppedBroker(broker: TurnServer, moment: Moment): TurnServer {
  const id = Number(broker.id)
  if (isDecommissioned(id, moment)) return enterPhase(broker, 'back', moment)
  const seen = observeBroker(broker, moment)
  if (!hasRejoined(id, seen, moment)) {
    return { ...broker, seen, exit: isDown(broker, moment) ? brokerExit(broker, seen, moment) : broker.exit }
  }
  if (hasStopped(seen)) return followBroker({ ...enterPhase(broker, 'catching_up', moment), seen: {} }, moment)
  // The broker never stopped: the exporter had merely lost contact with it. So the planned stop is still to come.
  return followBroker({ ...enterPhase(broker, 'running', moment), seen: { ledBefore: seen.ledBefore } }, moment)
}

export function isUpAndInSync(server: ServerName, moment: Moment): boolean {
  if (reachOf(server, moment).state !== 'up') return false
  return server.kind !== 'broker' || areAllReplicasInSync(Number(server.id), moment)
}

export function isDown(server: ServerName, moment: Moment): boolean {
  return reachOf(server, moment).state === 'down'
}

/**
 * Whether all of a broker's replicas are in sync. Also true if the broker has no replicas, or if the service does not
 * report its ISRs.
 */
function areAllReplicasInSync(id: number, { judgement: { replication } }: Moment): boolean {
  if (replication === undefined) return false
  const share = replication.perBroker.get(id)
  return share?.inSync === undefined || share.inSync >= share.replicas
}

/** The broker is no longer expected: it has deregistered, and no partition has a replica on it. */
function isDecommissioned(id: number, { view, judgement }: Moment): boolean {
  // On shared storage every stopped broker loses its partitions. Only a stateless one returns under a new id.
  if (view.service.replication === 'shared' && !view.service.isStateless) return false
  return view.topology !== undefined && !judgement.brokers.has(id)
}

/**
 * Whether the broker responds again and is listed in the metadata. The metadata must have been requested after the
 * broker came back, because older metadata would show outdated ISRs.
 */
function hasRejoined(id: number, { answersSince }: StopEvidence, moment: Moment): boolean {
  const { topology } = moment.view
  return (
    topology !== undefined && answersSince !== undefined && topology.at.mono >= answersSince && isListed(id, moment)
  )
}

/** Adds the current observations to the evidence about a stopped broker. A flag that is set stays set. */
function observeBroker({ id: name, since, seen = {} }: TurnServer, moment: Moment): StopEvidence {
  const id = Number(name)
  const verdict = moment.judgement.brokers.get(id)
  const down = verdict?.state === 'down' ? verdict : undefined
  return {
    ...seen,
    isPortClosed: seen.isPortClosed === true || isPortClosed(down?.reason),
    hasLeft: seen.hasLeft === true || isDeregistered(id, moment) || hasHandedOver(id, seen, moment),
    wasListed: seen.wasListed === true || (down !== undefined && isListedAfter(since, id, moment)),
    hasStarted: seen.hasStarted === true || down?.startingSince !== undefined,
    wasRelisted: seen.wasRelisted === true || relistedAtOf(id, moment) !== undefined,
    answersSince: verdict === undefined || down !== undefined ? undefined : (seen.answersSince ?? moment.at.mono),
  }
}

function isRelisted({ kind, id }: ServerName, moment: Moment): boolean {
  return kind === 'broker' && moment.history.departures.relistedAt.get(Number(id)) !== undefined
}

function isListedAfter(since: number, id: number, moment: Moment): boolean {
  return moment.view.topology !== undefined && moment.view.topology.at.mono > since && isListed(id, moment)
}

/** Decides whether a stopped broker shut down cleanly or crashed. undefined: there is no evidence yet. */
function brokerExit({ id: name, exit }: TurnServer, seen: StopEvidence, moment: Moment): TurnServer['exit'] {
  const { history, judgement } = moment
  const id = Number(name)
  const hasFailedToStart =
    (seen.hasStarted === true && downReasonOf(judgement, id) === 'refused') ||
    (seen.wasRelisted === true && hasFailedAgain(id, moment))
  if (hasFailedToStart || judgement.exitCauses.has(id)) return 'unclean'
  if (exit !== undefined) return exit
  if (exitEvidenceByBroker(history.logs?.newest ?? []).get(id)?.phase === 'stopping') return 'clean'
  // In a single-broker cluster, treat a closed port as a clean stop. There is no other evidence: the broker hands over
  // no leadership, and no other broker can report that it has left.
  if (judgement.brokers.size === 1) return seen.isPortClosed === true ? 'clean' : undefined
  return exitByTiming(id, seen, moment)
}

/**
 * In a controlled shutdown a broker hands over leadership, leaves the ISRs and deregisters. After a crash the same
 * happens, but only once the broker's session has expired. So a broker that left before its session could expire has
 * stopped cleanly.
 */
function exitByTiming(id: number, seen: StopEvidence, moment: Moment): TurnServer['exit'] {
  const { sessions } = moment.history
  const answeredAt = lastResponseAt(sessions.responseTimes, id)
  if (answeredAt === undefined) return 'unclean'
  if (moment.at.mono - answeredAt <= earliestExpiryMs(id, moment)) return seen.hasLeft === true ? 'clean' : undefined
  // Also check how the ZooKeeper session ended. A cleanly stopping broker may deregister late: if it has no leadership
  // to hand over, it stays registered until it has closed its logs.
  const sessionEnd = sessions.ends.newest.findLast((end) => end.broker === id && end.at.mono >= answeredAt)
  if (sessionEnd?.kind === 'closed') return 'clean'
  return seen.wasInSync === true || sessionEnd !== undefined ? 'unclean' : undefined
}

/**
 * The shortest time between a broker's crash and the expiry of its session. The last heartbeat is at most a third of
 * the timeout old, so at least two thirds remain. The code uses 0.6 instead of two thirds, to be safe.
 */
function earliestExpiryMs(id: number, { view, history, judgement }: Moment): number {
  const configs = view.configs?.value
  const timeoutMs =
    history.mode === 'kraft'
      ? kraftTimeoutMs(configs)
      : zookeeperTimeoutMs(judgement.sessions.get(id)?.timeoutMs, configs, id)
  return timeoutMs * 0.6
}

function isListed(id: number, { view }: Moment): boolean {
  return view.topology?.value.brokers.some((broker) => broker.id === id) === true
}

/**
 * Whether Kafka has stopped listing the broker. Checks the probe responses as well as the topology, because on a large
 * cluster the probes are far more frequent.
 */
function isDeregistered(id: number, moment: Moment): boolean {
  const answers = [...probeResponsesOf(moment.view.liveness?.value).values()]
  const isInNoAnswer = answers.length > 0 && answers.every(({ brokerIds }) => !brokerIds.includes(id))
  return isInNoAnswer || (moment.view.topology !== undefined && !isListed(id, moment))
}

function hasHandedOver(id: number, { wasInSync }: StopEvidence, { view }: Moment): boolean {
  return wasInSync === true && view.topology !== undefined && !sharingAnIsr(view.topology.value.partitions).has(id)
}

const maxLedPartitions = 20

/**
 * A sample of the partitions that a broker leads, for the state file. After an exporter restart, the sample reveals
 * whether the broker restarted in the meantime.
 */
export function ledPartitions(id: number, partitions: Partitions): readonly LedPartition[] {
  const { layout, leader, leaderEpoch } = partitions
  const led: LedPartition[] = []
  for (let row = 0; row < leader.length && led.length < maxLedPartitions; row++) {
    if (leader[row] !== id || !isPreferred(partitions, row)) continue
    const topic = layout.topics[layout.topicOf[row] ?? -1]?.name ?? ''
    led.push({ topic, partition: layout.partition[row] ?? -1, leaderEpoch: leaderEpoch[row] ?? -1 })
  }
  return led
}

/**
 * Whether a broker restarted while the exporter was not running. The evidence is a saved sample of partitions that the
 * broker led as preferred leader. A preferred leader loses all of these only by leaving the cluster.
 * - A partition was lost if it has another leader now, or if its leader epoch rose by at least two (away and back).
 * - Returns false if a reassignment has given a sampled partition another preferred leader.
 */
function hasLostLeaders(id: number, ledBefore: readonly LedPartition[], partitions: Partitions): boolean {
  const { layout, leader, leaderEpoch, replicas } = partitions
  const lost = ledBefore.flatMap((before) => {
    const topic = topicsByName(layout).get(before.topic)
    const row = topic === undefined ? -1 : topic.first + before.partition
    if (topic === undefined || before.partition >= topic.count || layout.partition[row] !== before.partition) return []
    const hasMoved = leader[row] !== id || (leaderEpoch[row] ?? -1) >= before.leaderEpoch + 2
    return [hasMoved && listOf(replicas, row)[0] === id]
  })
  return lost.length > 0 && !lost.includes(false)
}

// ZooKeeper servers, and controllers that are not brokers

/**
 * A voter must be missing this long before it is assumed to have restarted. A shorter absence proves nothing, because a
 * new quorum leader briefly reports every voter as missing, and a single probe may be lost.
 */
const minAbsenceMs = 5_000
/** A server logs its crash up to this long before the exporter notices that the server is down. */
const logLeadMs = 10_000
/** A starting controller fetches before it opens its port, which it needs to vote. That took 0.6 s on Kafka 4.4.0. */
const portOpensWithinMs = 3_000

function followVoter(voter: TurnServer, moment: Moment): TurnServer {
  const { at, judgement } = moment
  const { state, reason } = reachOf(voter, moment)
  if (voter.phase !== 'down') return state === 'down' ? followVoter(enterPhase(voter, 'down', moment), moment) : voter
  const { seen: before = {} } = voter
  // After a migration or its rollback, the server is not meant to come back.
  if (!isQuorumNeeded(moment, voter.kind === 'zookeeper' ? 'zookeeper' : 'kraft'))
    return enterPhase(voter, 'back', moment)
  if (state === 'unknown') return voter
  if (state === 'up') return hasStopped(before) ? followReturn(voter, moment) : enterPhase(voter, 'running', moment)
  const hasQuorum = seemsAvailable(judgement.quorums.get(voter.kind === 'zookeeper' ? 'zookeeper' : 'kraft')) === true
  const seen = {
    isPortClosed: before.isPortClosed === true || isPortClosed(reason),
    hasLeft: before.hasLeft === true || (hasQuorum && at.mono - voter.since >= minAbsenceMs),
  }
  return { ...voter, seen, exit: voterExit(voter, seen, reason, moment) }
}

/** Without a probe, the quorum shows only that a controller fetches again. */
function followReturn(voter: TurnServer, moment: Moment): TurnServer {
  const isProbed = voter.kind === 'zookeeper' || serversOf(moment.view, 'kraft').length > 0
  const answersSince = voter.seen?.answersSince ?? moment.at.mono
  return isProbed || moment.at.mono - answersSince >= portOpensWithinMs
    ? enterPhase(voter, 'back', moment)
    : { ...voter, seen: { ...voter.seen, answersSince } }
}

function isReturningVoter(server: TurnServer, servers: readonly TurnServer[]): boolean {
  return server.kind !== 'broker' && !isPartOfBroker(server, servers) && server.seen?.answersSince !== undefined
}

/**
 * Decides whether a stopped voter shut down cleanly. A voter has no controlled shutdown, so a clean stop and a kill
 * look the same from outside. The stop is therefore assumed to be clean unless the voter's log shows a crash. A voter
 * that hangs or is cut off is not treated as stopped.
 */
function voterExit(
  { kind, since, exit }: TurnServer,
  seen: StopEvidence,
  reason: FailureReason | undefined,
  moment: Moment,
): TurnServer['exit'] {
  const { at, history } = moment
  const from = at.wall - (at.mono - since) - logLeadMs
  const mayBeOwn = (host: string | undefined): boolean => {
    const onHost = processesOn(moment, host)
    return onHost.length === 0 || onHost.some((each) => each.kind === kind && each.state === 'down')
  }
  const hasCrashed = (history.logs?.newest ?? []).some((event) => {
    const isOfKind = (event.component === 'zookeeper') === (kind === 'zookeeper')
    return isOfKind && (event.readAt ?? event.at ?? -Infinity) >= from && mayBeFatalEvent(event) && mayBeOwn(event.host)
  })
  if (hasCrashed) return 'unclean'
  // A voter has stopped if its port is closed. A voter that is missing from the quorum has also stopped if:
  // - the exporter does not probe it (`reason` is undefined), or
  // - its address has disappeared, as when a pod is deleted (`reason` is `no_route`).
  const isGone =
    seen.isPortClosed === true || (seen.hasLeft === true && (reason === undefined || reason === 'no_route'))
  return exit ?? (isGone ? 'clean' : undefined)
}

/** `name` is a voter's id or its address. A controller is up once it responds and takes part in the quorum. */
function controllerReach(name: string, { view, history, judgement }: Moment): Reach {
  const probed = serversOf(view, 'kraft')
  const address = history.quorums.kraft?.last?.addresses?.get(Number(name))
  const listed = view.quorum?.value.migration?.find(({ id }) => String(id) === name)?.address
  const probe = probed.find(({ id }) => id === (address === undefined ? (listed ?? name) : addressText(address)))
  if (probe?.state === 'down') return probe
  const quorum = judgement.quorums.get('kraft')
  if (quorum?.absent.includes(name) === true) {
    if (probe?.state === 'up') return unknown
    // The voter is missing from the quorum, so use the failed probe of any controller. The voter cannot be matched to
    // its own probe before Kafka 3.9, because DescribeQuorum reports no addresses.
    return probed.find(({ state }) => state === 'down') ?? { state: 'down' }
  }
  const isUnmatchedDown =
    probe === undefined && probed.some(({ state }) => state === 'down') && quorum?.absent.length === 0
  return seemsAvailable(quorum) === true && !isUnmatchedDown ? { state: 'up' } : unknown
}
