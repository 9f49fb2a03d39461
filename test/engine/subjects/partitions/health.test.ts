import { describe, expect, it } from 'vitest'
import { hiddenLeader, mapRows, type Topology } from '../../../../src/model/facts/topology.ts'
import { reachOf, type BrokerVerdict, type BrokerVerdicts } from '../../../../src/engine/subjects/brokers/brokers.ts'
import {
  health,
  judgePartitions,
  writeStates,
  noWriteEvidence,
  type PartitionHealth,
} from '../../../../src/engine/subjects/partitions/health.ts'
import { nextMinIsr, type MinIsr } from '../../../../src/engine/subjects/partitions/min-isr.ts'
import { configs, topology, type PartitionSpec } from '../../../../testbed/scenes/facts.ts'
import { Prng, seeds } from '../../../../testbed/helpers/prng.ts'

const verdicts: BrokerVerdicts = new Map<number, BrokerVerdict>([
  [1, { state: 'up' }],
  [2, { state: 'down', reason: 'refused' }],
  [3, { state: 'unknown' }],
  [4, { state: 'down', reason: undefined }],
])

function judged(spec: readonly PartitionSpec[], minIsr = 1): PartitionHealth {
  const { partitions } = topology({ topics: { t: spec } })
  return judgePartitions(
    {
      partitions,
      reachOf: reachOf(verdicts),
      minIsr: minIsrs(partitions, minIsr),
      hasIsr: true,
      evidence: noWriteEvidence,
    },
    { before: undefined, rowsBefore: undefined, wallMs: 1_000 },
  )
}

function minIsrs({ layout }: Topology['partitions'], value: number): MinIsr {
  return nextMinIsr(undefined, layout, configs(Object.fromEntries(layout.topics.map(({ name }) => [name, value]))), 0)
}

describe('judgePartitions', () => {
  it.each<[why: string, PartitionSpec, number]>([
    ['its leader answers', { leader: 1, replicas: [1, 2] }, health.fine],
    ['Kafka reports no leader', { leader: -1, replicas: [1, 2] }, health.leaderless],
    [
      'no leader, although all replicas are in sync and respond',
      { leader: -1, replicas: [1], isr: [1] },
      health.leaderless,
    ],
    ['its leader is hidden on this listener', { leader: hiddenLeader, replicas: [1] }, health.unjudged],
    ['its leader is down, whatever Kafka says of it', { leader: 2, replicas: [2, 1] }, health.unreachableLeader],
    ['its leader has no known address', { leader: 4, replicas: [4] }, health.unreachableLeader],
    ['its leader is not an expected broker', { leader: 9, replicas: [1] }, health.unreachableLeader],
    ['its leader was not judged yet', { leader: 3, replicas: [3] }, health.unjudged],
    ['its leader answers but is no replica: a contradiction, not an outage', { leader: 1, replicas: [2] }, health.fine],
  ])('%s', (_, spec, expected) => {
    expect([...judged([spec]).state]).toEqual([expected])
  })

  it.each(seeds)('its counts match its state column (seed %i)', (seed) => {
    const random = new Prng(seed)
    const partitions = Array.from({ length: random.below(50) }, () => ({ leader: random.below(6) - 1, replicas: [1] }))
    const { state, known, since, unusableSince, unwritableSince, layout, unreachableIsr, writes, ...counts } =
      judged(partitions)
    const expected = partitions.map(({ leader }) => ({ '-1': 4, 1: 0, 3: 1 })[String(leader)] ?? 3)
    expect(unreachableIsr).toBe(0)
    expect([...writes]).toEqual(
      expected.map((code) => [writeStates.ok, writeStates.unknown][code] ?? writeStates.offline),
    )
    const count = (code: number): number => expected.filter((found) => found === code).length
    expect([...state]).toEqual(expected)
    expect(known).toEqual(state)
    expect([...since]).toEqual(expected.map(() => 1_000))
    expect(unusableSince).toEqual(since)
    expect([...unwritableSince]).toEqual(expected.map((code) => (code >= 2 ? 1_000 : Number.NaN)))
    expect(layout.partition).toHaveLength(partitions.length)
    expect(counts).toEqual({
      waiting: 0,
      blockingFollowers: [],
      unjudged: count(1),
      unreachableLeader: count(3),
      leaderless: count(4),
    })
  })

  it.each<[why: string, PartitionSpec, minIsr: number, number]>([
    ['the ISR is large enough', { leader: 1, replicas: [1, 2, 3], isr: [1, 2] }, 2, health.fine],
    ['the ISR is too small', { leader: 1, replicas: [1, 2, 3], isr: [1] }, 2, health.underMinIsr],
    ['an unknown value is not a fault', { leader: 1, replicas: [1, 2, 3], isr: [1] }, 0, health.fine],
    ['a leader that is down is worse', { leader: 2, replicas: [1, 2, 3], isr: [2] }, 2, health.unreachableLeader],
    ['no leader is the worst', { leader: -1, replicas: [1, 2, 3], isr: [] }, 2, health.leaderless],
    ['it exceeds the replica count, so a full ISR is enough', { leader: 1, replicas: [1] }, 2, health.fine],
  ])('min.insync.replicas: %s', (_, spec, minIsr, expected) => {
    expect([...judged([spec], minIsr).state]).toEqual([expected])
  })

  it.each<[why: string, PartitionSpec, number | undefined]>([
    ['every member of the ISR answers', { leader: 1, replicas: [1, 2], isr: [1] }, 0],
    ['a member is down, and Kafka has not noticed', { leader: 1, replicas: [1, 2] }, 1],
    ['a member is not an expected broker', { leader: 1, replicas: [1, 9] }, 1],
    ['its leader is down as well: that is counted elsewhere', { leader: 2, replicas: [2, 4] }, 0],
    ['a leaderless partition has no writes that wait', { leader: -1, replicas: [1, 2], isr: [2] }, 0],
    ['a member has not been probed yet', { leader: 1, replicas: [1, 3] }, undefined],
    ['a member is down, so writes wait even though another is unknown', { leader: 1, replicas: [1, 3, 2] }, 1],
  ])('ISR: %s', (_, spec, expected) => {
    expect(judged([spec]).unreachableIsr).toBe(expected)
  })

  it('has an answer for a cluster without topics', () => {
    expect(judged([])).toMatchObject({ leaderless: 0, unreachableLeader: 0, unjudged: 0 })
  })
})

describe('the time since a partition entered its state', () => {
  const led = (leader: number): PartitionSpec => ({ leader, replicas: [1, 2] })
  const next = (before: PartitionHealth, topics: Record<string, PartitionSpec[]>, now: number): PartitionHealth => {
    const after = topology({ topics })
    const rows = mapRows(before.layout, after.partitions.layout)
    const { partitions } = after
    return judgePartitions(
      {
        partitions,
        reachOf: reachOf(verdicts),
        minIsr: minIsrs(partitions, 1),
        hasIsr: true,
        evidence: noWriteEvidence,
      },
      { before, rowsBefore: rows, wallMs: now },
    )
  }

  it.each<[why: string, from: number, to: number, since: number]>([
    ['stays while the state stays', -1, -1, 1_000],
    ['stays while the unreachable leader is another one', 2, 4, 1_000],
    ['restarts when the state gets worse', 2, -1, 2_000],
    ['restarts when the state gets better', -1, 2, 2_000],
    ['restarts when the partition is healthy', 2, 1, 2_000],
  ])('%s', (_, from, to, since) => {
    expect([...next(judged([led(from)]), { t: [led(to)] }, 2_000).since]).toEqual([since])
  })

  it('unusableSince spans all unusable states, until the partition is usable again', () => {
    const steps = [2, -1, 2, 1, -1]
    let now = judged([led(1)])
    const times = steps.map((leader, i) => {
      now = next(now, { a: [led(1)], t: [led(leader)] }, 2_000 + i)
      return now.unusableSince[1]
    })
    expect(times).toEqual([2_000, 2_000, 2_000, 2_003, 2_004])
  })

  it('unwritableSince spans all causes, until writes with acks=all succeed again', () => {
    const steps: PartitionSpec[] = [
      { leader: 1, replicas: [1, 2] },
      { leader: 2, replicas: [1, 2] },
      { leader: -1, replicas: [1, 2] },
      { leader: 1, replicas: [1, 2], isr: [1] },
      { leader: 4, replicas: [1, 4] },
    ]
    let now = judged([{ leader: 1, replicas: [1] }])
    const times = steps.map((spec, i) => {
      now = next(now, { t: [spec] }, 2_000 + i)
      return now.unwritableSince[0]
    })
    expect(times).toEqual([2_000, 2_000, 2_000, Number.NaN, 2_004])
  })

  it('follows its partition when other topics are created', () => {
    const after = next(judged([led(1), led(-1)]), { a: [led(-1)], t: [led(1), led(-1), led(-1)] }, 2_000)
    expect([...after.since]).toEqual([2_000, 1_000, 1_000, 2_000])
  })

  it('is that of the partition, not of the row, when an earlier topic is deleted', () => {
    const before = next(judged([]), { a: [led(-1)], t: [led(-1)] }, 1_500)
    const grown = next(before, { a: [led(1)], t: [led(-1)] }, 1_800)
    expect([...next(grown, { t: [led(-1)] }, 2_000).since]).toEqual([1_500])
  })

  it('restarts for a recreated topic', () => {
    const gone = next(judged([led(-1)]), {}, 2_000)
    expect([...next(gone, { t: [led(-1)] }, 3_000).since]).toEqual([3_000])
  })
})
