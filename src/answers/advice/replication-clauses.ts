/**
 * The wording of stalled writes, canary failures, degraded brokers, broken links, stuck replicas and throttles.
 * advice/replication-faults.ts decides what to do about them.
 */
import type { DiskProblem } from '../../engine/subjects/brokers/disk-problem.ts'
import {
  degradedAdvice,
  maxNamedFaults,
  namedLinks,
  sharedFlapsIn,
  type DegradedAdvice,
  type SlowBrokers,
} from './replication-faults.ts'
import {
  allOf,
  brokers,
  bytesText,
  capitalize,
  count,
  durationText,
  list,
  records,
  truncate,
} from '../../model/text/text.ts'
import {
  stillWorks,
  type DegradedReason,
  type ReplicationThrottle,
  type StuckReplica,
  type SuspectLink,
} from '../../engine/subjects/brokers/degraded.ts'
import type { CanaryFailure } from '../../engine/subjects/canary/canary.ts'
import type { SharedFlaps } from '../../engine/subjects/partitions/isr-flaps.ts'
import { everything, involvementIn, type PartitionOutage } from '../../engine/tracking/faults/involvement.ts'
import { stallCauses } from '../../engine/questions/partitions/stall-causes.ts'
import { replicaLags } from '../../engine/questions/partitions/followers.ts'
import type { Situation } from '../../engine/situation.ts'

/** What a degraded broker does, as a predicate. */
export const symptoms: Readonly<Record<DegradedReason, string>> = {
  not_replicating: 'fetches from no leader',
  not_fetched_from: 'serves no follower',
  isolated: 'replicates with no other broker',
  not_writing: 'does not write to its log',
  slow: 'is slow',
  isr_flapping: 'keeps dropping out of ISRs',
}

/** `broker 3 is degraded: it fetches from no leader`. */
export function degradedClause({ broker, reason, asLeader, topic, slow }: DegradedAdvice): string {
  if (slow !== undefined) return slowClause(slow)
  if (reason === 'slow') return `broker ${broker} is much slower than the other brokers`
  const where = topic === undefined ? '' : ` (topic ${truncate(topic, 60)})`
  if (asLeader) return `the followers of broker ${broker} keep dropping out of its ISRs${where}`
  return `broker ${broker} ${stillWorks(reason) ? '' : 'is degraded: it '}${symptoms[reason]}${where}`
}

/** `brokers 1 and 2 respond slowly (up to 2.6 s for a request)`. */
export function slowClause({ ids, times }: Pick<SlowBrokers, 'ids' | 'times'>): string {
  const longest = (key: keyof SlowBrokers['times'][number], what: string): readonly string[] => {
    const ms = Math.max(...times.map((each) => each[key] ?? 0))
    return ms > 0 ? [`${ms / 1_000} s for ${what}`] : []
  }
  const measured = [...longest('probeMs', 'a request'), ...longest('offsetsMs', 'offsets')]
  return `${brokers(ids)} ${ids.length === 1 ? 'responds' : 'respond'} slowly (up to ${measured.join(', ')})`
}

/** The clauses about links: first those that are reported one by one, then the shared flaps. */
export function linkClauses(situation: Situation, involvement = everything): readonly string[] {
  const shared = sharedFlapsIn(situation, involvement)
  const failing = situation.judgement.degradation?.links.filter(({ isFlapping }) => isFlapping !== true) ?? []
  const isWidespread = new Set(failing.flatMap(({ follower, leader }) => [follower, leader])).size > 2
  return [
    ...namedLinks(situation, involvement).map((link) => linkClause(link, isWidespread)),
    ...(shared === undefined ? [] : [sharedFlapsClause(situation, shared)]),
  ]
}

/** `the ISRs of clicks keep shrinking on all 3 brokers`. */
function sharedFlapsClause({ judgement }: Situation, { topics, brokers: ids }: SharedFlaps): string {
  const where = ids.length === judgement.brokers.size ? `${allOf(ids.length)} brokers` : brokers(ids)
  return `the ISRs of ${list(topics.map((topic) => truncate(topic, 60)))} keep shrinking on ${where}`
}

/**
 * For a link that carries nothing, names every explanation that the offsets do not rule out. A link that flaps gets no
 * explanation, because bursts of writes cause that too. A link also gets none if links between other brokers
 * fail too, because they may share a cause.
 */
function linkClause(link: SuspectLink, isWidespread: boolean): string {
  const { follower, leader, partitions, isFlapping, topic, leaderServesOthers, followerFetchesOthers } = link
  const extent = `${count(partitions, 'partition')}${topic === undefined ? '' : ` of ${truncate(topic, 60)}`}`
  if (isFlapping === true) return `broker ${follower} keeps dropping out of the ISRs of broker ${leader} (${extent})`
  const symptom = `broker ${follower} fetches nothing from broker ${leader} (${extent})`
  if (isWidespread) return symptom
  const suspects = [
    ...(followerFetchesOthers === true ? [] : [`broker ${follower}`]),
    ...(leaderServesOthers === true ? [] : [`broker ${leader}`]),
    'the connection between them',
  ]
  return `${symptom}: the fault is in ${list(suspects, 'or')}`
}

export function notAdmittedClause({ follower, leader, partitions }: SuspectLink): string {
  return `broker ${follower} has all records of ${count(partitions, 'partition')}, and broker ${leader} does not add it to the ISR`
}

export function stuckClause(replicas: readonly StuckReplica[], total = replicas.length): string {
  const names = replicas
    .slice(0, maxNamedFaults)
    .map(({ topic, partition, follower }) => `${truncate(topic, 100)}-${partition} on broker ${follower}`)
  const more = total > names.length ? [`${total - names.length} more`] : []
  return replicas.length === 1
    ? `the replica of ${list(names)} fetches nothing from its leader`
    : `the replicas of ${list([...names, ...more])} fetch nothing from their leaders`
}

export function throttleClause({ brokers: rates, topics, isLeftOver }: ReplicationThrottle): string {
  const known = [...rates.values()].filter((rate) => rate !== undefined)
  const rate = known.length === 0 ? '' : ` to ${bytesText(Math.min(...known))}/s`
  const leftOver = isLeftOver === true ? ', although no reassignment is running' : ''
  return `replication of ${list(topics.map((topic) => truncate(topic, 60)))} is throttled${rate}${leftOver}`
}

export function offlineDirClause({ broker, path, state }: DiskProblem): string {
  return path === ''
    ? `broker ${broker} has an offline log directory`
    : `log directory ${path} on broker ${broker} ${state === 'full' ? 'is offline: the disk is full' : 'failed and is offline'}`
}

/** The sentences that name the faults of replication in the partitions with these outages. Empty if none is known. */
export function causeSentences(situation: Situation, ...outages: readonly PartitionOutage[]): readonly string[] {
  const { replicas = [], stuckReplicas, throttle } = situation.judgement.degradation ?? {}
  const involvement = involvementIn(situation, ...outages)
  const stuck = replicas.filter(involvement.hasLink)
  const { logDirs, isThrottled } = stallCauses(situation)
  const clauses = [
    ...logDirs.filter(({ broker }) => involvement.hasBroker(broker)).map(offlineDirClause),
    ...(isThrottled && throttle?.topics.some(involvement.hasTopic) === true ? [throttleClause(throttle)] : []),
    ...new Set(
      degradedAdvice(situation)
        .filter(({ broker }) => involvement.hasBroker(broker))
        .map(degradedClause),
    ),
    ...linkClauses(situation, involvement),
    ...(stuck.length > 0 ? [stuckClause(stuck, stuck.length === replicas.length ? stuckReplicas : undefined)] : []),
  ]
  return clauses.slice(0, maxNamedFaults).map((clause) => `${capitalize(clause)}.`)
}

/** One sentence for each cause of the canary's failures. */
export function canarySentences(failures: readonly (readonly [number, CanaryFailure])[]): readonly string[] {
  const byCause = Map.groupBy(failures, ([, failure]) => canaryCauseText(failure))
  return [...byCause]
    .slice(0, maxNamedFaults)
    .map(([cause, group]) => `Canary writes through ${brokers(group.map(([leader]) => leader))} fail: ${cause}.`)
}

function canaryCauseText({ cause, followers }: CanaryFailure): string {
  switch (cause) {
    case 'no_leader':
      return 'its partition has no leader'
    case 'leader_unreachable':
      return 'the leader cannot be reached'
    case 'under_min_isr':
      return 'too few replicas are in sync (under min ISR)'
    case 'waiting_for_follower':
      return `they wait for ${followers.length === 0 ? 'a follower' : brokers(followers)}`
    case 'leader_not_writing':
      return 'the leader does not write the record'
    case 'not_read_back':
      return 'an acknowledged record cannot be read back'
  }
}

/**
 * "Serving", with the canary's evidence if there is any: `Serving, writes verified on 2 of 3 brokers`. Names the leaders
 * whose write is overdue, but has not failed for long enough to be an outage.
 */
export function servingText({ judgement: { canary, brokers: all } }: Situation): string {
  if (canary === undefined) return 'Serving'
  const { verified, uncovered, setupProblem } = canary
  const up = [...all].flatMap(([id, { state }]) => (state === 'up' ? [id] : []))
  const unconfirmed = up.filter((id) => !verified.includes(id) && !uncovered.includes(id))
  if (unconfirmed.length > 0 && setupProblem === undefined) {
    return `Serving, but the canary's last write through ${brokers(unconfirmed)} is not confirmed yet`
  }
  if (verified.length === 0) return 'Serving'
  return `Serving, writes verified${verified.length < up.length ? ` on ${verified.length} of ${up.length} brokers` : ''}`
}

const maxLaggingBrokers = 3

/** One sentence for each of the brokers with the highest replica lag. */
export function replicaLagSentences(situation: Situation): readonly string[] {
  const lags = [...replicaLags(situation)]
    .filter(([, lag]) => lag.records > 0)
    .sort(([, a], [, b]) => b.records - a.records)
  return lags.slice(0, maxLaggingBrokers).map(([id, { records: lag, seconds }]) => {
    return `Broker ${id} is ${records(lag)} behind${seconds === undefined ? '' : `, about ${durationText(seconds)}`}.`
  })
}

export function replicaLagSuffix(situation: Situation): string {
  return ['', ...replicaLagSentences(situation)].join(' ')
}
