/** The wording of each kind of fault that has no steps. The longer sentences are in the files beside this one. */
import { unreadLogsTexts } from './unread-logs.ts'
import { reportedProblems } from '../advice/setup-text.ts'
import { certificateProblemText, renewalSentences } from '../../wording/certificate-text.ts'
import { asFlag, type OptionName } from '../../model/text/option-names.ts'
import { capitalize } from '../../model/text/text.ts'
import { unusableAdvice, unusableReason, unusableTitle } from '../../wording/internal-topic-text.ts'
import { toolsDuringFault, toolsFor } from '../../wording/commands.ts'
import type { State } from '../../engine/store.ts'
import { shownFaults, type ShownFault } from '../../engine/tracking/faults/faults.ts'
import { runbookOf, type KindWith } from '../../engine/tracking/faults/kinds.ts'
import type { UnprovenQuorum } from '../../engine/tracking/faults/unknowns.ts'
import { health as states } from '../../engine/subjects/partitions/health.ts'
import { noAccessText, quorumAddressText } from './addresses.ts'
import { canaryLossText, canarySetupText, canaryWaitingText, uncoveredTexts } from './canary.ts'
import { hangingTransactionText, slowLoadTexts, stalledGroupTexts, stalledTransactionsText } from './coordinators.ts'
import { truncationText, uncheckedText, uncleanElectionText } from './data-loss.ts'
import type { TypedFinding } from './finding.ts'
import { managedAdvice } from './managed-notices.ts'
import { oversizedText } from './oversized-text.ts'
import { partitionsIn, quorumHas } from './problem-text.ts'
import { localLimitText } from './local-limit.ts'
import { tooLargeText } from './size-limit.ts'
import * as unknowns from './unknowns.ts'
import { canaryUnansweredText, unansweredText } from './unanswered.ts'
import { crashLoopText } from './failovers.ts'
import { deleteLeftover, migrationSentence } from '../advice/migration-steps.ts'
import { withQuote } from '../advice/repeated-error-text.ts'
import { exitingVoters } from '../../engine/questions/quorum/exiting-voters.ts'
import { votersOf } from '../../engine/questions/servers/repeated-errors.ts'
import { compactionText } from './compaction.ts'
import { producerIdFloodText } from './producer-ids.ts'
import { silentTopicText, unmatchedTopicLimitText } from './silent-topics.ts'
import { recoveredText, recurringStallsText } from './recovered.ts'
import type { Wording } from '../../wording/sentences.ts'

export type NoticeKind = KindWith<{ readonly shows: 'text' }>

/** Words a notice. It receives all faults of one kind and severity. */
type NoticeText<Kind extends NoticeKind> = (
  faults: readonly ShownFault<Kind>[],
  state: State,
  option: OptionName,
) => readonly Wording[]

type Detailed<Detail> = readonly { readonly detail: Detail }[]

/** Builds a `NoticeText` that makes one finding of each fault. */
function each<Detail>(textOf: (detail: Detail, option: OptionName) => Wording) {
  return (faults: Detailed<Detail>, _: State, option: OptionName): readonly Wording[] =>
    faults.map(({ detail }) => textOf(detail, option))
}

const detailsOf = <Detail>(faults: Detailed<Detail>): readonly Detail[] => faults.map(({ detail }) => detail)

const unprovenQuorumTexts = (faults: Detailed<UnprovenQuorum>, state: State, option: OptionName): readonly Wording[] =>
  detailsOf(faults).map((quorum) => unknowns.unprovenQuorumText(quorum, state, option))

/** The wording for each kind of notice. Within one severity, the findings appear in the order of these entries. */
const noticeTexts: { readonly [Kind in NoticeKind]: NoticeText<Kind> } = {
  no_access: (faults, state, option) => detailsOf(faults).map((detail) => noAccessText(detail, option, state)),
  records_truncated: (faults, { judgement }) => [truncationText(detailsOf(faults), judgement.brokers.size === 1)],
  unclean_election: (faults) => [uncleanElectionText(detailsOf(faults))],
  loss_unchecked: each(uncheckedText),
  stalled_groups: (_, state) => {
    // If the offsets topic has never been writable, give the advice for that here, because no fault with steps covers
    // the case.
    const causes = detailsOf(shownFaults(state, ['internal_topic_unusable'])).filter(({ use }) => use === 'groups')
    const texts = stalledGroupTexts(state.judgement.stalledGroups ?? [])
    return causes.length === 0
      ? texts
      : texts.map(({ text }) => ({ text, advice: unusableAdvice(causes, toolsFor(state), state.judgement.service) }))
  },
  transactions_stalled: each(stalledTransactionsText),
  internal_topic_unusable: (faults, state) => {
    const topics = detailsOf(faults)
    return [
      {
        text: `${unusableTitle(topics)}: ${unusableReason(topics)}`,
        advice: unusableAdvice(topics, toolsFor(state), state.judgement.service),
      },
    ]
  },
  coordinator_loading: slowLoadTexts,
  transaction_hanging: (faults, state) =>
    detailsOf(faults).flatMap((blocked) => hangingTransactionText(blocked, toolsDuringFault(state))),
  probe_late: (faults) => faults.map(unknowns.lateProbeText),
  canary_unanswered: (faults) => faults.map(canaryUnansweredText),
  request_unanswered: (faults, state) => faults.map((fault) => unansweredText(fault, state)),
  outage_unresolved: each(unknowns.unresolvedOutageText),
  starting: each(unknowns.startingText),
  access_revoked: each(() => ({
    text: 'The exporter has lost an ACL on the cluster, so may-stop can no longer make all its checks.',
    advice:
      'Check that the change has not locked out brokers or clients, too. If it was intended, restart the exporter.',
  })),
  over_limit: each(unknowns.overLimitText),
  groups_unlisted: each(oversizedText),
  leaders_unprobed: (_, state, option) => unknowns.leadersUnprobedTexts(state, option),
  brokers_unsettled: (faults) => faults.map(unknowns.undecidedBrokersText),
  follower_unconfirmed: (faults) => faults.map(unknowns.unconfirmedFollowersText),
  local_limit: (faults) => detailsOf(faults).slice(0, 1).map(localLimitText),
  partitions_unknown: (_, state) => [unknowns.partitionsUnknownText(state)],
  stalls_unwatched: each(unknowns.stallsUnwatchedText),
  writes_unproven: (faults, state) => faults.map((fault) => unknowns.writesUnprovenText(fault, state)),
  too_large: each(tooLargeText),
  unneeded_quorum_lost: each((kind) => ({
    text: `${quorumHas[kind]} no quorum. Kafka does not need it for failover.`,
  })),
  migration_left_over: (_, state) => [
    { text: migrationSentence('leftover_znode', state), advice: deleteLeftover(state) },
  ],
  broker_crash_loop: (faults, state) =>
    detailsOf(faults).flatMap((run) => (run === undefined ? [] : [crashLoopText(run, state)])),
  controller_silent: each(unknowns.controllerUnresponsiveText),
  metadata_disputed: (faults) => faults.map(unknowns.metadataDisputedText),
  quorum_unstable: (faults, state) =>
    detailsOf(faults)
      .filter((kind) => kind !== undefined)
      .map((kind) => ({
        text: `${quorumHas[kind]} had ${state.judgement.quorums.get(kind)?.recentElections ?? 0} elections in five minutes: the quorum keeps losing its leader.`,
        advice:
          exitingVoters(state).length > 0
            ? 'Fix the fatal error of the voters that keep exiting.'
            : withQuote(
                "Check the disks, the load and the network of the quorum's servers.",
                state,
                votersOf(state, kind),
              ),
      })),
  voters_unconfirmed: each(unknowns.votersUnconfirmedText),
  zookeeper_silent: each(unknowns.zookeeperUnresponsiveText),
  quorum_suspect: unprovenQuorumTexts,
  quorum_unwatched: unprovenQuorumTexts,
  address_wrong: (faults, _, option) =>
    reportedProblems(detailsOf(faults), option).map(({ description, addresses, todo }) => ({
      text: `${addresses}: ${description}.`,
      advice: `${capitalize(todo)}.`,
    })),
  quorum_address_wrong: each(quorumAddressText),
  canary_records_lost: each(canaryLossText),
  canary_not_working: (faults, state) =>
    detailsOf(faults).map((setup) => canarySetupText(setup, toolsDuringFault(state), state.judgement.service)),
  logs_unread: (faults) => unreadLogsTexts(detailsOf(faults)),
  canary_waiting: each(canaryWaitingText),
  canary_uncovered: (faults, state) => uncoveredTexts(detailsOf(faults), toolsDuringFault(state)),
  never_writable: (_, state) => {
    const { text, count } = partitionsIn(state, states.underMinIsr)
    const never = `${capitalize(text)} never accept${count === 1 ? 's' : ''} writes with acks=all`
    const advice = 'Lower min.insync.replicas, or add replicas.'
    return [{ text: `${never}: min.insync.replicas is above the replication factor.`, advice }]
  },
  probably_under_min_isr: each(unknowns.probablyUnderMinIsrText),
  min_isr_unread: each(unknowns.minIsrUnreadText),
  certificate_expiring: (faults, { judgement }) => [
    {
      text: certificateProblemText(detailsOf(faults)),
      advice: renewalSentences(detailsOf(faults), judgement.service.isManaged).join(' '),
    },
  ],
  producer_id_flood: each(producerIdFloodText),
  compaction_stopped: (faults) => compactionText(detailsOf(faults)),
  topic_silent: (faults) => [silentTopicText(detailsOf(faults))],
  topic_limit_unmatched: each(unmatchedTopicLimitText),
  min_isr_restored: each(unknowns.minIsrRestoredText),
  stalls_recurring: (faults, state) =>
    detailsOf(faults).flatMap((stalls) => (stalls === undefined ? [] : [recurringStallsText(stalls, state)])),
  recovered: each(recoveredText),
}

/** Within one severity, these come before the faults that have steps. */
export const leadingKinds: readonly NoticeKind[] = [
  'no_access',
  'records_truncated',
  'unclean_election',
  'loss_unchecked',
]

export const trailingKinds = (Object.keys(noticeTexts) as NoticeKind[]).filter((kind) => !leadingKinds.includes(kind))

export function noticesOf(state: State, kinds: readonly NoticeKind[], option = asFlag): readonly TypedFinding[] {
  return findingsOfFaults(state, shownFaults(state, kinds), option)
}

export function findingsOfFaults(
  state: State,
  faults: readonly ShownFault<NoticeKind>[],
  option = asFlag,
): readonly TypedFinding[] {
  return [...Map.groupBy(faults, ({ kind }) => kind)].flatMap(([kind, ofKind]) =>
    [...Map.groupBy(ofKind, ({ severity }) => severity)].flatMap(([severity, group]) =>
      wordingsOf(kind, group, state, option).map(({ advice = '', ...texts }) => {
        return { kind, severity, ...texts, advice, runbook: runbookOf(kind) }
      }),
    ),
  )
}

function wordingsOf<Kind extends NoticeKind>(
  kind: Kind,
  faults: readonly ShownFault<Kind>[],
  state: State,
  option: OptionName,
): readonly Wording[] {
  const wordings = noticeTexts[kind](faults, state, option)
  const advice = state.judgement.service.isManaged ? managedAdvice[kind] : undefined
  return advice === undefined ? wordings : wordings.map((wording) => ({ ...wording, advice }))
}
