/**
 * The advice that replaces a notice's own on a managed service, where the user cannot act on a server. Any other notice
 * keeps its advice.
 */
import type { FaultKind } from '../../engine/tracking/faults/kinds.ts'
import { resendAdvice } from './data-loss.ts'
import { providerAdvice } from '../../wording/sentences.ts'
import { checkFaults } from '../../checks/all.ts'

const addressAdvice =
  "Use the bootstrap address from the provider's console, and check that DNS, firewalls and private endpoints lead to each broker."

const managedAdvice: Readonly<Partial<Record<FaultKind, string>>> = {
  records_truncated: `${resendAdvice} Open a support case.`,
  leaders_unprobed: addressAdvice,
  probe_late: providerAdvice,
  follower_unconfirmed: providerAdvice,
  writes_unproven: providerAdvice,
  broker_crash_loop: providerAdvice,
  controller_silent: providerAdvice,
  metadata_disputed: providerAdvice,
  quorum_unstable: providerAdvice,
  voters_unconfirmed: '',
  zookeeper_silent: `Check the exporter's addresses for ZooKeeper, and its network. ${providerAdvice}`,
  quorum_suspect: providerAdvice,
  quorum_unwatched: '',
  address_wrong: addressAdvice,
  canary_records_lost: 'Other topics may have lost records too. Open a support case.',
  migration_left_over: '',
  stalls_recurring: providerAdvice,
}

export function managedAdviceOf(kind: FaultKind): string | undefined {
  const ofCheck = checkFaults.get(kind)
  return ofCheck?.shows === 'text' ? ofCheck.managedAdvice : managedAdvice[kind]
}
