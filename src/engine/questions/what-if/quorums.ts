/**
 * The premises of may-stop (its safety checks) that concern ZooKeeper and the KRaft controllers: a stopping broker's
 * partitions can fail over, the remaining voters are a quorum, and every broker can still reach one of them. An
 * objection is a reason why a premise fails, and a turn is a restart lock.
 */
import { addressText } from '../../../model/helpers/address.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import { mergeStops, type Stop } from '../../../model/records/turns.ts'
import { leadingServer, type ServerState } from '../../../model/facts/zookeeper.ts'
import { downReasonOf, isPortClosed } from '../../subjects/brokers/brokers.ts'
import { decidesFailover } from '../../subjects/quorum/metadata-mode.ts'
import { hidesQuorum, lostQuorum, quorumProofs, type QuorumProof } from '../quorum/proof.ts'
import {
  majorityOf,
  seemsAvailable,
  type QuorumKind,
  type QuorumVerdict,
  type WeightedQuorum,
} from '../../subjects/quorum/quorum.ts'
import { weightedMargin } from '../../subjects/quorum/weighted-quorum.ts'
import type { Situation } from '../../situation.ts'
import { exceptServers, mayVote, noServers, leavingServers, withAllNames } from './processes.ts'
import {
  assumes,
  fails,
  holds,
  type ObjectionCause,
  type PremiseResult,
  type Objection,
  type StopQuestion,
} from './objections.ts'
import { cutOffBrokers } from './cut-off-brokers.ts'
import { controllerResponse, identifiedController } from '../quorum/controller-response.ts'
import { isQuorumNeeded } from '../migration/phase.ts'
import { isNonVoter } from '../servers/controllers.ts'
import { presenceOf } from '../brokers/presence.ts'
import { currentAttempt } from '../servers/exits.ts'

/**
 * Objects to stopping a broker that could not start again. The check uses no metadata, because a broker that waits for
 * its quorum may hang and report none. undefined if there is no objection.
 */
export function objectToRestart(question: StopQuestion): PremiseResult | undefined {
  const { situation, stop, running } = question
  const mayRun = (id: number): boolean =>
    running.has(id) ||
    hangs(situation, id) ||
    (presenceOf(situation, id) !== 'down' && !isPortClosed(downReasonOf(situation.judgement, id)))
  if (![...stop.brokers].some(mayRun)) return undefined
  const lastSeenLost = [...situation.history.quorums.lost].find((kind) => decidesFailover(situation, kind))
  const quorum = lostQuorum(situation) ?? lastSeenLost
  if (quorum === 'kraft' && mayRestoreQuorum(question)) return undefined
  if (quorum !== undefined) return fails({ cause: 'quorum_lost', quorum })
  // An uncertain quorum is judged elsewhere for a broker that responds (`canFailOver`) and for a voter
  // (`keepsMajority`).
  if (running.size > 0 || stop.controllers.size > 0) return undefined
  const suspect = quorumProofs(situation).find((proof) => proof.state === 'unknown' && proof.isSuspect)
  return suspect && evidenceOf(suspect, question)
}

const hangs = ({ judgement }: Situation, id: number): boolean => downReasonOf(judgement, id) === 'hung'

/**
 * Whether restarting these combined nodes could restore a lost KRaft quorum. It cannot if too few other voters have a
 * running process.
 */
function mayRestoreQuorum({ situation, stop }: StopQuestion): boolean {
  const voters = situation.history.quorums.kraft?.voters ?? []
  const usable = voters.filter(
    (id) => stop.brokers.has(id) || hangs(situation, id) || controllerAnswers(situation, String(id)) === true,
  )
  return [...stop.brokers].every((id) => voters.includes(id)) && usable.length >= majorityOf(voters.length)
}

/** Checks that a quorum exists. Without a quorum, a controlled shutdown hangs and no other broker takes over. */
export function canFailOver(question: StopQuestion): PremiseResult {
  const { situation, stop, held, takenAt } = question
  if (lacksController(situation, stop)) return fails({ cause: 'no_failover' })
  // If the quorum is hidden, only stateless brokers may stop, because they need no election. On other services nothing
  // shows that an election would take place.
  const { isStateless } = situation.judgement.service
  if (hidesQuorum(situation)) return isStateless ? holds : fails({ cause: 'quorum_refused' })
  const afterTurns = keepsMajority({ ...question, stop: held, held: noServers })
  if (afterTurns?.objections.some(({ cause }) => quorumLosses.has(cause)) === true)
    return fails({ cause: 'no_failover' })
  const ofQuorums = allOf(
    quorumProofs(situation, takenAt).map((proof) =>
      unlessQuorumUncertain(evidenceOf(proof, question), proof, question),
    ),
  )
  return ofQuorums.objections.length > 0 ? ofQuorums : allOf([ofQuorums, controllerActs(question)])
}

/**
 * Checks that the active controller responds. An unresponsive controller may itself be stopped, because that is the
 * repair: the quorum then elects another.
 */
function controllerActs({ situation, stop, takenAt }: StopQuestion): PremiseResult {
  const response = controllerResponse(situation, takenAt)
  // Kafka checks the ACL before it queues the request, so a denial shows only that the controller runs.
  const isDenied = response === 'responds' && situation.judgement.access.reassignments === 1
  if (isDenied) return assumes('controller_refused')
  if (response === 'responds' || response === 'hidden') return holds
  if (response === 'pending') return fails({ cause: 'controller_unread' })
  const isRepair = stop.brokers.size === 1 && stop.brokers.has(identifiedController(situation) ?? -1)
  return isRepair ? holds : fails({ cause: 'controller_silent' })
}

/**
 * Whether the cluster would lack a working controller after the stop. With ZooKeeper, a degraded controller keeps its
 * role for as long as it keeps its session, so stopping that broker restores failover. No other broker may stop until
 * the degraded controller has stopped.
 */
function lacksController({ judgement: { controller, coordinator, brokers }, history }: Situation, stop: Stop): boolean {
  if (controller?.up !== false) return false
  // No other broker can become the controller before the quorum is proven to be back.
  if (history.quorums.lost.has('zookeeper')) return true
  const { id = -1 } = controller
  const isDegraded = coordinator === 'zookeeper' && brokers.get(id)?.degraded !== undefined
  return !(isDegraded && stop.brokers.has(id) && stop.brokers.size === 1)
}

/**
 * Whether the next steps may count on a failover if they stop this broker. False if no leaders could be elected, if a
 * symptom suggests so, or if the stop would lose a quorum that waiting can repair. A quorum that can never be confirmed
 * does not hold back a repair.
 */
export function canFailOverWithout(situation: Situation, broker: number): boolean {
  const { view, judgement } = situation
  const isUncertain = quorumProofs(situation).some(
    (proof) => proof.state === 'lost' || (proof.state === 'unknown' && proof.isSuspect),
  )
  const isZookeeperUnproven =
    view.zookeeper !== undefined &&
    decidesFailover(situation, 'zookeeper') &&
    judgement.quorums.get('zookeeper')?.available !== true
  if (isUncertain || isZookeeperUnproven || judgement.stalledElections !== undefined) return false
  const stop = withAllNames(situation, { ...noServers, brokers: new Set([broker]) })
  if (lacksController(situation, stop)) return false
  const held = exceptServers(leavingServers(situation), stop)
  const { objections } = withoutVoters(situation, stop, held)
  return !objections.some(({ cause }) => cause === 'quorum_loss' || cause === 'open_fault')
}

/**
 * If the quorum is only assumed to work, checks for evidence that it does not: a broker that is unresponsive but still
 * listed by Kafka. A lost quorum causes exactly that, so the assumption is then replaced by an objection.
 */
function unlessQuorumUncertain(
  evidence: PremiseResult,
  { kind }: QuorumProof,
  { situation, stop }: StopQuestion,
): PremiseResult {
  if (evidence.assumption === undefined) return evidence
  const isUnexplained = (id: number): boolean =>
    presenceOf(situation, id) === 'unknown' && currentAttempt(situation, 'broker', id) === undefined
  const brokers = [...situation.judgement.brokers].flatMap(([id, { state }]) =>
    state === 'down' && !stop.brokers.has(id) && isUnexplained(id) ? [id] : [],
  )
  return brokers.length === 0 ? evidence : fails({ cause: 'quorum_in_doubt', quorum: kind, brokers })
}

const quorumLosses: ReadonlySet<ObjectionCause> = new Set(['quorum_loss', 'small_quorum'])

function evidenceOf(proof: QuorumProof, { situation }: StopQuestion): PremiseResult {
  const { sources } = situation
  const quorum = proof.kind
  if (proof.state !== 'unknown') return proof.state === 'proven' ? holds : fails({ cause: 'no_failover' })
  switch (proof.cause) {
    case 'unanswered':
      return fails({ cause: 'quorum_unanswered', quorum })
    case 'no_leader':
      return fails({ cause: 'quorum_electing', quorum })
    // Only the response of the active controller shows this quorum.
    case 'migrating':
      return assumes(controllerResponse(situation) === 'hidden' ? 'quorum_hidden' : 'quorum_migrating')
    case 'no_topics':
      return assumes('no_topics')
    // Assume that the quorum works, because its leader has reported a majority. This cannot be confirmed, because Kafka
    // before 3.3 does not report when each voter last fetched.
    case 'no_fetch_times':
      return assumes('quorum_idle')
    // In KRaft mode, assume a quorum even if DescribeQuorum is denied. Brokers forward that request to the active
    // controller, so the authorization error shows that there is an active controller.
    case 'refused':
      return quorum === 'kraft' ? assumes('quorum_refused') : fails({ cause: 'quorum_refused', quorum })
    case 'not_read':
      if (quorum === 'kraft' && !sources.has('quorum')) return assumes('quorum_not_watched')
      return fails({
        cause: 'quorum_unread',
        quorum,
        isLasting: quorum === 'zookeeper' && !sources.has('configs') && !sources.has('zookeeper'),
      })
  }
}

function allOf(parts: readonly PremiseResult[]): PremiseResult {
  return {
    objections: parts.flatMap(({ objections }) => objections),
    assumption: parts.find(({ assumption }) => assumption !== undefined)?.assumption,
  }
}

/** Returns undefined if none of these servers votes in a quorum that Kafka needs. */
export function keepsMajority(question: StopQuestion): PremiseResult | undefined {
  const parts = [kraftMajority(question), zookeeperMajority(question)].filter((part) => part !== undefined)
  if (parts.length === 0) return undefined
  const { objections, assumption } = allOf(parts)
  const isLasting = ({ cause, quorum }: Objection): boolean =>
    (cause === 'quorum_loss' || cause === 'quorum_needs_it') &&
    quorum !== undefined &&
    alwaysLosesMajority(question, quorum)
  return {
    objections: objections.map((objection) => (isLasting(objection) ? { ...objection, isLasting: true } : objection)),
    assumption,
  }
}

/**
 * Whether the stop would lose the quorum even if all other voters were healthy. If so, waiting cannot help. Returns
 * false for a quorum of one or two voters, because the objection `small_quorum` covers that case.
 */
function alwaysLosesMajority({ situation: { judgement, history }, stop }: StopQuestion, quorum: QuorumKind): boolean {
  const { configuredVoters = 0, weighted } = judgement.quorums.get(quorum) ?? {}
  if (configuredVoters <= 2) return false
  const spare = configuredVoters - majorityOf(configuredVoters)
  if (quorum === 'kraft') return stop.controllers.size > spare
  const known = history.quorums.zookeeper?.voters
  const named = [...stop.zookeepers].filter((address) => known?.nonVoters.has(address) !== true)
  if (weighted === undefined) return named.length > spare
  const ids = named.map((address) => known?.ids.get(address))
  return weightedMargin(weighted.voters, (id) => !ids.includes(id)) < 0
}

function kraftMajority(question: StopQuestion): PremiseResult | undefined {
  const { situation, stop, held } = question
  if (!decidesFailover(situation, 'kraft')) return undefined
  return stop.controllers.size === 0 ? judgeUnknownVoters(question) : withoutVoters(situation, stop, held)
}

function withoutVoters(situation: Situation, stop: Stop, held: Stop): PremiseResult {
  const verdict = situation.judgement.quorums.get('kraft')
  const named = [...stop.controllers]
  if (verdict?.available === false) {
    const voters = situation.history.quorums.kraft?.voters?.map(String) ?? []
    const all = [...voters, ...(situation.view.quorum?.value.controllers.keys() ?? [])]
    const answers = (names: readonly string[]) => names.map((name) => controllerAnswers(situation, name))
    return judgeLostQuorum(situation, 'kraft', answers(named), answers(all))
  }
  const voting = (names: Iterable<string>): number =>
    [...names].filter((name) => mayBeVoting(situation, verdict, name)).length
  if (voting(named) === 0) return holds
  const stopping = voting(named) + voting(held.controllers)
  const evidence = byMargin('kraft', verdict, stopping)
  if (evidence.objections.length > 0 || verdict?.failureMargin === undefined) return evidence
  if (!canReadQuorum(situation)) return fails({ cause: 'margin_unknown', quorum: 'kraft' })
  const counted = [...named, ...held.controllers].filter((name) => controllerAnswers(situation, name) === false)
  const unnoticed = unnoticedFailures(situation, verdict) - voting(counted)
  if (verdict.failureMargin < stopping + unnoticed) return fails({ cause: 'margin_unknown', quorum: 'kraft' })
  const brokers = votersShuttingDown(situation).filter(
    (id) =>
      !stop.brokers.has(id) &&
      !leavingServers(situation).brokers.has(id) &&
      mayBeVoting(situation, verdict, String(id)),
  )
  const needsThem = verdict.failureMargin < stopping + Math.max(0, unnoticed) + brokers.length
  return needsThem ? fails({ cause: 'open_fault', clause: 'possibly shutting down', brokers }) : evidence
}

/**
 * Whether any server still responds. If none does, the last known margin cannot be trusted, because a voter's failure
 * would go unnoticed.
 */
function canReadQuorum({ view, judgement }: Situation): boolean {
  const controllers = [...(view.quorum?.value.controllers.values() ?? [])]
  return judgement.reachable !== false || controllers.some(({ kind }) => kind !== 'silent')
}

/**
 * How long after leaving its ISRs a broker may be in a controlled shutdown. One that still responds after this time has
 * dropped out for another reason.
 */
const maxHandoverMs = 60_000

/**
 * The combined nodes that may be shutting down. Such a node hands over its partitions first, and keeps voting until its
 * broker has shut down.
 */
function votersShuttingDown({ history, judgement, at }: Situation): readonly number[] {
  return (history.quorums.kraft?.voters ?? []).filter((id) => {
    const broker = judgement.brokers.get(id)
    if (broker?.state !== 'up') return broker?.session.isStopping === true
    const leftAt = history.handovers.leftAt.get(id) ?? -Infinity
    const returnedAt = history.sessions.responses.get(id)?.lastUnresponsive?.to ?? -Infinity
    return returnedAt < leftAt && at.mono - leftAt < maxHandoverMs
  })
}

/**
 * How long the quorum's leader may take to notice a failed controller. One that it still counts after this long without
 * a response is unreachable only for the exporter.
 */
const noticedWithinMs = 10_000

/** How many controllers have just stopped responding, while the leader still counts their last fetch. */
function unnoticedFailures({ view, history, at }: Situation, { absent, lagging = [] }: QuorumVerdict): number {
  const unresponsiveSince = [...(view.quorum?.value.controllers ?? [])].flatMap(([address, answer]) =>
    answer.kind === 'silent' && history.quorums.kraft?.answered.has(address) === true ? [answer.since] : [],
  )
  const recent = unresponsiveSince.filter((since) => at.mono - since < noticedWithinMs).length
  return Math.min(recent, unresponsiveSince.length - (absent.length - lagging.length))
}

/**
 * Judges a stop when the KRaft voters are not known, so that any broker may be a voter. The quorum is assumed to
 * survive if both of these are true:
 * - The stop covers just one broker, or a minority of the brokers.
 * - All other brokers are up.
 * Otherwise the answer is unknown.
 */
function judgeUnknownVoters({ situation, running, held }: StopQuestion): PremiseResult | undefined {
  if (situation.history.quorums.kraft?.voters !== undefined) return undefined
  if (![...running].some((id) => mayVote(situation, id))) return undefined
  const { brokers } = situation.judgement
  const candidates = [...brokers.keys()].filter((id) => mayVote(situation, id))
  const gone = candidates.filter((id) => running.has(id) || held.brokers.has(id) || brokers.get(id)?.state !== 'up')
  const isComplete = candidates.every((id) => running.has(id) || brokers.get(id)?.state === 'up')
  if (!isComplete || (gone.length > 1 && 2 * gone.length >= candidates.length)) {
    return fails({ cause: 'voters_unknown', quorum: 'kraft' })
  }
  return assumes(situation.sources.has('quorum') ? 'quorum_refused' : 'quorum_not_watched')
}

/**
 * Whether a controller may be voting now. True when in doubt, because a controller that the exporter cannot reach may
 * still vote.
 */
function mayBeVoting(situation: Situation, verdict: QuorumVerdict | undefined, name: string): boolean {
  // Ignore the list of absent voters unless the quorum is available. During an election, every follower is briefly on
  // that list. A combined node votes before its broker is back.
  if (verdict === undefined || seemsAvailable(verdict) !== true)
    return controllerAnswers(situation, name) === true || !isBrokerDown(situation, name)
  if (!name.includes(':')) return !verdict.absent.includes(name) && !isNonVoter(situation, name)
  // This controller is known only by its address, so it cannot be looked up among the absent voters. Conclude that it
  // is not voting only if both are true:
  // - It does not respond to the exporter.
  // - The leader reports at least as many missing voters as there are unresponsive controllers.
  const answers = situation.view.quorum?.value.controllers
  const unresponsive = [...(answers?.values() ?? [])].filter(({ kind }) => kind === 'silent').length
  const missed = verdict.absent.length - (verdict.lagging?.length ?? 0)
  return answers?.get(name)?.kind !== 'silent' || unresponsive > missed
}

function isBrokerDown(situation: Situation, name: string): boolean {
  return situation.view.knownBrokers.has(Number(name)) && presenceOf(situation, Number(name)) === 'down'
}

/** Whether a controller answers the exporter. undefined if the exporter does not probe that controller. */
function controllerAnswers({ history, view, judgement }: Situation, name: string): boolean | undefined {
  const listener = history.quorums.kraft?.last?.addresses?.get(Number(name))
  const address = listener === undefined ? name : addressText(listener)
  const answer = view.quorum?.value.controllers.get(address)
  if (answer !== undefined) return answer.kind !== 'silent'
  const state = judgement.brokers.get(Number(name))?.state
  return state === undefined || state === 'unknown' ? undefined : state === 'up'
}

/**
 * Judges a stop while the quorum is already lost. If some voters are down, every running voter is needed to regain the
 * majority. If all voters are running and still elect no leader, a restart may help and is allowed. If no server at
 * all responds, only the exporter may be cut off, and the voters may still be a quorum.
 */
function judgeLostQuorum(
  { judgement }: Situation,
  quorum: QuorumKind,
  namedAnswer: readonly (boolean | undefined)[],
  allAnswer: readonly (boolean | undefined)[],
): PremiseResult {
  if (judgement.reachable !== true && !allAnswer.includes(true)) return fails({ cause: 'nothing_responds', quorum })
  if (namedAnswer.includes(true) && allAnswer.includes(false)) return fails({ cause: 'quorum_needs_it', quorum })
  return namedAnswer.includes(undefined) ? fails({ cause: 'margin_unknown', quorum }) : holds
}

function byMargin(quorum: QuorumKind, verdict: QuorumVerdict | undefined, stopping: number): PremiseResult {
  const unknown = fails({ cause: verdict?.isUnconfirmed === true ? 'voters_unconfirmed' : 'margin_unknown', quorum })
  if (verdict?.failureMargin === undefined) return unknown
  if (verdict.failureMargin < stopping) return quorumLossOf(quorum, verdict)
  // Answer unknown while the quorum has no confirmed leader. The margin then only counts the voters that respond, and
  // they may still be unable to form a quorum.
  return verdict.isUnconfirmed === true || seemsAvailable(verdict) !== true ? unknown : holds
}

function quorumLossOf(quorum: QuorumKind, { configuredVoters = 0 }: QuorumVerdict): PremiseResult {
  return fails({ cause: configuredVoters <= 2 ? 'small_quorum' : 'quorum_loss', quorum })
}

const votingStates: readonly ServerState[] = ['leader', 'follower', 'standalone']

function zookeeperMajority({ situation, stop, held }: StopQuestion): PremiseResult | undefined {
  const { judgement, history, view } = situation
  if (stop.zookeepers.size === 0) return undefined
  if (!isQuorumNeeded(situation, 'zookeeper'))
    return view.hasKraftTakenOver && history.migration.stage !== 'finalized'
      ? assumes('migration_finalized')
      : undefined
  const verdict = judgement.quorums.get('zookeeper')
  const isVoter = (address: string): boolean => history.quorums.zookeeper?.voters.nonVoters.has(address) !== true
  const named = [...stop.zookeepers].filter(isVoter)
  if (named.length === 0) return holds
  if (verdict?.available === false) {
    const answers = (address: string): boolean => view.zookeeper?.value.servers.get(address)?.failure === undefined
    const all = view.zookeeper?.value.addresses.filter(isVoter) ?? []
    return judgeLostQuorum(situation, 'zookeeper', named.map(answers), all.map(answers))
  }
  const withHeld = [...named, ...[...held.zookeepers].filter(isVoter)]
  if (verdict?.weighted !== undefined) return byWeights(situation, verdict, verdict.weighted, withHeld)
  if (countVoting(situation, verdict, named) === 0) return holds
  const stopping = countVoting(situation, verdict, withHeld)
  const evidence = byMargin('zookeeper', verdict, stopping)
  if (evidence.objections.length > 0) return evidence
  if ((verdict?.failureMargin ?? 0) < stopping + unnoticedHangs(situation, verdict, withHeld))
    return fails({ cause: 'voter_silent', quorum: 'zookeeper' })
  if (areWeightsKnown(situation)) return evidence
  // The servers' voting weights are not known. If all voters are serving, assume equal weights, because any ensemble
  // should tolerate one failure. If a voter is already missing, a majority of the servers may not be a quorum.
  const isComplete = verdict?.servingVoters === verdict?.configuredVoters
  return isComplete ? assumes('equal_weights') : fails({ cause: 'weights_unknown', quorum: 'zookeeper' })
}

/**
 * How long ZooKeeper's leader may still report a hung follower as synced. It drops a follower after `syncLimit`, which
 * is 10 s in the usual settings, and is polled every 2 s.
 */
const syncedForMs = 12_000

/**
 * How many other ZooKeeper servers have just stopped responding, while the leader still counts them as synced. A slow
 * server counts too, because its hang would show only late.
 */
function unnoticedHangs(
  { view, at }: Situation,
  verdict: QuorumVerdict | undefined,
  stopping: readonly string[],
): number {
  const servers = [...(view.zookeeper?.value.servers ?? [])]
  const responding = servers.filter(
    ([, { state, silentSince, slowMs }]) => votingStates.includes(state) && (silentSince ?? slowMs) === undefined,
  )
  const recent = servers.filter(
    ([address, { silentSince = -Infinity, slowMs }]) =>
      (slowMs !== undefined || at.mono - silentSince < syncedForMs) && !stopping.includes(address),
  )
  return Math.max(0, Math.min(recent.length, (verdict?.servingVoters ?? 0) - responding.length))
}

/** How many of these servers may be voting now. A server that the exporter cannot reach may still follow the leader. */
function countVoting({ view }: Situation, verdict: QuorumVerdict | undefined, addresses: readonly string[]): number {
  // During an election no server reports being leader or follower, so assume that all of them vote.
  if (verdict?.available !== true) return addresses.length
  const servers = view.zookeeper?.value.servers
  const seen = [...(servers?.values() ?? [])].filter(({ state }) => votingStates.includes(state)).length
  const unobserved = verdict.servingVoters === undefined ? addresses.length : Math.max(0, verdict.servingVoters - seen)
  const voting = addresses.filter((address) => {
    const state = servers?.get(address)?.state
    return state === undefined || votingStates.includes(state)
  })
  return voting.length + Math.min(unobserved, addresses.length - voting.length)
}

/** Only the `conf` command and the znode `/zookeeper/config` report groups and weights. */
function areWeightsKnown({ history }: Situation): boolean {
  const membership = history.quorums.zookeeper?.voters.membership
  return membership !== undefined && membership.votersOnly !== true
}

/**
 * Judges a stop in a ZooKeeper ensemble with weighted groups. Checks whether the remaining voters form a quorum. The
 * failure margin would be too pessimistic here, because it assumes that the most important voters fail.
 */
function byWeights(
  { history }: Situation,
  verdict: QuorumVerdict,
  { voters, serving }: WeightedQuorum,
  stopping: readonly string[],
): PremiseResult {
  const ids = stopping.map((address) => history.quorums.zookeeper?.voters.ids.get(address))
  const unknown = fails({ cause: 'margin_unknown', quorum: 'zookeeper' })
  if (serving === undefined) return unknown
  const remains = (id: number): boolean => serving.has(id) && !ids.includes(id)
  if (weightedMargin(voters, remains) < 0) return quorumLossOf('zookeeper', verdict)
  if (!ids.includes(undefined)) return holds
  // A server whose id is not known may be any of the voters.
  return weightedMargin(voters, (id) => serving.has(id)) >= ids.length ? holds : unknown
}

/**
 * Notes that the election after stopping ZooKeeper's leader is only assumed to work. undefined for any other stop. The
 * servers use their election ports only to find a leader, so nothing shows a blocked port beforehand. A probe would
 * show only the exporter's own route to such a port.
 */
export function canElectZookeeperLeader({ situation, stop }: StopQuestion): PremiseResult | undefined {
  const ensemble = situation.view.zookeeper?.value
  const leader = ensemble && leadingServer(ensemble)?.server
  if (leader === undefined || !stop.zookeepers.has(leader) || !decidesFailover(situation, 'zookeeper')) return undefined
  return ensemble?.servers.get(leader)?.state === 'leader' ? assumes('election_ports') : undefined
}

/**
 * Objects if a broker would lose every quorum server that its config lists. undefined if no quorum server is stopped.
 */
export function keepsConnections({ situation, stop, held }: StopQuestion): PremiseResult | undefined {
  if (stop.zookeepers.size + stop.controllers.size === 0) return undefined
  const already = new Set(cutOffBrokers(situation, held).map(({ broker }) => broker))
  // Do not treat brokers with a turn as stopped here. They may still be running, and could lose all their quorum
  // servers.
  const gone: Stop = { ...mergeStops([stop, held]), brokers: stop.brokers }
  const cutOff = cutOffBrokers(situation, gone).filter(
    ({ broker, kind }) => !already.has(broker) && decidesFailover(situation, kind),
  )
  const [first] = cutOff
  if (first === undefined) return areBrokerConfigsKnown(situation) ? holds : assumes('broker_settings_unread')
  const isPermanent = cutOff.some(
    ({ kind, servers }) => kind === 'zookeeper' && servers.every((address) => stop.zookeepers.has(address)),
  )
  const brokers = cutOff.map(({ broker }) => broker)
  return fails({
    cause: isPermanent ? 'always_cut_off' : 'cut_off',
    brokers,
    quorum: first.kind,
    setting: first.setting,
  })
}

export function areBrokerConfigsKnown(situation: Situation): boolean {
  return brokersWithUnreadConfigs(situation).length === 0
}

const brokersWithUnreadConfigs = memoize(({ view, judgement }: Situation): readonly number[] => {
  const configs = view.configs?.value
  const isRead = (id: number): boolean => configs?.brokers.has(id) === true && !configs.deniedBrokers.has(id)
  return [...judgement.brokers].flatMap(([id, { state }]) => (state === 'up' && !isRead(id) ? [id] : []))
})
