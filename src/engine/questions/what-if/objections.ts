/**
 * Defines the premises of may-stop (the requirements for a yes) and the objections (the ways in which a premise can
 * fail). For each objection, one table says:
 * - whether it makes the answer no or unknown
 * - whether waiting can remove it
 * - under which name the caller can accept it
 */
import type { Stop } from '../../../model/records/turns.ts'
import type { QuorumKind } from '../../subjects/quorum/quorum.ts'
import type { MigrationProblemName } from '../migration/problems.ts'
import type { Watched } from '../../situation.ts'

/** A yes needs every premise that applies to the servers. These names are part of the public JSON. */
export type PremiseName =
  /** The exporter knows whether each broker is running. */
  | 'servers'
  /** Leaders and ISRs are current. */
  | 'metadata'
  /** min.insync.replicas is known and current. */
  | 'min-isr'
  /** Every partition that is served now keeps a leader and enough in-sync replicas. */
  | 'replicas'
  /** The in-sync replicas that remain fetch from their leaders, and high watermarks advance. */
  | 'replicating'
  /** A running broker keeps a complete copy of every partition. */
  | 'copies'
  /** No topic is hidden from the exporter. */
  | 'topics'
  /** A quorum is proven to exist and the controller responds, so new leaders can be elected. */
  | 'failover'
  /** The remaining voters are a quorum, and are caught up. */
  | 'majority'
  /** The remaining ZooKeeper servers can elect a new leader. */
  | 'election'
  /** Every broker can still reach a quorum server that its config lists. */
  | 'connections'
  /** No group or transaction coordinator is loading. */
  | 'coordinators'
  | 'reassignments'
  | 'started'
  /** The stop does no harm to a migration to KRaft. */
  | 'migration'
  /** No open fault makes the stop uncertain, apart from those that the other premises judge. */
  | 'faults'
  | 'turn'
  /** The rest apply only to a server that leaves for good. No replica is assigned to it. */
  | 'drained'
  | 'no-vote'
  /** The remaining brokers are enough for every replication factor. */
  | 'enough-brokers'
  | 'disk-space'

/** The public name of an objection, as used by `--accept` and in the JSON. docs/reference/api.md explains each. */
export type StopReason =
  | 'leaderless'
  | 'unwritable'
  | 'single-replica'
  | 'strict-min-isr'
  | 'not-replicating'
  | 'only-copy'
  | 'offline-replicas'
  | 'quorum'
  | 'small-quorum'
  | 'unproven-quorum'
  | 'no-failover'
  | 'cut-off'
  | 'loading'
  | 'moving'
  | 'starting'
  | 'hidden-topics'
  | 'unreachable'
  | 'unknown'
  | 'turn'
  | 'terminating'
  | 'open-fault'
  | 'disk-filling'
  | 'migration'
  | 'unchecked-migration'
  | 'replicas-left'
  | 'voter'
  | 'few-brokers'
  | 'disk-space'

/**
 * The reasons that `--accept` can override. These are states that can last for days. The caller can never accept an
 * outage that could be avoided by waiting or by a repair.
 */
export const acceptableReasons: readonly StopReason[] = [
  'single-replica',
  'strict-min-isr',
  'small-quorum',
  'hidden-topics',
  'moving',
  'starting',
  'only-copy',
  'offline-replicas',
  'unreachable',
  'unproven-quorum',
  'cut-off',
  'loading',
  'open-fault',
  'disk-filling',
  'unchecked-migration',
]

export interface CauseRule {
  readonly reason: StopReason
  /** `no` if the impact is certain, `unknown` if a fact is missing. */
  readonly answer: 'no' | 'unknown'
  /** The objection is permanent: waiting does not remove it, only a change to a config, an ACL or the request does. */
  readonly isLasting?: boolean
  /**
   * The objection is based on facts that are polled rarely. A request for a turn (a restart lock) reads those facts
   * again, so the objection may then disappear.
   */
  readonly mayBeOutdated?: true
}

const rules = {
  not_probed: { reason: 'unknown', answer: 'unknown' },
  unreachable: { reason: 'unreachable', answer: 'unknown' },
  no_metadata: { reason: 'unknown', answer: 'unknown' },
  no_isr: { reason: 'unknown', answer: 'unknown', isLasting: true },
  old_metadata: { reason: 'unknown', answer: 'unknown', mayBeOutdated: true },
  min_isr_unread: { reason: 'unknown', answer: 'unknown', mayBeOutdated: true },
  min_isr_refused: { reason: 'unknown', answer: 'unknown', isLasting: true, mayBeOutdated: true },
  min_isr_not_watched: { reason: 'unknown', answer: 'unknown', isLasting: true },
  old_settings: { reason: 'unknown', answer: 'unknown', mayBeOutdated: true },
  leaderless: { reason: 'leaderless', answer: 'no' },
  unwritable: { reason: 'unwritable', answer: 'no', mayBeOutdated: true },
  catching_up: { reason: 'unwritable', answer: 'no', mayBeOutdated: true },
  single_replica: { reason: 'single-replica', answer: 'no', isLasting: true, mayBeOutdated: true },
  strict_min_isr: { reason: 'strict-min-isr', answer: 'no', isLasting: true, mayBeOutdated: true },
  offline_replicas: { reason: 'offline-replicas', answer: 'no', mayBeOutdated: true },
  silent_replica: { reason: 'unreachable', answer: 'unknown' },
  faulty_replica: { reason: 'not-replicating', answer: 'no' },
  stalled: { reason: 'not-replicating', answer: 'no' },
  canary_failing: { reason: 'not-replicating', answer: 'no' },
  progress_unknown: { reason: 'unknown', answer: 'unknown' },
  soon_only_copy: { reason: 'only-copy', answer: 'no' },
  only_copy: { reason: 'only-copy', answer: 'no' },
  only_replica: { reason: 'only-copy', answer: 'no' },
  only_copy_serving: { reason: 'only-copy', answer: 'no' },
  last_readable_copy: { reason: 'only-copy', answer: 'no' },
  last_running_copy: { reason: 'only-copy', answer: 'no' },
  copies_unknown: { reason: 'only-copy', answer: 'unknown' },
  hidden_topics: { reason: 'hidden-topics', answer: 'no', isLasting: true },
  quorum_lost: { reason: 'no-failover', answer: 'no' },
  no_failover: { reason: 'no-failover', answer: 'no' },
  quorum_unanswered: { reason: 'unproven-quorum', answer: 'unknown' },
  controller_silent: { reason: 'unproven-quorum', answer: 'unknown', mayBeOutdated: true },
  controller_unread: { reason: 'unproven-quorum', answer: 'unknown', mayBeOutdated: true },
  quorum_electing: { reason: 'unproven-quorum', answer: 'unknown' },
  quorum_refused: { reason: 'unproven-quorum', answer: 'unknown', isLasting: true },
  quorum_unread: { reason: 'unproven-quorum', answer: 'unknown', mayBeOutdated: true },
  quorum_in_doubt: { reason: 'unproven-quorum', answer: 'unknown' },
  voters_unknown: { reason: 'unproven-quorum', answer: 'unknown' },
  margin_unknown: { reason: 'unproven-quorum', answer: 'unknown' },
  nothing_responds: { reason: 'unreachable', answer: 'unknown' },
  voter_silent: { reason: 'unproven-quorum', answer: 'unknown' },
  voters_unconfirmed: { reason: 'unproven-quorum', answer: 'unknown', isLasting: true },
  weights_unknown: { reason: 'unproven-quorum', answer: 'unknown' },
  quorum_loss: { reason: 'quorum', answer: 'no' },
  quorum_needs_it: { reason: 'quorum', answer: 'no' },
  small_quorum: { reason: 'small-quorum', answer: 'no', isLasting: true },
  cut_off: { reason: 'cut-off', answer: 'no' },
  always_cut_off: { reason: 'cut-off', answer: 'no', isLasting: true },
  certificate_rejected: { reason: 'cut-off', answer: 'unknown', isLasting: true },
  loading: { reason: 'loading', answer: 'no' },
  load_unconfirmed: { reason: 'loading', answer: 'unknown', mayBeOutdated: true },
  moving: { reason: 'moving', answer: 'no' },
  starting: { reason: 'starting', answer: 'no' },
  open_fault: { reason: 'open-fault', answer: 'unknown' },
  unstable_server: { reason: 'open-fault', answer: 'no' },
  recurring_stalls: { reason: 'open-fault', answer: 'no' },
  about_to_fail: { reason: 'open-fault', answer: 'no' },
  may_fail: { reason: 'open-fault', answer: 'unknown' },
  just_recovered: { reason: 'open-fault', answer: 'no' },
  just_interrupted: { reason: 'open-fault', answer: 'no' },
  slow_broker: { reason: 'open-fault', answer: 'no' },
  slow_response: { reason: 'open-fault', answer: 'unknown' },
  migration: { reason: 'migration', answer: 'no' },
  migration_unchecked: { reason: 'unchecked-migration', answer: 'unknown' },
  migration_repair: { reason: 'migration', answer: 'no' },
  turn: { reason: 'turn', answer: 'no' },
  terminating: { reason: 'terminating', answer: 'no' },
  pods_unread: { reason: 'unknown', answer: 'unknown' },
  replicas_left: { reason: 'replicas-left', answer: 'no', mayBeOutdated: true },
  voter: { reason: 'voter', answer: 'no', mayBeOutdated: true },
  few_brokers: { reason: 'few-brokers', answer: 'no', mayBeOutdated: true },
  no_room: { reason: 'disk-space', answer: 'no' },
  departure_unknown: { reason: 'unknown', answer: 'unknown', mayBeOutdated: true },
} as const satisfies Record<string, CauseRule>

/**
 * The internal cause of an objection. It is finer than the public `StopReason`, so that each cause has its own
 * sentence.
 */
export type ObjectionCause = keyof typeof rules

export function ruleOf({ cause, isLasting, reason }: Pick<Objection, 'cause' | 'isLasting' | 'reason'>): CauseRule {
  return { ...rules[cause], ...(isLasting !== undefined && { isLasting }), ...(reason && { reason }) }
}

export interface Objection {
  readonly cause: ObjectionCause
  /** Whether this objection is permanent. Set only if that depends on the facts; overrides the cause's default. */
  readonly isLasting?: boolean | undefined
  /** The index of the first affected partition, and the number of affected partitions. */
  readonly partitions?: { readonly first: number; readonly count: number } | undefined
  /** The brokers that the objection is about. */
  readonly brokers?: readonly number[] | undefined
  /**
   * Brokers whose replicas of these partitions are already missing. The broker with the most missing replicas is first.
   */
  readonly missing?: readonly number[] | undefined
  /** The terminating pods, as `NAMESPACE/NAME`. */
  readonly pods?: readonly string[] | undefined
  readonly quorum?: QuorumKind | undefined
  /** The number of consumer groups that could not commit offsets after the stop. */
  readonly groups?: number | undefined
  /** The name of the broker config that the objection is about. */
  readonly setting?: string | undefined
  /** The open fault, as its row names it. */
  readonly clause?: string | undefined
  /** How long ago writes resumed, in ms. */
  readonly quietMs?: number | undefined
  readonly migration?: MigrationObstacle
  /** For the objection of a check: its own public reason, and its own words. An objection to leaving has words too. */
  readonly reason?: StopReason | undefined
  readonly sentence?: ObjectionSentence
}

/**
 * A fact that the exporter cannot get in this deployment. may-stop then assumes that the premise holds, and its answer
 * says how to make the fact available.
 */
export type Assumption =
  | 'quorum_refused'
  | 'quorum_not_watched'
  | 'controller_refused'
  | 'quorum_idle'
  | 'quorum_migrating'
  | 'quorum_hidden'
  | 'migration_finalized'
  | 'controller_settings_unread'
  | 'no_topics'
  | 'equal_weights'
  | 'election_ports'
  | 'broker_settings_unread'
  | 'coordinators_unread'
  | 'offsets_unread'
  | 'reassignments_unread'

/** The result of checking one premise. The premise holds if there is no objection. */
export interface PremiseResult {
  readonly objections: readonly Objection[]
  /** A check words its assumption itself. */
  readonly assumption?: Assumption | ObjectionSentence | undefined
}

export const holds: PremiseResult = { objections: [] }

export function fails(objection: Objection): PremiseResult {
  return { objections: [objection] }
}

export function assumes(assumption: Assumption): PremiseResult {
  return { objections: [], assumption }
}

/**
 * The cluster's state plus the enabled sources. may-stop must know which sources are disabled, because waiting for
 * their facts would never end.
 */
export type GateSituation = Watched

/** The input on which each premise is judged. */
export interface StopQuestion {
  readonly situation: GateSituation
  readonly stop: Stop
  /**
   * The brokers to stop that are assumed to be running. Stopping a broker that is already down removes no leader and no
   * in-sync replica.
   */
  readonly running: ReadonlySet<number>
  /** Other servers that have a turn or a terminating pod, and are therefore treated as already stopped. */
  readonly held: Stop
  /** The monotonic arrival time (ms) of a request that takes a turn. undefined if the request takes no turn. */
  readonly takenAt: number | undefined
}

/** What a migration objection is about: a problem, a fact that could not be checked, or the metadata load. */
export type MigrationObstacle = MigrationProblemName | UncheckedFact | 'loading'

/** Something that the answer depends on, but that the exporter cannot see. */
export type UncheckedFact = 'znode' | 'epoch' | 'flags' | 'zookeeper' | 'finalization'

export interface ObjectionSentence {
  readonly text: string
  /** The flag, ACL or setting that would supply the missing fact or end the objection. */
  readonly todo?: string | undefined
}
