/** The general judges that no night's test reaches. Those in nights/ give the others the records of made-up nights. */
import { describe, expect, it } from 'vitest'
import type { AlertSubject } from '../../../src/engine/tracking/faults/alerts.ts'
import { comparedSeriesIn, judgeAgreement } from '../../../testbed/judges/agreement.ts'
import { Firings } from '../../../testbed/judges/alert-order.ts'
import { judgeEndings } from '../../../testbed/judges/ending.ts'
import type { Finding } from '../../../testbed/judges/finding.ts'
import type { Snapshot } from '../../../testbed/judges/run.ts'

const verdicts = (findings: readonly Finding[]): string[] => findings.map(({ outcome, kind }) => kind ?? outcome)

describe('the ending after a repair at 0 s', () => {
  it.each([
    ['is not judged within 3 minutes', 170, 'critical', [], []],
    ['holds if the status is OK', 190, 'ok', [['KafkaBrokerDown', 170]], ['held']],
    ['needs the status OK', 190, 'warning', [], ['the level is warning long after the repair']],
    [
      'needs the alerts resolved',
      190,
      'ok',
      [['KafkaBrokerDown', 185]],
      ['KafkaBrokerDown fires long after the repair'],
    ],
    ['allows the warning about a loss', 190, 'warning', [['KafkaRecordsTruncated', 190]], ['held']],
    [
      'allows no more after a loss',
      190,
      'critical',
      [['KafkaRecordsTruncated', 190]],
      ['the level is critical long after the repair'],
    ],
  ] as const)('%s', (_, seconds, level, alerts, expected) => {
    const until = seconds * 1_000
    const run = {
      repaired: [{ from: 0, until }],
      readings: [{ from: until, until, level, text: '' }],
      firings: alerts.map(([name, resolved]) => ({ name, receiver: 'a', from: 0, until: resolved * 1_000, text: '' })),
    }
    expect(verdicts(judgeEndings(run))).toEqual(expected)
  })
})

describe('the agreement of the outputs', () => {
  const partitions = {
    unavailable: 1,
    leaderless: 1,
    unreachableIsr: undefined,
    underMinIsr: undefined,
    underReplicated: undefined,
    stalled: 0,
  }
  const series = comparedSeriesIn(
    ['unavailable_partitions 1', 'leaderless_partitions 1', 'broker_up{broker="1"} 0', 'broker_uptime 5']
      .map((line) => `kafka_ha_${line}\n`)
      .join(''),
  )
  const outage: Snapshot = {
    level: 'critical',
    partitions,
    margin: { leader: undefined, acksAll: undefined },
    quorums: [],
    brokers: [{ id: '1', state: 'down', degraded: undefined }],
    series,
  }

  it.each<[string, Partial<Snapshot>]>([
    ['held', {}],
    ['broker_up differs from the status', { series: { ...series, 'broker_up{broker="1"}': 1 } }],
    ['stalled_partitions differs from the status', { partitions: { ...partitions, stalled: 2 } }],
    ['the level is ok with unavailable partitions', { level: 'ok' }],
  ])('%s', (expected, change) => {
    expect(verdicts(judgeAgreement({ snapshots: [{ ...outage, ...change, at: 0 }] }))).toEqual([expected])
  })
})

describe('the order of alerts', () => {
  const down: AlertSubject = { name: 'KafkaBrokerDown', labels: { broker: '2' } }
  const lost: AlertSubject = { name: 'KafkaQuorumLost', labels: {} }

  it.each([
    [5, ['KafkaQuorumLost', 'KafkaBrokerDown 2']],
    [6, ['KafkaBrokerDown 2', 'KafkaQuorumLost']],
  ])('that fire %i s apart', (seconds, order) => {
    const firings = new Firings()
    firings.note(0, [down])
    firings.note(seconds * 1_000, [lost, down])
    expect(firings.inOrder(['KafkaQuorumLost', 'KafkaBrokerDown 2'])).toEqual(order)
    expect(firings.inOrder([])).toEqual(['KafkaBrokerDown 2', 'KafkaQuorumLost'])
  })
})
