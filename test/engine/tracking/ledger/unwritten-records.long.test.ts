import { describe, expect, it } from 'vitest'
import {
  down,
  liveness,
  topology,
  up,
  type PartitionSpec,
  type TopologySpec,
} from '../../../../testbed/scenes/facts.ts'
import { Prng } from '../../../../testbed/helpers/prng.ts'
import { TestStore } from '../../../../testbed/scenes/state.ts'

/** A script for what clients and brokers do, second by second. The outage begins at second 0. */
interface Plot {
  /** Partition 0 has no leader until this second. */
  readonly outage?: number
  /** Records that clients want to write in a second. */
  readonly wanted?: (second: number) => number
  /** How many buffered records per second the clients write after the outage. With 0, they drop failed records. */
  readonly keeps?: number
  /** Extra records that Kafka writes in a second, such as transaction markers. */
  readonly more?: (second: number) => number
  readonly spec?: (second: number) => TopologySpec
  /** How many records are truncated from the log, by second. */
  readonly cut?: Readonly<Record<number, number>>
  /** Seconds before the outage for which the exporter has been running. */
  readonly since?: number
}

const led = (second: number, outage: number): PartitionSpec => {
  const isGone = second >= 0 && second < outage
  if (second < 0) return { leader: 1, replicas: [1, 2], epoch: 1 }
  return { leader: isGone ? -1 : 2, replicas: [1, 2], isr: [2], epoch: isGone ? 2 : 3 }
}

/** Plays the script, and returns the exporter's estimate and the true number of dropped records. */
function play({ outage = 30, wanted = () => 100, keeps = 0, more = () => 0, spec, cut = {}, since = 90 }: Plot) {
  const store = new TestStore()
  let [end, kept, dropped, reportedEnd] = [1_000_000, 0, 0, Number.NaN]
  for (let second = -since; second < outage + 380; second++) {
    const isGone = second >= 0 && second < outage
    const now = Math.round(wanted(second))
    if (isGone && keeps === 0) dropped += now
    else if (isGone) kept += now
    else {
      const late = Math.min(kept, keeps)
      kept -= late
      end += now + late + more(second) - (cut[second] ?? 0)
    }
    if (second % 5 !== 0) continue
    const topics = { orders: [led(second, outage)] }
    store.receives('liveness', liveness({ 1: second < 0 ? up() : down(), 2: up(), 3: up() }))
    store.receives('topology', topology({ topics, ...spec?.(second) }))
    if (!isGone) reportedEnd = end
    const { layout, leader } = store.state.view.topology?.value.partitions ?? topology().partitions
    store.receives('offsets', {
      layout,
      latest: Float64Array.from(leader, () => reportedEnd),
      earliest: Float64Array.from(leader, () => 0),
      answeredBy: Int32Array.from(leader),
      observedAt: Float64Array.from(leader, (id) => (id < 0 ? -Infinity : store.now.mono)),
    })
    store.pass(5_000)
  }
  return { estimate: store.state.ledger.unwritten.records, dropped }
}

/** About 100 records a second, varying randomly by up to `share`. */
function about100(share: number, seed = 1): () => number {
  const prng = new Prng(seed)
  return () => 100 * (1 - share + 2 * share * prng.next())
}

describe('records that clients did not write', () => {
  it.each<[why: string, plot: Plot]>([
    ['at a steady rate', {}],
    ['in a short outage', { outage: 10 }],
    ['in a long outage', { outage: 1_200 }],
    ['at a rate that varies by a fifth from second to second', { wanted: about100(0.2) }],
    ['transactions write a marker for each hundred records', { more: () => 1 }],
    ['the first leader reports a lower end offset for a few seconds', { cut: { 30: 700, 35: -700 } }],
  ])('are estimated: %s', (_, plot) => {
    const { estimate, dropped } = play(plot)
    expect(dropped).toBeGreaterThan(0)
    expect(Math.abs(estimate / dropped - 1)).toBeLessThan(0.1)
  })

  it.each<[why: string, plot: Plot]>([
    ['clients buffered the records, and wrote them within a second', { keeps: 1e6 }],
    ['clients buffered the records, and wrote them gradually', { keeps: 25 }],
    ['clients buffered the records during a short outage', { keeps: 1e6, outage: 5 }],
    ['the topic is idle', { wanted: () => 0 }],
    ['the topic was idle before', { wanted: (second) => (second < 0 ? 0 : 100) }],
    ['traffic ends in the outage', { wanted: (second) => (second < 10 ? 100 : 0) }],
    ['the rate is different after the outage', { wanted: (second) => (second < 10 ? 100 : 60) }],
    ['traffic comes in bursts', { wanted: (second) => (second % 20 === 0 ? 2_000 : 0) }],
    ['the outage lasted for hours', { outage: 4_000 }],
    [
      'an unclean election truncated the log, so the records had been written',
      {
        keeps: 1e6,
        cut: { 30: 3_000 },
        spec: (second) =>
          second < 0 || second >= 30
            ? {}
            : { topics: { orders: [{ leader: -1, replicas: [1, 2], isr: [1], epoch: 2 }] } },
      },
    ],
    [
      'the topic was re-created',
      { cut: { 30: 1_000_000 }, spec: (second) => ({ topicIds: { orders: second < 20 ? 'a' : 'b' } }) },
    ],
    [
      'the topic was deleted in the outage',
      { spec: (second) => (second > 10 ? { topics: { other: [led(-1, 0)] } } : {}) },
    ],
    ['the exporter had just started', { since: 20 }],
    [
      'consumers retry their failed offset commits',
      { spec: (second) => ({ topics: { __consumer_offsets: [led(second, 30)] } }) },
    ],
  ])('are none, or not known: %s', (_, plot) => {
    expect(play(plot).estimate).toBe(0)
  })

  it('are at most the rate times the stall, although traffic had paused just before it', () => {
    const { estimate } = play({ outage: 5, wanted: (second) => (second > -10 && second < 0 ? 0 : 100) })
    expect(estimate).toBeCloseTo(500)
  })

  it.each([
    ['dropped', 100, 8_600],
    ['written', 0, 600],
  ])(
    'after a total outage, are right if records were %s while the brokers served no metadata',
    (_, droppedWhileBlind, expected) => {
      const store = new TestStore()
      let end = 1_000_000
      for (let second = -90; second < 200; second++) {
        const [isDown, isBlind] = [second >= 0 && second < 6, second >= 6 && second < 86]
        end += isDown ? 0 : isBlind ? 100 - droppedWhileBlind : 100
        const probe = isDown ? down() : up()
        store.receives('liveness', liveness({ 1: probe, 2: probe, 3: probe }))
        if (!isDown && !isBlind && second % 2 === 0) {
          store.receives('topology', topology({ topics: { orders: [led(-1, 0)] } }))
          const { layout, leader } = store.state.view.topology?.value.partitions ?? topology().partitions
          const [latest, earliest, observedAt] = [
            Float64Array.of(end),
            Float64Array.of(0),
            Float64Array.of(store.now.mono),
          ]
          store.receives('offsets', { layout, latest, earliest, answeredBy: Int32Array.from(leader), observedAt })
        }
        store.tick(1_000)
      }
      expect(store.state.ledger.unwritten.records).toBeCloseTo(expected)
    },
  )

  it('are rarely reported by chance when no records are missing', () => {
    const estimates = Array.from(
      { length: 20 },
      (_, seed) => play({ keeps: 1e6, wanted: about100(0.5, seed) }).estimate,
    )
    expect(estimates.filter((estimate) => estimate > 0).length).toBeLessThanOrEqual(1)
  })
})
