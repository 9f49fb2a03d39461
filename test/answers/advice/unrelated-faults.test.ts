/** A fault of replication explains only the partitions that it touches. */
import { expect, it } from 'vitest'
import { nextSteps } from '../../../src/answers/advice/next-steps.ts'
import { headlineOf } from '../../../src/answers/status/findings.ts'
import { cluster, everywhere, on } from '../../../testbed/scenes/stops.ts'
import { withSymptoms, type Symptoms } from '../../support/degraded.ts'

const link = (follower: number, leader: number) => ({ follower, leader, partitions: 2, since: 0 })
const stuck = (topic: string) => ({ topic, partition: 0, follower: 2, leader: 1, isInSync: true, since: 0 })
const flapsOf = (topic: string): Symptoms => ({
  links: [{ ...link(2, 1), isFlapping: true, isShared: true }],
  sharedFlaps: { topics: [topic], brokers: [1, 2, 3] },
})

/** Writes to orders-0 stall. It is on brokers 1 and 2, and the topic `views` is on all three. */
const stalled = (symptoms: Symptoms) =>
  withSymptoms(cluster({ orders: [on(1, 2)], views: [everywhere(1)] }), { stalled: [0], ...symptoms })
const claim = 'Writes with acks=all to partition orders-0 are stalled.'

it.each<[reason: string, elsewhere: Symptoms, here: Symptoms]>([
  ['slow', { degraded: { 3: 'slow' } }, { degraded: { 2: 'slow' } }],
  ['link', { links: [link(3, 1)] }, { links: [link(2, 1)] }],
  ['stuck_replica', { replicas: [stuck('views')] }, { replicas: [stuck('orders')] }],
  ['isr_shrinking', flapsOf('views'), flapsOf('orders')],
])('%s explains a stall only in its own partitions, and keeps its step elsewhere', (reason, elsewhere, here) => {
  const reasonsOf = (symptoms: Symptoms) => nextSteps(stalled(symptoms)).map((step) => step.reason)
  expect(headlineOf(stalled(elsewhere)).summary).toBe(claim)
  expect(headlineOf(stalled(elsewhere)).advice).toContain('check the log of broker 1')
  expect(reasonsOf(elsewhere)).toContain(reason)
  expect(headlineOf(stalled(here)).summary).toContain(`${claim} `)
  expect(reasonsOf(here)).toEqual([reason])
})

it('does not explain a short ISR by a follower that is in it', () => {
  const summaryWith = (slow: number): string =>
    headlineOf(
      withSymptoms(cluster({ orders: [everywhere(1, [1, 2])] }, { minIsr: 3 }), { degraded: { [slow]: 'slow' } }),
    ).summary
  expect(summaryWith(2)).not.toContain('slower')
  expect(summaryWith(3)).toContain('Broker 3 is much slower')
})

it('locates the fault of one failing link, but not of several between other brokers', () => {
  expect(headlineOf(stalled({ links: [link(2, 1)] })).summary).toContain('the fault is in')
  expect(headlineOf(stalled({ links: [link(2, 1), link(3, 2), link(1, 3)] })).summary).not.toContain('the fault is in')
})
