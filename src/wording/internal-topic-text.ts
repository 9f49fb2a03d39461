/** Says which clients cannot work because of an internal topic, and how to fix that. */
import { code } from './sentences.ts'
import { capitalize, count, fullList } from '../model/text/text.ts'
import type { UnusableTopic } from '../engine/questions/groups/internal-topics.ts'
import type { KafkaTools } from './commands.ts'
import type { ServiceTraits } from '../model/facts/service.ts'

const featureNames = { groups: 'consumer groups', transactions: 'transactions', share_groups: 'share groups' }

export function unusableTitle(topics: readonly UnusableTopic[]): string {
  return `${capitalize(fullList(topics.map(({ use }) => featureNames[use])))} cannot work`
}

export function unusableReason(topics: readonly UnusableTopic[]): string {
  const reasonOf = ({ cause, replicas, brokers }: UnusableTopic, names: string): string =>
    cause === 'min_isr'
      ? `Kafka cannot write to ${names}, whose min ISR is above the replication factor of ${replicas}.`
      : `Kafka cannot create ${names} with ${replicas} replicas on ${count(brokers, cause === 'brokers_down' ? 'running broker' : 'broker')}.`
  return [...Map.groupBy(topics, ({ cause, replicas }) => `${cause} ${replicas}`).values()]
    .flatMap((same) => same.slice(0, 1).map((first) => reasonOf(first, fullList(same.map(({ topic }) => topic)))))
    .join(' ')
}

/** The sentence that introduces the topics' `properties`, without its full stop. */
export function propertiesAdvice(topics: readonly UnusableTopic[], what: string, service: ServiceTraits): string {
  if (!service.hasServerProperties) return `Add brokers, or set ${what} in the service's cluster configuration`
  const restarted = topics[0]?.brokers === 1 ? 'the broker' : 'the brokers one at a time'
  const mayGrow = topics.every(({ cause }) => cause === 'few_brokers')
  return `${mayGrow ? 'If more brokers are to join, start them. Otherwise set' : 'Set'} ${what} in server.properties, and restart ${restarted}`
}

/**
 * The commands that lower the min ISR of these topics. They need no check for eligible leader replicas, which the
 * change would clear: such topics are unwritable only before Kafka 3.7, which has none.
 */
export function lowerMinIsrCommands(topics: readonly UnusableTopic[], tools: KafkaTools): readonly string[] {
  return topics
    .filter(({ exists }) => exists)
    .map(({ topic, replicas }) => tools.setTopicConfig([topic], `min.insync.replicas=${Math.max(1, replicas - 1)}`))
}

export function unusableAdvice(topics: readonly UnusableTopic[], tools: KafkaTools, service: ServiceTraits): string {
  const properties = topics.flatMap((topic) => topic.properties)
  const commands = lowerMinIsrCommands(topics, tools)
  return [
    ...(properties.length > 0 ? [`${propertiesAdvice(topics, fullList(properties), service)}.`] : []),
    ...(commands.length > 0 ? [`Lower the topic's min ISR: ${code(commands.join('; '))}.`] : []),
  ].join(' ')
}
