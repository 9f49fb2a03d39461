import { describe, expect, it } from 'vitest'
import type { Liveness } from '../../../../src/model/facts/liveness.ts'
import { hiddenLeader, pendingHighWatermark, type Topology } from '../../../../src/model/facts/topology.ts'
import { reachOf } from '../../../../src/engine/subjects/brokers/brokers.ts'
import { judgeStalledGroups } from '../../../../src/engine/subjects/groups/stalled-groups.ts'
import { judgePartitions, noWriteEvidence } from '../../../../src/engine/subjects/partitions/health.ts'
import { triggered } from '../../../../src/engine/pace.ts'
import {
  configs,
  down,
  liveness,
  replicaEnds,
  textOf,
  topology,
  up,
  type PartitionSpec,
} from '../../../../testbed/scenes/facts.ts'
import { offsetsWith, stallOffsets, type Look } from '../../../support/stalls.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'

const led = (leader: number, more: Partial<PartitionSpec> = {}): PartitionSpec => ({
  leader,
  replicas: [1, 2, 3],
  ...more,
})
const healthy = { orders: [led(1), led(2)] }
const stuck: Look = { logEnd: 150, highWatermark: 100 }
const unread: Look = { logEnd: Number.NaN, highWatermark: Number.NaN }

/** A cluster whose probes and topology stay fresh while the test plays polls of the offsets. */
class Cluster {
  readonly store = new TestStore()
  topics: Readonly<Record<string, readonly PartitionSpec[]>> = healthy
  dead: readonly number[] = []
  slow: Liveness['slow']
  unanswered: Liveness['unanswered']

  constructor() {
    this.refresh().store.receives('configs', configs({ orders: 2, alerts: 2 }))
  }

  get topology(): Topology {
    return this.store.state.history.topology ?? topology()
  }

  get stalled(): readonly number[] | undefined {
    const { stalls } = this.store.state.judgement
    return stalls && [...stalls.rows]
  }

  get condition() {
    return this.store.state.conditions.find(({ condition }) => condition === 'writes_stalled')
  }

  refresh(): this {
    const state = (id: number) => (this.dead.includes(id) ? down() : up())
    this.store.receives('topology', topology({ topics: this.topics }))
    const { slow, unanswered } = this
    this.store.receives('liveness', { ...liveness({ 1: state(1), 2: state(2), 3: state(3) }), slow, unanswered })
    return this
  }

  /** Plays polls of a second each. `look` is what the leader of row 0 reports, undefined if it is healthy. */
  poll(look?: Look, times = 1): this {
    for (let i = 0; i < times; i++) {
      this.refresh()
      this.store.receives('offsets', offsetsWith(this.topology, this.store.now.mono, look ? { 0: look } : {}), 1_000)
    }
    return this
  }
}

describe('the first second in which a partition is stalled', () => {
  it.each<[string, (second: number) => Look | undefined, number | undefined]>([
    ['idle', () => undefined, undefined],
    [
      'busy, always with a gap',
      (s) => ({ logEnd: 100 * s + 50, highWatermark: 100 * s, then: 100 * s + 100 }),
      undefined,
    ],
    [
      'followers stay 4 s behind',
      (s) => ({ logEnd: 100 * s + 500, highWatermark: 100 * s, then: 100 * s + 100 }),
      undefined,
    ],
    ['a pause of 2 s', (s) => (s < 2 ? stuck : undefined), undefined],
    ['pauses of 2 s, again and again', (s) => (s % 3 < 2 ? stuck : undefined), undefined],
    ['the leader appends and nothing is committed', (s) => ({ logEnd: 150 + s, highWatermark: 100 }), 3],
    ['the producers have given up', () => stuck, 3],
    ['the high watermark crawls', (s) => ({ logEnd: 1_000 + 100 * s, highWatermark: s, then: s + 1 }), 10],
    [
      'a new leader withholds it for 2 s',
      (s) => (s < 2 ? { ...stuck, highWatermark: pendingHighWatermark } : undefined),
      undefined,
    ],
    ['a new leader keeps withholding it', () => ({ ...stuck, highWatermark: pendingHighWatermark }), 3],
    ['the log was truncated after 2 s', (s) => ({ logEnd: s < 2 ? 150 : 120, highWatermark: 100 }), 5],
  ])('%s', (_, lookAt, expected) => {
    const cluster = new Cluster().poll()
    const counts = Array.from({ length: 30 }, (_, second) => cluster.poll(lookAt(second)).stalled?.length)
    expect(counts).toEqual(counts.map((_, i) => (expected !== undefined && i + 1 >= expected ? 1 : 0)))
  })

  it('is the same while a topic is created during every poll', () => {
    const cluster = new Cluster().poll()
    const stalled = [1, 2, 3].map((count) => {
      const fact = offsetsWith(cluster.topology, cluster.store.now.mono, { [count - 1]: stuck })
      cluster.topics = { [`a${count}`]: [led(3)], ...cluster.topics }
      cluster.refresh().store.receives('offsets', fact, 1_000)
      return cluster.stalled
    })
    expect(stalled).toEqual([[], [], [3]])
  })

  it('is not brought forward by a late response', () => {
    const { store, topology: known } = new Cluster().poll()
    store.receives('offsets', offsetsWith(known, store.now.mono, { 0: stuck }), 4_000)
    expect(store.state.judgement.stalls?.rows.length).toBe(0)
  })
})

describe('a stall', () => {
  it('dates from the first sight of its records, and makes the partition unwritable', () => {
    const cluster = new Cluster().poll()
    const began = cluster.store.now.wall
    const { judgement, ledger } = cluster.poll(stuck, 8).store.state
    expect(judgement.stalls?.since).toEqual(Float64Array.of(began))
    expect(judgement.health?.unwritableSince).toEqual(Float64Array.of(began, Number.NaN))
    expect([ledger.partitionSeconds, [...ledger.unwritable.open.keys()]]).toEqual([
      { unwritable: 8, unavailable: 0 },
      ['orders'],
    ])
    expect(cluster.poll().store.state.judgement.health?.unwritableSince[0]).toBeNaN()
  })

  it('of __consumer_offsets stalls its groups', () => {
    const cluster = Object.assign(new Cluster(), { topics: { __consumer_offsets: [led(1)] } })
    const groups = () => judgeStalledGroups({ knownIds: ['billing'] }, cluster.store.state.judgement.health)
    cluster.poll()
    expect(groups()).toEqual([])
    cluster.poll(stuck, 3)
    expect(groups()).toMatchObject([{ id: 'billing', cause: 'unwritable' }])
  })

  it('has unreadable records', () => {
    const cluster = new Cluster()
    const ends = replicaEnds(cluster.topology, { 1: [150, 101] })
    stallOffsets(cluster.store, cluster.topology, [0]).receives('replicas', ends)
    expect(cluster.store.state.judgement.unreadable).toBe(50)
  })

  it.each<[string, Look | undefined, readonly number[]]>([
    ['ends when everything is committed', undefined, []],
    ['ends when the records of the last poll are committed', { logEnd: 900, highWatermark: 150 }, []],
    ['outlasts a little progress', { logEnd: 900, highWatermark: 101 }, [0]],
    ['outlasts a poll without a response', unread, [0]],
  ])('%s', (_, look, expected) => {
    expect(new Cluster().poll(stuck, 3).poll(look).stalled).toEqual(expected)
  })

  describe('after the high watermark has caught up, while Metadata still lists the full ISR', () => {
    const caughtUp = (second: number, third: number): Cluster => {
      const cluster = new Cluster().poll(stuck, 3)
      const ends = replicaEnds(cluster.topology, { 1: [150], 2: [second], 3: [third] })
      cluster.store.receives('replicas', ends)
      return cluster.poll()
    }

    it.each<[string, number, number, readonly number[]]>([
      ['ends if both followers have the records', 150, 150, []],
      ['ends if enough followers for min ISR have them', 150, 100, []],
      ['lasts if too few have them, because the ISR is then under min ISR', 100, 100, [0]],
    ])('%s', (_, second, third, expected) => {
      expect(caughtUp(second, third).stalled).toEqual(expected)
    })

    it('ends when Metadata shows the partition under min ISR', () => {
      const cluster = caughtUp(100, 100)
      cluster.topics = { orders: [led(1, { isr: [1] }), led(2)] }
      expect(cluster.poll().stalled).toEqual([])
      expect(cluster.store.state.judgement.replication?.underMinIsr).toBe(1)
    })

    it('ends when the followers have copied the records', () => {
      const cluster = caughtUp(100, 100)
      cluster.store.receives('replicas', replicaEnds(cluster.topology, { 1: [150], 2: [150], 3: [150] }))
      expect(cluster.poll().stalled).toEqual([])
    })
  })

  it.each<[string, Partial<Pick<Cluster, 'topics' | 'dead'>>, readonly number[]]>([
    ['follows its partition to another row', { topics: { alerts: [led(3)], ...healthy } }, [1]],
    ['outlasts a change of the ISR', { topics: { orders: [led(1, { isr: [1, 2] }), led(2)] } }, [0]],
    ['does not pass to a new leader', { topics: { orders: [led(2), led(2)] } }, []],
    ['ends with its topic', { topics: { alerts: [led(1)] } }, []],
    ['gives way to an unreachable leader', { dead: [1] }, []],
  ])('%s', (_, change, expected) => {
    expect(Object.assign(new Cluster().poll(stuck, 3), change).refresh().stalled).toEqual(expected)
  })

  it('keeps its identity, so that the health of all partitions is not judged again', () => {
    const cluster = new Cluster().poll(stuck, 3)
    const { health } = cluster.store.state.judgement
    expect(cluster.poll(stuck).store.state.judgement.health).toBe(health)
  })
})

it('a leader that appends nothing makes all of its partitions unwritable', () => {
  const { partitions: known, brokers } = new Cluster().store.state.history
  if (known === undefined) throw new Error('no partitions')
  const failures = { ...noWriteEvidence, notWriting: new Map([[2, 700]]) }
  const health = judgePartitions(
    { partitions: known.partitions, reachOf: reachOf(brokers), minIsr: known.minIsr, hasIsr: true, evidence: failures },
    { before: undefined, rowsBefore: undefined, wallMs: 1_000 },
  )
  expect([...health.unwritableSince]).toEqual([Number.NaN, 700])
})

describe('stalls are unknown', () => {
  it('before the first offsets, and when they are stale', () => {
    const cluster = new Cluster()
    expect(cluster.stalled).toBeUndefined()
    cluster.poll().store.pass(16_000)
    expect([cluster.refresh().stalled, cluster.condition?.holds]).toEqual([undefined, undefined])
  })

  it('while a leader that is up has not reported its offsets for 5 s', () => {
    const cluster = new Cluster().poll()
    expect(cluster.poll(unread, 4).stalled).toEqual([])
    expect([cluster.poll(unread).stalled, cluster.store.state.judgement.unreadLeaders]).toEqual([undefined, [1]])
    expect(cluster.poll().stalled).toEqual([])
  })

  it('after a start in the middle of a stall, until it is confirmed', () => {
    const cluster = new Cluster()
    expect([1, 2, 3].map(() => cluster.poll(stuck).stalled)).toEqual([undefined, undefined, [0]])
  })

  it('at once if a leader has never reported them, which does not blame that leader yet', () => {
    const cluster = new Cluster().poll(unread)
    expect([cluster.stalled, cluster.store.state.judgement.unreadLeaders]).toEqual([undefined, []])
  })

  it("if a leader lacks the exporter's listener", () => {
    const cluster = Object.assign(new Cluster(), { topics: { orders: [led(hiddenLeader)] } }).poll()
    expect([cluster.stalled, cluster.store.state.judgement.unreadLeaders]).toEqual([undefined, []])
  })
})

it('reads a suspected stall again at once, and changes the pace only for a confirmed one', () => {
  const cluster = new Cluster().poll(undefined, 70)
  const step = (look?: Look) => {
    const before = cluster.store.state.history
    return [[...triggered(before, cluster.poll(look).store.state.history)].sort(), cluster.store.store.mode]
  }
  expect([step(), step(stuck), step(stuck), step(stuck), step(stuck)]).toEqual([
    [[], 'calm'],
    [['offsets', 'replicas'], 'calm'],
    [['offsets', 'replicas'], 'calm'],
    [['offsets', 'replicas', 'topology'], 'alert'],
    [[], 'alert'],
  ])
})

describe('writes_stalled', () => {
  it.each([
    ['one stall that Kafka ends in time', [40], 0, false],
    ['one long stall', [48], 0, true],
    ['stalls that recur', [30, 30], 20, true],
    ['stalls far apart', [30, 30], 300, false],
  ])('%s', (_, stalls, pause, expected) => {
    const cluster = new Cluster()
    for (const seconds of stalls) cluster.poll(undefined, pause).poll(stuck, seconds)
    expect(cluster.condition).toMatchObject({ holds: true, isOverdue: expected })
    expect(cluster.poll().condition).toMatchObject({ holds: false, isOverdue: false })
  })

  it('does not add up the stalls of ordinary failovers', () => {
    const cluster = new Cluster()
    for (const id of [2, 3, 2, 3]) {
      cluster.dead = [id]
      expect(cluster.poll(stuck, 25).condition).toMatchObject({ holds: true, isOverdue: false })
      cluster.poll().dead = []
      cluster.poll(undefined, 20)
    }
  })

  it('leaves partitions under min ISR to their own condition', () => {
    const cluster = Object.assign(new Cluster(), { topics: { orders: [led(1, { isr: [1] })] } }).poll(stuck, 5)
    expect([cluster.stalled, cluster.condition?.holds]).toEqual([[0], false])
  })
})

describe('with a slow broker', () => {
  function slowOn(id: number, times: { probeMs?: number; offsetsMs?: number }): Cluster {
    const cluster = new Cluster().poll()
    cluster.slow = new Map([[textOf(id), times]])
    return cluster
  }

  /** Plays polls that still have the response which the leader of row 0 sent at `readAt`. */
  function withoutNewResponse(cluster: Cluster, readAt: number, polls: number): Cluster {
    for (let i = 0; i < polls; i++) {
      const fact = offsetsWith(cluster.refresh().topology, cluster.store.now.mono, { 0: unread })
      fact.observedAt[0] = readAt
      cluster.store.receives('offsets', fact, 1_000)
    }
    return cluster
  }

  it.each<[why: string, id: number, times: Parameters<typeof slowOn>[1], seconds: number, before: [] | undefined]>([
    [
      'four of its round trips later if it is the leader, and does not know until then',
      1,
      { probeMs: 2_000 },
      11,
      undefined,
    ],
    ['or a follower', 3, { probeMs: 2_000 }, 11, undefined],
    ['as soon as ever if only its offsets are slow', 3, { offsetsMs: 11_000 }, 3, []],
  ])('finds a stall %s', (_, id, times, seconds, before) => {
    const cluster = slowOn(id, times)
    expect(cluster.poll(stuck, seconds - 1).stalled).toEqual(before)
    expect(cluster.poll(stuck).stalled).toEqual([0])
  })

  it('keeps the verdict between two responses of a slow leader, but only for a limited time', () => {
    const cluster = slowOn(1, { probeMs: 2_000 })
    const readAt = cluster.store.now.mono
    expect(withoutNewResponse(cluster, readAt, 45).stalled).toEqual([])
    expect(withoutNewResponse(cluster, readAt, 10).stalled).toBeUndefined()
    expect(cluster.store.state.judgement.unreadLeaders).toEqual([1])
  })

  it.each([
    ['offsets', undefined],
    ['log_dirs', []],
  ] as const)('once a slow leader has left a request for %s unanswered, the stalls are %j', (subject, stalled) => {
    const cluster = slowOn(1, { offsetsMs: 8_000 })
    const readAt = cluster.store.now.mono
    cluster.unanswered = new Map([[textOf(1), [{ subject, since: readAt }]]])
    expect(withoutNewResponse(cluster, readAt, 35).stalled).toEqual([])
    expect(withoutNewResponse(cluster, readAt, 10).stalled).toEqual(stalled)
    cluster.unanswered = undefined
    expect(cluster.poll().stalled).toEqual([])
  })

  it('finds a stall across the gap between two responses', () => {
    const cluster = slowOn(1, { probeMs: 2_000 }).poll(stuck)
    expect(withoutNewResponse(cluster, cluster.store.now.mono, 15).poll(stuck).stalled).toEqual([0])
    expect(withoutNewResponse(cluster, cluster.store.now.mono, 15).stalled).toEqual([0])
  })

  it('does not keep the verdict longer for a prompt leader because another broker is slow', () => {
    const cluster = slowOn(2, { probeMs: 2_000 })
    expect(withoutNewResponse(cluster, cluster.store.now.mono, 5).stalled).toBeUndefined()
  })
})
