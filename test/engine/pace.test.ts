import { describe, expect, it } from 'vitest'
import { intLists } from '../../src/model/helpers/int-lists.ts'
import { firstHistory, type History } from '../../src/engine/history.ts'
import { bulkPaceMode, paceMode, triggered } from '../../src/engine/pace.ts'
import { topologyOf } from '../support/views.ts'

const begin = 1_000_000

function changed(at: Partial<History['changedAt']>): History {
  const history = firstHistory({ mono: begin, wall: 0 })
  return { ...history, changedAt: { ...history.changedAt, ...at } }
}

describe('paceMode', () => {
  const long = begin + 3_600_000
  it.each<[why: string, History, alertedAt: number, now: number, 'calm' | 'alert']>([
    ['just started: nothing is known yet', changed({}), begin, begin, 'alert'],
    ['a minute after the start', changed({}), begin, begin + 60_000, 'calm'],
    ['59.999 s after a change', changed({ topology: long }), begin, long + 59_999, 'alert'],
    ['60 s after the last change', changed({ topology: long }), begin, long + 60_000, 'calm'],
    ['a broker went down', changed({ liveness: long }), begin, long + 1, 'alert'],
    ['another broker is expected', changed({ knownBrokers: long }), begin, long + 1, 'alert'],
    ['a quorum changed', changed({ quorum: long }), begin, long + 1, 'alert'],
    ['a socket was closed', changed({}), long, long + 59_999, 'alert'],
    ['a socket was closed a minute ago', changed({}), long, long + 60_000, 'calm'],
    ['the newest of several counts', changed({ liveness: long - 70_000, topology: long }), begin, long + 1, 'alert'],
    [
      'degraded for days, and nothing changes',
      changed({ liveness: begin + 10 }),
      begin,
      begin + 3 * 86_400_000,
      'calm',
    ],
  ])('%s', (_, history, alertedAt, now, expected) => {
    expect(paceMode(history, alertedAt, now)).toBe(expected)
  })
})

describe('bulkPaceMode', () => {
  const at = begin + 3_600_000
  const elected = changed({ topology: at })
  const { layout } = topologyOf({ orders: [{ leader: 1, replicas: [1, 2] }] }).partitions
  const withStalls = (stalls: Partial<History['stalls']>): History => ({
    ...elected,
    stalls: { ...elected.stalls, ...stalls },
  })
  const stalled = withStalls({ stalls: { layout, rows: Int32Array.of(0), since: Float64Array.of(0) }, changedAt: at })
  const unread = withStalls({ unread: [{ row: 0, leader: 1, since: at }] })
  const all = ['offsets', 'replicas', 'groups'] as const
  it.each<[why: string, History, now: number, atAlertPace: readonly string[]]>([
    ['the first minute: no scraper is regular yet', changed({}), begin + 59_999, all],
    ['leaders have just moved', elected, at + 4_999, all],
    ['the change has settled', elected, at + 5_000, []],
    ['writes are stalled', stalled, at + 59_999, ['offsets', 'replicas']],
    ['a stall that lasts gets no extra load', stalled, at + 60_000, []],
    ['a stall has just ended', withStalls({ changedAt: at + 20_000 }), at + 21_000, ['offsets', 'replicas']],
    ['a leader has not reported its offsets', unread, at + 30_000, ['offsets', 'replicas']],
  ])('%s', (_, history, now, expected) => {
    expect(all.filter((name) => bulkPaceMode(name, history, begin, now) === 'alert')).toEqual(expected)
  })
})

it('reads groups and replicas when a broker is back, but not when it goes down', () => {
  const up: History = { ...changed({ liveness: 1 }), brokers: new Map([[1, { state: 'up' }]]) }
  const down: History = { ...changed({ liveness: 2 }), brokers: new Map([[1, { state: 'down', reason: 'refused' }]]) }
  const onFailure = triggered(up, down)
  expect([...triggered(down, up)].filter((name) => !onFailure.has(name))).toEqual(['groups', 'replicas'])
})

describe('triggered', () => {
  it.each<[why: string, Partial<History['changedAt']>, string[]]>([
    ['nothing changed', {}, []],
    [
      'a broker went down: leaders are about to move',
      { liveness: begin + 1 },
      [
        'canary',
        'certificates',
        'configs',
        'coordinators',
        'offsets',
        'quorum',
        'reassignments',
        'sessions',
        'topology',
        'znodes',
        'zookeeper',
      ],
    ],
    [
      'leaders moved: offsets come from other brokers, and the ELR may have changed',
      { topology: begin + 1 },
      ['canary', 'configs', 'coordinators', 'elr', 'groups', 'offsets', 'reassignments', 'replicas'],
    ],
    [
      'leaders moved after a calm time: perhaps a disk failed',
      { topology: begin + 60_000 },
      ['canary', 'configs', 'coordinators', 'disks', 'elr', 'groups', 'offsets', 'reassignments', 'replicas'],
    ],
    [
      'a quorum changed: session timeouts restart, and Kafka may elect leaders',
      { quorum: begin + 1 },
      ['certificates', 'configs', 'reassignments', 'sessions', 'topology', 'znodes'],
    ],
    ['a new broker is expected and has to be probed', { knownBrokers: begin + 1 }, ['certificates', 'liveness']],
    [
      'all kinds of change together',
      { liveness: 1, topology: 1, knownBrokers: 1, quorum: 1 },
      [
        'canary',
        'certificates',
        ...['configs', 'coordinators', 'elr', 'groups', 'liveness', 'offsets', 'quorum', 'reassignments', 'replicas'],
        ...['sessions', 'topology', 'znodes', 'zookeeper'],
      ],
    ],
  ])('%s', (_, at, expected) => {
    expect([...triggered(changed({}), changed(at))].sort()).toEqual(expected)
  })
})

it.each<[why: string, before: number[], after: number[], expected: boolean]>([
  ['are new on a listed broker', [], [1], true],
  ['were known', [1], [1], false],
  ['belong to a broker that has left', [], [2], false],
])('offline replicas that %s: decides whether they trigger a poll of the disks', (_, before, after, expected) => {
  const brokers = [{ id: 1, host: 'a', port: 1, rack: undefined }]
  const topology = topologyOf({ orders: [{ leader: -1, replicas: [1, 2] }] }, { brokers })
  const withOffline = (ids: number[]): History => ({
    ...changed({}),
    topology: { ...topology, partitions: { ...topology.partitions, offline: intLists([ids]) } },
  })
  expect(triggered(withOffline(before), withOffline(after)).has('disks')).toBe(expected)
})
