/**
 * Adds a check of the servers when the advice has been to wait for too long. A wait could otherwise last forever: a
 * supervisor can begin one start after another, and each election in the quorum restarts the timeout of a dead broker's
 * session.
 */
import { watchedSince } from '../../engine/questions/freshness.ts'
import { quorumBackAt } from '../../engine/questions/quorum/proof.ts'
import { lifecycleOf } from '../../engine/questions/servers/exits.ts'
import type { Situation } from '../../engine/situation.ts'
import { slowStartMs } from '../../engine/subjects/server-lifecycle/attempt.ts'
import { faultsOf } from '../../engine/tracking/faults/faults.ts'
import { quorumName } from './failover-text.ts'
import { targetsText, type Words } from '../../wording/step-words.ts'
import { brokerStep, type Step } from '../../wording/step.ts'

/**
 * How long a wait may last. A session's expiry, an election and a shrinking ISR each take less than a minute. A start
 * gets longer, for its log recovery.
 */
const maxWaitMs = ({ reason }: Step): number => (reason === 'starting' ? slowStartMs : 120_000)

const outages = [
  'cluster_unreachable',
  'quorum_lost',
  'leaderless',
  'unreachable_leader',
  'unreachable_isr',
  'writes_stalled',
  'under_min_isr',
] as const

const isWait = ({ action, notBefore }: Step): boolean => action === 'wait' || notBefore !== undefined

/**
 * Whether a wait needs no time limit here. A wait for maintenance ends when its turn (restart lock) expires. A wait for
 * a broker to catch up is replaced by another step if the lag stops shrinking.
 */
const endsByItself = ({ reason, kind }: Step): boolean =>
  reason === 'maintenance' || (reason === 'catching_up' && kind === 'broker')

/**
 * If the only steps of an outage have been waits for too long, returns the first wait, and a step that checks its
 * servers.
 */
export function overdueWait(
  situation: Situation,
  steps: readonly Step[],
): readonly [wait: Step, look: Step] | undefined {
  const listed = steps.filter(({ reason }) => reason !== 'stuck')
  const wait = listed.every(isWait) ? listed.find((step) => !endsByItself(step)) : undefined
  if (wait === undefined || situation.at.mono - waitingSince(situation, wait) < maxWaitMs(wait)) return undefined
  const { kind, targets } =
    wait.targets.length > 0 ? wait : brokerStep('wait', [...situation.judgement.brokers.keys()], wait.reason)
  return [wait, { action: 'check_broker', kind, targets, needed: targets.length, reason: 'wait_overdue' }]
}

/**
 * `mono` ms of the last progress: the quorum's return, or a change in the state of an awaited server. A countdown also
 * begins again at the exporter's start, because the server may have run while no exporter watched.
 */
function waitingSince(situation: Situation, { kind, targets, notBefore }: Step): number {
  const countedFrom = notBefore === undefined ? -Infinity : watchedSince(situation)
  const began = faultsOf(situation, outages).flatMap(({ holds, since }) => (holds === true ? (since ?? []) : []))
  const lifecycles = kind === 'topic' ? [] : targets.flatMap(({ id }) => lifecycleOf(situation, kind, id) ?? [])
  const changes = lifecycles.flatMap((lifecycle) =>
    [lifecycle.startingSince, lifecycle.outage?.since, lifecycle.unresponsiveUntil].flatMap((at) => at ?? []),
  )
  return Math.max(Math.min(...began), quorumBackAt(situation) ?? -Infinity, countedFrom, ...changes)
}

export const overdueWaitWords: Words = (step, situation) => ({
  instruction: `Look for progress in the log of ${targetsText(step)}: the wait takes unusually long.`,
  why: '',
  details: step.kind === 'broker' ? [`If it shows no cause, read the logs of ${quorumName(situation)}.`] : [],
  cautions: [],
})
