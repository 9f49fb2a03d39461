/**
 * The sentences for the steps of replication-faults.ts: what to do about degraded brokers, broken links, stuck replicas,
 * stalled writes and throttles.
 */
import { brokers, list, truncate } from '../../model/text/text.ts'
import type { DegradedReason } from '../../engine/subjects/brokers/degraded.ts'
import { hasStuckRequest } from '../../engine/subjects/brokers/details.ts'
import type { ThrottleKeys } from '../../engine/subjects/partitions/throttles.ts'
import type { Situation } from '../../engine/situation.ts'
import { tool, toolsDuringFault, type KafkaTools } from '../../wording/commands.ts'
import { caution, cautionWithStep, withCommand } from '../../wording/sentences.ts'
import { targetsText, type StepWords, type Words } from '../../wording/step-words.ts'
import { sparedBrokers } from './shared-cautions.ts'
import { idsOf, type Step } from '../../wording/step.ts'

/** What to examine on a degraded broker, as the object of "check". */
export const checksByReason: Readonly<Record<DegradedReason, (broker: string) => string>> = {
  not_writing: (broker) => `whether the disk of ${broker} hangs`,
  not_replicating: (broker) => `the disk of ${broker} and its connections to the other brokers`,
  not_fetched_from: (broker) => `the network from the other brokers to the inter-broker listener of ${broker}`,
  isolated: (broker) => `the network between ${broker} and the other brokers, in both directions, and then its disk`,
  slow: (broker) => `the load (CPU, disk, garbage collection) and the network of ${broker}`,
  isr_flapping: (broker) => `the load, disk, garbage collection and network of ${broker}`,
}

export const degradedWords =
  (reason: DegradedReason): Words =>
  (step) => {
    const broker = targetsText(step)
    if (step.action === 'kill')
      return {
        instruction: `Kill ${broker} (kill -9): a clean shutdown can hang.`,
        details: ['Other in-sync replicas take over when its session expires.'],
        cautions: [],
      }
    if (step.action === 'stop')
      return {
        instruction: `Stop ${broker}: other in-sync replicas take over.`,
        details: ['If the shutdown hangs, as it does on a hung disk, use kill -9.'],
        cautions: [],
      }
    if (step.action === 'check_settings')
      return {
        instruction: `Also check that advertised.listeners of ${broker} has the right inter-broker address.`,
        cautions: [
          cautionWithStep(`If the fix needs a restart, keep the disk of ${broker} (may-stop --accept=only-copy).`),
        ],
      }
    if (step.action === 'repair') return { clause: `check ${checksByReason[reason](broker)}`, cautions: [] }
    return {
      instruction: `Check ${checksByReason[step.hangs === true ? 'not_writing' : reason](broker)}.`,
      cautions: [],
    }
  }

/**
 * Replaces `words` with a check of the disks if one of the step's brokers has a stuck request. The disks are the better
 * lead than the log, because a fetcher that waits for a hung disk logs no error.
 */
export const unlessRequestIsStuck =
  (words: Words): Words =>
  (step, situation, ...rest) => {
    const stuck = idsOf(step).filter((id) => hasStuckRequest(situation.judgement.brokers.get(id)))
    if (stuck.length === 0) return words(step, situation, ...rest)
    return { instruction: `Check the disks of ${brokers(stuck)}, and take a thread dump (jstack).`, cautions: [] }
  }

export const sharedFlapsWords: Words = (_, { judgement }) => {
  const topics = judgement.degradation?.sharedFlaps?.topics.map((topic) => truncate(topic, 60)) ?? []
  return {
    instruction: `Check whether the writes to ${list(topics)} come in bursts, faster than the followers copy them.`,
    details: [
      "If so, limit the producers or let them use acks=all. If not, check the brokers' replica.fetch.* settings, and the network and storage that they share.",
    ],
    cautions: [],
  }
}

export function isrRecoveryWords(step: Step): StepWords {
  const noRestart = caution(
    'stop',
    `Do not restart ${sparedBrokers(step)} until the ISR has recovered.`,
    'brokers_until_in_sync',
  )
  return { instruction: noRestart, cautions: [noRestart] }
}

/**
 * Points to the remote storage if the cluster has tiered topics. A follower that is behind the leader's local log first
 * downloads the leader epochs and the producer snapshot from there.
 */
export function remoteStorageText({ judgement }: Situation): readonly string[] {
  if (judgement.service.tieredTopics.size === 0) return []
  return ['A replica of a tiered topic that is empty or far behind also needs the remote storage to catch up.']
}

export const throttleWords: Words = ({ action }, situation) => {
  const throttle = situation.judgement.degradation?.throttle
  // Without --additional, the tool refuses to run during a reassignment.
  const raise = `${tool('kafka-reassign-partitions.sh', situation)} --execute --additional --reassignment-json-file PLAN.json --throttle BYTES_PER_SECOND`
  if (action === 'raise_throttle') {
    return {
      instruction: "Raise the reassignment's throttle: it also delays new replicas that have joined the ISR.",
      details: [
        withCommand('Run', raise),
        `If writes still stall, check the disk and the network of ${brokers([...(throttle?.inSyncRows?.keys() ?? [])])}.`,
      ],
      cautions: [],
    }
  }
  if (throttle?.isLeftOver === false) {
    return {
      instruction: 'A reassignment is running.',
      details: [withCommand('If replicas do not catch up, raise its throttle:', raise)],
      cautions: [],
    }
  }
  const opening =
    action === 'remove_throttle'
      ? 'Remove'
      : 'If no reassignment is running (kafka-reassign-partitions.sh --list), remove'
  const removal = removalCommands(toolsDuringFault(situation), throttle?.keys)
  return { instruction: withCommand(`${opening} the throttle:`, removal), cautions: [] }
}

/** Limits the length of the command. Once these topics are done, the advice names the next ones. */
const maxTopicsInCommand = 10
/** Kafka's rule for topic names. Any other name stays out of a shell command. */
const legalTopicName = /^[\w.-]{1,249}$/

/**
 * The commands that remove a throttle. Deleting either the brokers' rates or the topics' replica lists lifts it. The
 * rates are preferred if they are known, because there are fewer.
 */
function removalCommands(tools: KafkaTools, keys: ThrottleKeys | undefined): string {
  const topics = [...(keys?.topics ?? [])].filter(([name]) => legalTopicName.test(name)).slice(0, maxTopicsInCommand)
  const rates = [...(keys?.brokers ?? [])].sort(([a], [b]) => a - b)
  const defaults = keys?.clusterDefaults ?? []
  const ofBrokers = [
    ...(rates.length > 0 ? [deleteCommands(tools, 'broker', rates)] : []),
    ...(defaults.length > 0 ? [tools.deleteClusterDefaults(defaults.join())] : []),
  ]
  return ofBrokers.length > 0 ? ofBrokers.join('; ') : deleteCommands(tools, 'topic', topics)
}

function deleteCommands(
  tools: KafkaTools,
  type: 'broker' | 'topic',
  entities: readonly (readonly [number | string, readonly string[]])[],
): string {
  const commands = [...Map.groupBy(entities, ([, keys]) => keys.join())].map(([keys, group]) => {
    const names = group.map(([name]) => String(name))
    return tools.deleteConfigs(type, names, keys)
  })
  return commands.join('; ')
}
