/** The headline of the status as one word, for dashboards. */
import type { State } from '../../engine/store.ts'
import { isOutage, type TypedFinding } from './finding.ts'
import { findingsOf } from './findings.ts'

/** The possible verdicts. The index of each is its value in `kafka_ha_verdict`, so the order must never change. */
export const verdicts = [
  'serving',
  'writes_not_checked',
  'maintenance',
  'warning',
  'records_lost',
  'critical',
  'no_failover',
  'groups_stalled',
  'writes_stalled',
  'writes_rejected',
  'partly_down',
  'no_broker_responds',
] as const

export type Verdict = (typeof verdicts)[number]

/** The verdict for each kind of critical finding. Any other critical finding is just `critical`. */
const outages: Readonly<Partial<Record<TypedFinding['kind'], Verdict>>> = {
  quorum_lost: 'no_failover',
  no_elections: 'no_failover',
  stalled_groups: 'groups_stalled',
  unreachable_isr: 'writes_stalled',
  writes_stalled: 'writes_stalled',
  canary_failing: 'writes_stalled',
  under_min_isr: 'writes_rejected',
  min_isr_raised: 'writes_rejected',
  leaderless: 'partly_down',
  unreachable_leader: 'partly_down',
  cluster_unreachable: 'no_broker_responds',
}

/** undefined if the level of the status is `unknown`. */
export function verdictOf(state: State): Verdict | undefined {
  const findings = findingsOf(state)
  const level = findings[0]?.severity ?? 'note'
  if (level === 'unknown') return undefined
  if (level === 'note') return state.judgement.stalls === undefined ? 'writes_not_checked' : 'serving'
  const worst = findings.filter(({ severity }) => severity === level).map(verdictOfFinding)
  return verdicts.findLast((verdict) => worst.includes(verdict))
}

/** A critical forecast is the verdict `warning`, because `critical` and all verdicts above it say that clients are affected. */
function verdictOfFinding(finding: TypedFinding): Verdict {
  const { kind } = finding
  if (isOutage(finding)) return outages[kind] ?? 'critical'
  if (kind === 'records_truncated' || kind === 'canary_records_lost') return 'records_lost'
  return kind === 'maintenance' ? kind : 'warning'
}
