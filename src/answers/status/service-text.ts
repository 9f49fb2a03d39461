/** The line that says which service was recognized, and what the exporter therefore does not check. */
import { hasRealIsr, type ServiceName } from '../../model/facts/service.ts'
import { count, fullList } from '../../model/text/text.ts'
import { hidesQuorum } from '../../engine/questions/quorum/proof.ts'
import { diskFigures } from '../../engine/questions/servers/broker-figures.ts'
import type { Situation } from '../../engine/situation.ts'
import type { ServiceStatus } from './status-json.ts'

const titles: Readonly<Record<ServiceName, string>> = {
  kafka: 'Apache Kafka',
  msk: 'Amazon MSK',
  'msk-express': 'Amazon MSK Express',
  'msk-serverless': 'Amazon MSK Serverless',
  'confluent-cloud': 'Confluent Cloud',
  'confluent-platform': 'Confluent Platform',
  aiven: 'Aiven',
  'google-cloud': 'Google Cloud Managed Service for Apache Kafka',
  'event-hubs': 'Azure Event Hubs',
  redpanda: 'Redpanda',
  'redpanda-cloud': 'Redpanda Cloud',
  warpstream: 'WarpStream',
  automq: 'AutoMQ',
  managed: 'Kafka',
  'shared-storage': 'Kafka on shared storage',
  compatible: 'a Kafka-compatible service',
}

/** Describes the recognized service. undefined for plain Kafka on which the exporter can check everything. */
export function serviceStatusOf(situation: Situation): ServiceStatus | undefined {
  const { name, isDeclared, isManaged } = situation.judgement.service
  const gaps = notJudged(situation)
  if (name === 'kafka' && gaps.length === 0) return undefined
  const what = `${isDeclared ? 'Declared' : 'Recognized'} as ${titles[name]}${isManaged ? ', whose brokers the provider runs' : ''}.`
  return { name, isDeclared, isManaged, text: gaps.length === 0 ? what : `${what} Not judged: ${fullList(gaps)}.` }
}

function notJudged(situation: Situation): readonly string[] {
  const { service, brokers } = situation.judgement
  const reportsVolume = (id: number): boolean => diskFigures(situation, id).usedShare !== undefined
  const { replication, disklessTopics, tieredTopics, placements } = service
  return [
    replication === 'shared' && 'the shared storage that holds the records',
    replication === 'hidden' && 'replication',
    replication === 'raft' && 'which replicas are in sync',
    !hasRealIsr(service) && 'failure margins',
    hidesQuorum(situation) && 'the quorum',
    !service.hasController && 'the controller',
    !service.hasDisks && ![...brokers.keys()].some(reportsVolume) && 'disk space',
    disklessTopics.size > 0 && `the object storage of ${count(disklessTopics.size, 'diskless topic')}`,
    tieredTopics.size > 0 && `the remote copies of ${count(tieredTopics.size, 'tiered topic')}`,
    placements.size > 0 && `the observers and racks of ${count(placements.size, 'topic')} with placement constraints`,
  ].filter((gap) => gap !== false)
}
