/** The wording of each kind of fault that has no steps. The longer sentences are in the files beside this one. */
import { reportedProblems } from '../advice/setup-text.ts'
import { asFlag, type OptionName } from '../../model/text/option-names.ts'
import { capitalize } from '../../model/text/text.ts'
import { unusableAdvice, unusableReason, unusableTitle } from '../../wording/internal-topic-text.ts'
import { toolsFor } from '../../wording/commands.ts'
import type { State } from '../../engine/store.ts'
import { shownFaults, type ShownFault } from '../../engine/tracking/faults/faults.ts'
import { runbookOf, type KindWith, type OfCore } from '../../engine/tracking/faults/kinds.ts'
import type { UnprovenQuorum } from '../../engine/tracking/faults/unknowns.ts'
import { health as states } from '../../engine/subjects/partitions/health.ts'
import { noAccessText, quorumAddressText } from './addresses.ts'
import { slowLoadTexts, stalledGroupTexts, stalledTransactionsText } from './coordinators.ts'
import { truncationText, uncheckedText, uncleanElectionText, canaryLossText } from './data-loss.ts'
import type { TypedFinding } from './finding.ts'
import { partitionsIn } from './problem-text.ts'
import { localLimitText } from './local-limit.ts'
import { tooLargeText } from './size-limit.ts'
import * as unknowns from './unknowns.ts'
import { canaryUnansweredText, unansweredText } from './unanswered.ts'
import { crashLoopText } from './failovers.ts'
import { deleteLeftover, migrationSentence } from '../advice/migration-steps.ts'
import { withQuote } from '../advice/repeated-error-text.ts'
import { exitingVoters } from '../../engine/questions/quorum/exiting-voters.ts'
import { votersOf } from '../../engine/questions/servers/repeated-errors.ts'
import { recoveredText, recurringStallsText } from './recovered.ts'
import { type Wording, quorumHas } from '../../wording/sentences.ts'
import { managedAdviceOf } from './managed-notices.ts'
import { withCheckRows } from '../../checks/all.ts'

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
const coreTexts: { readonly [Kind in OfCore<NoticeKind>]: NoticeText<Kind> } = {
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
  probe_late: (faults) => faults.map(unknowns.lateProbeText),
  canary_unanswered: (faults) => faults.map(canaryUnansweredText),
  request_unanswered: (faults, state) => faults.map((fault) => unansweredText(fault, state)),
  outage_unresolved: each(unknowns.unresolvedOutageText),
  starting: each(unknowns.startingText),
  over_limit: each(unknowns.overLimitText),
  leaders_unprobed: (_, state, option) => unknowns.leadersUnprobedTexts(state, option),
  brokers_unsettled: (faults) => faults.map(unknowns.undecidedBrokersText),
  follower_unconfirmed: (faults) => faults.map(unknowns.unconfirmedFollowersText),
  local_limit: (faults) => detailsOf(faults).slice(0, 1).map(localLimitText),
  partitions_unknown: (_, state) => [unknowns.partitionsUnknownText(state)],
  stalls_unwatched: each(unknowns.stallsUnwatchedText),
  writes_unproven: (faults, state) => faults.map((fault) => unknowns.writesUnprovenText(fault, state)),
  too_large: each(tooLargeText),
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
  never_writable: (_, state) => {
    const { text, count } = partitionsIn(state, states.underMinIsr)
    const never = `${capitalize(text)} never accept${count === 1 ? 's' : ''} writes with acks=all`
    const advice = 'Lower min.insync.replicas, or add replicas.'
    return [{ text: `${never}: min.insync.replicas is above the replication factor.`, advice }]
  },
  probably_under_min_isr: each(unknowns.probablyUnderMinIsrText),
  min_isr_unread: each(unknowns.minIsrUnreadText),
  min_isr_restored: each(unknowns.minIsrRestoredText),
  stalls_recurring: (faults, state) =>
    detailsOf(faults).flatMap((stalls) => (stalls === undefined ? [] : [recurringStallsText(stalls, state)])),
  recovered: each(recoveredText),
}

const noticeTexts = withCheckRows<NoticeText<never>>(
  coreTexts,
  { order: 'finding', usual: 'min_isr_restored' },
  (row) => (row.shows === 'text' ? (faults, state) => row.text(detailsOf(faults), state) : undefined),
) as { readonly [Kind in NoticeKind]: NoticeText<Kind> }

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
  const advice = state.judgement.service.isManaged ? managedAdviceOf(kind) : undefined
  return advice === undefined ? wordings : wordings.map((wording) => ({ ...wording, advice }))
}
