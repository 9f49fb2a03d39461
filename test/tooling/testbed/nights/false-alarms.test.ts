import { describe, expect, test } from 'vitest'
import { nightWithLoad } from '../../../../testbed/nights/oracle/draw.ts'
import { signalsOf } from '../../../../testbed/nights/oracle/exporter.ts'
import { judgeFalseAlarms, type Alarm } from '../../../../testbed/nights/oracle/judges/false-alarms.ts'
import { judgeNight } from '../../../../testbed/nights/oracle/judges/judge.ts'
import type { Attempt, Event, NightRecord, Signal } from '../../../../testbed/nights/oracle/record.ts'
import { reportNight } from '../../../../testbed/nights/oracle/report.ts'
import { outcomes } from './night-builder.ts'

/** All times in seconds. */
const alarm = (signal: Signal, from = 100, until = from): Alarm => ({ ...signal, from, until })
const poll = (at: number, ...signals: Signal[]): Event => ({ kind: 'signals', signals, at: at * 1_000 })
const write = (sentAt: number, took: number, error?: string): Attempt => ({
  stream: 'load-0',
  sentAt: sentAt * 1_000,
  doneAt: (sentAt + took) * 1_000,
  error,
})
const restart = (broker: number, from: number, until: number): Event => ({
  kind: 'restart',
  broker,
  from: from * 1_000,
  at: until * 1_000,
})

function night(events: readonly Event[], attempts: readonly Attempt[] = []): NightRecord {
  const plan = nightWithLoad(1, { workloads: ['bursts'], minutes: 10 }, {})
  return { plan, events: [{ kind: 'episode', name: 'bursts', at: 0 }, ...events], attempts, consumed: [] }
}

function run({ from, until, ...signal }: Alarm, writes: readonly Attempt[], later: readonly Event[] = []): NightRecord {
  const labels = { alertname: signal.name, broker: `${signal.broker ?? ''}` }
  const sent: Event = { kind: 'alert', receiver: 'alertmanager', status: 'firing', labels, at: from * 1_000 }
  return night([...(signal.kind === 'alert' ? [sent] : [poll(from, signal), poll(until, signal)]), ...later], writes)
}

const stall: Signal = { kind: 'stall', name: 'partitions' }
const degraded: Signal = { kind: 'degraded', name: 'not_replicating', broker: 2 }
const warning: Signal = { kind: 'level', name: 'warning' }
const silent: Signal = { kind: 'level', name: 'critical', text: 'Writes wait for broker 2, which does not answer.' }
const down: Signal = { kind: 'alert', name: 'KafkaBrokerDown', broker: 2 }

describe('an alarm', () => {
  test.each<readonly [string, Alarm, readonly Attempt[], boolean]>([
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
    expect(outcomes(judgeFalseAlarms(run(raised, writes)))).toEqual([isTrue ? 'held' : 'violated'])
  })

  test.each<readonly [string, Signal, Event, boolean]>([
    ['justifies a warning', warning, restart(2, 95, 110), true],
    ['justifies no critical level', { kind: 'level', name: 'critical' }, restart(2, 95, 110), false],
    ['must not look like a crash, even for a moment', silent, restart(2, 98, 110), false],
    ['must not look like one as the broker returns', silent, restart(2, 80, 110), false],
    ['must not look like the crash of another broker', silent, restart(1, 98, 110), false],
    ['justifies no stall', stall, restart(2, 95, 110), false],
    ['does not degrade the broker', degraded, restart(2, 50, 110), false],
    ['that is quick justifies no alert', down, restart(2, 95, 110), false],
    ['that takes a minute justifies the alert', down, restart(2, 50, 110), true],
    ['justifies no alert about another broker', down, restart(1, 50, 110), false],
  ])('a restart %s', (_, signal, restarted, isTrue) => {
    expect(outcomes(judgeFalseAlarms(run(alarm(signal), [], [restarted])))).toEqual([isTrue ? 'held' : 'violated'])
  })

  test('that is false fails the night even on a starved machine, and is reported with its evidence', () => {
    const record = run(alarm(stall, 100, 102), [write(99, 0.25)], [{ kind: 'stall', ms: 3_000, at: 102_000 }])
    const report = reportNight(record, judgeNight(record)).join('\n')
    expect(report).toContain('seed 1: violated')
    expect(report).toContain('polls: 2')
    expect(report).toContain('alarm under load: stall partitions for 2.0 s; slowest write 250 ms')
  })
})

test('only series above 0, and levels other than ok, are signals', () => {
  const calm = 'kafka_ha_stalled_partitions 0\nkafka_ha_alert_firing{alertname="KafkaPartitionsLeaderless"} 0\n'
  expect(signalsOf(calm, { level: 'ok', summary: 'Serving.' })).toEqual([])
  const broken = `kafka_ha_stalled_partitions 4
kafka_ha_broker_degraded{broker="2",reason="not_replicating"} 1
kafka_ha_alert_firing{alertname="KafkaAcksAllWritesStalled",broker=""} 1
`
  expect(signalsOf(broken, { level: 'critical', summary: 'Writes stall.' })).toEqual([
    stall,
    degraded,
    { kind: 'overdue', name: 'KafkaAcksAllWritesStalled' },
    { kind: 'level', name: 'critical', text: 'Writes stall.' },
  ])
})

test('consecutive polls form one alarm, even if a figure in the headline changes', () => {
  const lagging = (count: number): Signal => ({ ...warning, text: `${count} replicas lag.` })
  expect(
    judgeFalseAlarms(night([poll(1, lagging(3)), poll(2, lagging(12)), poll(3), poll(4, lagging(3))])),
  ).toMatchObject([
    { at: 1_000, text: 'level warning "3 replicas lag." for 1.0 s; slowest write 0 ms' },
    { at: 4_000, text: 'level warning "3 replicas lag." for 0.0 s; slowest write 0 ms' },
  ])
})
