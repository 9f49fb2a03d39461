/** The advice of each notice on a managed service, where the user cannot act on a server. */
import type { KindWith } from '../../engine/tracking/faults/kinds.ts'
import { resendAdvice } from './data-loss.ts'
import { providerAdvice } from '../../wording/sentences.ts'

const addressAdvice =
  "Use the bootstrap address from the provider's console, and check that DNS, firewalls and private endpoints lead to each broker."

/** Marks a notice that keeps its own advice, which needs no access to a server, or already depends on the service. */
const own = undefined

export const managedAdvice: Readonly<Record<KindWith<{ readonly shows: 'text' }>, string | typeof own>> = {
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
  canary_waiting: 'If these addresses are out of date, remove them from the configuration.',
  compaction_stopped: providerAdvice,
  migration_left_over: '',
  request_unanswered: own,
  canary_unanswered: own,
  no_access: own,
  access_revoked: own,
  unclean_election: own,
  loss_unchecked: own,
  stalled_groups: own,
  transactions_stalled: own,
  internal_topic_unusable: own,
  coordinator_loading: own,
  transaction_hanging: own,
  outage_unresolved: own,
  starting: own,
  over_limit: own,
  groups_unlisted: own,
  brokers_unsettled: own,
  partitions_unknown: own,
  stalls_unwatched: own,
  too_large: own,
  unneeded_quorum_lost: own,
  quorum_address_wrong: own,
  certificate_expiring: own,
  producer_id_flood: own,
  topic_silent: own,
  topic_limit_unmatched: own,
  canary_not_working: own,
  local_limit: own,
  logs_unread: own,
  canary_uncovered: own,
  never_writable: own,
  probably_under_min_isr: own,
  min_isr_unread: own,
  min_isr_restored: own,
  stalls_recurring: providerAdvice,
  recovered: own,
}
