import { expect, it } from 'vitest'
import { nextDeregistrations, noDeregistrations } from '../../../../src/engine/subjects/partitions/elr.ts'

/** Times are ms. KRaft's session timeout is the default of 9 s. */
it.each([
  { why: 'it left the list before its port closed', leftAt: 10_000, answeredAt: 11_000, failedAt: 11_500, clean: [1] },
  { why: 'its address vanished after it left', leftAt: 10_000, answeredAt: 14_000, failedAt: 11_000, clean: [1] },
  { why: 'it was killed, and fenced later', leftAt: 18_000, answeredAt: 10_000, failedAt: 10_500, clean: [] },
  { why: 'its host froze, and its probe took 3 s', leftAt: 17_500, answeredAt: 13_500, failedAt: 10_500, clean: [] },
])('the cleanly stopped brokers are $clean if $why', ({ leftAt, answeredAt, failedAt, clean }) => {
  const inputs = {
    brokers: new Map([[1, { state: 'down', reason: 'timeout' } as const]]),
    responses: new Map([[1, { answeredAt, answeredWall: answeredAt, lastUnresponsive: undefined }]]),
    failedAt: () => failedAt,
    configs: undefined,
    elr: undefined,
  }
  const listed = nextDeregistrations(noDeregistrations, { ...inputs, listed: { ids: [1, 2], at: 0 } })
  expect([...nextDeregistrations(listed, { ...inputs, listed: { ids: [2], at: leftAt } }).clean]).toEqual(clean)
})
