/**
 * Notes that the exporter has lost an ACL. That blocks stops, because the same change may have locked out the brokers,
 * which shows only when one of them starts.
 */
import type { Check, CheckFault } from '../check.ts'
import { memory, accessRevoked } from './verdict.ts'

const revoked = {
  detect: accessRevoked,
  severity: 'note',
  forStop: { blocks: 'any', clause: 'the exporter has lost an ACL on the cluster that its checks relied on' },
  before: { fault: 'starting', finding: 'over_limit' },
  shows: 'text',
  text: () => [
    {
      text: 'The exporter has lost an ACL on the cluster, so may-stop can no longer make all its checks.',
      advice:
        'Check that the change has not locked out brokers or clients, too. If it was intended, restart the exporter.',
    },
  ],
} as const satisfies CheckFault

export const revokedAccess = { memory, faults: { access_revoked: revoked } } satisfies Check
