/**
 * The table of the risks that follow from configs and replica placement alone. A row says how a risk is detected and how
 * severe it is. tracking/risks/kinds.ts adds the risks that depend on the state of the cluster.
 */
import type { ServiceTraits } from '../../../model/facts/service.ts'
import type { QuorumKind } from '../quorum/quorum.ts'

/**
 * The severities of a risk, the highest first.
 * - `high`: one failure loses acknowledged records or stops clients, or retention deletes what clients need.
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
    /** The topic holds the state of Kafka or of a well-known tool, and its cleanup.policy does not keep that. */
    readonly lacksCompaction: boolean
    /** The cluster spans several racks, but the replicas of some partition do not. */
    readonly hasPartitionInOneRack: boolean
  }
  readonly broker: {
    readonly values: ReadonlyMap<string, string>
    /**
     * The quorums of which the broker's config lists too few servers: a failure that the quorum tolerates can cut the
     * broker off.
     */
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
export type AppliesOn = (service: ServiceTraits) => boolean

/** A risk that follows from configs and replica placement alone. These are the series of `kafka_ha_config_risk`. */
export interface ConfigRiskRow<Scope extends RiskScope> {
  readonly severity: RiskSeverity
  readonly on: AppliesOn
  readonly inSetup: (setup: Setups[Scope]) => boolean
}

export const anywhere: AppliesOn = () => true
export const hasIsr: AppliesOn = ({ replication }) => replication === 'isr'
const hasCopies: AppliesOn = ({ replication }) => replication === 'isr' || replication === 'raft'
export const placesReplicas: AppliesOn = (service) => hasCopies(service) && service.reassignments !== 'no'
const setsIsrDefaults: AppliesOn = (service) => hasIsr(service) && placesReplicas(service)
export const runsKafka: AppliesOn = ({ hasServerProperties }) => hasServerProperties
export const electsLeaders: AppliesOn = ({ hasPreferredLeaders }) => hasPreferredLeaders

const isSet =
  (key: string, value: string) =>
  ({ values }: Setups['broker']): boolean =>
    values.get(key) === value

/**
 * Whether the broker's default replication factor applies to any topic. With dedicated controllers, it applies only to
 * auto-created topics.
 */
function createsTopics({ values }: Setups['broker']): boolean {
  return values.get('process.roles') !== 'broker' || values.get('auto.create.topics.enable') !== 'false'
}

type Rows = { readonly [Scope in RiskScope as `${Scope} ${string}`]: ConfigRiskRow<Scope> }

/** The key is the scope and the public name of the risk. Within one severity, risks are listed in this order. */
export const configRiskKinds = {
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
  'topic not_compacted': {
    severity: 'high',
    on: anywhere,
    inSetup: ({ lacksCompaction }) => lacksCompaction,
  },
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
} as const satisfies Rows

export type ConfigRiskKind = keyof typeof configRiskKinds

export interface NamedRisk<Kind extends string> {
  readonly kind: Kind
  readonly scope: RiskScope
  /** The label `risk` of `kafka_ha_config_risk`, and the key `risk` in the JSON of `check`. */
  readonly risk: string
}

/** The kinds of a table of risks, worst first. */
export function namesBySeverity<Kind extends string>(
  table: Readonly<Record<Kind, { readonly severity: RiskSeverity }>>,
): readonly NamedRisk<Kind>[] {
  return riskSeverities.flatMap((severity) =>
    (Object.keys(table) as Kind[])
      .filter((kind) => table[kind].severity === severity)
      .map((kind) => {
        const [scope, risk] = kind.split(' ') as [RiskScope, string]
        return { kind, scope, risk }
      }),
  )
}
