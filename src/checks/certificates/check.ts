/**
 * Warns before a TLS certificate expires, and pages once clients reject it. The core judges the chains
 * (engine/questions/servers/certificates.ts), because a server with a rejected certificate only seems to be down.
 */
import type { Check, CheckFault, CheckRisk, Series, Coverage } from '../check.ts'
import { checkedBy } from '../../engine/tracking/faults/fault.ts'
import { causes } from './causes.ts'
import { renewalSteps } from './steps.ts'
import {
  certificateExpired,
  certificateExpiring,
  type CertificateCoverage,
  certificateCoverage,
  areCertificatesChecked,
  certificateRisk,
} from './verdict.ts'
import {
  type CertificateVerdict,
  certificatesOf,
  rejectedCertificates,
} from '../../engine/questions/servers/certificates.ts'
import { certificateProblemText, renewalSentences } from '../../wording/certificate-text.ts'
import { anywhere } from '../../engine/subjects/risks/config-kinds.ts'
import { brokers, count } from '../../model/text/text.ts'

const ofAlert = {
  component: 'kafka',
  agreement: 'any',
  isOver: areCertificatesChecked,
  ifUnknown: checkedBy('certificates'),
} as const

/**
 * New connections fail. Open connections keep working, including the exporter's, so this may be the only kind that
 * shows the outage.
 */
const expired = {
  detect: certificateExpired,
  severity: 'critical',
  forStop: { coveredBy: 'connections' },
  withoutBrokers: true,
  before: { fault: 'cluster_unreachable', finding: 'cluster_unreachable' },
  shows: 'steps',
  problem: (_, situation) => ({ text: certificateProblemText(rejectedCertificates(situation)) }),
  steps: (_, situation) => renewalSteps(situation),
  alert: {
    ...ofAlert,
    name: 'KafkaCertificateExpired',
    summary: "A server's TLS certificate is not valid, so new connections fail.",
    severity: 'critical',
    // A short wait, because a new certificate is not valid yet for a host whose clock is a few seconds behind.
    forMs: 15_000,
    when: 'a server presents a certificate that has expired or is not valid yet',
    title: () => 'invalid TLS certificate',
  },
} as const satisfies CheckFault<undefined>

function coverageText({ read, unreadBrokers, hasReadBroker }: CertificateCoverage): Coverage {
  return {
    checked: [read > 0 && `The expiry of ${count(read, 'TLS certificate chain')}.`],
    unchecked: [
      unreadBrokers.length > 0 && `The TLS certificate of ${brokers(unreadBrokers)} could not be read.`,
      hasReadBroker
        ? "The TLS certificates of the brokers' other listeners, and of clients: the exporter sees only the listener that it uses."
        : "The TLS certificates of the brokers' listeners, and of clients: the exporter has seen none on the listener that it uses.",
    ],
  }
}

const expiring = {
  detect: certificateExpiring,
  forecasts: { resource: 'certificate', coverage: (situation) => coverageText(certificateCoverage(situation)) },
  severity: 'warning',
  forStop: { harmless: 'the certificate is still accepted' },
  withoutBrokers: true,
  shows: 'text',
  text: (verdicts, { judgement }) => [
    {
      text: certificateProblemText(verdicts),
      advice: renewalSentences(verdicts, judgement.service.isManaged).join(' '),
    },
  ],
  alert: {
    ...ofAlert,
    name: 'KafkaCertificateExpiresSoon',
    summary: 'A TLS certificate is overdue for renewal.',
    severity: 'warning',
    forMs: 60_000,
    inhibitedBy: [expired.alert.name],
    when: 'a certificate is near its expiry, at most 21 days before it',
    title: () => 'overdue renewal of a TLS certificate',
    otherwise: "The exporter's status page says which certificates to renew.",
  },
} as const satisfies CheckFault<CertificateVerdict>

const risk: CheckRisk<NonNullable<ReturnType<typeof certificateRisk>>> = {
  severity: 'high',
  on: anywhere,
  inState: certificateRisk,
  text: ({ certificates: verdicts, isManaged }) => ({
    title: `A TLS certificate ${verdicts.every(({ state }) => state === 'overdue') ? 'expires soon' : 'is not valid'}`,
    effect: certificateProblemText(verdicts),
    fix: renewalSentences(verdicts, isManaged).join(' '),
  }),
  // The renewal comes first, because it has a deadline.
  fix: { stage: 'first', step: (detail) => ({ text: risk.text(detail).fix, commands: [] }) },
  forecastOf: expiring.forecasts.resource,
}

const perChain = (
  name: string,
  help: string,
  aggregate: Series['aggregate'],
  valueOf: (verdict: CertificateVerdict) => number | undefined,
): Series => ({
  name,
  help,
  aggregate,
  labels: ['kind', 'member'],
  samples: (situation) =>
    certificatesOf(situation).map((verdict) => ({
      labels: { kind: verdict.kind, member: verdict.member },
      value: valueOf(verdict),
    })),
})

export const certificates = {
  faults: { certificate_expired: expired, certificate_expiring: expiring },
  risks: { 'cluster certificate_expiring': risk },
  causes,
  series: [
    perChain(
      'kafka_ha_certificate_expiry_timestamp_seconds',
      "The earliest expiry in the TLS certificate chain of this server, or in the exporter's own (kind client).",
      'min',
      ({ expiresAt }) => expiresAt / 1_000,
    ),
    perChain(
      'kafka_ha_certificate_renewal_overdue',
      '1 if a certificate of the chain is not valid, or expires so soon that it should have been renewed by now.',
      'max',
      ({ state }) => Number(state !== 'valid'),
    ),
    perChain(
      'kafka_ha_certificate_rejected',
      '1 if the last TLS handshake with this server showed that new connections fail, because a certificate has expired or is not valid yet.',
      'max',
      ({ kind, isRejected }) => (kind === 'client' ? undefined : Number(isRejected)),
    ),
  ],
} satisfies Check
