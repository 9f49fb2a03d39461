/** Share groups (KIP-932) and streams groups (KIP-1071), healthy and broken. */
import { BEHIND, EMPTY_TOPIC, RUNNING, START, STOP, STREAMS_TOPICS, type Act, type Case, type Step } from '../case.ts'

const alert = { name: BEHIND }
const JOBS: Act = { do: 'burst', records: 10 }
/** Further batches of jobs. Once all are acknowledged, Kafka's stored start offset stays before the last batch. */
const MORE_JOBS = [10, 25].map((at): Step => [at, JOBS])
const START_STREAMS = { do: 'start', config: { 'group.protocol': 'streams' } } as const

export const GROUP_TYPES: readonly Case[] = [
  { group: 'share-steady', client: 'share', truth: 'keeps up', isShort: true, setUp: RUNNING },
  {
    group: 'share-retention',
    client: 'share',
    truth: 'has acknowledged all that retention deletes',
    setUp: [{ do: 'create topic', brokers: [1], config: { 'retention.ms': '90000' } }, JOBS, START],
    steps: [...MORE_JOBS, [210, { do: 'burst', records: 1 }]],
  },
  {
    group: 'share-slow-record',
    client: 'share',
    truth: 'needs 20 s for one record after a quiet time',
    setUp: [EMPTY_TOPIC, JOBS, START],
    steps: [...MORE_JOBS, [115, { do: 'change', workMs: 20_000 }], [120, { do: 'burst', records: 1 }]],
  },
  {
    group: 'console-share-consumer',
    client: 'share',
    truth: 'a console consumer is abandoned',
    setUp: RUNNING,
    entry: { group: '*' },
    steps: [[40, STOP]],
    phases: [[40, 'no_consumers']],
  },
  {
    group: 'share-gone',
    client: 'share',
    truth: 'the consumer exits',
    setUp: RUNNING,
    steps: [[40, STOP]],
    phases: [[40, 'consumers_gone']],
    alert,
  },
  {
    group: 'share-hung',
    client: 'share',
    truth: 'the consumer hangs',
    setUp: RUNNING,
    steps: [[40, { do: 'change', hangs: true }]],
    phases: [[40, 'stuck', 'not_committing']],
    alert,
  },
  {
    group: 'streams-protocol',
    client: 'streams',
    truth: 'keeps up, in a streams group',
    setUp: [...STREAMS_TOPICS, START_STREAMS],
  },
  {
    group: 'streams-not-ready',
    client: 'streams',
    truth: 'one of its source topics is deleted',
    setUp: [
      ...STREAMS_TOPICS,
      { do: 'create topic', topic: 'other', brokers: [1, 1] },
      { ...START_STREAMS, topics: ['in', 'other'] },
    ],
    steps: [[130, { do: 'delete topic', topic: 'other' }]],
    phases: [[130, 'not_ready']],
    says: { not_ready: /topic .*missing/ },
    alert,
  },
]
