import { describe, expect, it } from 'vitest'
import { unsafeEvictions, wasUnheard, type BrokerRun, type Removal } from '../../../testbed/kubernetes/judge.ts'
import { drawSequence } from '../../../testbed/kubernetes/sequences/draw.ts'

function run(broker: number, times: Partial<BrokerRun> = {}): BrokerRun {
  return {
    broker,
    pod: `pod-${broker}`,
    startedAt: 0,
    inSyncAt: 1,
    signalledAt: Infinity,
    exitedAt: Infinity,
    ...times,
  }
}

/** An eviction request that takes 10 ms. */
function eviction(broker: number, receivedAt: number, fields: Partial<Removal> = {}): Removal {
  const request = {
    resource: 'pods/eviction',
    verb: 'create',
    code: 201,
    message: '',
    isDryRun: false,
    silentWebhooks: 0,
  }
  return { ...request, name: `pod-${broker}`, receivedAt, completedAt: receivedAt + 10, ...fields }
}

const deletion = (broker: number, at: number) => eviction(broker, at, { resource: 'pods', verb: 'delete', code: 200 })
const restart = (inSyncAt: number) => [run(1, { signalledAt: 25 }), run(1, { startedAt: 30, inSyncAt })]

describe('the judge of evictions, when broker 2 is evicted at 100', () => {
  it.each<[string, BrokerRun[], Removal[], string[]]>([
    ['nothing else happens', [run(1)], [], []],
    ['broker 1 was evicted, and still serves', [run(1)], [eviction(1, 10)], ['pod-2']],
    ['broker 1 was deleted, and still serves', [run(1)], [deletion(1, 10)], ['pod-2']],
    ['broker 1 crashed', [run(1, { signalledAt: 50 })], [], ['pod-2']],
    ['an overlapping eviction ends first', [run(1)], [eviction(1, 99)], ['pod-2']],
    ['an overlapping eviction ends later', [run(1)], [eviction(1, 101)], ['pod-1']],
    ['both end in the same millisecond', [run(1)], [eviction(1, 100)], ['pod-1', 'pod-2']],
    ['a deletion overlaps, which no webhook can prevent', [run(1)], [deletion(1, 95)], []],
    [
      'a later eviction timed out, but took effect',
      [run(1, { signalledAt: 220 })],
      [eviction(1, 200, { code: 500 })],
      ['pod-1'],
    ],
    ['a later eviction timed out without effect', [run(1)], [eviction(1, 200, { code: 500 })], []],
    ['the other eviction was refused', [run(1)], [eviction(1, 10, { code: 429 })], []],
    ['the other eviction was a dry run', [run(1)], [eviction(1, 10, { isDryRun: true })], []],
    ['broker 1 is back in sync', restart(90), [eviction(1, 10)], []],
    ['broker 1 is still catching up', restart(120), [eviction(1, 10)], ['pod-2']],
    ['broker 2 was already terminating', [run(1)], [deletion(1, 10), deletion(2, 20)], []],
    ['the other broker shares no partition', [run(1)], [eviction(4, 10)], []],
  ])('%s', (_case, ofBroker1, requests, blamed) => {
    const partitions = [{ name: 'orders-0', replicas: [1, 2, 3], minIsr: 2 }]
    const found = unsafeEvictions([...ofBroker1, run(2), run(3), run(4)], partitions, [...requests, eviction(2, 100)])
    expect(found.map(({ pod }) => pod)).toEqual(blamed)
  })
})

it.each([
  ['the API server slept through the call', 2, 9_000, 8_000, true],
  ['one replica said yes', 1, 9_000, 8_000, false],
  ['the replicas had time to answer', 2, 9_000, 2_000, false],
  ['both replicas were down', 2, 200, 0, false],
])('decides whether the exporters went unheard: %s', (_case, silentWebhooks, completedAt, pausedMs, expected) => {
  expect(wasUnheard(eviction(1, 0, { silentWebhooks, completedAt }), 2, [{ from: 100, until: 100 + pausedMs }])).toBe(
    expected,
  )
})

it.each([1, 2])('draws all ten kinds of steps for the failure policy of seed %i', (first) => {
  const steps = Array.from({ length: 25 }, (_, index) => drawSequence(first + 2 * index, 3).steps).flat()
  expect(new Set(steps.map((step) => step.do)).size).toBe(10)
})
