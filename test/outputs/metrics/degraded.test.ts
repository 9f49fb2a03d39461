import { expect, it } from 'vitest'
import { degradedFamilies } from '../../../src/outputs/metrics/degraded.ts'
import { configs } from '../../../testbed/scenes/facts.ts'
import { ReplicatingCluster } from '../../support/replicating-cluster.ts'

const gauges = degradedFamilies.filter(({ type }) => type !== 'counter')
const seriesOf = ({ store }: ReplicatingCluster): readonly string[] =>
  gauges.flatMap((family) =>
    [...family.rows(store.state)].map(({ labels, value }) => `${family.name}{${labels}} ${value}`),
  )

it('has series only while a fault lasts and its facts are fresh', () => {
  const cluster = new ReplicatingCluster()
  expect(seriesOf(cluster)).toEqual([])
  expect(seriesOf(cluster.block('3<1 3<2').run(8))).toEqual([
    'kafka_ha_broker_degraded{broker="3",reason="not_replicating"} 1',
    'kafka_ha_stuck_replicas{broker="3",leader="1"} 2',
    'kafka_ha_stuck_replicas{broker="3",leader="2"} 2',
  ])
  cluster.store.tick(16_000)
  expect(seriesOf(cluster)).toEqual([])
})

it('counts throttled replicas by follower', () => {
  const throttledReplicas = { leader: '', follower: '*' }
  const t = { minInsyncReplicas: 1, uncleanElection: false, observedAt: Infinity, throttledReplicas }
  const cluster = new ReplicatingCluster()
  cluster.configs = configs({}, { topics: new Map([['t', t]]) })
  cluster.catchUpRate = () => 150
  expect(seriesOf(cluster.fallBehind(3, 5_000).run(2))).toEqual(['kafka_ha_throttled_replicas{broker="3"} 4'])
})
