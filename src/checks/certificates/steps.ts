/** The steps for TLS certificates that clients reject. */
import { rejectedCertificates } from '../../engine/questions/servers/certificates.ts'
import type { Situation } from '../../engine/situation.ts'
import type { Step } from '../../wording/step.ts'

export function renewalSteps(situation: Situation): readonly Step[] {
  return [...Map.groupBy(rejectedCertificates(situation), ({ kind }) => kind)].flatMap(([kind, servers]): Step[] => {
    const targets = servers.map(({ member }) => ({ id: member, name: member }))
    if (kind === 'client') return []
    return [{ action: 'renew_certificate', kind, targets, needed: targets.length, reason: 'certificate_expired' }]
  })
}
