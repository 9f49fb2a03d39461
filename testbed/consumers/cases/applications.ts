/** Ordinary applications whose commits look like a fault, and two faults that leave no commit to look at. */
import {
  BEHIND,
  busyTopic,
  commitsAt,
  LONG_LIMIT,
  LOST,
  RUNNING,
  START_RARE,
  STOP,
  type Act,
  type Case,
  type Step,
} from '../case.ts'

const THREE_PARTITIONS: Act = { do: 'create topic', brokers: [1, 1, 1] }
const HISTORY: Act = { do: 'burst', records: 1_500, partitions: 3, clockSkewMs: -3_600_000 }
/** Each poll must return the records of all partitions, because the consumer puts most of them back. */
const LARGE_POLLS = { 'max.poll.records': '10000' }
const IN_TURN = [1, 2].map((partition): Step => [100 * partition, { do: 'change', onlyPartition: partition }])

const RETRY_DELAY_SECONDS = 120
/** When records fail, in seconds. The first ones are written before the exporter starts, with earlier timestamps. */
const FAILED_AT = [-112, -95, -90, -61, -48, -20, -17, 9, 14, 47, 52, 55, 90, 118, 121, 150, 183, 190, 222, 251, 280]

const UNTIL_RESTART: NonNullable<Case['phases']> = [
  [10, 'consumers_gone'],
  [185, 'offsets_expired'],
]

/**
 * Imitates a crash with a static member: it does not leave its group when it stops, so Kafka waits for its session to
 * expire.
 */
function crashAt(at: number): Step[] {
  const member = `${at}`
  const config = { 'group.instance.id': member, 'session.timeout.ms': '15000' }
  return [
    [at, { do: 'start', member, commits: false, config }],
    [at + 20, { do: 'stop', member }],
  ]
}

export const APPLICATIONS: readonly Case[] = [
  {
    group: 'backfill',
    client: 'classic',
    truth: 'works off a backlog, one partition at a time',
    isShort: true,
    setUp: [THREE_PARTITIONS, { do: 'burst', records: 1, partitions: 3 }, { do: 'start', config: LARGE_POLLS }],
    steps: [[0, { do: 'change', onlyPartition: 0, perSecond: 10 }], [0, HISTORY], ...IN_TURN],
    phases: [[0, 'catching_up']],
    mayAlert: BEHIND,
  },
  {
    group: 'new-service',
    client: 'classic',
    truth: 'is new, and reads a topic from its start, one partition at a time',
    isShort: true,
    setUp: [THREE_PARTITIONS, HISTORY],
    steps: [[5, { do: 'start', onlyPartition: 0, perSecond: 10, config: LARGE_POLLS }], ...IN_TURN],
    healthy: ['absent'],
    phases: [[5, 'catching_up']],
    mayAlert: BEHIND,
  },
  {
    group: 'sparse-retries',
    client: 'classic',
    truth: 'leaves each of a few records for two minutes',
    isShort: true,
    entry: LONG_LIMIT,
    setUp: [
      THREE_PARTITIONS,
      { do: 'burst', records: 1, partitions: 3, clockSkewMs: -1_000 * RETRY_DELAY_SECONDS },
      { do: 'start', delayMs: 1_000 * RETRY_DELAY_SECONDS },
    ],
    steps: FAILED_AT.map((at, i) => [
      Math.max(0, at),
      { do: 'burst', records: 1, partitions: 1 + (i % 3), clockSkewMs: 1_000 * Math.min(0, at) },
    ]),
    phases: [[0, 'behind']],
  },
  {
    group: 'standby',
    client: 'classic',
    truth: 'has no members, and its offsets are set every 85 s, as by MirrorMaker',
    entry: LONG_LIMIT,
    setUp: [...busyTopic(), { ...START_RARE, assign: [0] }],
    steps: commitsAt([0, 85, 170, 255]),
    healthy: ['no_consumers', 'keeping_up'],
    phases: [[140, 'periodic']],
  },
  {
    group: 'resumes-at-end',
    client: 'classic',
    truth: 'its offsets expire, and its restart skips the waiting records',
    setUp: RUNNING,
    steps: [
      [10, STOP],
      [225, { do: 'start', config: { 'auto.offset.reset': 'latest' } }],
    ],
    phases: [...UNTIL_RESTART, [225, 'records_skipped']],
    says: { records_skipped: /Last committed offsets: \d+ in partition 0/ },
    alert: { name: BEHIND },
    mayAlert: LOST,
  },
  {
    group: 'resumes-at-start',
    client: 'classic',
    truth: 'its offsets expire, and its restart reads the topic again',
    setUp: RUNNING,
    steps: [
      [10, STOP],
      [225, { do: 'start', perSecond: 4 }],
    ],
    phases: [...UNTIL_RESTART, [225, 'behind', 'catching_up']],
    alert: { name: BEHIND },
  },
  {
    group: 'crashes-before-commit',
    client: 'classic',
    truth: 'is new, and crashes before each first commit',
    isShort: true,
    setUp: busyTopic(),
    steps: Array.from({ length: 13 }, (_, round) => crashAt(1 + 23 * round)).flat(),
    healthy: ['absent'],
    phases: [[1, 'rebalancing']],
    alert: { name: BEHIND },
  },
]
