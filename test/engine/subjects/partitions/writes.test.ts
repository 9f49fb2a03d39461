/** Whether a partition takes writes, as every output reads it, in stories of followers that do not answer the exporter. */
import { describe, expect, it } from 'vitest'
import { statusOf } from '../../../../src/answers/status/status.ts'
import { writeStates } from '../../../../src/engine/subjects/partitions/health.ts'
import { configs, down, liveness, topology, up } from '../../../../testbed/scenes/facts.ts'
import { offsetsWith } from '../../../support/stalls.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'

const all = [1, 2, 3]

/** One second. Broker 1 leads. By default Kafka lists the members of the ISR, and all brokers answer. */
interface Second {
  readonly isr: readonly number[]
  readonly listed?: readonly number[]
  readonly silent?: readonly number[]
  readonly isStalled?: boolean
  /** `orders` commits a new record. */
  readonly commits?: boolean
}

function played(seconds: readonly Second[], { kraft = false, hasOffsets = true, controllerId = 1 } = {}): TestStore {
  const store = new TestStore().receives('configs', configs({ orders: 1, __transaction_state: 1 }))
  let end = 101
  for (const { isr, listed = isr, silent = [], isStalled = false, commits = false } of [{ isr: all }, ...seconds]) {
    const probe = (id: number) => (silent.includes(id) ? down() : up({ kraft, brokerIds: listed, controllerId }))
    const partitions = [{ leader: 1, replicas: all, isr }]
    store
      .pass(750)
      .receives('liveness', liveness({ 1: probe(1), 2: probe(2), 3: probe(3) }))
      .pass(250)
      .receives(
        'topology',
        topology({ brokers: listed, topics: { __transaction_state: partitions, orders: partitions } }),
      )
    if (commits) end += 100
    const looks = { 1: { logEnd: isStalled ? end + 50 : end, highWatermark: end } }
    if (hasOffsets)
      store.receives('offsets', offsetsWith(store.state.history.topology ?? topology(), store.now.mono, looks))
  }
  return store
}

const times = (count: number, second: Second): readonly Second[] => Array.from({ length: count }, () => second)
const crashed: Second = { isr: all, silent: [3] }
const dropped: Second = { isr: [1, 2], silent: [3] }
const stalled: Second = { ...crashed, isStalled: true }
const committing: Second = { ...crashed, commits: true }

describe('writes with acks=all, if a follower that does not answer', () => {
  // prettier-ignore
  it.each<[why: string, story: readonly Second[], writes: keyof typeof writeStates, blocking: number[], options?: object]>([
    ['stays in the ISR', [crashed, crashed], 'waiting', [3]],
    ['has left the ISR', [crashed, dropped], 'ok', []],
    ['was added to the ISR again, so it fetches', [crashed, dropped, ...times(20, crashed)], 'ok', []],
    ['was added again without losing its registration', [crashed, { ...dropped, listed: all }, crashed], 'ok', []],
    ['returns together with another one', [{ isr: [1], silent: [2, 3] }, { isr: all, silent: [2, 3] }], 'ok', []],
    ['may have joined just before it went down', [{ isr: [1, 2], listed: all }, crashed], 'waiting', [3]],
    ['fetches, but a second one does not', [dropped, crashed, { isr: all, silent: [2, 3] }], 'waiting', [2]],
    ['fetched, and then a partition stalls', [dropped, crashed, ...times(5, stalled)], 'waiting', [3]],
    ['fetched some time ago, and a stall could not be seen', [dropped, ...times(4, crashed)], 'waiting', [3], { hasOffsets: false }],
    ['fetched some time ago, and no controller could drop it', [dropped, ...times(40, crashed)], 'waiting', [3], { controllerId: -1 }],
    ['has answered in between, and fails again', [dropped, crashed, { isr: all }, crashed], 'waiting', [3]],
    ['has ended a stall in KRaft mode', [...times(5, stalled), crashed], 'ok', [], { kraft: true }],
    ['seems to have ended a stall with ZooKeeper, where the ISR may have shrunk', [...times(5, stalled), crashed], 'waiting', [3]],
    ['stays in an ISR that keeps committing', times(12, committing), 'ok', []],
    ['stays in an ISR that commits now and then', [crashed, crashed, committing, ...times(20, crashed), committing, ...times(20, crashed)], 'ok', []],
    ['stays in an ISR that commits, without a controller', times(40, committing), 'ok', [], { controllerId: -1 }],
    ['stays in an ISR that commits again after a stall', [...times(5, stalled), ...times(12, committing)], 'ok', []],
    ['took part in commits a minute ago', [...times(12, committing), ...times(61, crashed)], 'unknown', []],
    ['was added to the ISR again a minute ago', [crashed, dropped, ...times(62, crashed)], 'unknown', []],
    ['was added to the ISR again, which keeps committing', [crashed, dropped, ...times(70, committing)], 'ok', []],
    ['takes part in a commit after idle minutes', [...times(12, committing), ...times(70, crashed), committing], 'ok', []],
    ['stalls a partition after idle minutes', [...times(12, committing), ...times(70, crashed), ...times(5, stalled)], 'waiting', [3]],
    ['stays in an idle ISR', times(40, crashed), 'waiting', [3]],
    ['took part in commits only at first', [...times(3, committing), ...times(20, crashed)], 'waiting', [3]],
    ['took part in commits, and then a partition stalls', [...times(12, committing), ...times(5, stalled)], 'waiting', [3]],
    ['took part in commits some time ago, and no controller could drop it', [...times(12, committing), ...times(16, crashed)], 'waiting', [3], { controllerId: -1 }],
    ['may have left the ISR that commits, which Metadata shows late', [...times(30, stalled), ...times(8, committing)], 'waiting', [3]],
    ['may have left the ISR that commits, and no controller reports it', [...times(30, stalled), ...times(40, committing)], 'waiting', [3], { controllerId: -1 }],
    ['is in the ISR that commits, but no longer registered', times(20, { ...committing, listed: [1, 2] }), 'waiting', [3]],
  ])('%s', (_, story, writes, blocking, options) => {
    const { health } = played(story, options).state.judgement
    expect([...(health?.writes ?? [])]).toEqual([writeStates[writes], writeStates[writes]])
    expect(health?.blockingFollowers).toEqual(blocking)
    expect(health?.unreachableIsr).toBe(writes === 'unknown' ? undefined : 2 * blocking.length)
  })
})

it('does not say "Serving" once the commits of a follower that does not answer are a minute old', () => {
  const summaryAfter = (idleSeconds: number): string =>
    statusOf(played([...times(20, committing), ...times(idleSeconds, crashed)]).state, { version: '', changes: [] })
      .summary
  expect(summaryAfter(50)).toMatch(/^Serving, but broker 3 does not answer/)
  expect(summaryAfter(61)).toBe(
    'Not known whether writes with acks=all succeed: broker 3 does not answer, and no recent write shows that it still replicates.',
  )
})

it.each([false, true])('a broker that is in the ISR before it answers is no outage (KRaft: %s)', (kraft) => {
  const { state } = played([{ isr: [1, 2] }, ...times(10, dropped), crashed, crashed], { kraft })
  expect(
    statusOf(state, { version: '', changes: [] }).findings.filter(({ severity }) => severity === 'critical'),
  ).toEqual([])
  expect(state.conditions.find(({ condition }) => condition === 'unreachable_isr')?.holds).toBe(false)
  expect(state.failovers.records.map(({ cost }) => cost.unwritableMs)).toEqual([0])
})
