/**
 * The table of risks: everything that would make the next failure worse. It adds the risks that depend on the state of
 * the cluster to those of subjects/risks/config-kinds.ts. For each row, the compiler asks for its wording
 * (risks/risk-text.ts) and its remedy (risks/fix-steps.ts). The risks of checks/ follow, and bring both along.
 */
import { misconfiguredTopics } from '../../questions/groups/internal-topics.ts'
import type { Situation } from '../../situation.ts'
import type { Affected } from '../../questions/risks/affected.ts'
import { worstRackFailure, singleCopyTopics } from '../../questions/risks/redundancy.ts'
import {
  anywhere,
  configRiskKinds,
  hasIsr,
  placesReplicas,
  namesBySeverity,
  type RiskSeverity,
  type AppliesOn,
  type RiskScope,
  type ConfigRiskRow,
  type NamedRisk,
} from '../../subjects/risks/config-kinds.ts'
import { checkRisks, type CheckRisks } from '../../../checks/all.ts'

/** A risk that also depends on the state of the cluster. Its result may have more fields, for the wording. */
export interface StateRiskRow {
  readonly severity: RiskSeverity
  readonly on: AppliesOn
  readonly inState: (situation: Situation) => Affected | undefined
}

type Rows = { readonly [Scope in RiskScope as `${Scope} ${string}`]: ConfigRiskRow<Scope> | StateRiskRow }

/** The key is the scope and the public name of the risk. Within one severity, risks are listed in this order. */
const coreRisks = {
  // Before the config risks, because it is the first risk of its severity.
  'topic internal_topic_unusable': { severity: 'medium', on: anywhere, inState: misconfiguredTopics },
  ...configRiskKinds,

  'topic min_isr_one': { severity: 'medium', on: hasIsr, inState: singleCopyTopics },
  'cluster rack_loss': { severity: 'medium', on: placesReplicas, inState: worstRackFailure },
} as const satisfies Rows

export const riskKinds = { ...coreRisks, ...Object.fromEntries(checkRisks) } as typeof coreRisks & CheckRisks

export type RiskKind = keyof typeof riskKinds
export type CoreRiskKind = keyof typeof coreRisks

/** What the detection of a kind found. */
export type RiskDetail<Kind extends RiskKind> = (typeof riskKinds)[Kind] extends StateRiskRow
  ? NonNullable<ReturnType<(typeof riskKinds)[Kind]['inState']>>
  : Affected

export type RiskName = NamedRisk<RiskKind>

/** All kinds, worst first. */
export const riskNames: readonly RiskName[] = namesBySeverity(riskKinds)
