/** What the probes, the sessions and the quorum show of a server that does not respond. */
import { probeResponsesOf } from '../../../model/facts/liveness.ts'
import { controllerIdAt } from '../../questions/servers/controllers.ts'
import type { Process } from '../../questions/servers/processes.ts'
import type { Situation } from '../../situation.ts'
import { downReasonOf, isPortClosed } from '../../subjects/brokers/brokers.ts'
import type { ExitEvidence } from '../../subjects/brokers/exit-causes.ts'
import { hasJustHandedOver } from '../../subjects/brokers/handovers.ts'
import { lastResponseAt } from '../../subjects/brokers/responses.ts'
import { kraftTimeoutMs, zookeeperTimeoutMs } from '../../subjects/brokers/session-timeout.ts'
import type { Outage, Silence } from '../../subjects/lives/life.ts'
import { serversOf } from '../../subjects/quorum/metadata-mode.ts'
import { seemsAvailable } from '../../subjects/quorum/quorum.ts'
import { hasFailedAgain, relistedAtOf } from './relisting.ts'
import { lifeOf } from '../../questions/servers/exits.ts'

type Moment = Pick<Situation, 'at' | 'view' | 'history' | 'judgement'>

export function brokerSigns(id: number, outage: Outage, log: ExitEvidence, moment: Situation) {
  const { hasNewProcess, isStopping, sessionAlive } = moment.judgement.brokers.get(id)?.session ?? {}
  return {
    stop: brokerStop(id, log, moment),
    process: hasNewProcess === true ? 'new' : isStopping && 'old',
    isAlive: sessionAlive === true,
    port: earlyPort(id, moment),
    isRelisted: relistedAtOf(id, moment) !== undefined,
    isMissed: hasFailedAgain(id, moment),
    mayHaveOldSession: mayHaveOldSession(id, outage, moment),
  } as const
}

/** A combined KRaft node starts its controller first. An older broker binds its own port before it loads its logs. */
function earlyPort(id: number, moment: Moment): Silence['port'] {
  const controller = serversOf(moment.view, 'kraft').find((server) => controllerIdAt(moment, server.id) === id)
  const reason = controller === undefined ? downReasonOf(moment.judgement, id) : controller.reason
  // The reason `closed` shows nothing, because a proxy accepts and closes connections by itself.
  if (reason === 'refused') return 'closed'
  return controller?.state === 'up' || reason === 'hung' ? 'open' : undefined
}

/** ZooKeeper expires a session up to a tick late, and a log line is read a moment after it was written. */
const sessionSlackMs = 3_000

function mayHaveOldSession(id: number, { since }: Outage, moment: Moment): boolean {
  const { at, history, judgement } = moment
  if (history.mode === 'kraft') return false
  if ((judgement.brokers.get(id)?.session.startBlockedSeconds ?? 0) > 0) return true
  const endsAt = history.departures.unlistedAt.get(id) ?? since + sessionTimeoutMs(id, moment)
  return at.mono <= endsAt + sessionSlackMs
}

function sessionTimeoutMs(id: number, { view, history, judgement }: Moment): number {
  const configs = view.configs?.value
  if (history.mode === 'kraft') return kraftTimeoutMs(configs)
  return zookeeperTimeoutMs(judgement.sessions.get(id)?.timeoutMs, configs, id)
}

/** undefined: there is no evidence yet. */
function brokerStop(id: number, log: ExitEvidence, moment: Situation): Outage['stop'] {
  const { judgement } = moment
  if (log.phase === 'stopping') return 'clean'
  // A single broker hands over no leadership, and no other broker can report that it has left.
  if (judgement.brokers.size === 1) return isPortClosed(downReasonOf(judgement, id)) ? 'clean' : undefined
  return stopByTiming(id, moment)
}

/** The last heartbeat before a crash is at most a third of the timeout old, so more than this share remains. */
const minSessionShare = 0.6

/**
 * In a controlled shutdown a broker hands over leadership, leaves the ISRs and deregisters. After a crash the same
 * happens, but only once the broker's session has expired. So a broker that left before its session could expire has
 * stopped cleanly.
 */
function stopByTiming(id: number, moment: Situation): Outage['stop'] {
  const { sessions, handovers } = moment.history
  const answeredAt = lastResponseAt(sessions.responseTimes, id)
  if (answeredAt === undefined) return 'unclean'
  if (moment.at.mono - answeredAt <= minSessionShare * sessionTimeoutMs(id, moment))
    return isDeregistered(id, moment) || hasHandedOver(id, answeredAt, moment) ? 'clean' : undefined
  // A broker with nothing to hand over stays registered until it has closed its logs.
  const sessionEnd = sessions.ends.newest.findLast((end) => end.broker === id && end.at.mono >= answeredAt)
  if (sessionEnd?.kind === 'closed') return 'clean'
  const wasInSync = handovers.sharing.has(id) || (handovers.leftAt.get(id) ?? -Infinity) >= answeredAt
  return wasInSync || sessionEnd !== undefined ? 'unclean' : undefined
}

/** A broker that fell behind is in no ISR either. It must have left them just now, or after its stop was announced. */
function hasHandedOver(id: number, answeredAt: number, situation: Situation): boolean {
  const { history, turns, podRestarts = [] } = situation
  const leftAt = history.handovers.leftAt.get(id) ?? -Infinity
  // A broker that is still catching up left its ISRs in the stop before this one.
  if (leftAt <= (lifeOf(situation, 'broker', id)?.returnedAt ?? -Infinity)) return false
  const announced = [...turns, ...podRestarts].flatMap(({ servers }) => servers)
  const wasInSync = announced.some((server) => server.id === String(id) && server.seen?.wasInSync === true)
  return wasInSync || hasJustHandedOver(history.handovers, id, answeredAt)
}

/** Checks the probes' responses as well as the topology, because on a large cluster the probes are far more frequent. */
export function isDeregistered(id: number, { view }: Moment): boolean {
  const answers = [...probeResponsesOf(view.liveness?.value).values()]
  const isInNoAnswer = answers.length > 0 && answers.every(({ brokerIds }) => !brokerIds.includes(id))
  return isInNoAnswer || view.topology?.value.brokers.every((broker) => broker.id !== id) === true
}

/** A shorter absence proves nothing: a new leader briefly reports every voter as missing, and a probe may be lost. */
const minAbsenceMs = 5_000

/** Whether a working quorum has missed a voter that went down at this time (`mono` ms). */
export function hasLeftQuorum(kind: Process['kind'], since: number, { at, judgement }: Moment): boolean {
  const quorum = judgement.quorums.get(kind === 'zookeeper' ? 'zookeeper' : 'kraft')
  return seemsAvailable(quorum) === true && at.mono - since >= minAbsenceMs
}

/**
 * A voter has no controlled shutdown, so a clean stop and a kill look the same from outside. One that hangs or is cut off
 * has not stopped. Without a probe, or without an address, as when its pod is deleted, only the quorum shows its stop.
 */
export function voterStop({ kind, reason }: Process, { since }: Outage, moment: Moment): Outage['stop'] {
  const hasVanished = (reason === undefined || reason === 'no_route') && hasLeftQuorum(kind, since, moment)
  return isPortClosed(reason) || hasVanished ? 'clean' : undefined
}
