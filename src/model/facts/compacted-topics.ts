/** The topics that hold the state of Kafka or of a well-known tool, and so must be compacted. */
import type { TopicConfig } from './configs.ts'

/**
 * The default names in Schema Registry, Kafka Connect (also as Strimzi names them) and MirrorMaker 2. A looser pattern
 * could match an application's topic, whose history the fix would then delete.
 */
const ofTools =
  /^(?:_schemas|connect-(?:cluster-)?(?:offsets|configs|status)|mm2-(?:offsets|configs|status)\..+\.internal)$/
const ofKafka: ReadonlySet<string> = new Set(['__consumer_offsets', '__transaction_state'])

/** A service that does not run Kafka's coordinators may report any policy for their topics. */
export function mustBeCompacted(topic: string, runsKafka: boolean): boolean {
  return ofTools.test(topic) || (runsKafka && ofKafka.has(topic))
}

/** Whether cleanup.policy has `compact`. Undefined if the policy was not read. */
export function compactionOf(config: TopicConfig | undefined): boolean | undefined {
  return config === undefined || config.isPolicyUnknown === true ? undefined : config.isCompacted === true
}

/** Whether cleanup.policy is known to lack `compact`, or lets retention delete records although it has `compact`. */
export function isUncompactedOrExpiring(config: TopicConfig | undefined): boolean {
  if (config === undefined || config.isPolicyUnknown === true || config.isCompactOnly === true) return false
  return config.isCompacted !== true || config.retentionMs !== Infinity
}
