import { expect, it } from 'vitest'
import { failoverLine } from '../../../src/answers/status/failover-line.ts'
import { failoversOf } from '../../../src/answers/status/failovers.ts'
import type { FailedServer, Failover, FailoverCost } from '../../../src/engine/records/failovers.ts'
import { wordingOf } from '../../support/wording.ts'

const lostAt = Date.UTC(2026, 1, 3, 3)
const broker = (id: string, cause: FailedServer['cause']): FailedServer => ({
  kind: 'broker',
  id,
  cause,
  lostAt,
  losses: 1,
  host: '127.0.0.1',
  isFoundLost: false,
  hasEnded: true,
  lastReason: undefined,
})
const none: FailoverCost = { unwritable: 0, unwritableMs: 0, unwrittenRecords: 0, groups: [] }

function lineOf(members: readonly FailedServer[], cost: Partial<FailoverCost>): string {
  const record: Failover = { from: lostAt, quorumLostMs: 0, members, cost: { ...none, ...cost } }
  return failoversOf([record]).map(failoverLine).join()
}

it('the line of a failover', async () => {
  const cases: readonly (readonly [why: string, members: readonly FailedServer[], cost: Partial<FailoverCost>])[] = [
    ['several brokers with an unknown cause', [broker('3', 'unknown'), broker('2', 'unknown')], {}],
    ['a clean stop with negligible impact', [broker('2', 'clean_stop')], { unwritable: 1, unwritableMs: 32 }],
    [
      'the estimate of unwritten records is left out, because it reads as data loss',
      [broker('1', 'crash')],
      { unwrittenRecords: 1_019.738 },
    ],
  ]
  const wording = wordingOf(cases.map(([why, members, cost]) => [why, lineOf(members, cost)]))
  await expect(wording).toMatchFileSnapshot('__snapshots__/failovers.txt')
})

it.each([false, true])('a broker has recovered only if it was not removed (removed: %s)', (isRemoved) => {
  const members = [{ ...broker('3', 'clean_stop'), isRemoved }]
  const [line] = failoversOf([{ from: lostAt, until: lostAt + 13_000, quorumLostMs: 0, members, cost: none }]).map(
    failoverLine,
  )
  expect(line?.includes('Recovered')).toBe(!isRemoved)
})

it('a server that closes connections may still run', () => {
  expect(lineOf([{ ...broker('3', 'unknown'), lastReason: 'closed' }], {})).toBe('Broker 3 stopped responding.')
})

it('gives a lower bound for a failover during which the exporter restarted', () => {
  const cost = { ...none, unwritable: 1, unwritableMs: 9_000 }
  const [failover] = failoversOf([
    { from: lostAt, quorumLostMs: 0, members: [broker('2', 'crash')], cost, hasGap: true },
  ])
  expect(failover?.costText).toBe('Writes were affected for at least 9 s (1 partition)')
})

it.each([
  [false, 'Broker 2 crashed. Recovered after 46 s.'],
  [true, 'Broker 2 crashed. Recovered.'],
])('gives the time of a recovery only if all of it was observed (gap: %s)', (hasGap, line) => {
  const record = { from: lostAt, until: lostAt + 46_000, quorumLostMs: 0, members: [broker('2', 'crash')], cost: none }
  expect(failoversOf([{ ...record, hasGap }]).map(failoverLine)).toEqual([line])
})

it.each([
  [12_000, 'Writes were affected for 12 s (1 partition; later failures are counted separately)'],
  [80_000, 'Writes were affected for 12 s (1 partition)'],
])('says that its time is a share only if the next failure overlaps it (after %i ms)', (afterMs, text) => {
  const cost = { ...none, unwritable: 1, unwritableMs: 12_000 }
  const first = { from: lostAt, until: lostAt + 73_000, quorumLostMs: 0, members: [broker('1', 'crash')], cost }
  const second = { ...first, from: lostAt + afterMs, until: lostAt + 99_000, members: [broker('2', 'crash')] }
  expect(failoversOf([first, second]).at(-1)?.costText).toBe(text)
})
