/** The faults in which a request can hold a broker's thread. */
import { AFFECTED, HEALTHY, type Case, type Step } from './case.ts'

const arms = ['none', 'one', 'two', 'late', 'check'] as const

/**
 * Sets up the affected topic on the disk that hangs, and the healthy one on a second disk. Broker 2 replicates the
 * former and broker 1 the latter, so that no replica fetcher serves both.
 */
const twoDisks = (...onHungDisk: readonly Step[]): readonly Step[] => [
  ['create topic', '__consumer_offsets', '1'],
  ['create topic', AFFECTED, '3:2,3:2,2:3'],
  ...onHungDisk,
  ['add healthy disk'],
  ['create topic', HEALTHY, '3:1'],
  ['write', 0, 20],
]

const hangWrite: readonly Step[] = [['freeze disk'], ['write in vain', 0], ['await thread in', /appendAsLeader/]]

const hungDisk = {
  versions: ['3.9.1', '4.4.0'],
  cluster: {
    mode: 'kraft',
    coordinators: 1,
    copiesStorage: true,
    freezableDisks: [3],
    // Broker 3 restarts for its second disk, and must then get its leaderships back.
    brokerConfig: { 'offsets.topic.num.partitions': '1', 'leader.imbalance.check.interval.seconds': '1' },
  },
  arms,
  holdSeconds: 45,
  setUp: twoDisks(),
  repair: [['thaw disk']],
  hungWrites: 1,
  knows: 'brokers',
} as const satisfies Partial<Case>

export const cases: readonly Case[] = [
  {
    id: 'H1',
    name: 'last-broker',
    about: "two nodes die, and an ISR shrink waits for ZooKeeper with the partition's lock",
    versions: ['2.6.0'],
    cluster: { mode: 'zookeeper', brokerConfig: { 'replica.lag.time.max.ms': '10000' } },
    arms,
    holdSeconds: 45,
    setUp: [
      ['create topic', HEALTHY, '3'],
      ['create topic', AFFECTED, '3:1'],
    ],
    fault: [
      ['kill', 'node1', 'node2'],
      ['write in vain', 0],
      ['await thread in', /\.shrinkIsr/],
    ],
    repair: [['start', 'zk1', 'zk2']],
    hungWrites: 0,
  },
  {
    ...hungDisk,
    id: 'H2',
    name: 'hung-disk',
    about: "one of two disks hangs, and a write keeps the log's lock",
    versions: ['4.4.0'],
    holdSeconds: 90,
    fault: [...hangWrite, ['write in vain', 2]],
  },
  {
    ...hungDisk,
    id: 'H2',
    name: 'hung-disk-options',
    about: 'the same with --topic.record-times, and the canary on the hung disk',
    versions: ['4.4.0'],
    arms: ['one', 'two', 'late'],
    holdSeconds: 150,
    setUp: twoDisks(['create topic', 'canary', '1:2:3,2:3:1,3:1:2']),
    // Only new records make the exporter ask for a record's time again.
    fault: [['write', 0, 1], ...hangWrite],
    hasCanary: true,
    flags: ['--topic.record-times'],
  },
  {
    ...hungDisk,
    id: 'H3',
    name: 'hung-leader',
    about: "a leader moves onto the hung disk, and keeps the partition's lock",
    // A controlled shutdown can hang for minutes.
    fault: [...hangWrite, ['kill', 'kafka2'], ['await thread in', /\.makeLeader/]],
  },
  {
    ...hungDisk,
    id: 'H4',
    name: 'hung-segment',
    about: 'a lagging group commits an offset in the segment whose write hangs',
    setUp: [...twoDisks(), ['commit', 50]],
    fault: [...hangWrite, ['commit', 120]],
  },
  {
    ...hungDisk,
    id: 'H4',
    name: 'hung-segment-busy',
    about: 'the same on a partition that took writes until the disk hung',
    arms: ['one'],
    setUp: [...twoDisks(), ['commit', 50]],
    fault: [['write', 0, 1], ['sleep', 5], ['write', 0, 1], ...hangWrite, ['commit', 120]],
  },
  {
    id: 'H5',
    name: 'no-zookeeper',
    about: 'ZooKeeper has no quorum, and the exporter has no --zookeeper.server',
    versions: ['3.9.1'],
    cluster: { mode: 'zookeeper' },
    arms: ['none', 'one', 'two', 'check', 'starts'],
    holdSeconds: 45,
    setUp: [['create topic', HEALTHY, '3:1']],
    fault: [
      ['kill', 'zk1', 'zk2'],
      ['sleep', 5],
    ],
    repair: [['start', 'zk1', 'zk2']],
    hungWrites: 0,
    knows: 'brokers',
  },
  {
    id: 'H6',
    name: 'config-lock',
    about: "a change of num.replica.fetchers waits for a hung fetcher, and keeps the configs' lock",
    versions: ['3.9.1'],
    cluster: {
      mode: 'zookeeper',
      coordinators: 1,
      freezableDisks: [3],
      brokerConfig: { ...hungDisk.cluster.brokerConfig, 'replica.lag.time.max.ms': '10000' },
    },
    arms,
    // Configs are read rarely, so requests without a limit need about this long to take every handler.
    holdSeconds: 75,
    setUp: twoDisks(),
    fault: [
      ['freeze disk'],
      ['write in vain', 2],
      ['await thread in', /appendAsFollower/],
      ['configure', 'num.replica.fetchers', '2'],
      ['await thread in', /resizeThreadPool/],
    ],
    repair: [['thaw disk']],
    hungWrites: 0,
  },
  {
    id: 'H7',
    name: 'slow-authorizer',
    about: 'the authorizer needs a second for each of the 20 topics of a Metadata request',
    versions: ['4.4.0'],
    cluster: { mode: 'kraft', coordinators: 1, copiesStorage: true },
    arms: ['none', 'two', 'late'],
    holdSeconds: 60,
    setUp: [
      ['create topic', 'canary', '1:2,2:1,3:2'],
      ['create topic', HEALTHY, '3:1'],
      ['create topic', AFFECTED, '3:2'],
      ...Array.from({ length: 16 }, (_, index): Step => ['create topic', `topic-${index}`, '1:2']),
    ],
    fault: [
      ['delay authorizer', 1_000],
      ['create topic', 'new', '3:2'],
    ],
    repair: [['delay authorizer', 0]],
    hungWrites: 0,
    hasCanary: true,
    hasSlowAuthorizer: true,
    newTopic: 'new',
  },
]

/**
 * The canary's topic is created first, so that it is on the disk that hangs. Broker 3 follows none of its partitions:
 * a hung fetcher would block a change of leaders before the case reaches its own lock.
 */
export function withCanary(plain: Case): Case {
  if (plain.hasCanary === true) return plain
  return {
    ...plain,
    name: `${plain.name}-canary`,
    setUp: [['create topic', 'canary', '1:2,2:1,3:2'], ...plain.setUp],
    hasCanary: true,
  }
}
