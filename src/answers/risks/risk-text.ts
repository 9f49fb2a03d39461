/**
 * The wording of the core's risks in engine/tracking/risks/kinds.ts: what would happen, and the fix. The commands are in
 * fix-steps.ts.
 */
import { safeReplicationFactor } from '../../model/facts/configs.ts'
import { offsetsTopic } from '../../model/facts/groups.ts'
import { count, truncate } from '../../model/text/text.ts'
import type { RiskDetail, CoreRiskKind } from '../../engine/tracking/risks/kinds.ts'
import type { Risk } from '../../engine/tracking/risks/risks.ts'
import { unusableReason, unusableTitle } from '../../wording/internal-topic-text.ts'
import type { RiskText } from '../../wording/sentences.ts'
import { checkRisks } from '../../checks/all.ts'

/** `brokerCount` limits the replication factor that the fix may advise. */
export function riskText(
  { kind, detail }: Pick<Risk, 'kind' | 'detail'>,
  brokerCount = safeReplicationFactor,
): RiskText {
  // The compiler cannot relate the detail to its kind.
  const ofCore = () => riskTexts[kind as CoreRiskKind](detail as never, Math.min(brokerCount, safeReplicationFactor))
  return checkRisks.get(kind)?.text(detail) ?? ofCore()
}

/** Names a high risk beside the verdict. */
export function highRiskSentence(risk: Risk): string {
  const { title, oneFailureWould } = riskText(risk)
  return `High risk: ${oneFailureWould === undefined ? title : `one broker failure would ${oneFailureWould}`}.`
}

const addReplicas = 'Raise the replication factor to 3, and then min.insync.replicas to 2. This needs three brokers.'
const cutOff = 'The quorum can survive a failure that cuts these brokers off, and they then drop out of the cluster.'
const forFutureTopic = (topic: string): string =>
  `Kafka applies this setting only when it creates ${topic}, so it does not change an existing topic.`

const raiseFactor = (prefix: string, replicas: number): string =>
  replicas > 1
    ? `Set ${prefix}.replication.factor=${replicas}.`
    : `With one broker, keep ${prefix}.replication.factor=1. Raise it when you add brokers.`

const riskTexts: { readonly [Kind in CoreRiskKind]: (detail: RiskDetail<Kind>, replicas: number) => RiskText } = {
  'topic internal_topic_rf_one': ({ names }) => ({
    title: 'Internal topics have only one replica',
    effect:
      'While one broker is down, the groups or transactions that it coordinates stall, even if their own topics are replicated. A lost disk loses their state.',
    fix: addReplicas,
    oneFailureWould: names.includes(offsetsTopic) ? 'stall consumer groups' : undefined,
  }),
  'topic unclean_election_enabled': () => ({
    title: 'Topics allow unclean leader elections',
    effect:
      'When the last in-sync replica fails, a lagging replica becomes leader, and acknowledged records can be lost.',
    fix: 'Turn this off, unless availability matters more than the records. Partitions then stay offline until an in-sync replica returns.',
  }),
  'topic rf_one': () => ({
    title: 'Topics have only one replica',
    effect: 'A partition is offline whenever its broker is down, also in a restart. A lost disk loses its records.',
    fix: addReplicas,
    oneFailureWould: 'take partitions offline',
  }),
  'topic min_isr_equals_rf': () => ({
    title: 'Topics need every replica for writes',
    effect:
      'min.insync.replicas is not below the replication factor, so writes with acks=all are rejected while one broker is down, also in a restart.',
    fix: 'Use a replication factor of 3 with min.insync.replicas=2. With two replicas, add a third: min.insync.replicas=1 can lose records.',
    oneFailureWould: 'stop writes with acks=all',
  }),
  'topic not_compacted': () => ({
    title: 'Topics that hold state are not safely compacted',
    effect:
      "Schema Registry, Kafka Connect, MirrorMaker and Kafka's coordinators keep their only copy of schemas, configs and offsets in these topics. Retention can delete that, which shows only when they next start.",
    fix: 'Set cleanup.policy=compact. That does not bring back deleted records, so export what a running service still has before its next restart.',
  }),
  'broker controlled_shutdown_disabled': () => ({
    title: 'Brokers shut down without handing over their partitions',
    effect:
      'In every restart, the partitions that the broker leads are unavailable until Kafka has elected new leaders.',
    fix: 'Set controlled.shutdown.enable=true.',
  }),
  'broker zookeeper_connect_incomplete': () => ({
    title: 'Brokers know too few ZooKeeper servers',
    effect: cutOff,
    fix: 'List all servers in zookeeper.connect, and restart the brokers one at a time.',
  }),
  'broker controllers_incomplete': () => ({
    title: 'Brokers know too few controllers',
    effect: cutOff,
    fix: 'List all controllers in controller.quorum.voters or controller.quorum.bootstrap.servers, and restart the brokers one at a time.',
  }),
  'topic single_rack': () => ({
    title: 'Partitions have all replicas in one rack',
    effect: 'The failure of that rack takes them offline.',
    fix: 'Spread the replicas over the racks.',
  }),
  'cluster single_rack': () => ({
    title: 'All brokers are in one rack',
    effect: 'The failure of that rack takes the whole cluster down.',
    fix: 'Place brokers in three racks or zones, set broker.rack, and reassign the partitions.',
  }),
  'cluster min_isr_differs': () => ({
    title: 'Brokers differ in min.insync.replicas',
    effect: "A failover changes a partition's min ISR: writes can be rejected, or be acknowledged with fewer copies.",
    fix: 'Set the same value on all brokers.',
  }),
  'broker unclean_election_enabled': () => ({
    title: 'Unclean leader elections are the default',
    effect: 'Every topic without its own setting can lose acknowledged records when its last in-sync replica fails.',
    fix: 'Set unclean.leader.election.enable=false, and turn it on only for the topics that need it.',
  }),
  'topic min_isr_one': () => ({
    title: 'Topics accept acks=all writes with a single copy',
    effect:
      'With min.insync.replicas=1, a leader without in-sync followers still acknowledges writes. If it then loses its disk or crashes, those records can be lost.',
    fix: 'When a topic has three replicas and all are in sync, set min.insync.replicas=2. Writes with acks=all are then rejected while only one replica is in sync.',
  }),
  'cluster rack_loss': ({ rack, partitions }) => ({
    title: 'The failure of one rack stops writes',
    effect: `Losing rack ${truncate(rack, 60)} would stop writes with acks=all to ${count(partitions, 'partition')}.`,
    fix: 'Spread the replicas so that min.insync.replicas of them remain without any one rack. With three replicas, this needs three racks.',
  }),
  'cluster rack_missing': () => ({
    title: 'Some brokers have no rack',
    effect: 'Kafka cannot reliably spread the replicas of new topics over the racks.',
    fix: 'Set broker.rack on every broker.',
  }),
  'broker default_rf_one': (_, replicas) => ({
    title: 'New topics get one replica by default',
    effect: 'A topic that is created without a replication factor is offline whenever one of its brokers is down.',
    fix: raiseFactor('default', replicas),
  }),
  'broker offsets_topic_rf_one': (_, replicas) => ({
    title: 'The offsets topic is created with one replica',
    effect: 'Consumer groups would stall whenever their coordinator is down.',
    fix: `${raiseFactor('offsets.topic', replicas)} ${forFutureTopic('__consumer_offsets')}`,
  }),
  'broker transaction_log_rf_one': (_, replicas) => ({
    title: 'The transaction log is created with one replica',
    effect: 'Transactions would stall whenever their coordinator is down.',
    fix: `${raiseFactor('transaction.state.log', replicas)} ${forFutureTopic('__transaction_state')}`,
  }),
  'broker transaction_log_min_isr_one': (_, replicas) => ({
    title: 'The transaction log is created with a min ISR of 1',
    effect: "A transaction's state could be acknowledged with a single copy, and be lost with that broker's disk.",
    fix: raiseMinIsr('transaction.state.log', '__transaction_state', replicas),
  }),
  'broker share_state_rf_one': (_, replicas) => ({
    title: "The share groups' state topic is created with one replica",
    effect: 'Share groups would stall whenever one of their share coordinators is down.',
    fix: `${raiseFactor('share.coordinator.state.topic', replicas)} ${forFutureTopic('__share_group_state')}`,
  }),
  'broker share_state_min_isr_one': (_, replicas) => ({
    title: "The share groups' state topic is created with a min ISR of 1",
    effect: "Acknowledgements could be lost with one broker's disk, and their records be delivered again.",
    fix: raiseMinIsr('share.coordinator.state.topic', '__share_group_state', replicas),
  }),
  'topic internal_topic_unusable': ({ topics }) => ({
    title: unusableTitle(topics),
    effect: unusableReason(topics),
    fix: 'If clients need them, add brokers or fit the configs to the brokers that there are.',
  }),
}

function raiseMinIsr(key: string, topic: string, replicas: number): string {
  return replicas < safeReplicationFactor
    ? `Keep ${key}.min.isr=1 until the cluster has three brokers.`
    : `Set ${key}.min.isr=2, with a replication factor of 3. ${forFutureTopic(topic)}`
}
