import { describe, expect, it } from 'vitest'
import { estimateClock } from '../../../src/collect/zookeeper/dump.ts'
import { Prng, seeds } from '../../../testbed/helpers/prng.ts'

const now = Date.UTC(2026, 10, 22, 14, 13, 20)
const moment = { mono: 0, wall: now }
const quarter = 15 * 60_000
const floor = (ms: number): number => Math.floor(ms / 1_000) * 1_000

/**
 * Estimates the expiry time of one session. The server's clock is `skewMs` ahead, in a time zone `zone` quarter hours
 * east of UTC.
 */
function estimateExpiry(expiresAt: number, { zone = 0, skewMs = 0, ownSession = false, timeoutMs = 18_000 } = {}) {
  const clock = estimateClock({
    buckets: [{ at: floor(expiresAt + skewMs) + zone * quarter, sessions: ['0xa'] }],
    sentAt: moment,
    receivedAt: { mono: 5, wall: now + 5 },
    timeoutOf: () => timeoutMs,
    ownSession: ownSession ? { id: '0xa', timeoutMs } : undefined,
  })
  return clock && { ...clock, at: floor(expiresAt + skewMs) + zone * quarter + clock.shiftMs }
}

describe('the clock of a dump', () => {
  it.each([-48, -20, 0, 4, 22, 23, 51, 56])('a zone of %i quarters of an hour', (zone) => {
    const estimate = estimateExpiry(now + 14_300, { zone })
    expect(estimate?.errorMs).toBe(500)
    expect(Math.abs((estimate?.at ?? 0) - (now + 14_300))).toBeLessThanOrEqual(500)
  })

  it('is accurate to within its error in any time zone, if the clocks agree', () => {
    for (const seed of seeds) {
      const random = new Prng(seed)
      const expiresAt = now + random.below(21_000)
      const estimate = estimateExpiry(expiresAt, { zone: random.below(108) - 52, ownSession: false })
      expect(Math.abs((estimate?.at ?? 0) - expiresAt), `seed ${seed}`).toBeLessThanOrEqual(estimate?.errorMs ?? 0)
    }
  })

  it.each([
    ['minutes ahead', 200_000, 0.7],
    ['minutes behind', -200_000, 0.9],
    ['seconds ahead', 15_000, 0.9],
    ['seconds behind', -15_000, 0.8],
  ])("a server %s: the exporter's own session corrects the time, and the error grows", (_, skewMs, left) => {
    const expiresAt = now + 18_000 * left
    const estimate = estimateExpiry(expiresAt, { skewMs, ownSession: true })
    expect(estimate?.errorMs).toBeGreaterThan(500)
    expect(Math.abs((estimate?.at ?? 0) - expiresAt)).toBeLessThanOrEqual(estimate?.errorMs ?? 0)
  })

  it('needs no shift without sessions', () => {
    const empty = { buckets: [{ at: 0, sessions: [] }], sentAt: moment, receivedAt: moment, timeoutOf: () => undefined }
    expect(estimateClock({ ...empty, ownSession: undefined })).toEqual({ shiftMs: 0, errorMs: 500 })
  })

  it.each<[why: string, timeouts: readonly (number | undefined)[], shiftMs: number | undefined]>([
    ['for a session with an unknown timeout', [18_000, undefined], 500],
    ['for a session with a timeout of an hour', [18_000, 3_600_000], 500],
    ['for a session with a shorter timeout: inconsistent', [18_000, 60_000], undefined],
  ])('times an hour apart, %s', (_, timeouts, shiftMs) => {
    const buckets = [now + 12_000, now + 3_600_000].map((at, i) => ({ at, sessions: [`0x${i}`] }))
    const timeoutOf = (session: string): number | undefined => timeouts[Number(session)]
    const evidence = { buckets, sentAt: moment, receivedAt: moment, timeoutOf, ownSession: undefined }
    expect(estimateClock(evidence)?.shiftMs).toBe(shiftMs)
  })

  it('is unknown if all expiry times are in the past and no timeout is known', () => {
    const buckets = [{ at: now - 60_000, sessions: ['0xa'] }]
    const evidence = { buckets, sentAt: moment, receivedAt: moment, timeoutOf: () => undefined, ownSession: undefined }
    expect(estimateClock(evidence)).toBeUndefined()
  })
})
