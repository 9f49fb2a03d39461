/** For each kind of fault, the recording of a real run, and the story with the same cluster, acts and times. */
import type { Act, Setup, Story } from '../../../testbed/simulator/story.ts'
import { cases, VICTIM } from '../../../testbed/trials/faults/cases.ts'

export interface Pair {
  /** In test/fixtures/recordings. */
  readonly recording: string
  readonly story: Story
  /** What both must raise, in this order. */
  readonly alerts: readonly string[]
}

type Script = readonly (readonly [second: number, ...Act[]])[]

function storyOf(setup: Setup, script: Script): Story {
  const timed = script.flatMap(([second, ...acts]) => acts.map((act) => ({ second, act })))
  return { setup, acts: timed.map(({ second, act }, i) => ({ ...act, after: second - (timed[i - 1]?.second ?? 0) })) }
}

const on = (action: 'stop' | 'kill' | 'start' | 'pause', ...brokers: number[]): Act[] =>
  brokers.map((broker) => ({ do: action, broker }))
const voters = (action: 'kill-voter' | 'start-voter'): Act[] => [1, 2, 3].map((voter) => ({ do: action, voter }))
const [heal, end] = [{ do: 'heal' }, { do: 'wait' }] as const

const orders = { name: 'orders', replicas: '123 231 312', minIsr: 2 }
const testTopic = { name: 'test-topic', replicas: '23 31 12', minIsr: 1 }
const zookeeper: Setup = { mode: 'zookeeper', brokers: 3, topics: [testTopic, { ...orders, minIsr: 1 }] }
const combined: Setup = { mode: 'elr', brokers: 3, combined: true, topics: [orders] }

/** A case of `npm run trial -- faults`, whose fault begins after 15 s. */
function ofTrial(name: keyof typeof cases, script: Script): Pair {
  const setup: Setup = { ...combined, singleVoter: true, canary: true, followsLogs: true }
  return { recording: `faults/${name}`, story: storyOf(setup, script), alerts: cases[name].alerts }
}

const victim = { broker: VICTIM }
const lose = (requests: 'ListOffsets' | 'Produce'): Act => ({
  do: 'lose-requests',
  brokers: [VICTIM],
  requests,
  times: 1,
})

// prettier-ignore
export const pairs: Readonly<Record<string, Pair>> = {
  'a clean stop below min ISR': {
    recording: 'zk-min-isr',
    story: storyOf({ ...zookeeper, topics: [{ ...orders, replicas: '12 23' }] }, [[52, ...on('stop', 3)], [72, ...on('start', 3)], [85, end]]),
    alerts: [],
  },
  'two rolling restarts with turns': {
    recording: 'kraft-rolling-canary',
    story: storyOf({ ...combined, canary: true }, [[30, { do: 'roll', brokers: [1, 2, 3, 1, 2, 3], downSeconds: 8 }], [185, end]]),
    alerts: [],
  },
  'two brokers killed': {
    recording: 'zk-two-kills',
    // The real session expired 19 s after the second kill, and the model's after 14 s. The repair follows 8 s later in both.
    story: storyOf(zookeeper, [[17, ...on('kill', 1)], [57, ...on('kill', 2)], [76, ...on('start', 1, 2)], [119, end]]),
    alerts: ['KafkaBrokerDown 1'],
  },
  'the last in-sync replica killed': {
    recording: 'zk-election-loss',
    story: storyOf({ ...zookeeper, shortTimeouts: true, topics: [testTopic] }, [[10, ...on('stop', 2)], [15, ...on('kill', 1)], [30, ...on('start', 2)], [66, end]]),
    alerts: ['KafkaPartitionsLeaderless', 'KafkaBrokerDown 1'],
  },
  'all brokers down, and the exporter restarts': {
    recording: 'zk-state-file',
    story: storyOf({ ...zookeeper, shortTimeouts: true }, [
      [34, ...on('stop', 1)], [38, ...on('kill', 2, 3)],
      [49, { do: 'restart-exporter', downSeconds: 0, keepsState: true }], [54, { do: 'restart-exporter', downSeconds: 0, keepsState: true }],
      [68, ...on('start', 1, 2, 3)], [86, end],
    ]),
    alerts: ['KafkaHaClusterUnreachable', 'KafkaPartitionLeadersUnreachable'],
  },
  'the KRaft quorum lost': {
    recording: 'kraft-quorum-lost',
    story: storyOf(combined, [[8, ...on('kill', 1)], [23, ...on('kill', 2)], [69, ...on('start', 1)], [84, ...on('start', 2)], [103, end]]),
    alerts: ['KafkaQuorumLost', 'KafkaBrokerDown 1', 'KafkaPartitionLeadersUnreachable', 'KafkaBrokerDown 2', 'KafkaAcksAllWritesStalled'],
  },
  'ZooKeeper lost, and then a broker': {
    recording: 'zk-quorum-lost',
    // The drill has no producer. With writes, the dead follower would leave the ISR before KafkaAcksAllWritesStalled is due.
    story: storyOf({ ...zookeeper, topics: [{ ...testTopic, load: { writes: { bytesPerSecond: 0 } } }] }, [[65, ...voters('kill-voter')], [68, ...on('kill', 3)], [100, ...voters('start-voter')], [189, ...on('start', 3)], [210, end]]),
    alerts: ['KafkaQuorumLost', 'KafkaPartitionLeadersUnreachable', 'KafkaBrokerDown 3', 'KafkaAcksAllWritesStalled'],
  },
  'a broker that cannot fetch': {
    recording: 'kraft-blocked-link',
    story: storyOf({ ...combined, topics: zookeeper.topics }, [[10, { do: 'block-fetches', broker: 3 }], [57, heal], [62, end]]),
    alerts: ['KafkaBrokerDegraded 3'],
  },
  'a hung disk that takes every handler': {
    recording: 'zk-hung-disk-canary',
    story: storyOf({ ...zookeeper, canary: true, topics: [testTopic, orders] }, [
      [7, { do: 'hang-disk', broker: 3 }], [43, { do: 'take-handlers', brokers: [3], count: 8 }], [85, ...on('kill', 3)], [115, ...on('start', 3)], [150, end],
    ]),
    alerts: ['KafkaBrokerDegraded 3', 'KafkaAcksAllWritesStalled', 'KafkaPartitionLeadersUnreachable'],
  },
  'a paused broker': ofTrial('pause', [[15, ...on('pause', VICTIM)], [75, heal], [95, end]]),
  'recurring pauses': ofTrial('pauses', [
    ...[15, 35, 55, 75, 95, 115, 135].flatMap((second): Script => [[second, ...on('pause', VICTIM)], [second + 6, ...on('start', VICTIM)]]),
    [270, end],
  ]),
  'an overloaded broker': ofTrial('overload', [[15, { do: 'slow-requests', brokers: [VICTIM], requests: 'all', ms: 2_500 }], [85, heal], [100, end]]),
  'a slow authorizer': ofTrial('slow-authorizer', [[15, { do: 'slow-authorizer', brokers: [1, 2, 3], requests: 'all-topics', ms: 1_000, topics: 2 }], [85, heal], [100, end]]),
  'lost requests': ofTrial('lost-request', [[15, lose('ListOffsets')], [52, lose('Produce')], [100, end]]),
  "the exporter's own connection": ofTrial('own-connection', [[15, { do: 'hide', ...victim }], [85, heal], [100, end]]),
  'a failed disk': ofTrial('failed-disk', [[15, { do: 'fail-disk', ...victim }], [115, ...on('stop', VICTIM)], [120, ...on('start', VICTIM)], [140, end]]),
  'starts that fail': ofTrial('failed-starts', [
    [15, ...on('stop', VICTIM)],
    ...[18, 28, 38, 48, 58, 68, 78].map((second) => [second, { do: 'fail-start', error: 'stray-directory', ...victim }] as const),
    [90, ...on('start', VICTIM)], [120, end],
  ]),
}
