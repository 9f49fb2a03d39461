/**
 * Judges each TLS certificate chain: whether its renewal is overdue, and whether new connections fail because of it. A
 * chain is judged as of its last handshake, because it may have been renewed since.
 */
import {
  endOf,
  invalidIn,
  type Certificate,
  type CertificateHolder,
  type Certificates,
  type ChainReading,
} from '../../../model/facts/certificates.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Situation } from '../../situation.ts'
import { quorumServers, type QuorumServer } from './quorum-servers.ts'
import { downReasonOf } from '../../subjects/brokers/brokers.ts'

export interface CertificateVerdict extends CertificateHolder, Pick<ChainReading, 'readAt' | 'isCurrent'> {
  /** Undefined for a bootstrap server and for the other kinds. */
  readonly broker: number | undefined
  /** The earliest end of validity in the chain, in Unix ms. */
  readonly expiresAt: number
  readonly state: 'valid' | 'overdue' | 'expired' | 'not_yet_valid'
  /** The certificate that decides the state. */
  readonly certificate: Certificate
  readonly isCa: boolean
  /** A client with the exporter's TLS settings cannot open a connection, and the server's chain is the cause. */
  readonly isRejected: boolean
}

const dayMs = 86_400_000
/**
 * A renewal counts as overdue at most this long before the certificate expires. Strimzi renews 30 days before expiry,
 * and may then wait a week for a maintenance window.
 */
const maxNoticeMs = 21 * dayMs
/**
 * Up to this lifetime, a renewal is overdue only in the last 5 % of the lifetime. Such a certificate is renewed by a
 * program, and Vault's agent waits for more than 90 % of the lifetime.
 */
const shortLifetimeMs = 35 * dayMs
/**
 * How long the last certificate reading stays valid once a server no longer completes handshakes. A reading that shows
 * a problem does not expire.
 */
const maxReadingAgeMs = 180_000

/**
 * How long before a certificate's expiry its renewal becomes overdue. cert-manager, certbot and SPIRE renew much
 * earlier.
 */
function noticeMs({ notBefore, notAfter }: Certificate): number {
  const lifeMs = notAfter - notBefore
  return Math.min(maxNoticeMs, lifeMs / (lifeMs <= shortLifetimeMs ? 20 : 10))
}

function judgeChain({ chain, isRejected, ...reading }: ChainReading): readonly CertificateVerdict[] {
  const { kind, member, readAt } = reading
  // Sorted by expiry. Of two certificates that expire together, the CA comes first, because it has to be renewed first.
  const byEnd = chain.toReversed().sort((a, b) => a.notAfter - b.notAfter)
  const invalid = invalidIn(chain, readAt)
  const overdue = byEnd.find((each) => each.notAfter - readAt < noticeMs(each))
  const certificate = invalid ?? overdue ?? byEnd[0]
  if (certificate === undefined) return []
  const whyInvalid = invalid && (readAt < invalid.notBefore ? 'not_yet_valid' : 'expired')
  return [
    {
      ...reading,
      broker: kind === 'broker' && /^\d+$/.test(member) ? Number(member) : undefined,
      expiresAt: endOf(chain),
      state: whyInvalid ?? (overdue === undefined ? 'valid' : 'overdue'),
      certificate,
      isCa: certificate !== chain[0],
      isRejected: isRejected && invalid !== undefined && invalid.isOutdatedCopy !== true,
    },
  ]
}

const judgeChains = memoize((readings: Certificates) => readings.flatMap(judgeChain))

export function certificatesOf({ view, at }: Situation): readonly CertificateVerdict[] {
  if (view.certificates === undefined) return []
  return judgeChains(view.certificates.value).filter(
    ({ isCurrent, state, readAt }) => isCurrent || state !== 'valid' || at.wall - readAt < maxReadingAgeMs,
  )
}

/** The chains that need a renewal, including those that are no longer valid. */
export function overdueCertificates(situation: Situation): readonly CertificateVerdict[] {
  return certificatesOf(situation).filter(({ state }) => state !== 'valid')
}

/** The running servers to which new connections fail. */
export function rejectedCertificates(situation: Situation): readonly CertificateVerdict[] {
  return certificatesOf(situation).filter(({ isRejected, isCurrent }) => isRejected && isCurrent)
}

/** Whether a server runs, and fails the exporter's probes only because of its certificate. */
export function isLockedOut(situation: Situation, kind: string, id: string): boolean {
  if (!rejectedCertificates(situation).some((each) => each.kind === kind && each.member === id)) return false
  if (kind === 'broker') return downReasonOf(situation.judgement, Number(id)) === 'tls'
  const servers = quorumServers(situation, kind === 'zookeeper' ? kind : 'kraft')
  return servers.some((server) => server.id === id && server.failure?.reason === 'tls')
}

/** The servers of the quorums that reject the exporter, because its own certificate is not valid. */
export function rejectingTheExporter(situation: Situation): readonly QuorumServer[] {
  return certificatesOf(situation)
    .filter(({ kind, state }) => kind === 'client' && (state === 'expired' || state === 'not_yet_valid'))
    .flatMap(({ member }) => quorumServers(situation, member === 'zookeeper' ? member : 'kraft'))
    .filter(({ kind, id, failure }) => failure?.reason === 'tls' && !isLockedOut(situation, kind, id))
}

/** The certificate with which a stopped broker was last seen, if that is not valid now. */
export function unusableAtStart(situation: Situation, id: number): CertificateVerdict | undefined {
  // Kafka reports an invalid key store as a wrong setting, or in its own words. Any other exit cause needs its own repair.
  const exit = situation.judgement.exitCauses.get(id)?.cause
  if (exit !== undefined && !['wrong_setting', 'start_failed', 'quorum_timeout', 'id_in_use'].includes(exit))
    return undefined
  return certificatesOf(situation).find(({ broker, certificate, state, isCurrent, isRejected }) => {
    if (broker !== id || isCurrent || certificate.isOutdatedCopy === true) return false
    // A certificate that was invalid without being rejected did no known harm, so it must not delay the start.
    return (isRejected || state === 'overdue') && invalidIn([certificate], situation.at.wall) !== undefined
  })
}

/** Whether the brokers' certificates are the whole reason why no broker answers. */
export function areAllLockedOut(situation: Situation): boolean {
  return (
    rejectedCertificates(situation).some(({ kind }) => kind === 'broker') &&
    [...situation.judgement.brokers.keys()].every((id) => isLockedOut(situation, 'broker', String(id)))
  )
}
