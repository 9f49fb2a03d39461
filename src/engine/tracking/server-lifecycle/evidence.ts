/** What the probes, the sessions and the quorum show of a server that does not respond. */
import { lostQuorum } from '../../questions/quorum/proof.ts'
import { controllerIdAt, kraftVoters } from '../../questions/servers/controllers.ts'
import { outageOf } from '../../questions/servers/exits.ts'
import type { Process } from '../../questions/servers/processes.ts'
import type { Situation } from '../../situation.ts'
import { downReasonOf, isPortClosed } from '../../subjects/brokers/brokers.ts'
import { kraftTimeoutMs, zookeeperTimeoutMs } from '../../subjects/brokers/session-timeout.ts'
import { serversOf } from '../../subjects/quorum/metadata-mode.ts'
import type { ServerOutage, UnresponsiveServer } from '../../subjects/server-lifecycle/server-outage.ts'
import { hasFailedAgain, reregisteredAtOf } from './reregistration.ts'
import { metadataFetchOf } from '../../subjects/brokers/fetches.ts'

type Moment = Pick<Situation, 'at' | 'view' | 'history' | 'judgement'>

export function brokerEvidence(id: number, outage: ServerOutage, moment: Situation) {
  const { hasNewProcess, isStopping, sessionAlive, listensSince } = moment.judgement.brokers.get(id)?.session ?? {}
  return {
    process: hasNewProcess === true || fetchesAgain(id, outage, moment) ? 'new' : isStopping && 'old',
    listensSince,
    isAlive: sessionAlive === true,
    port: earlyPort(id, moment),
    isReregistered: reregisteredAtOf(id, moment) !== undefined,
    isMissed: hasFailedAgain(id, moment),
    mayHaveOldSession: mayHaveOldSession(id, outage, moment),
  } as const
}

/**
 * Whether a lost quorum excuses a failed start of this server. A voter is excused only while another voter is down and
 * has not waited for the quorum in vain too. Otherwise voters with a wrong setting would excuse each other forever.
 */
export function lacksQuorum({ nodeId }: Process, situation: Situation): boolean {
  const lost = lostQuorum(situation)
  const voters = lost === 'kraft' ? (kraftVoters(situation) ?? []) : []
  if (!voters.some(({ id }) => id === nodeId)) return lost !== undefined
  return voters.some(({ id }) => {
    const outage = id === nodeId ? undefined : outageOf(situation, 'controller', id)
    return outage !== undefined && outage.failedStart?.isEarly !== true && outage.cause?.cause !== 'quorum_timeout'
  })
}

/**
 * Whether a new process of this broker fetches the metadata log. That shows a start in progress: a KRaft broker fetches
 * from the beginning of its start, and opens its port only at the end.
 */
function fetchesAgain(id: number, { since }: ServerOutage, moment: Moment): boolean {
  const { view, history, judgement } = moment
  const isAfterOldProcess =
    (view.quorum?.at.mono ?? -Infinity) - since > sessionTimeoutMs(id, moment) &&
    !history.sessions.stillFetching.has(id)
  const isOutside = judgement.brokers.get(id)?.isListed === false && isPortClosed(downReasonOf(judgement, id))
  return isAfterOldProcess && isOutside && metadataFetchOf(view, id) === 'fetching'
}

/**
 * The state of the port that opens early in a broker's start. A combined KRaft node starts its controller first. An
 * older broker binds its own port before it loads its logs.
 */
function earlyPort(id: number, moment: Moment): UnresponsiveServer['port'] {
  const controller = serversOf(moment.view, 'kraft').find((server) => controllerIdAt(moment, server.id) === id)
  // Unknown for a combined node whose controller is not matched to a probe, because a change from the controller's open
  // port to the broker's closed one would look like a failed start.
  if (controller === undefined && moment.history.quorums.kraft?.voters?.includes(id) === true) return undefined
  const reason = controller === undefined ? downReasonOf(moment.judgement, id) : controller.reason
  // The reason `closed` shows nothing, because a proxy accepts and closes connections by itself.
  if (reason === 'refused') return 'closed'
  return controller?.state === 'up' || reason === 'hung' ? 'open' : undefined
}

/**
 * The margin added to a session's expected end. ZooKeeper expires a session up to a tick late, and a log line is read a
 * moment after it was written.
 */
const sessionSlackMs = 3_000

function mayHaveOldSession(id: number, { since }: ServerOutage, moment: Moment): boolean {
  const { at, history, judgement } = moment
  if (history.mode === 'kraft') return false
  if ((judgement.brokers.get(id)?.session.startBlockedSeconds ?? 0) > 0) return true
  const endsAt = history.deregistrations.unlistedAt.get(id) ?? since + sessionTimeoutMs(id, moment)
  return at.mono <= endsAt + sessionSlackMs
}

export function sessionTimeoutMs(id: number, { view, history, judgement }: Moment): number {
  const configs = view.configs?.value
  if (history.mode === 'kraft') return kraftTimeoutMs(configs)
  return zookeeperTimeoutMs(judgement.sessions.get(id)?.timeoutMs, configs, id)
}
