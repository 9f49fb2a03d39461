import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import type { TimelineRow } from '../../../src/model/records/incident.ts'
import { columnCount, rowsOf, statesByRank, type ChartRow } from '../../../src/outputs/report/timeline-rows.ts'
import { timelineSvg } from '../../../src/outputs/report/timeline.ts'
import { after, laneOf, rollingRestart, totalOutage } from '../../support/sample-incidents.ts'

/** One column is one second. */
const window = { from: after(0), until: after(columnCount) }
const brokers = (number: number): TimelineRow[] =>
  Array.from({ length: number }, (_, index) => laneOf(`broker ${index + 1}`))
const crashed = (id: number): TimelineRow => laneOf(`broker ${id}`, [[100, 'critical', 'crashed']])
const unseen = (id: number): TimelineRow => ({ kind: 'server', name: `broker ${id}`, segments: [] })
const statesOf = (row: ChartRow | undefined) => [...(row?.columns ?? [])].map((rank) => statesByRank[rank])

describe('the rows', () => {
  it.each([
    ['one broker keeps its name', brokers(1), ['broker 1']],
    ['healthy brokers collapse', brokers(3), ['brokers 1, 2, 3']],
    ['an affected broker comes first', [...brokers(99), crashed(100)], ['broker 100', '99 brokers']],
    ['a broker that was not seen is not among the healthy', [...brokers(2), unseen(3)], ['brokers 1, 2', 'broker 3']],
    ['roles stay apart', totalOutage().lanes.slice(3, 6).concat(brokers(1)), ['ZooKeeper 1, 2, 3', 'broker 1']],
    ['only servers collapse', [laneOf('a', [], 'writes'), laneOf('b', [], 'groups')], ['a', 'b']],
  ])('%s', (_, lanes, names) => {
    expect(rowsOf(lanes, window).map(({ name }) => name)).toEqual(names)
  })

  it('collapses a broker whose fault ended before the window', () => {
    const rows = rowsOf(totalOutage().lanes.slice(0, 3), { from: after(240), until: after(600) })
    expect(rows.map(({ name }) => name)).toEqual(['broker 1', 'brokers 2, 3'])
  })

  it('keeps a row for the broker that is down now, among 100 that restarted', () => {
    const lanes = [...rollingRestart(100).lanes, crashed(101)]
    const names = rowsOf(lanes, { from: after(0), until: after(6_000) }).map(({ name }) => name)
    expect(names).toHaveLength(11)
    expect(names.slice(-3)).toEqual(['broker 101', 'worst of 92 others', 'writes with acks=all'])
  })

  it('draws time that no segment covers as unknown', () => {
    const segments = [{ from: after(100), until: after(300), state: 'ok', label: '' }] as const
    const states = statesOf(rowsOf([{ kind: 'writes', name: 'writes', segments }], window)[0])
    expect([99, 100, 299, 300].map((column) => states[column])).toEqual(['unknown', 'ok', 'ok', 'unknown'])
  })

  it('never hides a fault, however short it is and however many servers there are', async () => {
    const fault = fc.record({ from: fc.integer({ min: 0, max: 86_400 }), length: fc.integer({ min: 1, max: 900 }) })
    const property = fc.property(fc.array(fault, { minLength: 1, maxLength: 30, size: 'max' }), (faults) => {
      const lanes = faults.map(({ from, length }, id) =>
        laneOf(`broker ${id}`, [
          [from, 'critical'],
          [from + length, 'ok'],
        ]),
      )
      const rows = rowsOf(lanes, { from: after(0), until: after(86_400) }).map(statesOf)
      return faults.every(({ from }) => {
        const column = Math.min(columnCount - 1, Math.round((from / 86_400) * columnCount))
        return rows.some((states) => states[column] === 'critical')
      })
    })
    await fc.assert(property, { seed: 1, numRuns: 60 })
  })
})

describe('the chart', () => {
  const ticksOf = (svg: string): string[] =>
    [...svg.matchAll(/text-anchor="\w+">([^<]*)/g)].map(([, text = '']) => text)

  it.each([
    ['10 min', 600, 0, ['03:14', '03:16', '03:18', '03:20', '03:22']],
    ['seconds for a short failover', 20, 0, ['03:12:05', '03:12:10', '03:12:15', '03:12:20']],
    ['round in the local zone', 4 * 3_600 + 60, 330, ['09:00', '10:00', '11:00', '12:00']],
    ['the date at midnight', 86_400, 0, ['06:00', '09:00', '12:00', '15:00', '18:00', '21:00', '12-27', '03:00']],
    ['a window without length', 0, 0, ['03:12:02', '03:12:03', '03:12:04']],
  ])('ticks: %s', (_, seconds, offset, ticks) => {
    const svg = timelineSvg(brokers(1), { from: after(0), until: after(seconds) }, { zone: () => offset })
    expect(ticksOf(svg.toString())).toEqual(ticks)
  })

  it('places a bar at its time, and repeats it as text', () => {
    const svg = timelineSvg([crashed(2)], window).toString()
    expect(svg).toContain('<path class="tl-critical" d="M100 10h300"/>')
    expect(svg).toContain('<li>03:13:44 broker 2: crashed (critical), at least <span class="nowrap">5 min</span></li>')
  })

  it.each([
    ['the newest sample still holds', 399, false, false],
    ['an older sample leaves a gap', 390, false, true],
    ['the past is never extended', 399, true, true],
  ])('the right edge: %s', (_, seconds, isPast, hasGap) => {
    const segments = [{ from: after(0), until: after(seconds), state: 'ok', label: '' }] as const
    const svg = timelineSvg([{ kind: 'writes', name: 'writes', segments }], window, { isPast }).toString()
    expect(svg.includes('tl-unknown')).toBe(hasGap)
  })

  it('stays small with 100 brokers that flap all day', () => {
    const lanes = brokers(100).map(({ name }, id) =>
      laneOf(
        name,
        Array.from({ length: 300 }, (_, i) => [i * 288 + id, i % 6 === 0 ? 'critical' : 'ok', 'crashed'] as const),
      ),
    )
    const svg = timelineSvg(lanes, { from: after(0), until: after(86_400) }).toString()
    expect(svg.length).toBeLessThan(40_000)
    expect(svg).toContain('and 4940 shorter periods')
  })
})
