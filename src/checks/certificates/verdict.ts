/** The faults and the risk that follow from the verdicts on TLS certificates. */
import { asProbed } from '../../engine/subjects/brokers/brokers.ts'
import {
  certificatesOf,
  overdueCertificates,
  rejectedCertificates,
  type CertificateVerdict,
} from '../../engine/questions/servers/certificates.ts'
import { quorumServers } from '../../engine/questions/servers/quorum-servers.ts'
import type { Situation } from '../../engine/situation.ts'
import { present, type Detection } from '../../engine/tracking/faults/fault.ts'
import type { FaultSubject } from '../../engine/records/faults.ts'

export function certificateExpired(situation: Situation): readonly Detection[] {
  const rejected = rejectedCertificates(situation)
  if (rejected.length > 0) return [{ ...present, brokers: rejected.flatMap(({ broker }) => broker ?? []) }]
  // Unknown if a server with a rejected certificate has stopped, because the stop does not show that the certificate
  // was renewed.
  return certificatesOf(situation).some(({ isRejected }) => isRejected) ? [{ ...present, holds: undefined }] : []
}

/**
 * The certificates whose renewal is overdue. The fault still holds once a certificate has expired, so that its alert
 * does not resolve at that moment.
 */
export function certificateExpiring(situation: Situation): readonly Detection<CertificateVerdict>[] {
  return overdueCertificates(situation).map((detail) => ({
    holds: true,
    isShown: !(detail.isRejected && detail.isCurrent),
    forecast: { runsOutAt: detail.certificate.notAfter, subject: { kind: detail.kind, member: detail.member } },
    detail,
  }))
}

export interface CertificateCoverage {
  /** How many certificate chains were read in their holder's last handshake. */
  readonly read: number
  /** The brokers without such a reading. Empty if no broker has one, as on a listener without TLS. */
  readonly unreadBrokers: readonly number[]
  readonly hasReadBroker: boolean
}

export function certificateCoverage(situation: Situation): CertificateCoverage {
  const current = certificatesOf(situation).filter(({ isCurrent }) => isCurrent)
  const read = new Set(current.flatMap(({ broker }) => broker ?? []))
  const unreadBrokers = read.size === 0 ? [] : [...situation.judgement.brokers.keys()].filter((id) => !read.has(id))
  return { read: current.length, unreadBrokers, hasReadBroker: read.size > 0 }
}

export function areCertificatesRead(situation: Situation): boolean {
  return certificatesOf(situation).some(({ kind, isCurrent }) => kind !== 'client' && isCurrent)
}

/**
 * Whether the certificates that an alert may be about have been read. An inherited alert may be about any server,
 * including one that has been down since before this process started.
 */
export function areCertificatesChecked(situation: Situation, _: FaultSubject, isInherited: boolean): boolean {
  return areCertificatesRead(situation) && !(isInherited && mayHaveUnreadCertificate(situation))
}

function mayHaveUnreadCertificate(situation: Situation): boolean {
  const { view, judgement } = situation
  if (!judgement.hasMetadata) return true
  const serversByKind = {
    broker: [...judgement.brokers].map(([id, verdict]) => ({ id: String(id), state: asProbed(verdict).state })),
    controller: quorumServers(situation, 'kraft'),
    zookeeper: quorumServers(situation, 'zookeeper'),
  }
  return Object.entries(serversByKind).some(([kind, servers]) => {
    const read = new Set(view.certificates?.value.filter((each) => each.kind === kind).map(({ member }) => member))
    const isPlaintext = read.size === 0 && servers.some(({ state }) => state === 'up')
    return !isPlaintext && servers.some(({ id, state }) => state === 'down' && !read.has(id))
  })
}

export function certificateRisk(situation: Situation) {
  const certificates = overdueCertificates(situation)
  return certificates.length === 0
    ? undefined
    : { names: [], certificates, isManaged: situation.judgement.service.isManaged }
}
