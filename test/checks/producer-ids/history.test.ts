import { describe, expect, it } from 'vitest'
import type { BrokerVerdicts } from '../../../src/engine/subjects/brokers/brokers.ts'
import { nextProducerIds, noProducerIds } from '../../../src/checks/producer-ids/history.ts'

const hour = 3_600

/**
 * The seconds at which a flood begins or ends within a day. Clients spread their requests evenly, so brokers that started
 * together take their blocks together.
 */
function changesOf(brokerCount: number, areInStep: boolean, rateAt: (second: number) => number): readonly number[] {
  const brokers = new Map(Array.from({ length: brokerCount }, (_, id) => [id, { state: 'up' }])) as BrokerVerdicts
  const step = 1_000 * (areInStep ? brokerCount : 1)
  const changes: number[] = []
  let [history, used] = [noProducerIds, 0]
  for (let second = 0; second < 24 * hour; second += 30) {
    used += 30 * rateAt(second)
    const znodes = { value: { producerIdCounter: step * Math.ceil(used / step) } }
    const facts = { znodes, hasKraftTakenOver: false } as Parameters<typeof nextProducerIds>[1]
    const next = nextProducerIds(history, facts, [brokers, brokers], { mono: 1_000 * second, wall: 1_000 * second })
    if ((next.isFlood === true) !== (history.isFlood === true)) changes.push(second)
    history = next
  }
  return changes
}

describe.each([3, 10, 30, 100])('with %i brokers', (brokers) => {
  describe.each([true, false])('whose blocks are in step: %s', (areInStep) => {
    it.each([
      [5, 0],
      [13, 0],
      [21, 1],
      [76, 1],
      [250, 1],
    ])('%i ids a second begin %i floods in a day, and none ends', (rate, floods) => {
      expect(changesOf(brokers, areInStep, () => rate)).toHaveLength(floods)
    })

    it('a fast flood begins and ends within 10 minutes, and does not return', () => {
      const changes = changesOf(brokers, areInStep, (second) => (second >= 6 * hour && second < 12 * hour ? 2_000 : 1))
      expect(changes.map((second) => Math.floor(second / 600) / 6)).toEqual([6, 12])
    })

    it('a slow flood ends', () => {
      expect(changesOf(brokers, areInStep, (second) => (second < 12 * hour ? 25 : 1))).toHaveLength(2)
    })

    it('one large deployment is no flood', () => {
      expect(changesOf(brokers, areInStep, (second) => (second === 8 * hour ? 20_000 : 1))).toEqual([])
    })
  })
})
