/** The topics that hold the state of Kafka or of a well-known tool, and so must be compacted. */
import type { TopicConfig } from './configs.ts'

/**
 * The default names in Schema Registry, Kafka Connect and MirrorMaker 2, also as Strimzi names them. A looser pattern
 * could match an application's topic, whose history the fix would then delete.
 */
const ofTools =
  /^(?:_schemas|(?:connect|connect-cluster|mirrormaker2-cluster)-(?:offsets|configs|status)|mm2-(?:offsets|configs|status)\..+\.internal)$/
const ofKafka: ReadonlySet<string> = new Set(['__consumer_offsets', '__transaction_state'])

/** A service that does not run Kafka's coordinators may report any policy for their topics. */
export function mustBeCompacted(topic: string, runsKafka: boolean): boolean {
  return ofTools.test(topic) || (runsKafka && ofKafka.has(topic))
}

/** Whether cleanup.policy has `compact`. Undefined if the policy was not read. */
export function compactionOf(config: TopicConfig | undefined): boolean | undefined {
  return config === undefined || config.isPolicyUnknown === true ? undefined : config.isCompacted === true
}

/**
 * Whether cleanup.policy is known to be wrong for a topic that must be compacted. Connect refuses to start unless the
 * policy is exactly `compact`. Kafka's own topics may also have `delete`, if their retention is unlimited.
 */
export function isUncompactedOrExpiring(config: TopicConfig | undefined, topic: string): boolean {
  if (config === undefined || config.isPolicyUnknown === true || config.isCompactOnly === true) return false
  return !ofKafka.has(topic) || config.isCompacted !== true || config.retentionMs !== Infinity
}
