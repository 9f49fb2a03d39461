import { describe, expect, it } from 'vitest'
import { newTruncations } from '../../../src/answers/journal/data-loss.ts'
import { dataLossTimestamps, truncatedRecords } from '../../../src/outputs/metrics/data-loss.ts'
import type { State } from '../../../src/engine/store.ts'
import { failoversOf } from '../../../src/answers/status/failovers.ts'
import { noticesOf } from '../../../src/answers/status/notice-text.ts'
import { divergedLogs, twoReplicas } from '../../support/replicated-log.ts'

const dataLossFindings = (state: State) => noticesOf(state, ['records_truncated', 'unclean_election', 'loss_unchecked'])
const lost = () => divergedLogs().start(1).poll().elect(1).poll().store

describe('a loss of records', () => {
  it('is a warning for an hour, and a note for a day', () => {
    const store = lost()
    const severitiesAfter = (ms: number) => dataLossFindings(store.tick(ms).state).map(({ severity }) => severity)
    expect(dataLossFindings(store.state).map(({ text }) => text)).toMatchInlineSnapshot(`
      [
        "Data loss at 12:00:24 UTC: Kafka no longer has 500 committed records of orders (partition 0, offsets 100 to 599).",
        "Unclean leader election at 12:00:24 UTC in orders (partition 0): the new leader was not in sync, so acknowledged records may be lost.",
      ]
    `)
    expect(severitiesAfter(3_599_000)).toEqual(['warning', 'warning'])
    expect(severitiesAfter(1_000)).toEqual(['note', 'note'])
    expect(severitiesAfter(23 * 3_600_000)).toEqual([])
  })

  it('raises a counter that was 0 before', () => {
    const family = truncatedRecords(() => true)
    expect([...family.rows(twoReplicas().store.state)]).toEqual([{ labels: 'topic="orders"', value: 0 }])
    expect([...family.rows(lost().state)]).toEqual([{ labels: 'topic="orders"', value: 500 }])
  })

  it('is not hidden by the topic filter', () => {
    const family = truncatedRecords(() => false)
    expect([...family.rows(twoReplicas().store.state)]).toEqual([])
    expect([...family.rows(lost().state)]).toEqual([{ labels: 'topic="orders"', value: 500 }])
  })

  it('has timestamps for a day', () => {
    const store = lost()
    const values = () =>
      dataLossTimestamps.flatMap(({ family }) => [...family.rows(store.state)].map(({ value }) => value))
    expect(values().map(Math.floor)).toEqual(Array(2).fill(Math.floor(store.now.wall / 1_000)))
    store.tick(24 * 3_600_000)
    expect(values()).toEqual([])
  })

  it('is part of the failover record', () => {
    const [newest] = failoversOf(lost().state.failovers.records)
    expect(newest?.dataLoss).toMatchObject({ records: 500, topics: [{ topic: 'orders', records: 500 }] })
    expect(newest?.costText).toMatch(/^500 records of orders were lost/)
  })

  it('is logged once', () => {
    const log = divergedLogs().start(1).elect(1)
    const [before, after, later] = [log.store.state, log.poll().store.state, log.poll().store.state]
    expect(newTruncations(before, after)).toEqual([
      { topic: 'orders', records: 500, partitions: 1, offsets: '0:100-599' },
    ])
    expect(newTruncations(after, later)).toEqual([])
  })
})
