import { describe, expect, it } from 'vitest'
import { LogTriggers } from '../../../../src/collect/logs/parse/triggers.ts'
import { logEvent } from '../../../../testbed/scenes/logs.ts'

const wall = Date.UTC(2026, 10, 27, 12)
const second = 1_000

/** For each event, logged at the given second, whether it triggers a source. */
function triggersFor(
  ...events: readonly (readonly [atSecond: number, event: string, more?: Parameters<typeof logEvent>[1]])[]
) {
  const triggers = new LogTriggers()
  return events.map(([at, event, more]) => {
    const now = { mono: at * second, wall: wall + at * second }
    return triggers.triggeredBy(logEvent(event, { at: now.wall, ...more }), now).length > 0
  })
}

describe('which sources are triggered', () => {
  it.each([
    ['failover', ['liveness', 'topology', 'zookeeper', 'quorum']],
    ['session', ['sessions', 'znodes', 'topology']],
    ['quorum', ['zookeeper', 'quorum', 'sessions', 'topology']],
    ['controller', ['liveness', 'topology', 'znodes', 'quorum']],
    ['fatal', ['liveness', 'topology', 'zookeeper', 'quorum']],
    ['replication', []],
    ['disk', []],
    ['lifecycle', []],
  ] as const)('by %s', (of, names) => {
    const event = logEvent('e', { class: of, at: wall })
    expect(new LogTriggers().triggeredBy(event, { mono: 0, wall })).toEqual(names)
  })
})

describe('a line triggers', () => {
  it('if it is serious', () => {
    const severities = ['critical', 'major', 'minor', 'info', 'noise'] as const
    expect(severities.flatMap((severity) => triggersFor([0, 'e', { severity }]))).toEqual([
      true,
      true,
      false,
      false,
      false,
    ])
  })

  it('if its timestamp is recent', () => {
    const times = [wall - 9 * second, wall + 9 * second, wall - 11 * second, wall + 11 * second, undefined]
    expect(times.flatMap((at) => triggersFor([0, 'e', { at }]))).toEqual([true, true, false, false, false])
  })

  it('unless it keeps repeating', () => {
    expect(triggersFor([0, 'e'], [5, 'e'], [100, 'e'], [219, 'e'], [339, 'e'])).toEqual([
      true,
      false,
      false,
      false,
      true,
    ])
  })

  it('if it is about another peer or session', () => {
    const of = (peer: number) => ({ fields: { peer } })
    expect(triggersFor([0, 'e', of(1)], [5, 'e', of(2)], [10, 'e', of(1)], [15, 'f', of(1)])).toEqual([
      true,
      true,
      false,
      true,
    ])
    const session = (id: string) => ({ fields: { session: id } })
    expect(triggersFor([0, 'e', session('0x1')], [5, 'e', session('0x2')])).toEqual([true, true])
  })

  it('unless another line triggered within the last second', () => {
    expect(triggersFor([0, 'e'], [0.5, 'f'], [1.5, 'g'])).toEqual([true, false, true])
  })

  it('again once it has been evicted from the bounded history', () => {
    const triggers = new LogTriggers()
    const now = { mono: 0, wall }
    for (let peer = 0; peer < 5_000; peer++) triggers.triggeredBy(logEvent('e', { at: wall, fields: { peer } }), now)
    const later = { mono: 2 * second, wall }
    const isNews = (peer: number): boolean =>
      triggers.triggeredBy(logEvent('e', { at: wall, fields: { peer } }), later).length > 0
    expect(isNews(4_999)).toBe(false)
    expect(isNews(0)).toBe(true)
  })
})
