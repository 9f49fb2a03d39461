/** Scenarios that follow the exporter's advice and compare the outcome with its prediction. */
import { electUnclean, fill } from '../cluster.ts'
import { caughtUp, healthy, hasLeader, unregistered } from '../conditions.ts'
import { fetchMetadata } from '../kafka.ts'
import type { Scenario, Step } from '../scenario.ts'
import { longest, lostRecords } from '../writers.ts'
import { BACK_TO_HEALTHY, createdTopic, deletedTopic, noOutageInStop } from './claims.ts'

const MIN_ISR = { 'min.insync.replicas': '2' }
const ORDERS = ['orders/0', 'orders/1', 'orders/2'] as const
/** Written while each broker is stopped, so that it has to catch up before the next one may stop. */
const BACKLOG_BYTES = 30_000_000

function mayStop(broker: number): Step {
  return {
    examine: `may-stop ${broker} --wait says yes, and by then every replica is in sync`,
    inspect: async (cluster, { command }) => {
      const { code, stdout } = await command(['may-stop', String(broker), '--wait=2m'])
      // Query the brokers again. Metadata spreads with a delay, so it is enough if one broker reports a full ISR.
      const asked = await Promise.all(
        cluster.brokers.map((server) => fetchMetadata(server, 60_000).catch(() => undefined)),
      )
      const answers = asked.filter((answer) => answer !== undefined)
      const lagging = [...(answers[0]?.partitions.keys() ?? [])].filter((key) =>
        answers.every(({ partitions }) => partitions.get(key)?.isr.length !== partitions.get(key)?.replicas.length),
      )
      const detail = `exit code ${code}: ${stdout.trim().replaceAll('\n', ' | ')}`
      if (answers.length < asked.length) return { ok: false, detail: `${detail}; a broker does not respond` }
      if (lagging.length > 0) return { ok: false, detail: `${detail}; not in sync: ${lagging.join(', ')}` }
      return { ok: code === 0, detail }
    },
  }
}

function mayNotStop(broker: number, when: string): Step {
  return {
    examine: `may-stop ${broker} says no ${when}`,
    inspect: async (_cluster, { command }) => {
      const { code, stdout } = await command(['may-stop', String(broker)])
      return { ok: code === 1, detail: `exit code ${code}: ${stdout.trim()}` }
    },
  }
}

/** One round of the shell loop in docs/may-stop.md. Only `may-stop` waits for the previous broker to catch up. */
function restartedByTheGate(broker: 1 | 2 | 3): readonly Step[] {
  const next = (broker % 3) + 1
  return [
    mayStop(broker),
    mayNotStop(next, `while broker ${broker} has the turn`),
    { act: 'stop', on: [`kafka${broker}`] },
    { until: unregistered(broker) },
    { change: `write without broker ${broker}`, run: (cluster) => fill(cluster, 'backlog', 0, BACKLOG_BYTES) },
    mayNotStop(next, `while broker ${broker} is stopped`),
    { act: 'start', on: [`kafka${broker}`] },
  ]
}

const nothingLost: Step = {
  examine: 'no write failed, and every acknowledged record is still there',
  inspect: async (cluster, drill) => {
    const ends = await cluster.getOffsets('orders', -1)
    const { writes, at } = drill.moment()
    const faults = ORDERS.flatMap((key, partition) => {
      const all = writes.get(key) ?? []
      const lost = lostRecords(all, ends.find((end) => end.partition === partition)?.offset ?? 0)
      const failed = all.filter(({ error }) => error !== undefined).length
      return all.length > 0 && lost === 0 && failed === 0 ? [] : [`${key}: ${lost} lost, ${failed} failed`]
    })
    return { ok: faults.length === 0, detail: [...faults, longest(writes, at)].join('; ') }
  },
}

const MAY_STOP: Scenario = {
  name: 'MAY-STOP',
  title: 'rolling restart gated only by may-stop, while producers write with acks=all and min ISR 2',
  plan: 'loopback',
  steps: [
    ...createdTopic({ name: 'orders', replicaAssignment: '1:2:3,2:3:1,3:1:2', config: MIN_ISR }, 3),
    ...createdTopic({ name: 'backlog', replicaAssignment: '1:2:3', config: MIN_ISR }, 1),
    { exporter: 'start' },
    { writes: ORDERS },
    { stage: 'healthy', kafkaTools: 'none', shows: { 'kafka_ha_topic_min_insync_replicas{topic="orders"}': 2 } },
    ...restartedByTheGate(1),
    ...restartedByTheGate(2),
    ...restartedByTheGate(3),
    { until: healthy },
    { writes: 'end' },
    nothingLost,
    ...deletedTopic('orders'),
    ...deletedTopic('backlog'),
    ...BACK_TO_HEALTHY,
  ],
  holds: [
    {
      name: 'every partition keeps a leader or an electable replica, and no outage is reported',
      since: { act: 'stop kafka1' },
      until: 'writes end',
      shows: {
        'kafka_ha_broker_failure_margin{guarantee="leader",scope="all"}': '>= 0',
        'kafka_ha_broker_failure_margin{guarantee="leader",scope="redundant"}': '>= 0',
        'kafka_ha_broker_failure_margin{guarantee="acks_all",scope="all"}': '>= 0',
        kafka_ha_leaderless_partitions: 0,
        kafka_ha_under_min_isr_partitions: 0,
        'kafka_ha_leader_changes_total{reason="unclean"}': 0,
        'kafka_ha_broker_awaited_partitions{broker="1"}': 0,
      },
    },
    ...noOutageInStop('writes end'),
  ],
}

const [REPLICATED, MISSED] = [500, 1000]
const endOffset = 'kafka_topic_partition_current_offset{topic="behind",partition="0"}'
const predictedLoss = 'kafka_ha_election_loss_records{topic="behind",partition="0",broker="2"}'
const countedLoss = 'kafka_ha_truncated_records_total{topic="behind"}'

const ELECTION_LOSS: Scenario = {
  name: 'ELECTION-LOSS',
  title: 'unclean election of a replica that lacks 1,000 records: the loss equals the prediction',
  plan: 'loopback',
  controllers: 'separate',
  steps: [
    ...createdTopic({ name: 'behind', replicaAssignment: '1:2' }, 1),
    { change: 'write to both replicas', run: (cluster) => cluster.produce('behind', 0, REPLICATED) },
    { exporter: 'start' },
    { stage: 'both replicas are in sync', kafkaTools: 'none', shows: { [endOffset]: REPLICATED, [countedLoss]: 0 } },
    { act: 'stop', on: ['kafka2'] },
    { until: unregistered(2) },
    { change: 'write to broker 1 alone', run: (cluster) => cluster.produce('behind', 0, MISSED) },
    { stage: 'broker 2 is behind', kafkaTools: 'none', shows: { [endOffset]: REPLICATED + MISSED } },
    { act: 'kill', on: ['kafka1'] },
    { until: hasLeader('behind/0', -1) },
    { until: unregistered(1) },
    { act: 'start', on: ['kafka2'] },
    { until: caughtUp },
    { stage: 'only the stale replica runs', kafkaTools: 'none', shows: { [predictedLoss]: MISSED } },
    { change: 'unclean election', run: (cluster) => electUnclean(cluster, 'behind', 0) },
    { until: hasLeader('behind/0', 2) },
    {
      examine: `Kafka's own tools confirm that ${MISSED} records are lost`,
      inspect: async (cluster) => {
        const [end] = await cluster.getOffsets('behind', -1)
        return { ok: end?.offset === REPLICATED, detail: `the log ends at ${end?.offset ?? 'no offset'}` }
      },
    },
    {
      stage: 'broker 2 leads, and the loss is counted',
      kafkaTools: 'none',
      shows: { [endOffset]: REPLICATED, [predictedLoss]: 'absent', [countedLoss]: MISSED },
    },
    { act: 'start', on: ['kafka1'] },
    { until: healthy },
    ...deletedTopic('behind'),
    ...BACK_TO_HEALTHY,
  ],
}

export const ADVICE: readonly Scenario[] = [MAY_STOP, ELECTION_LOSS]
