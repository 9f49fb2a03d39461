/**
 * Decides whether servers may be stopped now. A premise is a requirement for a safe stop, and an objection says why a
 * premise fails. A yes requires that fresh facts confirm every premise in the table `premises`. A turn is a restart
 * lock that the caller holds after a yes. The may-stop answer, `kafka_ha_broker_stop_allowed` and the restart plan all
 * come from `judgeStop`. The sentences are in may-stop/stop-text.ts.
 */
import type { OtherTurns } from './shared-turns.ts'
import { listHas } from '../../model/helpers/int-lists.ts'
import { memoize } from '../../model/helpers/memoize.ts'
import { podText } from '../../model/facts/pods.ts'
import { isSameServer, serversIn, stopOf, type Stop } from '../../model/records/turns.ts'
import { isRunningUnreachable } from '../../engine/subjects/brokers/brokers.ts'
import { isImpaired } from '../../engine/subjects/brokers/details.ts'
import { areLogEndsWithheld } from '../../engine/questions/partitions/stalled-writes.ts'
import { hasLagJustFallen } from '../../engine/questions/partitions/followers.ts'
import { isCanary } from '../../engine/subjects/partitions/table.ts'
import { hasLastedAMinute, type Situation } from '../../engine/situation.ts'
import {
  arePartitionsJudged,
  arePodsCurrent,
  hasStaleMinIsr,
  isTopologyCurrent,
  unloadedCoordinators,
  whyMinIsrIsUnread,
} from '../../engine/questions/what-if/freshness.ts'
import { nextSteps } from '../advice/next-steps.ts'
import { degradedAdvice, stopsBroker } from '../advice/replication-faults.ts'
import { hasOfflineReplicas, noEffects, without, type StopEffects } from '../../engine/questions/what-if/without.ts'
import { withNewConnections } from '../../engine/questions/what-if/new-connections.ts'
import {
  exceptServers,
  isEmptyStop,
  joiningNodes,
  noServers,
  leavingServers,
  stoppingServers,
  withAllNames,
  terminatingServers,
} from '../../engine/questions/what-if/processes.ts'
import {
  areBrokerConfigsKnown,
  canElectZookeeperLeader,
  canFailOver,
  keepsConnections,
  keepsMajority,
  objectToRestart,
} from '../../engine/questions/what-if/quorums.ts'
import {
  acceptableReasons,
  assumes,
  fails,
  holds,
  ruleOf,
  type ObjectionCause,
  type PremiseResult,
  type GateSituation,
  type Objection,
  type PremiseName,
  type StopQuestion,
} from '../../engine/questions/what-if/objections.ts'
import { areOthersReplicating } from './replicating.ts'
import { hasNoOpenFault } from '../../engine/tracking/faults/open-faults.ts'
import { lastRunningCopy, lastCopyBesideFailingLeader } from '../../engine/questions/what-if/running-copies.ts'
import { keepsMigrationSafe } from '../../engine/questions/migration/stops.ts'
import { problemsOfMigration } from '../../engine/questions/migration/problems.ts'
import { presenceOf } from '../../engine/questions/brokers/presence.ts'
import { currentAttempt } from '../../engine/questions/servers/exits.ts'
import { formerBrokers } from '../../engine/questions/servers/former.ts'
import { idsOf, type Step } from '../../wording/step.ts'
import { judgeDeparture } from './for-good.ts'
import { failingObjections, withUnknownFailures } from './failing.ts'

export interface Premise extends PremiseResult {
  readonly name: PremiseName
}

export interface StopRequest {
  /** The objections that the caller has chosen to override with `--accept`. */
  readonly accepted?: readonly string[]
  /**
   * The time at which the request arrived (monotonic ms). Set only for a request that takes a turn, because such a
   * request must be judged on freshly read facts.
   */
  readonly takenAt?: number | undefined
  /** The caller stops a whole rack, including any node in it that the exporter does not know yet. */
  readonly isByRack?: boolean
  /** The servers will not come back. */
  readonly isForGood?: boolean
}

export interface StopVerdict {
  readonly answer: 'yes' | 'no' | 'unknown'
  /** The servers to stop. A combined KRaft node is listed both as a broker and as a controller. */
  readonly stop: Stop
  /** The premises that apply to these servers. */
  readonly premises: readonly Premise[]
  /** The objections that block the stop. */
  readonly against: readonly Objection[]
  readonly accepted: readonly Objection[]
  /** Objections that do not block the stop, because the next steps recommend this very restart. */
  readonly advised: readonly Objection[]
}

/** The may-stop question, plus the effects that the stop would have on partitions. */
interface Case extends StopQuestion {
  readonly effects: StopEffects
  readonly isByRack: boolean
}

/** Checks one premise. Returns undefined if the premise does not apply to these servers. */
type Check = (question: Case) => PremiseResult | undefined

const forBrokers =
  (check: Check): Check =>
  (question) =>
    question.stop.brokers.size > 0 ? check(question) : undefined
const forRunningBrokers =
  (check: Check): Check =>
  (question) =>
    question.running.size > 0 ? check(question) : undefined

/** Skips a check for brokers that are in no ISR: stopping them removes no leader, coordinator or in-sync replica. */
const forServingBrokers =
  (check: Check): Check =>
  (question) =>
    isServing(question) ? check(question) : undefined

/** The premises, in the order in which an answer lists them. `servers` and `turn` are judged outside this table. */
const premises: readonly (readonly [PremiseName, Check])[] = [
  ['metadata', forRunningBrokers(isMetadataCurrent)],
  ['min-isr', forServingBrokers(isMinIsrCurrent)],
  ['replicas', forRunningBrokers(keepsReplicas)],
  ['replicating', forServingBrokers((question) => areOthersReplicating(question, question.effects))],
  ['copies', forBrokers(keepsCopies)],
  ['majority', keepsMajority],
  ['election', canElectZookeeperLeader],
  ['connections', (question) => withNewConnections(question, keepsConnections(question))],
  ['failover', (question) => objectToRestart(question) ?? hasQuorum(question)],
  ['coordinators', forServingBrokers(areCoordinatorsLoaded)],
  ['reassignments', forRunningBrokers(hasNoReassignments)],
  ['started', forRunningBrokers(haveAllStarted)],
  ['topics', forBrokers(areTopicsVisible)],
  ['migration', keepsMigrationSafe],
  ['faults', (question) => withUnknownFailures(question, hasNoOpenFault(question))],
]

export function judgeStop(situation: GateSituation, named: Stop, request: StopRequest = {}): StopVerdict {
  const stop = withAllNames(situation, named)
  // The other servers that may stop at any moment. Those in `stopping` have a turn or a terminating pod. The rest are
  // about to fail.
  const leaving = exceptServers(leavingServers(situation), stop)
  const stopping = exceptServers(stoppingServers(situation), stop)
  const isAccepted = (objection: Objection): boolean => request.accepted?.includes(ruleOf(objection).reason) === true
  const judge = (others: Stop): readonly Premise[] => judgePremises(situation, stop, others, request)

  const found = judge(noServers)
  const restart = isEmptyStop(stopping) && objectionsOf(found).length > 0 ? advisedRestart(situation, stop) : undefined
  const alone = restart !== undefined || mayNeedNewAddress(situation, stop) ? found.map(withOnlyCopy) : found
  // The leaving servers block the stop if their absence adds an objection that the caller has not accepted.
  const isBlocked = !isEmptyStop(leaving) && !addedObjections(alone, judge(leaving)).every(isAccepted)
  const overlaps = isBlocked ? whyLeaving(situation, stopping) : []
  const failing = isBlocked ? failingObjections(situation, stop) : []
  const unread: readonly Objection[] = arePodsCurrent(situation, request.takenAt) ? [] : [{ cause: 'pods_unread' }]
  const all: readonly Premise[] = [
    ...(request.isForGood === true ? judgeDeparture({ situation, stop, takenAt: request.takenAt }) : []),
    ...withFailing(alone, failing),
    { name: 'turn', objections: [...overlaps, ...unread] },
  ]

  const objections = objectionsOf(all)
  const unaccepted = objections.filter((objection) => !isAccepted(objection))
  const against = unaccepted.filter((objection) => restart === undefined || !isCostOf(situation, restart, objection))
  return {
    answer: answerOf(against),
    stop,
    premises: all,
    against,
    accepted: objections.filter(isAccepted),
    advised: unaccepted.filter((objection) => !against.includes(objection)),
  }
}

/** Adds the objections for the servers that are about to fail to the premise `faults`. */
function withFailing(judged: readonly Premise[], failing: readonly Objection[]): readonly Premise[] {
  if (failing.length === 0) return judged
  const others = judged.find(({ name }) => name === 'faults')?.objections ?? []
  return [...judged.filter(({ name }) => name !== 'faults'), { name: 'faults', objections: [...failing, ...others] }]
}

/** For each broker, whether it may be stopped on its own. Omits brokers that are not up or whose answer is unknown. */
export function stoppableBrokers(situation: GateSituation, otherTurns?: OtherTurns): ReadonlyMap<number, boolean> {
  const allowed = new Map<number, boolean>()
  for (const [id, { state }] of situation.judgement.brokers) {
    if (state !== 'up') continue
    const stop = { ...noServers, brokers: new Set([id]) }
    const { answer } = judgeStop(situation, stop)
    if (answer !== 'unknown') allowed.set(id, answer === 'yes' && otherTurns?.objectionTo(stop) === undefined)
  }
  return allowed
}

/** The answer is no if any objection is certain and the caller cannot accept it, even if other facts are unknown. */
function answerOf(against: readonly Objection[]): StopVerdict['answer'] {
  if (against.length === 0) return 'yes'
  const rules = against.map(ruleOf)
  if (rules.some(({ answer, reason }) => answer === 'no' && !acceptableReasons.includes(reason))) return 'no'
  return rules.some(({ answer }) => answer === 'unknown') ? 'unknown' : 'no'
}

/** The objections of all premises. A lost quorum comes first, because nothing else can be repaired without a quorum. */
function objectionsOf(judged: readonly Premise[]): readonly Objection[] {
  const rank = ({ cause }: Objection): number => (cause === 'quorum_lost' ? 0 : 1)
  return judged.flatMap(({ objections }) => objections).sort((a, b) => rank(a) - rank(b))
}

/**
 * Judges all premises.
 * A broker that is registered but does not respond may be dead, or may be serving behind a broken load balancer. If
 * such a broker is to be stopped, the stop is judged twice: first assuming that the broker is down, then assuming that
 * it is running. If the second judgement finds additional objections, the answer is unknown.
 */
function judgePremises(
  situation: GateSituation,
  stop: Stop,
  held: Stop,
  { takenAt, isByRack = false }: StopRequest,
): readonly Premise[] {
  const judge = (running: readonly number[]): readonly Premise[] => {
    const question: StopQuestion = { situation, stop, running: new Set(running), held, takenAt }
    const effects =
      arePartitionsJudged(situation) || areMajoritiesJudged(situation) || running.length === 0
        ? without(situation, question)
        : noEffects
    return premises.flatMap(([name, check]) => {
      const evidence = check({ effects, isByRack, ...question })
      return evidence === undefined ? [] : [{ name, ...evidence }]
    })
  }
  const { brokers } = situation.judgement
  const ids = [...stop.brokers]
  const isDegraded = (id: number): boolean => degradedAdvice(situation).some(({ broker }) => broker === id)
  const running = ids.filter(
    (id) => brokers.get(id)?.state === 'up' || currentAttempt(situation, 'broker', id) !== undefined || isDegraded(id),
  )
  const isDown = (id: number): boolean => presenceOf(situation, id) === 'down' || formerBrokers(situation).includes(id)
  const unconfirmed = ids.filter((id) => !running.includes(id) && !isDown(id))
  const ifDown = judge(running)
  if (ids.length === 0) return ifDown
  if (unconfirmed.length === 0) return [{ name: 'servers', ...holds }, ...ifDown]
  const ifRunning = judge([...running, ...unconfirmed])
  if (addedObjections(ifDown, ifRunning).length > 0) {
    return [{ name: 'servers', ...fails({ cause: 'unreachable', brokers: unconfirmed }) }, ...ifDown]
  }
  const isStricterIfDown = addedObjections(ifRunning, ifDown).length > 0
  return [{ name: 'servers', ...holds }, ...(isStricterIfDown ? ifDown : ifRunning)]
}

/** The objections in `after` that are new since `before`, or that now affect more partitions. */
function addedObjections(before: readonly Premise[], after: readonly Premise[]): readonly Objection[] {
  const known = objectionsOf(before)
  const sizeOf = ({ partitions }: Objection): number => partitions?.count ?? 0
  return objectionsOf(after).filter(
    (added) => !known.some((old) => old.cause === added.cause && sizeOf(old) >= sizeOf(added)),
  )
}

/**
 * The objections that name the leaving servers: those in a turn, and those whose pods are terminating. A server with
 * both is named for its pod, because releasing the turn would not help.
 */
function whyLeaving(situation: Situation, leaving: Stop): readonly Objection[] {
  const terminating = terminatingServers(situation).filter(({ server }) =>
    serversIn(leaving).some((other) => isSameServer(other, server)),
  )
  const pods = [...new Set(terminating.map(({ pod }) => podText(pod)))]
  const withTurn = exceptServers(leaving, withAllNames(situation, stopOf(terminating.map(({ server }) => server))))
  return [
    ...(isEmptyStop(withTurn) ? [] : [{ cause: 'turn' as const, brokers: [...withTurn.brokers] }]),
    ...(pods.length === 0 ? [] : [{ cause: 'terminating' as const, pods }]),
  ]
}

const stepsOf = memoize(nextSteps)

/**
 * Whether the cluster has a fault that a restart fixes. This check is cheap, and lets most scrapes skip computing the
 * next steps.
 */
function mayNeedRestart(situation: Situation): boolean {
  const { judgement } = situation
  const hasOfflineDisk = judgement.disks.some(({ state }) => state !== 'filling') || hasOfflineReplicas(situation)
  return (
    hasOfflineDisk ||
    problemsOfMigration(situation).length > 0 ||
    degradedAdvice(situation).length > 0 ||
    judgement.registrations.lost.length > 0 ||
    judgement.stalledElections !== undefined
  )
}

/** The next step that recommends restarting or stopping exactly this process, if there is one. */
function advisedRestart(situation: Situation, { brokers, controllers, zookeepers }: Stop): Step | undefined {
  const [id, ...others] = new Set([...[...brokers].map(String), ...controllers])
  if (id === undefined || others.length + zookeepers.size > 0 || !mayNeedRestart(situation)) return undefined
  const isNamed = ({ kind }: Step): boolean => (kind === 'broker' ? brokers : controllers).size > 0
  return stepsOf(situation).find(
    (step) =>
      (step.action === 'restart' || stopsBroker(step)) &&
      isNamed(step) &&
      step.targets.some((target) => target.id === id),
  )
}

/**
 * Whether the stop is of one broker that followers or the controller cannot reach. If its advertised address is wrong, only a restart
 * can fix that, so the caller must be able to accept that its partitions go offline.
 */
function mayNeedNewAddress({ judgement }: Situation, { brokers }: Stop): boolean {
  const [id = -1, ...others] = brokers
  const degraded = judgement.degradation?.brokers.get(id)
  return others.length === 0 && (degraded?.reason === 'not_fetched_from' || degraded?.hasNoMetadata === true)
}

/**
 * Objections that are waived when the next steps themselves recommend the restart. The next steps have already waited
 * for the replicas that can come back, so waiting longer would not make the restart safer.
 */
const costsOfAnyRestart: readonly ObjectionCause[] = [
  'unwritable',
  'single_replica',
  'min_isr_refused',
  'min_isr_not_watched',
  'strict_min_isr',
  'offline_replicas',
  'catching_up',
  'moving',
  'faulty_replica',
  'stalled',
  'canary_failing',
  'progress_unknown',
  'open_fault',
  'just_recovered',
  'just_interrupted',
  'recurring_stalls',
  'unstable_server',
  'slow_broker',
  'slow_response',
  'migration_repair',
  // The next two causes are waived because the next steps have already checked the quorum. The exporter's own request
  // to the controller may fail only because the faulty broker does not forward it.
  'controller_silent',
  'controller_unread',
]

/**
 * Objections that are waived for the restart of a controller that has stopped electing leaders. They exist to protect
 * failover, but failover does not work anyway until this controller is restarted.
 */
const costsOfControllerRestart: readonly ObjectionCause[] = [
  'no_failover',
  'silent_replica',
  'quorum_in_doubt',
  'quorum_loss',
  'small_quorum',
]

/**
 * Objections that are waived for the stop of a degraded broker. Such a broker may not respond to the requests that
 * would remove them, and its coordinators cannot finish loading.
 */
const costsOfDegradedStop: readonly ObjectionCause[] = ['loading', 'load_unconfirmed', 'old_settings', 'min_isr_unread']

/**
 * Whether an objection is waived for a restart that the next steps recommend. Such an objection cannot be avoided, and
 * refusing the restart would only prolong the outage.
 */
function isCostOf({ judgement }: Situation, step: Step, { cause }: Objection): boolean {
  // Do not waive unknown progress, because the next poll supplies it. The exception is when the broker with the offline
  // log directory is the one that reports no offsets.
  if (cause === 'progress_unknown' && (step.reason === 'disk_failed' || step.reason === 'disk_full'))
    return idsOf(step).some((id) => judgement.unreadLeaders.includes(id))
  if (stopsBroker(step) && costsOfDegradedStop.includes(cause)) return true
  return (
    costsOfAnyRestart.includes(cause) || (step.reason === 'not_electing' && costsOfControllerRestart.includes(cause))
  )
}

/**
 * For a restart that the next steps recommend, replaces the objection `leaderless` with `only_copy_serving`, which the
 * caller can override with `--accept`.
 * Such a restart may take partitions offline, but only with the caller's consent. Consent is needed because the broker
 * has the only complete copy of those partitions, and may-stop cannot know whether its disk will be kept.
 */
function withOnlyCopy(premise: Premise): Premise {
  const objections = premise.objections.map((objection): Objection =>
    objection.cause === 'leaderless' ? { cause: 'only_copy_serving', partitions: objection.partitions } : objection,
  )
  return { ...premise, objections }
}

/**
 * Whether the partitions replicate with Raft, and their replica lists are known. These lists can show that a stop loses
 * a partition's majority, but never that the stop is safe.
 */
function areMajoritiesJudged({ judgement }: Situation): boolean {
  return judgement.service.replication === 'raft' && judgement.hasMetadata
}

function isServing({ situation, running }: StopQuestion): boolean {
  const shares = situation.judgement.replication?.perBroker
  return arePartitionsJudged(situation) && [...running].some((id) => (shares?.get(id)?.inSync ?? 0) > 0)
}

/**
 * Requires a working quorum before a broker is stopped. This applies even to a broker that is in no ISR, because:
 * - Without a quorum, the broker's shutdown hangs and the broker cannot register again.
 * - The broker may be the controller.
 *
 * For a broker that is in no ISR, the check is skipped in two cases:
 * - The broker is not registered.
 * - The exporter can never confirm the quorum, because of its configuration or a missing ACL.
 */
function hasQuorum(question: Case): PremiseResult | undefined {
  const { situation, running } = question
  if (running.size === 0 || !arePartitionsJudged(situation)) return undefined
  const evidence = canFailOver(question)
  // Where the service hides its quorum, the check always applies, because any broker may be a voter.
  if (isServing(question) || !situation.judgement.service.hasQuorum) return evidence
  const isRegistered = (id: number): boolean =>
    !['silent', 'unregistered'].includes(situation.judgement.brokers.get(id)?.takeoverObstacle ?? '')
  const isUnprovable = ({ cause }: Objection): boolean =>
    cause === 'quorum_refused' || (cause === 'quorum_unread' && !situation.sources.has('configs'))
  return [...running].some(isRegistered) && !evidence.objections.some(isUnprovable) ? evidence : undefined
}

function isMetadataCurrent(question: Case): PremiseResult {
  const { judgement } = question.situation
  if (arePartitionsJudged(question.situation))
    return isTopologyCurrent(question) ? holds : fails({ cause: 'old_metadata' })
  if (!judgement.hasIsr) return fails({ cause: 'no_isr' })
  const unprobed = [...judgement.brokers].flatMap(([id, { state }]) => (state === 'unknown' ? [id] : []))
  return fails(unprobed.length > 0 ? { cause: 'not_probed', brokers: unprobed } : { cause: 'no_metadata' })
}

function isMinIsrCurrent(question: Case): PremiseResult {
  const { situation, effects } = question
  const unread = effects.partitions.find(({ cause }) => cause === 'min_isr_unread')
  if (unread !== undefined) return fails({ cause: whyMinIsrIsUnread(situation, unread), partitions: unread.partitions })
  // Values restored from the state file are good enough for the status page, but too old to allow a stop.
  if (situation.judgement.partitions?.isMinIsrRestored === true) return fails({ cause: 'min_isr_unread' })
  if (hasStaleMinIsr(question)) return fails({ cause: 'old_settings' })
  return areBrokerConfigsKnown(situation) ? holds : assumes('broker_settings_unread')
}

const onlyCopyCauses: readonly ObjectionCause[] = [
  'only_copy',
  'only_replica',
  'only_copy_serving',
  'last_readable_copy',
]

function keepsReplicas({ situation, effects }: Case): PremiseResult | undefined {
  if (!arePartitionsJudged(situation)) {
    const certain = effects.partitions.filter(({ cause }) => cause === 'leaderless' || cause === 'single_replica')
    return certain.length === 0 ? undefined : { objections: certain }
  }
  const objections = effects.partitions.filter(({ cause, brokers = [] }) => {
    if (cause === 'catching_up') return brokers.some((id) => mayCatchUp(situation, id))
    return cause !== 'min_isr_unread' && !onlyCopyCauses.includes(cause)
  })
  return { objections }
}

/**
 * Whether a stop has to wait for this broker to catch up. A replica that a partition needs blocks the stop while its
 * lag shrinks, and in its first minute if the trend is not known yet. A stuck replica does not block it: waiting will
 * not end the outage, but a restart of the broker might. A broker that is still starting has an objection of its own,
 * which the caller can accept.
 */
function mayCatchUp(situation: GateSituation, id: number): boolean {
  const { judgement, sources } = situation
  const broker = judgement.brokers.get(id)
  // The log ends of a broker that is out of reach cannot be read, so nothing shows that it is stuck.
  const isOutOfReach =
    broker?.state === 'down' && broker.reason !== 'hung' && currentAttempt(situation, 'broker', id) === undefined
  if (isOutOfReach || isRunningUnreachable(broker) || hasLagJustFallen(situation, id)) return true
  const trend = judgement.degradation?.catchUp.get(id) ?? 'unknown'
  if (trend !== 'unknown') return trend === 'shrinking'
  const willBeKnown = sources.has('replicas') && !areLogEndsWithheld(situation)
  const isWorking = broker?.state === 'up' && !isImpaired(broker.degraded)
  return willBeKnown && isWorking && !hasLastedAMinute(situation, 'under_replicated', id)
}

/**
 * Objects to stopping a broker that has the last complete copy of a partition. This applies even if the broker is
 * already down, because the caller may be about to replace its disk.
 */
function keepsCopies(question: Case): PremiseResult | undefined {
  const { situation, stop, running, effects } = question
  const objections = effects.partitions.filter(({ cause }) => onlyCopyCauses.includes(cause))
  if (objections.length > 0) return { objections }
  const lastCopy =
    lastRunningCopy(situation, running, question.held.brokers) ?? lastCopyBesideFailingLeader(situation, stop.brokers)
  if (lastCopy !== undefined) return fails(lastCopy)
  if (running.size > 0) {
    // If this premise cannot be confirmed, leave it out. The premise `metadata` or `replicas` already reports why.
    const isLast = effects.partitions.some(({ cause }) => cause === 'leaderless' || cause === 'single_replica')
    return arePartitionsJudged(situation) && isTopologyCurrent(question) && !isLast ? holds : undefined
  }
  const isKnown = situation.judgement.partitions !== undefined && isTopologyCurrent(question)
  return isKnown ? holds : fails({ cause: 'copies_unknown', brokers: [...stop.brokers] })
}

/**
 * Objects to a stop while a group or transaction coordinator is loading its state. The stop would either move more
 * groups to that busy coordinator, or force another broker to load the same state from the start.
 */
function areCoordinatorsLoaded(question: Case): PremiseResult {
  const { judgement, sources } = question.situation
  const coordinators = unloadedCoordinators(question)
  if (coordinators === undefined) {
    if (sources.has('coordinators')) return fails({ cause: 'load_unconfirmed' })
    const isLoading = judgement.stalledGroups?.some(({ cause }) => cause === 'loading') === true
    return isLoading ? fails({ cause: 'loading' }) : assumes('coordinators_unread')
  }
  // A share coordinator is never reported as certainly loading, because its load is only inferred from the lack of a
  // response.
  const loading = coordinators.filter(({ kind, state }) => state === 'loading' && kind !== 'share')
  const pending = loading.length > 0 ? loading : coordinators
  if (pending.length === 0) return holds
  const brokers = [...new Set(pending.map(({ broker }) => broker))]
  return fails({ cause: loading.length > 0 ? 'loading' : 'load_unconfirmed', brokers })
}

function hasNoReassignments({ situation: { judgement }, running }: Case): PremiseResult {
  const table = judgement.partitions
  const ids = [...running]
  const isMoved = (row: number): boolean =>
    table !== undefined && !isCanary(table, row) && ids.some((id) => listHas(table.replicas, row, id))
  const moved = [...(table?.adding.keys() ?? [])].filter(isMoved)
  if (moved.length > 0) return fails({ cause: 'moving', partitions: { first: moved[0] ?? 0, count: moved.length } })
  return judgement.moves === undefined ? assumes('reassignments_unread') : holds
}

/**
 * The brokers that are starting. A fenced broker counts only if it responds, because KRaft also lists decommissioned
 * brokers as fenced.
 */
const startingBrokers = memoize((situation: Situation): readonly number[] =>
  [...situation.judgement.brokers].flatMap(([id, { state, isFenced }]) =>
    currentAttempt(situation, 'broker', id) !== undefined || (state === 'up' && isFenced) ? [id] : [],
  ),
)

function haveAllStarted({ situation, isByRack }: Case): PremiseResult {
  const brokers = [...new Set([...startingBrokers(situation), ...(isByRack ? joiningNodes(situation) : [])])]
  return brokers.length === 0 ? holds : fails({ cause: 'starting', brokers })
}

function areTopicsVisible({ situation: { judgement } }: Case): PremiseResult | undefined {
  if (judgement.partitions === undefined) return undefined
  return judgement.hidesTopics ? fails({ cause: 'hidden_topics' }) : holds
}
