/**
 * What was true during a story, from the acts, Kafka's own metadata and the applications. Nothing here comes from the
 * exporter.
 */
import { ORDERS_TOPIC } from '../../demo/groups.ts'
import type { Partition } from '../../drills/kafka.ts'
import type { Unit } from '../../types.ts'
import type { Labels } from './message.ts'
import type { NamedServer, PlayedAct, Sample, StoryRecord } from './record.ts'
import { downAfter } from './servers.ts'
import type { Story } from './stories.ts'

export type Facts = Pick<StoryRecord, 'servers' | 'acts' | 'samples' | 'recoveredAt'> &
  Pick<Story, 'owners'> & { readonly minIsr: number }

export interface Moment extends Sample, Pick<Facts, 'servers' | 'minIsr'> {
  /** The servers that are killed or paused, with the act that brings each back. */
  readonly down: ReadonlyMap<Unit, 'start' | 'resume'>
  /** The groups whose application is broken. */
  readonly broken: ReadonlySet<string>
}

export const isRepair = ({ act }: PlayedAct): boolean => ['start', 'resume', 'repair'].includes(act.do)

/** The facts at the time of a sample. A fault counts from the beginning of its act, and a repair from the end. */
export function momentOf(sample: Sample, { acts, servers, minIsr }: Facts): Moment {
  const done = acts.filter((played) => (isRepair(played) ? played.doneAt : played.beganAt) <= sample.at)
  const broken = new Set<string>()
  for (const { act } of done) {
    if (act.do === 'break') broken.add(act.group)
    if (act.do === 'repair') broken.delete(act.group)
  }
  return { ...sample, servers, minIsr, down: downAfter(done), broken }
}

export function momentsBetween(from: number, to: number, facts: Facts): readonly Moment[] {
  return facts.samples.filter(({ at }) => from <= at && at <= to).map((sample) => momentOf(sample, facts))
}

export const brokersOf = ({ servers }: Moment): readonly NamedServer[] =>
  servers.filter(({ kind }) => kind === 'broker')
export const isBrokerDown = ({ down }: Moment, id: number | string): boolean => down.has(`kafka${Number(id)}`)
export const downBrokers = (moment: Moment): number =>
  brokersOf(moment).filter(({ unit }) => moment.down.has(unit)).length
export const isUnreachable = (moment: Moment): boolean => downBrokers(moment) === brokersOf(moment).length

export function isQuorumLost({ servers, down }: Moment): boolean {
  const voters = servers.filter(({ kind }) => kind !== 'broker')
  return 2 * voters.filter(({ unit }) => !down.has(unit)).length <= voters.length
}

export const leaderless = ({ partitions }: Moment): readonly Partition[] =>
  partitions.filter(({ leader }) => leader < 0)

/** The partitions whose leader is down but still listed, because its session has not expired or the quorum is lost. */
export const withDeadLeader = (moment: Moment): readonly Partition[] =>
  moment.partitions.filter(({ leader }) => isBrokerDown(moment, leader))

/**
 * The partitions under min ISR, including those without a leader. Kafka never asks for more in-sync replicas than a
 * partition has replicas.
 */
export const underMinIsr = ({ partitions, minIsr }: Moment): readonly Partition[] =>
  partitions.filter(({ isr, replicas }) => isr.length < Math.min(minIsr, replicas.length))

/** The partitions that take no writes with acks=all. A dead member of the ISR stalls them until it has left. */
export function unwritable(moment: Moment): readonly Partition[] {
  const stalled = moment.partitions.filter(({ isr }) => isr.some((id) => isBrokerDown(moment, id)))
  return [...leaderless(moment), ...underMinIsr(moment), ...stalled]
}

/**
 * Whether a fault of Kafka may be holding up the groups. All groups read the same topic, and any partition of the
 * offsets topic may be a group's.
 */
export const isKafkaHoldingGroups = (moment: Moment): boolean =>
  isUnreachable(moment) || unwritable(moment).some(({ topic }) => [ORDERS_TOPIC, '__consumer_offsets'].includes(topic))

/** Whether the alert's fact holds. Undefined for an alert that the judge has no fact for, and while no broker can say. */
export function holds({ alertname, broker = '', consumergroup = '' }: Labels, moment: Moment): boolean | undefined {
  const ifKnown = (fact: boolean): boolean | undefined => (moment.partitions.length === 0 ? undefined : fact)
  switch (alertname) {
    case 'KafkaHaClusterUnreachable':
      return isUnreachable(moment)
    case 'KafkaQuorumLost':
      return isQuorumLost(moment)
    case 'KafkaBrokerDown':
      return isBrokerDown(moment, broker)
    case 'KafkaPartitionsLeaderless':
      return ifKnown(leaderless(moment).length > 0)
    case 'KafkaPartitionLeadersUnreachable':
      return ifKnown(withDeadLeader(moment).length > 0)
    case 'KafkaPartitionsUnderMinIsr':
      return ifKnown(underMinIsr(moment).some(({ leader }) => leader >= 0 && !isBrokerDown(moment, leader)))
    case 'KafkaConsumerGroupBehind':
      // Whether Kafka's fault puts a healthy group over its limit depends on the commits, which the samples lack.
      if (moment.broken.has(consumergroup)) return true
      return isKafkaHoldingGroups(moment) ? undefined : false
    case undefined:
    default:
      return undefined
  }
}
