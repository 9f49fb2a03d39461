import { describe, expect, it } from 'vitest'
import type { TargetState } from '../../../src/model/facts/liveness.ts'
import { addressOf, down, liveness, topology, up, type PartitionSpec } from '../../../testbed/scenes/facts.ts'
import { exposition, series, value } from '../../../testbed/scenes/exposition.ts'
import { healthy, totalOutage } from '../../../testbed/scenes/scenes.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'

const rf3 = (leader: number): PartitionSpec => ({ leader, replicas: [1, 2, 3] })
const three = topology({ topics: { t: [rf3(1), rf3(2), rf3(3)] } })
const unreachable = 'kafka_ha_unreachable_leader_partitions'
const unavailable = 'kafka_ha_unavailable_partitions'

function storeWith(states: Readonly<Record<string, TargetState>> = { 1: up(), 2: up(), 3: up() }): TestStore {
  return new TestStore().receives('topology', three).receives('liveness', liveness(states))
}

function shown(store: TestStore) {
  const text = exposition(store.state)
  return { scalar: (family: string) => value(text, family), all: (family: string) => series(text, family) }
}

describe('the topology is stale while probes are up', () => {
  const store = storeWith()
    .tick(14_000)
    .receives('liveness', liveness({ 1: up(), 2: down(), 3: up() }))
    .tick(1_001)
  const { scalar, all } = shown(store)

  it('what Kafka reported is absent, not frozen', () => {
    const saidByKafka =
      /^kafka_(brokers|broker_info|topic_|ha_(cluster_info|topics|partitions|leaderless|under_|offline_|not_pref|broker_(reg|lead|repl|in_)))/
    expect(
      exposition(store.state)
        .split('\n')
        .filter((line) => saidByKafka.test(line)),
    ).toEqual([])
  })

  it('reachability is still judged, against the last topology', () => {
    expect([scalar(unreachable), scalar(unavailable)]).toEqual([1, 1])
    expect(all('kafka_ha_broker_up')).toEqual({ 'broker=1': 1, 'broker=2': 0, 'broker=3': 1 })
    expect(scalar('kafka_ha_controller_up')).toBe(1)
  })
})

describe('liveness is stale because the exporter has stopped probing', () => {
  const { scalar, all } = shown(storeWith().tick(5_001))
  it('the last verdicts remain, and per-broker views are absent', () => {
    expect(all('kafka_ha_broker_up')).toEqual({ 'broker=1': 1, 'broker=2': 1, 'broker=3': 1 })
    expect([scalar('kafka_ha_cluster_reachable'), scalar('kafka_ha_controller_up'), scalar(unavailable)]).toEqual([
      1, 1, 0,
    ])
    expect([scalar('kafka_ha_controller_id'), all('kafka_ha_controller_views'), all('kafka_ha_bootstrap_up')]).toEqual([
      undefined,
      undefined,
      undefined,
    ])
    expect(all('kafka_ha_source_disagreements')).toEqual({ 'kind=leader': 0, 'kind=topics': 0 })
  })
})

describe('an unregistered leader', () => {
  it('counts as unreachable', () => {
    const { scalar } = shown(
      storeWith().receives('topology', topology({ brokers: [1, 2], topics: { t: [{ leader: 7, replicas: [1, 2] }] } })),
    )
    expect([scalar(unreachable), scalar(unavailable), scalar('kafka_ha_leaderless_partitions')]).toEqual([1, 1, 0])
  })

  it('is different from a new leader that was not probed yet: then counts are absent, not 0', () => {
    const { scalar, all } = shown(
      storeWith().receives(
        'topology',
        topology({ brokers: [1, 2, 3, 7], topics: { t: [{ leader: 7, replicas: [7] }] } }),
      ),
    )
    expect([scalar(unreachable), scalar(unavailable)]).toEqual([undefined, undefined])
    expect(all('kafka_ha_broker_up')).not.toHaveProperty('broker=7')
    expect(all('kafka_ha_broker_expected')).toHaveProperty('broker=7', 1)
  })
})

describe('a broker registers at another address', () => {
  const moved = topology({
    brokers: [1, 2, { id: 3, ...addressOf(3), port: 19_092 }],
    topics: { t: [rf3(1), rf3(2), rf3(3)] },
  })
  it('no series has a gap before the new address is probed', () => {
    const { scalar, all } = shown(storeWith({ 1: up(), 2: up(), 3: down() }).receives('topology', moved))
    expect(all('kafka_ha_broker_up')).toEqual({ 'broker=1': 1, 'broker=2': 1, 'broker=3': 0 })
    expect([scalar(unreachable), scalar(unavailable)]).toEqual([1, 1])
  })

  it('is up once it responds at the new address, whatever happens at the old one', () => {
    const probes = liveness({ 1: up(), 2: up(), 'kafka3:19092': up(), 'kafka3:9092': down() })
    expect(shown(storeWith().receives('topology', moved).receives('liveness', probes)).scalar(unavailable)).toBe(0)
  })
})

describe('another cluster', () => {
  it('at a reused address does not count as our broker', () => {
    const stranger = up({ clusterId: 'x', kraft: true, controllerId: 9, brokerIds: [9] })
    const { scalar, all } = shown(
      storeWith({ 1: stranger, 2: up({ controllerId: 2 }), 3: up({ controllerId: 2 }) }).tick(2_000),
    )
    expect(all('kafka_ha_broker_up')).toEqual({ 'broker=1': 0, 'broker=2': 1, 'broker=3': 1 })
    expect(all('kafka_ha_broker_down_reason')).toEqual({ 'broker=1,reason=protocol': 1 })
    expect(all('kafka_ha_cluster_info')).toEqual({ 'cluster_id=the-cluster,mode=zookeeper,version=': 1 })
    expect([scalar('kafka_ha_controller_id'), scalar('kafka_ha_controller_up')]).toEqual([2, 1])
    expect(all('kafka_ha_source_disagreements')).toMatchObject({ 'kind=controller': 0, 'kind=registration': 0 })
  })

  it('at all the old addresses is followed, because the cluster was re-created', () => {
    const recreated = { clusterId: 'new' }
    const store = storeWith().receives('liveness', liveness({ 1: up(recreated), 2: up(recreated), 3: up(recreated) }))
    const { all } = shown(store.receives('topology', topology({ ...recreated, topics: { t: [rf3(1)] } })))
    expect(all('kafka_ha_broker_up')).toEqual({ 'broker=1': 1, 'broker=2': 1, 'broker=3': 1 })
    expect(all('kafka_ha_cluster_info')).toEqual({ 'cluster_id=new,mode=zookeeper,version=': 1 })
  })

  it('at one of our addresses does not make our dead cluster reachable', () => {
    const foreign = { ...liveness({ 1: up({ clusterId: 'x' }), 2: down(), 3: down() }), cluster: 'the-cluster' }
    const { all } = shown(storeWith().receives('liveness', foreign))
    expect(all('kafka_ha_broker_up')).toEqual({ 'broker=1': 0, 'broker=2': 0, 'broker=3': 0 })
    expect(all('kafka_ha_cluster_reachable')).toEqual({ '': 0 })
  })
})

describe('KRaft', () => {
  const kraft = (controllerId: number) => up({ kraft: true, controllerId })
  it('brokers report random controllers: none is shown, and that is no disagreement', () => {
    const { scalar, all } = shown(storeWith({ 1: kraft(1), 2: kraft(3), 3: kraft(2) }).tick(2_000))
    expect([scalar('kafka_ha_controller_id'), all('kafka_ha_controller_views')]).toEqual([undefined, undefined])
    expect(all('kafka_ha_source_disagreements')).toMatchObject({ 'kind=controller': 0 })
    expect(all('kafka_ha_cluster_info')).toHaveProperty('cluster_id=the-cluster,mode=kraft,version=')
  })

  it('only a bootstrap server responds: no controller id, and no partition counts as unavailable', () => {
    const { scalar, all } = shown(storeWith({ 'seed:9092': kraft(2), 1: down(), 2: down(), 3: down() }).tick(3_000))
    expect(scalar('kafka_ha_controller_id')).toBeUndefined()
    expect([scalar('kafka_ha_cluster_reachable'), scalar(unavailable)]).toEqual([1, undefined])
    expect(all('kafka_ha_broker_up')).toBeUndefined()
    expect(all('kafka_ha_address_problem')).toEqual({
      'address=kafka1:9092,problem=advertised_unreachable': 1,
      'address=kafka2:9092,problem=advertised_unreachable': 1,
      'address=kafka3:9092,problem=advertised_unreachable': 1,
    })
  })
})

it('only a controller port is configured: the cluster is unreachable, and the controller unknown', () => {
  const failure = { reason: 'protocol', detail: 'says the test', found: 'kraft_controller' } as const
  const wrong = { up: false, failure } as const
  const page = (states: Parameters<typeof liveness>[0]) => {
    const { scalar } = shown(new TestStore({ seeds: Object.keys(states) }).receives('liveness', liveness(states)))
    return [scalar('kafka_ha_cluster_reachable'), scalar('kafka_ha_controller_up')]
  }
  expect(page({ 'controller:9093': wrong })).toEqual([0, undefined])
  expect(page({ 'controller:9093': wrong, 'kafka:9092': down() })).toEqual([0, 0])
})

describe('the controller', () => {
  it('is down if it is dead, even while other brokers are up', () => {
    const { scalar, all } = shown(storeWith({ 1: down('hung'), 2: up(), 3: up() }))
    expect([scalar('kafka_ha_controller_id'), scalar('kafka_ha_controller_up')]).toEqual([1, 0])
    expect(all('kafka_ha_controller_views')).toEqual({ 'controller=1': 2 })
  })

  it('has no id if no broker responds, because -1 would mean that Kafka reports none', () => {
    const { scalar } = shown(totalOutage())
    expect([scalar('kafka_ha_controller_id'), scalar('kafka_ha_controller_up')]).toEqual([undefined, 0])
  })

  it('has one series per view, and a disagreement, if brokers report different ones', () => {
    const { all } = shown(storeWith({ 1: up(), 2: up({ controllerId: 2 }), 3: up({ controllerId: 2 }) }).tick(1_000))
    expect(all('kafka_ha_controller_views')).toEqual({ 'controller=1': 1, 'controller=2': 2 })
    expect(all('kafka_ha_source_disagreements')).toMatchObject({ 'kind=controller': 1 })
  })
})

describe('one broker that fails', () => {
  it('does not remove the series of other brokers, or of their partitions', () => {
    const text = (store: TestStore): string[] =>
      exposition(store.state)
        .split('\n')
        .filter((line) => /broker="[12]"|orders",partition="[01]"/.test(line))
        // The impact of losing one broker depends on the other brokers, so those series may change.
        .filter((line) => !/_broker_(loss|stop)_/.test(line))
    const store = healthy()
    const before = text(store)
    expect(text(store.receives('liveness', liveness({ 1: up(), 2: up(), 3: down('protocol') })))).toEqual(before)
  })
})
