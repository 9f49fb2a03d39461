import { describe, expect, it, onTestFinished } from 'vitest'
import type { View } from '../../../src/model/view.ts'
import { LivenessSource } from '../../../src/collect/sources/liveness.ts'
import { OffsetsSource } from '../../../src/collect/sources/offsets.ts'
import { TopologySource } from '../../../src/collect/sources/topology.ts'
import { waitUntil } from '../../../testbed/helpers/wait.ts'
import { useFakeBrokers } from '../../support/brokers.ts'
import { allUp, livenessOf, knownBrokersOf } from '../../support/clusters.ts'
import { longTimeoutMs, plain, timed } from '../../support/connections.ts'
import type { Behaviour, FakeBroker } from '../../../testbed/fake-kafka/broker.ts'
import {
  announces,
  wrongBody,
  dripping,
  half,
  interrupted,
  unsolicitedResponse,
  reset,
  silent,
  tinyFrames,
  wrongId,
} from '../../../testbed/fake-kafka/behaviours.ts'
import { pollOf, TestCounters, paceOf } from '../../support/counters.ts'
import { seen, topologyOf, upWith, viewOf } from '../../support/views.ts'
import { probedGates, returnAfter } from '../../support/probed-gates.ts'

/**
 * One of three brokers misbehaves in each of these ways. The other brokers' data must be unaffected, and every deadline
 * must hold.
 */
const hostilities: readonly Hostility[] = [
  { name: 'the correlation id of another request', behaviour: wrongId, reason: 'protocol' },
  { name: 'responses to requests that were never sent', behaviour: unsolicitedResponse, reason: 'protocol' },
  { name: "the body of another API's response", behaviour: wrongBody, reason: 'protocol' },
  { name: 'a response with another response in its middle', behaviour: interrupted, reason: 'protocol' },
  { name: 'a byte each 50 ms', behaviour: dripping(50), reason: 'hung' },
  { name: 'half a frame, then silence', behaviour: half(silent), reason: 'hung' },
  { name: 'half a frame, then a reset', behaviour: half(reset), reason: 'closed' },
  { name: 'tiny frames without end', behaviour: tinyFrames, reason: 'protocol' },
  // A frame of this size is too large for a probe, but valid for the metadata of millions of partitions.
  { name: '256 MiB, announced', behaviour: announces(256 * 1024 * 1024), reason: 'hung', probed: 'protocol' },
]

interface Hostility {
  readonly name: string
  readonly behaviour: Behaviour
  readonly reason: string
  /** The failure reason for a liveness probe, if it differs from `reason`. */
  readonly probed?: string
}

const startBroker = useFakeBrokers()
const deadlineMs = 700
const topics = { t: [{ leader: 1 }, { leader: 2 }, { leader: 3 }] }

async function cluster(): Promise<readonly [FakeBroker, FakeBroker, FakeBroker]> {
  const partitions = [1, 2, 3].map((id) => ({ partition: id - 1, leader: id, replicas: [id], isr: [id] }))
  const metadata = { topics: [{ name: 't', partitions }] }
  const brokers = await Promise.all([startBroker({ metadata }), startBroker({ metadata }), startBroker({ metadata })])
  brokers.forEach((broker, i) => (broker.offsetOf = () => ({ offset: BigInt(i + 1) })))
  return brokers
}

function viewWith(brokers: readonly FakeBroker[], facts: Partial<View> = {}): View {
  return viewOf({
    knownBrokers: knownBrokersOf(brokers),
    liveness: seen(allUp(brokers)),
    topology: seen(topologyOf(topics)),
    ...facts,
  })
}

describe.each(hostilities)('$name', ({ behaviour, reason, probed = reason }) => {
  it('in a liveness probe: that broker is down, and the others are up', async () => {
    const brokers = await cluster()
    const [firstBroker, hostile, thirdBroker] = brokers
    const counters = new TestCounters()
    const source = new LivenessSource({
      bootstrapServers: brokers.map(({ address }) => address),
      connection: plain,
      clock: () => ({ mono: performance.now(), wall: 0 }),
      alert: () => undefined,
      trigger: () => undefined,
      counters,
      pace: paceOf({ alertMs: 50, deadlineMs }),
    })
    onTestFinished(() => source.close())
    hostile.behaviours = { Metadata: behaviour }
    const verdicts = async (): Promise<readonly (string | undefined)[]> => {
      const { targets } = await source.observe(pollOf(viewOf({})))
      return brokers.map(({ text }) => {
        const state = targets.get(text)
        return state?.up === false ? state.failure.reason : state && 'up'
      })
    }
    const judged = async (): Promise<boolean> => (await verdicts()).every((verdict) => verdict !== undefined)
    await waitUntil('all judged', judged, longTimeoutMs, 2)
    expect(await verdicts()).toEqual(['up', probed, 'up'])
    expect(new Set(counters.failures.map(([target]) => target))).toEqual(new Set([hostile.text]))
    expect([firstBroker.accepted, thirdBroker.accepted]).toEqual([1, 1])
  })

  it('in a Metadata request: the next broker is queried', async () => {
    const brokers = await cluster()
    const counters = new TestCounters()
    const source = new TopologySource({
      bootstrapServers: [],
      connection: plain,
      clock: () => ({ mono: 100_000, wall: 0 }),
      counters,
      pace: paceOf({ deadlineMs }),
    })
    onTestFinished(() => source.close())
    brokers[0].behaviours = { Metadata: behaviour }
    const { result, ms } = await timed(source.observe(pollOf(viewWith(brokers))))
    expect(result?.respondedFrom).toEqual([brokers[1].text])
    expect(ms).toBeLessThan(5_000)
    await waitUntil('the failure', () => counters.failures.length > 0, longTimeoutMs, 2)
    expect(counters.failures).toEqual([[brokers[0].text, reason]])
    // The lane keeps waiting for an overdue response, until the broker closes the connection.
    if (reason === 'hung') brokers[0].dropAll()
    await brokers[0].allConnectionsClosed()
    // After it recovers, the broker is queried again on a new connection, and its response is used.
    brokers[0].behaviours = {}
    const others = livenessOf([[brokers[0], upWith()]])
    const isRead = async (): Promise<boolean> => {
      const again = await source.observe(pollOf(viewWith(brokers, { liveness: seen(others) })))
      return again?.respondedFrom[0] === brokers[0].text
    }
    await waitUntil('its response is used', isRead, longTimeoutMs, 20)
    expect(brokers[0].accepted).toBe(2)
  })

  it('in a ListOffsets request: the offsets of the other brokers are kept', async () => {
    const brokers = await cluster()
    const counters = new TestCounters()
    const gates = probedGates(brokers, () => ({ mono: 1_000, wall: 0 }))
    const source = new OffsetsSource({
      gates,
      connection: plain,
      clock: () => ({ mono: 1_000, wall: 0 }),
      counters,
      topologyIsStale: () => undefined,
      pace: paceOf({ deadlineMs }),
    })
    onTestFinished(() => source.close())
    // Two requests are pending. Only the first gets the bad response, because two could combine into a valid frame.
    const first = (): boolean => brokers[1].count('ListOffsets') === 1
    brokers[1].behaviours = { ListOffsets: (asked) => (first() ? behaviour : silent)(asked) }
    const { result, ms } = await timed(source.observe(pollOf(viewWith(brokers))))
    expect([...(result?.latest ?? [])]).toEqual([1, Number.NaN, 3])
    expect(ms).toBeLessThan(5_000)
    expect(counters.failures[0]).toEqual([brokers[1].text, reason])
    expect(new Set(counters.failures.map(([target]) => target))).toEqual(new Set([brokers[1].text]))
    // The request may still hold a thread, so its connection stays open until the broker restarts.
    if (reason === 'hung') returnAfter('refused', gates, brokers[1])
    await brokers[1].allConnectionsClosed()
    brokers[1].behaviours = {}
    const again = await source.observe(pollOf(viewWith(brokers)))
    expect([...(again?.latest ?? [])]).toEqual([1, 2, 3])
    expect(brokers.map(({ accepted }) => accepted)).toEqual([1, 2, 1])
  })
})
