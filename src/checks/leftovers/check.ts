/** Lists what planned work has left behind, with the commands that remove it. */
import type { Check, CheckRisk } from '../check.ts'
import type { Affected } from '../../engine/questions/risks/affected.ts'
import { leftOverThrottle, removedButRegistered, type LeftOverThrottle } from './verdict.ts'
import { placesReplicas, runsKafka } from '../../engine/subjects/risks/config-kinds.ts'
import { isPrintable, type KafkaTools } from '../../wording/commands.ts'
import { asLeftover } from '../../wording/leftover.ts'
import type { ThrottleKeys } from '../../engine/subjects/partitions/throttles.ts'
import { brokers, capitalize, list, truncate } from '../../model/text/text.ts'

/**
 * The most names in one command, which keeps a note readable. A throttle is still lifted for all topics, because
 * deleting the rates is enough.
 */
const maxNamesInCommand = 20

function throttleCommands(
  { brokers, clusterDefaults = [], topics }: ThrottleKeys,
  tools: KafkaTools,
): readonly string[] {
  const deletions = (type: 'broker' | 'topic', entities: readonly (readonly [number | string, readonly string[]])[]) =>
    [...Map.groupBy(entities, ([, keys]) => keys.join())].map(([keys, same]) =>
      tools.deleteConfigs(
        type,
        same.map(([name]) => String(name)),
        keys,
      ),
    )
  return [
    ...deletions(
      'broker',
      [...brokers].sort(([a], [b]) => a - b),
    ),
    ...(clusterDefaults.length > 0 ? [tools.deleteClusterDefaults(clusterDefaults.join())] : []),
    ...deletions('topic', [...topics].filter(([name]) => isPrintable(name)).slice(0, maxNamesInCommand)),
  ]
}

const throttle: CheckRisk<LeftOverThrottle> = {
  severity: 'medium',
  on: placesReplicas,
  inState: leftOverThrottle,
  ...asLeftover<LeftOverThrottle>(
    ({ names }) => ({
      title: 'A replication throttle is left over',
      effect: `No reassignment is running, but the replication of ${list(names.map((name) => truncate(name, 60)))} is still throttled. After a restart or a failure, replicas catch up slowly or never.`,
      fix: 'Unless the throttle is meant to stay, remove it.',
    }),
    ({ keys }, tools) => throttleCommands(keys, tools),
  ),
}

const registration: CheckRisk = {
  severity: 'medium',
  on: runsKafka,
  inState: removedButRegistered,
  ...asLeftover<Affected>(
    ({ names }) => ({
      title: 'Brokers are gone, but still registered',
      effect: `${capitalize(brokers(names.map(Number)))} ${names.length === 1 ? 'is' : 'are'} fenced and unused, but still registered. Kafka can place new replicas there, and refuse an upgrade of metadata.version.`,
      fix: 'If a broker was removed for good, unregister it. Otherwise start it.',
    }),
    ({ names }, tools) => [tools.unregisterBrokers(names.slice(0, maxNamesInCommand))],
  ),
}

export const leftovers = {
  risks: { 'topic throttle_left_over': throttle, 'broker removed_but_registered': registration },
} satisfies Check
