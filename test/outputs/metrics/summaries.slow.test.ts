/** The families that dashboards display as they are. None may give good news without the facts for it. */
import { describe, expect, it } from 'vitest'
import type { State } from '../../../src/engine/store.ts'
import { exposition, series, value } from '../../../testbed/scenes/exposition.ts'
import { beforeAnything, healthy, rightAfterTheKill } from '../../../testbed/scenes/scenes.ts'
import { ClusterScene } from '../../../testbed/scenes/cluster-scene.ts'
import { ReplicatingCluster } from '../../support/replicating-cluster.ts'
import { Story } from '../../engine/subjects/groups/story.ts'

const calm = (): ClusterScene => new ClusterScene({ brokers: 3 }).run(20)
const blocked = (): State => new ReplicatingCluster().block('3<1 3<2').run(8).store.state
const up = { 'broker=1,reason=': 0, 'broker=2,reason=': 0 }

describe('the verdict on each broker, and the number that are down', () => {
  it.each<[string, () => State, Record<string, number> | undefined, number | undefined]>([
    ['before the first probe', () => beforeAnything().state, undefined, undefined],
    ['healthy', () => calm().store.state, { ...up, 'broker=3,reason=': 0 }, 0],
    [
      'in maintenance',
      () => calm().stopForMaintenance(3).run(10).store.state,
      { ...up, 'broker=3,reason=refused': 1 },
      1,
    ],
    ['degraded', blocked, { ...up, 'broker=3,reason=not_replicating': 2 }, 0],
    ['killed', () => calm().kill(3).run(10).store.state, { ...up, 'broker=3,reason=refused': 3 }, 1],
    ['with stale probes', () => healthy().tick(60_000).state, undefined, undefined],
  ])('%s', (_, state, verdicts, down) => {
    const text = exposition(state())
    expect(series(text, 'kafka_ha_broker_verdict')).toEqual(verdicts)
    expect(value(text, 'kafka_ha_down_brokers')).toBe(down)
  })
})

describe('partitions with stalled writes', () => {
  it.each<[string, () => State, number | undefined]>([
    ['healthy', () => healthy().state, 0],
    ['an in-sync replica is dead', () => rightAfterTheKill().state, 5],
    ['the disk of a leader hangs', () => calm().hangDisk(3).run(12).store.state, 32],
    ['the offsets are stale', () => healthy().tick(60_000).state, undefined],
    ['all brokers have just died', () => calm().kill(1, 2, 3).run(3).store.state, undefined],
  ])('%s', (_, state, count) => {
    expect(value(exposition(state()), 'kafka_ha_stalled_write_partitions')).toBe(count)
  })
})

describe('groups over their limit', () => {
  const running = (): Story => new Story().run(120)

  it.each<[string, () => State, number | undefined]>([
    ['before the first poll', () => beforeAnything().state, undefined],
    ['a group keeps up', () => running().state, 0],
    ['a group has read nothing for longer than its limit', () => running().set({ reads: 0 }).run(7_500).state, 1],
    ['a group without consumers that was never seen in use', () => new Story().stop().run(7_500).state, 0],
    ['a coordinator does not respond', () => running().with({ hidden: true }).run(30).state, undefined],
    ['all brokers have just died', () => calm().kill(1, 2, 3).run(3).store.state, undefined],
  ])('%s', (_, state, count) => {
    expect(series(exposition(state()), 'kafka_ha_over_limit_consumergroups')?.['group_team=']).toBe(count)
  })

  it('counts a group for its team', () => {
    const story = new Story({ labels: { team: 'payments' } }).run(120)
    const counts = (): unknown => series(exposition(story.state), 'kafka_ha_over_limit_consumergroups')
    expect(counts()).toEqual({ 'group_team=': 0, 'group_team=payments': 0 })
    story.set({ reads: 0 }).run(7_500)
    expect(counts()).toEqual({ 'group_team=': 0, 'group_team=payments': 1 })
  })
})
