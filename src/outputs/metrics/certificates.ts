/** Families for the TLS certificates of the servers and of the exporter. */
import { certificatesOf, type CertificateVerdict } from '../../engine/questions/servers/certificates.ts'
import { aggregation, gauge, series, type Family } from './family.ts'

export const certificateFamilies: readonly Family[] = [
  perChain(
    'kafka_ha_certificate_expiry_timestamp_seconds',
    `The earliest expiry in the TLS certificate chain of this server, or in the exporter's own (kind client). ${aggregation.min}`,
    ({ expiresAt }) => expiresAt / 1_000,
  ),
  perChain(
    'kafka_ha_certificate_renewal_overdue',
    `1 if a certificate of the chain is not valid, or expires so soon that it should have been renewed by now. ${aggregation.max}`,
    ({ state }) => Number(state !== 'valid'),
  ),
  perChain(
    'kafka_ha_certificate_rejected',
    `1 if the last TLS handshake with this server showed that new connections fail, because a certificate has expired or is not valid yet. ${aggregation.max}`,
    ({ kind, isRejected }) => (kind === 'client' ? undefined : Number(isRejected)),
  ),
]

function perChain(name: string, help: string, valueOf: (verdict: CertificateVerdict) => number | undefined): Family {
  return gauge(name, help, ['kind', 'member'], (state) =>
    certificatesOf(state).flatMap((verdict) => {
      const value = valueOf(verdict)
      return value === undefined ? [] : [series({ kind: verdict.kind, member: verdict.member }, value)]
    }),
  )
}
