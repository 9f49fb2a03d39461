import { describe, expect, it } from 'vitest'
import { maxSeries } from '../../../src/outputs/metrics/family.ts'
import {
  down,
  liveness,
  offsets,
  replicaEnds,
  topology,
  up,
  type PartitionSpec,
} from '../../../testbed/scenes/facts.ts'
import { exposition, series } from '../../../testbed/scenes/exposition.ts'
import { statusIn } from '../../support/outages.ts'
import { TestStore } from '../../../testbed/scenes/state.ts'
import { wordingOf } from '../../support/wording.ts'

interface Spec {
  /** The partitions before the outage. Each leader's log end offset is 100 plus the partition's row. */
  readonly before: readonly PartitionSpec[]
  readonly after: readonly PartitionSpec[]
  readonly dead: readonly number[]
  /** The log end offsets of each surviving broker. */
  readonly ends: Readonly<Record<number, readonly number[]>>
  /** How many seconds ago the survivors' newest records were written. */
  readonly newest?: number
}

function outage({ before, after, dead, ends, newest = Number.NaN }: Spec): TestStore {
  const first = topology({ topics: { orders: before } })
  const store = new TestStore()
    .receives('liveness', liveness({ 1: up(), 2: up(), 3: up() }))
    .receives('topology', first)
  store.receives('offsets', offsets(first, store.now.mono)).pass(60_000)
  store.receives(
    'liveness',
    liveness(Object.fromEntries([1, 2, 3].map((id) => [id, dead.includes(id) ? down() : up()]))),
  )
  store.receives('topology', topology({ topics: { orders: after } }))
  const current = store.state.history.topology ?? first
  return store.receives('replicas', replicaEnds(current, ends, store.now.wall - newest * 1_000))
}

const alone = (leader: number, isr = 1, replicas = [1, 2, 3]): PartitionSpec => ({ leader, replicas, isr: [isr] })
const lost = (isr = 1, offline = [isr], replicas = [1, 2, 3]): PartitionSpec => ({
  leader: -1,
  replicas,
  isr: [isr],
  offline,
})
const oneDown = { before: [alone(1)], after: [lost()], dead: [1] }

describe('the cost of an unclean election', () => {
  const cases: readonly (readonly [why: string, spec: Spec, loss: string | undefined])[] = [
    [
      'the broker with all records is named first',
      { ...oneDown, ends: { 2: [40], 3: [90] }, newest: 65 },
      'broker 2: 60',
    ],
    ['the newest record is from another day', { ...oneDown, ends: { 2: [40] }, newest: 86_400 }, 'broker 2: 60'],
    [
      'before Kafka 3.0 the time of the newest record is not available',
      { ...oneDown, ends: { 2: [40] } },
      'broker 2: 60',
    ],
    ["a producer's clock is ahead", { ...oneDown, ends: { 2: [99] }, newest: -3_600 }, 'broker 2: 1'],
    ['nothing is missing', { ...oneDown, ends: { 2: [100] }, newest: 65 }, 'broker 2: 0'],
    [
      'Kafka elects the first running replica, although another one has more records',
      { before: [alone(1, 1, [3, 1, 2])], after: [lost(1, [1], [3, 1, 2])], dead: [1], ends: { 2: [99], 3: [50] } },
      'broker 3: 50',
    ],
    [
      'the first running replica did not report its log end offset',
      { ...oneDown, ends: { 2: [Number.NaN], 3: [90] } },
      undefined,
    ],
    [
      'the losses of a topic are summed for the broker that Kafka would elect',
      {
        before: [alone(1), alone(1), alone(3, 3, [3, 1, 2])],
        after: [lost(), lost(), lost(3, [1, 3], [3, 1, 2])],
        dead: [1, 3],
        ends: { 2: [40, 41, 42] },
      },
      'broker 2: 180',
    ],
    [
      'a replica with all records is back, so Kafka elects it',
      { ...oneDown, after: [lost(1, [])], dead: [], ends: { 1: [100], 2: [40] } },
      undefined,
    ],
    [
      'the broker with all records is running, but its log directory is offline',
      { ...oneDown, dead: [], ends: { 2: [40] } },
      'broker 2: 60',
    ],
    ['no other broker is running', { ...oneDown, dead: [1, 2, 3], ends: {} }, undefined],
  ]
  const textsOf = (spec: Spec) => statusIn(outage(spec)).broken.map(({ electionLoss }) => electionLoss)

  it.each(cases)('%s', (_, spec, loss) => {
    const losses = textsOf(spec).map((text) => {
      const [, broker, records = '0'] = /(broker \d+) would lose (?:at least (\d+))?/.exec(text ?? '') ?? []
      return text && `${broker}: ${records}`
    })
    expect(losses).toEqual([loss])
  })

  it('wording', async () => {
    const wording = wordingOf(cases.map(([why, spec]) => [why, textsOf(spec)[0]]))
    await expect(wording).toMatchFileSnapshot('__snapshots__/election-loss.txt')
  })
})

describe('kafka_ha_election_loss_records', () => {
  const family = 'kafka_ha_election_loss_records'
  const omitted = (text: string) => series(text, 'kafka_ha_series_omitted')?.[`family=${family}`]

  it('has a series for each running replica', () => {
    const text = exposition(outage({ ...oneDown, ends: { 2: [40], 3: [90] } }).state)
    expect(series(text, family)).toEqual({
      'topic=orders,partition=0,broker=2': 60,
      'topic=orders,partition=0,broker=3': 10,
    })
    expect(omitted(text)).toBe(0)
  })

  it('omits the smallest losses, and counts the omitted series', () => {
    const rows = Array.from({ length: 1_200 }, (_, row) => row)
    const spec = {
      before: rows.map(() => alone(1)),
      after: rows.map(() => lost()),
      dead: [1],
      ends: { 2: rows.map(() => 100) },
    }
    const text = exposition(outage(spec).state)
    const shown = Object.values(series(text, family) ?? {})
    expect([shown.length, Math.min(...shown), omitted(text)]).toEqual([maxSeries, 200, 200])
  })
})
