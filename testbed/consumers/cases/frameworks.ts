/** Public reports about frameworks: five healthy, then five broken. A plain consumer imitates how each reads and commits. */
import {
  BEHIND,
  busyTopic,
  commitsAt,
  EMPTY_TOPIC,
  LONG_LIMIT,
  OFF_BY_ONE_TEXTS,
  PAUSE_TEXTS,
  RUNNING,
  START,
  START_RARE,
  STOP,
  type Case,
} from '../case.ts'

const alert = { name: BEHIND }
const START_FLINK = { do: 'start', assign: [0], commitEveryMs: 10_000 } as const
const START_LOGSTASH = {
  do: 'start',
  topics: ['in', 'other'],
  config: { 'partition.assignment.strategy': 'org.apache.kafka.clients.consumer.RoundRobinAssignor' },
} as const

export const FRAMEWORKS: readonly Case[] = [
  {
    group: 'spring-retry-delay',
    client: 'classic',
    truth: 'leaves each record of a retry topic for 30 s',
    report: 'https://github.com/spring-projects/spring-kafka/issues/2009',
    setUp: RUNNING,
    steps: [[0, { do: 'change', delayMs: 30_000 }]],
  },
  {
    group: 'spring-interceptor',
    client: 'classic',
    truth: 'keeps up, but commits only when a record passes its filter',
    report: 'https://github.com/spring-projects/spring-kafka/issues/2372',
    setUp: [...busyTopic(), START_RARE],
    entry: LONG_LIMIT,
    steps: commitsAt([0, 10, 25, 40, 130, 145, 280]),
    healthy: ['keeping_up', 'periodic', 'behind', 'not_committing'],
    says: PAUSE_TEXTS,
  },
  {
    group: 'flink-markers',
    client: 'classic',
    truth: 'uses assign(); a quiet topic ends with an aborted transaction',
    report: 'https://github.com/apache/flink-connector-kafka/pull/293',
    setUp: [EMPTY_TOPIC, { do: 'burst', records: 3, transaction: 'committed' }, START_FLINK],
    steps: [
      [20, { do: 'burst', records: 3, transaction: 'committed' }],
      [50, { do: 'burst', records: 3, transaction: 'committed' }],
      [55, { do: 'burst', records: 3, transaction: 'aborted' }],
    ],
    // Without members or new records, nothing shows that the application runs, so `no_consumers` is accepted.
    healthy: ['keeping_up', 'no_consumers'],
  },
  {
    group: 'connect-s3',
    client: 'classic',
    truth: 'has written everything, with a lag of 1 in each of two topics',
    report: 'https://github.com/lensesio/stream-reactor/issues/1132',
    setUp: [
      ...busyTopic(),
      ...busyTopic({ topic: 'other' }),
      { do: 'start', topics: ['in', 'other'], commitShift: -1, commitEveryMs: 20_000 },
    ],
    steps: [
      [30, { do: 'write', perSecond: 0 }],
      [120, { do: 'write', topic: 'other', perSecond: 0 }],
    ],
    phases: [[30, 'unknown']],
    says: OFF_BY_ONE_TEXTS,
  },
  {
    group: 'connect-snowflake',
    client: 'classic',
    truth: 'has written everything, but commits the last batch only with the next',
    report: 'https://github.com/snowflakedb/snowflake-kafka-connector/issues/921',
    setUp: [...busyTopic({ partitions: 2 }), START],
    steps: [
      [40, { do: 'change', commits: false }],
      [45, { do: 'write', perSecond: 0 }],
    ],
    // Kafka shows the same for a consumer that hangs on that batch, so the alert cannot be avoided.
    phases: [[40, 'not_committing']],
    says: PAUSE_TEXTS,
    mayAlert: BEHIND,
  },
  {
    group: 'quarkus-unacknowledged',
    client: 'classic',
    truth: 'one record is never acknowledged, and 52 s later all reading stops',
    report: 'https://github.com/smallrye/smallrye-reactive-messaging/issues/3281',
    setUp: [...busyTopic({ partitions: 2 }), { do: 'start', commitEveryMs: 5_000 }],
    steps: [
      [30, { do: 'change', blockedPartition: 1 }],
      [82, { do: 'change', hangs: true }],
    ],
    phases: [[30, 'stuck', 'not_committing']],
    alert,
  },
  {
    group: 'logstash-partition',
    client: 'classic',
    truth: 'one of two threads stops reading one assigned partition',
    report: 'https://github.com/logstash-plugins/logstash-input-kafka/issues/338',
    setUp: [
      ...busyTopic({ partitions: 3 }),
      ...busyTopic({ topic: 'other', partitions: 2 }),
      START_LOGSTASH,
      { ...START_LOGSTASH, member: 'b' },
    ],
    steps: [[40, { do: 'change', blockedPartition: 2 }]],
    phases: [[40, 'stuck']],
    partition: 2,
    alert,
  },
  {
    group: 'spring-never-resumed',
    client: 'classic',
    truth: 'a partition with one record stays paused after a deployment',
    report: 'https://github.com/spring-projects/spring-kafka/issues/2525',
    setUp: [EMPTY_TOPIC, { do: 'burst', records: 1 }, START],
    steps: [
      [36, { do: 'change', blockedPartition: 0 }],
      [40, { do: 'burst', records: 1 }],
      [45, { do: 'start', member: '0', delayMs: 60_000 }],
      [60, { do: 'stop', member: '0' }],
    ],
    phases: [[40, 'stuck', 'not_committing']],
    alert,
  },
  {
    group: 'flink-no-checkpoints',
    client: 'classic',
    truth: 'uses assign(); after an upgrade no checkpoint commits offsets',
    report: 'https://github.com/apache/flink/pull/14846',
    setUp: [...busyTopic(), START_FLINK],
    steps: [
      [130, STOP],
      [135, { ...START_FLINK, commits: false }],
    ],
    healthy: ['keeping_up', 'no_consumers'],
    // Kafka shows the same for a job that has exited.
    phases: [[130, 'not_committing', 'consumers_gone']],
    says: { ...PAUSE_TEXTS, consumers_gone: PAUSE_TEXTS.not_committing },
    alert,
  },
  {
    group: 'connect-clickhouse',
    client: 'classic',
    truth: 'is down for 90 s, and then too slow to catch up',
    report: 'https://github.com/ClickHouse/clickhouse-kafka-connect/issues/651',
    setUp: [...busyTopic({ perSecond: 10 }), START],
    steps: [
      [20, STOP],
      [110, { do: 'start', perSecond: 6, commitEveryMs: 20_000 }],
    ],
    phases: [
      [20, 'consumers_gone'],
      [110, 'too_slow'],
    ],
    alert,
  },
]
