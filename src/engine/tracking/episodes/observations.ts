/** What one judgement shows of a server's current episode. Times are `mono` ms. */
import { slowBrokerTimes } from '../../../model/facts/broker-response-times.ts'
import { listHas } from '../../../model/helpers/int-lists.ts'
import { sources } from '../../../model/sources.ts'
import { lifecycleOf, mayBeCleanStop, settlingMs } from '../../questions/servers/exits.ts'
import { serverPresenceOf } from '../../questions/servers/reachability.ts'
import type { Situation } from '../../situation.ts'
import { downReasonOf } from '../../subjects/brokers/brokers.ts'
import { stillWorks } from '../../subjects/brokers/degraded.ts'
import type { EpisodeRecord, ServerEpisode } from '../../subjects/episodes/server-episodes.ts'
import { serversOf } from '../../subjects/quorum/metadata-mode.ts'
import { minDowntimeMs, type ServerLifecycle } from '../../subjects/server-lifecycle/lifecycle.ts'
import type { ServerOutage } from '../../subjects/server-lifecycle/server-outage.ts'
import { unresponsiveSinceOf } from '../failovers/servers.ts'
import { isInMaintenance, maintainedIn } from '../turn-phases.ts'
import { hasLossyLink } from './lossy-link.ts'

/** A slow response stays in a broker's response time for three probes, which take up to this long. */
const slowResponseShowsMs = 3_000

/** Whether the server is stopped, or catches up after a stop, in a turn. A turn that is not used excuses nothing. */
export function isStoppedInTurn(lifecycle: ServerLifecycle, situation: Situation): boolean {
  return situation.turns.some((turn) =>
    turn.servers.some(
      (server) =>
        lifecycleOf(situation, server.kind, server.id) === lifecycle &&
        (isInMaintenance(turn, server) || lifecycle.outage?.hasExited === true),
    ),
  )
}

/** The broker's response time, if that is slow. */
export function slowProbeMsOf({ kind, id }: ServerLifecycle, { view }: Situation): number | undefined {
  return kind === 'broker' ? slowBrokerTimes(view).get(Number(id))?.probeMs : undefined
}

/** `record` is the server's record as of the previous judgement. */
export function currentEpisodeOf(
  lifecycle: ServerLifecycle,
  record: EpisodeRecord,
  situation: Situation,
): ServerEpisode | undefined {
  const { kind, state, outage, hasResponded, returnedAt = -Infinity } = lifecycle
  if (!hasResponded || state === 'unknown') return undefined
  if (outage !== undefined) return whileUnresponsive(lifecycle, outage, situation)
  // A new process is slow while it loads its coordinators and catches up.
  if (kind !== 'broker' || situation.at.mono - returnedAt < settlingMs) return undefined
  return (
    whileStalled(lifecycle, situation) ??
    whileSlow(lifecycle, record.probeMs, situation) ??
    whileAwaitedOnLossyLink(lifecycle, record, situation)
  )
}

function whileUnresponsive(
  lifecycle: ServerLifecycle,
  outage: ServerOutage,
  situation: Situation,
): ServerEpisode | undefined {
  const [from, until] = [firstUnansweredAt(lifecycle, outage, situation), situation.at.mono]
  const presence = serverPresenceOf(situation, lifecycle)
  // Only the quorum's leader reports a controller that is not probed, and a new leader briefly misses every voter.
  if (presence === undefined && until - from < minDowntimeMs) return undefined
  const isConfirmed = presence !== 'unknown' && presence !== 'running'
  // A broker whose port still accepts connections has not stopped, even if it has left the cluster as quickly as in a
  // clean stop. A short session timeout has that effect, and KRaft does not report the timeout.
  const hangs = lifecycle.kind === 'broker' && downReasonOf(situation.judgement, Number(lifecycle.id)) === 'hung'
  if (outage.hasExited !== true && (hangs || !mayBeCleanStop(outage)))
    return {
      from,
      until,
      symptom: 'unresponsive',
      isConfirmed: isConfirmed || haveWritesWaited(lifecycle, situation),
    }
  const isPodRestart = (situation.podRestarts ?? [])
    .flatMap(maintainedIn)
    .some(({ kind, id }) => lifecycleOf(situation, kind, id) === lifecycle)
  return { from, until, symptom: 'exited', isConfirmed, mayBeCleanStop: mayBeCleanStop(outage), isPodRestart }
}

function firstUnansweredAt({ kind, id }: ServerLifecycle, outage: ServerOutage, situation: Situation): number {
  if (kind === 'broker') return Math.min(outage.since, unresponsiveSinceOf(situation, Number(id)) ?? Infinity)
  if (kind === 'controller')
    return Math.min(outage.since, serversOf(situation.view, 'kraft').find((each) => each.id === id)?.since ?? Infinity)
  return outage.since - (outage.hasExited === true ? 0 : sources.zookeeper.pace.deadlineMs)
}

/** The episode of a broker that responds, and keeps replication or writes from advancing. */
function whileStalled(lifecycle: ServerLifecycle, situation: Situation): ServerEpisode | undefined {
  const { at, judgement } = situation
  const degraded = judgement.brokers.get(Number(lifecycle.id))?.degraded
  if (degraded === undefined || stillWorks(degraded.reason) || mayStallHealthyBrokers(situation)) return undefined
  const from = at.mono - Math.max(0, at.wall - degraded.since)
  return { from, until: at.mono, symptom: 'stalled', isConfirmed: haveWritesWaited(lifecycle, situation) }
}

/** Healthy brokers are stalled too while the quorum is lost, and just after any broker was unresponsive. */
function mayStallHealthyBrokers({ at, judgement, history }: Situation): boolean {
  return (
    !judgement.failsOver ||
    [...history.lives.values()].some(
      ({ kind, outage, unresponsiveUntil = -Infinity }) =>
        kind === 'broker' && outage === undefined && at.mono - unresponsiveUntil < settlingMs,
    )
  )
}

/** A pause that is shorter than two deadlines shows only afterwards, as one slow response. */
function whileSlow(
  lifecycle: ServerLifecycle,
  lastProbeMs: number | undefined,
  situation: Situation,
): ServerEpisode | undefined {
  const probeMs = slowProbeMsOf(lifecycle, situation)
  if (probeMs === undefined) return undefined
  const until = situation.at.mono - (probeMs === lastProbeMs ? slowResponseShowsMs : 0)
  const from = until - probeMs
  return { from, until, symptom: 'slow', isConfirmed: haveWritesWaited(lifecycle, situation) }
}

/** A healthy follower can delay a commit by 1.5 s, and on a busy cluster some partition always waits for a shorter time. */
const minWaitMs = 2_000

/**
 * The episode of a broker whose link loses packets, while writes to its partitions wait. A short wait does not show which
 * replica is late, so it counts against this broker only if every other broker is healthy.
 */
function whileAwaitedOnLossyLink(
  lifecycle: ServerLifecycle,
  record: EpisodeRecord,
  situation: Situation,
): ServerEpisode | undefined {
  if (!hasLossyLink(lifecycle, record, situation) || mayStallHealthyBrokers(situation)) return undefined
  const areOthersHealthy = [...situation.judgement.brokers].every(
    ([id, { state, degraded, slowness }]) =>
      id === Number(lifecycle.id) || (state === 'up' && (degraded ?? slowness) === undefined),
  )
  if (!areOthersHealthy || !haveWritesWaited(lifecycle, situation)) return undefined
  const until = situation.at.mono
  return { from: until - minWaitMs, until, symptom: 'stalled', isConfirmed: true }
}

/**
 * Whether the leader of a partition with this broker in its ISR reports that the high watermark does not advance. Lost
 * packets of ours cannot fake that.
 */
function haveWritesWaited({ kind, id }: ServerLifecycle, { history, judgement }: Situation): boolean {
  const { partitions, stalls } = judgement
  if (kind !== 'broker' || partitions === undefined || history.stalls.stalls?.layout !== partitions.layout) return false
  const hasBroker = (row: number): boolean => listHas(partitions.isr, row, Number(id))
  return stalls?.rows.some(hasBroker) === true || history.stalls.backlogs.suspected(minWaitMs).some(hasBroker)
}
