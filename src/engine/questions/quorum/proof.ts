/**
 * Decides, for may-stop and the status page, whether each quorum that Kafka needs is working, lost or unknown.
 *
 * In ZooKeeper mode a broker reads topic configs from ZooKeeper. So a DescribeConfigs response proves that ZooKeeper
 * has a quorum, even if the exporter watches no ZooKeeper server.
 */
import { slowestProbeMs } from '../../../model/facts/broker-response-times.ts'
import { stretchedMaxAgeMs } from '../../../model/facts/response-times.ts'
import { zookeeperReadAt } from '../../../model/facts/configs.ts'
import { freshSince } from '../../../model/refresh.ts'
import type { Situation } from '../../situation.ts'
import { isRefused, isUnasked } from '../../subjects/quorum/kraft.ts'
import { decidesFailover } from '../../subjects/quorum/metadata-mode.ts'
import { hasLasted, majorityOf, type QuorumKind } from '../../subjects/quorum/quorum.ts'

/**
 * Why a quorum is neither proven to work nor known to be lost.
 * - `unanswered`: a broker does not respond to a request that needs the quorum.
 * - `not_read`: there is no recent response.
 * - `refused`: an ACL is missing: DescribeConfigs on a topic (ZooKeeper), Describe on the cluster (KRaft).
 * - `no_topics`: the cluster has no topic whose configs could be read to test ZooKeeper's quorum.
 * - `no_fetch_times`: KRaft before Kafka 3.3, where dead and idle voters look the same in DescribeQuorum.
 * - `migrating`: the brokers are still in ZooKeeper mode, so they offer no DescribeQuorum.
 * - `no_leader`: the servers are watched, and are electing a leader or catching up with it.
 */
export type UnprovenCause =
  'unanswered' | 'not_read' | 'refused' | 'no_topics' | 'no_fetch_times' | 'migrating' | 'no_leader'

export type QuorumProof =
  | { readonly kind: QuorumKind; readonly state: 'proven' | 'lost' }
  | {
      readonly kind: QuorumKind
      readonly state: 'unknown'
      readonly cause: UnprovenCause
      /** The flag that would make the exporter watch the servers, or undefined if it needs no flag for that. */
      readonly flag: '--zookeeper.server' | '--kafka.controller' | undefined
      /**
       * Set if the quorum is suspect and most controller addresses refuse connections. That does not prove its loss,
       * because an address that has never responded may be wrong. `isOnlySymptom` means that nothing but the closed
       * ports points to a lost quorum: a broker rejected the DescribeQuorum request or its connection, and a rejection
       * says nothing about the quorum.
       */
      readonly closedPorts?: { readonly closed: number; readonly of: number; readonly isOnlySymptom: boolean }
      /**
       * True if there is a symptom of a fault. False if a healthy cluster would look the same, and the status then
       * stays OK.
       */
      readonly isSuspect: boolean
    }

/**
 * How long a response remains proof that the quorum works. If ZooKeeper is not watched, the exporter renews the proof
 * by reading one topic's config every 15 s.
 */
const maxProofAgeMs = 60_000

/**
 * How long the quorum may stay unconfirmed before that counts as a symptom of a fault. This is longer than an election,
 * and longer than a restart of the broker that was queried.
 */
const suspectAfterMs = 5_000

/**
 * One result for each quorum that Kafka needs. Empty until a broker has responded. If `requestedAt` (`mono` ms) is
 * given, uses only responses that are recent enough for a may-stop request made at that time.
 */
export function quorumProofs(situation: Situation, requestedAt?: number): readonly QuorumProof[] {
  const since = requestedAt === undefined ? provenSince(situation) : freshSince(requestedAt)
  // Behind a proxy that hides the mode, --kafka.controller may still show the quorum.
  const { service, quorums } = situation.judgement
  if (!service.hasQuorum && quorums.has('kraft')) return [kraftProof(situation, since)]
  if (situation.history.coordinator === undefined) return []
  return [
    ...(decidesFailover(situation, 'zookeeper') ? [zookeeperProof(situation, since)] : []),
    ...(decidesFailover(situation, 'kraft') ? [kraftProof(situation, since)] : []),
  ]
}

type Facts = Pick<Situation, 'at' | 'view' | 'judgement'>

/** The earliest time (`mono` ms) from which a response still shows that the quorum works. */
function provenSince({ at, view }: Pick<Situation, 'at' | 'view'>): number {
  return at.mono - stretchedMaxAgeMs(maxProofAgeMs, slowestProbeMs(view))
}

/**
 * Whether ZooKeeper's quorum is proven to work. Unlike `quorumProofs`, this also answers if no failover depends on
 * ZooKeeper.
 */
export function isZookeeperWorking(facts: Facts): boolean {
  return zookeeperProof(facts, provenSince(facts)).state === 'proven'
}

function zookeeperProof({ at, view, judgement }: Facts, since: number): QuorumProof {
  const kind = 'zookeeper'
  const { available, isProvenByBroker } = judgement.quorums.get(kind) ?? {}
  if (available === false) return { kind, state: 'lost' }
  const isWatched = view.zookeeper !== undefined
  if (
    available === true &&
    isProvenByBroker !== true &&
    view.zookeeper !== undefined &&
    view.zookeeper.at.mono >= since
  ) {
    return { kind, state: 'proven' }
  }
  const unknown = (cause: UnprovenCause, isSuspect: boolean): QuorumProof => {
    return { kind, state: 'unknown', cause, flag: isWatched ? undefined : '--zookeeper.server', isSuspect }
  }
  const configs = view.configs?.value
  const readAt = configs && zookeeperReadAt(configs)
  const unansweredSince = configs?.unansweredSince
  // Ignore an unanswered DescribeConfigs request if a later one succeeded, because that proves that the quorum works.
  if (unansweredSince !== undefined && (readAt === undefined || readAt < unansweredSince)) {
    return unknown('unanswered', true)
  }
  if (configs?.awaitsQuorum === true) return unknown('not_read', true)
  if (readAt !== undefined && readAt >= since) return { kind, state: 'proven' }
  if (view.topology?.value.partitions.layout.topics.length === 0) return unknown('no_topics', false)
  if (readAt === undefined) return unknown(configs?.deniedTopics.size ? 'refused' : 'not_read', false)
  return unknown('not_read', !isWatched && readAt < provenSince({ at, view }))
}

function kraftProof({ at, view, judgement, history }: Situation, since: number): QuorumProof {
  const kind = 'kraft'
  const verdict = judgement.quorums.get(kind)
  if (verdict?.available === false) return { kind, state: 'lost' }
  const memory = history.quorums.kraft
  const isWatched = memory !== undefined && memory.answered.size > 0
  const probed = [...(view.quorum?.value.controllers.values() ?? [])]
  const closed = probed.filter((answer) => answer.kind === 'silent' && answer.reason === 'refused').length
  const isOnlySymptom = view.quorum?.value.broker?.kind === 'refused'
  const unknown = (cause: UnprovenCause, isSuspect: boolean): QuorumProof => {
    const flag = isWatched || probed.length > 0 ? undefined : '--kafka.controller'
    const isMajority = isSuspect && probed.length > 0 && closed >= majorityOf(probed.length)
    return {
      kind,
      state: 'unknown',
      cause,
      flag,
      isSuspect,
      ...(isMajority && { closedPorts: { closed, of: probed.length, isOnlySymptom } }),
    }
  }
  if (view.quorum === undefined || (view.quorum.value.describedAt ?? view.quorum.at.mono) < since)
    return unknown('not_read', false)
  if (verdict?.available === true) return { kind, state: 'proven' }
  if (verdict?.isPresumedAvailable === true) return unknown('no_fetch_times', false)
  if (isUnasked(view.quorum.value)) return unknown(history.mode === 'zookeeper' ? 'migrating' : 'not_read', false)
  if (isRefused(view.quorum.value)) return unknown('refused', false)
  const isSuspect = hasLasted(memory?.undescribedSince ?? memory?.tooFewCaughtUpSince, suspectAfterMs, at.mono)
  return unknown(isWatched || memory?.undescribedSince === undefined ? 'no_leader' : 'unanswered', isSuspect)
}

/** The first quorum that Kafka needs for failover and that is lost now. */
export function lostQuorum(situation: Situation): QuorumKind | undefined {
  const { quorums } = situation.judgement
  return [...quorums.keys()].find((kind) => quorums.get(kind)?.available === false && decidesFailover(situation, kind))
}

/** Whether a quorum that Kafka needs is lost or unknown. No failover, election or ISR change can be promised then. */
export function isQuorumUnproven(situation: Situation): boolean {
  return quorumProofs(situation).some(({ state }) => state !== 'proven')
}

export function isQuorumSuspect(situation: Situation): boolean {
  return quorumProofs(situation).some((proof) => proof.state === 'unknown' && proof.isSuspect)
}

/** Neither the service nor --kafka.controller shows a quorum. */
export function hidesQuorum({ judgement: { service, quorums } }: Situation): boolean {
  return !service.hasQuorum && !quorums.has('kraft')
}

/** `mono` ms at which a lost quorum returned. undefined while it is lost, and if it never was. */
export function quorumBackAt(situation: Situation): number | undefined {
  return lostQuorum(situation) === undefined ? situation.history.quorumLostAt : undefined
}
