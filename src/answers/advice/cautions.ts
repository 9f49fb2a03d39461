/**
 * The cautions of each problem: what the operator must not do while the problem lasts. Every output that shows a
 * problem's steps also shows its cautions.
 */
import { brokers, capitalize, count } from '../../model/text/text.ts'
import { rejectedCertificates } from '../../engine/questions/servers/certificates.ts'
import { combinedVoters, isCombinedController } from '../../engine/questions/servers/controllers.ts'
import type { Situation } from '../../engine/situation.ts'
import { stallingDirs, type Deferral } from './disk-steps.ts'
import { minIsrCautions } from './election-steps.ts'
import type { Problem } from './problem.ts'
import { startsBrokers } from './recovery.ts'
import { degradedAdvice, type DegradedAdvice } from './replication-faults.ts'
import { caution, type Caution } from '../../wording/sentences.ts'
import { registryName } from '../../wording/step-words.ts'
import { idsOf, type Step } from '../../wording/step.ts'

export type Cautions = (situation: Situation, problem: Problem) => readonly Caution[]

/** For a problem that needs no cautions beyond those of its steps. */
export const none: Cautions = () => []

/**
 * The caution that says why the steps do not restart a broker whose offline log directory stalls writes. It is given
 * only if there is exactly one such directory, and the restart has been deferred.
 */
export const ofStall: Cautions = (situation) => {
  const [only, ...others] = stallingDirs(situation)
  return only === undefined || others.length > 0 ? [] : ofDeferral(only)
}

export const ofLogDir: Cautions = (_, problem) => ofDeferral(problem)

function ofDeferral({ disk, deferral }: Pick<Problem, 'disk' | 'deferral'>): readonly Caution[] {
  return disk && deferral ? [{ against: 'stop', broker: disk.broker, text: deferralText(disk.broker, deferral) }] : []
}

export const ofLeaderless: Cautions = (situation) =>
  (situation.judgement.replication?.underMinIsr ?? 0) > 0 ? minIsrCautions(situation) : []

export const ofTotalOutage: Cautions = (situation, { steps }) => {
  const { judgement } = situation
  if (!steps.some(startsBrokers)) return []
  // A combined node starts its controller itself.
  if (!judgement.service.hasQuorum || combinedVoters(situation) !== undefined) return []
  const isWaiting = steps.some(({ action, reason }) => action === 'wait' && reason !== 'unclean_election')
  if (judgement.quorums.size > 0 || isWaiting || steps.some(({ reason }) => reason === 'lives')) return []
  const quorum = capitalize(registryName(situation))
  const which = judgement.brokers.size === 1 ? brokers([...judgement.brokers.keys()]) : 'brokers'
  return [caution('start', `${quorum} must be running before ${which} can start.`)]
}

export const ofLostQuorum: Cautions = (situation) => {
  // A combined node has to restart to load its controller's new certificate. That step has its own caution.
  const needsRestart = rejectedCertificates(situation).some(
    ({ kind, member }) => kind === 'controller' && isCombinedController(situation, member),
  )
  const { reachable, brokers: all } = situation.judgement
  const hangs = [...all.values()].some((broker) => broker.state === 'down' && broker.reason === 'hung')
  const mayRun = reachable === true || hangs || all.size === 0
  return mayRun && !needsRestart ? [caution('stop', 'Do not restart running brokers.', 'running_brokers')] : []
}

/** The warnings against stopping the degraded brokers that these steps are about. */
export function obstaclesOf(situation: Situation, steps: readonly Step[]): readonly Caution[] {
  const isAbout = ({ broker, reason }: DegradedAdvice): boolean =>
    steps.some((step) => step.reason === reason && idsOf(step).includes(broker))
  return degradedAdvice(situation)
    .filter((advice) => advice.obstacle !== undefined && isAbout(advice))
    .map((advice) => ({ against: 'stop', broker: advice.broker, text: obstacleText(advice) }))
}

/** Says why a degraded broker must not be stopped. Empty if nothing forbids the stop. */
function obstacleText({ broker, obstacle, steps }: DegradedAdvice): string {
  const mayNeedRestart = steps.some(({ action }) => action === 'check_settings')
  const opening = `${mayNeedRestart ? 'Otherwise, do' : 'Do'} not stop broker ${broker}`
  switch (obstacle?.kind) {
    case 'only_copy':
      return `${opening}: it has the only complete copy of ${count(obstacle.partitions, 'partition')}.`
    case 'no_successor':
      return `${opening}: no other in-sync replica is able to take over ${count(obstacle.partitions, 'partition')}.`
    case 'needed':
      return `If its disk hangs, kill broker ${broker} (kill -9). Otherwise keep it running: a stop would interrupt writes to ${count(obstacle.partitions, 'partition')}.`
    case 'no_failover':
      return `${opening} until failover works again.`
    case 'canary_only':
      return `${opening} unless its disk hangs or clients fail too: only the canary shows this fault.`
    case 'unreachable':
      return `${opening} unless its disk hangs: the fault may be in the exporter's connection to the broker.`
    case 'too_early':
      return `Broker ${broker} may only be slow. If nothing has changed in ten seconds, stop it, with kill -9 if the shutdown hangs.`
    case 'overloaded':
      return `${opening} unless its disk hangs: it responds slowly, so it may only be overloaded.`
    case 'other_stall':
      return `${opening} yet: other writes have begun to wait, so a second broker may be faulty.`
    case 'other_first':
      return `${opening} before broker ${obstacle.broker} has left the cluster.`
    case 'soon_only_copy':
      return `${opening}: it is about to have the only complete copy of the partitions that it leads.`
    case undefined:
      return ''
  }
}

/** Names the broker, because the sentence may follow steps for other brokers. */
function deferralText(broker: number, deferral: Deferral): string {
  switch (deferral.until) {
    case 'failover_works':
      return `Do not restart broker ${broker} until failover works again.`
    case 'others_replicate':
      return `Do not restart broker ${broker} yet: another in-sync replica may not be working. If writes still stall in a minute and no other broker is named, restart it.`
    case 'restarted':
      return `When broker ${deferral.broker} is back in sync, restart broker ${broker}.`
    case 'in_sync': {
      const need = deferral.partitions === 1 ? 'needs' : 'need'
      const until =
        deferral.faulty === undefined ? 'other replicas are in sync' : `broker ${deferral.faulty} replicates again`
      return `Do not restart broker ${broker} yet: ${count(deferral.partitions, 'partition')} ${need} it until ${until}.`
    }
  }
}
