import { describe, expect, it } from 'vitest'
import { endKind, type EndEvidence } from '../../../../src/engine/subjects/brokers/session-ends.ts'
import { shortestZookeeperTimeoutMs } from '../../../../src/engine/subjects/brokers/session-timeout.ts'
import { configs } from '../../../../testbed/scenes/facts.ts'

const announced = (expiresAt: number, askedAt: number, errorMs = 500) => ({ expiresAt, askedAt, errorMs })
const dead = 60_000

/** Times are Unix ms. The session timeout is 18 s unless a row sets it. */
const rows: readonly (readonly [why: string, evidence: Partial<EndEvidence>, kind: 'closed' | 'expired'])[] = [
  [
    'abandoned by its client well before the expiry time',
    { isAbandoned: true, endedAt: 5_000, announced: announced(20_000, 2_000) },
    'expired',
  ],
  ['ended well before the expiry time', { endedAt: 5_000, announced: announced(20_000, 2_000) }, 'closed'],
  [
    'ended early although the broker was silent: it hung and was then stopped',
    { endedAt: 5_000, announced: announced(20_000, 2_000), silentMs: dead },
    'closed',
  ],
  [
    'ended at the expiry time, and was seen running out',
    { endedAt: 20_100, announced: announced(20_000, 19_000) },
    'expired',
  ],
  [
    'ended slightly early, within the measurement error',
    { endedAt: 19_600, announced: announced(20_000, 19_000) },
    'expired',
  ],
  [
    'the broker is cut off only from ZooKeeper, and keeps responding while the session runs out',
    { endedAt: 20_100, announced: announced(20_000, 12_000), silentMs: 0 },
    'expired',
  ],
  [
    'the dump is old: the broker renewed the session since, and was then stopped',
    { endedAt: 21_000, announced: announced(20_000, 4_000), silentMs: 1_000 },
    'closed',
  ],
  [
    'the dump is old, and the broker has been silent since',
    { endedAt: 21_000, announced: announced(20_000, 4_000), silentMs: 17_000 },
    'expired',
  ],
  ['no dump, and the broker responded until the session ended', { endedAt: 20_000, silentMs: 700 }, 'closed'],
  ['no dump, and the broker was silent', { endedAt: 20_000, silentMs: 13_000 }, 'expired'],
  ['the broker never responded', { endedAt: 20_000, silentMs: Infinity }, 'expired'],
  [
    'a short session, closed with two thirds left',
    { endedAt: 5_000, timeoutMs: 6_000, announced: announced(9_000, 4_900) },
    'closed',
  ],
  ['a short session that ran out', { endedAt: 9_000, timeoutMs: 6_000, announced: announced(9_300, 8_900) }, 'expired'],
  [
    'a large clock error widens the margin',
    { endedAt: 14_000, announced: announced(20_000, 13_000, 7_000), silentMs: dead },
    'expired',
  ],
  [
    'with an uncertain clock, two thirds of the timeout may have been left',
    { endedAt: 3_000, timeoutMs: 6_000, announced: announced(3_500, 2_000, 2_500) },
    'closed',
  ],
  [
    "the leader's clock is 2 s slow: the broker was alive, and was stopped",
    { endedAt: 18_000, announced: announced(20_400, 10_000), silentMs: 700 },
    'closed',
  ],
]

describe('how a session ended', () => {
  it.each(rows)('%s', (_, evidence, kind) => {
    const whole: EndEvidence = {
      endedAt: 0,
      announced: undefined,
      timeoutMs: 18_000,
      silentMs: 0,
      ...evidence,
    }
    expect(endKind(whole)).toBe(kind)
  })
})

it.each<[why: string, negotiatedMs: number | undefined, configured: Record<number, number>, expectedMs: number]>([
  ['the negotiated one', 40_000, { 1: 60_000, 2: 6_000 }, 40_000],
  ['its configured one', undefined, { 1: 30_000, 2: 6_000 }, 30_000],
  ['the shortest of the other brokers', undefined, { 2: 6_000, 3: 10_000 }, 6_000],
  ['the default, if the other brokers have a longer one', undefined, { 2: 60_000 }, 18_000],
  ['the default, if no config was read', undefined, {}, 18_000],
])('the timeout by which a stop of broker 1 is judged is %s', (_, negotiatedMs, configured, expectedMs) => {
  const brokers = Object.entries(configured).map(
    ([id, ms]) => [id, { 'zookeeper.session.timeout.ms': `${ms}` }] as const,
  )
  expect(shortestZookeeperTimeoutMs(negotiatedMs, configs({}, {}, Object.fromEntries(brokers)), 1)).toBe(expectedMs)
})
