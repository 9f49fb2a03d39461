/**
 * The table of risks: everything that would make the next failure worse. It adds the risks that depend on the state of
 * the cluster to those of subjects/risks/config-kinds.ts. For each row, the compiler asks for its wording
 * (risks/risk-text.ts) and its remedy (risks/fix-steps.ts).
 */
import { misconfiguredTopics } from '../groups/internal-topics.ts'
import type { Situation } from '../../situation.ts'
import type { Affected } from './affected.ts'
import { leaderImbalance } from './leader-imbalance.ts'
import { canaryOnlyBrokers, leftOverThrottle, removedButRegistered, weakCanary } from './leftovers.ts'
import { worstRackFailure, singleCopyTopics, smallQuorum } from './redundancy.ts'
import { certificateRisk } from '../servers/certificates.ts'
import {
  anywhere,
  configRiskKinds,
  hasIsr,
  placesReplicas,
  runsKafka,
  electsLeaders,
  namesBySeverity,
  type RiskSeverity,
  type AppliesOn,
  type RiskScope,
  type ConfigRiskRow,
  type NamedRisk,
} from '../../subjects/risks/config-kinds.ts'

/** A risk that also depends on the state of the cluster. Its result may have more fields, for the wording. */
export interface StateRiskRow {
  readonly severity: RiskSeverity
  readonly on: AppliesOn
  readonly inState: (situation: Situation) => Affected | undefined
}

type Rows = { readonly [Scope in RiskScope as `${Scope} ${string}`]: ConfigRiskRow<Scope> | StateRiskRow }

/** The key is the scope and the public name of the risk. Within one severity, risks are listed in this order. */
export const riskKinds = {
  // Before the config risks, because it is the first risk of its severity.
  'topic internal_topic_unusable': { severity: 'medium', on: anywhere, inState: misconfiguredTopics },
  ...configRiskKinds,

  'cluster certificate_expiring': { severity: 'high', on: anywhere, inState: certificateRisk },
  'cluster zookeeper_quorum_small': { severity: 'high', on: anywhere, inState: smallQuorum('zookeeper') },
  'cluster kraft_quorum_small': { severity: 'high', on: anywhere, inState: smallQuorum('kraft') },

  'topic min_isr_one': { severity: 'medium', on: hasIsr, inState: singleCopyTopics },
  'cluster rack_loss': { severity: 'medium', on: placesReplicas, inState: worstRackFailure },
  'topic throttle_left_over': { severity: 'medium', on: placesReplicas, inState: leftOverThrottle },
  'broker removed_but_registered': { severity: 'medium', on: runsKafka, inState: removedButRegistered },

  'broker leader_imbalance': { severity: 'low', on: electsLeaders, inState: leaderImbalance },
  'topic canary_weak': { severity: 'low', on: placesReplicas, inState: weakCanary },
  'broker canary_only': { severity: 'low', on: placesReplicas, inState: canaryOnlyBrokers },
} as const satisfies Rows

export type RiskKind = keyof typeof riskKinds

/** What the detection of a kind found. */
export type RiskDetail<Kind extends RiskKind> = (typeof riskKinds)[Kind] extends StateRiskRow
  ? NonNullable<ReturnType<(typeof riskKinds)[Kind]['inState']>>
  : Affected

export type RiskName = NamedRisk<RiskKind>

/** All kinds, worst first. */
export const riskNames: readonly RiskName[] = namesBySeverity(riskKinds)
