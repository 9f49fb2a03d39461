/**
 * Decides whether a cluster is steady: nothing is wrong, and no verdict waits for time to pass. Judging a steady cluster
 * again with the same facts changes only timestamps, so the store may postpone that. A verdict that starts a timer while
 * no condition holds needs a rule here.
 */
import type { Disagreements } from './subjects/disagreements.ts'
import type { Situation } from './situation.ts'

type Rule = (situation: Situation) => boolean

const noConditionHolds: Rule = ({ conditions }) =>
  conditions.every(({ holds, heldSince }) => holds !== true && heldSince === undefined)

const noRestartIsFollowed: Rule = ({ turns, podRestarts = [] }) =>
  turns.length === 0 && podRestarts.every(({ servers }) => servers.length === 0)

const allBrokersAreUp: Rule = ({ judgement, history }) =>
  judgement.reachable === true &&
  history.addresses.size === 0 &&
  history.registrations.unlistedSince.size === 0 &&
  [...judgement.brokers.values()].every(({ state }) => state === 'up') &&
  [...history.sessions.brokers.values()].every(({ missingSince }) => missingSince === undefined)

const allVotersServe: Rule = ({ judgement, history }) =>
  history.elections.since === undefined &&
  history.quorums.kraft?.undescribedSince === undefined &&
  [...judgement.quorums.values()].every(({ available, absent }) => available === true && absent.length === 0)

const allReplicasAreInSync: Rule = ({ judgement }) => judgement.underReplicated === 0 && judgement.outOfSync?.size === 0

const noBrokerIsSuspected: Rule = ({ history: { degradation } }) =>
  [degradation.causes, degradation.hung, degradation.notWriting, degradation.withoutMetadata].every(
    ({ size }) => size === 0,
  )

const noBrokerIsSlow: Rule = ({ history }) => history.slowPeriods.size === 0

const noServerIsUnstable: Rule = ({ history }) =>
  [...history.episodes.values()].every(({ instability }) => instability === undefined)

const allRequestsAreAnswered: Rule = ({ history }) => history.liveness?.unanswered === undefined

const allSourcesAgree: Rule = ({ history: { disagreements, znodeDisagreements } }) =>
  isAgreement(disagreements) &&
  isAgreement(znodeDisagreements.differences) &&
  (znodeDisagreements.topics?.differences.value.size ?? 0) === 0

const noCheckIsPending: Rule = ({ view, history }) =>
  (view.epochQueries?.queries.length ?? 0) === 0 &&
  (history.epochHistory?.ends.watermarks.unchecked.size ?? 0) === 0 &&
  [...view.knownBrokers.values()].every(({ unlistedSince }) => unlistedSince === undefined)

/**
 * A cluster with a canary is never steady, because a canary write fails by remaining unanswered, which no new fact
 * announces.
 */
const noCanaryRuns: Rule = ({ view }) => view.canary === undefined

const rules: readonly Rule[] = [
  noConditionHolds,
  noRestartIsFollowed,
  allBrokersAreUp,
  allVotersServe,
  allReplicasAreInSync,
  noBrokerIsSuspected,
  noBrokerIsSlow,
  noServerIsUnstable,
  allRequestsAreAnswered,
  allSourcesAgree,
  noCheckIsPending,
  noCanaryRuns,
]

function isAgreement(disagreements: Disagreements): boolean {
  return Object.values(disagreements).every(({ count }) => count === 0)
}

/** Until when (`mono` ms) the cluster is steady if its facts stay fresh and the same. -Infinity: it is not steady. */
export function steadyUntil(situation: Situation): number {
  if (!rules.every((rule) => rule(situation))) return -Infinity
  return situation.history.partitions?.minIsr.settlesAt ?? -Infinity
}
