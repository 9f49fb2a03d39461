import { describe, expect, test } from 'vitest'
import { judgeDataLoss } from '../../../../testbed/nights/oracle/judges/data-loss.ts'
import { judgeElectionLoss } from '../../../../testbed/nights/oracle/judges/election-loss.ts'
import { lossesOf } from '../../../../testbed/nights/oracle/losses.ts'
import { lastReplicaDies, NightBuilder, outcomes } from './night-builder.ts'

test('a loss is found once, and two truncations in a row are two losses', () => {
  const night = new NightBuilder().succeed('orders-0', 10).truncate('orders-0', 7)
  night.succeed('orders-0', 2).truncate('orders-0', 7).succeed('orders-0').read().succeed('orders-0').read()
  expect(lossesOf(night.record()).map(({ acknowledged }) => acknowledged.length)).toEqual([3, 2])
})

describe('an election that loses 5 acknowledged records, 3 of them below the last polled high watermark', () => {
  function judged(stated: Readonly<Record<string, number>>, night = lastReplicaDies({}, 13)): string[] {
    night.act('start', 'kafka1')
    night.add({ kind: 'election', partition: 'orders-0', stated, requestedAt: night.now, elected: 1 })
    return outcomes(judgeElectionLoss(night.truncate('orders-0', 10).succeed('orders-0').read().record()))
  }

  test.each([
    [0, 'violated'],
    [2, 'violated'],
    [3, 'held'],
    [5, 'held'],
    [6, 'violated'],
  ])('stated as %d: %s', (records, outcome) => {
    expect(judged({ 1: records })).toEqual([outcome])
  })

  test('a write that timed out may have been in the log, a rejected one was not', () => {
    expect(judged({ 1: 6 }, lastReplicaDies({}, 13).fail('orders-0'))).toEqual(['held'])
    expect(judged({ 1: 6 }, lastReplicaDies({}, 13).fail('orders-0', 'NotEnoughReplicasException'))).toEqual([
      'violated',
    ])
  })

  test('is undecided without a figure for a broker that has only just started', () => {
    expect(judged({ 3: 5 })).toEqual(['undecided'])
  })

  test('needs a figure for a broker that the exporter has had time to read', () => {
    const night = lastReplicaDies().act('up', 'kafka1').wait(15)
    night.add({ kind: 'election', partition: 'orders-0', stated: {}, requestedAt: night.now, elected: 1 })
    expect(outcomes(judgeElectionLoss(night.record()))).toEqual(['violated'])
  })
})

describe('data loss', () => {
  const truncated = (night: NightBuilder): NightBuilder => night.truncate('orders-0', 10).succeed('orders-0').read()
  const judged = (night: NightBuilder): string[] => outcomes(judgeDataLoss(night.wait(20).view().record()))

  test('below a high watermark that the exporter saw has to be reported', () => {
    expect(judged(truncated(lastReplicaDies()))).toEqual(['violated'])
    expect(judged(truncated(lastReplicaDies()).scrape({ truncated: { audit: 0, orders: 5 } }))).toEqual(['held'])
  })

  test('above that high watermark need not be reported', () => {
    expect(judged(truncated(lastReplicaDies({}, 10)))).toEqual(['held'])
  })

  test('a high watermark of the new log says nothing about the old one', () => {
    const night = truncated(lastReplicaDies({}, 10)).succeed('orders-0', 9)
    expect(judged(night.scrape({ highWatermarks: { 'orders-0': 20 } }))).toEqual(['held'])
  })

  test('the state file has to carry the high watermark over a stop, not over a kill', () => {
    expect(judged(truncated(lastReplicaDies().add({ kind: 'exporter', verb: 'stop' })))).toEqual(['violated'])
    expect(judged(truncated(lastReplicaDies().add({ kind: 'exporter', verb: 'kill' })))).toEqual(['held'])
  })

  test('is undecided if the night ends before the report is due', () => {
    expect(outcomes(judgeDataLoss(truncated(lastReplicaDies()).record()))).toEqual(['undecided'])
  })

  test('must not be reported larger than it is', () => {
    expect(judged(truncated(lastReplicaDies()).scrape({ truncated: { orders: 10 } }))).toEqual(['held', 'violated'])
  })

  test('must not be reported where nothing is missing, or only a write that failed in a handover', () => {
    const whole = new NightBuilder().succeed('orders-0', 5).scrape({ truncated: { orders: 1 } })
    const handover = new NightBuilder().succeed('orders-0').fail('orders-0').succeed('orders-0')
    expect(judged(whole.read())).toEqual(['violated'])
    expect(judged(handover.scrape({ truncated: { orders: 1 } }).read())).toEqual(['violated'])
  })

  test('must not be reported again in the next episode', () => {
    const night = truncated(lastReplicaDies()).scrape({ truncated: { orders: 5 } })
    night.add({ kind: 'episode', name: 'next' }).scrape({ truncated: { orders: 10 } })
    expect(judged(night.read())).toEqual(['held', 'violated'])
  })

  test('must not be reported again after a restart', () => {
    const night = truncated(lastReplicaDies()).scrape({ truncated: { orders: 5 } })
    night.add({ kind: 'exporter', verb: 'start' })
    expect(judged(night.scrape({ truncated: { orders: 0 } }))).toEqual(['held'])
    expect(judged(night.scrape({ truncated: { orders: 5 } }))).toEqual(['held', 'violated'])
  })
})
