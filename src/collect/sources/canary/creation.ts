/** Creates the canary's topic on a service that refuses some of its settings, by asking again without them. */
import { errorCodes, errorName } from '../../kafka/api.ts'
import { defaultReplicationFactor, type Creation, type NewTopic } from '../../kafka/create-topic.ts'
import type { Result } from '../../../model/helpers/result.ts'

export interface CreationOutcome {
  /** The response to the last request. */
  readonly reply: Result<Creation>
  /** What that request left out: names of configs, `replica assignment` and `replication factor`. */
  readonly omitted: readonly string[]
  /** The distinct refusals before that request. */
  readonly refusals: readonly string[]
}

/**
 * Requests the topic, and after a refusal requests it again with fewer settings. The loop ends after a few requests,
 * because each one has fewer settings than the one before.
 */
export async function createWithFallbacks(
  wanted: NewTopic,
  send: (topic: NewTopic) => Promise<Result<Creation>>,
): Promise<CreationOutcome> {
  const refusals = new Set<string>()
  for (let topic = wanted; ;) {
    const reply = await send(topic)
    const next = reply.ok ? fallbackAfter(reply.value, topic) : undefined
    if (!reply.ok || next === undefined) return { reply, omitted: omissions(wanted, topic), refusals: [...refusals] }
    refusals.add(refusalText(reply.value))
    topic = next
  }
}

const settingErrors: ReadonlySet<number> = new Set([
  errorCodes.invalidConfig,
  errorCodes.invalidReplicaAssignment,
  errorCodes.invalidReplicationFactor,
  errorCodes.invalidRequest,
  errorCodes.policyViolation,
])

/**
 * Matches a refusal that is caused by missing brokers, for which Kafka also uses `settingErrors`. No fallback is tried
 * after such a refusal: the brokers will return, but a topic created with one replica would stay that way.
 */
const lacksBrokers = /available brokers|registered|fenced|cordoned/i

function fallbackAfter({ errorCode, message = '' }: Creation, topic: NewTopic): NewTopic | undefined {
  if (!settingErrors.has(errorCode) || lacksBrokers.test(message)) return undefined
  const named = Object.keys(topic.configs).filter((name) => message.includes(name))
  // Drop a named config only if the message names exactly one, because a message may also list the allowed configs.
  // Otherwise drop the configs in a fixed order. Retention goes last, because it bounds the size of the topic.
  const fewerConfigs =
    (named.length === 1 ? withoutConfigs(topic, named) : undefined) ??
    withoutConfigs(topic, ['min.insync.replicas', 'segment.ms'])
  const fewestConfigs =
    withoutConfigs(topic, ['message.timestamp.type', 'cleanup.policy']) ?? withoutConfigs(topic, ['retention.ms'])
  if (errorCode === errorCodes.invalidConfig || named.length > 0) return fewerConfigs ?? fewestConfigs
  const isAboutReplicas =
    errorCode === errorCodes.invalidReplicaAssignment ||
    errorCode === errorCodes.invalidReplicationFactor ||
    /assignment|replication.factor/i.test(message)
  return isAboutReplicas ? withFreerReplicas(topic) : (fewerConfigs ?? withFreerReplicas(topic) ?? fewestConfigs)
}

function withoutConfigs(topic: NewTopic, names: readonly string[]): NewTopic | undefined {
  const kept = Object.entries(topic.configs).filter(([name]) => !names.includes(name))
  return kept.length < Object.keys(topic.configs).length ? { ...topic, configs: Object.fromEntries(kept) } : undefined
}

function withFreerReplicas(topic: NewTopic): NewTopic | undefined {
  if (topic.assignments !== undefined) return { ...topic, assignments: undefined }
  if (topic.replicationFactor === defaultReplicationFactor) return undefined
  // Drop min.insync.replicas too, because it could be above the default replication factor.
  return { ...(withoutConfigs(topic, ['min.insync.replicas']) ?? topic), replicationFactor: defaultReplicationFactor }
}

function omissions(wanted: NewTopic, sent: NewTopic): readonly string[] {
  return [
    ...Object.keys(wanted.configs).filter((name) => !(name in sent.configs)),
    ...(sent.assignments === wanted.assignments ? [] : ['replica assignment']),
    ...(sent.replicationFactor === wanted.replicationFactor ? [] : ['replication factor']),
  ]
}

/** A broker's error message is truncated to this length, because the broker does not limit it. */
const maxMessageLength = 200

export function refusalText({ errorCode, message }: Creation): string {
  return message ? `${errorName(errorCode)}: ${message.slice(0, maxMessageLength)}` : errorName(errorCode)
}
