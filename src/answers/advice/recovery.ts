/**
 * Builds the steps that recover brokers or a quorum: start, resume or bring back a server. If a server would only exit
 * again, a repair step comes before its start.
 */
import { isPodCause } from '../../model/facts/pod-state.ts'
import type { FailureReason } from '../../model/helpers/result.ts'
import { isFailedStart, type ServerExit } from '../../engine/subjects/brokers/exit-causes.ts'
import { isDiskFault, type ExitCause } from '../../model/facts/exit-lines.ts'
import { isUnreachableButRunning } from '../../engine/tracking/faults/connections.ts'
import { lostQuorum } from '../../engine/questions/quorum/proof.ts'
import type { QuorumKind } from '../../engine/subjects/quorum/quorum.ts'
import { unusableAtStart } from '../../engine/questions/servers/certificates.ts'
import { combinedVoters, controllerIdAt, kraftVoters } from '../../engine/questions/servers/controllers.ts'
import {
  cannotStart,
  currentAttempt,
  hasJustReturned,
  isStarting,
  lifecycleOf,
  outageOf,
} from '../../engine/questions/servers/exits.ts'
import { foreignControllers } from '../../engine/questions/servers/foreign-disks.ts'
import { quorumServers } from '../../engine/questions/servers/quorum-servers.ts'
import { wasShortLived } from '../../engine/tracking/server-lifecycle/short-lived.ts'
import { isNoResponse } from '../../engine/questions/servers/hosts.ts'
import { isContradicted } from '../../engine/questions/servers/reachability.ts'
import { brokerFailure, type Situation } from '../../engine/situation.ts'
import { slowStartMs } from '../../engine/subjects/server-lifecycle/attempt.ts'
import { isPortClosed, downReasonOf } from '../../engine/subjects/brokers/brokers.ts'
import type { Server } from '../../engine/subjects/quorum/metadata-mode.ts'
import { surveyOf } from '../../engine/questions/what-if/start-order.ts'
import { isWithoutSession, presenceOf, sessionStateOf } from '../../engine/questions/brokers/presence.ts'
import { lateExpiryMs } from '../../engine/subjects/brokers/session-timeout.ts'
import { sessionTimeoutMs } from '../../engine/tracking/server-lifecycle/evidence.ts'
import { type Action, type StepReason, type StepTarget, type Step, brokerStep, idsOf } from '../../wording/step.ts'

export function isRecovery({ action }: Step): boolean {
  return action === 'start' || action === 'resume' || action === 'bring_back'
}

export const startsBrokers = (step: Step): boolean => step.kind === 'broker' && isRecovery(step)

/**
 * A step that waits for a broker's old ZooKeeper session to expire. Its reason `old_session` is not part of the type
 * `StepReason`, because the public JSON never lists this wait as a step.
 */
export type SessionWait = Omit<Step, 'reason'> & { readonly reason: 'old_session' }

/**
 * If a step has to wait for a broker's old ZooKeeper session to expire, returns that wait. A broker that starts earlier
 * exits with NodeExists.
 * The advice text and `kafka_ha_next_step` show the wait as a separate step. The JSON shows it as `notBeforeSeconds`.
 */
export function sessionWaitBefore(step: Step): SessionWait | undefined {
  const mustWait = step.action !== 'wait' && step.notBefore !== undefined
  return mustWait ? { ...step, action: 'wait', reason: 'old_session' } : undefined
}

/**
 * The steps that bring these brokers back. If only `needed` of them are required, brokers that need no repair are
 * preferred. A broker with a known exit cause gets a repair step first, because it would otherwise exit again.
 */
export function recoverBrokers(
  situation: Situation,
  ids: readonly number[],
  reason: StepReason,
  needed = ids.length,
): readonly Step[] {
  if (ids.length === 0) return []
  const starting = ids.filter((id) => isStarting(situation, id))
  // A broker whose last start did not last still needs its repair while a supervisor starts it again.
  const relapsed = starting.filter((id) => wasShortLived(situation, 'broker', id))
  if (starting.length >= needed) return [...repairsOf(situation, relapsed), ...waitForStart(situation, starting)]
  // These brokers are running, so they get a check instead of a start. Either the exporter cannot reach them, or they
  // reject its connection.
  const alive = ids.filter((id) => sessionStateOf(situation, id).sessionAlive)
  const refusing = ids.filter((id) => rejections.has(reasonForSteps(situation, id)))
  const gone = ids.filter(
    (id) =>
      !isUnreachableButRunning(situation, id) && ![starting, alive, refusing].some((running) => running.includes(id)),
  )
  const checks = [
    ...(alive.length > 0 ? [brokerStep('check_network', alive, 'lives')] : []),
    ...(refusing.length > 0 ? [brokerStep('check_settings', refusing, 'refused')] : []),
  ]
  const chosen = withoutRepairIfEnough(situation, gone, needed)
  const repairs = repairsOf(situation, [...chosen, ...relapsed])
  const idle = chosen.filter((id) => !needsNoStart(situation, 'broker', id))
  return [...repairs, ...startSteps(situation, idle, reason, needed), ...checks]
}

function attemptMs(situation: Situation, kind: Server['kind'], id: string | number): number {
  return situation.at.mono - (currentAttempt(situation, kind, id)?.since ?? situation.at.mono)
}

/**
 * After a failed start, how long the next attempt must last before the start step is dropped. A supervisor's attempts
 * fail every few seconds, and the steps must not change with each of them.
 */
const minAttemptMs = 60_000

/**
 * Whether a start of the server is in progress. After a failed start, a new attempt counts only once it has lasted
 * `minAttemptMs`. Until then the start step stays, and its sentence gets a condition (`startCondition`).
 */
export function needsNoStart(situation: Situation, kind: Server['kind'], id: string | number): boolean {
  return lifecycleOf(situation, kind, id)?.state === 'starting' || attemptMs(situation, kind, id) >= minAttemptMs
}

/**
 * The failure reason that decides a broker's steps. A broker that cannot start counts as `refused` even if its port
 * accepts connections, because the listener is its next attempt, or the process that took its port.
 */
function reasonForSteps(situation: Situation, id: number): FailureReason | undefined {
  const reason = downReasonOf(situation.judgement, id)
  return cannotStart(situation, id) && (reason === 'hung' || reason === 'protocol') ? 'refused' : reason
}

/** The causes that brokers usually share, so that one step repairs them all. */
const sharedCauses: readonly StepReason[] = ['certificate_expired', 'too_many_files', 'quorum_timeout', 'short_lived']

function repairsOf(situation: Situation, ids: readonly number[]): readonly Step[] {
  const repairs = ids.flatMap((id) => repairBeforeStart(situation, id) ?? [])
  const shared = sharedCauses.flatMap((reason) => {
    const same = repairs.filter((step) => step.reason === reason)
    const [first] = same
    if (first === undefined) return []
    const isAlike = same.every(
      ({ error, hasStartFailed }) => error === first.error && hasStartFailed === first.hasStartFailed,
    )
    return { ...(isAlike && first), ...brokerStep(first.action, same.flatMap(idsOf), reason) }
  })
  return [...shared, ...repairs.filter(({ reason }) => !sharedCauses.includes(reason))]
}

const rejections: ReadonlySet<FailureReason | undefined> = new Set(['tls', 'auth', 'protocol'])

/** Narrows the brokers to those that need no repair, if there are enough of them. */
function withoutRepairIfEnough(situation: Situation, ids: readonly number[], needed: number): readonly number[] {
  const needNoRepair = ids.filter((id) => repairBeforeStart(situation, id) === undefined)
  return needNoRepair.length >= needed ? needNoRepair : ids
}

function startSteps(situation: Situation, ids: readonly number[], reason: StepReason, needed: number): readonly Step[] {
  const blocked = ids.filter((id) => startBlockedSeconds(situation, id) > 0)
  const awaitsShutdown = blocked.length > 0 && blocked.every((id) => sessionStateOf(situation, id).isStopping)
  const notBefore =
    blocked.length === 0 ? undefined : Math.max(...blocked.map((id) => startBlockedSeconds(situation, id)))
  const groups = groupsByAction(ids, (id) => reasonForSteps(situation, id), needed)
  // The reason `all_down` tells the operator to start all brokers "in any order". That does not fit a step for only
  // some of them, so use `down` if there are several steps.
  const groupReason = reason === 'all_down' && groups.length > 1 ? 'down' : reason
  return groups.map(([action, group]) => {
    // A killed process keeps its sockets open while its disk hangs, so it cannot be distinguished from a paused one.
    const hangs = action === 'resume' && group.some((id) => situation.judgement.degradation?.stopped?.has(id) === true)
    return {
      ...brokerStep(action, group, groupReason, Math.min(needed, group.length)),
      notBefore,
      ...(awaitsShutdown && { awaitsShutdown }),
      ...(hangs && { hangs }),
      ...(group.some((id) => isNoResponse(brokerFailure(situation, id)) && !cannotStart(situation, id)) && {
        mayBePaused: true,
      }),
      ...(group.some((id) => downReasonOf(situation.judgement, id) === undefined) &&
        situation.judgement.reachable === true && { isUnprobed: true }),
      unconfirmed: group.filter((id) => isOnlyRefusing(situation, id)),
    }
  })
}

/**
 * The brokers that are down and may have the last copy of a partition, whether or not a step names them yet. Leaves out
 * a broker whose process runs or may only be paused, because an operator has no reason to replace its disk.
 */
export function disksToKeep(situation: Situation): readonly number[] {
  const { brokers, degradation } = situation.judgement
  return [...surveyOf(situation).lastCopies].filter((id) => {
    const action = recoveryAction(reasonForSteps(situation, id))
    const mayRun =
      brokers.get(id)?.state === 'up' ||
      action === 'check_settings' ||
      (action === 'resume' && degradation?.stopped?.has(id) !== true) ||
      isStarting(situation, id) ||
      isUnreachableButRunning(situation, id) ||
      sessionStateOf(situation, id).sessionAlive === true
    return !mayRun
  })
}

const byEffort: readonly Action[] = ['start', 'resume', 'bring_back']

/**
 * Groups the servers by the action that their state calls for. If only `needed` of them must come back, returns a
 * single group that is large enough, and prefers the action that takes the least effort. Without such a group, returns
 * all groups.
 */
function groupsByAction<Each>(
  servers: readonly Each[],
  failureOf: (server: Each) => FailureReason | undefined,
  needed: number,
): readonly (readonly [Action, readonly Each[]])[] {
  const groups = [...Map.groupBy(servers, (server) => recoveryAction(failureOf(server)))]
  const enough = needed < servers.length ? groups.filter(([, group]) => group.length >= needed) : []
  const [chosen] = byEffort.flatMap((easiest) => enough.filter(([action]) => action === easiest))
  return chosen === undefined ? groups : [chosen]
}

/**
 * Whether a broker refuses connections although Kafka still lists it. Returns false if Kafka's broker list may be
 * stale: the list cannot change without a quorum, and cannot be read while no broker responds.
 */
function isOnlyRefusing(situation: Situation, id: number): boolean {
  const { judgement } = situation
  const isListCurrent = judgement.reachable === true && judgement.hasMetadata && lostQuorum(situation) === undefined
  if (sessionStateOf(situation, id).isStopping === true || currentAttempt(situation, 'broker', id) !== undefined)
    return false
  return isListCurrent && isPortClosed(downReasonOf(judgement, id)) && presenceOf(situation, id) === 'unknown'
}

/**
 * The repair that a broker needs so that it does not exit again. The repair fixes the broker's exit cause, frees
 * space on a disk that was last seen full or nearly full, or fixes the fault that had degraded the broker.
 */
export function repairBeforeStart(situation: Situation, id: number): Step | undefined {
  const { disks, degradation } = situation.judgement
  if (unusableAtStart(situation, id) !== undefined) return brokerStep('renew_certificate', [id], 'certificate_expired')
  const { cause: exit, failedStart } = outageOf(situation, 'broker', id) ?? {}
  const disk = disks.find(({ broker, state }) => broker === id && state !== 'failed')
  const fault = degradation?.stopped?.get(id)
  // A container's exit code does not say what to repair, so a known disk problem or fault takes precedence over it.
  const isVaguer = exit?.cause === 'container_exit' && (disk ?? fault) !== undefined
  // A start that failed only because it came too early needs no repair. It lacked a quorum or the expiry of the old
  // session, and the other steps take care of both.
  const wasEarly = exit?.failedStartAt !== undefined && failedStart?.isEarly === true
  if (exit !== undefined && !isVaguer && !wasEarly) {
    const action = brokerRepairOf(situation, id, exit)
    return { ...brokerStep(action, [id], exit.cause), ...factsOf(exit) }
  }
  if (disk === undefined) {
    // Advise no repair for a broker that seems hung, because it may only be paused: a paused process writes nothing
    // either. The step that resumes the broker says what to do if it is not paused.
    if (reasonForSteps(situation, id) === 'hung') return undefined
    if (fault !== undefined) return brokerStep('repair', [id], fault)
    const reason = unexplainedExit(situation, 'broker', id)
    return exit === undefined && reason !== undefined ? brokerStep('check_broker', [id], reason) : undefined
  }
  const reason = disk.state === 'full' ? 'disk_full' : 'disk_filling'
  return { ...brokerStep('make_room', [id], reason), detail: disk.path, lastFreeBytes: disk.usableBytes }
}

/** The reason to read a server's log before its next start, although no exit cause is known. */
function unexplainedExit(situation: Situation, kind: Server['kind'], id: string | number): StepReason | undefined {
  if (lifecycleOf(situation, kind, id)?.state === 'cannot_start') return 'start_failed'
  return wasShortLived(situation, kind, id) ? 'short_lived' : undefined
}

function factsOf(exit: ServerExit): Pick<Step, 'detail' | 'error' | 'hasStartFailed'> {
  return { detail: exit.detail || undefined, error: exit.error, hasStartFailed: isFailedStart(exit.cause, exit) }
}

function brokerRepairOf(situation: Situation, id: number, { cause, error }: ServerExit): Action {
  if (cause === 'disk_failed') return failedDirAction(situation, id, error)
  // A voter whose start timed out while no quorum works has no controller to reach: the voters fail to elect a leader.
  const isVoter = kraftVoters(situation)?.some((voter) => voter.id === id) === true
  const hasQuorum = situation.judgement.quorums.get('kraft')?.available === true
  return cause === 'quorum_timeout' && isVoter && !hasQuorum ? 'repair' : repairOf(cause)
}

function repairOf(cause: ExitCause): Action {
  if (cause === 'disk_full') return 'make_room'
  if (cause === 'id_in_use' || cause === 'start_interrupted') return 'check_settings'
  if (cause === 'quorum_timeout') return 'check_network'
  return cause === 'disk_failed' || cause === 'fatal_error' || isPodCause(cause) ? 'check_broker' : 'repair'
}

/** Kafka takes a log directory offline after any IOException, so only the exception can show that the disk is broken. */
export function failedDirAction(situation: Situation, id: number, error: string | undefined): Action {
  if (!isDiskFault(error)) return 'check_broker'
  // Never advise replacing the disk of a broker that has a partition's last in-sync replica. If that broker became
  // leader with an empty disk, the followers would truncate their logs.
  return surveyOf(situation).lastCopies.has(id) ? 'repair' : 'replace_disk'
}

/**
 * The steps for brokers that are starting: wait for them. If a start is slow, a conditional restart is added. The
 * operator must decide, because only the broker's log shows whether it is recovering its logs or is stuck.
 */
function waitForStart(situation: Situation, ids: readonly number[]): readonly Step[] {
  const slow = ids.filter((id) => attemptMs(situation, 'broker', id) >= slowStartMs)
  // Do not call a slow start stuck while the quorum is lost, because no broker can finish starting without a quorum.
  const isStuck = slow.length > 0 && lostQuorum(situation) === undefined
  return [brokerStep('wait', ids, 'starting'), ...(isStuck ? [brokerStep('restart', slow, 'stuck')] : [])]
}

/**
 * The seconds for which a start is blocked, or 0. When ZooKeeper regains its quorum, it restarts the timeout of every
 * session, so a killed broker then has to wait for the whole timeout.
 */
function startBlockedSeconds(situation: Situation, id: number): number {
  const { judgement } = situation
  const keepsOldSession =
    lostQuorum(situation) === 'zookeeper' &&
    judgement.mode !== 'kraft' &&
    isPortClosed(downReasonOf(judgement, id)) &&
    !isWithoutSession(situation, id)
  if (keepsOldSession) return Math.ceil((sessionTimeoutMs(id, situation) + lateExpiryMs) / 1_000)
  // A broker that stopped cleanly has closed its session, so it can start at once. If the exporter does not watch
  // ZooKeeper, only the broker's log can show that for the last broker to stop.
  if (!judgement.quorums.has('zookeeper') && outageOf(situation, 'broker', id)?.stop === 'clean') return 0
  return sessionStateOf(situation, id).startBlockedSeconds ?? 0
}

/**
 * The action for a server whose probes fail for this reason. A process that accepts connections is running, so it is
 * never started.
 */
function recoveryAction(reason: FailureReason | undefined): Action {
  if (reason === 'hung') return 'resume'
  if (rejections.has(reason)) return 'check_settings'
  return reason === 'timeout' || reason === 'no_route' ? 'bring_back' : 'start'
}

export function downBrokerIds({ judgement }: Situation): readonly number[] {
  return [...judgement.brokers].flatMap(([id, verdict]) => (verdict.state === 'down' ? [id] : []))
}

/**
 * The lost quorum whose servers must be started before any broker. Returns undefined for combined KRaft nodes, because
 * starting those brokers also starts the voters.
 */
export function quorumToStart(situation: Situation): QuorumKind | undefined {
  if (combinedVoters(situation) !== undefined) return undefined
  return lostQuorum(situation) ?? (isEverythingRefusing(situation) ? 'zookeeper' : undefined)
}

/**
 * Whether no broker responds and every ZooKeeper server refuses connections. An exporter that starts after a power cut
 * has never heard from ZooKeeper, so it cannot call the quorum lost. But ZooKeeper still has to start before any broker
 * can.
 */
function isEverythingRefusing(situation: Situation): boolean {
  const { reachable, mode, quorums } = situation.judgement
  // If the cluster has KRaft controllers, ZooKeeper may be down because a migration has retired it.
  if (mode === 'kraft' || quorums.has('kraft')) return false
  const servers = quorumServers(situation, 'zookeeper')
  return reachable === false && servers.length > 0 && servers.every(({ reason }) => reason === 'refused')
}

/** The steps that bring back the missing servers of a quorum. */
export function recoverQuorum(situation: Situation, quorum: QuorumKind): readonly Step[] {
  const voters = quorum === 'kraft' ? combinedVoters(situation) : undefined
  const starts = voters === undefined ? startServers(situation, quorum) : startVoters(situation, voters)
  const steps = [
    ...(quorum === 'zookeeper' ? restoreServerList(situation) : []),
    ...starts,
    ...repairForeignControllers(situation, quorum),
    ...replaceVoter(situation, quorum),
    ...waitForLaggingVoters(situation, quorum),
  ]
  if (steps.length > 0) return steps
  const action = hasJustReturned(situation, voters === undefined ? serverKinds[quorum] : 'broker')
    ? 'wait'
    : 'check_network'
  if (voters !== undefined) return [brokerStep(action, voters, 'no_majority')]
  const all = quorumServers(situation, quorum)
  const step = { kind: serverKinds[quorum], targets: targetsOf(situation, quorum, all), needed: all.length }
  // If the exporter watches none of the quorum's servers, it cannot name the ones that are down.
  return [
    all.length === 0
      ? { ...step, action: 'start', reason: 'quorum', isUnprobed: true }
      : { ...step, action, reason: 'no_majority' },
  ]
}

/** How long to wait for a starting voter before starting another. A voter loads only the cluster's metadata. */
const maxVoterStartMs = 120_000

const serverKinds = { kraft: 'controller', zookeeper: 'zookeeper' } as const

function startVoters(situation: Situation, voters: readonly number[]): readonly Step[] {
  const down = downBrokerIds(situation).filter((id) => voters.includes(id))
  return recoverBrokers(situation, down, 'quorum')
}

/**
 * Starts just enough servers to restore the majority. If ZooKeeper uses weighted groups, starts all servers that are
 * down, because not every subset of them would restore the quorum. Like a broker, a server that would exit again is
 * repaired first, unless the others are enough.
 */
function startServers(situation: Situation, quorum: QuorumKind): readonly Step[] {
  const all = quorumServers(situation, quorum)
  const unresponsive = all.filter((server) => server.state === 'down' && !isContradicted(situation, server))
  if (unresponsive.length === 0) return []
  const { failureMargin = -1, weighted } = situation.judgement.quorums.get(quorum) ?? {}
  const missing =
    weighted === undefined ? Math.min(unresponsive.length, Math.max(1, -failureMargin)) : unresponsive.length
  const kind = serverKinds[quorum]
  const idle = unresponsive.filter(({ id }) => !needsNoStart(situation, kind, id))
  // Wait for a starting server only up to `maxVoterStartMs` if another server could be started. That server may restore
  // the quorum sooner than a start that does not finish.
  const starting = unresponsive.filter(({ id }) => {
    const { startingSince } = lifecycleOf(situation, kind, id) ?? {}
    return startingSince !== undefined && (idle.length === 0 || situation.at.mono - startingSince < maxVoterStartMs)
  })
  const repairs = repairServers(situation, quorum)
  const isRepaired = ({ id }: Server, { targets }: Step): boolean => targets.some((target) => target.id === id)
  const relapsed = starting.filter(({ id }) => wasShortLived(situation, kind, id))
  if (starting.length >= missing)
    return [
      ...repairs.filter((step) => relapsed.some((server) => isRepaired(server, step))),
      {
        action: 'wait',
        kind,
        targets: targetsOf(situation, quorum, starting),
        needed: starting.length,
        reason: 'starting',
      },
    ]
  const needed = missing - starting.length
  const intact = idle.filter((server) => !repairs.some((step) => isRepaired(server, step)))
  const areEnough = intact.length >= needed
  const starts = groupsByAction(areEnough ? intact : idle, ({ reason }) => reason, needed).map(
    ([action, group]): Step => ({
      action,
      kind,
      targets: targetsOf(situation, quorum, group),
      needed: Math.min(needed, group.length),
      reason: action === 'check_settings' ? 'refused' : 'quorum',
      ...(group.some(({ failure }) => isNoResponse(failure)) && { mayBePaused: true }),
    }),
  )
  return areEnough ? starts : [...repairs, ...starts]
}

function repairServers(situation: Situation, quorum: QuorumKind): readonly Step[] {
  const kind = serverKinds[quorum]
  const causes = quorumServers(situation, quorum).flatMap((server) => {
    const { cause, ownCause, failedStart } = outageOf(situation, kind, server.id) ?? {}
    const exit = cause ?? ownCause?.exit
    // A server that started too early needs no repair: the start steps restore the quorum that it waited for.
    return exit === undefined || failedStart?.isEarly === true ? [] : { server, exit, isCertain: cause !== undefined }
  })
  const alike = Map.groupBy(causes, ({ exit, isCertain }) => `${isCertain} ${exit.detail} ${exit.error}`)
  const repairs = [...alike.values()].flatMap((group): Step | readonly Step[] => {
    const [{ exit, isCertain } = {}] = group
    if (exit === undefined) return []
    const servers = group.map(({ server }) => server)
    const targets = targetsOf(situation, quorum, servers)
    const needed = isCertain === true ? targets.length : 1
    return { action: repairOf(exit.cause), kind, targets, needed, reason: exit.cause, ...factsOf(exit) }
  })
  const unexplained = quorumServers(situation, quorum).filter(({ id }) =>
    causes.every(({ server }) => server.id !== id),
  )
  const looks = [...Map.groupBy(unexplained, ({ id }) => unexplainedExit(situation, kind, id))].flatMap(
    ([reason, servers]): Step | readonly Step[] =>
      reason === undefined
        ? []
        : {
            action: 'check_broker',
            kind,
            targets: targetsOf(situation, quorum, servers),
            needed: servers.length,
            reason,
          },
  )
  return [...repairs, ...looks]
}

/**
 * The step that repairs the server list of standalone ZooKeeper servers. It comes before any start, because a server
 * that is down may have the same zoo.cfg.
 */
export function restoreServerList(situation: Situation): readonly Step[] {
  const { strays = [] } = situation.judgement.quorums.get('zookeeper') ?? {}
  const servers = quorumServers(situation, 'zookeeper').filter(({ id }) => strays.includes(id))
  const targets = targetsOf(situation, 'zookeeper', servers)
  if (targets.length === 0) return []
  return [{ action: 'repair', kind: 'zookeeper', targets, needed: targets.length, reason: 'standalone' }]
}

/**
 * The repair of separate controllers with another cluster id. Such a controller keeps running, but never joins the
 * quorum.
 */
function repairForeignControllers(situation: Situation, quorum: QuorumKind): readonly Step[] {
  const targets = quorum === 'kraft' ? targetsOf(situation, quorum, foreignControllers(situation)) : []
  if (targets.length === 0) return []
  return [{ action: 'repair', kind: 'controller', targets, needed: targets.length, reason: 'wrong_disk' }]
}

/**
 * The step for the first controller with a new disk. The others follow later, because Kafka changes one voter at a
 * time.
 */
function replaceVoter({ judgement }: Situation, quorum: QuorumKind): readonly Step[] {
  return (judgement.quorums.get(quorum)?.newDisks ?? []).slice(0, 1).map(({ id }) => {
    const targets = [{ id: String(id), name: `controller ${id}` }]
    return { action: 'replace_voter', kind: 'controller', targets, needed: 1, reason: 'new_disk' }
  })
}

/**
 * A `wait` step for lagging KRaft voters. They need no action, because they are running and fetching the metadata log.
 */
function waitForLaggingVoters({ judgement }: Situation, quorum: QuorumKind): readonly Step[] {
  const targets = (judgement.quorums.get(quorum)?.lagging ?? []).map((id) => ({ id, name: `controller ${id}` }))
  if (targets.length === 0) return []
  return [{ action: 'wait', kind: 'controller', targets, needed: targets.length, reason: 'catching_up' }]
}

/** Names each server by its host, with the port if several servers share the host. A controller also gets its id. */
function targetsOf(situation: Situation, quorum: QuorumKind, servers: readonly Server[]): readonly StepTarget[] {
  const all = quorumServers(situation, quorum)
  return servers.map(({ id, host }) => {
    const isAlone = all.filter((server) => server.host === host).length === 1
    const place = isAlone ? host : id
    const voter = quorum === 'kraft' ? controllerIdAt(situation, id) : undefined
    return { id, name: voter === undefined ? place : `controller ${voter} (${place})` }
  })
}
