/** Describes the setup of the cluster, of each broker and of each topic, and applies the rows of config-kinds.ts to them. */
import { defaultMinIsr, highestMinIsr, minReplicationFactor, type Configs } from '../../../model/facts/configs.ts'
import { isUncompactedOrExpiring, mustBeCompacted } from '../../../model/facts/compacted-topics.ts'
import { listOf } from '../../../model/helpers/int-lists.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { Partitions, Topic } from '../../../model/facts/topology.ts'
import type { Racks } from '../brokers/racks.ts'
import type { BrokerServers } from '../quorum/broker-servers.ts'
import {
  namesBySeverity,
  configRiskKinds,
  type ConfigRiskRow,
  type RiskScope,
  type Setups,
  type NamedRisk,
  type ConfigRiskKind,
} from './config-kinds.ts'
import { areReplicasCopies, type Service } from '../../../model/facts/service.ts'

/** A config or a replica placement that makes the next failure worse. */
export interface ConfigRisk extends NamedRisk<ConfigRiskKind> {
  /** The broker id or the topic name. Empty for the cluster. */
  readonly name: string
}

/** Lists cluster risks first, then broker risks, then topic risks by name. The canary's topic yields no risk. */
export const judgeConfigRisks = memoize(
  (
    partitions: Partitions,
    racks: Racks,
    configs: Configs | undefined,
    brokerServers: readonly BrokerServers[],
    canaryTopic: string | undefined,
    service: Service,
  ): readonly ConfigRisk[] => {
    const cluster = clusterSetup(racks, configs)
    const described = [...(configs?.brokers ?? [])].sort(([a], [b]) => a - b)
    const anyBroker = [[...racks.keys()].find((id) => configs?.brokers.has(id)) ?? -1]
    const [ofBroker, ofTopic] = [detector('broker', service), detector('topic', service)]
    return [
      ...detector('cluster', service)('', cluster),
      ...described.flatMap(([id, { values }]) => {
        const knowsTooFewOf = brokerServers.flatMap(({ broker, kind, isRisk }) =>
          broker === id && isRisk ? [kind] : [],
        )
        return ofBroker(String(id), { values, knowsTooFewOf })
      }),
      ...partitions.layout.topics.flatMap((topic) => {
        if (topic.name === canaryTopic || !areReplicasCopies(service, topic.name)) return []
        const brokers = cluster.differsInMinIsr ? replicasOf(topic, partitions) : anyBroker
        return ofTopic(topic.name, {
          isInternal: topic.internal,
          replicas: minReplicationFactor(partitions, topic),
          minIsr: highestMinIsr(configs, topic.name, brokers),
          allowsUncleanElection: configs?.topics.get(topic.name)?.uncleanElection === true,
          lacksCompaction:
            mustBeCompacted(topic.name, service.hasServerProperties) &&
            isUncompactedOrExpiring(configs?.topics.get(topic.name), topic.name),
          hasPartitionInOneRack:
            cluster.racks > 1 && !service.placements.has(topic.name) && hasPartitionInOneRack(partitions, topic, racks),
        })
      }),
    ]
  },
)

const configRiskNames = namesBySeverity(configRiskKinds)

function detector<Scope extends RiskScope>(
  scope: Scope,
  service: Service,
): (name: string, setup: Setups[Scope]) => readonly ConfigRisk[] {
  const rows = configRiskNames.flatMap((names) => {
    const row = configRiskKinds[names.kind]
    return names.scope === scope && row.on(service) ? [{ names, row: row as ConfigRiskRow<Scope> }] : []
  })
  return (name, setup) =>
    rows.filter(({ row }) => row.inSetup(setup)).map(({ names: { kind, risk } }) => ({ kind, scope, risk, name }))
}

function clusterSetup(racks: Racks, configs: Configs | undefined): Setups['cluster'] {
  const named = [...racks.values()].filter((rack) => rack !== undefined)
  const defaults = [...racks.keys()].flatMap((id) => defaultMinIsr(configs?.brokers.get(id)) ?? [])
  return {
    brokers: racks.size,
    brokersWithRack: named.length,
    racks: new Set(named).size,
    differsInMinIsr: new Set(defaults).size > 1,
  }
}

function replicasOf({ first, count }: Topic, { replicas }: Partitions): Int32Array {
  return replicas.values.subarray(replicas.starts[first], replicas.starts[first + count])
}

function hasPartitionInOneRack({ replicas }: Partitions, { first, count }: Topic, racks: Racks): boolean {
  for (let row = first; row < first + count; row++) {
    const ids = listOf(replicas, row)
    const rack = racks.get(ids[0] ?? -1)
    if (ids.length > 1 && rack !== undefined && ids.every((id) => racks.get(id) === rack)) return true
  }
  return false
}
