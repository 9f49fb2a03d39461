import { describe, expect, test } from 'vitest'
import { judgeCriticals, judgeFirings, judgeImpacts } from '../../../../testbed/judges/bad-news.ts'
import { judgePages } from '../../../../testbed/judges/good-news.ts'
import { RECEIVERS, runOf } from '../../../../testbed/nights/oracle/run/run.ts'
import { COMMITS, type Notification } from '../../../../testbed/nights/oracle/record.ts'
import { NightBuilder, outcomes } from './night-builder.ts'

type Scene = (night: NightBuilder) => NightBuilder

const served = (): NightBuilder => new NightBuilder({ firstBrokers: [1] }).succeed('orders-0').succeed('audit-0')

function failing(night: NightBuilder, seconds: number, stream = 'orders-0'): NightBuilder {
  for (let i = 0; i < seconds; i++) night.fail(stream).wait(1)
  return night
}

const critical: Scene = (night) => night.add({ kind: 'critical', askedAt: night.now, text: 'The quorum is lost.' })

function alert(
  night: NightBuilder,
  alertname: string,
  severity: string,
  fields: Partial<Notification> = {},
): NightBuilder {
  for (const receiver of RECEIVERS)
    night.add({ kind: 'alert', receiver, status: 'firing', labels: { alertname, severity }, ...fields })
  return night
}

const page = (night: NightBuilder, fields?: Partial<Notification>): NightBuilder =>
  alert(night, 'KafkaPartitionsLeaderless', 'critical', fields)

function outage(night: NightBuilder): NightBuilder {
  const impact = { from: night.now, until: night.now + 2_000 }
  const incident = {
    ...impact,
    impact,
    id: 'a',
    kind: 'outage',
    title: 'Outage',
    isLowerBound: false,
    unwritableMs: {},
    gaps: [],
  }
  return night.add({ kind: 'incidents', incidents: [incident] })
}

const restart: Scene = (night) => night.act('stop', 'kafka3', 'allowed').act('exited', 'kafka3', 'allowed').wait(20)

const led: Scene = (night) => night.add({ kind: 'leaders', processes: ['zk2', 'kafka1'] })

describe.each([
  ['critical', critical, judgeCriticals],
  ['a critical alert', page, judgeFirings],
  ['an impact', outage, judgeImpacts],
])('%s', (_, say, judge) => {
  test.each<[string, string, Scene]>([
    ['violated', 'in a healthy cluster', (night) => night],
    ['violated', 'during a restart that no client notices', restart],
    ['violated', 'after a crash that no client notices', (night) => night.act('kill', 'kafka3').wait(3)],
    ['violated', 'with one voter down', (night) => night.act('kill', 'zk1').wait(3)],
    ['violated', 'long after the recovery', (night) => failing(night, 3).succeed('orders-0').wait(8)],
    ['violated', 'after a mere change of leader', (night) => night.fail('orders-0').succeed('orders-0').wait(3)],
    ['held', 'while writes fail', (night) => failing(night, 3)],
    ['held', 'while commits fail', (night) => failing(night, 3, COMMITS)],
    ['held', 'just after the recovery', (night) => failing(night, 3).succeed('orders-0').wait(5)],
    ['held', 'after a write that stalled', (night) => night.succeed('orders-0', 1, { sentAt: night.now - 1_500 })],
    ['held', 'without a quorum', (night) => night.act('kill', 'zk1').act('kill', 'zk2').wait(30)],
    ['undecided', 'while the exporter is cut off', (night) => night.add({ kind: 'proxy', isUp: false })],
    [
      'violated',
      'once the hidden broker has outlived its session',
      (night) => night.add({ kind: 'proxy', isUp: false }).wait(40),
    ],
    ['undecided', "after the crash of the quorum's leader", (night) => led(night).act('kill', 'zk2').wait(3)],
    ['undecided', 'after the crash of the controller', (night) => led(night).act('kill', 'kafka1').wait(3)],
    ['violated', 'after the crash of a follower', (night) => led(night).act('kill', 'zk1').wait(3)],
    ['violated', 'after an election', (night) => led(night.add({ kind: 'leaders', processes: [] }).wait(2)).wait(8)],
    ['undecided', "while the canary is a broker's only client", (night) => night.view({}, [3])],
    ['violated', "while the canary's broker serves other clients", (night) => night.view({}, [1])],
    ['undecided', 'on a starved machine', (night) => night.add({ kind: 'stall', ms: 3_000 })],
    ['undecided', "after a crash of the canary's leader", (night) => night.view({}, [3]).act('kill', 'kafka3')],
    ['violated', "during a restart of the canary's only replica", (night) => restart(night.view({}, [3]))],
  ])('is %s %s', (outcome, _when, scene) => {
    expect(outcomes(judge(runOf(say(scene(served())).record())))).toEqual([outcome])
  })
})

test('a stopping broker justifies no critical level', () => {
  const night = critical(served().act('stop', 'kafka3', 'allowed'))
  expect(outcomes(judgeCriticals(runOf(critical(night.wait(0.6)).record())))).toEqual(['violated'])
})

test.each([
  ['2.6.0', 'undecided'],
  ['3.9.1', 'violated'],
])('on Kafka %s, a critical that only the ISR in the metadata supports is %s', (kafka, outcome) => {
  const night = new NightBuilder({ kafka }).add({ kind: 'min-isr', scope: 'topic', name: 'orders', value: 2 })
  night
    .view({ 'orders-0': { isr: [1] } })
    .succeed('orders-0')
    .wait(7)
  expect(outcomes(judgeCriticals(runOf(critical(night).record())))).toEqual([outcome])
})

test('a critical level that was justified at first must end after the recovery', () => {
  const night = critical(failing(served(), 3)).succeed('orders-0').wait(8)
  expect(outcomes(judgeCriticals(runOf(critical(night).record())))).toEqual(['violated'])
})

test.each<[string, string, Scene]>([
  ['held', 'after a crash', (night) => night.act('kill', 'kafka3').wait(20)],
  ['held', 'after a stop without a turn', (night) => night.act('stop', 'kafka3').wait(20)],
  ['held', 'after the turn has expired', (night) => restart(night).wait(80)],
  ['violated', 'during a turn', restart],
  ['violated', 'during a reassignment', (night) => night.view({ 'orders-0': { replicas: [1, 2, 3] } }).wait(20)],
  [
    'violated',
    'about a removed broker',
    (night) => night.act('stop', 'kafka3', 'operator').act('absent', 'kafka3', 'operator').wait(20),
  ],
])('a warning is %s %s', (outcome, _, scene) => {
  expect(outcomes(judgeFirings(runOf(alert(scene(served()), 'KafkaBrokerDown', 'warning').record())))).toEqual([
    outcome,
  ])
})

test('an alert about lost records needs a loss', () => {
  const judge = (night: NightBuilder): string[] =>
    outcomes(judgeFirings(runOf(alert(night.read(), 'KafkaRecordsTruncated', 'critical').record())))
  expect(judge(restart(served()))).toEqual(['violated'])
  expect(judge(served().act('kill', 'kafka3'))).toEqual(['violated'])
  expect(judge(served().act('kill', 'kafka1'))).toEqual(['undecided'])
  expect(judge(served().truncate('orders-0', 0))).toEqual(['held'])
})

describe('the alert for failing clients', () => {
  const judge = (night: NightBuilder): string[] => outcomes(judgePages(runOf(night.read().record())))

  test.each<[string, string[], Scene]>([
    ['comes in time', ['held'], (night) => page(failing(night, 15))],
    ['is still firing', ['held'], (night) => failing(page(night), 20)],
    ['is not due yet', [], (night) => failing(night, 15)],
    ['never comes', ['violated'], (night) => failing(night, 20)],
    ['never comes for commits', ['violated'], (night) => failing(night, 20, COMMITS)],
    ['comes late', ['violated'], (night) => page(failing(night, 20))],
    ['is a mere warning', ['violated'], (night) => failing(alert(night, 'KafkaBrokerDown', 'warning'), 20)],
    ['misses the webhook', ['violated'], (night) => failing(page(night, { receiver: 'alertmanager' }), 20)],
    ['was resolved before', ['violated'], (night) => failing(page(page(night), { status: 'resolved' }), 20)],
    ['is not due without an exporter', [], (night) => failing(night.add({ kind: 'exporter', verb: 'kill' }), 20)],
  ])('%s', (_, expected, scene) => {
    expect(judge(scene(served().act('kill', 'kafka1')))).toEqual(expected)
  })

  test('is not required for impact that was accepted, but is for any other', () => {
    const accepted = (): NightBuilder => served().allowedStop('kafka1', ['single-replica'])
    expect(judge(failing(accepted(), 20, 'audit-0'))).toEqual([])
    expect(judge(failing(accepted(), 20))).toEqual(['violated'])
  })
})
