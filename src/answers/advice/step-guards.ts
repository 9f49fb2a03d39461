/**
 * Safety rules that apply to the steps of every problem: never start a broker that would win an unclean election, never
 * start a server that is in maintenance, never wait for a failover without a proven quorum, and never forbid all
 * restarts while another step recommends one.
 */
import type { Stop } from '../../model/records/turns.ts'
import { list, truncate } from '../../model/text/text.ts'
import { seemsAvailable } from '../../engine/subjects/quorum/quorum.ts'
import { isQuorumSuspect, isQuorumUnproven, lostQuorum } from '../../engine/questions/quorum/proof.ts'
import { combinedVoters } from '../../engine/questions/servers/controllers.ts'
import { settlingMs } from '../../engine/questions/servers/exits.ts'
import { timeToReactMs } from '../../engine/questions/brokers/failover-timing.ts'
import type { Situation } from '../../engine/situation.ts'
import { isRecovery, recoverBrokers, startsBrokers } from './recovery.ts'
import { mayVote } from '../../engine/questions/what-if/processes.ts'
import { startOrderOf, type StartOrder } from '../../engine/questions/what-if/start-order.ts'
import { brokerStep, idsOf, type Step } from '../../wording/step.ts'

const awaitsStart = ({ action, reason }: Step): boolean => action === 'wait' && reason === 'starting'

/**
 * Changes the steps so that the brokers with the newest records start first. Until then, brokers that would win an
 * unclean election are held back.
 */
export function inSafeOrder(situation: Situation, steps: readonly Step[]): readonly Step[] {
  const at = steps.findIndex((step) => startsBrokers(step) || awaitsStart(step))
  const order = at < 0 ? undefined : startOrderOf(situation)
  if (order === undefined) return steps
  const { held, first, topics } = order
  const before = steps.slice(0, at)
  if (!canBeFollowed(situation, order)) return [...before, disableUncleanElections(topics), ...steps.slice(at)]
  const safe = steps.slice(at).flatMap((step) => (startsBrokers(step) ? without(step, held) : [step]))
  const named = safe.filter((step) => startsBrokers(step) || awaitsStart(step)).flatMap(idsOf)
  // Add a step to start the safe brokers, unless the steps already start one of them. One is enough for now, because
  // the steps are recomputed as soon as that broker answers.
  const missing = first.some((id) => named.includes(id)) ? [] : recoverBrokers(situation, first, 'newest_records')
  const hold: Step = {
    ...brokerStep('wait', held, 'unclean_election'),
    after: first,
    detail: list(topics.map((topic) => truncate(topic, 60))),
  }
  return [...before, ...missing, ...safe, hold]
}

/**
 * Whether the start order can be followed. Some broker must be safe to start, and a quorum must be possible without the
 * brokers that are held back.
 */
function canBeFollowed(situation: Situation, { held, first }: StartOrder): boolean {
  const voters = combinedVoters(situation)
  if (first.length === 0) return false
  if (voters === undefined || seemsAvailable(situation.judgement.quorums.get('kraft')) === true) return true
  return voters.filter((id) => !held.includes(id)).length > voters.length / 2
}

const maxTopics = 20

function disableUncleanElections(topics: readonly string[]): Step {
  const targets = topics.slice(0, maxTopics).map((name) => ({ id: name, name }))
  return { action: 'check_settings', kind: 'topic', targets, needed: targets.length, reason: 'unclean_election' }
}

function without(step: Step, brokers: readonly number[]): readonly Step[] {
  const targets = step.targets.filter(({ id }) => !brokers.includes(Number(id)))
  if (targets.length === step.targets.length) return [step]
  // `all_down` means "in any order", which no longer applies once some brokers are held back.
  const reason = step.reason === 'all_down' ? 'newest_records' : step.reason
  return targets.length === 0 ? [] : [{ ...step, targets, reason, needed: Math.min(step.needed, targets.length) }]
}

/**
 * Replaces the start of a server in maintenance with a wait, because the holder of its turn (restart lock) will start
 * it.
 */
export function withoutMaintenanceStarts(steps: readonly Step[], maintenance: Stop): readonly Step[] {
  const stopsQuorum = { zookeeper: maintenance.zookeepers.size > 0, controller: maintenance.controllers.size > 0 }
  return steps.flatMap((step): readonly Step[] => {
    const { kind, targets, needed } = step
    if (!isRecovery(step) || kind === 'topic') return [step]
    if (kind !== 'broker') {
      return stopsQuorum[kind] ? [{ action: 'wait', kind, targets, needed, reason: 'maintenance' }] : [step]
    }
    const planned = idsOf(step).filter((id) => maintenance.brokers.has(id))
    return planned.length === 0 ? [step] : [...without(step, planned), brokerStep('wait', planned, 'maintenance')]
  })
}

/**
 * Replaces the resumption of a hung broker with a wait, while the quorum is lost or has only just returned. A broker
 * whose request threads wait for the quorum recovers soon after the quorum does, and could not start again before. Only
 * a combined node is still resumed, because the quorum may be waiting for its vote.
 */
export function withoutEarlyResumes(situation: Situation, steps: readonly Step[]): readonly Step[] {
  const isSettling = timeToReactMs(situation) < settlingMs
  if (lostQuorum(situation) === undefined && !isSettling) return steps
  return steps.flatMap((step) => {
    if (step.kind !== 'broker' || step.action !== 'resume') return [step]
    const waiting = idsOf(step).filter((id) => !mayVote(situation, id))
    return waiting.length === 0 ? [step] : [...without(step, waiting), brokerStep('wait', waiting, 'quorum')]
  })
}

/**
 * While the quorum is unproven, replaces the wait for a failover or a smaller ISR with the recovery of the broker,
 * which helps with or without a quorum. On a managed service the wait stays: the user cannot start a broker, and the
 * wait's text there promises nothing.
 */
export function withoutForecasts(situation: Situation, steps: readonly Step[]): readonly Step[] {
  const waits = steps.filter(({ reason }) => reason === 'failover' || reason === 'leaves_isr')
  if (waits.length === 0 || situation.judgement.service.isManaged || !isQuorumUnproven(situation)) return steps
  // While the quorum is suspect, give each start the reason `no_failover`, whose text advises checking the quorum
  // first.
  const others = steps
    .filter((step) => !waits.includes(step))
    .map((step): Step =>
      startsBrokers(step) && isQuorumSuspect(situation) ? { ...step, reason: 'no_failover' } : step,
    )
  const named = others.filter((step) => startsBrokers(step) || awaitsStart(step)).flatMap(idsOf)
  const ids = waits.flatMap(idsOf).filter((id) => !named.includes(id))
  return [...others, ...recoverBrokers(situation, ids, 'no_failover')]
}

export function restartsBroker({ action, kind }: Step): boolean {
  return ['restart', 'stop', 'kill'].includes(action) && kind === 'broker'
}

/**
 * Does not resume or bring back a broker that another step stops. The stop rests on a diagnosis, and the other step
 * only on the broker being unresponsive.
 */
function withoutResumesOfStopped(all: readonly Step[], steps: readonly Step[]): readonly Step[] {
  const stopped = all
    .filter(restartsBroker)
    .filter(({ action }) => action !== 'restart')
    .flatMap(idsOf)
  return steps.flatMap((step) => (startsBrokers(step) && step.action !== 'start' ? without(step, stopped) : [step]))
}

/** Makes `steps`, and each "do not restart brokers" in them, agree with the starts and stops in `all`. */
export function inAgreementWith(all: readonly Step[], steps: readonly Step[]): readonly Step[] {
  const beside = all.some(restartsBroker) ? 'restart' : all.some(startsBrokers) ? 'start' : undefined
  if (beside === undefined) return steps
  return withoutResumesOfStopped(all, steps).map((step) => ({ ...step, beside }))
}
