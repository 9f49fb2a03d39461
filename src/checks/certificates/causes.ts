/** The invalid certificates that can be the origin of an incident. */
import { areCertificatesRead } from './verdict.ts'
import {
  rejectedCertificates,
  rejectingTheExporter,
  type CertificateVerdict,
} from '../../engine/questions/servers/certificates.ts'
import type { OriginRow } from '../../wording/cause-traits.ts'

function rejected(test: (verdict: CertificateVerdict) => boolean): OriginRow['find'] {
  return (situation) =>
    rejectedCertificates(situation)
      .filter(test)
      .map(({ kind, member, state, certificate }) => ({
        subject: `${kind} ${member}`,
        since: state === 'expired' ? certificate.notAfter : undefined,
      }))
}

/** The subject is the server's kind and id, such as `zookeeper zk1:2281`. */
const ofCertificate = {
  evidence: 'observed',
  about: 'certificate',
  isChecked: areCertificatesRead,
  ended: () => 'valid certificates were in use again',
} as const
const ofServerCertificate = { ...ofCertificate, opensIncident: true, blocks: 'new TLS connections' } as const

export const causes = [
  {
    ...ofServerCertificate,
    kind: 'certificate_expired',
    find: rejected(({ state, isCa }) => state === 'expired' && !isCa),
    began: (servers) => `the TLS certificate of ${servers} expired`,
  },
  {
    ...ofServerCertificate,
    kind: 'ca_expired',
    find: rejected(({ state, isCa }) => state === 'expired' && isCa),
    began: (servers) => `a CA certificate of ${servers} expired`,
  },
  {
    ...ofServerCertificate,
    kind: 'certificate_not_yet_valid',
    find: rejected(({ state }) => state !== 'expired'),
    began: (servers) => `a TLS certificate of ${servers} was not valid yet`,
  },
  {
    ...ofCertificate,
    kind: 'exporter_certificate',
    find: (situation) => rejectingTheExporter(situation).map(({ kind, id }) => ({ subject: `${kind} ${id}` })),
    began: (servers) => `${servers} rejected the exporter's client certificate, which was expired or not yet valid`,
  },
] as const satisfies readonly OriginRow[]
