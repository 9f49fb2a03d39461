/** The wording of faults of the canary itself: its setup, and brokers that it does not cover. */
import { code, type Wording } from '../../wording/sentences.ts'
import type { KafkaTools } from '../../wording/commands.ts'
import {
  assignReplicas,
  canaryReplicationFactor,
  canaryRetentionMs,
  canaryTopicConfigs,
} from '../../model/facts/canary-topic.ts'
import { brokers, capitalize, list, truncate } from '../../model/text/text.ts'
import type { ServiceTraits } from '../../model/facts/service.ts'
import { aclCaution } from '../../model/text/acl-advice.ts'
import type { CanarySetupProblem, Uncovered } from './verdict.ts'

export function canarySetupText(setup: CanarySetupProblem, tools: KafkaTools, service: ServiceTraits): Wording {
  const { problem, topic } = setup
  const reason = setup.reason ? ` (${truncate(setup.reason, 100)})` : ''
  const finding = (why: string, advice: string): Wording => ({
    text: `The canary cannot verify writes: ${why}.`,
    advice,
  })
  switch (problem) {
    case 'topic_missing':
      return finding(
        `its topic ${topic} does not exist`,
        `${creationAdvice(setup)}, or run: ${code(createCommand(setup, tools, service))}.`,
      )
    case 'denied':
      return finding(
        `the exporter has no access to the topic ${topic}${reason}`,
        `${aclCaution} If it is false and an ACL is missing, run this with the exporter's principal as NAME: ${code(`${tools.command('kafka-acls.sh')} --add --allow-principal User:NAME --operation Write --operation Read --topic ${topic}`)}.`,
      )
    case 'throttled':
      return finding(
        'a client quota throttles the exporter',
        "Raise the quota of the exporter's principal or client id, or raise --canary.interval.",
      )
    case 'rejected':
      return finding(
        `Kafka rejects its records${reason}`,
        `Check the configs of the topic ${topic}, such as max.message.bytes and schema validation.`,
      )
  }
}

/** Advises --canary.create-topic, or says why that option has failed. */
function creationAdvice({ creationProblem: problem }: Pick<CanarySetupProblem, 'creationProblem'>): string {
  return problem ? `--canary.create-topic failed (${truncate(problem)}). Fix that` : 'Set --canary.create-topic'
}

/**
 * The command that creates the canary's topic. It lists the replicas, because Kafka's own placement does not always
 * make every broker a leader.
 */
function createCommand({ topic, brokers: all }: CanarySetupProblem, tools: KafkaTools, service: ServiceTraits): string {
  const create = `${tools.command('kafka-topics.sh')} --create --topic ${topic}`
  // These services may refuse listed replicas, and most configs.
  if (service.reassignments === 'no' || !service.hasDisks)
    return `${create} --partitions ${all.length} --config retention.ms=${canaryRetentionMs}`
  const assignment = assignReplicas(all).map((replicas) => replicas.join(':'))
  const configs = Object.entries(canaryTopicConfigs(canaryReplicationFactor(all.length)))
  return [
    `${create} --replica-assignment ${assignment.join(',')}`,
    ...configs.map(([name, value]) => `--config ${name}=${value}`),
  ].join(' ')
}

/**
 * The wording for brokers that lead no canary partition. One that is the preferred leader of a partition needs only an
 * election. Any other needs a partition.
 */
export function uncoveredTexts(all: readonly Uncovered[], tools: KafkaTools): readonly Wording[] {
  const groups = [
    all.filter(({ partition }) => partition !== undefined),
    all.filter(({ partition }) => partition === undefined),
  ]
  return groups.flatMap((group) =>
    group.slice(0, 1).map((first) => {
      const { broker, topic, partition } = first
      const advice =
        partition === undefined
          ? partitionAdvice(first)
          : `Once broker ${broker} is healthy and in sync, run: ${code(`${tools.command('kafka-leader-election.sh')} --election-type preferred --topic ${topic} --partition ${partition}`)}.`
      return { text: uncoveredText(group.map((each) => each.broker)), advice }
    }),
  )
}

function uncoveredText(ids: readonly number[]): string {
  const [leads, it] = ids.length === 1 ? ['leads', 'it'] : ['lead', 'them']
  return `${capitalize(brokers(ids))} ${leads} no partition of the canary's topic, so writes through ${it} are not verified.`
}

function partitionAdvice(uncovered: Uncovered): string {
  const byHand = `give each broker a partition of ${uncovered.topic} that lists it as the first replica.`
  return uncovered.createsTopic && uncovered.creationProblem === undefined
    ? `The canary adds no partition during a reassignment, or to a broker that seems to be drained. If this lasts and the broker stays, ${byHand}`
    : `${creationAdvice(uncovered)}, or ${byHand}`
}

export function canaryWaitingText(addresses: readonly string[]): Wording {
  return {
    text: `Writes are not verified yet: the canary waits up to 5 minutes for ${list(addresses)}, so that its topic gets enough replicas.`,
    advice: 'Start the missing brokers, or remove their addresses from the configuration.',
  }
}
