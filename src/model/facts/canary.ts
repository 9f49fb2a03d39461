/**
 * The result of the source `canary`: what happened to the small test records that the canary writes through each
 * broker.
 */
import type { Instant } from '../time/instant.ts'

/** The limits of --canary.interval. With a longer interval, the last write would say little about the present. */
export const minCanaryIntervalMs = 50
export const maxCanaryIntervalMs = 60_000

/** The canary writes to at most this many partitions of one leader, in case the topic has far more than it needs. */
export const maxPartitionsPerWrite = 8

/**
 * Why a write or its read failed, as the canary's client saw it. engine/subjects/canary/canary.ts adds the cause from
 * the state of the cluster.
 */
export type CanaryError =
  /** Kafka's error codes that mean an outage. */
  | 'no_leader'
  | 'not_enough_replicas'
  | 'storage_error'
  /** The leader appended the record, and responded with REQUEST_TIMED_OUT because it was not replicated in time. */
  | 'not_replicated'
  /** The leader did not respond to the write by the deadline. */
  | 'no_response'
  /** The connection was refused or closed. */
  | 'unreachable'
  /** The write was acknowledged, but the record could not be read back by the deadline. */
  | 'not_read_back'
  /** The exporter's own problems, which say nothing about the cluster. */
  | 'denied'
  | 'throttled'
  | 'rejected'

export function isCanarySetupError(error: CanaryError | undefined): boolean {
  return error === 'denied' || error === 'throttled' || error === 'rejected'
}

/** The outcome of one write and its read. */
export interface CanaryAttempt {
  readonly partition: number
  readonly sentAt: Instant
  /** undefined: acknowledged and read back. */
  readonly error: CanaryError | undefined
  readonly detail?: string | undefined
  readonly produceMs: number | undefined
  readonly consumeMs: number | undefined
  /**
   * The duration of an ApiVersions request that was sent just before the write, and that needs no disk and no
   * follower. Undefined if it was not answered in time.
   */
  readonly pingMs?: number | undefined
  /** No write was sent in this interval, for the reason in `error`. */
  readonly isSkipped?: true
  /** The only evidence of `error` is a missing response, which the network may have lost. */
  readonly mayBeLost?: true
  /** Set if at least one of the leader's partitions took the record, whatever `error` says about the others. */
  readonly acknowledgement?: CanaryAcknowledgement | undefined
}

export interface CanaryAcknowledgement {
  /** In `mono` ms. */
  readonly at: number
  readonly partitions: readonly number[]
  /**
   * Among the acknowledged partitions, those whose record was read back, and whose lost records are all counted in
   * `lostRecords`.
   */
  readonly checked: readonly number[]
}

export interface CanaryBroker {
  /** The attempts that finished recently, the newest last. A write that is still unanswered fails at its deadline. */
  readonly attempts: readonly CanaryAttempt[]
  /** Set while a write is unanswered. No further write is sent to this broker until then. */
  readonly unansweredSince: Instant | undefined
  /** A request is unanswered, and confirmed in the sense of `UnansweredRequest.isConfirmed`. */
  readonly isConfirmed?: true
  /** No write is sent, because too many of the exporter's other requests are unanswered. */
  readonly isWithheld?: true
  /** The partitions that the attempts are for. Empty if the broker leads none any more, so that no attempt follows. */
  readonly partitions?: readonly number[]
}

/**
 * The settings that this process left out to get the topic created, and the error with which the cluster first refused
 * the creation.
 */
export interface CanaryOmissions {
  readonly omitted: readonly string[]
  readonly refusal: string
}

export interface Canary {
  readonly topic: string
  readonly topicState: 'present' | 'missing' | 'denied'
  /** The topic is missing, but --canary.create-topic is about to create it. */
  readonly isBeingCreated?: boolean
  /** Why --canary.create-topic has not created the topic, or a partition for a new broker. */
  readonly creationProblem?: string | undefined
  readonly omissions?: CanaryOmissions | undefined
  /** Whether --canary.create-topic is set. */
  readonly createsTopic?: boolean
  /** The topic is not created yet, because the exporter is waiting for the brokers at these configured addresses. */
  readonly awaitedAddresses?: readonly string[]
  readonly intervalMs: number
  /** Leader's broker id -> the writes through it. */
  readonly byBroker: ReadonlyMap<number, CanaryBroker>
  /** Acknowledged records that were gone later, since the process started. */
  readonly lostRecords: number
}
