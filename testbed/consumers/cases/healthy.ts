/** Groups that must raise no alert. The limit of one minute stands for the default of two hours. */
import {
  busyTopic,
  EMPTY_TOPIC,
  RUNNING,
  START,
  STOP,
  STREAMS_TOPICS,
  withClients,
  type Case,
  type Step,
} from '../case.ts'

export const HEALTHY: readonly Case[] = [
  ...withClients(['classic', 'consumer', 'librdkafka'], {
    group: 'steady',
    truth: 'keeps up',
    isShort: true,
    setUp: RUNNING,
  }),
  {
    group: 'steady-streams',
    client: 'streams',
    truth: 'keeps up, and purges its repartition topic',
    isShort: true,
    setUp: [...STREAMS_TOPICS, START],
  },
  {
    group: 'exactly-once',
    client: 'streams',
    truth: 'keeps up, in transactions',
    setUp: [
      ...STREAMS_TOPICS,
      { do: 'start', config: { 'processing.guarantee': 'exactly_once_v2', 'transaction.timeout.ms': '60000' } },
    ],
  },
  {
    group: 'batch',
    client: 'classic',
    truth: 'runs for 6 s every 45 s',
    setUp: RUNNING,
    steps: [5, 50, 95, 140, 185, 230].flatMap((at): Step[] => [
      [at, STOP],
      [at + 39, START],
    ]),
    healthy: ['keeping_up', 'periodic', 'no_consumers'],
  },
  {
    group: 'checkpoints',
    client: 'classic',
    truth: 'uses assign(), and commits every 40 s',
    setUp: [...busyTopic(), { do: 'start', assign: [0], commitEveryMs: 40_000 }],
    healthy: ['keeping_up', 'periodic', 'no_consumers'],
  },
  {
    group: 'rare-commits',
    client: 'consumer',
    truth: 'subscribes, and commits every 40 s',
    setUp: [...busyTopic(), { do: 'start', commitEveryMs: 40_000 }],
    healthy: ['keeping_up', 'periodic'],
  },
  {
    group: 'quiet',
    client: 'librdkafka',
    truth: 'gets a record every 100 s',
    setUp: [EMPTY_TOPIC, { do: 'burst', records: 1 }, START],
    steps: [100, 200].map((at) => [at, { do: 'burst', records: 1 }]),
  },
  ...withClients(['classic', 'librdkafka'], {
    group: 'marker',
    truth: 'a quiet topic ends with a transaction marker',
    isShort: true,
    setUp: [EMPTY_TOPIC, { do: 'burst', records: 3, transaction: 'committed' }, START],
    steps: [5, 140].map((at) => [at, { do: 'burst', records: 3, transaction: 'committed' }]),
  }),
  ...withClients(['classic', 'consumer'], {
    group: 'deployment',
    truth: 'its members are replaced in turn',
    // Unknown while a rebalance is in progress.
    healthy: ['keeping_up', 'unknown'],
    setUp: [...busyTopic({ partitions: 2 }), { do: 'start', member: '0' }, { do: 'start', member: '1' }],
    steps: [0, 1, 2, 3].flatMap((old): Step[] => [
      [40 + old * 14, { do: 'start', member: `${old + 2}` }],
      [47 + old * 14, { do: 'stop', member: `${old}` }],
    ]),
  }),
  {
    group: 'replay',
    client: 'classic',
    truth: 'reads the last 40 s again',
    setUp: [EMPTY_TOPIC, { do: 'burst', records: 1 }, START],
    steps: [
      [20, { do: 'write', perSecond: 4 }],
      [60, { do: 'change', seekTo: 1, perSecond: 6 }],
    ],
    healthy: ['keeping_up', 'catching_up', 'behind'],
  },
  {
    group: 'short-retention',
    client: 'classic',
    truth: 'keeps up with a topic that retains 20 s',
    setUp: [...busyTopic({ config: { 'retention.ms': '20000', 'segment.ms': '5000' } }), START],
  },
  {
    group: 'console-consumer-4711',
    client: 'classic',
    truth: 'a console consumer is abandoned',
    setUp: RUNNING,
    entry: { group: '*' },
    steps: [[20, STOP]],
    healthy: ['keeping_up', 'no_consumers', 'absent'],
  },
  {
    group: 'anonymous.3f2b8c1e-7a44-4d0e-9b1a-5c6d7e8f9a0b',
    client: 'classic',
    truth: 'has a generated id, and a deployment replaces it',
    setUp: RUNNING,
    steps: [
      [40, STOP],
      [45, { do: 'start', groupId: 'anonymous.c07e4a92-5b1d-4f36-a8c3-72d9e0b6f415' }],
    ],
    phases: [[40, 'no_consumers', 'absent']],
  },
  {
    group: 'abandoned',
    client: 'librdkafka',
    truth: 'was abandoned before the exporter started',
    setUp: RUNNING,
    steps: [[0, STOP]],
    healthy: ['no_consumers', 'absent'],
  },
  {
    group: 'dropped-topic',
    client: 'classic',
    truth: 'a new release no longer reads one topic',
    setUp: [...busyTopic(), ...busyTopic({ topic: 'old' }), { do: 'start', topics: ['in', 'old'] }],
    steps: [
      [20, { do: 'start', member: 'b' }],
      [26, STOP],
    ],
    healthy: ['keeping_up', 'unread_partitions'],
  },
]
