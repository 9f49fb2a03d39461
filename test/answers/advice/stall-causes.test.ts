import { describe, expect, it } from 'vitest'
import { nextSteps } from '../../../src/answers/advice/next-steps.ts'
import type { State } from '../../../src/engine/store.ts'
import { headlineOf } from '../../../src/answers/status/findings.ts'
import { withSymptoms } from '../../support/degraded.ts'
import { offlineDir, rf3, running } from '../../support/outages.ts'
import { quorumLost } from '../../../testbed/scenes/scenes.ts'

const actionsOf = (state: State): readonly string[] => nextSteps(state).map(({ action }) => action)

describe('stalled writes', () => {
  const withFailedDir = (isr: readonly number[], ageMs: number): State =>
    withSymptoms(running([rf3(1, isr)]).receives('disks', { brokers: new Map([[3, [offlineDir]]]) }), {
      stalled: [0],
      ageMs,
    })

  it('are attributed to the offline log directory of an in-sync replica, not to the leader', () => {
    const state = withFailedDir([1, 2, 3], 6_000)
    expect(headlineOf(state).summary).toContain('Log directory /second on broker 3 failed and is offline')
    expect(actionsOf(state)).toEqual(['check_broker'])
  })

  it('without a quorum get only the step to restore it, and no wait for an ISR shrink', () => {
    expect(actionsOf(withSymptoms(quorumLost(), { stalled: [0] }))).toEqual(['start'])
  })

  it('delay the restart for an offline log directory only for a limited time', () => {
    expect(actionsOf(withFailedDir([1, 2, 3], 60_000))).toEqual(['check_broker', 'restart'])
  })

  it('are attributed to an offline log directory even after its replica has left the ISR', () => {
    expect(headlineOf(withFailedDir([1, 2], 6_000)).advice).toBe(
      'Find and fix the cause of the failed log directory of broker 3 (/second), then restart it. Search the log for LogDirFailureChannel. Likely causes: deleted files, wrong permissions, a lost mount, a full disk (see df) or a broken one (see dmesg).',
    )
  })

  it('do not blame a directory on a broker without a replica of the partition', () => {
    const store = running([{ leader: 1, replicas: [1, 2] }]).receives('disks', {
      brokers: new Map([[3, [offlineDir]]]),
    })
    expect(headlineOf(withSymptoms(store, { stalled: [0] })).summary).not.toContain('/second')
  })

  it.each([
    [0, 'raise_throttle'],
    [1, 'wait'],
  ])('of partition %i, while partition 0 has a throttled replica, lead to %s', (row, action) => {
    const inSyncRows = new Map([[3, new Set([0])]])
    const throttle = { brokers: new Map([[3, 1_024]]), topics: ['t'], isLeftOver: false, inSyncRows }
    const state = withSymptoms(running([rf3(1), rf3(2)]), { stalled: [row], throttle })
    expect(actionsOf(state)).toEqual([action])
    expect(headlineOf(state).advice.includes('--execute --additional')).toBe(row === 0)
  })
})
