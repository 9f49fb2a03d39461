/** Groups in trouble. Kafka deletes offsets 180 s after their last use, and the exporter restarts at 160 s. */
import { BEHIND, busyTopic, LOST, RUNNING, START, STOP, STREAMS_TOPICS, withClients, type Case } from '../case.ts'

const alert = { name: BEHIND }
const TWO_PARTITIONS = busyTopic({ partitions: 2 })
const TWO_SERVICES: Case['setUp'] = [
  ...RUNNING,
  ...busyTopic({ topic: 'other' }),
  { do: 'start', member: 'b', topics: ['other'] },
]
const SHORT_RETENTION = busyTopic({ perSecond: 10, config: { 'retention.ms': '20000', 'segment.ms': '5000' } })
const SHORT_POLL_INTERVAL = { 'max.poll.interval.ms': '6000' }

export const FAULTS: readonly Case[] = [
  ...withClients(['classic', 'consumer'], {
    group: 'blocked',
    truth: 'a record blocks one partition',
    isShort: true,
    setUp: [...TWO_PARTITIONS, START],
    steps: [[10, { do: 'change', blockedPartition: 1 }]],
    phases: [[10, 'stuck']],
    partition: 1,
    alert: { name: BEHIND, within: 90 },
  }),
  // The exporter polls faster for a minute after another case has changed a topic. These groups pass their limit
  // later, at three points of the calm cycle of 15 s.
  ...[62, 67, 72].map((at): Case => ({
    group: `blocked-at-${at}`,
    client: 'classic',
    truth: 'a record blocks one partition in calm times',
    setUp: [...TWO_PARTITIONS, START],
    steps: [[at, { do: 'change', blockedPartition: 1 }]],
    phases: [[at, 'stuck']],
    partition: 1,
    alert: { name: BEHIND, within: 90 },
  })),
  {
    group: 'unblocked',
    client: 'classic',
    truth: 'a blocked partition recovers',
    setUp: [...TWO_PARTITIONS, START],
    steps: [
      [17, { do: 'change', blockedPartition: 1 }],
      [125, { do: 'change', blockedPartition: -1 }],
    ],
    phases: [
      [17, 'stuck'],
      [125, 'keeping_up'],
    ],
    alert: { name: BEHIND, within: 90, resolvesAfter: 125 },
  },
  {
    group: 'dies-behind',
    client: 'classic',
    truth: 'too slow, then its last consumer exits',
    setUp: [...busyTopic({ perSecond: 10 }), START],
    steps: [
      [10, { do: 'change', perSecond: 1 }],
      [130, STOP],
    ],
    phases: [
      [10, 'too_slow'],
      [130, 'consumers_gone'],
    ],
    alert,
  },
  ...withClients(['consumer', 'librdkafka'], {
    group: 'expires',
    truth: 'the consumer exits, later the offsets expire',
    isShort: true,
    setUp: RUNNING,
    steps: [[10, STOP]],
    phases: [
      [10, 'consumers_gone'],
      [185, 'offsets_expired'],
    ],
    alert,
  }),
  {
    group: 'dies-at-restart',
    client: 'classic',
    truth: 'the consumer exits just before the exporter restarts',
    setUp: RUNNING,
    steps: [[150, STOP]],
    phases: [[150, 'consumers_gone']],
    alert,
  },
  ...['earliest', 'latest'].map((reset): Case => ({
    group: `overtaken-${reset}`,
    client: 'classic',
    truth: 'retention overtakes a running consumer',
    setUp: [...SHORT_RETENTION, { do: 'start', config: { 'auto.offset.reset': reset } }],
    steps: [[10, { do: 'change', perSecond: 3 }]],
    healthy: ['keeping_up', 'too_slow'],
    phases: [[10, 'records_skipped']],
    alert: { name: LOST },
  })),
  {
    group: 'overtaken-paused',
    client: 'classic',
    truth: 'retention overtakes a consumer that hangs for 50 s',
    isShort: true,
    setUp: [...busyTopic({ config: { 'retention.ms': '10000', 'segment.ms': '5000' } }), START],
    steps: [
      [5, { do: 'change', hangs: true }],
      [55, { do: 'change', hangs: false }],
    ],
    // The records are lost at their deletion, which the consumer notices only later.
    phases: [[5, 'records_skipped']],
    alert: { name: LOST, dueAt: 20 },
    mayAlert: BEHIND,
  },
  {
    group: 'added-partitions',
    client: 'classic',
    truth: 'assign() misses two added partitions',
    // It has no members, so only a second poll can show it at work.
    healthy: ['keeping_up', 'no_consumers'],
    setUp: [...busyTopic(), { do: 'start', assign: [0] }],
    steps: [
      [20, { do: 'add partitions', from: 1, to: 3 }],
      [22, { do: 'write', partitions: 3, perSecond: 2 }],
    ],
    phases: [[20, 'unread_partitions']],
    alert,
  },
  {
    group: 'one-service-dies',
    client: 'classic',
    truth: 'one of two services exits; the entry names its topic',
    setUp: TWO_SERVICES,
    entry: { topic: ['one-service-dies-in', 'one-service-dies-other'] },
    steps: [[40, { do: 'stop', member: 'b' }]],
    phases: [
      [40, 'unread_partitions'],
      [215, 'unread_partitions', 'offsets_expired'],
    ],
    alert,
  },
  {
    group: 'unnamed-service-dies',
    client: 'consumer',
    truth: 'one of two services exits; no entry names its topic',
    setUp: TWO_SERVICES,
    steps: [[130, { do: 'stop', member: 'b' }]],
    phases: [[130, 'unread_partitions']],
    mayAlert: BEHIND,
  },
  ...withClients(['classic', 'consumer'], {
    group: 'hung-rebalance',
    truth: 'a rebalance waits for a member that hangs',
    isShort: true,
    setUp: [...TWO_PARTITIONS, START],
    steps: [
      [10, { do: 'change', hangs: true }],
      [18, { do: 'start', member: 'b' }],
    ],
    phases: [[10, 'rebalancing']],
    alert,
  }),
  {
    group: 'endless-rebalance',
    client: 'classic',
    truth: 'each batch exceeds max.poll.interval.ms',
    setUp: [
      ...TWO_PARTITIONS,
      { do: 'start', config: SHORT_POLL_INTERVAL },
      { do: 'start', member: 'b', config: SHORT_POLL_INTERVAL },
    ],
    steps: [
      [20, { do: 'change', workMs: 8_000 }],
      [23, { do: 'change', member: 'b', workMs: 9_000 }],
    ],
    phases: [[20, 'rebalancing']],
    alert,
  },
  {
    group: 'hung-streams',
    client: 'streams',
    truth: 'the stream thread hangs',
    setUp: [...STREAMS_TOPICS, START],
    steps: [[20, { do: 'change', hangs: true }]],
    phases: [[20, 'not_committing']],
    alert,
  },
  {
    group: 'slow',
    client: 'consumer',
    truth: 'reads 3 of 10 records a second',
    setUp: [...busyTopic({ perSecond: 10 }), START],
    steps: [[10, { do: 'change', perSecond: 3 }]],
    phases: [[10, 'too_slow']],
    alert,
  },
  {
    group: 'recovering',
    client: 'classic',
    truth: 'pauses for 130 s, then reads 13 for each 10 new records',
    setUp: [...busyTopic({ perSecond: 10 }), START],
    steps: [
      [5, { do: 'change', perSecond: 0 }],
      [135, { do: 'change', perSecond: 13 }],
    ],
    phases: [
      [5, 'stuck', 'not_committing'],
      [135, 'catching_up'],
    ],
    alert,
  },
  {
    group: 'open-transaction',
    client: 'librdkafka',
    truth: 'an open transaction blocks read_committed',
    setUp: RUNNING,
    steps: [[20, { do: 'burst', records: 1, transaction: 'open' }]],
    phases: [[20, 'open_transaction']],
    alert,
  },
  {
    group: 'never-exists',
    client: 'classic',
    truth: 'an expected group never starts',
    isShort: true,
    setUp: [],
    entry: { group: 'never-exists' },
    phases: [[0, 'missing']],
    alert: { name: BEHIND, dueAt: 0 },
  },
  {
    group: 'never-seen-alive',
    client: 'classic',
    truth: 'an expected group exits before the exporter starts',
    setUp: RUNNING,
    entry: { group: 'never-seen-alive' },
    steps: [[0, STOP]],
    phases: [
      [0, 'consumers_gone'],
      [165, 'offsets_expired', 'missing'],
    ],
    alert,
  },
  {
    group: 'deleted',
    client: 'classic',
    truth: 'an expected group is deleted',
    setUp: RUNNING,
    entry: { group: 'deleted' },
    steps: [
      [40, STOP],
      [42, { do: 'delete group' }],
    ],
    phases: [[40, 'missing']],
    alert: { name: BEHIND, dueAt: 42 },
  },
  {
    group: 'offline',
    client: 'classic',
    truth: 'one of its partitions has no leader',
    setUp: [{ do: 'create topic', brokers: [1, 2] }, { do: 'write', partitions: 2, perSecond: 2 }, START],
    // Last, because the exporter polls faster in an outage, which would shorten the other cases' delays.
    steps: [[260, { do: 'kill broker 2' }]],
    phases: [[260, 'waiting_for_kafka']],
  },
]
