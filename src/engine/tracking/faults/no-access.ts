/** Decides why an exporter has not reached any broker yet, or why every broker rejects it. Kafka may be healthy. */
import { lacksCredentials } from '../../../model/facts/liveness.ts'
import { isLocalLimit, tlsMessages, type Failure, type FailureReason } from '../../../model/helpers/result.ts'
import { isLoginWithheld, isRateLimited } from '../../../model/facts/throttling.ts'
import { isClosedInHandshake, type Watched } from '../../situation.ts'
import { rejectedCertificates } from '../../questions/servers/certificates.ts'
import { metadataFetchOf } from '../../subjects/brokers/fetches.ts'
import { descriptions, newestDescription } from '../../subjects/quorum/kraft.ts'
import type { QuorumKind } from '../../subjects/quorum/quorum.ts'
import type { Detection } from './fault.ts'
import { unreachableBrokers } from './outages.ts'

/** `pattern` matches the message of the TLS library or of the broker. */
const failed =
  (reason: FailureReason, pattern = /^/) =>
  (failure: Failure): boolean =>
    failure.reason === reason && pattern.test(failure.detail)

/** The most specific cause first. */
const causes = {
  controller_port: ({ found }) => found === 'kraft_controller',
  not_kafka: ({ found }) => found === 'no_kafka',
  own_certificate: ({ sign }) => sign === 'own_certificate',
  tls_required: ({ sign }) => sign === 'wants_tls',
  tls_not_offered: failed('tls', /wrong version number|packet length|unknown protocol/i),
  wrong_host_name: failed('tls', /altnames|hostname/i),
  client_certificate: failed('tls', tlsMessages.clientCertificate),
  certificate_expired: failed('tls', tlsMessages.outOfValidity),
  unknown_ca: failed('tls', tlsMessages.unknownCa),
  tls: failed('tls'),
  sasl_not_offered: ({ sign }) => sign === 'no_sasl',
  wrong_mechanism: ({ sign }) => sign === 'other_mechanism',
  local_limit: isLocalLimit,
  throttled: isRateLimited,
  login_unanswered: isLoginWithheld,
  no_credentials: ({ isExporterSide }) => isExporterSide === true,
  kerberos: failed('auth', /GSSAPI/),
  aws_iam: failed('auth', /AWS|Access denied/),
  auth: failed('auth'),
  closed_in_handshake: isClosedInHandshake,
  closed: failed('closed'),
  hung: failed('hung'),
  protocol: failed('protocol'),
  unknown_host: ({ sign }) => sign === 'unresolved',
  refused: failed('refused'),
  unreachable: () => true,
} satisfies Record<string, (failure: Failure) => boolean>

export type AccessCause = keyof typeof causes

const accessCauses = Object.keys(causes) as readonly AccessCause[]

export function accessCauseOf(failure: Failure): AccessCause {
  return accessCauses.find((name) => causes[name](failure)) ?? 'unreachable'
}

/** Failures that do not prove a wrong setting, because a broker that is down causes the same failures. */
const inconclusiveReasons: readonly FailureReason[] = ['refused', 'timeout', 'no_route', 'hung']

export interface BootstrapFailure {
  readonly address: string
  readonly failure: Failure
  readonly cause: AccessCause
  /** The failure proves a wrong setting or a local limit. Otherwise the cause may be a total outage. */
  readonly isProof: boolean
}

export interface NoAccess {
  /** The bootstrap server with the most specific cause. undefined if no probe has failed yet. */
  readonly worst: BootstrapFailure | undefined
  /** A total outage began before any broker responded to the exporter: ZooKeeper has partitions, but no broker. */
  readonly isTotalOutage: boolean
  /** The brokers that the quorum reports, while no broker has responded yet. */
  readonly reported: ReportedBrokers | undefined
  /**
   * The quorum reports more brokers than there are bootstrap servers, so at least one broker was never probed. If
   * false, the bootstrap servers may simply be brokers that have just died.
   */
  readonly isAnyUnlisted: boolean
  /** Only one bootstrap server is listed, so its failure says nothing about the other brokers. */
  readonly isOnlyAddress: boolean
}

export interface ReportedBrokers {
  readonly by: QuorumKind
  /** Sorted, and not empty. */
  readonly ids: readonly number[]
}

export function noAccess(situation: Watched): readonly Detection<NoAccess>[] {
  const { judgement, view, history, bootstrapServers } = situation
  if (judgement.reachable === undefined || (judgement.reachable && !lacksCredentials(history.liveness))) return []
  // Leave a broker's invalid certificate to `certificate_expired`. It is an outage for new clients, and no mistake in
  // the exporter's settings.
  if (rejectedCertificates(situation).some(({ kind }) => kind === 'broker')) return []
  const isRejected = [...judgement.brokers.values()].every(
    (verdict) => verdict.state !== 'down' || ['tls', 'auth', 'protocol'].includes(verdict.reason ?? ''),
  )
  if (view.knownBrokers.size > 0 && !isRejected) return []
  const worst = worstFailure(situation)
  const isTotalOutage = view.knownBrokers.size === 0 && unreachableBrokers(situation).length > 0
  const reported = view.knownBrokers.size === 0 ? reportedBrokers(situation) : undefined
  const isAnyUnlisted = (reported?.ids.length ?? 0) > bootstrapServers.length
  const severity = isTotalOutage || (worst?.isProof === false && !isAnyUnlisted) ? 'critical' : 'unknown'
  const isOnlyAddress = bootstrapServers.length === 1
  return [{ holds: true, severity, detail: { worst, isTotalOutage, reported, isAnyUnlisted, isOnlyAddress } }]
}

/**
 * The brokers that are registered in ZooKeeper, or that fetch KRaft's metadata log as observers. Only a working
 * quorum's report counts, because without a quorum no session expires. Combined nodes are left out, because a voter
 * need not be a broker.
 */
function reportedBrokers({ view, judgement }: Watched): ReportedBrokers | undefined {
  const { observers = [] } = (view.quorum && newestDescription(descriptions(view.quorum.value))) ?? {}
  const found: readonly ReportedBrokers[] = [
    { by: 'zookeeper', ids: [...(view.znodes?.value.brokers?.keys() ?? [])] },
    { by: 'kraft', ids: observers.map(({ id }) => id).filter((id) => metadataFetchOf(view, id) === 'fetching') },
  ]
  const first = found.find(({ by, ids }) => ids.length > 0 && judgement.quorums.get(by)?.available === true)
  return first && { ...first, ids: [...new Set(first.ids)].sort((a, b) => a - b) }
}

function worstFailure({ bootstrapServers, history }: Watched): BootstrapFailure | undefined {
  const failures = bootstrapServers.flatMap((address) => {
    const target = history.liveness?.targets.get(address)
    if (target?.up !== false) return []
    const { failure } = target
    const cause = accessCauseOf(failure)
    return [
      { address, failure, cause, isProof: isLocalLimit(failure) || !inconclusiveReasons.includes(failure.reason) },
    ]
  })
  return failures.sort((a, b) => accessCauses.indexOf(a.cause) - accessCauses.indexOf(b.cause))[0]
}
