import { describe, expect, test } from 'vitest'
import { AlarmLog, signalsOf } from '../../../../testbed/false-alarms/alarms.ts'
import { judgeAlarms } from '../../../../testbed/false-alarms/judge.ts'
import type { Alarm, Restart, RunRecord, Signal, Write } from '../../../../testbed/false-alarms/record.ts'
import { reportRun } from '../../../../testbed/false-alarms/report.ts'

/** All times in seconds. */
const alarm = (signal: Signal, from = 100, until = from): Alarm => ({
  ...signal,
  exporter: 'plain',
  from: from * 1_000,
  until: until * 1_000,
})
const write = (sentAt: number, took: number, error?: string): Write => ({
  partition: 'load-0',
  sentAt: sentAt * 1_000,
  doneAt: (sentAt + took) * 1_000,
  error,
})
const restart = (broker: number, from: number, until: number): Restart => ({
  broker,
  from: from * 1_000,
  until: until * 1_000,
})

function run(raised: Alarm, writes: readonly Write[], restarts: readonly Restart[] = []): RunRecord {
  const common = { cluster: 'Kafka', workloads: ['bursts'], from: 0, until: 600_000, progress: {} } as const
  return { ...common, alarms: [raised], writes, restarts, polls: { plain: 10, canary: 10 } }
}

const stall: Signal = { kind: 'stall', name: 'partitions' }
const degraded: Signal = { kind: 'degraded', name: 'not_replicating', broker: 2 }
const warning: Signal = { kind: 'level', name: 'warning' }
const silent: Signal = { kind: 'level', name: 'critical', text: 'Writes wait for broker 2, which does not answer.' }
const down: Signal = { kind: 'alert', name: 'KafkaBrokerDown', broker: 2 }

describe('an alarm', () => {
  test.each<readonly [string, Alarm, readonly Write[], boolean]>([
    ['a stall while writes are quick', alarm(stall), [write(99, 0.01)], false],
    ['a stall while a write waits', alarm(stall), [write(98, 3)], true],
    ['a stall one poll after a write waited', alarm(stall), [write(93, 2)], true],
    ['a stall long after a write waited', alarm(stall), [write(80, 2)], false],
    ['a stall before a write waited', alarm(stall), [write(101, 5)], false],
    ['a stall after a write failed', alarm(stall), [write(99, 0.01, 'NotEnoughReplicasException')], true],
    ['a stall that outlasts its cause', alarm(stall, 100, 130), [write(98, 3)], false],
    ['a stall during one slow write after another', alarm(stall, 100, 120), [write(110, 9), write(98, 9)], true],
    ['a degraded broker after one pause', alarm(degraded), [write(98, 2)], false],
    ['a degraded broker during an outage', alarm(degraded), [write(90, 20)], true],
  ])('%s', (_, raised, writes, isTrue) => {
    expect(judgeAlarms(run(raised, writes))).toMatchObject([{ isTrue }])
  })

  test.each<readonly [string, Signal, Restart, boolean]>([
    ['justifies a warning', warning, restart(2, 95, 110), true],
    ['justifies no critical level', { kind: 'level', name: 'critical' }, restart(2, 95, 110), false],
    ['may look like a crash for a moment', silent, restart(2, 98, 110), true],
    ['must not look like one as the broker returns', silent, restart(2, 80, 110), false],
    ['must not look like the crash of another broker', silent, restart(1, 98, 110), false],
    ['justifies no stall', stall, restart(2, 95, 110), false],
    ['does not degrade the broker', degraded, restart(2, 50, 110), false],
    ['that is quick justifies no alert', down, restart(2, 95, 110), false],
    ['that takes a minute justifies the alert', down, restart(2, 50, 110), true],
    ['justifies no alert about another broker', down, restart(1, 50, 110), false],
  ])('a restart %s', (_, signal, restarted, isTrue) => {
    expect(judgeAlarms(run(alarm(signal), [], [restarted]))).toMatchObject([{ isTrue }])
  })

  test('is reported with its evidence, and counted for its exporter', () => {
    const record = run(alarm(stall, 100, 102), [write(99, 0.25)])
    const lines = reportRun(record, judgeAlarms(record)).map((line) => line.replaceAll(/ +/g, ' ').trim())
    expect(lines).toContain('FALSE 100.0 s for 2.0 s plain: stall partitions (slowest write 250 ms)')
    expect(lines).toContain('plain 10 1 of 1 0 of 0 0 of 0 0 of 0 0 of 0')
  })
})

test('only series above 0, and levels other than ok, are signals', () => {
  const calm = 'kafka_ha_stalled_partitions 0\nkafka_ha_trouble_overdue{trouble="leaderless"} 0\n'
  expect(signalsOf(calm, { level: 'ok', summary: 'Serving.' })).toEqual([])
  const broken = `kafka_ha_stalled_partitions 4
kafka_ha_broker_degraded{broker="2",reason="not_replicating"} 1
kafka_ha_trouble_overdue{trouble="writes_stalled",broker=""} 1
`
  expect(signalsOf(broken, { level: 'critical', summary: 'Writes stall.' })).toEqual([
    stall,
    degraded,
    { kind: 'overdue', name: 'writes_stalled' },
    { kind: 'level', name: 'critical', text: 'Writes stall.' },
  ])
})

test('consecutive polls form one alarm, even if a figure in the headline changes', () => {
  const log = new AlarmLog('canary')
  log.take([{ ...warning, text: '3 replicas lag.' }], 1)
  log.take([{ ...warning, text: '12 replicas lag.' }], 2)
  log.take([], 3)
  log.take([{ ...warning, text: '3 replicas lag.' }], 4)
  expect(log.alarms).toMatchObject([
    { from: 1, until: 2 },
    { from: 4, until: 4 },
  ])
})
