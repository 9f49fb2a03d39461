import { describe, expect, it } from 'vitest'
import type { TargetState } from '../../../src/model/facts/liveness.ts'
import { nextLastAddresses } from '../../../src/collect/sources/liveness.ts'
import {
  firstCluster,
  isFirstClusterCertain,
  ClusterIdentityGuard,
  watchedCluster,
} from '../../../src/collect/sources/watched-cluster.ts'
import { down, liveness, knownBrokersOf, up } from '../../../testbed/scenes/facts.ts'

describe('watchedCluster', () => {
  const seeds = ['s1:1', 's2:1', 's3:1']
  const other = () => up({ clusterId: 'x' })
  it.each([
    ['no server responds: unchanged', 'the-cluster', { 's1:1': down(), 's2:1': down() }, 'the-cluster'],
    [
      'the cluster is down and one address was reassigned: unchanged',
      'the-cluster',
      { 's1:1': other(), 's2:1': down() },
      'the-cluster',
    ],
    [
      'most bootstrap servers report another cluster: it was rebuilt',
      'the-cluster',
      { 's1:1': other(), 's2:1': other(), 's3:1': up() },
      'x',
    ],
    [
      'reassigned addresses that are not bootstrap servers have no vote',
      'the-cluster',
      { 1: other(), 2: other(), 3: other() },
      'the-cluster',
    ],
  ])('%s', (_, known, states, expected) => {
    expect(watchedCluster(known, seeds, liveness(states).targets)).toBe(expected)
  })

  it('gives no vote to bootstrap servers that have only ever belonged to another cluster', () => {
    const watched = new ClusterIdentityGuard(seeds)
    const after = (first: TargetState): string | undefined => {
      watched.update(liveness({ 's1:1': first, 's2:1': other(), 's3:1': other() }).targets)
      return watched.id
    }
    expect([up(), up(), down(), up({ clusterId: 'anew' })].map(after)).toEqual([
      'the-cluster',
      'the-cluster',
      'the-cluster',
      'anew',
    ])
  })

  it('follows a single bootstrap server', () => {
    expect(watchedCluster('the-cluster', ['s1:1'], liveness({ 's1:1': other(), 1: down() }).targets)).toBe('x')
  })
})

describe('firstCluster', () => {
  const seeds = ['s1:1', 's2:1', 's3:1']
  const other = () => up({ clusterId: 'x' })
  it.each([
    [
      'the first bootstrap server decides, regardless of the majority',
      { 's1:1': other(), 's2:1': up(), 's3:1': up() },
      'x',
      true,
    ],
    ['the first server has not been probed yet', { 's2:1': up() }, 'the-cluster', false],
    [
      'the first server is down: the next responding one decides',
      { 's1:1': down(), 's2:1': other(), 's3:1': up() },
      'x',
      true,
    ],
    ['later servers are not waited for', { 's1:1': up() }, 'the-cluster', true],
    ['no server responds', { 's1:1': down(), 's2:1': down(), 's3:1': down() }, undefined, false],
  ])('%s', (_, states, cluster, isCertain) => {
    const { targets } = liveness(states)
    expect([firstCluster(seeds, targets), isFirstClusterCertain(seeds, targets)]).toEqual([cluster, isCertain])
  })
})

describe('nextLastAddresses', () => {
  const advertised = new Map([[1, 'kafka1:9092']])
  it.each([
    ['the broker responds at its advertised address', new Map(), { 1: up() }, 'kafka1:9092'],
    ['a bootstrap server identifies itself as the broker', new Map(), { 1: down(), seed: up({ brokerId: 1 }) }, 'seed'],
    [
      'the advertised address worked and is now down: the broker has not moved',
      advertised,
      { 1: down(), seed: up({ brokerId: 1 }) },
      'kafka1:9092',
    ],
    [
      'another broker has taken the address, and this broker responds elsewhere',
      advertised,
      { 1: up({ brokerId: 2 }), a: up({ brokerId: 1 }) },
      'a',
    ],
    ['the broker responds nowhere: unchanged', advertised, { 1: down() }, 'kafka1:9092'],
    ['the broker has never responded', new Map(), { 1: down() }, undefined],
  ])('%s', (_, before, states, expected) => {
    expect(nextLastAddresses(before, knownBrokersOf(1), liveness(states)).get(1)).toBe(expected)
  })
})
