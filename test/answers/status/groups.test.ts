import { describe, expect, it } from 'vitest'
import { groupDetailOf, groupListOf, wordingOf as groupWording } from '../../../src/answers/status/groups.ts'
import {
  keptSamples,
  LagHistory,
  maxTrackedGroups,
  sampleIntervalMs,
  trendOf,
} from '../../../src/answers/status/lag-history.ts'
import { groupsBehind } from '../../../src/engine/questions/groups/consumer-lag.ts'
import { find } from '../../outputs/alerts/watched.ts'
import { withGroups, type GroupSpec } from '../../../testbed/scenes/consumer-groups.ts'
import { healthy, rightAfterTheKill } from '../../../testbed/scenes/scenes.ts'
import { startedAt, TestStore } from '../../../testbed/scenes/state.ts'
import { wordingOf } from '../../support/wording.ts'

const longAgo = startedAt.mono - 600_000
const old = { lag: 500, ageMs: 300_000 }
const unmoved = { ...old, unmovedMs: 240_000 }
const overdue = { lag: 500, ageMs: 9e6, unmovedMs: 600_000 }
const memberList = [{ clientId: 'billing-1', host: '/10.0.0.7', assignment: new Map([['orders', [1]]]) }]
const never = { advancedAt: undefined }

const cases: readonly (readonly [string, Omit<GroupSpec, 'id'>, string, number | undefined])[] = [
  ['no lag', { offsets: [{ lag: 0 }] }, 'ok: keeping up', 0],
  ['a young lag is normal', { offsets: [{ lag: 30 }, { lag: 12 }] }, 'ok: keeping up', 42],
  ['a transaction marker is never read', { offsets: [{ lag: 1, ageMs: Infinity }], ...never }, 'ok: keeping up', 1],
  ['assign() commits without members', { offsets: [{ lag: 3 }], members: 0 }, 'ok: keeping up', 3],
  ['an old lag', { offsets: [old] }, 'warning: behind', 500],
  [
    'a pause within the limit, and no known rhythm',
    { offsets: [unmoved], advancedAt: longAgo },
    'warning: behind',
    500,
  ],
  ['members without progress', { offsets: [overdue], advancedAt: longAgo }, 'warning: not committing', 500],
  [
    'the consumers have left',
    { offsets: [overdue], advancedAt: startedAt.mono - 3_600_000, members: 0 },
    'warning: consumers gone',
    500,
  ],
  ['a record blocks one partition', { offsets: [{ lag: 0 }, unmoved], memberList }, 'warning: stuck', 500],
  [
    'a backlog is read one partition at a time',
    { offsets: [unmoved, { ...old, ageMs: 200_000 }] },
    'warning: behind',
    1_000,
  ],
  [
    'the other partitions stopped with it',
    { offsets: [{ lag: 0 }, { ...old, unmovedMs: 70_000 }], advancedAt: startedAt.mono - 35_000 },
    'warning: behind',
    500,
  ],
  [
    'an endless rebalance',
    { offsets: [old], advancedAt: longAgo, rebalances: { since: longAgo, lastAt: startedAt.mono } },
    'warning: rebalancing',
    500,
  ],
  [
    'a rebalance that has just begun',
    { offsets: [overdue], advancedAt: longAgo, rebalances: { since: startedAt.mono, lastAt: startedAt.mono } },
    'warning: not committing',
    500,
  ],
  ['a leftover group is no alarm', { offsets: [{ ...old, lost: 7 }], ...never, members: 0 }, 'idle: no consumers', 500],
  ['retention overtook the group', { offsets: [{ ...old, lost: 7 }] }, 'critical: records skipped', 500],
  ['a negative lag cancels no other lag', { offsets: [{ lag: -9 }, { lag: 9 }] }, 'warning: beyond the log end', 9],
  ['one unknown partition', { offsets: [{ lag: 0 }, { lag: Number.NaN }] }, 'unknown: unknown', 0],
  ['a lag of unknown age', { offsets: [{ lag: 5, ageMs: Number.NaN }] }, 'unknown: unknown', 5],
  ['no commit is neither 0 nor the whole log', { offsets: [{ lag: 'none' }] }, 'unknown: unknown', undefined],
  ['one partition without a commit', { offsets: [{ lag: 0 }, { lag: 'none' }] }, 'unknown: unknown', 0],
  ['a rebalance', { offsets: [{ lag: 0 }], state: 'PreparingRebalance' }, 'unknown: unknown', 0],
  [
    'an abandoned topic does not count',
    { offsets: [{ ...old, topic: 'former' }, { lag: 2 }], assignment: new Map([['orders', [0]]]) },
    'ok: keeping up',
    2,
  ],
]

function statusOf(spec: Omit<GroupSpec, 'id'>, store = healthy()) {
  const verdict = groupListOf(withGroups(store, [{ id: 'g', ...spec }]).state).groups?.[0]
  if (verdict === undefined) return undefined
  const { label, text, advice } = groupWording(verdict)
  return { ...verdict, label, text: `${text} ${advice}`.trim() }
}

describe('the state of a group', () => {
  it.each(cases)('%s', (_, spec, state, records) => {
    const status = statusOf(spec)
    expect([`${status?.level}: ${status?.label}`, status?.lag.records]).toEqual([state, records])
  })

  it('wording', async () => {
    const texts = cases.flatMap(([why, spec]) => {
      const text = statusOf(spec)?.text
      return text === '' ? [] : [[why, text] as const]
    })
    await expect(wordingOf(texts)).toMatchFileSnapshot('__snapshots__/groups.txt')
  })

  it('has no lag from a broker that has died since the poll', () => {
    expect(statusOf({ offsets: [{ lag: 0, leader: 3 }] }, rightAfterTheKill())?.lag.records).toBeUndefined()
    expect(statusOf({ offsets: [{ lag: 0 }], coordinator: 3 }, rightAfterTheKill())?.lag.records).toBeUndefined()
  })

  it('gets no advice to add consumers before its oldest partition has been seen to advance', () => {
    const observedSince = healthy().now.mono - 45_000
    expect(statusOf({ offsets: [{ lag: 0 }, { ...old, unmovedMs: 20_000 }], observedSince, ...never })?.text).toContain(
      'stuck on a record',
    )
  })

  it('is waiting for Kafka while a partition that it consumes is offline', () => {
    const store = new TestStore()
    const orders = [
      { leader: 1, replicas: [1], isr: [1] },
      { leader: -1, replicas: [3], isr: [3] },
    ]
    find(store, { dead: [3], topics: { orders } })
    const offsets = [{ lag: 0 }, { lag: Number.NaN }]
    expect(statusOf({ offsets }, store)).toMatchObject({
      level: 'critical',
      label: 'waiting for Kafka',
      text: expect.stringMatching(/^orders-1 is offline/) as string,
    })
    expect(statusOf({ offsets: [unmoved, { lag: Number.NaN }] }, store)?.text).toContain('orders-0 has been at offset')
    expect(statusOf({ offsets: [{ lag: 0 }] }, store)?.label).toBe('keeping up')
    expect(statusOf({ offsets, members: 0, advancedAt: longAgo }, store)?.label).not.toBe('waiting for Kafka')
  })

  it('names a transaction that is open at its offset', () => {
    const at = (start: number) => {
      const open = { topic: 'orders', partition: 0, start, since: longAgo }
      return statusOf(
        { offsets: [overdue], advancedAt: longAgo },
        healthy().receives('transactions', { blocked: [open] } as never),
      )?.label
    }
    expect([at(9_999_500), at(9_999_900)]).toEqual(['open transaction', 'not committing'])
  })

  it('is stalled while a dead broker blocks its commits', () => {
    expect(statusOf({ offsets: [{ lag: 0 }] }, rightAfterTheKill())).toMatchObject({
      level: 'critical',
      label: 'stalled',
    })
  })
})

describe('the list of groups', () => {
  it('has the worst first, and groups that no coordinator reports', () => {
    const specs = [
      { id: 'a', offsets: [{ lag: 0 }] },
      { id: 'b', offsets: [old] },
      { id: 'c', offsets: [{ ...old, ageMs: 900_000 }] },
    ]
    const { groups } = groupListOf(withGroups(healthy(), specs, { knownIds: ['a', 'b', 'c', 'd'] }).state)
    expect(groups?.map(({ id }) => id)).toEqual(['c', 'b', 'd', 'a'])
  })

  it('is unknown, not empty, once the data is stale', () => {
    const list = groupListOf(withGroups(healthy(), []).tick(60_000).state)
    expect([list.groups, list.gaps.length]).toEqual([undefined, 1])
  })

  it('lists the unknown and the most lagging partitions of one group', () => {
    const offsets = [...Array.from({ length: 80 }, (_, lag) => ({ lag })), { lag: Number.NaN }]
    const detail = groupDetailOf(withGroups(healthy(), [{ id: 'g', offsets }]).state, 'g')
    expect(detail?.partitions.items.slice(0, 3).map(({ partition }) => partition)).toEqual([80, 79, 78])
    expect([detail?.partitions.items.length, detail?.partitions.total]).toEqual([50, 81])
    expect(detail?.topics).toMatchObject([{ partitions: 81, lag: { records: 3_160, isPartial: true } }])
  })
})

describe('lagging groups', () => {
  const aged = (hours: number, topic = 'orders') => ({ topic, lag: 8, ageMs: hours * 3_600_000, leader: 3 })
  const behind = (specs: readonly GroupSpec[], store = healthy()) =>
    groupsBehind(withGroups(store, specs).state)?.map(
      ({ verdict, topic }) => `${verdict.id} ${topic.topic} ${topic.ageMs / 3_600_000}`,
    )

  it('are sorted by lag, each with its worst topic, and unused groups and abandoned topics come last', () => {
    expect(
      behind([
        { id: 'old', members: 0, ...never, offsets: [aged(90)] },
        { id: 'billing', offsets: [aged(2), aged(1, 'returns')] },
        { id: 'moved', assignment: new Map([['returns', [0]]]), offsets: [aged(9), aged(3, 'returns')] },
        { id: 'quick', offsets: [aged(0.01)] },
      ]),
    ).toEqual(['moved returns 3', 'billing orders 2', 'old orders 90', 'moved orders 9'])
  })

  it('are omitted while their broker is down', () => {
    expect(behind([{ id: 'billing', offsets: [aged(2)] }], rightAfterTheKill())).toEqual([])
  })
})

describe('the history of lag', () => {
  function recorded(lags: readonly (number | undefined)[]): readonly number[] {
    const [store, history] = [healthy(), new LagHistory()]
    for (const lag of lags) {
      store.pass(sampleIntervalMs)
      if (lag !== undefined) history.take(withGroups(store, [{ id: 'g', offsets: [{ lag }, { lag: 0 }] }]).state)
    }
    return history.of('g', store.now.mono)
  }

  it('leaves a gap for a missed poll and for a partial sum', () => {
    expect(recorded([1, undefined, 3, Number.NaN, 5]).slice(-6)).toEqual([NaN, 1, NaN, 3, NaN, 5])
  })

  it('never shows an old sample as a new one', () => {
    const full = Array.from({ length: keptSamples + 5 }, (_, i) => i)
    expect(recorded(full)).toEqual(full.slice(5))
    expect(recorded([...full, undefined, 7, undefined]).slice(-4)).toEqual([full.at(-1), NaN, 7, NaN])
  })

  it('keeps the groups with the highest lag if there are too many', () => {
    const specs = Array.from({ length: maxTrackedGroups + 1 }, (_, lag) => ({ id: `g${lag}`, offsets: [{ lag }] }))
    const [{ state }, history] = [withGroups(healthy(), specs), new LagHistory()]
    history.take(state)
    expect(['g0', 'g1'].map((id) => history.of(id, state.at.mono).at(-1))).toEqual([NaN, 1])
  })

  it.each([
    ['a steady rise', [0, 10, 20, 30, 40, 50], 'growing'],
    ['a steady fall', [50, 40, 30, 20, 10, 0], 'shrinking'],
    ['the sawtooth of periodic commits', [10, 90, 50, 20, 95, 100], 'varying'],
    ['a rise that a repair has just ended', [0, 0, 0, 90, 180, 270, 300, 200], 'varying'],
    ['a fall that has just reversed', [900, 800, 500, 200, 100, 850], 'varying'],
    ['no change', [7, 7, 7, 7, 7, 7], 'steady'],
    ['too few samples', [50, 40, 30], undefined],
    ['an unknown current lag', [60, 50, 40, 30, 20, 10, NaN], undefined],
  ])('trend: %s', (_, samples, direction) => {
    expect(trendOf(samples)?.direction).toBe(direction)
  })

  it.each([
    ['that began within the last five minutes', [0, 0, 0, 0, 0, 20, 80, 140, 200, 260], 120],
    ['whose current value is later than a sample would be', [0, 60, 120, 180, 240, 330], 120],
    ['that has slowed down', [0, 300, 600, 900, 1_200, 1_500, 1_530, 1_560, 1_590, 1_620], 60],
  ])('has the present rate of a rise %s', (_, samples, perMinute) => {
    expect(trendOf(samples)).toEqual({ direction: 'growing', perMinute })
  })
})
