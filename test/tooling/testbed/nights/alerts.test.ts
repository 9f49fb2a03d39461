import { expect, test } from 'vitest'
import { judgeAlerts } from '../../../../testbed/nights/oracle/judges/alerts.ts'
import { notificationsOf } from '../../../../testbed/nights/oracle/receiver.ts'
import { COMMITS } from '../../../../testbed/nights/oracle/record.ts'
import { NightBuilder, outcomes } from './night-builder.ts'

function resolves(night: NightBuilder, alertname: string): string[] {
  night.add({ kind: 'alert', receiver: 'webhook', status: 'resolved', labels: { alertname, broker: '1' } })
  return outcomes(judgeAlerts(night.record()))
}

const rejected = 'NotEnoughReplicasException'
const causes: readonly (readonly [string, (night: NightBuilder) => NightBuilder])[] = [
  ['KafkaBrokerDown', (night) => night.act('kill', 'kafka1')],
  ['KafkaHaClusterUnreachable', (night) => night.act('kill', 'kafka1').act('kill', 'kafka2').act('pause', 'kafka3')],
  ['KafkaQuorumLost', (night) => night.act('kill', 'zk1').act('kill', 'zk2')],
  ['KafkaControllerUnableToAct', (night) => night.act('kill', 'zk1').act('kill', 'zk2')],
  ['KafkaQuorumNoFailureMargin', (night) => night.act('kill', 'zk1')],
  ['KafkaPartitionsLeaderless', (night) => night.view({ 'audit-0': { leader: -1 } })],
  ['KafkaPartitionLeadersUnreachable', (night) => night.act('pause', 'kafka1')],
  ['KafkaAcksAllWritesStalled', (night) => night.act('pause', 'kafka2')],
  [
    'KafkaAcksAllWritesStalled',
    (night) =>
      night
        .wait(9)
        .fail('orders-0')
        .add({ kind: 'appended', partitions: ['orders-0'] })
        .fail('orders-0')
        .wait(-9),
  ],
  ['KafkaBrokerDegraded', (night) => night.impair({ type: 'frozen disk', broker: 1 })],
  [
    'KafkaPartitionsUnderReplicated',
    (night) => night.impair({ type: 'cannot fetch', broker: 1 }).view({ 'orders-0': { leader: 2, isr: [2] } }),
  ],
  [
    'KafkaPartitionsUnderMinIsr',
    (night) => night.wait(9).fail('orders-0', rejected).fail('orders-0', rejected).wait(-9),
  ],
  ['KafkaConsumerGroupsStalled', (night) => night.wait(9).fail(COMMITS).fail(COMMITS).wait(-9)],
]

test.each(causes)('%s may resolve in a healthy cluster, and not while its condition holds', (name, cause) => {
  expect(resolves(new NightBuilder().wait(10), name)).toEqual(['held'])
  expect(resolves(cause(new NightBuilder()).wait(10), name)).toEqual(['violated'])
})

test('a condition that has only just returned may not have been noticed', () => {
  expect(resolves(new NightBuilder().wait(10).act('kill', 'kafka1').wait(1), 'KafkaBrokerDown')).toEqual(['held'])
})

test('another broker does not keep the alert open', () => {
  expect(resolves(new NightBuilder().act('kill', 'kafka2').wait(10), 'KafkaBrokerDown')).toEqual(['held'])
})

test('a degraded broker that was killed is a matter for another alert', () => {
  const night = new NightBuilder().impair({ type: 'frozen disk', broker: 1 }).act('kill', 'kafka1', 'step').wait(10)
  expect(resolves(night, 'KafkaBrokerDegraded')).toEqual(['held'])
})

test('an alert whose condition the night does not know is undecided', () => {
  expect(resolves(new NightBuilder(), 'KafkaDiskFullSoon')).toEqual(['undecided'])
})

test('for an Alertmanager an alert is resolved when its end has passed', () => {
  const body = ['1970-01-01T00:00:01Z', '1970-01-01T00:00:09Z'].map((endsAt) => ({ labels: {}, endsAt }))
  expect(notificationsOf('/api/v2/alerts', body, 5_000).map(({ status }) => status)).toEqual(['resolved', 'firing'])
})
