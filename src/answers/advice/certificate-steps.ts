/** Corrects the steps for servers whose TLS certificates clients reject. */
import { isLockedOut, rejectedCertificates } from '../../engine/questions/servers/certificates.ts'
import type { Situation } from '../../engine/situation.ts'
import type { Step } from '../../wording/step.ts'

/**
 * Removes servers from all steps but the certificate renewal if they only seem down because their certificate is
 * rejected. Such servers need no start, no network check and no failover.
 */
export function withoutLockedOut(situation: Situation, steps: readonly Step[]): readonly Step[] {
  if (rejectedCertificates(situation).length === 0) return steps
  return steps.flatMap((step) => {
    const targets = step.targets.filter(({ id }) => !isLockedOut(situation, step.kind, id))
    if (step.reason === 'certificate_expired' || targets.length === step.targets.length) return [step]
    return targets.length === 0 ? [] : [{ ...step, targets, needed: Math.min(step.needed, targets.length) }]
  })
}
