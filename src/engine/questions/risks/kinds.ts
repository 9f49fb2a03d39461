/**
 * The table of risks: everything that would make the next failure worse. A row says how a risk is detected and how
 * severe it is. The compiler then asks for its wording (risks/risk-text.ts) and its remedy (risks/fix-steps.ts).
 */
import { misconfiguredTopics } from '../groups/internal-topics.ts'
import { certificateRisk } from '../../tracking/faults/certificates.ts'
import type { QuorumKind } from '../../subjects/quorum/quorum.ts'
import type { Situation } from '../../situation.ts'
import { leaderImbalance } from './leader-imbalance.ts'
import { canaryOnlyBrokers, leftOverThrottle, removedButRegistered, weakCanary } from './leftovers.ts'
import { rackLoss, singleCopyTopics, smallQuorum } from './redundancy.ts'
import type { ServiceTraits } from '../../../model/facts/service.ts'

/**
 * Worst first.
 * - `high`: one failure loses acknowledged records, or stops clients.
 * - `medium`: that takes several failures, or the failure of a rack.
 * - `low`: only future topics are affected, or only the load.
 */
export const riskSeverities = ['high', 'medium', 'low'] as const

export type RiskSeverity = (typeof riskSeverities)[number]

/** What is known about the setup of each scope. An unreadable config is undefined or absent, and yields no risk. */
export interface Setups {
  readonly topic: {
    readonly isInternal: boolean
    /** The lowest replication factor among the partitions. */
    readonly replicas: number
    /** The highest value that a broker of the topic applies. */
    readonly minIsr: number | undefined
    readonly allowsUncleanElection: boolean
    /** The cluster spans several racks, but the replicas of some partition do not. */
    readonly hasPartitionInOneRack: boolean
  }
  readonly broker: {
    readonly values: ReadonlyMap<string, string>
    /** The quorums from which a failure that they tolerate can cut the broker off. */
    readonly knowsTooFewOf: readonly QuorumKind[]
  }
  readonly cluster: {
    readonly brokers: number
    readonly brokersWithRack: number
    readonly racks: number
    readonly differsInMinIsr: boolean
  }
}

export type RiskScope = keyof Setups

/** Whether the risk is real on a service, and is the user's to fix. */
type AppliesOn = (service: ServiceTraits) => boolean

export interface Affected {
  /** The topics or the broker ids. Empty for the cluster. */
  readonly names: readonly string[]
}

/** A risk that follows from configs and replica placement alone. These are the series of `kafka_ha_config_risk`. */
export interface ConfigRiskRow<Scope extends RiskScope> {
  readonly severity: RiskSeverity
  readonly on: AppliesOn
  readonly inSetup: (setup: Setups[Scope]) => boolean
}

/** A risk that also depends on the state of the cluster. Its result may have more fields, for the wording. */
export interface StateRiskRow {
  readonly severity: RiskSeverity
  readonly on: AppliesOn
  readonly inState: (situation: Situation) => Affected | undefined
}

type Rows = { readonly [Scope in RiskScope as `${Scope} ${string}`]: ConfigRiskRow<Scope> | StateRiskRow }

const anywhere: AppliesOn = () => true
const hasIsr: AppliesOn = ({ replication }) => replication === 'isr'
const hasCopies: AppliesOn = ({ replication }) => replication === 'isr' || replication === 'raft'
const placesReplicas: AppliesOn = (service) => hasCopies(service) && service.reassignments !== 'no'
const setsIsrDefaults: AppliesOn = (service) => hasIsr(service) && placesReplicas(service)
const runsKafka: AppliesOn = ({ hasServerProperties }) => hasServerProperties
const electsLeaders: AppliesOn = ({ hasPreferredLeaders }) => hasPreferredLeaders

const isSet =
  (key: string, value: string) =>
  ({ values }: Setups['broker']): boolean =>
    values.get(key) === value

/** With dedicated controllers, a broker's default replication factor applies only to auto-created topics. */
function createsTopics({ values }: Setups['broker']): boolean {
  return values.get('process.roles') !== 'broker' || values.get('auto.create.topics.enable') !== 'false'
}

/** The key is the scope and the public name of the risk. Within one severity, risks are listed in this order. */
export const riskKinds = {
  'topic internal_topic_rf_one': {
    severity: 'high',
    on: hasCopies,
    inSetup: ({ isInternal, replicas }) => isInternal && replicas === 1,
  },
  'topic unclean_election_enabled': {
    severity: 'high',
    on: hasIsr,
    inSetup: ({ allowsUncleanElection }) => allowsUncleanElection,
  },
  'topic rf_one': {
    severity: 'high',
    on: hasCopies,
    inSetup: ({ isInternal, replicas }) => !isInternal && replicas === 1,
  },
  'topic min_isr_equals_rf': {
    severity: 'high',
    on: hasIsr,
    inSetup: ({ replicas, minIsr = 0 }) => replicas > 1 && minIsr >= replicas,
  },
  'cluster certificate_expiring': { severity: 'high', on: anywhere, inState: certificateRisk },
  'cluster zookeeper_quorum_small': { severity: 'high', on: anywhere, inState: smallQuorum('zookeeper') },
  'cluster kraft_quorum_small': { severity: 'high', on: anywhere, inState: smallQuorum('kraft') },

  'topic internal_topic_unusable': { severity: 'medium', on: anywhere, inState: misconfiguredTopics },
  'broker controlled_shutdown_disabled': {
    severity: 'medium',
    on: runsKafka,
    inSetup: isSet('controlled.shutdown.enable', 'false'),
  },
  'broker zookeeper_connect_incomplete': {
    severity: 'medium',
    on: runsKafka,
    inSetup: ({ knowsTooFewOf }) => knowsTooFewOf.includes('zookeeper'),
  },
  'broker controllers_incomplete': {
    severity: 'medium',
    on: runsKafka,
    inSetup: ({ knowsTooFewOf }) => knowsTooFewOf.includes('kraft'),
  },
  'topic single_rack': {
    severity: 'medium',
    on: placesReplicas,
    inSetup: ({ hasPartitionInOneRack }) => hasPartitionInOneRack,
  },
  'cluster single_rack': {
    severity: 'medium',
    on: placesReplicas,
    inSetup: ({ brokers, brokersWithRack, racks }) => brokers > 1 && brokersWithRack === brokers && racks === 1,
  },
  'cluster min_isr_differs': {
    severity: 'medium',
    on: setsIsrDefaults,
    inSetup: ({ differsInMinIsr }) => differsInMinIsr,
  },
  'broker unclean_election_enabled': {
    severity: 'medium',
    on: setsIsrDefaults,
    inSetup: isSet('unclean.leader.election.enable', 'true'),
  },
  'topic min_isr_one': { severity: 'medium', on: hasIsr, inState: singleCopyTopics },
  'cluster rack_loss': { severity: 'medium', on: placesReplicas, inState: rackLoss },
  'topic throttle_left_over': { severity: 'medium', on: placesReplicas, inState: leftOverThrottle },
  'broker removed_but_registered': { severity: 'medium', on: runsKafka, inState: removedButRegistered },

  'cluster rack_missing': {
    severity: 'low',
    on: placesReplicas,
    inSetup: ({ brokers, brokersWithRack }) => brokersWithRack > 0 && brokersWithRack < brokers,
  },
  'broker default_rf_one': {
    severity: 'low',
    on: placesReplicas,
    inSetup: (broker) => isSet('default.replication.factor', '1')(broker) && createsTopics(broker),
  },
  'broker offsets_topic_rf_one': {
    severity: 'low',
    on: setsIsrDefaults,
    inSetup: isSet('offsets.topic.replication.factor', '1'),
  },
  'broker transaction_log_rf_one': {
    severity: 'low',
    on: setsIsrDefaults,
    inSetup: isSet('transaction.state.log.replication.factor', '1'),
  },
  'broker transaction_log_min_isr_one': {
    severity: 'low',
    on: setsIsrDefaults,
    inSetup: isSet('transaction.state.log.min.isr', '1'),
  },
  'broker share_state_rf_one': {
    severity: 'low',
    on: setsIsrDefaults,
    inSetup: isSet('share.coordinator.state.topic.replication.factor', '1'),
  },
  'broker share_state_min_isr_one': {
    severity: 'low',
    on: setsIsrDefaults,
    inSetup: isSet('share.coordinator.state.topic.min.isr', '1'),
  },
  'broker leader_imbalance': { severity: 'low', on: electsLeaders, inState: leaderImbalance },
  'topic canary_weak': { severity: 'low', on: placesReplicas, inState: weakCanary },
  'broker canary_only': { severity: 'low', on: placesReplicas, inState: canaryOnlyBrokers },
} as const satisfies Rows

export type RiskKind = keyof typeof riskKinds

/** What the detection of a kind found. */
export type RiskDetail<Kind extends RiskKind> = (typeof riskKinds)[Kind] extends StateRiskRow
  ? NonNullable<ReturnType<(typeof riskKinds)[Kind]['inState']>>
  : Affected

export interface RiskName {
  readonly kind: RiskKind
  readonly scope: RiskScope
  /** The label `risk` of `kafka_ha_config_risk`, and the key `risk` in the JSON of `check`. */
  readonly risk: string
}

/** All kinds, worst first. */
export const riskNames: readonly RiskName[] = riskSeverities.flatMap((severity) =>
  (Object.keys(riskKinds) as RiskKind[])
    .filter((kind) => riskKinds[kind].severity === severity)
    .map((kind) => {
      const [scope, risk] = kind.split(' ') as [RiskScope, string]
      return { kind, scope, risk }
    }),
)
