/** Fixed stories of small clusters, failed starts and restarts of the exporter. Each comment says what was wrong. */
import type { Setup, Story } from './story.ts'

const orders = (replicas: string, minIsr: number) => [{ name: 'orders', replicas, minIsr }]
const oneNode: Setup = { mode: 'kraft', brokers: 1, topics: orders('1', 1), combined: true, singleVoter: true }
const threeNodes: Setup = { mode: 'kraft', brokers: 3, topics: orders('123', 2), combined: true }

export const variedStories: Readonly<Record<string, Story>> = {
  /** The status said "Serving" before the leader had reported any offset. */
  'leader-that-seemed-down-returns-with-a-stall': {
    setup: {
      mode: 'zookeeper',
      brokers: 3,
      topics: [{ name: 'orders', replicas: '12 23 31', minIsr: 2 }],
      timing: 114,
    },
    acts: [
      { after: 4, do: 'hide', broker: 1 },
      { after: 1, do: 'hang-disk', broker: 2 },
      { after: 16, do: 'follow-steps' },
      { after: 9, do: 'wait' },
    ],
  },
  /** The status said "Serving" between the first report of the leader and the confirmation of its stall. */
  'hidden-leader-returns-with-a-stall': {
    setup: {
      mode: 'zookeeper',
      brokers: 3,
      topics: [{ name: 'orders', replicas: '12 23 31', minIsr: 2 }],
      timing: 609,
      canary: false,
    },
    acts: [
      { after: 4, do: 'hide', broker: 1 },
      { do: 'hang-disk', broker: 2, after: 12 },
      { do: 'follow-steps', after: 25 },
      { after: 6, do: 'wait' },
    ],
  },
  /** Without fresh metadata, the new canary's partition counted as unavailable until the next poll. */
  'reload-while-no-broker-responds': {
    setup: {
      mode: 'kraft',
      brokers: 1,
      topics: [{ name: 'orders', replicas: '1 1 1', minIsr: 1 }],
      timing: 241,
      singleVoter: true,
    },
    acts: [
      { after: 4, do: 'stop', broker: 1 },
      { after: 45, do: 'reload' },
      { after: 2, do: 'wait' },
    ],
  },
  /** Both followers of healthy broker 4 hang, one after the other. The report named broker 4 as the first cause. */
  'two-hung-followers-of-one-leader': {
    setup: {
      mode: 'elr',
      brokers: 5,
      topics: [{ name: 'orders', replicas: '514 452 315 143 253', minIsr: 2 }],
      shortTimeouts: true,
      timing: 454,
    },
    acts: [
      { after: 8, do: 'hang-disk', broker: 2 },
      { after: 5, do: 'hang-disk', broker: 5 },
      { after: 10, do: 'isolate', broker: 1 },
      { after: 9, do: 'wait' },
    ],
  },
  /** The report said that the quorum was back, once its last fact had gone stale. */
  'only-node-stays-down': {
    setup: { ...oneNode, withoutQuorumAddresses: true },
    acts: [
      { after: 4, do: 'stop', broker: 1 },
      { after: 25, do: 'wait' },
    ],
  },
  /** The last description of the quorum counted again once the host no longer refused connections. */
  'host-of-stopped-node-falls-silent': {
    setup: { ...oneNode, withoutQuorumAddresses: true },
    acts: [
      { after: 4, do: 'stop', broker: 1 },
      { after: 8, do: 'hide', broker: 1 },
      { after: 6, do: 'wait' },
    ],
  },
  /** The broker had "stopped cleanly 3 times". */
  'two-failed-starts': {
    setup: { ...threeNodes, followsLogs: true },
    acts: [
      { after: 4, do: 'stop', broker: 3 },
      { after: 8, do: 'fail-start', broker: 3, error: 'stray-directory' },
      { after: 8, do: 'fail-start', broker: 3, error: 'stray-directory' },
      { after: 5, do: 'wait' },
    ],
  },
  /** The message about the crash loop linked to no incident. */
  'crash-loop-of-failed-starts': {
    setup: { ...threeNodes, followsLogs: true },
    acts: [
      { after: 4, do: 'stop', broker: 3 },
      { after: 4, do: 'fail-start', broker: 3, error: 'out-of-memory' },
      { after: 6, do: 'fail-start', broker: 3, error: 'out-of-memory' },
      { after: 6, do: 'fail-start', broker: 3, error: 'out-of-memory' },
      { after: 24, do: 'wait' },
    ],
  },
  /** The failover had "recovered" as soon as the controller responded, before its election. */
  'only-controller-returns': {
    setup: { ...oneNode, combined: false },
    acts: [
      { after: 4, do: 'kill-voter', voter: 1 },
      { after: 12, do: 'start-voter', voter: 1 },
      { after: 4, do: 'wait' },
    ],
  },
  /** The session expired just after the exporter's start, which passed for a clean stop. */
  'crash-while-the-exporter-restarts': {
    setup: { mode: 'zookeeper', brokers: 4, topics: orders('431', 2), shortTimeouts: true },
    acts: [
      { after: 6, do: 'restart-exporter', downSeconds: 3, keepsState: true },
      { after: 0, do: 'kill', broker: 4 },
      { after: 8, do: 'wait' },
    ],
  },
  /** A broker that had been seen replicating until that moment was "found down". */
  'hidden-broker-loses-its-witness': {
    setup: {
      mode: 'elr',
      brokers: 2,
      topics: orders('21 12 12', 1),
      combined: true,
      singleVoter: true,
      answersLate: true,
      timing: 139,
    },
    acts: [
      { after: 4, do: 'hide', broker: 2 },
      { after: 37, do: 'kill-voter', voter: 1 },
      { after: 14, do: 'wait' },
    ],
  },
  /** The report blamed the throttle, although the exporter had not seen why the replica fell behind. */
  'broken-link-under-a-throttle': {
    setup: { mode: 'kraft', brokers: 3, topics: orders('312 231 132', 3), shortTimeouts: true, timing: 191 },
    acts: [
      { after: 4, do: 'throttle', topic: 'orders' },
      { after: 1, do: 'restart-exporter', downSeconds: 10, keepsState: false },
      { after: 0, do: 'block-link', broker: 3, leader: 2 },
      { after: 30, do: 'wait' },
    ],
  },
  /** Two separate stalls were counted as one that lasted through the gap. */
  'disk-fails-while-the-exporter-is-down': {
    setup: { mode: 'zookeeper', brokers: 2, topics: orders('12 21 12', 1), answersLate: true, timing: 273 },
    acts: [
      { after: 6, do: 'block-fetches', broker: 1 },
      { after: 12, do: 'restart-exporter', downSeconds: 45, keepsState: true },
      { after: 22, do: 'fail-disk', broker: 1 },
      { after: 21, do: 'hang-disk', broker: 2 },
      { after: 15, do: 'heal' },
      { after: 18, do: 'wait' },
    ],
  },
  /** The failover had "recovered" as soon as the controller responded. */
  'exporter-restarts-before-the-election': {
    setup: {
      mode: 'kraft',
      brokers: 1,
      topics: orders('1 1 1', 1),
      combined: true,
      singleVoter: true,
      answersLate: true,
      timing: 584,
    },
    acts: [
      { after: 5, do: 'hang-disk', broker: 1 },
      { after: 36, do: 'kill', broker: 1 },
      { after: 2, do: 'restart-exporter', downSeconds: 1, keepsState: true },
      { after: 1, do: 'heal' },
      { after: 15, do: 'wait' },
    ],
  },
  /** The broker's session expired soon after the last evidence that it ran, which was taken for a clean stop. */
  'hidden-broker-crashes': {
    setup: {
      mode: 'zookeeper',
      brokers: 3,
      topics: orders('312 213 132', 1),
      shortTimeouts: true,
      answersLate: true,
      timing: 293,
    },
    acts: [
      { after: 7, do: 'hide', broker: 3 },
      { after: 9, do: 'follow-steps' },
      { after: 11, do: 'kill', broker: 3 },
      { after: 8, do: 'heal' },
      { after: 12, do: 'wait' },
    ],
  },
  /** The worst moment kept its number of partitions through the gap. */
  'outage-shrinks-while-the-exporter-is-down': {
    setup: {
      mode: 'zookeeper',
      brokers: 2,
      topics: [...orders('12 21 12', 1), { name: '__consumer_offsets', replicas: '12 21', minIsr: 2 }],
      shortTimeouts: true,
      answersLate: true,
      timing: 197,
    },
    acts: [
      { after: 5, do: 'block-link', broker: 1, leader: 2 },
      { after: 12, do: 'restart-exporter', downSeconds: 45, keepsState: true },
      { after: 60, do: 'wait' },
    ],
  },
  /** The gap was bridged before the first poll of the disks. */
  'metadata-shows-the-failed-disk-first': {
    setup: { mode: 'zookeeper', brokers: 3, topics: orders('23 31', 2) },
    acts: [
      { after: 4, do: 'block-link', broker: 3, leader: 2 },
      { after: 12, do: 'restart-exporter', downSeconds: 45, keepsState: true },
      { after: 1, do: 'heal' },
      { after: 30, do: 'fail-disk', broker: 1 },
      { after: 30, do: 'wait' },
    ],
  },
  /** The broker could not close its session, and the expiry was taken for a crash. */
  'zookeeper-exits-during-a-shutdown': {
    setup: {
      mode: 'zookeeper',
      brokers: 1,
      topics: orders('1 1 1', 1),
      canary: true,
      singleVoter: true,
      shortTimeouts: true,
      timing: 645,
    },
    acts: [
      { after: 7, do: 'stop', broker: 1 },
      { after: 1, do: 'kill-voter', voter: 1 },
      { after: 6, do: 'heal' },
      { after: 15, do: 'wait' },
    ],
  },
  /** The partitions that left the failed disk were taken for a controlled shutdown. */
  'disk-of-a-hidden-broker-fails': {
    setup: {
      mode: 'zookeeper',
      brokers: 5,
      topics: orders('154 231 415 541 351', 1),
      canary: true,
      shortTimeouts: true,
      timing: 194,
    },
    acts: [
      { after: 4, do: 'kill', broker: 1 },
      { after: 0, do: 'fail-disk', broker: 4 },
      { after: 0, do: 'hide', broker: 4 },
      { after: 0, do: 'start', broker: 1 },
      { after: 8, do: 'wait' },
    ],
  },
  /** The failover was charged with a backdated stall that only the canary had. */
  'canary-stalls-after-the-outage': {
    setup: {
      ...threeNodes,
      mode: 'elr',
      topics: orders('213 132 312', 1),
      singleVoter: true,
      canary: true,
      shortTimeouts: true,
      answersLate: true,
      timing: 59,
    },
    acts: [
      { after: 7, do: 'isolate', broker: 1 },
      { after: 6, do: 'kill', broker: 1 },
      { after: 10, do: 'start', broker: 1 },
      { after: 1, do: 'block-fetches', broker: 2 },
      { after: 30, do: 'heal' },
      { after: 18, do: 'wait' },
    ],
  },
  /** The hang counted as part of the restart, although the broker had registered and lost its session again. */
  'broker-hangs-before-its-first-response': {
    setup: {
      mode: 'zookeeper',
      brokers: 3,
      topics: orders('123 231 312', 2),
      shortTimeouts: true,
      answersLate: true,
      timing: 307,
    },
    acts: [
      { after: 10, do: 'roll', brokers: [2], downSeconds: 3 },
      { after: 9, do: 'pause', broker: 2 },
      { after: 22, do: 'wait' },
    ],
  },
  /** The title dated the hung disk to the start of the isolation. */
  'disk-hangs-on-an-isolated-broker': {
    setup: { mode: 'kraft', brokers: 3, topics: orders('231 123 312', 1), canary: true },
    acts: [
      { after: 6, do: 'isolate', broker: 1 },
      { after: 14, do: 'hang-disk', broker: 1 },
      { after: 16, do: 'wait' },
    ],
  },
  /** The broker died before the next poll of the disks, so the report never named the disk. */
  'disk-fails-between-two-polls': {
    setup: {
      mode: 'zookeeper',
      brokers: 5,
      topics: orders('523 413 342 123 243', 2),
      shortTimeouts: true,
      answersLate: true,
      timing: 51,
    },
    acts: [
      { after: 7, do: 'restart-exporter', downSeconds: 3, keepsState: true },
      { after: 5, do: 'fail-disk', broker: 4 },
      { after: 14, do: 'kill', broker: 4 },
      { after: 16, do: 'wait' },
    ],
  },
  /** The status said "Serving" while the new leader waited for the same follower. */
  'stall-outlasts-an-election': {
    setup: { mode: 'zookeeper', brokers: 3, topics: orders('231 123 321', 1), shortTimeouts: true, timing: 451 },
    acts: [
      { after: 8, do: 'roll', brokers: [2], downSeconds: 8 },
      { after: 13, do: 'hang-disk', broker: 3 },
      { after: 12, do: 'fail-disk', broker: 1 },
      { after: 6, do: 'wait' },
    ],
  },
  /** The status counted no unreachable leader while the alert about one fired. */
  'unseen-leader-under-min-isr': {
    setup: {
      mode: 'kraft',
      brokers: 3,
      topics: orders('13 31 21', 2),
      combined: true,
      shortTimeouts: true,
      timing: 441,
    },
    acts: [
      { after: 5, do: 'kill', broker: 1 },
      { after: 3, do: 'hide', broker: 3 },
      { after: 38, do: 'wait' },
    ],
  },
  /** The report named what had ended the impact, and dated that before the exporter's stop. */
  'recovery-while-the-exporter-restarts': {
    setup: { mode: 'kraft', brokers: 4, topics: orders('423 324 143 234', 2), shortTimeouts: true, timing: 387 },
    acts: [
      { after: 7, do: 'block-fetches', broker: 4 },
      { after: 5, do: 'kill', broker: 3 },
      { after: 25, do: 'restart-exporter', downSeconds: 3, keepsState: true },
      { after: 0, do: 'start', broker: 3 },
      { after: 6, do: 'wait' },
    ],
  },
  /** The metadata from the shutdown kept the outage going while the broker rejected only the exporter. */
  'only-node-returns-with-new-password': {
    setup: { ...oneNode, topics: [...oneNode.topics, { name: '__transaction_state', replicas: '1', minIsr: 1 }] },
    acts: [
      { after: 4, do: 'stop', broker: 1 },
      { after: 3, do: 'refuse-login', broker: 1 },
      { after: 0, do: 'start', broker: 1 },
      { after: 20, do: 'wait' },
    ],
  },
}
