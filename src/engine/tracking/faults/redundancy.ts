/** The faults that reduce the redundancy of the brokers or of a quorum, and whether maintenance alone causes them. */
import type { Stop } from '../../../model/records/turns.ts'
import { combinedVoters } from '../../questions/servers/controllers.ts'
import { decidesFailover } from '../../subjects/quorum/metadata-mode.ts'
import {
  electionWindowMs,
  isSmallQuorum,
  seemsAvailable,
  type QuorumKind,
  type QuorumVerdict,
} from '../../subjects/quorum/quorum.ts'
import { isUnstable } from '../../questions/quorum/instability.ts'
import type { Situation, Watched } from '../../situation.ts'
import { present, type FaultContext, type Detection } from './fault.ts'
import { crashLoopOf } from '../../questions/servers/unstable.ts'
import { isQuorumNeeded } from '../../questions/migration/phase.ts'
import { isEmptyStop } from '../../questions/what-if/processes.ts'
import type { FailureRun } from '../../subjects/episodes/failure-runs.ts'

type Facts = Pick<Situation, 'view' | 'history' | 'judgement'>
type OfQuorum = Detection<QuorumKind>

const ofQuorum = (kind: QuorumKind): OfQuorum => ({ subject: { kind }, holds: true, detail: kind })

/**
 * The brokers that are in a crash loop. Brokers that are up without one are listed with `holds: false`, which is the
 * evidence that ends the fault.
 */
export function brokerCrashLoop(situation: Watched): readonly Detection<FailureRun | undefined>[] {
  return [...situation.judgement.brokers].flatMap(([id, { state }]) => {
    const run = crashLoopOf(situation, id)
    if (run === undefined && state !== 'up') return []
    return [{ subject: { broker: String(id) }, holds: run !== undefined, brokers: [id], detail: run }]
  })
}

export function noBrokerMargin(situation: Situation, { maintenance }: FaultContext): readonly Detection[] {
  const { brokers, margins, reachable, underReplicated } = situation.judgement
  // Stopping a voter of a one- or two-voter quorum also uses up the brokers' margin, because the quorum is then down
  // and no broker can fail over. If brokers are KRaft voters too, stopping any voter uses up that margin.
  const usesMargin =
    maintenance.brokers.size > 0 ||
    stoppedSmallQuorums(situation, maintenance).length > 0 ||
    (margins?.voters !== undefined && lacksOnlyStoppedVoters(situation, 'kraft', maintenance))
  const isPlanned =
    usesMargin && [...brokers].every(([id, { state }]) => state !== 'down' || maintenance.brokers.has(id))
  if (reachable !== true || margins === undefined) return [{ ...present, holds: undefined, isPlanned }]
  const isUsedUp = [margins.leader, margins.acksAll].some(({ redundant }) => redundant !== undefined && redundant < 1)
  // If replicas are missing and min ISR is not known, the margin for writes may already be used up.
  const isKnown = isUsedUp || margins.complete || underReplicated === 0
  return [{ ...present, holds: isKnown ? isUsedUp : undefined, isPlanned }]
}

export function noQuorumMargin(situation: Situation, { maintenance }: FaultContext): readonly OfQuorum[] {
  return neededQuorums(situation).map(([kind, verdict]) => {
    const { failureMargin, configuredVoters = 0, uncounted } = verdict
    // A negative margin means that the quorum is lost, which has its own alert. Treat the margin as unknown then, so
    // that the alert about the margin does not resolve.
    const isKnown = failureMargin !== undefined && failureMargin >= 0 && !lacksOnlyUnreachableVoters(verdict)
    const holds = isKnown ? failureMargin === 0 && configuredVoters > 2 : uncounted?.mayLackMargin
    return { ...ofQuorum(kind), holds, isPlanned: lacksOnlyStoppedVoters(situation, kind, maintenance) }
  })
}

export function votersMissing(situation: Situation, { maintenance }: FaultContext): readonly OfQuorum[] {
  return neededQuorums(situation).flatMap(([kind, verdict]) => {
    // A controller with a new disk needs an operator, also in maintenance, and after its old voter was removed.
    if (verdict.newDisks !== undefined) return [ofQuorum(kind)]
    const { servingVoters: serving, configuredVoters: all, lagging = [], uncounted } = verdict
    const areMissing = serving === undefined || all === undefined ? (uncounted?.missing.length ?? 0) > 0 : serving < all
    if (seemsAvailable(verdict) !== true || !areMissing || lacksOnlyUnreachableVoters(verdict)) return []
    // Combined nodes that are down are already shown as brokers.
    const areBrokers = kind === 'kraft' && combinedVoters(situation) !== undefined && lagging.length === 0
    const isPlanned = lacksOnlyStoppedVoters(situation, kind, maintenance)
    return [{ ...ofQuorum(kind), isPlanned, isShown: !areBrokers && !isPlanned }]
  })
}

export function zookeeperStandalone(situation: Situation): readonly OfQuorum[] {
  return neededQuorums(situation).flatMap(([kind, { strays }]) => (strays === undefined ? [] : [ofQuorum(kind)]))
}

/**
 * Whether all missing voters are running but unreachable, and only the probes count them as missing. The fault is then
 * probably in the exporter's own connection.
 */
function lacksOnlyUnreachableVoters({ isCountedByProbes, runningUnreachable = [], absent }: QuorumVerdict): boolean {
  return isCountedByProbes === true && runningUnreachable.length > 0 && absent.length === runningUnreachable.length
}

/**
 * The quorums that have to keep running. The servers of any other quorum are switched off one by one after a migration,
 * or after its rollback.
 */
function neededQuorums(situation: Situation) {
  return [...situation.judgement.quorums].filter(([kind]) => isQuorumNeeded(situation, kind))
}

/** Servers were shut down cleanly during a turn (a restart lock) or with their pod, and have not caught up yet. */
export function inMaintenance(_: Situation, { maintenance }: FaultContext): readonly Detection[] {
  return isEmptyStop(maintenance) ? [] : [{ ...present, brokers: [...maintenance.brokers] }]
}

/**
 * The controller changes that are tolerated within `electionWindowMs` in ZooKeeper mode. There the controller is a
 * broker, so a rolling restart of many brokers moves it many times.
 */
const maxControllerChanges = 10

/**
 * A quorum keeps losing its leader, or the controller keeps changing. The fault also holds while there is no leader,
 * because each election would otherwise restart the wait of its alert.
 */
export function quorumUnstable(situation: Situation): readonly Detection<QuorumKind | undefined>[] {
  const { at, judgement, history } = situation
  const ofQuorums = [...judgement.quorums].flatMap(([kind, { available }]) => {
    // Do not block stops while the quorum is lost. may-stop has a separate check (premise) for a lost quorum, which
    // allows the restart that may repair it.
    const allowsStops = available === false || !decidesFailover(situation, kind)
    return isUnstable(situation, kind) ? [{ holds: true, detail: kind, allowsStops }] : []
  })
  if (ofQuorums.length > 0) return ofQuorums
  // Frequent controller changes do not block a stop, because may-stop separately checks the current controller.
  const ofController = { ...present, isShown: false, allowsStops: true }
  const changes = history.controllerChanges.recent.filter((changedAt) => at.mono - changedAt < electionWindowMs)
  if (history.coordinator !== 'kraft' && changes.length > maxControllerChanges) return [ofController]
  // A process that has run for less than the window may have missed elections, so it cannot end the fault.
  const isWatched = judgement.reachable === true && at.mono - judgement.startedAt >= electionWindowMs
  return [{ ...ofController, holds: isWatched ? false : undefined }]
}

/** The quorums of one or two voters that maintenance has stopped. Such a quorum needs every voter for its majority. */
export function stoppedSmallQuorums(facts: Facts, maintenance: Stop): readonly QuorumKind[] {
  return [...facts.judgement.quorums].flatMap(([kind, verdict]) =>
    isSmallQuorum(verdict) && lacksOnlyStoppedVoters(facts, kind, maintenance) ? [kind] : [],
  )
}

/** Whether some voters of this quorum are in maintenance, and no other voters are missing. */
function lacksOnlyStoppedVoters({ view, history, judgement }: Facts, kind: QuorumKind, maintenance: Stop): boolean {
  const absent = judgement.quorums.get(kind)?.absent.length ?? 0
  if (kind === 'zookeeper') {
    const servers = [...(view.zookeeper?.value.servers.values() ?? [])]
    const missing = Math.max(absent, servers.filter(({ failure }) => failure !== undefined).length)
    return maintenance.zookeepers.size > 0 && missing <= maintenance.zookeepers.size
  }
  const combined = (history.quorums.kraft?.voters ?? []).filter((id) => maintenance.brokers.has(id))
  const stopped = new Set([...maintenance.controllers, ...combined.map(String)])
  return stopped.size > 0 && absent <= stopped.size
}
