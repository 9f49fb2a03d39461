import { describe, expect, it } from 'vitest'
import type { CanaryError } from '../../../../src/model/facts/canary.ts'
import { Store } from '../../../../src/engine/store.ts'
import { CanaryScene, only } from '../../../support/canary-scene.ts'
import { down, liveness, replicaEnds, textOf, topology, up } from '../../../../testbed/scenes/facts.ts'
import { startedAt, TestStore } from '../../../../testbed/scenes/state.ts'

const healthy = (): CanaryScene => new CanaryScene().play(3)
const causes = ({ verdict }: CanaryScene) => [...(verdict?.failing ?? [])].map(([id, { cause }]) => `${id} ${cause}`)

describe('verified brokers', () => {
  it('are those whose last write was read back', () => {
    expect(healthy().verdict).toEqual({
      topic: 'canary',
      verified: [1, 2, 3],
      failing: new Map(),
      slow: new Map(),
      uncovered: [],
      setupProblem: undefined,
    })
  })

  it('are unknown without the canary, and once its fact is stale', () => {
    expect(new TestStore().state.judgement.canary).toBeUndefined()
    expect(healthy().store.tick(6_000).state.judgement.canary).toBeUndefined()
  })

  it('exclude a broker at its first failure, before it is reported as failing', () => {
    const scene = healthy().play(1, only(2, { error: 'not_replicated' }))
    expect(scene.verdict).toMatchObject({ verified: [1, 3], failing: new Map() })
  })

  it('exclude a broker whose last write is old', () => {
    expect(healthy().play(12, only(2, 'none')).verdict?.verified).toEqual([1, 3])
  })

  it('exclude a broker that has died since its last write', () => {
    const scene = healthy()
    scene.probes[2] = down('refused')
    expect(scene.play(1, only(2, 'none')).verdict?.verified).toEqual([1, 3])
  })

  it('exclude a broker that no longer leads a partition, which is uncovered instead', () => {
    const scene = healthy()
    scene.partitions[1] = { leader: 3, replicas: [2, 3, 1] }
    expect(scene.play(1, only(2, 'none')).verdict).toMatchObject({ verified: [1, 3], uncovered: [2] })
  })
})

describe('failing writes', () => {
  it.each<[CanaryError, string]>([
    ['no_leader', 'no_leader'],
    ['not_enough_replicas', 'under_min_isr'],
    ['not_replicated', 'waiting_for_follower'],
    ['storage_error', 'leader_not_writing'],
    ['unreachable', 'leader_unreachable'],
    ['not_read_back', 'not_read_back'],
  ])('%s for 3 s is %s, until a write succeeds', (error, cause) => {
    const scene = healthy()
    const since = scene.store.now.wall
    expect(causes(scene.play(2, only(2, { error })))).toEqual([])
    expect(scene.play(1, only(2, { error })).verdict?.failing).toEqual(new Map([[2, { cause, followers: [], since }]]))
    expect(causes(scene.play(1))).toEqual([])
  })

  it.each([
    ['is still under way', 'none', []],
    ['fails too', { error: 'unreachable' }, ['2 leader_unreachable']],
  ] as const)('a broker turns slow and misses the short deadlines, and the next attempt %s', (_, next, expected) => {
    const scene = healthy().play(2, only(2, { error: 'unreachable' }))
    scene.slow = new Map([[textOf(2), { probeMs: 2_000 }]])
    expect(causes(scene.play(30, only(2, next)))).toEqual(expected)
  })

  it('a leader that answers probes but not the write does not write, for as long as the write hangs', () => {
    const scene = healthy().play(3, only(3, 'hangs'))
    expect(causes(scene)).toEqual(['3 leader_not_writing'])
    expect(causes(scene.play(120, only(3, 'hangs')))).toEqual(['3 leader_not_writing'])
  })

  it('a hung disk stays the cause when the probes time out too, but not once the broker is killed', () => {
    const scene = healthy().play(20, only(3, 'hangs'))
    scene.probes[3] = down('hung')
    expect(causes(scene.play(20, only(3, { error: 'unreachable' })))).toEqual(['3 leader_not_writing'])
    scene.probes[3] = down('refused')
    expect(causes(scene.play(1, only(3, 'hangs')))).toEqual(['3 leader_unreachable'])
  })

  it('a leader that answers nothing is unreachable, also just after its probes have returned', () => {
    const scene = healthy().play(1, only(3, 'hangs'))
    scene.probes[3] = down('timeout')
    expect(causes(scene.play(5, only(3, 'hangs')))).toEqual(['3 leader_unreachable'])
    scene.probes[3] = up({}, scene.store.now.mono)
    expect(causes(scene.play(1, only(3, 'hangs')))).toEqual(['3 leader_unreachable'])
  })

  it('a paused leader whose probes fail only after the write is unreachable', () => {
    const scene = healthy().play(4, only(3, 'hangs'))
    scene.probes[3] = down('hung')
    expect(causes(scene.play(20, only(3, { error: 'unreachable' })))).toEqual(['3 leader_unreachable'])
  })

  it('a slow round trip explains a missed deadline, but not a write that goes on hanging', () => {
    const scene = healthy().play(20, only(3, { error: 'no_response', pingMs: 1_200 }))
    expect(causes(scene)).toEqual(['3 leader_unreachable'])
    expect(scene.state.judgement.degradation?.brokers.get(3)).toBeUndefined()
    expect(causes(scene.play(10, only(3, { error: 'no_response' })))).toEqual(['3 leader_not_writing'])
  })

  it.each([
    ['the leader', textOf(1), 11],
    ['a follower', textOf(3), 11],
    ['a broker without a replica of the partition', textOf(4), 3],
    ['a bootstrap server', 'bootstrap.test:9092', 3],
  ])('if %s (%s) needs 2 s for a probe, a failure is reported after %i s', (_, address, seconds) => {
    for (const outcome of ['hangs', { error: 'not_replicated' }] as const) {
      const scene = new CanaryScene(6).play(3)
      scene.slow = new Map([[address, { probeMs: 2_000 }]])
      expect(scene.play(seconds - 1, only(1, outcome)).verdict?.failing.has(1)).toBe(false)
      expect(scene.play(1, only(1, outcome)).verdict?.failing.has(1)).toBe(true)
    }
  })

  it('a pause of two seconds is nothing', () => {
    const scene = healthy().play(2, only(3, 'hangs'))
    expect(scene.verdict).toMatchObject({ verified: [1, 2, 3], failing: new Map() })
  })

  it('a single rejected write does not stand for a long interval', () => {
    const scene = healthy()
    scene.fact = { intervalMs: 30_000 }
    scene.play(1, only(2, { error: 'unreachable' })).play(10, () => 'none')
    expect(causes(scene)).toEqual([])
  })

  it('writes to a former leader are no failure while the topology is outdated', () => {
    const scene = healthy()
    scene.pollsTopology = false
    expect(causes(scene.play(5, only(2, { error: 'no_leader' })))).toEqual([])
  })

  it('a partition without a leader fails under its preferred leader', () => {
    const scene = healthy()
    scene.partitions[1] = { leader: -1, replicas: [2, 3, 1], isr: [2] }
    expect(causes(scene.play(3, only(2, { error: 'no_leader' })))).toEqual(['2 no_leader'])
  })

  it('a failover ends the failure, and it does not return with the leadership', () => {
    const scene = healthy().play(5, only(2, { error: 'unreachable' }))
    scene.partitions[1] = { leader: 3, replicas: [2, 3, 1] }
    expect(causes(scene.play(1, only(2, 'none')))).toEqual([])
    scene.partitions[1] = { leader: 2, replicas: [2, 3, 1] }
    expect(scene.play(1, only(2, 'none')).verdict).toMatchObject({ verified: [1, 3], failing: new Map() })
  })
})

describe('the follower that a write waits for', () => {
  function followers(scene: CanaryScene, ends: readonly [number, number, number], highWatermark: number) {
    const known = scene.state.history.topology ?? topology()
    const fact = replicaEnds(known, { 1: [ends[0]], 2: [ends[1]], 3: [ends[2]] })
    fact.byBroker.get(1)?.highWatermark.fill(highWatermark)
    return scene.store.receives('replicas', fact).state.judgement.canary?.failing.get(1)?.followers
  }
  const stalled = (): CanaryScene => healthy().play(3, only(1, { error: 'not_replicated' }))

  it.each<[string, readonly [number, number, number], number, readonly number[]]>([
    ['is the one at the high watermark', [13, 13, 10], 10, [3]],
    ['is not one that only lacks the newest record', [13, 12, 10], 10, [3]],
    ['can be all of them', [13, 10, 10], 10, [2, 3]],
    ['is unknown if it does not report its offset', [13, 12, Number.NaN], 10, []],
    ['is unknown without the high watermark', [13, 13, 10], Number.NaN, []],
    ['is none once everything is committed', [13, 13, 13], 13, []],
  ])('%s', (_, ends, highWatermark, expected) => {
    expect(followers(stalled(), ends, highWatermark)).toEqual(expected)
  })

  it('is not taken from offsets that were read before the failure', () => {
    const scene = healthy()
    followers(scene, [11, 10, 10], 10)
    expect(scene.play(3, only(1, { error: 'not_replicated' })).verdict?.failing.get(1)?.followers).toEqual([])
  })

  it('is an in-sync follower that is down', () => {
    const scene = stalled()
    scene.probes[3] = down('refused')
    expect(scene.play(1, only(1, { error: 'not_replicated' })).verdict?.failing.get(1)?.followers).toEqual([3])
  })
})

describe('a setup problem is never a failure', () => {
  it.each(['denied', 'throttled', 'rejected'] as const)('%s', (error) => {
    const scene = healthy().play(10, () => ({ error }))
    expect(scene.verdict).toMatchObject({ verified: [], failing: new Map(), setupProblem: error })
    expect(scene.play(1).verdict?.setupProblem).toBeUndefined()
  })

  it.each([
    ['missing', 'topic_missing'],
    ['denied', 'denied'],
  ] as const)('a topic that is %s', (topicState, setupProblem) => {
    const scene = healthy()
    scene.partitions = []
    scene.fact = { topicState }
    expect(scene.play(5, () => 'none').verdict).toMatchObject({ verified: [], failing: new Map(), setupProblem })
  })
})

it("the store leaves the canary's topic out of margins and risks", () => {
  const store = new Store({ clock: () => startedAt, bootstrapServers: [], brokerRetentionMs: 1, canaryTopic: 'canary' })
  const report = <Fact>(fact: Fact) => ({ startedAt, tookMs: 0, fact, failure: undefined })
  const topics = { canary: [{ leader: 1, replicas: [1] }], orders: [{ leader: 1, replicas: [1, 2, 3] }] }
  store.accept('topology', report(topology({ topics })))
  store.accept('liveness', report(liveness({ 1: up(), 2: up(), 3: up() })))
  expect(store.state.judgement).toMatchObject({ margins: { leader: { all: 2 } }, risks: [] })
})
