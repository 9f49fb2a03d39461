/** Whether the servers that remain after a stop accept the new connections that a failover needs. */
import { rejectedCertificates, type CertificateVerdict } from '../servers/certificates.ts'
import { controllerIdAt } from '../servers/controllers.ts'
import type { PremiseResult, StopQuestion } from './objections.ts'

/**
 * Adds an objection (a reason to refuse the stop) to `evidence` if a remaining server's certificate is rejected.
 * Stopping the last such server is allowed, because that is how its certificate is renewed.
 */
export function withNewConnections(
  { situation, stop, running }: StopQuestion,
  evidence: PremiseResult | undefined,
): PremiseResult | undefined {
  const remains = ({ kind, member, broker }: CertificateVerdict): boolean => {
    if (kind === 'broker') return broker !== undefined && !stop.brokers.has(broker)
    if (kind === 'zookeeper') return !stop.zookeepers.has(member)
    return !stop.controllers.has(member) && !stop.controllers.has(String(controllerIdAt(situation, member)))
  }
  const stopsAny = running.size + stop.controllers.size + stop.zookeepers.size > 0
  if (!stopsAny || !rejectedCertificates(situation).some(remains)) return evidence
  return { ...evidence, objections: [...(evidence?.objections ?? []), { cause: 'certificate_rejected' }] }
}
