import { describe, expect, it } from 'vitest'
import { noConfigs } from '../../../../src/model/facts/configs.ts'
import type { BrokerView } from '../../../../src/model/facts/liveness.ts'
import { parsePlacement } from '../../../../src/model/facts/observers.ts'
import type { ServiceName } from '../../../../src/model/facts/service.ts'
import { ConfigDraft, withoutConfigs } from '../../../../src/collect/sources/configs/draft.ts'
import { outageSection } from '../../../../src/outputs/state-file/snapshot.ts'
import { restoreSnapshot } from '../../../../src/outputs/state-file/snapshot-restore.ts'
import { TopicRows } from '../../../../src/outputs/state-file/snapshot-topics.ts'
import { costsOfStopping } from '../../../../src/engine/questions/what-if/without.ts'
import {
  addressOf,
  down,
  liveness,
  offsets,
  topology,
  up,
  type PartitionSpec,
  type TopologySpec,
} from '../../../../testbed/scenes/facts.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'

type Values = Readonly<Record<string, string>>

interface Setup {
  readonly partition?: PartitionSpec
  readonly metadata?: TopologySpec
  readonly probe?: Partial<BrokerView>
  readonly topic?: Values
  readonly broker?: Values
  readonly server?: string
  readonly declared?: ServiceName
}

const ids = [1, 2, 3, 4]
const brokers = ids.map((id) => ({ id, ...addressOf(id), rack: id === 4 ? 'east' : 'west' }))
const replicated = { leader: 1, replicas: [1, 2, 3] }
const only = (leader: number): PartitionSpec => ({ leader, replicas: [leader] })
const unnamed = { hidesMode: true }
const automq = { partition: only(1), probe: { kraft: true }, broker: { 'elasticstream.enable': 'true' } }
const redpanda = { metadata: { clusterId: 'redpanda.1' }, probe: unnamed }

/** Four brokers and one partition. */
class Cluster extends TestStore {
  readonly #setup: Setup

  constructor(setup: Setup) {
    super()
    this.#setup = setup
    const { partition = replicated, server = 'kafka1:9092', declared, topic = {}, broker = {} } = setup
    this.store.reconfigure({ bootstrapServers: [server], brokerRetentionMs: 3_600_000, declaredService: declared })
    this.lists(partition).probes().receives('reassignments', { access: 'granted', partitions: [] })
    const described = (name: string, values: Values) => [
      { ...withoutConfigs(name), values: new Map(Object.entries(values)) },
    ]
    const draft = new ConfigDraft(noConfigs, this.#topology(partition).partitions, this.now.mono)
    draft.takeTopics(described('t', { 'min.insync.replicas': '2', ...topic }), this.now.mono)
    draft.takeBroker(1, described('1', broker), {}, this.now.mono)
    this.receives('configs', draft.finish())
  }

  get judgement() {
    return this.state.judgement
  }

  get holding(): readonly string[] {
    return this.state.conditions.flatMap(({ holds, condition, broker }) =>
      holds === true ? `${condition} ${broker}`.trim() : [],
    )
  }

  costs(id: number): readonly string[] {
    return costsOfStopping(this.state, id).map(({ cause }) => cause)
  }

  lists(partition: PartitionSpec, unlisted?: number): this {
    return this.receives('topology', this.#topology(partition, unlisted))
  }

  probes(...failing: readonly number[]): this {
    const live = up({ brokerIds: ids, ...this.#setup.probe })
    return this.receives(
      'liveness',
      liveness(Object.fromEntries(ids.map((id) => [id, failing.includes(id) ? down() : live]))),
    )
  }

  readsOffsets(refusedForMs?: number): this {
    const refusedSince = new Map<number, number>(refusedForMs === undefined ? [] : [[0, this.now.mono - refusedForMs]])
    return this.receives('offsets', { ...offsets(this.#topology(replicated), this.now.mono), refusedSince })
  }

  #topology(partition: PartitionSpec, unlisted?: number) {
    return topology({
      brokers: brokers.filter(({ id }) => id !== unlisted),
      topics: { t: [partition] },
      ...this.#setup.metadata,
    })
  }
}

describe('recognition', () => {
  it.each<[string, Setup, ServiceName]>([
    ['Kafka with one replica', { partition: only(1) }, 'kafka'],
    ['Kafka on EC2', { server: 'ec2-1-2-3-4.eu-west-1.compute.amazonaws.com:9092' }, 'kafka'],
    ["a vendor's domain inside another", { server: 'a.confluent.cloud.example.org:9092' }, 'kafka'],
    ['a generated id that begins with lkc-', { metadata: { clusterId: 'lkc-3kq0aaxzq1m2n3b4vw' } }, 'kafka'],
    ['a proxy before ZooKeeper mode', { probe: unnamed, broker: { 'zookeeper.connect': 'zk' } }, 'kafka'],
    ['AutoMQ with local disks', { broker: { 'elasticstream.enable': 'false' } }, 'kafka'],
    ['a declaration against the signs', { ...redpanda, declared: 'kafka' }, 'kafka'],
    ['a declaration without signs', { declared: 'msk-express' }, 'msk-express'],
    ["Google's service", { server: 'bootstrap.a.europe-west1.managedkafka.shop-1.cloud.goog:9092' }, 'google-cloud'],
    ["Kafka under another of Google's names", { server: 'kafka.endpoints.shop-1.cloud.goog:9092' }, 'kafka'],
    ['a host name', { server: 'b-1.a.b.c2.kafka.cn-north-1.amazonaws.com.cn:9092' }, 'msk'],
    [
      'an id before a config',
      { metadata: { clusterId: 'lkc-7jqzvp' }, topic: { 'confluent.placement.constraints': '' } },
      'confluent-cloud',
    ],
    ['a cluster id', redpanda, 'redpanda'],
    ['a config', automq, 'automq'],
    ['the APIs alone', { probe: unnamed }, 'compatible'],
  ])('recognizes %s, and keeps the result through a long outage', (_, setup, name) => {
    const cluster = new Cluster(setup)
    const { service } = cluster.judgement
    expect(service.name).toBe(name)
    expect(
      cluster
        .probes(...ids)
        .tick(3_600_000)
        .probes(...ids).judgement.service,
    ).toBe(service)
    expect(cluster.probes().judgement.service).toBe(service)
  })

  it('survives a restart during an outage', () => {
    const first = new Cluster(automq).probes(...ids)
    const saved: unknown = JSON.parse(
      JSON.stringify(outageSection(first.store, () => first.now).write()?.parts['outage']),
    )
    const second = new TestStore()
    second.store.restoreSnapshot(restoreSnapshot(saved, new TopicRows(), second.now.wall, second.now))
    expect(second.receives('liveness', liveness({ 1: down() })).state.judgement.service.name).toBe('automq')
  })

  it('starts again when the cluster id changes', () => {
    expect(new Cluster(automq).receives('topology', topology({ clusterId: 'other' })).judgement.service.name).toBe(
      'kafka',
    )
  })

  it('reports no metadata mode and no controller if the APIs show none', () => {
    const cluster = new Cluster({ probe: unnamed }).receives(
      'liveness',
      liveness({ 1: up({ ...unnamed, controllerId: 2 }) }),
    )
    expect(cluster.judgement).toMatchObject({
      mode: undefined,
      controller: undefined,
      counters: { controllerChanges: 0 },
    })
  })
})

describe('observers', () => {
  const inRack = (count: number, rack: string) => [{ count, constraints: { rack } }]
  const topic = {
    'confluent.placement.constraints': JSON.stringify({ replicas: inRack(3, 'west'), observers: inRack(1, 'east') }),
  }
  const partition = { leader: 1, replicas: ids, isr: [1, 2, 3] }

  it.each<[string, Partial<PartitionSpec>, string[]]>([
    ['are not missed in the ISR', {}, []],
    ['do not hide a follower', { isr: [1, 2] }, ['under_replicated 3']],
    ['count once promoted', { isr: [1, 4] }, ['under_replicated 2', 'under_replicated 3']],
    ['must be in their rack', { replicas: [1, 2, 4, 3], isr: [1, 2, 4] }, ['under_replicated 3']],
    ['need a reassignment', { replicas: [1, 2, 4], isr: [1, 2] }, ['under_replicated 4']],
    ['do not hide an offline partition', { leader: -1, isr: [1] }, ['leaderless', 'leaderless_redundant']],
  ])('%s', (_, change, holding) => {
    expect(new Cluster({ topic, partition: { ...partition, ...change } }).holding).toEqual(holding)
  })

  it('make their broker count as expected, so that it is reported when it is down', () => {
    const offline = { ...partition, offline: [4] }
    const cluster = new Cluster({ topic, partition })
      .probes(4)
      .lists(offline, 4)
      .pass(11_000)
      .lists(offline, 4)
      .probes(4)
    expect(cluster.holding).toEqual(['broker_down 4'])
  })

  it('do not cause the partition verdicts to be recomputed in a calm poll', () => {
    const cluster = new Cluster({ topic, partition })
    const { partitions } = cluster.judgement
    expect(cluster.lists(partition).judgement.partitions).toBe(partitions)
  })

  it.each(['', '{', 'null', '{"observers":[{"count":1}]}', '{"replicas":[{"count":-1}]}', '{"replicas":[null]}'])(
    'are not inferred from the replica placement %j',
    (text) => {
      expect(parsePlacement(text)).toBeUndefined()
    },
  )
})

describe('shared storage', () => {
  it.each<[string, Setup]>([
    ['a cluster', automq],
    ['a declared cluster', { partition: only(1), declared: 'shared-storage' }],
    [
      'a diskless topic',
      { partition: { leader: 1, replicas: [2, 3], isr: [2] }, topic: { 'diskless.enable': 'true' } },
    ],
  ])('%s stays available as long as any one broker runs', (_, setup) => {
    const cluster = new Cluster(setup)
    expect([cluster.holding, cluster.costs(1), cluster.judgement.margins?.leader.all]).toEqual([[], [], undefined])
    expect(cluster.probes(2, 3, 4).costs(1)).toEqual(['leaderless'])
    expect(cluster.lists({ leader: -1, replicas: [1] }).holding).toContain('leaderless_redundant')
  })

  it('distinguishes a crash from a scale-in', () => {
    const later = (cluster: Cluster, ms: number) => cluster.pass(ms).probes(1).lists(only(2), 1).holding
    const crashed = new Cluster(automq).probes(1).lists(only(2), 1)
    expect([later(crashed, 60_000), later(crashed, 3_600_000)]).toEqual([['broker_down 1'], []])
    expect(later(new Cluster(automq).lists(only(2), 1), 60_000)).toEqual([])
  })

  it('is not assumed for Kafka with several replicas, even if it is declared', () => {
    expect(new Cluster({ declared: 'automq', partition: { ...replicated, isr: [1] } }).holding).toContain(
      'under_min_isr',
    )
  })

  it('is not assumed for KRaft behind a proxy', () => {
    const setup = { probe: { ...unnamed, lacksReassignments: true }, broker: { 'process.roles': 'broker' } }
    expect(new Cluster({ ...setup, partition: only(1) }).costs(1)).toEqual(['single_replica'])
  })

  it('reports no margins or under-replication if the metadata lists no replicas', () => {
    const { holding, judgement } = new Cluster({ probe: unnamed, partition: { leader: 1, replicas: [] } })
    expect([holding, judgement.margins, judgement.underReplicated]).toEqual([[], undefined, undefined])
  })
})

describe('stateless brokers', () => {
  const rotated = () =>
    new Cluster({ probe: { ...unnamed, lacksReassignments: true }, partition: only(1) }).lists(only(2))
  const leaderOf = ({ judgement }: Cluster) => judgement.partitions?.leader[0]

  it('count as leaders until they fail a probe or refuse a request', () => {
    expect([rotated(), rotated().probes(1), rotated().readsOffsets(0)].map(leaderOf)).toEqual([1, 2, 2])
  })

  it('leave a partition offline while they keep refusing it', () => {
    const cluster = rotated()
    expect([5_000, undefined].map((ms) => cluster.readsOffsets(ms).judgement.leaderless)).toEqual([1, 0])
  })

  it('count as down only while the metadata lists them', () => {
    expect(rotated().probes(1).holding).toEqual(['broker_down 1'])
    const { holding, judgement, state } = rotated().lists(only(2), 1).probes(1)
    expect([holding, [...judgement.brokers.keys()], state.failovers.records]).toEqual([[], [2, 3, 4], []])
  })
})

describe('Raft replication', () => {
  it('trusts a leader that keeps serving although the exporter cannot reach its followers', () => {
    expect(new Cluster(redpanda).probes(2, 3).pass(5_000).readsOffsets().judgement.leaderless).toBe(0)
  })

  it('needs a majority', () => {
    expect(new Cluster(redpanda).probes(2, 3).judgement.leaderless).toBe(1)
    expect([new Cluster(redpanda).costs(1), new Cluster(redpanda).probes(2).costs(1)]).toEqual([[], ['leaderless']])
  })

  it('counts a partition as offline if its listed leader keeps refusing requests', () => {
    const cluster = new Cluster(redpanda)
    expect(cluster.judgement.leaderless).toBeUndefined()
    expect([500, 5_000, undefined].map((ms) => cluster.readsOffsets(ms).judgement.leaderless)).toEqual([0, 1, 0])
  })
})
