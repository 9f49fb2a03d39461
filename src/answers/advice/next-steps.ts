/**
 * Decides which steps fix the faults of engine/tracking/faults/. The steps must meet two requirements:
 * - An operator who follows them, and does nothing else, ends the outage.
 * - Their order loses no record that a different order would keep.
 * Each kind of fault has an entry in `planners`. If several remedies are possible, a list of rules chooses the
 * remedy: the first rule that applies decides.
 */
import { isDeepStrictEqual } from 'node:util'
import { memoize } from '../../model/helpers/memoize.ts'
import { isFailoverOverdue, isSessionEnding } from '../../engine/questions/brokers/failover-timing.ts'
import { presenceOf, sessionStateOf } from '../../engine/questions/brokers/presence.ts'
import {
  affectedRows,
  isOutageInMetadata,
  shownFaults,
  type ShownFault,
  type AnyShownFault,
} from '../../engine/tracking/faults/faults.ts'
import { awaitingCatchUp, withReplicaIn } from '../../engine/tracking/faults/min-isr-recovery.ts'
import { haveSessionsExpired, isElecting, type StalledElectionsDetail } from '../../engine/tracking/faults/outages.ts'
import { outOfSyncBrokers } from '../../engine/tracking/faults/replicas.ts'
import { offlinePartitions } from '../../engine/questions/data-loss/offline-partitions.ts'
import { involvementIn } from '../../engine/tracking/faults/involvement.ts'
import { stallCauses } from '../../engine/questions/partitions/stall-causes.ts'
import { canaryFailures } from '../../engine/questions/partitions/stalled-writes.ts'
import { lostQuorum } from '../../engine/questions/quorum/proof.ts'
import { serversInMaintenance } from '../../engine/tracking/turn-phases.ts'
import { combinedVoters, controllerIdAt } from '../../engine/questions/servers/controllers.ts'
import { brokerFailure, isClosedInHandshake, type Situation } from '../../engine/situation.ts'
import { downReasonOf } from '../../engine/subjects/brokers/brokers.ts'
import {
  runningLeaders,
  soonUnderMinIsr,
  unreachableLeaders,
  type UnreachableLeader,
} from '../../engine/questions/what-if/pending-failover.ts'
import { none, ofLeaderless, ofLogDir, ofLostQuorum, ofStall, ofTotalOutage, type Cautions } from './cautions.ts'
import { withoutLockedOut } from './certificate-steps.ts'
import { diskAdvice, stallingDirs, type DiskAdvice } from './disk-steps.ts'
import { electionSteps, forcedElectionSteps, minIsrCautions } from './election-steps.ts'
import { withinEvidence } from './evidence.ts'
import { exitingVoterSteps, withExitingVoters } from './exiting-voter-steps.ts'
import { withHosts, withLookFromOutside } from './host-steps.ts'
import { forService } from './managed-steps.ts'
import { downBeforeSlow } from './problem-order.ts'
import { overdueWait } from './overdue-waits.ts'
import { withMetadataFirst } from './metadata-steps.ts'
import type { Problem, ProblemKind } from './problem.ts'
import {
  downBrokerIds,
  quorumToStart,
  recoverBrokers,
  recoverQuorum,
  repairBeforeStart,
  restoreServerList,
  startsBrokers,
} from './recovery.ts'
import {
  blockedFollowers,
  catchUpSteps,
  causeSteps,
  degradedAdvice,
  isrExpansionSteps,
  linkSteps,
  stepsWithoutCause,
  stuckReplicaSteps,
  throttleSteps,
} from './replication-faults.ts'
import { withRoomFirst } from './room-steps.ts'
import { accessStep, bySameFailure } from './connection-steps.ts'
import { firstToStart } from '../../engine/questions/what-if/start-order.ts'
import {
  inAgreementWith,
  inSafeOrder,
  withoutEarlyResumes,
  withoutForecasts,
  withoutMaintenanceStarts,
} from './step-guards.ts'
import { migrationStep } from './migration-steps.ts'
import { currentAttempt, isStarting } from '../../engine/questions/servers/exits.ts'
import { unstableStep } from './unstable-steps.ts'
import { brokerStep, idsOf, type StepReason, type Step, type StepTarget } from '../../wording/step.ts'
import { checkFaults, withCheckRows } from '../../checks/all.ts'
import type { OfCore } from '../../engine/tracking/faults/kinds.ts'

/** The steps of all problems in order, without duplicates. */
export function nextSteps(situation: Situation): readonly Step[] {
  const done = new Set<string>()
  // Leave out the step that restarts a broker whose startup seems stuck. The restart is right only if the broker's log
  // shows no progress. The advice text can say that, but a plain list of steps cannot.
  const all = problemsOf(situation).flatMap(({ steps }) => steps.filter(({ reason }) => reason !== 'stuck'))
  // Drop a `wait` step for a server that already has an action.
  const [actions, waits] = [
    all.filter(({ action }) => action !== 'wait'),
    all.filter(({ action }) => action === 'wait'),
  ]
  return forService(situation.judgement.service, [...actions, ...waits]).flatMap((step) => {
    // Some steps name a controller by its address, and others by its id.
    const serverOf = ({ id }: StepTarget): string =>
      `${step.kind} ${(step.kind === 'controller' ? controllerIdAt(situation, id) : undefined) ?? id}`
    const keyOf = (target: StepTarget): string =>
      `${serverOf(target)}${step.action === 'wait' ? '' : ` ${step.action}`}`
    // A "do not start it yet" step is kept even if the broker has another action.
    const isHold = step.action === 'wait' && step.reason === 'unclean_election' && !done.has('hold')
    // Keep both brokers of a broken link in its step, even if the step for another link has already named one of them.
    const isNewLink = step.reason === 'link' && !done.has(`link ${idsOf(step).join()}`)
    const targets = step.targets.filter((target) => isHold || isNewLink || !done.has(keyOf(target)))
    if (isNewLink) done.add(`link ${idsOf(step).join()}`)
    if (isHold) done.add('hold')
    for (const target of step.targets) done.add(keyOf(target)).add(serverOf(target))
    return targets.length === 0 ? [] : [{ ...step, targets, needed: Math.min(step.needed, targets.length) }]
  })
}

type ProblemPlan = Omit<Problem, 'kind'>
type ShownFaults<Kind extends ProblemKind = ProblemKind> = readonly ShownFault<Kind>[]

interface ProblemPlanner<Kind extends ProblemKind> {
  readonly plan: (situation: Situation, faults: ShownFaults<Kind>) => readonly ProblemPlan[]
  /** The problem's cautions: what the operator must not do while it lasts, whatever its steps are. */
  readonly cautions: Cautions
}

/**
 * Builds a planner that groups the brokers by the way in which their connections fail, and makes one problem of each
 * group.
 */
function perFailure(stepOf: (situation: Situation, brokers: BrokerIds) => Step) {
  return (situation: Situation, faults: ShownFaults): readonly ProblemPlan[] => {
    const all = faults.flatMap((fault) => fault.brokers)
    return bySameFailure(situation, all).map((brokers) => ({ brokers, steps: [stepOf(situation, brokers)] }))
  }
}

/** Builds a planner that makes a single problem of all faults of a kind. */
function together(stepsOf: (situation: Situation, brokers: BrokerIds) => readonly Step[]) {
  return (situation: Situation, faults: ShownFaults): readonly ProblemPlan[] => {
    const brokers = faults.flatMap((fault) => fault.brokers)
    return [{ brokers, steps: stepsOf(situation, brokers) }]
  }
}

/**
 * The planner for each kind of problem. The order of the entries is the order of the steps: first the kinds that affect
 * clients, then those that only reduce redundancy.
 */
const corePlanners: { readonly [Kind in OfCore<ProblemKind>]: ProblemPlanner<Kind> } = {
  // This comes first, because a repair of the cluster may wipe the broker's disk.
  stray_logs: { plan: together((_, brokers) => [brokerStep('repair', brokers, 'stray_logs')]), cautions: none },
  cluster_unreachable: {
    plan: together((situation, brokers) =>
      decide([reachAliveBrokers, waitIfStarting, startVotersTogether, startNewestFirst], situation, brokers),
    ),
    cautions: ofTotalOutage,
  },
  // This comes before the outages that an unsafe migration causes, because their usual steps rely on a failover.
  migration_unsafe: { plan: ofMigration, cautions: none },
  leaderless: {
    plan: together((situation) => [
      ...decide(
        [startAwaited, startAllWithoutIsr, repairAwaitedDisks, waitForElection],
        situation,
        offlineDirs(situation),
      ),
      ...forcedElectionSteps(situation),
    ]),
    cautions: ofLeaderless,
  },
  unreachable_leader: { plan: together(unreachableLeader), cautions: none },
  min_isr_raised: { plan: together(minIsrRaised), cautions: none },
  under_min_isr: { plan: underMinIsr, cautions: minIsrCautions },
  unreachable_isr: { plan: together(writesWait), cautions: none },
  writes_stalled: { plan: together(writesStalled), cautions: ofStall },
  canary_failing: { plan: together(writesStalled), cautions: ofStall },
  quorum_lost: {
    plan: (situation, faults) =>
      faults.map(({ subject, brokers }) => {
        const quorum = subject['kind'] === 'kraft' ? 'kraft' : 'zookeeper'
        return { quorum, brokers, steps: recoverQuorum(situation, quorum) }
      }),
    cautions: ofLostQuorum,
  },
  voters_exiting: { plan: together(exitingVoterSteps), cautions: none },
  zookeeper_standalone: {
    plan: (situation) => [{ quorum: 'zookeeper', brokers: [], steps: restoreServerList(situation) }],
    cautions: none,
  },
  no_elections: {
    plan: (situation, faults) =>
      faults.map(({ detail }) => ({ brokers: [], steps: restoreElections(situation, detail) })),
    cautions: none,
  },
  no_new_connections: {
    plan: perFailure((_, brokers) => brokerStep('check_broker', brokers, 'no_new_connections')),
    cautions: none,
  },
  broker_degraded: {
    plan: (situation, faults) =>
      degradedGroups(situation, faults).map((brokers) => ({ brokers, steps: stepsIfDegraded(situation, brokers) })),
    cautions: none,
  },
  link_broken: { plan: together(linkSteps), cautions: none },
  isr_not_expanding: { plan: together(isrExpansionSteps), cautions: none },
  replicas_stuck: { plan: together(stuckReplicaSteps), cautions: none },
  // Check the network first, because a broker cannot start if it cannot reach ZooKeeper or the controllers.
  broker_unregistered: {
    plan: together((situation, brokers) => [
      brokerStep('check_network', brokers, 'not_registered'),
      ...(lostQuorum(situation) === undefined ? [brokerStep('restart', brokers, 'not_registered')] : []),
    ]),
    cautions: none,
  },
  broker_down: { plan: together((situation, brokers) => recoverBrokers(situation, brokers, 'down')), cautions: none },
  log_dir_offline: { plan: logDirs, cautions: ofLogDir },
  replicas_offline: { plan: logDirs, cautions: ofLogDir },
  broker_unstable: { plan: ofUnstable, cautions: none },
  throttled: { plan: together(throttleSteps), cautions: none },
  catching_up: { plan: (situation, faults) => faults.flatMap((fault) => catchingUp(situation, fault)), cautions: none },
  voters_missing: {
    plan: (situation, faults) =>
      faults.map(({ detail: quorum }) => {
        // Leave out the network check, because running voters briefly drop out of the quorum during an election.
        const steps = recoverQuorum(situation, quorum).filter(({ reason }) => reason !== 'no_majority')
        return { quorum, brokers: [], steps }
      }),
    cautions: none,
  },
  voter_unstable: { plan: ofUnstable, cautions: none },
  controller_disputed: {
    plan: (_, faults) =>
      faults.map(({ detail: { byBrokers, inZookeeper } }) => ({
        brokers: [byBrokers, inZookeeper],
        // The step deletes the /controller znode, which does not exist while ZooKeeper has no controller.
        steps: inZookeeper < 0 ? [] : [brokerStep('replace_controller', [inZookeeper], 'disputed')],
      })),
    cautions: none,
  },
  migration_stuck: { plan: ofMigration, cautions: none },
  cannot_connect: { plan: perFailure(accessStep), cautions: none },
  maintenance: { plan: together(waitForMaintenance), cautions: none },
}

/** The problem of a fault whose check declares steps, with just those steps. Empty for any other fault. */
export function problemOfCheck(situation: Situation, fault: AnyShownFault): readonly Problem[] {
  const row = checkFaults.get(fault.kind)
  if (row?.shows !== 'steps') return []
  // The table of reasons also has those of the checks, although `StepReason` does not list them.
  const steps = row.steps(fault.detail, situation) as readonly Step[]
  return [{ kind: fault.kind as ProblemKind, brokers: fault.brokers, fault, steps }]
}

const ofCheck: ProblemPlanner<ProblemKind> = {
  plan: (situation, faults) => faults.flatMap((fault) => problemOfCheck(situation, fault)),
  cautions: none,
}

const planners = withCheckRows<ProblemPlanner<never>>(
  corePlanners,
  { order: 'finding', usual: 'replicas_offline' },
  ({ shows }) => (shows === 'steps' ? ofCheck : undefined),
) as { readonly [Kind in ProblemKind]: ProblemPlanner<Kind> }

const problemKinds = Object.keys(planners) as readonly ProblemKind[]

function plansFor<Kind extends ProblemKind>(
  situation: Situation,
  kind: Kind,
  faults: ShownFaults<Kind>,
): readonly ProblemPlan[] {
  return planners[kind].plan(situation, faults)
}

export const cautionsOfProblem: Cautions = (situation, problem) =>
  planners[problem.kind]
    .cautions(situation, problem)
    // The user of a managed service neither starts nor stops servers.
    .filter(({ against }) => against === 'change' || !situation.judgement.service.isManaged)

/** All current problems, in the order of `planners`, except that slow brokers follow whatever is down. */
export const problemsOf = memoize((situation: Situation): readonly Problem[] => {
  const found = [...Map.groupBy(shownFaults(situation, problemKinds), ({ kind }) => kind)].flatMap(([kind, faults]) => {
    const isPlanned = faults.some((fault) => fault.isPlanned)
    return plansFor(situation, kind, faults).map((plan): Problem => {
      const needed = withQuorumFirst(situation, withoutForecasts(situation, plan.steps))
      const possible = withoutLockedOut(situation, withExitingVoters(situation, needed))
      const ordered = withoutEarlyResumes(situation, inSafeOrder(situation, possible))
      const steps = isPlanned ? withoutMaintenanceStarts(ordered, serversInMaintenance(situation)) : ordered
      return {
        kind,
        ...plan,
        steps: withLookFromOutside(situation, withMetadataFirst(situation, withRoomFirst(situation, steps))).map(
          (step) => withinEvidence(situation, step),
        ),
      }
    })
  })
  const all = found.flatMap(({ steps }) => steps)
  const [wait, look] = overdueWait(situation, all) ?? []
  const withLook = (steps: readonly Step[]) => (wait && look && steps.includes(wait) ? [look, ...steps] : steps)
  return downBeforeSlow(situation, found).map((problem) => ({
    ...problem,
    steps: forService(
      situation.judgement.service,
      inAgreementWith(all, withLook(problem.steps)).map((step) => withHosts(situation, step, all)),
    ),
  }))
})

/** Returns the steps to take, or undefined if the rule does not apply. */
type Rule<Facts> = (situation: Situation, facts: Facts) => readonly Step[] | undefined

/** The first rule that applies decides. */
function decide<Facts>(rules: readonly Rule<Facts>[], situation: Situation, facts: Facts): readonly Step[] {
  for (const rule of rules) {
    const steps = rule(situation, facts)
    if (steps !== undefined) return steps
  }
  return []
}

type BrokerIds = readonly number[]

const sessionAlive = (situation: Situation, id: number): boolean => sessionStateOf(situation, id).sessionAlive === true

/**
 * The step for brokers that the exporter cannot reach although they still have a session. They are alive, so the step
 * is to check the exporter's network, not to restart them.
 */
function checkNetworkTo(alive: BrokerIds): readonly Step[] {
  return alive.length === 0 ? [] : [brokerStep('check_network', alive, 'lives')]
}

const isDegraded = (situation: Situation, id: number): boolean =>
  degradedAdvice(situation).some(({ broker }) => broker === id)

/**
 * The steps for those of these brokers that were degraded before they stopped responding. Their request threads are
 * blocked and their sessions stay alive, so neither a failover nor a network check would end the outage.
 */
function stepsIfDegraded(situation: Situation, ids: BrokerIds): readonly Step[] {
  return [...new Set(degradedAdvice(situation).flatMap(({ broker, steps }) => (ids.includes(broker) ? steps : [])))]
}

/**
 * Groups the degraded brokers into problems. The brokers that respond slowly share one problem, and every other broker
 * has its own.
 */
function degradedGroups(situation: Situation, faults: ShownFaults): readonly BrokerIds[] {
  const groupOf = (id: number): BrokerIds =>
    degradedAdvice(situation).find(({ broker }) => broker === id)?.slow?.ids ?? [id]
  return [...new Set(faults.flatMap(({ brokers }) => brokers.map(groupOf)))]
}

const waitIfStarting: Rule<BrokerIds> = (situation, ids) =>
  ids.length > 0 && ids.every((id) => isStarting(situation, id)) ? recoverBrokers(situation, ids, 'down') : undefined

// No broker answers.

const reachAliveBrokers: Rule<BrokerIds> = (situation, ids) => {
  const alive = ids.filter((id) => sessionAlive(situation, id))
  if (alive.length === 0) return undefined
  const down = ids.filter((id) => presenceOf(situation, id) === 'down')
  return [...checkNetworkTo(alive), ...recoverBrokers(situation, down, 'down')]
}

/** Combined KRaft nodes must start together: a node that starts alone waits for a quorum, and exits after a minute. */
const startVotersTogether: Rule<BrokerIds> = (situation) => {
  const voters = combinedVoters(situation) ?? []
  return voters.length > 1
    ? [...networkCheckIfUnreachable(situation), ...recoverBrokers(situation, voters, 'voter')]
    : undefined
}

/** Starts one broker that has all records. The other brokers follow in later steps, once that broker is back. */
const startNewestFirst: Rule<BrokerIds> = (situation, ids) => {
  const newest = firstToStart(situation, ids)
  const isOrderFree = newest.length === 0 && ids.every((id) => repairBeforeStart(situation, id) === undefined)
  const starts = isOrderFree
    ? recoverBrokers(situation, ids, 'all_down')
    : recoverBrokers(situation, newest.length === 0 ? ids : newest, 'newest_records', 1)
  return [
    ...networkCheckIfUnreachable(situation),
    ...quorumFirst(situation),
    ...starts,
    ...certificateCheckIfClosed(situation),
  ]
}

// Partitions have no leader.

type OfflineDirs = readonly DiskAdvice[]

function offlineDirs(situation: Situation): OfflineDirs {
  return diskAdvice(situation).filter(({ disk }) => disk.state !== 'filling')
}

/**
 * Starts the brokers of the last ISR, because they can lead without losing records. A broker that left the ISR earlier
 * may lack records.
 */
const startAwaited: Rule<unknown> = (situation) =>
  awaitedDown(situation).length > 0 && !isElecting(situation)
    ? [...quorumFirst(situation), ...startAwaitedInOrder(situation)]
    : undefined

/**
 * If the last ISRs are unknown, starts all brokers that are down. This happens when the exporter itself started during
 * the outage.
 */
const startAllWithoutIsr: Rule<unknown> = (situation) =>
  situation.judgement.awaited === undefined && downBrokerIds(situation).length > 0
    ? [...quorumFirst(situation), ...recoverBrokers(situation, downBrokerIds(situation), 'down')]
    : undefined

/** Repairs the offline log directory that holds a partition's last in-sync replica. */
const repairAwaitedDisks: Rule<OfflineDirs> = (situation, offline) => {
  const awaited = offline.filter(({ disk }) => offlinePartitions(situation).withOfflineReplica.has(disk.broker))
  return awaited.length === 0 ? undefined : awaited.flatMap(({ steps }) => steps)
}

const waitForElection: Rule<unknown> = (situation) => [...quorumFirst(situation), ...electionSteps(situation)]

/**
 * Starts the broker that the most leaderless partitions wait for, then the other awaited brokers. If any one of several
 * brokers could lead all the leaderless partitions, the step asks for just one of them.
 */
function startAwaitedInOrder(situation: Situation): readonly Step[] {
  const { awaited, health } = situation.judgement
  const ids = awaitedDown(situation)
  const maxAwaited = awaited?.get(ids[0] ?? -1)
  const equallyAwaited = ids.filter((id) => awaited?.get(id) === maxAwaited)
  if (maxAwaited === health?.leaderless) return recoverBrokers(situation, equallyAwaited, 'awaited', 1)
  return [
    ...recoverBrokers(situation, ids.slice(0, 1), 'awaited'),
    ...recoverBrokers(situation, ids.slice(1), 'awaited'),
  ]
}

/** The awaited brokers that do not respond, sorted by how many partitions wait for them, highest first. */
function awaitedDown({ judgement: { awaited, brokers } }: Situation): readonly number[] {
  return [...(awaited ?? [])]
    .filter(([id]) => brokers.get(id)?.state !== 'up')
    .sort(([a, countA], [b, countB]) => countB - countA || a - b)
    .map(([id]) => id)
}

// Leaders do not answer.

type Leaders = readonly UnreachableLeader[]

const brokersOf = (leaders: Leaders): BrokerIds => leaders.map(({ id }) => id)
const canFailOver = (leaders: Leaders): boolean => leaders.some(({ partitions, stranded }) => stranded < partitions)

function unreachableLeader(situation: Situation): readonly Step[] {
  const all = unreachableLeaders(situation)
  const { misrouted, refusing } = runningLeaders(situation)
  const leaders = all.filter(
    ({ id }) => !isDegraded(situation, id) && !misrouted.includes(id) && !refusing.includes(id),
  )
  const alive = brokersOf(leaders).filter((id) => sessionAlive(situation, id))
  const others = leaders.filter(({ id }) => !alive.includes(id))
  const rules = [restoreQuorum, replaceStalledController, explainOverdueFailover, failOverOrStart]
  const steps = others.length === 0 ? [] : decide(rules, situation, others)
  const cures = stepsIfDegraded(situation, brokersOf(all))
  const addresses = misrouted.length === 0 ? [] : [brokerStep('check_settings', misrouted, 'wrong_address')]
  return [...cures, ...steps, ...addresses, ...stepsIfRefusing(situation, refusing), ...checkNetworkTo(alive)]
}

/**
 * The steps for leaders that refuse requests for their partitions. A lost quorum comes first, because it leaves the
 * brokers with different metadata. A broker with an offline log directory gets that directory's repair instead of a
 * check.
 */
function stepsIfRefusing(situation: Situation, ids: BrokerIds): readonly Step[] {
  if (ids.length === 0) return []
  const dirs = offlineDirs(situation).filter(({ disk }) => ids.includes(disk.broker))
  const unexplained = ids.filter((id) => !isDegraded(situation, id) && !dirs.some(({ disk }) => disk.broker === id))
  const checks = unexplained.length === 0 ? [] : [brokerStep('check_broker', unexplained, 'not_serving')]
  return [...quorumFirst(situation), ...dirs.flatMap(({ steps }) => steps), ...checks]
}

const restoreQuorum: Rule<Leaders> = (situation, leaders) =>
  lostQuorum(situation) === undefined ? undefined : withoutQuorum(situation, brokersOf(leaders))

/**
 * Replaces a controller that has stopped electing partition leaders. No other broker is restarted, because without
 * elections that broker's partitions would go offline too.
 */
const replaceStalledController: Rule<Leaders> = (situation, leaders) => {
  const [stalled] = canFailOver(leaders) ? shownFaults(situation, ['no_elections']) : []
  return stalled && restoreElections(situation, stalled.detail)
}

/**
 * Handles unreachable leaders that Kafka still lists after a session timeout has passed. Either the leaders are alive
 * behind a network fault, or there is no quorum to replace them.
 */
const explainOverdueFailover: Rule<Leaders> = (situation, leaders) => {
  const ids = brokersOf(leaders)
  const isUnexplained = (id: number): boolean => sessionStateOf(situation, id).expiresInSeconds === undefined
  const mayStillLead = (id: number): boolean =>
    presenceOf(situation, id) === 'unknown' && currentAttempt(situation, 'broker', id) === undefined
  const isUndecided = canFailOver(leaders) || ids.every(mayStillLead)
  if (!isUndecided || !ids.every(isUnexplained) || !isFailoverOverdue(situation, 'unreachable_leader')) return undefined
  if (ids.every((id) => presenceOf(situation, id) === 'down')) return recoverBrokers(situation, ids, 'down')
  return [brokerStep('check_network', ids, 'overdue'), ...recoverBrokers(situation, ids, 'overdue')]
}

/** If a partition has another in-sync replica, waits for its failover. Otherwise starts the partition's leader. */
const failOverOrStart: Rule<Leaders> = (situation, leaders) => {
  const needed = leaders.filter(({ stranded }) => stranded > 0)
  const starts = recoverBrokers(situation, brokersOf(needed), 'only_copy')
  if (!canFailOver(leaders)) return starts
  const detail = String(needed.reduce((sum, { stranded }) => sum + stranded, 0))
  const counted = starts.map((step) => (step.reason === 'only_copy' ? { ...step, detail } : step))
  const failover = failoverOf(situation, brokersOf(leaders))
  return needed.length === 0 ? [failover] : [{ ...failover, mayBePartial: true }, ...counted]
}

function failoverOf(situation: Situation, ids: readonly number[], reason: StepReason = 'failover'): Step {
  const waits = ids.flatMap((id) => sessionStateOf(situation, id).expiresInSeconds ?? [])
  // A hung broker may never fail over. A paused broker loses its session, but one whose disk or request threads hang
  // looks the same at first, and keeps it.
  const hangs = ids.some((id) => downReasonOf(situation.judgement, id) === 'hung' && !isSessionEnding(situation, id))
  // If the sessions of these brokers have already expired, the wait is 0: Kafka should fail over at any moment.
  const notBefore =
    waits.length > 0 ? Math.max(1, ...waits) : !hangs && haveSessionsExpired(situation, ids) ? 0 : undefined
  return { ...brokerStep('wait', ids, reason), notBefore, ...(hangs && { hangs }) }
}

function restoreElections(situation: Situation, stalled: StalledElectionsDetail): readonly Step[] {
  const { judgement } = situation
  const { isCutOff, controller: id, isControllerABroker } = stalled
  if (isCutOff) return [brokerStep('check_network', [...judgement.brokers.keys()], 'cut_off')]
  // In ZooKeeper mode, force a controller election instead of restarting the controller. The broker that is listed as
  // controller may have resigned already. Restarting it would then fix nothing and take its partitions offline.
  if (judgement.coordinator !== 'kraft') return [brokerStep('replace_controller', [id], 'not_electing')]
  const downReason = downReasonOf(judgement, id)
  // If the exporter cannot reach the node that leads the quorum, suspect the network, which may hide the other nodes
  // too.
  if (isControllerABroker && downReason !== undefined && downReason !== 'hung')
    return [brokerStep('check_network', [id], 'lives')]
  if (isControllerABroker) return [brokerStep('restart', [id], 'not_electing')]
  const targets = [{ id: String(id), name: `controller ${id}` }]
  return [{ action: 'restart', kind: 'controller', targets, needed: 1, reason: 'not_electing' }]
}

function ofMigration(
  situation: Situation,
  faults: ShownFaults<'migration_unsafe' | 'migration_stuck'>,
): readonly ProblemPlan[] {
  return faults.map(({ brokers, detail }) => ({
    brokers,
    migration: detail.name,
    steps: [migrationStep(detail, situation)],
  }))
}

function ofUnstable(_: Situation, faults: ShownFaults<'broker_unstable' | 'voter_unstable'>): readonly ProblemPlan[] {
  return faults.flatMap(({ brokers, detail }) =>
    detail === undefined ? [] : [{ brokers, unstable: detail, steps: [unstableStep(detail)] }],
  )
}

function minIsrRaised({ judgement }: Situation): readonly Step[] {
  const targets = [...judgement.minIsrRaised.keys()].map((name) => ({ id: name, name }))
  return [{ action: 'check_settings', kind: 'topic', targets, needed: targets.length, reason: 'min_isr_raised' }]
}

function underMinIsr(situation: Situation): readonly ProblemPlan[] {
  const offline = offlineDirs(situation)
  const brokers = downBrokerIds(situation).filter((id) => !isDegraded(situation, id))
  const repairs = offline.flatMap(({ steps }) => steps)
  const needed = withReplicaIn(situation, brokers, affectedRows(situation, 'under_min_isr'))
  const others = brokers.filter((id) => !needed.includes(id))
  const returns =
    needed.length > 0
      ? [...recoverBrokers(situation, needed, 'min_isr'), ...catchUpBesideStarts(situation, offline)]
      : [
          ...repairs,
          ...isrExpansionSteps(situation),
          ...throttleSteps(situation),
          ...waitForCatchUp(situation, offline),
        ]
  const cures = [
    ...quorumFirst(situation),
    ...causeSteps(situation, involvementIn(situation, 'under_min_isr')),
    ...returns,
  ]
  return [{ brokers, steps: [...cures, ...recoverBrokers(situation, others, 'down')] }]
}

/** The steps for partitions that can reach min ISR without the brokers that are down. No ISR grows without a quorum. */
function catchUpBesideStarts(situation: Situation, offline: OfflineDirs): readonly Step[] {
  if (lostQuorum(situation) !== undefined) return []
  const stuck = unableToCatchUp(situation, offline)
  return catchUpSteps(
    situation,
    awaitingCatchUp(situation).followers.filter((id) => !stuck.includes(id)),
  )
}

/** The brokers that have an offline log directory, are unregistered, or are known to fetch nothing. */
function unableToCatchUp(situation: Situation, offline: OfflineDirs): BrokerIds {
  return [
    ...offline.map(({ disk }) => disk.broker),
    ...situation.judgement.registrations.lost,
    ...blockedFollowers(situation),
  ]
}

function waitForCatchUp(situation: Situation, offline: OfflineDirs): readonly Step[] {
  const stuck = unableToCatchUp(situation, offline)
  const ids = outOfSyncBrokers(situation).filter((id) => !stuck.includes(id))
  return ids.length === 0 && stuck.length === 0 ? [brokerStep('wait', [], 'out_of_sync')] : catchUpSteps(situation, ids)
}

// Writes with acks=all wait for followers that do not answer.

function writesWait(situation: Situation, brokers: BrokerIds): readonly Step[] {
  const failed = brokers.filter((id) => !isDegraded(situation, id))
  const alive = failed.filter((id) => sessionAlive(situation, id))
  const others = failed.filter((id) => !alive.includes(id))
  const rules = [restoreQuorumForIsr, waitIfStarting, startIfIsrStays, startBeforeMinIsr, waitForIsrShrink]
  const steps = others.length === 0 ? [] : decide(rules, situation, others)
  return [...stepsIfDegraded(situation, brokers), ...steps, ...checkNetworkTo(alive)]
}

/** Restores the quorum first, because no ISR can shrink without it. */
const restoreQuorumForIsr: Rule<BrokerIds> = (situation, ids) =>
  lostQuorum(situation) === undefined ? undefined : withoutQuorum(situation, ids)

const startBeforeMinIsr: Rule<BrokerIds> = (situation, ids) =>
  soonUnderMinIsr(situation).size > 0
    ? [failoverOf(situation, ids, 'leaves_isr'), ...recoverBrokers(situation, readyToStart(situation), 'min_isr')]
    : undefined

const startIfIsrStays: Rule<BrokerIds> = (situation, ids) =>
  isFailoverOverdue(situation, 'unreachable_isr') ? recoverBrokers(situation, ids, 'down') : undefined

const waitForIsrShrink: Rule<BrokerIds> = (situation, ids) => [failoverOf(situation, ids, 'leaves_isr')]

/**
 * The brokers to start because partitions will soon be under min ISR without them. Prefers those that can start right
 * now because their old sessions have expired. If none can start yet, returns all of them.
 */
function readyToStart(situation: Situation): readonly number[] {
  const rows = soonUnderMinIsr(situation)
  const gone = downBrokerIds(situation).filter((id) => !sessionAlive(situation, id))
  const down = withReplicaIn(situation, gone, (row) => rows.has(row))
  const ready = down.filter((id) => (sessionStateOf(situation, id).startBlockedSeconds ?? 0) === 0)
  return ready.length === 0 ? down : ready
}

// Brokers respond, but writes or replication do not work.

/**
 * The steps for stalled writes. A lost quorum comes first and counts as a cause, because no ISR can shrink without it.
 */
function writesStalled(situation: Situation, leaders: BrokerIds): readonly Step[] {
  const { isThrottled, isComplete } = stallCauses(situation)
  const cures = causeSteps(situation, involvementIn(situation, 'writes_stalled'))
  const lost = lostQuorum(situation)
  const quorum = lost === undefined ? [] : recoverQuorum(situation, lost)
  const others =
    cures.length > 0 || isComplete || lost !== undefined
      ? cures
      : stepsWithoutCause(situation, leaders, canaryFailures(situation, isOutageInMetadata(situation)))
  const throttles = throttleSteps(situation).filter(
    ({ action }) => isThrottled || (action === 'remove_throttle' && cures.length === 0),
  )
  return [...quorum, ...stallingDirs(situation).flatMap(({ steps }) => steps), ...throttles, ...others]
}

function logDirs(situation: Situation, faults: ShownFaults): readonly ProblemPlan[] {
  const isOfFault = ({ disk }: DiskAdvice): boolean =>
    faults.some(({ subject }) => subject['broker'] === String(disk.broker) && subject['log_dir'] === disk.path)
  return diskAdvice(situation)
    .filter(isOfFault)
    .map((advice) => ({ brokers: [advice.disk.broker], ...advice }))
}

function waitForMaintenance(situation: Situation): readonly Step[] {
  const { brokers, controllers, zookeepers } = serversInMaintenance(situation)
  const waitFor = (kind: Step['kind'], ids: readonly string[]): readonly Step[] => {
    const targets = ids.map((id) => ({ id, name: kind === 'controller' ? `controller ${id}` : id }))
    return ids.length === 0 ? [] : [{ action: 'wait', kind, targets, needed: ids.length, reason: 'maintenance' }]
  }
  // A combined node is named once, as a broker.
  const separate = [...controllers].filter((id) => !brokers.has(Number(id)))
  return [
    ...waitFor('broker', [...brokers].map(String)),
    ...waitFor('controller', separate),
    ...waitFor('zookeeper', [...zookeepers]),
  ]
}

/**
 * The problem of brokers that are catching up. There is none if other problems already have the steps for all of these
 * brokers.
 */
function catchingUp(
  situation: Situation,
  { brokers, detail: { unlisted } }: ShownFault<'catching_up'>,
): readonly ProblemPlan[] {
  const planned = serversInMaintenance(situation).brokers
  const hasOwnProblem = (id: number): boolean => planned.has(id) || blockedFollowers(situation).has(id)
  if (brokers.length > 0 && brokers.every(hasOwnProblem)) return []
  if (unlisted.length > 0) return [{ brokers: unlisted, steps: [brokerStep('wait', unlisted, 'registering')] }]
  const offline = offlineDirs(situation)
  const steps = waitForCatchUp(situation, offline)
  return steps.length === 0 && offline.length === 0 ? [] : [{ brokers, steps }]
}

/**
 * The steps for failed brokers while the quorum is lost. Their partitions cannot fail over, so the brokers must be
 * brought back. With combined KRaft nodes, all brokers that are down are started, because that also restores the
 * quorum.
 */
function withoutQuorum(situation: Situation, ids: readonly number[]): readonly Step[] {
  const voters = combinedVoters(situation)
  const down = downBrokerIds(situation)
  return [...quorumFirst(situation), ...recoverBrokers(situation, voters === undefined ? ids : down, 'no_failover')]
}

/**
 * The steps that restore a lost quorum. They come first, because brokers can neither start nor fail over without it.
 */
function quorumFirst(situation: Situation): readonly Step[] {
  const kind = quorumToStart(situation)
  return kind === undefined ? [] : recoverQuorum(situation, kind)
}

/**
 * Puts the recovery of a lost quorum first if a step is about a hung or degraded broker, which may only be waiting for
 * the quorum.
 */
function withQuorumFirst(situation: Situation, steps: readonly Step[]): readonly Step[] {
  const lost = lostQuorum(situation)
  const mayWait = (id: number): boolean => isDegraded(situation, id) || downReasonOf(situation.judgement, id) === 'hung'
  if (lost === undefined || !steps.some((step) => step.kind === 'broker' && idsOf(step).some(mayWait))) return steps
  // If the steps already start brokers, use `quorumFirst`, which adds no steps for combined KRaft nodes: starting those
  // brokers also restores the quorum.
  const quorum = steps.some(startsBrokers) ? quorumFirst(situation) : recoverQuorum(situation, lost)
  const others = steps.filter((step) => !quorum.some((first) => isDeepStrictEqual(first, step)))
  const isCure = (step: Step): boolean => degradedAdvice(situation).some((advice) => advice.steps.includes(step))
  return [...quorum, ...others.filter((step) => !isCure(step)), ...others.filter(isCure)]
}

/**
 * Suggests a network check if no broker's host responds at all, because the brokers may be healthy and merely
 * unreachable from the exporter.
 */
function networkCheckIfUnreachable(situation: Situation): readonly Step[] {
  const down = downBrokerIds(situation)
  const areUnreachable =
    down.length > 0 && down.every((id) => ['timeout', 'no_route'].includes(downReasonOf(situation.judgement, id) ?? ''))
  return areUnreachable ? [brokerStep('check_network', down, 'host_silent')] : []
}

/**
 * Suggests a certificate check if every broker's connection is closed during the TLS handshake. The brokers may be
 * rejecting the client certificate, although a proxy in front of dead brokers causes the same symptom.
 */
function certificateCheckIfClosed(situation: Situation): readonly Step[] {
  const down = downBrokerIds(situation)
  const failures = down.map((id) => brokerFailure(situation, id))
  const isEach = down.length > 0 && failures.every((failure) => failure !== undefined && isClosedInHandshake(failure))
  return isEach ? [brokerStep('check_settings', down, 'certificate')] : []
}
