import { describe, expect, it } from 'vitest'
import type { DiskProblem } from '../../../../src/engine/subjects/brokers/disk-problem.ts'
import type { LogDir } from '../../../../src/model/facts/disks.ts'
import type { LogEvent } from '../../../../src/model/facts/log-event.ts'
import type { BrokerVerdicts } from '../../../../src/engine/subjects/brokers/brokers.ts'
import { judgeDisks, nextDisks, noDisks } from '../../../../src/engine/subjects/brokers/disks.ts'
import { knownBrokersOf } from '../../../support/clusters.ts'
import { logEvent, logsOf } from '../../../../testbed/scenes/logs.ts'
import { viewOf } from '../../../support/views.ts'
import { running } from '../../../support/restarts.ts'

const [mib, gib, tib] = [1024 ** 2, 1024 ** 3, 1024 ** 4]
const minute = 60_000
const up: BrokerVerdicts = new Map([[2, { state: 'up' }]])
const down: BrokerVerdicts = new Map([[2, { state: 'down', reason: 'refused' }]])

/** The free bytes at one poll. `off`: Kafka has taken the directory offline. undefined: Kafka before 3.3. */
type Poll = number | 'off' | undefined

function after(
  polls: readonly Poll[],
  {
    total = tib,
    firstTotal = 0,
    gap = minute,
    brokers = up,
    events = [] as readonly LogEvent[],
    others = [] as readonly LogDir[],
  },
): readonly DiskProblem[] {
  const knownBrokers = new Map([[2, { address: undefined, lastListedAt: 0 }]])
  let history = noDisks
  let mono = 0
  for (const free of polls) {
    mono += gap
    const isOnline = free !== 'off'
    const known = isOnline && free !== undefined
    const directory: LogDir = {
      path: '/data',
      isOnline,
      sizeBytes: isOnline ? gib : undefined,
      totalBytes: known ? (mono === gap && firstTotal > 0 ? firstTotal : total) : undefined,
      usableBytes: known ? free : undefined,
    }
    const disks = { value: { brokers: new Map([[2, [directory, ...others]]]) }, at: { mono, wall: 1e12 + mono } }
    history = nextDisks(history, viewOf({ knownBrokers, disks }))
  }
  const now = { mono: mono + 10_000, wall: 1e12 + mono + 10_000 }
  const { lives } = running().receives('logs', logsOf({ newest: events })).state.history
  return judgeDisks(history, brokers, now, lives)
}

const steady = (free: number, polls = 600): readonly Poll[] => Array.from({ length: polls }, () => free)
const falling = (from: number, by: number, polls: number): readonly Poll[] =>
  Array.from({ length: polls }, (_, i) => from - i * by)
/** Kafka deletes old segments every five minutes. */
const sawtooth = (minFree: number, by: number): readonly Poll[] =>
  Array.from({ length: 600 }, (_, i) => minFree + (4 - (i % 5)) * by)

describe('a running broker', () => {
  it.each([
    ['has been 99 % full for 10 hours, with terabytes free', steady(3 * tib), 300 * tib, undefined],
    ['has been 99 % full, with 10 GiB free', steady(10 * gib), 1000 * gib, undefined],
    ['has a tiny test volume with free space', steady(40 * mib), 60 * mib, undefined],
    ['uses size-based retention and stays at the same level', sawtooth(20 * gib, 2 * gib), tib, undefined],
    [
      'uses size-based retention, with space for only a few more segments',
      sawtooth(5 * gib, gib),
      200 * gib,
      undefined,
    ],
    ['gets 5 GiB a minute, with room for two hours', falling(700 * gib, 5 * gib, 21), 1000 * gib, undefined],
    ['gets 5 GiB a minute, with room for half an hour', falling(400 * gib, 5 * gib, 51), 1000 * gib, 'filling'],
    ['gets 5 GiB a minute since the exporter started', falling(60 * gib, 5 * gib, 7), 1000 * gib, 'filling'],
    [
      'received a burst, and nothing for some minutes since',
      [...falling(60 * gib, 5 * gib, 8), ...steady(25 * gib, 3)],
      tib,
      undefined,
    ],
    ['has a tiny volume at 96 %', steady(2.4 * mib, 1), 60 * mib, 'filling'],
    ['has less than a segment free', steady(0.8 * gib), 500 * gib, 'filling'],
    ['has nothing free', [gib, 0], 500 * gib, 'filling'],
    ['has next to nothing free', steady(20 * mib), 500 * gib, 'filling'],
    ['lost a directory that had room', [300 * gib, 300 * gib, 'off', 'off'], 500 * gib, 'failed'],
    ['lost a directory that was nearly full', [300 * mib, 300 * mib, 'off'], 500 * gib, 'full'],
    ['lost a directory that had room for half a minute', [10 * gib, 3 * gib, 'off'], 500 * gib, 'full'],
    ['does not report free bytes (Kafka before 3.3)', [undefined, undefined], 500 * gib, undefined],
    ['does not report free bytes, and lost a directory', [undefined, 'off'], 500 * gib, 'failed'],
  ] as const)('%s', (_, polls, total, state) => {
    expect(after(polls, { total })[0]?.state).toBe(state)
  })

  it('predicts when the volume will be full, at the rate of the last minute', () => {
    const [found] = after(falling(400 * gib, 5 * gib, 51), { total: 1000 * gib })
    expect(found).toMatchObject({ broker: 2, path: '/data', usableBytes: 150 * gib, totalBytes: 1000 * gib })
    expect(found?.forecast?.fullInMs).toBeCloseTo(30 * minute)
  })

  it('lost a directory whose disk is full according to its log', () => {
    const reason = 'java.io.IOException: No space left on device'
    const fields = { name: '/data/recovery-point-offset-checkpoint', reason }
    const events = [
      logEvent('kafka_leader_starts', { at: 1, fields: { self: 2 } }),
      logEvent('kafka_logdir_error', { at: 2, class: 'disk', fields }),
    ]
    expect(after([undefined, 'off'], { events })[0]?.state).toBe('full')
    // Stopping the broker does not free any space.
    const stopped = [...events, logEvent('kafka_signal', { at: 3, class: 'lifecycle' })]
    expect(after([undefined, 'off'], { events: stopped, brokers: down })[0]?.state).toBe('full')
    const ofOther = events.map((event) => ({ ...event, fields: { ...event.fields, name: '/data2' } }))
    expect(after([undefined, 'off'], { events: ofOther })[0]?.state).toBe('failed')
  })
})

describe('a broker that is down', () => {
  it.each([
    ['had room', steady(300 * gib), minute, undefined],
    ['had nothing left', [gib, 0], minute, 'full'],
    ['had room for 20 s at the last poll', [60 * gib, 50 * gib, 20 * gib], 3_000, 'full'],
    ['had lost its disk before', [300 * gib, 'off'], minute, 'failed'],
  ] as const)('%s', (_, polls, gap, state) => {
    const [found] = after(polls, { gap, total: 500 * gib, brokers: down })
    expect(found?.state).toBe(state)
    expect(found?.brokerExitAt).toBe(found && 1e12 + polls.length * gap)
  })

  it('was nearly full for hours: this is reported, but not as the exit cause', () => {
    const [found] = after(steady(0.8 * gib), { total: 500 * gib, brokers: down })
    expect([found?.state, found?.usableBytes, found?.brokerExitAt]).toEqual(['filling', 0.8 * gib, undefined])
  })

  it('has no exit cause if only one of two directories is full', () => {
    const other = { path: '/data2', isOnline: true, sizeBytes: 1, totalBytes: tib, usableBytes: tib / 2 }
    const found = after([gib, 0], { brokers: down, others: [other] })
    expect(found).toMatchObject([{ path: '/data', state: 'full' }])
    expect(found[0]?.brokerExitAt).toBeUndefined()
  })
})

it('forgets brokers that are no longer expected, and stale reports of running brokers', () => {
  const disks = {
    value: { brokers: new Map([[2, [{ path: '/d', isOnline: false, sizeBytes: 0, totalBytes: 1, usableBytes: 0 }]]]) },
    at: { mono: 0, wall: 0 },
  }
  const history = nextDisks(noDisks, viewOf({ knownBrokers: knownBrokersOf([]), disks }))
  expect(judgeDisks(history, up, { mono: 1_000, wall: 0 })).toHaveLength(1)
  expect(judgeDisks(history, up, { mono: 200_000, wall: 0 })).toEqual([])
  expect(judgeDisks(history, new Map(), { mono: 1_000, wall: 0 })).toEqual([])
  const next = { value: { brokers: new Map() }, at: { mono: 60_000, wall: 0 } }
  expect(nextDisks(history, viewOf({ knownBrokers: new Map(), disks: next })).brokers.size).toBe(0)
})

it('does not mistake a move to a smaller volume for growing disk usage', () => {
  const polls = [500 * gib, ...falling(10 * gib, mib, 6)]
  expect(after(polls, { total: 10 * gib, firstTotal: tib })).toEqual([])
})
