/** The particulars of some config risks, for the notes on the status page and for the fixes. */
import type { CanaryOmissions } from '../../../model/facts/canary.ts'
import type { BrokerServers } from '../../subjects/quorum/broker-servers.ts'
import type { Situation } from '../../situation.ts'
import { memoize } from '../../../model/helpers/memoize.ts'
import type { ConfigRisk } from '../../subjects/risks/config-risks.ts'
import type { Affected } from './affected.ts'

/** The topics that reject writes with acks=all in every restart, apart from those that reject them already. */
export function strictTopics(situation: Situation): readonly string[] {
  const { names = [] } = affectedBy(situation, 'topic min_isr_equals_rf') ?? {}
  return names.filter((name) => !situation.judgement.minIsrRaised.has(name))
}

export interface MinIsrDefault {
  readonly minIsr: number
  readonly brokers: readonly number[]
}

/** The brokers' defaults for min.insync.replicas, lowest first. Empty if all brokers have the same. */
export function differingMinIsr({ judgement }: Situation): readonly MinIsrDefault[] {
  // The configs of a removed broker are kept until they go stale.
  const byBroker = [...(judgement.partitions?.minIsr.differing?.byBroker ?? [])].filter(([id]) =>
    judgement.brokers.has(id),
  )
  const groups = Map.groupBy(
    byBroker.sort(([a], [b]) => a - b),
    ([, minIsr]) => minIsr,
  )
  if (groups.size < 2) return []
  return [...groups]
    .map(([minIsr, entries]) => ({ minIsr, brokers: entries.map(([id]) => id) }))
    .sort((a, b) => a.minIsr - b.minIsr)
}

export interface ShortServerList extends Pick<BrokerServers, 'kind' | 'setting' | 'servers'> {
  readonly brokers: readonly number[]
}

/** The lists of quorum servers that are too short, each with the brokers that have it. */
export function shortServerLists({ history, judgement }: Situation): readonly ShortServerList[] {
  if (!judgement.service.hasServerProperties) return []
  const short = history.quorums.brokerServers.filter(({ isRisk }) => isRisk)
  return [...Map.groupBy(short, ({ setting, servers }) => `${setting} ${servers.join()}`).values()].flatMap((group) => {
    const brokers = group.map(({ broker }) => broker)
    return group.slice(0, 1).map(({ kind, setting, servers }) => ({ kind, setting, servers, brokers }))
  })
}

export function canaryOmissions({ view }: Situation): CanaryOmissions | undefined {
  return view.canary?.value.topicState === 'present' ? view.canary.value.omissions : undefined
}

/** The topics or brokers that have this config risk. undefined if there are none. */
export function affectedBy({ judgement: { risks } }: Situation, kind: ConfigRisk['kind']): Affected | undefined {
  return risks && byKind(risks).get(kind)
}

const byKind = memoize((risks: readonly ConfigRisk[]): ReadonlyMap<ConfigRisk['kind'], Affected> => {
  const groups = [...Map.groupBy(risks, ({ kind }) => kind)]
  const namesOf = (found: readonly ConfigRisk[]) =>
    found.flatMap(({ scope, name }) => (scope === 'cluster' ? [] : [name]))
  return new Map(groups.map(([kind, found]) => [kind, { names: namesOf(found) }]))
})
